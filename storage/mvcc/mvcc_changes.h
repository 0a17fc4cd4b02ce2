/*
 * mvcc_changes.h - the change index: a store's tracked row versions in timestamp order.
 *
 * An entry is an empty row: 0x00 0xfd, the length of the table prefix, that prefix, the timestamp
 * (big-endian), the rest of the key. The table prefix is the key's first two ids, or empty if it
 * has none. The row without timestamp and rest holds the table's floor: the newest timestamp whose
 * entries may have been trimmed. docs/internals/streams.md has the invariants. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_CHANGES_H
#define MRD_STORAGE_MVCC_CHANGES_H

#include "storage/mvcc/horizons.h"
#include "storage/mvcc/mvcc.h"
#include "storage/tablet/record.h"

/* A place in the order of changes. An empty key precedes all changes with that timestamp. */
struct change_position {
    tstamp ts;
    struct bytes key;
};

static inline int change_position_cmp(struct change_position a, struct change_position b)
{
    return a.ts != b.ts ? (a.ts < b.ts ? -1 : 1) : bytes_cmp(a.key, b.key);
}

/* A tracked version and the one before it. At least one of the two is a row.
 * A notification or a step is a tombstone with a note, and is reported as a new row with that
 * value. */
struct row_change {
    struct change_position at;
    bool has_old, has_new;
    struct bytes old_value, new_value;
};

/* The first byte of the note of a step (txn/changes/steps.h). No row or user key begins with it. */
enum { MVCC_STEP_MARK = 0xff };

static inline bool mvcc_note_is_step(struct bytes note)
{
    return note.len > 0 && note.ptr[0] == MVCC_STEP_MARK;
}

/* Stores a tracked write and its index entry. */
enum status mvcc_put_tracked(struct engine_txn *x, const struct record_write *w, tstamp ts,
                             struct err *err) MRD_CHECKED;
/* Stores the index entry of a row of a replica snapshot, if that is a tracked version. */
enum status mvcc_index_copied(struct engine_txn *x, struct bytes engine_key,
                              struct bytes engine_value, struct err *err) MRD_CHECKED;

struct mvcc_changes {
    struct bytes start, end; /* keys with one table prefix */
    struct change_position from;
    tstamp through;
    size_t max_bytes;    /* the slice ends with the change that reaches this size */
    size_t max_examined; /* or after so many index entries, of the span or not */
    /* Receives each change in order, borrowed for the call. It must not open a cursor. */
    void (*change)(void *arg, const struct row_change *c);
    void *arg;
};

/* Reads one slice. *out_next, whose key is in mem, is where the next one starts. The caller has
 * applied and resolved all commits up to `through`, and checks the GC horizon afterwards.
 * ST_NOTFOUND: entries or versions that the slice needs are gone. */
enum status mvcc_read_changes(struct engine *e, const struct mvcc_changes *what, struct arena *mem,
                              struct change_position *out_next, struct err *err) MRD_CHECKED;

/* Removes one slice of the entries at or below the horizons. io_resume, empty at first, keeps the
 * progress through the tables. One thread at a time. */
enum status mvcc_trim_changes(struct engine *e, const struct horizons *h, struct buf *io_resume,
                              size_t *out_removed, struct err *err) MRD_CHECKED;

#endif
