/*
 * How many rows pass a condition: from the statistics of their tables, else by guesses. A value that is not known yet is taken for an average one;
 * a range up to such a value for a small part, as those who ask for a range by a parameter rarely want all.
 */
#include <math.h>

#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/plan/plan_int.h"
#include "sql/types/type_ops.h"

#define SHARE_MIN 1e-9
/* At least so many of the rows are expected beyond a histogram: other nodes insert rows, too. */
#define SHARE_UNSEEN_MIN 0.005

enum { LIST_LOOKED_AT = 32 }; /* values of a list: the others are like them */

static struct known_table *known_of(struct planner *p, const struct table *t)
{
    struct known_table *k = p->known;

    while (k != NULL && k->table != t)
        k = k->next;
    if (k == NULL) {
        k = arena_alloc(p->mem, sizeof *k);
        *k = (struct known_table){.next = p->known, .table = t};
        if (p->opts->statistics != NULL)
            k->stats = stats_cache_get(p->opts->statistics, t->id);
        if (k->stats != NULL &&
            (k->stats->rows < 1 || stats_cache_outgrown(p->opts->statistics, k->stats))) {
            k->outgrown = k->stats;
            k->stats = NULL;
        }
        p->known = k;
    }
    return k;
}

static const struct table_stats *stats_of(struct planner *p, const struct table *t)
{
    return known_of(p, t)->stats;
}

void plan_forget_stats(struct planner *p)
{
    for (struct known_table *k = p->known; k != NULL; k = k->next) {
        stats_unref(k->stats);
        stats_unref(k->outgrown);
    }
    p->known = NULL;
}

bool plan_knows(struct planner *p, const struct rte *r)
{
    return stats_of(p, r->table) != NULL;
}

struct row_sum {
    struct stats_cache *statistics;
    double rows;
};

static void add_rows(void *arg, const struct object *partition)
{
    struct row_sum *sum = arg;
    const struct table_stats *s = stats_cache_get(sum->statistics, partition->id);

    sum->rows += s != NULL ? s->rows : 0;
    stats_unref(s);
}

static double partitioned_rows(struct planner *p, const struct table *t)
{
    struct known_table *k = known_of(p, t);
    struct row_sum sum = {p->opts->statistics, 0};

    if (k->rows == 0 && sum.statistics != NULL)
        partition_each(p->opts->catalog, t, add_rows, &sum);
    if (k->rows == 0)
        k->rows = sum.rows >= 1 ? sum.rows : GUESS_TABLE_ROWS;
    return k->rows;
}

double plan_table_rows(struct planner *p, const struct rte *r)
{
    const struct table_stats *s = stats_of(p, r->table);

    if (s == NULL)
        return r->table->partitioning != NULL ? partitioned_rows(p, r->table) : GUESS_TABLE_ROWS;
    return s->rows < 1 ? 1 : s->rows;
}

static bool is_integer(const struct bx *e)
{
    return e->kind == BX_CONST && !e->konst.null && (e->type == TYPE_INT4 || e->type == TYPE_INT8);
}

static double rows_of_call(const struct bx *e)
{
    if (!bx_gives_rows(e) || e->func.func->routine != NULL)
        return GUESS_WITH_ROWS;
    if (strcmp(e->func.func->name, "unnest") == 0 && type_is_array(e->func.args[0]->type))
        return (double)plan_count_items(e->func.args[0]);
    if (strcmp(e->func.func->name, "generate_series") == 0 && e->func.n == 2 &&
        is_integer(e->func.args[0]) && is_integer(e->func.args[1]))
        return (double)e->func.args[1]->konst.i - (double)e->func.args[0]->konst.i + 1;
    return GUESS_WITH_ROWS;
}

double plan_call_rows(const struct rte *r)
{
    double rows = 1;

    for (size_t i = 0; i < r->n_calls; i++)
        rows = fmax(rows, rows_of_call(r->calls[i]));
    return rows;
}

/* NULL: nothing is known, not even how many values there are. */
static const struct column_stats *column_stats_of(struct planner *p, const struct rte *r,
                                                  int column)
{
    const struct column_stats *c =
        stats_column(stats_of(p, r->table), r->table->columns[column].id);

    return c == NULL || c->distinct == 0 ? NULL : c;
}

static bool are_all_distinct(const struct column_stats *c)
{
    return c != NULL && c->distinct < 0 && c->null_share - c->distinct > 1 - SHARE_MIN;
}

bool plan_seems_unique(struct planner *p, const struct rte *r, int column)
{
    return are_all_distinct(column_stats_of(p, r, column));
}

