/*
 * memory_pool.h - the memory that all SQL sessions of a node may use together (--sql-memory).
 *
 * A thread that serves a session attaches itself to the pool. From then on every arena block that
 * it allocates is charged to the pool, whichever layer the arena belongs to. Charging never fails.
 * Refusal is up to the callers: arena.h turns a full pool into a smaller budget, and
 * memory_guard.h stops a function that asks for more than is left.
 *
 * A thread publishes its charges in batches, so small statements touch no shared cache line.
 * Thread: any. All functions except memory_pool_release() act on the calling thread's pool, and
 * behave as if it were unlimited when the thread has none.
 */
#ifndef MRD_BASE_MEMORY_POOL_H
#define MRD_BASE_MEMORY_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct metric;

enum {
    /* A consumer that holds no more than this is never refused because of other sessions. */
    MEMORY_POOL_EXEMPT = 2 * 1024 * 1024,
    MEMORY_STATEMENT_DEFAULT = 256 * 1024 * 1024
};

/* Constant while threads are attached. It must outlive every block that is charged to it. */
struct memory_pool {
    size_t limit;            /* bytes, for all sessions together */
    size_t statement_limit;  /* bytes, for one statement */
    struct metric *used;     /* gauge of the charged bytes; borrowed */
    struct metric *refusals; /* counter of errors caused by `limit`; borrowed */
};

/* Attaches the calling thread to a pool, or detaches it if the pool is NULL. */
void memory_pool_attach(struct memory_pool *pool);
/* Until it detaches, the thread is refused nothing because of other threads. It still spills early,
 * and each of its statements keeps its own limit. */
void memory_pool_allow_overdraft(void);
size_t memory_statement_limit(void);

/* Charges bytes, and returns the pool to release them to later (NULL if there is none). */
struct memory_pool *memory_pool_charge(size_t bytes);
/* Releases an earlier charge, on any thread. A NULL pool is fine. */
void memory_pool_release(struct memory_pool *pool, size_t bytes);

/* May a consumer that holds `held` bytes allocate `more`? */
bool memory_pool_admits(size_t held, size_t more);
/* True if this thread has allocated beyond the limit and the pool is still above it. */
bool memory_pool_overdrawn(void);
/* Bytes left until operators should spill to disk; negative beyond that point. */
int64_t memory_pool_spill_room(void);
/* Raises 53200 for a full pool. */
enum status memory_pool_refuse(struct err *err);

/* The charge for heap memory outside arenas, such as a receive buffer. Zeroed memory is empty. */
struct memory_charge {
    struct memory_pool *pool;
    size_t bytes;
};
/* Replaces the charged amount. The owner sets it to 0 at its end. */
void memory_charge_set(struct memory_charge *c, size_t bytes);

#endif
