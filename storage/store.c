#include "storage/store.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/rpc_types.h"
#include "storage/clock_limit.h"
#include "storage/cluster/clocks.h"
#include "storage/cluster/nodes.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/engine_mem.h"
#include "storage/group/ask.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"

enum { FIRST_GROUP = 1 };

static void set_defaults(struct store_options *o)
{
    if (o->lease_ns == 0)
        o->lease_ns = 2LL * NS_PER_S;
    if (o->bound_cap_ns == 0)
        o->bound_cap_ns = STORE_BOUND_CAP_MS * (int64_t)NS_PER_MS;
    if (o->checkpoint_interval_ns == 0)
        o->checkpoint_interval_ns = 30LL * NS_PER_S;
    if (o->checkpoint_log_bytes == 0)
        o->checkpoint_log_bytes = 128u << 20;
    if (o->gc_retention_ns == 0)
        o->gc_retention_ns = 3600LL * NS_PER_S;
    if (o->lag_slots == 0)
        o->lag_slots = 1000 * 1000;
    if (o->lag_bytes == 0)
        o->lag_bytes = 512u << 20;
    if (o->snapshot_bytes_per_s == 0)
        o->snapshot_bytes_per_s = 64u << 20;
    if (o->workers == 0)
        o->workers = 1;
    if (o->keep_slots == 0)
        o->keep_slots = UPKEEP_KEEP_SLOTS;
    if (o->log_cache_bytes == 0)
        o->log_cache_bytes = PAYLOAD_BUDGET_BYTES;
}

static void make_metrics(struct store *s)
{
    struct metrics *r = s->o.metrics;
    struct store_metrics *m = &s->m;

    if (r == NULL)
        r = s->own_metrics = metrics_new();
#define COUNTER(field, name, help) m->field = metrics_counter(r, "meridian_" name, help)
    COUNTER(log_syncs, "log_syncs_total", "Log batches written and synced.");
    COUNTER(log_bytes, "log_bytes_total", "Bytes of rows written to the log.");
    COUNTER(log_copied_bytes, "log_copied_bytes_total",
            "Bytes of log entries that were still needed when their segment was retired.");
    COUNTER(log_writer_ns, "log_writer_ns_total", "Wall time of log batches, sync included.");
    COUNTER(log_writer_cpu_ns, "log_writer_cpu_ns_total", "CPU time of the log writer thread.");
    COUNTER(worker_cpu_ns, "worker_cpu_ns_total", "CPU time of the worker thread.");
    COUNTER(worker_rounds, "worker_rounds_total", "Iterations of the worker loop.");
    COUNTER(worker_drops, "worker_drops_total",
            "Message batches dropped because the receive queue was full.");
    COUNTER(messages_in, "consensus_messages_in_total", "Consensus messages received.");
    COUNTER(messages_out, "consensus_messages_out_total", "Consensus messages sent.");
    COUNTER(slots_proposed, "slots_proposed_total", "Slots proposed by this leader.");
    COUNTER(commands_proposed, "commands_proposed_total",
            "Commands in the slots proposed by this leader.");
    COUNTER(commands_done, "commands_done_total", "Commands acknowledged.");
    COUNTER(slots_applied, "slots_applied_total", "Slots applied on this node.");
    COUNTER(commands_applied, "commands_applied_total", "Commands applied on this node.");
    COUNTER(writes_applied, "writes_applied_total", "Row versions written by applied commands.");
    COUNTER(duplicates, "duplicate_commands_total",
            "Duplicate commands, whose id already had an outcome.");
    COUNTER(apply_ns, "apply_ns_total", "Wall time that the workers spent applying commands.");
    COUNTER(apply_transactions, "apply_transactions_total",
            "Engine transactions that applied commands, each for one or more tablets.");
    COUNTER(worker_parallel_tasks, "worker_parallel_tasks_total",
            "Times that an additional thread ran a shard of the groups (--workers).");
    COUNTER(worker_parallel_ns, "worker_parallel_ns_total",
            "Wall time in which the shards of the groups ran in parallel (--workers).");
    COUNTER(checkpoints, "checkpoints_total", "Completed checkpoints.");
    COUNTER(checkpoint_ns, "checkpoint_ns_total", "Wall time of checkpoints.");
    COUNTER(versions_collected, "versions_collected_total",
            "Old row versions removed by garbage collection.");
    m->clock_bound_ns = metrics_gauge(
        r, "meridian_clock_bound_ns",
        "Clock uncertainty of this node (half the interval width), or -1 if unbounded.");
    m->clock_age_ns = metrics_gauge(r, "meridian_clock_age_ns",
                                    "Time since the last report from the time source.");
    m->clock_distrusted =
        metrics_gauge(r, "meridian_clock_distrusted",
                      "1 while the clocks of other nodes contradict this node's clock.");
    m->commit_wait_ns = metrics_hist(r, "meridian_commit_wait_ns",
                                     "Commit wait: time from when a command was chosen until its "
                                     "timestamp had passed on a majority of clocks.");
    COUNTER(clock_contradictions, "clock_contradictions_total",
            "Messages whose sender's clock was ahead of this node's uncertainty interval.");
    COUNTER(snapshots_sent, "snapshots_sent_total",
            "Replica snapshots sent to and installed by other nodes.");
    COUNTER(snapshots_installed, "snapshots_installed_total",
            "Replica snapshots installed on this node.");
    COUNTER(strangers, "strangers_total",
            "Message batches rejected because they came from a foreign store or another cluster.");
    COUNTER(snapshot_bytes, "snapshot_bytes_total", "Bytes of replica snapshots sent.");
#undef COUNTER
    m->queue_length =
        metrics_gauge(r, "meridian_group_queue_length", "Commands waiting for a log slot.");
    m->groups_resting =
        metrics_gauge(r, "meridian_groups_resting", "Quiescent (idle) Paxos groups on this node.");
    m->logs_too_long = metrics_gauge(r, "meridian_logs_too_long",
                                     "Paxos groups whose log on this node exceeds its size limit "
                                     "because a witness is voting for an absent voter.");
    m->log_segment_bytes =
        metrics_gauge(r, "meridian_log_segment_bytes", "Size of the log's segment files.");
    m->read_only = metrics_gauge(r, "meridian_read_only", "1 while the disk is full.");
    m->log_sync_ns = metrics_hist(r, "meridian_log_sync_ns", "Wall time of one log batch.");
}

