/*
 * leader.h - the leader's side of one group: who holds which locks, what is being committed, what was promised.
 *
 * There is one on each node for each group, leading or not. What is asked of it names keys, and is answered only for those that its tablet
 * holds. Every operation is non-blocking: it answers, or it parks the
 * caller's struct leader_wait and says so; when that is woken the caller runs the same operation again. So sessions
 * of this node, service threads that work for remote gateways, and the simulator can all drive it.
 * All memory state (locks, transactions, grants) ends with the leadership; what must survive is in the log.
 *
 * Threads: any. One mutex (lock 1 in txn/README.md), short sections. Strong reads at a timestamp take no mutex at all
 * unless a conflicting write is pending.
 */
#ifndef MRD_TXN_LEADER_H
#define MRD_TXN_LEADER_H

#include <stdbool.h>

#include "base/fault.h"
#include "base/metrics.h"
#include "base/version.h"
#include "storage/group/group.h"
#include "storage/mvcc/mvcc.h"
#include "timesvc/tt.h"
#include "txn/commit/commit_order.h"
#include "txn/commit/proof.h"
#include "txn/core/load.h"
#include "txn/core/lock.h"
#include "txn/core/readmark.h"
#include "txn/core/readset.h"
#include "txn/core/scope.h"

struct cache_id;
struct leader;
struct lease_metrics;
struct txn_hand;

enum {
    /* A wait is long after the first, as PostgreSQL's deadlock_timeout has it; gateways say so again and again. */
    LEADER_LONG_MS = 1000,
    LEADER_STUCK_MS = 2500
};

/* The last split that began on this node: until its new tablet is led here, its keys are nobody's. */
struct leader_pause {
    _Atomic group_id child; /* 0: none is under way */
    _Atomic int64_t since_mono;
    struct hist *took_ns;
};

/* What a gateway says of a transaction, and a leader passes on to another tablet. */
enum leader_news { LEADER_HEARD, LEADER_RELEASED, LEADER_STUCK };

struct leader_options {
    node_id node;
    struct group *group; /* borrowed, as all below */
    struct engine *engine;
    struct tt *tt;
    struct metrics *metrics;
    struct logger *log;
    /* A schema change wants the leases of this gateway back: answer with leader_returned, or let them lapse.
     * `fence`: grants with a smaller number must no longer be taken; 0: it keeps them, and only says that it is there. `rows`: NULL all. Must not block. */
    void (*recall)(void *arg, node_id gateway, uint64_t term, uint64_t fence,
                   const struct schema_scope *rows);
    /* Passes news to the leader of a tablet that has got locks of the transaction in a split (T31).
     * It is called with recall_arg and without a lock, and must not block. */
    void (*forward)(void *arg, enum leader_news news, group_id to, struct txn_id id);
    /* Sends a message to a client cache. It is called with recall_arg under the leader's mutex, and
     * must neither block nor call the leader. */
    void (*notify_cache)(void *arg, node_id gateway, const struct cache_id *cache,
                         struct bytes message);
    void *recall_arg;
    struct lease_metrics *lease_metrics; /* shared by all leaders of the node */
    const struct cluster_version *version;
    int64_t schema_lease_ns;                /* how far ahead a cap for schema leases is logged */
    struct leader_pause *pause;             /* of all leaders of the node */
    const struct lock_budget *lock_budget;  /* shared by all leaders of the node */
    const _Atomic int64_t *farthest_rtt_ns; /* the longest round trip to another node; NULL: 0 */
    struct load_options load;
    const struct txn_hand *hand; /* the simulator: see txn_step.h; NULL */
};

struct leader *leader_new(const struct leader_options *opts);
void leader_free(struct leader *l); /* the group has stopped; NULL is fine */

