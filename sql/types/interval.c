#include "sql/types/interval.h"

#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "sql/types/timestamp.h"
#include "sql/types/zone.h"

static enum status out_of_range(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
}

__int128 interval_total_us(const struct interval *v)
{
    return ((__int128)v->months * DAYS_PER_MONTH + v->days) * US_PER_DAY + v->us;
}

/* Text out. */

/* " -3 days"; a plus where the part before was negative. */
/* ".5"; nothing for whole seconds. */
static size_t put_fraction(char *out, uint64_t us)
{
    size_t n;

    if (us % US_PER_SECOND == 0)
        return 0;
    n = (size_t)snprintf(out, sizeof ".000000", ".%06u", (unsigned)(us % US_PER_SECOND));
    while (out[n - 1] == '0')
        n--;
    return n;
}

static size_t put_part(char *out, bool first, bool *io_negative, int v, const char *unit)
{
    size_t n;

    if (v == 0)
        return 0;
    n = (size_t)snprintf(out, 32, "%s%s%d %s%s", first ? "" : " ", *io_negative && v > 0 ? "+" : "",
                         v, unit, v == 1 ? "" : "s");
    *io_negative = v < 0;
    return n;
}

size_t interval_text(const struct interval *v, char out[INTERVAL_TEXT_MAX])
{
    uint64_t us = v->us < 0 ? -(uint64_t)v->us : (uint64_t)v->us;
    uint64_t s = us / US_PER_SECOND;
    bool negative = false;
    size_t n = 0;

    n += put_part(out + n, n == 0, &negative, v->months / 12, "year");
    n += put_part(out + n, n == 0, &negative, v->months % 12, "mon");
    n += put_part(out + n, n == 0, &negative, v->days, "day");
    if (n > 0 && v->us == 0)
        return n;
    n += (size_t)snprintf(out + n, INTERVAL_TEXT_MAX - n, "%s%s%02llu:%02llu:%02llu",
                          n == 0 ? "" : " ",
                          v->us < 0  ? "-"
                          : negative ? "+"
                                     : "",
                          (unsigned long long)(s / 3600), (unsigned long long)(s / 60 % 60),
                          (unsigned long long)(s % 60));
    return n + put_fraction(out + n, us);
}

size_t interval_verbose_text(const struct interval *v, char out[INTERVAL_TEXT_MAX])
{
    static const char *const units[] = {"year", "mon", "day", "hour", "min"};
    const int64_t parts[] = {v->months / 12, v->months % 12, v->days, v->us / US_PER_HOUR,
                             v->us % US_PER_HOUR / US_PER_MINUTE};
    bool ago = (v->months != 0 ? v->months : v->days != 0 ? v->days : v->us) < 0;
    int64_t us = v->us % US_PER_MINUTE * (ago ? -1 : 1);
    size_t n = 1;

    out[0] = '@';
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        long long part = ago ? -parts[i] : parts[i];

        if (part != 0)
            n += (size_t)snprintf(out + n, INTERVAL_TEXT_MAX - n, " %lld %s%s", part, units[i],
                                  part == 1 ? "" : "s");
    }
    if (us != 0) {
        n += (size_t)snprintf(out + n, INTERVAL_TEXT_MAX - n, " %s%lld", us < 0 ? "-" : "",
                              llabs(us) / US_PER_SECOND);
        n += put_fraction(out + n, (uint64_t)llabs(us));
        n += (size_t)snprintf(out + n, INTERVAL_TEXT_MAX - n,
                              llabs(us) == US_PER_SECOND ? " sec" : " secs");
    }
    return n + (size_t)snprintf(out + n, INTERVAL_TEXT_MAX - n, "%s",
                                n == 1 ? " 0"
                                : ago  ? " ago"
                                       : "");
}

static const char *sign_of(int64_t v)
{
    return v < 0 ? "-" : "+";
}

