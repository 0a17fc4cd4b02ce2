/*
 * Dates and times from text. Fields come in nearly any order; what a number means depends on what there is already, as
 * in PostgreSQL by the order that DateStyle says.
 */
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "sql/types/time_words.h"
#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

enum {
    HAS_YEAR = 1,
    HAS_MONTH = 2,
    HAS_DAY = 4,
    HAS_DATE = HAS_YEAR | HAS_MONTH | HAS_DAY,
    HAS_HOUR = 8,
    HAS_MINUTE = 16,
    HAS_SECOND = 32,
    HAS_FRACTION = 64,
    HAS_TIME = HAS_HOUR | HAS_MINUTE | HAS_SECOND | HAS_FRACTION,
    HAS_ZONE = 128,
    HAS_DST = 256,
    HAS_DAY_OF_YEAR = 512,
    HAS_WEEKDAY = 1024,
    HAS_ERA = 2048,
    HAS_PM = 4096,
    HAS_SPECIAL = 8192
};

struct reading {
    const char *type; /* for messages, as all of `text` is */
    struct bytes text;
    struct err *err;
    const struct zone *session;
    int64_t now_us;
    bool *now_read; /* as in time_source */
    enum date_order order;
    bool time_only; /* a time of day: a date may stand there only to tell the zone's offset */
    struct time_fields f;
    struct civil c;
    unsigned have;        /* HAS_ */
    unsigned now;         /* what the field at hand gave */
    enum time_unit label; /* "y", "m" ...: what the next number is */
    bool two_digits;      /* the year: of this century or the last */
    bool bc, month_named, julian;
    int day_of_year;
    enum { HOURS_24, HOURS_AM, HOURS_PM } clock;
    int32_t zone_s; /* east of UTC */
    bool has_place;
    struct zone place;      /* its offset is known when the date is */
    enum word_kind special; /* WORD_EPOCH, WORD_INFINITY */
    int sign;               /* of infinity */
};

static enum status malformed(const struct reading *r)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                   "invalid input syntax for type %s: \"%.*s\"", r->type, (int)r->text.len,
                   (const char *)r->text.ptr);
}

static enum status out_of_range(const struct reading *r)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                   "date/time field value out of range: \"%.*s\"", (int)r->text.len,
                   (const char *)r->text.ptr);
}

static enum status zone_out_of_range(const struct reading *r)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT_VALUE,
                   "time zone displacement out of range: \"%.*s\"", (int)r->text.len,
                   (const char *)r->text.ptr);
}

/* Digits at *io_s, which moves behind them. False beyond an int. */
static bool take_int(char **io_s, int *out)
{
    long v;

    errno = 0;
    v = strtol(*io_s, io_s, 10);
    *out = (int)v;
    return errno == 0 && v >= INT_MIN && v <= INT_MAX;
}

/* ".25" in microseconds. */
static enum status take_fraction(const struct reading *r, const char *s, int *out_us)
{
    char *end;
    double v;

    if (s[1] == '\0') {
        *out_us = 0;
        return ST_OK;
    }
    v = strtod(s, &end);
    if (*end != '\0')
        return malformed(r);
    *out_us = (int)rint(v * 1e6);
    return ST_OK;
}

/* Zones. */

static enum status read_offset(struct reading *r, char *s)
{
    char sign = *s;
    size_t len = strlen(s);
    int h, m = 0, sec = 0;

    if (sign != '+' && sign != '-')
        return malformed(r);
    s++;
    if (!take_int(&s, &h))
        return zone_out_of_range(r);
    if (*s == ':') {
        s++;
        if (!take_int(&s, &m))
            return zone_out_of_range(r);
        if (*s == ':' && (s++, !take_int(&s, &sec)))
            return zone_out_of_range(r);
    } else if (*s == '\0' && len > 3) { /* hhmm */
        m = h % 100;
        h /= 100;
    }
    if (h < 0 || h > 15 || m < 0 || m > 59 || sec < 0 || sec > 59)
        return zone_out_of_range(r);
    r->zone_s = (sign == '-' ? -1 : 1) * ((h * 60 + m) * 60 + sec);
    r->now |= HAS_ZONE;
    return *s == '\0' ? ST_OK : malformed(r);
}

