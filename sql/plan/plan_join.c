/*
 * From FROM to nodes. Inner joins of a block are one list of units, whose order plan_order.c chooses. Outer joins stay where they were written, with
 * the cheaper kind of join.
 */
#include "base/arena_array.h"
#include "sql/plan/plan_move.h"
#include "sql/plan/plan_virtual.h"

#define LOOKUP_GAIN_MIN   1.5
#define LOOKUP_PRICE_MIN  50.0
#define LOOKUPS_TRIED_MAX 32
#define SEMI_SHARE_MIN    0.01 /* of the rows that pass: nobody knows as well as that */

static const struct wanted_order no_order = {.n = 0};

struct joined {
    struct plan *plan; /* NULL: nothing yet */
    rel_set mask;
    struct ordering ordering; /* joins keep the order of their outer rows */
    rel_set avail;            /* relations whose row is given, as all of this runs anew for each */
};

static bool is_semi(enum jtree_kind kind)
{
    return kind == JTREE_SEMI || kind == JTREE_ANTI;
}

static rel_set jtree_deps(const struct query *q, const struct jtree *j)
{
    rel_set deps = 0;

    if (j->kind == JTREE_RTE)
        return q->rtes[j->rte]->deps;
    if (is_semi(j->kind))
        return jtree_deps(q, j->parts[0]);
    for (size_t i = 0; i < j->n_parts; i++)
        deps |= jtree_deps(q, j->parts[i]);
    return deps & ~jtree_mask(j);
}

static enum status plan_jtree(struct planner *p, const struct query *q, const struct jtree *j,
                              struct pool *pool, rel_set avail, const struct wanted_order *order,
                              struct plan **out, struct ordering *out_ordering);

/* A relation by itself. */
static enum status plan_rte(struct planner *p, const struct query *q, unsigned rte,
                            struct pool *pool, rel_set avail, const struct wanted_order *order,
                            struct plan **out, struct ordering *out_ordering)
{
    struct rte *r = q->rtes[rte];
    struct access a;
    struct plan *n = NULL;

    *out_ordering = (struct ordering){.met = order->from};
    switch (r->kind) {
    case RTE_TABLE:
        access_choose(p, q, rte, pool, avail, order, &a);
        *out_ordering = a.ordering;
        *out = access_plan(p, q, rte, pool, avail, &a);
        return ST_OK;
    case RTE_WITH:
        if (!plan_with_at_mention(r->with)) {
            n = plan_new(p, PLAN_WITH);
            n->rel.rte = r;
            n->rows = n->cost = r->self && r->with->plan != NULL
                                    ? r->with->plan->root->rows * GUESS_RECURSION_GROWTH
                                    : GUESS_WITH_ROWS;
            break;
        }
        /* fall through */
    case RTE_QUERY:
        if (plan_derived(p, &(struct derived_use){q, rte, pool, avail, order}, &n, out_ordering) !=
            ST_OK)
            return ST_REJECT;
        plan_gates(p, pool, avail, n);
        break;
    case RTE_CALLS:
    case RTE_VIRTUAL:
        n = plan_new(p, r->kind == RTE_CALLS ? PLAN_CALLS : PLAN_VIRTUAL);
        n->rel.rte = r;
        n->rows = n->cost = r->kind == RTE_CALLS ? plan_call_rows(r) : GUESS_WITH_ROWS;
        break;
    }
    plan_take_filters(p, q, pool, avail | rel_bit(rte), n);
    if (n->kind == PLAN_VIRTUAL)
        view_plan_access(p, n);
    *out = n;
    return ST_OK;
}

void slots_add(struct planner *p, struct slot_set *s, unsigned slot)
{
    ARENA_EXTEND(p->mem, s->slots, s->n);
    s->slots[s->n++] = slot;
}

struct slot_set plan_slots_of(struct planner *p, const struct query *q, rel_set mask)
{
    struct slot_set s = {0};

