/*
 * group_int.h - a group as the store's own threads see it; for storage/ only.
 *
 * Every call is the worker's unless said otherwise: the thread that runs the group's shard.
 */
#ifndef MRD_STORAGE_GROUP_INT_H
#define MRD_STORAGE_GROUP_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/election_queue.h"
#include "storage/group/group.h"
#include "storage/group/lag.h"
#include "storage/payload_budget.h"
#include "storage/registry.h"
#include "storage/timers.h"
#include "storage/worker.h"

enum {
    GROUP_BATCH_BYTES = 2 * 1024 * 1024, /* bodies of one slot; a larger command goes alone */
    GROUP_BATCH_COMMANDS = 8192,
    GROUP_BODY_MAX = 13 * 1024 * 1024, /* one command */
    GROUP_DEFER_MS = 10,               /* M20: a busy follower applies slots so often, */
    GROUP_DEFER_SLOTS = 32,  /* or when it has so many, which keeps it fit for a transfer; */
    GROUP_AWAITED_MS = 1000, /* but at once for so long after somebody has waited for one */
    GROUP_APPLY_SLOTS = 256, /* slots of one apply */
    GROUP_APPLY_BYTES =
        32 * 1024 /* ... and no slot more once it has these: other groups wait meanwhile */
};

struct command_list {
    struct command *head, *tail;
    size_t n;
};

/* What the last step said; see struct paxos_out. */
struct group_view {
    enum paxos_role role;
    struct ballot ballot;
    node_id leader;
    bool room, released, rests;
    enum paxos_verdict verdict; /* of a change */
    node_id yield_to;           /* should lead instead; 0 nobody */
    slot_no first, last, chosen, apply, everywhere, kept_all;
    tstamp lease_start, lease_end, agreed;
    uint64_t confirmed; /* number of the question that was answered last */
    slot_no confirmed_chosen, confirmed_bound;
    int64_t agreed_mono; /* mono_ns of that step */
    int64_t wake_mono;
};

/* A snapshot that is to take the tablet's place (snapshot_shell.h). Moves: any thread asks; the worker answers; who was
 * granted the tablet gives it back, as it was or with a snapshot in it. */
enum group_install {
    GROUP_INSTALL_NONE,
    GROUP_INSTALL_ASKED,
    GROUP_INSTALL_REFUSED,
    GROUP_INSTALL_GRANTED, /* the worker keeps its hands off the tablet; also from the start, if it is not usable */
    GROUP_INSTALL_CLEARING, /* as that, but others may have to give way first */
    GROUP_INSTALL_READY     /* a snapshot is in it, durably */
};

/* A message (never one with entries) that waits for a write. */
struct held {
    uint64_t after_write;
    struct paxos_msg msg;
};

/* What another node's replica has told this one, which its log must hold after any restart of that node. */
struct vouched {
    node_id node;
    struct ballot ballot; /* the highest that it promised, or led under */
    slot_no slot;         /* so far it had the log of that ballot's owner */
    slot_no chosen;       /* so far it had what is chosen */
};

struct group {
    group_id number;
    struct group *_Atomic next; /* the registry's, as the next */
    struct registry_node place;
    _Atomic uint64_t *active_at;     /* its place in the store's awake_set.h */
    struct maintenance *maintenance; /* owned; upkeep's */
    struct store *store;             /* borrowed */
    struct tablet *tablet;           /* owned */
    struct paxos *paxos;             /* owned */
    struct group_upcalls up;
    void *owner; /* group_owner */
    /* The worker's: the group and slot of the split that this process applied; 0: none. */
    group_id split_from;
    slot_no split_slot;

    pthread_mutex_t mu; /* lock 1: the next eight */
    struct command_list queue;
    size_t n_lazy;      /* of the queue */
    size_t call_at;     /* the worker wants to know when the queue is that long */
    uint64_t open_term; /* commands of it are taken; 0 none */
    tstamp queued_ts;   /* of the last command */
    struct group_report report;
    struct group_peers peers;
    struct group_ask *asks;
    bool asks_over; /* the worker ends, or has */

