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

bool uses_has(const struct uses *u, catalog_row row)
{
    if (!scope_has(&u->scope, row))
        return false;
    for (size_t i = u->n; i-- > 0;)
        if (u->rows[i] == row)
            return true;
    return false;
}

void uses_add(struct uses *u, catalog_row row)
{
    if (u->lists && !uses_has(u, row)) {
        if (u->n == u->cap) {
            u->cap = 2 * u->cap + 16;
            u->rows = xrealloc(u->rows, u->cap * sizeof *u->rows);
        }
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
    *u = (struct uses){.lists = u->lists, .rows = u->rows, .cap = u->cap};
}

void uses_fini(struct uses *u)
{
    free(u->rows);
}

void uses_add_all(struct uses *u)
{
    u->grown |= !u->all;
    u->all = true;
}
