#include "sql/func/agg.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "sql/func/agg_fold.h"
#include "sql/func/agg_int.h"
#include "sql/func/func_int.h"
#include "sql/limits.h"
#include "sql/reject.h"
#include "sql/types/cast.h"
#include "sql/types/interval.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"

/* States. Zeroed memory is the state of no rows. */

struct count_state {
    int64_t n;
};

struct int_state { /* sums of int2 and int4: 64 bits hold 2^31 rows of them, 128 any number */
    __int128 sum;
    int64_t n;
};

struct interval_state {
    struct interval sum;
    int64_t n;
};

struct numeric_state {
    struct numeric_sum sum;
    int64_t n;
};

_Static_assert(sizeof(struct numeric_state) <= AGG_STATE_MAX, "a state must fit");

#define STEP  AGG_STEP
#define FINAL AGG_FINAL

static enum status count_step(STEP)
{
    struct count_state *s = state;

    STEP_UNUSED;
    s->n++;
    return ST_OK;
}

static bool count_undo(void *state, const struct datum *args, struct arena *mem)
{
    struct count_state *s = state;

    (void)args;
    (void)mem;
    s->n--;
    return true;
}

static enum status count_final(FINAL)
{
    const struct count_state *s = state;

    FINAL_UNUSED;
    *out = (struct datum){.type = TYPE_INT8, .i = s->n};
    return ST_OK;
}

static enum status int_step(STEP)
{
    struct int_state *s = state;

    STEP_UNUSED;
    s->sum += args[0].i;
    s->n++;
    return ST_OK;
}

static bool int_undo(void *state, const struct datum *args, struct arena *mem)
{
    struct int_state *s = state;

    (void)mem;
    s->sum -= args[0].i;
    s->n--;
    return true;
}

static enum status sum_int_final(FINAL) /* sum(int4) is a bigint */
{
    const struct int_state *s = state;

    FINAL_UNUSED;
    if (s->n == 0) {
        *out = datum_null(TYPE_INT8);
        return ST_OK;
    }
    if (s->sum > INT64_MAX || s->sum < INT64_MIN)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range");
    *out = (struct datum){.type = TYPE_INT8, .i = (int64_t)s->sum};
    return ST_OK;
}

static enum status sum_big_final(FINAL) /* sum(int8) is a numeric */
{
    const struct int_state *s = state;

    FINAL_UNUSED;
    *out = datum_null(TYPE_NUMERIC);
    if (s->n > 0)
        *out = (struct datum){.type = TYPE_NUMERIC, .n = numeric_from_int128(s->sum, mem)};
    return ST_OK;
}

static enum status divide(const struct numeric *sum, int64_t n, struct arena *mem,
                          struct datum *out, struct err *err)
{
    struct datum d = {.type = TYPE_NUMERIC};
    enum status st = numeric_div(sum, numeric_from_int(n, mem), mem, &d.n, err);

    if (st == ST_OK)
        *out = d;
    return st;
}

static enum status avg_int_final(FINAL)
{
    const struct int_state *s = state;

    FINAL_UNUSED;
    if (s->n == 0) {
        *out = datum_null(TYPE_NUMERIC);
        return ST_OK;
    }
    return divide(numeric_from_int128(s->sum, mem), s->n, mem, out, err);
}

static enum status numeric_step(STEP)
{
    struct numeric_state *s = state;

    STEP_UNUSED;
    numeric_sum_add(&s->sum, args[0].n, mem);
    s->n++;
    return ST_OK;
}

static bool numeric_undo(void *state, const struct datum *args, struct arena *mem)
{
    struct numeric_state *s = state;
    bool can = numeric_sum_take(&s->sum, args[0].n, mem);

    s->n -= can;
    return can;
}

static enum status sum_numeric_final(FINAL)
{
    const struct numeric_state *s = state;
    struct datum d = {.type = TYPE_NUMERIC};
    enum status st;

    FINAL_UNUSED;
    *out = datum_null(TYPE_NUMERIC);
    if (s->n == 0)
        return ST_OK;
    st = numeric_sum_value(&s->sum, mem, &d.n, err);
    if (st == ST_OK)
        *out = d;
    return st;
}

