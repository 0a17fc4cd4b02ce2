/*
 * lookup3.h - Bob Jenkins's hash, with the results of a little-endian PostgreSQL server.
 *
 * The rows of hash partitions depend on it, so it never changes. A pure function.
 */
#ifndef MRD_SQL_TYPES_LOOKUP3_H
#define MRD_SQL_TYPES_LOOKUP3_H

#include "base/bytes.h"

/* With the seed 0, the low half is PostgreSQL's 32-bit hash. */
uint64_t lookup3(struct bytes in, uint64_t seed);

#endif
