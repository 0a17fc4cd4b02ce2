/*
 * space_int.h - what the parts of a transaction space share. For txn/ only.
 */
#ifndef MRD_TXN_SPACE_INT_H
#define MRD_TXN_SPACE_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "base/fault.h"
#include "storage/group_scan.h"
#include "storage/store.h"
#include "txn/core/lock_budget.h"
#include "txn/core/probe_marks.h"
#include "txn/core/readset.h"
#include "txn/gateway/local.h"
#include "txn/gateway/start_notice.h"
#include "txn/gateway/wbuf.h"
#include "txn/range/leader.h"
#include "txn/range/schema_gate.h"
#include "txn/rpc/op.h"
#include "txn/rpc/op_list.h"
#include "txn/rpc/pool.h"
#include "txn/rpc/service.h"
#include "txn/tables/tables_int.h"
#include "txn/txn.h"
#include "txn/txn_step.h"

enum {
    SPACE_THREADS_MIN = 4, /* serve other nodes; there is one for each core */
    SPACE_THREADS_MAX = 32,
    SPACE_LANE_THREADS = 8,     /* read ahead for the scans of this gateway */
    SPACE_SCAN_THREADS_MIN = 2, /* space.n_scan_threads */
    SPACE_SCAN_THREADS_MAX = 8,
    SPACE_TICK_MS = 100,
    SPACE_DOZE_MS = 1000, /* while there is nothing to look at */
    SPACE_WORD_MS = 100,
    SPACE_HEARD_MS = 2000, /* how often open transactions are named to their leader */
    SPACE_RENEW_MS = 4000, /* a schema lease that is used is renewed when it has lost so much */
    /* A link down for so long: its gateway's transactions end. One that lives has dialled again by then (rpc). */
    SPACE_PEER_LOST_MS = 300,
    SPACE_TIMEOUT_S = 10,
    SPACE_OPEN_LISTS = 16
};

/* Some of the transactions with locks: many threads begin and end them at once. */
struct space_open {
    pthread_mutex_t mu; /* lock 6: a leaf */
    struct txn_part *first;
    struct txn *table_holders; /* linked by txn.tables */
    struct txn *waiters;       /* for a lock at a leader: probe.h */
    struct probe_marks marks;
    char apart[64]; /* from the next one, for the processor's cache */
};

/* Who has replicas of a group that this node has none of (nearest.c). */
struct nearest {
    group_id group; /* 0: nothing is known */
    int64_t until_mono;
    size_t n;
    node_id nodes[PAXOS_MEMBERS_MAX];
    int64_t away_mono[PAXOS_MEMBERS_MAX]; /* nobody asks it until then */
};
enum { SPACE_NEAREST = 64 };

