/* date, time and timestamp with and without time zone, as types; calendar and text are in timestamp.h. */
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "sql/types/env.h"
#include "sql/types/interval.h"
#include "sql/types/timestamp.h"
#include "sql/types/type_ops.h"
#include "sql/types/zone.h"

static struct time_source source_of(const struct func_env *env)
{
    if (env == NULL)
        return (struct time_source){0};
    return (struct time_source){env->zone, env->txn_us,
                                env->style != NULL ? env->style->date_order : DATE_ORDER_MDY,
                                env->clock_read};
}

/* 0: the session wants ISO's form. */
static size_t put_styled(const struct datum *d, const struct func_env *env, char *text)
{
    const struct text_style *style = env != NULL ? env->style : NULL;

    if (style == NULL || style->date_form == DATE_FORM_ISO || timestamp_infinite(d->i))
        return 0;
    return styled_text(d, style->date_form, style->date_order, env->zone, text);
}

/* Precision: digits of seconds. */

static enum status digits_in(const int64_t *mods, size_t n, int32_t *out, struct err *err)
{
    if (n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid type modifier");
    if (mods[0] < 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "precision of a time must not be negative");
    *out = mods[0] > TIME_DIGITS_MAX ? TIME_DIGITS_MAX : (int32_t)mods[0];
    return ST_OK;
}

static enum status timestamp_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                                 struct datum *value, struct err *err)
{
    (void)context;
    (void)mem;
    if (typmod >= TIME_DIGITS_MAX || timestamp_infinite(value->i))
        return ST_OK;
    /* Halves go away from the year 2000. */
    value->i = time_round(value->i - TIMESTAMP_PG_EPOCH_US, typmod) + TIMESTAMP_PG_EPOCH_US;
    return value->i > TIMESTAMP_MAX ? timestamp_out_of_range(err) : ST_OK;
}

static const char *timestamptz_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "timestamp(%d) with time zone", typmod);
}

static const char *timestamp_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "timestamp(%d) without time zone", typmod);
}

/* Timestamps. */

static enum status timestamptz_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct time_source src = source_of(in->env);

    return zoned_from_text(in->text, &src, &out->i, err);
}

static struct bytes timestamptz_out(const struct datum *d, const struct func_env *env,
                                    struct arena *mem)
{
    char *text = arena_alloc(mem, TIMESTAMP_TEXT_MAX);
    int32_t zone_s = zone_offset(env == NULL ? NULL : env->zone, d->i);
    size_t len = put_styled(d, env, text);

    return bytes_of(text, len > 0 ? len : timestamp_text(d->i, zone_s, text));
}

static enum status timestamp_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct time_source src = source_of(in->env);

    return local_from_text(in->text, &src, &out->i, err);
}

static struct bytes timestamp_out(const struct datum *d, const struct func_env *env,
                                  struct arena *mem)
{
    char *text = arena_alloc(mem, TIMESTAMP_TEXT_MAX);
    size_t len = put_styled(d, env, text);

    return bytes_of(text, len > 0 ? len : local_text(d->i, text));
}

static void timestamp_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)(timestamp_infinite(d->i) ? d->i : d->i - TIMESTAMP_PG_EPOCH_US), 8);
}

static enum status timestamp_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                     struct err *err)
{
    int64_t v = (int64_t)get_be(wire);

    (void)mem;
    if (!timestamp_infinite(v)) {
        if (v > TIMESTAMP_MAX - TIMESTAMP_PG_EPOCH_US || v < TIMESTAMP_MIN - TIMESTAMP_PG_EPOCH_US)
            return timestamp_out_of_range(err);
        v += TIMESTAMP_PG_EPOCH_US;
    }
    out->i = v;
    return ST_OK;
}

#define WHOLE_NUMBER                                                            \
    .form = FORM_INT, .cmp = int_cmp, .hash = int_hash, .put_key = int_put_key, \
    .get_key = int_get_key

const struct type_ops type_timestamptz = {
    .info = {TYPE_TIMESTAMPTZ, "timestamp with time zone", 1184, 8, 'D'},
    .spellings = {"timestamptz"},
    .preferred = true,
    WHOLE_NUMBER,
    .input = timestamptz_in,
    .output = timestamptz_out,
    .send = timestamp_send,
    .receive = timestamp_receive,
    .key_class = TYPE_TIMESTAMPTZ,
    .typmod_in = digits_in,
    .typmod_name = timestamptz_name,
    .typmod_apply = timestamp_fit,
};