static enum status open_engine(struct store *s, struct err *err)
{
    const struct store_options *o = &s->o;
    struct engine_options eo = {.dir = o->dir,
                                .cache_bytes = o->cache_bytes,
                                .reserve_bytes = o->reserve_bytes,
                                .fault_nosync = o->fault_nosync,
                                .store_keys = o->store_keys,
                                .node = o->node,
                                .log = o->log,
                                .faults = o->faults};

    if (o->overlay != NULL) {
        s->engine = o->overlay;
        return ST_OK;
    }
    if (o->memdisk != NULL) {
        s->engine = engine_mem_open(o->memdisk, o->faults);
        return ST_OK;
    }
    return engine_wt_open(&eo, &s->engine, err);
}

/* Whom the first group was made with says which cluster this is; a store that joins hears it from others. */
static enum status name_cluster(struct store *s, const struct store_options *opts, struct err *err)
{
    node_id founders[PAXOS_VOTERS_MAX];
    size_t n;
    enum status st;

    TRY(plog_voters(s->engine, FIRST_GROUP,
                    &(struct plog_origin){.voters = opts->voters, .n_voters = opts->n_voters},
                    founders, &n, err));
    identity_found(s->identities, founders, n);
out:
    return st;
}

void store_place_group(struct store *s, struct group *g)
{
    bool holds = !tablet_range(g->tablet)->none;

    if (holds && !g->place.placed)
        registry_place(s->groups, g);
    else if (!holds)
        registry_displace(s->groups, g);
}

enum status store_make_group(struct store *s, group_id number, const struct group_first *first,
                             struct err *err)
{
    struct group *g;
    enum status st;

    TRY(group_open(s, s->worker, number, first, &g, err));
    upkeep_take(s->upkeep, g);
    if (s->born != NULL)
        s->born(s->born_arg, g);
    awake_set_add(&s->awake, g);
    registry_add(s->groups, g);
    store_place_group(s, g);
    worker_take(g);
out:
    return st;
}

