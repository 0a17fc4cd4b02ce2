#include <stdlib.h>
#include <time.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/mutant.h"
#include "txn/admin/lock_memory.h"
#include "txn/admin/space_admission.h"
#include "txn/admin/version.h"
#include "txn/commit/commit_many.h"
#include "txn/core/idmap.h"
#include "txn/gateway/carried.h"
#include "txn/gateway/near.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum { WRITES_MEMORY = 4 * 1024 * 1024 };
enum { COMMIT_ROUND_TRIPS = 3 }; /* to find the leaders, for the votes, and for the writes */

/* The schema lease is renewed before it ends, so that no statement waits for it. */

static void on_renewed(struct op *op, enum status st, struct err *err)
{
    struct txn_space *s = op->s;

    (void)err; /* a statement that needs the lease asks itself, and says what is wrong */
    if (st == ST_OK) {
        (void)gate_put(&s->gate, &op->a.lease); /* called back: nobody may use it */
        /* After a schema change the next statement reads the catalog. */
        space_ready_replica(s, s->system, leader_schema_key(), op->a.lease.from);
    }
    op_fini(op);
    pthread_mutex_lock(&s->mu);
    s->renewing = false;
    pthread_cond_broadcast(&s->wake);
    pthread_mutex_unlock(&s->mu);
}

static void renew(struct txn_space *s)
{
    struct tt_interval now = tt_now(s->o.tt);
    tstamp left = gate_left(&s->gate, now.latest);
    bool busy;

    metric_set(s->m_schema_left, tt_is_void(now) ? 0 : left / NS_PER_MS);
    if (tt_is_void(now) || atomic_load(&s->stopped) || atomic_load(&s->releasing_lease) ||
        !atomic_load(&s->gate.used) ||
        left > s->o.schema_lease_ns - (tstamp)SPACE_RENEW_MS * NS_PER_MS)
        return;
    pthread_mutex_lock(&s->mu);
    busy = s->renewing;
    s->renewing = true;
    pthread_mutex_unlock(&s->mu);
    if (busy)
        return;
    atomic_store(&s->gate.used, false);
    op_init(&s->renew, s, REQUEST_LEASE, NULL);
    s->renew.deadline_mono_ns = space_mono(s) + s->o.op_timeout_ns;
    s->renew.finished = on_renewed;
    op_start(&s->renew);
}

static void tell(struct txn_space *s, node_id to, const struct buf *ids)
{
    if (to == s->o.node)
        service_take_ids(&s->service, WIRE_HEARD, buf_bytes(ids));
    else if (to != 0)
        space_send(s, to, WIRE_HEARD, buf_bytes(ids));
}

struct open_part {
    group_id group;
    struct txn_id id;
    node_id at;
};

/* All that have locks; the caller frees it. */
static struct open_part *copy_open(struct txn_space *s, size_t *out_n)
{
    struct open_part *all = NULL;
    size_t n = 0, cap = 0;

    for (size_t i = 0; i < SPACE_OPEN_LISTS; i++) {
        pthread_mutex_lock(&s->open[i].mu);
        for (const struct txn_part *p = s->open[i].first; p != NULL; p = p->next) {
            if (n == cap) {
                cap = cap == 0 ? 64 : 2 * cap;
                all = xrealloc(all, cap * sizeof *all);
            }
            all[n++] = (struct open_part){p->group, p->txn->ref.id, p->at};
        }
        pthread_mutex_unlock(&s->open[i].mu);
    }
    *out_n = n;
    return all;
}