const struct type_ops type_timestamp = {
    .info = {TYPE_TIMESTAMP, "timestamp without time zone", 1114, 8, 'D'},
    .spellings = {"timestamp"},
    WHOLE_NUMBER,
    .input = timestamp_in,
    .output = timestamp_out,
    .send = timestamp_send,
    .receive = timestamp_receive,
    .key_class = TYPE_TIMESTAMP,
    .typmod_in = digits_in,
    .typmod_name = timestamp_name,
    .typmod_apply = timestamp_fit,
};

/* Dates. */

static enum status date_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct time_source src = source_of(in->env);

    return date_from_text(in->text, &src, &out->i, err);
}

static struct bytes date_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    char *text = arena_alloc(mem, TIMESTAMP_TEXT_MAX);
    size_t len = put_styled(d, env, text);

    return bytes_of(text, len > 0 ? len : date_text(d->i, text));
}

enum { PG_EPOCH_DAYS = 10957 }; /* 2000-01-01 */

static void date_send(const struct datum *d, struct buf *out)
{
    int64_t v = d->i == TIMESTAMP_INFINITY       ? INT32_MAX
                : d->i == TIMESTAMP_NEG_INFINITY ? INT32_MIN
                                                 : d->i - PG_EPOCH_DAYS;

    put_be(out, (uint64_t)v, 4);
}

static enum status date_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    int32_t v = (int32_t)get_be(wire);

    (void)mem;
    out->i = v == INT32_MAX   ? TIMESTAMP_INFINITY
             : v == INT32_MIN ? TIMESTAMP_NEG_INFINITY
                              : (int64_t)v + PG_EPOCH_DAYS;
    if (!timestamp_infinite(out->i) && !date_ok(out->i))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "date out of range");
    return ST_OK;
}

const struct type_ops type_date = {
    .info = {TYPE_DATE, "date", 1082, 4, 'D'},
    WHOLE_NUMBER,
    .input = date_in,
    .output = date_out,
    .send = date_send,
    .receive = date_receive,
    .key_class = TYPE_DATE,
};

/* Times of day. */

static enum status time_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct time_source src = source_of(in->env);
    struct time_tz t;
    enum status st = time_from_text(in->text, false, &src, &t, err);

    if (st == ST_OK)
        out->i = t.us;
    return st;
}

static struct bytes time_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    char *text = arena_alloc(mem, TIMESTAMP_TEXT_MAX);

    (void)env;
    return bytes_of(text, time_text(d->i, NULL, text));
}

static void time_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)d->i, 8);
}

static enum status time_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    (void)mem;
    out->i = (int64_t)get_be(wire);
    if (out->i < 0 || out->i > US_PER_DAY)
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "time out of range");
    return ST_OK;
}

static enum status time_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                            struct datum *value, struct err *err)
{
    (void)context;
    (void)mem;
    (void)err;
    value->i = time_round(value->i, typmod);
    return ST_OK;
}

static const char *time_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "time(%d) without time zone", typmod);
}

const struct type_ops type_time = {
    .info = {TYPE_TIME, "time without time zone", 1083, 8, 'D'},
    .spellings = {"time"},
    WHOLE_NUMBER,
    .input = time_in,
    .output = time_out,
    .send = time_send,
    .receive = time_receive,
    .key_class = TYPE_TIME,
    .typmod_in = digits_in,
    .typmod_name = time_name,
    .typmod_apply = time_fit,
};

/* Times of day somewhere: ordered by when they are, then by their zone from east to west. */

/* AT TIME ZONE and POSIX rules give offsets that no place has, and that PostgreSQL cannot read
 * back. Returns whether the text is exactly what a value prints, whatever its offset. */
