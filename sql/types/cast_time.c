/* Casts among dates, times and intervals. Those that cross between local time and UTC go by the session's zone. */
#include "sql/types/cast.h"
#include "sql/types/cast_int.h"
#include "sql/types/interval.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

static const struct zone *zone_of(const struct func_env *env)
{
    return env == NULL ? NULL : env->zone;
}

static int64_t day_of(int64_t us)
{
    return us >= 0 ? us / US_PER_DAY : -((US_PER_DAY - 1 - us) / US_PER_DAY);
}

/* As clocks there show it. */
static int64_t local_of(int64_t ts, const struct zone *zone)
{
    return timestamp_infinite(ts) ? ts : ts + zone_offset(zone, ts) * US_PER_SECOND;
}

/* From a timestamp with or without zone. */
enum status cast_to_date(CAST_ARGS)
{
    int64_t local = in->type == TYPE_TIMESTAMPTZ ? local_of(in->i, zone_of(env)) : in->i;

    CAST_UNUSED;
    out->i = timestamp_infinite(local) ? local : day_of(local);
    return ST_OK;
}

enum status cast_to_time(CAST_ARGS)
{
    int64_t us = in->i;

    CAST_UNUSED;
    if (in->type == TYPE_TIMETZ) {
        out->i = in->tz.us;
        return ST_OK;
    }
    if (in->type == TYPE_INTERVAL)
        us = in->span.us;
    else if (timestamp_infinite(us))
        out->null = true;
    else if (in->type == TYPE_TIMESTAMPTZ)
        us = local_of(us, zone_of(env));
    out->i = us - day_of(us) * US_PER_DAY;
    return ST_OK;
}

/* From a time: that of today in the session's zone. */
enum status cast_to_timetz(CAST_ARGS)
{
    const struct zone *zone = zone_of(env);
    int64_t now = env == NULL ? 0 : env->txn_us, local;

    CAST_UNUSED;
    if (in->type == TYPE_TIMESTAMPTZ && timestamp_infinite(in->i)) {
        out->null = true;
    } else if (in->type == TYPE_TIMESTAMPTZ) {
        out->tz.zone_s = zone_offset(zone, in->i);
        local = local_of(in->i, zone);
        out->tz.us = local - day_of(local) * US_PER_DAY;
    } else {
        if (env != NULL && env->clock_read != NULL)
            *env->clock_read = true;
        local = day_of(local_of(now, zone)) * US_PER_DAY + in->i;
        out->tz = (struct time_tz){in->i, zone_offset_of_local(zone, local)};
    }
    return ST_OK;
}

enum status cast_to_timestamp(CAST_ARGS)
{
    CAST_UNUSED;
    out->i = in->i;
    if (timestamp_infinite(in->i))
        return ST_OK;
    if (in->type == TYPE_TIMESTAMPTZ)
        out->i = local_of(in->i, zone_of(env));
    else if (in->i > TIMESTAMP_MAX / US_PER_DAY)
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "date out of range for timestamp");
    else
        out->i = in->i * US_PER_DAY;
    return ST_OK;
}

enum status cast_to_timestamptz(CAST_ARGS)
{
    struct datum local = *in;
    enum status st = ST_OK;

    if (in->type == TYPE_DATE)
        TRY(cast_to_timestamp(env, in, mem, &local, err));
    out->i = local.i;
    if (timestamp_infinite(local.i))
        return ST_OK;
    out->i -= zone_offset_of_local(zone_of(env), local.i) * US_PER_SECOND;
    if (out->i < TIMESTAMP_MIN || out->i > TIMESTAMP_MAX)
        return timestamp_out_of_range(err);
out:
    return st;
}

enum status cast_time_to_interval(CAST_ARGS)
{
    CAST_UNUSED;
    out->span = (struct interval){.us = in->i};
    return ST_OK;
}

static enum status cast_or_clamp(CAST_ARGS)
{
    struct err why;
    enum status st = out->type == TYPE_TIMESTAMP ? cast_to_timestamp(env, in, mem, out, &why)
                                                 : cast_to_timestamptz(env, in, mem, out, &why);

    CAST_UNUSED;
    if (st != ST_OK)
        out->i = in->i < 0 ? TIMESTAMP_MIN - 1 : TIMESTAMP_MAX + 1;
    return ST_OK;
}

const struct cast *cast_for_comparison(enum sql_type from, enum sql_type to)
{
    static const struct cast clamping[] = {
        {.from = TYPE_DATE, .to = TYPE_TIMESTAMP, .immutable = true, .call = cast_or_clamp},
        {.from = TYPE_DATE, .to = TYPE_TIMESTAMPTZ, .call = cast_or_clamp},
        {.from = TYPE_TIMESTAMP, .to = TYPE_TIMESTAMPTZ, .call = cast_or_clamp}};

    for (size_t i = 0; i < sizeof clamping / sizeof clamping[0]; i++) {
        if (clamping[i].from == from && clamping[i].to == to)
            return &clamping[i];
    }
    return NULL;
}
