/*
 * to_date() and to_timestamp(): text read by a pattern. Blanks and separators match loosely, as PostgreSQL has it, unless
 * the pattern begins with FX.
 */
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "sql/func/func_int.h"
#include "sql/func/time_format.h"
#include "sql/types/cast.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

enum part {
    PART_CC,
    PART_YEAR,
    PART_MONTH,
    PART_DAY,
    PART_DAY_OF_YEAR,
    PART_WEEKDAY, /* from Sunday, 1 */
    PART_WEEK,
    PART_WEEK_OF_MONTH,
    PART_JULIAN,
    PART_HOUR,
    PART_MINUTE,
    PART_SECOND,
    PART_SECOND_OF_DAY,
    PART_MS,
    PART_US,
    PART_PM,
    PART_BC,
    PART_ZONE_HOUR,
    PART_ZONE_MINUTE,
    PARTS
};

struct reading {
    const char *s; /* ends with 0 */
    struct err *err;
    int v[PARTS]; /* 0: not given */
    int year_digits;
    int second_digits; /* FF1 to FF6: the result is rounded to so many; 0: it is not */
    int zone_sign;     /* 0: none */
    bool clock_12, fixed;
    bool exact; /* as the standard has it: text and pattern agree in every character */
    enum { DATES_ANY, DATES_PLAIN, DATES_ISO } dates;
    int extra; /* characters passed over beyond those of the pattern */
};

static enum status bad(struct reading *r, const struct format_item *f, const char *why)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT, "%s \"%.*s\"", why,
                   (int)f->text.len, (const char *)f->text.ptr);
}

static bool is_separator(char c)
{
    return c > 0x20 && c < 0x7f && !isalnum((unsigned char)c);
}

static void skip_blanks(struct reading *r)
{
    for (; isspace((unsigned char)*r->s); r->s++)
        r->extra++;
}

/* Numbers end by themselves where no digit can follow them. */
static bool ends_by_itself(const struct format *f, size_t i)
{
    const struct format_item *next = &f->items[i + 1];

    if (f->items[i].fill || f->items[i].ordinal || i + 1 == f->n)
        return true;
    if (next->kind == FORMAT_CODE)
        return !format_is_number(next->code);
    return !isdigit(next->text.ptr[0]);
}

static enum status set_part(struct reading *r, const struct format_item *f, enum part p, int v)
{
    if (r->v[p] != 0 && r->v[p] != v)
        return bad(r, f, "conflicting values for field");
    r->v[p] = v;
    return ST_OK;
}

/* *out_len: characters that were read, blanks included. */
static enum status read_int(struct reading *r, const struct format *f, size_t i, int digits,
                            int *out, int *out_len)
{
    const struct format_item *item = &f->items[i];
    const char *start = r->s;
    char copy[16], *end;
    long v;

    while (isspace((unsigned char)*r->s))
        r->s++;
    errno = 0;
    if (ends_by_itself(f, i)) {
        v = strtol(start, &end, 10);
        r->s = end;
    } else {
        size_t len = strnlen(r->s, (size_t)digits);

        if (len < (size_t)digits)
            return bad(r, item, "source string too short for field");
        memcpy(copy, r->s, len);
        copy[len] = '\0';
        v = strtol(copy, &end, 10);
        if (end > copy && end < copy + len)
            return bad(r, item, "invalid value for");
        r->s += end - copy;
        if (end == copy)
            r->s = start;
    }
    if (r->s == start)
        return bad(r, item, "invalid value for");
    if (errno == ERANGE || v < INT_MIN || v > INT_MAX)
        return err_set(r->err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "value for \"%.*s\" in source string is out of range", (int)item->text.len,
                       (const char *)item->text.ptr);
    *out = (int)v;
    *out_len = (int)(r->s - start);
    return ST_OK;
}

