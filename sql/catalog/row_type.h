/*
 * row_type.h - composite types and the row types of relations: their fields and their uses.
 *
 * Stored values carry their own fields (sql/types/composite.h), so the fields of a type must not
 * change while a column has that type. Pure functions over a snapshot; no threads.
 */
#ifndef MRD_SQL_CATALOG_ROW_TYPE_H
#define MRD_SQL_CATALOG_ROW_TYPE_H

#include "sql/catalog/catalog.h"
#include "sql/types/record.h"

/* The visible columns as fields that are NULL. */
struct record_field *row_type_fields(const struct object *o, struct arena *mem, size_t *out_n);
/* The same for enum_defs.fields_of. NULL: there is no such type. */
struct record_field *row_type_fields_by_id(const struct enum_defs *all, uint32_t id,
                                           struct arena *mem, size_t *out_n);
/* How many visible columns at the start of the two have the same names and types. */
size_t row_type_common_fields(const struct object *a, const struct object *b);
bool row_type_fields_differ(const struct object *a, const struct object *b);
size_t row_type_count_fields(const struct object *o);
/* Calls fn once for each visible field of a row type, or an array of it, at any depth. Use this
 * rather than a recursion, which takes exponential time on types that are nested widely. */
void row_type_each_field(const struct catalog *c, enum sql_type type,
                         void (*fn)(void *arg, const struct column *field), void *arg);
/* Does a column of a row type, at any depth, or an array of it, satisfy the test? */
bool row_type_contains(const struct catalog *c, enum sql_type type,
                       bool (*test)(const struct column *column));
/* Returns the union of the bits of the types of those columns. */
unsigned row_type_gather(const struct catalog *c, enum sql_type type,
                         unsigned (*bits_of)(enum sql_type type));
/* Returns whether the row type of `used` occurs in the columns of `o`, at any depth. */
bool row_type_uses(const struct catalog *c, const struct object *o, const struct object *used);
/* Does the row type, or that of the items, have a field of a domain at any depth? */
bool row_type_has_domain(const struct catalog *c, enum sql_type type);
/* Returns how many levels of rows the type has; 0 if it is no row type. */
int row_type_depth(const struct catalog *c, enum sql_type type);

/* The first column of the object that has the type of this id, or an array of it; or NULL. */
const struct column *object_column_of_type(const struct object *o, uint32_t id);

#endif
