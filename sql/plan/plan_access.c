/* Paths to one table: which index, which part of it, in which direction. */
#include <math.h>

#include "base/check.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/row.h"
#include "sql/plan/plan_int.h"
#include "sql/plan/plan_row_copies.h"

/* Parts in the order in which entries really stand: a non-unique index goes on with the primary key. */
static size_t effective_parts(const struct table *t, const struct index *ix, struct index_part *out)
{
    size_t n = 0;

    for (size_t i = 0; i < ix->n_parts; i++)
        out[n++] = ix->parts[i];
    for (size_t i = 0; !ix->primary && !ix->unique && i < t->indexes[0].n_parts; i++)
        out[n++] = t->indexes[0].parts[i];
    return n;
}

/* Returns whether all rows have values in the column that the collator finds equal. */
static bool fixed_column(const struct access *a, int column, unsigned collator)
{
    for (size_t i = 0; i < a->base.bound.n_parts; i++) {
        unsigned own = index_collator(a->index, i);

        if (a->index->parts[i].column == column && (a->parts[i].n == 1 || a->parts[i].is_null) &&
            (own == collator || collator_is_deterministic(own)))
            return true;
    }
    return false;
}

/* One value for each combination of rows of these relations. */
static bool depends_only_on(const struct query *q, const struct bx *e, rel_set relations)
{
    return (plan_mask(q, e) & ~relations) == 0 && access_is_steady(e);
}

/* A path read in the order of its index, held against the wanted order. */
struct order_walk {
    const struct rte *r;
    const struct access *a;
    struct index_part parts[2 * CATALOG_KEY_PARTS_MAX];
    size_t n_parts, at;      /* parts that the items so far have used up */
    bool unique;             /* all parts together belong to one row */
    bool directed, backward; /* backward says something once an item has used a part */
};

static void order_walk_init(struct order_walk *w, const struct rte *r, const struct access *a)
{
    const struct index *ix = a->index;

    *w = (struct order_walk){.r = r, .a = a, .unique = true};
    w->n_parts = effective_parts(r->table, ix, w->parts);
    /* A unique index holds any number of rows with a NULL. */
    for (size_t i = 0; ix->unique && !ix->primary && i < ix->n_parts; i++)
        w->unique &= r->table->columns[ix->parts[i].column].not_null;
    if (a->point && a->rows <= 1) {
        w->at = w->n_parts;
        w->unique = true;
    }
}

static unsigned next_collator(const struct order_walk *w)
{
    return w->at < w->a->index->n_parts ? index_collator(w->a->index, w->at) : 0;
}

static bool at_one_row(struct order_walk *w)
{
    while (w->at < w->n_parts && fixed_column(w->a, w->parts[w->at].column, next_collator(w)))
        w->at++;
    return w->at == w->n_parts && w->unique;
}

static bool may_be_null(const struct order_walk *w, int column)
{
    const struct scan_bound *b = &w->a->base.bound;

    return !w->r->table->columns[column].not_null && !(w->at == b->n_parts && bound_has_range(b));
}

/* Is the item the next part, in the direction of those before? */
static bool take_part(struct order_walk *w, const struct order_item *o, int column,
                      unsigned collator)
{
    const struct index_part *part = &w->parts[w->at];
    bool backward;

    if (w->at == w->n_parts || part->column != column || next_collator(w) != collator)
        return false;
    backward = o->desc != key_is_desc(part->dir);
    if ((w->directed && backward != w->backward) ||
        (o->nulls_first == (key_has_nulls_first(part->dir) == backward) && may_be_null(w, column)))
        return false;
    w->backward = backward;
    w->directed = true;
    w->at++;
    return true;
}

/* How many more items the path meets, forwards or backwards. Items that later relations have to decide end the walk. */
static struct ordering ordering_of(const struct query *q, unsigned rte,
                                   const struct wanted_order *order, const struct access *a,
                                   bool *out_reverse)
{
    struct order_walk w;
    rel_set decided = order->decided;
    const struct bx *last_part = NULL;
    size_t i;

    *out_reverse = false;
    if (order->n == 0)
        return (struct ordering){0};
    if (index_is_hash(a->index))
        return (struct ordering){.met = order->from};
    order_walk_init(&w, q->rtes[rte], a);
    for (i = order->from; i < order->n; i++) {
        const struct order_item *o = &order->items[i];
        const struct bx *e = order->exprs[o->target];
        int column = access_column_of(w.r, plan_uncollated(e));
        unsigned collator = type_collator(e->type);
        bool varies = column >= 0 && !fixed_column(a, column, collator);

        if (at_one_row(&w))
            decided |= rel_bit(rte);
        if (column >= 0 ? varies && (decided >> rte & 1) == 0 && !take_part(&w, o, column, collator)
                        : !depends_only_on(q, e, decided))
            break;
        if (varies)
            last_part = e;
    }
    *out_reverse = w.backward;
    return (struct ordering){.met = i, .unique = at_one_row(&w), .last_part = last_part};
}

