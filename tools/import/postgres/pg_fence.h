/*
 * pg_fence.h - triggers that keep a read-only PostgreSQL source from being written.
 *
 * A client can override default_transaction_read_only, and its writes would be lost after a
 * cutover. The triggers refuse them as long as the server has that setting, so turning it off
 * always makes the source writable. They do not fire for the way back. Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_FENCE_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_FENCE_H

#include "tools/import/follow/shard.h"

/* Adds the triggers that the published tables lack. That waits for their current writers. */
enum status pg_fence_add(struct shard *s, struct err *err);
enum status pg_fence_remove(struct shard *s, struct err *err);

#endif
