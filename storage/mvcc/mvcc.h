/*
 * mvcc.h - many versions of a key in the engine's DATA table.
 *
 * mvcc_int.h has the forms in which a version is stored. mvcc_iter.h lists versions, and
 * mvcc_collect.h removes them. User keys never begin with 0x00: such keys hold group state
 * (storage/tablet/tablet.h), history (0x00 0xfc), the change index (0x00 0xfd) and spilled write
 * buffers (0x00 0xfe).
 */
#ifndef MRD_STORAGE_MVCC_H
#define MRD_STORAGE_MVCC_H

#include "base/arena.h"
#include "base/ids.h"
#include "storage/engine/engine.h"

enum { MVCC_SUFFIX = ENGINE_VERSION };

struct mvcc_read {
    tstamp
        newest; /* newest version at or below t that was met: shown, filtered or tombstone; 0 none */
    uint64_t n_versions; /* looked at */
    struct bytes *
        moved; /* mvcc_get puts the note of the version met there (mvcc_move), if it has one, in its mem; NULL: nobody asks */
};

/* Appends the key that a version has in the old form, and in a replica snapshot. */
void mvcc_encode(struct buf *out, struct bytes key, tstamp ts);
/* False if it is not a version key. */
bool mvcc_decode(struct bytes engine_key, struct bytes *out_key, tstamp *out_ts);

enum status mvcc_put(struct engine_txn *x, struct bytes key, tstamp ts, struct bytes value,
                     struct err *err) MRD_CHECKED;
enum status mvcc_tombstone(struct engine_txn *x, struct bytes key, tstamp ts,
                           struct err *err) MRD_CHECKED;

/* The row that was here has the key `moved` from ts on. *value: what is here now; NULL: nothing. */
enum status mvcc_move(struct engine_txn *x, struct bytes key, tstamp ts, const struct bytes *value,
                      struct bytes moved, struct err *err) MRD_CHECKED;
/* As mvcc_get does, for a version that is not in the engine yet. */
static inline void mvcc_say_moved(struct mvcc_read *seen, struct bytes moved, struct arena *mem)
{
    if (seen != NULL && seen->moved != NULL && moved.len > 0)
        *seen->moved = arena_copy(mem, moved);
}
/* Returns whether it can be the value of a version in a replica snapshot. */
bool mvcc_value_is_good(struct bytes value);

/* Value of key at t, copied into mem. ST_NOTFOUND: none or deleted. io_seen (NULL is fine): newest only
 * rises, n_versions is added to. */
enum status mvcc_get(struct engine *e, struct bytes key, tstamp t, struct arena *mem,
                     struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen,
                     struct err *err) MRD_CHECKED;

/* One of many reads. */
struct mvcc_item {
    struct bytes key; /* the caller's */
    bool found;       /* what follows is there */
    tstamp ts;
    struct bytes value;
    struct bytes moved; /* txn_lock_rows: where the row has gone; ts says when. Otherwise empty */
};
/* Finds the earliest version of io->key in (after, upto] that is a tombstone or has a note, and sets
 * io->ts and io->moved to its. Leaves them alone if there is none. */
enum status mvcc_first_end(struct engine *e, struct mvcc_item *io, tstamp after, tstamp upto,
                           struct arena *mem, struct err *err) MRD_CHECKED;
/* As mvcc_get for each item, under one cursor: one slice of work. Keys ascend (equal ones are fine). *out_n, at least
 * one, have been dealt with: fewer than n once max_bytes of values are together, or 2 ms have gone. */
enum status mvcc_get_many(struct engine *e, struct mvcc_item *items, size_t n, tstamp t,
                          size_t max_bytes, struct arena *mem, size_t *out_n,
                          struct mvcc_read *io_seen, struct err *err) MRD_CHECKED;

/* Ranges of user keys: an empty start is the first user key, an empty end lies above all. Neither begins
 * with 0x00. */

/* Returns true if the scan wants no key of a span that holds `key`, and appends the bounds of that
 * span to the two empty buffers. Opens no cursor. */
typedef bool mvcc_skip_fn(void *arg, struct bytes key, struct buf *out_start, struct buf *out_end);

/* Lets a slice seek past spans of unwanted keys (V10, skip scan). */
struct mvcc_skip {
    mvcc_skip_fn *span; /* NULL: nothing is skipped */
    void *arg;
    uint64_t max_rows; /* nothing is skipped once the slice has delivered so many; 0: no limit */
};

/* One slice of a scan of [start, end) at t: calls row() for each live key in order (descending if
 * reverse) until it returns false (having had that row), the slice is over (max_rows, max_ns of work,
 * versions looked at), or the range is. key and value are borrowed for the call; row() opens no cursor.
 * *out_done: the range is exhausted; otherwise *out_resume (in mem) is where the next slice starts
 * (forward: its new start; reverse: its new end): no user key, but ordered among them. */
struct mvcc_slice {
    struct bytes start, end;
    bool reverse;
    tstamp t;
    size_t max_rows; /* live rows delivered; 0: 256 */
    int64_t max_ns;  /* 0: 2 ms; below 0: as long as it takes, for simulators */
    bool (*row)(void *arg, struct bytes key, tstamp ts, struct bytes value);
    void *arg;
    struct mvcc_skip skip;
};
enum status mvcc_scan(struct engine *e, const struct mvcc_slice *slice, struct arena *mem,
                      bool *out_done, struct bytes *out_resume, struct mvcc_read *io_seen,
                      struct err *err) MRD_CHECKED;

/* Sum of the hashes (xxh3, 128 bits) of every live key, its timestamp and value in [start, end) at
 * t, dead ranges (mvcc_dead.h) left out: equal on two replicas if and only if (for this hash) they hold the same
 * rows. Digests of parts add up to that of the whole. Slices by itself. */
struct mvcc_digest {
    uint64_t lo, hi;
    uint64_t n_rows;
};
void mvcc_digest_add(struct mvcc_digest *to, const struct mvcc_digest *d);
enum status mvcc_digest(struct engine *e, struct bytes start, struct bytes end, tstamp t,
                        struct mvcc_digest *out, struct err *err) MRD_CHECKED;

#endif
