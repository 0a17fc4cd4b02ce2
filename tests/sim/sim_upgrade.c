/*
 * Each node runs the server's job runner and version task on fibers, and has an operator who now
 * and then runs SET VERSION or RESET VERSION there. The simulator supplies only the transport, the
 * handshake, and the functions that the linker wraps below.
 *
 * All nodes run one binary and know each other, so U3 cannot be violated here.
 */
#include "sim_upgrade.h"

#include "placement/upgrade/upgrade.h"
#include "storage/waker.h"
#include "txn/jobs/jobs_int.h"

enum {
    VERSION_RPC = UINT16_MAX, /* a type that the transaction layer does not use */
    JOB_LEASE_MS = 2000,
    JOB_LOOK_MS = 1000,
    RUNNER_POLL_MS = 50,
    OPERATOR_PAUSE_MAX_MS = 4000
};

static struct world *the_world; /* for the wrappers; a process simulates one */

/* Returns the node on whose fiber the caller runs, or NULL. */
static struct sim_node *running_node(void)
{
    return the_world == NULL || the_world->running == NULL ? NULL : fiber_node(the_world->running);
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mono_now) __real_mono_now, __wrap_mono_now;
__typeof__(mono_sleep_until) __wrap_mono_sleep_until;
__typeof__(cluster_id_generate) __wrap_cluster_id_generate;
__typeof__(job_wait) __wrap_job_wait;

int64_t __wrap_mono_now(void)
{
    struct sim_node *n = running_node();

    return n == NULL ? __real_mono_now() : n->txn_hand.mono(n);
}

void __wrap_mono_sleep_until(int64_t until_ns)
{
    struct sim_node *n = running_node();
    int64_t left_ns = until_ns - mono_now();

    ASSERT(n != NULL);
    n->txn_hand.sleep(n, NULL, left_ns > 0 ? left_ns : 0);
}

enum status __wrap_cluster_id_generate(struct cluster_id *out, struct err *err)
{
    (void)err;
    for (size_t i = 0; i < sizeof out->bytes; i++)
        out->bytes[i] = (uint8_t)rng_between(&the_world->rng, 1, UINT8_MAX);
    return ST_OK;
}

/* The real wait would block the simulator's only thread. So the operator leaves, and the job goes
 * on, as when a client disconnects. */
enum status __wrap_job_wait(struct jobs *j, uint64_t id, const struct job_wait *h, struct err *err)
{
    (void)j;
    (void)h;
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "job %llu goes on",
                   (unsigned long long)id);
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* The transport */

struct question {
    struct upgrade_listener listener;
    struct waker waker;
    size_t n_open;
};

struct question_call {
    struct question *question;
    node_id to;
};

static void on_answer(void *arg, enum status st, struct bytes answer, const struct err *err)
{
    struct question_call *call = arg;
    struct question *q = call->question;

    (void)err;
    q->listener.fn(q->listener.arg, call->to, st, answer);
    q->n_open--;
    waker_call(&q->waker);
}

static void ask(void *arg, const node_id *nodes, size_t n_nodes, struct bytes request,
                int64_t deadline_mono_ns, struct upgrade_listener listener)
{
    struct sim_node *n = arg;
    struct question q = {.listener = listener, .n_open = n->up ? n_nodes : 0};
    struct question_call calls[NODES_MAX];

    for (size_t i = 0; n->up && i < n_nodes; i++) {
        calls[i] = (struct question_call){&q, nodes[i]};
        n->txn_hand.call(n, nodes[i], VERSION_RPC, request, deadline_mono_ns,
                         (struct rpc_done){on_answer, &calls[i]});
    }
    while (q.n_open > 0)
        fiber_sleep(n->world, &q.waker, -1);
}

bool upgrades_serve(struct sim_node *n, const struct packet *p)
{
    struct buf answer = {0};

    if (p->kind != PACKET_TXN || p->type != VERSION_RPC)
        return false;
    if (upgrade_answer(n->upgrade, p->body, &answer))
        n->txn_hand.reply(n, p->token, ST_OK, buf_bytes(&answer), NULL);
    buf_fini(&answer);
    return true;
}

void upgrades_announce(struct sim_node *n, struct packet *p)
{
    p->life = n->life + 1;
    p->in_force = n->version.in_force;
    p->bootstrap = n->version.bootstrap;
}

/* The first packet between two processes stands for their handshake. */
void upgrades_greet(struct sim_node *n, const struct packet *p)
{
    if (n->upgrade == NULL || n->greeted[p->from] >= p->life)
        return;
    n->greeted[p->from] = p->life;
    n->announced = p->in_force > n->announced ? p->in_force : n->announced;
    store_version_note_peer(
        store_version_of(n->store),
        &(struct rpc_versions){.in_force = p->in_force, .bootstrap = p->bootstrap});
}

/* The threads of a node */

static bool runs(const struct sim_node *n)
{
    return n->up && !n->stopping;
}

static void run_jobs(void *arg)
{
    struct sim_node *n = arg;

    while (runs(n)) {
        (void)jobs_round(n->jobs); /* it does only what is due, and notices a kick */
        fiber_sleep(n->world, NULL, RUNNER_POLL_MS * (int64_t)NS_PER_MS);
    }
}

static void run_version_task(void *arg)
{
    struct sim_node *n = arg;

    while (runs(n)) {
        int64_t pause_ns = upgrade_round(n->upgrade);

        fiber_sleep(n->world, NULL, pause_ns);
    }
}

