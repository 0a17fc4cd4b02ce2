/*
 * expression.h - translates MySQL's expressions in defaults, generated columns, checks and indexes.
 *
 * Only operators and functions that give the same result in both systems are translated, and only
 * for operands that MySQL would not convert implicitly. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_EXPRESSION_H
#define MRD_TOOLS_IMPORT_EXPRESSION_H

#include "tools/import/schema.h"

enum expression_use { USE_DEFAULT, USE_GENERATED, USE_CHECK, USE_INDEX, USE_UNIQUE_INDEX };

/* Returns SQL in parentheses, or NULL if the expression has no translation. `column` receives the
 * value of a default or a generated column, and is NULL otherwise. */
const char *expression_translate(const struct expression *e, enum expression_use use,
                                 const struct source_table *table,
                                 const struct source_column *column, struct arena *mem);

#endif
