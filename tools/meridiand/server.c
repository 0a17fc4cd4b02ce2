#include "tools/meridiand/server.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/rpc.h"
#include "base/tls.h"
#include "placement/core/locality.h"
#include "placement/core/wanted.h"
#include "placement/driver.h"
#include "placement/health.h"
#include "placement/leaders.h"
#include "placement/splits.h"
#include "placement/upgrade/upgrade.h"
#include "recovery/backup/backups.h"
#include "recovery/scrub/scrub.h"
#include "sql/database/database.h"
#include "sql/exec/exec_partial.h"
#include "sql/exec/exec_push.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/services/outdated_indexes.h"
#include "sql/services/piece_sweep.h"
#include "sql/services/sequence_peers.h"
#include "storage/engine/cache_goal.h"
#include "storage/group/members.h"
#include "storage/protected_history.h"
#include "storage/store.h"
#include "timesvc/tt.h"
#include "tools/build_info/build_info.h"
#include "tools/meridiand/cache_size.h"
#include "tools/meridiand/cert_watch.h"
#include "tools/meridiand/cluster_change.h"
#include "tools/meridiand/commit_file.h"
#include "tools/meridiand/drill/drill.h"
#include "tools/meridiand/embedded.h"
#include "tools/meridiand/hand_over.h"
#include "tools/meridiand/http/http_server.h"
#include "tools/meridiand/login_setup.h"
#include "tools/meridiand/monitor/monitor.h"
#include "tools/meridiand/net_fault.h"
#include "tools/meridiand/node_store.h"
#include "tools/meridiand/peers.h"
#include "tools/meridiand/pgwire/delegations.h"
#include "tools/meridiand/pgwire/frontend.h"
#include "tools/meridiand/preflight.h"
#include "tools/meridiand/quorum_watch.h"
#include "tools/meridiand/rounds.h"
#include "tools/meridiand/sql_backend.h"
#include "tools/meridiand/sql_memory.h"
#include "tools/meridiand/status/cluster_info.h"
#include "tools/meridiand/status/node_info.h"
#include "tools/meridiand/tracing/tracing.h"
#include "txn/admin/admin.h"
#include "txn/admin/drain.h"
#include "txn/admin/idle_close.h"
#include "txn/admin/lock_memory.h"
#include "txn/admin/space_admission.h"
#include "txn/jobs/job_pieces.h"
#include "txn/txn.h"

enum { HISTORY_ROUND_S = 5 };

struct server {
    struct logger *log;       /* borrowed */
    struct cluster_info info; /* what SHOW may ask; points at the parts below */
    struct metrics *metrics;
    uint64_t cache_bytes;
    struct memory_pool sql_memory;
    struct faults *faults;
    struct tt *tt;
    struct store *store;
    struct rpc *rpc;
    struct tls_context *rpc_tls; /* or NULL */
    struct cert_watch *certs;
    struct net_fault *net_fault;
    struct commit_file *commits; /* NULL: none was asked for */
    struct txn_space *space;
    struct jobs *jobs;
    pthread_t jobs_thread;
    bool jobs_running;
    struct backups *backups;
    struct splits *splits;
    struct leaders *leaders;
    struct driver *driver;
    struct upgrade *upgrade;
    struct rounds upgrade_rounds;
    struct scrub *scrub;
    struct health *health;
    struct drill_node *drill_node;
    struct drills *drills;
    struct rounds split_rounds, leader_rounds, driver_rounds, stats_rounds, lock_rounds,
        health_rounds, drill_rounds, history_rounds, expiry_rounds;
    struct rounds quota_rounds, watch_rounds;
    struct rounds close_rounds, restore_rounds, thaw_rounds, cache_rounds;
    struct cache_goal cache_goal;
    struct idle_closer idle_closer;
    bool histories_stale; /* of history_rounds: the last refresh has failed */
    struct metric *m_history_failures;
    bool ending; /* atomic */
    struct peers *peers;
    struct node_info *nodes;
    struct quorum_watch quorum_watch;
    struct topology_source topology; /* from nodes */
    struct wanted_source wanted;     /* from db */
    struct sql_database *db;
    struct frontend *frontend;
    struct delegations *delegations;
    struct events *events;
    struct monitor *monitor;
    struct tracing *tracing;
    struct http_server *http; /* NULL without --listen-http */
    bool store_running;
};

