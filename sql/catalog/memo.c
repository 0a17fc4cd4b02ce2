#include "sql/catalog/memo.h"

#include <stdlib.h>

#include "base/check.h"

struct memo_block {
    struct memo_block *next;
    max_align_t data[];
};

void memo_pool_fini(struct memo_pool *pool)
{
    struct memo_block *b = atomic_load(&pool->blocks);

    while (b != NULL) {
        struct memo_block *next = b->next;

        free(b);
        b = next;
    }
}

void *memo_alloc(struct memo *m, size_t size)
{
    struct memo_block *b = xcalloc(1, sizeof *b + size);

    b->next = atomic_load(&m->pool->blocks);
    while (!atomic_compare_exchange_weak(&m->pool->blocks, &b->next, b))
        continue;
    return b->data;
}

const void *memo_publish(struct memo *m, const void *value)
{
    const void *other = NULL;

    return atomic_compare_exchange_strong(&m->value, &other, value) ? value : other;
}
