/*
 * exec_dml_stepwise.h - statements that write each row before they read the next one.
 *
 * A volatile function sees the rows that its caller has written so far, so such a statement cannot
 * work in batches. Its own reads go through its view meanwhile (Q3). Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_DML_STEPWISE_H
#define MRD_SQL_EXEC_DML_STEPWISE_H

#include "sql/exec/exec_int.h"

/* `n` is any node of the statement. */
static inline bool writes_row_by_row(const struct node *n)
{
    return n->run->o.bound->calls == FUNC_VOLATILE;
}

/* Returns whether rows must be locked singly, so that no condition is tested ahead of a write. */
static inline bool locks_row_by_row(const struct node *n)
{
    return writes_row_by_row(n) && n->run->o.bound->dml != NULL;
}

/* A row that a join meets twice is changed once. */
static inline bool may_meet_rows_twice(const struct node *n)
{
    return n->child->plan->kind != PLAN_SCAN && n->child->plan->kind != PLAN_PARTITIONS;
}

/* Runs an UPDATE or DELETE up to its next row of RETURNING. */
enum status dml_change_stepwise(struct node *n, struct err *err) MRD_CHECKED;

#endif