size_t interval_standard_text(const struct interval *v, char out[INTERVAL_TEXT_MAX])
{
    bool negative = v->months < 0 || v->days < 0 || v->us < 0;
    bool positive = v->months > 0 || v->days > 0 || v->us > 0;
    bool has_time = v->days != 0 || v->us != 0;
    const char *sign = negative ? "-" : "";
    long long months = llabs(v->months), days = llabs(v->days);
    unsigned long long us = v->us < 0 ? -(uint64_t)v->us : (uint64_t)v->us, s = us / US_PER_SECOND;
    size_t n;

    if (!has_time)
        return (size_t)(months == 0 ? snprintf(out, INTERVAL_TEXT_MAX, "0")
                                    : snprintf(out, INTERVAL_TEXT_MAX, "%s%lld-%lld", sign,
                                               months / 12, months % 12));
    if (months != 0 || (negative && positive))
        n = (size_t)snprintf(out, INTERVAL_TEXT_MAX, "%s%lld-%lld %s%lld %s", sign_of(v->months),
                             months / 12, months % 12, sign_of(v->days), days, sign_of(v->us));
    else if (days != 0)
        n = (size_t)snprintf(out, INTERVAL_TEXT_MAX, "%s%lld ", sign, days);
    else
        n = (size_t)snprintf(out, INTERVAL_TEXT_MAX, "%s", sign);
    n += (size_t)snprintf(out + n, INTERVAL_TEXT_MAX - n, "%llu:%02llu:%02llu", s / 3600,
                          s / 60 % 60, s % 60);
    return n + put_fraction(out + n, us);
}

static size_t put_iso(char *out, int64_t v, char unit)
{
    return v == 0 ? 0 : (size_t)snprintf(out, 32, "%lld%c", (long long)v, unit);
}

size_t interval_iso_text(const struct interval *v, char out[INTERVAL_TEXT_MAX])
{
    int64_t us = v->us % US_PER_MINUTE;
    size_t n = 1;

    out[0] = 'P';
    n += put_iso(out + n, v->months / 12, 'Y');
    n += put_iso(out + n, v->months % 12, 'M');
    n += put_iso(out + n, v->days, 'D');
    if (v->us == 0 && n > 1)
        return n;
    out[n++] = 'T';
    n += put_iso(out + n, v->us / US_PER_HOUR, 'H');
    n += put_iso(out + n, v->us % US_PER_HOUR / US_PER_MINUTE, 'M');
    if (us == 0 && v->us != 0)
        return n;
    n += (size_t)snprintf(out + n, 32, "%s%lld", us < 0 ? "-" : "", llabs(us / US_PER_SECOND));
    n += put_fraction(out + n, (uint64_t)llabs(us));
    out[n++] = 'S';
    return n;
}

const char *interval_fields_text(int fields)
{
    enum {
        DAY_TO_HOUR = INTERVAL_DAY | INTERVAL_HOUR,
        HOUR_TO_MINUTE = INTERVAL_HOUR | INTERVAL_MINUTE,
        MINUTE_TO_SECOND = INTERVAL_MINUTE | INTERVAL_SECOND
    };
    static const struct {
        int fields;
        const char *text;
    } known[] = {{INTERVAL_ALL_FIELDS, ""},
                 {INTERVAL_YEAR, " year"},
                 {INTERVAL_MONTH, " month"},
                 {INTERVAL_DAY, " day"},
                 {INTERVAL_HOUR, " hour"},
                 {INTERVAL_MINUTE, " minute"},
                 {INTERVAL_SECOND, " second"},
                 {INTERVAL_YEAR | INTERVAL_MONTH, " year to month"},
                 {DAY_TO_HOUR, " day to hour"},
                 {DAY_TO_HOUR | INTERVAL_MINUTE, " day to minute"},
                 {DAY_TO_HOUR | MINUTE_TO_SECOND, " day to second"},
                 {HOUR_TO_MINUTE, " hour to minute"},
                 {HOUR_TO_MINUTE | INTERVAL_SECOND, " hour to second"},
                 {MINUTE_TO_SECOND, " minute to second"}};

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (known[i].fields == fields)
            return known[i].text;
    return NULL;
}

