/*
 * local.h - keys that belong to one session and lie in its memory: for txn/, and for whoever stands in for it in tests.
 *
 * A local store is one write buffer that outlives its transactions: each begins with a mark, and goes back to it unless it is
 * committed. So savepoints and views are those of the buffer. One transaction at a time uses it; thread: that one's.
 */
#ifndef MRD_TXN_LOCAL_H
#define MRD_TXN_LOCAL_H

#include "txn/gateway/wbuf.h"
#include "txn/txn.h"

struct txn_local {
    struct wbuf w;
    uint8_t first;    /* byte of every key in it */
    size_t bytes_max; /* in keys and values */
    size_t compact;   /* memory when there was nothing in it of no use */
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

/* NULL, or a tombstone: there is no such key. */
const struct wbuf_value *local_get(const struct txn_local *l, struct bytes key, uint64_t view);
/* 53200 */
enum status local_put(struct txn_local *l, struct bytes key, struct bytes value, bool tombstone,
                      struct err *err) MRD_CHECKED;
/* Deletes the keys in [start, end). */
enum status local_clear(struct txn_local *l, struct bytes start, struct bytes end,
                        struct err *err) MRD_CHECKED;

#endif