/* Signs of life for the leaders that hold locks for this gateway. */
static void tell_open(struct txn_space *s)
{
    node_id to = 0;
    size_t n_all, n = 0;
    struct open_part *all = copy_open(s, &n_all);
    struct buf b = {0};

    /* Nearly always one leader has them all: those at another one get messages of their own. */
    for (size_t i = 0; i < n_all; i++) {
        node_id at = space_leader_of(s, all[i].group, all[i].at);

        if (n > 0 && (at != to || n == WIRE_HEARD_MAX)) {
            tell(s, to, &b);
            n = 0;
        }
        if (n++ == 0) {
            to = at;
            wire_put_ids_begin(&b);
        }
        buf_put_u64(&b, all[i].group);
        wire_put_id(&b, all[i].id);
    }
    if (to != 0)
        tell(s, to, &b);
    buf_fini(&b);
    free(all);
}

void space_wounded(struct txn_space *s, struct txn_id id, const struct err *why)
{
    struct space_open *list = &s->open[id.counter % SPACE_OPEN_LISTS];

    pthread_mutex_lock(&list->mu);
    for (struct txn_part *p = list->first; p != NULL; p = p->next) {
        struct txn *t = p->txn;

        if (!txn_id_eq(t->ref.id, id) || t->wound != NULL)
            continue;
        t->wound = xmalloc(sizeof *t->wound);
        *t->wound = *why;
        if (t->waits != NULL)
            op_interrupt(t->waits);
    }
    pthread_mutex_unlock(&list->mu);
}

static bool has_open(struct txn_space *s)
{
    bool has = false;

    for (size_t i = 0; i < SPACE_OPEN_LISTS && !has; i++) {
        pthread_mutex_lock(&s->open[i].mu);
        has = s->open[i].first != NULL;
        pthread_mutex_unlock(&s->open[i].mu);
    }
    return has;
}

void space_rouse(struct txn_space *s)
{
    /* Missed while the ticker lies down, it costs one long tick. */
    if (!atomic_load_explicit(&s->dozing, memory_order_relaxed))
        return;
    pthread_mutex_lock(&s->mu);
    atomic_store(&s->dozing, false);
    pthread_cond_broadcast(&s->wake);
    pthread_mutex_unlock(&s->mu);
}

static bool idle(struct txn_space *s)
{
    bool none;

    /* A release whose call is out may have to be sent again, to one node after the other. */
    none = s->ops.n == 0 && s->n_releases == 0 && s->decided == NULL;
    none = none && s->start_notice.complete && !has_open(s) && !atomic_load(&s->gate.used) &&
           atomic_load(&s->tables.n_barriers) == 0 && service_idle(&s->service);
    if (none) /* each tick marks the leaders that are not idle */
        group_scan_begin(&s->doze_scan, s->o.store, 0);
    for (struct group *g; none && (g = group_scan_next(&s->doze_scan)) != NULL;)
        none = leader_idle(space_leader(g));
    return none;
}

/* May the ticker sleep for long? */
static bool lie_down(struct txn_space *s)
{
    bool doze;

    atomic_store(&s->dozing, true); /* first: what begins while we look is not missed */
    doze = idle(s);
    if (!doze)
        atomic_store(&s->dozing, false);
    return doze;
}

void space_alarm(struct txn_space *s, int64_t mono_ns)
{
    pthread_mutex_lock(&s->mu);
    if (s->alarm_mono == 0 || mono_ns < s->alarm_mono) {
        s->alarm_mono = mono_ns;
        pthread_cond_broadcast(&s->wake);
    }
    pthread_mutex_unlock(&s->mu);
}

/* True: an alarm has come before that time. */
static bool sleep_until(struct txn_space *s, int64_t end_mono, bool doze)
{
    bool rings = false;

    pthread_mutex_lock(&s->mu);
    while (!atomic_load(&s->stopped) && (!doze || atomic_load(&s->dozing))) {
        int64_t now = mono_now(), at = s->alarm_mono > s->calm_mono ? s->alarm_mono : s->calm_mono;
        int64_t next = s->alarm_mono != 0 && at < end_mono ? at : end_mono;
        struct timespec until = cond_deadline(next > now ? next - now : 0);

        if (now >= next) {
            rings = now < end_mono;
            break;
        }
        (void)pthread_cond_timedwait(&s->wake, &s->mu, &until); /* the clock tells */
    }
    if (s->alarm_mono <= mono_now()) /* a later one outlasts the tick */
        s->alarm_mono = 0;           /* who is kicked too early sets it again */
    pthread_mutex_unlock(&s->mu);
    return rings;
}

