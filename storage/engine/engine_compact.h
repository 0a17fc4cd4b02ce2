/*
 * engine_compact.h - returns free space inside an engine's table files to the file system.
 *
 * Thread: any, but not during another compaction or a checkpoint.
 */
#ifndef MRD_STORAGE_ENGINE_COMPACT_H
#define MRD_STORAGE_ENGINE_COMPACT_H

#include "storage/engine/engine.h"

struct engine_file {
    uint64_t bytes;
    uint64_t free_bytes; /* of those, unused as of the last checkpoint */
};

/* Returns the size of the table's file; zeros if the engine has no files or cannot tell. */
struct engine_file engine_file_size(struct engine *e, enum engine_table t);

/* Moves pages from the end of the file into free space and truncates it. Takes checkpoints of the
 * whole store, and starts no further step after about two seconds, so one call may not finish the
 * work. Reads and writes continue meanwhile. Errors are those of engine_checkpoint(). */
enum status engine_compact(struct engine *e, enum engine_table t, struct err *err) MRD_CHECKED;

#endif
