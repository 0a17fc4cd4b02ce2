/*
 * From conditions to stretches of an index. A condition that compares a column with something known is a fact; facts about
 * the leading parts of an index bound a stretch of it. An OR bounds one stretch for each of its sides: the rows are in their
 * union. Pages by key, (a, b) > (1, 2), come as a > 1 OR (a = 1 AND b > 2): stretches that touch.
 */
#include "base/arena_array.h"
#include "sql/catalog/index_collations.h"
#include "sql/func/func_array.h"
#include "sql/limits.h"
#include "sql/plan/plan_int.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

enum {
    IN_PRODUCT_MAX = 4096, /* keys of several lists together; a single list may be longer */
    OR_SIDES_MAX = 65536,  /* of one OR once it is multiplied out; more are asked of each row */
};

static bool one_key_class(enum sql_type a, enum sql_type b)
{
    return type_ops(a)->key_class == type_ops(b)->key_class;
}

int access_column_at(const struct rte *r, const struct bx *e)
{
    if (e->kind == BX_VAR && e->var.level == 0 && e->var.slot >= r->slot &&
        e->var.slot < r->slot + r->n_columns)
        return (int)(e->var.slot - r->slot);
    for (size_t i = 0; i < r->n_computed; i++) {
        if (!r->computed[i].differs_in_query && bx_equal(e, r->computed[i].value))
            return r->computed[i].column;
    }
    return -1;
}

int access_column_of(const struct rte *r, const struct bx *e)
{
    int column = access_column_at(r, e);

    while (column < 0 && e->kind == BX_CAST && one_key_class(e->cast.cast->from, e->type) &&
           (e->cast.cast->from <= e->type || plan_is_text_relabel(e))) {
        e = e->cast.arg;
        column = access_column_at(r, e);
    }
    if (column < 0 && e->kind == BX_CAST && e->cast.cast->relabel &&
        one_key_class(e->cast.cast->from, e->type))
        column = access_column_at(r, e->cast.arg);
    return column;
}

/* Facts */

struct viewer {
    struct planner *p;
    const struct query *q;
    const struct rte *r;
    rel_set avail; /* relations whose values are known */
};

/* One value for the whole scan, whose items or which itself has a key code that compares with the column's. */
static bool usable_value(const struct viewer *v, int column, const struct bx *value, bool items)
{
    if (!one_key_class(items ? type_item_of(value->type) : value->type, v->r->types[column]))
        return false;
    if (value->kind == BX_CONST || value->kind == BX_PARAM)
        return true;
    return !bx_contains(value, BX_VOLATILE) && (plan_mask(v->q, value) & ~v->avail) == 0;
}

static bool compare_fact(const struct viewer *v, const struct bx *e, struct fact *out)
{
    enum cmp_op op = e->func.func->cmp;

    if (e->func.n != 2 || op == CMP_NONE || op == CMP_NE)
        return false;
    for (int side = 0; side < 2; side++) {
        int column = access_column_of(v->r, plan_uncollated(e->func.args[side]));

        if (column >= 0 && usable_value(v, column, e->func.args[1 - side], false)) {
            *out = (struct fact){.column = column,
                                 .op = side == 0 ? op : cmp_swap(op),
                                 .values = &e->func.args[1 - side],
                                 .collator = type_collator(e->func.args[side]->type),
                                 .n = 1};
            return true;
        }
    }
    return false;
}

size_t plan_count_items(const struct bx *array)
{
    struct array_iter it = {0};

    if (array->kind == BX_FUNC && array->func.func == &func_array_of &&
        !type_is_array(array->func.args[0]->type))
        return array->func.n;
    if (array->kind != BX_CONST)
        return GUESS_ARRAY_ITEMS;
    if (!array->konst.null)
        array_open(&array->konst, &it);
    return it.n;
}