struct txn_space {
    struct txn_space_options o;
    struct leader_pause pause;
    _Atomic int64_t farthest_rtt_ns; /* to any other node, as of the last tick */
    struct lock_budget lock_budget;
    struct engine *engine;
    struct wspill_room spill; /* of own writes */
    bool overrides_holds;     /* the disk is low, and history_holds.c has logged that */
    struct leader *system;    /* of the tablet with the catalog */
    struct routes routes;
    struct pool *pool; /* owned */
    /* Owned; both NULL without reducers. Lanes wait for other nodes, whose summaries must not wait for lanes. */
    struct pool *lane_pool, *reducer_pool;
    unsigned
        n_scan_threads; /* that may work for one scan, or for other nodes' summaries: about the processors */
    struct admission *admission; /* owned; NULL in a space without threads */
    struct service service;
    struct op_lists ops;
    struct cache_relay *caches;               /* owned */
    struct space_open open[SPACE_OPEN_LISTS]; /* by the transaction's id */
    struct schema_gate gate;
    struct gateway_tables tables;
    _Atomic bool stopped;
    _Atomic bool draining;        /* txn_space_drain was called */
    _Atomic bool releasing_lease; /* the schema lease is no longer renewed */
    _Atomic unsigned n_returns;   /* answers to revocations of the whole schema lease */
    _Atomic bool dozing;          /* the ticker sleeps for long: what begins rouses it */
    int64_t alarm_mono;           /* mu; 0: none is set */
    int64_t calm_mono;            /* the ticker's: no alarm rings before */
    _Atomic uint32_t next_id;
    pthread_t ticker;
    int64_t told_mono;                /* the ticker's: when open transactions were named last */
    struct start_notice start_notice; /* the ticker's */
    int64_t all_mono;                 /* the ticker's: when it looked after tablets that rest */
    struct group **awake;             /* owned, the ticker's: what it looks after in this tick */
    size_t n_awake, cap_awake;
    struct group_scan tick_scan, second_scan, doze_scan; /* the ticker's */
    struct group_scan frozen_scan, map_scan, cut_scan;   /* of the thread that tends tablets */
    int64_t overdue_mono; /* as the next the ticker's: commit_many.c */
    bool looks_for_overdue;
    /* By the group's number; two that share a place take turns. Each has a mutex, lock 3. */
    struct nearest nearest[SPACE_NEAREST];
    pthread_mutex_t nearest_mu[SPACE_NEAREST];
    _Atomic size_t
        n_many; /* commits over several groups, also those that their transaction has left */
    struct many *_Atomic decided; /* ... whose parts may be forgotten, from the next tick on */
    _Atomic size_t n_releases;    /* that wait for an answer, or to be sent again */
    pthread_mutex_t mu;           /* lock 3; guards what follows */
    pthread_cond_t wake;
    struct many *recoveries;  /* commits that this node is finishing for their gateways (T15) */
    struct release *releases; /* owned; to be sent again */
    struct op renew;          /* of the schema lease; in ops while it runs */
    bool renewing;
    struct metric *m_served, *m_change_calls;
    struct metric *m_remote, *m_recoveries, *m_points, *m_retries, *m_begun, *m_unknown, *m_circles,
        *m_schema_left, *m_lanes, *m_commit_retries;
};

enum txn_state { TXN_OPEN, TXN_COMMITTING, TXN_ENDED };

/* What a read-write transaction has in one group. */
struct txn_part {
    struct txn *txn;
    group_id group;
    uint64_t term;         /* leadership in which it holds locks; 0: none yet */
    uint64_t hold;         /* leader_ref.hold */
    uint64_t first_hold;   /* the first epoch seen here; splits of this tablet change `hold` */
    tstamp rests;          /* leader_ref.rests */
    tstamp stood;          /* whoever writes what is locked there gets a timestamp above it (T24) */
    _Atomic node_id at;    /* where its locks are, or may be; 0: it has none. The ticker reads it */
    struct abandoned left; /* nodes that did not answer a lock request */
    struct record_ahead ahead;    /* what has gone ahead of the commit there, but for the id */
    struct buf first;             /* ... the first key of it */
    struct txn_part *more;        /* the transaction's next one; owned */
    struct txn_part *next, *prev; /* in one of space.open */
    uint32_t savepoint; /* the highest lock_terms.savepoint that may still have locks here */
    bool listed;
    bool released_by_attempt; /* an aborted commit has released the locks that it took here */
    bool held_before_commit;  /* `term` was set when the last commit attempt began */
};

