/*
 * stored_rows.h - an immutable copy of a result in one block, which threads can share.
 *
 * A PGresult takes at least 3 KB, many times what a typical cached row does.
 */
#ifndef MRD_TOOLS_CLIENT_STORED_ROWS_H
#define MRD_TOOLS_CLIENT_STORED_ROWS_H

#include <stdatomic.h>

#include "client_int.h"

struct stored_rows {
    _Atomic int refs;
    uint32_t bytes; /* of the whole block */
    uint32_t n_rows, n_columns;
    /* The columns' types. Then the offsets in the block of their names, of the command tag, of the
     * values row by row, and of the end. Each text ends with a zero; a NULL value has no bytes. */
    uint32_t words[];
};

/* Returns a copy with one reference. NULL if it would exceed bytes_max, or memory is short. */
MRD_HIDDEN struct stored_rows *stored_rows_new(const PGresult *res, size_t bytes_max);
MRD_HIDDEN void stored_rows_unref(struct stored_rows *s); /* NULL is fine */

static inline struct stored_rows *stored_rows_ref(struct stored_rows *s)
{
    atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
    return s;
}

static inline const char *stored_rows_name(const struct stored_rows *s, size_t column)
{
    return (const char *)s + s->words[s->n_columns + column];
}

static inline const char *stored_rows_command(const struct stored_rows *s)
{
    return stored_rows_name(s, s->n_columns);
}

/* Returns NULL for SQL's NULL. */
static inline const char *stored_rows_value(const struct stored_rows *s, size_t row, size_t column)
{
    const uint32_t *at = &s->words[(2 + row) * s->n_columns + 1 + column];

    return at[0] == at[1] ? NULL : (const char *)s + at[0];
}

/* rows.c: returns rows that belong to no connection, of either a stored result or libpq's. Takes
 * the one that is not NULL, also if it returns NULL because memory is short. */
MRD_HIDDEN struct mrd_rows *rows_detached(struct stored_rows *stored, PGresult *res);

#endif
