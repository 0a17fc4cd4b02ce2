/*
 * statement_counts.h - what is counted for one fingerprint: sums, and a histogram of durations.
 * Pure functions.
 */
#ifndef MRD_SQL_STATEMENT_COUNTS_H
#define MRD_SQL_STATEMENT_COUNTS_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/time_account.h"

/* Two buckets for each power of two, from 1 us to over an hour. */
enum { STATEMENT_BUCKETS = 64, STATEMENT_BUCKET_SHIFT = 10 };

/* Zeroed memory is empty. */
struct statement_counts {
    int64_t calls, rows, errors, retries;
    int64_t total_ns, min_ns, max_ns;
    double square_ns; /* sum of the squared durations */
    int64_t split_ns[TIME_KINDS];
    int64_t buckets[STATEMENT_BUCKETS];
};

/* Counts a call in everything except total_ns. */
static inline void statement_counts_call(struct statement_counts *c, int64_t ns)
{
    uint64_t units = (uint64_t)ns >> STATEMENT_BUCKET_SHIFT;
    int power = 63 - __builtin_clzll(units | 2);
    uint64_t bucket = 2 * (uint64_t)(power - 1) + (units >> (power - 1));

    c->buckets[bucket < STATEMENT_BUCKETS ? bucket : STATEMENT_BUCKETS - 1]++;
    if (c->calls++ == 0 || ns < c->min_ns)
        c->min_ns = ns;
    if (ns > c->max_ns)
        c->max_ns = ns;
    c->square_ns += (double)ns * (double)ns;
}

void statement_counts_merge(struct statement_counts *into, const struct statement_counts *from);
/* Removes an earlier state of the same counts. The extremes stay, and only bound the quantiles. */
void statement_counts_subtract(struct statement_counts *c, const struct statement_counts *earlier);
/* Estimates quantile q (0 to 1) of the durations, in nanoseconds. */
double statement_counts_quantile(const struct statement_counts *c, double q);
double statement_counts_stddev(const struct statement_counts *c);
/* Returns the time that no part of the split covers. */
int64_t statement_counts_execution_ns(const struct statement_counts *c);

void statement_counts_encode(const struct statement_counts *c, struct buf *out);
/* Sets rd->bad if the input is malformed. */
void statement_counts_decode(struct rd *rd, struct statement_counts *out);

#endif
