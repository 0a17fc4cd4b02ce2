/*
 * lock.h - the range locks of a leader: shared and exclusive, on points and on ranges [start, end).
 *
 * A requester waits for whoever holds what it wants, and behind older ones that wait for it; a younger waiter is overtaken, and so is one that
 * waits for the requester itself. Among waiters the oldest is served first, so that nobody starves. Where a circle of waiting closes its youngest
 * is wounded at once. Circles through other tables cannot be seen: from time to time the caller looks who is in an older one's way (lock_has_older_waiter,
 * lock_is_stuck), and wounds them. An owner may ask again for what it holds, and may make its shared lock exclusive.
 *
 * A wounded owner loses its locks and its place in the queue at once: whoever runs it must look at its state before it
 * believes what it has read. Locks live in memory only, and end with the leadership.
 *
 * No I/O, clock, thread or global: a core, guarded by its leader's mutex.
 */
#ifndef MRD_TXN_LOCK_H
#define MRD_TXN_LOCK_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/ids.h"
#include "txn/core/conflict.h"

struct lock_budget;
struct lock_table;
struct lock;

enum lock_mode { LOCK_SHARED = 1, LOCK_EXCLUSIVE };
enum { LOCK_SINGLES = 1024 };
/* The bytes of a lock's keys beyond LOCK_FREE_BYTES count against its owner's limit. Exclusive
 * points do not count: they come with writes, which have limits of their own. */
enum { LOCK_FREE_BYTES = 64, LOCK_KEY_BYTES_MAX = 64 * 1024 * 1024 };

/* The age of a backfill's transaction (T40). It is the youngest in any deadlock, but the first in
 * any queue. */
#define LOCK_AGE_OF_JOB (TSTAMP_MAX / 2)

enum lock_state {
    LOCK_OWNER_ACTIVE,
    LOCK_OWNER_PROTECTED, /* its commit is proposed, or may be: never wounded */
    LOCK_OWNER_WOUNDED    /* holds nothing any more; its transaction is over */
};

enum lock_promise {
    LOCK_WRITES_NOTHING = 1, /* the owner only locks the row */
    LOCK_KEEPS_KEYS = 2,     /* it neither deletes the row nor changes a unique key */
    LOCK_ADMITS_LOCKERS = 4, /* a guard: a shared range lock that excludes only writers (T39) */
    LOCK_GUARD_SUFFICES = 8, /* a shared point needs no lock under a guard of its owner */
    LOCK_UNWRITTEN = 16      /* it was taken for a write that did not happen (T42) */
};

/* What a request says about the use of its lock. Zeroed: the lock lasts as long as its owner. A
 * request that an existing lock covers leaves that lock on the stricter of the two terms. */
struct lock_terms {
    int64_t claim;      /* not 0: lock_drop_claim() may release it */
    uint32_t savepoint; /* not 0: lock_drop_since() may release it */
    uint8_t promises;   /* enum lock_promise: lets some waiters pass an exclusive lock */
};

/* Stands in the struct of a transaction. age and id are the caller's to fill, and asked_mono before each request; the rest zero. */
struct lock_owner_sets;
struct lock_owner {
    tstamp age; /* smaller is older; equal ages go by id */
    struct txn_id id;
    int64_t asked_mono;      /* when; for people */
    struct lock_terms terms; /* the caller's, of the current request */
    /* the caller's: it gives up at once what it would have to wait for, and so hurts nobody whom it meets in a circle */
    bool brief;
    bool weak;             /* the caller's: its isolation level is a weak one */
    bool elsewhere;        /* the caller's, too: it waits in another table, and has for long */
    enum lock_state state; /* the table's, as what follows */
    struct lock *held;     /* list */
    size_t n_held;         /* points and ranges */
    size_t n_locks;        /* in the list */
    size_t key_bytes;      /* counted against LOCK_KEY_BYTES_MAX */
    size_t bytes;          /* memory of the locks in the list */
    struct lock_owner_sets *sets; /* owned: of points; NULL: there are none */
    struct lock *waiting;         /* at most one */
    uint64_t met;                 /* by which search */
    struct lock_owner *next;      /* in a list of events */
    struct conflict lost;         /* WOUNDED: which of its locks an older owner waited for */
};

bool lock_is_older(const struct lock_owner *a, const struct lock_owner *b);

/* What a call brought about for other owners, once each. Good until the table's next call. */
struct lock_events {
    struct lock_owner
        *granted; /* what they waited for is theirs now; perhaps the caller's own among them */
    struct lock_owner *wounded; /* they hold nothing any more */
};

enum lock_answer { LOCK_GRANTED, LOCK_WAITS, LOCK_WOUNDED, LOCK_TOO_MANY, LOCK_NO_MEMORY };

/* Of one owner: no more than locks_max, but for points, which are kept in sets once there are more than singles_max. */
struct lock_table *lock_table_new(size_t locks_max, size_t singles_max);
/* Charges the table, which must be empty, to a borrowed budget. Without one it has no limit. */
void lock_table_use_budget(struct lock_table *t, const struct lock_budget *budget);
void lock_table_free(struct lock_table *t); /* all owners must hold nothing; NULL is fine */

/* end.ptr NULL: the point `start`. The owner must be active and not waiting. Bytes are copied. WOUNDED: it was the youngest of a circle. */
enum lock_answer lock_acquire(struct lock_table *t, struct lock_owner *o, struct bytes start,
                              struct bytes end, enum lock_mode mode, struct lock_events *out);
/* Acquires the lock if that needs no wait. With LOCK_WAITS nothing has changed. */
enum lock_answer lock_try_acquire(struct lock_table *t, struct lock_owner *o, struct bytes start,
                                  struct bytes end, enum lock_mode mode);