    for (size_t i = 0; i < q->n_rtes; i++) {
        if ((mask >> i & 1) == 0)
            continue;
        for (size_t c = 0; c < q->rtes[i]->n_columns; c++) {
            if (q->rtes[i]->want[c])
                slots_add(p, &s, q->rtes[i]->slot + (unsigned)c);
        }
        if (q->rtes[i]->marks_rows)
            slots_add(p, &s, rte_mark_slot(q->rtes[i]));
    }
    return s;
}

/* Is the condition outer-expression = inner-expression of one type? */
static bool hash_key_of(const struct query *q, const struct bx *e, rel_set outer, rel_set inner,
                        struct hash_key *out)
{
    if (e->kind != BX_FUNC || e->func.func->cmp != CMP_EQ || e->func.n != 2 ||
        e->func.args[0]->type != e->func.args[1]->type)
        return false;
    for (int side = 0; side < 2; side++) {
        struct bx *o = e->func.args[side], *i = e->func.args[1 - side];
        rel_set mo = plan_mask(q, o), mi = plan_mask(q, i);

        if (mo != 0 && mi != 0 && (mo & ~outer) == 0 && (mi & ~inner) == 0) {
            *out = (struct hash_key){o, i};
            return true;
        }
    }
    return false;
}

/* NOT IN: (outer = inner) IS NOT FALSE, and nothing else is left to be asked. */
static bool take_null_aware(const struct query *q, struct pool *pool, rel_set outer, rel_set inner,
                            struct hash_key *out)
{
    struct cond *left = NULL;

    for (size_t i = 0; i < pool->n; i++) {
        if (pool->items[i].used)
            continue;
        if (left != NULL)
            return false;
        left = &pool->items[i];
    }
    if (left == NULL || left->e->kind != BX_TEST || left->e->test.test != TEST_FALSE ||
        !left->e->test.negated || !hash_key_of(q, left->e->test.arg, outer, inner, out))
        return false;
    left->used = true;
    return true;
}

/* FULL and LEFT must count a row as unmatched only by the whole ON condition: filters are part of the join. */
static struct plan *make_hash_join(struct planner *p, const struct query *q, enum jtree_kind kind,
                                   struct joined *outer, struct plan *inner, rel_set inner_mask,
                                   struct pool *pool)
{
    struct plan *n = plan_new(p, PLAN_HASHJOIN);
    struct shares shares = {.p = p, .q = q, .all = 1};
    rel_set known = outer->mask | outer->avail;

    n->child = outer->plan;
    n->inner = inner;
    n->join.join = kind;
    n->rows = outer->plan->rows * inner->rows;
    n->join.keys = arena_alloc(p->mem, (pool->n + 1) * sizeof *n->join.keys);
    for (size_t i = 0; i < pool->n; i++) {
        if (!pool->items[i].used &&
            hash_key_of(q, pool->items[i].e, known, inner_mask, &n->join.keys[n->join.n_keys])) {
            n->join.n_keys++;
            pool->items[i].used = true;
            if (!pool->items[i].sure)
                shares_add(&shares, pool->items[i].e);
        }
    }
    if (kind == JTREE_ANTI && n->join.n_keys == 0 &&
        take_null_aware(q, pool, known, inner_mask, &n->join.keys[0])) {
        n->join.n_keys = 1;
        n->join.null_aware = true;
    }
    n->rows *= shares_total(&shares);
    plan_take_filters(p, q, pool, known | inner_mask, n);
    n->join.inner_slots = plan_slots_of(p, q, inner_mask);
    n->join.outer_slots = plan_slots_of(p, q, outer->mask);
    n->cost = outer->plan->cost + inner->cost + COST_BUILD * inner->rows +
              outer->plan->rows * (n->join.n_keys > 0 ? COST_PROBE : COST_PAIR * inner->rows);
    return n;
}