struct txn {
    struct txn_space *s;
    enum txn_mode mode;
    enum txn_state state;
    enum txn_isolation isolation;
    tstamp read_ts;          /* READ_ONLY, and READ_WRITE while it is lockless */
    bool lockless;           /* plain reads are at read_ts */
    bool owes_validation;    /* it is lockless no more, and has yet to lock `reads` */
    bool records_reads;      /* txn_record_reads: `reads` has everything that it has read */
    bool widens_reads;       /* txn_widen_reads was called */
    bool repeats;            /* txn_preclaim was called */
    struct wants *wants;     /* the caller's, or NULL */
    struct readset reads;    /* SERIALIZABLE and lockless: what it has read so */
    struct late_reads *late; /* owned, or NULL */
    struct txn_id id;        /* of its outcome */
    bool own_id;             /* the caller's: never replaced */
    bool named;              /* somebody was told the id: it stays */
    group_id home;           /* the tablet that will have its outcome (T46); 0: none is promised */
    struct buf home_start;   /* its first key */
    bool name_guarded;       /* ... however old it gets (T34) */
    struct leader_ref ref;   /* READ_WRITE; but for what each part has of its own */
    struct txn_part part;    /* the first group; group 0: none yet */
    group_id stale_group;    /* a tablet whose route has proved outdated (T18), or 0 */
    bool lost_locks;         /* a leader took it for a new one, where it had some */
    bool past;               /* it reads what was before, as STALE_NS has it */
    struct txn_meter meter;
    unsigned n_retries_left;   /* of its commit (T32); 0 unless its owner waits for that */
    uint64_t n_calls;          /* reads and locks that went to other nodes, or had to pause */
    struct prefetch *prefetch; /* owned (prefetch.h); NULL: nothing was prefetched */
    struct held_rows *held;    /* owned (held_rows.h); NULL: there are none */
    unsigned n_journeys;       /* answers from another node, and one more for a read of the past */
    int64_t deadline_mono_ns, lock_timeout_ns;
    const bool *cancel;
    struct txn_schema_lease lease;                    /* that it is planned under; from -1: none */
    enum status (*renew)(void *arg, struct err *err); /* txn_on_schema */
    enum status (*amend)(void *arg, struct err *err); /* txn_before_commit; NULL: none */
    void *renew_arg;
    struct gate_pass pass; /* the commit counts at the gate; until 0: it does not */
    bool schema;           /* changes the schema */
    bool narrow;           /* ... in these rows only: */
    struct schema_scope scope;
    bool frees;        /* gives room back */
    bool refers_early; /* txn_fence_refer_early */
    bool background;   /* txn_in_background */
    bool has_slack;    /* txn_allow_slack */
    bool is_draft;     /* txn_make_draft */
    struct err *wound; /* owned; its list's mu: what space_wounded has heard; NULL: nothing */
    struct op *waits; /* for a lock, for 10 ms at least; as the next three its list's mu: probe.h */
    struct txn *next_waiter;
    group_id waits_in;
    node_id waits_at;
    bool waits_unbounded;  /* the wait is that of a commit in one tablet */
    uint32_t n_searches;   /* deadlock searches that it has begun */
    int64_t searched_mono; /* when it began the last one */
    bool in_circle;        /* wound is about this wait alone */
    struct err *over;      /* owned: why it can only be rolled back; NULL: it is fine */
    struct mvcc_read seen; /* newest version met */
    tstamp answered;       /* surely passed */
    struct wbuf writes;
    bool has_writes;       /* writes is in use */
    bool has_deleted;      /* it may have buffered a tombstone */
    bool has_large_values; /* a fan-out for keys has dropped answers for lack of room */
    uint32_t n_savepoints; /* set or rolled back to so far; numbers its row locks (T37) */
    uint32_t n_refusals;   /* of its fan-outs for locks (T45) */
    node_id last_called;   /* may know routes that the tablet map lacks; or 0 */
    uint64_t fan_out_from; /* it goes tablet by tablet until n_calls has reached this */
    uint32_t n_ahead;      /* parts that have gone ahead of the commit; 0: it carries them itself */
    uint64_t view;         /* of own writes that reads see: 0 all, else up to number view - 1 */
    struct commit_position after; /* see txn_follow() */
    tstamp commit_before;         /* of one that has no lease: the bound of a batch (private.c) */
    struct staging *staging;      /* owned (staging.h); NULL: nothing was staged */
    struct wbuf *moves;           /* owned (row_moves.h); NULL: no row has changed its key */
    struct privates *privates;    /* owned (private.h); NULL: it has no such range */
    struct step_log *steps;       /* owned (steps.h); NULL: no published row was written */
    struct large_keys *large;     /* owned (large.h); NULL: it has met no large value */
    bool reads_as_stored;         /* txn_read_as_stored */
    struct txn_local *local;      /* or NULL */
    uint64_t local_view;          /* as txn_view_use() was told */
    struct op op;                 /* the commit */
    struct txn_tables tables;
    struct txn_done done;
    struct txn_proof *proof; /* owned; NULL: none is wanted, or there is no commit yet */
};

