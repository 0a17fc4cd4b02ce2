/*
 * engine_warm.h - predicts whether a read would block. Thread: any.
 */
#ifndef MRD_STORAGE_ENGINE_WARM_H
#define MRD_STORAGE_ENGINE_WARM_H

#include "storage/engine/engine.h"

enum { ENGINE_COLD_MS = 1000 };

/* Returns true if a cursor is free, and for ENGINE_COLD_MS the engine has neither read from the
 * disk nor been short of cache. A read from the kernel's page cache does not count. The next read
 * may still be the first to go to the disk. */
bool engine_is_warm(struct engine *e);

#endif
