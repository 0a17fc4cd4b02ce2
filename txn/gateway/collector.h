/*
 * collector.h - makes the rows of one slice of a scan into its answer: filtered, or reduced to a
 * summary (txn_reducers).
 *
 * The same for a leader and for a replica that is read. A reducer lives for one attempt at one
 * slice: an attempt that fails takes its summary with it, so no row is counted twice.
 * Thread: that of the request.
 */
#ifndef MRD_TXN_COLLECTOR_H
#define MRD_TXN_COLLECTOR_H

#include "txn/rpc/request.h"

enum { COLLECTOR_REDUCE_MS = 10 }; /* of work for one summary */

struct collector {
    const struct request *rq;
    struct answer *a;
    const struct txn_reducers *reducers;
    void *reducer; /* owned; NULL: rows are only filtered */
    int64_t until_mono;
    unsigned n_rows; /* that it has been given */
    bool full;
};

/* Empties the answer. A reducer that is not known here is done without. */
void collector_open(struct collector *c, const struct request *rq, struct answer *a);
/* As mvcc_slice.row; arg is the collector. */
bool collector_row(void *arg, struct bytes key, tstamp ts, struct bytes value);
/* For mvcc_slice.max_rows. */
size_t collector_max_rows(const struct collector *c);
/* Returns mvcc_slice.skip. A limited scan skips only until it has its rows, so that it locks no
 * span of unwanted keys that lies beyond them. */
struct mvcc_skip collector_skip(const struct collector *c);
/* The engine's slice is over: should the next one go into the same answer? Not under locks, which are taken once for a request. */
bool collector_goes_on(const struct collector *c, const struct tablet_range *tablet);
/* Adds the summary, if there is a reducer. */
void collector_close(struct collector *c);

#endif
