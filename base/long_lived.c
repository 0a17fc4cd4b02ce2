#include "base/long_lived.h"

#include <pthread.h>
#include <stdbool.h>

#include "base/check.h"

/* jemalloc's; NULL in a program that has another allocator. */
extern void *mallocx(size_t size, int flags) __attribute__((weak));
extern int mallctl(const char *name, void *out, size_t *io_len, void *value, size_t len)
    __attribute__((weak));

enum { MALLOCX_ZERO = 0x40, MALLOCX_TCACHE_NONE = 0x100, MALLOCX_ARENA_SHIFT = 20 };

static pthread_once_t once = PTHREAD_ONCE_INIT;
static unsigned arena;
static bool is_created;

static void create_arena(void)
{
    size_t len = sizeof arena;

    is_created = mallctl != NULL && mallctl("arenas.create", &arena, &len, NULL, 0) == 0;
}

static bool has_arena(void)
{
    (void)pthread_once(&once, create_arena);
    return is_created;
}

void *long_lived_alloc(size_t size)
{
    void *ptr = NULL;

    if (size > 0 && has_arena())
        ptr = mallocx(size, MALLOCX_ZERO | MALLOCX_TCACHE_NONE |
                                (int)((arena + 1) << MALLOCX_ARENA_SHIFT));
    return ptr != NULL ? ptr : xcalloc(1, size);
}

/* Returns the thread's previous arena. A failure only costs memory. */
static unsigned switch_thread(unsigned to, bool uses_cache)
{
    unsigned previous = 0;
    size_t len = sizeof previous;

    (void)mallctl("thread.arena", &previous, &len, &to, sizeof to);
    (void)mallctl("thread.tcache.enabled", NULL, NULL, &uses_cache, sizeof uses_cache);
    return previous;
}

unsigned long_lived_begin(void)
{
    return has_arena() ? switch_thread(arena, false) : 0;
}

void long_lived_end(unsigned previous)
{
    if (has_arena())
        (void)switch_thread(previous, true);
}
