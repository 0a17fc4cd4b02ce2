/*
 * backup_rpc.h - long requests between a backup job and the nodes that work for it.
 *
 * A node serves each request on a thread of its own, so a short export never waits behind a long
 * one. A caller that loses interest cancels its requests. The bytes of requests and replies belong
 * to the callers. Thread: a struct backup_calls belongs to one thread.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_RPC_H
#define MRD_RECOVERY_BACKUP_BACKUP_RPC_H

#include "base/arena.h"
#include "base/rpc.h"

enum { BACKUP_REQUESTS_MAX = 32 }; /* that a node serves at once; one more is ST_RETRY */

struct backup_rpc;
struct cluster_version;

/* `serve` may block. It should return soon after *cancel is set. */
struct backup_rpc *backup_rpc_new(struct rpc *rpc, const struct cluster_version *version,
                                  enum status (*serve)(void *arg, struct bytes request,
                                                       const bool *cancel, struct buf *out,
                                                       struct err *err),
                                  void *arg);
/* Cancels the requests that are being served, waits for them, and refuses further ones. */
void backup_rpc_stop(struct backup_rpc *r);
void backup_rpc_free(struct backup_rpc *r); /* after rpc_close() */

/* Any number of requests in flight, whose replies are taken as they arrive. */
struct backup_calls;

struct backup_reply {
    node_id node;
    enum status st;
    struct err err;       /* unless st is ST_OK. Its message names the node */
    bool answered;        /* false: the request or its reply was lost, and st is ST_RETRY */
    struct bytes payload; /* if st is ST_OK */
};

struct backup_calls *backup_calls_new(struct backup_rpc *r);
/* Cancels the requests that are in flight, without waiting. */
void backup_calls_free(struct backup_calls *c);
void backup_calls_send(struct backup_calls *c, node_id node, struct bytes request,
                       int64_t timeout_ns);
/* Waits for the next reply, whose payload goes into mem. ST_NOTFOUND: no request is in flight.
 * 57014: *cancel, which may be NULL, was set. */
enum status backup_calls_next(struct backup_calls *c, const bool *cancel, struct arena *mem,
                              struct backup_reply *out, struct err *err) MRD_CHECKED;

/* An error inside a message. Decoding makes the message name the node. */
void backup_error_encode(struct buf *out, const struct cluster_version *version, enum status st,
                         const struct err *err);
enum status backup_error_decode(struct rd *in, node_id node, struct err *out);

#endif
