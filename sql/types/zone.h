/*
 * zone.h - time zones: how far a place was, is and will be from UTC.
 *
 * By name from the system's tzdata (/usr/share/zoneinfo, RFC 8536), by hours ("-5"), or by a POSIX rule
 * ("CET-1CEST,M3.5.0,M10.5.0/3"). libc knows one zone a process; here each session has its own. A zone does not change
 * once it is loaded; no threads, and no file after zone_load().
 */
#ifndef MRD_SQL_ZONE_H
#define MRD_SQL_ZONE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ZONE_NAME_MAX = 128, ZONE_ABBREVIATION_MAX = 10 };

/* "CEST", "+0330"; one that is longer is cut. */
struct zone_abbreviation {
    char s[ZONE_ABBREVIATION_MAX];
};

/* Mm.w.d: the w-th (5: the last) day d of month m; otherwise a day of the year, from 1 (Jn) or from 0. */
struct zone_day {
    enum { ZONE_DAY_OF_MONTH, ZONE_DAY_FROM_1, ZONE_DAY_FROM_0 } kind;
    int month, week, day;
    int32_t time_s;
};

/* Zeroed memory is UTC. */
struct zone {
    char name[ZONE_NAME_MAX]; /* as SHOW has it */
    /* The offset is offsets[i] from at[i] (seconds since the epoch) on, and first_s before at[0]. */
    int64_t *at;
    int32_t *offsets;
    size_t n;
    int32_t first_s;
    struct zone_abbreviation *called; /* n + 1 of them: before at[0], then from each at[i] on */
    /* From at[n - 1] on, if there is a rule. */
    bool ruled, has_dst;
    int32_t std_s, dst_s;
    struct zone_abbreviation std_called, dst_called;
    struct zone_day to_dst, to_std;
};

/* As SET TIME ZONE takes it; names in any case. False if there is none of this name; *out is untouched. */
bool zone_load(const char *name, struct zone *out);
/* As text and AT TIME ZONE name one: no hours alone, and "+3" is a POSIX rule, which is west of UTC. */
bool zone_find(const char *name, struct zone *out);
/* For the few abbreviations, in lower case, whose offset has changed over time: a zone with the offset
 * that it had at each date. False for all others, and under TEXT_RULES_ORIGINAL. */
bool zone_of_abbreviation(const char *name, struct zone *out);
void zone_fini(struct zone *z);

/* Seconds east of UTC at a point in time, in microseconds since the epoch. NULL is UTC. */
int32_t zone_offset(const struct zone *z, int64_t ts);
/* What the time there is called then; good as long as the zone. */
const char *zone_abbreviation(const struct zone *z, int64_t ts);
/* For a time as clocks there showed it, as if it were UTC. A time that the clocks skipped is read with the offset before
 * the gap, one that they showed twice with the later one, as PostgreSQL does. */
int32_t zone_offset_of_local(const struct zone *z, int64_t local);

#endif
