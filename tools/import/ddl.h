/*
 * ddl.h - parses MySQL's table definitions, from a dump or from SHOW CREATE TABLE.
 *
 * What has no translation is recorded in the table's notes. Syntax errors are left in the
 * statement.
 */
#ifndef MRD_TOOLS_IMPORT_DDL_H
#define MRD_TOOLS_IMPORT_DDL_H

#include "tools/import/schema.h"
#include "tools/import/statement.h"

/* Each parses the rest of a statement, from after the table's name. */
void ddl_create_table(struct statement *s, struct schema *schema, struct source_table *table);
void ddl_alter_table(struct statement *s, struct schema *schema, struct source_table *table);
/* Parses table->sql. Only statements that add columns, keys or constraints may follow its CREATE
 * TABLE. */
enum status ddl_parse_definition(struct schema *schema, struct source_table *table,
                                 struct err *err);

#endif