    /* Published by the worker, read by any thread. */
    _Atomic uint64_t term;
    _Atomic int64_t lease_end;
    _Atomic uint32_t leader;
    _Atomic uint64_t everywhere, last;
    _Atomic bool disks_low;        /* no quorum has room for more */
    _Atomic bool dawdles, hurried; /* only lazy commands wait for a slot; somebody waits for them */
    _Atomic uint64_t durable;      /* published by the log writer: last write that is synced */
    _Atomic uint64_t drop_wanted;  /* published by upkeep: it would drop slots up to here ... */
    _Atomic bool resting;          /* published by the worker: whoever wants something wakes it */
    _Atomic bool
        left; /* published by the worker: the last members do not include this node, or nobody has led for long */
    _Atomic uint64_t drop_agreed; /* ... and may up to here, says the worker: the head is durable */
    atomic_bool drop_barred;      /* published by the worker: an absent voter needs them (K8) */
    _Atomic uint64_t
        checkpointed; /* published by upkeep: the last completed checkpoint holds that */

    atomic_bool in_the_way;   /* set by snapshots */
    _Atomic bool awaits_move; /* the worker waits until its tablet has no intents: upkeep hurries */
    atomic_uint asked;        /* asks is not empty */
    _Atomic int64_t awaited_until; /* group_await_apply */
    atomic_bool urged;             /* group_urge */
    atomic_bool untold;            /* published by the worker: paxos_out has it */
    /* Payloads given to the log writer, and what the log held at the start. */
    _Atomic uint64_t bytes_logged;
    struct lag lag;     /* the worker's */
    atomic_bool outrun; /* a replica that lives is far behind */

    /* Snapshots. */
    _Atomic int install; /* enum group_install */
    _Atomic uint64_t install_slot;
    _Atomic uint64_t
        snapshot_hold; /* what follows on this slot stays in the log; 0: nothing must */
    /* group_erase wants the log gone up to this slot, for what had died by that time. Written under mu. */
    _Atomic uint64_t erased;
    tstamp erased_ts;
    uint64_t erasure;       /* the retirer's ticket for that slot, under mu; 0: not requested yet */
    slot_no log_released;   /* maintenance's: the log up to here lies in segments that are due */
    _Atomic int64_t gc_due; /* see group_gc_due; written by upkeep */
    struct sweep
        *_Atomic sweep; /* owned: what group_sweep has left to upkeep, which alone takes it away */
    _Atomic uint32_t snapshot_asked; /* a node that needs one; 0 none */
    atomic_bool snapshot_delegated;  /* the leader wants this replica to send one */
    struct tablet_range *
        claimed; /* owned: keys of the snapshot, its bytes behind it; of whoever sets ASKED, then the worker's */

    /* Which groups have work: see roster.h. */
    _Atomic bool
        over; /* another group has its keys: nothing happens in it any more, and it has no core */
    _Atomic bool called;       /* it is in the worker's list of those that other threads called */
    struct group *next_called; /* whoever set `called`, then the worker */
    struct timer timer;        /* the worker's, as all below */
    bool active;               /* it takes part in this round */
    bool writing;              /* it waits for a sync */
    struct election_entry election;
    uint64_t write_last; /* last write that was given to the log writer */

