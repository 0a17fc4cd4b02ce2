#include "base/long_lived.h"

#include <stdbool.h>
#include <stddef.h>

/* jemalloc's; NULL in a program that has another allocator. */
extern int mallctl(const char *name, void *out, size_t *io_len, void *value, size_t len)
    __attribute__((weak));

void long_lived_init(void)
{
    unsigned arena;
    size_t len = sizeof arena;

    if (mallctl != NULL)
        (void)mallctl("arenas.create", &arena, &len, NULL, 0); /* a failure only costs memory */
}

/* Returns the arena of long_lived_init(), which is the last one. */
static unsigned last_arena(void)
{
    unsigned n = 1;
    size_t len = sizeof n;

    (void)mallctl("arenas.narenas", &n, &len, NULL, 0); /* otherwise the first one will do */
    return n - 1;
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
    return mallctl != NULL ? switch_thread(last_arena(), false) : 0;
}

void long_lived_end(unsigned previous)
{
    if (mallctl != NULL)
        (void)switch_thread(previous, previous != last_arena());
}