/* Unless its replica here is over: then what the log still says of it goes. */
static enum status open_group(struct store *s, group_id number, const struct group_first *first,
                              struct err *err)
{
    bool over;
    enum status st;

    TRY(tablet_is_over(s->engine, number, &over, err));
    st = over ? plog_forget(s->log, number, err) : store_make_group(s, number, first, err);
out:
    return st;
}

/* Whom a database is founded with, and in how many tablets. */
static enum status make_first_groups(struct store *s, const struct store_options *opts,
                                     struct err *err)
{
    struct group_first first = {.voters = opts->voters, .n_voters = opts->n_voters};
    enum status st = ST_OK;

    for (size_t i = 0; i <= opts->n_cuts && opts->n_cuts > 0; i++) {
        bool last = i == opts->n_cuts;
        struct tablet_range range = {.start = i == 0 ? bytes_of(NULL, 0) : opts->cuts[i - 1],
                                     .end = last ? bytes_of(NULL, 0) : opts->cuts[i],
                                     .generation = 1,
                                     .right = last ? 0 : FIRST_GROUP + i + 1};

        first.range = &range;
        TRY(open_group(s, FIRST_GROUP + i, &first, err));
    }
    first.range = NULL;
    for (group_id i = opts->n_cuts > 0 ? 1 : 0; i <= opts->idle_groups; i++)
        TRY(store_make_group(s, FIRST_GROUP + opts->n_cuts + i, &first, err));
out:
    return st;
}

slot_no store_had_child(const struct store *s, group_id group)
{
    slot_no last = 0;

    for (size_t i = 0; i < s->n_births; i++)
        if (s->births[i].parent == group && s->births[i].slot > last)
            last = s->births[i].slot;
    return last;
}

static enum status load_births(struct store *s, struct err *err)
{
    struct birth b = {0};
    enum status st;

    while ((st = plog_next_group(s->engine, b.child, &b.child, err)) == ST_OK) {
        TRY(plog_born(s->engine, b.child, &b.parent, &b.slot, err));
        s->births = xrealloc(s->births, (s->n_births + 1) * sizeof *s->births);
        s->births[s->n_births++] = b;
    }
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    return st;
}

/*
 * LOG may know a group that DATA does not: the crash came after its first promise, and before a checkpoint that holds it. It is born again, by its
 * parent's log, before anybody hears this store: an empty tablet that has promised would vote on what it forgot.
 */
static enum status bear_again(struct store *s, const struct birth *b, struct err *err)
{
    struct group *parent = registry_find(s->groups, b->parent);
    slot_no before;
    enum status st;
    bool more;

    if (parent == NULL)
        return ST_NOTFOUND; /* not yet: it is to be born itself */
    group_tick(parent, true);
    do {
        before = tablet_applied(parent->tablet);
        TRY(tablet_move(parent->tablet, SIZE_MAX, &more, err)); /* M16: nobody else does it yet */
        group_apply(parent);
    } while (tablet_applied(parent->tablet) > before && before < b->slot);
    if (registry_find(s->groups, b->child) != NULL)
        return ST_OK;
    st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                 "tablet %llu was split from tablet %llu in slot %llu, which log replay did not "
                 "reach: %llu of %llu slots are applied",
                 (unsigned long long)b->child, (unsigned long long)b->parent,
                 (unsigned long long)b->slot, (unsigned long long)tablet_applied(parent->tablet),
                 (unsigned long long)parent->view.apply);
out:
    return st;
}

static enum status bear_all_again(struct store *s, struct err *err)
{
    size_t left, last = SIZE_MAX;
    enum status st = ST_OK;
    bool over;

    do {
        left = 0;
        for (size_t i = 0; i < s->n_births; i++) {
            if (registry_find(s->groups, s->births[i].child) != NULL)
                continue;
            TRY(tablet_is_over(s->engine, s->births[i].child, &over, err));
            if (over)
                continue;
            st = bear_again(s, &s->births[i], err);
            left += st == ST_NOTFOUND;
            if (st != ST_NOTFOUND)
                TRY(st);
        }
        if (left == last)
            return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                           "%zu tablets were split from tablets that are missing from this store",
                           left);
        last = left;
    } while (left > 0);
    st = ST_OK;
