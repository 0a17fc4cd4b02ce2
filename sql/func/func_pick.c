/*
 * percentile_disc, percentile_cont and mode: what stands where among values in order. Their WITHIN GROUP is an array_agg (sql/bind/bind_within.c), whose array
 * comes first here.
 */
#include "sql/func/func_pick.h"

#include <math.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/interval.h"
#include "sql/types/record.h"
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
    uint64_t work = 0;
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
        TRY(limit_work(env, &work, args[0].s.len, err));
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

/* The rows whose one field is not NULL. */
static enum status without_nulls(const struct func_env *env, const struct datum *rows,
                                 struct arena *mem, struct datum *out, struct err *err)
{
    struct array_iter it;
    struct array_shape shape;
    struct buf items = {0};
    struct datum row;
    size_t n = 0, n_fields;

    array_open(rows, &it);
    while (array_next(&it, mem, &row)) {
        if (record_fields(&row, mem, &n_fields)->value.null)
            continue;
        array_put(&items, &row);
        n++;
    }
    shape = array_shape_of(n);
    return array_make(rows->type, &shape, &items, env, mem, out, err);
}

static enum status pick_field(enum status (*pick_row)(FUNC_ARGS), FUNC_ARGS)
{
    struct datum own[2] = {args[0], args[n - 1]}, row;
    size_t n_fields;
    struct array_iter it;
    enum status st = ST_OK;

    TRY(without_nulls(env, &args[0], mem, &own[0], err));
    TRY(pick_row(env, own, n, mem, &row, err));
    if (row.null) { /* all values are NULL, the first one among them */
        array_open(&args[0], &it);
        (void)array_next(&it, mem, &row); /* a group has a row */
    }
    *out = record_fields(&row, mem, &n_fields)->value;
out:
    return st;
}

static enum status disc_of_arrays(FUNC_ARGS)
{
    return pick_field(disc, env, args, n, mem, out, err);
}

static enum status mode_of_arrays(FUNC_ARGS)
{
    return pick_field(mode, env, args, n, mem, out, err);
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

const struct func *func_pick_of_arrays(const char *name, size_t n_args)
{
    static const struct func all[] = {
        PICK("percentile_disc", FUNC_ANY, TYPE_FLOAT8, FUNC_ARRAY, disc_of_arrays),
        {.name = "mode",
         .n_args = 1,
         .args = {FUNC_ANY},
         .result = FUNC_ARRAY,
         .call = mode_of_arrays}};

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        if (strcmp(all[i].name, name) == 0 && (size_t)all[i].n_args == n_args)
            return &all[i];
    return NULL;
}
