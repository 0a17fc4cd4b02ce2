/*
 * leader_int.h - what the parts of a leader share: leader.c (life, locks), leader_read.c, leader_commit.c,
 * leader_schema.c. For txn/ only. Names that end in _locked want l->mu held.
 */
#ifndef MRD_TXN_LEADER_INT_H
#define MRD_TXN_LEADER_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/array.h"
#include "base/clock.h"
#include "txn/core/idmap.h"
#include "txn/core/origins.h"
#include "txn/core/tsalloc.h"
#include "txn/range/leader.h"
#include "txn/txn_step.h"

/* A split that has taken locks of a transaction to a new tablet (T31). */
struct carried {
    uint64_t hold; /* the epoch before the split, under which the new tablet has them */
    group_id to;
    bool reported; /* the gateway has asked for it */
};
struct carried_list {
    ARRAY_OF(struct carried)
};

/* Those locks, encoded, until the new tablet's first leader adopts them. */
struct parcel {
    group_id child;
    struct txn_id id;
    int64_t since_mono;
    struct buf locks;
};

struct forward {
    group_id to;
    struct txn_id id;
};
struct forwards {
    ARRAY_OF(struct forward)
};

/* A transaction that holds locks here, or has been wounded and does not know yet. */
struct ltxn {
    struct lock_owner owner; /* first */
    struct idnode node;      /* in leader.txns */
    uint64_t hold;           /* leader_ref.hold */
    uint64_t first_hold;     /* before any split */
    node_id gateway;
    uint64_t process;         /* leader_ref.process */
    int64_t heard_mono;       /* remote gateways: last sign of life */
    bool unlisted;            /* prepared: not in leader.txns any more */
    tstamp firm_until;        /* it has voted; 0: it has not */
    struct leader_wait *wait; /* parked on a lock */
    int64_t stuck_mono;       /* when its gateway said that it waits elsewhere; 0: it did not */
    int64_t hinders_mono;     /* the tick since which `hinders` is set */
    bool weak;                /* leader_ref.weak */
    uint32_t ahead;       /* number of the last part that went ahead of its commit; 0: none has */
    bool hinders;         /* somebody older waited for it at the last tick */
    bool moved;           /* wounded because its keys went to another tablet */
    bool handed;          /* it came with the leadership, and has sent no request since */
    bool sealed;          /* its staged writes are not evicted for a split (T33) */
    bool resolved;        /* wounded because a query for its outcome was answered (T34) */
    bool refreshed_lease; /* a vote or PREPARE was repeated because the lease seemed short */
    bool blind;           /* all its locks were taken by a commit, and no read depends on them */
    bool released; /* its gateway has ended it, or is lost, while it was prepared or pinned */
    int64_t lease_wait_mono;     /* since when its commit waits for read leases; 0: it does not */
    uint32_t lease_wait_batch;   /* checksum of the first key of the batch that waited last */
    struct carried_list carried; /* owned; oldest first */
    /* Its last wait for a lock. A request that comes by message goes and comes again: in between it waits as well, for people. */
    struct {
        uint64_t key; /* key_hash() of where it begins */
        enum lock_mode mode;
        int64_t since_mono, left_mono;
        bool is_first;         /* of the transaction at this leader */
        struct conflict cause; /* as it went; len 0: it has not, or has come back */
    } waited;
    uint32_t savepoint;     /* the highest that one of its requests has named (T37) */
    struct txn_id part;     /* likewise, of a PREPARE: the part's; start 0: none */
    struct lcommit *commit; /* proposed; ends with it */
};