out:
    return st;
}

static enum status open_groups(struct store *s, const struct store_options *opts, struct err *err)
{
    const struct group_first known = {0};
    enum status st;
    bool there;

    TRY(load_births(s, err));
    TRY(make_first_groups(s, opts, err));
    for (size_t i = 0; i < s->n_births; i++) {
        const struct birth *b = &s->births[i];

        TRY(tablet_exists(s->engine, b->child, &there, err));
        if (registry_find(s->groups, b->child) == NULL && (there || b->parent == 0))
            TRY(open_group(s, b->child, &known, err));
    }
    TRY(bear_all_again(s, err));
out:
    return st;
}

/* Said by the store that was refused, at once and at every later start. */
static enum status copied(const struct store *s, node_id by, enum status st, struct err *err)
{
    (void)err_set(err, st, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "node %u rejects this store: it is a stale or duplicate copy of the store of "
                  "node %u and lacks state that the node acknowledged",
                  by, s->identity.node);
    return err_hint(err,
                    "Start an empty store under a new node id with --join, then run: meridian node "
                    "replace %u NEW",
                    s->identity.node);
}

/* A store that has refused itself: see survivor_bar. */
static enum status exported(const struct store *s, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the store of node %u was retired by \"meridian recover export\" and cannot run "
                  "again",
                  s->identity.node);
    return err_hint(err, "Start a new cluster on empty directories, under another --cluster name, "
                         "and run RESTORE CLUSTER there.");
}

static enum status check_refused(struct store *s, struct err *err)
{
    node_id by;
    enum status st = plog_refused(s->engine, &by, err);

    if (st != ST_OK || by == 0 || s->o.overlay != NULL)
        return st;
    return by == s->identity.node ? exported(s, err) : copied(s, by, ST_REJECT, err);
}

/* Writes nothing unless this binary can run the store and the store is this node's. */
static enum status identify(struct store *s, bool *out_fresh, struct err *err)
{
    struct store_version_options opts = {.engine = s->engine,
                                         .log = s->o.log,
                                         .bootstrap = s->o.bootstrap_version,
                                         .compression = s->o.compression};
    enum status st;

    TRY(store_version_open(&opts, &s->version, err));
    /* Synced: with it, everything else that recovery found in the log is durable as well. */
    TRY(plog_identify(s->engine, s->o.cluster, s->o.node, &s->identity, out_fresh, err));
    TRY(store_version_start(s->version, s->identity.incarnation, *out_fresh, err));
out:
    return st;
}

enum status store_open(const struct store_options *opts, struct store **out, struct err *err)
{
    struct store *s = xcalloc(1, sizeof *s);
    enum status st;
    bool fresh, no_leases;

    ASSERT(opts->n_peers <= SUPPORT_PEERS_MAX);
    s->o = *opts;
    if (s->o.n_peers == 0) {
        s->o.peers = opts->voters;
        s->o.n_peers = opts->n_voters;
    }
    s->spaces_checkpoints =
        s->o.checkpoint_interval_ns == 0 && s->o.checkpoint_log_bytes == 0 && s->o.hand == NULL;
    set_defaults(&s->o);
    s->payloads.bytes = s->o.log_cache_bytes;
    make_metrics(s);
    s->groups = registry_new();
    TRY(open_engine(s, err));
    TRY(identify(s, &fresh, err));
    TRY(check_refused(s, err));
    TRY(seglog_open(&(struct seglog_options){s->engine, s->o.log, s->o.log_segment_bytes}, &s->log,
                    err));
    TRY(identity_open(s->engine, &s->identity, &s->identities, err));
    TRY(name_cluster(s, opts, err));
    if (MUTATED(incarnation_reused))
        s->identity.incarnation = 1;
    if (opts->addr != NULL) {
        (void)snprintf(s->addr, sizeof s->addr, "%s", opts->addr); /* rpc checks it */
        s->o.addr = s->addr;
    }
    TRY(nodes_open(s, &s->nodes, err));
    no_leases = fresh || (opts->stopped_alone && nodes_list(s->nodes, (node_id[2]){0}, 2) == 1);
    s->worker = worker_new(s, s->o.peers, s->o.n_peers, no_leases);
    s->waker = worker_waker(s->worker);
    s->quiet_until_mono = no_leases ? 0 : store_mono(s) + s->o.lease_ns + s->o.bound_cap_ns;
    nodes_greet(s->nodes);
    s->logwriter = logwriter_new(s, worker_waker(s->worker));
    s->upkeep = upkeep_new(s);
    TRY(open_groups(s, opts, err));
    store_look_at_disk(s);
    s->snapshots = snapshots_new(s);
    s->o.cluster = s->identity.cluster;
    s->o.voters = s->o.peers = NULL;
    s->o.locality = NULL;
    s->o.cuts = NULL;
    s->o.dir = NULL;
    s->o.store_keys = NULL;
    log_event(s->o.log, LOG_INFO, "store.open", "cluster=%s node=%u incarnation=%llu new=%d",
              s->identity.cluster, s->identity.node, (unsigned long long)s->identity.incarnation,
              fresh);
    *out = s;
    s = NULL;
out:
    store_close(s);
    return st;
}