static enum status avg_numeric_final(FINAL)
{
    const struct numeric_state *s = state;
    struct datum sum;
    enum status st = sum_numeric_final(env, state, mem, &sum, err);

    if (st != ST_OK || sum.null) {
        *out = datum_null(TYPE_NUMERIC);
        return st;
    }
    return divide(sum.n, s->n, mem, out, err);
}

static enum status float_overflow(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                   "value out of range: overflow");
}

static enum status float_step(STEP)
{
    struct float_state *s = state;
    double sum = s->n == 0 ? args[0].d : s->sum + args[0].d;

    STEP_UNUSED;
    if (args[0].type == TYPE_FLOAT4)
        sum = (double)(float)sum;
    if (isinf(sum) && !isinf(s->sum) && !isinf(args[0].d))
        return float_overflow(err);
    s->sum = sum;
    s->n++;
    return ST_OK;
}

static enum status avg_float_step(STEP)
{
    struct float_state *s = state;
    double v = args[0].d;
    double n = (double)s->n + 1;
    double sum = s->sum + v;
    double distance = v * n - sum;

    STEP_UNUSED;
    if (s->n > 0) {
        s->squares += distance * distance / (n * (double)s->n);
        if ((isinf(sum) || isinf(s->squares)) && !isinf(s->sum) && !isinf(v))
            return float_overflow(err);
    }
    if (isinf(sum) || isinf(s->squares) || isnan(v))
        s->squares = NAN;
    s->sum = sum;
    s->n++;
    return ST_OK;
}

static enum status sum_float_final(FINAL)
{
    const struct float_state *s = state;

    FINAL_UNUSED;
    *out = s->n == 0 ? datum_null(TYPE_FLOAT8) : (struct datum){.type = TYPE_FLOAT8, .d = s->sum};
    return ST_OK;
}

static enum status avg_float_final(FINAL)
{
    const struct float_state *s = state;

    FINAL_UNUSED;
    *out = s->n == 0 ? datum_null(TYPE_FLOAT8)
                     : (struct datum){.type = TYPE_FLOAT8, .d = s->sum / (double)s->n};
    return ST_OK;
}

static enum status interval_step(STEP)
{
    struct interval_state *s = state;

    STEP_UNUSED;
    s->n++;
    return interval_add(s->sum, args[0].span, &s->sum, err);
}

static bool interval_undo(void *state, const struct datum *args, struct arena *mem)
{
    struct interval_state *s = state;
    struct interval negated, rest;

    (void)mem;
    if (interval_negate(args[0].span, &negated, NULL) != ST_OK ||
        interval_add(s->sum, negated, &rest, NULL) != ST_OK)
        return false;
    s->sum = rest;
    s->n--;
    return true;
}

static enum status sum_interval_final(FINAL)
{
    const struct interval_state *s = state;

    FINAL_UNUSED;
    *out = s->n == 0 ? datum_null(TYPE_INTERVAL)
                     : (struct datum){.type = TYPE_INTERVAL, .span = s->sum};
    return ST_OK;
}

static enum status avg_interval_final(FINAL)
{
    const struct interval_state *s = state;
    struct datum d = {.type = TYPE_INTERVAL};
    enum status st = s->n == 0 ? ST_OK : interval_divide(s->sum, (double)s->n, &d.span, err);

    FINAL_UNUSED;
    d.null = s->n == 0;
    if (st == ST_OK)
        *out = d;
    return st;
}

enum status text_append(struct text_state *s, struct bytes b, struct arena *mem,
                        const struct func_env *env, struct err *err)
{
    enum status st = limit_length(env, (uint64_t)s->len + b.len, err);

    if (st != ST_OK)
        return st;
    if (s->cap - s->len < b.len) {
        size_t cap = 2 * (s->len + b.len) + 64;
        uint8_t *p;

        st = limit_value(env, mem, s->len + b.len, err);
        if (st != ST_OK)
            return st;
        p = arena_alloc(mem, cap);

        if (s->len > 0)
            memcpy(p, s->ptr, s->len);
        s->ptr = p;
        s->cap = cap;
    }
    if (b.len > 0)
        memcpy(s->ptr + s->len, b.ptr, b.len);
    s->len += b.len;
    return ST_OK;
}

