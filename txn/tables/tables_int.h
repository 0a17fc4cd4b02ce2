/*
 * tables_int.h - the state behind table locks, at a gateway and in a transaction. For txn/ only.
 *
 * `gateway_tables.mu` guards the barriers and the waits. The mutex of a transaction's open list,
 * which may be taken under it, guards `txn_tables` against readers on other threads.
 */
#ifndef MRD_TXN_TABLES_TABLES_INT_H
#define MRD_TXN_TABLES_TABLES_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "txn/admin/shown.h"
#include "txn/rpc/pool.h"
#include "txn/tables/table_locks.h"

enum {
    TABLE_LOCKS_INLINE = 6,
    TABLE_BLOCKERS_SENT = 4, /* in one report */
    TABLE_BLOCKERS_MAX = 16, /* that a waiter knows; it learns of others when these have ended */
    BARRIER_ASK_MS = 100     /* how often a waiter repeats its messages */
};

struct held_table {
    struct table_lock lock;
    uint64_t serial; /* of the last barrier that was posted before it; 0: it precedes all */
};

struct txn_tables {
    struct held_table *items; /* `room`, or owned */
    size_t n, cap;
    size_t n_granted;        /* it waits for the others */
    bool is_awaited;         /* a barrier has counted it */
    bool gives_way;          /* barriers do not wait for it */
    bool can_repeat;         /* only its own thread uses this */
    bool has_barriers;       /* only its own thread uses this */
    struct table_loan *loan; /* only its own thread uses this; may be NULL */
    struct txn *next, *prev; /* in space_open.table_holders, while n > 0 */
    struct held_table room[TABLE_LOCKS_INLINE];
};

/* A request for strong locks. It stays posted while they are held. */
struct barrier {
    struct txn_id id;         /* the older of two conflicting requests goes first */
    struct txn_id owner;      /* the transaction */
    bool is_passive;          /* it only waits for earlier locks, and holds nobody back */
    struct table_lock *locks; /* owned, by table */
    size_t n;
    /* The rest is about this gateway's copy. */
    uint64_t serial;
    bool overtakes; /* its owner has another barrier, so it goes ahead of all who wait */
    bool is_clear;  /* no lock here is in its way any more */
    int64_t heard_mono, asked_mono;
    size_t mark; /* at the owner's gateway: its txn_table_mark() before these locks */
    struct barrier *next;
};

struct blockers {
    struct txn_id ids[TABLE_BLOCKERS_MAX];
    size_t n;
    uint32_t holders; /* bit i: ids[i] has a lock in the way, and not only a place in the queue */
    struct table_lock wanted; /* one of the locks that they are in the way of */
    bool are_barriers;        /* they own barriers that are posted here */
};

struct polled_node {
    node_id node;
    bool is_clear;
    int64_t heard_mono;
};

/* Stands on the stack of the thread that waits. */
struct table_wait {
    struct txn *txn;
    struct waker waker;
    struct blockers blockers;
    bool is_victim;
    bool can_repeat;      /* see txn_set_repeatable() */
    bool may_yield;       /* its barrier holds others back, and is itself waiting for holders */
    bool must_yield;      /* ... and it is part of a cycle */
    int64_t blocked_mono; /* when it first had a blocker; 0: not yet */
    int64_t probe_mono;   /* when its next probe is due */
    /* Of a wait for strong locks; otherwise zero. */
    struct txn_id barrier;
    struct polled_node *nodes;
    size_t n_nodes;
    struct table_wait *next;
};

struct gateway_tables {
    pthread_mutex_t mu;
    _Atomic size_t n_barriers; /* changed under mu */
    struct barrier *barriers;  /* owned: those of all gateways, this one's too */
    uint64_t serial;
    struct table_wait *waits;
    int64_t refreshed_mono; /* the ticker's */
};

/* table_locks.c */

void txn_tables_init(struct txn_tables *tables);
/* Adds granted locks that precede all barriers. */
void tables_grant(struct txn *t, const struct table_lock *locks, size_t n);
/* Returns whether the barrier is waiting for this transaction. out_wanted may be NULL. The caller
 * holds gateway_tables.mu, and on another thread also the mutex of the transaction's list. */
bool tables_block(const struct txn *t, const struct barrier *b, struct table_lock *out_wanted);
/* Adds the owners of the barriers that the transaction has to wait for before it takes the locks.
 * With `before`, only barriers with older ids count. The caller holds gateway_tables.mu. */
void tables_find_barriers(const struct txn *t, const struct table_lock *locks, size_t n,
                          const struct txn_id *before, struct blockers *io);

/* barrier.c */

void barriers_init(struct gateway_tables *g);
void barriers_fini(struct gateway_tables *g);
/* Returns the barrier's lock that conflicts with this one, or NULL. */
const struct table_lock *barrier_conflict(const struct barrier *b, struct table_lock lock);
/* Posts a barrier of this gateway here. Takes b->locks. */
void barrier_raise(struct txn_space *s, const struct barrier *b);
/* Posts it at a node, this one included, which answers with a report. */
void barrier_post(struct txn_space *s, struct txn_id id, node_id node);
/* Removes the transaction's barriers from that mark on, at all gateways. */
void barriers_lift(struct txn *t, size_t mark);
/* Does a barrier that is posted here wait for this transaction of this gateway? */
bool barriers_await(struct txn_space *s, struct txn_id holder);
/* Tells the owners of barriers that are still waiting what is in their way now. */
void barriers_report(struct txn_space *s);
/* Reports on the barriers of these transactions, so that those which are gone are lifted. */
void barriers_confirm(struct txn_space *s, const struct blockers *owners);
void barriers_receive(struct txn_space *s, node_id from, struct bytes message);
void barriers_tick(struct txn_space *s, int64_t mono_ns);

/* table_wait.c */

void blockers_add(struct blockers *b, struct txn_id id, struct table_lock wanted);
/* Adds the owner of a barrier that may not be granted yet. */
void blockers_add_queued(struct blockers *b, struct txn_id id, struct table_lock wanted);
void table_wait_begin(struct table_wait *w, struct txn *t);
void table_wait_end(struct table_wait *w);
/* Sleeps until something changes, or until then. Fails if the wait must end. */
enum status table_wait_sleep(struct table_wait *w, int64_t until_mono, struct err *err) MRD_CHECKED;
void table_waits_wake_locked(struct gateway_tables *g);

/* For deadlock detection: who is in the way of a transaction that waits for a table. */
struct table_waiter {
    struct blockers blockers;
    tstamp age;     /* TABLE_AGE_REPEATS if it is a cheap victim */
    bool may_yield; /* TABLE_AGE_YIELDS is its age in a cycle through the queue behind it */
};
#define TABLE_AGE_YIELDS  TSTAMP_MAX
#define TABLE_AGE_REPEATS (TSTAMP_MAX - 1)
bool table_wait_find(struct txn_space *s, struct txn_id id, struct table_waiter *out);
/* Makes the victim of a cycle yield if it was chosen with TABLE_AGE_YIELDS, or else aborts it. */
void table_wait_abort(struct txn_space *s, struct txn_id id, tstamp age);
/* Lists waits, strong locks, and the weak locks of transactions that a barrier has waited for. The
 * keys are valid during the call. */
void tables_show(struct txn_space *s, void (*fn)(void *arg, const struct txn_shown_lock *l),
                 void *arg);

#endif
