#include "txn/gateway/txn_fan_out.h"

#include "base/check.h"
#include "base/mutant.h"
#include "txn/gateway/idle_tablets.h"
#include "txn/rpc/call_batch.h"
#include "txn/rpc/route_fetch.h"

enum { NO_WAIT_MS = 1, NO_LEADER_MS = 1000, OPTIONAL_MS = 200, ROUND_TRIPS = 4 };

bool txn_is_remote(const struct txn *t, struct bytes key, int mode)
{
    if (t->s->o.hand != NULL && mode != 0) /* the simulator has few tablets, and needs fan-outs */
        return true;
    return !wake_if_led_here(t->s, key) &&
           (mode != 0 || space_applied_at(t->s, key, key, false, t->read_ts) == NULL);
}

/* The catalog's replicas may lag behind a split, but not the leader that has just answered. */
static struct route find_route(struct txn *t, struct key_span keys, struct arena *mem)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    const struct route route = route_fetch_find(t->s, keys, 0, &how, mem);
    const node_id neighbor = t->last_called;

    if (route.group != 0 || neighbor == 0)
        return route;
    t->last_called = 0;
    return route_fetch_find(t->s, keys, neighbor, &how, mem);
}

bool txn_is_scattered(struct txn *t, struct key_span keys, int mode, size_t least,
                      bool (*narrow)(void *arg, struct key_span *io_keys), void *arg)
{
    group_id group = routes_find(&t->s->routes, keys.start, false, NULL).group;
    size_t n_remote = 0;
    struct arena mem;

    if (group != 0 && group == routes_find(&t->s->routes, keys.end, true, NULL).group)
        return false;
    arena_init(&mem, 0);
    for (struct key_span next = keys; narrow == NULL || narrow(arg, &next);) {
        struct route route;

        next.end = keys.end;
        route = find_route(t, next, &mem);
        n_remote += txn_is_remote(t, next.start, mode);
        if (n_remote == least || route.group == 0 || !range_holds(&route.range, next.start) ||
            !key_end_below(route.range.end, keys.end))
            break;
        next.start = route.range.end;
    }
    arena_fini(&mem);
    return n_remote == least;
}

static void limit_to(struct op *op, int64_t ms)
{
    op->deadline_mono_ns =
        space_mono(op->s) + ms * NS_PER_MS + ROUND_TRIPS * atomic_load(&op->s->farthest_rtt_ns);
}

/* A tablet without a leader must not keep the transaction's other locks out of order for long. */
static void limit_search(struct op *op)
{
    limit_to(op, NO_LEADER_MS);
}

void txn_limit_optional_read(struct op *op)
{
    limit_to(op, OPTIONAL_MS);
}

void txn_limit_past_read(const struct txn *t, struct op *op)
{
    if (t->past)
        txn_limit_optional_read(op);
}

void txn_prepare_no_wait(struct txn *t, struct op *op)
{
    txn_address(t, op);
    op->lock_timeout_ns = NO_WAIT_MS * (int64_t)NS_PER_MS;
    limit_search(op);
}

bool txn_take_answer(struct txn *t, const struct op *op, tstamp asked)
{
    bool locks = op->rq.mode != 0;

    if (locks && !MUTATED(parallel_locks_forgotten))
        txn_take_part(t, op);
    txn_saw(t, &op->a.seen);
    txn_tell_meter(t, op->rq.group, op->n_calls);
    t->n_calls += op->n_calls;
    t->n_journeys += !locks && op->n_calls > 0;
    if (op->st != ST_OK || t->lost_locks)
        return false;
    if (locks)
        txn_note_stood(t, op, asked);
    return true;
}

static size_t count_wanted(const struct txn *t, const struct txn_parts_work *work)
{
    size_t n = 0;

    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        n += p->at != 0 && p->term != 0 && work->wants(work->arg, p);
    return n;
}

struct asked_part {
    struct txn_part *part;
    struct async_op *a;
};

void txn_ask_parts(struct txn *t, const struct txn_parts_work *work)
{
    size_t n = count_wanted(t, work), i = 0;
    struct asked_part *asked;
    struct call_batch *batch;

    if (n < 2)
        return;
    asked = xcalloc(n, sizeof *asked);
    batch = call_batch_new(t->s, CALL_BATCH_ALL);
    call_batch_hold(batch);
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        struct async_op *a;

        if (p->at == 0 || p->term == 0 || !work->wants(work->arg, p))
            continue;
        a = async_op_new();
        txn_part_op_init(p, &a->op, work->kind);
        a->op.lock_timeout_ns = 0;
        limit_search(&a->op);
        if (work->prepare != NULL)
            work->prepare(work->arg, &a->op);
        async_op_use_batch(a, batch);
        async_op_start_here(a);
        asked[i++] = (struct asked_part){p, a};
    }
    ASSERT(i == n);
    call_batch_release(batch);
    for (i = 0; i < n; i++) {
        struct async_op *a = asked[i].a;

        while (!atomic_load(&a->ended))
            space_sleep(t->s, &a->waker, -1);
        txn_take_part(t, &a->op);
        if (a->op.st == ST_OK)
            work->succeeded(work->arg, asked[i].part);
        async_op_free(a);
    }
    call_batch_unref(batch);
    free(asked);
}

static bool is_unconfirmed(void *arg, const struct txn_part *p)
{
    (void)arg;
    return p->stood < p->txn->seen.newest;
}

static void confirm(void *arg, struct txn_part *p)
{
    (void)arg;
    p->stood = p->txn->seen.newest;
}

void txn_check_locks_at_once(struct txn *t)
{
    txn_ask_parts(t, &(struct txn_parts_work){
                         .kind = REQUEST_STANDS, .wants = is_unconfirmed, .succeeded = confirm});
}