static void trace_notice(void *arg, const char *text)
{
    struct sim_node *n = arg;

    sim_trace(n->world, "n%u: %s", n->id, text);
}

static void run_operator(void *arg)
{
    struct sim_node *n = arg;
    struct world *w = n->world;
    const struct upgrade_wait how = {
        .cancel = &n->stopping, .notice = trace_notice, .notice_arg = n};

    while (upgrades_laggard(w) != 0) {
        bool resets;
        struct err err;
        enum status st;

        fiber_sleep(w, NULL, rng_between(&w->rng, 0, OPERATOR_PAUSE_MAX_MS * (int64_t)NS_PER_MS));
        if (!runs(n))
            return;
        resets = !w->healed && rng_chance(&w->rng, 0.5);
        w->is_finalizing |= !resets;
        st = resets ? upgrade_reset(n->upgrade, &how, &err)
                    : upgrade_finalize(n->upgrade, VERSION_LATEST, &how, &err);
        sim_trace(w, "n%u: %s VERSION: %s", n->id, resets ? "RESET" : "SET",
                  st == ST_OK ? "done" : err.msg);
        if (!runs(n))
            return;
    }
}

void upgrades_start(struct world *w, struct sim_node *n)
{
    struct version_state found = store_version_state(store_version_of(n->store));

    if (!w->prof.upgrades)
        return;
    the_world = w;
    if (n->version.in_force == 0 ? found.minimum != VERSION_OLDEST
                                 : found.minimum != n->version.minimum)
        sim_fail(w, "U1: a start of n%u has changed its minimum to %u", n->id, found.minimum);
    n->announced = 0;
    memset(n->greeted, 0, sizeof n->greeted);
    n->jobs = jobs_new(&(struct jobs_options){.space = n->space,
                                              .tt = n->tt,
                                              .node = n->id,
                                              .incarnation = store_incarnation(n->store),
                                              .lease_ns = JOB_LEASE_MS * (int64_t)NS_PER_MS,
                                              .look_ns = JOB_LOOK_MS * (int64_t)NS_PER_MS});
    n->upgrade = upgrade_new(&(struct upgrade_options){.node = n->id,
                                                       .commit = "",
                                                       .store = n->store,
                                                       .space = n->space,
                                                       .jobs = n->jobs,
                                                       .transport = {ask, n->txn_hand.peer_up, n}});
    fiber_start(w, n, run_jobs, n);
    fiber_start(w, n, run_version_task, n);
    fiber_start(w, n, run_operator, n);
    upgrades_check(w, n);
}

void upgrades_shut(struct sim_node *n)
{
    if (n->upgrade == NULL)
        return;
    upgrade_stop(n->upgrade);
    jobs_stop(n->jobs);
}

void upgrades_end(struct sim_node *n)
{
    if (n->upgrade != NULL) /* it may have changed in the event that ended the node */
        n->version = store_version_state(store_version_of(n->store));
    jobs_free(n->jobs);
    upgrade_free(n->upgrade);
    n->jobs = NULL;
    n->upgrade = NULL;
}

/* Checks */

static void check_against(struct world *w, const struct sim_node *n, const struct sim_node *other)
{
    const struct version_state *a = &n->version, *b = &other->version;

    /* A bootstrap does not wait for nodes that are away (U6). */
    if (a->in_force > w->prof.cluster_version && b->minimum < a->in_force)
        sim_fail(w, "U2: version %u is in force on n%u, and the minimum of n%u is %u", a->in_force,
                 n->id, other->id, b->minimum);
    if (cluster_id_is_known(&a->id) && cluster_id_is_known(&b->id) &&
        !cluster_id_equal(&a->id, &b->id))
        sim_fail(w, "U7: n%u and n%u have different cluster ids", n->id, other->id);
}

void upgrades_check(struct world *w, struct sim_node *n)
{
    struct version_state was = n->version, *is = &n->version;

    if (n->upgrade == NULL)
        return;
    *is = store_version_state(store_version_of(n->store));
    if (is->in_force != was.in_force || is->minimum != was.minimum)
        sim_trace(w, "n%u has version %u in force, minimum %u, attempt %llu", n->id, is->in_force,
                  is->minimum, (unsigned long long)is->attempt);
    if (is->in_force < was.in_force)
        sim_fail(w, "n%u has gone back to version %u", n->id, is->in_force);
    if (is->attempt < was.attempt ||
        (is->attempt == was.attempt && was.attempt_was_reset && !is->attempt_was_reset))
        sim_fail(w, "U4: n%u has obeyed a late request of attempt %llu", n->id,
                 (unsigned long long)is->attempt);
    if (is->minimum > w->prof.cluster_version && !w->is_finalizing)
        sim_fail(w, "U6: n%u has raised its minimum to %u by itself", n->id, is->minimum);
    for (size_t i = 0; i < w->n_nodes; i++) {
        check_against(w, n, &w->nodes[i]);
        check_against(w, &w->nodes[i], n);
    }
}

void upgrades_check_append(struct world *w, const struct sim_node *n)
{
    if (n->upgrade != NULL &&
        atomic_load(&store_cluster_version(n->store)->in_force) < n->announced)
        sim_fail(w, "U5: n%u stores entries before it has recorded version %u", n->id,
                 n->announced);
}

node_id upgrades_laggard(const struct world *w)
{
    for (size_t i = 0; w->prof.upgrades && i < w->n_nodes; i++)
        if (w->nodes[i].version.in_force < VERSION_LATEST)
            return w->nodes[i].id;
    return 0;
}