static bool covers(struct planner *p, const struct query *q, const struct rte *r,
                   const struct index *ix, const struct pool *pool)
{
    for (uint16_t c = 0; c < r->n_columns; c++) {
        if (r->want[c] && !row_index_covers(r->table, ix, c) &&
            !partial_replaces(p, q, r, ix, pool, c))
            return false;
    }
    return true;
}

/* Whole keys of a unique index: at most one row for each combination of values. */
static bool is_point(const struct index *ix, const struct scan_bound *b)
{
    if (!ix->unique || b->n_parts < ix->n_parts)
        return false;
    for (size_t i = 0; i < b->n_parts; i++) {
        if (b->parts[i].is_null)
            return false;
    }
    return true;
}

/* Rows of a part's values. */
static double part_share(struct planner *p, const struct query *q, const struct rte *r, int column,
                         const struct scan_part *part)
{
    double share;

    if (part->is_null)
        return plan_share_null(p, r, column);
    if (!part->in_array && !part->in_rows)
        return plan_share_list(p, q, r, column, part->values, part->n);
    share = (double)part->n * plan_share_equal(p, q, r, column, NULL);
    return share < 1 ? share : 1;
}

/* Of all rows, those that have an entry. */
static double partial_share(struct planner *p, const struct query *q, const struct rte *r,
                            const struct index *ix)
{
    struct shares s = {.p = p, .q = q, .all = 1};

    if (!plan_knows(p, r))
        return GUESS_PARTIAL;
    shares_add(&s, rte_computed(r, ix->where));
    return shares_total(&s);
}

static double bound_rows(struct planner *p, const struct query *q, const struct rte *r,
                         const struct index *ix, const struct scan_bound *b)
{
    double n = 1, rows;

    for (size_t i = 0; i < b->n_parts; i++)
        n *= b->parts[i].is_null ? 1 : (double)b->parts[i].n;
    if (is_point(ix, b))
        return n;
    rows = plan_table_rows(p, r);
    if (ix->partial)
        rows *= partial_share(p, q, r, ix);
    for (size_t i = 0; i < b->n_parts; i++)
        rows *= part_share(p, q, r, ix->parts[i].column, &b->parts[i]);
    if (b->low != NULL || b->high != NULL)
        rows *= plan_share_range(p, r, ix->parts[b->n_parts].column, b->low, b->high);
    else if (b->not_null && !ix->partial) /* the condition of a partial index often says the same */
        rows *= 1 - plan_share_null(p, r, ix->parts[b->n_parts].column);
    if (plan_knows(p, r))
        return rows < 1 ? 1 : rows;
    if (rows < 2)
        rows = 2;
    return n > 1 && rows > GUESS_TABLE_ROWS * GUESS_LIST ? GUESS_TABLE_ROWS * GUESS_LIST : rows;
}

/* Guesses how many rows the path meets, and whether each is a whole key. */
static void count_rows(struct planner *p, const struct query *q, const struct rte *r,
                       struct access *a)
{
    a->rows = bound_rows(p, q, r, a->index, &a->base.bound);
    a->point = is_point(a->index, &a->base.bound);
    for (size_t i = 0; i < a->n_ors; i++) {
        const struct scan_set *set = &a->ors[i].set;
        double rows = 0;
        bool points = a->n_ors == 1 && a->base_implied;

        for (size_t k = 0; k < set->n; k++) {
            rows += bound_rows(p, q, r, a->index, &set->bounds[k]);
            points = points && is_point(a->index, &set->bounds[k]);
        }
        a->point = points;
        if (rows < a->rows)
            a->rows = rows;
    }
}

