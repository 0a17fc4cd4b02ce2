/* Intervals from text: units behind their numbers, which is why fields are read from the last to the first. */
#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "sql/types/interval.h"
#include "sql/types/time_words.h"

/* Years are apart until the end, where they may be too many. */
struct span {
    int64_t us;
    int days, months, years;
};

struct reading {
    struct bytes text; /* for messages */
    struct err *err;
    int fields; /* of the typmod */
    struct time_fields f;
    struct span span;
    unsigned have;       /* a bit for each unit */
    enum time_unit unit; /* of the next number */
    bool ago;
    bool standard; /* IntervalStyle sql_standard */
};

enum {
    HAS_TIME = 1 << UNIT_MICROSECOND | 1 << UNIT_MILLISECOND | 1 << UNIT_SECOND | 1 << UNIT_MINUTE |
               1 << UNIT_HOUR
};

static enum status malformed(const struct reading *r)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_DATETIME_FORMAT,
                   "invalid input syntax for type interval: \"%.*s\"", (int)r->text.len,
                   (const char *)r->text.ptr);
}

static enum status out_of_range(const struct reading *r)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_INTERVAL_FIELD_OVERFLOW,
                   "interval field value out of range: \"%.*s\"", (int)r->text.len,
                   (const char *)r->text.ptr);
}

/* Each adds to one part; false if it has no room. */

static bool add_us(struct span *s, int64_t whole, double part, int64_t worth)
{
    int64_t us;

    part *= (double)worth;
    return !__builtin_mul_overflow(whole, worth, &us) &&
           !__builtin_add_overflow(s->us, us, &s->us) &&
           !__builtin_add_overflow(s->us, (int64_t)rint(part), &s->us);
}

static bool add_int(int *io, int64_t v, int worth)
{
    return v >= INT_MIN && v <= INT_MAX && !__builtin_mul_overflow(v, (int64_t)worth, &v) &&
           !__builtin_add_overflow(*io, v, io);
}

static bool add_days(struct span *s, int64_t whole, double part, int worth)
{
    double days = part * worth;

    return add_int(&s->days, whole, worth) && add_int(&s->days, (int)days, 1) &&
           add_us(s, 0, days - (int)days, US_PER_DAY);
}

static bool add_months(struct span *s, int64_t whole, double part)
{
    return add_int(&s->months, whole, 1) && add_days(s, 0, part, DAYS_PER_MONTH);
}

static bool add_years(struct span *s, int64_t whole, double part, int worth)
{
    return add_int(&s->years, whole, worth) &&
           add_int(&s->months, (int64_t)rint(part * worth * 12), 1);
}

static bool add_unit(struct span *s, enum time_unit unit, int64_t whole, double part)
{
    switch ((int)unit) {
    case UNIT_MICROSECOND:
        return add_us(s, whole, part, 1);
    case UNIT_MILLISECOND:
        return add_us(s, whole, part, 1000);
    case UNIT_SECOND:
        return add_us(s, whole, part, US_PER_SECOND);
    case UNIT_MINUTE:
        return add_us(s, whole, part, US_PER_MINUTE);
    case UNIT_HOUR:
        return add_us(s, whole, part, US_PER_HOUR);
    case UNIT_DAY:
        return add_int(&s->days, whole, 1) && add_us(s, 0, part, US_PER_DAY);
    case UNIT_WEEK:
        return add_days(s, whole, part, 7);
    case UNIT_MONTH:
        return add_months(s, whole, part);
    case UNIT_YEAR:
        return add_years(s, whole, part, 1);
    case UNIT_DECADE:
        return add_years(s, whole, part, 10);
    case UNIT_CENTURY:
        return add_years(s, whole, part, 100);
    case UNIT_MILLENNIUM:
        return add_years(s, whole, part, 1000);
    default:
        return false;
    }
}

static bool take_fraction(const char *s, double *out)
{
    char *end;

    *out = 0;
    if (s[1] == '\0')
        return true;
    *out = strtod(s, &end);
    return *end == '\0';
}

