/*
 * new_column.h - the value that existing rows get when MySQL adds a column.
 *
 * The binary log has only the statement, so the value must follow from its text. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_NEW_COLUMN_H
#define MRD_TOOLS_IMPORT_FOLLOW_NEW_COLUMN_H

#include "tools/import/plan.h"

/* Returns the SQL literal for a NOT NULL column without a default, or NULL for other columns. */
const char *new_column_implicit_value(const struct source_column *c, struct arena *mem);
/* Returns the value as an SQL literal or "NULL". Returns NULL if it is not certain. */
const char *new_column_value(const struct target_column *column, struct arena *mem);

#endif
