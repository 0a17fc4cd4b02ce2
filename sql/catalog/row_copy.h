/*
 * row_copy.h - copies of small rows in the entries of a key with an ICU collation.
 *
 * Such a key cannot order the rows (L2 in docs/internals/collations.md), so a listing by it would
 * look up every row. Its entries therefore have the row's value in front of their own fields. A
 * copy is never required: without one the row is looked up. One that is there is current (L5).
 * Pure functions; any thread.
 */
#ifndef MRD_SQL_CATALOG_ROW_COPY_H
#define MRD_SQL_CATALOG_ROW_COPY_H

#include "sql/catalog/index_collations.h"

enum {
    ROW_COPY_MAX = 1024, /* bytes of the value of a row */
    ROW_COPY_TAG = 2     /* that of bytes in column 0, which row_decode() passes */
};

/* Returns whether the index's entries may have copies. This never changes while the index has its
 * id. */
static inline bool index_copies_rows(const struct table *t, const struct index *ix)
{
    return ix->collations != NULL && ix->unique && index_has_sort_keys(ix) && table_row_id(t) >= 0;
}

/* Appends the value of the row in the primary index, unless it is too large for a copy. Returns
 * whether it did. */
bool row_copy_put(struct buf *out, const struct table *t, const struct datum *row);
/* Like row_value(), with the copy if the entry gets one. `row` must have all stored columns. */
void row_value_to_store(struct buf *out, const struct table *t, const struct index *ix,
                        const struct datum *row);
/* Returns the copy in the value of an entry, or no bytes. */
struct bytes row_copy_of(struct bytes value);

#endif
