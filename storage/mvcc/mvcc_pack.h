/*
 * mvcc_pack.h - stores runs of new rows as packs: many heads in one engine row (PK1).
 *
 * A packer takes the versions that one tablet adds to an engine transaction, in ascending order of
 * keys. Thread: that of the transaction. While it commits, nothing else may write a version between
 * the keys of the packer (PK3).
 */
#ifndef MRD_STORAGE_MVCC_PACK_H
#define MRD_STORAGE_MVCC_PACK_H

#include "storage/mvcc/mvcc.h"

enum {
    PACK_ROWS_MIN = 4,
    PACK_ROWS_MAX = 64,
    PACK_BYTES = 1024, /* a pack ends with the row that reaches this size */
    PACK_KEY_MAX = 254,
    PACK_VALUE_MAX = 256
};

struct pack_row {
    struct bytes key, value;
    tstamp ts;
    uint8_t flags; /* for storage/mvcc; 0 in a new row */
};

struct mvcc_packer {
    struct engine_txn *x;
    bool is_on;
    size_t n, bytes, index_len;
    struct pack_row rows[PACK_ROWS_MAX];
};

void mvcc_packer_init(struct mvcc_packer *p, struct engine *e, struct engine_txn *x);
/* Acts as mvcc_put(). The row's bytes must stay valid until the next mvcc_packer_flush(). */
enum status mvcc_packer_put(struct mvcc_packer *p, struct pack_row row,
                            struct err *err) MRD_CHECKED;
/* Adds the pending rows to the transaction. Call it at the end, and before any other version. */
enum status mvcc_packer_flush(struct mvcc_packer *p, struct err *err) MRD_CHECKED;

#endif