/* column = ANY (array) */
static bool any_fact(const struct viewer *v, struct bx *e, struct fact *out)
{
    int column = access_column_of(v->r, plan_uncollated(e->any.arg));

    if (e->any.all || e->any.op->cmp != CMP_EQ || column < 0 ||
        !usable_value(v, column, e->any.array, true))
        return false;
    *out = (struct fact){.column = column,
                         .op = CMP_EQ,
                         .values = &e->any.array,
                         .n = plan_count_items(e->any.array),
                         .in_array = true,
                         .collator = type_collator(e->any.arg->type)};
    return true;
}

/* column IN (SELECT ...): the subquery runs once, and each of its values is sought. */
static bool subquery_fact(const struct viewer *v, struct bx *e, unsigned i, struct fact *out)
{
    const struct subquery *s = e->subquery;
    double rows = s->plan == NULL ? GUESS_WITH_ROWS : s->plan->root->rows;
    int column;

    if ((s->kind != SUBQUERY_IN && s->kind != SUBQUERY_ANY) || s->negated || s->correlated ||
        !s->hashable || rows > IN_ROWS_MAX)
        return false;
    column = access_column_of(v->r, plan_uncollated(s->left[i]));
    if (column < 0 || !one_key_class(s->right[i]->type, v->r->types[column]))
        return false;
    *out = (struct fact){.column = column, .op = CMP_EQ, .in_rows = true, .sub_column = i};
    out->collator = type_collator(s->left[i]->type);
    out->lossy = s->n_left > 1;
    out->n = rows < 2 ? 2 : (size_t)rows; /* one would be a value that all rows share */
    out->values = arena_alloc(v->p->mem, sizeof(struct bx *));
    out->values[0] = e;
    return true;
}

/* WHERE flag, NOT flag, flag IS TRUE and flag IS FALSE */
static bool flag_fact(const struct viewer *v, const struct bx *flag, bool wanted, struct fact *out)
{
    int column = access_column_at(v->r, flag);

    if (column < 0)
        return false;
    *out = (struct fact){.column = column, .op = CMP_EQ, .n = 1};
    out->values = arena_alloc(v->p->mem, sizeof(struct bx *));
    out->values[0] = plan_constant(v->p, (struct datum){.type = TYPE_BOOL, .b = wanted});
    return true;
}

static bool fact_of(const struct viewer *v, struct bx *e, struct fact *out)
{
    if (e->kind == BX_SUBQUERY)
        return e->subquery->n_left == 1 && subquery_fact(v, e, 0, out);
    if (e->kind == BX_VAR || (e->kind == BX_NOT && e->unary->kind == BX_VAR))
        return flag_fact(v, e->kind == BX_VAR ? e : e->unary, e->kind == BX_VAR, out);
    if (e->kind == BX_TEST && !e->test.negated &&
        (e->test.test == TEST_TRUE || e->test.test == TEST_FALSE))
        return flag_fact(v, e->test.arg, e->test.test == TEST_TRUE, out);
    if (e->kind == BX_ANY)
        return any_fact(v, e, out);
    if (e->kind == BX_FUNC)
        return compare_fact(v, e, out);
    *out = (struct fact){.column = -1, .op = CMP_EQ};
    if (e->kind == BX_TEST && e->test.test == TEST_NULL && !e->test.negated) {
        out->column = access_column_of(v->r, plan_uncollated(e->test.arg));
        out->is_null = true;
    } else if (e->kind == BX_TEST && e->test.test == TEST_NULL) {
        out->column = access_column_of(v->r, plan_uncollated(e->test.arg));
        out->op = CMP_NE;
        return out->column >= 0 && !v->r->table->columns[out->column].not_null &&
               !type_is_record(e->test.arg->type);
    } else if (e->kind == BX_IN && !e->in.negated) {
        out->column = access_column_of(v->r, plan_uncollated(e->in.arg));
        out->collator = type_collator(e->in.arg->type);
        out->values = e->in.items;
        out->n = e->in.n;
        for (size_t i = 0; out->column >= 0 && i < e->in.n; i++) {
            if (!usable_value(v, out->column, e->in.items[i], false))
                return false;
        }
    }
    return out->column >= 0;
}

