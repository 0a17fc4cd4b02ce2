/*
 * hash.h - combines numbers into a hash. The result may change between builds, so never store it.
 */
#ifndef MRD_BASE_HASH_H
#define MRD_BASE_HASH_H

#include <stdint.h>

static inline uint64_t hash_add(uint64_t hash, uint64_t value)
{
    hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 29;
}

#endif