/* Which of the words stands there; whole, or its first `len` letters. */
static enum status read_word(struct reading *r, const struct format_item *f,
                             const char *const *words, int n, size_t len, int *out)
{
    for (int i = 0; i < n; i++) {
        size_t most = len == 0 ? strlen(words[i]) : len;

        if (strncasecmp(r->s, words[i], most) == 0) {
            r->s += most;
            *out = i;
            return ST_OK;
        }
    }
    return bad(r, f, "invalid value for");
}

static enum status read_named(struct reading *r, const struct format_item *f)
{
    static const char *const pm[] = {"am", "pm", "a.m.", "p.m."};
    static const char *const era[] = {"ad", "bc", "a.d.", "b.c."};
    /* Longer ones first: "VIII" begins as "VII" does. */
    static const char *const roman[] = {"VIII", "VII", "XII", "III", "IX", "XI",
                                        "IV",   "VI",  "II",  "X",   "V",  "I"};
    static const int roman_month[] = {8, 7, 12, 3, 9, 11, 4, 6, 2, 10, 5, 1};
    bool dots = f->code == CODE_PM_DOTS || f->code == CODE_ERA_DOTS;
    int v = 0;
    enum status st = ST_OK;

    switch ((int)f->code) {
    case CODE_PM:
    case CODE_PM_DOTS:
        TRY(read_word(r, f, pm + 2 * dots, 2, 0, &v));
        r->clock_12 = true;
        return set_part(r, f, PART_PM, v);
    case CODE_ERA:
    case CODE_ERA_DOTS:
        TRY(read_word(r, f, era + 2 * dots, 2, 0, &v));
        return set_part(r, f, PART_BC, v);
    case CODE_MONTH:
    case CODE_MON:
        TRY(read_word(r, f, format_months, 12, f->code == CODE_MON ? 3 : 0, &v));
        return set_part(r, f, PART_MONTH, v + 1);
    case CODE_DAY:
    case CODE_DY:
        TRY(read_word(r, f, format_weekdays, 7, f->code == CODE_DY ? 3 : 0, &v));
        return set_part(r, f, PART_WEEKDAY, v + 1);
    default: /* RM */
        TRY(read_word(r, f, roman, 12, 0, &v));
        return set_part(r, f, PART_MONTH, roman_month[v]);
    }
out:
    return st;
}

/* A year of less than four digits is the nearest one to 2020. */
static int whole_year(int v)
{
    return v < 70 ? v + 2000 : v < 100 ? v + 1900 : v < 520 ? v + 2000 : v < 1000 ? v + 1000 : v;
}

static enum status read_year(struct reading *r, const struct format *f, size_t i)
{
    const struct format_item *item = &f->items[i];
    int v, low, len;
    enum status st = ST_OK;

    if (item->code == CODE_Y_YYY) {
        if (sscanf(r->s, "%d,%03d%n", &v, &low, &len) < 2)
            return bad(r, item, "invalid input string for");
        r->s += len;
        v = v * 1000 + low;
        r->year_digits = 4;
        return set_part(r, item, PART_YEAR, v);
    }
    TRY(read_int(r, f, i, item->digits, &v, &len));
    if (item->digits < 4 && len < 4)
        v = whole_year(v);
    r->year_digits = item->digits;
    st = set_part(r, item, PART_YEAR, v);
out:
    return st;
}

static enum status read_fraction(struct reading *r, const struct format *f, size_t i)
{
    const struct format_item *item = &f->items[i];
    int v, len;
    enum status st = ST_OK;

    TRY(read_int(r, f, i, item->digits, &v, &len));
    for (; len < (item->code == CODE_MS ? 3 : 6); len++) /* 25 is 0.25, and so is 250 */
        v *= 10;
    if (item->code == CODE_FF)
        r->second_digits = item->digits;
    st = set_part(r, item, item->code == CODE_MS ? PART_MS : PART_US, v);
out:
    return st;
}

static enum status read_zone(struct reading *r, const struct format *f, size_t i)
{
    const struct format_item *item = &f->items[i];
    int v, len;
    enum status st = ST_OK;

