/*
 * log_rows.h - the keys of the log's rows, and the encoding of a list of writes to them. For
 * storage/log only.
 *
 * A write is: u8 key length, u32 value length, key, value. With a key length of 0 it is a cut
 * instead, which removes entries: u64 group, first slot and last slot. Threads: any.
 */
#ifndef MRD_STORAGE_LOG_ROWS_H
#define MRD_STORAGE_LOG_ROWS_H

#include "base/ids.h"
#include "storage/engine/engine.h"

enum row_kind {
    ROW_IDENTITY = 1,
    ROW_MARK,
    ROW_VOTERS,
    ROW_HARD,
    ROW_HEAD,
    ROW_ENTRY,
    ROW_PEER,
    ROW_NODE,
    ROW_REFUSED,
    ROW_CHOSEN,
    ROW_FIRST_SEGMENT,
    ROW_LAST_SEGMENT
};

enum { GROUP_KEY_LEN = 9, ENTRY_KEY_LEN = 17 }; /* kind, group; and the slot */

struct row_key {
    uint8_t b[ENTRY_KEY_LEN];
    size_t len;
};

static inline struct row_key node_key(enum row_kind kind)
{
    return (struct row_key){.b = {(uint8_t)kind}, .len = 1};
}

static inline struct row_key group_key(enum row_kind kind, group_id group)
{
    struct row_key k = {.b = {(uint8_t)kind}, .len = GROUP_KEY_LEN};

    be64_put(k.b + 1, group);
    return k;
}

static inline struct row_key entry_key(group_id group, slot_no slot)
{
    struct row_key k = group_key(ROW_ENTRY, group);

    be64_put(k.b + GROUP_KEY_LEN, slot);
    k.len = ENTRY_KEY_LEN;
    return k;
}

static inline struct bytes key_bytes(const struct row_key *k)
{
    return bytes_of(k->b, k->len);
}

struct row_write {
    struct bytes key, value; /* an empty key: a cut */
    group_id group;          /* of a cut, or of a row whose key has one */
    slot_no from, to;        /* of a cut; both are the slot of an entry */
};

/* Decodes the next write. Returns false at the end, and if it is malformed, which sets r->bad. */
bool log_rows_next(struct rd *r, struct row_write *out);
void log_rows_add(struct buf *rows, struct bytes key, struct bytes value);

/* Copies the value of a row of the table LOG. ST_NOTFOUND if it has none. */
enum status log_table_get(struct engine *e, const struct row_key *key, struct buf *out,
                          struct err *err) MRD_CHECKED;
enum status log_table_put(struct engine *e, const struct row_key *key, struct bytes value,
                          enum engine_sync sync, struct err *err) MRD_CHECKED;
/* Applies a list of writes to LOG in one transaction, and syncs. */
enum status log_table_write(struct engine *e, struct bytes rows, struct err *err) MRD_CHECKED;

#endif
