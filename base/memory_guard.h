/*
 * memory_guard.h - enforces a memory budget at the point of allocation.
 *
 * Arenas and buffers never report failure, so the code that fills them has no error paths.
 * memory_guard_run() runs such code under a budget. An allocation that would exceed it does not
 * return: the guard abandons the call with longjmp(), frees the call's scratch memory and raises
 * 53200. Scratch memory is every arena initialized, every buffer first filled and every
 * scratch_alloc() made during the call. Checks happen only where an arena needs a new block or a
 * buffer has to grow.
 *
 * Rules for guarded code:
 *  1. It holds nothing but memory while it allocates: no lock, cursor, file or raw malloc() block.
 *  2. It frees all scratch memory before it returns. Debug builds check this. A buffer that
 *     outlives the call must have been allocated before it (buf_reserve(b, 1) is enough).
 *  3. It calls code that breaks rule 1 or 2, such as the catalog, between memory_guard_pause()
 *     and memory_guard_resume(). Memory that is allocated there is neither refused nor freed.
 *
 * Thread: a guard belongs to the thread that runs it.
 */
#ifndef MRD_BASE_MEMORY_GUARD_H
#define MRD_BASE_MEMORY_GUARD_H

#include <stddef.h>

#include "base/status.h"

struct arena;
struct memory_guard;

/*
 * Returns the result of fn(arg), or ST_REJECT with 53200 if the call was abandoned. `mem` receives
 * the results and supplies the budget. If it has none, the call may allocate as much as one
 * statement. Scratch memory may use what is left of the budget plus a quarter of the whole.
 * Within another guard, fn simply runs under that one.
 */
enum status memory_guard_run(struct arena *mem, enum status (*fn)(void *arg), void *arg,
                             struct err *err) MRD_CHECKED;

/* The guard that is running and not paused, or NULL. */
struct memory_guard *memory_guard_active(void);
/* Abandons its call with this error instead, at a point where the call could also allocate. */
_Noreturn void memory_guard_abandon(struct memory_guard *g, const struct err *why);

/* Pauses nest, and do nothing outside a guard. */
void memory_guard_pause(void);
void memory_guard_resume(void);

/* Heap memory that an abandoned call does not leak; plain malloc() outside a guard. These calls
 * never abandon the call themselves, so a foreign library may allocate through them. */
void *scratch_alloc(size_t size) __attribute__((malloc, returns_nonnull));
void *scratch_realloc(void *ptr, size_t old_size, size_t size) __attribute__((returns_nonnull));
void scratch_free(void *ptr);

/* The rest is for arena.c and bytes.c. */

/* Abandons the call unless arena `a` may allocate `size` more bytes. */
void memory_guard_admit(struct memory_guard *g, const struct arena *a, size_t size);
/* Abandons the call unless `least` more bytes of scratch memory fit. Returns how many do, up to
 * `wanted`. */
size_t memory_guard_admit_scratch(struct memory_guard *g, size_t least, size_t wanted);
/* Like scratch_alloc(), for a given guard, which may be paused. */
void *scratch_alloc_for(struct memory_guard *g, size_t size) __attribute__((returns_nonnull));

#endif
