/*
 * exec_foreign_batch.h - prepares many queued events at once, so that they share round trips.
 *
 * Events are still settled one by one and in order. A batch locks the keys that its events remove,
 * lists the rows that refer to them, and prefetches what settling will read.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_FOREIGN_BATCH_H
#define MRD_SQL_EXEC_FOREIGN_BATCH_H

#include "sql/exec/exec_foreign_int.h"

enum { CHILD_LIST_MAX = 32 }; /* more rows are worth round trips of their own */

/* The rows that refer to one key in the batch's snapshot. They are not locked yet. */
struct child_list {
    struct bytes *row_keys;
    size_t n;
};

/* Call before the event at f->at is settled. Starts a new batch there if the last one has ended. */
enum status batch_prepare(struct foreign *f, struct err *err) MRD_CHECKED;
void batch_end(struct foreign *f);

/* Returns whether the events from f->at up to `end` are prefetched, keep_parents() included. */
bool batch_has_prefetched(const struct foreign *f, size_t end);
/* Returns the timestamp of txn_fence_keys() for the event at f->at. */
tstamp batch_ts(const struct foreign *f);
/* Returns the children of the event at f->at, or NULL if they must be searched for. A list is
 * returned only once, because the action makes it obsolete. */
const struct child_list *batch_take_children(struct foreign *f);
/* Reports that an action has updated a row, which may refer to a key of the batch now. */
enum status batch_note_update(struct foreign *f, const struct table *t, const struct datum *old,
                              const struct datum *fresh, struct err *err) MRD_CHECKED;

#endif
