/*
 * lease_request.h - REQUEST_CACHE_LEASE at the leader.
 *
 * The request has sorted spans that were read at t, or none: then it is for the catalog version t.
 * The answer covers the keys in one tablet. Thread: as request_run().
 */
#ifndef MRD_TXN_CACHE_LEASE_REQUEST_H
#define MRD_TXN_CACHE_LEASE_REQUEST_H

#include "txn/rpc/request.h"

/* Never parks. Sets a->value to a CACHE_GRANT record, or to nothing if the lease is refused. Unless
 * a->done, the keys from a->resume on are in other tablets. */
enum status request_run_cache_lease(struct leader *l, const struct request *rq, struct answer *a,
                                    struct leader_wait *w, struct err *err) MRD_CHECKED;

#endif
