/* Functions that make dates, times and intervals, or turn one into another; func_extract.c has those that take them apart. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/cast_int.h"
#include "sql/types/interval.h"
#include "sql/types/text_rules.h"
#include "sql/types/time_words.h"
#include "sql/types/timestamp.h"
#include "sql/types/type_ops.h"
#include "sql/types/zone.h"

/* Now. */

static enum status put_ts(int64_t ts, struct datum *out)
{
    return func_put_int(TYPE_TIMESTAMPTZ, ts, out);
}

static enum status txn_time(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_ts(env->txn_us, out);
}

static enum status stmt_time(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_ts(env->stmt_us, out);
}

static enum status clock_time(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_ts(func_clock_us(env), out);
}

/* now() as another type, with so many digits of seconds if there is an argument. */
static enum status now_as(enum sql_type type, FUNC_ARGS)
{
    struct datum now = {.type = TYPE_TIMESTAMPTZ, .i = env->txn_us};
    const struct cast *c = cast_find(TYPE_TIMESTAMPTZ, type, CAST_ASSIGNMENT);
    int64_t digits = n == 0 ? TIME_DIGITS_MAX : args[0].i;
    struct datum d;
    enum status st = ST_OK;

    if (digits < 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "precision of a time must not be negative");
    TRY(cast_run(c, env, &now, mem, &d, err));
    TRY(typmod_apply(type, digits > TIME_DIGITS_MAX ? TIME_DIGITS_MAX : (int32_t)digits,
                     CAST_EXPLICIT, mem, &d, err));
    *out = d;
out:
    return st;
}

static enum status current_timestamp(FUNC_ARGS)
{
    return now_as(TYPE_TIMESTAMPTZ, env, args, n, mem, out, err);
}

static enum status local_timestamp(FUNC_ARGS)
{
    return now_as(TYPE_TIMESTAMP, env, args, n, mem, out, err);
}

static enum status current_date(FUNC_ARGS)
{
    return now_as(TYPE_DATE, env, args, n, mem, out, err);
}

static enum status current_time(FUNC_ARGS)
{
    return now_as(TYPE_TIMETZ, env, args, n, mem, out, err);
}

static enum status local_time(FUNC_ARGS)
{
    return now_as(TYPE_TIME, env, args, n, mem, out, err);
}

static enum status to_timestamp(FUNC_ARGS)
{
    double us = args[0].d * 1e6;

    FUNC_UNUSED;
    if (isnan(us))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp cannot be NaN");
    if (us < (double)TIMESTAMP_MIN || us >= (double)TIMESTAMP_MAX) {
        if (isinf(args[0].d))
            return put_ts(args[0].d > 0 ? TIMESTAMP_INFINITY : TIMESTAMP_NEG_INFINITY, out);
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "timestamp out of range: \"%g\"", args[0].d);
    }
    return put_ts((int64_t)(us < 0 ? us - 0.5 : us + 0.5), out);
}

/* Made of numbers. */

/* A year below 0 is one BC. */
static enum status civil_date(const struct datum *args, struct civil *out, struct err *err)
{
    int64_t year = args[0].i < 0 ? args[0].i + 1 : args[0].i;

    if (args[0].i == 0 || args[1].i < 1 || args[1].i > 12 || args[2].i < 1 ||
        args[2].i > civil_month_days(year, (int)args[1].i))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "date field value out of range: %d-%02d-%02d", (int)args[0].i,
                       (int)args[1].i, (int)args[2].i);
    out->year = year;
    out->month = (int)args[1].i;
    out->day = (int)args[2].i;
    if (!date_ok(civil_days(out)))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "date out of range: %d-%02d-%02d", (int)args[0].i, (int)args[1].i,
                       (int)args[2].i);
    return ST_OK;
}

static enum status civil_time(const struct datum *args, struct civil *out, struct err *err)
{
    double us = args[2].d * 1e6;

