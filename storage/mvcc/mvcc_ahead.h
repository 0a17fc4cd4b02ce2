/*
 * mvcc_ahead.h - read-ahead for a walk over all versions of many keys.
 *
 * Such a walk visits many eras for each key, but within an era it only moves forward. So one seek
 * can fetch the past records that the following keys will need from that era. The copies belong to
 * one engine snapshot. Thread: that of the cursor.
 */
#ifndef MRD_STORAGE_MVCC_AHEAD_H
#define MRD_STORAGE_MVCC_AHEAD_H

#include "storage/mvcc/mvcc_iter.h"

/* For the field `ahead` of an iterator. It serves one cursor only. `per_era` is the number of
 * records that the cursor is expected to need from each era, or 0. */
struct mvcc_ahead *mvcc_ahead_new(size_t per_era);
/* Returns the mean number that it did need, for the next slice of the walk. */
size_t mvcc_ahead_free(struct mvcc_ahead *a);

/* Acts as past_predecessor(). The value may be borrowed from `a` until the next call. */
enum status mvcc_ahead_predecessor(struct mvcc_ahead *a, struct engine_cursor *c,
                                   struct mvcc_version *io, struct err *err) MRD_CHECKED;

#endif