/* The group's upcalls, on its worker; `leader` goes into group_upcalls.arg. */
void leader_upcalls(struct leader *l, struct group_upcalls *out);
/* Every 100 ms or so: silent gateways, lapsed leases, deadlines of waits. */
void leader_tick(struct leader *l, int64_t mono_ns);
bool leader_idle(struct leader *l); /* nothing there that a tick could be about */
/* The same as far as can be told without touching more of it: thousands of tablets rest. Their load and their marks want a tick a second all the same. */
bool leader_rests(const struct leader *l);
/* The gateway's processes before `process` are gone, or cannot be reached: their transactions end at once. */
void leader_gateway_lost(struct leader *l, node_id gateway, uint64_t process);
/* True, once: some have come with the leadership, whose gateways this node may have lost before. */
bool leader_has_taken_over(struct leader *l);
void leader_stop(struct leader *l);     /* wakes all that is parked; it then fails with 57P01 */
uint64_t leader_term(struct leader *l); /* 0: does not lead */
/* It does not lead, or is about to stop, but somebody will: what transactions held here is with whoever does, or lost. */
bool leader_is_away(struct leader *l);
struct group *leader_group(const struct leader *l);
/* The keys that it answers for, as of this moment; good as long as the group. */
const struct tablet_range *leader_range(const struct leader *l);
/* What is asked of it; whoever runs an operation counts its keys. */
struct load *leader_load(const struct leader *l);
/* What the map says of its tablet, as far as this node has written it: txn/admin/map.c keeps it here. */
struct buf *leader_mapped(struct leader *l);

/* How an operation waits. wake runs under a lock: it signals or enqueues, and returns. */
struct leader_wait {
    void (*wake)(void *arg);
    void *arg;
    bool brief; /* of one that asks for a lock: leader_gives_up_lock follows if it is parked */
    bool
        parked; /* set by the operation that returned: wake will run once, then run the operation again */
    bool moved; /* the same, with ST_RETRY: this tablet does not hold the key; nothing was done */
    /* The leader's, as what follows. */
    bool waited_for_lock; /* in this run of the operation or an earlier one */
    enum { LEADER_WAIT_NONE, LEADER_WAIT_LOCK, LEADER_WAIT_MARK, LEADER_WAIT_EVENT } kind;
    struct txn_id id;
    struct readmark_waiter mark;
    int64_t deadline_mono_ns; /* EVENT; 0: none */
    struct leader_wait *next, *prev;
    bool listed;
    bool
        looked; /* a locking scan has waited for what was pending in its range, and does so once only */
    /* The row that leader_get_at() has just found at t, for a lock on it that follows at once. */
    struct leader_row {
        struct bytes key, value; /* borrowed; an empty key: there is no row */
        tstamp t, ts;
    } row;
};
/* Parked, but not on a lock, or woken by now: false, and it stays so. True: it waits no more, and wake will not run. */
bool leader_gives_up_lock(struct leader *l, struct leader_wait *w);
/* After it wake will not run. For a wait that is not wanted any more. */
void leader_unpark(struct leader *l, struct leader_wait *w);
/* What a parked operation waits for, and since when, if that is a lock; else out->len is 0. */
void leader_cause(struct leader *l, const struct leader_wait *w, struct conflict *out);
/* The same before it is unparked, and comes again: for people it waits in between as well. */
void leader_cause_away(struct leader *l, const struct leader_wait *w, struct conflict *out);

enum { LEADER_GETS_BYTES = 256 * 1024 }; /* of values in one slice of many reads */

/* A transaction as its gateway knows it. */
struct leader_ref {
    struct txn_id id;
    tstamp age;
    node_id gateway;
    node_id origin;   /* not sent: the client's node if the gateway runs it for another, or 0 */
    uint64_t process; /* of the gateway: its incarnation */
    uint64_t term; /* leadership in which it holds locks; 0: none yet. Set by the first operation */
    uint64_t
        hold; /* as term: which of its takings in the group. Another one holds nothing of what this one did; the same one under a later leader all */
    tstamp schema_from; /* planned under this version; -1: none */
    bool weak;          /* of its isolation level: it is wounded only if it waits itself */
    /* It has read the value of a commit that was on its way, with this timestamp; 0: none. Nothing that rests on it may leave the
     * node before leader_chosen, but for a commit of its own, which stands behind that one in the log. */
    tstamp rests;
    /* Not sent: the first lock epoch of the transaction at a leader where this request began it. */
    uint64_t created_hold;
    struct lock_terms terms; /* of the locks that this request takes; the claim is not sent */
    /* The remaining fields are set only under FEATURE_ROW_LOCK_TERMS. */
    tstamp name_start;  /* of the id that the client knows, while that needs a guard (T34), or 0 */
    uint32_t waited_ms; /* since any leader first made this request wait */
    bool keeps_id;      /* a commit that a split divides is refused without an abort record (T32) */
    bool awaits_caches; /* a request for keys also waits for the read leases on them (RL4) */
};

