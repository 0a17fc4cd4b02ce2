#include "txn/admin/sweep.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/gateway/fan_out.h"

struct sweep {
    struct txn_space *s;
    const struct txn_tablets *list;
    const struct txn_erasure *what;
    size_t replica;   /* the index of those that this pass asks */
    bool *unfinished; /* for each tablet */
    bool any_unfinished;
    node_id *down;
};

static bool cut_to_tablet(void *arg, struct key_span *io_keys)
{
    const struct txn_tablets *list = ((const struct sweep *)arg)->list;
    size_t i = txn_tablets_find(list, io_keys->start);

    ASSERT(i < list->n);
    io_keys->end = key_end_min(io_keys->end, list->items[i].end);
    return true;
}

static bool ask_replica(void *arg, struct key_span keys, struct async_op *a)
{
    const struct sweep *w = arg;
    const struct txn_tablet *t = &w->list->items[txn_tablets_find(w->list, keys.start)];
    node_id node = w->replica < t->n_replicas ? t->replicas[w->replica] : 0;

    if (node == 0)
        return false;
    if (node != w->s->o.node && !space_peer_up(w->s, node)) {
        *w->down = node;
        return false;
    }
    op_init(&a->op, w->s, REQUEST_SWEEP, &a->mem);
    op_limit(&a->op, NULL);
    a->op.node = node;
    a->op.once = true;
    a->op.rq.start = keys.start;
    a->op.rq.end = keys.end;
    a->op.rq.t = w->what->died;
    return true;
}

static enum status take_sweep(void *arg, const struct op *op, struct key_span *io_covered,
                              struct err *err)
{
    struct sweep *w = arg;

    if (op->st == ST_OK)
        return ST_OK;
    w->any_unfinished = w->unfinished[txn_tablets_find(w->list, io_covered->start)] = true;
    (void)err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "node %u to erase dropped rows: %.180s",
                  op->node, op->err.msg);
    return ST_OK;
}

static enum status sweep_reachable(struct sweep *w, const struct txn_patience *how, struct err *err)
{
    const struct fan_out_work work = {
        .arg = w, .narrow = cut_to_tablet, .prepare = ask_replica, .take = take_sweep};
    size_t n_replicas = 0;
    enum status st = ST_OK;

    w->any_unfinished = false;
    for (size_t i = 0; i < w->list->n; i++)
        if (w->list->items[i].n_replicas > n_replicas)
            n_replicas = w->list->items[i].n_replicas;
    for (w->replica = 0; w->replica < n_replicas; w->replica++)
        TRY(fan_out_run(w->s, KEY_SPAN_OF(w->what), &work, how, err));
    st = w->any_unfinished ? ST_RETRY : ST_OK;
out:
    return st;
}

/* A replica must have applied a command from after the drop. One is logged only where a reachable
 * replica is not done, so that waiting for a node that is down writes nothing. */
enum status txn_sweep_tablets(struct txn_space *s, const struct txn_tablets *list,
                              const struct txn_erasure *what, const struct txn_patience *how,
                              node_id *io_down, struct err *err)
{
    struct sweep w = {.s = s, .list = list, .what = what, .down = io_down};
    struct txn_tablets lagging = {xcalloc(list->n + 1, sizeof *lagging.items), 0};
    tstamp now;
    enum status st;

    w.unfinished = xcalloc(list->n + 1, sizeof *w.unfinished);
    st = sweep_reachable(&w, how, err);
    if (!w.any_unfinished)
        goto out;
    for (size_t i = 0; i < list->n; i++)
        if (w.unfinished[i])
            lagging.items[lagging.n++] = list->items[i];
    TRY(space_now(s, &now, err));
    (void)!txn_tablets_close(s, &lagging, now, how, NULL); /* the next pass shows a failure */
    st = sweep_reachable(&w, how, err);
out:
    free(w.unfinished);
    free(lagging.items);
    return st;
}