static enum status string_step(STEP)
{
    struct text_state *s = state;
    enum status st = ST_OK;

    if (s->any && !args[1].null)
        TRY(text_append(s, args[1].s, mem, env, err));
    s->any = true;
    TRY(text_append(s, args[0].s, mem, env, err));
out:
    return st;
}

static enum status string_final(FINAL)
{
    const struct text_state *s = state;

    FINAL_UNUSED;
    *out = s->any ? (struct datum){.type = TYPE_TEXT, .s = bytes_of(s->ptr, s->len)}
                  : datum_null(TYPE_TEXT);
    return ST_OK;
}

static enum status string_bytea_final(FINAL)
{
    enum status st = string_final(env, state, mem, out, err);

    out->type = TYPE_BYTEA;
    return st;
}

/* Partial aggregates. What a state is made of follows from the step. */

enum partial_kind {
    PARTIAL_NONE,
    PARTIAL_COUNT,
    PARTIAL_INT,
    PARTIAL_SPREAD,
    PARTIAL_NUMERIC,
    PARTIAL_VALUE
};

static enum partial_kind partial_kind(const struct agg *a)
{
    if (a->step == count_step)
        return PARTIAL_COUNT;
    if (a->step == int_step)
        return PARTIAL_INT;
    if (a->step == int_spread_step)
        return PARTIAL_SPREAD;
    if (a->step == numeric_step)
        return PARTIAL_NUMERIC;
    if (agg_is_fold(a) && a->result != TYPE_BIT)
        return PARTIAL_VALUE;
    return PARTIAL_NONE;
}

bool agg_can_combine(const struct agg *a)
{
    return partial_kind(a) != PARTIAL_NONE;
}

static void put_wide(uint64_t *words, unsigned __int128 v)
{
    words[0] = (uint64_t)v;
    words[1] = (uint64_t)(v >> 64);
}

static unsigned __int128 get_wide(const uint64_t *words)
{
    return (unsigned __int128)words[1] << 64 | words[0];
}

void agg_to_partial(const struct agg *a, const void *state, struct arena *mem,
                    struct agg_partial *out)
{
    const struct int_state *ints = state;
    const struct int_spread *spread = state;
    const struct value_state *value = state;

    *out = (struct agg_partial){.value = datum_null(TYPE_UNKNOWN)};
    switch (partial_kind(a)) {
    case PARTIAL_COUNT:
        out->words[0] = (uint64_t)((const struct count_state *)state)->n;
        break;
    case PARTIAL_INT:
        out->words[0] = (uint64_t)ints->n;
        put_wide(out->words + 1, (unsigned __int128)ints->sum);
        break;
    case PARTIAL_SPREAD:
        out->words[0] = (uint64_t)spread->n;
        put_wide(out->words + 1, (unsigned __int128)spread->sum);
        put_wide(out->words + 3, spread->squares);
        out->words[5] = spread->carry;
        break;
    case PARTIAL_NUMERIC: /* a sum that is too large stays NULL, and agg_combine() says so */
        out->words[0] = (uint64_t)((const struct numeric_state *)state)->n;
        (void)sum_numeric_final(NULL, state, mem, &out->value, NULL);
        break;
    case PARTIAL_VALUE:
        out->words[0] = value->any;
        if (value->any)
            out->value = value->value;
        break;
    case PARTIAL_NONE:
        break;
    }
}

/* Without a sign: what comes from another node may be anything, and must not overflow. */
static void add_count(int64_t *n, uint64_t more)
{
    *n = (int64_t)(((uint64_t)*n + more) & INT64_MAX);
}

static void add_wide(__int128 *sum, const uint64_t *words)
{
    *sum = (__int128)((unsigned __int128)*sum + get_wide(words));
}

enum status agg_combine(const struct agg *a, void *state, const struct agg_partial *p,
                        struct arena *mem, struct err *err)
{
    struct int_state *ints = state;
    struct int_spread *spread = state;
    struct numeric_state *numeric = state;

