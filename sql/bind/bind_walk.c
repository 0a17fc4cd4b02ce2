/* The deep walk: through subqueries into the blocks below. */
#include "sql/bind/bind_walk.h"

/* One of the two callbacks is set. */
struct walk {
    enum walk_step (*visit)(void *arg, const struct bx *e, unsigned level);
    void (*fn)(void *arg, const struct bx *e, unsigned level);
    void *arg;
    unsigned level;
    bool stopped;
    bool enters_all; /* also the blocks that are not correlated */
};

static void walk_query(struct walk *w, const struct query *q);

static bool walk_node(void *arg, struct bx **child)
{
    struct walk *w = arg;

    if (w->fn != NULL) {
        w->fn(w->arg, *child, w->level);
    } else {
        enum walk_step step = w->stopped ? WALK_STOP : w->visit(w->arg, *child, w->level);

        w->stopped = step == WALK_STOP;
        if (step != WALK_ON)
            return !w->stopped;
    }
    if ((*child)->kind == BX_CONST || (*child)->kind == BX_PARAM || (*child)->kind == BX_VAR)
        return true;
    if (bx_each(*child, walk_node, w) && (*child)->kind == BX_SUBQUERY)
        walk_query(w, (*child)->subquery->query);
    return !w->stopped;
}

static void walk_list(struct walk *w, struct bx **items, size_t n)
{
    for (size_t i = 0; i < n; i++)
        (void)walk_node(w, &items[i]);
}

static void walk_one(struct walk *w, struct bx *e)
{
    if (e != NULL)
        (void)walk_node(w, &e);
}

static void walk_jtree(struct walk *w, const struct jtree *j)
{
    if (j == NULL)
        return;
    for (size_t i = 0; i < j->n_parts; i++)
        walk_jtree(w, j->parts[i]);
    walk_list(w, j->conds, j->n_conds);
}

static void walk_rte(struct walk *w, const struct rte *r)
{
    if (r->kind == RTE_QUERY)
        walk_query(w, r->query);
    walk_list(w, r->calls, r->n_calls);
    walk_list(w, r->policies, r->n_policies);
}

static void walk_calls(struct walk *w, const struct row_calls *calls)
{
    for (size_t i = 0; i < calls->n; i++)
        walk_one(w, calls->items[i].call);
}

static bool each_of(struct bx **items, size_t n, bool (*fn)(void *arg, struct bx **child),
                    void *arg)
{
    for (size_t i = 0; i < n; i++) {
        if (items[i] != NULL && !fn(arg, &items[i]))
            return false;
    }
    return true;
}

static bool each_over(struct bx_over *c, bool (*fn)(void *arg, struct bx **child), void *arg)
{
    return each_of(c->args, c->n_args, fn, arg) && each_of(&c->filter, 1, fn, arg) &&
           each_of(&c->frame->start.offset, 1, fn, arg) &&
           each_of(&c->frame->end.offset, 1, fn, arg);
}

bool query_each_window(const struct query *q, bool (*fn)(void *arg, struct bx **child), void *arg)
{
    for (size_t i = 0; i < q->n_windows; i++) {
        struct bx_window *w = q->windows[i];

        if (!each_of(w->partition, w->n_partition, fn, arg))
            return false;
        for (size_t k = 0; k < w->n_order; k++) {
            if (!fn(arg, &w->order[k].key))
                return false;
        }
        for (size_t k = 0; k < w->n_calls; k++) {
            if (!each_over(w->calls[k], fn, arg))
                return false;
        }
    }
    return true;
}

static void walk_block(struct walk *w, const struct query *q)
{
    if (q->kind == QUERY_SELECT)
        walk_list(w, q->targets, q->n_targets);
    walk_list(w, q->where, q->n_where);
    walk_list(w, q->group_keys, q->n_group_keys);
    walk_one(w, q->having);
    walk_calls(w, &q->key_calls);
    walk_calls(w, &q->target_calls);
    walk_jtree(w, q->from);
    for (size_t i = 0; i < q->n_aggs; i++) {
        walk_list(w, q->aggs[i]->args, q->aggs[i]->n_args);
        walk_one(w, q->aggs[i]->filter);
        for (size_t o = 0; o < q->aggs[i]->n_order; o++)
            walk_one(w, q->aggs[i]->order[o].key);
    }
    (void)query_each_window(q, walk_node, w);
    for (size_t i = 0; i < q->n_rows; i++)
        walk_list(w, q->rows[i], q->n_visible);
    for (size_t i = 0; i < q->n_rtes; i++)
        walk_rte(w, q->rtes[i]);
    walk_one(w, q->limit);
    walk_one(w, q->offset);
    for (size_t i = 0; i < q->n_withs; i++) {
        walk_query(w, q->withs[i]->query);
        if (q->withs[i]->step != NULL)
            walk_query(w, q->withs[i]->step);
    }
    if (q->kind == QUERY_SETOP) {
        walk_query(w, q->left);
        walk_query(w, q->right);
    }
}

static void walk_query(struct walk *w, const struct query *q)
{
    if (q == NULL || !(q->correlated || w->enters_all))
        return;
    w->level++;
    walk_block(w, q);
    w->level--;
}

void query_walk(const struct query *q, void (*fn)(void *arg, const struct bx *e, unsigned level),
                void *arg)
{
    struct walk w = {.fn = fn, .arg = arg};

    walk_block(&w, q);
}

void query_walk_all(const struct query *q,
                    void (*fn)(void *arg, const struct bx *e, unsigned level), void *arg)
{
    struct walk w = {.fn = fn, .arg = arg, .enters_all = true};

    walk_block(&w, q);
}

void bx_walk(const struct bx *e, void (*fn)(void *arg, const struct bx *e, unsigned level),
             void *arg)
{
    struct walk w = {.fn = fn, .arg = arg};
    struct bx *root = (struct bx *)(uintptr_t)e; /* only looked at */

    (void)walk_node(&w, &root);
}

bool bx_visit(const struct bx *e,
              enum walk_step (*fn)(void *arg, const struct bx *e, unsigned level), void *arg)
{
    struct walk w = {.visit = fn, .arg = arg};
    struct bx *root = (struct bx *)(uintptr_t)e; /* only looked at */

    return !walk_node(&w, &root);
}

static enum walk_step stop_at_trait(void *arg, const struct bx *e, unsigned level)
{
    (void)level;
    return bx_has(e, *(const unsigned *)arg) ? WALK_STOP : WALK_ON;
}

bool bx_contains(const struct bx *e, unsigned traits)
{
    return bx_visit(e, stop_at_trait, &traits);
}

bool query_contains(const struct query *q, unsigned traits)
{
    struct walk w = {.visit = stop_at_trait, .arg = &traits};

    walk_block(&w, q);
    return w.stopped;
}