/* Also while this node distrusts its clock: how else would the others see that it is right again? */
static bool now_for_frames(void *arg, int64_t *out_earliest, int64_t *out_latest)
{
    int64_t mono_ns;
    struct tt_interval iv = tt_now_unjudged(arg, &mono_ns);

    *out_earliest = iv.earliest;
    *out_latest = iv.latest;
    return !tt_is_void(iv);
}

static enum status arm_faults(struct server *sv, const struct options *o, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < o->n_faults; i++)
        TRY(faults_arm(sv->faults, o->fault[i], err));
out:
    return st;
}

static enum status make_directory(const char *dir, struct err *err)
{
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot make directory \"%s\": %s", dir,
                       strerror(errno));
    return ST_OK;
}

static enum status open_time(struct server *sv, const struct options *o, struct logger *log,
                             struct err *err)
{
    struct tt_options opts = {.source = o->time,
                              .drift_ppb = o->time_drift_ppm * 1000,
                              .fault_path = o->time_fault,
                              .log = log};

    return tt_open(&opts, &sv->tt, err);
}

/* As if somebody had sent it a SIGTERM. */
static void stop_self(void)
{
    (void)kill(getpid(), SIGTERM); /* cannot fail for oneself */
}

static enum status open_store(struct server *sv, const struct options *o, struct logger *log,
                              void (*on_fatal)(void *arg, const struct err *err),
                              void *on_fatal_arg, struct err *err)
{
    struct store_options opts = {.cache_bytes = sv->cache_bytes,
                                 .tt = sv->tt,
                                 .log = log,
                                 .metrics = sv->metrics,
                                 .faults = sv->faults,
                                 .on_decommissioned = stop_self,
                                 .on_fatal = on_fatal,
                                 .on_fatal_arg = on_fatal_arg};

    return node_store_open(o, &opts, &sv->store, err);
}

/* Its files may hold rows that must not leave their region, also of replicas that it has no more; and no policy can be read before the node is part of the cluster. */
static enum status check_region(const struct server *sv, const struct options *o, struct err *err)
{
    struct locality was, now;

    if (locality_parse(store_last_locality(sv->store), &was, NULL) != ST_OK)
        return ST_OK; /* it had none */
    if (o->locality != NULL && locality_parse(o->locality, &now, NULL) == ST_OK &&
        locality_same(&was, &now, DOMAIN_REGION))
        return ST_OK;
    (void)err_set(
        err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
        "the store of node %u belongs to region \"%s\" and may hold rows that must stay there",
        o->node, was.region);
    return err_hint(err,
                    "Start it with --locality %s. To change the region, start an empty store there "
                    "with --join and drain this node.",
                    store_last_locality(sv->store));
}

static enum status open_rpc(struct server *sv, const struct options *o, struct logger *log,
                            struct err *err)
{
    struct rpc_admission admission = store_admission(sv->store);
    struct rpc_options opts = {.cluster = o->cluster,
                               .node = o->node,
                               .incarnation = store_incarnation(sv->store),
                               .listen_addr = o->embedded ? NULL : o->listen_rpc,
                               .advertise = options_rpc_addr(o),
                               .peers = o->peers,
                               .n_peers = o->n_peers,
                               .log = log,
                               .metrics = sv->metrics,
                               .now = now_for_frames,
                               .now_arg = sv->tt,
                               .admission = &admission};

    if (o->rpc_cert != NULL &&
        (tls_context_open_peers(o->rpc_cert, o->rpc_key, o->rpc_ca, &sv->rpc_tls, err) != ST_OK ||
         tls_context_read_revocations(sv->rpc_tls, o->rpc_crl, err) != ST_OK))
        return ST_REJECT;
    opts.tls = sv->rpc_tls;
    return rpc_open(&opts, &sv->rpc, err);
}

static enum status open_space(struct server *sv, const struct options *o, struct logger *log,
                              struct err *err)
{
    struct txn_space_options opts = {.node = o->node,
                                     .store = sv->store,
                                     .rpc = sv->rpc,
                                     .tt = sv->tt,
                                     .log = log,
                                     .metrics = sv->metrics,
                                     .faults = sv->faults,
                                     .op_timeout_ns = o->op_timeout_ns,
                                     .schema_lease_ns = o->schema_lease_ns,
                                     .lease_ns = o->lease_ns,
                                     .proofs = commit_file_taker(sv->commits),
                                     .filters = push_filters(),
                                     .reducers = partial_reducers()};

