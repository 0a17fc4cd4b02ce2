/*
 * sim.h - the deterministic simulator: a world of nodes, disks, clocks, a network and clients, from one seed.
 *
 * The nodes are the server's own: stores (worker, log writer, upkeep, groups, Paxos and support over the memory engine) and
 * transaction spaces (gateways, leaders, parked requests), stepped by hand (store_step.h, txn_step.h). The world knows true
 * time, every disk and every message, and checks what no server can check of itself. One thread; one seed is one
 * history, byte for byte (world.hash).
 *
 * sim.c          the event queue, the clocks and the run
 * sim_net.c      the network
 * sim_node.c     a node's life, and its store
 * sim_fiber.c    its threads
 * sim_space.c    its transaction space
 * sim_client.c   clients; sim_session.c what they do in a transaction
 * sim_fault.c    what goes wrong; sim_copy.c stores that come back from a copy; sim_members.c members that come and go,
 *                and leaders that are asked to hand over
 * sim_calm.c     what is asked for once nothing goes wrong
 * sim_check.c    what must hold; sim_survive.c what must be left if disks are lost; sim_history.c what must hold of the whole;
 *                sim_proofs.c what the gateways noted of their commits
 */
#ifndef MRD_TESTS_SIM_SIM_H
#define MRD_TESTS_SIM_SIM_H

#ifndef MRD_MUTANTS
#define MRD_MUTANTS 1 /* as all that it is linked with is compiled */
#endif

#include "base/arena.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"
#include "placement/splits.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/engine_mem.h"
#include "storage/group/group.h"
#include "storage/store.h"
#include "storage/store_step.h"
#include "tests/mutants/choose.h"
#include "txn/admin/admin.h"
#include "txn/txn.h"
#include "txn/txn_step.h"

enum { AHEAD_NS = 30 * NS_PER_MS }; /* so far clients read in the future */
enum {
    NODES_MAX = 5,
    CLIENTS_MAX = 6,
    KEYS = 6,
    PUTS_MAX = 3,
    SIM_GROUP = 1,
    GROUPS_MAX = 256,
    LAG_NONE = 1000000
};

/* A schema change writes this with the number of its object behind it; SIM_OBJECTS: it is about all. */
#define SIM_CHANGED "object"
enum { SIM_OBJECTS = 3 };

struct sim_options {
    uint64_t seed;
    size_t n_nodes;    /* 0: the seed chooses */
    const char *world; /* settings that replace the seed's choices (sim_world.c); may be NULL */
    bool trace;
    /* Of the faults, in the order in which they come, only those whose bit is set happen; NULL: all. For --minimize. */
    const uint8_t *faults_on;
    size_t n_faults_on;
    uint64_t salt;      /* of all chances but the faults' */
    size_t n_clients;   /* 0: the seed chooses */
    bool plain_network; /* nothing is lost, doubled, reordered or late by itself */
    bool good_clocks;   /* errors stay small and bounds do not change */
    bool only_proofs;   /* whatever else is found is not looked at */
};

struct sim_result {
    bool failed;
    char why[512];
    const char *check; /* which one has failed: static text, the same for each failure of it */
    uint64_t hash;     /* of the history */
    int64_t sim_ns;
    uint64_t n_changes;   /* of the members, that were taken */
    uint64_t n_transfers; /* of the lead, that were taken */
    /* Of those in calm times: how many, how long until the one named served, together and at most. */
    uint64_t n_calm_transfers;
    int64_t transfer_ns, transfer_max_ns;
    uint64_t n_splits; /* of tablets, by themselves */
    uint64_t n_merges;
    uint64_t n_finalized; /* 1 if the run has raised the cluster version */
    uint64_t n_rests;     /* looks at idle times that found the whole group at rest */
    uint64_t n_events, n_leaders, n_crashes, n_faults;
    /* Transactions that wrote, that read, changes of the schema; those that had to begin again, and in doubt. */
    uint64_t n_writes, n_reads, n_schemas, n_again, n_doubts;
    uint64_t n_cached, n_hits; /* results that client caches kept, and their hits */
    uint64_t n_proofs;         /* commits whose records were judged */
    /* Open transactions that the first group's leaders have handed on, and how many of them were committed. */
    size_t n_handed, n_survived;
};

