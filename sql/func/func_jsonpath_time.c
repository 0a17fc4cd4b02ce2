/* Dates and times inside a json path. */
#include <string.h>

#include "sql/func/func_json.h"
#include "sql/func/func_jsonpath.h"
#include "sql/func/time_format.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

enum { TIME_MARK = 1 }; /* the first byte of such an item, with which no json begins */
#define SECOND_US 1000000
#define DAY_US    (86400 * (int64_t)SECOND_US)

struct path_time {
    struct datum value;
    int32_t zone_s; /* in which a timestamptz was written */
};

bool path_time_is(struct bytes item)
{
    return item.len > 0 && item.ptr[0] == TIME_MARK;
}

static struct path_time time_of(struct bytes item)
{
    struct path_time t;

    memcpy(&t, item.ptr + 1, sizeof t);
    return t;
}

static enum status read_any(struct bytes text, struct arena *mem, struct path_time *out,
                            struct err *err)
{
    static const char *const dates[] = {"", "yyyy-mm-dd ", "yyyy-mm-dd\"T\""};
    static const char *const zones[] = {"", "TZH", "TZH:TZM"};

    if (format_read_exactly(text, bytes_str("yyyy-mm-dd"), mem, &out->value, &out->zone_s, NULL) ==
        ST_OK)
        return ST_OK;
    for (size_t i = 0; i < 2 * 3 * 3; i++) {
        const char *pattern = arena_printf(mem, "%sHH24:MI:SS%s%s", dates[i / 3 % 3],
                                           i < 9 ? "" : ".US", zones[i % 3]);

        if (format_read_exactly(text, bytes_str(pattern), mem, &out->value, &out->zone_s, NULL) ==
            ST_OK)
            return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_ARGUMENT_FOR_SQL_JSON_DATETIME_FUNCTION,
                   "datetime format is not recognized: \"%.*s\"", (int)text.len,
                   (const char *)text.ptr);
}

enum status path_time_read(struct bytes text, const struct bytes *pattern, struct arena *mem,
                           struct bytes *out, struct err *err)
{
    struct arena_mark mark = arena_mark(mem);
    struct path_time t = {0};
    uint8_t *item;
    enum status st = pattern == NULL
                         ? read_any(text, mem, &t, err)
                         : format_read_exactly(text, *pattern, mem, &t.value, &t.zone_s, err);

    arena_cut(mem, &mark);
    item = arena_alloc(mem, 1 + sizeof t);
    item[0] = TIME_MARK;
    memcpy(item + 1, &t, sizeof t);
    *out = bytes_of(item, 1 + sizeof t);
    return st;
}

struct bytes path_time_json(struct bytes item, struct arena *mem)
{
    struct zone zone = {0};
    struct buf text = {0};
    struct path_time t;

    if (!path_time_is(item))
        return item;
    t = time_of(item);
    zone.first_s = t.zone_s;
    json_put_datum(&(struct func_env){.zone = &zone}, &t.value, mem, &text);
    if (t.value.type == TYPE_TIMETZ && t.zone_s % 3600 == 0) { /* with its minutes, as timestamps */
        text.len--;
        buf_put(&text, ":00\"", 4);
    }
    item = arena_copy(mem, buf_bytes(&text));
    buf_fini(&text);
    return item;
}

const char *path_time_type(struct bytes item)
{
    return type_info(time_of(item).value.type)->name;
}

static bool is_time_of_day(enum sql_type t)
{
    return t == TYPE_TIME || t == TYPE_TIMETZ;
}

static bool has_zone(enum sql_type t)
{
    return t == TYPE_TIMETZ || t == TYPE_TIMESTAMPTZ;
}

/* Microseconds; dates reach further than timestamps do. zone: for a value that has none and needs one. */
static __int128 point_of(const struct datum *d, const struct zone *zone)
{
    __int128 us = d->type == TYPE_DATE ? (__int128)d->i * DAY_US : d->i;

    if (d->type == TYPE_TIMESTAMPTZ || us > TIMESTAMP_MAX)
        return us;
    return us - (__int128)zone_offset_of_local(zone, (int64_t)us) * SECOND_US;
}

enum status path_time_cmp(struct bytes a, struct bytes b, const struct func_env *zoned, int *out,
                          struct err *err)
{
    struct datum v[] = {time_of(a).value, time_of(b).value};
    bool mixed = has_zone(v[0].type) != has_zone(v[1].type);
    const struct zone *zone = mixed && zoned != NULL ? zoned->zone : NULL;
    __int128 x, y;

    if (is_time_of_day(v[0].type) != is_time_of_day(v[1].type))
        return ST_NOTFOUND;
    if (mixed && zoned == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot compare %s with %s without time zone usage", path_time_type(a),
                      path_time_type(b));
        return err_hint(err, "Use *_tz() function for time zone support.");
    }
    for (size_t i = 0; mixed && i < 2; i++) {
        if (v[i].type == TYPE_TIME)
            v[i] = (struct datum){.type = TYPE_TIMETZ,
                                  .tz = {v[i].i, zone_offset(zone, zoned->txn_us)}};
    }
    if (v[0].type == v[1].type) {
        *out = datum_cmp(&v[0], &v[1]);
        return ST_OK;
    }
    x = point_of(&v[0], zone);
    y = point_of(&v[1], zone);
    *out = (x > y) - (x < y);
    return ST_OK;
}
