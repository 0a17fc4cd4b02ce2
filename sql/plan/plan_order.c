/*
 * The order of inner joins. Up to DYNAMIC_MAX units: for every set of them the cheapest way to join it, made of the cheapest ways of two parts,
 * so that none is missed. Above that, the two parts are joined next that give the fewest rows together. Each set has a second way where rows are
 * wanted in an order, or only the first of them: the one that keeps the order of its outermost relation.
 */
#include <math.h>

#include "sql/plan/plan_int.h"
#include "sql/plan/plan_virtual.h"

enum { DYNAMIC_MAX = 10, LOOKUP_COLUMNS_MAX = 16, ROW_BYTES = 96, SLOT_BYTES = 48 };

/* Fewer are not worth the search for an order. */
#define MERGE_ROWS_MIN 2000.0
#define LAST_RESORT    1e12 /* is added to the cost of a way that any other should beat */

enum { ANY_ORDER, IN_ORDER, N_ORDERS };

/* Units that are joined, as one. */
struct part {
    rel_set units; /* by number */
    rel_set mask;  /* of their relations */
    double rows;
    size_t n_slots;
    struct join_way best[N_ORDERS]; /* of kind WAY_NONE: there is none */
};

/* A condition between units. */
struct link {
    const struct bx *cond;
    rel_set units;
    rel_set sides[2]; /* of an equality that a hash table can serve; 0: it is none */
    double share;
};

/* What an index of a unit gives for values of others, by the columns that they fix. */
struct lookups_known {
    size_t n;
    struct {
        uint16_t column;
        rel_set needs; /* units */
    } facts[64];
    size_t columns[LOOKUP_COLUMNS_MAX];
    size_t n_columns;
    struct lookup_cost {
        struct lookup_cost *next;
        uint32_t fixed; /* columns[i] is fixed */
        double cost;    /* of one; below 0: no index helps */
    } * costs;
};

struct ordering_work {
    struct planner *p;
    const struct query *q;
    struct unit *units;
    size_t n;
    const struct pool *pool;
    struct link *links;
    size_t n_links;
    struct lookups_known *lookups; /* for each unit; n 0: none */
    double share;                  /* of the rows that will be asked for in their order */
};

static rel_set units_of(const struct ordering_work *w, rel_set mask)
{
    rel_set units = 0;

    for (size_t i = 0; i < w->n; i++)
        units |= (mask & w->units[i].mask) != 0 ? rel_bit(i) : 0;
    return units;
}

/* Links */

static void find_links(struct ordering_work *w)
{
    w->links = arena_alloc(w->p->mem, (w->pool->n + 1) * sizeof *w->links);
    for (size_t i = 0; i < w->pool->n; i++) {
        const struct cond *c = &w->pool->items[i];
        struct link *l = &w->links[w->n_links];
        struct shares s = {.p = w->p, .q = w->q, .all = 1};

        *l = (struct link){.cond = c->e, .units = units_of(w, c->mask)};
        if (c->used || (l->units & (l->units - 1)) == 0)
            continue;
        if (!c->sure)
            shares_add(&s, c->e);
        l->share = shares_total(&s);
        if (c->e->kind == BX_FUNC && c->e->func.func->cmp == CMP_EQ && c->e->func.n == 2 &&
            c->e->func.args[0]->type == c->e->func.args[1]->type) {
            l->sides[0] = units_of(w, plan_mask(w->q, c->e->func.args[0]));
            l->sides[1] = units_of(w, plan_mask(w->q, c->e->func.args[1]));
        }
        w->n_links++;
    }
}

/* Is it an equality of this column? */
static bool links_column(const struct link *l, const struct rte *r, int column)
{
    return l->sides[0] != 0 && (access_column_of(r, l->cond->func.args[0]) == column ||
                                access_column_of(r, l->cond->func.args[1]) == column);
}

/* Equalities between two units that cover a key let one row pass, however few values each column
 * has: the last link makes up for the others. The columns of a table that links two others are
 * joined to different units, and stay independent. */
static void correct_key(struct ordering_work *w, const struct rte *r, const struct index *ix,
                        rel_set units)
{
    double wanted = 1 / plan_table_rows(w->p, r), share = 1;
    struct link *last = NULL;
    size_t n = 0;

    for (size_t k = 0; k < ix->n_parts; k++) {
        for (size_t i = 0; i < w->n_links; i++) {
            if (w->links[i].units != units || !links_column(&w->links[i], r, ix->parts[k].column))
                continue;
            last = &w->links[i];
            share *= last->share;
            n++;
            break;
        }
    }
    if (n == ix->n_parts && share < wanted)
        last->share = last->share * wanted / share < 1 ? last->share * wanted / share : 1;
}

