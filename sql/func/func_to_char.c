/* to_char() of times and intervals. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/time_format.h"
#include "sql/types/cast.h"
#include "sql/types/interval.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

struct shown {
    struct civil c;
    int64_t hours; /* an interval may have many */
    bool interval, zoned;
    int32_t zone_s;
    const char *zone_called;
};

static void put_number(struct buf *out, const struct format_item *f, int64_t v, int width)
{
    char text[32];
    int n = snprintf(text, sizeof text, "%0*lld",
                     f->fill ? 0
                     : v < 0 ? width + 1
                             : width,
                     (long long)v);
    int64_t last = llabs(v) % 10;
    const char *th = llabs(v) / 10 % 10 == 1 ? "th"
                     : last == 1             ? "st"
                     : last == 2             ? "nd"
                     : last == 3             ? "rd"
                                             : "th";

    buf_put(out, text, (size_t)n);
    if (!f->ordinal)
        return;
    for (int i = 0; i < 2; i++)
        buf_put_u8(out, (uint8_t)(f->text.ptr[f->text.len + 1] == 'H' ? toupper(th[i]) : th[i]));
}

/* The first `len` letters; padded to `width`. */
static void put_word(struct buf *out, const struct format_item *f, const char *word, size_t len,
                     size_t width)
{
    for (size_t i = 0; i < len; i++) {
        int c = (unsigned char)word[i];

        if (f->shown != CASE_FIRST)
            c = f->shown == CASE_UPPER ? toupper(c) : tolower(c);
        buf_put_u8(out, (uint8_t)c);
    }
    for (size_t i = len; i < width && !f->fill; i++)
        buf_put_u8(out, ' ');
}

/* Of an interval: 12 months are a year, whose rest is no month. */
static int roman_month(const struct shown *s)
{
    int month = s->c.month;

    if (month == 0)
        return s->c.year == 0 ? 0 : s->c.year > 0 ? 12 : 1;
    return month < 0 ? 13 + month : month;
}

static void put_word_of(struct buf *out, const struct format_item *f, const struct shown *s)
{
    bool pm = s->hours % 24 >= 12, dots = f->code == CODE_PM_DOTS || f->code == CODE_ERA_DOTS;
    const char *word;

    switch ((int)f->code) {
    case CODE_PM:
    case CODE_PM_DOTS:
        word = dots ? (pm ? "p.m." : "a.m.") : (pm ? "pm" : "am");
        break;
    case CODE_ERA:
    case CODE_ERA_DOTS:
        word = s->c.year <= 0 ? (dots ? "b.c." : "bc") : (dots ? "a.d." : "ad");
        break;
    case CODE_MONTH:
        word = format_months[s->c.month - 1];
        put_word(out, f, word, strlen(word), 9);
        return;
    case CODE_MON:
        put_word(out, f, format_months[s->c.month - 1], 3, 0);
        return;
    case CODE_DAY:
        word = format_weekdays[civil_weekday(&s->c)];
        put_word(out, f, word, strlen(word), 9);
        return;
    case CODE_DY:
        put_word(out, f, format_weekdays[civil_weekday(&s->c)], 3, 0);
        return;
    default: /* RM */
        if (roman_month(s) != 0) {
            word = format_roman[roman_month(s) - 1];
            put_word(out, f, word, strlen(word), 4);
        }
        return;
    }
    put_word(out, f, word, strlen(word), 0);
}

static void put_zone(struct buf *out, const struct format_item *f, const struct shown *s)
{
    int minutes = abs(s->zone_s) / 60;
    char sign = s->zone_s < 0 ? '-' : '+', text[16];
    int n = 0;

    if (f->code == CODE_TZM)
        n = snprintf(text, sizeof text, "%02d", minutes % 60);
    else if (f->code == CODE_TZH)
        n = snprintf(text, sizeof text, "%c%02d", sign, minutes / 60);
    else if (f->code == CODE_OF && minutes % 60 != 0)
        n = snprintf(text, sizeof text, "%c%0*d:%02d", sign, f->fill ? 0 : 2, minutes / 60,
                     minutes % 60);
    else if (f->code == CODE_OF)
        n = snprintf(text, sizeof text, "%c%0*d", sign, f->fill ? 0 : 2, minutes / 60);
    buf_put(out, text, (size_t)n);
}

