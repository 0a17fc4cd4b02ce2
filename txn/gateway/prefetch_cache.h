/*
 * prefetch_cache.h - how the gateway's reads use the cache of prefetch.h.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_PREFETCH_CACHE_H
#define MRD_TXN_GATEWAY_PREFETCH_CACHE_H

#include "txn/rpc/request.h"

/* Answers a GET, GETS, LOCK or SCAN request from the cache. Returns false if it must be sent.
 * Otherwise *out_st is its status, which is ST_RETRY if it was queued (txn_prefetch_record).
 * Requires t->prefetch != NULL. */
bool prefetch_answer(struct txn *t, struct request *rq, struct answer *a, enum status *out_st);
/* Drops all answers, because their locks may be released. Requires t->prefetch != NULL. */
void prefetch_forget(struct txn *t);
/* Returns whether a read that starts at the key is being queued, or probably has an answer here. */
bool prefetch_takes(const struct txn *t, struct bytes key);

#endif