void sim_run(const struct sim_options *opts, struct sim_result *out);
/* The same in a child process; true if nothing failed. */
bool sim_child(const struct sim_options *opts, struct sim_result *out);
int sim_minimize(const struct sim_options *opts); /* prints; an exit code */

/* -------- events -------- */

enum event_kind {
    EV_DELIVER,   /* ptr: packet that reaches the node */
    EV_ROUND,     /* the worker's turn */
    EV_WAKE,      /* the worker's timer; a: generation */
    EV_SYNC_DONE, /* the log writer's batch is on the disk; a: generation */
    EV_UPKEEP,    /* the upkeep's turn */
    EV_SNAPSHOTS, /* the turn of snapshots that come and go; a: generation */
    EV_FIBER,     /* ptr: struct fiber that goes on; a: generation */
    EV_TICK,      /* the turn of the space's ticker; a: generation */
    EV_CALL_ENDS, /* a: the call that is given up; b: enum status */
    EV_RESTART,
    EV_STOPPED, /* clean stop: its patience is over */
    EV_CLIENT,  /* a: client, b: generation */
    EV_FAULT,
    EV_LINK,  /* the link from a to b works again */
    EV_SPACE, /* the disk of node a has room again */
    EV_COPY,  /* copy_event; a: its step */
    EV_HEAL,
    EV_CALM, /* all is healed: something is asked for, or looked at; a: its number */
    EV_CACHE /* caches_event; a: the cache */
};

struct event {
    int64_t at;   /* true time */
    uint64_t seq; /* order of making: ties */
    enum event_kind kind;
    node_id node;  /* 0: the world's own */
    uint64_t life; /* of the node; an event of an earlier life is dropped */
    uint64_t a, b;
    void *ptr; /* in world.mem */
};

/* -------- clock -------- */

struct sim_clock {
    int64_t since;         /* true time of the last change */
    double error_ns, rate; /* error then, and its growth (ns per ns) */
    int64_t bound_ns;
    bool lies;        /* its error may exceed its bound */
    double mono_rate; /* of the monotonic clock: 1 + drift */
    int64_t mono_base, mono_since;
    int64_t void_until;
};

/* -------- node -------- */

struct world;

/* A thread of a node: it has a stack of its own, and runs until it sleeps, ends, or another one is to run. */
struct fiber;

/* A call to another node that has no answer yet. */
struct sim_call {
    uint64_t id;
    node_id to;
    struct rpc_done done;
    struct sim_call *next;
};

struct sim_node {
    node_id id;
    struct world *world;
    bool witness; /* its store is to be one */
    bool up, stopping;
    bool copied;  /* its disk is a copy that it has not been started from yet ... */
    bool refused; /* ... and was refused: it stays down */
    uint64_t life;
    int64_t paused_until;
    struct sim_clock clock;
    /* its disk */
    struct memdisk *disk;
    struct engine *durable;        /* what a crash would leave of it */
    struct engine *stopped_engine; /* for node_log() while the node is down, as is the next */
    struct seglog *stopped_log;
    struct faults *faults;
    int64_t slow_until, hangs_until;
    bool full;
    int64_t born_at;   /* true time of its last start */
    int64_t synced_at; /* true time of the last successful sync, 0 never in this life */
    /* its store */
    struct store *store;
    struct store_hand hand;
    bool syncing, round_due, dies;
    uint64_t wake, sync, snapshots; /* generations */
    int64_t round_at;               /* when the worker had its last turn ... */
    unsigned n_rounds;              /* ... and how many, while no time has passed */
    int64_t rested_at;              /* after that turn the group was at rest */
    /* what its core said last */
    enum paxos_role role;
    struct ballot ballot;
    slot_no checked;                /* agreement was, up to here */
    slot_no checked_in[GROUPS_MAX]; /* the same of the other groups */
    slot_no dropped;                /* from the log's head, in any life */
    /* Its promise and the end of its log: given to the log writer, being synced, durable. */
    struct ballot flushed, taken, synced;
    slot_no last, last_flushed, last_taken, last_synced;
    size_t lead;          /* index of its leadership in world.leads */
    size_t chosen_before; /* that leadership: 1 + last slot that anybody knew as chosen */
    /* its transaction space */
    struct tt *tt;
    int64_t looked_at; /* true time of its clock's last look: nothing that it did came later */
    struct metrics *metrics;
    struct txn_hand txn_hand;
    struct txn_space *space;
    struct proof_taker taker;
    struct splits *splits;         /* NULL: its tablets do not split by themselves */
    struct group_upcalls up_calls; /* its leader's own */
    struct fiber *fibers;
    size_t n_serving; /* fibers that run tasks */
    bool task_due;
    uint64_t tick; /* generation */
    bool dozes;
    int64_t slept_ns; /* added to the clock of a process that has ended */
    struct sim_call *calls;
    int64_t
        reached[NODES_MAX + 1]; /* true time at which the link to a node was last seen to work */
    /* leadership, as the space knows it */
    uint64_t term;   /* 0: does not lead */
    tstamp used;     /* of the last term: the highest that was used or promised */
    bool used_known; /* a clean stop has told it */
    /* The cluster version: sim_upgrade.c. */
    struct jobs *jobs;
    struct upgrade *upgrade;         /* NULL: it is down, or the world has no upgrades */
    struct version_state version;    /* as last seen; it outlasts a crash */
    uint64_t greeted[NODES_MAX + 1]; /* packet.life of each peer's last handshake */
    uint32_t announced;              /* the highest version in force in those handshakes */
};

