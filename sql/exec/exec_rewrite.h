/*
 * exec_rewrite.h - the second copy of a row, while its table is rewritten (struct table_rewrite).
 *
 * Nobody reads the copy, and it is written without looking: no unique key gets other values, so the table's own keys keep the rows apart.
 * Thread: the writer's.
 */
#ifndef MRD_SQL_EXEC_REWRITE_H
#define MRD_SQL_EXEC_REWRITE_H

#include "sql/exec/exec_write.h"

/* The table as the copy has it: with the same columns in the same places, and of its indexes those that are written anew, under their new ids.
 * It lives in mem. */
struct table rewrite_target(const struct table *t, struct arena *mem);
/* old NULL: inserted, or met by the job; fresh NULL: deleted. 23502 if a value that must not be NULL is converted to NULL. */
enum status rewrite_row(const struct write_env *w, const struct datum *old,
                        const struct datum *fresh, struct err *err) MRD_CHECKED;

#endif
