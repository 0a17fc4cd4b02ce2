/*
 * advisory.h - locks whose meaning applications make up (pg_advisory_lock), for the whole cluster.
 *
 * A lock has a key that no row has, its point. A transaction that wants the lock locks that point as any other key, until it
 * ends. A session that wants it beyond its transactions is written down as a holder, in a row that outlives any leader;
 * whoever has the point looks for such rows, and writes one only while he has it. So both kinds exclude each other.
 *
 * A row counts as long as its node renews a lease, likewise a row. What sessions with such locks commit gets timestamps
 * below the lease's end (advisory_lease), and a holder is only struck out at a timestamp above it: who gets a lock commits
 * after all that was committed under it before, whatever was paused or cut off meanwhile.
 *
 * Each database has its own locks. Before cluster version 3 all share the point of the first
 * database, and a row names no database, so it counts in all. A node then locks that point and the
 * database's own, and later only the latter. So sessions of one database meet at a point whichever
 * version each has seen, and also meet those of earlier releases.
 *
 * Threads: any. Calls may block as any transaction does.
 */
#ifndef MRD_SQL_ADVISORY_H
#define MRD_SQL_ADVISORY_H

#include "sql/func/func.h"
#include "txn/txn.h"

enum { ADVISORY_LEASE_S = 10 }; /* after that the locks of a silent node are free */

struct advisory; /* of a node */

/* lease_ns 0: ADVISORY_LEASE_S. It is renewed when a third of it has passed. */
struct advisory *advisory_new(struct txn_space *space, int64_t lease_ns);
void advisory_free(struct advisory *a); /* NULL is fine */
/* Renews the lease while sessions hold locks, and gives up what could not be given up. Now and then, by one thread; returns how long to pause, ns. */
int64_t advisory_round(struct advisory *a);

/* A session, from its first lock that outlives a transaction on. */
struct advisory_holder {
    struct txn_id lease; /* under which its rows stand; start 0: none does */
    int64_t number;      /* of the session, at this node */
    uint32_t database;   /* whose locks it takes; 0: those of the whole cluster */
    uint32_t session;    /* its pid, for pg_locks; 0: none */
};

/* How long to wait for a lock. */
struct advisory_wait {
    struct txn_patience patience;
    int64_t lock_timeout_ns; /* 0: none */
    bool never;              /* it is free at once, or *out_got is false */
    /* Optional, with `never`. Returns false if the transaction that has the point has ended. */
    bool (*is_open)(void *arg, struct txn_id holder);
    /* Optional. Is called before a transaction of the module's own locks the point, and with a
     * zero id when that ends. */
    void (*on_request)(void *arg, struct txn_id requester);
    /* Optional. Is called each time the lock is found held by that session. An error ends the wait. */
    enum status (*on_held)(void *arg, uint32_t session, struct err *err);
    void *arg;
    const uint32_t *holder; /* optional, for traces: the session that on_held was last told */
};

/* Locks the point of the lock for the transaction, and waits until no other session holds it.
 * has_point: the transaction has locked the point before, in either mode. */
enum status advisory_take_point(struct advisory *a, struct txn *t, const struct func_lock *lock,
                                const struct advisory_holder *me, bool has_point,
                                const struct advisory_wait *how, bool *out_got,
                                struct err *err) MRD_CHECKED;
/* Sets *out if no session holds the lock. Does not take it. */
enum status advisory_is_free(struct advisory *a, const struct func_lock *lock,
                             const struct txn_patience *how, bool *out,
                             struct err *err) MRD_CHECKED;
/* Writes the session down as a holder. has_point: a transaction of the session has locked the point in this mode, and must
 * be found to have it still afterwards. */
enum status advisory_hold(struct advisory *a, const struct func_lock *lock,
                          struct advisory_holder *me, bool has_point,
                          const struct advisory_wait *how, bool *out_got,
                          struct err *err) MRD_CHECKED;
/* Where that cannot be done now, the node's rounds do it later. */
void advisory_let_go(struct advisory *a, const struct func_lock *lock,
                     const struct advisory_holder *me, const struct txn_patience *how);
void advisory_let_many_go(struct advisory *a, const struct func_lock *locks, size_t n,
                          const struct advisory_holder *me, const struct txn_patience *how);
/* The session holds no lock any more: nothing is renewed for it. */
void advisory_leave(struct advisory *a, struct advisory_holder *me);
/* What the holder commits must have a timestamp below *out_until. 55000: the lease was not renewed in time, and its locks are
 * lost. `now`: about. */
enum status advisory_lease(struct advisory *a, const struct advisory_holder *me, tstamp now,
                           const struct txn_patience *how, tstamp *out_until,
                           struct err *err) MRD_CHECKED;

/* The lock of sql/session/loaded_tables.h. It is in the space of the slots' locks, whose keys are
 * hashes of 64 bits, so that applications can neither see nor take it. */
static inline struct func_lock advisory_load_lock(uint32_t table, bool shared)
{
    return (struct func_lock){.key = table, .shared = shared, .of_slot = true};
}

/* For pg_locks. The locks of replication slots are left out. */
struct advisory_shown {
    struct func_lock lock;
    uint32_t database; /* 0: not known */
    uint32_t session;  /* likewise */
};
/* Returns whether the key is the point of a lock, and then fills in all but the mode and session. */
bool advisory_of_point(struct bytes key, struct advisory_shown *out);
/* Calls fn for each lock that a session holds now under a lease that has not lapsed. */
enum status advisory_each_held(struct txn_space *space, const struct txn_patience *how,
                               void (*fn)(void *arg, const struct advisory_shown *held), void *arg,
                               struct err *err) MRD_CHECKED;

#endif
