/*
 * compatible.h - which changes of an object leave valid what an open transaction has written (Q4).
 *
 * Pure functions over two versions of one object.
 */
#ifndef MRD_SQL_CATALOG_COMPATIBLE_H
#define MRD_SQL_CATALOG_COMPATIBLE_H

#include "sql/catalog/catalog.h"

/* Tells whether the two would be stored alike. */
bool objects_are_equal(const struct object *a, const struct object *b);
/* The same for the objects of two catalog snapshots, and usually much faster. */
bool object_is_unchanged(const struct object *was, const struct object *is);
bool triggers_are_unchanged(const struct catalog *was, const struct catalog *is, uint32_t table);
bool policies_are_unchanged(const struct catalog *was, const struct catalog *is, uint32_t table);
/* Tells whether every value of `was` means the same in `is`: labels were only added. */
bool enum_is_compatible(const struct enum_def *was, const struct enum_def *is);
/* Tells whether rows written under `was` can be committed under `is`, given the work of
 * catch_up.h. Nothing was dropped or rewritten, except an unfinished index, and no new column
 * needs a value of its own. */
bool table_is_compatible(const struct table *was, const struct table *is);
/* Tells whether values of this enum, domain or composite type may stand in the table's rows. */
bool table_may_hold_type(const struct catalog *c, const struct table *t, uint32_t type);
/* Tells whether a column's values from `was` are valid in `is`, and mean the same. */
bool values_are_compatible(const struct catalog *was, const struct catalog *is, enum sql_type type,
                           uint32_t domain);
/* Tells whether they also have the same text: no label has been renamed, and no object that a
 * regclass or the like could name. */
bool values_read_alike(const struct catalog *was, const struct catalog *is, enum sql_type type,
                       uint32_t domain);
/* Tells the same of the regclass values and the like that the SQL text may compute. */
bool sql_shows_same_names(const struct catalog *was, const struct catalog *is, const char *sql);
/* Tells whether `was` is a partition with rows that has been dropped (`is` NULL), or is not
 * compatible: it was detached or truncated, say. */
bool partition_has_left(const struct table *was, const struct table *is);
/* Tells whether rows of a compatible table need the work of catch_up.h. */
bool table_needs_catch_up(const struct table *was, const struct table *is);
/* Returns the column with that id, or NULL. */
const struct column *table_find_column(const struct table *t, uint32_t id);
bool table_has_reference(const struct table *t, const struct reference *r);
bool table_has_other_defaults(const struct table *was, const struct table *is);
/* Returns whether row-level security applies to more roles. Rows that are written stay valid then,
 * but a running statement must not continue. */
bool table_has_stricter_security(const struct table *was, const struct table *is);

static inline bool fk_action_writes(enum fk_action action)
{
    return action != FK_NO_ACTION && action != FK_RESTRICT;
}

#endif
