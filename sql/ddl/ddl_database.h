/*
 * ddl_database.h - the names that a new database may have.
 *
 * Thread: any.
 */
#ifndef MRD_SQL_DDL_DDL_DATABASE_H
#define MRD_SQL_DDL_DDL_DATABASE_H

#include "sql/catalog/catalog.h"

/* 42P04 if the name is taken, and 42939 if it is reserved. */
enum status ddl_check_database_name(const struct catalog *c, const char *name,
                                    struct err *err) MRD_CHECKED;
/* 0A000 if a database in SQL_ASCII cannot have the name. */
enum status ddl_check_byte_database_name(const char *name, struct err *err) MRD_CHECKED;

#endif