    if (item->code != CODE_TZH && item->code != CODE_TZM)
        return err_set(r->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "formatting field \"%.*s\" is only supported in to_char",
                       (int)item->text.len, (const char *)item->text.ptr);
    if (item->code == CODE_TZH) {
        /* A minus may have been taken for a separator. */
        bool minus =
            *r->s == '-' || (*r->s != '+' && *r->s != ' ' && r->extra > 0 && r->s[-1] == '-');

        r->zone_sign = minus ? -1 : 1;
        r->s += *r->s == '-' || *r->s == '+' || *r->s == ' ';
    } else if (r->zone_sign == 0) {
        r->zone_sign = 1;
    }
    TRY(read_int(r, f, i, 2, &v, &len));
    st = set_part(r, item, item->code == CODE_TZH ? PART_ZONE_HOUR : PART_ZONE_MINUTE, v);
out:
    return st;
}

static enum status read_number(struct reading *r, const struct format *f, size_t i)
{
    static const int8_t parts[] = {[CODE_CC] = PART_CC,
                                   [CODE_DDD] = PART_DAY_OF_YEAR,
                                   [CODE_IDDD] = PART_DAY_OF_YEAR,
                                   [CODE_DD] = PART_DAY,
                                   [CODE_D] = PART_WEEKDAY,
                                   [CODE_ID] = PART_WEEKDAY,
                                   [CODE_HH24] = PART_HOUR,
                                   [CODE_HH12] = PART_HOUR,
                                   [CODE_IW] = PART_WEEK,
                                   [CODE_WW] = PART_WEEK,
                                   [CODE_J] = PART_JULIAN,
                                   [CODE_MI] = PART_MINUTE,
                                   [CODE_MM] = PART_MONTH,
                                   [CODE_SSSS] = PART_SECOND_OF_DAY,
                                   [CODE_SS] = PART_SECOND,
                                   [CODE_W] = PART_WEEK_OF_MONTH};
    const struct format_item *item = &f->items[i];
    int v, len;
    enum status st = ST_OK;

    TRY(read_int(r, f, i, item->digits, &v, &len));
    if (item->code == CODE_Q) /* it does not say which month */
        return ST_OK;
    if (item->code == CODE_ID)
        v = v >= 7 ? 1 : v + 1;
    r->clock_12 |= item->code == CODE_HH12;
    st = set_part(r, item, (enum part)parts[item->code], v);
out:
    return st;
}

/* Weeks and years of ISO 8601 do not go with others. */
static enum status check_mode(struct reading *r, const struct format_item *f)
{
    bool iso =
        f->code == CODE_IDDD || f->code == CODE_ID || f->code == CODE_IW || f->code == CODE_IYEAR;
    bool plain = f->code == CODE_DDD || f->code == CODE_DD || f->code == CODE_D ||
                 f->code == CODE_MM || f->code == CODE_MONTH || f->code == CODE_MON ||
                 f->code == CODE_RM || f->code == CODE_WW || f->code == CODE_W ||
                 f->code == CODE_YEAR || f->code == CODE_Y_YYY;

    if (!iso && !plain)
        return ST_OK;
    if (r->dates != DATES_ANY && (r->dates == DATES_ISO) != iso)
        return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                       "invalid combination of date conventions");
    r->dates = iso ? DATES_ISO : DATES_PLAIN;
    return ST_OK;
}

static enum status read_code(struct reading *r, const struct format *f, size_t i)
{
    const struct format_item *item = &f->items[i];
    enum status st = ST_OK;

