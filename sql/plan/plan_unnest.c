/*
 * Subqueries that become a part of the joins around them: [NOT] EXISTS and [NOT] IN among the conditions of a block, as semi and anti joins. Only where an equality joins
 * them: all others are as good where they stand.
 *
 * x NOT IN (SELECT y ...) is true where no y makes x = y true or NULL: an anti join on x = y where neither can be NULL, else on (x = y) IS NOT FALSE, which a hash table
 * can serve where it is the only condition.
 */
#include "base/check.h"
#include "sql/plan/plan_int.h"
#include "sql/plan/plan_move.h"
#include "sql/plan/plan_virtual.h"

enum { NESTED_MAX = 3 }; /* semi joins within each other: each is planned in two ways */

#define LIST_PRICE_MIN 100.0 /* a list that costs less is made without comparing */
#define LOOKUP_PENALTY 4.0   /* each run of a correlated subquery may take a round trip */

/* The reader of a derived table may want few of its rows, so a list is not made for it in advance. */
enum block_role { BLOCK_ALONE, BLOCK_DERIVED };

struct estimate {
    double rows, cost;
};

/* Can an expression be NULL? */

static bool is_nullable_side(const struct jtree *j, rel_set rte)
{
    if (j->kind == JTREE_FULL || (j->kind == JTREE_LEFT && (jtree_mask(j->parts[1]) & rte) != 0))
        return true;
    for (size_t i = 0; i < j->n_parts; i++) {
        if ((jtree_mask(j->parts[i]) & rte) != 0)
            return is_nullable_side(j->parts[i], rte);
    }
    return false;
}

static bool asks_not_null(const struct query *q, const struct bx *e)
{
    for (size_t i = 0; i < q->n_where; i++) {
        const struct bx *w = q->where[i];

        if (w->kind == BX_TEST && w->test.test == TEST_NULL && w->test.negated &&
            bx_equal(w->test.arg, e))
            return true;
    }
    return false;
}

static bool never_null(const struct query *q, const struct bx *e)
{
    if (e->kind == BX_CONST)
        return !e->konst.null;
    if (e->kind == BX_CAST)
        return never_null(q, e->cast.arg);
    if (e->kind != BX_VAR || e->var.level > 0)
        return false;
    if (e->var.slot >= q->out_slot && e->var.slot < q->out_slot + q->n_targets)
        return never_null(q, q->targets[e->var.slot - q->out_slot]);
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];

        if (r->kind == RTE_TABLE && e->var.slot >= r->slot &&
            e->var.slot < r->slot + r->n_columns &&
            r->table->columns[e->var.slot - r->slot].not_null &&
            !is_nullable_side(q->from, rel_bit(i)))
            return true;
    }
    return asks_not_null(q, e);
}

/* Which subqueries can */

/* LIMIT 1 says nothing about whether there is a row. */
static bool has_limit(const struct subquery *s)
{
    const struct bx *limit = s->query->limit;

    return s->query->offset != NULL ||
           (limit != NULL && (s->kind != SUBQUERY_EXISTS || limit->kind != BX_CONST ||
                              limit->konst.null || limit->konst.i < 1));
}

static bool is_movable(const struct subquery *s)
{
    const struct query *q = s->query;

    if (q->kind != QUERY_SELECT || q->grouped || q->having != NULL || q->n_windows > 0 ||
        q->target_calls.n > 0 || q->n_withs > 0 || q->n_distinct_on > 0 || has_limit(s) ||
        q->n_nested >= NESTED_MAX)
        return false;
    for (size_t i = 0; i < q->n_where; i++) {
        if (q->where[i]->kind == BX_CONST && !datum_is_true(&q->where[i]->konst))
            return false; /* nothing would be read */
    }
    return from_is_movable(q) && all_movable(q->where, q->n_where) &&
           all_movable(q->targets, q->n_targets);
}

/* Does the block take it? Rows that are locked are judged where they are read. */
static bool takes(const struct query *q, const struct subquery *s)
{
    if (q->from == NULL || q->n_rtes + s->query->n_rtes > BIND_RTES_MAX)
        return false;
    for (size_t i = 0; i < q->n_rtes; i++) {
        if (q->rtes[i]->lock != TXN_LOCK_NONE)
            return false;
    }
    return true;
}

/* Conditions of the join */

static struct bx *make_equal(struct planner *p, const struct func *eq, struct bx *a, struct bx *b)
{
    struct bx *e = arena_zalloc(p->mem, sizeof *e);