static struct plan *make_nestloop(struct planner *p, const struct query *q, enum jtree_kind kind,
                                  struct joined *outer, struct plan *inner, rel_set inner_mask)
{
    struct plan *n = plan_new(p, PLAN_NESTLOOP);

    n->child = outer->plan;
    n->inner = inner;
    n->join.join = kind;
    n->join.inner_slots = plan_slots_of(p, q, inner_mask);
    n->join.outer_slots = plan_slots_of(p, q, outer->mask);
    n->rows = outer->plan->rows * inner->rows;
    n->cost = outer->plan->cost + outer->plan->rows * inner->cost;
    return n;
}

/* So many of the rows will probably be joined. */
static double rows_to_join(const struct joined *outer, const struct wanted_order *order)
{
    double rows = outer->plan->rows, limit = order->limit;

    if (limit == 0 || !ordering_helps(&outer->ordering, order))
        return rows;
    limit += rows * outer->ordering.ties;
    return limit < rows ? limit : rows;
}

/* True if an index of the unit, sought with values of the rows so far, beats reading it as a whole. */
static bool prefer_lookup(struct planner *p, const struct query *q, const struct joined *outer,
                          const struct unit *u, const struct pool *pool,
                          const struct wanted_order *order, struct access *out)
{
    double rows = rows_to_join(outer, order), inner;
    struct access alone;

    if (u->j->kind != JTREE_RTE || q->rtes[u->j->rte]->kind != RTE_TABLE)
        return false;
    access_choose(p, q, u->j->rte, pool, outer->mask, &no_order, out);
    if (!plan_looks_outside(out, pool, u->mask))
        return false;
    access_choose(p, q, u->j->rte, pool, 0, &no_order, &alone);
    inner = plan_relation_rows(p, q, u->j->rte, pool, 0);
    return rows * out->cost < alone.cost + inner * COST_BUILD + rows * COST_PROBE;
}

/* A lookup for each outer row. If no two of those tie in the order so far, its rows may go on with the rest. */
static void join_by_lookup(struct planner *p, const struct query *q, enum jtree_kind kind,
                           struct joined *outer, const struct unit *u, struct pool *pool,
                           const struct wanted_order *order, struct access *a)
{
    rel_set known = outer->mask | outer->avail;

    if (outer->ordering.unique && outer->ordering.met < order->n) {
        struct wanted_order rest = *order;

        rest.from = outer->ordering.met;
        rest.decided = outer->mask;
        access_choose(p, q, u->j->rte, pool, known, &rest, a);
        if (a->ordering.last_part == NULL)
            a->ordering.last_part = outer->ordering.last_part;
        a->ordering.ties = outer->ordering.ties;
        outer->ordering = a->ordering;
    } else {
        outer->ordering.unique = false;
    }
    outer->plan =
        make_nestloop(p, q, kind, outer, access_plan(p, q, u->j->rte, pool, known, a), u->mask);
    outer->mask |= u->mask;
}

static void join_by_hash(struct planner *p, const struct query *q, enum jtree_kind kind,
                         struct joined *outer, const struct joined *inner, struct pool *pool)
{
    outer->plan = make_hash_join(p, q, kind, outer, inner->plan, inner->mask, pool);
    outer->ordering.unique = false;
    outer->mask |= inner->mask;
}

/* It is run for each outer row: it is LATERAL, or looks up that row's values. */
static enum status join_dependent(struct planner *p, const struct query *q, enum jtree_kind kind,
                                  struct joined *outer, const struct unit *u, struct pool *pool)
{
    struct ordering any;
    struct plan *inner;
    enum status st =
        plan_jtree(p, q, u->j, pool, outer->mask | outer->avail, &no_order, &inner, &any);

    if (st != ST_OK)
        return st;
    outer->plan = make_nestloop(p, q, kind, outer, inner, u->mask);
    outer->ordering.unique = false;
    outer->mask |= u->mask;
    plan_take_filters(p, q, pool, outer->mask | outer->avail, outer->plan);
    return ST_OK;
}

