/*
 * protection.h - which tables and databases are protected against DROP and TRUNCATE.
 *
 * A table records it among its declared options, and a database among its settings, so that dumps,
 * backups and restores carry it like those. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_PROTECTION_H
#define MRD_SQL_CATALOG_PROTECTION_H

#include "sql/catalog/catalog.h"

#define OPTION_PROTECTED   "protected"
#define PROTECTED_VALUE    "on" /* the only one that is stored */
#define PROTECTION_SETTING SETTING_PLAIN OPTION_PROTECTED

/* Returns whether the table itself has the option. */
bool table_is_protected(const struct table *t);
/* Returns whether the statement is ALTER DATABASE ... SET or RESET protected. */
bool protection_is_set_by(const struct role_stmt *s);

/* 55000 if the table, a partitioned table above it or its database is protected. `action` stands
 * between "cannot" and "table" in the message. What a restore is still building is not protected,
 * because a restore that fails must remove it. */
enum status protection_check_table(struct catalog *c, const struct table *t, const char *action,
                                   struct err *err) MRD_CHECKED;
enum status protection_check_database(const struct catalog *c, const struct object *database,
                                      struct err *err) MRD_CHECKED;

#endif
