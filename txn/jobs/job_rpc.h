/*
 * job_rpc.h - long requests between a job and the nodes that work for it.
 *
 * A node serves each request on a thread of its own, so a short request never waits behind a long
 * one. A caller that loses interest cancels its requests. The bytes of requests and replies belong
 * to the callers. Thread: a struct job_calls belongs to one thread.
 */
#ifndef MRD_TXN_JOBS_JOB_RPC_H
#define MRD_TXN_JOBS_JOB_RPC_H

#include "base/arena.h"
#include "base/rpc.h"

struct job_rpc;
struct cluster_version;

struct job_rpc_options {
    struct rpc *rpc; /* borrowed, as the next three */
    const struct cluster_version *version;
    const char *feature;     /* "backups": what an older release does not support */
    const char *thread_name; /* at most 15 bytes */
    uint16_t type;           /* of rpc_types.def */
    size_t requests_max;     /* that a node serves at once; one more is ST_RETRY */
    /* It may block, and should return soon after *cancel is set. */
    enum status (*serve)(void *arg, struct bytes request, const bool *cancel, struct buf *out,
                         struct err *err);
    void *arg;
};

struct job_rpc *job_rpc_new(const struct job_rpc_options *options);
/* Cancels the requests that are being served, waits for them, and refuses further ones. */
void job_rpc_stop(struct job_rpc *r);
void job_rpc_free(struct job_rpc *r); /* after rpc_close() */

/* Any number of requests in flight, whose replies are taken as they arrive. */
struct job_calls;

struct job_reply {
    node_id node;
    enum status st;
    struct err err;       /* unless st is ST_OK. Its message names the node */
    bool answered;        /* false: the request or its reply was lost, and st is ST_RETRY */
    struct bytes payload; /* if st is ST_OK */
};

struct job_calls *job_calls_new(struct job_rpc *r);
/* Cancels the requests that are in flight, without waiting. */
void job_calls_free(struct job_calls *c);
void job_calls_send(struct job_calls *c, node_id node, struct bytes request, int64_t timeout_ns);
/* Waits for a reply, for *cancel or for that time. Returns whether a reply has arrived. */
bool job_calls_await(struct job_calls *c, const bool *cancel, int64_t until_mono);
/* Waits for the next reply, whose payload goes into mem. ST_NOTFOUND: no request is in flight.
 * 57014: *cancel, which may be NULL, was set. */
enum status job_calls_next(struct job_calls *c, const bool *cancel, struct arena *mem,
                           struct job_reply *out, struct err *err) MRD_CHECKED;

/* An error inside a message. Decoding makes the message name the node. */
void job_rpc_error_encode(struct buf *out, const struct cluster_version *version, enum status st,
                          const struct err *err);
enum status job_rpc_error_decode(struct rd *in, node_id node, struct err *out);

#endif