/* Adds at most two facts. */
static void learn(const struct viewer *v, struct bx *e, size_t cond, struct fact *facts,
                  size_t *io_n)
{
    struct fact found[2];
    size_t n = fact_of(v, e, found) ? 1 : plan_implied_ranges(v->p, v->r, e, found);

    for (size_t i = 0; i < n; i++) {
        found[i].cond = cond;
        if (!found[i].implied || usable_value(v, found[i].column, found[i].values[0], false))
            plan_add_fact(v->p, v->q, facts, io_n, &found[i]);
    }
}

/* OR, multiplied out: each side a list of conditions that hold together. */

/* An OR with a longer side is only a filter: multiplying out costs the cube of this. */
enum { SIDE_CONDS_MAX = 100 };

struct side {
    struct bx **conds;
    size_t n;
};

struct sides {
    struct side *items;
    size_t n, cap;
};

static bool add_side(struct planner *p, struct sides *s, struct side side)
{
    if (s->n == OR_SIDES_MAX)
        return false;
    ARENA_RESERVE(p->mem, s->items, s->n, s->cap, 4);
    s->items[s->n++] = side;
    return true;
}

static struct side both(struct planner *p, const struct side *a, const struct side *b)
{
    struct side out = {.n = a->n + b->n};

    if (a->n == 0)
        return *b;
    out.conds = arena_alloc(p->mem, out.n * sizeof *out.conds);
    memcpy(out.conds, a->conds, a->n * sizeof *out.conds);
    memcpy(out.conds + a->n, b->conds, b->n * sizeof *out.conds);
    return out;
}

static bool multiply_out(struct planner *p, struct bx **e, struct sides *out);

/* x AND (y OR z): x AND y, x AND z. */
static bool multiply_and(struct planner *p, struct bx *e, struct sides *out)
{
    struct sides all = {0};

    if (!add_side(p, &all, (struct side){0}))
        return false;
    for (size_t i = 0; i < e->list.n; i++) {
        struct sides one = {0}, product = {0};

        if (!multiply_out(p, &e->list.items[i], &one))
            return false;
        for (size_t k = 0; k < all.n * one.n; k++) {
            const struct side *a = &all.items[k / one.n], *b = &one.items[k % one.n];

            if (a->n + b->n > SIDE_CONDS_MAX || limit_memory(p->mem, NULL) != ST_OK ||
                !add_side(p, &product, both(p, a, b)))
                return false;
        }
        all = product;
    }
    for (size_t i = 0; i < all.n; i++) {
        if (!add_side(p, out, all.items[i]))
            return false;
    }
    return true;
}

static bool multiply_out(struct planner *p, struct bx **e, struct sides *out)
{
    if ((*e)->kind == BX_AND)
        return multiply_and(p, *e, out);
    if ((*e)->kind != BX_OR)
        return add_side(p, out, (struct side){e, 1});
    for (size_t i = 0; i < (*e)->list.n; i++) {
        if (!multiply_out(p, &(*e)->list.items[i], out))
            return false;
    }
    return true;
}

/* The conditions that may have two facts. */
static size_t n_calls(const struct side *side)
{
    size_t n = 0;

    for (size_t i = 0; i < side->n; i++)
        n += side->conds[i]->kind == BX_FUNC;
    return n;
}

/* False if a side says nothing about the relation: then the OR bounds no index of it. */
static bool known_or(const struct viewer *v, struct bx **e, size_t cond, struct known_or *out)
{
    struct sides sides = {0};

    if (!multiply_out(v->p, e, &sides))
        return false;
    *out = (struct known_or){.cond = cond, .n = sides.n};
    out->sides = arena_zalloc(v->p->mem, (sides.n + 1) * sizeof *out->sides);
    for (size_t i = 0; i < sides.n; i++) {
        struct known_side *side = &out->sides[i];

        side->n_conds = sides.items[i].n;
        side->facts = arena_alloc(v->p->mem, (side->n_conds + n_calls(&sides.items[i]) + 1) *
                                                 sizeof *side->facts);
        for (size_t k = 0; k < side->n_conds; k++)
            learn(v, sides.items[i].conds[k], cond, side->facts, &side->n);
        if (side->n == 0)
            return false;
    }
    return true;
}

