/* What the transaction space of a node has from its machine: clocks, messages, calls, threads; and what is seen of its leader. */
#include "sim_session.h"
#include "sim_upgrade.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/paxos/paxos_int.h"
#include "txn/range/leader_int.h"
#include "txn/space_int.h"

enum { DEAD_NS = NS_PER_S, OP_TIMEOUT_NS = 2 * NS_PER_S };
enum { LOAD_WINDOW_NS = 400 * NS_PER_MS, TABLETS_MAX = KEYS };

/* Beyond every deadline: a process that ends waits for nothing. */
static const int64_t the_end_ns = 1000LL * 3600 * NS_PER_S;

/* -------- what it has from the machine -------- */

static int64_t hand_mono(void *arg)
{
    struct sim_node *n = arg;

    return clock_mono(n->world, n) + (n->up ? 0 : the_end_ns + n->slept_ns);
}

static struct packet *packet(struct sim_node *n, enum packet_kind kind, node_id to,
                             struct bytes payload)
{
    struct packet *p = net_packet(n->world, kind, n->id, to);

    p->incarnation = store_incarnation(n->store);
    p->body = arena_copy(&n->world->mem, payload);
    return p;
}

static void hand_send(void *arg, node_id to, uint16_t type, struct bytes payload)
{
    struct sim_node *n = arg;
    struct packet *p;

    if (!n->up)
        return;
    p = packet(n, PACKET_TXN, to, payload);
    p->type = type;
    net_send(n->world, p);
}

static bool hand_peer_up(void *arg, node_id peer)
{
    struct sim_node *n = arg, *other = sim_node(n->world, peer);
    const struct world *w = n->world;

    if (other->up && w->now >= other->paused_until && !w->cut[peer][n->id] && !w->cut[n->id][peer])
        n->reached[peer] = w->now;
    return other->up && w->now - n->reached[peer] < DEAD_NS;
}

static void hand_call(void *arg, node_id to, uint16_t type, struct bytes payload,
                      int64_t deadline_mono_ns, struct rpc_done done)
{
    struct sim_node *n = arg;
    struct world *w = n->world;
    struct sim_call *c = xmalloc(sizeof *c);
    struct packet *p;

    *c = (struct sim_call){.id = ++w->n_calls, .to = to, .done = done, .next = n->calls};
    n->calls = c;
    if (!n->up)
        return; /* it ends with the node */
    if (!hand_peer_up(n, to)) {
        sim_event(w, w->now + NS_PER_US, EV_CALL_ENDS, n->id, c->id, ST_RETRY, NULL);
        return;
    }
    p = packet(n, PACKET_TXN, to, payload);
    p->type = type;
    p->token = (struct rpc_token){.peer = n->id, .incarnation = p->incarnation, .call = c->id};
    net_send(w, p);
    sim_event(w, clock_true_of_mono(n, deadline_mono_ns), EV_CALL_ENDS, n->id, c->id, ST_UNKNOWN,
              NULL);
}

static void hand_reply(void *arg, struct rpc_token token, enum status st, struct bytes payload,
                       const struct err *err)
{
    struct sim_node *n = arg;
    struct packet *p;

    if (!n->up)
        return;
    p = packet(n, PACKET_ANSWER, token.peer, payload);
    p->token = token;
    p->st = st;
    if (st != ST_OK) {
        struct err *own = arena_alloc(&n->world->mem, sizeof *own);

        *own = *err;
        p->err = own;
    }
    net_send(n->world, p);
}

static void hand_sleep(void *arg, struct waker *w, int64_t timeout_ns)
{
    struct sim_node *n = arg;

    if (!n->up && timeout_ns > 0) /* no event comes any more, but a pause must end */
        n->slept_ns += NS_PER_S;
    fiber_sleep(n->world, w, timeout_ns);
}

static void run_tasks(void *arg)
{
    struct sim_node *n = arg;

    n->task_due = false;
    while (txn_step_task(n->space))
        continue;
    n->n_serving--;
}

static void hand_run_others(void *arg)
{
    struct sim_node *n = arg;

    fibers_run(n->world, n, false);
}

