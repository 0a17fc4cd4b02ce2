/*
 * appliers.h - writes several batches of a source's log at a time, and commits them in order.
 *
 * Thread: the shard's. Each batch has a thread and a connection of its own until it has committed.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_APPLIERS_H
#define MRD_TOOLS_IMPORT_FOLLOW_APPLIERS_H

#include "tools/import/follow/changes.h"

/* Commits the changes with the shard's state, and empties them. The commit may happen after the
 * call returns, and then a later call reports its failure. */
enum status appliers_commit(struct shard *s, struct changes *c, struct err *err);
/* Waits until all batches have committed, or returns the failure of the first that has not. The
 * shard's version is then the stored one again, and its other state must be loaded anew. */
enum status appliers_wait(struct shard *s, struct err *err);
/* Closes the connections. No batch may be in progress. */
void appliers_close(struct shard *s);

#endif
