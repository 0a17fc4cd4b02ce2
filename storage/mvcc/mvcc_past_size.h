/*
 * mvcc_past_size.h - measures the past records of a span, in slices. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_PAST_SIZE_H
#define MRD_STORAGE_MVCC_PAST_SIZE_H

#include "base/key_span.h"
#include "storage/engine/engine.h"

/* Zeroed memory is the start. The owner frees `at`. */
struct mvcc_past_size {
    struct buf at;
    uint64_t bytes;   /* so far, as mvcc_version_size() counts them */
    uint64_t n_seeks; /* past the records of other keys */
    bool done;
};

/* Examines up to *io_rows engine rows, and subtracts their number. */
enum status mvcc_measure_past(struct engine *e, struct key_span span, struct mvcc_past_size *io,
                              size_t *io_rows, struct err *err) MRD_CHECKED;

#endif
