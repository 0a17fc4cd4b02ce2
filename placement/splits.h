/*
 * splits.h - tablets become two by themselves, when they are too large or too busy.
 *
 * Each node looks after the tablets that it leads. What they hold and who asks for what is known to txn/txn.h; here stands when that is too much,
 * how often it is looked at, and how many tablets there may be. A tablet that finds no quiet moment, or no leader, is tried again later, ever
 * more seldom; its writers go on.
 *
 * Neighbours that would be at most half of each limit together, and have been for a while, are joined again: so no border comes and goes. One that
 * people have asked for stays.
 *
 * Threads: one steps splits_round, and one splits_thaw_round.
 */
#ifndef MRD_PLACEMENT_SPLITS_H
#define MRD_PLACEMENT_SPLITS_H

#include "base/log.h"
#include "txn/admin/admin.h"
#include "txn/txn.h"

struct splits;

enum {
    SPLITS_TABLETS_MAX = 10000, /* a node with so many replicas splits no more */
    SPLITS_LOOK_MS = 1000,
    SPLITS_MERGE_AFTER_S = 600,
    SPLITS_KEYS_PER_S = 20000
};
#define SPLITS_BYTES ((uint64_t)512 << 20)

struct splits_options {
    struct txn_space *space; /* borrowed, as all below */
    struct logger *log;
    struct metrics *metrics;
    struct txn_limits limits;
    size_t tablets_max;     /* 0: SPLITS_TABLETS_MAX */
    int64_t merge_after_ns; /* 0: none is joined */
    /* Returns the prefix that the key shares with the rows that should stay with it. May be NULL. */
    struct bytes (*family_of)(void *arg, struct bytes key);
    void *family_arg;
};
struct splits *splits_new(const struct splits_options *opts);
int64_t splits_round(struct splits *s); /* blocks; returns how long to pause until the next */
/* Likewise: thaws the tablets of abandoned merges. It needs a thread of its own, because
 * splits_round() may be waiting for such a tablet. */
int64_t splits_thaw_round(struct splits *s);
void splits_stop(struct splits *s); /* any thread: what blocks ends */
void splits_free(struct splits *s); /* NULL is fine */

#endif
