/* real and double precision. */
#include <ctype.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "sql/types/env.h"
#include "sql/types/type_ops.h"

enum { FLOAT_DIGITS_MAX = 40, FLOAT_ROOM = 64 };

/* digits * 10^(exp - n + 1) */
struct decimal {
    char digits[FLOAT_DIGITS_MAX];
    int n;
    int exp; /* of the first digit */
};

static struct decimal decimal_of(double v, int precision)
{
    struct decimal d = {.n = 0};
    char text[FLOAT_ROOM];
    char *e;

    (void)snprintf(text, sizeof text, "%.*e", precision,
                   fabs(v)); /* fits: 17 digits and an exponent */
    e = strchr(text, 'e');
    d.exp = (int)strtol(e + 1, NULL, 10);
    for (const char *p = text; p < e; p++)
        if (isdigit((unsigned char)*p))
            d.digits[d.n++] = *p;
    return d;
}

static bool reads_back(const struct decimal *d, double v, bool single)
{
    char text[FLOAT_ROOM];

    (void)snprintf(text, sizeof text, "%.*se%d", d->n, d->digits, d->exp - d->n + 1);
    return single ? strtof(text, NULL) == (float)fabs(v) : strtod(text, NULL) == fabs(v);
}

/* The next larger number of as many digits. */
static void increment(struct decimal *d)
{
    int i = d->n - 1;

    while (i >= 0 && d->digits[i] == '9')
        d->digits[i--] = '0';
    if (i >= 0) {
        d->digits[i]++;
    } else {
        d->digits[0] = '1'; /* 99 becomes 10 with the next exponent */
        d->exp++;
    }
}

/* The least digits that read back as v, and the nearest such. What rounds to v reaches half as far below a power
 * of two as above it: there the digits above may do where the nearest ones do not. Subnormals have fewer digits
 * than others, which is why they are tried from the first. */
static struct decimal shortest(double v, bool single)
{
    int exp;
    bool power_of_two = frexp(fabs(v), &exp) == 0.5;
    bool subnormal = fabs(v) < (single ? (double)FLT_MIN : DBL_MIN);
    int last = single ? 8 : 16;
    struct decimal d;

    for (int precision = subnormal ? 0 : single ? 5 : 14;; precision++) {
        d = decimal_of(v, precision);
        if (precision == last || reads_back(&d, v, single))
            break;
        if (power_of_two) {
            increment(&d);
            if (reads_back(&d, v, single))
                break;
        }
    }
    while (d.n > 1 && d.digits[d.n - 1] == '0')
        d.n--;
    d.digits[d.n] = '\0';
    return d;
}

/* Laid out as PostgreSQL does: plain digits for exponents from -4 to 14 (5 for real), else d.ddde+nn. */
static struct bytes float_text(double v, bool single, struct arena *mem)
{
    const char *sign = signbit(v) ? "-" : "";
    struct decimal d;

    if (isnan(v))
        return bytes_str("NaN");
    if (isinf(v))
        return bytes_str(v < 0 ? "-Infinity" : "Infinity");
    d = shortest(v, single);
    if (d.exp < -4 || d.exp >= (single ? 6 : 15))
        return bytes_str(arena_printf(mem, "%s%c%s%se%c%02d", sign, d.digits[0], d.n > 1 ? "." : "",
                                      d.digits + 1, d.exp < 0 ? '-' : '+', abs(d.exp)));
    if (d.exp < 0)
        return bytes_str(arena_printf(mem, "%s0.%.*s%s", sign, -d.exp - 1, "00000", d.digits));
    if (d.n <= d.exp + 1)
        return bytes_str(
            arena_printf(mem, "%s%s%.*s", sign, d.digits, d.exp + 1 - d.n, "0000000000000000000"));
    return bytes_str(
        arena_printf(mem, "%s%.*s.%s", sign, d.exp + 1, d.digits, d.digits + d.exp + 1));
}