/* All return ST_RETRY 57P03 where this node does not lead (and nothing is held), ST_ABORT 40001 where the
 * transaction is over; with w->parked set the status says nothing. end.ptr NULL: a point. */
enum status leader_lock(struct leader *l, struct leader_ref *ref, struct bytes start,
                        struct bytes end, enum lock_mode mode, struct leader_wait *w,
                        struct err *err) MRD_CHECKED;
/*
 * A row and that it has one key (leader_locking.keys), both exclusively, and both at once: while it waits for one of them it does not have the other. Who refers
 * to a row often changes it next, and who has changed it refers to it.
 */
enum status leader_lock_row(struct leader *l, struct leader_ref *ref, struct bytes key,
                            struct leader_wait *w, struct arena *mem, struct err *err) MRD_CHECKED;
/* Raises REASON_COMMIT_TOO_LATE. */
enum status leader_say_late(struct err *err);
struct leader_carried {
    group_id to;        /* has the locks of the split-off keys, under ref's epoch; 0: no split */
    uint64_t next_hold; /* replaces ref's epoch in this tablet */
};
enum status leader_carried(struct leader *l, struct leader_ref *ref, struct leader_wait *w,
                           struct leader_carried *out, struct err *err) MRD_CHECKED;
/* Has the transaction still all the locks that it had here, within the lease? Asked after each locking read, and before what was read elsewhere is shown (T24). */
enum status leader_stands(struct leader *l, struct leader_ref *ref, struct err *err) MRD_CHECKED;
enum status leader_locked_get(struct leader *l, struct leader_ref *ref, struct bytes key,
                              enum lock_mode mode, struct leader_wait *w, struct arena *mem,
                              struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen,
                              struct err *err) MRD_CHECKED;
/* Locks, shared, that the row has its key. ST_NOTFOUND: it has it no more, and seen->moved says where it is. At the weak levels *io
 * gets the newest version after a wait: as in PostgreSQL, what was written under FOR UPDATE counts as a change of the key. */
enum status leader_keep_key(struct leader *l, struct leader_ref *ref, struct mvcc_item *io,
                            struct leader_wait *w, struct arena *mem, struct mvcc_read *io_seen,
                            struct err *err) MRD_CHECKED;

/* What the transaction has read is chosen: ST_OK. ST_ABORT: nobody knows whether it ever will be. */
enum status leader_chosen(struct leader *l, const struct leader_ref *ref, struct leader_wait *w,
                          struct err *err) MRD_CHECKED;

/* Many keys, ascending; *out_n of them, at least one, are answered. All that the tablet holds are locked. */
struct leader_locking {
    enum lock_mode mode;
    /* not what stands under the key, but that something does: the point behind it, which no row has */
    bool keys;
    bool rows; /* exclusively: the two together, as leader_lock_row has it */
};
enum status leader_locked_gets(struct leader *l, struct leader_ref *ref, struct mvcc_item *items,
                               size_t n, struct leader_locking how, struct leader_wait *w,
                               struct arena *mem, size_t *out_n, struct mvcc_read *io_seen,
                               struct err *err) MRD_CHECKED;

/* One slice, cut to the keys that the tablet holds: the scan goes on at its border. limit 0: the whole range is locked; otherwise what the slice covers. */
struct leader_scan {
    struct bytes start, end; /* empty end: above all keys */
    bool reverse;
    uint64_t limit;
    size_t max_rows;
    /* Called for each row; false ends the slice. Rows of a call that fails or parks are void. */
    bool (*row)(void *arg, struct bytes key, tstamp ts, struct bytes value);
    void *arg;
    struct mvcc_skip skip;
};
enum status leader_locked_scan(struct leader *l, struct leader_ref *ref,
                               const struct leader_scan *scan, enum lock_mode mode,
                               struct leader_wait *w, struct arena *mem, bool *out_done,
                               struct bytes *out_resume, struct mvcc_read *io_seen,
                               struct err *err) MRD_CHECKED;

/* What the transaction has read at t, without locks, by key (readset.h): locks it, and looks whether it is unchanged. ST_ABORT: it is not. *out_n stretches are
 * dealt with; of the next one what lies below *out_resume is, unless that is empty. */