/* A round looks at every waiting task, so the rounds are further apart when there are many. */
static void ring(struct txn_space *s)
{
    enum { PAUSE_NS_PER_TASK = 500 };
    struct alarm_round round = {.now_mono = mono_now()};

    service_end_waits(&s->service, round.now_mono, &round);
    op_lists_kick(&s->ops, &round);
    s->calm_mono = round.now_mono + (int64_t)(s->ops.n + s->service.n) * PAUSE_NS_PER_TASK;
    if (round.next_mono != 0)
        space_alarm(s, round.next_mono);
}

/* False: the space stops. */
static bool sleep_tick(struct txn_space *s)
{
    bool doze = lie_down(s);
    int64_t end_mono = mono_now() + (doze ? SPACE_DOZE_MS : SPACE_TICK_MS) * (int64_t)NS_PER_MS;

    while (sleep_until(s, end_mono, doze))
        ring(s);
    atomic_store(&s->dozing, false);
    return !atomic_load(&s->stopped);
}

/* Of thousands of tablets most rest, and only to look at each would take much of the ticker's time. */
static void find_awake(struct txn_space *s, int64_t now)
{
    bool all = now - s->all_mono >= NS_PER_S;
    struct group_scan *scan = all ? &s->second_scan : &s->tick_scan;

    s->n_awake = 0;
    if (all)
        s->all_mono = now;
    group_scan_begin(scan, s->o.store, all ? GROUP_SCAN_IDLE : 0);
    for (struct group *g; (g = group_scan_next(scan)) != NULL;) {
        if (!all && leader_rests(space_leader(g)))
            continue;
        if (s->n_awake == s->cap_awake) {
            s->cap_awake = s->cap_awake == 0 ? 64 : 2 * s->cap_awake;
            s->awake = xrealloc(s->awake, s->cap_awake * sizeof(struct group *));
        }
        s->awake[s->n_awake++] = g;
    }
}

static void measure_farthest(struct txn_space *s)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(s->o.store, nodes);
    int64_t farthest = 0;

    for (size_t i = 0; i < n; i++) {
        int64_t rtt = nodes[i] == s->o.node ? 0 : space_rtt_ns(s, nodes[i]);

        if (rtt > farthest)
            farthest = rtt;
    }
    atomic_store(&s->farthest_rtt_ns, farthest);
    atomic_store(&s->gate.distance_ns, COMMIT_ROUND_TRIPS * farthest);
}

static void tick(struct txn_space *s)
{
    int64_t now = space_mono(s);

    measure_farthest(s);
    find_awake(s, now);
    for (size_t i = 0; i < s->n_awake; i++)
        leader_tick(space_leader(s->awake[i]), now);
    service_tick(&s->service, now);
    op_lists_kick(&s->ops, NULL);
    many_look_after(s, now);
    renew(s);
    space_release_again(s);
    barriers_tick(s, now);
    start_notice_tick(&s->start_notice, s, now);
    if (now - s->told_mono >= (int64_t)SPACE_HEARD_MS * NS_PER_MS) {
        s->told_mono = now;
        tell_open(s);
    }
}

static void *run_ticker(void *arg)
{
    struct txn_space *s = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-tick");
    while (sleep_tick(s))
        tick(s);
    return NULL;
}

/* By hand (txn_step.h). */

void txn_step_deliver(struct txn_space *s, const struct rpc_msg *msg)
{
    service_deliver(&s->service, msg);
}

bool txn_step_task(struct txn_space *s)
{
    return pool_step(s->pool);
}

bool txn_step_has_task(struct txn_space *s)
{
    return !pool_is_idle(s->pool);
}

