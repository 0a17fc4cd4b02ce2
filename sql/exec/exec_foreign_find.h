/*
 * exec_foreign_find.h - finds the rows that refer to a key which was deleted or changed (Q12).
 *
 * The key is locked, so no new reference can appear. The rows are looked for in a snapshot, and
 * only those that refer to the key are locked. At cluster version 1 the span that would hold them
 * is locked instead.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_FOREIGN_FIND_H
#define MRD_SQL_EXEC_FOREIGN_FIND_H

#include "sql/exec/exec_foreign_int.h"

/* The part of an index of the child table that holds all rows which refer to a key. */
struct child_span {
    const struct index *index;
    struct bytes start, end;
    bool exact; /* it holds no other rows */
};
struct child_span child_span_of(struct foreign *f, const struct event *e, struct arena *mem);

/* A row of such a span. */
struct candidate {
    struct bytes row_key;
    /* The key that it refers to, in the parent's types; NULL if the span is exact. */
    const struct datum *key;
};

/* Reads the rows of a span that refer to any key. */
struct child_reader {
    struct foreign *f;
    const struct link *link;
    struct child_span span;
    tstamp ts;          /* of the snapshot; 0: the span is locked */
    enum txn_lock lock; /* of the reads */
    struct txn_scan *scan;
    struct scanned_index scanned;
    bool ended;
    struct candidate rows[TXN_GETS_MAX];
    size_t n_rows;
};
/* The caller fills in the first five fields. Replaces `rows`, which may be none, by the next ones.
 * Resets the row_mem of `f`, in which they live. */
enum status child_reader_next(struct child_reader *r, struct err *err) MRD_CHECKED;
void child_reader_close(struct child_reader *r);

/* Converts a child's row into the key that it refers to, in row_mem. *out is NULL if a part is. */
enum status referenced_key(struct foreign *f, const struct link *l, const struct datum *row,
                           const struct datum **out, struct err *err) MRD_CHECKED;
int referenced_key_cmp(const struct link *l, const struct datum *a, const struct datum *b);
/* Decodes all columns of a child's row into row_mem. */
enum status child_decode(struct foreign *f, const struct link *l, const struct mvcc_item *item,
                         struct datum **out, struct err *err) MRD_CHECKED;

/* Returns the lock that the event's action needs on a child. */
enum txn_lock child_lock(const struct event *e);
/* Locks the rows that refer to the event's key, and adds them to `out`, which is empty. */
enum status children_find(struct foreign *f, const struct event *e, struct row_buffer *out,
                          struct err *err) MRD_CHECKED;
/* Sets *out if a row refers to the event's key. Waits for transactions that change that row. */
enum status children_exist(struct foreign *f, const struct event *e, bool *out,
                           struct err *err) MRD_CHECKED;

#endif
