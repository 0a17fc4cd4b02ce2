/*
 * interval.h - lengths of time: months, days and microseconds, which are kept apart.
 *
 * A month is as long as the calendar makes it where an interval is added to a date, and 30 days where two intervals are
 * compared or multiplied; a day is 24 hours there. PostgreSQL's rules. Pure functions; no threads.
 */
#ifndef MRD_SQL_INTERVAL_H
#define MRD_SQL_INTERVAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "sql/types/datum.h"

struct zone;

enum { INTERVAL_TEXT_MAX = 96, DAYS_PER_MONTH = 30 };
#define US_PER_SECOND INT64_C(1000000)
#define US_PER_MINUTE (60 * US_PER_SECOND)
#define US_PER_HOUR   (60 * US_PER_MINUTE)
#define US_PER_DAY    (24 * US_PER_HOUR)

/* Typmod: fields << 16 | digits of seconds, as PostgreSQL has it. Without limit: all bits. */
enum {
    INTERVAL_MONTH = 1 << 1,
    INTERVAL_YEAR = 1 << 2,
    INTERVAL_DAY = 1 << 3,
    INTERVAL_HOUR = 1 << 10,
    INTERVAL_MINUTE = 1 << 11,
    INTERVAL_SECOND = 1 << 12,
    INTERVAL_ALL_FIELDS = 0x7fff,
    INTERVAL_ALL_DIGITS = 0xffff
};
static inline int interval_fields(int32_t typmod)
{
    return typmod < 0 ? INTERVAL_ALL_FIELDS : typmod >> 16 & INTERVAL_ALL_FIELDS;
}

/* " year to month"; "" for all of them, NULL if no type has these. */
const char *interval_fields_text(int fields);

/* '1 day 02:03', '1-2', 'P1DT2H', '3 mons ago' ... The fields of typmod say what a last number without unit is.
 * 22007, 22008, 22015. */
enum status interval_from_text(struct bytes text, int32_t typmod, struct interval *out,
                               struct err *err) MRD_CHECKED;
/* The same under IntervalStyle sql_standard: a minus before the first field is that of all, unless another one has a sign. */
enum status interval_from_standard_text(struct bytes text, int32_t typmod, struct interval *out,
                                        struct err *err) MRD_CHECKED;
/* IntervalStyle postgres: "1 year 2 mons -3 days +04:05:06.7"; returns the length. */
size_t interval_text(const struct interval *v, char out[INTERVAL_TEXT_MAX]);
/* IntervalStyle postgres_verbose: "@ 1 year 2 mons -3 days 4 hours 5 mins 6.7 secs ago". */
size_t interval_verbose_text(const struct interval *v, char out[INTERVAL_TEXT_MAX]);
/* IntervalStyle sql_standard: "1-2", "-3 4:05:06.7"; "+1-2 -3 +4:05:06.7" where the standard has no such interval. */
size_t interval_standard_text(const struct interval *v, char out[INTERVAL_TEXT_MAX]);
/* IntervalStyle iso_8601: "P1Y2M-3DT4H5M6.7S". */
size_t interval_iso_text(const struct interval *v, char out[INTERVAL_TEXT_MAX]);
/* Cuts what the typmod leaves out, and rounds seconds. */
void interval_fit(struct interval *io, int32_t typmod);

__int128 interval_total_us(const struct interval *v); /* what they are compared by */

/* All: 22008 "interval out of range". */
enum status interval_add(struct interval a, struct interval b, struct interval *out,
                         struct err *err) MRD_CHECKED;
enum status interval_negate(struct interval a, struct interval *out, struct err *err) MRD_CHECKED;
/* Parts of months go into days, parts of days into hours. */
enum status interval_multiply(struct interval a, double by, struct interval *out,
                              struct err *err) MRD_CHECKED;
enum status interval_divide(struct interval a, double by, struct interval *out,
                            struct err *err) MRD_CHECKED; /* 22012 */
/* 24 hours make a day, 30 days a month, or both; all parts get one sign. */
enum status interval_justify_hours(struct interval *io, struct err *err) MRD_CHECKED;
enum status interval_justify_days(struct interval *io, struct err *err) MRD_CHECKED;
enum status interval_justify(struct interval *io, struct err *err) MRD_CHECKED;

/* A timestamp moved: first by months, whose last days bound the day, then by days, both on the clocks of `zone` (NULL: UTC, or a
 * timestamp without zone), then by time. Infinity stays. */
enum status timestamp_plus(int64_t ts, const struct interval *by, const struct zone *zone,
                           int64_t *out, struct err *err) MRD_CHECKED;
/* a - b in days and time. */
enum status timestamp_minus(int64_t a, int64_t b, struct interval *out,
                            struct err *err) MRD_CHECKED;
/* a - b in years, months, days and time, as calendars and clocks of the zone show both. */
enum status timestamp_age(int64_t a, int64_t b, const struct zone *zone, struct interval *out,
                          struct err *err) MRD_CHECKED;

#endif