    out->hour = (int)args[0].i;
    out->minute = (int)args[1].i;
    if (!(us >= 0 && us <= 60e6))
        out->second = -1;
    else
        out->second = (int)(rint(us) / 1e6);
    out->us = out->second < 0 ? 0 : (int)((int64_t)rint(us) - out->second * US_PER_SECOND);
    if (!time_of_day_ok(out->hour, out->minute, out->second, out->us))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "time field value out of range: %d:%02d:%02g", (int)args[0].i,
                       (int)args[1].i, args[2].d);
    return ST_OK;
}

static enum status make_date(FUNC_ARGS)
{
    struct civil c = {0};
    enum status st = civil_date(args, &c, err);

    FUNC_UNUSED;
    return st == ST_OK ? func_put_int(TYPE_DATE, civil_days(&c), out) : st;
}

static enum status make_time(FUNC_ARGS)
{
    struct civil c = {0};
    enum status st = civil_time(args, &c, err);

    FUNC_UNUSED;
    return st == ST_OK ? func_put_int(TYPE_TIME, civil_time_us(&c), out) : st;
}

static enum status make_timestamp(FUNC_ARGS)
{
    struct civil c = {0};
    int64_t ts;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(civil_date(args, &c, err));
    TRY(civil_time(args + 3, &c, err));
    TRY(civil_to_timestamp(&c, 0, &ts, err));
    st = func_put_int(TYPE_TIMESTAMP, ts, out);
out:
    return st;
}

/* Unlike AT TIME ZONE, make_timestamptz() counts an offset east of UTC, as a literal does. */
static enum status zone_or_offset(struct bytes name, struct arena *mem, struct zone *out,
                                  struct err *err)
{
    const char *s = arena_strndup(mem, (const char *)name.ptr, name.len);
    struct time_tz midnight;

    if (!text_rules_are_corrected())
        return func_zone(name, mem, out, err);
    if (s[0] >= '0' && s[0] <= '9')
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "numeric time zone \"%s\" must begin with \"-\" or \"+\"", s);
    if ((s[0] != '+' && s[0] != '-') || s[1 + strspn(s + 1, "0123456789:")] != '\0')
        return func_zone(name, mem, out, err);
    if (time_from_text(bytes_str(arena_printf(mem, "00:00%s", s)), true, &(struct time_source){0},
                       &midnight, NULL) != ST_OK)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "numeric time zone \"%s\" out of range", s);
    *out = (struct zone){.first_s = midnight.zone_s};
    return ST_OK;
}

/* The last argument may be a zone. */
static enum status make_timestamptz(FUNC_ARGS)
{
    struct zone zone;
    struct datum local = {.type = TYPE_TIMESTAMP};
    enum status st = ST_OK;

    TRY(make_timestamp(env, args, 6, mem, &local, err));
    if (n == 7) {
        TRY(zone_or_offset(args[6].s, mem, &zone, err));
        local.i -= zone_offset_of_local(&zone, local.i) * US_PER_SECOND;
        zone_fini(&zone);
        st = put_ts(local.i, out);
    } else {
        out->type = TYPE_TIMESTAMPTZ;
        out->null = false;
        st = cast_to_timestamptz(env, &local, mem, out, err);
    }
out:
    return st;
}

/* Years, months, weeks, days, hours, minutes, seconds; those that are not given are 0. */
static enum status make_interval(FUNC_ARGS)
{
    int64_t v[6] = {0};
    double seconds = n == 7 ? rint(args[6].d * 1e6) : 0;
    int64_t months, days;
    struct interval r = {0};

    FUNC_UNUSED;
    for (size_t i = 0; i < n && i < 6; i++)
        v[i] = args[i].i;
    months = v[0] * 12 + v[1];
    days = v[2] * 7 + v[3];
    if (!(seconds > -0x1p62 && seconds < 0x1p62) || months != (int32_t)months ||
        days != (int32_t)days)
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
    r.months = (int32_t)months;
    r.days = (int32_t)days;
    r.us = v[4] * US_PER_HOUR + v[5] * US_PER_MINUTE + (int64_t)seconds;
    *out = (struct datum){.type = TYPE_INTERVAL, .span = r};
    return ST_OK;
}