static void correct_keys(struct ordering_work *w)
{
    for (size_t i = 0; i < w->n; i++) {
        const struct jtree *j = w->units[i].j;
        const struct rte *r = j->kind == JTREE_RTE ? w->q->rtes[j->rte] : NULL;

        for (size_t k = 0; r != NULL && r->kind == RTE_TABLE && k < r->table->n_indexes; k++) {
            const struct index *ix = &r->table->indexes[k];

            for (size_t l = 0; ix->unique && !ix->partial && ix->n_parts > 1 && l < w->n_links; l++)
                if (links_column(&w->links[l], r, ix->parts[0].column))
                    correct_key(w, r, ix, w->links[l].units);
        }
    }
}

static double rows_of(const struct ordering_work *w, rel_set units)
{
    double rows = 1;

    for (size_t i = 0; i < w->n; i++)
        rows *= (units >> i & 1) != 0 ? w->units[i].rows : 1;
    for (size_t i = 0; i < w->n_links; i++)
        rows *= (w->links[i].units & ~units) == 0 ? w->links[i].share : 1;
    return rows < 1 ? 1 : rows;
}

/* Do all that a semi join asks for stand on the other side? */
static bool is_semi_of(const struct ordering_work *w, rel_set semi, rel_set others)
{
    const struct unit *u = &w->units[rel_first(semi)];

    return (semi & (semi - 1)) == 0 && u->semi != NULL && (units_of(w, u->deps) & ~others) == 0;
}

static bool is_linked(const struct ordering_work *w, rel_set a, rel_set b)
{
    if (is_semi_of(w, a, b) || is_semi_of(w, b, a))
        return true;
    for (size_t i = 0; i < w->n_links; i++) {
        const struct link *l = &w->links[i];

        if ((l->units & ~(a | b)) == 0 && (l->units & a) != 0 && (l->units & b) != 0)
            return true;
    }
    return false;
}

/* Is there an equality with one side in each? */
static bool is_equal_join(const struct ordering_work *w, rel_set a, rel_set b)
{
    for (size_t i = 0; i < w->n_links; i++) {
        const rel_set *sides = w->links[i].sides;

        if (sides[0] != 0 && sides[1] != 0 &&
            (((sides[0] & ~a) == 0 && (sides[1] & ~b) == 0) ||
             ((sides[0] & ~b) == 0 && (sides[1] & ~a) == 0)))
            return true;
    }
    return false;
}

/* Lookups */

bool plan_is_indexed(const struct table *t, int column)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].state == INDEX_PUBLIC && index_has_part(&t->indexes[i], (uint16_t)column))
            return true;
    }
    return false;
}

/* `what` is a column, or stands for a condition that is no fact about one column. */
static void add_lookup(struct ordering_work *w, size_t unit, size_t cond, size_t what)
{
    struct lookups_known *l = &w->lookups[unit];
    rel_set needs = units_of(w, w->pool->items[cond].mask) & ~rel_bit(unit);
    size_t at = 0;

    while (at < l->n_columns && l->columns[at] != what)
        at++;
    if (needs == 0 || at == LOOKUP_COLUMNS_MAX || l->n == sizeof l->facts / sizeof l->facts[0])
        return;
    if (at == l->n_columns)
        l->columns[l->n_columns++] = what;
    l->facts[l->n].column = (uint16_t)at;
    l->facts[l->n++].needs = needs;
}

static void find_lookups(struct ordering_work *w, size_t unit)
{
    const struct unit *u = &w->units[unit];
    bool is_table = u->plan == NULL;
    struct known known = {0};

    if (u->semi != NULL || u->deps != 0 || view_has_keys(w->q, u->j))
        return;
    if (is_table)
        access_learn(w->p, w->q, u->j->rte, w->pool, ~u->mask, &known);
    for (size_t i = 0; i < known.n; i++)
        if (plan_is_indexed(w->q->rtes[u->j->rte]->table, known.facts[i].column))
            add_lookup(w, unit, known.facts[i].cond, (size_t)known.facts[i].column);
    for (size_t i = 0; i < w->pool->n; i++) {
        const struct cond *c = &w->pool->items[i];

        if (!c->used && (c->mask & u->mask) != 0 &&
            (((!is_table || c->e->kind == BX_OR) && plan_can_seek(w->p, w->q, c->e, u->mask)) ||
             inverted_serves(w->p, w->q, c->e)))
            add_lookup(w, unit, i, UINT16_MAX + 1 + i);
    }
}