/* Would it be granted at once? */
bool lock_is_free(struct lock_table *t, struct lock_owner *o, struct bytes start, struct bytes end,
                  enum lock_mode mode);
/* Exclusively, without asking whether it is free: of a transaction that had it under an earlier leader. last.ptr NULL: the point `first`; otherwise all up to it, of which it
 * had some. */
void lock_restore(struct lock_table *t, struct lock_owner *o, struct bytes first,
                  struct bytes last);
/* Is it held already, by one lock that covers it? If so, that now lasts as long as its owner. */
bool lock_holds(struct lock_table *t, const struct lock_owner *o, struct bytes start,
                struct bytes end, enum lock_mode mode);
void lock_protect(struct lock_owner *o); /* active, and not waiting */
/* Does somebody older wait for what it holds? Of very many locks only some are looked at. out: who, and for which key; NULL: nobody asks. */
bool lock_has_older_waiter(struct lock_table *t, const struct lock_owner *o, struct conflict *out);
/* Gives up the waiting request, if there is one. */
void lock_cancel(struct lock_table *t, struct lock_owner *o, struct lock_events *out);
/* Gives up everything, the waiting request too. The owner may be freed, once it is out of the events. */
void lock_release(struct lock_table *t, struct lock_owner *o, struct lock_events *out);

/* These two release some locks of an active owner: those on the key and its existence that have
 * this claim, and those whose savepoint is at least `savepoint`. */
void lock_drop_claim(struct lock_table *t, struct lock_owner *o, struct bytes key, int64_t claim,
                     struct lock_events *out);
void lock_drop_since(struct lock_table *t, struct lock_owner *o, uint32_t savepoint,
                     struct lock_events *out);
/* Returns whether another owner holds the key exclusively, without any of these promises. */
bool lock_has_writer(struct lock_table *t, const struct lock_owner *o, struct bytes key,
                     unsigned unless);
/* Adds LOCK_UNWRITTEN to the owner's exclusive lock on the key, unless that is in a set. */
void lock_mark_unwritten(struct lock_table *t, const struct lock_owner *o, struct bytes key);
/* Returns an owner that waits only for writers (T36), at a lock of `holder` that has a promise, and
 * that `accepts` accepts; or NULL. */
struct lock_owner *lock_find_awaiter(struct lock_table *t, const struct lock_owner *holder,
                                     bool (*accepts)(struct lock_owner *o));

/* Returns one of the owners that wait for a row under a positive claim (T35), and whose key
 * `matches` accepts; or NULL. */
struct lock_owner *lock_find_row_waiter(struct lock_table *t,
                                        bool (*matches)(void *arg, struct bytes key), void *arg);
/* Returns whether the owner waits for a guard, or to get one. */
bool lock_wait_involves_guard(struct lock_table *t, const struct lock_owner *o);
/* Returns whether the owner waits, and for nothing but jobs and locks with a negative claim (T36)
 * that date from after recent_mono. */
bool lock_awaits_only_passers(struct lock_table *t, const struct lock_owner *o,
                              int64_t recent_mono);

/* Somebody older waits for it, and it waits for itself; or perhaps, if somebody whom it waits for waits elsewhere. */
bool lock_is_stuck(struct lock_table *t, struct lock_owner *o);
void lock_wound(struct lock_table *t, struct lock_owner *o, struct lock_events *out); /* active */

/* All who hold or want anything in [start, end) are wounded, save those that are protected. */
void lock_wound_range(struct lock_table *t, struct bytes start, struct bytes end,
                      struct lock_events *out);

/* Of a circle through several tables, the part here: a way from o, which waits, to one that does not wait here, or back to `origin`. */
struct lock_way {
    const struct lock_owner *to, *youngest; /* of all on the way, both ends among them */
};
/* Up to n_max of them, the shortest first. */
size_t lock_ways(struct lock_table *t, struct lock_owner *o, struct txn_id origin,
                 struct lock_way *out, size_t n_max);

/* For people: what there is. */
enum { LOCK_BLOCKERS_MAX = 4 };
struct lock_view {
    const struct lock_owner *owner;
    struct bytes start, end; /* a point k ends at k 0x00 */
    enum lock_mode mode;
    uint8_t promises; /* of a held lock */
    bool waits;
    int64_t since_mono; /* it waits, or is held, since then */
    /* Some of those whom it waits for: who holds a lock comes before who only wants it. */
    struct txn_id blockers[LOCK_BLOCKERS_MAX];
    size_t n_blockers;
};
bool lock_view_is_point(const struct lock_view *v);
/* Each lock, those that wait first, until fn returns false. */
void lock_each(struct lock_table *t, bool (*fn)(void *arg, const struct lock_view *v), void *arg);
/* Those that the owner holds, all of them. */
void lock_each_held(const struct lock_owner *o, void (*fn)(void *arg, const struct lock_view *v),
                    void *arg);
/* Counts its locks that cover anything from the key on. A set that spans it counts in full. */
size_t lock_count_from(const struct lock_owner *o, struct bytes key);
/* What the owner waits for, without the time; false: it does not wait. */
bool lock_cause(struct lock_table *t, const struct lock_owner *o, struct conflict *out);
/* What it waits for, or was just granted in an event, it does since then. */
void lock_date(struct lock_owner *o, int64_t mono_ns);

struct lock_stats {
    size_t held, waiting;
    uint64_t wounds, waits;
};
void lock_stats(const struct lock_table *t, struct lock_stats *out);
void lock_check(struct lock_table *t); /* asserts every invariant; slow */

#endif