/* One into another. */

static enum status put_interval(enum status st, struct interval v, struct datum *out)
{
    if (st == ST_OK)
        *out = (struct datum){.type = TYPE_INTERVAL, .span = v};
    return st;
}

static enum status justify_hours(FUNC_ARGS)
{
    struct interval v = args[0].span;
    enum status st = interval_justify_hours(&v, err);

    FUNC_UNUSED;
    return put_interval(st, v, out);
}

static enum status justify_days(FUNC_ARGS)
{
    struct interval v = args[0].span;
    enum status st = interval_justify_days(&v, err);

    FUNC_UNUSED;
    return put_interval(st, v, out);
}

static enum status justify_interval(FUNC_ARGS)
{
    struct interval v = args[0].span;
    enum status st = interval_justify(&v, err);

    FUNC_UNUSED;
    return put_interval(st, v, out);
}

/* Of one timestamp: from it to the beginning of today. */
static enum status age(FUNC_ARGS)
{
    bool zoned = args[0].type == TYPE_TIMESTAMPTZ;
    struct datum today = {.type = TYPE_DATE}, midnight = {.type = args[0].type};
    struct interval v;
    enum status st = ST_OK;

    if (n == 1) {
        TRY(current_date(env, args, 0, mem, &today, err));
        TRY(zoned ? cast_to_timestamptz(env, &today, mem, &midnight, err)
                  : cast_to_timestamp(env, &today, mem, &midnight, err));
        TRY(timestamp_age(midnight.i, args[0].i, zoned ? env->zone : NULL, &v, err));
    } else {
        TRY(timestamp_age(args[0].i, args[1].i, zoned ? env->zone : NULL, &v, err));
    }
    st = put_interval(ST_OK, v, out);
out:
    return st;
}

static enum status is_finite(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_bool(args[0].type == TYPE_INTERVAL || !timestamp_infinite(args[0].i));
    return ST_OK;
}

/* AT TIME ZONE. */

enum status func_zone(struct bytes name, struct arena *mem, struct zone *out, struct err *err)
{
    char *s = arena_strndup(mem, (const char *)name.ptr, name.len);
    int32_t offset;

    for (char *p = s; *p != '\0'; p++)
        *p = (char)(*p >= 'A' && *p <= 'Z' ? *p + 32 : *p);
    if (time_abbreviation(s, &offset)) {
        if (!zone_of_abbreviation(s, out))
            *out = (struct zone){.first_s = offset};
        return ST_OK;
    }
    if (zone_find(s, out))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "time zone \"%.*s\" not recognized", (int)name.len, (const char *)name.ptr);
}

/* As clocks there show it; or, from what they show, when it is. */
static enum status move_zone(const struct func_env *env, const struct zone *zone,
                             const struct datum *d, struct datum *out, struct err *err)
{
    enum sql_type type = d->type == TYPE_TIMESTAMP ? TYPE_TIMESTAMPTZ : TYPE_TIMESTAMP;
    int64_t us;

    if (d->type == TYPE_TIMETZ) {
        int32_t zone_s = zone_offset(zone, env->txn_us);

        if (abs(zone_s) >= 100 * 3600) /* PostgreSQL prints these as if they were hhmm */
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT_VALUE,
                           "time zone displacement out of range");
        us = d->tz.us + ((int64_t)zone_s - d->tz.zone_s) * US_PER_SECOND;
        us = (us % US_PER_DAY + US_PER_DAY) % US_PER_DAY;
        *out = (struct datum){.type = TYPE_TIMETZ, .tz = {us, zone_s}};
        return ST_OK;
    }
    us = d->i;
    if (!timestamp_infinite(us)) {
        us += US_PER_SECOND *
              (d->type == TYPE_TIMESTAMP ? -zone_offset_of_local(zone, us) : zone_offset(zone, us));
        if (us < TIMESTAMP_MIN || us > TIMESTAMP_MAX)
            return timestamp_out_of_range(err);
    }
    return func_put_int(type, us, out);
}

