#include "base/memory_guard.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/check.h"
#include "base/memory_pool.h"

enum {
    INLINE_BLOCKS = 16,
    SLACK_PARTS = 4,        /* scratch memory may exceed the budget by one of this many parts, */
    SLACK_MIN = 1024 * 1024 /* and always by this much */
};

struct scratch_block {
    void *ptr;
    size_t size;
};

struct memory_guard {
    struct memory_guard *outer; /* a paused guard further up the stack, or NULL */
    const struct arena *mem;
    size_t used_before; /* mem->used when the call began */
    unsigned n_pauses;
    enum { BY_BUDGET, BY_POOL, BY_ERROR } abandoned;
    struct err *err; /* the caller's, which may be NULL */
    struct memory_charge scratch;
    struct scratch_block *blocks; /* inline_blocks, or heap */
    size_t n_blocks, cap_blocks;
    struct scratch_block inline_blocks[INLINE_BLOCKS];
    jmp_buf abandon;
};

static struct memory_guard **innermost(void)
{
    static _Thread_local struct memory_guard *guard;

    return &guard;
}

struct memory_guard *memory_guard_active(void)
{
    struct memory_guard *g = *innermost();

    return g != NULL && g->n_pauses == 0 ? g : NULL;
}

void memory_guard_pause(void)
{
    struct memory_guard *g = *innermost();

    if (g != NULL)
        g->n_pauses++;
}

void memory_guard_resume(void)
{
    struct memory_guard *g = *innermost();

    if (g == NULL)
        return;
    ASSERT(g->n_pauses > 0);
    g->n_pauses--;
}

static size_t budget_of(const struct arena *a)
{
    return a->budget != 0 ? a->budget : memory_statement_limit();
}

/* What counts against the budget, apart from scratch memory. */
static size_t held(const struct memory_guard *g)
{
    if (g->mem->budget != 0)
        return arena_counted(g->mem);
    return g->mem->used > g->used_before ? g->mem->used - g->used_before : 0;
}

/* In a frame of its own, so that longjmp() leaves no local variable indeterminate. */
static __attribute__((noinline)) bool
completes(struct memory_guard *g, enum status (*fn)(void *arg), void *arg, enum status *out)
{
    if (_setjmp(g->abandon) != 0)
        return false;
    *out = fn(arg);
    return true;
}

enum status memory_guard_run(struct arena *mem, enum status (*fn)(void *arg), void *arg,
                             struct err *err)
{
    struct memory_guard g; /* not zeroed as a whole: this runs for most function calls */
    enum status st = ST_OK;

    if (memory_guard_active() != NULL)
        return fn(arg);
    g.outer = *innermost();
    g.mem = mem;
    g.used_before = mem->used;
    g.n_pauses = 0;
    g.abandoned = BY_BUDGET;
    g.err = err;
    g.scratch = (struct memory_charge){0};
    g.blocks = g.inline_blocks;
    g.n_blocks = 0;
    g.cap_blocks = INLINE_BLOCKS;
    *innermost() = &g;
    if (completes(&g, fn, arg, &st)) {
        DCHECK(g.n_blocks == 0); /* rule 2 */
    } else {
        while (g.n_blocks > 0)
            free(g.blocks[--g.n_blocks].ptr);
        st = g.abandoned == BY_ERROR  ? ST_REJECT
             : g.abandoned == BY_POOL ? memory_pool_refuse(err)
                                      : arena_refuse_budget(budget_of(mem), err);
    }
    *innermost() = g.outer;
    if (g.scratch.bytes != 0)
        memory_charge_set(&g.scratch, 0);
    if (g.blocks != g.inline_blocks)
        free(g.blocks);
    return st;
}

void memory_guard_abandon(struct memory_guard *g, const struct err *why)
{
    if (g->err != NULL)
        *g->err = *why;
    g->abandoned = BY_ERROR;
    _longjmp(g->abandon, 1);
}

static void admit_by_pool(struct memory_guard *g, size_t size)
{
    if (memory_pool_admits(held(g) + g->scratch.bytes, size))
        return;
    g->abandoned = BY_POOL;
    _longjmp(g->abandon, 1);
}

void memory_guard_admit(struct memory_guard *g, const struct arena *a, size_t size)
{
    size_t counted = a == g->mem ? held(g) : a->budget != 0 ? arena_counted(a) : 0;

    if (counted + size > budget_of(a))
        _longjmp(g->abandon, 1);
    admit_by_pool(g, size);
}

size_t memory_guard_admit_scratch(struct memory_guard *g, size_t least, size_t wanted)
{
    size_t budget = budget_of(g->mem), slack = budget / SLACK_PARTS;
    size_t limit = budget + (slack > SLACK_MIN ? slack : SLACK_MIN);
    size_t used = held(g) + g->scratch.bytes;

    if (used > limit || least > limit - used)
        _longjmp(g->abandon, 1);
    if (wanted > limit - used)
        wanted = limit - used;
    admit_by_pool(g, wanted);
    return wanted;
}

/* Scratch memory */

static void add_block(struct memory_guard *g, void *ptr, size_t size)
{
    if (g->n_blocks == g->cap_blocks) {
        struct scratch_block *grown = xmalloc(2 * g->cap_blocks * sizeof *grown);

        memcpy(grown, g->blocks, g->n_blocks * sizeof *grown);
        if (g->blocks != g->inline_blocks)
            free(g->blocks);
        g->blocks = grown;
        g->cap_blocks *= 2;
    }
    g->blocks[g->n_blocks++] = (struct scratch_block){ptr, size};
    memory_charge_set(&g->scratch, g->scratch.bytes + size);
}

/* Finds the guard that owns a block, paused or not, and removes the block from it. */
static struct memory_guard *take_block(const void *ptr)
{
    for (struct memory_guard *g = *innermost(); g != NULL; g = g->outer) {
        for (size_t i = g->n_blocks; i-- > 0;) {
            if (g->blocks[i].ptr != ptr)
                continue;
            memory_charge_set(&g->scratch, g->scratch.bytes - g->blocks[i].size);
            g->blocks[i] = g->blocks[--g->n_blocks];
            return g;
        }
    }
    return NULL;
}

void *scratch_alloc(size_t size)
{
    return scratch_realloc(NULL, 0, size);
}

void *scratch_realloc(void *ptr, size_t old_size, size_t size)
{
    struct memory_guard *active = memory_guard_active();
    struct memory_guard *owner = ptr == NULL ? active : take_block(ptr);

    ptr = ptr == NULL ? xmalloc(size) : xrealloc(ptr, size);
    if (owner != NULL)
        add_block(owner, ptr, size);
    else if (active != NULL && size > old_size) /* it outlives the call, but its growth counts */
        memory_charge_set(&active->scratch, active->scratch.bytes + size - old_size);
    return ptr;
}

void *scratch_alloc_for(struct memory_guard *g, size_t size)
{
    void *ptr = xmalloc(size);

    add_block(g, ptr, size);
    return ptr;
}

void scratch_free(void *ptr)
{
    if (ptr == NULL)
        return;
    (void)take_block(ptr); /* it need not have an owner */
    free(ptr);
}