/* Is the table to be made of the rows that are all kept? They are fewer, and nobody counts on their order. */
static bool is_swapped(enum jtree_kind kind, const struct joined *outer, const struct joined *inner,
                       const struct wanted_order *order)
{
    return kind == JTREE_LEFT && inner->plan->rows > outer->plan->rows &&
           (order->n == 0 ? order->limit == 0 : !ordering_helps(&outer->ordering, order));
}

static void join_nullable(struct planner *p, const struct query *q, enum jtree_kind kind,
                          struct joined *outer, struct joined *inner, struct pool *pool,
                          const struct wanted_order *order)
{
    double kept = outer->plan->rows;

    if (is_swapped(kind, outer, inner, order) && !plan_follows_writes(p, q, outer->mask)) {
        struct joined left = *outer;

        *outer = *inner;
        join_by_hash(p, q, kind, outer, &left, pool);
        outer->plan->join.swapped = true;
        outer->ordering = (struct ordering){0};
    } else {
        join_by_hash(p, q, kind, outer, inner, pool);
    }
    if (outer->plan->rows < kept)
        outer->plan->rows = kept;
}

static enum status plan_side(struct planner *p, const struct query *q, const struct unit *u,
                             const struct pool *on, rel_set avail, struct semi_side *out);

static struct pool copy_pool(struct planner *p, const struct pool *pool)
{
    return (struct pool){ARENA_COPY(p->mem, pool->items, pool->n, 1), pool->n, pool->n};
}

/* True if it is worth planning a unit that is no table as the inner side of a nested loop. */
static bool may_look_up(struct planner *p, const struct query *q, const struct unit *u,
                        const struct pool *pool, rel_set avail)
{
    bool seeks = false;

    if (u->deps != 0 || p->n_lookups_tried == LOOKUPS_TRIED_MAX ||
        (u->j->kind == JTREE_RTE && q->rtes[u->j->rte]->kind == RTE_TABLE))
        return false;
    for (size_t i = 0; i < pool->n && !seeks; i++) {
        const struct cond *c = &pool->items[i];

        seeks = !c->used && (c->mask & avail) != 0 && (c->mask & ~(avail | u->mask)) == 0 &&
                plan_can_seek(p, q, c->e, u->mask);
    }
    if (!seeks || !plan_is_repeatable(q, u->mask) || !jtree_is_movable(u->j))
        return false;
    p->n_lookups_tried++;
    return true;
}

/* The right side of a LEFT JOIN is no table. For a few outer rows it runs once for each. */
static enum status try_nested_side(struct planner *p, const struct query *q, struct joined *outer,
                                   const struct unit *u, struct pool *on,
                                   const struct wanted_order *order, bool *out_joined)
{
    struct semi_side each, once;
    enum status st = ST_OK;

    *out_joined = false;
    if (!may_look_up(p, q, u, on, outer->mask))
        return ST_OK;
    TRY(plan_side(p, q, u, on, outer->mask, &each));
    TRY(plan_side(p, q, u, on, 0, &once));
    if (rows_to_join(outer, order) * each.plan->cost >= once.plan->cost)
        return ST_OK;
    for (size_t i = 0; i < on->n; i++)
        on->items[i].used = each.on.items[i].used;
    outer->plan = make_nestloop(p, q, JTREE_LEFT, outer, each.plan, u->mask);
    outer->ordering.unique = false;
    outer->mask |= u->mask;
    *out_joined = true;
out:
    return st;
}

