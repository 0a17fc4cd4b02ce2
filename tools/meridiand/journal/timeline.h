/*
 * timeline.h - the events that go into the history, each with the node's clock interval.
 *
 * It keeps all warnings and errors, and the other events that tell of a change. Their fields are
 * redacted like those of a debug bundle. Thread: any; its lock is a leaf.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_TIMELINE_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_TIMELINE_H

#include "base/bytes.h"
#include "timesvc/tt.h"

enum { TIMELINE_REPEATS_MAX = 60 }; /* events of one name in a minute; more are only counted */

struct journal;
struct timeline;

struct timeline_event {
    enum log_level level;
    const char *name;
    struct bytes fields;
    int64_t time_us;         /* 0: now, by the wall clock and by the node's bounded clock */
    struct tt_interval when; /* read only if time_us is set */
};

struct timeline *timeline_new(node_id node);
void timeline_free(struct timeline *t);
/* Borrows the clock until it is replaced. Without one (NULL), events have no interval. */
void timeline_set_clock(struct timeline *t, struct tt *tt);

/* Takes any event of the log, and ignores those that the history does not keep. */
void timeline_offer(struct timeline *t, enum log_level level, const char *name,
                    struct bytes fields);
void timeline_add(struct timeline *t, const struct timeline_event *event);
/* Moves the events to the journal. */
void timeline_flush(struct timeline *t, struct journal *to);

#endif