/* -------- client -------- */

/* What a session was told, and what it saw. */
enum { SEEN_MAX = 128 };
struct sim_txn {
    enum { SIM_READ_WRITE, SIM_READ_ONLY, SIM_QUESTION /* for an outcome */ } kind;
    enum { SIM_OPEN, SIM_COMMITTED, SIM_ABORTED, SIM_DOUBT } end;
    bool strong; /* read at the gateway's now().latest */
    bool writes;
    bool changes_schema;
    bool repeated; /* others may have committed it before */
    struct txn_id id;
    tstamp ts;            /* of the commit, or of its reads; 0: nothing was written */
    tstamp schema;        /* planned under this version; -1: none */
    unsigned object;      /* ... of this object; SIM_OBJECTS: of all */
    tstamp newest;        /* the newest version that it met; 0: none */
    tstamp shown;         /* ... before its client was shown something in the middle of it */
    size_t n_shown;       /* of `seen`, what it had read by then */
    int64_t began, ended; /* true time */
    struct sim_seen {
        uint32_t key;
        uint64_t value; /* 0: there was none */
        tstamp
            at; /* it saw the state of then, whatever came after; 0: it must stand until the end */
    } seen[SEEN_MAX];
    size_t n_seen;
    struct sim_put {
        bool there;
        uint64_t value;    /* 0: deleted */
    } put[KEYS];           /* what it wrote */
    uint64_t undone[KEYS]; /* values that a savepoint took back; 0: none */
    tstamp from,
        until; /* the checker's: what it saw or wrote is of `from`, and was over at `until` */
};

/* What a client wants of a gateway: how much it knows already. */
struct sim_job {
    enum {
        JOB_READ,
        JOB_WRITE,
        JOB_REPEAT, /* these writes, under this id, whether they were sent before or not */
        JOB_ASK,    /* how the transaction of this id has ended */
        JOB_SPLIT,  /* a tablet, at any key */
        JOB_STREAM, /* read a change stream */
        JOB_MERGE   /* two tablets */
    } kind;
    struct txn_id id;
    group_id home; /* of JOB_ASK, or 0 */
    struct sim_job_put {
        uint32_t key;
        uint64_t value;
    } puts[PUTS_MAX];
    size_t n_puts;
};

/* Clocks so uncertain that commits take a good part of a second. */
#define SLOW_BOUND_NS (80 * (int64_t)NS_PER_MS)

struct sim_client {
    bool busy;
    struct sim_job job;
    node_id gateway;
    uint64_t generation;
    struct session *session; /* whose answer it waits for; NULL: none */
    uint64_t n_done_after_heal;
};

/* -------- world -------- */

struct truth_slot {
    bool known;
    struct ballot ballot; /* under which it was first proposed */
    enum paxos_entry_kind kind;
    struct bytes payload; /* in world.mem */
    bool has_digest;
    uint64_t digest; /* of the rows after it */
};