enum status leader_validate(struct leader *l, struct leader_ref *ref, const struct key_span *spans,
                            size_t n, tstamp t, struct leader_wait *w, struct arena *mem,
                            size_t *out_n, struct bytes *out_resume, struct err *err) MRD_CHECKED;

/* Reads at t, without locks: the mark is raised, pending writes at or below t are waited out. */
enum status leader_get_at(struct leader *l, struct bytes key, tstamp t, struct leader_wait *w,
                          struct arena *mem, struct bytes *out_value, tstamp *out_ts,
                          struct mvcc_read *io_seen, struct err *err) MRD_CHECKED;
/* Closes t for replicas: one that has applied *out_last can be read at t, whatever its keys. ST_REJECT: not now; read here. */
enum status leader_point(struct leader *l, struct bytes key, tstamp t, struct leader_wait *w,
                         tstamp *out_last, struct err *err) MRD_CHECKED;
/* On a node that does not lead. Somebody wants to read the replica at t; true: the caller asks the leader for that, or for a later one, and says what
 * came of it. Then a timestamp that is not 0 is what others have come to want meanwhile: the caller asks again. */
bool leader_wants_point(struct leader *l, tstamp t);
tstamp leader_take_point(struct leader *l, tstamp t, enum status st, tstamp last);
bool leader_refuses_points(struct leader *l); /* it said no a moment ago */
/* ST_OK: it can be read at t. Parked until then; ST_REJECT: the leader has said no. */
enum status leader_reached(struct leader *l, tstamp t, struct leader_wait *w,
                           struct err *err) MRD_CHECKED;

/* After a read of [start, end) at t on this node, whoever leads: 72000 if what it needed may have gone. */
enum status leader_check_history(struct leader *l, tstamp t, struct bytes start, struct bytes end,
                                 struct err *err) MRD_CHECKED;
/* After such a read: ST_RETRY if a snapshot has replaced the rows since `epoch` (tablet_epoch). */
enum status leader_check_epoch(struct leader *l, uint64_t epoch, struct err *err) MRD_CHECKED;
enum status leader_check_items(struct leader *l, tstamp t, const struct mvcc_item *items, size_t n,
                               struct err *err) MRD_CHECKED;
enum status leader_gets_at(struct leader *l, struct mvcc_item *items, size_t n, tstamp t,
                           struct leader_wait *w, struct arena *mem, size_t *out_n,
                           struct mvcc_read *io_seen, struct err *err) MRD_CHECKED;
enum status leader_scan_at(struct leader *l, const struct leader_scan *scan, tstamp t,
                           struct leader_wait *w, struct arena *mem, bool *out_done,
                           struct bytes *out_resume, struct mvcc_read *io_seen,
                           struct err *err) MRD_CHECKED;

/*
 * Commits over several groups (txn/README.md, T12 to T16). Each writer among them is a part, named by an anchor key: `anchors` has those of all
 * parts (record_anchor), always the same for one id, or their short form (T51).
 */
enum part_haste {
    PART_MAY_COME, /* its PREPARE may still be on its way */
    PART_HINDERS, /* likewise, but an older transaction waits for another part: one that waits here itself is given up */
    PART_SENT     /* asked by its own gateway, which sends no more */
};
struct leader_part {
    struct txn_id id; /* of this attempt alone */
    struct txn_id
        alias; /* PREPARE: as leader_commit.id; one part has it, whoever asks for an outcome by it finds it there. start 0: not this */
    uint32_t part;
    tstamp since; /* when the commit was asked for: at or above all that was read */
    struct bytes anchors;
    tstamp s;              /* DECIDE: its timestamp; 0: it will never be committed */
    enum part_haste haste; /* FATE: how long a part that the log does not know is waited for */
};
/* What a part's log says. PREPARED: it is committed iff all parts are prepared and the highest ts of them lies below each `until`. */
struct leader_fate {
    enum xact_state state;
    tstamp ts, until;
    tstamp
        earlier; /* ABORTED: because another attempt of the same alias was committed, with that timestamp; 0: it was not */
};