/* Of one row more. */
static double row_cost(struct planner *p, const struct rte *r, const struct access *a)
{
    double lock = r->lock != TXN_LOCK_NONE ? COST_LOCK : 0;

    if (a->index->primary)
        return lock + (a->point ? COST_GET : 1);
    /* Entries are narrower than rows, but a whole index is only read if nothing else speaks for the table. */
    if (a->index_only)
        return lock + 1.01;
    if (plan_reads_row_copies(r, a->index)) /* large rows have no copy */
        return 1.5;
    return lock + 1 + (plan_knows(p, r) ? COST_FETCH : COST_FETCH_GUESSED);
}

double plan_sort_cost(double rows)
{
    return rows * (COST_SORT + 0.1 * log2(rows + 1));
}

double plan_order_cost(const struct wanted_order *order, double rows)
{
    double cost = order->n > 0 ? plan_sort_cost(rows) : 0;

    for (size_t i = 0; i < order->n; i++) {
        if (type_collator(order->exprs[order->items[i].target]->type) != 0)
            return cost + rows * log2(rows + 1); /* ICU compares as slowly as a row is read */
    }
    return cost;
}

/* What the path is worth where rows are wanted in an order, and perhaps only the first few. found: that pass all conditions. */
static double rank_of(struct planner *p, const struct query *q, const struct wanted_order *order,
                      double found, const struct access *a)
{
    double rows = order->rows > 0 ? order->rows : found, limit = order->limit, share;

    if (a->ordering.met < order->n) {
        if (!order->partial || a->ordering.met == 0 || a->ordering.last_part == NULL)
            return a->cost + plan_order_cost(order, rows);
        limit += plan_rows_per_group(p, q, a->ordering.last_part); /* the last row's ties */
        if (limit >= rows)
            return a->cost + plan_order_cost(order, rows);
    }
    if (limit == 0 || limit >= rows)
        return a->cost;
    share = limit / rows;
    if (a->rows > 1.01 * found) /* those that pass may stand further behind than others */
        share = share * GUESS_LATE < 1 ? share * GUESS_LATE : 1;
    return COST_OPEN + (a->cost - COST_OPEN) * share;
}

double plan_relation_rows(struct planner *p, const struct query *q, unsigned rte,
                          const struct pool *pool, rel_set avail)
{
    struct shares s = {.p = p, .q = q, .all = 1};
    rel_set self = rel_bit(rte);
    bool has_policies = pool->n > 0 && pool->items[0].policy;

    for (size_t i = 0; !has_policies && i < q->rtes[rte]->n_policies; i++)
        shares_add(&s, q->rtes[rte]->policies[i]);
    for (size_t i = 0; i < pool->n; i++) {
        const struct cond *c = &pool->items[i];

        if (!c->used && !c->sure && (c->mask & self) != 0 && (c->mask & ~(avail | self)) == 0)
            shares_add(&s, c->e);
    }
    return plan_table_rows(p, q->rtes[rte]) * shares_total(&s);
}

/* Who looks for the best path to a relation. */
struct search {
    const struct query *q;
    unsigned rte;
    const struct pool *pool;
    rel_set avail;
    const struct wanted_order *order;
    double found; /* rows that pass all conditions; 0: not asked yet */
    struct known known;
};

/* Returns whether the path will read more rows as the table grows. */
static bool grows_with_table(struct planner *p, const struct rte *r, const struct access *a)
{
    for (size_t i = 0; i < a->base.bound.n_parts; i++)
        if (!a->parts[i].is_null && plan_seems_unique(p, r, a->index->parts[i].column))
            return false;
    return !a->point;
}

static void rate(struct planner *p, struct search *w, struct access *a)
{
    const struct rte *r = w->q->rtes[w->rte];
    double most = GUESS_TABLE_ROWS * GUESS_LIST, rows;

    count_rows(p, w->q, r, a);
    /* Who locks rows has to come to them. */
    a->index_only = !a->index->primary && !index_is_hash(a->index) && r->lock == TXN_LOCK_NONE &&
                    !r->marks_rows && covers(p, w->q, r, a->index, w->pool);
    rows = a->point && a->rows > most && !plan_knows(p, r) ? most : a->rows;
    a->cost = COST_OPEN + rows * row_cost(p, r, a);
    a->ordering = ordering_of(w->q, w->rte, w->order, a, &a->reverse);
    plan_estimate_ties(p, w->q, w->order, &a->ordering);
    a->rank = a->cost;
    if (a->point && a->rows <= 1)
        return;
    if (w->found == 0 && (w->order->n > 0 || w->order->limit > 0))
        w->found = plan_relation_rows(p, w->q, w->rte, w->pool, w->avail);
    a->rank = rank_of(p, w->q, w->order, w->found, a);
    rows = plan_table_rows(p, r);
    if (rows < ROWS_EXPECTED && grows_with_table(p, r, a))
        a->rank *= ROWS_EXPECTED / rows;
}