    e->kind = BX_FUNC;
    e->type = TYPE_BOOL;
    e->func.func = eq;
    e->func.n = 2;
    e->func.args = arena_alloc(p->mem, 2 * sizeof *e->func.args);
    e->func.args[0] = a;
    e->func.args[1] = b;
    return e;
}

/* (a AND b ...) IS NOT FALSE */
static struct bx *make_not_false(struct planner *p, struct bx **equals, size_t n)
{
    struct bx *all = arena_zalloc(p->mem, sizeof *all), *e = arena_zalloc(p->mem, sizeof *e);

    all->kind = BX_AND;
    all->type = e->type = TYPE_BOOL;
    all->list.items = equals;
    all->list.n = n;
    e->kind = BX_TEST;
    e->test.arg = n == 1 ? equals[0] : all;
    e->test.test = TEST_FALSE;
    e->test.negated = true;
    return e;
}

/* `<> ALL` is NOT IN. */
static const struct func *equality_of(const struct subquery *s, size_t i)
{
    if (s->kind == SUBQUERY_ALL)
        return s->cmp[i]->cmp == CMP_NE ? oper_same_type(CMP_EQ, s->left[i]->type) : NULL;
    return s->cmp[i]->cmp == CMP_EQ ? s->cmp[i] : NULL;
}

static bool is_membership(const struct subquery *s)
{
    if (s->kind != SUBQUERY_IN && s->kind != SUBQUERY_ANY && s->kind != SUBQUERY_ALL)
        return false;
    for (size_t i = 0; i < s->n_left; i++) {
        if (equality_of(s, i) == NULL || s->left[i]->type != s->right[i]->type ||
            !access_is_steady(s->left[i]))
            return false;
    }
    return s->kind != SUBQUERY_ALL || s->n_left == 1;
}

struct sides {
    unsigned border; /* slots from here on are the subquery's */
    bool outer, inner;
};

static void note_side(void *arg, const struct bx *e, unsigned level)
{
    struct sides *s = arg;

    if (e->kind != BX_VAR || e->var.level != level)
        return;
    s->outer |= e->var.slot < s->border;
    s->inner |= e->var.slot >= s->border;
}

static bool joins_sides(const struct bx *e, unsigned border)
{
    struct sides a = {.border = border}, b = a;

    if (e->kind != BX_FUNC || e->func.func->cmp != CMP_EQ || e->func.n != 2 ||
        e->func.args[0]->type != e->func.args[1]->type)
        return false;
    bx_walk(e->func.args[0], note_side, &a);
    bx_walk(e->func.args[1], note_side, &b);
    return a.outer != a.inner && b.outer != b.inner && a.outer != b.outer;
}

/* The conditions of the join; NULL: none is an equality of both sides. */
static struct jtree *make_join(struct move *m, const struct query *q, const struct subquery *s,
                               bool anti)
{
    const struct query *from = s->query;
    struct jtree *j = arena_zalloc(m->p->mem, sizeof *j);
    struct bx **equals = arena_alloc(m->p->mem, (s->n_left + 1) * sizeof(struct bx *));
    bool nullable = false, joins = false;

    j->kind = anti ? JTREE_ANTI : JTREE_SEMI;
    j->conds = arena_alloc(m->p->mem, (from->n_where + s->n_left + 1) * sizeof(struct bx *));
    for (size_t i = 0; i < from->n_where; i++)
        j->conds[j->n_conds++] = moved(m, from->where[i]);
    for (size_t i = 0; i < s->n_left; i++) {
        nullable |= !never_null(q, s->left[i]) || !never_null(from, s->right[i]);
        equals[i] = make_equal(m->p, equality_of(s, i), s->left[i], moved(m, s->right[i]));
    }
    if (anti && nullable)
        j->conds[j->n_conds++] = make_not_false(m->p, equals, s->n_left);
    for (size_t i = 0; i < s->n_left && !(anti && nullable); i++)
        j->conds[j->n_conds++] = equals[i];
    for (size_t i = 0; i < j->n_conds; i++)
        joins |= joins_sides(j->conds[i], m->slots);
    if (anti && nullable && s->n_left == 1 && !s->correlated)
        joins = joins_sides(equals[0], m->slots);
    return joins ? j : NULL;
}

static bool is_indexed(const struct query *q, const struct bx *e)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];
        int column = r->kind == RTE_TABLE ? access_column_of(r, e) : -1;

        if ((column >= 0 && plan_is_indexed(r->table, column)) || view_is_key(r, e))
            return true;
    }
    return false;
}

