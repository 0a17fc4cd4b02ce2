#include "sql/types/item_offsets.h"

enum { STRIDE = 16 };

/* Returns NULL if the value may change, or if too many are indexed already. */
static struct indexed_items *index_of(struct item_offsets *o, struct bytes items)
{
    struct indexed_items *v;

    for (v = o->values; v < o->values + o->n; v++) {
        if (v->items.ptr == items.ptr && v->items.len == items.len)
            return v;
    }
    if (o->n == ITEM_OFFSETS_VALUES_MAX || items.len > UINT32_MAX || !arena_owns(o->mem, items.ptr))
        return NULL;
    /* An item has at least one byte. */
    *v = (struct indexed_items){
        items, arena_alloc(o->mem, (items.len / STRIDE + 1) * sizeof *v->offsets), 1};
    v->offsets[0] = 0;
    o->n++;
    return v;
}

struct bytes item_offsets_skip(struct item_offsets *o, struct bytes items, size_t n,
                               item_skipper *skip)
{
    struct indexed_items *v = o != NULL && n >= 2 * STRIDE ? index_of(o, items) : NULL;
    struct bytes rest = items;
    size_t at = 0;

    if (v != NULL) {
        size_t known = n / STRIDE < v->n_offsets ? n / STRIDE : v->n_offsets - 1;

        rest = bytes_of(items.ptr + v->offsets[known], items.len - v->offsets[known]);
        at = known * STRIDE;
    }
    while (at < n && skip(&rest)) {
        if (++at % STRIDE == 0 && v != NULL)
            v->offsets[v->n_offsets++] = (uint32_t)(rest.ptr - items.ptr);
    }
    return rest;
}
