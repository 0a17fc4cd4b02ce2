/*
 * Grouping. Aggregation takes the rows of a block and gives rows of group keys and aggregate results in the same
 * frame. A key that is a plain column comes back into the column's own slot, so that correlated subqueries find
 * it there; other keys and all results get slots of their own. This pass replaces what stands above the
 * aggregation by these slots, and refuses columns that a group does not determine (42803).
 */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/catalog/index_collations.h"
#include "sql/expr/expr_match.h"
#include "sql/func/agg_within.h"
#include "sql/limits.h"

struct regroup {
    struct binder *b;
    struct query *q;
    unsigned first_slot; /* slots from here on are made by the aggregation */
    unsigned level;      /* how many blocks further in than q's expressions we look */
    unsigned
        below; /* what a constant stands for is looked at as if it stood there: so much of `level` */
    enum status st;
    struct err *err;
};

static struct rte *rte_of_slot(const struct query *q, unsigned slot)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        if (rte_has_slot(q->rtes[i], slot))
            return q->rtes[i];
    }
    return NULL;
}

/* The result of an aggregate, which a subquery of this query may hold as well, or of a window function. */
static bool is_result_slot(const struct query *q, unsigned slot)
{
    for (size_t i = 0; i < q->n_aggs; i++) {
        if (q->aggs[i]->slot == slot)
            return true;
    }
    return is_window_slot(q, slot);
}

/* Does the key count in all grouping sets? */
static bool counts_always(const struct query *q, size_t key)
{
    for (size_t i = 0; i < q->n_sets; i++)
        if ((q->sets[i] >> key & 1) == 0)
            return false;
    return true;
}

/* A COLLATE on the key may put several values of its column into one group. */
static bool is_recollated(const struct bx *key)
{
    return key->decl.is_explicit && !collation_is_basic(key->decl.collation);
}

static bool is_key_slot(const struct query *q, unsigned slot, bool always)
{
    for (size_t i = 0; i < q->n_group_keys; i++) {
        if (always && is_recollated(q->group_keys[i]))
            continue;
        if (q->group_keys[i]->kind == BX_VAR && q->group_keys[i]->var.level == 0 &&
            q->group_keys[i]->var.slot == slot && (!always || counts_always(q, i)))
            return true;
    }
    return false;
}

/* All parts of the table's primary key are group keys: they determine the rest of its row. */
static bool determined_by_keys(const struct query *q, const struct rte *r)
{
    const struct index *pk;

    if (r == NULL || r->table == NULL || (q->n_sets > 0 && q->n_group_keys == SET_KEYS_MAX))
        return false;
    pk = table_finding_key(r->table);
    if (pk == NULL || !index_has_sort_keys(pk) || pk->state != INDEX_PUBLIC)
        pk = &r->table->indexes[0];
    for (size_t i = 0; i < pk->n_parts; i++) {
        if (!is_key_slot(q, r->slot + pk->parts[i].column, true))
            return false;
    }
    return true;
}

static void add_key(struct regroup *g, struct bx *key, unsigned slot)
{
    struct query *q = g->q;

    q->group_slots = ARENA_COPY(g->b->mem, q->group_slots, q->n_group_keys, 1);
    q->group_slots[q->n_group_keys] = slot;
    for (size_t i = 0; i < q->n_sets; i++)
        q->sets[i] |= UINT64_C(1) << q->n_group_keys;
    bx_append(g->b, &q->group_keys, &q->n_group_keys, key);
}

static bool check_var(struct regroup *g, const struct bx *e)
{
    struct query *q = g->q;
    struct rte *r;

    if (e->var.level != g->level || e->var.slot >= g->first_slot ||
        is_key_slot(q, e->var.slot, false) || is_result_slot(q, e->var.slot))
        return true;
    r = rte_of_slot(q, e->var.slot);
    if (determined_by_keys(q, r)) {
        r->by_key = true;
        add_key(g, bx_var(g->b, 0, e->var.slot, e->type, e->typmod, e->var.table, e->var.name),
                e->var.slot);
        return true;
    }
    if (g->level == 0)
        g->st = err_set(g->err, ST_REJECT, SQLSTATE_GROUPING_ERROR,
                        "column \"%s.%s\" must appear in the GROUP BY clause or be used in an "
                        "aggregate function",
                        e->var.table != NULL ? e->var.table : "?",
                        e->var.name != NULL ? e->var.name : "?");
    else
        g->st = err_set(g->err, ST_REJECT, SQLSTATE_GROUPING_ERROR,
                        "subquery uses ungrouped column \"%s.%s\" from outer query",
                        e->var.table != NULL ? e->var.table : "?",
                        e->var.name != NULL ? e->var.name : "?");
    if (g->err != NULL)
        (void)err_position(g->err, e->pos);
    return false;
}

