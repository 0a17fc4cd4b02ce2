/*
 * lease_wait.h - lets a request from another node wait until an idle tablet has renewed its lease.
 *
 * An idle tablet renews it only when asked. That takes its worker a moment, and after a long rest a
 * round trip to its followers. A refusal would add the gateway's round trip. Thread: any.
 */
#ifndef MRD_TXN_RPC_LEASE_WAIT_H
#define MRD_TXN_RPC_LEASE_WAIT_H

#include "txn/rpc/request.h"

struct txn_space;

/* Returns when to look at the lease again, or 0 if the request should run now. It must be answered
 * by `answer_by_mono`. *io_since_mono is 0 before the request's first call. */
int64_t lease_wait_next(struct txn_space *s, struct leader *l, const struct request *rq,
                        int64_t answer_by_mono, int64_t *io_since_mono);

#endif
