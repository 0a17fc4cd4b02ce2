/*
 * variance() and stddev(), of a sample or of all. Whole numbers and numerics are exact until the division: from the sum and the sum of
 * squares, with PostgreSQL's scales.
 */
#include <math.h>

#include "sql/func/agg_int.h"

_Static_assert(sizeof(struct numeric_spread) <= AGG_STATE_MAX, "a state must fit");

struct spread_kind {
    bool sample; /* else of the whole population */
    bool root;   /* stddev */
};
static const struct spread_kind var_samp = {true, false}, var_pop = {false, false},
                                stddev_samp = {true, true}, stddev_pop = {false, true};

enum status int_spread_step(AGG_STEP)
{
    struct int_spread *s = state;
    __int128 v = args[0].i;
    unsigned __int128 square = (unsigned __int128)(v * v);

    (void)env, (void)mem, (void)err;
    s->sum += v;
    s->squares += square;
    s->carry += s->squares < square;
    s->n++;
    return ST_OK;
}

bool int_spread_undo(void *state, const struct datum *args, struct arena *mem)
{
    struct int_spread *s = state;
    __int128 v = args[0].i;
    unsigned __int128 square = (unsigned __int128)(v * v);

    (void)mem;
    s->sum -= v;
    s->carry -= s->squares < square;
    s->squares -= square;
    s->n--;
    return true;
}

enum status numeric_spread_step(AGG_STEP)
{
    struct numeric_spread *s = state;
    const struct numeric *square;
    struct arena own; /* the group's lasts as long as the group */
    enum status st = ST_OK;

    (void)env;
    arena_init(&own, 0);
    TRY(numeric_mul(args[0].n, args[0].n, &own, &square, err));
    numeric_sum_add(&s->sum, args[0].n, mem);
    numeric_sum_add(&s->squares, square, mem);
    s->n++;
out:
    arena_fini(&own);
    return st;
}

bool numeric_spread_undo(void *state, const struct datum *args, struct arena *mem)
{
    struct numeric_spread *s = state;
    const struct numeric *square;
    struct arena own;
    bool can;

    arena_init(&own, 0);
    can = numeric_mul(args[0].n, args[0].n, &own, &square, NULL) == ST_OK &&
          numeric_sum_take(&s->squares, square, mem);
    if (can && !numeric_sum_take(&s->sum, args[0].n, mem)) {
        numeric_sum_add(&s->squares, square, mem);
        can = false;
    }
    s->n -= can;
    arena_fini(&own);
    return can;
}

/* (n * squares - sum * sum) / (n * (n - 1)), or by n * n, and its root in the same scale. */
static enum status spread(const struct spread_kind *k, int64_t n, const struct numeric *sum,
                          const struct numeric *squares, struct arena *mem, struct datum *out,
                          struct err *err)
{
    const struct numeric *count = numeric_from_int(n, mem), *v, *by;
    enum status st = ST_OK;

    TRY(numeric_mul(count, squares, mem, &squares, err));
    TRY(numeric_mul(sum, sum, mem, &sum, err));
    TRY(numeric_sub(squares, sum, mem, &v, err));
    if (numeric_sign(v) <= 0) {
        v = numeric_from_int(0, mem);
    } else {
        int scale;

        TRY(numeric_mul(count, numeric_from_int(k->sample ? n - 1 : n, mem), mem, &by, err));
        TRY(numeric_div(v, by, mem, &v, err));
        scale = numeric_scale(v);
        if (k->root) {
            TRY(numeric_sqrt(v, mem, &v, err));
            TRY(numeric_round(v, scale, NUMERIC_ROUND, mem, &v, err));
        }
    }
    *out = (struct datum){.type = TYPE_NUMERIC, .n = v};
out:
    return st;
}

static enum status int_final(const struct spread_kind *k, const struct int_spread *s,
                             struct arena *mem, struct datum *out, struct err *err)
{
    const uint64_t words[] = {s->carry, (uint64_t)(s->squares >> 64), (uint64_t)s->squares};
    const struct numeric *squares = numeric_from_int(0, mem);
    const struct numeric *base = numeric_from_int128((__int128)1 << 64, mem);
    enum status st = ST_OK;

    if (s->n <= k->sample) {
        *out = datum_null(TYPE_NUMERIC);
        return ST_OK;
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        TRY(numeric_mul(squares, base, mem, &squares, err));
        TRY(numeric_add(squares, numeric_from_int128(words[i], mem), mem, &squares, err));
    }
    TRY(spread(k, s->n, numeric_from_int128(s->sum, mem), squares, mem, out, err));
out:
    return st;
}

static enum status numeric_final(const struct spread_kind *k, const struct numeric_spread *s,
                                 struct arena *mem, struct datum *out, struct err *err)
{
    const struct numeric *sum, *squares;
    struct datum d = {.type = TYPE_NUMERIC};
    enum status st = ST_OK;

    if (s->n <= k->sample) {
        *out = datum_null(TYPE_NUMERIC);
        return ST_OK;
    }
    TRY(numeric_sum_value(&s->sum, mem, &sum, err));
    if (numeric_is_nan(sum) || numeric_is_inf(sum)) {
        TRY(numeric_from_text(bytes_str("NaN"), mem, &d.n, err));
        *out = d;
        return ST_OK;
    }
    TRY(numeric_sum_value(&s->squares, mem, &squares, err));
    TRY(spread(k, s->n, sum, squares, mem, out, err));
out:
    return st;
}

static struct datum float_final(const struct spread_kind *k, const struct float_state *s)
{
    double v = s->squares / (double)(s->n - k->sample);

    return s->n <= k->sample ? datum_null(TYPE_FLOAT8)
                             : (struct datum){.type = TYPE_FLOAT8, .d = k->root ? sqrt(v) : v};
}

#define FINALS(kind)                                       \
    enum status kind##_int_final(AGG_FINAL)                \
    {                                                      \
        (void)env;                                         \
        return int_final(&kind, state, mem, out, err);     \
    }                                                      \
    enum status kind##_numeric_final(AGG_FINAL)            \
    {                                                      \
        (void)env;                                         \
        return numeric_final(&kind, state, mem, out, err); \
    }                                                      \
    enum status kind##_float_final(AGG_FINAL)              \
    {                                                      \
        (void)env, (void)mem, (void)err;                   \
        *out = float_final(&kind, state);                  \
        return ST_OK;                                      \
    }
FINALS(var_samp)
FINALS(var_pop)
FINALS(stddev_samp)
FINALS(stddev_pop)
