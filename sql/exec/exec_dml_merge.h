/*
 * exec_dml_merge.h - what the node that locks a MERGE's rows asks of the statement.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_DML_MERGE_H
#define MRD_SQL_EXEC_DML_MERGE_H

#include "sql/exec/exec_int.h"

/* Tells what the join's row in the frame of `n` is expected to do to its target: MERGE_NOTHING,
 * MERGE_DELETE, or MERGE_UPDATE, which also stands for an action that cannot be foreseen.
 * *out_values are those of a foreseen update, or NULL. */
enum status merge_foresee(struct node *n, const struct dml *d, enum merge_act *out,
                          struct bx *const **out_values, struct err *err) MRD_CHECKED;

#endif