void interval_fit(struct interval *io, int32_t typmod)
{
    int fields = interval_fields(typmod);
    int digits = typmod & INTERVAL_ALL_DIGITS;

    if (typmod < 0)
        return;
    if (fields != INTERVAL_ALL_FIELDS) {
        if ((fields & (INTERVAL_SECOND | INTERVAL_MINUTE | INTERVAL_HOUR)) == 0)
            io->us = 0;
        else if ((fields & (INTERVAL_SECOND | INTERVAL_MINUTE)) == 0)
            io->us = io->us / US_PER_HOUR * US_PER_HOUR;
        else if ((fields & INTERVAL_SECOND) == 0)
            io->us = io->us / US_PER_MINUTE * US_PER_MINUTE;
        if ((fields & ~(INTERVAL_YEAR | INTERVAL_MONTH)) == 0)
            io->days = 0;
        if (fields == INTERVAL_YEAR)
            io->months = io->months / 12 * 12;
    }
    if (digits < TIME_DIGITS_MAX)
        io->us = time_round(io->us, digits);
}

/* Arithmetic. */

enum status interval_add(struct interval a, struct interval b, struct interval *out,
                         struct err *err)
{
    struct interval r;

    if (__builtin_add_overflow(a.months, b.months, &r.months) ||
        __builtin_add_overflow(a.days, b.days, &r.days) ||
        __builtin_add_overflow(a.us, b.us, &r.us))
        return out_of_range(err);
    *out = r;
    return ST_OK;
}

enum status interval_negate(struct interval a, struct interval *out, struct err *err)
{
    if (a.months == INT32_MIN || a.days == INT32_MIN || a.us == INT64_MIN)
        return out_of_range(err);
    *out = (struct interval){-a.us, -a.days, -a.months};
    return ST_OK;
}

static double whole_us(double seconds)
{
    return rint(seconds * 1e6) / 1e6;
}

static bool fits_int(double v)
{
    return v >= INT_MIN && v <= INT_MAX; /* false for NaN */
}

/* months, days and us: each scaled. Their fractions go down to the next smaller unit. */
static enum status from_scaled(double months, double days, double us, struct interval *out,
                               struct err *err)
{
    struct interval r;
    double more_days, seconds;

    if (!fits_int(months) || !fits_int(days))
        return out_of_range(err);
    r.months = (int32_t)months;
    r.days = (int32_t)days;
    more_days = whole_us((months - r.months) * DAYS_PER_MONTH);
    seconds = whole_us((days - r.days + more_days - (int)more_days) * 86400);
    if (fabs(seconds) >= 86400) {
        r.days += (int)(seconds / 86400);
        seconds -= (int)(seconds / 86400) * 86400;
    }
    if (__builtin_add_overflow(r.days, (int32_t)more_days, &r.days))
        return out_of_range(err);
    us = rint(us + seconds * 1e6);
    if (!(us >= -0x1p63 && us < 0x1p63))
        return out_of_range(err);
    r.us = (int64_t)us;
    *out = r;
    return ST_OK;
}

enum status interval_multiply(struct interval a, double by, struct interval *out, struct err *err)
{
    return from_scaled(a.months * by, a.days * by, (double)a.us * by, out, err);
}

enum status interval_divide(struct interval a, double by, struct interval *out, struct err *err)
{
    if (by == 0)
        return err_set(err, ST_REJECT, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
    return from_scaled(a.months / by, a.days / by, (double)a.us / by, out, err);
}

/* Days and time with one sign. */
static void align_time(struct interval *io)
{
    if (io->days > 0 && io->us < 0) {
        io->us += US_PER_DAY;
        io->days--;
    } else if (io->days < 0 && io->us > 0) {
        io->us -= US_PER_DAY;
        io->days++;
    }
}

enum status interval_justify_hours(struct interval *io, struct err *err)
{
    if (__builtin_add_overflow(io->days, (int32_t)(io->us / US_PER_DAY), &io->days))
        return out_of_range(err);
    io->us %= US_PER_DAY;
    align_time(io);
    return ST_OK;
}

enum status interval_justify_days(struct interval *io, struct err *err)
{
    if (__builtin_add_overflow(io->months, io->days / DAYS_PER_MONTH, &io->months))
        return out_of_range(err);
    io->days %= DAYS_PER_MONTH;
    if (io->months > 0 && io->days < 0) {
        io->days += DAYS_PER_MONTH;
        io->months--;
    } else if (io->months < 0 && io->days > 0) {
        io->days -= DAYS_PER_MONTH;
        io->months++;
    }
    return ST_OK;
}

enum status interval_justify(struct interval *io, struct err *err)
{
    int64_t days = io->days + io->us / US_PER_DAY;
    int64_t months = io->months + days / DAYS_PER_MONTH;