/* Statistics that the table has outgrown still tell which of two equalities selects fewer rows. */
static double guess_equal(struct planner *p, const struct rte *r, int column)
{
    const struct table_stats *s = known_of(p, r->table)->outgrown;
    const struct column_stats *c = stats_column(s, r->table->columns[column].id);

    if (c == NULL || c->distinct == 0 || s->rows < 2)
        return GUESS_EQ;
    if (are_all_distinct(c))
        return GUESS_EQ_DISTINCT;
    return fmin(GUESS_EQ_MOST, fmax(GUESS_EQ_DISTINCT, 1 / stats_distinct(c, s->rows)));
}

static bool is_unique(const struct table *t, int column)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (ix->unique && !ix->partial && ix->n_parts == 1 && ix->parts[0].column == column)
            return true;
    }
    return false;
}

/* 0: not known. */
static double column_distinct(struct planner *p, const struct rte *r, int column)
{
    double rows = plan_table_rows(p, r);

    if (is_unique(r->table, column))
        return rows;
    return stats_distinct(column_stats_of(p, r, column), rows);
}

/* The column of this block's tables that e is, behind casts; or NULL. */
static const struct rte *find_column(const struct query *q, const struct bx *e, int *out_column)
{
    if (e->kind == BX_CONST || e->kind == BX_PARAM)
        return NULL;
    for (size_t i = 0; i < q->n_rtes; i++) {
        if (q->rtes[i]->kind != RTE_TABLE)
            continue;
        *out_column = access_column_of(q->rtes[i], e);
        if (*out_column >= 0)
            return q->rtes[i];
    }
    return NULL;
}

double plan_distinct(struct planner *p, const struct query *q, const struct bx *e)
{
    int column;
    const struct rte *r = find_column(q, e, &column);
    const struct query *inner;

    if (r != NULL)
        return column_distinct(p, r, column);
    e = plan_source_of(p, q, e, &inner);
    return e == NULL ? 0 : plan_distinct(p, inner, e);
}

static bool comparable(const struct rte *r, int column, const struct datum *v)
{
    return !v->null && type_ops(v->type)->key_class != TYPE_UNKNOWN &&
           type_collator(v->type) == 0 &&
           type_ops(v->type)->key_class == type_ops(r->types[column])->key_class;
}

double plan_share_null(struct planner *p, const struct rte *r, int column)
{
    const struct column_stats *c =
        stats_column(stats_of(p, r->table), r->table->columns[column].id);

    if (r->table->columns[column].not_null)
        return 0;
    return c == NULL ? GUESS_EQ : c->null_share;
}

/* The rows inserted since the table was analyzed, relative to those that it had. */
static double share_unseen(struct planner *p, const struct rte *r)
{
    double share = stats_cache_growth(p->opts->statistics, r->table->id) / plan_table_rows(p, r);

    return share < 1 ? share : 1;
}

/* Each row meets those of its value: as many as there are in the side with more of them. */
static double share_joined(struct planner *p, const struct query *q, const struct rte *r,
                           int column, const struct bx *value)
{
    double here = column_distinct(p, r, column), there = plan_distinct(p, q, value);

    here = here > there ? here : there;
    return here < 1 ? GUESS_EQ : 1 / here;
}

double plan_share_equal(struct planner *p, const struct query *q, const struct rte *r, int column,
                        const struct bx *value)
{
    const struct column_stats *c = column_stats_of(p, r, column);
    double distinct, share;
    struct buf key = {0};

    if (value != NULL && value->kind == BX_CONST && value->konst.null)
        return 0;
    if (value != NULL && value->kind != BX_CONST && plan_mask(q, value) != 0)
        return share_joined(p, q, r, column, value);
    if (c != NULL && value != NULL && value->kind == BX_CONST &&
        comparable(r, column, &value->konst)) {
        row_put_part(&key, &value->konst, KEY_ASC);
        share = stats_share_equal(c, plan_table_rows(p, r), buf_bytes(&key));
        buf_fini(&key);
        /* A value that the statistics lack may be among the new rows. */
        return share > 0 ? share : share_unseen(p, r) / (column_distinct(p, r, column) + 1);
    }
    distinct = column_distinct(p, r, column);
    if (distinct < 1)
        return guess_equal(p, r, column);
    return (1 - (c == NULL ? 0 : c->null_share)) / distinct;
}

double plan_share_list(struct planner *p, const struct query *q, const struct rte *r, int column,
                       struct bx *const *values, size_t n)
{
    size_t n_looked_at = n < LIST_LOOKED_AT ? n : LIST_LOOKED_AT;
    double share = 0;

    for (size_t i = 0; i < n_looked_at; i++)
        share += plan_share_equal(p, q, r, column, values[i]);
    share *= n == 0 ? 0 : (double)n / (double)n_looked_at;
    return share < 1 ? share : 1;
}