static enum status read_place(struct reading *r, const char *s)
{
    if (r->has_place)
        return malformed(r);
    if (!zone_find(s, &r->place))
        return strpbrk(s + 1, "/+-_0123456789") == NULL
                   ? malformed(r)
                   : err_set(r->err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "time zone \"%s\" not recognized", s);
    r->has_place = true;
    r->now |= HAS_ZONE;
    return ST_OK;
}

/* Numbers. */

static int two_digits_at(const char *s)
{
    return (s[0] - '0') * 10 + s[1] - '0';
}

/* yyyymmdd, yymmdd, hhmmss, hhmm; a fraction makes it a time. */
static enum status read_digits(struct reading *r, char *s, unsigned have)
{
    char *point = strchr(s, '.');
    size_t len;
    enum status st = ST_OK;

    if (point != NULL) {
        TRY(take_fraction(r, point, &r->c.us));
        *point = '\0';
    }
    len = strlen(s);
    if (point == NULL && (have & HAS_DATE) != HAS_DATE && len >= 6) {
        r->now = HAS_DATE;
        r->c.day = two_digits_at(s + len - 2);
        r->c.month = two_digits_at(s + len - 4);
        s[len - 4] = '\0';
        r->c.year = strtol(s, NULL, 10);
        if (r->c.year > INT32_MAX)
            return out_of_range(r);
        r->two_digits = len == 6;
        return ST_OK;
    }
    if ((have & HAS_TIME) == HAS_TIME || (len != 6 && len != 4))
        return malformed(r);
    r->now = HAS_TIME;
    r->c.hour = two_digits_at(s);
    r->c.minute = two_digits_at(s + 2);
    r->c.second = len == 6 ? two_digits_at(s + 4) : 0;
out:
    return st;
}

static void set_year(struct reading *r, int v, size_t len)
{
    r->now = HAS_YEAR;
    r->c.year = v;
    r->two_digits = len <= 2;
}

static void set_day(struct reading *r, int v)
{
    r->now = HAS_DAY;
    r->c.day = v;
}

static void set_month(struct reading *r, int v)
{
    r->now = HAS_MONTH;
    r->c.month = v;
}

/* One number of a date, by what the others have given so far. */
static enum status read_part(struct reading *r, char *s, unsigned have)
{
    size_t len = strlen(s);
    char *rest = s;
    int v;
    enum status st = ST_OK;

    if (!take_int(&rest, &v))
        return out_of_range(r);
    if (rest == s)
        return malformed(r);
    if (*rest == '.') {
        if (rest - s > 2) /* a time in one piece */
            return read_digits(r, s, have | HAS_DATE);
        TRY(take_fraction(r, rest, &r->c.us));
    } else if (*rest != '\0') {
        return malformed(r);
    }
    if (len == 3 && (have & HAS_DATE) == HAS_YEAR && v >= 1 && v <= 366) {
        r->now = HAS_DAY_OF_YEAR | HAS_MONTH | HAS_DAY;
        r->day_of_year = v;
        return ST_OK;
    }
    switch (have & HAS_DATE) {
    case 0:
        if (len >= 3 || r->order == DATE_ORDER_YMD)
            set_year(r, v, len);
        else if (r->order == DATE_ORDER_DMY)
            set_day(r, v);
        else
            set_month(r, v);
        return ST_OK;
    case HAS_MONTH:
        if (r->month_named && (len >= 3 || r->order == DATE_ORDER_YMD))
            set_year(r, v, len);
        else
            set_day(r, v);
        return ST_OK;
    case HAS_YEAR | HAS_MONTH:
        if (r->month_named && len >= 3 && r->two_digits) { /* that was the day */
            set_day(r, (int)r->c.year);
            r->c.year = v;
            r->two_digits = false;
        } else {
            set_day(r, v);
        }
        return ST_OK;
    case HAS_YEAR:
    case HAS_DAY:
        set_month(r, v);
        return ST_OK;
    case HAS_MONTH | HAS_DAY:
        set_year(r, v, len);
        return ST_OK;
    case HAS_DATE:
        return read_digits(r, s, have);
    default:
        return malformed(r);
    }
out:
    return st;
}