int64_t txn_step_tick(struct txn_space *s)
{
    tick(s);
    return (lie_down(s) ? SPACE_DOZE_MS : SPACE_TICK_MS) * (int64_t)NS_PER_MS;
}

bool txn_step_is_roused(struct txn_space *s)
{
    return !atomic_load(&s->dozing);
}

static void say_returned(struct txn_space *s, const struct gate_return *r)
{
    struct buf b = {0};

    if (r->leader == s->o.node) {
        leader_returned(s->system, r->leader, r->term, r->fence, r->bound);
        return;
    }
    wire_put_recall(&b, r->term, r->fence, r->bound);
    space_send(s, r->leader, WIRE_RETURNED, buf_bytes(&b));
    buf_fini(&b);
}

void space_return_leases(struct txn_space *s, node_id leader, uint64_t term, uint64_t fence,
                         const struct schema_scope *rows)
{
    struct tt_interval now = tt_now(s->o.tt);
    struct gate_return r = {.leader = leader,
                            .term = term,
                            .fence = fence,
                            .bound = tt_is_void(now) || fence == 0 ? 0 : now.latest};

    if (fence != 0)
        gate_recall(&s->gate, rows, &r);
    say_returned(s, &r);
    if (fence != 0 && rows == NULL)
        atomic_fetch_add(&s->n_returns, 1);
    if (rows !=
        NULL) /* nobody else may ask for a while; the answer comes when the change is through */
        renew(s);
}

void space_commit_ended(struct txn_space *s, const struct gate_pass *pass, tstamp last)
{
    struct gate_return r;

    if (gate_commit_ended(&s->gate, pass, last, &r))
        say_returned(s, &r);
}

void space_recall(void *arg, node_id gateway, uint64_t term, uint64_t fence,
                  const struct schema_scope *rows)
{
    struct txn_space *s = arg;
    struct buf b = {0};

    if (gateway == s->o.node) {
        space_return_leases(s, gateway, term, fence, rows);
        return;
    }
    wire_put_recall(&b, term, fence, 0);
    if (rows != NULL)
        wire_put_scope(&b, rows);
    space_send(s, gateway, WIRE_RECALL, buf_bytes(&b));
    buf_fini(&b);
}

/* Life. */

/* Each group has one, on the worker's thread before anybody else knows the group. */
static void make_leader(void *arg, struct group *g)
{
    struct txn_space *s = arg;
    struct leader_options lo = {.node = s->o.node,
                                .group = g,
                                .engine = s->engine,
                                .tt = s->o.tt,
                                .metrics = s->o.metrics,
                                .log = s->o.log,
                                .recall = space_recall,
                                .forward = space_forward,
                                .notify_cache = cache_notify,
                                .recall_arg = s,
                                .lease_metrics = cache_relay_metrics(s->caches),
                                .version = txn_cluster_version(s),
                                .schema_lease_ns = s->o.schema_lease_ns,
                                .pause = &s->pause,
                                .lock_budget = &s->lock_budget,
                                .farthest_rtt_ns = &s->farthest_rtt_ns,
                                .load = s->o.load,
                                .hand = s->o.hand};
    struct group_upcalls up;
    struct leader *l;

    l = leader_new(&lo);
    leader_upcalls(l, &up);
    group_set_upcalls(g, &up);
    group_set_owner(g, l);
}