/* A command from proposal until it is applied, or surely never will be. */
struct lcommit {
    struct command cmd; /* first */
    struct leader *l;
    enum record_kind kind;
    enum { LCOMMIT_PROPOSED, LCOMMIT_CHOSEN, LCOMMIT_UNKNOWN } state;
    bool ended; /* gave back its marks and locks: it only waits for its last callback */
    bool blind; /* held nothing before: the same commit may be sent again */
    bool schema, frees;
    bool urges; /* followers are told at once that it was chosen */
    bool has_id;
    struct idnode node; /* in leader.flight, if has_id */
    struct ltxn *txn;   /* NULL: none, or gone: it has handed its locks on */
    tstamp ts_arg;
    /* Of a part: PREPARE stays, with locks and marks, until its DECIDE is applied. */
    uint32_t part;
    struct idnode part_node; /* in leader.parts */
    tstamp since, until;
    tstamp
        firm_until; /* PREPARE: up to then read locks are relied on that the log does not hold; 0: none are */
    int64_t asked_mono; /* when somebody last looked after it */
    int64_t width_ms;   /* the extra silence that its number of participants allows */
    bool orphaned;      /* its gateway has been lost since then */
    bool hinders;       /* an older transaction waits for a participant with short anchors */
    tstamp
        decided; /* PREPARE: it is committed, with that timestamp, and has handed its locks on; 0: that is not known */
    void (*prepared)(void *arg, const struct leader_fate *fate);
    struct txn_id
        ahead; /* whose writes went ahead: of a COMMIT or PREPARE that names them, or of FORGO; start 0: nobody's */
    struct buf spans; /* what mark.spans points to; INTENTS: its first key */
    struct readmark_write mark;
    struct buf body;
    void (*done)(void *arg, enum status st, tstamp s, const struct err *err);
    void *done_arg;
    struct part_proof *proof;      /* as done, with which it goes; NULL: none is wanted */
    int64_t *commit_wait_ns;       /* likewise */
    struct lcommit *next, *prev;   /* in leader.commits */
    struct lcommit *next_settling; /* as the next two the worker's: in leader.settling */
    bool settling;                 /* the worker's */
    _Atomic bool applied;          /* set by the worker */
    struct readmark_key keys[];    /* then the keys' bytes */
};

/* What was granted to one gateway and not returned. */
struct lgrant {
    node_id gateway;
    tstamp until;      /* a schema change gets a timestamp at or above it */
    tstamp bound;      /* ... or above this, once the rows of that change are returned */
    uint64_t recalled; /* the fence of the change that froze them; 0: not asked for */
    /* The fence of the revocation that the gateway itself requested; 0: none since its last grant. */
    uint64_t release_fence;
    bool returned;
    bool mute;          /* it did not answer: its lease is not prolonged until it does */
    bool unconfirmed;   /* not heard of since the change was announced */
    int64_t heard_mono; /* that it is there */
    int64_t asked_mono; /* whether it is */
};

enum { LEADER_GATEWAYS_MAX = 1024, LEADER_ENDED = 256, LEADER_ENDED_WAYS = 4 };

/* A longer commit keeps its locks until it is applied: whoever takes over a lock looks through the commit for the value. */
enum { HANDED_BYTES_MAX = 32 * 1024 };

/* What is answered for between the proposal of a split and its end. */
struct leader_served {
    struct tablet_range range; /* its bytes follow the struct */
    struct leader_served *before;
};