static bool take_int64(char **io_s, int64_t *out)
{
    errno = 0;
    *out = strtoll(*io_s, io_s, 10);
    return errno == 0;
}

/* 12:30, 12:30:15.5; with the fields MINUTE TO SECOND, 12:30 is that. */
static enum status read_time(struct reading *r, char *s, int sign, int64_t *out_us)
{
    int64_t h, m, sec = 0;
    double part = 0;
    bool two = false;

    if (!take_int64(&s, &h))
        return out_of_range(r);
    if (*s++ != ':')
        return malformed(r);
    if (!take_int64(&s, &m))
        return out_of_range(r);
    if (*s == ':') {
        s++;
        if (!take_int64(&s, &sec))
            return out_of_range(r);
    } else {
        two = *s == '.' || r->fields == (INTERVAL_MINUTE | INTERVAL_SECOND);
    }
    if (*s != '\0' && (*s != '.' || !take_fraction(s, &part)))
        return malformed(r);
    if (two) {
        sec = m;
        m = h;
        h = 0;
    }
    if (h < 0 || m < 0 || m > 59 || sec < 0 || sec > 60 ||
        __builtin_mul_overflow(h, sign * US_PER_HOUR, &h) ||
        __builtin_add_overflow(
            h, sign * (m * US_PER_MINUTE + sec * US_PER_SECOND + (int64_t)rint(part * 1e6)),
            out_us))
        return out_of_range(r);
    return ST_OK;
}

/* What a number without unit is: the smallest field of the type. */
static enum time_unit last_unit(int fields)
{
    if (fields == INTERVAL_ALL_FIELDS || (fields & INTERVAL_SECOND) != 0)
        return UNIT_SECOND;
    if ((fields & INTERVAL_MINUTE) != 0)
        return UNIT_MINUTE;
    if ((fields & INTERVAL_HOUR) != 0)
        return UNIT_HOUR;
    if ((fields & INTERVAL_DAY) != 0)
        return UNIT_DAY;
    return (fields & INTERVAL_MONTH) != 0 ? UNIT_MONTH : UNIT_YEAR;
}

static enum status mark(struct reading *r, unsigned what)
{
    if ((r->have & what) != 0)
        return malformed(r);
    r->have |= what;
    return ST_OK;
}

static enum status read_number(struct reading *r, char *s)
{
    bool negative = *s == '-';
    int64_t whole, months;
    double part = 0;
    unsigned what;

    if (r->unit == UNIT_NONE)
        r->unit = last_unit(r->fields);
    if (!take_int64(&s, &whole))
        return out_of_range(r);
    if (*s == '-') { /* years-months */
        s++;
        if (!take_int64(&s, &months) || months < 0 || months >= 12)
            return out_of_range(r);
        if (*s != '\0')
            return malformed(r);
        r->unit = UNIT_MONTH;
        if (__builtin_mul_overflow(whole, (int64_t)12, &whole) ||
            __builtin_add_overflow(whole, negative ? -months : months, &whole))
            return out_of_range(r);
    } else if (*s != '\0' && (*s != '.' || !take_fraction(s, &part))) {
        return malformed(r);
    }
    if (r->unit == UNIT_NONE || r->unit > UNIT_MILLENNIUM || r->unit == UNIT_QUARTER)
        return malformed(r);
    if (!add_unit(&r->span, r->unit, whole, negative ? -part : part))
        return out_of_range(r);
    what = 1u << r->unit;
    if (r->unit == UNIT_HOUR)
        r->unit = UNIT_DAY; /* '1 2 hours' */
    if (r->unit == UNIT_SECOND && part != 0)
        what |= 1 << UNIT_MICROSECOND | 1 << UNIT_MILLISECOND;
    return mark(r, what);
}

static enum status read_clock(struct reading *r, char *s)
{
    int64_t us = 0;
    bool negative = *s == '-';

