/* Three nodes from the store up to SQL, on the memory engine and network, and their faults. */
#include <fcntl.h>
#include <pthread.h>

#include "base/rpc.h"
#include "placement/splits.h"
#include "sql/database/database.h"
#include "sql/exec/exec_partial.h"
#include "sql/exec/exec_push.h"
#include "sql/services/locks/advisory.h"
#include "storage/engine/engine_mem.h"
#include "storage/group/members.h"
#include "storage/protected_history.h"
#include "storage/store.h"
#include "tests/harness/steady.h"
#include "tests/sqlsim/world.h"
#include "tools/meridiand/pgwire/delegations.h"
#include "tools/meridiand/pgwire/frontend.h"
#include "txn/jobs/jobs.h"

enum { LEASE_MS = 600, OP_TIMEOUT_MS = 3000, HISTORY_ROUND_MS = 500, END_POLL_MS = 50 };

static void must(enum status st, const struct err *err)
{
    if (st != ST_OK)
        world_fail("a node does not start: %s", err->msg);
}

static void on_fatal(void *node, const struct err *err)
{
    world_fail("node %u has stopped: %s", ((struct node *)node)->id, err->msg);
}

static bool read_clock(void *node, int64_t *out_earliest, int64_t *out_latest)
{
    struct tt_interval now = tt_now(((struct node *)node)->tt);

    *out_earliest = now.earliest;
    *out_latest = now.latest;
    return !tt_is_void(now);
}

/* Background threads. */

/* Returns false once the node is ending. */
static bool rest(const struct node *n, int64_t pause_ns)
{
    int64_t until = mono_now() + pause_ns, now;

    while (!n->ending && (now = mono_now()) < until)
        mono_sleep_until(until - now < MS(END_POLL_MS) ? until : now + MS(END_POLL_MS));
    return !n->ending;
}

static void *run_jobs(void *node)
{
    jobs_run(((struct node *)node)->jobs);
    return NULL;
}

static void *run_watches(void *node)
{
    struct node *n = node;

    while (rest(n, sql_database_watch_round(n->db)))
        failed_reads_plan(n->world, 20, SQLSTATE_CANNOT_CONNECT_NOW);
    return NULL;
}

static void *run_locks(void *node)
{
    struct node *n = node;

    while (rest(n, sql_database_lock_round(n->db)))
        continue;
    return NULL;
}

static void *run_splits(void *node)
{
    struct node *n = node;

    do
        (void)splits_thaw_round(n->splits);
    while (rest(n, splits_round(n->splits)));
    return NULL;
}

static void *run_history(void *node)
{
    struct node *n = node;

    do {
        const struct txn_patience how = {mono_now() + MS(OP_TIMEOUT_MS), &n->ending};
        struct err ignored;

        if (txn_learn_histories(n->space, &how, &ignored) == ST_OK)
            txn_advance_idle_tablets(n->space, &how);
    } while (rest(n, MS(HISTORY_ROUND_MS)));
    return NULL;
}

/* The life of a node. */

static void open_store(struct node *n)
{
    static const node_id voters[NODES] = {1, 2, 3};
    bool short_logs = n->world->profile.short_logs;
    const struct store_options o = {.memdisk = n->disk,
                                    .cluster = "sim",
                                    .node = n->id,
                                    .voters = voters,
                                    .n_voters = NODES,
                                    .lease_ns = MS(LEASE_MS),
                                    .checkpoint_interval_ns = short_logs ? MS(700) : 0,
                                    .keep_slots = short_logs ? 4 : 0,
                                    .lag_slots = short_logs ? 8 : 0,
                                    .tt = n->tt,
                                    .log = n->log,
                                    .metrics = n->metrics,
                                    .on_fatal = on_fatal,
                                    .on_fatal_arg = n};
    struct err err;

    must(store_open(&o, &n->store, &err), &err);
    store_protect_history(n->store, 0);
}

