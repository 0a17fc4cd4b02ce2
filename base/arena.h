/*
 * arena.h - memory that is freed whole: one per statement, per transaction, per message.
 *
 * Hides blocks. Allocation never returns an error: running out of memory ends the process. A budget
 * is enforced in two ways, both with SQLSTATE 53200. Code that runs under memory_guard.h is stopped
 * at the allocation that would exceed it. Other code, which holds locks or cursors, allocates a row
 * at a time and calls arena_over_budget() in between. Both also obey the node's limit
 * (memory_pool.h). Thread: an arena belongs to one thread at a time.
 */
#ifndef MRD_BASE_ARENA_H
#define MRD_BASE_ARENA_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/memory_pool.h"
#include "base/status.h"

struct arena_block;
struct memory_guard;

struct arena {
    struct arena_block *blocks; /* newest first; owned */
    size_t used;                /* bytes handed out since init or reset */
    size_t budget;              /* bytes; 0 is no budget */
    size_t
        *shared; /* what all arenas of one budget hold together; NULL: the budget is this one's */
    /* The guard under which it was initialized, which owns its blocks; or NULL. */
    struct memory_guard *guard;
};

void arena_init(struct arena *a, size_t budget);
/* One budget for several: each counts in *shared what it hands out. It must outlive them. */
void arena_init_shared(struct arena *a, size_t budget, size_t *shared);
void arena_fini(struct arena *a);
/* Everything allocated is gone; the newest block is kept for the next round, unless it is an unusually large one. */
void arena_reset(struct arena *a);
/* Like arena_reset(), for an arena that may now lie idle: only a small block is kept. */
void arena_trim(struct arena *a);
/* Counts memory that is held elsewhere against the budget, until the next reset. */
void arena_count(struct arena *a, size_t bytes);
/* The bytes that its blocks occupy, handed out or not. */
size_t arena_capacity(const struct arena *a);
/* What was handed out since the mark is given back. Marks end with arena_reset. */
struct arena_mark {
    struct arena_block *block;
    size_t block_used, used;
};
struct arena_mark arena_mark(const struct arena *a);
void arena_cut(struct arena *a, const struct arena_mark *m);
/* Returns whether `p` points into memory that the arena has allocated. */
bool arena_owns(const struct arena *a, const void *p);

/* Aligned for any type; not zeroed. */
void *arena_alloc(struct arena *a, size_t size) __attribute__((malloc, returns_nonnull));
void *arena_zalloc(struct arena *a, size_t size) __attribute__((malloc, returns_nonnull));
struct bytes arena_copy(struct arena *a, struct bytes b);
char *arena_strdup(struct arena *a, const char *s);
char *arena_strndup(struct arena *a, const char *s, size_t len); /* adds the terminating zero */
char *arena_printf(struct arena *a, const char *fmt, ...) MRD_PRINTF(2, 3);

static inline size_t arena_counted(const struct arena *a)
{
    return a->shared != NULL ? *a->shared : a->used;
}

static inline bool arena_over_budget(const struct arena *a)
{
    size_t counted = arena_counted(a);

    return a->budget != 0 &&
           (counted > a->budget || (counted > MEMORY_POOL_EXEMPT && memory_pool_overdrawn()));
}

/* Would so many bytes more be within the budget? For those who are asked for much at once. */
static inline bool arena_has_room(const struct arena *a, size_t size)
{
    size_t counted = arena_counted(a);

    if (a->budget == 0)
        return true;
    return size <= a->budget && counted <= a->budget - size &&
           (counted + size <= MEMORY_POOL_EXEMPT || memory_pool_admits(counted, size));
}

/* The budget that operators which can spill to disk should plan with. It shrinks when the node
 * runs short of memory. 0 if there is no budget. */
size_t arena_spill_budget(const struct arena *a);

/* Raises 53200 because the arena has no room for `size` more bytes, naming the limit in the way. */
enum status arena_refuse(const struct arena *a, size_t size, struct err *err);
/* Raises 53200 for a statement's budget. */
enum status arena_refuse_budget(size_t budget, struct err *err);

#endif
