/* ddl_function_replace.h - when a function may take the place of another. Thread: the change's. */
#ifndef MRD_SQL_DDL_FUNCTION_REPLACE_H
#define MRD_SQL_DDL_FUNCTION_REPLACE_H

#include "sql/ddl/ddl_int.h"

/* Fails unless all that calls `old` can go on doing so when it has the definition `f`. */
enum status ddl_check_replacement(const struct change *c, const struct object *old,
                                  const struct function_def *f, struct err *err) MRD_CHECKED;
/* Is `o` a function that would get the calls of one of the extension's? */
bool ddl_hides_function(const struct object *o, const struct installation *x);
/* Fails if a new, renamed or moved function has the name and arguments of an extension's that
 * stored SQL calls. No dump could tell the two apart. */
enum status ddl_check_hidden_function(struct change *c, const struct object *o,
                                      struct err *err) MRD_CHECKED;

#endif
