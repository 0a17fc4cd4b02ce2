/*
 * commit_reader.h - every change that one commit made, rebuilt from its net effect and its steps.
 *
 * A row's old value, the values in its steps and its new value form a chain, whose links are the
 * changes. They come by key, each with its place in the transaction (LR4).
 * Thread: one at a time; calls block. After an error it can only be finished.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_COMMIT_READER_H
#define MRD_SQL_CHANGES_REPLICATION_COMMIT_READER_H

#include "sql/changes/stream/stream.h"
#include "txn/changes/steps.h"

struct row_state {
    bool exists;
    struct buf value;
};

/* Zeroed memory can be begun. */
struct commit_reader {
    struct stream *stream;     /* borrowed; it has the option `with_steps` */
    struct stream_event ahead; /* the last one that the stream has returned */
    enum { AHEAD_UNUSED, AHEAD_USED, AHEAD_END } ahead_is;
    tstamp ts;
    const struct catalog *catalog; /* borrowed from the stream */
    /* The row whose chain is being read, unless `table` is NULL. */
    const struct table *table;
    struct buf key;
    struct step_id step; /* of the change that follows `current` */
    struct row_state previous, current, last;
};

/* Moves to the stream's next commit at or below `through`, and sets `ts` and `catalog`.
 * ST_NOTFOUND: there is none. */
enum status commit_reader_begin(struct commit_reader *r, struct stream *s, tstamp through,
                                struct err *err) MRD_CHECKED;
/* Returns the commit's next event, valid until the next call; ST_NOTFOUND after the last. */
enum status commit_reader_next(struct commit_reader *r, struct stream_event *out,
                               struct step_id *out_step, struct err *err) MRD_CHECKED;
void commit_reader_fini(struct commit_reader *r);

#endif
