/*
 * lock_memory.h - limits the memory of the lock tables of all tablets that a node leads.
 */
#ifndef MRD_TXN_LOCK_MEMORY_H
#define MRD_TXN_LOCK_MEMORY_H

#include <stddef.h>

struct txn_space;

/* Requests beyond the limit fail with 53200 (core/lock_budget.h). Any thread. */
void txn_limit_lock_memory(struct txn_space *s, size_t bytes);

#endif
