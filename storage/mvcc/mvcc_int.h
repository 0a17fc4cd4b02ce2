/*
 * mvcc_int.h - the forms of a row version, for the files of storage/mvcc.
 *
 *   head         user key, 0x00                       kind with MVCC_HEAD, timestamp, note, row
 *   past record  see mvcc_past.h                      the value that it had as the head
 *   old form     user key, 0x00, inverted timestamp   kind, note, row
 *
 * So the rows of a user key are its head, if it has one, and then its old-form versions, newest
 * first. Replica snapshots carry every version in the old form.
 */
#ifndef MRD_STORAGE_MVCC_INT_H
#define MRD_STORAGE_MVCC_INT_H

#include "base/check.h"
#include "base/key_span.h"
#include "base/keycodec.h"
#include "storage/engine/engine_int.h"
#include "storage/mvcc/mvcc_iter.h"

/* With MOVED, the note is a u16 length and a key. Without LINKED, no past record precedes the
 * version. */
enum mvcc_kind {
    MVCC_VALUE = 0,
    MVCC_TOMBSTONE = 1,
    MVCC_MOVED = 2,
    MVCC_TRACKED = 4,
    MVCC_HEAD = 8,
    MVCC_LINKED = 16
};

/* The rows that storage/mvcc keeps for itself begin with 0x00, 0xfc and one of these. */
enum mvcc_region { MVCC_REGION_LAYOUT, MVCC_REGION_CHORES, MVCC_REGION_PAST, MVCC_REGION_SETTLED };

enum {
    MVCC_KEY_MAX = ENGINE_KEY_MAX - MVCC_SUFFIX,
    MVCC_REGION_LEN = 3,
    MVCC_HEAD_LEN = 9, /* kind and timestamp */
    MVCC_NOTE_LEN = 2,
    /* Steps through the versions of one key before a seek is cheaper (a step 0.1 us, a seek 1 us). */
    MVCC_STEPS_MAX = 8
};

/* Returns whether the version is a head or a past record. */
static inline bool mvcc_has_head_form(const struct mvcc_version *v)
{
    return (v->kind & MVCC_HEAD) != 0;
}

static inline bool mvcc_is_linked(const struct mvcc_version *v)
{
    return (v->kind & MVCC_LINKED) != 0;
}

static inline bool mvcc_is_tracked(const struct mvcc_version *v)
{
    return (v->kind & MVCC_TRACKED) != 0;
}

/* Returns false if the key surely has no old-form version. */
static inline bool mvcc_may_have_old_form(struct engine *e, struct bytes key)
{
    return !atomic_load_explicit(&e->layout.has_heads, memory_order_acquire) ||
           bytes_cmp(key, buf_bytes(&e->layout.old_end)) < 0;
}

/* Replaces the content of `out` with the key of a row in a region. */
static inline void mvcc_region_key(struct buf *out, enum mvcc_region region, struct bytes rest)
{
    const uint8_t prefix[MVCC_REGION_LEN] = {0x00, 0xfc, (uint8_t)region};

    buf_assign(out, bytes_of(prefix, sizeof prefix));
    buf_put(out, rest.ptr, rest.len);
}

static inline bool mvcc_in_region(struct bytes stored, enum mvcc_region region)
{
    return stored.len >= MVCC_REGION_LEN && stored.ptr[0] == 0x00 && stored.ptr[1] == 0xfc &&
           stored.ptr[2] == region;
}

/* Returns the key's first two ids, or nothing if it has none. */
static inline struct bytes mvcc_table_prefix(struct bytes key)
{
    struct rd r = rd_of(key);

    (void)key_get_id(&r);
    (void)key_get_id(&r);
    return bytes_of(key.ptr, r.bad ? 0 : key.len - rd_left(&r));
}

/* Writes the MVCC_SUFFIX bytes that follow the user key in the old form. Flipping all but the sign
 * bit makes timestamps descend, negative ones included. */
static inline void mvcc_put_suffix(uint8_t *at, tstamp ts)
{
    uint64_t v = htobe64((uint64_t)ts ^ INT64_MAX);

    at[0] = 0x00;
    memcpy(at + 1, &v, sizeof v);
}

/* Stores a version with the bit MVCC_TRACKED, which mvcc_changes.h explains. */
enum status mvcc_put_flagged(struct engine_txn *x, const struct mvcc_version *v,
                             struct err *err) MRD_CHECKED;
/* Removes the head of the key if it still is the tombstone at ts when x commits (H7). */
enum status mvcc_remove_tombstone(struct engine_txn *x, struct bytes key, tstamp ts,
                                  struct err *err) MRD_CHECKED;
/* Removes the entry of a tracked version from the change index (CS13). */
enum status mvcc_unindex(struct engine_txn *x, const struct mvcc_version *v,
                         struct err *err) MRD_CHECKED;
/* Returns ST_NOTFOUND if the store has never had a tracked write. */
enum status mvcc_find_index(struct engine *e, struct err *err) MRD_CHECKED;

/* Decodes a stored value of any form. It sets out->ts only for the head form, and never out->key.
 * Returns false if the value is malformed. */
bool mvcc_decode_value(struct bytes value, struct mvcc_version *out);

/* The general case of mvcc_version(). */
enum status mvcc_any_version(struct engine_cursor *c, struct mvcc_version *out,
                             struct err *err) MRD_CHECKED;

/* Decodes the head or old-form version under the cursor. Any other row among the user keys is
 * damage: ST_FATAL. */
static inline MRD_CHECKED enum status mvcc_version(struct engine_cursor *c,
                                                   struct mvcc_version *out, struct err *err)
{
    struct bytes key = c->key, value = c->value;
    uint64_t ts;

    if (!c->placed || value.len < MVCC_HEAD_LEN ||
        (value.ptr[0] & ~(MVCC_TRACKED | MVCC_LINKED)) != MVCC_HEAD || key.ptr[0] == 0x00 ||
        key.ptr[key.len - 1] != 0x00)
        return mvcc_any_version(c, out, err);
    memcpy(&ts, value.ptr + 1, sizeof ts);
    out->key = bytes_of(key.ptr, key.len - 1);
    out->ts = (tstamp)le64toh(ts);
    out->kind = value.ptr[0];
    out->tombstone = false;
    out->value = bytes_of(value.ptr + MVCC_HEAD_LEN, value.len - MVCC_HEAD_LEN);
    out->moved = bytes_of(value.ptr, 0);
    return ST_OK;
}

/* Replaces *io, the head or old-form version under the cursor, which is above t, with the version
 * of its key at t (H2). Only the cursor's twin moves. ST_NOTFOUND: there is none. Adds the rows that
 * it has read to *io_looked. */
enum status mvcc_older_version(struct engine_cursor *c, tstamp t, struct mvcc_version *io,
                               uint64_t *io_looked, struct err *err) MRD_CHECKED;

/* Seeks the newest old-form version of the key at or below t, or whatever follows it. */
enum status mvcc_seek_old_form(struct engine_cursor *c, struct bytes key, tstamp t,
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