    switch (p->words[0] == 0 ? PARTIAL_NONE : partial_kind(a)) {
    case PARTIAL_COUNT:
        add_count(&((struct count_state *)state)->n, p->words[0]);
        break;
    case PARTIAL_INT:
        add_count(&ints->n, p->words[0]);
        add_wide(&ints->sum, p->words + 1);
        break;
    case PARTIAL_SPREAD:
        add_count(&spread->n, p->words[0]);
        add_wide(&spread->sum, p->words + 1);
        spread->squares += get_wide(p->words + 3);
        spread->carry += p->words[5] + (spread->squares < get_wide(p->words + 3));
        break;
    case PARTIAL_NUMERIC:
        if (p->value.null)
            return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                           "value overflows numeric format");
        add_count(&numeric->n, p->words[0]);
        numeric_sum_add(&numeric->sum, p->value.n, mem);
        break;
    case PARTIAL_VALUE:
        return agg_step(a, NULL, state, &p->value, mem, err);
    case PARTIAL_NONE:
        break;
    }
    return ST_OK;
}

#define AGG(fname, a, r, s, step_fn, final_fn)                                                \
    {                                                                                         \
        .name = fname, .n_args = 1, .args = {a}, .result = r, .state_size = sizeof(struct s), \
        .init = zero_##s, .step = step_fn, .final = final_fn                                  \
    }
/* One that rows can leave again. */
#define AGG_MOVING(fname, a, r, s, fn, final_fn)                                              \
    {                                                                                         \
        .name = fname, .n_args = 1, .args = {a}, .result = r, .state_size = sizeof(struct s), \
        .init = zero_##s, .step = fn##_step, .undo = fn##_undo, .final = final_fn             \
    }
#define AGG_OF_NULLS(fname, a, r, s, step_fn, final_fn)                                       \
    {                                                                                         \
        .name = fname, .n_args = 1, .args = {a}, .result = r, .state_size = sizeof(struct s), \
        .lax = true, .in_order = true, .init = zero_##s, .step = step_fn, .final = final_fn   \
    }
#define EXTREME(fname, t, step_fn)                                                                 \
    {                                                                                              \
        .name = fname, .n_args = 1, .args = {t}, .result = t,                                      \
        .state_size = sizeof(struct value_state), .first_of_type = true, .init = zero_value_state, \
        .step = step_fn, .final = value_final                                                      \
    }
#define ARRAY_AGGS(T)                                                                              \
    AGG_OF_NULLS("array_agg", TYPE_##T, TYPE_ARRAY_OF(T), array_state, array_agg_step,             \
                 array_agg_final),                                                                 \
        AGG_OF_NULLS("array_agg", TYPE_ARRAY_OF(T), TYPE_ARRAY_OF(T), array_state, array_agg_step, \
                     array_agg_final),                                                             \
        EXTREME("min", TYPE_ARRAY_OF(T), min_step), EXTREME("max", TYPE_ARRAY_OF(T), max_step),
#define EXTREMES(fname, fn)                                                                        \
    EXTREME(fname, TYPE_INT2, fn), EXTREME(fname, TYPE_INT4, fn), EXTREME(fname, TYPE_INT8, fn),   \
        EXTREME(fname, TYPE_FLOAT4, fn), EXTREME(fname, TYPE_FLOAT8, fn),                          \
        EXTREME(fname, TYPE_NUMERIC, fn), EXTREME(fname, TYPE_TEXT, fn),                           \
        EXTREME(fname, TYPE_BPCHAR, fn), EXTREME(fname, TYPE_TIMESTAMPTZ, fn),                     \
        EXTREME(fname, TYPE_TIMESTAMP, fn), EXTREME(fname, TYPE_DATE, fn),                         \
        EXTREME(fname, TYPE_TIME, fn), EXTREME(fname, TYPE_TIMETZ, fn),                            \
        EXTREME(fname, TYPE_INTERVAL, fn), EXTREME(fname, TYPE_OID, fn),                           \
        EXTREME(fname, TYPE_ENUM, fn), EXTREME(fname, TYPE_LSN, fn), EXTREME(fname, TYPE_TID, fn), \
        EXTREME(fname, TYPE_INET, fn), EXTREME(fname, TYPE_CITEXT, fn)