/* Below a subquery nothing is replaced, only looked at. */
static void check_inner(void *arg, const struct bx *e, unsigned level)
{
    struct regroup *g = arg;
    unsigned below = g->below;

    if (e->kind == BX_VAR && below + level > 0 && g->st == ST_OK) {
        g->level = below + level;
        (void)check_var(g, e);
        g->level = 0;
    }
    if (e->kind == BX_CONST && e->stands_for != NULL) {
        g->below = below + level;
        bx_walk(e->stands_for, check_inner, g);
        g->below = below;
    }
}

/* Returns the number of the key that `e` means, or n_group_keys. A target that GROUP BY names is
 * its own key, even if an earlier key has the same volatile call. */
static size_t key_of(const struct query *q, const struct bx *e)
{
    size_t i = 0;

    for (size_t k = 0; e->kind == BX_CONST && e->stands_for != NULL && k < q->n_group_keys; k++) {
        const struct bx *key = q->group_keys[k];

        if (key->kind == BX_CONST && key->stands_for != NULL &&
            bx_matches(e->stands_for, key->stands_for))
            return k;
    }
    /* Another constant is a key, and NULL in sets without it, only if GROUP BY names it. */
    if (e->kind == BX_CONST && q->n_sets == 0)
        return q->n_group_keys;
    while (i < q->n_group_keys && e != q->group_keys[i])
        i++;
    if (i < q->n_group_keys || e->kind == BX_CONST)
        return i;
    for (i = 0; i < q->n_group_keys && !bx_matches(e, q->group_keys[i]);)
        i++;
    return i;
}

static bool replace(void *arg, struct bx **child)
{
    struct regroup *g = arg;
    struct query *q = g->q;
    struct bx *e = *child;
    size_t key;

    g->st = limit_time(g->b->opts->env, g->err);
    if (g->st != ST_OK)
        return false;
    key = key_of(q, e);
    if (key < q->n_group_keys) {
        if (e->kind != BX_VAR)
            *child = bx_var(g->b, 0, q->group_slots[key], e->type, e->typmod, NULL, NULL);
        (*child)->decl = e->decl;
        return true;
    }
    if (e->kind == BX_AGG) {
        *child = bx_var(g->b, 0, e->agg->slot, e->type, e->typmod, NULL, e->agg->agg->name);
        (*child)->decl = e->decl;
        return true;
    }
    if (bx_is_grouping(e)) {
        g->st = bind_grouping_value(g->b, q, e, g->err);
        return g->st == ST_OK;
    }
    if (e->kind == BX_CONST)
        return e->stands_for == NULL || replace(g, &e->stands_for);
    if (e->kind == BX_VAR)
        return check_var(g, e);
    if (e->kind == BX_SUBQUERY)
        bx_walk(e, check_inner, g);
    return g->st == ST_OK && bx_each(e, replace, g);
}

/* The direct arguments of WITHIN GROUP are evaluated for a group, too. */
static bool replace_direct(struct regroup *g, struct bx_agg *a)
{
    for (size_t i = 0; agg_is_within(a->agg) && i < a->n_args; i++) {
        if (!replace(g, &a->args[i]))
            return false;
    }
    return true;
}

enum status bind_grouping(struct binder *b, struct block *k, struct err *err)
{
    struct query *q = k->query;
    struct regroup g = {.b = b, .q = q, .st = ST_OK, .err = err, .first_slot = q->n_slots};

    q->group_slots = arena_alloc(b->mem, (q->n_group_keys + 1) * sizeof *q->group_slots);
    for (size_t i = 0; i < q->n_group_keys; i++) {
        struct bx *key = q->group_keys[i];

        q->group_slots[i] =
            key->kind == BX_VAR && key->var.level == 0 ? key->var.slot : query_slots(q, 1);
    }
    for (size_t i = 0; i < q->n_targets; i++) {
        if (!replace(&g, &q->targets[i]))
            return g.st;
    }
    for (size_t i = 0; i < q->n_aggs; i++) {
        if (!replace_direct(&g, q->aggs[i]))
            return g.st;
    }
    if (q->having != NULL && !replace(&g, &q->having))
        return g.st;
    if (!query_each_window(q, replace, &g))
        return g.st;
    return ST_OK;
}