uint64_t store_incarnation(struct store *s)
{
    return s->identity.incarnation;
}

int64_t store_quiet_until(const struct store *s)
{
    return s->quiet_until_mono;
}

void store_wire(struct store *s, struct rpc *rpc)
{
    s->rpc = rpc;
    nodes_wire(s->nodes);
    rpc_register(rpc, STORE_RPC_LO, STORE_RPC_SNAPSHOT - 1, worker_deliver, s->worker);
    rpc_register(rpc, STORE_RPC_SNAPSHOT, STORE_RPC_ASK - 1, snapshots_deliver, s->snapshots);
    rpc_register(rpc, STORE_RPC_ASK, STORE_RPC_HI, ask_serve, s);
}

void store_start(struct store *s)
{
    ASSERT(s->phase == STORE_OPENED);
    s->phase = STORE_RUNNING;
    nodes_note_own(s->nodes);
    for (struct group *g = NULL; s->o.campaign_at_start && (g = store_next_group(s, g)) != NULL;)
        group_step(g, &(struct paxos_in){.kind = PAXOS_IN_CAMPAIGN});
    logwriter_start(s->logwriter);
    worker_start(s->worker);
    upkeep_start(s->upkeep);
    snapshots_start(s->snapshots);
}

void store_stop(struct store *s)
{
    if (s->phase != STORE_RUNNING)
        return;
    s->phase = STORE_STOPPED;
    snapshots_stop(s->snapshots);
    upkeep_stop(s->upkeep);
    worker_stop(s->worker);
    logwriter_stop(s->logwriter);
}

void store_halt(struct store *s)
{
    if (s->phase != STORE_RUNNING)
        return;
    s->phase = STORE_STOPPED;
    logwriter_halt(s->logwriter);
    worker_halt(s->worker);
    snapshots_stop(s->snapshots);
    upkeep_stop(s->upkeep);
}

void store_close(struct store *s)
{
    if (s == NULL)
        return;
    ASSERT(s->phase != STORE_RUNNING);
    snapshots_free(s->snapshots);
    registry_free(s->groups);
    awake_set_fini(&s->awake);
    payload_budget_fini(&s->payloads);
    upkeep_free(s->upkeep);
    logwriter_free(s->logwriter);
    worker_free(s->worker);
    identity_close(s->identities);
    nodes_close(s->nodes);
    seglog_close(s->log);
    store_version_close(s->version);
    if (s->engine != NULL)
        engine_close(s->engine);
    metrics_free(s->own_metrics);
    free(s->births);
    free(s);
}

struct group *store_group(struct store *s, group_id group)
{
    return registry_find(s->groups, group);
}

struct group *store_group_at(struct store *s, struct bytes key)
{
    return registry_at(s->groups, key);
}

struct group *store_group_below(struct store *s, struct bytes key)
{
    return registry_below(s->groups, key);
}