/* The nullable side of an outer join. */
static enum status join_unit(struct planner *p, const struct query *q, enum jtree_kind kind,
                             struct joined *outer, const struct unit *u, struct pool *pool,
                             const struct wanted_order *order)
{
    struct joined inner = {.mask = u->mask};
    struct pool none = {0};
    struct access a;
    bool joined = false;
    enum status st = ST_OK;

    if (kind == JTREE_LEFT)
        TRY(try_nested_side(p, q, outer, u, pool, order, &joined));
    if (joined)
        return ST_OK;
    if ((u->deps & outer->mask) != 0 ||
        (kind != JTREE_FULL && view_has_keys(q, u->j) && outer->plan->cost < COST_VIEW_SCAN &&
         view_can_look_up(p, q, u->j->rte, pool, outer->mask))) {
        TRY(join_dependent(p, q, kind, outer, u, pool));
    } else if (kind != JTREE_FULL && prefer_lookup(p, q, outer, u, pool, order, &a)) {
        join_by_lookup(p, q, kind, outer, u, pool, order, &a);
    } else {
        TRY(plan_jtree(p, q, u->j, kind == JTREE_FULL ? &none : pool, 0, &no_order, &inner.plan,
                       &inner.ordering));
        join_nullable(p, q, kind, outer, &inner, pool, order);
    }
    if (kind == JTREE_FULL) /* inner rows without a partner come last */
        outer->ordering = (struct ordering){0};
out:
    return st;
}

/* Inner joins */

/* A relation with its own conditions. */
static void flatten_one(struct planner *p, const struct query *q, const struct jtree *j,
                        struct unit *units, size_t *n, struct pool *pool)
{
    for (size_t i = 0; i < j->n_conds; i++)
        pool_add(p, pool, q, j->conds[i]);
    units[(*n)++] = (struct unit){.j = j, .mask = jtree_mask(j)};
}

static void flatten(struct planner *p, const struct query *q, const struct jtree *j,
                    struct unit *units, size_t *n, struct pool *pool)
{
    if (is_semi(j->kind)) {
        flatten(p, q, j->parts[0], units, n, pool);
        if (j->as_inner) {
            flatten_one(p, q, j->unique, units, n, pool);
            return;
        }
        units[(*n)++] = (struct unit){.j = j->parts[1], .semi = j, .mask = jtree_mask(j->parts[1])};
        return;
    }
    if (j->kind != JTREE_INNER) {
        units[(*n)++] = (struct unit){.j = j, .mask = jtree_mask(j), .deps = jtree_deps(q, j)};
        return;
    }
    for (size_t i = 0; i < j->n_conds; i++)
        pool_add(p, pool, q, j->conds[i]);
    for (size_t i = 0; i < j->n_parts; i++)
        flatten(p, q, j->parts[i], units, n, pool);
}

/* Of all rows, those that have a partner in a semi join. */
static double share_matched(struct planner *p, const struct query *q, const struct unit *u)
{
    double asked = 1, there = 1, rows = u->alone.plan->rows;
    struct hash_key key;

    for (size_t i = 0; i < u->alone.on.n; i++) {
        if (!hash_key_of(q, u->alone.on.items[i].e, u->deps, u->mask, &key))
            continue;
        asked *= plan_distinct(p, q, key.outer);
        there *= plan_distinct(p, q, key.inner);
    }
    there = there > 0 && there < rows ? there : rows;
    return asked < 1 ? GUESS_FILTER : there < asked ? there / asked : 1;
}

/* What only holds above the joins: conditions on the nullable side of an outer join. */
static struct plan *filter_rest(struct planner *p, const struct query *q, struct pool *pool,
                                rel_set mask, struct plan *child)
{
    struct plan *top = plan_new(p, PLAN_FILTER);

    plan_take_filters(p, q, pool, mask, top);
    if (top->n_filter == 0)
        return child;
    top->child = child;
    top->rows = child->rows * GUESS_FILTER;
    top->cost = child->cost;
    return top;
}

static enum status plan_side(struct planner *p, const struct query *q, const struct unit *u,
                             const struct pool *on, rel_set avail, struct semi_side *out)
{
    struct ordering any;
    enum status st;

    out->on = copy_pool(p, on);
    st = plan_jtree(p, q, u->j, &out->on, avail, &no_order, &out->plan, &any);
    if (st == ST_OK)
        out->plan = filter_rest(p, q, &out->on, u->mask | avail, out->plan);
    return st;
}

