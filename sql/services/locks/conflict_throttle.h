/*
 * conflict_throttle.h - limits how many transactions of one kind run at once while they keep
 * aborting each other on an overloaded node.
 *
 * A kind is a hash that the caller chooses. Each abort lowers its limit and each transaction that
 * ends raises it, so the limit settles where about one in seven aborts or the CPUs have time to
 * spare. A kind without recent aborts has no limit, and costs one atomic load.
 *
 * Waits are bounded, because a transaction that runs may depend on one that waits.
 * Thread: any. A turn belongs to one thread at a time. The mutexes are leaves.
 */
#ifndef MRD_SQL_CONFLICT_THROTTLE_H
#define MRD_SQL_CONFLICT_THROTTLE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct conflict_throttle;
struct metrics;

enum {
    THROTTLE_TURN_MS = 20,       /* a transaction that takes longer no longer counts */
    THROTTLE_WAIT_MAX_MS = 1000, /* a transaction that has waited so long runs anyway */
    THROTTLE_LIMIT_MAX = 1024    /* a kind's first limit */
};

/* One transaction's passage. Zeroed memory has none. */
struct throttle_turn {
    uint64_t kind;           /* 0: none */
    struct throttled *entry; /* NULL unless the turn must be ended */
    /* Guarded by the entry's mutex. */
    enum { TURN_OUTSIDE, TURN_WAITING, TURN_RUNNING } state;
    struct throttle_turn *next, *prev;
    int64_t started_mono;
    pthread_cond_t *wake;
};

/* The node's state at the time of a call. */
struct throttle_conditions {
    unsigned min_limit; /* 0 turns throttling off */
    bool is_overloaded; /* threads are queueing for the CPUs */
};

struct conflict_throttle *conflict_throttle_new(struct metrics *metrics); /* may be NULL */
void conflict_throttle_free(struct conflict_throttle *t);                 /* all turns have ended */

/* May wait. Returns early once *cancel is set or the deadline (0: none) has passed; the caller
 * checks for those. */
void conflict_throttle_enter(struct conflict_throttle *t, struct throttle_turn *turn, uint64_t kind,
                             const bool *cancel, int64_t deadline_mono_ns);
/* The transaction is committing or over. Requires turn->entry. turn->kind stays. */
void conflict_throttle_leave(struct throttle_turn *turn, struct throttle_conditions now);
/* A transaction of this kind has lost a conflict. */
void conflict_throttle_note_abort(struct conflict_throttle *t, uint64_t kind,
                                  struct throttle_conditions now);
/* Returns the kind's limit, or 0 if it has none. */
unsigned conflict_throttle_limit(struct conflict_throttle *t, uint64_t kind);

#endif