/* The next run of digits or letters of a date; what stands between says nothing. NULL at the end. */
static char *next_part(char **io_s, bool *out_bad)
{
    char *s = *io_s, *start;

    if (*s == '\0')
        return NULL;
    while (*s != '\0' && !isalnum((unsigned char)*s))
        s++;
    if (*s == '\0') {
        *out_bad = true; /* a separator at the end */
        return NULL;
    }
    start = s;
    if (isdigit((unsigned char)*s))
        while (isdigit((unsigned char)*s))
            s++;
    else
        while (isalpha((unsigned char)*s))
            s++;
    if (*s != '\0')
        *s++ = '\0';
    *io_s = s;
    return start;
}

/* 2024-02-29, 2/29/2024, 29-feb-2024: a month's name counts first. */
static enum status read_date(struct reading *r, char *s)
{
    char *parts[TIME_FIELDS_MAX];
    unsigned have = r->have, given = 0;
    int n = 0, value;
    bool bad = false;
    enum status st = ST_OK;

    while (n < TIME_FIELDS_MAX && (parts[n] = next_part(&s, &bad)) != NULL)
        n++;
    r->month_named = false;
    for (int pass = 0; pass < 2 && !bad; pass++) {
        for (int i = 0; i < n; i++) {
            bool word = isalpha((unsigned char)parts[i][0]);

            if (word != (pass == 0))
                continue;
            r->now = 0;
            if (!word) {
                TRY(read_part(r, parts[i], have));
            } else {
                enum word_kind kind = time_word(parts[i], &value);

                if (kind == WORD_IGNORED)
                    continue;
                if (kind != WORD_MONTH)
                    return malformed(r);
                set_month(r, value);
                r->month_named = true;
            }
            if ((have & r->now) != 0)
                return malformed(r);
            have |= r->now;
            given |= r->now;
        }
    }
    if (bad || (have & ~(unsigned)(HAS_DAY_OF_YEAR | HAS_ZONE)) != HAS_DATE)
        return malformed(r);
    r->now = given;
out:
    return st;
}

/* 12:30, 12:30:15.5 */
static enum status read_time(struct reading *r, char *s)
{
    struct civil *c = &r->c;
    enum status st = ST_OK;

    r->now = HAS_TIME;
    c->second = c->us = 0;
    if (!take_int(&s, &c->hour))
        return out_of_range(r);
    if (*s++ != ':')
        return malformed(r);
    if (!take_int(&s, &c->minute))
        return out_of_range(r);
    if (*s == '.') { /* minutes and seconds */
        c->second = c->minute;
        c->minute = c->hour;
        c->hour = 0;
    } else if (*s == ':') {
        s++;
        if (!take_int(&s, &c->second))
            return out_of_range(r);
    }
    if (*s == '.')
        TRY(take_fraction(r, s, &c->us));
    else if (*s != '\0')
        return malformed(r);
    st = c->minute > 59 || c->second > 60 ? out_of_range(r) : ST_OK;
out:
    return st;
}

/* hhmmss-zz */
static enum status read_time_and_offset(struct reading *r, char *s)
{
    char *minus = strchr(s, '-');
    unsigned zone;
    enum status st = ST_OK;

    if ((r->have & HAS_TIME) == HAS_TIME || minus == NULL)
        return malformed(r);
    TRY(read_offset(r, minus));
    zone = r->now;
    *minus = '\0';
    TRY(read_digits(r, s, r->time_only ? r->have | HAS_DATE : r->have));
    r->now |= zone;
out:
    return st;
}

