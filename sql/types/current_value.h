/*
 * current_value.h - whether a value of a user-defined type still fits that type.
 *
 * Variables, cursors and prepared statements can keep a value while its enum loses the label by a
 * rollback, or its row type gets other fields. Stored, it could not be dumped or restored.
 * Pure functions; no threads.
 */
#ifndef MRD_SQL_TYPES_CURRENT_VALUE_H
#define MRD_SQL_TYPES_CURRENT_VALUE_H

#include "sql/types/type_ops.h"

/* 42804 if `v`, or a value inside it, does not fit the types that `env` knows. */
enum status value_check_current(const struct datum *v, const char *column,
                                const struct func_env *env, struct arena *mem,
                                struct err *err) MRD_CHECKED;
/* Does `v`, or a value inside it, belong to an enum that exists and lacks its label? */
bool value_has_lost_label(const struct datum *v, const struct func_env *env, struct arena *mem);

#endif
