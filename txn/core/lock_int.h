/*
 * lock_int.h - a lock, and the table, for lock.c and lock_sets.c.
 */
#ifndef MRD_TXN_LOCK_INT_H
#define MRD_TXN_LOCK_INT_H

#include "txn/core/keyset.h"
#include "txn/core/keytree.h"
#include "txn/core/lock.h"

/*
 * Two interval trees, one of locks held and one of requests that wait. A lock is [node.key, end); a point k is [k, k
 * 0x00), which no other key is in. Each node keeps the largest end of its subtree, so that what overlaps a range is
 * found without looking at the rest.
 */
struct lock {
    struct keynode node; /* first: the start, and a number for equal starts */
    struct bytes end;
    const struct lock *ends_last; /* in its subtree */
    struct lock_owner *owner;
    enum lock_mode mode;
    bool point;
    bool coarse; /* restored: others may hold some of what it is about */
    int64_t since_mono;
    struct lock_terms terms; /* of a set: the strictest of its keys', and no claim */
    bool upgrade;            /* the owner holds something there: whoever waits there waits for it */
    bool candidate;          /* in the list of waiters to look at again */
    struct lock *prev, *next; /* the owner's list of held locks */
    struct lock_set *set; /* owned: many points, all between start and end; NULL: it is one lock */
    uint8_t bytes[];
};

struct lock_set {
    struct keyset keys;
    struct keynode own; /* in owner.sets: the first key */
    struct buf bounds;  /* bytes of start and end */
    struct lock *lock;
    struct keytree *family; /* the tree that `own` is in */
};

struct lock_list {
    struct lock **at;
    size_t n, cap;
};

/* A sorted load asks for one key after another in the same set. The finger spares those requests
 * the searches of the trees. Any other change of the held locks resets it. */
struct lock_finger {
    struct lock *set;        /* NULL, or the only held lock from its own start to that of `next` */
    const struct lock *next; /* NULL: none starts later */
    const struct lock *used; /* the set that the last request used */
};

struct lock_table {
    struct keytree held;
    struct keytree waiting;
    size_t locks_max, singles_max;
    const struct lock_budget *budget; /* may be NULL */
    size_t bytes;                     /* memory of the held locks */
    size_t charged;                   /* the part of `bytes` that the budget knows of */
    uint64_t next_rank;
    struct lock_finger finger;
    struct lock_list found;      /* scratch of one search */
    struct lock_list own;        /* likewise, of one within it */
    struct lock_list candidates; /* waiters that something was released for */
    struct buf key;              /* scratch */
    uint64_t n_searches;
    struct lock_met { /* scratch of a search: who waits for whom */
        struct lock_owner *owner;
        size_t from; /* the first in whose way it was found */
        bool holds;  /* it blocks that one by a held lock, not by its place in a queue */
    } * met;
    size_t n_met, cap_met;
    struct lock_stats stats;
};

static inline struct lock *lock_of(struct keynode *n)
{
    return (struct lock *)n;
}

static inline struct bytes lock_max_end(struct keynode *subtree)
{
    return lock_of(subtree)->ends_last->end;
}

static inline bool lock_is_guard(const struct lock *l)
{
    return l->mode == LOCK_SHARED && (l->terms.promises & LOCK_ADMITS_LOCKERS) != 0;
}

static inline bool lock_admits(const struct lock *guard, const struct lock *other)
{
    return lock_is_guard(guard) && (other->terms.promises & LOCK_WRITES_NOTHING) != 0;
}

/* Like lock_covers(), this is only for locks that have a key in common. */
static inline bool lock_conflicts(const struct lock *a, const struct lock *b)
{
    return a->owner != b->owner && (a->mode == LOCK_EXCLUSIVE || b->mode == LOCK_EXCLUSIVE) &&
           !lock_admits(a, b) && !lock_admits(b, a);
}