/* What a semi join asks for, each once */

struct asked {
    struct hash_key *keys; /* inner: in the subquery's frame; outer: in the block's */
    const struct func **eq;
    size_t n;
    struct bx **own; /* its other conditions */
    size_t n_own;
};

/* False: it is more than equalities, or no index would gain by it. */
static bool find_asked(struct move *m, const struct query *q, const struct subquery *s,
                       struct asked *out)
{
    const struct query *from = s->query;
    struct move stay = {m->p, from, 0};
    bool indexed = false;

    *out = (struct asked){0};
    out->keys = arena_alloc(m->p->mem, (from->n_where + s->n_left + 1) * sizeof *out->keys);
    out->eq = arena_alloc(m->p->mem, (from->n_where + s->n_left + 1) * sizeof *out->eq);
    out->own = arena_alloc(m->p->mem, (from->n_where + 1) * sizeof(struct bx *));
    for (size_t i = 0; i < from->n_where; i++) {
        struct hash_key *key = &out->keys[out->n];

        if (!plan_looks_outside_block(from->where[i])) {
            out->own[out->n_own++] = from->where[i];
            continue;
        }
        if (!plan_asked_key(from, from->where[i], key))
            return false;
        key->outer = moved(m, key->outer);
        out->eq[out->n++] = from->where[i]->func.func;
    }
    for (size_t i = 0; i < s->n_left; i++) {
        out->keys[out->n] = (struct hash_key){s->left[i], moved(&stay, s->right[i])};
        out->eq[out->n++] = equality_of(s, i);
    }
    for (size_t i = 0; i < out->n; i++)
        indexed |=
            is_indexed(q, out->keys[i].outer) || plan_has_index_on(m->p, q, out->keys[i].outer);
    return indexed;
}

static struct bx *make_var(struct planner *p, const struct bx *like, unsigned slot,
                           const char *table, const char *name)
{
    struct bx *e = arena_zalloc(p->mem, sizeof *e);

    e->kind = BX_VAR;
    e->type = like->type;
    e->typmod = like->typmod;
    e->var.slot = slot;
    e->var.table = table;
    e->var.name = name;
    return e;
}

/* SELECT DISTINCT inner keys FROM ... WHERE its own conditions */
static struct query *select_asked(struct planner *p, const struct query *from,
                                  const struct asked *a)
{
    struct query *u = arena_alloc(p->mem, sizeof *u);

    *u = *from;
    u->correlated = false;
    u->where = a->own;
    u->n_where = a->n_own;
    u->distinct = true;
    u->n_order = 0;
    u->limit = NULL;
    u->out_slot = from->n_slots;
    u->n_slots = from->n_slots + (unsigned)a->n;
    u->n_targets = u->n_visible = a->n;
    u->targets = arena_alloc(p->mem, (a->n + 1) * sizeof(struct bx *));
    u->out_vars = arena_alloc(p->mem, (a->n + 1) * sizeof(struct bx *));
    for (size_t i = 0; i < a->n; i++) {
        u->targets[i] = a->keys[i].inner;
        u->out_vars[i] = make_var(p, a->keys[i].inner, u->out_slot + (unsigned)i, NULL, NULL);
    }
    return u;
}

static void add_unique(struct move *m, struct query *q, const struct subquery *s, struct jtree *j)
{
    struct planner *p = m->p;
    struct rte *r;
    struct jtree *u;
    struct asked a;

    if (j->kind != JTREE_SEMI || q->n_rtes == BIND_RTES_MAX || !find_asked(m, q, s, &a))
        return;
    r = arena_zalloc(p->mem, sizeof *r);
    r->kind = RTE_QUERY;
    r->alias = s->query->rtes[0]->alias;
    r->slot = q->n_slots;
    r->n_columns = a.n;
    r->types = arena_alloc(p->mem, a.n * sizeof *r->types);
    r->want = arena_alloc(p->mem, a.n * sizeof *r->want);
    r->query = select_asked(p, s->query, &a);
    u = arena_zalloc(p->mem, sizeof *u);
    u->kind = JTREE_RTE;
    u->rte = (unsigned)q->n_rtes;
    u->conds = arena_alloc(p->mem, a.n * sizeof(struct bx *));
    for (size_t i = 0; i < a.n; i++) {
        const struct bx *inner = a.keys[i].inner;
        const char *name = inner->kind == BX_VAR ? inner->var.name : "key";

        r->types[i] = inner->type;
        r->want[i] = true;
        u->conds[u->n_conds++] = make_equal(
            p, a.eq[i], a.keys[i].outer, make_var(p, inner, r->slot + (unsigned)i, r->alias, name));
    }
    q->inner_only |= rel_bit(q->n_rtes);
    q->rtes[q->n_rtes++] = r;
    q->n_slots += (unsigned)a.n;
    j->unique = u;
}

