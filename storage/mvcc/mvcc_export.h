/*
 * mvcc_export.h - reads the versions of a key range that a backup needs, slice by slice.
 *
 * With `from` 0 these are the live versions at `to`, one for each key. Otherwise they are all
 * versions with a timestamp in (from, to], tombstones included. Keys ascend, and the versions of
 * one key descend by timestamp. The note of a moved row (mvcc_move) is not exported.
 *
 * This reads the engine only. The caller makes sure that the replica has applied everything up to
 * `to`, that intents are resolved (tablet_expose), and that no needed version was collected
 * (tablet_keeps); and it leaves out dropped spans. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_EXPORT_H
#define MRD_STORAGE_MVCC_EXPORT_H

#include "storage/mvcc/mvcc.h"

struct mvcc_exported {
    struct bytes key;
    tstamp ts;
    bool tombstone;
    struct bytes value; /* empty for a tombstone */
};

struct mvcc_export {
    tstamp from, to;
    struct bytes end; /* empty: above all keys. May change between slices */
    /* If not NULL, only these keys are visited. They ascend, without duplicates. */
    const struct bytes *keys;
    size_t n_keys;
    /* A slice ends once its keys and values reach this size; 0: 256 KiB. */
    size_t max_bytes;
    /* Receives each version, borrowed for the call. It must not open a cursor or block. */
    void (*version)(void *arg, const struct mvcc_exported *v);
    void *arg;
};

/* The progress of an export. All keys below `key` are complete. */
struct mvcc_export_position {
    struct buf key; /* owned. When the export is done, it equals the end of the range */
    /* The newest timestamp of `key` that is still to be exported: `to`, unless a slice ended among
     * the key's versions. */
    tstamp next_ts;
    bool done;
    uint64_t n_examined; /* versions read so far, exported or not */
};

/* Positions `at`, which is zeroed or in use, at `start`. An empty start is the first key. */
void mvcc_export_seek(struct mvcc_export_position *at, const struct mvcc_export *x,
                      struct bytes start);
/* Exports one slice under one cursor, and advances `at`. Call it until at->done. */
enum status mvcc_export_slice(struct engine *e, const struct mvcc_export *x,
                              struct mvcc_export_position *at, struct err *err) MRD_CHECKED;
void mvcc_export_position_fini(struct mvcc_export_position *at);

/* Adds one live version to a digest, as mvcc_digest() does. */
void mvcc_digest_add_row(struct mvcc_digest *sum, struct bytes key, tstamp ts, struct bytes value);

#endif