    return txn_space_open(&opts, &sv->space, err);
}

static void open_jobs(struct server *sv, const struct options *o, struct logger *log)
{
    struct jobs_options opts = {.space = sv->space,
                                .tt = sv->tt,
                                .log = log,
                                .memory = &sv->sql_memory,
                                .node = o->node,
                                .incarnation = store_incarnation(sv->store)};

    sv->jobs = jobs_new(&opts);
    jobs_enable_pieces(sv->jobs, sv->rpc);
}

static void open_backups(struct server *sv, const struct options *o, struct logger *log)
{
    struct locality at = {0};
    struct backups_options opts = {.node = o->node,
                                   .region = at.region,
                                   .cluster = o->cluster,
                                   .destinations = o->destinations,
                                   .store = sv->store,
                                   .rpc = sv->rpc,
                                   .space = sv->space,
                                   .jobs = sv->jobs,
                                   .tt = sv->tt,
                                   .log = log,
                                   .metrics = sv->metrics,
                                   .faults = sv->faults,
                                   .bytes_per_s = (uint64_t)o->backup_bytes_per_s};

    if (o->locality != NULL)
        (void)!locality_parse(o->locality, &at, NULL); /* checked with the options */
    sv->backups = backups_new(&opts);
}

static enum status open_scrub(struct server *sv, const struct options *o, struct err *err)
{
    struct scrub_options opts = {.store = sv->store,
                                 .space = sv->space,
                                 .rpc = sv->rpc,
                                 .jobs = sv->jobs,
                                 .log = sv->log,
                                 .metrics = sv->metrics,
                                 .data_dir = o->data,
                                 .interval_ns = o->scrub_interval_ns};

    return scrub_open(&opts, &sv->scrub, err);
}

static void *run_jobs(void *arg)
{
    struct server *sv = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-jobs");
    jobs_run(sv->jobs);
    return NULL;
}

static size_t ask_for_leaders(void *arg, const node_id *nodes, size_t n,
                              struct leader_count out[static STORE_NODES_MAX])
{
    const struct server *sv = arg;

    return node_info_leaders(sv->nodes, nodes, n, out);
}

static struct bytes family_of(void *server, struct bytes key)
{
    return sql_database_family_of(((struct server *)server)->db, key);
}

static void open_keepers(struct server *sv, const struct options *o, struct logger *log)
{
    struct splits_options splits = {
        .space = sv->space,
        .log = log,
        .metrics = sv->metrics,
        .limits = {.bytes = (uint64_t)o->split_bytes, .keys_per_s = (uint64_t)o->split_load},
        .tablets_max = (size_t)o->max_tablets,
        .merge_after_ns = o->merge_after_ns,
        .family_of = family_of,
        .family_arg = sv};
    struct leaders_options leaders = {.store = sv->store,
                                      .ask_others = ask_for_leaders,
                                      .ask_arg = sv,
                                      .node = o->node,
                                      .log = log,
                                      .metrics = sv->metrics};
    struct health_options health = {sv->store, sv->rpc, o->node, log, sv->metrics, sv->faults};

    sv->splits = splits_new(&splits);
    sv->leaders = leaders_new(&leaders);
    sv->health = health_new(&health);
}

static int64_t split_round(void *arg)
{
    return splits_round(arg);
}

static int64_t thaw_round(void *arg)
{
    return splits_thaw_round(arg);
}

static int64_t leader_round(void *arg)
{
    struct server *sv = arg;

    node_info_round(sv->nodes);
    quorum_watch_round(&sv->quorum_watch);
    cert_watch_round(sv->certs);
    return leaders_round(sv->leaders);
}

static int64_t one_health_round(void *arg)
{
    return health_round(arg);
}

static int64_t placement_round(void *arg)
{
    return driver_round(arg);
}

static int64_t version_round(void *arg)
{
    return upgrade_round(arg);
}

static int64_t drill_round(void *arg)
{
    return drill_node_round(arg);
}

static int64_t quota_round(void *arg)
{
    struct server *sv = arg;

    return sql_database_quota_round(sv->db, &sv->ending);
}

static int64_t stats_round(void *arg)
{
    struct server *sv = arg;

    return sql_database_round(sv->db, &sv->ending);
}