/* The lowest place where all relations are that the conditions look at: fewer rows go up from there. */
static struct jtree **place_of(struct jtree **at, rel_set needs)
{
    for (struct jtree **next = at; next != NULL;) {
        struct jtree *j = *next;
        size_t n = j->kind == JTREE_INNER ? j->n_parts : j->kind == JTREE_FULL ? 0 : 1;

        at = next;
        next = NULL;
        for (size_t i = 0; i < n && i < j->n_parts; i++) {
            if ((j->parts[i]->kind != JTREE_RTE || j->kind == JTREE_LEFT) &&
                (needs & ~jtree_mask(j->parts[i])) == 0)
                next = &j->parts[i];
        }
    }
    return at;
}

static void join(struct move *m, struct query *q, const struct query *from, struct jtree *j)
{
    size_t n_before = q->n_rtes;
    rel_set needs = 0;
    struct jtree **at;

    j->n_parts = 2;
    j->parts = arena_alloc(m->p->mem, 2 * sizeof(struct jtree *));
    j->parts[1] = moved_jtree(m, from->from, (unsigned)n_before);
    for (size_t i = 0; i < from->n_rtes; i++) {
        q->inner_only |= rel_bit(q->n_rtes);
        q->rtes[q->n_rtes++] = moved_rte(m, from->rtes[i], n_before);
    }
    q->n_slots += from->n_slots;
    if (q->n_nested <= from->n_nested)
        q->n_nested = from->n_nested + 1;
    for (size_t i = 0; i < j->n_conds; i++)
        needs |= plan_mask(q, j->conds[i]);
    at = place_of(&q->from, needs & ~q->inner_only);
    j->parts[0] = *at;
    *at = j;
}

/* What FROM takes without the subquery's condition, if that has `n_keys` rows. A LIMIT makes the
 * scan stop once enough of them have been met. */
static enum status estimate_without(struct planner *p, const struct query *q,
                                    const struct subquery *s, double n_keys, struct estimate *out)
{
    static const struct wanted_order no_order = {.n = 0};
    struct query *rest = plan_copy_query(p, q);
    double limit = q->grouped ? 0 : plan_rows_wanted(q, 0) * GUESS_LATE;
    double share = limit > 0 && limit < n_keys ? limit / n_keys : 1;
    struct plan *rows;
    size_t met;
    enum status st;

    rest->where = arena_alloc(p->mem, q->n_where * sizeof(struct bx *));
    rest->n_where = 0;
    for (size_t i = 0; i < q->n_where; i++)
        if (q->where[i]->kind != BX_SUBQUERY || q->where[i]->subquery != s)
            rest->where[rest->n_where++] = q->where[i];
    st = plan_from(p, rest, &no_order, &rows, &met);
    if (st == ST_OK)
        *out = (struct estimate){rows->rows * share, rows->cost * share};
    return st;
}

/* A short list of values that an index is sought with is better than a join. */
static enum status is_list(struct planner *p, const struct query *q, struct subquery *s, bool *out)
{
    struct estimate rest;
    enum status st = ST_OK;

    *out = false;
    if (s->correlated || s->negated || s->n_left != 1 || !is_indexed(q, s->left[0]))
        return ST_OK;
    TRY(plan_block(p, s->query, &s->plan));
    *out = s->plan->root->rows <= IN_ROWS_MAX;
    if (!*out || s->plan->root->cost < LIST_PRICE_MIN)
        return ST_OK;
    TRY(estimate_without(p, q, s, s->plan->root->rows, &rest));
    *out = s->plan->root->cost <= rest.cost;
out:
    return st;
}

/* *out: the condition has become a join. */
static enum status unnest(struct planner *p, struct query *q, const struct bx *e,
                          enum block_role role, bool *out)
{
    struct move m = {.p = p, .slots = q->n_slots};
    struct subquery *s;
    struct jtree *j;
    bool negated = false, list = false;
    enum status st = ST_OK;