static enum status read_julian(struct reading *r, char *s)
{
    enum { EPOCH_JULIAN = 2440588 };
    int day;
    char *end = NULL;
    double part;
    struct civil time;
    enum status st = ST_OK;

    if (!take_int(&s, &day) || day < 0)
        return out_of_range(r);
    civil_set_days(&r->c, (int64_t)day - EPOCH_JULIAN);
    r->julian = true;
    r->now = HAS_DATE;
    if (*s == '.') {
        part = s[1] == '\0' ? 0 : strtod(s, &end);
        if (end != NULL && *end != '\0')
            return malformed(r);
        time = civil_of((int64_t)(part * 86400e6), 0);
        r->c.hour = time.hour;
        r->c.minute = time.minute;
        r->c.second = time.second;
        r->c.us = time.us;
        r->now |= HAS_TIME;
    } else if (*s != '\0') {
        TRY(read_offset(r, s));
        r->now |= HAS_TIME;
    }
out:
    return st;
}

/* A number behind a label: y2024 m02 d29 h12 mm30 s15.5, j2451187, t123015 */
static enum status read_labelled(struct reading *r, char *s)
{
    enum time_unit label = r->label;
    char *rest = s;
    int v;
    enum status st = ST_OK;

    r->label = UNIT_NONE;
    if (label == UNIT_JULIAN)
        return read_julian(r, s);
    if (!take_int(&rest, &v))
        return out_of_range(r);
    if (*rest != '\0' && (*rest != '.' || (label != UNIT_TIME && label != UNIT_SECOND)))
        return malformed(r);
    switch ((int)label) {
    case UNIT_YEAR:
        r->now = HAS_YEAR;
        r->c.year = v;
        return ST_OK;
    case UNIT_MONTH:
        if ((r->have & HAS_MONTH) != 0 && (r->have & HAS_HOUR) != 0) {
            r->now = HAS_MINUTE;
            r->c.minute = v;
        } else {
            set_month(r, v);
        }
        return ST_OK;
    case UNIT_DAY:
        set_day(r, v);
        return ST_OK;
    case UNIT_HOUR:
        r->now = HAS_HOUR;
        r->c.hour = v;
        return ST_OK;
    case UNIT_MINUTE:
        r->now = HAS_MINUTE;
        r->c.minute = v;
        return ST_OK;
    case UNIT_SECOND:
        r->now = HAS_SECOND;
        r->c.second = v;
        if (*rest != '.')
            return ST_OK;
        r->now |= HAS_FRACTION;
        return take_fraction(r, rest, &r->c.us);
    case UNIT_TIME:
        TRY(read_digits(r, s, r->have | HAS_DATE));
        return r->now == HAS_TIME ? ST_OK : malformed(r);
    default:
        return malformed(r);
    }
out:
    return st;
}

static enum status read_number(struct reading *r, int i)
{
    char *s = r->f.field[i].s, *point = strchr(s, '.');
    size_t len = strlen(s);
    unsigned have = r->time_only ? r->have | HAS_DATE : r->have;

    if (r->label != UNIT_NONE)
        return read_labelled(r, s);
    if (r->time_only) {
        if (point != NULL && i == 0 && r->f.n >= 2 && r->f.field[r->f.n - 1].kind == FIELD_DATE)
            return read_date(r, s);
        if (point != NULL && point - s <= 2)
            return malformed(r);
        return point != NULL || len > 4 ? read_digits(r, s, have) : read_part(r, s, have);
    }
    if (point != NULL && (have & HAS_DATE) == 0)
        return read_date(r, s);
    if (point != NULL && point - s > 2)
        return read_digits(r, s, have);
    if (len >= 6 && ((have & HAS_DATE) == 0 || (have & HAS_TIME) == 0))
        return read_digits(r, s, have);
    return read_part(r, s, have);
}

