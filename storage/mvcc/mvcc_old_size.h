/*
 * mvcc_old_size.h - measures the versions of a span that are not current rows, in slices.
 *
 * These are the replaced versions, in any form, and the tombstones. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_OLD_SIZE_H
#define MRD_STORAGE_MVCC_OLD_SIZE_H

#include "base/key_span.h"
#include "storage/engine/engine.h"

struct mvcc_old_size {
    uint64_t bytes;      /* as mvcc_version_size() counts them */
    uint64_t bytes_read; /* with the current rows */
};

/* Examines up to *io_rows engine rows, subtracts their number, and adds to *io_size. *io_at is an
 * opaque position, which is empty at the start and again at the end. It may come from another node,
 * and a malformed one only gives a wrong size. */
enum status mvcc_measure_old(struct engine *e, struct key_span span, struct buf *io_at,
                             size_t *io_rows, struct mvcc_old_size *io_size,
                             struct err *err) MRD_CHECKED;

#endif