static void make_metrics(struct txn_space *s)
{
    struct metrics *m = s->o.metrics;

    s->m_begun =
        metrics_counter(m, "meridian_txn_begun_total", "Transactions started on this gateway.");
    s->m_remote = metrics_counter(m, "meridian_txn_remote_requests_total",
                                  "Requests sent to a leader on another node.");
    s->m_change_calls = metrics_counter(m, "meridian_txn_change_requests_total",
                                        "Messages that ask another node for a stream's changes.");
    s->m_recoveries = metrics_counter(
        m, "meridian_txn_commit_recoveries_total",
        "Attempts to finish a commit in several tablets whose gateway was silent or lost.");
    s->m_served = metrics_counter(m, "meridian_txn_served_requests_total",
                                  "Requests received from gateways on other nodes.");
    s->m_points =
        metrics_counter(m, "meridian_txn_points_total",
                        "Read index requests sent to a leader for strong follower reads.");
    s->m_retries = metrics_counter(m, "meridian_txn_request_retries_total",
                                   "Requests retried because no leader was available.");
    s->m_unknown = metrics_counter(
        m, "meridian_txn_in_doubt_total",
        "Commits whose reply was lost and whose outcome was queried by transaction id.");
    s->m_commit_retries = metrics_counter(
        m, "meridian_txn_commit_retries_total",
        "Commits repeated by the gateway after a split, a long wait or a schema change.");
    s->m_circles = metrics_counter(m, "meridian_txn_circles_total",
                                   "Transactions aborted to resolve a deadlock across tablets.");
    s->pause.took_ns =
        metrics_hist(m, "meridian_tablet_split_pause_ns",
                     "Time for which the keys of a new tablet could not be read or written.");
    s->m_lanes = metrics_counter(m, "meridian_txn_read_ahead_total",
                                 "Tablets prefetched by other threads during a scan.");
    s->m_schema_left = metrics_gauge(m, "meridian_schema_lease_ms",
                                     "Time for which this node can keep running statements while "
                                     "the catalog tablet has no leader.");
}

static unsigned count_threads(unsigned min, unsigned max)
{
    unsigned n = admission_count_cpus();

    return n < min ? min : n > max ? max : n;
}

static void start_scan_threads(struct txn_space *s)
{
    s->n_scan_threads = count_threads(SPACE_SCAN_THREADS_MIN, SPACE_SCAN_THREADS_MAX);
    s->lane_pool = pool_new(SPACE_LANE_THREADS);
    s->reducer_pool = pool_new(s->n_scan_threads);
}

enum status txn_space_open(const struct txn_space_options *opts, struct txn_space **out,
                           struct err *err)
{
    struct txn_space *s;
    struct group *group = store_group(opts->store, 1);

    enum status st;

    if (group == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                       "the store has no replica of the catalog tablet (tablet 1)");
    st = wspill_clear(store_engine(opts->store), err);
    if (st != ST_OK)
        return st;
    s = xcalloc(1, sizeof *s);
    s->o = *opts;
    if (s->o.schema_lease_ns < TXN_SCHEMA_LEASE_MS * (int64_t)NS_PER_MS)
        s->o.schema_lease_ns = TXN_SCHEMA_LEASE_MS * (int64_t)NS_PER_MS;
    if (s->o.op_timeout_ns == 0)
        s->o.op_timeout_ns = SPACE_TIMEOUT_S * (int64_t)NS_PER_S;
    s->engine = store_engine(opts->store);
    s->spill.engine = s->engine;
    s->spill.memory_max = opts->writes_memory != 0 ? opts->writes_memory : WRITES_MEMORY;
    pthread_mutex_init(&s->mu, NULL);
    for (size_t i = 0; i < SPACE_OPEN_LISTS; i++)
        pthread_mutex_init(&s->open[i].mu, NULL);
    cond_init_monotonic(&s->wake);
    for (size_t i = 0; i < SPACE_NEAREST; i++)
        pthread_mutex_init(&s->nearest_mu[i], NULL);
    op_lists_init(&s->ops);
    gate_init(&s->gate);
    barriers_init(&s->tables);
    make_metrics(s);
    lock_budget_init(&s->lock_budget, opts->metrics);
    s->caches = cache_relay_new(opts->metrics);
    store_on_birth(opts->store, make_leader, s);
    s->system = space_leader(group);
    routes_init(&s->routes, opts->store, opts->node, opts->metrics);
    group_stay_awake(group); /* a read at the leader sends no message, however long nobody read */
    s->admission = s->o.hand == NULL ? admission_new(opts->metrics) : NULL;
    s->pool = pool_new(s->o.hand == NULL ? count_threads(SPACE_THREADS_MIN, SPACE_THREADS_MAX) : 0);
    if (s->o.hand == NULL && s->o.reducers != NULL)
        start_scan_threads(s);
    service_init(&s->service, s);
    /* Not from 0: what an earlier process of this node began has other numbers, even if the clock stood still. */
    s->next_id = (uint32_t)(store_incarnation(opts->store) * 0x9e3779b1u);
    s->told_mono = space_mono(s);
    start_notice_init(&s->start_notice, s->told_mono);
    if (s->o.hand == NULL) {
        int rc = pthread_create(&s->ticker, NULL, run_ticker, s);

        ASSERT(rc == 0);
    }
    *out = s;
    return ST_OK;
}

