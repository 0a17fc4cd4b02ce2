/*
 * ddl_extension.h - installing, moving and removing extensions. For sql/ddl only.
 */
#ifndef MRD_SQL_DDL_DDL_EXTENSION_H
#define MRD_SQL_DDL_DDL_EXTENSION_H

#include "sql/ddl/ddl_int.h"

/* Runs CREATE, DROP or COMMENT ON EXTENSION, and checks its privileges. */
enum status ddl_extension(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;

#endif
