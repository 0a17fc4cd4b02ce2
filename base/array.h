/*
 * array.h - a growable array of any type, on the heap.
 *
 *     struct { ARRAY_OF(struct file) } files = {0};     or as members of a larger struct
 *     *ARRAY_PUSH(&files) = file;
 *     for (size_t i = 0; i < files.n; i++) use(&files.items[i]);
 *     ARRAY_FINI(&files);
 *
 * Growth moves the items. The macros evaluate their array argument more than once.
 * Thread: the owner's.
 */
#ifndef MRD_BASE_ARRAY_H
#define MRD_BASE_ARRAY_H

#include <stddef.h>
#include <stdlib.h>

/* The members of an array. Zeroed memory is an empty array. */
#define ARRAY_OF(type)       \
    __typeof__(type) *items; \
    size_t n, cap;

/* Makes room for `count` items in all. */
#define ARRAY_RESERVE(a, count) \
    ((a)->items = array_reserve((a)->items, &(a)->cap, (count), sizeof *(a)->items))
/* Appends an uninitialized item and returns its address. */
#define ARRAY_PUSH(a) (ARRAY_RESERVE(a, (a)->n + 1), &(a)->items[(a)->n++])
/* Removes item i and keeps the order of the others. */
#define ARRAY_REMOVE(a, i) array_remove_item((a)->items, &(a)->n, (i), sizeof *(a)->items)
/* Frees the items and leaves an empty array. */
#define ARRAY_FINI(a) (free((a)->items), (a)->items = NULL, (void)((a)->n = (a)->cap = 0))

void *array_reserve(void *items, size_t *io_cap, size_t count, size_t item_size)
    __attribute__((returns_nonnull));
void array_remove_item(void *items, size_t *io_n, size_t i, size_t item_size);

#endif