void store_on_birth(struct store *s, void (*born)(void *arg, struct group *g), void *arg)
{
    ASSERT(s->phase == STORE_OPENED);
    s->born = born;
    s->born_arg = arg;
    for (struct group *g = NULL; (g = registry_next(s->groups, g)) != NULL;)
        born(arg, g);
}

struct group *store_next_group(struct store *s, const struct group *g)
{
    return registry_next(s->groups, g);
}

struct engine *store_engine(struct store *s)
{
    return s->engine;
}

struct seglog *store_log(struct store *s)
{
    return s->log;
}

struct store_version *store_version_of(struct store *s)
{
    return s->version;
}

const struct cluster_version *store_cluster_version(struct store *s)
{
    return store_version_current(s->version);
}

size_t store_clocks(struct store *s, struct store_clock *out, size_t max)
{
    return clocks_describe(worker_clocks(s->worker), out, max);
}

size_t store_nodes(struct store *s, struct store_node *out, size_t max)
{
    size_t n = nodes_describe(s->nodes, out, max);

    for (size_t i = 0; i < n; i++)
        out[i].refused = identity_was_refused(s->identities, out[i].node);
    return n;
}

const char *store_last_locality(const struct store *s)
{
    return nodes_last_locality(s->nodes);
}

size_t store_node_ids(struct store *s, node_id out[static STORE_NODES_MAX])
{
    return nodes_list(s->nodes, out, STORE_NODES_MAX);
}

enum store_knows store_knows(struct store *s, node_id node)
{
    return nodes_knows(s->nodes, node);
}

void store_remove_node(struct store *s, node_id node)
{
    nodes_remove(s->nodes, node);
}

void store_refused(struct store *s, node_id by, enum rpc_refusal why)
{
    struct err err;

    if (why == RPC_REFUSED_PARTED) {
        log_event(s->o.log, LOG_WARN, "store.parted", "node=%u by=%u", s->o.node, by);
        nodes_remove(s->nodes, s->o.node);
    } else if (why == RPC_REFUSED_STRANGER) {
        (void)err_set(&err, ST_FATAL, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "node %u knows another store as node %u; node ids cannot be reused: join "
                      "with a new node id and remove the old node",
                      by, s->o.node); /* said by store_fatal */
        store_fatal(s, &err);
    } else if (why == RPC_REFUSED_FORKED) {
        atomic_store(&s->forked_by, by); /* the worker has time to write */
        waker_call(worker_waker(s->worker));
    }
}

void store_end_fork(struct store *s)
{
    node_id by = atomic_load(&s->forked_by);
    struct err err;

    if (store_failed(s))
        return;
    if (plog_note_refused(s->engine, by, &err) != ST_OK)
        log_err(s->o.log, LOG_WARN, "store.refusal_unwritten", &err); /* it is refused again */
    (void)copied(s, by, ST_FATAL, &err);                              /* said by store_fatal */
    store_fatal(s, &err);
}

/* U7: a store that has never had a peer does not insist on its cluster's id. It may be the wiped
 * store of a cluster's only initial member, which must be stopped and not serve an empty database. */
static struct cluster_id id_for_peers(const struct store *s)
{
    return identity_knows_a_peer(s->identities) ? store_version_state(s->version).id
                                                : (struct cluster_id){0};
}

static void own_identity(void *store, struct rpc_identity *out)
{
    const struct store *s = store;
    struct version_state state = store_version_state(s->version);

    *out = (struct rpc_identity){
        .store = identity_own_tag(s->identities),
        .cluster = identity_cluster(s->identities),
        .starts = *identity_own_starts(s->identities),
        .versions = {.bootstrap = state.bootstrap, .cluster_id = id_for_peers(s)}};
}

void store_rouse(struct store *s)
{
    if (s->o.hand == NULL) /* by hand the worker has its turn when somebody gives it */
        waker_call(worker_waker(s->worker));
}

/* Only remembers what the worker has: that follows with the first bundle. */
static enum rpc_refusal judge(void *store, node_id node, const struct rpc_identity *is)
{
    struct store *s = store;
    struct cluster_id own = id_for_peers(s);
    const struct cluster_id *its = &is->versions.cluster_id;