static void add_used(struct access *a, size_t cond, bool exact)
{
    for (size_t i = 0; i < a->n_used; i++) {
        if (a->used[i].cond == cond) {
            a->used[i].exact |= exact;
            return;
        }
    }
    a->used[a->n_used++] = (struct answered){.cond = cond, .exact = exact};
}

static void add_implied(struct access *a)
{
    for (size_t i = 0; i < a->base.n_implied; i++) {
        size_t n = a->n_used;

        add_used(a, a->base.implied[i]->cond, false);
        if (a->n_used > n)
            a->used[n].silent = a->base.implied[i]->shown != NULL;
    }
}

/* What every row obeys that has an entry. */
static void add_partial(struct planner *p, const struct rte *r, const struct pool *pool,
                        struct access *a)
{
    for (size_t i = 0; a->index->partial && i < pool->n && a->n_used < ANSWERED_MAX; i++) {
        size_t n = a->n_used;

        if (!partial_answers(p, r, a->index, &pool->items[i]))
            continue;
        add_used(a, i, true);
        if (a->n_used > n)
            a->used[n].silent = true;
    }
}

/* Does each bound of the set answer all that the base does? */
static bool implies_base(const struct access *a, const struct path_set *set)
{
    size_t n = 0;

    for (size_t i = 0; i < a->base.n_used; i++) {
        for (size_t k = 0; k < set->n_used; k++)
            n += set->used[k] == a->base.used[i];
    }
    return n == a->base.n_used && a->base.n_implied == 0;
}

static void add_or(struct access *a)
{
    const struct path_set *set = &a->ors[a->n_ors++];

    for (size_t i = 0; i < set->n_used; i++)
        add_used(a, set->used[i], true);
    add_used(a, set->cond, set->exact);
    a->base_implied |= implies_base(a, set);
}

static void try_index(struct planner *p, struct search *w, const struct index *ix, struct access *a)
{
    const struct rte *r = w->q->rtes[w->rte];
    const struct known *known = &w->known;

    a->index = ix;
    a->united = NULL;
    a->partitions = NULL;
    a->n_ors = a->n_used = a->n_terms = 0;
    a->base_implied = false;
    a->base.bound.parts = a->parts;
    access_bound(known, ix, &a->base);
    for (size_t i = 0; i < a->base.n_used; i++)
        add_used(a, a->base.used[i], true);
    add_implied(a);
    for (size_t i = 0; i < known->n_ors; i++) {
        if (access_or(p, known, &known->ors[i], ix, &a->ors[a->n_ors]))
            add_or(a);
    }
    for (size_t i = 0; index_is_hash(ix) && i < a->n_used; i++)
        a->used[i].exact = false; /* other values may have the same hash */
    add_partial(p, r, w->pool, a);
    rate(p, w, a);
}

/* A hash index is never read as a whole: it has no entries for NULL. */
static bool try_hash(struct planner *p, struct search *w, const struct index *ix, struct access *a)
{
    try_index(p, w, ix, a);
    return a->base.bound.n_parts > 0 || a->n_ors > 0;
}

static bool try_inverted(struct planner *p, struct search *w, const struct index *ix,
                         struct access *a)
{
    const struct rte *r = w->q->rtes[w->rte];
    double rows = plan_table_rows(p, r);

    if (!inverted_access(p, w->q, w->rte, w->pool, w->avail, ix, a))
        return false;
    a->cost = COST_OPEN + a->rows * row_cost(p, r, a);
    a->ordering.met = w->order->from;
    a->rank = a->cost + plan_order_cost(w->order, a->rows);
    if (rows < ROWS_EXPECTED)
        a->rank *= ROWS_EXPECTED / rows;
    return true;
}

/* Nothing says how rare a term is, so no other path may count on an early end at a LIMIT. */
static void expect_rare_terms(struct planner *p, struct search *w)
{
    const struct table *t = w->q->rtes[w->rte]->table;
    struct access a;

    for (const struct index *ix = t->indexes + 1; ix < t->indexes + t->n_indexes; ix++) {
        if (index_is_inverted(ix) && ix->state == INDEX_PUBLIC &&
            inverted_access(p, w->q, w->rte, w->pool, w->avail, ix, &a))
            w->found = 1;
    }
}