    if (read_time(r, s + (negative || *s == '+'), negative ? -1 : 1, &us) != ST_OK)
        return *s == '-' || *s == '+' ? malformed(r) : ST_REJECT; /* a signed time has no ranges */
    if (__builtin_add_overflow(r->span.us, us, &r->span.us))
        return out_of_range(r);
    r->unit = UNIT_DAY; /* '1 02:03': what stands before a time is days */
    return mark(r, HAS_TIME);
}

static enum status read_field(struct reading *r, struct time_field *f)
{
    enum time_unit unit;

    switch (f->kind) {
    case FIELD_TIME:
        return read_clock(r, f->s);
    case FIELD_SIGNED:
        return strchr(f->s, ':') != NULL ? read_clock(r, f->s) : read_number(r, f->s);
    case FIELD_DATE:
    case FIELD_NUMBER:
        return read_number(r, f->s);
    case FIELD_WORD:
    case FIELD_SIGNED_WORD:
        break;
    }
    if (strcmp(f->s, "ago") == 0) {
        r->ago = true;
        return ST_OK;
    }
    unit = time_unit_of(bytes_str(f->s));
    if (unit == UNIT_NONE)
        return malformed(r);
    r->unit = unit;
    return ST_OK;
}

/* Is the minus before the first field that of all? */
static bool has_one_minus(const struct reading *r)
{
    for (int i = 1; i < r->f.n; i++) {
        if (r->f.field[i].s[0] == '-' || r->f.field[i].s[0] == '+')
            return false;
    }
    return r->standard && r->f.n > 0 && r->f.field[0].kind == FIELD_SIGNED &&
           r->f.field[0].s[0] == '-';
}

static enum status read_fields(struct reading *r)
{
    struct span *s = &r->span;
    bool negate = false;
    enum status st = ST_OK;

    if (has_one_minus(r)) {
        r->f.field[0].s[0] = '+';
        negate = true;
    }
    for (int i = r->f.n - 1; i >= 0; i--)
        TRY(read_field(r, &r->f.field[i]));
    if (r->have == 0)
        return malformed(r);
    if (r->ago != negate) {
        if (s->us == INT64_MIN || s->days == INT_MIN || s->months == INT_MIN || s->years == INT_MIN)
            return out_of_range(r);
        *s = (struct span){-s->us, -s->days, -s->months, -s->years};
    }
out:
    return st;
}

/* ISO 8601: P1Y2M3DT4H5M6S, P0001-02-03T04:05:06, P00010203T040506. */

struct iso {
    struct reading *r;
    char *s;
    int64_t whole;
    double part;
    int digits; /* before the point */
};

static enum status iso_number(struct iso *n)
{
    char *start = n->s;
    double v;

    if (strchr("-.0123456789", *start) == NULL || *start == '\0')
        return malformed(n->r);
    errno = 0;
    v = strtod(start, &n->s);
    if (n->s == start || errno != 0)
        return malformed(n->r);
    if (!(v >= -1e15 && v <= 1e15))
        return out_of_range(n->r);
    n->whole = (int64_t)v;
    n->part = v - (double)n->whole;
    n->digits = (int)strspn(start + (*start == '-'), "0123456789");
    return ST_OK;
}

static enum status iso_add(struct iso *n, enum time_unit unit)
{
    return add_unit(&n->r->span, unit, n->whole, n->part) ? ST_OK : out_of_range(n->r);
}

/* All of a date or a time in digits alone. */
static enum status iso_digits(struct iso *n, bool time)
{
    static const enum time_unit units[2][3] = {{UNIT_YEAR, UNIT_MONTH, UNIT_DAY},
                                               {UNIT_HOUR, UNIT_MINUTE, UNIT_SECOND}};
    int64_t v = n->whole;
    struct span *s = &n->r->span;