/* Makes the conditions that the unit's own plan has taken available to another plan of it. */
static void release_conditions(const struct unit *u, struct pool *pool)
{
    for (size_t i = 0; i < u->n_taken; i++)
        pool->items[u->taken[i]].used = false;
}

double plan_unit_lookup_cost(struct planner *p, const struct query *q, const struct unit *u,
                             const struct pool *pool, rel_set avail)
{
    struct semi_side each;
    struct pool all;

    if (u->cost < LOOKUP_PRICE_MIN || !may_look_up(p, q, u, pool, avail))
        return -1;
    all = copy_pool(p, pool);
    release_conditions(u, &all);
    if (plan_side(p, q, u, &all, avail, &each) != ST_OK)
        return -1; /* the next plan_check() reports a lack of memory or time */
    return each.plan->cost * LOOKUP_GAIN_MIN < u->cost ? each.plan->cost : -1;
}

/* The second part of a semi join, in both ways in which it can be asked. */
static enum status measure_semi(struct planner *p, const struct query *q, struct unit *u,
                                const struct pool *pool)
{
    struct pool on = {0};
    double share;
    enum status st = ST_OK;

    for (size_t i = 0; i < u->semi->n_conds; i++) {
        pool_add(p, &on, q, u->semi->conds[i]);
        u->deps |= on.items[i].mask & ~u->mask;
    }
    plan_derive(p, q, &on, pool, u->deps);
    TRY(plan_side(p, q, u, &on, u->deps, &u->anew));
    TRY(plan_side(p, q, u, &on, 0, &u->alone));
    u->n_slots = plan_slots_of(p, q, u->mask).n;
    share = share_matched(p, q, u);
    u->rows = u->semi->kind == JTREE_SEMI ? share : 1 - share;
    u->rows = u->rows < SEMI_SHARE_MIN ? SEMI_SHARE_MIN : u->rows;
out:
    return st;
}

/* What it takes to read the unit by itself. What is no table is planned here and now: where it stands changes nothing. */
static enum status measure(struct planner *p, const struct query *q, struct unit *u,
                           struct pool *pool, rel_set avail, const struct wanted_order *order)
{
    struct access a;
    struct pool before;
    enum status st = ST_OK;

    if (u->semi != NULL)
        return measure_semi(p, q, u, pool);
    u->n_slots = plan_slots_of(p, q, u->mask).n;
    u->rows = u->cost = GUESS_WITH_ROWS;
    if (u->deps != 0)
        return ST_OK;
    if (u->j->kind == JTREE_RTE && q->rtes[u->j->rte]->kind == RTE_TABLE) {
        access_choose(p, q, u->j->rte, pool, avail, &no_order, &a);
        u->rows = plan_relation_rows(p, q, u->j->rte, pool, avail);
        if ((a.n_ors > 0 || a.base.n_implied > 0) && a.rows < u->rows)
            u->rows = a.rows; /* the path has found more in the conditions than their shares show */
        u->cost = u->cost_in_order = a.cost;
        u->keeps_order = order->n == 0;
        if (order->n > 0) {
            access_choose(p, q, u->j->rte, pool, avail, order, &a);
            u->cost_in_order = a.cost;
            u->keeps_order = ordering_helps(&a.ordering, order) ||
                             (a.ordering.unique && a.ordering.met > order->from);
            u->ordering = a.ordering;
        }
        return ST_OK;
    }
    if (view_has_keys(q, u->j)) { /* it is planned where it is joined */
        bool few = view_can_look_up(p, q, u->j->rte, pool, avail);

        u->rows = few ? GUESS_VIEW_LOOKUP_ROWS : GUESS_WITH_ROWS;
        u->cost = u->cost_in_order = few ? COST_VIEW_LOOKUP : COST_VIEW_SCAN;
        u->keeps_order = order->n == 0;
        return ST_OK;
    }
    before = copy_pool(p, pool);
    TRY(plan_jtree(p, q, u->j, pool, avail, order, &u->plan, &u->ordering));
    u->taken = arena_alloc(p->mem, (before.n + 1) * sizeof *u->taken);
    for (size_t i = 0; i < before.n; i++)
        if (pool->items[i].used && !before.items[i].used)
            u->taken[u->n_taken++] = i;
    u->rows = u->plan->rows;
    u->cost = u->cost_in_order = u->plan->cost;
    u->keeps_order = ordering_helps(&u->ordering, order);
out:
    return st;
}