static enum status timezone_name(FUNC_ARGS)
{
    struct zone zone;
    enum status st = func_zone(args[0].s, mem, &zone, err);

    FUNC_UNUSED;
    if (st != ST_OK)
        return st;
    st = move_zone(env, &zone, &args[1], out, err);
    zone_fini(&zone);
    return st;
}

static enum status timezone_interval(FUNC_ARGS)
{
    const struct interval *v = &args[0].span;
    char text[INTERVAL_TEXT_MAX];

    FUNC_UNUSED;
    if ((v->months != 0 || v->days != 0) &&
        (args[1].type == TYPE_TIMETZ || !timestamp_infinite(args[1].i)))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "interval time zone \"%.*s\" must not include months or days",
                       (int)interval_text(v, text), text);
    return move_zone(env, &(struct zone){.first_s = (int32_t)(v->us / US_PER_SECOND)}, &args[1],
                     out, err);
}

/* timestamptz(date, time): the two added, a time without zone in that of the session. */
static enum status zoned_of_parts(FUNC_ARGS)
{
    const struct func *plus;
    struct datum sum;
    enum status st = ST_OK;

    TRY(oper_resolve(NULL, "+", TYPE_DATE, args[1].type, 0, &plus, err));
    TRY(func_call(plus, env, args, n, mem, &sum, err));
    TRY(cast_run(cast_find(sum.type, TYPE_TIMESTAMPTZ, CAST_IMPLICIT), env, &sum, mem, out, err));
out:
    return st;
}

#define NOW(fname, r, vol, fn)                                                        \
    {                                                                                 \
        .name = fname, .n_args = 0, .result = TYPE_##r, .volatility = vol, .call = fn \
    }
#define NOW_DIGITS(fname, r, fn)                                             \
    NOW(fname, r, FUNC_STABLE, fn),                                          \
    {                                                                        \
        .name = fname, .n_args = 1, .args = {TYPE_INT4}, .result = TYPE_##r, \
        .volatility = FUNC_STABLE, .call = fn                                \
    }
