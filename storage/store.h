/*
 * store.h - everything durable of one node: the engine, the consensus log, the groups and their threads.
 *
 * Hides the worker (steps Paxos, support and apply of its groups), the one log writer (drains the
 * appends of all groups into one engine transaction and one sync), checkpoints and log truncation,
 * and recovery. The store's uuid is minted when it is made; a directory of another cluster or node is refused.
 *
 * Threads: store_open/start/stop/close from the thread that wires the node. on_fatal may run on any
 * thread and must end the process or the node; it is never called twice.
 */
#ifndef MRD_STORAGE_STORE_H
#define MRD_STORAGE_STORE_H

#include "base/fault.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/rpc.h"
#include "storage/engine/engine.h"
#include "storage/engine/page_codec.h"
#include "storage/group/group.h"
#include "timesvc/tt.h"
#include "timesvc/tt_suspect.h"

struct store;
struct store_hand;

enum { STORE_WORKERS_MAX = 16 };

struct store_options {
    const char *dir;         /* data directory; NULL with memdisk */
    struct memdisk *memdisk; /* tests: the memory engine instead of WiredTiger */
    struct engine *overlay;  /* survivor.h: taken in place of either, even if the store is barred */
    const char *cluster;
    node_id node;
    /* Of the one group, if it is new here; afterwards the log says. None: this node joins a cluster that is there, and
     * has no part until it is made a member. */
    const node_id *voters;
    size_t n_voters;
    const node_id
        *peers; /* nodes that this one may meet, besides those that it hears of; none: the voters */
    size_t n_peers;
    const char
        *addr; /* where others reach this node, to be told to all; copied; NULL: nobody is told */
    /* Likewise: where it stands, in words of the floors above, at most STORE_LOCALITY_MAX; NULL: it does not say. */
    const char *locality;
    /* The cluster version at which a new cluster starts. 0: the store takes no part in upgrades; it
     * runs at the latest version and does not record that (tests). */
    uint32_t bootstrap_version;
    int64_t lease_ns;     /* 0: 2 s */
    int64_t bound_cap_ns; /* 0: 500 ms; an interval wider than twice this counts as void */
    int64_t checkpoint_interval_ns;   /* 0: 30 s */
    uint64_t checkpoint_log_bytes;    /* 0: 128 MiB of log since the last one */
    uint64_t cache_bytes;             /* engine cache; 0: 64 MiB */
    uint64_t reserve_bytes;           /* of the disk, for a restart (engine.h); 0: none */
    enum page_codec compression;      /* of data pages, where the cluster version allows it */
    const struct keyring *store_keys; /* as in struct engine_options */
    int64_t gc_retention_ns;          /* history that stays readable; 0: 1 h */
    uint32_t workers;    /* threads that run the groups, up to STORE_WORKERS_MAX; 0: 1 */
    uint64_t keep_slots; /* of the log's end, never dropped; 0: 1,024 */
    /* A voter that is absent keeps the others' logs from being cut up to here; beyond, it gets a snapshot. */
    uint64_t lag_slots;            /* 0: 1,000,000 */
    uint64_t lag_bytes;            /* 0: 512 MiB */
    uint64_t snapshot_bytes_per_s; /* pace of the snapshots that leave; 0: 64 MiB */
    bool fault_nosync;             /* test builds: never sync */
    uint64_t log_cache_bytes;      /* payloads that all groups keep in memory; 0: 32 MiB */
    uint64_t log_segment_bytes;    /* of a full segment of the log; 0: 16 MiB */
    /* A new database begins as one tablet, or, cut at these keys, as several: groups 1, 2 ... A store that is opened again before its
     * first checkpoint needs to be told again. */
    const struct bytes *cuts;
    size_t n_cuts;
    /* So many groups besides these, without a range: to measure what they cost. */
    uint32_t idle_groups;
    /* The last run stopped cleanly and had no peers, so no lease of it is left to wait for. It is
     * ignored if the store knows another node. */
    bool stopped_alone;
    bool campaign_at_start;        /* without an election timeout: for a node that has no peers */
    const struct store_hand *hand; /* the simulator: no threads, see store_step.h; NULL */
    struct tt *tt;                 /* borrowed, as all below */
    struct logger *log;
    struct metrics *metrics;
    struct faults *faults;
    void (*on_fatal)(void *arg, const struct err *err);
    void *on_fatal_arg;
    /* Runs once, on the worker, when the store has durably learned that its node has left the
     * cluster. It must make the node stop. If it is NULL, the store fails through on_fatal. */
    void (*on_decommissioned)(void);
};

/* Opens or makes the store and recovers it. Nothing runs yet. */
enum status store_open(const struct store_options *opts, struct store **out,
                       struct err *err) MRD_CHECKED;