struct admission *txn_admission(const struct txn_space *s)
{
    return s->admission;
}

bool txn_holds_locks(const struct txn *t)
{
    return txn_has_locks(t);
}

void txn_limit_lock_memory(struct txn_space *s, size_t bytes)
{
    metric_set(s->lock_budget.limit, (int64_t)bytes);
}

void txn_space_stop(struct txn_space *s)
{
    pthread_mutex_lock(&s->mu);
    if (atomic_exchange(&s->stopped, true)) {
        pthread_mutex_unlock(&s->mu);
        return;
    }
    pthread_cond_broadcast(&s->wake);
    pthread_mutex_unlock(&s->mu);
    if (s->o.hand == NULL)
        pthread_join(s->ticker, NULL);
    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;)
        leader_stop(space_leader(g));
    service_stop(&s->service);
    op_lists_kick(&s->ops, NULL);
    /* A task that has not seen `stopped` may be inside a call of rpc, which is closed next. */
    pool_await_running(s->pool);
    if (s->lane_pool != NULL) { /* a lane may outlive its scan, but not the store or rpc */
        pool_stop(s->lane_pool);
        pool_stop(s->reducer_pool);
    }
}

void space_work_ended(struct txn_space *s)
{
    if (!atomic_load(&s->stopped))
        return;
    pthread_mutex_lock(&s->mu);
    pthread_cond_broadcast(&s->wake);
    pthread_mutex_unlock(&s->mu);
}

/* Asynchronous operations end by themselves: the store and rpc have stopped, so that all have their answers. */
static void wait_for_ops(struct txn_space *s)
{
    op_lists_kick(&s->ops, NULL);
    space_drop_releases(s);
    many_forsake(s);
    pthread_mutex_lock(&s->mu);
    while (s->ops.n > 0 || s->renewing || s->n_releases > 0 || s->n_many > 0)
        space_wait(s, &s->wake, &s->mu);
    pthread_mutex_unlock(&s->mu);
}

void txn_space_close(struct txn_space *s)
{
    if (s == NULL)
        return;
    txn_space_stop(s);
    while (s->lane_pool != NULL && pool_step(s->lane_pool))
        ; /* lanes that were started since, and given up: they only free themselves */
    service_gone(&s->service);
    wait_for_ops(s);
    pool_stop(s->pool);
    while (pool_step(s->pool))
        ; /* batches of operations that have ended: they only free themselves */
    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;)
        leader_free(space_leader(g));
    cache_relay_free(s->caches);
    routes_fini(&s->routes);
    pool_free(s->pool);
    pool_free(s->lane_pool);
    pool_free(s->reducer_pool);
    admission_free(s->admission);
    free(s->awake);
    service_fini(&s->service);
    for (size_t i = 0; i < SPACE_NEAREST; i++)
        pthread_mutex_destroy(&s->nearest_mu[i]);
    op_lists_fini(&s->ops);
    gate_fini(&s->gate);
    barriers_fini(&s->tables);
    for (size_t i = 0; i < SPACE_OPEN_LISTS; i++) {
        ASSERT(s->open[i].first == NULL);
        probe_marks_fini(&s->open[i].marks);
        pthread_mutex_destroy(&s->open[i].mu);
    }
    pthread_cond_destroy(&s->wake);
    pthread_mutex_destroy(&s->mu);
    free(s);
}

