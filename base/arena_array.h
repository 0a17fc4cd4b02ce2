/*
 * arena_array.h - arrays that grow by doubling in an arena. array.h has those on the heap.
 *
 * The first two macros make room for items[n]. Growth moves the items and leaves the old copy in
 * the arena. The macros evaluate their arguments more than once.
 */
#ifndef MRD_BASE_ARENA_ARRAY_H
#define MRD_BASE_ARENA_ARRAY_H

#include <string.h>

#include "base/arena.h"

/* For an array with a capacity, which grows from 0 to `first`. */
#define ARENA_RESERVE(mem, items, n, cap, first)                                          \
    ((n) != (cap) ? (void)0                                                               \
                  : (void)((items) = ARENA_COPY(mem, items, n, (n) == 0 ? (first) : (n)), \
                           (cap) = (n) == 0 ? (first) : 2 * (n)))

/* For an array without one. It counts as full whenever n is 0 or a power of two, so it must have
 * been built by this macro alone. */
#define ARENA_EXTEND(mem, items, n) \
    (((n) & ((n)-1)) != 0 ? (void)0 \
                          : (void)((items) = ARENA_COPY(mem, items, n, (n) == 0 ? 1 : (n))))

/* Returns a copy of n items, with uninitialized room for `more`. `items` may be NULL if n is 0. */
#define ARENA_COPY(mem, items, n, more) arena_copy_items(mem, items, n, more, sizeof *(items))

static inline void *arena_copy_items(struct arena *mem, const void *items, size_t n, size_t more,
                                     size_t item_size)
{
    void *copy = arena_alloc(mem, (n + more) * item_size);

    return n == 0 ? copy : memcpy(copy, items, n * item_size);
}

#endif
