/*
 * change_reader.h - the tracked writes of some key spans, in the order of (timestamp, key).
 *
 * Hides tablets and their leaders. A reader holds no lock and nothing at any leader: it asks for
 * changes only when its caller does, and buffers one answer for each tablet.
 * Thread: one at a time; calls block. After an error the reader can only be closed.
 */
#ifndef MRD_TXN_CHANGES_CHANGE_READER_H
#define MRD_TXN_CHANGES_CHANGE_READER_H

#include "storage/mvcc/mvcc_changes.h"
#include "txn/txn.h"

struct change_reader;
struct change_waiter;

/* Opens a reader of the changes with timestamps above `after`. */
struct change_reader *change_reader_open(struct txn_space *s, tstamp after);
/* Adds a span, before the first read. It lies in one table and overlaps no other span. */
void change_reader_add(struct change_reader *r, struct bytes start, struct bytes end);
void change_reader_close(struct change_reader *r); /* NULL is fine */

/* Returns the next change at or below `through`, valid until the next call. ST_NOTFOUND: all of
 * them were returned, and `through` has passed. 72000: the history is gone. */
enum status change_reader_next(struct change_reader *r, tstamp through,
                               const struct txn_patience *how, struct row_change *out,
                               struct err *err) MRD_CHECKED;

/* Waits until there is a change, or for wait_ns. *out_through is the timestamp to read through
 * next: that of a change, or else the present. */
enum status change_reader_wait(struct change_reader *r, int64_t wait_ns,
                               const struct txn_patience *how, tstamp *out_through,
                               struct err *err) MRD_CHECKED;
/* For a caller that waits in short steps: the requests of a wait stay parked for at least ahead_ns,
 * instead of being sent anew in each step. */
void change_reader_wait_ahead(struct change_reader *r, int64_t ahead_ns);

/* Makes a reader non-blocking, before its first read. Where change_reader_next() would wait for an
 * answer, it returns ST_NOTFOUND with change_reader_is_pending() true; the answer wakes `w`. */
void change_reader_attach(struct change_reader *r, struct change_waiter *w);
bool change_reader_is_pending(const struct change_reader *r);
/* One step of change_reader_wait(), for such a reader. It requests the changes up to `want`, which
 * may be in the future. *out_through is the timestamp of a change, or 0; then the next call is due
 * at a wake, or after *out_pause_ns unless that is negative. */
enum status change_reader_poll(struct change_reader *r, tstamp want, tstamp *out_through,
                               int64_t *out_pause_ns, struct err *err) MRD_CHECKED;

/* Narrows [*io_start, *io_end) to the range from the reader's first key to its last. The result
 * may be empty, and is valid until the reader is closed. */
void change_reader_narrow(const struct change_reader *r, struct bytes *io_start,
                          struct bytes *io_end);
/* Returns the tablet that a pending reader waits for, or 0. */
group_id change_reader_awaited(const struct change_reader *r);
/* Returns whether two keys are in one tablet, as far as this node knows. */
bool change_keys_share_tablet(struct txn_space *s, struct bytes first, struct bytes second);

#endif