struct leader {
    struct leader_options o;
    bool
        has_catalog; /* its tablet holds the catalog: it knows which version of the schema is in force */
    struct origins origins;
    _Atomic bool guards_region; /* txn_tablet_guard_region() */
    struct load *load;          /* owned, as the next */
    struct readmark *marks;
    struct buf mapped;
    _Atomic uint64_t term; /* written under mu; 0: does not lead */
    pthread_mutex_t mu;    /* lock 1; guards what follows */
    bool stopped;
    struct tsalloc ts;
    struct lock_table *locks;
    struct idmap txns;
    uint64_t last_hold;  /* they rise from one leader to the next: each begins at its lease */
    _Atomic bool yields; /* the term is about to end, and the last words are said: leader_yield.c */
    uint64_t lost_term;  /* the last one whose locks were not handed on */
    struct txn_id *handed; /* owned; whose were, in order, until it leads again or all is silent */
    size_t n_handed;
    int64_t handed_mono;
    _Atomic bool took_over; /* leader_has_taken_over */
    _Atomic bool rests;     /* the last tick left nothing here, and nobody has taken mu since */
    struct idmap flight;
    struct idmap parts; /* of several groups: in flight, or prepared */
    struct txn_id *
        ended; /* owned; the last LEADER_ENDED of other gateways: leader_end_locked. NULL: none yet */
    struct lcommit *commits;    /* all that are not freed */
    struct leader_wait *events; /* EVENT waits */
    tstamp agreed;              /* a majority of clocks has passed it, in this term */
    tstamp inherited;           /* at or above all versions that other leaders committed */
    tstamp lost;                /* the earliest commit of the term that failed; 0 none */
    tstamp closing;             /* an empty command at or above it is on its way; 0 none */
    tstamp lease_start;
    const struct tablet_range *_Atomic served; /* NULL: what the tablet holds */
    struct leader_served *all_served;          /* owned */
    bool moving;                               /* a command that changes its range is on its way */
    bool freezing;                             /* ... FREEZE: nothing may come behind it */
    uint64_t thawed_generation;                /* of the last request to thaw; 0: none */
    int64_t
        split_mono; /* until then nobody votes or prepares, so that a split finds its moment; 0: none wants one */
    int64_t yield_mono; /* likewise, for a hand-over */
    int64_t held_mono;  /* since when others wait for a split that has found its moment */
    struct {
        group_id child;
        unsigned n_doublings;
    } insisting; /* the last manual split that looked for its moment */
    int64_t
        small_mono; /* until then no more writes go ahead here, so that a split finds its moment */
    int64_t drain_mono; /* until then no transaction takes its first lock: a merge waits */
    group_id splitting; /* the new tablet of a split that is proposed and not applied; 0: none */
    struct {
        ARRAY_OF(struct parcel)
    } parcels;
    /* Read leases of client caches: txn/cache/leader_leases.h. */
    struct lease_table *leases;   /* owned; NULL: there are none */
    tstamp leases_end;            /* of those that earlier terms left behind */
    int64_t no_grants_mono;       /* none is granted until then */
    int64_t leases_patience_mono; /* a forced transfer waits for them until then; 0: none does */
    size_t n_firm;                /* transactions that have voted */
    tstamp firm;                  /* locks of an earlier term are relied on up to then */
    int64_t grown_mono;           /* when the marks were last looked at */
    struct {
        tstamp from;
        tstamp cap;       /* logged and applied: leases may be given up to it */
        bool cap_flight;  /* a higher one is on its way */
        tstamp inherited; /* leases of earlier leaders may reach up to it */
        uint64_t number;  /* of the last grant */
        enum { CHANGE_NONE, CHANGE_ANNOUNCED, CHANGE_FROZEN, CHANGE_PROPOSED } change;
        int64_t announced_mono; /* when the change first asked the gateways */
        int64_t thaw_mono;      /* when it stops waiting for their leases, if it is frozen */
        struct txn_id changer;
        bool narrow; /* it calls back only these rows: */
        struct schema_scope scope;
        struct lgrant *grants; /* owned */
        size_t n_grants, cap_grants;
    } schema;
    /* On a node that does not lead: what was asked of the leader for reads here (leader_near.c). */
    struct {
        tstamp wanted,
            told;       /* the highest timestamp that somebody has wanted closed, and that was */
        tstamp refused; /* up to here nobody waits for that */
        int64_t refused_mono;
        bool asking;
    } near;
    struct lcommit *settling, **settling_tail; /* the worker's: done or applied in this round */
    struct metric *m_commits, *m_aborts, *m_wounds, *m_lock_waits, *m_mark_waits, *m_expired;
};

static inline int64_t leader_mono(const struct leader *l)
{
    return l->o.hand == NULL ? mono_now() : l->o.hand->mono(l->o.hand->arg);
}

/* Returns the longest round trip from this node to another one. */
static inline int64_t leader_rtt_ns(const struct leader *l)
{
    return l->o.farthest_rtt_ns == NULL ? 0 : atomic_load(l->o.farthest_rtt_ns);
}

/* Do all gateways follow carried locks (T31), and release those of aborted attempts (T32)? */
static inline bool leader_retains_locks(const struct leader *l)
{
    return version_allows(l->o.version, FEATURE_RETAINED_LOCKS);
}

/* In leader.parts while it is under way. */
static inline bool lcommit_is_part(const struct lcommit *c)
{
    return c->kind == RECORD_PREPARE || c->kind == RECORD_DECIDE || c->kind == RECORD_KNOWN ||
           c->kind == RECORD_INTENTS;
}