#define ONE(fname, t, r, fn)                                                           \
    {                                                                                  \
        .name = fname, .n_args = 1, .args = {TYPE_##t}, .result = TYPE_##r, .call = fn \
    }
#define ZONE(how, fn, t, r)                                                                  \
    {                                                                                        \
        .name = "timezone", .n_args = 2, .args = {TYPE_##how, TYPE_##t}, .result = TYPE_##r, \
        .volatility = TYPE_##t == TYPE_TIMETZ ? FUNC_STABLE : FUNC_IMMUTABLE, .call = fn     \
    }
#define INTS_5 TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4
#define MAKE_INTERVAL(n)                                                                \
    {                                                                                   \
        .name = "make_interval", .n_args = n, .args = {INTS_5, TYPE_INT4, TYPE_FLOAT8}, \
        .result = TYPE_INTERVAL, .call = make_interval                                  \
    }

static const struct func table[] = {
    NOW("now", TIMESTAMPTZ, FUNC_STABLE, txn_time),
    NOW("transaction_timestamp", TIMESTAMPTZ, FUNC_STABLE, txn_time),
    NOW("statement_timestamp", TIMESTAMPTZ, FUNC_STABLE, stmt_time),
    NOW("clock_timestamp", TIMESTAMPTZ, FUNC_VOLATILE, clock_time),
    NOW("current_date", DATE, FUNC_STABLE, current_date),
    NOW_DIGITS("current_timestamp", TIMESTAMPTZ, current_timestamp),
    NOW_DIGITS("current_time", TIMETZ, current_time),
    NOW_DIGITS("localtimestamp", TIMESTAMP, local_timestamp),
    NOW_DIGITS("localtime", TIME, local_time),
    {.name = "timestamptz",
     .n_args = 2,
     .args = {TYPE_DATE, TYPE_TIME},
     .result = TYPE_TIMESTAMPTZ,
     .volatility = FUNC_STABLE,
     .call = zoned_of_parts},
    {.name = "timestamptz",
     .n_args = 2,
     .args = {TYPE_DATE, TYPE_TIMETZ},
     .result = TYPE_TIMESTAMPTZ,
     .call = zoned_of_parts},
    ONE("to_timestamp", FLOAT8, TIMESTAMPTZ, to_timestamp),
    {.name = "make_date",
     .n_args = 3,
     .args = {TYPE_INT4, TYPE_INT4, TYPE_INT4},
     .result = TYPE_DATE,
     .call = make_date},
    {.name = "make_time",
     .n_args = 3,
     .args = {TYPE_INT4, TYPE_INT4, TYPE_FLOAT8},
     .result = TYPE_TIME,
     .call = make_time},
    {.name = "make_timestamp",
     .n_args = 6,
     .args = {INTS_5, TYPE_FLOAT8},
     .result = TYPE_TIMESTAMP,
     .call = make_timestamp},
    {.name = "make_timestamptz",
     .n_args = 6,
     .args = {INTS_5, TYPE_FLOAT8},
     .result = TYPE_TIMESTAMPTZ,
     .volatility = FUNC_STABLE,
     .call = make_timestamptz},
    {.name = "make_timestamptz",
     .n_args = 7,
     .args = {INTS_5, TYPE_FLOAT8, TYPE_TEXT},
     .result = TYPE_TIMESTAMPTZ,
     .volatility = FUNC_STABLE,
     .call = make_timestamptz},
    MAKE_INTERVAL(0),
    MAKE_INTERVAL(1),
    MAKE_INTERVAL(2),
    MAKE_INTERVAL(3),
    MAKE_INTERVAL(4),
    MAKE_INTERVAL(5),
    MAKE_INTERVAL(6),
    MAKE_INTERVAL(7),
    ONE("justify_hours", INTERVAL, INTERVAL, justify_hours),
    ONE("justify_days", INTERVAL, INTERVAL, justify_days),
    ONE("justify_interval", INTERVAL, INTERVAL, justify_interval),
    ONE("isfinite", DATE, BOOL, is_finite),
    ONE("isfinite", TIMESTAMP, BOOL, is_finite),
    ONE("isfinite", TIMESTAMPTZ, BOOL, is_finite),
    ONE("isfinite", INTERVAL, BOOL, is_finite),
    {.name = "age",
     .n_args = 1,
     .args = {TYPE_TIMESTAMP},
     .result = TYPE_INTERVAL,
     .volatility = FUNC_STABLE,
     .call = age},
    {.name = "age",
     .n_args = 1,
     .args = {TYPE_TIMESTAMPTZ},
     .result = TYPE_INTERVAL,
     .volatility = FUNC_STABLE,
     .call = age},
    {.name = "age",
     .n_args = 2,
     .args = {TYPE_TIMESTAMP, TYPE_TIMESTAMP},
     .result = TYPE_INTERVAL,
     .call = age},
    {.name = "age",
     .n_args = 2,
     .args = {TYPE_TIMESTAMPTZ, TYPE_TIMESTAMPTZ},
     .result = TYPE_INTERVAL,
     .volatility = FUNC_STABLE,
     .call = age},
    ZONE(TEXT, timezone_name, TIMESTAMPTZ, TIMESTAMP),
    ZONE(TEXT, timezone_name, TIMESTAMP, TIMESTAMPTZ),
    ZONE(TEXT, timezone_name, TIMETZ, TIMETZ),
    ZONE(INTERVAL, timezone_interval, TIMESTAMPTZ, TIMESTAMP),
    ZONE(INTERVAL, timezone_interval, TIMESTAMP, TIMESTAMPTZ),
    ZONE(INTERVAL, timezone_interval, TIMETZ, TIMETZ),
};

const struct func_table func_time_table = {table, sizeof table / sizeof table[0]};
