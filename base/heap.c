#include "base/heap.h"

#include "base/check.h"

void heap_push(struct heap *h, void *item)
{
    size_t i = h->n;

    ASSERT(item != NULL);
    ARRAY_RESERVE(h, h->n + 1);
    h->n++;
    for (; i > 0 && h->less(item, h->items[(i - 1) / 2], h->arg); i = (i - 1) / 2)
        h->items[i] = h->items[(i - 1) / 2];
    h->items[i] = item;
}

void *heap_top(const struct heap *h)
{
    return h->n == 0 ? NULL : h->items[0];
}

void heap_top_changed(struct heap *h)
{
    void *item = heap_top(h);
    size_t i = 0;

    ASSERT(item != NULL);
    for (size_t child = 1; child < h->n; i = child, child = 2 * i + 1) {
        if (child + 1 < h->n && h->less(h->items[child + 1], h->items[child], h->arg))
            child++;
        if (!h->less(h->items[child], item, h->arg))
            break;
        h->items[i] = h->items[child];
    }
    h->items[i] = item;
}

void *heap_pop(struct heap *h)
{
    void *top = heap_top(h);

    if (top != NULL && --h->n > 0) {
        h->items[0] = h->items[h->n];
        heap_top_changed(h);
    }
    return top;
}

void heap_fini(struct heap *h)
{
    ARRAY_FINI(h);
}