static bool is_time_arithmetic(void *arg, struct bx **at)
{
    const struct bx *e = *at;

    if (e->kind == BX_CONST)
        return true;
    if (e->kind == BX_FUNC ? bx_has(e, BX_EFFECTS) : e->kind != BX_CAST && e->kind != BX_MINMAX)
        return false;
    return (e->type == TYPE_TIMESTAMPTZ || e->type == TYPE_TIMESTAMP || e->type == TYPE_DATE ||
            e->type == TYPE_INTERVAL) &&
           bx_each(e, is_time_arithmetic, arg);
}

/* A constant, or what an expression such as now() - interval '1 day' is at present. */
static bool present_value(struct planner *p, const struct bx *e, struct datum *out)
{
    struct eval ev = {.env = p->opts->env, .mem = p->mem};
    struct bx *root = (struct bx *)(uintptr_t)e; /* only read */
    struct err ignored;

    if (e->kind != BX_CONST && (ev.env == NULL || ev.env->txn_us == 0))
        return false;
    return is_time_arithmetic(NULL, &root) && bx_eval(e, &ev, out, &ignored) == ST_OK;
}

/* Of the rows, those below; false: nobody can say. */
static bool share_below(struct planner *p, const struct rte *r, int column, const struct bx *value,
                        double *out)
{
    const struct column_stats *c = column_stats_of(p, r, column);
    struct buf key = {0};
    struct datum v;

    if (c == NULL || !present_value(p, value, &v) || !comparable(r, column, &v))
        return false;
    row_put_part(&key, &v, KEY_ASC);
    *out = stats_share_below(c, buf_bytes(&key));
    buf_fini(&key);
    return true;
}

double plan_share_range(struct planner *p, const struct rte *r, int column, const struct bx *low,
                        const struct bx *high)
{
    double all = 1 - plan_share_null(p, r, column), from = 0, to = all;
    bool known = (low == NULL || share_below(p, r, column, low, &from)) &&
                 (high == NULL || share_below(p, r, column, high, &to));

    /* Keys and times grow, so the new rows are expected above the greatest value that is known. */
    if (known && low != NULL && to >= all - SHARE_MIN) {
        double unseen = share_unseen(p, r);

        if (to - from <= SHARE_MIN && unseen < SHARE_UNSEEN_MIN)
            unseen = SHARE_UNSEEN_MIN;
        to = to + unseen < 1 + from ? to + unseen : 1 + from;
    }
    if (known)
        return to - from > SHARE_MIN ? to - from : SHARE_MIN;
    if (low != NULL && high != NULL)
        return plan_knows(p, r) ? GUESS_RANGE_BOTH_ASKED : GUESS_RANGE_BOTH;
    return plan_knows(p, r) ? GUESS_RANGE_ASKED : GUESS_RANGE_ONE;
}

/* Conditions */

/* The other side of a range on the same column is a part of it. */
static void add_range(struct shares *s, const struct rte *r, int column, bool low,
                      const struct bx *value)
{
    struct range_share *at = NULL;

    for (size_t i = 0; i < s->n_ranges; i++) {
        if (s->ranges[i].r == r && s->ranges[i].column == column)
            at = &s->ranges[i];
    }
    if (at == NULL && s->n_ranges == sizeof s->ranges / sizeof s->ranges[0]) {
        s->all *= plan_share_range(s->p, r, column, low ? value : NULL, low ? NULL : value);
        return;
    }
    if (at == NULL) {
        at = &s->ranges[s->n_ranges++];
        *at = (struct range_share){.r = r, .column = column};
    }
    if (low)
        at->low = value;
    else
        at->high = value;
}

static void add_compare(struct shares *s, const struct bx *e)
{
    enum cmp_op op = e->func.func->cmp;
    const struct rte *r = NULL;
    int column = 0, side = 0;
    const struct bx *value;
    double share;

    for (; r == NULL && side < 2; side++)
        r = find_column(s->q, e->func.args[side], &column);
    if (r == NULL) {
        s->all *= op == CMP_EQ ? GUESS_EQ : op == CMP_NE ? 1 - GUESS_EQ : GUESS_FILTER;
        return;
    }
    value = e->func.args[2 - side];
    if (side == 2)
        op = cmp_swap(op);
    if (op == CMP_EQ || op == CMP_NE) {
        share = plan_share_equal(s->p, s->q, r, column, value);
        s->all *= op == CMP_EQ ? share : 1 - plan_share_null(s->p, r, column) - share;
    } else if (value->kind != BX_CONST && plan_mask(s->q, value) != 0) {
        s->all *= GUESS_RANGE_ONE;
    } else {
        add_range(s, r, column, op == CMP_GT || op == CMP_GE, value);
    }
}

static double share_of(struct planner *p, const struct query *q, const struct bx *e)
{
    struct shares s = {.p = p, .q = q, .all = 1};

    shares_add(&s, e);
    return shares_total(&s);
}

