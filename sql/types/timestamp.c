#include "sql/types/timestamp.h"

#include <stdio.h>
#include <stdlib.h>

#include "sql/types/interval.h"

#define US_PER_S US_PER_SECOND
/* 4714-11-24 BC, 5874897-12-31 */
#define DATE_MIN INT64_C(-2440588)
#define DATE_MAX INT64_C(2145042905)

/* Days since 1970-01-01 of a proleptic Gregorian date, by counting years from March. */
static int64_t days_from_civil(int64_t y, int m, int d)
{
    int64_t era;
    int64_t yoe;
    int64_t doy;

    y -= m <= 2;
    era = (y >= 0 ? y : y - 399) / 400;
    yoe = y - era * 400;
    doy = (153 * (m + (m > 2 ? -3 : 9)) + 2) / 5 + d - 1;
    return era * 146097 + yoe * 365 + yoe / 4 - yoe / 100 + doy - 719468;
}

static void civil_from_days(int64_t z, struct civil *out)
{
    int64_t era;
    int64_t doe;
    int64_t yoe;
    int64_t doy;
    int64_t mp;

    z += 719468;
    era = (z >= 0 ? z : z - 146096) / 146097;
    doe = z - era * 146097;
    yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
    doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
    mp = (5 * doy + 2) / 153;
    out->day = (int)(doy - (153 * mp + 2) / 5 + 1);
    out->month = (int)(mp < 10 ? mp + 3 : mp - 9);
    out->year = yoe + era * 400 + (out->month <= 2);
}

struct civil civil_of(int64_t ts, int32_t zone_s)
{
    int64_t local = ts + zone_s * US_PER_S;
    int64_t days = local / US_PER_DAY;
    int64_t rest = local % US_PER_DAY;
    struct civil c;

    if (rest < 0) {
        rest += US_PER_DAY;
        days--;
    }
    civil_from_days(days, &c);
    c.us = (int)(rest % US_PER_S);
    rest /= US_PER_S;
    c.second = (int)(rest % 60);
    c.minute = (int)(rest / 60 % 60);
    c.hour = (int)(rest / 3600);
    return c;
}

enum status timestamp_out_of_range(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range");
}

enum status civil_to_timestamp(const struct civil *c, int32_t zone_s, int64_t *out, struct err *err)
{
    int64_t year = c->year + (c->month - 1) / 12;
    int month = (c->month - 1) % 12;
    int64_t days;
    __int128 ts;

    if (month < 0) {
        month += 12;
        year--;
    }
    if (c->year > 300000 || c->year < -5000)
        return timestamp_out_of_range(err);
    days = days_from_civil(year, month + 1, 1) + c->day - 1;
    ts = (__int128)days * US_PER_DAY +
         ((int64_t)c->hour * 3600 + (int64_t)c->minute * 60 + c->second - zone_s) * US_PER_S +
         c->us;
    if (ts < TIMESTAMP_MIN || ts > TIMESTAMP_MAX)
        return timestamp_out_of_range(err);
    *out = (int64_t)ts;
    return ST_OK;
}

int64_t civil_days(const struct civil *c)
{
    return days_from_civil(c->year, c->month, c->day);
}

void civil_set_days(struct civil *c, int64_t days)
{
    civil_from_days(days, c);
}

int civil_month_days(int64_t year, int month)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

    return days[month - 1] + (leap && month == 2);
}

int64_t civil_time_us(const struct civil *c)
{
    return ((int64_t)c->hour * 3600 + (int64_t)c->minute * 60 + c->second) * US_PER_S + c->us;
}

bool date_ok(int64_t days)
{
    return days >= DATE_MIN && days <= DATE_MAX;
}

int64_t time_round(int64_t us, int digits)
{
    static const int units[] = {1000000, 100000, 10000, 1000, 100, 10, 1};
    int64_t unit = units[digits];

    return us < 0 ? -((unit / 2 - us) / unit * unit) : (us + unit / 2) / unit * unit;
}

bool time_of_day_ok(int hour, int minute, int second, int us)
{
    struct civil c = {.hour = hour, .minute = minute, .second = second, .us = us};

    return hour >= 0 && hour <= 24 && minute >= 0 && minute < 60 && second >= 0 && second <= 60 &&
           us >= 0 && us <= US_PER_S && civil_time_us(&c) <= US_PER_DAY;
}

