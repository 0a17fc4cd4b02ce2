/*
 * heap.h - a binary min-heap of pointers. It does not own what they point to.
 *
 * Thread: the owner's.
 */
#ifndef MRD_BASE_HEAP_H
#define MRD_BASE_HEAP_H

#include <stdbool.h>

#include "base/array.h"

/* Set `less` and, if it needs one, `arg`; zero the rest. */
struct heap {
    bool (*less)(const void *a, const void *b, void *arg);
    void *arg;
    ARRAY_OF(void *)
};

void heap_push(struct heap *h, void *item);
/* The least item, or NULL if the heap is empty. heap_pop also removes it. */
void *heap_top(const struct heap *h);
void *heap_pop(struct heap *h);
/* Restores the order after the least item's key has changed, as in a k-way merge. */
void heap_top_changed(struct heap *h);
void heap_fini(struct heap *h);

#endif