static bool read_as_printed(struct bytes text, struct time_tz *out)
{
    char s[TIMESTAMP_TEXT_MAX] = "", *sign, *at;
    int64_t zone_s = 0;

    if (text.len == 0 || text.len >= sizeof s)
        return false;
    at = sign = strpbrk(memcpy(s, text.ptr, text.len), "+-");
    if (sign == NULL || time_from_text(bytes_of(s, (size_t)(sign - s)), false,
                                       &(struct time_source){0}, out, NULL) != ST_OK)
        return false;
    for (int64_t unit_s = 3600; unit_s > 0 && *at != '\0'; unit_s /= 60)
        zone_s += unit_s * (uint32_t)strtoul(at + 1, &at, 10);
    if (zone_s > INT32_MAX)
        return false;
    out->zone_s = (int32_t)(*sign == '-' ? -zone_s : zone_s);
    return bytes_eq(text, bytes_of(s, time_text(out->us, &out->zone_s, s)));
}

static enum status timetz_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct time_source src = source_of(in->env);

    if (time_from_text(in->text, true, &src, &out->tz, NULL) == ST_OK ||
        read_as_printed(in->text, &out->tz))
        return ST_OK;
    return time_from_text(in->text, true, &src, &out->tz, err);
}

static struct bytes timetz_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    char *text = arena_alloc(mem, TIMESTAMP_TEXT_MAX);

    (void)env;
    return bytes_of(text, time_text(d->tz.us, &d->tz.zone_s, text));
}

static void timetz_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)d->tz.us, 8);
    put_be(out, (uint64_t)-d->tz.zone_s, 4);
}

static enum status timetz_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    int64_t us = (int64_t)get_be(bytes_of(wire.ptr, 8));
    int32_t west_s = (int32_t)get_be(bytes_of(wire.ptr + 8, 4));

    (void)mem;
    if (us < 0 || us > US_PER_DAY)
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "time out of range");
    if (west_s == INT32_MIN)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT_VALUE,
                       "time zone displacement out of range");
    out->tz = (struct time_tz){us, -west_s};
    return ST_OK;
}

static int64_t utc_of(const struct datum *d)
{
    return d->tz.us - d->tz.zone_s * US_PER_SECOND;
}

static int timetz_cmp(const struct datum *a, const struct datum *b)
{
    int64_t x = utc_of(a), y = utc_of(b);

    if (x != y)
        return x > y ? 1 : -1;
    return (b->tz.zone_s > a->tz.zone_s) - (b->tz.zone_s < a->tz.zone_s);
}

static uint64_t timetz_hash(const struct datum *d)
{
    int64_t parts[2] = {d->tz.us, d->tz.zone_s};

    return XXH3_64bits(parts, sizeof parts);
}

static enum status timetz_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    if (in.len != 12)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a time with zone is damaged");
    return timetz_receive(in, mem, out, err);
}

/* 12 bytes: the point in UTC, then how far west. */
static void timetz_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct buf code = {0};

    put_be(&code, (uint64_t)utc_of(d) ^ (uint64_t)1 << 63, 8);
    put_be(&code, (uint64_t)(86400 - d->tz.zone_s), 4);
    key_put_bytes(out, buf_bytes(&code), dir);
    buf_fini(&code);
}

static void timetz_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    struct bytes code = key_get_bytes(r, dir, mem);

    if (code.len != 12) {
        r->bad = true;
        return;
    }
    out->tz.zone_s = 86400 - (int32_t)get_be(bytes_of(code.ptr + 8, 4));
    out->tz.us = (int64_t)(get_be(bytes_of(code.ptr, 8)) ^ (uint64_t)1 << 63) +
                 out->tz.zone_s * US_PER_SECOND;
}

static enum status timetz_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                              struct datum *value, struct err *err)
{
    (void)context;
    (void)mem;
    (void)err;
    value->tz.us = time_round(value->tz.us, typmod);
    return ST_OK;
}

static const char *timetz_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "time(%d) with time zone", typmod);
}

const struct type_ops type_timetz = {
    .info = {TYPE_TIMETZ, "time with time zone", 1266, 12, 'D'},
    .spellings = {"timetz"},
    .form = FORM_INLINE,
    .input = timetz_in,
    .output = timetz_out,
    .send = timetz_send,
    .receive = timetz_receive,
    .cmp = timetz_cmp,
    .hash = timetz_hash,
    .key_class = TYPE_TIMETZ,
    .put_key = timetz_put_key,
    .get_key = timetz_get_key,
    .pack = timetz_send,
    .unpack = timetz_unpack,
    .typmod_in = digits_in,
    .typmod_name = timetz_name,
    .typmod_apply = timetz_fit,
};