/* A guard is enough for a scan, which only needs the rows to stay. It is no lock on a row. */
static inline bool lock_covers(const struct lock *l, const struct lock *want)
{
    if (l->owner != want->owner || l->mode < want->mode ||
        (lock_is_guard(l) && want->point && (want->terms.promises & LOCK_GUARD_SUFFICES) == 0))
        return false;
    return l->set != NULL
               ? want->point /* they meet */
               : bytes_cmp(l->node.key, want->node.key) <= 0 && bytes_cmp(l->end, want->end) >= 0;
}

/* A set has one promise for all its keys. A write outside a guard takes it from those inside. */
static inline bool lock_has_lost_promise(const struct lock *guard, const struct lock *other)
{
    return lock_is_guard(guard) && other->set != NULL;
}

static inline bool lock_is_job(const struct lock_owner *o)
{
    return o->age == LOCK_AGE_OF_JOB;
}

/* The order of waiters. A job would starve at its place by age. */
static inline bool lock_goes_first(const struct lock_owner *a, const struct lock_owner *b)
{
    return lock_is_job(a) != lock_is_job(b) ? lock_is_job(a) : lock_is_older(a, b);
}

/* Accounts for a held lock whose memory has changed from `before` to `after` bytes. */
static inline void lock_resized(struct lock_table *t, struct lock_owner *o, size_t before,
                                size_t after)
{
    o->bytes = o->bytes - before + after;
    t->bytes = t->bytes - before + after;
}

/* lock.c: into the tree of what is held, and the owner's list; and out of both. */
void lock_link(struct lock_table *t, struct lock *l);
void lock_unlink(struct lock_table *t, struct lock *l);

/* lock.c: appends the locks of a tree that are about a key in [start, end). */
void lock_overlapping(struct keynode *n, struct bytes start, struct bytes end,
                      struct lock_list *out);
/* lock.c: sets t->found to the locks of a tree that share a key with l. */
void lock_find(struct lock_table *t, const struct keytree *in, const struct lock *l);
/* lock.c: returns whether a request has to let an overlapping one that waits go first. */
bool lock_stands_behind(struct lock_table *t, const struct lock *want, const struct lock *w);
/* lock.c: releases and frees one held lock. lock_serve() must follow. */
void lock_drop(struct lock_table *t, struct lock *l);
void lock_serve(struct lock_table *t, struct lock_events *out);

/* Makes a held lock last at least as long as `other` asks for. */
static inline void lock_tighten(struct lock *held, const struct lock *other)
{
    if (held->terms.claim != other->terms.claim)
        held->terms.claim = 0;
    if (held->terms.savepoint > other->terms.savepoint)
        held->terms.savepoint = other->terms.savepoint;
    if (other->mode != LOCK_EXCLUSIVE)
        return;
    if ((other->terms.promises & LOCK_WRITES_NOTHING) != 0)
        held->terms.promises &= other->terms.promises | LOCK_UNWRITTEN;
    else
        held->terms.promises &= other->terms.promises;
}

/* lock_cycles.c: returns the youngest member of a cycle through o, or NULL. Sets *out_doubt if the
 * search has met an owner that waits in another table. */
struct lock_owner *lock_victim_of(struct lock_table *t, struct lock_owner *o, bool *out_doubt);

/* lock_sets.c */

void lock_sets_forget(struct lock *set); /* its owner is about to release it */

size_t lock_set_bytes(const struct lock_set *s);
/* Returns the finger's set if no other held lock can have the key of this point, or NULL. */
struct lock *lock_finger_reach(const struct lock_table *t, const struct lock *l);
/* Points the finger at a set that is used twice in a row, unless an earlier lock overlaps it. */
void lock_finger_note(struct lock_table *t, struct lock *set);

/* A point that is granted goes into one of its owner's sets, from the first one on that is too many for locks of their own. False: it stays one. */
bool lock_sets_take(struct lock_table *t, struct lock *l);
/* The two overlap: is there a key that both are about? */
bool lock_meets(const struct lock *a, const struct lock *b);
bool lock_meets_range(const struct lock *l, struct bytes start, struct bytes end);
/* Such a key; good until the table's next call. */
struct bytes lock_common_key(struct lock_table *t, const struct lock *a, const struct lock *b);
void lock_free(struct lock *l);
void lock_sets_end(struct lock_owner *o); /* nothing is held any more */

#endif