static void put_year(struct buf *out, const struct format_item *f, const struct shown *s)
{
    static const int cut[] = {1, 10, 100, 1000};
    int64_t year = s->c.year;
    char text[32];

    if (f->code == CODE_IYEAR)
        (void)civil_iso_week(&s->c, &year); /* the year is what is wanted */
    if (!s->interval && year <= 0)
        year = 1 - year; /* BC is written otherwise */
    if (f->code == CODE_Y_YYY) {
        buf_put(out, text,
                (size_t)snprintf(text, sizeof text, "%lld,%03lld", (long long)(year / 1000),
                                 (long long)(year % 1000)));
        return;
    }
    year = f->digits < 4 ? year % cut[f->digits] : year;
    put_number(out, f, year, f->digits - (f->code == CODE_IYEAR && year < 0));
}

static int64_t date_number(enum format_code code, const struct civil *c)
{
    enum { EPOCH_JULIAN = 2440588 };
    int64_t year;
    int weekday = civil_weekday(c);

    switch ((int)code) {
    case CODE_DDD:
        return civil_day_of_year(c);
    case CODE_IDDD:
        return (civil_iso_week(c, &year) - 1) * 7 + (weekday + 6) % 7 + 1;
    case CODE_DD:
        return c->day;
    case CODE_D:
        return weekday + 1;
    case CODE_ID:
        return (weekday + 6) % 7 + 1;
    case CODE_IW:
        return civil_iso_week(c, &year);
    case CODE_WW:
        return (civil_day_of_year(c) - 1) / 7 + 1;
    case CODE_W:
        return (c->day - 1) / 7 + 1;
    case CODE_MM:
        return c->month;
    case CODE_Q:
        return (c->month - 1) / 3 + 1;
    case CODE_CC:
        return c->year > 0 ? (c->year + 99) / 100 : -((99 - (c->year - 1)) / 100);
    default: /* J */
        return civil_days(c) + EPOCH_JULIAN;
    }
}

/* A month has 30 days there. */
static int64_t interval_number(enum format_code code, const struct civil *c)
{
    int64_t days = (c->year * 12 + c->month) * DAYS_PER_MONTH + c->day;

    return code == CODE_DDD  ? days
           : code == CODE_WW ? (days - 1) / 7 + 1
           : code == CODE_CC ? c->year / 100
                             : date_number(code, c);
}

static void put_item(struct buf *out, const struct format_item *f, const struct shown *s)
{
    static const int cut[] = {1000000, 100000, 10000, 1000, 100, 10, 1};
    const struct civil *c = &s->c;

    switch ((int)f->code) {
    case CODE_FX:
        return;
    case CODE_HH24:
        put_number(out, f, s->hours, 2);
        return;
    case CODE_HH12:
        put_number(out, f, s->hours % 12 == 0 ? 12 : s->hours % 12, 2);
        return;
    case CODE_MI:
        put_number(out, f, c->minute, 2);
        return;
    case CODE_SS:
        put_number(out, f, c->second, 2);
        return;
    case CODE_SSSS:
        put_number(out, f, s->hours * 3600 + c->minute * 60 + c->second, 0);
        return;
    case CODE_MS:
    case CODE_US:
    case CODE_FF: { /* never without its zeros */
        struct format_item all = *f;

        all.fill = false;
        put_number(out, &all, c->us / cut[f->digits], f->digits);
        return;
    }
    case CODE_TZH:
    case CODE_TZM:
    case CODE_OF:
        put_zone(out, f, s);
        return;
    case CODE_YEAR:
    case CODE_IYEAR:
    case CODE_Y_YYY:
        put_year(out, f, s);
        return;
    default:
        break;
    }
    if (!format_is_number(f->code))
        put_word_of(out, f, s);
    else if (f->code != CODE_Q || c->month != 0)
        put_number(out, f, s->interval ? interval_number(f->code, c) : date_number(f->code, c),
                   f->code == CODE_J || f->code == CODE_ID || f->code == CODE_D ? 0 : f->digits);
}

