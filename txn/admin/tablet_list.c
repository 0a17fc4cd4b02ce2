#include "txn/admin/tablet_list.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/gateway/fan_out.h"

/* An answer, and the keys for which it counts. */
struct described {
    struct key_span covered;
    struct txn_tablet tablet;
};

struct listing {
    struct txn_space *s;
    const struct key_span *spans;
    size_t n_spans;
    struct arena *mem;
    ARRAY_OF(struct described)
};

static bool skip_to_span(void *arg, struct key_span *io_keys)
{
    const struct listing *l = arg;

    return fan_out_skip_to_span(l->spans, l->n_spans, io_keys);
}

static bool ask_tablet(void *arg, struct key_span keys, struct async_op *a)
{
    op_init(&a->op, ((struct listing *)arg)->s, REQUEST_TABLET, &a->mem);
    op_limit(&a->op, NULL);
    a->op.rq.start = keys.start;
    return true;
}

static enum status take_tablet(void *arg, const struct op *op, struct key_span *io_covered,
                               struct err *err)
{
    struct listing *l = arg;
    const struct txn_tablet *t = op->a.tablet;
    struct described *d;

    if (op->st != ST_OK)
        return op_result(op, err);
    if (!key_span_contains(KEY_SPAN_OF(t), io_covered->start))
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "node %u has described another tablet than was requested", t->leader);
    io_covered->end = key_end_min(io_covered->end, t->end);
    d = ARRAY_PUSH(l);
    *d = (struct described){key_span_copy(l->mem, *io_covered), *t};
    d->tablet.start = arena_copy(l->mem, t->start);
    d->tablet.end = arena_copy(l->mem, t->end);
    if (op->n_calls > 0 && !routes_find(&l->s->routes, t->start, false, NULL).here)
        routes_learn(&l->s->routes,
                     &(struct route){
                         .range = {.start = t->start, .end = t->end, .generation = t->generation},
                         .group = t->group,
                         .leader = t->leader});
    return ST_OK;
}

static int by_covered(const void *a, const void *b)
{
    return bytes_cmp(((const struct described *)a)->covered.start,
                     ((const struct described *)b)->covered.start);
}

/* The leaders have answered at different moments, so their ranges may overlap. Then each keeps the
 * keys for which it was asked. */
static void append(struct txn_tablets *io, const struct described *next)
{
    struct txn_tablet *last = io->n > 0 ? &io->items[io->n - 1] : NULL, t = next->tablet;

    if (last != NULL && key_before_end(t.start, last->end)) {
        if (last->group == t.group) { /* it has absorbed its neighbor */
            t.start = last->start;
            *last = t;
            return;
        }
        t.start = key_end_min(last->end, next->covered.start);
        last->end = t.start;
    }
    io->items[io->n++] = t;
}

enum status txn_tablets_of_spans(struct txn_space *s, const struct key_span *spans, size_t n,
                                 const struct txn_patience *how, struct arena *mem,
                                 struct txn_tablets *out, struct err *err)
{
    struct listing l = {.s = s, .spans = spans, .n_spans = n, .mem = mem};
    const struct fan_out_work work = {
        .arg = &l, .narrow = skip_to_span, .prepare = ask_tablet, .take = take_tablet};
    enum status st = ST_OK;

    if (n > 0)
        TRY(fan_out_run(s, (struct key_span){spans[0].start, spans[n - 1].end}, &work, how, err));
    if (l.n > 1)
        qsort(l.items, l.n, sizeof *l.items, by_covered);
    *out = (struct txn_tablets){arena_alloc(mem, (l.n + 1) * sizeof *out->items), 0};
    for (size_t i = 0; i < l.n; i++)
        append(out, &l.items[i]);
out:
    ARRAY_FINI(&l);
    return st;
}

enum status txn_tablets_in(struct txn_space *s, struct key_span keys,
                           const struct txn_patience *how, struct arena *mem,
                           struct txn_tablets *out, struct err *err)
{
    return txn_tablets_of_spans(s, &keys, !key_span_is_empty(keys), how, mem, out, err);
}

size_t txn_tablets_find(const struct txn_tablets *list, struct bytes key)
{
    size_t low = 0, high = list->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (key_before_end(key, list->items[middle].end))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

struct closing {
    struct txn_space *s;
    const struct txn_tablets *list;
    tstamp t;
};

static bool skip_to_open(void *arg, struct key_span *io_keys)
{
    const struct closing *c = arg;
    size_t i = txn_tablets_find(c->list, io_keys->start);

    while (i < c->list->n && c->list->items[i].safe_ts >= c->t)
        i++;
    if (i < c->list->n)
        *io_keys = key_span_intersect(*io_keys, KEY_SPAN_OF(&c->list->items[i]));
    return i < c->list->n;
}

static bool ask_close(void *arg, struct key_span keys, struct async_op *a)
{
    const struct closing *c = arg;

    op_init(&a->op, c->s, REQUEST_CLOSE, &a->mem);
    op_limit(&a->op, NULL);
    a->op.rq.start = keys.start;
    a->op.rq.t = c->t;
    return true;
}

static enum status take_close(void *arg, const struct op *op, struct key_span *io_covered,
                              struct err *err)
{
    (void)arg;
    (void)io_covered;
    return op_result(op, err);
}

enum status txn_tablets_close(struct txn_space *s, const struct txn_tablets *list, tstamp t,
                              const struct txn_patience *how, struct err *err)
{
    struct closing c = {s, list, t};
    const struct fan_out_work work = {
        .arg = &c, .narrow = skip_to_open, .prepare = ask_close, .take = take_close};

    return fan_out_run(s, (struct key_span){0}, &work, how, err);
}

static bool is_closed(const struct txn_tablets *list, tstamp t)
{
    for (size_t i = 0; i < list->n; i++)
        if (list->items[i].safe_ts < t)
            return false;
    return true;
}

/* An answer to REQUEST_CLOSE does not say which keys it covers, so the next list checks that. */
static enum status list_closed(struct txn_space *s, struct key_span keys, tstamp t,
                               const struct txn_patience *how, struct arena *mem,
                               struct txn_tablets *out, struct err *err)
{
    enum status st;

    while ((st = txn_tablets_in(s, keys, how, mem, out, err)) == ST_OK && !is_closed(out, t))
        TRY(txn_tablets_close(s, out, t, how, err));
out:
    return st;
}

enum status txn_tablets_after(struct txn_space *s, struct key_span keys, tstamp t,
                              const struct txn_patience *how, struct arena *mem,
                              struct txn_tablets *out, struct err *err)
{
    enum status st = space_wait_after(s, t, space_mono(s) + s->o.op_timeout_ns, err);

    return st == ST_OK ? list_closed(s, keys, t, how, mem, out, err) : st;
}

enum status txn_stable_ts(struct txn_space *s, tstamp *out_ts, struct err *err)
{
    struct txn_tablets all;
    struct arena mem;
    tstamp now;
    enum status st;

    arena_init(&mem, 0);
    TRY(space_now(s, &now, err));
    TRY(list_closed(s, (struct key_span){0}, now, NULL, &mem, &all, err));
    *out_ts = now;
out:
    arena_fini(&mem);
    return st;
}