static struct bytes float_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    bool single = d->type == TYPE_FLOAT4;
    int digits = (single ? FLT_DIG : DBL_DIG) + 1;

    if (env == NULL || env->style == NULL || env->style->float_cut == 0 || isnan(d->d) ||
        isinf(d->d))
        return float_text(d->d, single, mem);
    digits -= env->style->float_cut;
    return bytes_str(arena_printf(mem, "%.*g", digits < 1 ? 1 : digits, d->d));
}

static enum status float_in(const struct type_input *in, struct datum *out, struct err *err)
{
    enum sql_type type = out->type;
    struct bytes t = text_trim(in->text);
    struct arena mem;
    const char *copy;
    char *end;
    double v;
    enum status st = ST_OK;

    if (t.len == 0 || memchr(t.ptr, '(', t.len) != NULL) /* nan(...) is C's, not SQL's */
        return type_bad_text(type, in->text, err);
    arena_init(&mem, 0);
    copy = arena_strndup(&mem, (const char *)t.ptr, t.len);
    errno = 0;
    v = type == TYPE_FLOAT4 ? (double)strtof(copy, &end) : strtod(copy, &end);
    if (end != copy + t.len)
        st = type_bad_text(type, in->text, err);
    else if (errno == ERANGE && (isinf(v) || v == 0))
        st = err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                     "\"%s\" is out of range for type %s", copy, type_info(type)->name);
    else
        out->d = v;
    arena_fini(&mem);
    return st;
}

static void float4_send(const struct datum *d, struct buf *out)
{
    float single = (float)d->d;
    uint32_t bits;

    memcpy(&bits, &single, sizeof bits);
    put_be(out, bits, 4);
}

static enum status float4_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    uint32_t bits = (uint32_t)get_be(wire);
    float single;

    (void)mem;
    (void)err;
    memcpy(&single, &bits, sizeof single);
    out->d = (double)single;
    return ST_OK;
}

static void float8_send(const struct datum *d, struct buf *out)
{
    uint64_t bits;

    memcpy(&bits, &d->d, sizeof bits);
    put_be(out, bits, 8);
}

static enum status float8_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    uint64_t bits = get_be(wire);

    (void)mem;
    (void)err;
    memcpy(&out->d, &bits, sizeof bits);
    return ST_OK;
}

static int float_cmp(const struct datum *a, const struct datum *b)
{
    if (isnan(a->d) || isnan(b->d))
        return (isnan(a->d) != 0) - (isnan(b->d) != 0);
    return (a->d > b->d) - (a->d < b->d);
}

static uint64_t float_hash(const struct datum *d)
{
    double v = isnan(d->d) ? (double)NAN : d->d == 0 ? 0 : d->d; /* -0.0 equals 0.0 */

    return XXH3_64bits(&v, sizeof v);
}

static void float_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    key_put_double(out, d->d, dir);
}

static void float_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    (void)mem;
    out->d = key_get_double(r, dir);
}

/* -0.0 loses its sign in a key. */
#define FLOAT_OPS                                                                                \
    .form = FORM_DOUBLE, .input = float_in, .output = float_out, .cmp = float_cmp,               \
    .hash = float_hash, .key_class = TYPE_FLOAT8, .key_inexact = true, .put_key = float_put_key, \
    .get_key = float_get_key

const struct type_ops type_float4 = {.info = {TYPE_FLOAT4, "real", 700, 4, 'N'},
                                     .spellings = {"float4"},
                                     .send = float4_send,
                                     .receive = float4_receive,
                                     FLOAT_OPS};
const struct type_ops type_float8 = {.info = {TYPE_FLOAT8, "double precision", 701, 8, 'N'},
                                     .spellings = {"float8", "float"},
                                     .preferred = true,
                                     .send = float8_send,
                                     .receive = float8_receive,
                                     FLOAT_OPS};
