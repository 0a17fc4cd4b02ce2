/*
 * ddl_sorted_fill.h - backfills the index of a large table in the order of the index (Q14).
 *
 * Thread: the job's task, which owns the state.
 */
#ifndef MRD_SQL_DDL_SORTED_FILL_H
#define MRD_SQL_DDL_SORTED_FILL_H

#include "sql/ddl/ddl_chunk.h"

struct sorted_fill;

/* Sets *out to the task's sorted fill, or to NULL if the chunk must go in the order of the table.
 * In that case s->job is put into the form that such a chunk expects. */
enum status sorted_fill_find(const struct ddl_env *env, const struct chunk *k, struct job_slice *s,
                             struct sorted_fill **out, struct err *err) MRD_CHECKED;
/* Reads the next rows or writes the next entries in k's transaction, and updates s->job. */
enum status sorted_fill_step(struct sorted_fill *f, struct chunk *k, struct job_slice *s,
                             struct err *err) MRD_CHECKED;
/* Must follow the commit of that transaction. A step that is not committed has no effect. */
void sorted_fill_committed(struct sorted_fill *f, struct job_slice *s, tstamp ts);

#endif
