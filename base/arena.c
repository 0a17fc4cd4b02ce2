#include "base/arena.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/memory_guard.h"
#include "base/reason.h"

enum {
    BLOCK_MIN = 8 * 1024,
    BLOCK_MAX = 1024 * 1024,
    BLOCK_IDLE_MAX = 64 * 1024, /* the largest block that arena_trim() keeps */
    SPILL_BUDGET_MIN = MEMORY_POOL_EXEMPT / 2,
    ALIGN = 16
};

struct arena_block {
    struct arena_block *next;
    size_t size; /* of data */
    size_t used;
    struct memory_pool *pool; /* that it is charged to, or NULL */
    _Alignas(ALIGN) unsigned char data[];
};

void arena_init(struct arena *a, size_t budget)
{
    *a = (struct arena){.budget = budget, .guard = memory_guard_active()};
}

void arena_init_shared(struct arena *a, size_t budget, size_t *shared)
{
    *a = (struct arena){.budget = budget, .shared = shared, .guard = memory_guard_active()};
}

static void count_none(struct arena *a)
{
    if (a->shared != NULL)
        *a->shared -= a->used;
    a->used = 0;
}

static void free_block(const struct arena *a, struct arena_block *b)
{
    memory_pool_release(b->pool, b->size);
    if (a->guard != NULL)
        scratch_free(b);
    else
        free(b);
}

static void free_blocks(const struct arena *a, struct arena_block *b)
{
    while (b != NULL) {
        struct arena_block *next = b->next;

        free_block(a, b);
        b = next;
    }
}

void arena_fini(struct arena *a)
{
    free_blocks(a, a->blocks);
    a->blocks = NULL;
    count_none(a);
}

bool arena_owns(const struct arena *a, const void *p)
{
    for (const struct arena_block *b = a->blocks; b != NULL; b = b->next) {
        if ((uintptr_t)p - (uintptr_t)b->data < b->used)
            return true;
    }
    return false;
}

static void reset_keeping(struct arena *a, size_t block_max)
{
    struct arena_block *b = a->blocks;

    if (b != NULL && b->size > block_max) {
        free_blocks(a, b);
        a->blocks = NULL;
    } else if (b != NULL) {
        free_blocks(a, b->next);
        b->next = NULL;
        b->used = 0;
    }
    count_none(a);
}

/* Arenas are reset for every row and every message, and most of those allocate nothing. */
static bool is_reset(const struct arena *a, size_t block_max)
{
    const struct arena_block *b = a->blocks;

    return a->used == 0 && (b == NULL || (b->used == 0 && b->next == NULL && b->size <= block_max));
}

void arena_reset(struct arena *a)
{
    if (!is_reset(a, BLOCK_MAX))
        reset_keeping(a, BLOCK_MAX);
}

void arena_trim(struct arena *a)
{
    if (!is_reset(a, BLOCK_IDLE_MAX))
        reset_keeping(a, BLOCK_IDLE_MAX);
}

void arena_count(struct arena *a, size_t bytes)
{
    a->used += bytes;
    if (a->shared != NULL)
        *a->shared += bytes;
}

size_t arena_capacity(const struct arena *a)
{
    size_t bytes = 0;

    for (const struct arena_block *b = a->blocks; b != NULL; b = b->next)
        bytes += b->size;
    return bytes;
}

size_t arena_spill_budget(const struct arena *a)
{
    int64_t available;

    if (a->budget <= SPILL_BUDGET_MIN)
        return a->budget;
    available = (int64_t)arena_counted(a) + memory_pool_spill_room();
    if (available < SPILL_BUDGET_MIN)
        return SPILL_BUDGET_MIN;
    return (size_t)available < a->budget ? (size_t)available : a->budget;
}

enum status arena_refuse_budget(size_t budget, struct err *err)
{
    (void)err_set_for(err, REASON_STATEMENT_MEMORY, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                      "out of memory");
    if (err == NULL)
        return ST_REJECT;
    (void)err_detail(err, "The statement needs more than its %zu bytes.", budget);
    return err_hint(err, "Use smaller values, close cursors and prepared statements, or raise "
                         "--statement-memory.");
}