/* Text with '-' or '/' in it: a date, or what may follow one. */
static enum status read_date_field(struct reading *r, int i)
{
    const struct time_fields *f = &r->f;
    char *s = f->field[i].s;
    bool dated = (r->have & (HAS_MONTH | HAS_DAY)) == (HAS_MONTH | HAS_DAY);

    if (r->label == UNIT_JULIAN)
        return read_labelled(r, s);
    if (r->time_only)
        dated = i != 0 || f->n < 2 ||
                (f->field[f->n - 1].kind != FIELD_DATE && f->field[1].kind != FIELD_TIME);
    if (r->label == UNIT_NONE && !dated)
        return read_date(r, s);
    if (!isdigit((unsigned char)*s) && r->label == UNIT_NONE)
        return read_place(r, s);
    if (r->label != UNIT_NONE && r->label != UNIT_TIME)
        return malformed(r);
    r->label = UNIT_NONE;
    return read_time_and_offset(r, s);
}

static struct civil local_now(const struct reading *r)
{
    if (r->now_read != NULL)
        *r->now_read = true;
    return civil_of(r->now_us, zone_offset(r->session, r->now_us));
}

static void take_date_of(struct reading *r, int64_t shift_days)
{
    struct civil today = local_now(r);

    civil_set_days(&r->c, civil_days(&today) + shift_days);
}

static enum status read_now(struct reading *r)
{
    r->c = local_now(r);
    r->zone_s = zone_offset(r->session, r->now_us);
    r->now = r->time_only ? HAS_TIME : HAS_DATE | HAS_TIME | HAS_ZONE;
    return ST_OK;
}

/* The T before a time must have a date before it and a time behind it. */
static enum status read_label(struct reading *r, int i, enum time_unit unit)
{
    r->label = unit;
    if (unit != UNIT_TIME)
        return ST_OK;
    if ((!r->time_only && (r->have & HAS_DATE) != HAS_DATE) || i == r->f.n - 1)
        return malformed(r);
    return r->f.field[i + 1].kind <= FIELD_TIME ? ST_OK : malformed(r);
}

static enum status read_month_name(struct reading *r, int month)
{
    bool was_day = (r->have & HAS_MONTH) != 0 && !r->month_named && (r->have & HAS_DAY) == 0 &&
                   r->c.month >= 1 && r->c.month <= 31;

    if (was_day) /* 29 feb: the number was taken for a month */
        set_day(r, r->c.month);
    else
        r->now = HAS_MONTH;
    r->month_named = true;
    r->c.month = month;
    return ST_OK;
}

static enum status read_word(struct reading *r, int i)
{
    const char *s = r->f.field[i].s;
    int32_t zone_s;
    int v = 0;
    enum word_kind kind = time_abbreviation(s, &zone_s) ? WORD_NONE : time_word(s, &v);

    switch (kind) {
    case WORD_IGNORED:
        return ST_OK;
    case WORD_MONTH:
        return r->time_only ? malformed(r) : read_month_name(r, v);
    case WORD_WEEKDAY:
        r->now = HAS_WEEKDAY;
        return r->time_only ? malformed(r) : ST_OK;
    case WORD_UNIT:
        return read_label(r, i, (enum time_unit)v);
    case WORD_PM:
        r->now = HAS_PM;
        r->clock = v != 0 ? HOURS_PM : HOURS_AM;
        return ST_OK;
    case WORD_BC:
        r->now = HAS_ERA;
        r->bc = v != 0;
        return ST_OK;
    case WORD_NOW:
        return read_now(r);
    case WORD_DAY:
        r->now = HAS_DATE;
        take_date_of(r, v);
        return r->time_only ? malformed(r) : ST_OK;
    case WORD_MIDNIGHT:
        r->now = HAS_TIME | HAS_ZONE;
        r->c.hour = r->c.minute = r->c.second = r->c.us = 0;
        r->zone_s = 0;
        return ST_OK;
    case WORD_EPOCH:
    case WORD_INFINITY:
        r->now = HAS_SPECIAL;
        r->special = kind;
        r->sign = v;
        return r->time_only ? malformed(r) : ST_OK;
    case WORD_DST:
        r->now = HAS_DST;
        r->zone_s += 3600;
        return ST_OK;
    case WORD_NONE:
        break;
    }
    if (!time_abbreviation(s, &r->zone_s))
        return read_place(r, s);
    r->now = HAS_ZONE;
    r->has_place = r->has_place || (!r->time_only && zone_of_abbreviation(s, &r->place));
    return ST_OK;
}