static void open_rpc(struct node *n)
{
    static const struct rpc_peer_addr peers[NODES] = {{1, "memory"}, {2, "memory"}, {3, "memory"}};
    const struct rpc_options o = {.cluster = "sim",
                                  .node = n->id,
                                  .incarnation = store_incarnation(n->store),
                                  .listen_addr = "memory",
                                  .peers = peers,
                                  .n_peers = NODES,
                                  .hub = n->world->hub,
                                  .log = n->log,
                                  .now = read_clock,
                                  .now_arg = n};
    struct err err;

    must(rpc_open(&o, &n->rpc, &err), &err);
    store_wire(n->store, n->rpc);
}

static void open_sql(struct node *n)
{
    const struct txn_space_options space = {.node = n->id,
                                            .store = n->store,
                                            .rpc = n->rpc,
                                            .tt = n->tt,
                                            .log = n->log,
                                            .metrics = n->metrics,
                                            .op_timeout_ns = MS(OP_TIMEOUT_MS),
                                            .lease_ns = MS(LEASE_MS),
                                            .filters = push_filters(),
                                            .reducers = partial_reducers()};
    struct sql_database_options sql = {.log = n->log, .metrics = n->metrics};
    struct err err;

    must(txn_space_open(&space, &n->space, &err), &err);
    n->jobs = jobs_new(&(struct jobs_options){.space = n->space,
                                              .tt = n->tt,
                                              .log = n->log,
                                              .node = n->id,
                                              .incarnation = store_incarnation(n->store)});
    n->splits = splits_new(
        &(struct splits_options){.space = n->space, .log = n->log, .metrics = n->metrics});
    sql.space = n->space;
    sql.jobs = n->jobs;
    must(sql_database_open(&sql, &n->db, &err), &err);
}

static void start_node(struct node *n)
{
    static void *(*const threads[])(void *) = {run_jobs, run_watches, run_locks, run_splits,
                                               run_history};

    world_trace(n->world, "node %u starts", n->id);
    fibers_join_group(n->id);
    n->ending = false;
    n->metrics = metrics_new();
    open_store(n);
    open_rpc(n);
    open_sql(n);
    if (n->world->profile.has_frontends)
        frontends_start(n);
    store_start(n->store);
    rpc_start(n->rpc);
    for (size_t i = 0; i < sizeof threads / sizeof *threads; i++)
        if (pthread_create(ARRAY_PUSH(&n->threads), NULL, threads[i], n) != 0)
            abort();
    fibers_join_group(0);
    n->up = true;
}

/* The node's threads still run to their end, but nothing reaches its disk or its peers. */
static void kill_node(struct node *n)
{
    world_trace(n->world, "node %u is killed", n->id);
    n->world->counts.kills++;
    n->n_kills++;
    n->up = false;
    rpc_set_fault(n->rpc, 0, &(struct rpc_fault){.cut = true});
    store_halt(n->store);
    memdisk_crash(n->disk);
    n->ending = true;
    txn_space_stop(n->space);
    splits_stop(n->splits);
    sql_database_stop_watches(n->db);
    jobs_stop(n->jobs);
    while (n->connections.n > 0) /* each notices, or is refused by the space */
        mono_sleep_until(mono_now() + MS(5));
    frontends_count(n);
    frontend_close(n->frontend);
    while (n->threads.n > 0)
        pthread_join(n->threads.items[--n->threads.n], NULL);
    sql_database_close(n->db);
    jobs_free(n->jobs);
    splits_free(n->splits);
    store_stop(n->store);
    rpc_close(n->rpc);
    delegations_free(n->delegations);
    txn_space_close(n->space);
    store_close(n->store);
    metrics_free(n->metrics);
}

void nodes_start(struct world *w)
{
    /* Logging reads the clock, so it has to happen with and without a trace. */
    int log_fd = w->traces ? STDERR_FILENO : open("/dev/null", O_WRONLY);
    int64_t bound_ns = w->profile.clock_bound_ns;

    w->hub = rpc_hub_new(rng_next(&w->rng));
    for (size_t i = 0; i < NODES; i++) {
        struct node *n = &w->nodes[i];

        n->world = w;
        n->id = (node_id)i + 1;
        n->disk = memdisk_new(rng_next(&w->rng));
        n->log = log_new(log_fd, LOG_INFO, arena_printf(&w->mem, "%u", n->id));
        fibers_skew_calendar(rng_between(&w->rng, -bound_ns, bound_ns) * 9 / 10);
        n->tt = steady_tt(bound_ns);
        fibers_skew_calendar(0);
        start_node(n);
    }
}

