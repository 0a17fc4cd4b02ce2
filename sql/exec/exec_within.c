/* Ordered-set aggregates: what stands where among the sorted rows of a group. A row is the keys of the call's order. */
#include <math.h>

#include "sql/exec/exec_int.h"
#include "sql/func/agg_within.h"
#include "sql/types/array.h"
#include "sql/types/interval.h"

struct sorted_group {
    struct node *n;
    const struct bx_agg *call;
    struct row_buffer *rows;
    struct arena *scratch;
};

/* The first key of row i, in the node's row_mem. */
static enum status value_at(const struct sorted_group *g, size_t i, struct datum *out,
                            struct err *err)
{
    const struct datum *row;
    enum status st;

    arena_reset(g->scratch);
    st = buffer_read(g->rows, i, g->scratch, &row, err);
    if (st == ST_OK)
        *out = datum_copy(row, g->n->row_mem);
    return st;
}

/* Row i, good until the next one. *out_repeats: it is equal to the one before. */
static enum status row_at(const struct sorted_group *g, size_t i, const struct datum **out,
                          bool *out_repeats, struct err *err)
{
    const struct datum *before = NULL;
    enum status st = ST_OK;

    arena_reset(g->scratch);
    TRY(run_check(g->n->run, err));
    if (i > 0)
        TRY(buffer_read(g->rows, i - 1, g->scratch, &before, err));
    TRY(buffer_read(g->rows, i, g->scratch, out, err));
    *out_repeats = before != NULL && rows_equal(before, *out, g->call->n_order);
out:
    return st;
}

/* Percentiles */

static enum status span_between(struct interval low, struct interval high, double part,
                                struct interval *out, struct err *err)
{
    enum status st;

    TRY(interval_negate(low, out, err));
    TRY(interval_add(high, *out, out, err));
    TRY(interval_multiply(*out, part, out, err));
    TRY(interval_add(low, *out, out, err));
out:
    return st;
}

/* Between two values as far as the fraction lies between their places. */
static enum status interpolate(const struct sorted_group *g, double fraction, struct datum *out,
                               struct err *err)
{
    double place = fraction * (double)(g->rows->n - 1), part = place - floor(place);
    struct datum high;
    enum status st = ST_OK;

    TRY(value_at(g, (size_t)floor(place), out, err));
    TRY(value_at(g, (size_t)ceil(place), &high, err));
    if (out->type == TYPE_INTERVAL)
        return span_between(out->span, high.span, part, &out->span, err);
    if (out->d != high.d)
        out->d += part * (high.d - out->d);
out:
    return st;
}

static enum status percentile(const struct sorted_group *g, const struct datum *fraction,
                              struct datum *out, struct err *err)
{
    double place;

    *out = datum_null(g->call->order[0].key->type);
    if (fraction->null)
        return ST_OK;
    if (!(fraction->d >= 0 && fraction->d <= 1))
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "percentile value %g is not between 0 and 1", fraction->d);
    if (g->rows->n == 0)
        return ST_OK;
    if (agg_within_kind(g->call->agg) == WITHIN_PERCENTILE_CONT)
        return interpolate(g, fraction->d, out, err);
    place = ceil(fraction->d * (double)g->rows->n);
    return value_at(g, place < 1 ? 0 : (size_t)place - 1, out, err);
}

static enum status percentiles(const struct sorted_group *g, const struct datum *fractions,
                               struct datum *out, struct err *err)
{
    enum sql_type type = type_array_of(g->call->order[0].key->type);
    struct array_iter it;
    struct buf items = {0};
    struct datum fraction, v;
    enum status st = ST_OK;

    *out = datum_null(type);
    if (fractions->null || g->rows->n == 0)
        return ST_OK;
    array_open(fractions, &it);
    while (array_next(&it, g->n->row_mem, &fraction)) {
        TRY(percentile(g, &fraction, &v, err));
        TRY(check_budget(g->n->row_mem, err));
        array_put(&items, &v);
    }
    return array_make(type, &it.shape, &items, g->n->run->o.env, g->n->row_mem, out, err);
out:
    buf_fini(&items);
    return st;
}

/* The most frequent value; of several the first. */
static enum status mode(const struct sorted_group *g, struct datum *out, struct err *err)
{
    size_t run = 0, most = 0, best = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < g->rows->n; i++) {
        const struct datum *row;
        bool repeats;

        TRY(row_at(g, i, &row, &repeats, err));
        run = repeats ? run + 1 : 1;
        if (run > most) {
            most = run;
            best = i;
        }
    }
    *out = datum_null(g->call->order[0].key->type);
    if (most > 0)
        st = value_at(g, best, out, err);
out:
    return st;
}

/* Where the row `own` would stand among the group's. */
static enum status rank(const struct sorted_group *g, const struct datum *own, struct datum *out,
                        struct err *err)
{
    enum within_kind kind = agg_within_kind(g->call->agg);
    double all = (double)g->rows->n;
    int64_t before = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < g->rows->n; i++) {
        const struct datum *row;
        bool repeats;
        int c;

        TRY(row_at(g, i, &row, &repeats, err));
        c = agg_order(g->call, row, own);
        if (c > 0 || (c == 0 && kind != WITHIN_CUME_DIST))
            break;
        before += !repeats || kind != WITHIN_DENSE_RANK;
    }
    *out = (struct datum){.type = g->call->agg->result};
    if (kind == WITHIN_PERCENT_RANK)
        out->d = before == 0 ? 0 : (double)before / all;
    else if (kind == WITHIN_CUME_DIST)
        out->d = (double)(before + 1) / (all + 1);
    else
        out->i = before + 1;
out:
    return st;
}

enum status within_value(struct node *n, const struct bx_agg *call, struct row_buffer *rows,
                         struct datum *out, struct err *err)
{
    struct sorted_group g = {n, call, rows, run_pool_take(n->run->o.pool)};
    struct datum *direct = arena_alloc(n->row_mem, (call->n_args + 1) * sizeof *direct);
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    for (size_t i = 0; i < call->n_args; i++)
        TRY(bx_eval(call->args[i], &ev, &direct[i], err));
    if (call->agg->lax)
        st = rank(&g, direct, out, err);
    else if (agg_within_kind(call->agg) == WITHIN_MODE)
        st = mode(&g, out, err);
    else if (type_is_array(call->args[0]->type))
        st = percentiles(&g, direct, out, err);
    else
        st = percentile(&g, direct, out, err);
out:
    run_pool_give(n->run->o.pool, g.scratch);
    return st;
}