    *out = false;
    for (; e->kind == BX_NOT; e = e->unary)
        negated = !negated;
    if (e->kind != BX_SUBQUERY)
        return ST_OK;
    s = e->subquery;
    m.from = s->query;
    negated ^= s->negated ^ (s->kind == SUBQUERY_ALL);
    if ((s->kind != SUBQUERY_EXISTS && !is_membership(s)) || !takes(q, s) || !is_movable(s))
        return ST_OK;
    if (role == BLOCK_ALONE)
        TRY(is_list(p, q, s, &list));
    j = list ? NULL : make_join(&m, q, s, negated);
    if (j == NULL)
        return ST_OK;
    join(&m, q, s->query, j);
    add_unique(&m, q, s, j);
    s->plan = NULL;
    s->joined = *out = true;
out:
    return st;
}

/* Blocks that lock rows */

/* EXISTS (... WHERE inner = outer) becomes outer IN (SELECT inner ...), if that list is the cheaper
 * way to the rows. The condition stays with the scan that locks them. */
static enum status decorrelate(struct planner *p, const struct query *q, struct subquery *s)
{
    struct move m = {p, s->query, q->n_slots};
    struct block_plan *plan;
    struct query *keys;
    struct estimate rest;
    struct asked a;
    enum status st = ST_OK;

    if (s->kind != SUBQUERY_EXISTS || s->negated || !s->correlated || !is_movable(s) ||
        !find_asked(&m, q, s, &a))
        return ST_OK;
    keys = select_asked(p, s->query, &a);
    TRY(plan_block(p, keys, &plan));
    if (plan->root->rows > IN_ROWS_MAX)
        return ST_OK;
    TRY(estimate_without(p, q, s, plan->root->rows, &rest));
    if (plan->root->cost + plan->root->rows * (COST_FETCH + COST_LOCK) >= rest.cost)
        return ST_OK;
    s->kind = SUBQUERY_IN;
    s->query = keys;
    s->plan = plan;
    s->correlated = false;
    s->hashable = true;
    s->cmp = a.eq;
    s->right = keys->out_vars;
    s->n_left = a.n;
    s->left = arena_alloc(p->mem, a.n * sizeof(struct bx *));
    for (size_t i = 0; i < a.n; i++)
        s->left[i] = a.keys[i].outer;
out:
    return st;
}

static struct bx *from_inside(void *arg, struct bx *leaf)
{
    (void)arg;
    if (leaf->kind == BX_VAR)
        leaf->var.level++;
    return leaf;
}

/* The reverse: outer IN (SELECT inner ...) becomes EXISTS if few outer rows look up their partners. */
static enum status correlate(struct planner *p, const struct query *q, struct subquery *s)
{
    struct move stay = {p, s->query, 0};
    struct block_plan *all, *one;
    struct estimate rest;
    struct query *lookup;
    enum status st = ST_OK;

    if (s->correlated || s->negated || s->kind == SUBQUERY_ALL || !is_membership(s) ||
        !is_movable(s) || s->plan != NULL)
        return ST_OK;
    TRY(plan_block(p, s->query, &all));
    if (all->root->cost < LIST_PRICE_MIN)
        return ST_OK;
    lookup = plan_copy_query(p, s->query);
    lookup->correlated = true;
    lookup->n_order = 0;
    for (size_t i = 0; i < s->n_left; i++)
        plan_add_where(p, lookup,
                       make_equal(p, equality_of(s, i), moved(&stay, s->right[i]),
                                  plan_copy(p, s->left[i], from_inside, NULL)));
    TRY(plan_block(p, lookup, &one));
    TRY(estimate_without(p, q, s, all->root->rows, &rest));
    if (rest.cost + rest.rows * one->root->cost * LOOKUP_PENALTY >= all->root->cost)
        return ST_OK;
    *s = (struct subquery){.kind = SUBQUERY_EXISTS,
                           .id = s->id,
                           .query = lookup,
                           .ast = s->ast,
                           .plan = one,
                           .correlated = true};
out:
    return st;
}

