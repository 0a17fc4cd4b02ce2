/*
 * temp_pins.h - ties the names in temporary objects' texts to the ids that they meant at first.
 *
 * Stored texts know indexes and the fields of row types by name. A rename rewrites or refuses the
 * permanent objects that would change their meaning, but cannot see other sessions' temporary ones.
 * Pins never leave the session's memory, so they are not a format. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_TEMP_PINS_H
#define MRD_SQL_CATALOG_TEMP_PINS_H

#include "sql/catalog/catalog.h"

struct qual_name;

/* Returns a name for a regclass literal that follows the index through renames. After TRUNCATE or
 * REINDEX, which change the index's id, it means the table's index of the same name. */
const char *index_pin(const struct table *t, const struct index *ix, struct arena *mem);
bool index_pin_is_name(const struct qual_name *name);
/* Returns the index's table, or NULL if the index is gone. */
const struct table *index_pin_find(const struct catalog *c, const struct qual_name *name,
                                   const struct index **out);

/* Appends a comment to a view's query that records the name of a field of a row type. `field`
 * counts the visible columns. */
const char *field_pin_add(const char *sql, const struct object *type, size_t field,
                          struct arena *mem);
bool field_pins_exist(const char *sql);
/* 42703 if one of those fields of a temporary view has been renamed or dropped. */
enum status field_pins_check(const struct catalog *c, const struct object *view,
                             struct err *err) MRD_CHECKED;

#endif
