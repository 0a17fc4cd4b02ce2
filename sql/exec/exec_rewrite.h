/*
 * exec_rewrite.h - the second copy of a row, while a column of its table gets another type (struct table_rewrite).
 *
 * Nobody reads the copy, and it is written without looking: the column is in no unique key, so the table's own keys keep the rows apart.
 * Thread: the writer's.
 */
#ifndef MRD_SQL_EXEC_REWRITE_H
#define MRD_SQL_EXEC_REWRITE_H

#include "sql/exec/exec_write.h"

/* The table with the column's new type, and of its indexes those that are written anew, under their new ids. It lives in mem. */
struct table rewrite_target(const struct table *t, struct arena *mem);
/* old NULL: inserted, or met by the job; fresh NULL: deleted. 23502 if a value that must not be NULL is converted to NULL. */
enum status rewrite_row(const struct write_env *w, const struct datum *old,
                        const struct datum *fresh, struct err *err) MRD_CHECKED;

#endif