    struct worker *worker; /* borrowed */
    struct shard *shard;   /* borrowed; constant */
    struct group_view view;
    struct group_payloads payloads;
    uint64_t durable_seen;
    slot_no log_last;   /* of what was given to the log writer */
    slot_no log_chosen; /* the log says that this is chosen */
    slot_no drop_asked; /* of drop_wanted, what Paxos was told */
    slot_no checkpoint_told;
    slot_no head_first; /* where the log begins once write head_seq is durable; 0: as it does */
    uint64_t head_seq;
    bool won, lost;              /* seen in a step, not yet acted upon */
    uint64_t won_term;           /* leads, but what it recovered is perhaps not applied; 0 no */
    slot_no won_slot;            /* that must be applied first */
    uint64_t up_term;            /* the floor above was told; 0 no */
    struct command_list flight;  /* proposed, `done` not yet run */
    struct command_list settled; /* done(ST_OK), not yet applied here */
    int64_t done_wake_mono;      /* when time may be up for the first of flight; 0 none */
    slot_no wait_slot;           /* last slot that was chosen before its time had passed ... */
    int64_t wait_mono;           /* ... and since when it has waited */
    size_t usual;                /* commands that slots lately carried, the largest of them */
    int64_t gather_mono;         /* until then more commands are waited for; 0: nothing waits */
    bool gather_lazy;            /* ... that is how long lazy ones wait */
    int64_t apply_wake_mono;     /* apply failed for now: try again then; 0 no */
    int64_t defer_until_mono;    /* M20: a follower applies nothing before then ... */
    slot_no urgent_slot;         /* ... once it has applied this slot */
    bool is_deferring;           /* chosen slots wait for that time */
    bool is_paused;              /* queued commands wait for the pacer */
    bool part_unknown;           /* nothing is applied before a configuration names this replica */
    struct {
        node_id node;
        slot_no from, to;
    } load;
    node_id behind[PAXOS_MEMBERS_MAX]; /* whom the log cannot help */
    size_t n_behind;
    struct held *held; /* owned; in the order in which they were made */
    size_t n_held, cap_held;
    struct vouched *vouched; /* owned */
    size_t n_vouched;
    struct {
        struct ballot promised;
        slot_no last;
        bool was_member, was_witness; /* by configurations before the last chosen one */
    } opened;                         /* as the log was when the store was opened */
    slot_no alone;                    /* the last command that had a slot for itself */
    slot_no
        watched; /* it is frozen since then: its neighbour waits until all have checkpointed that; 0: it is not */
    bool kept_told;   /* that they have */
    int64_t led_mono; /* when it last knew who leads */
    struct buf payload;
    struct arena *mem;        /* borrowed: the worker's, for the length of a call */
    struct tablet_stats told; /* what the metrics know */
    bool awake;               /* group_stay_awake */
    struct ballot heard;      /* the highest under which somebody said that he leads */
    node_id successor_asked;  /* somebody wants it to lead; taken up in the same round */
    struct group_ask *sure;   /* those that wait for question `sure_number`, until sure_mono ... */
    struct group_ask *sure_next; /* ... and for the next one */
    uint64_t sure_number;
    int64_t sure_mono;
    int64_t
        yield_mono; /* SERVING, but the floor above is asked to yield since then; 0: it is not */
    bool yielded;   /* ... and has */
    enum yield_need yield_need; /* of the transfer to `successor` */
    int64_t deferred_mono;      /* no optional transfer is tried before then */
    bool retires;               /* group_retire was called */
    node_id successor;          /* HANDING_OVER: to whom */
    uint64_t handed_term;       /* ... and which term that ends */
    int64_t hand_over_again_mono;
    enum { GROUP_SERVING, GROUP_HANDING_OVER, GROUP_RETIRING, GROUP_RELEASING, GROUP_GONE } stage;
    _Atomic int64_t next_wake_mono; /* limits the wake-ups by reads of a quiescent group */
};

/* Any thread, before the worker runs. */
struct group_first {
    const node_id *voters; /* whom it is made with; none: its log, or a snapshot, will say */
    size_t n_voters;
    const struct tablet_range *range; /* NULL: range_initial() */
    group_id parent;                  /* it was split off from this one ... */
    slot_no born;                     /* ... by the entry in this slot; 0: it was not */
};
/* first: of a group that is new here; otherwise what is known of it stands. */
enum status group_open(struct store *s, struct worker *w, group_id number,
                       const struct group_first *first, struct group **out,
                       struct err *err) MRD_CHECKED;
void group_close(struct group *g); /* NULL is fine */

/* Inputs, in the order of a round. */
void group_on_durable(struct group *g);
void group_on_message(struct group *g, const struct paxos_msg *m);
void group_tick(struct group *g, bool even_if_not_due);
/* Nothing is under way, and nothing needs to happen until somebody calls or support turns. */
bool group_may_rest(struct group *g);
void group_trim(struct group *g); /* gives back memory that is not needed at rest */
/* Loads and proposes: after it, what the round produced may leave. */
void group_output(struct group *g);
/* Hands the group's leadership over if it should; group_transfer.c. */
void group_hand_over(struct group *g);
/* Its leader is to end its term. True: nothing of it is on its way any more, or that takes too long.
 * An optional transfer may be deferred: then yield_mono is 0 again. */
