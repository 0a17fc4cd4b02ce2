/*
 * ddl_protection.h - sets and lifts the protection of sql/catalog/protection.h.
 *
 * ddl_forget() enforces it, since every DROP and TRUNCATE gives up its rows there. The callers have
 * checked that the role owns the object. Thread: the schema change's.
 */
#ifndef MRD_SQL_DDL_DDL_PROTECTION_H
#define MRD_SQL_DDL_DDL_PROTECTION_H

#include "sql/catalog/protection.h"
#include "sql/ddl/ddl_int.h"

/* Applies the option "protected" to a table's copy. */
enum status ddl_protect_table(struct change *c, struct table *io, const struct table_option *o,
                              bool resets, struct err *err) MRD_CHECKED;
enum status ddl_protect_database(struct change *c, uint32_t database, const struct set_stmt *set,
                                 struct err *err) MRD_CHECKED;
/* 55000 if giving up this index, or with id 0 the table, would remove protected rows. */
enum status ddl_check_protection(struct change *c, const struct table *t, uint32_t index_id,
                                 struct err *err) MRD_CHECKED;
/* Returns whether the table is protected, and the session may be a client that loads a dump. */
bool ddl_may_load_protected(const struct change *c, const struct table *t);

#endif