/* Numbers that are run together (2460) are not checked: they carry over. */
static enum status check_time(const struct reading *r)
{
    const struct civil *c = &r->c;

    return time_of_day_ok(c->hour, c->minute, c->second, c->us) ? ST_OK : out_of_range(r);
}

static enum status read_field(struct reading *r, int i)
{
    char *s = r->f.field[i].s;
    enum status st = ST_OK;

    switch (r->f.field[i].kind) {
    case FIELD_DATE:
        return read_date_field(r, i);
    case FIELD_TIME:
        if (r->label != UNIT_NONE && r->label != UNIT_TIME)
            return malformed(r);
        r->label = UNIT_NONE;
        TRY(read_time(r, s));
        return r->time_only ? ST_OK : check_time(r);
    case FIELD_SIGNED:
        return read_offset(r, s);
    case FIELD_NUMBER:
        return read_number(r, i);
    case FIELD_WORD:
    case FIELD_SIGNED_WORD:
        return read_word(r, i);
    }
    st = malformed(r);
out:
    return st;
}

static enum status month_out_of_range(const struct reading *r)
{
    (void)out_of_range(r);
    return r->err == NULL ? ST_REJECT
                          : err_hint(r->err, "Perhaps you need a different \"datestyle\" setting.");
}

/* The date, now that all of it is known. */
static enum status check_date(struct reading *r)
{
    struct civil *c = &r->c;

    if ((r->have & HAS_YEAR) != 0 && !r->julian) {
        if (c->year <= 0 && !(r->two_digits && !r->bc && c->year == 0))
            return out_of_range(r); /* there is no year 0 */
        if (r->bc)
            c->year = 1 - c->year;
        else if (r->two_digits)
            c->year += c->year < 70 ? 2000 : c->year < 100 ? 1900 : 0;
    }
    if ((r->have & HAS_DAY_OF_YEAR) != 0) {
        c->month = c->day = 1;
        civil_set_days(c, civil_days(c) + r->day_of_year - 1);
    }
    if ((r->have & HAS_MONTH) != 0 && (c->month < 1 || c->month > 12))
        return month_out_of_range(r);
    if ((r->have & HAS_DAY) != 0 && (c->day < 1 || c->day > 31))
        return month_out_of_range(r);
    if ((r->have & HAS_DATE) == HAS_DATE && c->day > civil_month_days(c->year, c->month))
        return out_of_range(r);
    return ST_OK;
}

/* The zone's offset, for a place or the session's zone, at the date and time that were read. */
static enum status find_offset(struct reading *r)
{
    const struct zone *zone = r->has_place ? &r->place : r->session;
    struct civil c = r->c;
    struct civil today;
    int64_t local;

    if ((r->have & HAS_ZONE) != 0 && !r->has_place)
        return ST_OK;
    if ((r->have & HAS_DST) != 0)
        return malformed(r);
    if (r->time_only && (r->have & HAS_DATE) != HAS_DATE) {
        if ((r->have & HAS_DATE) != 0 || (r->has_place && (r->place.n > 0 || r->place.has_dst)))
            return malformed(r); /* the place's offset changes: there must be a date */
        today = local_now(r);
        civil_set_days(&c, civil_days(&today));
    }
    r->zone_s =
        civil_to_timestamp(&c, 0, &local, NULL) == ST_OK ? zone_offset_of_local(zone, local) : 0;
    return ST_OK;
}

static enum status read_fields(struct reading *r)
{
    struct civil *c = &r->c;
    enum status st = ST_OK;