/* While the refresh fails, the node collects no more old versions. */
static void refresh_histories(struct server *sv, const struct txn_patience *how)
{
    struct err err;
    bool failed = sql_database_learn_histories(sv->db, how, &err) != ST_OK;

    if (__atomic_load_n(&sv->ending, __ATOMIC_RELAXED))
        return;
    if (failed)
        metric_add(sv->m_history_failures, 1);
    if (failed && !sv->histories_stale)
        log_err(sv->log, LOG_WARN, "history.refresh_failed", &err);
    else if (!failed && sv->histories_stale)
        log_event(sv->log, LOG_INFO, "history.refreshed", "failures=%lld",
                  (long long)metric_get(sv->m_history_failures));
    sv->histories_stale = failed;
}

static int64_t history_round(void *arg)
{
    struct server *sv = arg;
    const int64_t pause = HISTORY_ROUND_S * (int64_t)NS_PER_S;
    int64_t history = sv->info.options->history_ns;

    refresh_histories(sv, &(struct txn_patience){mono_now() + pause, &sv->ending});
    txn_advance_idle_tablets(sv->space, &(struct txn_patience){mono_now() + pause, &sv->ending});
    backups_round(sv->backups, &(struct txn_patience){mono_now() + pause, &sv->ending});
    scrub_round(sv->scrub, &(struct txn_patience){mono_now() + pause, &sv->ending});
    sql_database_slot_round(sv->db, &(struct txn_patience){mono_now() + pause, &sv->ending});
    outdated_indexes_round(sv->db, &(struct txn_patience){mono_now() + pause, &sv->ending});
    piece_sweep_round(sv->db, store_engine(sv->store),
                      &(struct txn_patience){mono_now() + pause, &sv->ending});
    /* Garbage collection follows these reads, so a short history needs them more often. */
    return history > 0 && history < pause ? pause / 5 : pause;
}

static int64_t close_round(void *arg)
{
    return idle_close_round(arg);
}

static int64_t cache_round(void *arg)
{
    return cache_goal_round(arg, mono_now());
}

static int64_t expiry_round(void *arg)
{
    return sql_database_expiry_round(arg);
}

static int64_t restore_round(void *arg)
{
    cluster_restore_round(arg); /* it pauses by itself, so that it can be woken */
    return 0;
}

static int64_t watch_round(void *arg)
{
    return sql_database_watch_round(arg);
}

static int64_t lock_round(void *arg)
{
    return sql_database_lock_round(arg);
}

/* Those who look after tablets, and after what the planner knows of them. */
static enum status start_keepers(struct server *sv, struct err *err)
{
    enum status st;

    sv->m_history_failures =
        metrics_counter(sv->metrics, "meridian_history_refresh_failures_total",
                        "Failed attempts to read the tables' history settings from the catalog.");
    TRY(rounds_start(&sv->upgrade_rounds, "mrd-version", version_round, sv->upgrade, err));
    TRY(rounds_start(&sv->split_rounds, "mrd-splits", split_round, sv->splits, err));
    TRY(rounds_start(&sv->thaw_rounds, "mrd-thaw", thaw_round, sv->splits, err));
    TRY(rounds_start(&sv->leader_rounds, "mrd-leaders", leader_round, sv, err));
    TRY(rounds_start(&sv->driver_rounds, "mrd-placement", placement_round, sv->driver, err));
    TRY(rounds_start(&sv->health_rounds, "mrd-health", one_health_round, sv->health, err));
    TRY(rounds_start(&sv->drill_rounds, "mrd-drill", drill_round, sv->drill_node, err));
    TRY(rounds_start(&sv->stats_rounds, "mrd-stats", stats_round, sv, err));
    TRY(rounds_start(&sv->quota_rounds, "mrd-quotas", quota_round, sv, err));
    TRY(rounds_start(&sv->history_rounds, "mrd-history", history_round, sv, err));
    sv->cache_goal = (struct cache_goal){.engine = store_engine(sv->store),
                                         .log = sv->log,
                                         .idle_ns = sv->info.options->cache_idle_ns};
    if (sv->info.options->cache_bytes == 0)
        sv->cache_goal.base_bytes = ELASTIC_CACHE_BASE_BYTES;
    TRY(rounds_start(&sv->cache_rounds, "mrd-cache", cache_round, &sv->cache_goal, err));
    sv->idle_closer.space = sv->space;
    TRY(rounds_start(&sv->close_rounds, "mrd-idle-close", close_round, &sv->idle_closer, err));
    TRY(rounds_start(&sv->expiry_rounds, "mrd-expiry", expiry_round, sv->db, err));
    TRY(rounds_start(&sv->watch_rounds, "mrd-watches", watch_round, sv->db, err));
    TRY(rounds_start(&sv->restore_rounds, "mrd-restore", restore_round, sv->info.restore, err));
    st = rounds_start(&sv->lock_rounds, "mrd-locks", lock_round, sv->db, err);
out:
    return st;
}