/* What tells how far values lie from their mean. */
#define SPREAD(fname, fn)                                                                    \
    AGG_MOVING(fname, TYPE_INT2, TYPE_NUMERIC, int_spread, int_spread, fn##_int_final),      \
        AGG_MOVING(fname, TYPE_INT4, TYPE_NUMERIC, int_spread, int_spread, fn##_int_final),  \
        AGG_MOVING(fname, TYPE_INT8, TYPE_NUMERIC, int_spread, int_spread, fn##_int_final),  \
        AGG_MOVING(fname, TYPE_NUMERIC, TYPE_NUMERIC, numeric_spread, numeric_spread,        \
                   fn##_numeric_final),                                                      \
        AGG(fname, TYPE_FLOAT4, TYPE_FLOAT8, float_state, avg_float_step, fn##_float_final), \
        AGG(fname, TYPE_FLOAT8, TYPE_FLOAT8, float_state, avg_float_step, fn##_float_final)

#define PAIRS(fname, r)                                                                         \
    {                                                                                           \
        .name = #fname, .n_args = 2, .args = {TYPE_FLOAT8, TYPE_FLOAT8}, .result = TYPE_##r,    \
        .state_size = sizeof(struct pairs_state), .init = zero_pairs_state, .step = pairs_step, \
        .final = fname##_final                                                                  \
    }

#define BITS(fname, fn)                                                 \
    AGG(fname, TYPE_INT2, TYPE_INT2, value_state, fn, value_final),     \
        AGG(fname, TYPE_INT4, TYPE_INT4, value_state, fn, value_final), \
        AGG(fname, TYPE_INT8, TYPE_INT8, value_state, fn, value_final), \
        AGG(fname, TYPE_BIT, TYPE_BIT, value_state, fn, value_final)

#define ZERO(s)                             \
    static void zero_##s(void *state)       \
    {                                       \
        memset(state, 0, sizeof(struct s)); \
    }
ZERO(count_state)
ZERO(int_state)
ZERO(float_state)
ZERO(numeric_state)
ZERO(int_spread)
ZERO(numeric_spread)
ZERO(pairs_state)
ZERO(interval_state)
ZERO(value_state)
ZERO(text_state)
ZERO(array_state)

static const struct agg count_star = {.name = "count",
                                      .n_args = 0,
                                      .result = TYPE_INT8,
                                      .state_size = sizeof(struct count_state),
                                      .lax = true,
                                      .init = zero_count_state,
                                      .step = count_step,
                                      .undo = count_undo,
                                      .final = count_final};

#define JSON_AGG(fname, n, r, step_fn, final_fn)                                      \
    {                                                                                 \
        .name = fname, .n_args = n, .args = {FUNC_ANY, FUNC_ANY}, .result = TYPE_##r, \
        .state_size = sizeof(struct text_state), .lax = true, .in_order = true,       \
        .init = zero_text_state, .step = step_fn, .final = final_fn                   \
    }

#define RANGE_AGG(fname, a, r, fn, is_guarded)                              \
    {                                                                       \
        .name = fname, .n_args = 1, .args = {TYPE_##a}, .result = TYPE_##r, \
        .state_size = sizeof(struct array_state), .in_order = is_guarded,   \
        .init = zero_array_state, .step = fn##_step, .final = fn##_final    \
    }
#define RANGE_AGGS(R, M)                                                                          \
    RANGE_AGG("range_agg", R, M, range_agg, true), RANGE_AGG("range_agg", M, M, range_agg, true), \
        RANGE_AGG("range_intersect_agg", R, R, range_intersect, false),                           \
        RANGE_AGG("range_intersect_agg", M, M, range_intersect, false)

static const struct agg table[] = {
    TYPES_OF_ITEMS(ARRAY_AGGS) JSON_AGG("json_agg", 1, JSON, json_array_step, json_array_final),
    JSON_AGG("jsonb_agg", 1, JSONB, json_array_step, jsonb_array_final),
    JSON_AGG("json_object_agg", 2, JSON, json_object_step, json_object_final),
    JSON_AGG("jsonb_object_agg", 2, JSONB, json_object_step, jsonb_object_final),
    AGG_MOVING("count", FUNC_ANY, TYPE_INT8, count_state, count, count_final),
    AGG_MOVING("sum", TYPE_INT2, TYPE_INT8, int_state, int, sum_int_final),
    AGG_MOVING("sum", TYPE_INT4, TYPE_INT8, int_state, int, sum_int_final),
    AGG_MOVING("sum", TYPE_INT8, TYPE_NUMERIC, int_state, int, sum_big_final),
    AGG_MOVING("sum", TYPE_NUMERIC, TYPE_NUMERIC, numeric_state, numeric, sum_numeric_final),
    AGG("sum", TYPE_FLOAT4, TYPE_FLOAT4, float_state, float_step, sum_float_final),
    AGG("sum", TYPE_FLOAT8, TYPE_FLOAT8, float_state, float_step, sum_float_final),
    AGG_MOVING("avg", TYPE_INT2, TYPE_NUMERIC, int_state, int, avg_int_final),
    AGG_MOVING("avg", TYPE_INT4, TYPE_NUMERIC, int_state, int, avg_int_final),
    AGG_MOVING("avg", TYPE_INT8, TYPE_NUMERIC, int_state, int, avg_int_final),
    AGG_MOVING("avg", TYPE_NUMERIC, TYPE_NUMERIC, numeric_state, numeric, avg_numeric_final),
    AGG("avg", TYPE_FLOAT4, TYPE_FLOAT8, float_state, avg_float_step, avg_float_final),
    AGG("avg", TYPE_FLOAT8, TYPE_FLOAT8, float_state, avg_float_step, avg_float_final),
    AGG_MOVING("sum", TYPE_INTERVAL, TYPE_INTERVAL, interval_state, interval, sum_interval_final),
    AGG_MOVING("avg", TYPE_INTERVAL, TYPE_INTERVAL, interval_state, interval, avg_interval_final),
    SPREAD("variance", var_samp),
    SPREAD("var_samp", var_samp),
    SPREAD("var_pop", var_pop),
    SPREAD("stddev", stddev_samp),
    SPREAD("stddev_samp", stddev_samp),
    SPREAD("stddev_pop", stddev_pop),
    PAIRS(regr_count, INT8),
    PAIRS(regr_avgx, FLOAT8),
    PAIRS(regr_avgy, FLOAT8),
    PAIRS(regr_sxx, FLOAT8),
    PAIRS(regr_syy, FLOAT8),
    PAIRS(regr_sxy, FLOAT8),
    PAIRS(covar_pop, FLOAT8),
    PAIRS(covar_samp, FLOAT8),
    PAIRS(corr, FLOAT8),
    PAIRS(regr_slope, FLOAT8),
    PAIRS(regr_intercept, FLOAT8),
    PAIRS(regr_r2, FLOAT8),
    EXTREMES("min", min_step),
    EXTREMES("max", max_step),
    BITS("bit_and", bit_and_step),
    BITS("bit_or", bit_or_step),
    BITS("bit_xor", bit_xor_step),
    RANGE_AGGS(INT4RANGE, INT4MULTIRANGE),
    RANGE_AGGS(INT8RANGE, INT8MULTIRANGE),
    RANGE_AGGS(NUMRANGE, NUMMULTIRANGE),
    RANGE_AGGS(TSRANGE, TSMULTIRANGE),
    RANGE_AGGS(TSTZRANGE, TSTZMULTIRANGE),
    RANGE_AGGS(DATERANGE, DATEMULTIRANGE),
    AGG("bool_and", TYPE_BOOL, TYPE_BOOL, value_state, and_step, bool_final),
    AGG("every", TYPE_BOOL, TYPE_BOOL, value_state, and_step, bool_final),
    AGG("bool_or", TYPE_BOOL, TYPE_BOOL, value_state, or_step, bool_final),
    {.name = "string_agg",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_TEXT,
     .state_size = sizeof(struct text_state),
     .in_order = true,
     .init = zero_text_state,
     .step = string_step,
     .final = string_final},
    {.name = "string_agg",
     .n_args = 2,
     .args = {TYPE_BYTEA, TYPE_BYTEA},
     .result = TYPE_BYTEA,
     .state_size = sizeof(struct text_state),
     .in_order = true,
     .init = zero_text_state,
     .step = string_step,
     .final = string_bytea_final},
};

enum { N_AGGS = sizeof table / sizeof table[0] };

static bool known_schema(const char *schema)
{
    return schema == NULL || strcmp(schema, "pg_catalog") == 0;
}

const struct agg *agg_at(size_t i)
{
    return i < N_AGGS ? &table[i] : i == N_AGGS ? &count_star : NULL;
}

/* Most names differ in their first letter, which saves the call. */
static bool has_name(const struct agg *a, const char *name)
{
    return a->name[0] == name[0] && strcmp(a->name, name) == 0;
}

bool agg_exists(const char *schema, const char *name)
{
    if (!known_schema(schema))
        return false;
    for (int i = 0; i < N_AGGS; i++)
        if (has_name(&table[i], name))
            return true;
    return false;
}

/* How well the arguments fit: more is better, -1 not at all. An untyped literal is a text if it may be. */
static int fit(const struct agg *a, const enum sql_type *args, size_t n)
{
    int score = 0;

    if ((size_t)a->n_args != n)
        return -1;
    for (size_t i = 0; i < n; i++) {
        enum sql_type from =
            args[i] == TYPE_VARCHAR || args[i] == TYPE_UNKNOWN ? TYPE_TEXT : args[i];

        if (a->args[i] == FUNC_ANY)
            continue;
        if (type_user_id(from) != 0)
            from = type_kind(from); /* any enum will do */
        if (a->args[i] == from || a->args[i] == args[i])
            score += a->args[i] == args[i] ? 101 : 100;
        else if (args[i] == TYPE_UNKNOWN)
            score += a->args[i] == TYPE_FLOAT8 ? 2 : 1;
        else if (cast_find(args[i], a->args[i], CAST_IMPLICIT) == NULL)
            return -1;
    }
    return score;
}

static enum status unresolved(const char *name, const char *types, bool ambiguous, int pos,
                              struct err *err)
{
    (void)reject_at(err, pos, ambiguous ? SQLSTATE_AMBIGUOUS_FUNCTION : SQLSTATE_UNDEFINED_FUNCTION,
                    ambiguous ? "function %s(%s) is not unique" : "function %s(%s) does not exist",
                    name, types);
    return err_hint(err, "%s",
                    ambiguous ? "Could not choose a best candidate function. You might need to add "
                                "explicit type casts."
                              : "No function matches the given name and argument types. You might "
                                "need to add explicit type casts.");
}

enum sql_type agg_type(const struct agg *a, enum sql_type arg)
{
    if (a->result == TYPE_ENUM)
        return arg;
    return a->result == TYPE_ARRAY_OF(ENUM) || a->result == TYPE_ARRAY_OF(RECORD)
               ? type_array_of(arg)
               : a->result;
}

enum status agg_resolve(const char *schema, const char *name, bool star, const enum sql_type *args,
                        size_t n, int pos, const struct agg **out, struct err *err)
{
    const struct agg *best = NULL;
    int best_fit = -1;
    bool ambiguous;
    char types[160] = "";
    size_t len = 0;

    if (star && known_schema(schema) && strcmp(name, "count") == 0) {
        *out = &count_star;
        return ST_OK;
    }
    for (int i = star || !known_schema(schema) ? N_AGGS : 0; i < N_AGGS; i++) {
        int f = has_name(&table[i], name) ? fit(&table[i], args, n) : -1;

        if (f > best_fit) {
            best_fit = f;
            best = &table[i];
        }
    }
    /* PostgreSQL's sum and avg also take intervals and money, array_agg arrays, so that an untyped literal may be
     * anything. */
    ambiguous =
        best != NULL && n == 1 && args[0] == TYPE_UNKNOWN &&
        (strcmp(name, "sum") == 0 || strcmp(name, "avg") == 0 || strcmp(name, "array_agg") == 0);
    if (best != NULL && !ambiguous) {
        *out = best;
        return ST_OK;
    }
    if (n == 0 && !star && agg_exists(schema, name) && strcmp(name, "count") == 0)
        return reject_at(err, pos, SQLSTATE_WRONG_OBJECT_TYPE,
                         "count(*) must be used to call a parameterless aggregate function");
    for (size_t i = 0; i < n && len < sizeof types; i++)
        len += (size_t)snprintf(types + len, sizeof types - len, "%s%s", i > 0 ? ", " : "",
                                type_called(args[i]).s);
    return unresolved(name, types, ambiguous, pos, err);
}
