#include "sql/catalog/grant_chains.h"

#include <limits.h>

static size_t count_items(const struct grant_chains *g)
{
    return g->own.n + g->inherited.n;
}

static const struct acl_item *item_at(const struct grant_chains *g, size_t i)
{
    return i < g->own.n ? &g->own.items[i] : &g->inherited.items[i - g->own.n];
}

/* Each item is expanded at most once for each privilege. */
const unsigned *grant_chains_backed(const struct grant_chains *g, struct arena *mem)
{
    size_t n = count_items(g);
    unsigned *backed = arena_zalloc(mem, (n + 1) * sizeof *backed);
    unsigned *expanded = arena_zalloc(mem, (n + 1) * sizeof *expanded);
    bool changed = true;

    for (size_t i = 0; i < n; i++)
        backed[i] = item_at(g, i)->grantor == g->owner ? UINT_MAX : 0;
    while (changed) {
        changed = false;
        for (size_t i = 0; i < n; i++) {
            const struct acl_item *a = item_at(g, i);
            unsigned fresh = a->options & backed[i] & ~expanded[i];

            if (fresh == 0 || a->grantee == g->without)
                continue;
            expanded[i] |= fresh;
            changed = true;
            for (size_t k = 0; k < n; k++)
                backed[k] |= item_at(g, k)->grantor == a->grantee ? fresh : 0;
        }
    }
    return backed;
}

unsigned grant_chains_options(const struct grant_chains *g, uint32_t role, struct arena *mem)
{
    const unsigned *backed = grant_chains_backed(g, mem);
    unsigned options = 0;

    for (size_t i = 0; i < count_items(g) && role != g->without; i++) {
        if (item_at(g, i)->grantee == role)
            options |= item_at(g, i)->options & backed[i];
    }
    return options;
}