static void hand_preempt(void *arg)
{
    struct sim_node *n = arg;
    struct world *w = n->world;
    int64_t most_ns = 200 * NS_PER_US;

    if (w->running == NULL || !n->up)
        return;
    if (w->running == w->lingers && rng_chance(&w->rng, 0.3)) {
        w->lingers = NULL;
        members_transfer(w, n, 0);
        fiber_preempt(w, rng_between(&w->rng, 0, w->prof.lease_ns / 4));
    } else if (rng_chance(&w->rng, w->prof.preempt)) {
        if (rng_chance(&w->rng, 0.1))
            most_ns = rng_chance(&w->rng, 0.3) ? w->prof.lease_ns / 4 : 5 * NS_PER_MS;
        fiber_preempt(w, rng_between(&w->rng, 0, most_ns));
    }
}

/* -------- calls -------- */

static void end_call(struct sim_node *n, uint64_t id, enum status st, struct bytes payload,
                     const struct err *err)
{
    struct sim_call **at = &n->calls, *c;

    while (*at != NULL && (*at)->id != id)
        at = &(*at)->next;
    c = *at;
    if (c == NULL)
        return; /* it has ended: this is a second answer, or a late one */
    *at = c->next;
    c->done.fn(c->done.arg, st, payload, err);
    free(c);
}

static void call_fails(struct sim_node *n, uint64_t id, enum status st)
{
    struct err err;

    (void)err_set(&err, st, SQLSTATE_CONNECTION_FAILURE, "the connection was lost");
    end_call(n, id, st, bytes_of(NULL, 0), &err);
}

/* Their callers learn that the connection is gone. */
static void hang_up(struct world *w, node_id dead)
{
    for (size_t i = 0; i < w->n_nodes; i++) {
        struct sim_node *n = &w->nodes[i];

        if (!n->up || w->cut[dead][n->id])
            continue;
        for (struct sim_call *c = n->calls; c != NULL; c = c->next)
            if (c->to == dead)
                sim_event(w, w->now + rng_between(&w->rng, 0, 2 * w->prof.delay_max_ns),
                          EV_CALL_ENDS, n->id, c->id, ST_UNKNOWN, NULL);
    }
}

void space_deliver(struct world *w, struct sim_node *n, const struct packet *p)
{
    struct rpc_msg m = {.from = p->from,
                        .incarnation = p->incarnation,
                        .type = p->type,
                        .wants_reply = p->token.call != 0,
                        .token = p->token,
                        .received_mono_ns = clock_mono(w, n),
                        .payload = p->body};

    if (p->kind == PACKET_TXN)
        txn_step_deliver(n->space, &m);
    else if (p->token.incarnation == store_incarnation(n->store))
        end_call(n, p->token.call, p->st, p->body, p->err);
}

/* -------- what its leader is told, and what is known from it -------- */

bool space_was_handed(const struct world *w, struct txn_id id)
{
    for (size_t i = 0; i < w->r.n_handed; i++)
        if (txn_id_eq(w->handed[i], id))
            return true;
    return false;
}

static void note_handed(void *arg, struct idnode *idn)
{
    struct world *w = arg;

    if (!KEYTREE_OWNER(idn, struct ltxn, node)->handed)
        return;
    sim_trace(w, "transaction %lld.%u.%u goes on with its locks", (long long)idn->id.start,
              idn->id.gateway, idn->id.counter);
    if (!space_was_handed(w, idn->id))
        VEC_PUSH(w->handed, w->r.n_handed, w->cap_handed) = idn->id;
}

static enum yield_answer on_yield(void *arg, uint64_t term, enum yield_need need)
{
    struct sim_node *n = arg;
    enum yield_answer answer = n->up_calls.yield(n->up_calls.arg, term, need);

    if (answer == YIELD_DEFERRED) /* T21: no successor is expected */
        n->world->handover.to = 0;
    return answer;
}

static void on_leading(void *arg, uint64_t term, tstamp lease_start, tstamp floor_ts)
{
    struct sim_node *n = arg;

    n->up_calls.leading(n->up_calls.arg, term, lease_start, floor_ts);
    idmap_each(&n->space->system->txns, note_handed, n->world);
    n->term = term;
    n->used_known = false;
    if (!n->up)
        return;
    sim_trace(n->world, "n%u serves in term %llu", n->id, (unsigned long long)term);
    n->world->r.n_leaders++;
    if (lease_start > floor_ts)
        VEC_PUSH(n->world->gaps, n->world->n_gaps, n->world->cap_gaps) =
            (struct leader_gap){n->world->now, lease_start - floor_ts};
    check_leading(n->world, n);
    calm_serves(n->world, n);
}

