/*
 * mvcc_int.h - versions under a cursor: what mvcc.c, mvcc_scan.c and mvcc_collect.c share.
 */
#ifndef MRD_STORAGE_MVCC_INT_H
#define MRD_STORAGE_MVCC_INT_H

#include "base/check.h"
#include "base/key_span.h"
#include "storage/engine/engine_int.h"
#include "storage/mvcc/mvcc.h"

/* MOVED comes on top: u16 length of a key, the key. */
enum mvcc_kind { MVCC_VALUE = 0, MVCC_TOMBSTONE = 1, MVCC_MOVED = 2, MVCC_TRACKED = 4 };

enum {
    MVCC_KEY_MAX = ENGINE_KEY_MAX - MVCC_SUFFIX,
    /* Steps through the versions of one key before a seek is cheaper (a step 0.1 us, a seek 1 us). */
    MVCC_STEPS_MAX = 8
};

/* A version, borrowed from the cursor that stands on it. */
struct mvcc_version {
    struct bytes key;
    tstamp ts;
    bool tombstone;
    struct bytes value;
    struct bytes moved; /* mvcc_move; empty: nobody says so */
};

/* Stores a version with the bit MVCC_TRACKED, which mvcc_changes.h explains. */
enum status mvcc_put_flagged(struct engine_txn *x, const struct mvcc_version *v,
                             struct err *err) MRD_CHECKED;

/* mvcc_decode(), inline. */
static inline bool mvcc_split_key(struct bytes stored, struct bytes *out_key, tstamp *out_ts)
{
    size_t len = stored.len - MVCC_SUFFIX;

    if (stored.len <= MVCC_SUFFIX || stored.ptr[0] == 0x00 || stored.ptr[len] != 0x00)
        return false;
    *out_key = bytes_of(stored.ptr, len);
    *out_ts = (tstamp)(be64_get(stored.ptr + len + 1) ^ INT64_MAX);
    return true;
}

/* The general case of mvcc_version(). */
enum status mvcc_any_version(struct engine_cursor *c, struct mvcc_version *out,
                             struct err *err) MRD_CHECKED;

/* What stands under the cursor. ST_FATAL: no version, which in the range of user keys is damage. */
static inline MRD_CHECKED enum status mvcc_version(struct engine_cursor *c,
                                                   struct mvcc_version *out, struct err *err)
{
    struct bytes value = c->value;

    if (!c->placed || value.len == 0 || (value.ptr[0] & ~MVCC_TRACKED) != MVCC_VALUE ||
        !mvcc_split_key(c->key, &out->key, &out->ts))
        return mvcc_any_version(c, out, err);
    out->tombstone = false;
    out->value = bytes_of(value.ptr + 1, value.len - 1);
    out->moved = bytes_of(value.ptr + 1, 0);
    return ST_OK;
}

/* User keys begin with 0x01 or more; an empty start is the first of them, an empty end is above all. */
struct bytes mvcc_range_start(struct bytes start);

/* To the newest version of key at or below t, or whatever comes after it. */
enum status mvcc_seek_version(struct engine_cursor *c, struct bytes key, tstamp t,
                              struct err *err) MRD_CHECKED;

/* The smallest string above every version of key, and not above the next user key. */
static inline void mvcc_after(struct buf *out, struct bytes key)
{
    uint8_t *at;

    buf_reset(out);
    at = buf_extend(out, key.len + 1);
    if (key.len > 0)
        memcpy(at, key.ptr, key.len);
    at[key.len] = 0x01; /* versions go on with 0x00, further parts with 0x01 or more */
}

static inline void mvcc_note(struct mvcc_read *seen, tstamp ts)
{
    if (seen != NULL && ts > seen->newest)
        seen->newest = ts;
}

static inline void mvcc_count(struct mvcc_read *seen)
{
    if (seen != NULL)
        seen->n_versions++;
}

#endif
