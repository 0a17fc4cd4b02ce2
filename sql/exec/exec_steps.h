/*
 * exec_steps.h - records the order of the changes of published tables, for logical replication.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_STEPS_H
#define MRD_SQL_EXEC_STEPS_H

#include "sql/exec/exec_write.h"

enum status steps_record_published(struct write_env *w, const struct datum *old,
                                   const struct datum *fresh, struct err *err) MRD_CHECKED;

/* Call it before the row is written. `old` is NULL for an insert, and `fresh` for a delete. */
static inline MRD_CHECKED enum status steps_record(struct write_env *w, const struct datum *old,
                                                   const struct datum *fresh, struct err *err)
{
    return w->table->changes ? steps_record_published(w, old, fresh, err) : ST_OK;
}

#endif