struct building {
    struct planner *p;
    const struct query *q;
    struct unit *units;
    struct pool *pool;
    const struct wanted_order *order;
};

/* The rows so far that have a partner, or none: as many columns, and in the same order. */
static void join_semi(const struct building *b, enum way_kind way, struct unit *u,
                      struct joined *out)
{
    struct joined inner = {.plan = u->alone.plan, .mask = u->mask};
    enum jtree_kind kind = u->semi->kind;
    double rows = out->plan->rows * u->rows;
    struct plan *n;

    if (way == WAY_SEMI_NESTED) {
        n = make_nestloop(b->p, b->q, kind, out, u->anew.plan, u->mask);
    } else if (way == WAY_SEMI_HASH) {
        n = make_hash_join(b->p, b->q, kind, out, u->alone.plan, u->mask, &u->alone.on);
    } else {
        n = make_hash_join(b->p, b->q, kind, &inner, out->plan, out->mask, &u->alone.on);
        n->join.swapped = true;
        out->ordering = (struct ordering){0};
    }
    n->rows = rows;
    out->plan = n;
}

static struct joined join_by_merge(const struct building *b, const struct join_way *way,
                                   rel_set avail)
{
    const struct unit *outer = &b->units[way->outer->unit], *inner = &b->units[way->unit];
    struct joined out = {.mask = outer->mask | inner->mask, .avail = avail};

    out.plan = merge_plan(b->p, b->q, outer->j->rte, inner->j->rte, b->pool, way->merge);
    plan_take_filters(b->p, b->q, b->pool, out.mask | avail, out.plan);
    return out;
}

/* The outermost relation first: it takes the conditions that look at none. */
static enum status build_way(const struct building *b, const struct join_way *way, rel_set avail,
                             struct joined *out)
{
    struct unit *u = &b->units[way->unit];
    struct joined inner = {0};
    struct access a;
    enum status st = ST_OK;

    TRY(plan_check(b->p));
    if (way->kind == WAY_UNIT) {
        *out = (struct joined){u->plan, u->mask, u->ordering, avail};
        if (u->plan == NULL)
            st = plan_jtree(b->p, b->q, u->j, b->pool, avail, way->in_order ? b->order : &no_order,
                            &out->plan, &out->ordering);
        return st;
    }
    if (way->kind == WAY_MERGE) {
        *out = join_by_merge(b, way, avail);
        return ST_OK;
    }
    TRY(build_way(b, way->outer, avail, out));
    if (way->kind == WAY_HASH) {
        TRY(build_way(b, way->inner, avail, &inner));
        join_by_hash(b->p, b->q, JTREE_INNER, out, &inner, b->pool);
    } else if (u->semi != NULL) {
        join_semi(b, way->kind, u, out);
    } else if (u->deps != 0 || u->plan != NULL || view_has_keys(b->q, u->j)) {
        release_conditions(u, b->pool);
        TRY(join_dependent(b->p, b->q, JTREE_INNER, out, u, b->pool));
    } else {
        access_choose(b->p, b->q, u->j->rte, b->pool, out->mask | out->avail, &no_order, &a);
        join_by_lookup(b->p, b->q, JTREE_INNER, out, u, b->pool, b->order, &a);
    }
out:
    return st;
}

