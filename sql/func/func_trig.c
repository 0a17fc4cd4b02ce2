/* Angles, and what else there is of mathematics beyond func_math.c: roots, divisors, buckets. */
#include <math.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"

static enum status out_of_range(const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range", what);
}

/* Degrees. Multiples of 30 and 45 give exact results, and exact values such angles. */

#define RADIANS_PER_DEGREE (M_PI / 180)

static double sin_to_90(double x)
{
    if (x <= 30)
        return sin(x * RADIANS_PER_DEGREE) / sin(30 * RADIANS_PER_DEGREE) / 2;
    return 1 - (1 - cos((90 - x) * RADIANS_PER_DEGREE)) / (1 - cos(60 * RADIANS_PER_DEGREE)) / 2;
}

static double sind(double x)
{
    double sign = copysign(1, x);

    x = fmod(fabs(x), 360);
    if (x > 180) {
        x = 360 - x;
        sign = -sign;
    }
    return sign * sin_to_90(x > 90 ? 180 - x : x);
}

static double cosd(double x)
{
    x = fmod(fabs(x), 360);
    x = x > 180 ? 360 - x : x;
    return x > 90 ? -sin_to_90(x - 90) : sin_to_90(90 - x);
}

static double tand(double x)
{
    return sind(x) / cosd(x) + 0.0; /* no -0 */
}

static double cotd(double x)
{
    return cosd(x) / sind(x) + 0.0;
}

static double asind(double x)
{
    double a = fabs(x);

    return copysign(a <= 0.5 ? asin(a) / asin(0.5) * 30 : 90 - acos(a) / acos(0.5) * 60, x);
}

static double acosd(double x)
{
    return x > 0.5 ? acos(x) / acos(0.5) * 60 : 90 - asind(x);
}

static double atand(double x)
{
    return atan(x) / atan(1) * 45;
}

static double cot(double x)
{
    return 1 / tan(x);
}

static double radians(double x)
{
    return x * RADIANS_PER_DEGREE;
}

/* Where a number has no result, that is an error. */
static enum status put_result(double in, double result, struct datum *out, struct err *err)
{
    return isnan(result) && !isnan(in) ? out_of_range("input is", err)
                                       : func_put_double(result, out);
}

/* clang-format off */
#define OF_ONE(X)                                                                            \
    X(sin) X(cos) X(tan) X(cot) X(asin) X(acos) X(atan) X(sind) X(cosd) X(tand) X(cotd)      \
    X(asind) X(acosd) X(atand) X(sinh) X(cosh) X(tanh) X(asinh) X(acosh) X(atanh) X(cbrt)    \
    X(radians)
#define DEFINE(f)                                             \
    static enum status call_##f(FUNC_ARGS)                    \
    {                                                         \
        FUNC_UNUSED;                                          \
        return put_result(args[0].d, f(args[0].d), out, err); \
    }
OF_ONE(DEFINE)
/* clang-format on */

static enum status degrees(FUNC_ARGS)
{
    double v = args[0].d / RADIANS_PER_DEGREE;

    FUNC_UNUSED;
    return isinf(v) && !isinf(args[0].d) ? out_of_range("value", err) : func_put_double(v, out);
}

static enum status call_atan2(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_double(atan2(args[0].d, args[1].d), out);
}

static enum status call_atan2d(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_double(atan2(args[0].d, args[1].d) / atan(1) * 45, out);
}

/* Whole numbers */

static __int128 divisor(__int128 a, __int128 b)
{
    while (b != 0) {
        __int128 rest = a % b;

        a = b;
        b = rest;
    }
    return a;
}

static enum status put_magnitude(enum sql_type t, __int128 v, struct datum *out, struct err *err)
{
    v = v < 0 ? -v : v;
    if (v > (t == TYPE_INT4 ? INT32_MAX : INT64_MAX))
        return out_of_range(type_info(t)->name, err);
    return func_put_int(t, (int64_t)v, out);
}

static enum status gcd(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_magnitude(args[0].type, divisor(args[0].i, args[1].i), out, err);
}

static enum status lcm(FUNC_ARGS)
{
    __int128 product = (__int128)args[0].i * args[1].i;

    FUNC_UNUSED;
    return put_magnitude(args[0].type, product == 0 ? 0 : product / divisor(args[0].i, args[1].i),
                         out, err);
}

