#include "sql/catalog/uses.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/frame.h"

/* Nodes must agree on it. Two names with one hash only wait for each other. */
catalog_row row_of_name(uint32_t schema, const char *name)
{
    uint32_t hash = crc32c(schema, name, strlen(name));

    return ((catalog_row)schema + 1) << 32 | hash;
}

/* Returns the slot that holds the row, or the free one where it belongs. */
static size_t *slot_of(const struct uses *u, catalog_row row)
{
    size_t mask = 2 * u->cap - 1, at = (size_t)(row * UINT64_C(0x9e3779b97f4a7c15) >> 32) & mask;

    while (u->slots[at] != 0 && u->rows[u->slots[at] - 1] != row)
        at = (at + 1) & mask;
    return &u->slots[at];
}

static void grow(struct uses *u)
{
    u->cap = u->cap == 0 ? 16 : 2 * u->cap;
    u->rows = xrealloc(u->rows, u->cap * sizeof *u->rows);
    u->slots = xrealloc(u->slots, 2 * u->cap * sizeof *u->slots);
    memset(u->slots, 0, 2 * u->cap * sizeof *u->slots);
    for (size_t i = 0; i < u->n; i++)
        *slot_of(u, u->rows[i]) = i + 1;
}

bool uses_has(const struct uses *u, catalog_row row)
{
    return u->n > 0 && *slot_of(u, row) != 0;
}

void uses_add(struct uses *u, catalog_row row)
{
    if (u->lists && !uses_has(u, row)) {
        if (u->n == u->cap)
            grow(u);
        *slot_of(u, row) = u->n + 1;
        u->rows[u->n++] = row;
    }
    u->grown |= !scope_has(&u->scope, row);
    scope_add(&u->scope, row);
}

void uses_join(struct uses *u, const struct uses *other)
{
    scope_join(&u->scope, &other->scope);
    u->all |= other->all;
}

void uses_clear(struct uses *u)
{
    if (u->n > 0)
        memset(u->slots, 0, 2 * u->cap * sizeof *u->slots);
    *u = (struct uses){.lists = u->lists, .rows = u->rows, .cap = u->cap, .slots = u->slots};
}

void uses_fini(struct uses *u)
{
    free(u->rows);
    free(u->slots);
}

void uses_add_all(struct uses *u)
{
    u->grown |= !u->all;
    u->all = true;
}
