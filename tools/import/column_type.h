/*
 * column_type.h - the type that a source's column gets. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_COLUMN_TYPE_H
#define MRD_TOOLS_IMPORT_COLUMN_TYPE_H

#include "tools/import/schema.h"

/* Returns the type as format_type() prints it, or NULL if the source's type is unknown. */
const char *column_type_name(const struct source_column *c, struct arena *mem);
/* Whether the source delivers the column's values as bytes, without a character set. */
bool column_type_is_binary(const struct source_column *c);
bool column_type_is_spatial(const struct source_column *c);

#endif