static inline struct ltxn *ltxn_of(struct lock_owner *o)
{
    return (struct ltxn *)o;
}

void leader_lock_mu(struct leader *l);
void leader_unlock_mu(struct leader *l);

/* The tablet does not hold what is asked for. Returns ST_RETRY. */
enum status leader_moved(const struct leader *l, struct leader_wait *w,
                         struct err *err) MRD_CHECKED;
/* ST_OK: all of [start, end) is here; end.ptr NULL: the point. */
enum status leader_check_range(const struct leader *l, struct bytes start, struct bytes end,
                               struct leader_wait *w, struct err *err) MRD_CHECKED;
/* Under the mutex in which they are proposed: are all writes here? They ascend. */
enum status leader_check_writes_locked(const struct leader *l, const struct leader_commit *c,
                                       struct leader_wait *w, struct err *err) MRD_CHECKED;
static inline void leader_begin(struct leader_wait *w) /* of each operation */
{
    w->parked = w->moved = false;
    w->row.key.len = 0;
}

/* ST_OK if this node leads; the errors that every operation begins with. */
enum status leader_leading_locked(struct leader *l, struct err *err) MRD_CHECKED;
struct ltxn *leader_new_txn_locked(struct leader *l, const struct leader_ref *ref);
/* The transaction of ref, made if it holds nothing yet. *out is NULL on anything but ST_OK. */
enum status leader_find_locked(struct leader *l, struct leader_ref *ref, struct ltxn **out,
                               struct err *err) MRD_CHECKED;
enum status leader_acquire_locked(struct leader *l, struct ltxn *x, struct bytes start,
                                  struct bytes end, enum lock_mode mode, struct leader_wait *w,
                                  struct err *err) MRD_CHECKED;
void leader_drop_locked(struct leader *l, struct ltxn *x); /* releases, wakes, frees */
void leader_note_ended_locked(struct leader *l, struct txn_id id);
void leader_end_locked(struct leader *l, struct ltxn *x); /* ... and its id is not used again */
void leader_park_event_locked(struct leader *l, struct leader_wait *w, int64_t deadline_mono_ns);
void leader_wake_txn_locked(struct ltxn *x); /* if it is parked on a lock */
void leader_wake_events_locked(struct leader *l);
void leader_wake_all_locked(struct leader *l); /* those, and whoever waits for a lock */
/* What the clock goes by, before a timestamp is chosen. Takes the clock's lock. */
void leader_note_clock(struct leader *l, struct part_proof *proof);
void leader_note_choice(const struct leader *l, struct part_proof *proof, struct tt_interval now,
                        tstamp lease_end, tstamp until);

/* Above all that it used or promised to readers and other groups. */
tstamp leader_promised_locked(struct leader *l);

/* leader_read.c: does the lease of the term reach t? */
enum status leader_covers(struct leader *l, uint64_t term, tstamp t, struct err *err) MRD_CHECKED;
/* Finds the timestamp of the newest version in the first slice of s. *out_resume is the start of
 * the next slice, or empty. */
enum status leader_newest_in(struct leader *l, const struct key_span *s, struct arena *mem,
                             tstamp *out, struct bytes *out_resume, struct err *err) MRD_CHECKED;

/* leader_commit.c */
struct lcommit *lcommit_new(struct leader *l, enum record_kind kind, size_t n_keys,
                            size_t key_bytes);
/* Chooses a timestamp at or above at_least and proposes; rec->ts is filled in. On failure c is as before. */
enum status lcommit_propose_locked(struct leader *l, struct lcommit *c, struct record *rec,
                                   tstamp at_least, struct err *err) MRD_CHECKED;
/* The group's worker: what was done or applied since the last call, under one lock. */
void lcommit_settle(struct leader *l);
void lcommit_free(struct lcommit *c);       /* not proposed, or ended and out of the list */
void lcommit_lost_locked(struct leader *l); /* the term is over */
/* The store has stopped for good: those without a last callback get it, and all are freed. */
void lcommit_forsaken(struct leader *l);

/* leader_outcome.c */
enum status leader_start_close_locked(struct leader *l, tstamp t, struct err *err) MRD_CHECKED;
/* Has it passed on a majority of clocks? Otherwise something is under way that will say so. */
enum status leader_passed_locked(struct leader *l, tstamp s, bool *out_passed,
                                 struct err *err) MRD_CHECKED;

