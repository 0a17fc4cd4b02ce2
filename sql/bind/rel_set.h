/*
 * rel_set.h - a set of the relations of one query block: bit i is relation i. Pure values.
 */
#ifndef MRD_SQL_BIND_REL_SET_H
#define MRD_SQL_BIND_REL_SET_H

#include <stddef.h>
#include <stdint.h>

typedef unsigned __int128 rel_set;

enum { REL_SET_BITS = 128 };
#define REL_SET_ALL (~(rel_set)0)

static inline rel_set rel_bit(size_t i)
{
    return (rel_set)1 << i;
}

static inline size_t rel_count(rel_set s)
{
    return (size_t)__builtin_popcountll((uint64_t)s) +
           (size_t)__builtin_popcountll((uint64_t)(s >> 64));
}

/* Returns the lowest member. The set must not be empty. */
static inline size_t rel_first(rel_set s)
{
    return (uint64_t)s != 0 ? (size_t)__builtin_ctzll((uint64_t)s)
                            : 64 + (size_t)__builtin_ctzll((uint64_t)(s >> 64));
}

#endif