uint64_t store_incarnation(struct store *s); /* number of this start, durable: rpc_open wants it */
void store_wire(struct store *s, struct rpc *rpc); /* borrows rpc; registers the message types */
void store_start(struct store *s); /* threads run; after rpc is wired, before rpc_start */
/* A store that was here before promises nothing for a while after it has started, and gives up no lease: until then, on the monotonic clock, a leader
 * that hands over leaves its groups without one. */
int64_t store_quiet_until(const struct store *s);
/* Clean stop: gives up leases, stops threads. */
void store_stop(struct store *s);
/* As a crash would: the threads end where they stand, nothing is given back. For tests; then store_close. */
void store_halt(struct store *s);
void store_close(struct store *s);

struct group *store_group(struct store *s,
                          group_id group); /* NULL if unknown; group 1 exists always */
/* The group whose tablet here holds the key, or the keys just below it (an empty one is above all); NULL: none. Any thread; the next
 * moment it may be another one's. */
struct group *store_group_at(struct store *s, struct bytes key);
struct group *store_group_below(struct store *s, struct bytes key);
/* Who is told of each group that is made here, on the worker's thread, before anybody else knows it; also of those that there are, at
 * once. Before store_start. */
void store_on_birth(struct store *s, void (*born)(void *arg, struct group *g), void *arg);
/* The one behind g, or the first if g is NULL; NULL: there are no more. */
struct group *store_next_group(struct store *s, const struct group *g);
struct engine *store_engine(struct store *s);
/* The nodes of the cluster as this one knows them, itself included. Any thread. */
enum { STORE_NODES_MAX = CLUSTER_SIZE_MAX, STORE_LOCALITY_MAX = 255 /* bytes */ };
struct store_node {
    node_id node;
    char addr[RPC_ADDR_MAX + 1]; /* as it said itself; empty: it has not; likewise the next */
    char locality[STORE_LOCALITY_MAX + 1];
    bool
        refused; /* its store came back from a copy: an empty one must take its place, under a new number */
};
size_t store_nodes(struct store *s, struct store_node *out, size_t max);
/* Where the last start that ran with a locality stood; empty: none has. Good until store_close. */
const char *store_last_locality(const struct store *s);
/* Their numbers alone, in the same order. */
size_t store_node_ids(struct store *s, node_id out[static STORE_NODES_MAX]);
enum store_knows { STORE_KNOWS_NOT, STORE_KNOWS_IT, STORE_KNOWS_LEFT /* its number is spent */ };
enum store_knows store_knows(struct store *s, node_id node);
/* The node leaves the cluster for good: all are told, nobody talks to it any more, and it stops. Returns at once. No group
 * may have it as a member any more: whoever calls has seen to that. */
void store_remove_node(struct store *s, node_id node);
/* After commands that were `quiet`. */
void store_rouse(struct store *s);

/* For rpc_options: who this node is, and which ones it knows. It stops when others say that it has left the cluster while it was
 * away, or that its number is another store's. */
struct rpc_admission store_admission(struct store *s);

/* What the nodes say of their clocks, this one first; the others' as they told it last. Any thread. */
struct store_clock {
    node_id node;
    int64_t heard_ns; /* how long ago it told; 0 this node; -1 never: then the rest says nothing */
    bool silent;      /* it should have told again by now */
    struct tt_clock_report report;
};
size_t store_clocks(struct store *s, struct store_clock *out, size_t max);
/* How long the log has been writing the batch that it is at; 0: it waits. Any thread. */
int64_t store_log_busy_ns(const struct store *s);
/* Returns the duration of the log's last sync, or 0 before the first. Any thread. */
int64_t store_log_last_sync_ns(const struct store *s);
/* Has the log write and sync something small, so that the time of a sync is measured. Does not wait. Any thread. */
void store_probe_log(struct store *s);
/* Nodes that are many times slower than the others, as the floor above finds them, in place of those it said last. They hand over to voters that are not, and are
 * given nothing, preferred or not; one that is asked for by name leads for a moment. One thread at a time. */
void store_set_slow(struct store *s, const node_id *nodes, size_t n);
bool store_is_slow(const struct store *s, node_id node); /* any thread */
bool store_read_only(
    struct store *s); /* the disk is full, or nearly: writes are refused with 53100 */
enum status store_checkpoint(struct store *s, struct err *err) MRD_CHECKED; /* now; blocks */

/* It has rows of the catalog's tablet; old ones, if that has left this node. */
bool store_has_catalog(struct store *s);
/* For a store that has none, or old ones: the rows of mvcc_keep.h, as they were at ts. Old versions go as far as these allowed then, and no further until it is
 * told again. ts 0: its own rows count from now on. Any thread. */
struct keep_range;
void store_tell_histories(struct store *s, const struct keep_range *rows, size_t n, tstamp ts);

#endif