int civil_weekday(const struct civil *c)
{
    int64_t days = days_from_civil(c->year, c->month, c->day);

    return (int)(((days + 4) % 7 + 7) % 7); /* 1970-01-01 was a Thursday */
}

int civil_day_of_year(const struct civil *c)
{
    return (int)(days_from_civil(c->year, c->month, c->day) - days_from_civil(c->year, 1, 1)) + 1;
}

/* ISO 8601: week 1 holds the year's first Thursday. */
int civil_iso_week(const struct civil *c, int64_t *out_year)
{
    int64_t days = days_from_civil(c->year, c->month, c->day);
    int64_t thursday = days - (civil_weekday(c) + 6) % 7 + 3;
    struct civil t;

    civil_from_days(thursday, &t);
    *out_year = t.year;
    return (civil_day_of_year(&t) - 1) / 7 + 1;
}

/* Text out. */

static size_t put_zone(char *out, size_t room, int32_t zone_s)
{
    int abs_s = abs(zone_s);
    int n = snprintf(out, room, "%c%02d", zone_s < 0 ? '-' : '+', abs_s / 3600);

    if (abs_s % 3600 != 0 || abs_s >= 100 * 3600) /* three digits alone mean hours and minutes */
        n += snprintf(out + n, room - (size_t)n, ":%02d", abs_s / 60 % 60);
    if (abs_s % 60 != 0)
        n += snprintf(out + n, room - (size_t)n, ":%02d", abs_s % 60);
    return (size_t)n;
}

static size_t put_special(int64_t v, char *out)
{
    return (size_t)snprintf(out, TIMESTAMP_TEXT_MAX, "%s", v > 0 ? "infinity" : "-infinity");
}

static size_t put_date(char *out, const struct civil *c)
{
    return (size_t)snprintf(out, TIMESTAMP_TEXT_MAX, "%04lld-%02d-%02d",
                            (long long)(c->year > 0 ? c->year : 1 - c->year), c->month, c->day);
}

static size_t put_time(char *out, const struct civil *c)
{
    size_t n = (size_t)snprintf(out, 16, "%02d:%02d:%02d", c->hour, c->minute, c->second);

    if (c->us != 0) {
        n += (size_t)snprintf(out + n, 8, ".%06d", c->us);
        while (out[n - 1] == '0')
            n--;
    }
    return n;
}

static size_t put_era(char *out, const struct civil *c)
{
    return c->year > 0 ? 0 : (size_t)snprintf(out, 4, " BC");
}

/* zone_s: NULL for none */
static size_t put_point(int64_t ts, const int32_t *zone_s, char *out)
{
    struct civil c;
    size_t n;

    if (timestamp_infinite(ts))
        return put_special(ts, out);
    c = civil_of(ts, zone_s == NULL ? 0 : *zone_s);
    n = put_date(out, &c);
    out[n++] = ' ';
    n += put_time(out + n, &c);
    if (zone_s != NULL)
        n += put_zone(out + n, TIMESTAMP_TEXT_MAX - n, *zone_s);
    return n + put_era(out + n, &c);
}

size_t timestamp_text(int64_t ts, int32_t zone_s, char out[TIMESTAMP_TEXT_MAX])
{
    return put_point(ts, &zone_s, out);
}

size_t local_text(int64_t ts, char out[TIMESTAMP_TEXT_MAX])
{
    return put_point(ts, NULL, out);
}

size_t date_text(int64_t days, char out[TIMESTAMP_TEXT_MAX])
{
    struct civil c = {0};
    size_t n;

    if (timestamp_infinite(days))
        return put_special(days, out);
    civil_set_days(&c, days);
    n = put_date(out, &c);
    return n + put_era(out + n, &c);
}

size_t time_text(int64_t us, const int32_t *zone_s, char out[TIMESTAMP_TEXT_MAX])
{
    struct civil c = civil_of(us, 0);
    size_t n;

    if (us == US_PER_DAY)
        c.hour = 24;
    n = put_time(out, &c);
    return zone_s == NULL ? n : n + put_zone(out + n, TIMESTAMP_TEXT_MAX - n, *zone_s);
}