static void copy_access(struct access *to, const struct access *from)
{
    *to = *from;
    to->base.bound.parts = to->parts;
}

void access_choose_index(struct planner *p, const struct query *q, unsigned rte,
                         const struct pool *pool, rel_set avail, const struct wanted_order *order,
                         struct access *out)
{
    struct search w = {.q = q, .rte = rte, .pool = pool, .avail = avail, .order = order};
    const struct rte *r = q->rtes[rte];
    struct access a;

    access_learn(p, q, rte, pool, avail & ~rel_bit(rte), &w.known);
    if (order->limit > 0)
        expect_rare_terms(p, &w);
    try_index(p, &w, &r->table->indexes[0], out);
    /* Nothing is better than one row by its key, and most statements want just that. */
    for (size_t i = 1; !(out->point && out->rows <= 1) && i < r->table->n_indexes; i++) {
        const struct index *ix = &r->table->indexes[i];

        if (ix->state != INDEX_PUBLIC || index_is_stale(ix) ||
            !partial_has_all(p, r, ix, pool, avail | rel_bit(rte)))
            continue;
        if (!index_is_inverted(ix))
            try_index(p, &w, ix, &a);
        else if (index_is_hash(ix) ? !try_hash(p, &w, ix, &a) : !try_inverted(p, &w, ix, &a))
            continue;
        if (a.rank < out->rank)
            copy_access(out, &a);
    }
}

/* What must be decoded from an entry: all that is wanted, or what leads to the row. */
static bool *entry_columns(struct planner *p, const struct rte *r, const struct access *a)
{
    bool *want = arena_zalloc(p->mem, r->n_columns + 1);

    for (uint16_t c = 0; c < r->n_columns; c++) {
        if (a->index->primary || a->index_only)
            want[c] = r->want[c];
        else
            want[c] = table_column_in_pk(r->table, c);
    }
    return want;
}

struct early {
    const struct rte *r;
    const struct index *ix;
    bool *want;
    bool good;
};

/* Columns of the entry and values that stand still; nothing that asks the key space again or changes as it is asked. */
static void note_early(void *arg, const struct bx *e, unsigned level)
{
    struct early *a = arg;

    (void)level;
    if (bx_has(e, BX_EFFECTS) ||
        (a->r->marks_rows && e->kind == BX_VAR && e->var.slot == rte_mark_slot(a->r))) {
        a->good = false;
    } else if (e->kind == BX_VAR && e->var.level == 0 && e->var.slot >= a->r->slot &&
               e->var.slot < a->r->slot + a->r->n_columns) {
        uint16_t column = (uint16_t)(e->var.slot - a->r->slot);

        a->good = a->good && row_index_covers(a->r->table, a->ix, column);
        a->want[column] = true;
    }
}

/* Only the first ones: a condition must not be asked of a row that one before it has sorted out. */
void access_split_filters(struct planner *p, struct plan *scan)
{
    const struct rte *r = scan->scan.rte;
    struct early a = {.r = r, .ix = scan->scan.index, .good = true};

    scan->scan.n_early = 0;
    scan->scan.early_want = arena_zalloc(p->mem, r->n_columns + 1);
    if (scan->scan.point || index_is_inverted(a.ix))
        return;
    for (size_t i = 0; i < scan->n_filter; i++) {
        a.want = arena_alloc(p->mem, r->n_columns + 1);
        memcpy(a.want, scan->scan.early_want, r->n_columns + 1);
        bx_walk(scan->filter[i], note_early, &a);
        if (!a.good)
            return;
        scan->scan.early_want = a.want;
        scan->scan.n_early = i + 1;
    }
}

static void plan_sets(struct planner *p, const struct access *a, struct plan *n)
{
    struct scan_set *sets = arena_alloc(p->mem, (a->n_ors + 1) * sizeof *sets);
    struct scan_bound *base = arena_alloc(p->mem, sizeof *base);

    n->scan.sets = sets;
    if (!a->base_implied) {
        *base = a->base.bound;
        base->parts = arena_alloc(p->mem, (base->n_parts + 1) * sizeof *base->parts);
        memcpy(base->parts, a->parts, base->n_parts * sizeof *base->parts);
        sets[n->scan.n_sets++] = (struct scan_set){base, 1};
    }
    for (size_t i = 0; i < a->n_ors; i++)
        sets[n->scan.n_sets++] = a->ors[i].set;
}