static void on_lost(void *arg, uint64_t term)
{
    struct sim_node *n = arg;

    n->up_calls.lost(n->up_calls.arg, term);
    n->term = 0;
}

static tstamp on_promised(void *arg, uint64_t term)
{
    struct sim_node *n = arg;

    n->used = n->up_calls.promised(n->up_calls.arg, term);
    n->used_known = true;
    return n->used;
}

/* The worker's round has acknowledged these: who waits for them hears it now. */
static void on_acknowledged(void *arg)
{
    struct sim_node *n = arg;

    for (const struct lcommit *c = n->space->system->settling; c != NULL && n->up;
         c = c->next_settling)
        if (c->state == LCOMMIT_PROPOSED)
            check_ack(n->world, n, c->cmd.slot, c->cmd.ts);
    n->up_calls.acknowledged(n->up_calls.arg);
}

static void on_applied(void *arg, slot_no slot, tstamp ts)
{
    struct sim_node *n = arg;

    if (n->up)
        check_applied(n->world, n, slot, ts);
    n->up_calls.applied(n->up_calls.arg, slot, ts);
}

/* -------- life -------- */

void space_init(struct world *w, struct sim_node *n)
{
    struct err err;

    n->metrics = metrics_new();
    if (tt_open(&(struct tt_options){.source = "simulated"}, &n->tt, &err) != ST_OK)
        ASSERT(!"a simulated clock that does not open");
    n->txn_hand = (struct txn_hand){.arg = n,
                                    .mono = hand_mono,
                                    .send = hand_send,
                                    .call = hand_call,
                                    .reply = hand_reply,
                                    .peer_up = hand_peer_up,
                                    .sleep = hand_sleep,
                                    .run_others = hand_run_others,
                                    .preempt = hand_preempt};
    proofs_init(n);
    space_set_time(w, n);
}

uint64_t space_count_splits(const struct sim_node *n)
{
    return (uint64_t)metric_get(
        metrics_counter(n->metrics, "meridian_tablet_splits_total", "Tablets that it has split."));
}

void space_fini(struct sim_node *n)
{
    tt_close(n->tt);
    metrics_free(n->metrics);
}

void space_set_time(struct world *w, struct sim_node *n)
{
    struct tt_interval now = clock_now(w, n);
    int64_t bound = n->clock.bound_ns;

    n->looked_at = w->now;
    if (tt_is_void(now))
        tt_sim_set(n->tt, w->now, 0, -1);
    else
        tt_sim_set(n->tt, now.earliest + bound, 0, bound);
}

/* The thread that looks after its tablets. */
static void run_splits(void *arg)
{
    struct sim_node *n = arg;

    while (n->up && !n->stopping) {
        int64_t pause;

        (void)splits_thaw_round(n->splits);
        pause = splits_round(n->splits);
        fiber_sleep(n->world, NULL, pause < 2LL * NS_PER_S ? pause : 2LL * NS_PER_S);
    }
}

static void start_splits(struct world *w, struct sim_node *n)
{
    struct splits_options o = {.space = n->space,
                               .metrics = n->metrics,
                               .limits = w->prof.limits,
                               .tablets_max = TABLETS_MAX,
                               .merge_after_ns = 2 * NS_PER_S};

    if (o.limits.bytes == 0 && o.limits.keys_per_s == 0 && !w->prof.merges)
        return;
    n->splits = splits_new(&o);
    fiber_start(w, n, run_splits, n);
}

void space_start(struct world *w, struct sim_node *n)
{
    struct txn_space_options o = {.node = n->id,
                                  .store = n->store,
                                  .tt = n->tt,
                                  .metrics = n->metrics,
                                  .op_timeout_ns = OP_TIMEOUT_NS,
                                  .lease_ns = w->prof.lease_ns,
                                  .proofs = &n->taker,
                                  .load = {.every = 3, .window_ns = LOAD_WINDOW_NS},
                                  .writes_memory =
                                      n->id % 2 == 0 ? 0 : 500, /* bytes: spills a few rows */
                                  .listed_parts_max = n->id % 2,
                                  .hand = &n->txn_hand};
    struct group *g = node_group(n);
    struct err err;

    if (txn_space_open(&o, &n->space, &err) != ST_OK)
        ASSERT(!"a space that does not open");
    leader_upcalls(n->space->system, &n->up_calls);
    group_set_upcalls(g, &(struct group_upcalls){.arg = n,
                                                 .leading = on_leading,
                                                 .yield = on_yield,
                                                 .lost = on_lost,
                                                 .promised = on_promised,
                                                 .acknowledged = on_acknowledged,
                                                 .applied = on_applied});
    if (w->prof.may_rest) { /* as groups do that a server has besides its first */
        g->awake = false;
        g->paxos->o.may_rest = true;
    }
    n->term = 0;
    n->task_due = n->dozes = false;
    n->n_serving = 0;
    n->slept_ns = 0;
    for (size_t i = 0; i <= NODES_MAX; i++)
        n->reached[i] = w->now;
    sim_event(w, w->now + rng_between(&w->rng, 0, 100 * NS_PER_MS), EV_TICK, n->id, ++n->tick, 0,
              NULL);
    start_splits(w, n);
}