enum status arena_refuse(const struct arena *a, size_t size, struct err *err)
{
    if (size > a->budget || arena_counted(a) > a->budget - size)
        return arena_refuse_budget(a->budget, err);
    return memory_pool_refuse(err);
}

struct arena_mark arena_mark(const struct arena *a)
{
    return (struct arena_mark){a->blocks, a->blocks != NULL ? a->blocks->used : 0, a->used};
}

void arena_cut(struct arena *a, const struct arena_mark *m)
{
    while (a->blocks != m->block) {
        struct arena_block *b = a->blocks;

        ASSERT(b != NULL);
        a->blocks = b->next;
        free_block(a, b);
    }
    if (m->block != NULL)
        m->block->used = m->block_used;
    if (a->shared != NULL)
        *a->shared -= a->used - m->used;
    a->used = m->used;
}

static struct arena_block *add_block(struct arena *a, size_t need)
{
    size_t size = a->blocks == NULL ? BLOCK_MIN : a->blocks->size * 2;
    struct memory_guard *guard = memory_guard_active();
    struct arena_block *b;

    if (size > BLOCK_MAX)
        size = BLOCK_MAX;
    if (size < need)
        size = need;
    if (guard != NULL && a->guard != NULL)
        size = memory_guard_admit_scratch(guard, need, size);
    else if (guard != NULL)
        memory_guard_admit(guard, a, need);
    if (a->guard != NULL) {
        b = scratch_alloc_for(a->guard, sizeof *b + size);
        b->pool = NULL; /* the guard charges it */
    } else {
        b = xmalloc(sizeof *b + size);
        b->pool = memory_pool_charge(size);
    }
    b->next = a->blocks;
    b->size = size;
    b->used = 0;
    a->blocks = b;
    return b;
}

static void *take(struct arena *a, struct arena_block *b, size_t n)
{
    void *p = b->data + b->used;

    b->used += n;
    arena_count(a, n);
    return p;
}

/* It is not inlined, so that arena_alloc() has no registers to save. */
__attribute__((noinline)) static void *take_from_new_block(struct arena *a, size_t n)
{
    return take(a, add_block(a, n), n);
}

void *arena_alloc(struct arena *a, size_t size)
{
    struct arena_block *b = a->blocks;
    size_t n = (size + ALIGN - 1) & ~(size_t)(ALIGN - 1);

    ASSERT(size < SIZE_MAX / 2);
    return b != NULL && b->size - b->used >= n ? take(a, b, n) : take_from_new_block(a, n);
}

void *arena_zalloc(struct arena *a, size_t size)
{
    return memset(arena_alloc(a, size), 0, size);
}

struct bytes arena_copy(struct arena *a, struct bytes b)
{
    uint8_t *p = arena_alloc(a, b.len);

    if (b.len > 0)
        memcpy(p, b.ptr, b.len);
    return bytes_of(p, b.len);
}

char *arena_strndup(struct arena *a, const char *s, size_t len)
{
    char *p = arena_alloc(a, len + 1);

    if (len > 0)
        memcpy(p, s, len);
    p[len] = '\0';
    return p;
}

char *arena_strdup(struct arena *a, const char *s)
{
    return arena_strndup(a, s, strlen(s));
}

char *arena_printf(struct arena *a, const char *fmt, ...)
{
    va_list ap;
    va_list again;
    int n;
    char *p;

    va_start(ap, fmt);
    va_copy(again, ap);
    n = vsnprintf(NULL, 0, fmt, ap);
    ASSERT(n >= 0);
    p = arena_alloc(a, (size_t)n + 1);
    (void)vsnprintf(p, (size_t)n + 1, fmt, again); /* the length was just measured */
    va_end(again);
    va_end(ap);
    return p;
}
