/* Aggregates of pairs (y, x): covariance, correlation, and the line of least squares. A pair with a NULL does not count. */
#include <math.h>

#include "sql/func/agg_int.h"

/* Adds v to the n - 1 values before it; returns n times its distance from the new mean. */
static double add_value(struct pair_side *s, double v, double n)
{
    double distance;

    s->sum += v;
    distance = v * n - s->sum;
    if (n > 1)
        s->squares += distance * distance * (1 / (n * (n - 1)));
    return distance;
}

static bool is_finite(const struct pair_side *s)
{
    return isfinite(s->sum) && !isinf(s->squares);
}

static bool overflows(const struct pair_side *before, double v, const struct pair_side *after)
{
    return isfinite(before->sum) && isfinite(v) && !is_finite(after);
}

enum status pairs_step(AGG_STEP)
{
    struct pairs_state *s = state, before = *s;
    double n = (double)s->n + 1, dy, dx;

    (void)env, (void)mem;
    if (args[1].null)
        return ST_OK;
    dy = add_value(&s->y, args[0].d, n);
    dx = add_value(&s->x, args[1].d, n);
    if (s->n++ > 0)
        s->products += dx * dy * (1 / (n * (n - 1)));
    if (overflows(&before.y, args[0].d, &s->y) || overflows(&before.x, args[1].d, &s->x))
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "value out of range: overflow");
    if (!is_finite(&s->y))
        s->y.squares = s->products = NAN;
    if (!is_finite(&s->x))
        s->x.squares = s->products = NAN;
    return ST_OK;
}

enum status regr_count_final(AGG_FINAL)
{
    (void)env, (void)mem, (void)err;
    *out = (struct datum){.type = TYPE_INT8, .i = ((const struct pairs_state *)state)->n};
    return ST_OK;
}

#define FINAL(name, defined, value)                                                   \
    enum status name##_final(AGG_FINAL)                                               \
    {                                                                                 \
        const struct pairs_state *s = state;                                          \
        double n = (double)s->n;                                                      \
                                                                                      \
        (void)env, (void)mem, (void)err;                                              \
        *out = n > 0 && (defined) ? (struct datum){.type = TYPE_FLOAT8, .d = (value)} \
                                  : datum_null(TYPE_FLOAT8);                          \
        return ST_OK;                                                                 \
    }
FINAL(regr_avgx, true, s->x.sum / n)
FINAL(regr_avgy, true, s->y.sum / n)
FINAL(regr_sxx, true, s->x.squares)
FINAL(regr_syy, true, s->y.squares)
FINAL(regr_sxy, true, s->products)
FINAL(covar_pop, true, s->products / n)
FINAL(covar_samp, n > 1, s->products / (n - 1))
FINAL(corr, s->x.squares != 0 && s->y.squares != 0, s->products / sqrt(s->x.squares * s->y.squares))
FINAL(regr_slope, s->x.squares != 0, s->products / s->x.squares)
FINAL(regr_intercept, s->x.squares != 0, (s->y.sum - s->x.sum * s->products / s->x.squares) / n)
FINAL(regr_r2, s->x.squares != 0,
      s->y.squares == 0 ? 1 : s->products * s->products / (s->x.squares * s->y.squares))