bool plan_looks_outside(const struct access *a, const struct pool *pool, rel_set self)
{
    for (size_t i = 0; i < a->n_used; i++) {
        size_t cond = a->used[i].cond;

        if (cond >= a->n_policies && (pool->items[cond - a->n_policies].mask & ~self) != 0)
            return true;
    }
    return false;
}

/* After a scan of a whole system view the others are read whole too, and hashed. */
static double view_lookup_cost(struct ordering_work *w, const struct part *outer,
                               const struct unit *u)
{
    return u->semi == NULL && outer->best[ANY_ORDER].total < COST_VIEW_SCAN &&
                   is_linked(w, outer->units, rel_bit((size_t)(u - w->units))) &&
                   view_can_look_up(w->p, w->q, u->j->rte, w->pool, outer->mask)
               ? COST_VIEW_LOOKUP
               : -1;
}

/* Of one lookup for values of the units of `outer`; below 0: no index helps. */
static double lookup_cost(struct ordering_work *w, const struct part *outer, size_t unit)
{
    static const struct wanted_order no_order = {.n = 0};
    struct lookups_known *l = &w->lookups[unit];
    struct lookup_cost *c = l->costs;
    uint32_t fixed = 0;
    struct access a;

    if (view_has_keys(w->q, w->units[unit].j))
        return view_lookup_cost(w, outer, &w->units[unit]);
    for (size_t i = 0; i < l->n; i++)
        fixed |= (l->facts[i].needs & ~outer->units) == 0 ? 1U << l->facts[i].column : 0;
    if (fixed == 0)
        return -1;
    while (c != NULL && c->fixed != fixed)
        c = c->next;
    if (c != NULL)
        return c->cost;
    c = arena_alloc(w->p->mem, sizeof *c);
    *c = (struct lookup_cost){l->costs, fixed, -1};
    l->costs = c;
    if (w->units[unit].plan != NULL) {
        c->cost = plan_unit_lookup_cost(w->p, w->q, &w->units[unit], w->pool, outer->mask);
        return c->cost;
    }
    access_choose(w->p, w->q, w->units[unit].j->rte, w->pool, outer->mask, &no_order, &a);
    if (plan_looks_outside(&a, w->pool, w->units[unit].mask))
        c->cost = a.cost;
    return c->cost;
}

/* Ways */

/* What has to be done for the rows that will be asked for. */
static double worth(const struct ordering_work *w, const struct join_way *way, int order)
{
    return order == ANY_ORDER ? way->total : way->startup + w->share * (way->total - way->startup);
}

static void offer(const struct ordering_work *w, struct part *to, int order,
                  const struct join_way *way)
{
    struct join_way *best = &to->best[order];

    if (best->kind == WAY_NONE || worth(w, way, order) < worth(w, best, order))
        *best = *way;
}

/* Of a hash table, and of what goes to disk if it finds no room. */
static double build_cost(const struct ordering_work *w, double rows, size_t n_slots, double others)
{
    double bytes = rows * (double)(ROW_BYTES + SLOT_BYTES * n_slots);

    if (w->p->mem->budget != 0 && bytes > (double)w->p->mem->budget / 2)
        return COST_BUILD * rows + COST_SPILL * (rows + others);
    return COST_BUILD * rows;
}

static void offer_hash(struct ordering_work *w, const struct part *outer, const struct part *inner,
                       struct part *to)
{
    double build =
        inner->best[ANY_ORDER].total + build_cost(w, inner->rows, inner->n_slots, outer->rows);
    double probe =
        is_equal_join(w, outer->units, inner->units) ? COST_PROBE : COST_PAIR * inner->rows;

    if (plan_follows_writes(w->p, w->q, inner->mask))
        build += LAST_RESORT;
    for (int o = 0; o < N_ORDERS; o++) {
        const struct join_way *from = &outer->best[o];

        if (from->kind != WAY_NONE)
            offer(w, to, o,
                  &(struct join_way){.kind = WAY_HASH,
                                     .outer = from,
                                     .inner = &inner->best[ANY_ORDER],
                                     .startup = from->startup + build,
                                     .total = from->total + build + outer->rows * probe});
    }
}