static void stop_keepers(struct server *sv)
{
    if (sv->splits != NULL)
        splits_stop(sv->splits);
    if (sv->leaders != NULL)
        leaders_stop(sv->leaders);
    if (sv->driver != NULL)
        driver_stop(sv->driver);
    __atomic_store_n(&sv->ending, true, __ATOMIC_RELAXED);
    if (sv->db != NULL) {
        sql_database_stop_expiry(sv->db);
        sql_database_stop_watches(sv->db);
    }
    monitor_stop(sv->monitor);
    upgrade_stop(sv->upgrade);
    rounds_stop(&sv->upgrade_rounds);
    if (sv->info.restore != NULL)
        cluster_restore_stop(sv->info.restore);
    rounds_stop(&sv->restore_rounds);
    rounds_stop(&sv->cache_rounds);
    rounds_stop(&sv->expiry_rounds);
    rounds_stop(&sv->watch_rounds);
    rounds_stop(&sv->split_rounds);
    rounds_stop(&sv->thaw_rounds);
    rounds_stop(&sv->leader_rounds);
    rounds_stop(&sv->driver_rounds);
    rounds_stop(&sv->stats_rounds);
    rounds_stop(&sv->quota_rounds);
    rounds_stop(&sv->history_rounds);
    rounds_stop(&sv->close_rounds);
    rounds_stop(&sv->lock_rounds);
    rounds_stop(&sv->health_rounds);
    rounds_stop(&sv->drill_rounds);
    drill_node_stop(sv->drill_node); /* a drill does not go on without this node */
}

static enum status start_jobs(struct server *sv, struct err *err)
{
    int rc = pthread_create(&sv->jobs_thread, NULL, run_jobs, sv);

    if (rc != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "no thread for jobs: %s",
                       strerror(rc));
    sv->jobs_running = true;
    return ST_OK;
}

static enum status open_sql(struct server *sv, const struct options *o, struct logger *log,
                            struct err *err)
{
    struct cluster_restore_options restore = {.space = sv->space,
                                              .jobs = sv->jobs,
                                              .destinations = o->destinations,
                                              .topology = &sv->topology,
                                              .upgrade = sv->upgrade,
                                              .engine = store_engine(sv->store),
                                              .cluster_name = o->cluster,
                                              .log = log,
                                              .metrics = sv->metrics,
                                              .faults = sv->faults};
    struct sql_database_options opts = {.space = sv->space,
                                        .jobs = sv->jobs,
                                        .backups = sv->backups,
                                        .start_us = (int64_t)time(NULL) * (NS_PER_S / NS_PER_US),
                                        .history_ns = o->history_ns,
                                        .slot_history_ns = o->slot_history_ns,
                                        .log = log,
                                        .audit = o->audit,
                                        .metrics = sv->metrics,
                                        .faults = sv->faults,
                                        .memory = &sv->sql_memory,
                                        .statement_memory = (size_t)o->statement_memory,
                                        .temp_storage = (size_t)o->temp_storage,
                                        .definitions_max = (size_t)o->max_definitions,
                                        .tablets = o->tablets,
                                        .tablets_max = (size_t)o->max_tablets,
                                        .spill_dir = o->data,
                                        .max_connections = o->max_connections,
                                        .status = {cluster_info_rows, &sv->info, cluster_history},
                                        .cluster_change = cluster_change,
                                        .cluster_info_arg = &sv->info,
                                        .topology = &sv->topology,
                                        .peers = peers_calls(sv->peers),
                                        .restore = &restore};

    if (o->admission_slots >= 0)
        admission_set_slots(txn_admission(sv->space), (unsigned)o->admission_slots);
    return sql_database_open(&opts, &sv->db, err);
}

