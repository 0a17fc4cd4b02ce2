/*
 * record_origin.h - marks a record that is the row of a partition with its own order of columns.
 *
 * Such a row becomes its table's row type by name, and any other record by position. A record has
 * no type that could tell them apart, so the mark travels with the value. As with the declarations
 * of fields, a stored value has none. Implemented in record.c. Pure functions; no threads.
 */
#ifndef MRD_SQL_TYPES_RECORD_ORIGIN_H
#define MRD_SQL_TYPES_RECORD_ORIGIN_H

#include "sql/types/datum.h"

/* Replaces the record with a marked copy. A NULL stays as it is. */
void record_mark_reordered(struct datum *io, struct arena *mem);
/* `record` is not NULL. */
bool record_is_reordered(const struct datum *record);

#endif