bool group_yield(struct group *g, enum yield_need need);
/* Tells whether an optional transfer would be deferred now. */
bool group_would_defer(struct group *g);
int64_t group_yield_wake(const struct group *g); /* 0: it does not */
/* Somebody wants `to` (0: anybody) to lead. TAKEN: it begins in this round, or `to` is this node, which leads. */
enum paxos_verdict group_want_successor(struct group *g, node_id to);
/* From here on no timestamp is assigned and no command is taken in the term; what waits is surely not chosen. */
void group_shut_term(struct group *g);
void group_tell_lost(struct group *g, const char *why); /* once a term; not before it is shut */
/* While the tablet is frozen everybody should checkpoint that, soon. */
void group_watch_frozen(struct group *g);
/* What is chosen, as far as one engine transaction goes. */
void group_apply(struct group *g);
/* For upkeep: resolves one round's share of the committed intents (M16). */
enum status group_move_intents(struct group *g, bool *out_more, struct err *err) MRD_CHECKED;
/* Tells whether the next slot to apply changes the range, or must be read from the log. */
bool group_must_apply_alone(struct group *g);
/* The other slots, for apply_round.h. False: there are none to apply now. The payloads are valid
 * until the group is stepped; their list is in mem. */
bool group_next_batch(struct group *g, struct arena *mem, struct tablet_batch *out);
void group_applied(struct group *g, size_t n_slots, enum status st, const struct err *err);
/* Splits, merges, snapshots and group_ask() may touch other groups or the registry. They are done
 * while no shard runs (M19). */
bool group_has_exclusive_work(struct group *g);
void group_work_exclusively(struct group *g);
/* A group's work before and after the apply round. The second returns when the group wants to run
 * again at the latest. */
void group_begin_work(struct group *g);
int64_t group_end_work(struct group *g);
bool group_is_busy(struct group *g); /* it has more to do at once */

/* A clean stop: assigns nothing more; gives the lease back once everything promised has passed. */
void group_retire(struct group *g);
bool group_gone(const struct group *g);
/* The worker ends: every command that waits is answered. */
void group_abandon(struct group *g);
/* Its tablet has been taken in by another one, or gives way to it: this replica is over. */
void group_end(struct group *g);

/* Between the files of a group: group.c (calls and leadership), group_step.c (Paxos and its outputs),
 * group_work.c (commands on their way), group_snapshot.c. */
void group_step(struct group *g, struct paxos_in *in);
void group_tell_applied(struct group *g);
void group_settle_role(struct group *g); /* acts upon won and lost */
void group_lead_if_ready(struct group *g);

/* group_vouched.c */
void group_note_vouched(struct group *g, const struct paxos_msg *m); /* before it is stepped */
/* A store of this node was opened with this log: does it lack something that it had? */
bool group_has_forgotten(const struct group *g, node_id node, struct ballot promised, slot_no last);

/* Its leader says so, also to nodes that have no part in it. */
void group_hear_leader(struct group *g, struct ballot ballot);

void group_answer(struct group *g); /* what group_ask brought */
void group_answer_sure(struct group *g);
void group_refuse_asks(struct group *g);

/* Snapshots: of the worker, but the next three, which any thread may call. */
/* For a snapshot of that slot, with those keys: merged neighbours that have some of them here give way. False: another one is under way. */
bool group_install_ask(struct group *g, slot_no slot, const struct tablet_range *range);
/* May g's replica give way to a snapshot of `heir` in that range? It was merged into it, and nobody here needs it any more. Any thread. */
bool group_may_give_way(struct group *g, group_id heir, const struct tablet_range *range);
enum group_install group_install_state(struct group *g);
void group_install_end(struct group *g, bool installed);
void group_want_snapshots(struct group *g, const struct paxos_out *out);
bool group_has_snapshot_work(struct group *g); /* for group_settle_install() */
void group_settle_install(struct group *g);
/* Tells Paxos of the snapshot that the tablet stands on. */
enum status group_take_installed(struct group *g, struct err *err) MRD_CHECKED;
/* Its members, as tablet_base.config has them. False: they are being changed. out NULL: only looks. */
bool group_put_config(struct group *g, struct buf *out);
/* For its tablet: struct tablet_host. */
struct tablet_host group_host(struct group *g);

static inline void command_push(struct command_list *l, struct command *c)
{
    c->next = NULL;
    if (l->head == NULL)
        l->head = c;
    else
        l->tail->next = c;
    l->tail = c;
    l->n++;
}

static inline struct command *command_pop(struct command_list *l)
{
    struct command *c = l->head;

    if (c != NULL) {
        l->head = c->next;
        l->n--;
    }
    return c;
}

#endif
