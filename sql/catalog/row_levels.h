/*
 * row_levels.h - the ids between the parts of an interleaved key, for row.c.
 *
 * After the last part of an ancestor's key stand the table id and the index id of the next level.
 * The last level is the index itself. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_ROW_LEVELS_H
#define MRD_SQL_CATALOG_ROW_LEVELS_H

#include "sql/catalog/catalog.h"

static inline struct key_level row_level_at(const struct table *t, const struct index *ix, size_t i)
{
    if (i < index_n_levels(t, ix))
        return t->levels[i];
    return (struct key_level){.table = t->id, .index = ix->primary ? t->indexes[0].id : ix->id};
}

/* Appends the ids that follow the first n_parts parts of a key, if any do. */
void row_put_levels(struct buf *out, const struct table *t, const struct index *ix, size_t n_parts);
/* Reads a key from its start through n_parts parts and the ids that follow them, and fills the
 * wanted slots. `want` may be NULL. Returns false if the key belongs to another index. */
bool row_get_leveled(struct rd *r, const struct table *t, const struct index *ix, size_t n_parts,
                     const bool *want, struct datum *slots, struct arena *mem);

#endif