    return add_unit(s, units[time][0], v / 10000, 0) &&
                   add_unit(s, units[time][1], v / 100 % 100, 0) &&
                   add_unit(s, units[time][2], v % 100, n->part)
               ? ST_OK
               : out_of_range(n->r);
}

/* 0001-02-03 or 04:05:06; the first number is read, and n->s behind it. */
static enum status iso_separated(struct iso *n, bool time)
{
    static const enum time_unit units[2][3] = {{UNIT_YEAR, UNIT_MONTH, UNIT_DAY},
                                               {UNIT_HOUR, UNIT_MINUTE, UNIT_SECOND}};
    enum status st = ST_OK;

    for (int i = 0; i < 3; i++) {
        if (i > 0) {
            n->s++;
            TRY(iso_number(n));
        }
        TRY(iso_add(n, units[time][i]));
        if (*n->s == '\0' || (!time && *n->s == 'T'))
            return ST_OK;
        if (*n->s != (time ? ':' : '-'))
            return malformed(n->r);
    }
    st = malformed(n->r);
out:
    return st;
}

static enum time_unit iso_unit(char c, bool time)
{
    switch (c) {
    case 'Y':
        return time ? UNIT_NONE : UNIT_YEAR;
    case 'M':
        return time ? UNIT_MINUTE : UNIT_MONTH;
    case 'W':
        return time ? UNIT_NONE : UNIT_WEEK;
    case 'D':
        return time ? UNIT_NONE : UNIT_DAY;
    case 'H':
        return time ? UNIT_HOUR : UNIT_NONE;
    case 'S':
        return time ? UNIT_SECOND : UNIT_NONE;
    default:
        return UNIT_NONE;
    }
}

static enum status read_iso(struct reading *r, char *s)
{
    struct iso n = {.r = r, .s = s + 1};
    bool time = false, first = true;
    enum status st = ST_OK;

    if (s[0] != 'P' || s[1] == '\0')
        return malformed(r);
    while (*n.s != '\0') {
        enum time_unit unit;

        if (*n.s == 'T') {
            time = first = true;
            n.s++;
            continue;
        }
        TRY(iso_number(&n));
        unit = iso_unit(*n.s, time);
        if (unit != UNIT_NONE) {
            TRY(iso_add(&n, unit));
            n.s++;
        } else if (first && (*n.s == '\0' || (!time && *n.s == 'T')) &&
                   n.digits == (time ? 6 : 8)) {
            TRY(iso_digits(&n, time));
        } else if (first &&
                   (*n.s == '\0' || *n.s == (time ? ':' : '-') || (!time && *n.s == 'T'))) {
            TRY(iso_separated(&n, time));
        } else {
            return malformed(r);
        }
        first = false;
    }
out:
    return st;
}

static enum status read_text(struct bytes text, int32_t typmod, bool standard, struct interval *out,
                             struct err *err)
{
    struct reading r = {
        .text = text, .standard = standard, .err = err, .fields = interval_fields(typmod)};
    char iso[TIME_ROOM];
    int64_t months;
    enum status st;

    st = time_split(text, TIME_ROOM, &r.f) ? read_fields(&r) : malformed(&r);
    if (st != ST_OK && text.len > 0 && text.ptr[0] == 'P' && text.len < sizeof iso) {
        memcpy(iso, text.ptr, text.len);
        iso[text.len] = '\0';
        r.span = (struct span){0};
        st = read_iso(&r, iso);
    }
    if (st != ST_OK)
        return st;
    months = (int64_t)r.span.years * 12 + r.span.months;
    if (months < INT32_MIN || months > INT32_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
    *out = (struct interval){r.span.us, r.span.days, (int32_t)months};
    return ST_OK;
}

enum status interval_from_text(struct bytes text, int32_t typmod, struct interval *out,
                               struct err *err)
{
    return read_text(text, typmod, false, out, err);
}

enum status interval_from_standard_text(struct bytes text, int32_t typmod, struct interval *out,
                                        struct err *err)
{
    return read_text(text, typmod, true, out, err);
}
