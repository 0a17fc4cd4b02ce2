/*
 * percentile_disc, percentile_cont and mode: what stands where among values in order. Their WITHIN GROUP is an array_agg (sql/bind/bind_within.c), whose array
 * comes first here.
 */
#include <math.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/interval.h"
#include "sql/types/type_ops.h"

/* Items that are not NULL; the others stand at one end. */
static size_t count_values(const struct datum *array, struct arena *mem, size_t *out_nulls_before)
{
    struct array_iter it;
    struct datum item;
    size_t n = 0;

    *out_nulls_before = 0;
    array_open(array, &it);
    while (array_next(&it, mem, &item)) {
        n += !item.null;
        *out_nulls_before += item.null && n == 0;
    }
    return n;
}

static struct datum value_at(const struct datum *array, size_t i, struct arena *mem)
{
    struct array_iter it;
    struct datum item = datum_null(type_item_of(array->type));

    array_open(array, &it);
    for (size_t k = 0; k <= i && array_next(&it, mem, &item);)
        k++;
    return item;
}

static enum status check_fraction(double p, struct err *err)
{
    if (p >= 0 && p <= 1)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                   "percentile value %g is not between 0 and 1", p);
}

static enum status disc_at(const struct datum *array, double p, struct arena *mem,
                           struct datum *out, struct err *err)
{
    size_t before, n = count_values(array, mem, &before);
    double place = ceil(p * (double)n);
    enum status st = check_fraction(p, err);

    if (st == ST_OK)
        *out = n == 0 ? datum_null(type_item_of(array->type))
                      : value_at(array, before + (place < 1 ? 0 : (size_t)place - 1), mem);
    return st;
}

static enum status span_between(struct interval low, struct interval high, double part,
                                struct datum *out, struct err *err)
{
    struct interval v;
    enum status st;

    TRY(interval_negate(low, &v, err));
    TRY(interval_add(high, v, &v, err));
    TRY(interval_multiply(v, part, &v, err));
    TRY(interval_add(low, v, &v, err));
    *out = (struct datum){.type = TYPE_INTERVAL, .span = v};
out:
    return st;
}

/* Between two values as far as the fraction lies between their places. */
static enum status cont_at(const struct datum *array, double p, struct arena *mem,
                           struct datum *out, struct err *err)
{
    size_t before, n = count_values(array, mem, &before);
    double place = p * (double)(n - (n > 0)), part = place - floor(place);
    struct datum low, high;
    enum status st = check_fraction(p, err);

    if (st != ST_OK)
        return st;
    if (n == 0) {
        *out = datum_null(type_item_of(array->type));
        return ST_OK;
    }
    low = value_at(array, before + (size_t)floor(place), mem);
    high = value_at(array, before + (size_t)ceil(place), mem);
    if (low.type == TYPE_INTERVAL)
        return span_between(low.span, high.span, part, out, err);
    return func_put_double(low.d == high.d ? low.d : low.d + part * (high.d - low.d), out);
}

typedef enum status pick(const struct datum *array, double p, struct arena *mem, struct datum *out,
                         struct err *err);

/* One for each fraction. */
static enum status pick_many(pick *one, enum sql_type type, FUNC_ARGS)
{
    struct array_iter it;
    struct buf items = {0};
    struct datum p, v;
    enum status st = ST_OK;

    (void)n;
    if (count_values(&args[0], mem, &(size_t){0}) == 0) {
        *out = datum_null(type);
        return ST_OK;
    }
    array_open(&args[1], &it);
    while (array_next(&it, mem, &p)) {
        v = datum_null(type_item_of(type));
        if (!p.null)
            TRY(one(&args[0], p.d, mem, &v, err));
        array_put(&items, &v);
    }
    return array_make(type, &it.shape, &items, env, mem, out, err);
out:
    buf_fini(&items);
    return st;
}

static enum status disc(FUNC_ARGS)
{
    FUNC_UNUSED;
    return disc_at(&args[0], args[1].d, mem, out, err);
}

static enum status disc_many(FUNC_ARGS)
{
    return pick_many(disc_at, args[0].type, env, args, n, mem, out, err);
}

static enum status cont(FUNC_ARGS)
{
    FUNC_UNUSED;
    return cont_at(&args[0], args[1].d, mem, out, err);
}

static enum status cont_many(FUNC_ARGS)
{
    return pick_many(cont_at, args[0].type, env, args, n, mem, out, err);
}

/* The most frequent one; of several the first. */
static enum status mode(FUNC_ARGS)
{
    struct array_iter it;
    struct datum item, last = datum_null(type_item_of(args[0].type)), best = last;
    size_t run = 0, most = 0;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    while (array_next(&it, mem, &item)) {
        if (item.null)
            continue;
        run = !last.null && datum_cmp(&last, &item) == 0 ? run + 1 : 1;
        last = item;
        if (run > most) {
            most = run;
            best = item;
        }
    }
    *out = best;
    return ST_OK;
}

#define PICK(fname, a, b, r, fn)                                            \
    {                                                                       \
        .name = fname, .n_args = 2, .args = {a, b}, .result = r, .call = fn \
    }

static const struct func table[] = {
    PICK("percentile_disc", FUNC_ARRAY, TYPE_FLOAT8, FUNC_ELEMENT, disc),
    PICK("percentile_disc", FUNC_ARRAY, TYPE_ARRAY_OF(FLOAT8), FUNC_ARRAY, disc_many),
    PICK("percentile_cont", TYPE_ARRAY_OF(FLOAT8), TYPE_FLOAT8, TYPE_FLOAT8, cont),
    PICK("percentile_cont", TYPE_ARRAY_OF(FLOAT8), TYPE_ARRAY_OF(FLOAT8), TYPE_ARRAY_OF(FLOAT8),
         cont_many),
    PICK("percentile_cont", TYPE_ARRAY_OF(INTERVAL), TYPE_FLOAT8, TYPE_INTERVAL, cont),
    PICK("percentile_cont", TYPE_ARRAY_OF(INTERVAL), TYPE_ARRAY_OF(FLOAT8), TYPE_ARRAY_OF(INTERVAL),
         cont_many),
    {.name = "mode", .n_args = 1, .args = {FUNC_ARRAY}, .result = FUNC_ELEMENT, .call = mode},
};

const struct func_table func_pick_table = {table, sizeof table / sizeof table[0]};