enum { SPLITS_MAX = 40, SPLIT_GROUPS = 8 }; /* where groups that were split off stand among all */
/* Groups are numbered from 1, and from 1000 if a split has made them. */
static inline size_t group_place(group_id group)
{
    size_t place = group < 1000 ? group : group - 1000 + SPLIT_GROUPS;

    ASSERT(place < GROUPS_MAX);
    return place;
}

/* What is chosen in one group. */
struct group_log {
    struct truth_slot *truth; /* by slot */
    size_t n_truth, cap_truth;
};

struct leadership {
    node_id node;
    struct ballot ballot;
    tstamp start, end; /* lease start, and the largest end that it was told */
};

struct profile {
    uint64_t n_nodes;         /* 0: the seed chooses */
    double transfers, copies; /* the shares of faults that are these, beside the usual mix */
    uint32_t cluster_version; /* 0: the latest */
    bool upgrades;            /* it is raised to the latest during the run */
    bool streams;             /* writes are tracked, and clients read change streams */
    bool caches;              /* clients have caches */
    bool splits_under_locks;  /* most splits carry locks (T31) */
    bool references;          /* writers of one key lock another, as for a foreign key (T30) */
    bool table_locks;         /* writers lock tables too (T38) */
    bool skip_scans;          /* half of the scans seek past some keys (V10) */
    int64_t lease_ns; /* all that goes wrong lasts in proportion: short leases see more of it */
    double loss, duplicate, reorder, late;
    int64_t delay_min_ns, delay_max_ns;
    int64_t sync_min_ns, sync_max_ns;
    node_id slow_node; /* whose disk takes ten times as long; 0 none */
    int64_t bound_max_ns;
    int64_t think_ns;
    int64_t fault_gap_ns;
    uint64_t log_cache_bytes, log_segment_bytes, keep_slots, lag_slots;
    int64_t checkpoint_ns;
    int64_t history_ns;       /* is kept; 0: all */
    bool splits;              /* clients split tablets */
    bool merges;              /* ... and join them again */
    struct txn_limits limits; /* above which tablets split by themselves; none: they do not */
    uint64_t n_cuts;          /* the keys begin as so many tablets more than one */
    double preempt;           /* how often another thread runs where it may matter */
    double schema;            /* how many writes of clients change the schema */
    bool objects;             /* most changes and plans are about one of its objects */
    bool
        may_rest; /* the group may rest while nobody wants anything, as all but the first do in a server */
    bool
        lying_clock; /* one node's clock breaks its bound: only the weaker guarantees are checked */
};

struct world {
    struct sim_options o;
    struct sim_result r;
    struct arena mem;
    struct rng rng;
    struct rng chance;     /* of the fault that is being made */
    int64_t now, now_zero; /* true time, and where it began */
    struct event *heap;
    size_t n_heap, cap_heap;
    uint64_t n_seq;
    struct profile prof;
    size_t n_nodes, n_founders; /* the first of the nodes: voters from the start, the rest join */
    struct sim_node nodes[NODES_MAX];
    bool cut[NODES_MAX + 1][NODES_MAX + 1];         /* from, to: nothing arrives */
    int64_t streamed[NODES_MAX + 1][NODES_MAX + 1]; /* ... when the last word of the stream does */
    int64_t stalled_until;                          /* the end of the last stall of any stream */
    struct passing *passings;                       /* sim_tables.c */
    bool healed;
    bool is_finalizing; /* an operator has run SET VERSION */
    int64_t heal_at, end_at;
    int64_t idle_until; /* until then no client wants anything new */
    struct {            /* in calm times: who was asked to lead, and when */
        node_id to;     /* 0: nobody */
        int64_t at;
    } handover;
    int64_t idle_from; /* in calm times */
    uint64_t leaders_before;
    node_id dead; /* leader that was killed then; 0 none */
    struct {
        struct memdisk *disk; /* owned; NULL: none was made, or it is back */
        node_id node;         /* whose it is */
        uint64_t start;       /* in which start it was made */
        struct ballot promised;
        bool returns;       /* its return is under way ... */
        int64_t calm_until; /* ... and nothing else happens */
        node_id back;       /* who came back from it; 0: nobody has */
        slot_no had;        /* so far clients read in the future */
    } copy;
    size_t n_clients;
    struct sim_client clients[CLIENTS_MAX];
    uint64_t n_values, n_calls;
    struct fiber *running;    /* NULL: none, the world itself */
    struct fiber *lingers;    /* its node hands over while it reads; NULL: none */
    struct fiber *spare;      /* stacks */
    struct session *sessions; /* all that there were */
    struct sim_cache *caches; /* NULL: there are none */
    /* what the world knows */
    const struct sim_cached *cached;  /* all results that caches have kept */
    const struct sim_round *rounds;   /* that consumers of change streams have completed */
    struct group_log log[GROUPS_MAX]; /* by number */
    unsigned n_splits;                /* that were tried */
    slot_no acked;                    /* the highest that was acknowledged */
    struct paxos_config config;       /* the latest that is chosen */
    struct leadership *leads;
    size_t n_leads, cap_leads;
    struct sim_txn *txns;
    size_t n_txns, cap_txns;
    struct txn_id *handed; /* r.n_handed; owned */
    size_t cap_handed;
    struct leader_gap {
        int64_t ended_at, length_ns;
    } * gaps; /* the periods between two leaders of the first tablet; owned */
    size_t n_gaps, cap_gaps;
    struct buf proofs;       /* of all nodes, as text */
    bool judges_proofs;      /* what fails now is their fault */
    struct ballot *released; /* ballots that their owners released */
    size_t n_released, cap_released;
};