static enum status plan_inner(struct planner *p, const struct query *q, const struct jtree *j,
                              struct pool *pool, rel_set avail, const struct wanted_order *order,
                              struct plan **out, struct ordering *out_ordering)
{
    struct unit *units = arena_alloc(p->mem, (q->n_rtes + 1) * sizeof *units);
    struct building b = {p, q, units, pool, order};
    const struct join_way *way;
    struct joined joined;
    size_t n = 0;
    enum status st = ST_OK;

    flatten(p, q, j, units, &n, pool);
    if (n == 1)
        return plan_jtree(p, q, units[0].j, pool, avail, order, out, out_ordering);
    plan_derive(p, q, pool, pool, REL_SET_ALL);
    for (size_t i = 0; i < n; i++)
        TRY(measure(p, q, &units[i], pool, avail, order));
    way = order_joins(p, q, units, n, pool, order);
    TRY(way == NULL ? plan_check(p) : ST_OK); /* it may have run out of time */
    if (way == NULL)
        return err_set(p->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this LATERAL reference is not supported");
    TRY(build_way(&b, way, avail, &joined));
    *out = joined.plan;
    *out_ordering = joined.ordering;
out:
    return st;
}

/* LEFT and FULL: the conditions of ON decide what matches; those of WHERE may only move into the kept side of LEFT. */
static enum status plan_outer(struct planner *p, const struct query *q, const struct jtree *j,
                              struct pool *pool, rel_set avail, const struct wanted_order *order,
                              struct plan **out, struct ordering *out_ordering)
{
    struct joined left = {.mask = jtree_mask(j->parts[0])};
    struct unit right = {
        .j = j->parts[1], .mask = jtree_mask(j->parts[1]), .deps = jtree_deps(q, j->parts[1])};
    struct pool on = {0}, none = {0};
    enum status st = ST_OK;

    for (size_t i = 0; i < j->n_conds; i++)
        pool_add(p, &on, q, j->conds[i]);
    if (j->kind == JTREE_LEFT)
        plan_derive(p, q, &on, pool, left.mask);
    TRY(plan_jtree(p, q, j->parts[0], j->kind == JTREE_LEFT ? pool : &none, avail, order,
                   &left.plan, &left.ordering));
    TRY(join_unit(p, q, j->kind, &left, &right, &on, order));
    for (size_t i = 0; i < on.n; i++) {
        if (!on.items[i].used)
            return err_set(p->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "this condition of an outer join is not supported");
    }
    *out = left.plan;
    *out_ordering = left.ordering;
out:
    return st;
}

static enum status plan_jtree(struct planner *p, const struct query *q, const struct jtree *j,
                              struct pool *pool, rel_set avail, const struct wanted_order *order,
                              struct plan **out, struct ordering *out_ordering)
{
    switch (j->kind) {
    case JTREE_RTE:
        return plan_rte(p, q, j->rte, pool, avail, order, out, out_ordering);
    case JTREE_INNER:
    case JTREE_SEMI:
    case JTREE_ANTI:
        return plan_inner(p, q, j, pool, avail, order, out, out_ordering);
    case JTREE_LEFT:
    case JTREE_FULL:
        break;
    }
    return plan_outer(p, q, j, pool, avail, order, out, out_ordering);
}

enum status plan_tree(struct planner *p, const struct query *q, struct pool *pool,
                      const struct wanted_order *order, struct plan **out, size_t *out_met)
{
    struct ordering ordering = {0};
    enum status st;

    st = plan_jtree(p, q, q->from, pool, 0, order, out, &ordering);
    if (st != ST_OK)
        return st;
    *out_met = ordering_helps(&ordering, order) ? ordering.met : 0;
    for (struct plan *n = *out; *out_met > 0 && n != NULL; n = n->child) {
        if (n->kind == PLAN_HASHJOIN)
            n->join.keeps_order = true;
    }
    *out = filter_rest(p, q, pool, REL_SET_ALL, *out);
    return ST_OK;
}
