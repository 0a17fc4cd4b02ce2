/* ddl_function_replace.h - what CREATE OR REPLACE FUNCTION may change. Thread: the change's. */
#ifndef MRD_SQL_DDL_FUNCTION_REPLACE_H
#define MRD_SQL_DDL_FUNCTION_REPLACE_H

#include "sql/ddl/ddl_int.h"

/* Fails unless all that calls `old` can go on doing so when it has the definition `f`. */
enum status ddl_check_replacement(const struct change *c, const struct object *old,
                                  const struct function_def *f, struct err *err) MRD_CHECKED;

#endif
