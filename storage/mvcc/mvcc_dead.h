/*
 * mvcc_dead.h - ranges of keys that nothing refers to any more: dropped tables and indexes.
 *
 * That a range is dead is an ordinary row under reserved keys, written by the transaction that drops what stood there. So it
 * is in every replica and every snapshot, as of a timestamp. Each replica removes the range's versions, slice by slice, when
 * its horizon has passed that timestamp: until then reads may ask for them. A row may be deleted again later than the
 * retention of history: its version stays until a pass of the collection has dealt with the range.
 *
 * Nobody reads or writes a dead range at or above the row's timestamp; digests leave it out. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_DEAD_H
#define MRD_STORAGE_MVCC_DEAD_H

#include "base/key_span.h"
#include "storage/mvcc/horizons.h"
#include "storage/mvcc/mvcc.h"

/* The row that says it. since: about when, for those who look after these rows. */
void dead_row(struct buf *out_key, struct buf *out_value, struct bytes start, struct bytes end,
              tstamp since);
/* What it says, into mem. False: malformed. */
bool dead_parse(struct bytes key, struct bytes value, struct arena *mem, struct key_span *out,
                tstamp *out_since);
/* All such rows have keys in [start, end). */
void dead_rows(struct buf *out_start, struct buf *out_end);

/* Ranges that the horizons have passed since they died, all over, and that have not surely been removed; joined, in order. Into mem.
 * after: only those that these had not passed; NULL: all. */
enum status dead_load(struct engine *e, const struct horizons *after, const struct horizons *h,
                      struct arena *mem, struct key_span **out, size_t *out_n,
                      struct err *err) MRD_CHECKED;

#endif
