/*
 * expiry_head_start.h - decides whether the row expiry job pauses for a background DELETE.
 *
 * A long DELETE that is making progress goes first, so that rows usually disappear in the order in
 * which they expired. The pause is bounded, and pauses take at most a fifth of the job's time.
 * Pure functions of monotonic times. Thread: one at a time.
 */
#ifndef MRD_SQL_SERVICES_EXPIRY_HEAD_START_H
#define MRD_SQL_SERVICES_EXPIRY_HEAD_START_H

#include <stdbool.h>
#include <stdint.h>

enum {
    HEAD_START_MAX_S = 40,
    HEAD_START_STALL_S = 5,    /* without progress for this long, a head start ends */
    HEAD_START_REST_FACTOR = 4 /* the next one begins this many times its length later, or more */
};

/* Zeroed memory is a state without a head start. */
struct head_start {
    bool is_running;
    int64_t began_ns, next_allowed_ns;
    int64_t progress_ns, progress_cpu_ns; /* when progress was last seen; the CPU time then */
};

/* Begins a head start, unless one is running or the last one ended too recently. */
void head_start_begin(struct head_start *h, int64_t now_ns);
/* Reports the CPU time of the deleting threads. A DELETE that waits, for a lock or anything else,
 * uses almost none, which does not count as progress. */
void head_start_note_cpu(struct head_start *h, int64_t now_ns, int64_t cpu_ns);
/* Returns whether the head start continues. Ends it if it has stalled or used up its time. */
bool head_start_continues(struct head_start *h, int64_t now_ns);
void head_start_end(struct head_start *h, int64_t now_ns);

#endif