/* leader_part.c */
void leader_part_recover_locked(
    struct leader *l); /* the term begins: prepared parts have their locks again */
void leader_part_applied_locked(struct leader *l, struct lcommit *c); /* DECIDE */
void lcommit_enlist_locked(struct leader *l, struct lcommit *c);
void lcommit_end_locked(struct leader *l, struct lcommit *c);
void lcommit_unlist_locked(struct leader *l, struct lcommit *c);
/* The keys of the writes, behind the struct. */
struct lcommit *lcommit_of_writes(struct leader *l, enum record_kind kind,
                                  const struct record_write *writes, size_t n);
/* ... and the locks on them, for ref. */
enum status leader_take_locks(struct leader *l, struct leader_ref *ref, struct leader_commit *c,
                              struct leader_wait *w, struct err *err) MRD_CHECKED;
enum status leader_chosen_locked(struct leader *l, const struct leader_ref *ref,
                                 struct leader_wait *w, struct err *err) MRD_CHECKED;

/* leader_intents.c */
/* The commit names what went ahead of it: just that is here? And who reads there waits for it from now on. */
enum status leader_check_ahead_locked(struct leader *l, const struct leader_ref *ref,
                                      const struct ltxn *x, struct leader_commit *c,
                                      struct err *err) MRD_CHECKED;
/* Returns the id under which the batch with that number is logged. */
struct txn_id leader_ahead_id(const struct leader_ref *ref, uint32_t number);
/* Proposes a batch whose keys x has locked, or parks the caller until that is possible. */
enum status leader_propose_intents_locked(struct leader *l, const struct leader_ref *ref,
                                          struct ltxn *x, uint32_t number,
                                          const struct leader_commit *c, struct leader_wait *w,
                                          struct err *err) MRD_CHECKED;
/* leader_stage.c: discards what open transactions have staged. They stage it again at COMMIT. */
void leader_evict_staged_locked(struct leader *l);
void lcommit_add_spans(struct lcommit *c, struct txn_id id);
/* The command of that part which is in flight, or prepared; of INTENTS by the transaction's id and the number. */
struct lcommit *leader_find_part(struct leader *l, struct txn_id id, uint32_t part,
                                 enum record_kind kind);
void leader_drop_orphans_locked(
    struct leader *l); /* what went ahead for transactions that are over */
/* Its borders must stay. Who asks wants to change them: no more goes ahead for a while. */
bool leader_has_ahead_locked(struct leader *l);

/* leader_split.c */
/* What is answered for ends at `at`, until a command that changes the range is applied. */
void leader_serve_up_to_locked(struct leader *l, struct bytes at);
void leader_range_applied_locked(struct leader *l, enum record_kind kind);
/* ST_OK, and not parked: no commit over several groups has a part here now. ST_RETRY 55006: there was no such moment. */
enum status leader_find_quiet_locked(struct leader *l, struct leader_wait *w,
                                     struct err *err) MRD_CHECKED;
/* True: it is parked until a split or a hand-over has had its moment. */
bool leader_waits_for_quiet_locked(struct leader *l, struct leader_wait *w);

/* leader_yield.c */
/* group_upcalls.yield */
enum yield_answer leader_yield(struct leader *l, uint64_t term, enum yield_need need);
/* The term begins: locks that the leader before has handed on. */
void leader_take_words_locked(struct leader *l, struct bytes words);
void leader_forget_handed_locked(struct leader *l);

/* Encodes x with its locks in `range`, and returns the number of those locks. */
size_t leader_put_txn_locked(struct leader *l, const struct ltxn *x,
                             const struct tablet_range *range, struct buf *b);
/* Adopts the transactions that leader_put_txn_locked() has encoded for a split. */
void leader_take_txns_locked(struct leader *l, struct bytes txns);