/* Euclid's, with as many digits behind the point as either has. NaN of what is not finite. */
static enum status numeric_gcd(FUNC_ARGS)
{
    const struct numeric *a = args[0].n, *b = args[1].n, *rest;
    int scale = numeric_scale(a) > numeric_scale(b) ? numeric_scale(a) : numeric_scale(b);
    struct arena work[2];
    enum status st = ST_OK;

    FUNC_UNUSED;
    if (numeric_is_nan(a) || numeric_is_inf(a) || numeric_is_nan(b) || numeric_is_inf(b))
        return datum_from_text(TYPE_NUMERIC, bytes_str("NaN"), mem, out, err);
    arena_init(&work[0], 0);
    arena_init(&work[1], 0);
    for (size_t i = 0; numeric_sign(b) != 0; i++) {
        arena_reset(&work[i % 2]);
        TRY(limit_time(env, err));
        TRY(numeric_mod(a, b, &work[i % 2], &rest, err));
        a = numeric_copy(b, &work[i % 2]);
        b = numeric_copy(rest, &work[i % 2]);
    }
    *out = (struct datum){.type = TYPE_NUMERIC};
    TRY(numeric_round(numeric_abs(numeric_copy(a, mem), mem), scale, NUMERIC_TRUNC, mem, &out->n,
                      err));
out:
    arena_fini(&work[0]);
    arena_fini(&work[1]);
    return st;
}

static enum status numeric_lcm(FUNC_ARGS)
{
    const struct numeric *v;
    enum status st = numeric_gcd(env, args, n, mem, out, err);

    if (st != ST_OK || numeric_is_nan(out->n) || numeric_sign(out->n) == 0)
        return st;
    TRY(numeric_div(args[0].n, out->n, mem, &v, err));
    TRY(numeric_round(v, 0, NUMERIC_ROUND, mem, &v, err));
    TRY(numeric_mul(v, args[1].n, mem, &v, err));
    TRY(numeric_round(numeric_abs(v, mem), numeric_scale(out->n), NUMERIC_TRUNC, mem, &out->n,
                      err));
out:
    return st;
}

static enum status factorial(FUNC_ARGS)
{
    enum { LARGEST = 32177 }; /* whose factorial a numeric can hold */
    const struct numeric *v = numeric_from_int(1, mem);
    struct arena work[2];
    enum status st = ST_OK;

    FUNC_UNUSED;
    if (args[0].i < 0 || args[0].i > LARGEST)
        return out_of_range("factorial", err);
    arena_init(&work[0], 0);
    arena_init(&work[1], 0);
    for (int64_t i = 2; i <= args[0].i; i++) {
        arena_reset(&work[i % 2]);
        TRY(limit_time(env, err));
        TRY(numeric_mul(v, numeric_from_int(i, &work[i % 2]), &work[i % 2], &v, err));
    }
    *out = (struct datum){.type = TYPE_NUMERIC, .n = numeric_copy(v, mem)};
out:
    arena_fini(&work[0]);
    arena_fini(&work[1]);
    return st;
}

/* Scales and buckets */

static enum status min_scale(FUNC_ARGS)
{
    struct bytes text = numeric_text(args[0].n, mem);
    int scale = numeric_scale(args[0].n);

    FUNC_UNUSED;
    if (numeric_is_nan(args[0].n) || numeric_is_inf(args[0].n)) {
        *out = datum_null(TYPE_INT4);
        return ST_OK;
    }
    while (scale > 0 && text.ptr[--text.len] == '0')
        scale--;
    return func_put_int(TYPE_INT4, scale, out);
}

static enum status trim_scale(FUNC_ARGS)
{
    struct datum scale;
    enum status st = min_scale(env, args, n, mem, &scale, err);

    *out = args[0];
    return st != ST_OK || scale.null
               ? st
               : numeric_round(args[0].n, scale.i, NUMERIC_TRUNC, mem, &out->n, err);
}

static enum status bad_buckets(const char *why, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_ARGUMENT_FOR_WIDTH_BUCKET_FUNCTION, "%s", why);
}

/* The value lies between the bounds: in which of the buckets, from 0 on. */
static enum status inner_bucket(const struct datum *args, struct arena *mem, int64_t *out,
                                struct err *err)
{
    const struct numeric *way, *whole, *rest;
    enum status st = ST_OK;

