/*
 * local.h - the keys that belong to one session: its temporary tables.
 *
 * A local store is one write buffer that outlives its transactions. Each begins with a mark, and
 * goes back to it unless it commits, so savepoints and views are those of the buffer. It stays in
 * memory up to memory_max, or until the node's memory is short, and then spills to the node's engine
 * like the writes of a large transaction. Deleted rows are dropped by copying the others to a new
 * buffer between transactions. Thread: that of the one transaction that uses it.
 */
#ifndef MRD_TXN_LOCAL_H
#define MRD_TXN_LOCAL_H

#include "txn/gateway/wbuf.h"
#include "txn/txn.h"

struct local_limits {
    size_t bytes_max; /* of keys and values; more is 53400 */
    /* Receives the size of the spilled store, and may refuse growth. NULL: no quota applies. */
    enum status (*charge)(void *arg, size_t bytes, struct err *err);
    void *arg;
};

struct txn_local {
    struct wbuf w;
    uint8_t first;              /* byte of every key in it */
    size_t memory_max;          /* without a room it limits the keys and values instead (53200) */
    struct wspill_room *room;   /* borrowed; NULL: it cannot spill */
    struct local_limits limits; /* the session may set them */
    /* Since the last compaction: */
    size_t compact;    /* the memory that it left in use */
    size_t peak_bytes; /* the highest w.bytes */
    size_t dead_bytes; /* of deleted rows, as far as known, and of each pass over their keys */
    bool has_deleted;  /* the open transaction has */
};

static inline bool local_has(const struct txn_local *l, struct bytes key)
{
    return l != NULL && key.len > 0 && key.ptr[0] == l->first;
}

void local_begin(struct txn_local *l);
void local_end(struct txn_local *l, bool committed);

/* A transaction's view of own writes also says what is seen here: its upper half; 0: all that there was at the beginning. */
enum { LOCAL_VIEW_SHIFT = 32 };
uint64_t local_view_open(struct txn_local *l);
void local_view_close(struct txn_local *l, uint64_t view);
/* The number of the last write that is seen. view 0: of all. */
uint64_t local_seen(const struct txn_local *l, uint64_t view);

/* *out is NULL or a tombstone if there is no such key, and is valid until the next call. */
enum status local_get(struct txn_local *l, struct bytes key, uint64_t view,
                      const struct wbuf_value **out, struct err *err) MRD_CHECKED;
/* Fails with 53100, 53200 or 53400, and then changes nothing. */
enum status local_put(struct txn_local *l, struct bytes key, struct bytes value, bool tombstone,
                      struct err *err) MRD_CHECKED;
/* Deletes the keys in [start, end). */
enum status local_clear(struct txn_local *l, struct bytes start, struct bytes end,
                        struct err *err) MRD_CHECKED;

#endif
