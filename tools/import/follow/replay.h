/*
 * replay.h - applies a source's binary log.
 *
 * Source transactions are never split, but many share one transaction of the destination, which
 * also stores their position. Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_REPLAY_H
#define MRD_TOOLS_IMPORT_FOLLOW_REPLAY_H

#include "tools/import/follow/changes.h"

/* Applies the log up to exactly `until`. Without one, it returns only when a table needs a copy. */
enum status replay_apply(struct shard *s, const struct gtid_set *until, struct err *err);
/* Applies nothing, and passes the keys that changed from *io_position up to `until` to a function.
 * Returns ST_RETRY if the schema has changed in between. */
enum status replay_visit(struct shard *s, struct gtid_set *io_position,
                         const struct gtid_set *until, changes_visitor visit, void *arg,
                         struct err *err);

#endif
