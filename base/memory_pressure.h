/*
 * memory_pressure.h - what admission control needs to know of a memory pool (memory_pool.h).
 *
 * Thread: any.
 */
#ifndef MRD_BASE_MEMORY_PRESSURE_H
#define MRD_BASE_MEMORY_PRESSURE_H

#include "base/memory_pool.h"

/* Returns whether the pool is so full that operators spill early. */
bool memory_pool_is_short(const struct memory_pool *pool);
/* Charges bytes to a pool that the calling thread need not be attached to. NULL is fine. */
void memory_pool_charge_to(struct memory_pool *pool, size_t bytes);
/* Returns the calling thread's charges less its releases. Only differences have a meaning. */
int64_t memory_pool_thread_balance(void);
/* Returns whether the calling thread's allocations are charged to a pool. */
bool memory_pool_is_attached(void);

#endif
