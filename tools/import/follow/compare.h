/*
 * compare.h - compares a snapshot of a source with the destination at a timestamp.
 *
 * Rows are looked up by key in chunks, because the two sides sort differently. Each difference is
 * printed. Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_COMPARE_H
#define MRD_TOOLS_IMPORT_FOLLOW_COMPARE_H

#include "tools/import/follow/shard.h"

/* Takes a snapshot of a followed source, and applies the log up to exactly its position, which
 * becomes the shard's. Returns the timestamp at which the destination has that state. */
enum status compare_align(struct shard *s, int64_t *out_ns, struct err *err);
/* Compares the source's open snapshot with the destination at `as_of_ns`, and stores the number of
 * differing rows. If `io_since` is not NULL, only the rows that changed between that position and
 * the shard's are compared, and it is advanced. */
enum status compare_rows(struct shard *s, int64_t as_of_ns, struct position *io_since,
                         int64_t *out_n_differences, struct err *err);

#endif
