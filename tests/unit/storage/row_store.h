/*
 * row_store.h - an engine of any kind for the tests of storage/mvcc, which counts what is read and
 * can interfere. One exists at a time.
 */
#ifndef MRD_TESTS_ROW_STORE_H
#define MRD_TESTS_ROW_STORE_H

#include "base/rng.h"
#include "storage/mvcc/mvcc_collect.h"
#include "storage/mvcc/mvcc_layout.h"
#include "storage/mvcc/mvcc_past.h"

#define ERA      ((tstamp)1 << PAST_ERA_SHIFT)
#define OK(call) assert_int_equal(call, ST_OK)

enum row_engine { ROWS_IN_MEMORY, ROWS_IN_OVERLAY, ROWS_IN_WIREDTIGER };

struct row_store {
    struct engine *e;
    _Atomic uint64_t n_moves;   /* of all cursors, those of edits included */
    _Atomic uint64_t n_seeks;   /* those of them that are no steps */
    struct rng *ends_snapshots; /* if set, a few moves outside edits return ST_RETRY */
    void (*before_write)(struct row_store *s); /* runs once, before a commit or truncation */
    /* The rest belongs to row_store.c. */
    enum row_engine kind;
    struct memdisk *disk;
    struct engine *base;
    char dir[32];
    const struct engine_ops *real;
    struct engine_ops ops;
};

struct row_store *row_store_open(enum row_engine kind);
/* Closes the engine and opens it again, as a restart does. An overlay stays as it is. */
void row_store_reopen(struct row_store *s);
void row_store_close(struct row_store *s);

/* Counts the stored versions and chores. */
size_t count_rows(struct row_store *s);

#endif