/* sim.c */
void sim_event(struct world *w, int64_t at, enum event_kind kind, node_id node, uint64_t a,
               uint64_t b, void *ptr);
void sim_fail(struct world *w, const char *fmt, ...) MRD_PRINTF(2, 3);
void sim_trace(struct world *w, const char *fmt, ...) MRD_PRINTF(2, 3);
struct sim_node *sim_node(struct world *w, node_id id);
uint64_t sim_hash(uint64_t h, const void *ptr, size_t len);
struct tt_interval clock_now(const struct world *w, const struct sim_node *n);
int64_t clock_mono(const struct world *w, const struct sim_node *n);
int64_t clock_true_of_mono(const struct sim_node *n, int64_t mono_ns);
void clock_change(struct world *w, struct sim_node *n);
/* Grows a vector by one element; VEC_PUSH is the place of the new one. */
#define VEC_PUSH(vec, n, cap) (*(typeof(vec))(sim_grow_into(&(vec), &(n), &(cap), sizeof *(vec))))
void *sim_grow_into(void *vecp, size_t *n, size_t *cap, size_t size);

/* sim_net.c */
enum packet_kind { PACKET_STORE, PACKET_TXN, PACKET_ANSWER };
struct packet {
    enum packet_kind kind;
    node_id from, to;
    uint64_t incarnation; /* the sender's */
    uint16_t type;
    struct tt_interval time; /* STORE: the sender's, as every frame carries it */
    struct bytes body;       /* in world.mem */
    struct rpc_token token;  /* TXN: call 0: it wants no answer */
    enum status st;          /* ANSWER */
    const struct err *err;   /* ... unless st is ST_OK; in world.mem */
    uint64_t life;           /* STORE: the sender's, from 1, and its versions */
    uint32_t in_force, bootstrap;
};
struct packet *net_packet(struct world *w, enum packet_kind kind, node_id from, node_id to);
void net_send(struct world *w, struct packet *p);

/* sim_node.c */
void node_init(struct world *w, struct sim_node *n);
void node_fini(struct sim_node *n);
void node_start(struct world *w, struct sim_node *n);
void node_crash(struct world *w, struct sim_node *n);
void node_event(struct world *w, struct sim_node *n, const struct event *e);
void node_poke(struct world *w, struct sim_node *n);     /* the worker has something to do */
void node_stop(struct world *w, struct sim_node *n);     /* clean: releases first */
void node_campaign(struct world *w, struct sim_node *n); /* out of turn */
void node_full_disk(struct sim_node *n, bool full);      /* commits meet ENOSPC */
void node_disk_heals(struct world *w, struct sim_node *n);
void node_failing_disk(struct sim_node *n); /* the next sync fails */
struct group *node_group(struct sim_node *n);
/* Returns the log as it is synced, whether the node is up or down. */
struct seglog *node_log(struct sim_node *n);
void node_close_stopped_log(struct sim_node *n);

