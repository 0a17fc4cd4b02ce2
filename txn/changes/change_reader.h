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

#endif
