/*
 * mvcc_int.h - the forms of a row version, for the files of storage/mvcc.
 *
 *   head         user key, 0x00                       kind with MVCC_HEAD, timestamp, note, row
 *   pack         see mvcc_pack.c                      neighbouring heads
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
    MVCC_LINKED = 16,
    MVCC_PACK = 32
};

/* The rows that storage/mvcc keeps for itself begin with 0x00, 0xfc and one of these. */
enum mvcc_region {
    MVCC_REGION_LAYOUT,
    MVCC_REGION_CHORES,
    MVCC_REGION_PAST,
    MVCC_REGION_SETTLED,
    MVCC_REGION_STUBS
};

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

/*
 * Moves of a cursor among the user keys. They are those of the engine, except that each row of a
 * pack is a head of its own.
 */

/* Places the cursor, which is on a pack, on the first of its rows at or after `from`. */
enum status mvcc_pack_enter(struct engine_cursor *c, struct bytes from,
                            struct err *err) MRD_CHECKED;
enum status mvcc_pack_move(struct engine_cursor *c, size_t i, struct err *err) MRD_CHECKED;

/* Completes a move of the engine that has returned `moved`. */
static inline MRD_CHECKED enum status mvcc_enter(struct engine_cursor *c, enum status moved,
                                                 struct bytes from, struct err *err)
{
    if (moved != ST_OK || c->value.len == 0 || c->value.ptr[0] != MVCC_PACK ||
        c->key.ptr[0] == 0x00)
        return moved;
    return mvcc_pack_enter(c, from, err);
}

static inline MRD_CHECKED enum status mvcc_enter_at_end(struct engine_cursor *c, enum status moved,
                                                        struct err *err)
{
    return mvcc_enter(c, moved, c->key, err);
}

static inline MRD_CHECKED enum status mvcc_seek(struct engine_cursor *c, struct bytes key,
                                                struct err *err)
{
    return mvcc_enter(c, engine_seek(c, key, err), key, err);
}

enum status mvcc_seek_before(struct engine_cursor *c, struct bytes key,
                             struct err *err) MRD_CHECKED;

/* Finds a head by its engine key. It misses one that is in a pack, unless it is the last there. */
static inline MRD_CHECKED enum status mvcc_find_head(struct engine_cursor *c, struct bytes head_key,
                                                     struct err *err)
{
    return mvcc_enter_at_end(c, engine_find(c, head_key, err), err);
}

static inline MRD_CHECKED enum status mvcc_next(struct engine_cursor *c, struct err *err)
{
    if (c->pack.at + 1 < c->pack.n)
        return mvcc_pack_move(c, c->pack.at + 1U, err);
    return mvcc_enter(c, engine_next(c, err), bytes_of(NULL, 0), err);
}

/* Returns whether the cursor is on a row of a pack, other than the first. */
static inline bool mvcc_is_inside_pack(const struct engine_cursor *c)
{
    return c->pack.n > 0 && c->pack.at > 0;
}

static inline MRD_CHECKED enum status mvcc_prev(struct engine_cursor *c, struct err *err)
{
    if (mvcc_is_inside_pack(c))
        return mvcc_pack_move(c, c->pack.at - 1U, err);
    return mvcc_enter_at_end(c, engine_prev(c, err), err);
}

/* Returns the engine key of the row under the cursor, or the one that it would have as a head. */
static inline struct bytes mvcc_row_key(const struct engine_cursor *c)
{
    return c->pack.n > 0 ? bytes_of(c->pack.key, c->pack.key_len + 1U) : c->key;
}

/* Adds an edit whose key is that of a version. */
enum status mvcc_add_edit(struct engine_txn *x, struct engine_edit edit, struct bytes key,
                          tstamp ts, uint8_t **out_value, struct err *err) MRD_CHECKED;
/* The edit that stores a version, which it gets in the old form. */
enum status mvcc_supersede(struct engine_editor *ed, struct bytes key, struct bytes value,
                           struct err *err) MRD_CHECKED;
/* Stores a run of live rows with ascending keys, each of which would fit into a pack. */
struct pack_row;
enum status mvcc_supersede_run(struct engine_editor *ed, const struct pack_row *rows, size_t n,
                               struct err *err) MRD_CHECKED;
/* Returns whether v may replace the row of a pack under the edit's cursor, which has its key. */
bool mvcc_pack_takes(const struct engine_editor *ed, const struct mvcc_version *v, bool is_in_run);
/* Does that with rows[0], and with as many of the next rows as the pack takes too. Returns the rows
 * that were replaced, whose values lie in ed->old_value. */
enum status mvcc_pack_replace(struct engine_editor *ed, const struct pack_row *rows, size_t n,
                              struct pack_row *out_old, size_t *out_n, struct err *err) MRD_CHECKED;
/* Replaces the content of `out` with the value that the row has as a head of its own. */
void mvcc_encode_head(struct buf *out, const struct pack_row *row);
/* Cuts the pack under the edit's cursor before the cursor's row. If n_alone is 1, that row becomes a
 * head of its own. */
enum status mvcc_pack_cut(struct engine_editor *ed, size_t n_alone, struct err *err) MRD_CHECKED;
/* Cuts the pack that has rows on both sides of the bound, if there is one when x commits. */
enum status mvcc_pack_cut_at(struct engine_txn *x, struct bytes bound, struct err *err) MRD_CHECKED;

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

    if (c->pack.n > 0) {
        *out = (struct mvcc_version){.key = bytes_of(c->pack.key, c->pack.key_len),
                                     .ts = c->pack.ts,
                                     .value = c->pack.value,
                                     .kind = MVCC_HEAD | c->pack.flags};
        return ST_OK;
    }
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