void node_stirred(struct world *w,
                  struct sim_node *n); /* whoever was woken there has a turn soon */

/* sim_fiber.c */
struct fiber *fiber_start(struct world *w, struct sim_node *n, void (*fn)(void *arg), void *arg);
void fiber_event(struct world *w, struct fiber *f, uint64_t generation);
struct sim_node *fiber_node(const struct fiber *f);
/* On a fiber. w may be NULL; timeout_ns is true time, negative: none. */
void fiber_sleep(struct world *w, struct waker *waker, int64_t timeout_ns);
void fiber_preempt(struct world *w, int64_t for_ns);
void fibers_stirred(struct world *w,
                    struct sim_node *n); /* those whose waker was called go on soon */
/* All that can go on do so now, tasks too; hurry: also those that nobody has woken. */
void fibers_run(struct world *w, struct sim_node *n, bool hurry);
void fibers_drop(struct world *w);

/* sim_space.c */
void space_init(struct world *w, struct sim_node *n);
void space_fini(struct sim_node *n);
uint64_t space_count_splits(
    const struct sim_node *n); /* of its tablets, that it found too large or too busy */
void space_start(struct world *w, struct sim_node *n);
void space_shut(struct sim_node *n); /* no new work */
void space_end(struct sim_node *n);  /* the store has ended: so do all sessions */
void space_event(struct world *w, struct sim_node *n, const struct event *e);
void space_deliver(struct world *w, struct sim_node *n, const struct packet *p);
void space_stirred(struct world *w, struct sim_node *n);
void space_check_locks(struct world *w, struct sim_node *n); /* once nothing goes wrong */
bool space_was_handed(
    const struct world *w,
    struct txn_id id); /* the locks of that transaction, from one leader to the next */
void space_set_time(struct world *w, struct sim_node *n);

/* sim_client.c */
void client_event(struct world *w, uint32_t client, uint64_t generation);
void client_answer(struct world *w, uint32_t client,
                   const struct sim_txn *x); /* NULL: the gateway is gone */

/* sim_world.c: false if a setting is unknown or has a bad value. */
bool world_apply(struct profile *p, const char *text);

/* sim_fault.c */
void fault_profile(struct world *w);
void fault_event(struct world *w);
void fault_heal(struct world *w);
void fault_link_heals(struct world *w, node_id from, node_id to);
void fault_disk_has_room(struct world *w, node_id id);

/* sim_copy.c */
bool copy_fault(struct world *w, struct sim_node *n); /* false: it cannot be now */
void copy_event(struct world *w, uint64_t step);
void copy_found(struct sim_node *n); /* the first start from a copy */
void copy_drop(struct world *w);

/* sim_members.c */
void members_change(struct world *w, struct sim_node *n); /* n, a leader, changes the group */
void members_transfer(struct world *w, struct sim_node *n, node_id to); /* ... hands over */
bool members_has(struct world *w, node_id node);

/* sim_calm.c */
void calm_begin(struct world *w);
void calm_event(struct world *w, uint64_t i);          /* the i-th */
void calm_serves(struct world *w, struct sim_node *n); /* n has begun to */

/* sim_check.c */
void check_stepped(struct world *w, struct sim_node *n, const struct paxos_out *out);
/* Of the groups besides the first one only what is chosen is looked at. */
void check_other_group(struct world *w, struct sim_node *n, group_id group,
                       const struct paxos_out *out);
void check_applied(struct world *w, struct sim_node *n, slot_no slot, tstamp ts);
void check_ack(struct world *w, const struct sim_node *n, slot_no slot, tstamp ts);
void check_gone(struct world *w, const struct sim_node *n, tstamp used); /* no longer relied on */
void check_leading(struct world *w, struct sim_node *n);
void check_found(struct world *w, struct sim_node *n); /* after a start */
/* Do these nodes, by number, hold a quorum of every side of a configuration? */
bool check_quorum(const struct paxos_config *c, const bool *holds);
void check_support(struct world *w, struct sim_node *n);

/* sim_survive.c */
void check_survival(struct world *w);

/* sim_history.c */
void check_end(struct world *w);

/* sim_proofs.c */
void proofs_init(struct sim_node *n);
void proofs_judge(struct world *w);

#endif
