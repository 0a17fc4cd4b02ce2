/*
 * func_changes.h - the functions whose rows are changes: meridian.changes() and those that read a
 * slot. Their rows have the limits of sql/limits_change.h. Pure functions.
 */
#ifndef MRD_SQL_FUNC_CHANGES_H
#define MRD_SQL_FUNC_CHANGES_H

#include "sql/func/func_rows.h"

/* The columns of the functions that read a slot. */
extern const struct func_columns func_slot_message_columns;

bool func_gives_changes(const struct func *f);
/* Makes the call's next row of the values of its columns. */
enum status func_put_change(const struct rows_state *s, const struct datum *values,
                            struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

#endif