    if (args[0].type == TYPE_FLOAT8) {
        double share = (args[0].d / 2 - args[1].d / 2) / (args[2].d / 2 - args[1].d / 2);

        *out = isnan(share) ? 0 : (int64_t)fmin(share * (double)args[3].i, (double)(args[3].i - 1));
        return ST_OK;
    }
    TRY(numeric_sub(args[0].n, args[1].n, mem, &way, err));
    TRY(numeric_sub(args[2].n, args[1].n, mem, &whole, err));
    TRY(numeric_mul(way, numeric_from_int(args[3].i, mem), mem, &way, err));
    TRY(numeric_mod(way, whole, mem, &rest, err));
    TRY(numeric_sub(way, rest, mem, &way, err));
    TRY(numeric_div(way, whole, mem, &way, err));
    TRY(numeric_to_int(way, "integer", 0, INT32_MAX, out, err));
out:
    return st;
}

/* (value, first bound, last bound, buckets) */
static enum status width_bucket(FUNC_ARGS)
{
    int direction = datum_cmp(&args[2], &args[1]) > 0 ? 1 : -1;
    int64_t bucket = args[3].i;
    enum status st = ST_OK;

    FUNC_UNUSED;
    if (args[3].i <= 0)
        return bad_buckets("count must be greater than zero", err);
    for (int i = 0; i < 3; i++) {
        bool real = args[i].type == TYPE_FLOAT8;

        if (real ? isnan(args[i].d) : numeric_is_nan(args[i].n))
            return bad_buckets("operand, lower bound, and upper bound cannot be NaN", err);
        if (i > 0 && (real ? isinf(args[i].d) != 0 : numeric_is_inf(args[i].n)))
            return bad_buckets("lower and upper bounds must be finite", err);
    }
    if (datum_cmp(&args[1], &args[2]) == 0)
        return bad_buckets("lower bound cannot equal upper bound", err);
    if (direction * datum_cmp(&args[0], &args[1]) < 0)
        bucket = -1;
    else if (direction * datum_cmp(&args[0], &args[2]) < 0)
        TRY(inner_bucket(args, mem, &bucket, err));
    TRY(put_magnitude(TYPE_INT4, bucket + 1, out, err));
out:
    return st;
}

/* (value, lower bounds of the buckets in their order) */
static enum status bucket_among(FUNC_ARGS)
{
    struct array_iter it;
    struct datum bound;
    int64_t bucket = 0;

    FUNC_UNUSED;
    array_open(&args[1], &it);
    if (it.shape.n_dims > 1)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "thresholds must be one-dimensional array");
    if (type_ops(args[0].type)->key_class == TYPE_UNKNOWN)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                       "could not identify a comparison function for type %s",
                       type_called(args[0].type).s);
    while (array_next(&it, mem, &bound)) {
        if (bound.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "thresholds array must not contain NULLs");
        bucket += datum_cmp(&args[0], &bound) >= 0;
    }
    return func_put_int(TYPE_INT4, bucket, out);
}

#define FN(fname, r, fn, ...)                                                                    \
    {                                                                                            \
        .name = fname, .n_args = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), \
        .args = {__VA_ARGS__}, .result = r, .call = fn                                           \
    }
#define D        TYPE_FLOAT8
#define N        TYPE_NUMERIC
#define ENTRY(f) FN(#f, D, call_##f, D),

static const struct func table[] = {
    FN("atan2", D, call_atan2, D, D),
    FN("degrees", D, degrees, D),
    FN("atan2d", D, call_atan2d, D, D),
    FN("gcd", TYPE_INT4, gcd, TYPE_INT4, TYPE_INT4),
    FN("gcd", TYPE_INT8, gcd, TYPE_INT8, TYPE_INT8),
    FN("lcm", TYPE_INT4, lcm, TYPE_INT4, TYPE_INT4),
    FN("lcm", TYPE_INT8, lcm, TYPE_INT8, TYPE_INT8),
    FN("gcd", N, numeric_gcd, N, N),
    FN("lcm", N, numeric_lcm, N, N),
    FN("width_bucket", TYPE_INT4, bucket_among, FUNC_COMPATIBLE, FUNC_COMPATIBLE_ARRAY),
    FN("factorial", N, factorial, TYPE_INT8),
    FN("min_scale", TYPE_INT4, min_scale, N),
    FN("trim_scale", N, trim_scale, N),
    FN("width_bucket", TYPE_INT4, width_bucket, D, D, D, TYPE_INT4),
    FN("width_bucket", TYPE_INT4, width_bucket, N, N, N, TYPE_INT4),
    OF_ONE(ENTRY)};

const struct func_table func_trig_table = {table, sizeof table / sizeof table[0]};
