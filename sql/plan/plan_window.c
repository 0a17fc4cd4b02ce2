/* Window functions: the order that they need, and how early a LIMIT above them can stop. */
#include "sql/plan/plan_int.h"

enum { LOOKAHEAD_MAX = 100000 };

/* All that is known of a row before window functions look at it. */
static struct slot_set row_slots(struct planner *p, const struct query *q)
{
    struct slot_set s = {0};

    if (!q->grouped)
        return plan_slots_of(p, q, ~q->inner_only);
    for (size_t i = 0; i < q->n_group_keys; i++)
        slots_add(p, &s, q->group_slots[i]);
    for (size_t i = 0; i < q->n_aggs; i++)
        slots_add(p, &s, q->aggs[i]->slot);
    if (q->n_sets > 0)
        slots_add(p, &s, q->set_slot);
    return s;
}

/* The window that looks at the rows first; NULL: none does. */
static const struct bx_window *first_window(const struct query *q)
{
    for (size_t i = 0; i < q->n_windows; i++) {
        if (q->windows[i]->n_calls > 0)
            return q->windows[i];
    }
    return NULL;
}

bool plan_has_windows(const struct query *q)
{
    return first_window(q) != NULL;
}

static const struct bx_window *last_window(const struct query *q)
{
    const struct bx_window *last = NULL;

    for (size_t i = 0; i < q->n_windows; i++)
        last = q->windows[i]->n_calls > 0 ? q->windows[i] : last;
    return last;
}

/* The order in which a window needs its rows. */
static struct wanted_order window_order(struct planner *p, const struct bx_window *w)
{
    size_t n = w->n_partition + w->n_order;
    struct bx **exprs = arena_alloc(p->mem, (n + 1) * sizeof *exprs);
    struct order_item *items = arena_zalloc(p->mem, (n + 1) * sizeof *items);
    struct wanted_order order = {.exprs = exprs, .items = items};

    for (size_t i = 0; i < n; i++) {
        const struct bx_sort *s = i < w->n_partition ? NULL : &w->order[i - w->n_partition];
        struct bx *key = s == NULL ? w->partition[i] : s->key;
        bool again = false;

        for (size_t k = 0; k < order.n; k++)
            again |= bx_equal(exprs[k], key);
        if (again)
            continue;
        exprs[order.n] = key;
        items[order.n] = (struct order_item){.target = (unsigned)order.n,
                                             .desc = s != NULL && s->desc,
                                             .nulls_first = s != NULL && s->nulls_first};
        order.n++;
    }
    return order;
}

/* Rows leave the last window in its order. Returns the items of ORDER BY that this meets. */
static size_t items_met(struct planner *p, const struct query *q)
{
    struct wanted_order given = window_order(p, last_window(q));
    size_t i = 0;

    for (; !q->distinct && i < q->n_order && i < given.n; i++) {
        const struct order_item *o = &q->order[i];

        if (!bx_equal(q->targets[o->target], given.exprs[i]) || o->desc != given.items[i].desc ||
            o->nulls_first != given.items[i].nulls_first)
            break;
    }
    return i;
}

/* Lookahead */

/* Raises *io to the constant times `sign`. False: it is no constant, or too large. */
static bool add_offset(const struct bx *offset, int sign, size_t *io)
{
    int64_t rows;

    if (offset->kind != BX_CONST || offset->konst.null || offset->konst.i < -LOOKAHEAD_MAX ||
        offset->konst.i > LOOKAHEAD_MAX)
        return false;
    rows = sign * offset->konst.i;
    *io = rows > (int64_t)*io ? (size_t)rows : *io;
    return true;
}

static bool frame_is_near(const struct bx_window *w, const struct bx_frame *f, size_t *io)
{
    bool uses_peers =
        f->mode != FRAME_ROWS || (f->exclude != EXCLUDE_NOTHING && f->exclude != EXCLUDE_CURRENT);

    if (f->end.edge == EDGE_LAST || (uses_peers && w->n_order == 0))
        return false;
    return f->end.edge != EDGE_FOLLOWING ||
           (f->mode != FRAME_RANGE && add_offset(f->end.offset, 1, io));
}