    if (cluster_id_is_known(&own) && cluster_id_is_known(its) && !cluster_id_equal(&own, its))
        return RPC_REFUSED_CLUSTER;
    if (!identity_may_be(s->identities, IDENTITY_CLUSTER, is->cluster))
        return RPC_REFUSED_CLUSTER;
    if (!identity_may_be(s->identities, node, is->store))
        return RPC_REFUSED_STRANGER;
    if (is->starts.count == 0 || identity_judge(s->identities, node, &is->starts) != LINEAGE_FORKED)
        return RPC_NOT_REFUSED;
    identity_note_refused(s->identities, node);
    return RPC_REFUSED_FORKED;
}

static void on_refused(void *store, node_id by, enum rpc_refusal why)
{
    store_refused(store, by, why);
}

static void on_admitted(void *store, const struct rpc_identity *is)
{
    const struct store *s = store;

    store_version_note_peer(s->version, &is->versions);
}

struct rpc_admission store_admission(struct store *s)
{
    return (struct rpc_admission){.own = own_identity,
                                  .judge = judge,
                                  .refused = on_refused,
                                  .arg = s,
                                  .admitted = on_admitted,
                                  .version = store_cluster_version(s)};
}

bool store_read_only(struct store *s)
{
    return atomic_load_explicit(&s->full, memory_order_relaxed) != 0;
}

enum status store_checkpoint(struct store *s, struct err *err)
{
    return upkeep_checkpoint(s->upkeep, err);
}

bool store_has_catalog(struct store *s)
{
    struct tablet *t = store_group(s, 1)->tablet;

    return tablet_usable(t) && !tablet_is_witness(t) && tablet_applied(t) > 0;
}

void store_tell_histories(struct store *s, const struct keep_range *rows, size_t n, tstamp ts)
{
    upkeep_tell_histories(s->upkeep, rows, n, ts);
}

/* For the threads of the store. */

void store_look_at_disk(struct store *s)
{
    enum disk_room room = engine_room(s->engine);
    bool was_read_only = store_read_only(s);
    struct err err;

    if (room == DISK_ROOM) {
        store_set_full(s, STORE_FULL_SOON, NULL);
        return;
    }
    (void)err_set(&err, ST_REJECT, SQLSTATE_DISK_FULL,
                  room == DISK_LOW ? "node %u is low on disk space"
                                   : "the disk of node %u is full, and its reserve is in use",
                  s->o.node); /* said by store_set_full */
    store_set_full(s, STORE_FULL_SOON, &err);
    for (struct group *g = NULL; !was_read_only && (g = registry_next(s->groups, g)) != NULL;)
        if (group_term(g) != 0)
            worker_call(s->worker, g); /* it may rest: it should hand over */
}

int64_t store_log_busy_ns(const struct store *s)
{
    int64_t since = logwriter_busy_since(s->logwriter);

    return since == 0 ? 0 : store_mono(s) - since;
}

int64_t store_log_last_sync_ns(const struct store *s)
{
    return logwriter_last_sync_ns(s->logwriter);
}

void store_probe_log(struct store *s)
{
    struct log_batch batch = {0};

    plog_add_mark(&batch.rows, 0);
    logwriter_put(s->logwriter, &batch);
    log_batch_fini(&batch);
}

/* Whoever reads meanwhile may miss one for a moment. */
void store_set_slow(struct store *s, const node_id *nodes, size_t n)
{
    ASSERT(n <= STORE_NODES_MAX);
    for (size_t i = 0; i < n; i++)
        atomic_store_explicit(&s->slow[i], nodes[i], memory_order_relaxed);
    atomic_store_explicit(&s->slow[n], 0, memory_order_relaxed);
    if (!store_is_slow(s, s->o.node))
        return;
    for (struct group *g = NULL; (g = registry_next(s->groups, g)) != NULL;)
        if (group_term(g) != 0)
            worker_call(s->worker, g); /* it may rest: it should hand over */
}

bool store_is_slow(const struct store *s, node_id node)
{
    node_id at;

    for (size_t i = 0;
         i < STORE_NODES_MAX && (at = atomic_load_explicit(&s->slow[i], memory_order_relaxed)) != 0;
         i++)
        if (at == node)
            return true;
    return false;
}