/* Commit. With no writes it only proves that every lock is still held. */
struct leader_commit {
    struct txn_id id;  /* of the outcome; may start later than the reference's */
    tstamp until;      /* TSTAMP_MAX: no schema */
    tstamp firm_until; /* its locks in other groups are firm up to then; 0: it has none there */
    bool schema;       /* changes the schema */
    const struct schema_scope *scope; /* ... in these rows; NULL: in any */
    bool frees;   /* small, and gives room back: taken also while disks are low */
    bool fresh;   /* this id was surely never sent before */
    bool guarded; /* the id may be older than the retained outcomes (T34) */
    bool
        versioned; /* only for the catalog's leader, which looks at the schema's version itself: `until` is no bound elsewhere */
    bool quiet;    /* of leader_prepare: as command.quiet */
    bool blind;    /* the transaction read and locked nothing: it may be sent again on ST_RETRY */
    const struct record_write
        *writes; /* by key, each once; good until the call that does not park returns */
    size_t n_writes;
    struct bytes compressed; /* the leader's, for a staged batch: as record.compressed */
    struct record_ahead
        ahead;       /* what leader_intents has taken of it here; the leader fills in the id */
    size_t n_locked; /* the leader's; begin with 0 */
    /* Not sent. The commit is refused unless it can follow `after` in the log (T50). */
    struct commit_position after, proposed;
    /* Runs once, if and only if the call returned ST_OK without parking; on any thread, also before it returns. */
    void (*done)(void *arg, enum status st, tstamp s, const struct err *err);
    /* Of leader_prepare: runs in place of done(ST_OK). */
    void (*prepared)(void *arg, const struct leader_fate *fate);
    void *done_arg;
    /* Filled by the time that `done` runs with ST_OK, if anything was chosen; good until then. NULL: not wanted. */
    struct part_proof *proof;
    int64_t *commit_wait_ns; /* likewise: gets command.commit_wait_ns */
};
enum status leader_commit(struct leader *l, struct leader_ref *ref, struct leader_commit *c,
                          struct leader_wait *w, struct err *err) MRD_CHECKED;
/*
 * Writes of a transaction that is too large for one entry go ahead of its commit (T20): in parts, by key, each once the one before has its answer. `number` rises
 * from part to part, over all groups, from 1 on. *out_n: so many of c's writes, at least one, are locked and logged; the others are another tablet's. What has gone ahead is
 * dropped with the transaction, unless a commit names it.
 */
enum status leader_intents(struct leader *l, struct leader_ref *ref, uint32_t number,
                           struct leader_commit *c, struct leader_wait *w, size_t *out_n,
                           struct err *err) MRD_CHECKED;

/* Pipelined staging (T33). A batch's number has its generation in the top byte. Those of
 * leader_intents() are of generation 0. */
enum {
    LEADER_STAGE_EARLY = 1, /* the generation that is staged while statements run */
    LEADER_STAGE_GENERATION_MAX = 255,
    LEADER_STAGE_SHIFT = 24
};
static inline uint32_t leader_stage_number(uint32_t generation, uint32_t index)
{
    return generation << LEADER_STAGE_SHIFT | index;
}
static inline uint32_t leader_stage_generation(uint32_t number)
{
    return number >> LEADER_STAGE_SHIFT;
}
struct leader_batch {
    uint32_t generation;
    bool may_wait;                      /* for locks; otherwise it fails with 55P03 */
    const struct leader_commit *commit; /* its writes; none: it seals the generation */
};
/* Does what leader_intents() does, for batches that arrive in any order and have no key in common.
 * ST_REJECT 55000: the generation was discarded. */
enum status leader_stage(struct leader *l, struct leader_ref *ref, const struct leader_batch *b,
                         struct leader_wait *w, size_t *out_n, struct err *err) MRD_CHECKED;
/* Returns the error of a commit attempt that was planned without knowing of a split. */
enum status leader_say_split(struct err *err);
/* Tells whether txn_name() may have derived `name` from the id of a transaction's locks (T34). */
bool leader_is_name_of(struct txn_id name, struct txn_id id);

/* Gives up locks and waits, unless the commit is on its way. False: it does not lead, and whoever does may have them. */
bool leader_rollback(struct leader *l, struct txn_id id);
/* This node had them, and has handed them on. */
bool leader_has_handed(struct leader *l, struct txn_id id);
/* As that, for a transaction whose first request found that the key is elsewhere (w->moved): it has no part here, will not say that it
 * ends, and may come back. Clears ref->term. */