void space_shut(struct sim_node *n)
{
    upgrades_shut(n);
    txn_space_stop(n->space);
}

void space_end(struct sim_node *n)
{
    ASSERT(!n->up);
    while (n->calls != NULL)
        call_fails(n, n->calls->id, ST_UNKNOWN);
    fibers_run(n->world, n, true);
    upgrades_end(n);
    splits_free(n->splits);
    n->splits = NULL;
    txn_space_close(n->space);
    n->space = NULL;
    hang_up(n->world, n->id);
}

/* -------- turns -------- */

static void tick(struct world *w, struct sim_node *n)
{
    int64_t pause = txn_step_tick(n->space);

    n->dozes = !txn_step_is_roused(n->space);
    sim_event(w, w->now + pause, EV_TICK, n->id, ++n->tick, 0, NULL);
}

void space_event(struct world *w, struct sim_node *n, const struct event *e)
{
    if (e->kind == EV_FIBER)
        fiber_event(w, e->ptr, e->a);
    else if (e->kind == EV_CALL_ENDS)
        call_fails(n, e->a, (enum status)e->b);
    else if (e->a == n->tick && !n->stopping)
        tick(w, n);
}

void space_stirred(struct world *w, struct sim_node *n)
{
    if (n->dozes && txn_step_is_roused(n->space)) {
        n->dozes = false;
        sim_event(w, w->now + NS_PER_US, EV_TICK, n->id, ++n->tick, 0, NULL);
    }
    if (!n->task_due && n->n_serving < SPACE_THREADS_MIN && txn_step_has_task(n->space)) {
        n->task_due = true;
        n->n_serving++;
        fiber_start(w, n, run_tasks, n);
    }
    fibers_stirred(w, n);
}

struct look {
    struct world *world;
    struct sim_node *node;
};

/* Came with the leadership, and its gateway could not say that it ended: it was no more, or for long nobody led. Then the silence ends it. */
static bool is_left_behind(const struct look *l, const struct ltxn *x)
{
    const struct sim_node *gateway = sim_node(l->world, x->gateway);

    return x->handed && (!gateway->up || x->node.id.start < gateway->born_at ||
                         x->node.id.start < l->world->heal_at);
}

/* The time since `since` in which a leader could have accepted a release. */
static int64_t time_with_leader_ns(const struct world *w, int64_t since)
{
    int64_t ns = w->now - since;

    for (size_t i = w->n_gaps; i > 0 && w->gaps[i - 1].ended_at > since; i--) {
        const struct leader_gap *gap = &w->gaps[i - 1];

        ns -= gap->length_ns < gap->ended_at - since ? gap->length_ns : gap->ended_at - since;
    }
    return ns;
}

/* A gateway names its open transactions to their leader, every two seconds. */
static void check_wanted(void *arg, struct idnode *idn)
{
    const struct look *l = arg;
    const struct ltxn *x = KEYTREE_OWNER(idn, struct ltxn, node);
    int64_t heard_at = clock_true_of_mono(l->node, x->heard_mono);

    if (!is_left_behind(l, x) && !session_is_open(l->world, idn->id) && x->gateway != l->node->id &&
        x->commit == NULL && heard_at > l->world->heal_at &&
        time_with_leader_ns(l->world, heard_at) > 2 * SPACE_HEARD_MS * (int64_t)NS_PER_MS)
        sim_fail(l->world, "n%u keeps locks of transaction %lld.%u.%u, which has ended",
                 l->node->id, (long long)idn->id.start, idn->id.gateway, idn->id.counter);
}

void space_check_locks(struct world *w, struct sim_node *n)
{
    struct look look = {w, n};

    if (n->up)
        idmap_each(&n->space->system->txns, check_wanted, &look);
}
