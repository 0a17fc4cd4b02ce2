/*
 * tt_local.h - the clock of a node that has no peers: the system clock, made monotonic.
 *
 * A node that runs alone compares its timestamps only with its own, so it needs no bound on its
 * error. It needs a clock that never goes back, across steps of the system clock and across
 * restarts (W14). This clock runs slightly slow and jumps forward to the system clock at each
 * poll. A file records the last mapping and a limit that no reading exceeds.
 *
 * Thread: the poller's.
 */
#ifndef MRD_TIMESVC_TT_LOCAL_H
#define MRD_TIMESVC_TT_LOCAL_H

#include "base/status.h"
#include "timesvc/tt_page.h"

enum {
    TT_LOCAL_SLOW_PPM = 500, /* the rate at which the system clock catches up with this one */
    TT_LOCAL_LIMIT_S = 20    /* how far ahead the limit is set; it is renewed halfway there */
};

struct tt_local;

/* Opens or creates the file. XX001 if it is damaged. */
enum status tt_local_open(const char *path, struct tt_local **out, struct err *err) MRD_CHECKED;
/* Returns the mapping to publish, given simultaneous readings of the raw and the system clock.
 * After a failure the previous mapping stays valid until it expires. */
enum status tt_local_step(struct tt_local *c, int64_t raw_ns, int64_t utc_ns, struct tt_map *out,
                          struct err *err) MRD_CHECKED;
/* The clock must have no readers any more. NULL is fine. */
void tt_local_close(struct tt_local *c, int64_t raw_ns);

/* Returns a time that no reading of the clock in the file has exceeded; 0 if there is no file. */
enum status tt_local_highest(const char *path, int64_t raw_ns, tstamp *out,
                             struct err *err) MRD_CHECKED;

#endif
