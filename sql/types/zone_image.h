/*
 * zone_image.h - a time zone with all its rules, as bytes.
 *
 * What is computed in a stored zone is the same on every node, whatever its tzdata says.
 * Pure functions.
 */
#ifndef MRD_SQL_TYPES_ZONE_IMAGE_H
#define MRD_SQL_TYPES_ZONE_IMAGE_H

#include "base/arena.h"
#include "base/bytes.h"
#include "sql/types/zone.h"

void zone_encode(struct buf *out, const struct zone *z);
/* The zone lives in `mem` and needs no zone_fini(). Damaged bytes set r->bad. */
const struct zone *zone_decode(struct rd *r, struct arena *mem);
/* Likewise in `mem`. NULL is UTC. */
const struct zone *zone_copy(const struct zone *z, struct arena *mem);
/* Returns whether both always have the same offset and abbreviation. NULL is UTC. */
bool zone_same(const struct zone *a, const struct zone *b);

#endif