static void open_info(struct server *sv, const struct options *o)
{
    sv->info = (struct cluster_info){.options = o,
                                     .metrics = sv->metrics,
                                     .tt = sv->tt,
                                     .store = sv->store,
                                     .rpc = sv->rpc,
                                     .certs = sv->certs,
                                     .space = sv->space,
                                     .topology = &sv->topology,
                                     .jobs = sv->jobs,
                                     .health = sv->health};
    sv->peers = peers_new(sv->rpc, sv->store);
    sv->nodes = node_info_new(&sv->info, sv->peers);
    sv->topology = node_info_source(sv->nodes);
    quorum_watch_init(&sv->quorum_watch, &sv->info, sv->log);
}

enum { STOP_QUESTION = 3, STOP_WAIT_MS = 400 }; /* first byte; node_info.h has others */

static void ignore_answer(void *arg, node_id node, struct bytes answer)
{
    (void)arg, (void)node, (void)answer; /* whether it has ended is seen */
}

static void stop_node(void *arg, node_id node)
{
    const struct server *sv = arg;
    const struct activity_peers *peers = peers_calls(sv->peers);
    const uint8_t question = STOP_QUESTION;

    if (node == sv->info.options->node)
        stop_self();
    else
        peers->ask(peers->arg, &node, 1, bytes_of(&question, 1), STOP_WAIT_MS * (int64_t)NS_PER_MS,
                   ignore_answer, NULL);
}

static void open_driver(struct server *sv, const struct options *o, struct logger *log)
{
    struct driver_options opts = {.store = sv->store,
                                  .rpc = sv->rpc,
                                  .space = sv->space,
                                  .jobs = sv->jobs,
                                  .topology = &sv->topology,
                                  .wanted = &sv->wanted,
                                  .stop_node = stop_node,
                                  .stop_arg = sv,
                                  .node = o->node,
                                  .lost_after_ns = o->lost_after_ns,
                                  .balance_after_ns = o->balance_after_ns,
                                  .faults = sv->faults,
                                  .log = log,
                                  .metrics = sv->metrics};

    sv->driver = driver_new(&opts);
    sv->info.driver = sv->driver;
}

static void open_upgrade(struct server *sv, const struct options *o, struct logger *log)
{
    struct upgrade_options opts = {.node = o->node,
                                   .commit = build_commit,
                                   .store = sv->store,
                                   .space = sv->space,
                                   .jobs = sv->jobs,
                                   .transport = peers_upgrade_transport(sv->peers),
                                   .faults = sv->faults,
                                   .log = log};

    sv->info.upgrade = sv->upgrade = upgrade_new(&opts);
}

static void open_drills(struct server *sv, const struct options *o, struct logger *log)
{
    struct drill_node_options part = {.node = o->node,
                                      .store = sv->store,
                                      .peers = peers_calls(sv->peers),
                                      .frontend = sv->frontend,
                                      .net = sv->net_fault,
                                      .log = log,
                                      .metrics = sv->metrics};
    struct drills_options drills = {
        .node = o->node, .topology = &sv->topology, .lost_after_ns = o->lost_after_ns, .log = log};

    drills.part = sv->drill_node = drill_node_new(&part);
    sv->info.drills = sv->drills = drills_new(&drills);
}

static bool answer_peer_at_once(void *arg, struct bytes question, struct buf *out)
{
    const struct server *sv = arg;

    return sequence_peers_serve(sv->db, question, out);
}

static void answer_peer(void *arg, struct bytes question, struct buf *out)
{
    struct server *sv = arg;

    if (question.len == 1 && question.ptr[0] == STOP_QUESTION)
        stop_self();
    else if (!node_info_answer(sv->nodes, question, out) &&
             !monitor_answer(sv->monitor, question, out) &&
             !upgrade_answer(sv->upgrade, question, out) &&
             !drill_node_answer(sv->drill_node, question, out))
        sql_database_answer(sv->db, question, out);
}

static enum status open_frontend(struct server *sv, const struct options *o, struct logger *log,
                                 struct err *err)
{
    const struct login_options login = login_options_of(o, sv->db, log);
    struct frontend_options opts = {.listen =
                                        o->embedded && !o->listen_pg_given ? NULL : o->listen_pg,
                                    .socket_port = o->embedded ? EMBEDDED_PORT : NULL,
                                    .node = o->node,
                                    .auth = o->auth,
                                    .tls_cert = o->tls_cert,
                                    .tls_key = o->tls_key,
                                    .tls_ca = o->tls_ca,
                                    .tls_crl = o->tls_crl,
                                    .tls_ca_optional = o->tls_ca_optional,
                                    .login = &login,
                                    .socket_dir = o->socket_dir,
                                    .aliases = &o->database_aliases,
                                    .backend = &sql_backend,
                                    .db = sv->db,
                                    .max_connections = o->max_connections,
                                    .keepalive_ns = o->client_keepalive_ns,
                                    .memory = &sv->sql_memory,
                                    .log = log,
                                    .metrics = sv->metrics};

