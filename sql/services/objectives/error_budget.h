/*
 * error_budget.h - one node's counts of good and bad statements over 30 days, and what counts mean
 * for an objective.
 *
 * Counts are kept by minute, hour and day of the wall clock. Only the node that a series belongs to
 * adds to it, and other nodes hold copies. A bucket only grows, so copies are merged by taking the
 * maximum, in any order and any number of times. Pure functions; times are Unix times.
 */
#ifndef MRD_SQL_ERROR_BUDGET_H
#define MRD_SQL_ERROR_BUDGET_H

#include "base/bytes.h"

struct tally {
    uint64_t good, bad;
};

/* A window includes the current minute, hour or day, so it is longer than its name by up to one. */
enum budget_window { WINDOW_5M, WINDOW_30M, WINDOW_1H, WINDOW_6H, WINDOW_3D, WINDOW_30D, WINDOWS };
/* The budget covers the last window, and the others have burn rates. */
enum { BURN_WINDOWS = WINDOW_30D };

enum { SERIES_MINUTES = 61, SERIES_HOURS = 73, SERIES_DAYS = 31 };

struct series_bucket {
    uint32_t period;  /* minutes, hours or days since 1970 */
    uint64_t version; /* of the series when the bucket last changed; 0: unused */
    struct tally tally;
};

/* Zeroed memory is an empty series. */
struct series {
    uint64_t version; /* grows with each change, and with the clock across restarts */
    struct series_bucket buckets[SERIES_MINUTES + SERIES_HOURS + SERIES_DAYS];
};

void series_add(struct series *s, int64_t now_ms, struct tally more);
/* Adds the series' counts to those of each window. */
void series_sum(const struct series *s, int64_t now_ms, struct tally io[static WINDOWS]);
/* Returns whether all of its counts are older than the longest window. */
bool series_has_expired(const struct series *s, int64_t now_ms);

/* Encodes the buckets that a copy of version `known` lacks; 0 gives all. */
void series_encode(const struct series *s, uint64_t known, struct buf *out);
/* Malformed bytes set rd->bad. */
void series_decode(struct rd *rd, struct series *out);
void series_merge(struct series *into, const struct series *from);

/* In order of urgency. */
enum budget_state { BUDGET_OK, BUDGET_SLOW_BURN, BUDGET_MISSED, BUDGET_FAST_BURN, BUDGET_STATES };

/* Returns "5m", "1h" and so on. */
const char *budget_window_name(enum budget_window window);
const char *budget_state_name(enum budget_state state);
/* Returns the share of bad statements divided by the allowed share, or 0 without statements. */
double budget_burn_rate(struct tally tally, uint32_t allowed_ppm);
/* Returns the unspent share of the budget, which is negative once the objective is missed. */
double budget_remaining(const struct tally windows[static WINDOWS], uint32_t allowed_ppm);
enum budget_state budget_judge(const struct tally windows[static WINDOWS], uint32_t allowed_ppm);

#endif