/* An operation of t: what it must not outlive, where its locks are. */
void txn_op_init(struct txn *t, struct op *op, enum request_kind kind, int lock_mode);
/* What the transaction has where the operation was. */
void txn_take_part(struct txn *t, const struct op *op);
/* Sets the group that a locking operation goes to, and the transaction's lock epoch there. */
void txn_address(struct txn *t, struct op *op);
/* Notes that an operation which began after `asked` has found the transaction's locks (T24). */
void txn_note_stood(struct txn *t, const struct op *op, tstamp asked);
/* Ends a transaction whose lost_locks is set. Returns ST_ABORT. */
enum status txn_fail_lost_locks(struct txn *t, struct err *err);
/* Tells whether the cluster version allows bulk reads, staging (T33) and guarded ids (T34). */
bool txn_may_pipeline(const struct txn *t);
/* Runs it on the caller's thread and takes what it learnt. */
enum status txn_op_run(struct txn *t, struct op *op, struct err *err) MRD_CHECKED;
/* txn_validate() and then txn_op_run() of a GET or GETS with a lock, in one call if possible. */
enum status txn_op_run_validated(struct txn *t, struct op *op, struct err *err) MRD_CHECKED;
static inline void txn_tell_meter(const struct txn *t, group_id tablet, unsigned n_calls)
{
    if (t->meter.note != NULL)
        t->meter.note(t->meter.arg, tablet, n_calls);
}
/* May the transaction still read or write? */
enum status txn_usable(const struct txn *t, struct err *err) MRD_CHECKED;
/* What the transaction itself has written there, as far as its view goes; *out is good until it writes or reads the next one. NULL: nothing. */
enum status txn_own_value(struct txn *t, struct bytes key, const struct wbuf_value **out,
                          struct err *err) MRD_CHECKED;
void txn_use_writes(struct txn *t); /* txn.writes is in use from now on */
/* Buffers a write of any kind. */
enum status txn_buffer(struct txn *t, const struct record_write *w, struct err *err) MRD_CHECKED;
/* The same for a write that is stored as it is (large.h). */
enum status txn_buffer_stored(struct txn *t, const struct record_write *w,
                              struct err *err) MRD_CHECKED;
void txn_saw(struct txn *t, const struct mvcc_read *seen);
/* What was read has passed, and is chosen: as txn_answer, of a transaction whose commit proves its locks. */
enum status txn_pass(struct txn *t, struct err *err) MRD_CHECKED;
enum status txn_fail(struct txn *t, enum status st, const struct err *why); /* returns st */
/* txn_ahead.c: are these too many writes for a commit? Then they go first. Whatever that ends with but ST_OK, the transaction is over. */
bool txn_is_large(const struct txn *t);
enum status txn_send_ahead(struct txn *t, struct err *err) MRD_CHECKED;
/* txn_commit, for a caller that does something else before it waits for the end. Join comes once, and frees what start has returned. */
struct commit_wait *txn_commit_start(struct txn *t);
enum status txn_commit_join(struct txn *t, struct commit_wait *w, tstamp *out_ts,
                            struct err *err) MRD_CHECKED;
void txn_list(struct txn_part *p); /* for heartbeats to its leader */
void txn_unlist(struct txn_part *p);
/* Returns lock_terms.savepoint for a row lock, once a savepoint has been set (T37). */
uint32_t txn_lock_savepoint(const struct txn *t);
/* Initializes a request that names no key, for the leader that has the locks of p. */
void txn_part_op_init(const struct txn_part *p, struct op *op, enum request_kind kind);
/* Asks that leader whether it still has them. A split changes p->hold, and adds a part. */
enum status txn_check_locks(struct txn_part *p, struct err *err) MRD_CHECKED;
enum status txn_say_tablet_gone(struct err *err); /* returns ST_ABORT */
static inline struct space_open *txn_open_list(const struct txn *t)
{
    return &t->s->open[t->ref.id.counter % SPACE_OPEN_LISTS];
}
/* Does it hold locks anywhere, or may it? */
bool txn_has_locks(const struct txn *t);
/* leader_commit.scope */
static inline const struct schema_scope *txn_changed_rows(const struct txn *t)
{
    return t->narrow ? &t->scope : NULL;
}
/* The commit has ended so: schema changes need not wait for its bound any more. left: a copy of it may be on its way. */
void txn_unbound(struct txn *t, enum status st, tstamp s, bool left);
/* Up to when a commit in that group may be planned as it is. */
enum status txn_schema_until(struct txn *t, group_id group, tstamp latest, tstamp *out_until,
                             struct err *err) MRD_CHECKED;
