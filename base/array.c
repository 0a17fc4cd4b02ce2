#include "base/array.h"

#include <stdint.h>
#include <string.h>

#include "base/check.h"

enum { FIRST_CAP = 8 };

void *array_reserve(void *items, size_t *io_cap, size_t count, size_t item_size)
{
    size_t cap = *io_cap == 0 ? FIRST_CAP : 2 * *io_cap;

    if (items != NULL && count <= *io_cap)
        return items;
    if (cap < count)
        cap = count;
    ASSERT(cap <= SIZE_MAX / 2 / item_size);
    *io_cap = cap;
    return xrealloc(items, cap * item_size);
}

void array_remove_item(void *items, size_t *io_n, size_t i, size_t item_size)
{
    char *at = (char *)items + i * item_size;

    ASSERT(i < *io_n);
    --*io_n;
    memmove(at, at + item_size, (*io_n - i) * item_size);
}
