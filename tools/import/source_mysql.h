/*
 * source_mysql.h - reads a server's definitions and rows over a connection of the caller.
 */
#ifndef MRD_TOOLS_IMPORT_SOURCE_MYSQL_H
#define MRD_TOOLS_IMPORT_SOURCE_MYSQL_H

#include "tools/import/mysql_client.h"

enum status source_mysql_describe(struct mysql_client *c, struct schema *schema, struct err *err);
/* Starts to read the rows that satisfy `condition`, or all if it is NULL, in key order. */
enum status source_mysql_select(struct mysql_client *c, const char *name,
                                const struct source_table *definition, const char *condition,
                                struct err *err);
/* Returns ST_NOTFOUND after the last row. */
enum status source_mysql_next(struct mysql_client *c, const char *name, struct row *row,
                              struct err *err);

#endif
