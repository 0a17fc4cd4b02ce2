/*
 * missing_roles.h - leaves out what the source gives to roles that do not exist today.
 *
 * The result is what DROP OWNED would have left: their privileges go, with those that they passed
 * on, and so do their default privileges and their places in policies. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_MISSING_ROLES_H
#define MRD_SQL_RECOVERY_RESTORE_MISSING_ROLES_H

#include "sql/catalog/catalog.h"

/* Replaces a reference to the source's catalog of `database`. Roles are matched by name. */
enum status restore_omit_missing_roles(struct catalog **io_source, uint32_t database,
                                       const struct catalog *today, struct err *err) MRD_CHECKED;

#endif