/* leader_carry.c */
/* Call in the critical section that has proposed the split. */
void leader_carry_locked(struct leader *l, const struct tablet_range *right, group_id child);
/* Drops the parcels for that tablet, and all that were made before that time. */
void leader_drop_parcels_locked(struct leader *l, group_id child, int64_t before_mono);
void leader_forget_parcels_locked(struct leader *l, struct txn_id id);
/* At the start of a term, without l->mu: appends what leader_take_txns_locked() may adopt. */
void leader_collect_parcels(struct leader *l, struct buf *out);
/* Raises REASON_LOCKS_CARRIED if the request's gateway has missed a split. */
enum status leader_check_carried_locked(struct leader *l, const struct ltxn *x,
                                        struct leader_ref *ref, struct err *err) MRD_CHECKED;
void leader_list_carried_locked(const struct ltxn *x, struct forwards *io);
/* The same for all wounded transactions. No later leader knows them, and so could not forward their
 * release. */
void leader_list_carried_of_wounded_locked(struct leader *l, struct forwards *io);
void leader_forward(struct leader *l, enum leader_news news, struct forwards *take);

/* leader_probe.c: at each tick, wounds x if it has blocked an older transaction for too long (T2).
 * At the weak levels it may do so as long as it does not wait itself. */
void leader_end_hindrance_locked(struct leader *l, struct ltxn *x, int64_t mono_ns);

/* leader_retain.c */
/* The bound of x's vote has passed: x holds ordinary locks again, or is dropped. */
void leader_unpin_locked(struct leader *l, struct ltxn *x);
/* The participant c is aborted: its transaction holds ordinary locks again, or is dropped. */
void leader_abort_part_locked(struct leader *l, struct lcommit *c);
/* The transaction has ended: an abort of its prepared participants frees their locks. */
void leader_release_parts_locked(struct leader *l, struct txn_id id);
/* ST_OK, and not parked: no open transaction has locks here. ST_REJECT 55006: some stay open. */
enum status leader_drain_locked(struct leader *l, struct leader_wait *w,
                                struct err *err) MRD_CHECKED;
bool leader_is_draining_locked(const struct leader *l);

/* leader_shown.c: it waits for the lock at `start`. */
void leader_note_wait(struct ltxn *x, struct bytes start, enum lock_mode mode);
/* Dates a transaction's first wait at this leader back to when its request began to wait. */
void leader_resume_wait(struct leader *l, const struct leader_wait *w, uint32_t waited_ms);

/* leader_outcome.c: fails if the id with ref->name_start has an abort record (T34). */
enum status leader_check_name(struct leader *l, const struct leader_ref *ref,
                              struct err *err) MRD_CHECKED;

/* leader_read.c: an empty end lies above all keys, but no lock can. */
struct bytes leader_end_of(struct bytes end);
/* Whoever has or wants anything there is over. */
void leader_wound_range_locked(struct leader *l, struct bytes start, struct bytes end);
void leader_publish_locked(struct leader *l,
                           const struct lock_events *ev); /* wakes whom it concerns */

/* leader_schema.c */
void leader_schema_lead_locked(struct leader *l);
/* Must the commit wait until it is decided whether a change comes before it? */
bool leader_schema_undecided_locked(const struct leader *l, const struct leader_ref *ref,
                                    const struct leader_commit *c);
void leader_schema_applied_locked(struct leader *l, const struct lcommit *c);
void leader_schema_changed_locked(struct leader *l, tstamp s); /* by a commit at s */
/* For the next leader: which leases there may be. */
void leader_schema_put_locked(const struct leader *l, struct buf *b);
void leader_schema_take_locked(struct leader *l, struct rd *r);
/* The changer gave up, or its command surely was not chosen. */
void leader_schema_dropped_locked(struct leader *l, struct txn_id id);
/* All leases are back or have lapsed: *out_at_least bounds the change's timestamp. Otherwise parks. */
enum status leader_schema_freeze(struct leader *l, struct leader_ref *ref,
                                 const struct schema_scope *rows, struct leader_wait *w,
                                 tstamp *out_at_least, struct err *err) MRD_CHECKED;

/* leader_read.c: reads the newest versions of the first *out_n items, once none is pending. */
enum status leader_newest_of(struct leader *l, struct mvcc_item *items, size_t n,
                             struct leader_wait *w, struct arena *mem, size_t *out_n,
                             struct mvcc_read *io_seen, struct err *err) MRD_CHECKED;

#endif
