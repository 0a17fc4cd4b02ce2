/*
 * copy.h - copies the rows of a source's tables in batches that commit with their progress.
 *
 * A snapshot does not outlive its connection. So an interrupted copy takes a new one, first applies
 * the log up to it, and then copies the remaining keys. The log is applied to every row of a table
 * whose copy has begun, copied or not. The destination thus always has a subset of the rows that
 * the source had at the applied position (invariant I7), and no unique key is ever violated.
 * Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_COPY_H
#define MRD_TOOLS_IMPORT_FOLLOW_COPY_H

#include "tools/import/follow/shard.h"

/* Completes all tables from the source's open snapshot, whose position must be the shard's. */
enum status copy_tables(struct shard *s, struct err *err);

#endif
