/*
 * idle_close.h - keeps the logs of idle tablets close to the present.
 *
 * Without a quorum, a replica can vouch only for the time of its last log entry. So the leader logs
 * an empty command in each tablet that has been idle for 5 s. That bounds what a recovery from a
 * lost majority has to give up (docs/internals/recovery.md, G7). Thread: one.
 */
#ifndef MRD_TXN_IDLE_CLOSE_H
#define MRD_TXN_IDLE_CLOSE_H

#include "txn/txn.h"

enum {
    IDLE_CLOSE_PER_S = 20,     /* tablets of one node; those idle for longest come first */
    IDLE_CLOSE_BATCH_MAX = 100 /* at a time, where so many wait that a tablet's turn is rare */
};

/* Zeroed memory with `space` set is ready for use. */
struct idle_closer {
    struct txn_space *space;
    group_id batch[IDLE_CLOSE_BATCH_MAX]; /* tablets that are being woken */
    size_t n_batch;
    size_t n_chosen; /* for this batch */
    int attempts;    /* at it */
};

/* Does not block. Returns the pause until the next call, in nanoseconds. */
int64_t idle_close_round(struct idle_closer *c);

#endif