    io->us %= US_PER_DAY;
    days %= DAYS_PER_MONTH;
    if (months > 0 && (days < 0 || (days == 0 && io->us < 0))) {
        days += DAYS_PER_MONTH;
        months--;
    } else if (months < 0 && (days > 0 || (days == 0 && io->us > 0))) {
        days -= DAYS_PER_MONTH;
        months++;
    }
    if (months > INT32_MAX || months < INT32_MIN)
        return out_of_range(err);
    io->months = (int32_t)months;
    io->days = (int32_t)days;
    align_time(io);
    return ST_OK;
}

/* Timestamps. */

enum status timestamp_plus(int64_t ts, const struct interval *by, const struct zone *zone,
                           int64_t *out, struct err *err)
{
    struct civil c;
    int64_t local, month;
    enum status st = ST_OK;

    if (timestamp_infinite(ts)) {
        *out = ts;
        return ST_OK;
    }
    if (by->months != 0 || by->days != 0) {
        c = civil_of(ts, zone_offset(zone, ts));
        month = c.year * 12 + c.month - 1 + by->months;
        c.year = month >= 0 ? month / 12 : -((11 - month) / 12);
        c.month = (int)(month - c.year * 12) + 1;
        if (by->months != 0 && c.day > civil_month_days(c.year, c.month))
            c.day = civil_month_days(c.year, c.month);
        if (__builtin_add_overflow(c.day, by->days, &c.day))
            return timestamp_out_of_range(err);
        TRY(civil_to_timestamp(&c, 0, &local, err));
        TRY(civil_to_timestamp(&c, zone_offset_of_local(zone, local), &ts, err));
    }
    if (__builtin_add_overflow(ts, by->us, &ts) || ts < TIMESTAMP_MIN || ts > TIMESTAMP_MAX)
        return timestamp_out_of_range(err);
    *out = ts;
out:
    return st;
}

enum status timestamp_minus(int64_t a, int64_t b, struct interval *out, struct err *err)
{
    struct interval r = {0};

    if (timestamp_infinite(a) || timestamp_infinite(b))
        return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                       "cannot subtract infinite timestamps");
    if (__builtin_sub_overflow(a, b, &r.us))
        return out_of_range(err);
    *out = r;
    return interval_justify_hours(out, err);
}

/* Adds to a negative part what one of the next larger unit is worth. */
static void borrow(int64_t *part, int64_t *larger, int64_t worth)
{
    if (*part < 0) {
        *part += worth;
        --*larger;
    }
}

enum status timestamp_age(int64_t a, int64_t b, const struct zone *zone, struct interval *out,
                          struct err *err)
{
    int64_t late = a < b ? b : a, early = a < b ? a : b;
    int sign = a < b ? -1 : 1;
    struct civil l, e;
    int64_t us, days, months;

    if (timestamp_infinite(a) || timestamp_infinite(b))
        return timestamp_out_of_range(err);
    l = civil_of(late, zone_offset(zone, late));
    e = civil_of(early, zone_offset(zone, early));
    us = civil_time_us(&l) - civil_time_us(&e);
    days = l.day - e.day;
    months = (l.year - e.year) * 12 + l.month - e.month;
    borrow(&us, &days, US_PER_DAY);
    /* A month is as long as the one in which the earlier of both lies. */
    borrow(&days, &months, civil_month_days(e.year, e.month));
    *out = (struct interval){sign * us, (int32_t)(sign * days), (int32_t)(sign * months)};
    return ST_OK;
}
