/*
 * bind_insert_parts.h - subscripts and fields in the column list of an INSERT.
 *
 * The items that name parts of one column are assigned in turn to a value that starts as NULL.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BIND_INSERT_PARTS_H
#define MRD_SQL_BIND_BIND_INSERT_PARTS_H

#include "sql/bind/bind_int.h"

static inline bool inserts_part(const struct insert_stmt *s, size_t i)
{
    return s->parts != NULL && s->parts[i] != NULL;
}

/* Assigns `value` to a part of a column. *io is the column so far, or NULL at first. */
enum status bind_inserted_part(struct binder *b, struct block *k, const struct expr *part,
                               const struct column *c, struct bx *value, struct bx **io,
                               struct err *err) MRD_CHECKED;

/* A row of VALUES while it is bound. */
struct inserted_row {
    const struct insert_stmt *stmt;
    const struct table *table;
    const uint16_t *map; /* the column of each item */
    struct bx **items;
};

/* The same for item i of a row. The column takes the place of its first item, and its other items
 * become NULL. */
enum status bind_part_of_row(struct binder *b, struct block *k, const struct inserted_row *row,
                             size_t i, const struct expr *value, struct err *err) MRD_CHECKED;

#endif