void leader_forget(struct leader *l, struct leader_ref *ref);
/* A gateway's transaction has waited for a lock in another group for long. ST_ABORT: in vain, as it was wounded here. */
enum status leader_waits_elsewhere(struct leader *l, struct txn_id id, struct err *err) MRD_CHECKED;
/* A probe for circles of waiting (txn/gateway/probe.h). */
struct leader_probe {
    struct txn_id origin; /* where it began, and a circle closes */
    struct txn_id whom;   /* it has come to */
    struct txn_id victim; /* the youngest on the way */
    tstamp age;           /* of victim */
    bool weak;            /* victim's leader_ref.weak */
    struct conflict lost; /* which of its locks an older one waits for */
};
/* If `whom` waits here, returns up to n_max continuations of the probe, which the caller frees.
 * One whose `whom` is its origin has found a cycle. */
struct leader_probe *leader_probe(struct leader *l, const struct leader_probe *p, size_t n_max,
                                  size_t *out_n);
/* What the victim is told. */
enum status leader_say_circle(bool weak, const struct conflict *lost, struct err *err);
/* Signs of life of a remote gateway's transactions. */
void leader_heard(struct leader *l, const struct txn_id *ids, size_t n, int64_t mono_ns);

/* The transaction only read here. ST_OK: up to *out_until its locks are firm, whoever leads. Without a message it then ends with that time.
 * proof: as in leader_commit. */
enum status leader_vote(struct leader *l, struct leader_ref *ref, struct leader_wait *w,
                        struct part_proof *proof, tstamp *out_until, struct err *err) MRD_CHECKED;
/* c: the writes of this part, and whether it had locks before (blind: none). c->prepared runs once it is, with what an earlier attempt came to, or
 * c->done if it is not. */
enum status leader_prepare(struct leader *l, struct leader_ref *ref, const struct leader_part *p,
                           struct leader_commit *c, struct leader_wait *w,
                           struct err *err) MRD_CHECKED;
/* Everybody knows how it ended: logged here when it returns ST_OK without parking. */
enum status leader_decide(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                          struct err *err) MRD_CHECKED;
/* All parts have logged the end: it can be forgotten. */
enum status leader_known(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                         struct err *err) MRD_CHECKED;
/* A part that the log does not know is buried first, so that ABORTED is true for ever. */
enum status leader_fate(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                        struct leader_fate *out, struct err *err) MRD_CHECKED;
/* Parts that are prepared here and have heard nothing for a while, a shorter one if an older transaction waits for them: up to n_max, each
 * once in that time; bytes in mem. */
bool leader_has_parts(struct leader *l);
size_t leader_silent(struct leader *l, int64_t mono_ns, size_t n_max, struct arena *mem,
                     struct leader_part *out);

/* The keys from `at` on become a tablet of their own. ST_OK once that is so, also when it was asked before. ST_RETRY 55006: there was no moment for
 * it, try later. ST_REJECT 55000: the tablet has left `generation`, and a copy of the message may have been heeded: only another number will do. */
struct leader_cut {
    struct bytes at;
    group_id child;      /* a number that was never used */
    uint64_t generation; /* of the tablet that is cut */
    bool stays;          /* tablet_range.stays */
};
enum status leader_split(struct leader *l, const struct leader_cut *cut, struct leader_wait *w,
                         struct err *err) MRD_CHECKED;

/*
 * Two neighbours become one tablet (T18), with their leaders' help. The right one is frozen for the generation of the left one; the left one takes it
 * in; or else leaves that generation, and then the right one thaws. `at` is where they meet. Each returns ST_OK once that is so, also when it
 * was asked before, and with ST_REJECT 55000 when it cannot be.
 */
struct leader_border {
    group_id group, right; /* right 0: there is none */
    uint64_t generation;
    slot_no frozen; /* in which slot it was, and with which timestamp */
    tstamp ts;
    node_id members[PAXOS_MEMBERS_MAX];
    size_t n_members;
};
/* Only tablets on the same nodes are joined. Each node stands once in a list, in any order. */
bool leader_same_nodes(const node_id *a, size_t n_a, const node_id *b, size_t n_b);
/* Of the right one. ST_OK: nobody is answered there any more, and all members have that in their checkpoints. */
enum status leader_freeze(struct leader *l, struct bytes at, uint64_t generation,
                          struct leader_wait *w, struct leader_border *out,
                          struct err *err) MRD_CHECKED;