static enum status check(const struct format_item *f, const struct shown *s, struct err *err)
{
    bool zone = f->code == CODE_TZH || f->code == CODE_TZM || f->code == CODE_OF;

    if (s->interval && (zone || f->code == CODE_TZ || f->code == CODE_D || f->code == CODE_ID ||
                        (!format_is_number(f->code) && f->code != CODE_RM && f->code != CODE_PM &&
                         f->code != CODE_PM_DOTS && f->code != CODE_FX)))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                       "invalid format specification for an interval value");
    return ST_OK;
}

static void put_abbreviation(struct buf *out, const struct format_item *f, const char *name)
{
    for (; *name != '\0'; name++)
        buf_put_u8(out, (uint8_t)(f->shown == CASE_LOWER ? tolower((unsigned char)*name) : *name));
}

static enum status put_all(const struct func_env *env, const struct shown *s, struct bytes text,
                           struct arena *mem, struct datum *out, struct err *err)
{
    struct format f;
    struct buf made = {0};
    enum status st = ST_OK;

    TRY(format_read(text, mem, &f, err));
    TRY(format_check_language(&f, env, err));
    for (size_t i = 0; i < f.n; i++) {
        const struct format_item *item = &f.items[i];

        if (item->kind != FORMAT_CODE) {
            buf_put(&made, item->text.ptr, item->text.len);
            continue;
        }
        TRY(check(item, s, err));
        if (item->code != CODE_TZ)
            put_item(&made, item, s);
        else if (s->zoned)
            put_abbreviation(&made, item, s->zone_called);
    }
    TRY(limit_value(env, mem, made.len, err));
    st = func_put_text(arena_copy(mem, buf_bytes(&made)), out);
out:
    buf_fini(&made);
    return st;
}

static enum status point_to_char(FUNC_ARGS)
{
    struct shown s = {.zoned = args[0].type == TYPE_TIMESTAMPTZ};

    FUNC_UNUSED;
    if (timestamp_infinite(args[0].i) || args[1].s.len == 0) {
        *out = datum_null(TYPE_TEXT);
        return ST_OK;
    }
    s.zone_s = s.zoned ? zone_offset(env->zone, args[0].i) : 0;
    s.zone_called = s.zoned ? zone_abbreviation(env->zone, args[0].i) : "";
    s.c = civil_of(args[0].i, s.zone_s);
    s.hours = s.c.hour;
    return put_all(env, &s, args[1].s, mem, out, err);
}

static enum status interval_to_char(FUNC_ARGS)
{
    const struct interval *v = &args[0].span;
    struct shown s = {.interval = true, .hours = v->us / US_PER_HOUR};

    FUNC_UNUSED;
    s.c = (struct civil){.year = v->months / 12,
                         .month = v->months % 12,
                         .day = v->days,
                         .minute = (int)(v->us / US_PER_MINUTE % 60),
                         .second = (int)(v->us / US_PER_SECOND % 60),
                         .us = (int)(v->us % US_PER_SECOND)};
    return put_all(env, &s, args[1].s, mem, out, err);
}

static enum status time_of_day(FUNC_ARGS)
{
    const struct datum now[] = {
        {.type = TYPE_TIMESTAMPTZ, .i = func_clock_us(env)},
        {.type = TYPE_TEXT, .s = bytes_str("Dy Mon DD HH24:MI:SS.US YYYY TZ")}};

    FUNC_UNUSED;
    return point_to_char(env, now, 2, mem, out, err);
}

#define TO_CHAR(t, vol, fn)                                                                 \
    {                                                                                       \
        .name = "to_char", .n_args = 2, .args = {TYPE_##t, TYPE_TEXT}, .result = TYPE_TEXT, \
        .volatility = vol, .call = fn                                                       \
    }

static const struct func table[] = {
    TO_CHAR(TIMESTAMPTZ, FUNC_STABLE, point_to_char),
    TO_CHAR(TIMESTAMP, FUNC_IMMUTABLE, point_to_char),
    TO_CHAR(INTERVAL, FUNC_IMMUTABLE, interval_to_char),
    {.name = "timeofday", .result = TYPE_TEXT, .volatility = FUNC_VOLATILE, .call = time_of_day},
};

const struct func_table func_to_char_table = {table, sizeof table / sizeof table[0]};