void txn_let_go(struct txn *t); /* of all locks; a commit that is on its way is not touched by it */
enum status txn_check_key(struct txn_space *s, struct bytes key,
                          struct err *err) MRD_CHECKED; /* may a row have it? */
/* Checks a finished read of [start, end) on the local replica of g; start == end means one key.
 * False if versions that it needed were collected, or the rows were replaced since `epoch`
 * (tablet_epoch). The caller then discards the result and sends a request. */
bool txn_replica_read_is_valid(const struct txn *t, struct group *g, uint64_t epoch,
                               struct bytes start, struct bytes end);
/* 0: at read_ts. Whoever gets another one calls txn_validate before it locks. */
int txn_lock_mode(const struct txn *t, enum txn_lock lock);
/* As that, for a key: one that is going to be written is locked so that it can be. */
int txn_key_mode(const struct txn *t, struct bytes key, enum txn_lock lock);
void txn_want(struct txn *t, struct bytes key); /* it is written, or locked for that */
/* Before, or as soon as, a plain read of many keys meets one: if it is going to be written it is locked, and plain reads go on under locks from then on. */
enum status txn_take_wanted(struct txn *t, struct bytes key, enum txn_lock lock,
                            struct err *err) MRD_CHECKED;
/* These record that a key, or a span that has an end, was read at read_ts. */
enum status txn_note_key(struct txn *t, struct bytes key, enum txn_lock lock,
                         struct err *err) MRD_CHECKED;
enum status txn_note_read(struct txn *t, struct key_span span, enum txn_lock lock,
                          struct err *err) MRD_CHECKED;
/* Locks the spans, and frees the set. ST_ABORT: one has been written after read_ts. */
enum status txn_lock_reads(struct txn *t, struct readset *r, struct err *err) MRD_CHECKED;
/* For a lane (read_ahead.h), in place of txn_scan_next: the next slice, good until the next call. None comes after one that is done. */
enum status txn_scan_slice(struct txn_scan *sc, const struct answer **out,
                           struct err *err) MRD_CHECKED;

/* machine.c. The first five as clock.h, rpc.h and waker.h have them. */
static inline int64_t space_mono(const struct txn_space *s)
{
    return s->o.hand == NULL ? mono_now() : s->o.hand->mono(s->o.hand->arg);
}
void space_send(struct txn_space *s, node_id to, uint16_t type, struct bytes payload);
void space_call(struct txn_space *s, node_id to, enum rpc_channel ch, uint16_t type,
                struct bytes payload, int64_t deadline_mono_ns, struct rpc_done done);
void space_reply(struct txn_space *s, struct rpc_token token, enum status st, struct bytes payload,
                 const struct err *err);
bool space_peer_up(struct txn_space *s, node_id peer);
int64_t space_rtt_ns(struct txn_space *s, node_id peer); /* -1 unknown */
/* What is answered at once, or at a tick, and has no answer for so long, was lost, or its answer was. */
int64_t space_word_ns(struct txn_space *s, node_id peer);
void space_sleep(struct txn_space *s, struct waker *w, int64_t timeout_ns);
/* pthread_cond_wait, for what other threads of the space will do. */
void space_wait(struct txn_space *s, pthread_cond_t *cond, pthread_mutex_t *mu);
enum status space_wait_after(struct txn_space *s, tstamp t, int64_t deadline_mono_ns,
                             struct err *err) MRD_CHECKED;