/* left: who the left one says is its neighbour, having left `generation`. */
enum status leader_thaw(struct leader *l, struct bytes at, uint64_t generation, group_id right,
                        struct leader_wait *w, struct err *err) MRD_CHECKED;
/* Of the left one. */
enum status leader_merge(struct leader *l, struct bytes at, uint64_t generation,
                         const struct leader_border *right, struct leader_wait *w,
                         struct err *err) MRD_CHECKED;
/* What it is afterwards; generation 0 only looks. ST_REJECT 42704: no tablet ends at `at`. */
enum status leader_void(struct leader *l, struct bytes at, uint64_t generation,
                        struct leader_wait *w, struct leader_border *out,
                        struct err *err) MRD_CHECKED;
/* For how long it has been frozen, whoever led it; 0: it is not, or this node does not lead it. *out_generation: for which it is. */
int64_t leader_frozen_ns(struct leader *l, uint64_t *out_generation);

/* How a commit ended: ST_OK and its timestamp, or ST_ABORT: surely not, and never will be; ST_REJECT: too old.
 * An unknown id gets a tombstone first. An aborted transaction loses its locks (T34), unless it is
 * the one that asks. */
enum status leader_outcome(struct leader *l, const struct leader_ref *asker, struct txn_id id,
                           struct leader_wait *w, tstamp *out_s, struct err *err) MRD_CHECKED;
/* The same of an id that may belong elsewhere: an unknown one is ST_NOTFOUND, and stays unknown. */
enum status leader_look(struct leader *l, struct txn_id id, struct leader_wait *w, tstamp *out_s,
                        struct err *err) MRD_CHECKED;
/* Everything at or below t is decided and applied here; logs an empty command if it must. */
enum status leader_close(struct leader *l, tstamp t, struct leader_wait *w,
                         struct err *err) MRD_CHECKED;
/* Proposes an empty command, which waits for the caller's store_rouse(). Returns false if that is
 * not possible now; a quiescent group is then woken, and has its lease a moment later. */
bool leader_close_idle(struct leader *l);

/* What stands for the whole schema in the lock table; no row has it. A change locks it exclusively, then commits. */
struct bytes leader_schema_key(void);

/* Schema leases. number orders the grants of a term. */
struct leader_lease {
    tstamp from, until;
    uint64_t term, number;
};
enum status leader_schema_lease(struct leader *l, node_id gateway, struct leader_wait *w,
                                struct leader_lease *out, struct err *err) MRD_CHECKED;
/* Waits until each gateway has answered at `since` or later, or its lease has lapsed. Stops nobody, and promises nothing. */
enum status leader_await_gateways(struct leader *l, tstamp since, struct leader_wait *w,
                                  struct err *err) MRD_CHECKED;
/* Revokes the leases of this gateway alone, at its request (T9). */
void leader_release_lease(struct leader *l, node_id gateway);
/* The gateway has taken no timestamp above `bound` under the leases before `fence`, and will not. Fence 0: it is there. */
void leader_returned(struct leader *l, node_id gateway, uint64_t term, uint64_t fence,
                     tstamp bound);

/* Any replica: waits until it has applied t. */
enum status leader_wait_applied(struct leader *l, tstamp t, int64_t deadline_mono_ns,
                                struct leader_wait *w, struct err *err) MRD_CHECKED;

struct leader_stats {
    struct lock_stats locks;
    size_t txns, in_flight;
};
void leader_stats(struct leader *l, struct leader_stats *out);

/* For people, one after the other until the function returns false. It runs under the leader's mutex. */
struct leader_holder {
    struct txn_id id;
    tstamp age;
    size_t n_locks;
    bool waits; /* for another one */
    bool ends;  /* its commit is under way */
};
void leader_each_lock(struct leader *l, bool (*fn)(void *arg, const struct lock_view *v),
                      void *arg);
void leader_each_holder(struct leader *l, bool (*fn)(void *arg, const struct leader_holder *h),
                        void *arg);

#endif