    for (int i = 0; i < r->f.n; i++) {
        r->now = 0;
        TRY(read_field(r, i));
        if ((r->have & r->now) != 0)
            return malformed(r);
        r->have |= r->now;
    }
    TRY(check_date(r));
    if (r->clock != HOURS_24 && c->hour > 12)
        return out_of_range(r);
    if (r->clock == HOURS_AM && c->hour == 12)
        c->hour = 0;
    else if (r->clock == HOURS_PM && c->hour != 12)
        c->hour += 12;
    if (r->special != WORD_NONE)
        return ST_OK;
    if ((r->have & (r->time_only ? HAS_TIME : HAS_DATE)) != (r->time_only ? HAS_TIME : HAS_DATE))
        return malformed(r);
    if (r->time_only)
        TRY(check_time(r));
    st = find_offset(r);
out:
    return st;
}

/* r: zeroed but for what the caller knows. */
static enum status read_text(struct reading *r, const char *type, struct bytes text,
                             const struct time_source *src, struct err *err)
{
    enum { ROOM = 153 };
    enum status st;

    r->type = type;
    r->text = text;
    r->err = err;
    r->session = src->zone;
    r->now_us = src->now_us;
    r->now_read = src->now_read;
    r->order = src->order;
    st = time_split(text, ROOM, &r->f) ? read_fields(r) : malformed(r);
    if (r->has_place)
        zone_fini(&r->place);
    return st;
}

static enum status value_out_of_range(const char *what, struct bytes text, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "%s out of range: \"%.*s\"",
                   what, (int)text.len, (const char *)text.ptr);
}

static enum status point_from_text(const char *type, bool local, struct bytes text,
                                   const struct time_source *src, int64_t *out, struct err *err)
{
    struct reading r = {.time_only = false};
    enum status st = ST_OK;

    TRY(read_text(&r, type, text, src, err));
    if (r.special == WORD_EPOCH)
        *out = 0;
    else if (r.special == WORD_INFINITY)
        *out = r.sign > 0 ? TIMESTAMP_INFINITY : TIMESTAMP_NEG_INFINITY;
    else if (civil_to_timestamp(&r.c, local ? 0 : r.zone_s, out, NULL) != ST_OK)
        return value_out_of_range("timestamp", text, err);
out:
    return st;
}

enum status timestamp_from_text(struct bytes text, const struct zone *zone, int64_t now_us,
                                int64_t *out, struct err *err)
{
    return zoned_from_text(text, &(struct time_source){.zone = zone, .now_us = now_us}, out, err);
}

enum status zoned_from_text(struct bytes text, const struct time_source *src, int64_t *out,
                            struct err *err)
{
    return point_from_text("timestamp with time zone", false, text, src, out, err);
}

enum status local_from_text(struct bytes text, const struct time_source *src, int64_t *out,
                            struct err *err)
{
    return point_from_text("timestamp", true, text, src, out, err);
}

enum status date_from_text(struct bytes text, const struct time_source *src, int64_t *out,
                           struct err *err)
{
    struct reading r = {.time_only = false};
    enum status st = ST_OK;

    TRY(read_text(&r, "date", text, src, err));
    if (r.special == WORD_EPOCH)
        *out = 0;
    else if (r.special == WORD_INFINITY)
        *out = r.sign > 0 ? TIMESTAMP_INFINITY : TIMESTAMP_NEG_INFINITY;
    else if (date_ok(civil_days(&r.c)))
        *out = civil_days(&r.c);
    else
        return value_out_of_range("date", text, err);
out:
    return st;
}

enum status time_from_text(struct bytes text, bool zoned, const struct time_source *src,
                           struct time_tz *out, struct err *err)
{
    struct reading r = {.time_only = true};
    enum status st = ST_OK;

    TRY(read_text(&r, zoned ? "time with time zone" : "time", text, src, err));
    out->us = civil_time_us(&r.c);
    out->zone_s = r.zone_s;
out:
    return st;
}