/* Has the ticker kick the tasks that are due then (txn/rpc/alarm.h). Stepped by hand it does
 * nothing. Takes `mu`. */
void space_alarm(struct txn_space *s, int64_t mono_ns);
void space_rouse(struct txn_space *s); /* something begins that has deadlines; no lock is held */
/* The replica of the tablet with the first key of [start, end) that can answer a read at t by itself; below: with the last one. NULL: none
 * here can. */
struct group *space_applied_at(struct txn_space *s, struct bytes start, struct bytes end,
                               bool below, tstamp t);
/* near.c: the same, after its leader was asked how far it must have applied; NULL also where the leader had better be asked for the rows. */
struct group *txn_replica_of(struct txn *t, struct bytes start, struct bytes end, bool below);
/* Up to when this node can read the tablet by itself. Where nobody writes, the leader is asked for a later time: who comes next finds it. */
tstamp txn_near(struct txn_space *s, struct group *g);
/* As op_run, of a read of the past without locks: the nearest replica answers it, where this node has none. */
enum status nearest_run(struct op *op, struct err *err) MRD_CHECKED;
/* The leader's side of a group, leading or not. */
static inline struct leader *space_leader(struct group *g)
{
    return group_owner(g);
}
/* Who leads the group, as a replica here knows it; otherwise `guess`, unless that is this node, or gone: then anybody who may know more, each time another one. 0: there is nobody. */
node_id space_leader_of(struct txn_space *s, group_id group, node_id guess);
/* Of whoever leads the tablet with that key, if that is this node; NULL: it is not. */
struct leader *space_leads(struct txn_space *s, struct bytes key);
/* False: a commit that only the catalog's leader can compare with the schema, and this one is another. */
bool space_may_take(const struct txn_space *s, const struct leader *l, const struct request *rq);
/* Who is to answer the request here; NULL: nobody is, and *out_where is what is known. Its bytes are good until mem's end. */
struct leader *space_find(struct txn_space *s, const struct request *rq, struct arena *mem,
                          struct route *out_where);
/* Call it after lowering a count of work that txn_space_close() waits for. */
void space_work_ended(struct txn_space *s);
struct txn_id space_new_id(struct txn_space *s, tstamp start);
enum status space_now(struct txn_space *s, tstamp *out_latest, struct err *err) MRD_CHECKED;

/* A leader has taken locks from a transaction of this node, which waits at another one. */
void space_wounded(struct txn_space *s, struct txn_id id, const struct err *why);

/* release.c: the transaction's locks at that leader go, or at whoever leads the group by then. The second is the ticker's; the third for a space that has
 * stopped. */
void space_release(struct txn_space *s, node_id node, group_id group, struct txn_id id);
/* At the leaders of this node. False: whoever leads the group by now must be told. Group 0: whatever they had; that which they have handed on is released there. */
bool space_release_here(struct txn_space *s, group_id group, struct txn_id id);
void space_release_again(struct txn_space *s);
void space_drop_releases(struct txn_space *s);

/* proof.c: the gateway's notes. Nothing happens where the space has no taker for them. */
void proof_begin(struct txn *t); /* the commit has come; a second call changes nothing */
/* Where the leader's answer goes if one group is asked; NULL: no answer is wanted. */
struct part_proof *proof_single(struct txn *t);
void proof_add(struct txn *t, const struct part_proof *part); /* one of several */
/* Whoever is told answers the client at that moment. */
struct txn_told proof_told(struct txn *t, struct txn_told told);
/* The client is answered now, unless it was. */
void proof_end(struct txn *t, enum status st, tstamp s);
void proof_drop(struct txn *t);

void space_recall(void *arg, node_id gateway, uint64_t term, uint64_t fence,
                  const struct schema_scope *rows);
/* This gateway answers to that. Fence 0: it returns nothing. */
void space_return_leases(struct txn_space *s, node_id leader, uint64_t term, uint64_t fence,
                         const struct schema_scope *rows);
/* gate_commit_ended, and whoever waits for that hears of it. No leader's lock is held. */
void space_commit_ended(struct txn_space *s, const struct gate_pass *pass, tstamp last);

#endif