    TRY(check_mode(r, item));
    switch ((int)item->code) {
    case CODE_FX:
        r->fixed = true;
        return ST_OK;
    case CODE_YEAR:
    case CODE_IYEAR:
    case CODE_Y_YYY:
        TRY(read_year(r, f, i));
        break;
    case CODE_MS:
    case CODE_US:
    case CODE_FF:
        TRY(read_fraction(r, f, i));
        break;
    case CODE_TZH:
    case CODE_TZM:
    case CODE_TZ:
    case CODE_OF:
        TRY(read_zone(r, f, i));
        break;
    default:
        TRY(format_is_number(item->code) ? read_number(r, f, i) : read_named(r, item));
        break;
    }
    for (int k = 0; item->ordinal && k < 2 && *r->s != '\0'; k++)
        r->s++;
    if (!r->fixed) {
        r->extra = 0;
        skip_blanks(r);
    }
out:
    return st;
}

static void pass_char(struct reading *r)
{
    do
        r->s++;
    while ((*r->s & 0xc0) == 0x80);
}

static enum status read_exactly(struct reading *r, const struct format *f)
{
    enum status st = ST_OK;

    for (const struct format_item *item = f->items; item < f->items + f->n; item++) {
        if (*r->s == '\0')
            return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                           "input string is too short for datetime format");
        if (item->kind == FORMAT_CODE)
            TRY(read_code(r, f, (size_t)(item - f->items)));
        else if (strncmp(r->s, (const char *)item->text.ptr, item->text.len) == 0)
            r->s += item->text.len;
        else
            return bad(r, item, "unmatched format character");
    }
    if (r->s[strspn(r->s, " \t\n")] != '\0')
        return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                       "trailing characters remain in input string after datetime format");
out:
    return st;
}

static enum status read_all(struct reading *r, const struct format *f)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < f->n && *r->s != '\0'; i++) {
        const struct format_item *item = &f->items[i];
        bool code = item->kind == FORMAT_CODE;

        if (!r->fixed && !(code && item->code == CODE_FX) && (code || i == 0))
            skip_blanks(r);
        if (code) {
            TRY(read_code(r, f, i));
        } else if (r->fixed) {
            pass_char(r);
        } else if (item->kind == FORMAT_SEPARATOR) {
            r->extra--;
            if (isspace((unsigned char)*r->s) || is_separator(*r->s)) {
                r->s++;
                r->extra++;
            }
        } else if (r->extra > 0) {
            r->extra--;
        } else {
            pass_char(r);
        }
    }
out:
    return st;
}

/* What was read, as a date and a time. */

static enum status field_range(const struct reading *r, struct bytes text)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                   "date/time field value out of range: \"%.*s\"", (int)text.len,
                   (const char *)text.ptr);
}

static int64_t year_of(const struct reading *r)
{
    int cc = r->v[PART_BC] != 0 ? -r->v[PART_CC] : r->v[PART_CC];
    int64_t year = r->v[PART_YEAR];

    if (year == 0)
        return cc == 0 ? 0 : cc > 0 ? (cc - 1) * 100 + 1 : cc * 100 + 1;
    if (cc != 0 && r->year_digits <= 2) {
        year %= 100;
        if (year != 0)
            return cc < 0 ? (cc + 1) * 100 - year + 1 : (cc - 1) * 100 + year;
        return cc * 100 + (cc < 0);
    }
    if (r->v[PART_BC] != 0)
        year = -year;
    return year < 0 ? year + 1 : year;
}

/* Monday of the ISO week. */
static int64_t iso_week_day(int64_t year, int week)
{
    struct civil c = {.year = year, .month = 1, .day = 4};

    return civil_days(&c) - (civil_weekday(&c) + 6) % 7 + (week - 1) * 7;
}

static enum status make_date(const struct reading *r, struct bytes text, struct civil *out)
{
    enum { EPOCH_JULIAN = 2440588 };
    const int *v = r->v;
    int day_of_year = v[PART_DAY_OF_YEAR], day = v[PART_DAY];

