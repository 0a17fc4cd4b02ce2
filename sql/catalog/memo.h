/*
 * memo.h - values that are computed on first use from an immutable descriptor or snapshot.
 *
 * A descriptor is shared by many snapshots, and so is its memo. The memory of a value lives as long
 * as what it was computed from.
 *
 * Threads: any. Two threads may both compute a value; one of them wins.
 */
#ifndef MRD_SQL_CATALOG_MEMO_H
#define MRD_SQL_CATALOG_MEMO_H

#include <stdatomic.h>
#include <stddef.h>

/* Owns the values of several memos. Zeroed memory is an empty pool. */
struct memo_pool {
    _Atomic(struct memo_block *) blocks;
};
void memo_pool_fini(struct memo_pool *pool);

struct memo {
    _Atomic(const void *) value; /* NULL until it is computed */
    struct memo_pool *pool;
};

/* Returns zeroed memory for a value. */
void *memo_alloc(struct memo *m, size_t size);
/* Stores the value unless there is one already, and returns the stored one. */
const void *memo_publish(struct memo *m, const void *value);

struct catalog;
/* Returns the memo of a snapshot as a whole; defined in catalog.c. */
struct memo *catalog_memo(const struct catalog *c);

#endif
