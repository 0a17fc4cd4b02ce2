/*
 * coverage.h - which survivor can supply which keys at which time. For recovery/salvage only.
 *
 * Pure functions over reports. Keys that were dropped by the time in question need no survivor.
 */
#ifndef MRD_RECOVERY_SALVAGE_COVERAGE_H
#define MRD_RECOVERY_SALVAGE_COVERAGE_H

#include "recovery/salvage/plan.h"

struct coverage {
    const struct recover_report *reports;
    size_t n_reports;
    const struct recover_report *catalog; /* supplies the dropped spans; may be NULL */
};

/* A walk over a span, which assigns each key to the newest replica that qualifies. */
struct coverage_walk {
    const struct coverage *coverage;
    struct key_span rest; /* the keys that are still to come */
    bool done;
    tstamp dead_at; /* skips the keys that were dropped by then */
    tstamp history; /* a replica qualifies if its GC horizon is at or below this */
};

/* One step of a walk. `holding` is NULL if no replica qualifies. */
struct coverage_step {
    struct key_span span;
    node_id node;
    const struct recover_holding *holding;
};

/* Returns false at the end of the span. */
bool coverage_next(struct coverage_walk *w, struct coverage_step *out);

/* The highest timestamp at or below `t` at which all of the span can be read, or 0 if there is
 * none. If the result is below `t`, *out_limit is the step that is responsible. */
tstamp coverage_highest(const struct coverage *c, struct key_span span, tstamp t,
                        struct coverage_step *out_limit);

/* True if some survivor has each key of the span, at any time from `since` on. */
bool coverage_is_held(const struct coverage *c, struct key_span span, tstamp dead_at, tstamp since);
/* True if the survivors can still form a quorum for every key. */
bool coverage_has_majority(const struct coverage *c);

#endif
