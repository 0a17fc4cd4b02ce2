/*
 * pg_replay.h - applies the stream of a PostgreSQL source's slot.
 *
 * Source transactions are never split, but many share one transaction of the destination, which
 * also stores their position. The slot is advanced only to a position that has committed (invariant
 * I10). Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_REPLAY_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_REPLAY_H

#include "tools/import/follow/changes.h"

/* The adapter's replay(). In the state SHARD_COPYING, the definitions must be those at `until`. In
 * SHARD_FOLLOWING, a schema change ends it early in the state SHARD_COPYING. */
enum status pg_replay_apply(struct shard *s, const struct position *until, struct err *err);
/* The adapter's visit(). */
enum status pg_replay_visit(struct shard *s, struct position *io_position, changes_visitor visit,
                            void *arg, struct err *err);

#endif
