/*
 * mvcc_iter.h - the versions of a store in order: keys ascending, timestamps descending (H8).
 *
 * Hides whether a version is a head, a past record or in the old form. An iterator reads under the
 * caller's cursor, and so in one engine snapshot. A later one resumes with mvcc_iter_seek(),
 * because a version keeps its key and timestamp when it moves.
 *
 * Each move returns ST_NOTFOUND after the last version, and ST_RETRY if the engine has ended the
 * snapshot. After either, only a seek is allowed. Thread: that of the cursor.
 */
#ifndef MRD_STORAGE_MVCC_ITER_H
#define MRD_STORAGE_MVCC_ITER_H

#include "storage/mvcc/mvcc.h"

/* A version, borrowed from a cursor until that moves. */
struct mvcc_version {
    struct bytes key;
    tstamp ts;
    bool tombstone;
    struct bytes value;
    struct bytes moved; /* the note of mvcc_move(), or empty */
    uint8_t kind;       /* the first byte of the stored value; for storage/mvcc */
};

struct mvcc_iter {
    struct engine_cursor *c;  /* borrowed; the iterator also uses its twin */
    bool skips_past;          /* mvcc_iter_next() leaves out past records */
    struct mvcc_ahead *ahead; /* borrowed, may be NULL; see mvcc_ahead.h */
    struct mvcc_version v;    /* the current version */
};

/* Returns the first user key for an empty start, and otherwise the start. */
struct bytes mvcc_range_start(struct bytes start);

/* Moves to the newest version of `key` at or below t, or else to the newest one of the next key.
 * With TSTAMP_MAX, `key` may be any bound. An empty one is the first key. */
enum status mvcc_iter_seek(struct mvcc_iter *it, struct bytes key, tstamp t,
                           struct err *err) MRD_CHECKED;
enum status mvcc_iter_next(struct mvcc_iter *it, struct err *err) MRD_CHECKED;
/* Leaves out the versions of the current key that are above t. */
enum status mvcc_iter_skip_to(struct mvcc_iter *it, tstamp t, struct err *err) MRD_CHECKED;
/* Leaves out the remaining versions of the current key. */
enum status mvcc_iter_next_key(struct mvcc_iter *it, struct err *err) MRD_CHECKED;

/* Replaces the content of `out` with the value that a version has in a replica snapshot. Its key
 * there is that of mvcc_encode(). */
void mvcc_encode_value(struct buf *out, const struct mvcc_version *v);
/* Returns the size of that key and value together. */
size_t mvcc_version_size(const struct mvcc_version *v);

#endif