    *out = (struct civil){.year = year_of(r), .month = 1, .day = 1};
    if (v[PART_JULIAN] != 0)
        civil_set_days(out, (int64_t)v[PART_JULIAN] - EPOCH_JULIAN);
    if (v[PART_WEEK] != 0 && r->dates == DATES_ISO)
        civil_set_days(out, iso_week_day(out->year, v[PART_WEEK]) +
                                (v[PART_WEEKDAY] == 0 ? 0 : (v[PART_WEEKDAY] + 5) % 7));
    else if (v[PART_WEEK] != 0)
        day_of_year = (v[PART_WEEK] - 1) * 7 + 1;
    if (v[PART_WEEK_OF_MONTH] != 0)
        day = (v[PART_WEEK_OF_MONTH] - 1) * 7 + 1;
    if (day != 0)
        out->day = day;
    if (v[PART_MONTH] != 0)
        out->month = v[PART_MONTH];
    if (day_of_year != 0 && (out->month <= 1 || out->day <= 1)) {
        if (out->year == 0 && v[PART_BC] == 0)
            return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                           "cannot calculate day of year without year information");
        if (r->dates == DATES_ISO)
            civil_set_days(out, iso_week_day(out->year, 1) + day_of_year - 1);
        else if (day_of_year < 1 || day_of_year > 337 + civil_month_days(out->year, 2))
            return field_range(r, text);
        else
            civil_set_days(out,
                           civil_days(&(struct civil){.year = out->year, .month = 1, .day = 1}) +
                               day_of_year - 1);
    }
    if (out->month < 1 || out->month > 12 || out->day < 1 ||
        out->day > civil_month_days(out->year, out->month))
        return field_range(r, text);
    return ST_OK;
}

static enum status check_clock(const struct reading *r)
{
    int hour = r->v[PART_HOUR] != 0 ? r->v[PART_HOUR] : r->v[PART_SECOND_OF_DAY] / 3600;

    if (!r->clock_12 || (hour >= 1 && hour <= 12))
        return ST_OK;
    return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                   "hour \"%d\" is invalid for the 12-hour clock", hour);
}

static enum status make_time(const struct reading *r, struct bytes text, struct civil *out)
{
    const int *v = r->v;
    int s = v[PART_SECOND_OF_DAY];
    int hour = v[PART_HOUR] != 0 ? v[PART_HOUR] : s / 3600;

    if (r->clock_12)
        hour = hour % 12 + (v[PART_PM] != 0 ? 12 : 0);
    out->hour = hour;
    out->minute = v[PART_MINUTE] != 0 ? v[PART_MINUTE] : s / 60 % 60;
    out->second = v[PART_SECOND] != 0 ? v[PART_SECOND] : s % 60;
    out->us = v[PART_MS] * 1000 + v[PART_US];
    if (hour < 0 || hour > 23 || out->minute < 0 || out->minute > 59 || out->second < 0 ||
        out->second > 59 || out->us < 0 || out->us >= 1000000)
        return field_range(r, text);
    return ST_OK;
}

static enum status read_text(const struct func_env *env, const struct datum *args,
                             struct arena *mem, struct reading *r, struct civil *out,
                             struct err *err)
{
    struct format f;
    enum status st = ST_OK;

    TRY(format_read(args[1].s, mem, &f, err));
    TRY(format_check_language(&f, env, err));
    r->s = arena_strndup(mem, (const char *)args[0].s.ptr, args[0].s.len);
    r->err = err;
    TRY(r->exact ? read_exactly(r, &f) : read_all(r, &f));
    TRY(check_clock(r));
    TRY(make_date(r, args[0].s, out));
    TRY(make_time(r, args[0].s, out));
    if (r->v[PART_ZONE_HOUR] > 15 || r->v[PART_ZONE_MINUTE] > 59)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT_VALUE,
                       "time zone displacement out of range: \"%.*s\"", (int)args[0].s.len,
                       (const char *)args[0].s.ptr);
out:
    return st;
}

static enum status to_date(FUNC_ARGS)
{
    struct reading r = {0};
    struct civil c;
    enum status st = read_text(env, args, mem, &r, &c, err);

