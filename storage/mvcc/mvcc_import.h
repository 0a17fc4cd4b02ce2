/*
 * mvcc_import.h - stores the versions of a replica snapshot, in a span that has been cleared.
 *
 * They arrive in the order and encoding of mvcc_iter.h. Thread: one for each span.
 */
#ifndef MRD_STORAGE_MVCC_IMPORT_H
#define MRD_STORAGE_MVCC_IMPORT_H

#include "storage/mvcc/mvcc_pack.h"

struct mvcc_import {
    /* mvcc_has_heads() before the first version. If so, past records need no lookup. */
    bool has_heads;
    struct bytes key, value; /* mvcc_decode() and mvcc_value_is_good() accept them */
    struct bytes previous;   /* the key of the row before it in the snapshot, or empty */
    struct bytes next;       /* the key of the row after it, or empty if that is not known */
};

/* Adds the version to the packer's transaction, as mvcc_packer_put() does. */
enum status mvcc_import(struct mvcc_packer *p, const struct mvcc_import *row,
                        struct err *err) MRD_CHECKED;

#endif
