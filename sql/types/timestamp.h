/*
 * timestamp.h - points in time as text: PostgreSQL's ISO style, in any time zone.
 *
 * A timestamp is microseconds since the Unix epoch, proleptic Gregorian, 4714 BC to 294246 AD, or one of the
 * infinities. Pure functions; no threads, no clock.
 */
#ifndef MRD_SQL_TIMESTAMP_H
#define MRD_SQL_TIMESTAMP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "sql/types/datum.h"

struct zone;

#define TIMESTAMP_INFINITY     INT64_MAX
#define TIMESTAMP_NEG_INFINITY INT64_MIN
/* 2000-01-01 UTC, from which PostgreSQL's wire counts. */
#define TIMESTAMP_PG_EPOCH_US INT64_C(946684800000000)
/* First and last microsecond that a finite timestamp may have. */
#define TIMESTAMP_MIN INT64_C(-210866803200000000)
#define TIMESTAMP_MAX INT64_C(9223371244799999999) /* 294246-12-31: days of room for zones */

enum { TIMESTAMP_TEXT_MAX = 64, TIME_DIGITS_MAX = 6 };

struct civil {
    int64_t year; /* astronomical: 0 is 1 BC */
    int month;    /* 1..12 */
    int day;      /* 1..31 */
    int hour;
    int minute;
    int second;
    int us;
};

/* Calendar fields as seen zone_s seconds east of UTC. ts must be finite. */
struct civil civil_of(int64_t ts, int32_t zone_s);
/* 22008 if it is out of range. Fields beyond their range carry over. */
enum status civil_to_timestamp(const struct civil *c, int32_t zone_s, int64_t *out,
                               struct err *err) MRD_CHECKED;
/* Days since 1970-01-01 of the date, and the date of a day. */
int64_t civil_days(const struct civil *c);
void civil_set_days(struct civil *c, int64_t days);
int civil_month_days(int64_t year, int month);
int64_t civil_time_us(const struct civil *c); /* since midnight */
int civil_weekday(const struct civil *c);     /* 0 is Sunday */
int civil_day_of_year(const struct civil *c); /* 1.. */
int civil_iso_week(const struct civil *c, int64_t *out_year);

static inline bool timestamp_infinite(int64_t ts) /* or date */
{
    return ts == TIMESTAMP_INFINITY || ts == TIMESTAMP_NEG_INFINITY;
}
/* A date is days since 1970-01-01, 4714-11-24 BC to 5874897-12-31, or an infinity. */
bool date_ok(int64_t days);
enum status timestamp_out_of_range(struct err *err); /* 22008 */
/* To so many digits of seconds; halves away from 0. */
int64_t time_round(int64_t us, int digits);
/* 24:00:00 and 23:59:60 are the ends of a day. */
bool time_of_day_ok(int hour, int minute, int second, int us);

/* Text in: ISO dates and times, with or without zone, 'now', 'today', 'epoch', 'infinity' ... `zone` is the
 * session's, for text without one; NULL is UTC. 22007, 22008, 22009. */
enum status timestamp_from_text(struct bytes text, const struct zone *zone, int64_t now_us,
                                int64_t *out, struct err *err) MRD_CHECKED;
/* What text may refer to: the session's zone and "now". */
struct time_source {
    const struct zone *zone; /* NULL is UTC */
    int64_t now_us;
    enum date_order order;
    bool *now_read; /* set if now_us is used; may be NULL */
};
enum status zoned_from_text(struct bytes text, const struct time_source *src, int64_t *out,
                            struct err *err) MRD_CHECKED; /* timestamp_from_text() */
/* The same without time zone (one that is written is not looked at); a date; a time of day with or without zone. */
enum status local_from_text(struct bytes text, const struct time_source *src, int64_t *out,
                            struct err *err) MRD_CHECKED;
enum status date_from_text(struct bytes text, const struct time_source *src, int64_t *out,
                           struct err *err) MRD_CHECKED;
enum status time_from_text(struct bytes text, bool zoned, const struct time_source *src,
                           struct time_tz *out, struct err *err) MRD_CHECKED;

/* "2024-02-29 12:00:00.5+00"; returns the length. */
size_t timestamp_text(int64_t ts, int32_t zone_s, char out[TIMESTAMP_TEXT_MAX]);
/* Without zone; a date; a time of day, zone_s: NULL for none. */
size_t local_text(int64_t ts, char out[TIMESTAMP_TEXT_MAX]);
size_t date_text(int64_t days, char out[TIMESTAMP_TEXT_MAX]);
size_t time_text(int64_t us, const int32_t *zone_s, char out[TIMESTAMP_TEXT_MAX]);

/* date_style.c: a finite date or timestamp in another form than ISO's. zone: for a timestamptz. */
size_t styled_text(const struct datum *d, enum date_form form, enum date_order order,
                   const struct zone *zone, char out[TIMESTAMP_TEXT_MAX]);

#endif
