/*
 * quick.h - which requests take less time than waking a pool thread. Thread: any.
 */
#ifndef MRD_TXN_RPC_QUICK_H
#define MRD_TXN_RPC_QUICK_H

#include "txn/rpc/request.h"

struct txn_space;

/* Judges an encoded request by its kind and size, so that only a likely one is decoded. */
bool quick_is_candidate(struct txn_space *s, struct bytes request);
/* A candidate is quick unless it has many keys, or might have to move intents. */
bool quick_is_request(struct txn_space *s, const struct request *rq);

#endif