/* (a, b) IN (SELECT ...) has a fact for each column. Only the first such condition is used. */
static void learn_row_in(const struct viewer *v, const struct pool *pool, struct known *out)
{
    size_t n_before = out->n;

    for (size_t i = 0; i < pool->n && out->n == n_before; i++) {
        struct bx *e = pool->items[i].e;

        if (pool->items[i].used || e->kind != BX_SUBQUERY || e->subquery->n_left < 2)
            continue;
        for (unsigned k = 0; k < e->subquery->n_left && k < CATALOG_KEY_PARTS_MAX; k++) {
            if (out->n == n_before)
                out->facts = memcpy(
                    arena_alloc(v->p->mem, (n_before + CATALOG_KEY_PARTS_MAX) * sizeof *out->facts),
                    out->facts, n_before * sizeof *out->facts);
            if (subquery_fact(v, e, k, &out->facts[out->n]))
                out->facts[out->n++].cond = i;
        }
    }
}

void access_learn(struct planner *p, const struct query *q, unsigned rte, const struct pool *pool,
                  rel_set avail, struct known *out)
{
    struct viewer v = {p, q, q->rtes[rte], avail};

    *out = (struct known){.facts = arena_alloc(p->mem, (2 * pool->n + 1) * sizeof *out->facts)};
    for (size_t i = 0; i < pool->n; i++) {
        const struct cond *c = &pool->items[i];

        if (c->used || (c->mask >> rte & 1) == 0)
            continue;
        if (c->e->kind == BX_OR) {
            out->n_ors += out->n_ors < KNOWN_ORS_MAX &&
                          known_or(&v, &pool->items[i].e, i, &out->ors[out->n_ors]);
        } else {
            learn(&v, c->e, i, out->facts, &out->n);
        }
    }
    learn_row_in(&v, pool, out);
}

/* Bounds */

/* What is known where a bound is looked for: the facts of one side of an OR, then those that always hold. */
struct view {
    const struct known_side *side; /* or NULL */
    const struct known *known;
    const struct index *ix;
    struct path *out;
    size_t n_side;  /* conditions of the side that the bound answers */
    bool uses_side; /* or that narrow it */
};

static const struct fact *nth_fact(const struct view *v, size_t i)
{
    size_t n = v->side == NULL ? 0 : v->side->n;

    if (i < n)
        return &v->side->facts[i];
    return i - n < v->known->n ? &v->known->facts[i - n] : NULL;
}

static void use_fact(struct view *v, size_t i)
{
    const struct fact *f = nth_fact(v, i);
    bool of_side = v->side != NULL && i < v->side->n;

    v->uses_side |= of_side;
    if (f->implied)
        v->out->implied[v->out->n_implied++] = f;
    else if (of_side)
        v->n_side++;
    else if (!f->lossy)
        v->out->used[v->out->n_used++] = f->cond;
}

/* Returns whether the fact is about the part's column, and compares as its keys do. Deterministic
 * collators agree on what is equal. */
static bool fits_part(const struct fact *f, const struct index *ix, size_t part)
{
    unsigned collator;

    if (f->column != ix->parts[part].column)
        return false;
    collator = index_collator(ix, part);
    return f->collator == collator || f->is_null || f->op == CMP_NE ||
           (f->op == CMP_EQ && f->collator == 0 && collator_is_deterministic(collator));
}

/* The best equality on a part: a single value goes before a list. */
static const struct fact *find_equality(const struct view *v, size_t part, size_t *out_i)
{
    const struct fact *found = NULL, *f;

    for (size_t i = 0; (f = nth_fact(v, i)) != NULL; i++) {
        if (!fits_part(f, v->ix, part) || f->op != CMP_EQ || (found != NULL && f->n >= found->n) ||
            (f->is_null && index_is_hash(v->ix)))
            continue;
        found = f;
        *out_i = i;
    }
    return found;
}