struct node *nodes_pick_running(struct world *w)
{
    for (;; world_pause(w, MS(50))) {
        struct node *n = &w->nodes[world_pick(w, NODES)];

        if (n->up && !n->frozen)
            return n;
    }
}

/* Faults. */

static void set_links(struct world *w, const struct node *of, struct rpc_fault fault)
{
    for (struct node *n = w->nodes; n < w->nodes + NODES; n++)
        rpc_set_fault(n->rpc, n == of ? 0 : of->id, &fault);
}

static void degrade_link(struct world *w, struct node *from)
{
    node_id to = (from->id + (node_id)world_pick(w, NODES - 1)) % NODES + 1;
    struct rpc_fault fault = {.delay_ns = rng_between(&w->rng, 0, w->profile.delay_max_ns)};

    fault.drop = world_pick(w, 4) == 0 ? w->profile.loss : 0;
    if (w->profile.repeats_messages)
        fault.duplicate = fault.reorder = fault.drop;
    world_trace(w, "link %u to %u: delay %lld ns, loss %g", from->id, to, (long long)fault.delay_ns,
                fault.drop);
    rpc_set_fault(from->rpc, to, &fault);
}

/* Moves about a third of the leaderships that the node has. */
static void transfer_leaders(struct world *w, struct node *n)
{
    for (struct group *g = NULL; (g = store_next_group(n->store, g)) != NULL;) {
        const struct members_wait how = {.deadline_mono_ns = mono_now() + MS(500)};
        struct err ignored;

        if (members_can_transfer(g) && world_pick(w, 3) == 0)
            w->counts.transfers += members_lead(g, 0, &how, &ignored) == ST_OK;
    }
}

static void freeze(struct world *w, struct node *n, int64_t for_ns)
{
    world_trace(w, "node %u is frozen for %lld ns", n->id, (long long)for_ns);
    fibers_freeze_group(n->id, for_ns);
    n->frozen = true;
    n->n_freezes++;
    mono_sleep_until(mono_now() + for_ns);
    n->frozen = false;
}

static void run_fault(struct world *w, struct node *n)
{
    switch (world_pick(w, 7)) {
    case 0:
        kill_node(n);
        world_pause(w, w->profile.outage_ns);
        start_node(n);
        break;
    case 1:
        world_trace(w, "node %u is cut off", n->id);
        set_links(w, n, (struct rpc_fault){.cut = true});
        world_pause(w, w->profile.outage_ns);
        set_links(w, n, (struct rpc_fault){0});
        break;
    case 2:
        freeze(w, n, rng_between(&w->rng, MS(10), w->profile.outage_ns * 4 / 5));
        break;
    case 3:
    case 4:
        for (size_t i = 0; i < NODES; i++)
            transfer_leaders(w, &w->nodes[i]);
        break;
    default:
        degrade_link(w, n);
    }
}

void nodes_disturb(struct world *w, int64_t for_ns)
{
    int64_t until = mono_now() + for_ns;

    for (size_t i = 0; i < NODES; i++)
        degrade_link(w, &w->nodes[i]);
    if (w->profile.outlasts_slot_lock) {
        world_pause(w, MS(2000));
        freeze(w, &w->nodes[world_pick(w, NODES)], MS(1000) * (ADVISORY_LEASE_S + 3));
        until = mono_now() + for_ns / 2;
    }
    while (mono_now() < until) {
        world_pause(w, w->profile.fault_gap_ns);
        run_fault(w, &w->nodes[world_pick(w, NODES)]);
    }
    for (size_t i = 0; i < NODES; i++)
        set_links(w, &w->nodes[i], (struct rpc_fault){0});
    world_trace(w, "the faults are over");
}