/* Shared by the parts. */

enum status space_now(struct txn_space *s, tstamp *out_latest, struct err *err)
{
    struct tt_interval now = tt_now(s->o.tt);
    struct tt_report report;

    if (tt_is_void(now)) {
        tt_describe(s->o.tt, &report);
        (void)err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                      "clock error of node %u is unbounded: %s", s->o.node, report.why);
        return err_hint(err, "Run chronyd (Debian package chrony) on the node's machine, or choose "
                             "another time source with --time. See docs/operations/clocks.md.");
    }
    *out_latest = now.latest;
    return ST_OK;
}

struct txn_id space_new_id(struct txn_space *s, tstamp start)
{
    return (struct txn_id){start, s->o.node, atomic_fetch_add(&s->next_id, 1)};
}

static struct group *group_of(struct txn_space *s, struct bytes start, struct bytes end, bool below)
{
    return below ? store_group_below(s->o.store, end) : store_group_at(s->o.store, start);
}

struct group *space_applied_at(struct txn_space *s, struct bytes start, struct bytes end,
                               bool below, tstamp t)
{
    struct group *g = group_of(s, start, end, below);
    tstamp safe;

    if (g == NULL)
        return NULL;
    safe = tablet_safe_ts(group_tablet(g));
    if (MUTATED(follower_reads_ahead))
        safe += 100 * (tstamp)NS_PER_MS;
    if (safe < t || !group_keeps(g, t, start, end))
        return NULL;
    /* A split that was applied in between has taken keys away, and what is safe is so for those that stayed. */
    return group_of(s, start, end, below) == g ? g : NULL;
}

node_id space_leader_of(struct txn_space *s, group_id group, node_id guess)
{
    struct group *g = group == 0 ? NULL : store_group(s->o.store, group);
    node_id leader = g != NULL && group_is_member(g) ? group_leader(g) : 0;

    if (leader != 0)
        return leader;
    if (guess != 0 && guess != s->o.node && space_peer_up(s, guess))
        return guess;
    return routes_anybody(&s->routes,
                          (unsigned)(space_mono(s) / (SPACE_TICK_MS * (int64_t)NS_PER_MS)));
}

struct leader *space_leads(struct txn_space *s, struct bytes key)
{
    struct group *g = store_group_at(s->o.store, key);

    return g != NULL && leader_term(space_leader(g)) != 0 ? space_leader(g) : NULL;
}

bool space_may_take(const struct txn_space *s, const struct leader *l, const struct request *rq)
{
    return rq->kind != REQUEST_COMMIT || !rq->commit.versioned || l == s->system ||
           MUTATED(version_not_looked_at);
}

/* Whatever it reads is here, whoever leads. */
static bool is_past(struct group *g, const struct request *rq, struct bytes key)
{
    return rq->mode == 0 && request_kind_has(rq->kind, KIND_READS) &&
           tablet_safe_ts(group_tablet(g)) >= rq->t && group_keeps(g, rq->t, key, key);
}

struct leader *space_find(struct txn_space *s, const struct request *rq, struct arena *mem,
                          struct route *out_where)
{
    bool below, any_replica = request_kind_has(rq->kind, KIND_ANY_REPLICA);
    struct bytes key = request_key(rq, &below);
    struct group *g;

    if (request_is_bound(rq)) /* it says itself that it has lost the locks */
        g = store_group(s->o.store, rq->group);
    else
        g = below ? store_group_below(s->o.store, key) : store_group_at(s->o.store, key);
    if (g != NULL && (any_replica || request_is_bound(rq) || leader_term(space_leader(g)) != 0 ||
                      is_past(g, rq, key)))
        return space_leader(g);
    *out_where = routes_find(&s->routes, key, below, mem);
    return NULL;
}
