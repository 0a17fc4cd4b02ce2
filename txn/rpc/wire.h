/*
 * wire.h - requests, answers and notices of txn as bytes. Writer and reader in one file; what is read is checked.
 *
 * Each message begins with a version. Pure functions.
 */
#ifndef MRD_TXN_WIRE_H
#define MRD_TXN_WIRE_H

#include "base/rpc_types.h"
#include "base/version.h"
#include "txn/rpc/request.h"
#include "txn/txn.h"

/*
 * Payloads of the message types in base/rpc_types.def:
 *   WIRE_CALL      gateway to leader: a request; its answer comes back
 *   WIRE_ROLLBACK  gateway to leader: a group and an id; group 0: all that it leads
 *   WIRE_HEARD     gateway to leader: groups, and ids of open transactions
 *   WIRE_RECALL    leader to gateway: term, fence, 0; a scope, unless all rows are meant
 *   WIRE_RETURNED  gateway to leader: term, fence, bound
 *   WIRE_STUCK     gateway to leader: groups, and ids of transactions that wait elsewhere for long
 *   WIRE_WOUNDED   leader to gateway: one of these waits in vain, and why
 *   WIRE_PROBE     either way: probe.h
 *   WIRE_BARRIER   between gateways: txn/tables/barrier.c
 *   WIRE_CACHE_TO_LEADER, WIRE_CACHE_TO_CLIENT: txn/cache/cache_relay.c
 *   WIRE_RELEASE_LEASE  gateway to leader: no payload; release 0.1.0 ignores it
 */
enum {
    WIRE_VERSION = 7,
    WIRE_VERSION_FILTER = 8,  /* of a scan with a filter, which older nodes refuse */
    WIRE_VERSION_REDUCER = 9, /* likewise, with a reducer behind the filter, which may be empty */
    WIRE_VERSION_BATCH = 10,  /* several requests in one WIRE_CALL (call_batch.h) */
    WIRE_VERSION_ROUTES = 11, /* a WIRE_CALL for a part of the tablet map (route_fetch.h) */
    WIRE_VERSION_TIMES = 12,  /* an answer that begins with the leader's times (leader_times.h) */
    WIRE_HEARD_MAX = 4096     /* ids in one message */
};

void wire_put_request(struct buf *b, const struct request *rq, uint32_t wait_ms);
/* Bytes point into `in`; writes are allocated in mem. rq->ref.gateway is for the caller to fill. */
enum status wire_get_request(struct bytes in, struct arena *mem, struct request *out,
                             uint32_t *out_wait_ms, struct err *err) MRD_CHECKED;
static inline bool wire_has_version(struct bytes in, uint8_t version)
{
    return in.len > 0 && in.ptr[0] == version;
}

/* Without reading it: is it a scan with a reducer? */
static inline bool wire_has_reducer(struct bytes in)
{
    return wire_has_version(in, WIRE_VERSION_REDUCER);
}

/* Looks at a request's kind without decoding the rest. */
static inline bool wire_is_kind(struct bytes in, enum request_kind kind)
{
    return in.len > 1 && in.ptr[1] == kind;
}

/* What became of a request: its end, or it still waits and should be sent again, or somebody else should be asked: a->where says
 * what is known. BROKEN is never sent: nobody knows. */
enum wire_what { WIRE_ENDED, WIRE_WAITS, WIRE_ELSEWHERE, WIRE_BROKEN };

/* st: how it ended, with err if it failed. ref's term goes with it. */
void wire_put_answer(struct buf *b, const struct request *rq, enum wire_what what, enum status st,
                     const struct answer *a, const struct err *err,
                     const struct cluster_version *version);
/* Returns the status that was sent, or what was wrong with the bytes. Rows pass rq's filter. Sets
 * rq->ref.term. err must not be NULL. */
enum status wire_get_answer(struct bytes in, struct request *rq, enum wire_what *out_what,
                            struct answer *a, struct err *err) MRD_CHECKED;

void wire_put_id(struct buf *b, struct txn_id id);
struct txn_id wire_get_id(struct rd *rd);

/* One-way messages. */
void wire_put_ids_begin(struct buf *b);
enum status wire_get_version(struct rd *rd, struct err *err) MRD_CHECKED;
void wire_put_wounded(struct buf *b, struct txn_id id, const struct err *why);
/* False: malformed. *out_why is ST_ABORT. */
bool wire_get_wounded(struct bytes in, struct txn_id *out_id, struct err *out_why);
void wire_put_scope(struct buf *b, const struct schema_scope *scope);
void wire_get_scope(struct rd *rd, struct schema_scope *out);
void wire_put_recall(struct buf *b, uint64_t term, uint64_t fence, tstamp bound);

#endif
