/*
 * engine_overlay.h - a copy-on-write view of another engine.
 *
 * Reads see the base engine with the overlay's writes on top. Writes stay in memory and are lost
 * when the overlay is closed, so the base is never changed. Thread: one at a time.
 */
#ifndef MRD_STORAGE_ENGINE_OVERLAY_H
#define MRD_STORAGE_ENGINE_OVERLAY_H

#include "storage/engine/engine.h"

/* Borrows `base`, whose DATA must not be written until the overlay is closed. */
struct engine *engine_overlay_open(struct engine *base);

#endif
