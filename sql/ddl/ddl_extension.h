/*
 * ddl_extension.h - installing, moving and removing extensions. For sql/ddl only.
 */
#ifndef MRD_SQL_DDL_DDL_EXTENSION_H
#define MRD_SQL_DDL_DDL_EXTENSION_H

#include "sql/ddl/ddl_int.h"

/* Runs CREATE, DROP or COMMENT ON EXTENSION, and checks its privileges. */
enum status ddl_extension(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* Fails if a new, renamed or moved type or relation has the name of an extension's type that is in
 * use. No dump could tell the two apart. */
enum status ddl_check_hidden_type(struct change *c, const struct object *o,
                                  struct err *err) MRD_CHECKED;

/* Refuses (55000) an operator class of an extension that a restore is bringing back, unless the
 * table is being restored too. `e` may be NULL. */
struct extension;
enum status ddl_check_extension_use(const struct change *c, const struct table *t,
                                    const struct extension *e, struct err *err) MRD_CHECKED;

#endif
