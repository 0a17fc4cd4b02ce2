/*
 * key_order.h - sorts a batch of byte strings that tend to share a long prefix, as keys of one
 * table do.
 *
 * Several times faster than qsort() with bytes_cmp(), because most comparisons are of two integers.
 * Pure; any thread.
 */
#ifndef MRD_BASE_KEY_ORDER_H
#define MRD_BASE_KEY_ORDER_H

#include "base/arena.h"

/* Returns the n indexes of `keys` in ascending order of the keys, allocated in mem. Equal keys keep
 * their order. */
const size_t *key_order(const struct bytes *keys, size_t n, struct arena *mem);

#endif