/* cost: of the unit, for one row of `outer` */
static void offer_nested(struct ordering_work *w, const struct part *outer, size_t unit,
                         double cost, struct part *to)
{
    for (int o = 0; o < N_ORDERS; o++) {
        const struct join_way *from = &outer->best[o];

        if (from->kind != WAY_NONE)
            offer(w, to, o,
                  &(struct join_way){.kind = WAY_NESTED,
                                     .unit = unit,
                                     .outer = from,
                                     .startup = from->startup,
                                     .total = from->total + outer->rows * cost});
    }
}

static void offer_semi(struct ordering_work *w, const struct part *outer, size_t unit,
                       struct part *to)
{
    const struct unit *u = &w->units[unit];
    const struct plan *alone = u->alone.plan;
    const struct join_way *any = &outer->best[ANY_ORDER];
    double build = alone->cost + build_cost(w, alone->rows, u->n_slots, outer->rows);

    for (int o = 0; o < N_ORDERS; o++) {
        const struct join_way *from = &outer->best[o];
        struct join_way way = {.kind = WAY_SEMI_NESTED, .unit = unit, .outer = from};

        if (from->kind == WAY_NONE)
            continue;
        way.startup = from->startup;
        way.total = from->total + outer->rows * u->anew.plan->cost;
        offer(w, to, o, &way);
        way.kind = WAY_SEMI_HASH;
        way.startup = from->startup + build;
        way.total = from->total + build + outer->rows * COST_PROBE;
        offer(w, to, o, &way);
    }
    build = any->total + build_cost(w, outer->rows, outer->n_slots, alone->rows);
    offer(w, to, ANY_ORDER,
          &(struct join_way){.kind = WAY_SEMI_SWAPPED,
                             .unit = unit,
                             .outer = any,
                             .startup = build,
                             .total = build + alone->cost + alone->rows * COST_PROBE});
}

static bool is_large_table(const struct ordering_work *w, const struct part *part)
{
    const struct unit *u = &w->units[rel_first(part->units)];

    return (part->units & (part->units - 1)) == 0 && u->semi == NULL && u->deps == 0 &&
           part->rows >= MERGE_ROWS_MIN && u->j->kind == JTREE_RTE &&
           w->q->rtes[u->j->rte]->kind == RTE_TABLE;
}

static void offer_merge(struct ordering_work *w, const struct part *outer, const struct part *inner,
                        struct part *to)
{
    struct join_way way = {.kind = WAY_MERGE, .outer = &outer->best[ANY_ORDER]};
    struct merge *m;

    if (!is_large_table(w, outer) || !is_large_table(w, inner))
        return;
    m = arena_alloc(w->p->mem, sizeof *m);
    way.merge = m;
    way.unit = rel_first(inner->units);
    if (!merge_find(w->p, w->q, w->units[way.outer->unit].j->rte, w->units[way.unit].j->rte,
                    w->pool, m))
        return;
    way.total = m->outer.cost + m->inner.cost + COST_MERGE * (outer->rows + inner->rows);
    offer(w, to, ANY_ORDER, &way);
}

/* All ways in which the rows of `outer` are the ones that go through. */
static void join_parts(struct ordering_work *w, const struct part *outer, const struct part *inner,
                       struct part *to)
{
    size_t unit = rel_first(inner->units);
    const struct unit *u = &w->units[unit];
    double cost;

    if (outer->best[ANY_ORDER].kind == WAY_NONE)
        return;
    if (is_semi_of(w, inner->units, outer->units)) {
        offer_semi(w, outer, unit, to);
        return;
    }
    if (u->semi != NULL && inner->best[ANY_ORDER].kind == WAY_NONE)
        return;
    if ((inner->units & (inner->units - 1)) == 0) {
        cost = u->deps != 0 ? u->cost : lookup_cost(w, outer, unit);
        if (cost >= 0 && (u->deps & ~outer->mask) == 0)
            offer_nested(w, outer, unit, cost, to);
    }
    if (inner->best[ANY_ORDER].kind != WAY_NONE)
        offer_hash(w, outer, inner, to);
    if (w->n <= DYNAMIC_MAX)
        offer_merge(w, outer, inner, to);
}

static void join_both(struct ordering_work *w, const struct part *a, const struct part *b,
                      struct part *to)
{
    if (to->units == 0)
        *to = (struct part){.units = a->units | b->units,
                            .mask = a->mask | b->mask,
                            .n_slots = a->n_slots + b->n_slots,
                            .rows = rows_of(w, a->units | b->units)};
    join_parts(w, a, b, to);
    join_parts(w, b, a, to);
}

static struct part alone(const struct ordering_work *w, size_t unit)
{
    const struct unit *u = &w->units[unit];
    struct part out = {
        .units = rel_bit(unit), .mask = u->mask, .rows = u->rows, .n_slots = u->n_slots};

