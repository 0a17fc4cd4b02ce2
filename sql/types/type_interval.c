/* interval as a type; its arithmetic is in interval.h. */
#include <stdio.h>
#include <xxhash.h>

#include "sql/types/env.h"
#include "sql/types/interval.h"
#include "sql/types/timestamp.h"
#include "sql/types/type_ops.h"

static enum interval_style style_of(const struct func_env *env)
{
    return env != NULL && env->style != NULL ? env->style->interval : INTERVAL_POSTGRES;
}

static enum status interval_in(const struct type_input *in, struct datum *out, struct err *err)
{
    if (style_of(in->env) == INTERVAL_STANDARD)
        return interval_from_standard_text(in->text, in->typmod, &out->span, err);
    return interval_from_text(in->text, in->typmod, &out->span, err);
}

static struct bytes interval_out(const struct datum *d, const struct func_env *env,
                                 struct arena *mem)
{
    static size_t (*const writers[])(const struct interval *,
                                     char *) = {[INTERVAL_POSTGRES] = interval_text,
                                                [INTERVAL_VERBOSE] = interval_verbose_text,
                                                [INTERVAL_STANDARD] = interval_standard_text,
                                                [INTERVAL_ISO] = interval_iso_text};
    char *text = arena_alloc(mem, INTERVAL_TEXT_MAX);

    return bytes_of(text, writers[style_of(env)](&d->span, text));
}

static void interval_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)d->span.us, 8);
    put_be(out, (uint64_t)d->span.days, 4);
    put_be(out, (uint64_t)d->span.months, 4);
}

static enum status interval_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                    struct err *err)
{
    (void)mem;
    (void)err;
    out->span.us = (int64_t)get_be(bytes_of(wire.ptr, 8));
    out->span.days = (int32_t)get_be(bytes_of(wire.ptr + 8, 4));
    out->span.months = (int32_t)get_be(bytes_of(wire.ptr + 12, 4));
    return ST_OK;
}

static int interval_cmp(const struct datum *a, const struct datum *b)
{
    __int128 x = interval_total_us(&a->span), y = interval_total_us(&b->span);

    return (x > y) - (x < y);
}

static uint64_t interval_hash(const struct datum *d)
{
    __int128 total = interval_total_us(&d->span);

    return XXH3_64bits(&total, sizeof total);
}

/* By length: '1 mon' and '30 days' are one key, so that the row keeps the value. */
static void interval_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    unsigned __int128 total = (unsigned __int128)interval_total_us(&d->span);
    struct buf code = {0};

    put_be(&code, (uint64_t)(total >> 64) ^ (uint64_t)1 << 63, 8);
    put_be(&code, (uint64_t)total, 8);
    key_put_bytes(out, buf_bytes(&code), dir);
    buf_fini(&code);
}

static enum status interval_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                   struct err *err)
{
    if (in.len != 16)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "an interval is damaged");
    return interval_receive(in, mem, out, err);
}

/* (digits), or (fields, digits) as the grammar makes of YEAR TO MONTH and the like. */
static enum status interval_typmod_in(const int64_t *mods, size_t n, int32_t *out, struct err *err)
{
    int64_t fields = n == 2 ? mods[0] : INTERVAL_ALL_FIELDS;
    int64_t digits = n == 0 ? -1 : mods[n - 1];

    if (n == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "invalid INTERVAL type modifier");
    if (digits < 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "INTERVAL(%lld) precision must not be negative", (long long)digits);
    if (digits > TIME_DIGITS_MAX && digits != INTERVAL_ALL_DIGITS)
        digits = TIME_DIGITS_MAX;
    *out = (int32_t)(fields << 16 | digits);
    return ST_OK;
}

static const char *interval_name(int32_t typmod, struct arena *mem)
{
    const char *fields = interval_fields_text(interval_fields(typmod));
    int digits = typmod & INTERVAL_ALL_DIGITS;
    char precision[16] = "";

    if (digits != INTERVAL_ALL_DIGITS)
        (void)snprintf(precision, sizeof precision, "(%d)", digits);
    return arena_printf(mem, "interval%s%s", fields != NULL ? fields : "", precision);
}

static enum status interval_apply(int32_t typmod, enum cast_context context, struct arena *mem,
                                  struct datum *value, struct err *err)
{
    (void)context;
    (void)mem;
    (void)err;
    interval_fit(&value->span, typmod);
    return ST_OK;
}

const struct type_ops type_interval = {
    .info = {TYPE_INTERVAL, "interval", 1186, 16, 'T'},
    .preferred = true,
    .form = FORM_INLINE,
    .input = interval_in,
    .output = interval_out,
    .send = interval_send,
    .receive = interval_receive,
    .cmp = interval_cmp,
    .hash = interval_hash,
    .key_class = TYPE_INTERVAL,
    .key_inexact = true,
    .put_key = interval_put_key,
    .get_key = key_skip_bytes,
    .pack = interval_send,
    .unpack = interval_unpack,
    .typmod_in = interval_typmod_in,
    .typmod_name = interval_name,
    .typmod_apply = interval_apply,
};