    FUNC_UNUSED;
    if (st == ST_OK && !date_ok(civil_days(&c)))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "date out of range: \"%.*s\"", (int)args[0].s.len,
                       (const char *)args[0].s.ptr);
    return st == ST_OK ? func_put_int(TYPE_DATE, civil_days(&c), out) : st;
}

static enum status to_timestamp(FUNC_ARGS)
{
    struct reading r = {0};
    struct civil c;
    int64_t local;
    int32_t zone_s;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(read_text(env, args, mem, &r, &c, err));
    TRY(civil_to_timestamp(&c, 0, &local, err));
    zone_s = r.zone_sign * (r.v[PART_ZONE_HOUR] * 3600 + r.v[PART_ZONE_MINUTE] * 60);
    if (r.zone_sign == 0)
        zone_s = zone_offset_of_local(env->zone, local);
    TRY(civil_to_timestamp(&c, zone_s, &local, err));
    TRY(func_put_int(TYPE_TIMESTAMPTZ, local, out));
    if (r.second_digits > 0)
        TRY(typmod_apply(TYPE_TIMESTAMPTZ, r.second_digits, CAST_EXPLICIT, mem, out, err));
out:
    return st;
}

static enum sql_type type_of_pattern(const struct format *f)
{
    bool date = false, time = false, zone = false;

    for (const struct format_item *item = f->items; item < f->items + f->n; item++) {
        enum format_code c = item->code;
        bool of_zone = c == CODE_TZH || c == CODE_TZM || c == CODE_TZ || c == CODE_OF;
        bool of_time = c == CODE_PM_DOTS || c == CODE_PM || c == CODE_FF || c == CODE_HH24 ||
                       c == CODE_HH12 || c == CODE_MI || c == CODE_MS || c == CODE_SSSS ||
                       c == CODE_SS || c == CODE_US;

        if (item->kind != FORMAT_CODE || c == CODE_FX)
            continue;
        zone |= of_zone;
        time |= of_time;
        date |= !of_zone && !of_time;
    }
    if (!time)
        return date && !zone ? TYPE_DATE : TYPE_UNKNOWN;
    return date ? (zone ? TYPE_TIMESTAMPTZ : TYPE_TIMESTAMP) : zone ? TYPE_TIMETZ : TYPE_TIME;
}

enum status format_read_exactly(struct bytes text, struct bytes pattern, struct arena *mem,
                                struct datum *out, int32_t *out_zone_s, struct err *err)
{
    const struct datum args[] = {{.type = TYPE_TEXT, .s = text}, {.type = TYPE_TEXT, .s = pattern}};
    struct format f;
    struct reading r = {.exact = true, .fixed = true};
    struct civil c;
    enum status st = ST_OK;

    TRY(format_read(pattern, mem, &f, err));
    TRY(read_text(NULL, args, mem, &r, &c, err));
    *out_zone_s = r.zone_sign * (r.v[PART_ZONE_HOUR] * 3600 + r.v[PART_ZONE_MINUTE] * 60);
    *out = (struct datum){.type = type_of_pattern(&f)};
    if (out->type == TYPE_UNKNOWN)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                       "datetime format is neither a date nor a time");
    if (out->type == TYPE_DATE && !date_ok(civil_days(&c)))
        return field_range(&r, text);
    if (out->type == TYPE_DATE)
        out->i = civil_days(&c);
    else if (out->type == TYPE_TIME)
        out->i = civil_time_us(&c);
    else if (out->type == TYPE_TIMETZ)
        out->tz = (struct time_tz){civil_time_us(&c), *out_zone_s};
    else
        TRY(civil_to_timestamp(&c, *out_zone_s, &out->i, err));
out:
    return st;
}

static const struct func table[] = {
    {.name = "to_date",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_DATE,
     .call = to_date},
    {.name = "to_timestamp",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_TIMESTAMPTZ,
     .volatility = FUNC_STABLE,
     .call = to_timestamp},
};

const struct func_table func_from_char_table = {table, sizeof table / sizeof table[0]};
