/*
 * exec_route.h - finds the partition that a row of a writing statement belongs to.
 *
 * For each partition that it meets, the router makes a copy of the statement that has the
 * partition's image for its table, and the partition's rules and row triggers. These last for the
 * run. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_ROUTE_H
#define MRD_SQL_EXEC_ROUTE_H

#include "sql/exec/exec_int.h"

struct router *router_new(struct run *r, const struct dml *statement);
/* Routes by the row's values. 23514 if no partition takes it. `mem` is for the row. */
enum status router_by_key(struct router *x, const struct datum *row, struct arena *mem,
                          const struct dml **out, struct err *err) MRD_CHECKED;
/* The same, but *out is NULL if no partition takes the row. */
enum status router_find(struct router *x, const struct datum *row, struct arena *mem,
                        const struct dml **out, struct err *err) MRD_CHECKED;
/* For a row that has been read from a partition, or placed in one. */
enum status router_by_tableoid(struct router *x, const struct datum *row, const struct dml **out,
                               struct err *err) MRD_CHECKED;
/* Gives a new row the partition's hidden columns: its tableoid, and a row id if it needs one. */
void router_place(struct router *x, const struct dml *partition, struct datum *row,
                  struct arena *mem);
/* Counts a written row, for run_count_writes(). */
void router_count(const struct dml *partition, bool inserted);

#endif