    opts.delegations = sv->delegations =
        delegations_new(sv->rpc, sv->space, sv->faults, build_commit);
    return frontend_open(&opts, &sv->frontend, err);
}

static void open_monitor(struct server *sv)
{
    struct monitor_options opts = {.info = &sv->info,
                                   .peers = sv->peers,
                                   .db = sv->db,
                                   .backups = sv->backups,
                                   .events = sv->events,
                                   .log = sv->log};

    sv->info.monitor = sv->monitor = monitor_new(&opts);
}

static enum status open_http(struct server *sv, const struct options *o, struct err *err)
{
    struct http_node node = {.info = &sv->info,
                             .db = sv->db,
                             .frontend = sv->frontend,
                             .monitor = sv->monitor,
                             .log = sv->log};

    return o->listen_http != NULL ? http_server_open(&node, &sv->http, err) : ST_OK;
}

enum status server_open(const struct options *opts, struct logger *log,
                        void (*on_fatal)(void *arg, const struct err *err), void *on_fatal_arg,
                        struct server **out, struct err *err)
{
    struct server *sv = xcalloc(1, sizeof *sv);
    enum status st = ST_OK;

    sv->log = log;
    sv->events = events_new(log, opts->node);
    sv->metrics = metrics_new();
    sv->faults = faults_new();
    TRY(arm_faults(sv, opts, err));
    TRY(make_directory(opts->data, err));
    TRY(open_time(sv, opts, log, err));
    sv->cache_bytes = cache_size_choose(opts, node_resources_measure(opts->data));
    TRY(open_store(sv, opts, log, on_fatal, on_fatal_arg, err));
    if (opts->embedded)
        TRY(embedded_check_alone(sv->store, opts, err));
    TRY(check_region(sv, opts, err));
    TRY(open_rpc(sv, opts, log, err));
    sv->certs = cert_watch_new(opts, log, sv->metrics);
    store_wire(sv->store, sv->rpc);
    if (opts->record_commits != NULL)
        TRY(commit_file_open(opts->record_commits, log, &sv->commits, err));
    TRY(open_space(sv, opts, log, err));
    open_jobs(sv, opts, log);
    open_backups(sv, opts, log);
    TRY(open_scrub(sv, opts, err));
    open_keepers(sv, opts, log);
    open_info(sv, opts);
    open_driver(sv, opts, log);
    open_upgrade(sv, opts, log);
    sql_memory_init(&sv->sql_memory, opts, sv->cache_bytes, sv->metrics, log);
    admission_set_memory(txn_admission(sv->space), &sv->sql_memory);
    txn_limit_lock_memory(sv->space, sql_memory_for_locks(&sv->sql_memory));
    TRY(open_sql(sv, opts, log, err));
    sv->wanted = sql_database_wanted(sv->db);
    sv->info.restore = sql_database_restore(sv->db);
    open_monitor(sv);
    TRY(peers_start(sv->peers, (struct peers_answerer){answer_peer_at_once, answer_peer, sv}, err));
    TRY(tracing_start(opts, sv->db, log, sv->metrics, &sv->tracing, err));
    TRY(open_frontend(sv, opts, log, err));
    sv->info.logins = frontend_logins(sv->frontend);
    TRY(open_http(sv, opts, err));
    TRY(net_fault_start(opts->net_fault, sv->rpc, log, &sv->net_fault, err));
    open_drills(sv, opts, log);
    store_protect_history(sv->store, 0);
    store_start(sv->store);
    sv->store_running = true;
    rpc_start(sv->rpc);
    TRY(start_jobs(sv, err));
    TRY(start_keepers(sv, err));
    TRY(monitor_start(sv->monitor, err));
    TRY(frontend_start(sv->frontend, err));
    if (sv->http != NULL)
        TRY(http_server_start(sv->http, err));
    *out = sv;
out:
    if (st != ST_OK)
        server_close(sv);
    return st;
}

struct store *server_store(const struct server *s)
{
    return s->store;
}