static double share_of_test(struct shares *s, const struct bx *e)
{
    int column;
    const struct rte *r = find_column(s->q, e->test.arg, &column);
    double share = GUESS_FILTER;

    if (e->test.test == TEST_NULL)
        share = r == NULL ? GUESS_EQ : plan_share_null(s->p, r, column);
    return e->test.negated ? 1 - share : share;
}

static double share_of_flag(struct shares *s, const struct bx *e)
{
    struct bx yes = {.kind = BX_CONST, .type = TYPE_BOOL, .konst = {.type = TYPE_BOOL, .b = true}};
    int column;
    const struct rte *r = find_column(s->q, e, &column);

    if (r == NULL || column_stats_of(s->p, r, column) == NULL)
        return GUESS_FILTER;
    return plan_share_equal(s->p, s->q, r, column, &yes);
}

static double share_of_list(struct shares *s, const struct bx *arg, struct bx *const *items,
                            size_t n, bool negated)
{
    int column;
    const struct rte *r = find_column(s->q, arg, &column);
    double share = (double)n * GUESS_EQ;

    if (r != NULL)
        share = plan_share_list(s->p, s->q, r, column, items, n);
    share = share < 1 ? share : 1;
    return negated ? 1 - share : share;
}

static double share_of_any(struct shares *s, const struct bx *e)
{
    int column;
    const struct rte *r = find_column(s->q, e->any.arg, &column);
    double share = r == NULL ? GUESS_EQ : plan_share_equal(s->p, s->q, r, column, NULL);

    if (e->any.op->cmp != (e->any.all ? CMP_NE : CMP_EQ))
        return GUESS_FILTER;
    share *= (double)plan_count_items(e->any.array);
    share = share < 1 ? share : 1;
    return e->any.all ? 1 - share : share;
}

/* Of an IN (SELECT ...). */
static double share_of_subquery(struct shares *s, const struct subquery *sub)
{
    int column;
    const struct rte *r = sub->n_left > 0 ? find_column(s->q, sub->left[0], &column) : NULL;
    double share;

    if (r == NULL || sub->plan == NULL || (sub->kind != SUBQUERY_IN && sub->kind != SUBQUERY_ANY))
        return GUESS_FILTER;
    share = sub->plan->root->rows * plan_share_equal(s->p, s->q, r, column, NULL);
    share = share < 1 ? share : 1;
    return sub->negated ? 1 - share : share;
}

static double share_of_or(struct shares *s, const struct bx *e)
{
    double none = 1;

    for (size_t i = 0; i < e->list.n; i++)
        none *= 1 - share_of(s->p, s->q, e->list.items[i]);
    return 1 - none;
}

/* False: it fixes no prefix of a column that has statistics. */
static bool add_prefix(struct shares *s, const struct bx *e)
{
    struct prefix_range range;
    const struct rte *r;
    int column;

    if (!plan_prefix_range(s->p, e, &range))
        return false;
    r = find_column(s->q, range.text, &column);
    if (r == NULL || !plan_knows(s->p, r))
        return false;
    s->all *= plan_share_range(s->p, r, column, range.low, range.high);
    return true;
}

void shares_add(struct shares *s, const struct bx *e)
{
    if (add_prefix(s, e))
        return;
    if (e->kind == BX_AND) {
        for (size_t i = 0; i < e->list.n; i++)
            shares_add(s, e->list.items[i]);
    } else if (e->kind == BX_OR) {
        s->all *= share_of_or(s, e);
    } else if (e->kind == BX_NOT) {
        s->all *= 1 - share_of(s->p, s->q, e->unary);
    } else if (e->kind == BX_VAR) {
        s->all *= share_of_flag(s, e);
    } else if (e->kind == BX_TEST) {
        s->all *= share_of_test(s, e);
    } else if (e->kind == BX_IN) {
        s->all *= share_of_list(s, e->in.arg, e->in.items, e->in.n, e->in.negated);
    } else if (e->kind == BX_ANY) {
        s->all *= share_of_any(s, e);
    } else if (e->kind == BX_SUBQUERY) {
        s->all *= share_of_subquery(s, e->subquery);
    } else if (e->kind == BX_FUNC && e->func.n == 2 && e->func.func->cmp != CMP_NONE) {
        add_compare(s, e);
    } else if (inverted_serves(s->p, s->q, e)) {
        s->all *= GUESS_TERM;
    } else if (e->kind != BX_CONST || !datum_is_true(&e->konst)) {
        s->all *= GUESS_FILTER;
    }
}

double shares_total(const struct shares *s)
{
    double all = s->all;

    for (size_t i = 0; i < s->n_ranges; i++)
        all *= plan_share_range(s->p, s->ranges[i].r, s->ranges[i].column, s->ranges[i].low,
                                s->ranges[i].high);
    return all < SHARE_MIN ? SHARE_MIN : all > 1 ? 1 : all;
}