    if (u->deps != 0) /* it needs others before it */
        return out;
    out.best[ANY_ORDER] = (struct join_way){.kind = WAY_UNIT, .unit = unit, .total = u->cost};
    if (u->keeps_order)
        out.best[IN_ORDER] = (struct join_way){
            .kind = WAY_UNIT, .unit = unit, .in_order = true, .total = u->cost_in_order};
    return out;
}

static const struct part *join_exactly(struct ordering_work *w)
{
    size_t n_sets = (size_t)1 << w->n;
    struct part *parts = arena_zalloc(w->p->mem, n_sets * sizeof *parts);

    for (uint64_t set = 1; set < n_sets; set++) {
        if ((set & (set - 1)) == 0) {
            parts[set] = alone(w, (size_t)__builtin_ctzll(set));
            continue;
        }
        /* Each pair once: the part without the lowest unit, and the other. */
        for (uint64_t rest = set & (set - 1), a = rest; a != 0; a = (a - 1) & rest)
            join_both(w, &parts[set & ~a], &parts[a], &parts[set]);
    }
    return &parts[n_sets - 1];
}

/* Greedy */

struct pair {
    size_t a, b;
    double rows;
    bool linked;
};

static bool is_better(const struct pair *x, const struct pair *y)
{
    if (x->linked != y->linked)
        return x->linked;
    return x->rows < y->rows;
}

/* Can one of them go through the other? */
static bool can_join(const struct part *a, const struct part *b)
{
    return a->best[ANY_ORDER].kind != WAY_NONE || b->best[ANY_ORDER].kind != WAY_NONE;
}

static const struct part *join_greedily(struct ordering_work *w)
{
    const struct part **parts = arena_alloc(w->p->mem, w->n * sizeof(struct part *));
    size_t n = w->n;

    for (size_t i = 0; i < n; i++) {
        struct part *one = arena_alloc(w->p->mem, sizeof *one);

        *one = alone(w, i);
        parts[i] = one;
    }
    while (n > 1) {
        struct pair best = {0};
        struct part *joined = arena_zalloc(w->p->mem, sizeof *joined);

        if (plan_check(w->p) != ST_OK)
            return NULL;
        for (size_t a = 0; a < n; a++) {
            for (size_t b = a + 1; b < n; b++) {
                rel_set units = parts[a]->units | parts[b]->units;
                struct pair x = {a, b, 0, is_linked(w, parts[a]->units, parts[b]->units)};
                struct part tried = {0};

                if (!can_join(parts[a], parts[b]) || (best.b > 0 && best.linked && !x.linked))
                    continue;
                x.rows = rows_of(w, units);
                if (best.b > 0 && !is_better(&x, &best))
                    continue;
                join_both(w, parts[a], parts[b], &tried);
                if (tried.best[ANY_ORDER].kind == WAY_NONE)
                    continue;
                best = x;
                *joined = tried;
            }
        }
        if (best.b == 0)
            return NULL;
        parts[best.a] = joined;
        parts[best.b] = parts[--n];
    }
    return parts[0];
}

const struct join_way *order_joins(struct planner *p, const struct query *q, struct unit *units,
                                   size_t n, const struct pool *pool,
                                   const struct wanted_order *order)
{
    struct ordering_work w = {.p = p, .q = q, .units = units, .n = n, .pool = pool, .share = 1};
    const struct join_way *any, *in_order;
    const struct part *all;
    double rows;

    w.lookups = arena_zalloc(p->mem, n * sizeof *w.lookups);
    find_links(&w);
    correct_keys(&w);
    for (size_t i = 0; i < n; i++)
        find_lookups(&w, i);
    rows = rows_of(&w, REL_SET_ALL);
    if (order->limit > 0 && order->limit < rows)
        w.share = order->limit / rows;
    for (size_t i = 0; i < n; i++) /* a partial order is read to the end of the last row's ties */
        if (units[i].keeps_order)
            w.share = fmin(1, w.share + units[i].ordering.ties);
    all = n <= DYNAMIC_MAX ? join_exactly(&w) : join_greedily(&w);
    if (all == NULL || all->best[ANY_ORDER].kind == WAY_NONE)
        return NULL;
    any = &all->best[ANY_ORDER];
    in_order = &all->best[IN_ORDER];
    if (in_order->kind == WAY_NONE ||
        worth(&w, in_order, IN_ORDER) >= any->total + plan_order_cost(order, rows))
        return any;
    return in_order;
}