struct logins *server_logins(const struct server *sv)
{
    return sv->info.logins;
}

const char *server_pg_addr(const struct server *sv)
{
    return frontend_addr(sv->frontend);
}

const char *server_http_addr(const struct server *sv)
{
    return sv->http != NULL ? http_server_addr(sv->http) : NULL;
}

enum status server_reload_certificates(struct server *sv, const struct options *fresh,
                                       struct err *err)
{
    struct tls_context *clients = NULL, *peers = NULL;
    enum status st = preflight_certificates(fresh, sv->log, &clients, &peers, err);

    if (st == ST_OK)
        st = preflight_replacements(fresh, peers, err);
    if (st == ST_OK)
        st = http_server_reload(sv->http, fresh, err);
    if (st != ST_OK) {
        tls_context_close(clients);
        tls_context_close(peers);
        return st;
    }
    if (clients != NULL)
        tls_context_replace(frontend_tls(sv->frontend), clients);
    if (peers != NULL)
        tls_context_replace(sv->rpc_tls, peers);
    cert_watch_reload(sv->certs, fresh);
    return ST_OK;
}

void server_drain(struct server *sv)
{
    int64_t until = mono_now() + sv->info.options->drain_ns;

    frontend_refuse(sv->frontend);
    stop_keepers(sv);
    hand_over(sv->store, sv->log, until);
    log_event(sv->log, LOG_INFO, "node.drain", "limit_ms=%lld",
              (long long)(sv->info.options->drain_ns / NS_PER_MS));
    frontend_drain(sv->frontend, until);
}

/* What is left after that, the leaders recover. */
static void drain_transactions(struct server *sv)
{
    (void)txn_space_drain(sv->space, mono_now() + TXN_DRAIN_MS * (int64_t)NS_PER_MS);
}

static void give_up_schema_lease(struct server *sv)
{
    if (txn_release_schema_lease(sv->space) || !txn_outwait_schema_lease(sv->space))
        return;
    hand_over(sv->store, sv->log,
              INT64_MAX);   /* the balancer may have moved leaders back meanwhile */
    drain_transactions(sv); /* releases must follow the locks that were just transferred */
}

/* The reverse of server_open, but waits end before what they wait for: sessions stop waiting when the
 * transaction space stops, and only then can their threads be waited for. */
void server_close(struct server *sv)
{
    if (sv == NULL)
        return;
    /* First, so that jobs are given back while there is a leader to tell, and waits for them are not taken for
     * cancelled ones. */
    stop_keepers(sv);
    if (sv->jobs != NULL)
        jobs_stop(sv->jobs);
    if (sv->jobs_running)
        pthread_join(sv->jobs_thread, NULL);
    backups_stop(sv->backups);
    if (sv->frontend != NULL)
        frontend_stop(sv->frontend);
    if (sv->db != NULL)
        sql_database_release_sequences(sv->db);
    if (sv->space != NULL) {
        drain_transactions(sv);
        if (sv->store_running)
            give_up_schema_lease(sv);
        txn_space_stop(sv->space);
    }
    http_server_close(sv->http);
    frontend_close(sv->frontend);
    tracing_stop(sv->tracing);
    peers_stop(sv->peers);
    monitor_free(sv->monitor);
    drills_free(sv->drills);
    drill_node_free(sv->drill_node);
    if (sv->db != NULL)
        sql_database_close(sv->db);
    scrub_stop(sv->scrub);
    splits_free(sv->splits);
    leaders_free(sv->leaders);
    driver_free(sv->driver);
    upgrade_free(sv->upgrade);
    if (sv->store_running)
        store_stop(sv->store);
    net_fault_stop(sv->net_fault);
    if (sv->rpc != NULL)
        rpc_close(sv->rpc);
    tls_context_close(sv->rpc_tls);
    jobs_free(sv->jobs);
    scrub_close(sv->scrub);
    health_free(sv->health);
    backups_free(sv->backups);
    node_info_free(sv->nodes);
    cert_watch_free(sv->certs);
    peers_free(sv->peers);
    delegations_free(sv->delegations);
    if (sv->space != NULL)
        txn_space_close(sv->space);
    commit_file_close(sv->commits);
    if (sv->store != NULL)
        store_close(sv->store);
    if (sv->tt != NULL)
        tt_close(sv->tt);
    faults_free(sv->faults);
    metrics_free(sv->metrics);
    events_free(sv->events);
    free(sv);
}