/* What the path answers is not asked again. */
static void plan_conds(struct planner *p, struct pool *pool, const struct access *a, struct plan *n)
{
    struct bx **conds = arena_alloc(p->mem, (a->n_used + a->base.n_implied + 1) * sizeof *conds);

    n->scan.conds = conds;
    for (size_t i = 0; i < a->n_used; i++) {
        struct cond *c = &pool->items[a->used[i].cond];

        if (!a->used[i].silent)
            conds[n->scan.n_conds++] = c->e;
        c->used = a->used[i].exact;
        c->sure |= index_is_inverted(a->index); /* the path has counted its share */
    }
    for (size_t i = 0; i < a->base.n_implied; i++) {
        const struct fact *f = a->base.implied[i];

        pool->items[f->cond].sure = true; /* the range has counted its share */
        if (f->shown != NULL)
            conds[n->scan.n_conds++] = f->shown;
    }
    for (size_t i = 0; i < pool->n; i++) { /* the rows that it joins have the value */
        if (pool->items[i].link > 0 && pool->items[pool->items[i].link - 1].used)
            pool->items[i].used = true;
    }
}

/* Conditions that use no row are tested once, before anything is read. If one is false the whole
 * join has no rows, so each of its tables that is read only once tests it again. */
void plan_gates(struct planner *p, struct pool *pool, rel_set avail, struct plan *n)
{
    struct bx_list *gates = &n->gates;

    for (size_t i = 0; i < pool->n; i++) {
        struct cond *c = &pool->items[i];

        if (c->mask != 0 || (c->used && avail != 0) || bx_contains(c->e, BX_VOLATILE))
            continue;
        if (gates->n == 0)
            gates->items = arena_alloc(p->mem, pool->n * sizeof(struct bx *));
        gates->items[gates->n++] = c->e;
        c->used = true;
    }
}

const struct bx_list *access_meant(struct planner *p, const struct pool *pool, rel_set mask)
{
    struct bx_list *all = arena_alloc(p->mem, sizeof *all);

    *all = (struct bx_list){arena_alloc(p->mem, (pool->n + 1) * sizeof *all->items), 0};
    for (size_t i = 0; i < pool->n; i++)
        if (!pool->items[i].used && (pool->items[i].mask & ~mask) == 0)
            all->items[all->n++] = pool->items[i].e;
    return all;
}

struct plan *access_scan(struct planner *p, const struct query *q, unsigned rte, struct pool *pool,
                         rel_set avail, const struct access *a)
{
    const struct rte *r = q->rtes[rte];
    rel_set known = avail | rel_bit(rte);
    struct plan *n;

    if (a->united != NULL)
        return union_plan(p, q, rte, pool, avail, a);
    n = plan_new(p, PLAN_SCAN);
    n->rows = a->rows;
    n->cost = a->cost;
    n->scan.rte = r;
    n->scan.index = a->index;
    plan_sets(p, a, n);
    n->scan.point = a->point;
    n->scan.n_terms = a->n_terms;
    if (a->n_terms > 0)
        n->scan.terms = memcpy(arena_alloc(p->mem, sizeof a->terms), a->terms, sizeof a->terms);
    n->scan.index_only = a->index_only;
    n->scan.reverse = a->reverse;
    n->scan.lock = r->lock;
    if (r->lock != TXN_LOCK_NONE)
        n->scan.meant = p->meant != NULL ? p->meant : access_meant(p, pool, known);
    n->scan.entry_want = entry_columns(p, r, a);
    plan_conds(p, pool, a, n);
    plan_gates(p, pool, avail, n);
    plan_take_filters(p, q, pool, known, n);
    return n;
}

struct plan *access_plan(struct planner *p, const struct query *q, unsigned rte, struct pool *pool,
                         rel_set avail, const struct access *a)
{
    struct pool all;
    struct plan *n;

    ASSERT(a->n_policies == q->rtes[rte]->n_policies);
    if (a->partitions != NULL)
        return partitions_plan(p, q, rte, pool, avail, a);
    if (a->n_policies == 0)
        return access_scan(p, q, rte, pool, avail, a);
    all = pool_with_policies(p, q, rte, pool);
    n = access_scan(p, q, rte, &all, avail, a);
    for (size_t i = 0; i < a->n_policies; i++)
        ASSERT(all.items[i].used); /* RS1 */
    pool_settle(pool, &all);
    return n;
}