/* EXISTS (... WHERE inner = outer AND inner = value) implies outer = value. */
static void derive_from_exists(struct planner *p, struct query *q, const struct subquery *s)
{
    const struct query *from = s->query;
    struct move m = {p, from, q->n_slots};
    struct pool own = {0};
    struct hash_key key;

    if (s->kind != SUBQUERY_EXISTS || s->negated || from->kind != QUERY_SELECT || from->grouped ||
        from->having != NULL)
        return;
    for (size_t i = 0; i < from->n_where; i++)
        pool_add(p, &own, from, from->where[i]);
    for (size_t i = 0; i < from->n_where; i++) {
        const struct bx *e = from->where[i];
        struct bx *value =
            plan_asked_key(from, e, &key) ? plan_fixed_value(&own, e->func.func, key.inner) : NULL;

        if (value != NULL && key.outer->kind == BX_VAR && key.outer->var.level == 1)
            plan_add_where(p, q, make_equal(p, e->func.func, moved(&m, key.outer), value));
    }
}

static void add_partner_key(struct planner *p, struct rte *r, struct bx *key)
{
    struct bx **keys;

    if (bx_contains(key, BX_EFFECTS))
        return;
    keys = arena_alloc(p->mem, (r->n_partner_keys + 1) * sizeof(struct bx *));
    for (size_t i = 0; i < r->n_partner_keys; i++)
        keys[i] = r->partner_keys[i];
    keys[r->n_partner_keys++] = key;
    r->partner_keys = keys;
}

/* PostgreSQL runs these subqueries as joins. It tests a row that has changed only against the
 * partner that the row had before, so the row drops out if a side of an equality has changed. */
static void find_partner_keys(struct planner *p, const struct query *q, const struct subquery *s,
                              struct rte *r)
{
    struct move m = {p, s->query, q->n_slots};
    struct hash_key key;

    if (s->negated)
        return;
    if ((s->kind == SUBQUERY_IN || s->kind == SUBQUERY_ANY) && !s->correlated) {
        for (size_t i = 0; i < s->n_left; i++)
            if (equality_of(s, i) != NULL)
                add_partner_key(p, r, s->left[i]);
    } else if (s->kind == SUBQUERY_EXISTS && is_movable(s)) {
        for (size_t i = 0; i < s->query->n_where; i++)
            if (plan_asked_key(s->query, s->query->where[i], &key))
                add_partner_key(p, r, moved(&m, key.outer));
    }
}

static void note_partner_keys(struct planner *p, const struct query *q, struct rte *r)
{
    r->n_partner_keys = 0;
    for (size_t i = 0; r->lock != TXN_LOCK_NONE && i < q->n_where; i++)
        if (q->where[i]->kind == BX_SUBQUERY)
            find_partner_keys(p, q, q->where[i]->subquery, r);
}

enum status plan_decorrelate(struct planner *p, struct query *q)
{
    bool locks = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_rtes; i++) {
        locks |= q->rtes[i]->lock != TXN_LOCK_NONE;
        note_partner_keys(p, q, q->rtes[i]);
    }
    for (size_t i = 0; locks && i < q->n_where; i++) {
        if (q->where[i]->kind != BX_SUBQUERY)
            continue;
        derive_from_exists(p, q, q->where[i]->subquery);
        TRY(q->where[i]->subquery->correlated ? decorrelate(p, q, q->where[i]->subquery)
                                              : correlate(p, q, q->where[i]->subquery));
    }
out:
    return st;
}

static enum status unnest_block(struct planner *p, struct query *q, enum block_role role)
{
    struct bx **where = arena_alloc(p->mem, (q->n_where + 1) * sizeof(struct bx *));
    size_t n = 0;
    enum status st = ST_OK;

    TRY(plan_check(p));
    if (q->kind == QUERY_SETOP) {
        TRY(unnest_block(p, q->left, role));
        TRY(unnest_block(p, q->right, role));
    }
    for (size_t i = 0; i < q->n_rtes; i++) {
        struct query *derived = q->rtes[i]->query;

        if (q->rtes[i]->kind != RTE_QUERY || (q->inner_only >> i & 1) != 0)
            continue;
        TRY(unnest_block(p, derived, BLOCK_DERIVED));
        q->n_nested = q->n_nested > derived->n_nested ? q->n_nested : derived->n_nested;
    }
    for (size_t i = 0; i < q->n_where; i++) {
        bool joined;

        TRY(unnest(p, q, q->where[i], role, &joined));
        if (!joined)
            where[n++] = q->where[i];
    }
    q->where = where;
    q->n_where = n;
    st = plan_decorrelate(p, q);
out:
    return st;
}

enum status plan_unnest(struct planner *p, struct query *q)
{
    return unnest_block(p, q, BLOCK_ALONE);
}

enum status plan_unnest_derived(struct planner *p, struct query *q)
{
    return unnest_block(p, q, BLOCK_DERIVED);
}