static bool call_is_near(const struct bx_window *w, const struct bx_over *c, size_t *io)
{
    const enum func_window window = c->func != nullptr ? c->func->window : WINDOW_NONE;

    switch (window) {
    case WINDOW_ROW_NUMBER:
        return true;
    case WINDOW_RANK:
    case WINDOW_DENSE_RANK:
        return w->n_order > 0;
    case WINDOW_LAG:
        return c->n_args < 2 || add_offset(c->args[1], -1, io);
    case WINDOW_LEAD:
        *io = *io > 1 ? *io : 1;
        return c->n_args < 2 || add_offset(c->args[1], 1, io);
    case WINDOW_PERCENT_RANK:
    case WINDOW_CUME_DIST:
    case WINDOW_NTILE:
        return false;
    case WINDOW_FIRST_VALUE:
    case WINDOW_LAST_VALUE:
    case WINDOW_NTH_VALUE:
    case WINDOW_NONE:
        break;
    }
    return frame_is_near(w, c->frame, io);
}

/* True if no call looks further than the current row's peers and *out_rows rows or peer groups. */
static bool find_lookahead(const struct bx_window *w, size_t *out_rows)
{
    *out_rows = 0;
    for (size_t i = 0; i < w->n_calls; i++)
        if (!call_is_near(w, w->calls[i], out_rows))
            return false;
    return true;
}

struct wanted_order plan_window_order(struct planner *p, const struct query *q, double limit)
{
    const struct bx_window *w = first_window(q);
    struct wanted_order order = window_order(p, w);
    size_t lookahead;

    if (limit == 0 || w != last_window(q) || q->distinct || q->n_distinct_on > 0 ||
        (q->n_order > 0 && items_met(p, q) == 0))
        return order;
    if (find_lookahead(w, &lookahead))
        order.limit = limit + (double)lookahead;
    else if (w->n_partition > 0)
        order.limit = limit + plan_rows_per_group(p, q, w->partition[w->n_partition - 1]);
    order.partial = order.limit > 0;
    for (size_t i = 0; i < order.n; i++) /* a sort below the window evaluates them again */
        order.partial &= access_is_steady(order.exprs[i]);
    return order;
}

/* Nodes */

/* Completes the order of rows that meet its first items. The keys get slots of their own. */
static void sort_incrementally(struct planner *p, const struct query *q,
                               const struct wanted_order *order, size_t met,
                               struct block_plan *block)
{
    struct plan *keys = plan_over(p, PLAN_PROJECT, block->root);
    struct plan *sort = plan_over(p, PLAN_SORT, keys);

    keys->project.exprs = arena_alloc(p->mem, order->n * sizeof(struct bx *));
    memcpy(keys->project.exprs, order->exprs, order->n * sizeof(struct bx *));
    keys->project.out_slot = sort->sort.out_slot = block->n_slots;
    keys->project.n = sort->sort.n = sort->sort.n_targets = order->n;
    sort->sort.items = order->items;
    sort->sort.targets = order->exprs;
    sort->sort.n_presorted = met;
    sort->sort.along = row_slots(p, q);
    block->n_slots += (unsigned)order->n;
    block->root = sort;
}

/* One node for each order; it keeps what those below it have found. */
size_t plan_windows(struct planner *p, const struct query *q, const struct wanted_order *order,
                    size_t met, struct block_plan *block)
{
    struct slot_set slots = row_slots(p, q);
    bool stops_early = order->limit > 0 && (met > 0 || order->n == 0);

    if (met > 0 && met < order->n)
        sort_incrementally(p, q, order, met, block);
    for (size_t i = 0; i < q->n_windows; i++) {
        const struct bx_window *w = q->windows[i];
        struct plan *n;

        if (w->n_calls == 0)
            continue;
        n = block->root = plan_over(p, PLAN_WINDOW, block->root);
        n->window.window = w;
        n->window.sorted = (met > 0 || stops_early) && w == first_window(q);
        n->window.streams = stops_early && find_lookahead(w, &n->window.lookahead);
        for (size_t s = 0; s < slots.n; s++)
            slots_add(p, &n->window.slots, slots.slots[s]);
        for (size_t c = 0; c < w->n_calls; c++)
            slots_add(p, &slots, w->calls[c]->slot);
    }
    met = items_met(p, q);
    return met == q->n_order || stops_early ? met : 0;
}

bool plan_target_ascends(const struct query *q, size_t target)
{
    const struct bx_window *w = q->kind == QUERY_SELECT ? last_window(q) : NULL;
    const struct bx *e = w == NULL ? NULL : q->targets[target];

    if (w == NULL || w->n_partition > 0 || q->n_order > 0 || q->distinct || q->n_distinct_on > 0 ||
        e->kind != BX_VAR || e->var.level != 0)
        return false;
    for (size_t i = 0; i < w->n_calls; i++) {
        const struct func *f = w->calls[i]->func;

        if (w->calls[i]->slot == e->var.slot && f != NULL)
            return f->window == WINDOW_ROW_NUMBER || f->window == WINDOW_RANK ||
                   f->window == WINDOW_DENSE_RANK;
    }
    return false;
}