static void find_range(struct view *v, size_t part)
{
    struct path *out = v->out;
    const struct fact *f;

    for (size_t i = 0; (f = nth_fact(v, i)) != NULL; i++) {
        bool low = f->op == CMP_GT || f->op == CMP_GE;

        if (!fits_part(f, v->ix, part) || f->op == CMP_EQ || f->op == CMP_NE ||
            (low ? out->bound.low != NULL : out->bound.high != NULL))
            continue;
        if (low) {
            out->bound.low = f->values[0];
            out->bound.low_open = f->op == CMP_GT;
        } else {
            out->bound.high = f->values[0];
            out->bound.high_open = f->op == CMP_LT;
        }
        use_fact(v, i);
    }
    for (size_t i = 0; !bound_has_range(&out->bound) && (f = nth_fact(v, i)) != NULL; i++) {
        if (fits_part(f, v->ix, part) && f->op == CMP_NE) {
            out->bound.not_null = true;
            use_fact(v, i);
        }
    }
}

/* The narrowest stretch that the facts allow. */
static void find_bound(struct view *v)
{
    struct path *out = v->out;
    size_t product = 1, cond;
    bool has_row = false;

    *out = (struct path){.bound.parts = out->bound.parts};
    for (size_t i = 0; i < v->ix->n_parts; i++) {
        const struct fact *f = find_equality(v, i, &cond);
        bool same_row = f != NULL && f->lossy && has_row; /* it multiplies nothing */

        if (f == NULL || (!same_row && product > 1 && product * f->n > IN_PRODUCT_MAX)) {
            if (!index_is_hash(v->ix))
                find_range(v, i);
            return;
        }
        has_row |= f->lossy;
        if (!f->is_null && !same_row)
            product *= f->n;
        out->bound.parts[out->bound.n_parts++] = (struct scan_part){
            f->values, same_row ? 2 : f->n, f->is_null, f->in_array, f->in_rows, f->sub_column};
        use_fact(v, cond);
    }
}

void access_bound(const struct known *known, const struct index *ix, struct path *out)
{
    struct view v = {.known = known, .ix = ix, .out = out};

    find_bound(&v);
}

/* Keeps of `used` what the path answers, too. */
static void keep_common(const struct path *path, struct path_set *out)
{
    size_t n = 0;

    for (size_t i = 0; i < out->n_used; i++) {
        bool used = false;

        for (size_t k = 0; k < path->n_used; k++)
            used |= path->used[k] == out->used[i];
        if (used)
            out->used[n++] = out->used[i];
    }
    out->n_used = n;
}

bool access_or(struct planner *p, const struct known *known, const struct known_or *o,
               const struct index *ix, struct path_set *out)
{
    struct scan_part parts[CATALOG_KEY_PARTS_MAX];
    struct path path = {.bound.parts = parts};

    *out = (struct path_set){.cond = o->cond, .exact = true};
    out->set.bounds = arena_alloc(p->mem, (o->n + 1) * sizeof *out->set.bounds);
    for (size_t i = 0; i < o->n; i++) {
        struct view v = {.side = &o->sides[i], .known = known, .ix = ix, .out = &path};
        struct scan_bound *bound = &out->set.bounds[out->set.n++];

        find_bound(&v);
        if (!v.uses_side)
            return false;
        out->exact &= v.n_side == o->sides[i].n_conds;
        if (i == 0) {
            memcpy(out->used, path.used, path.n_used * sizeof *out->used);
            out->n_used = path.n_used;
        } else {
            keep_common(&path, out);
        }
        *bound = path.bound;
        bound->parts = arena_alloc(p->mem, (path.bound.n_parts + 1) * sizeof *bound->parts);
        memcpy(bound->parts, parts, path.bound.n_parts * sizeof *bound->parts);
    }
    return true;
}
