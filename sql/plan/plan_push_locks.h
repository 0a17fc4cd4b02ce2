/*
 * plan_push_locks.h - keeps a view from locking rows that fail a condition of its reader.
 */
#ifndef MRD_SQL_PLAN_PUSH_LOCKS_H
#define MRD_SQL_PLAN_PUSH_LOCKS_H

#include "sql/plan/plan_int.h"

/* For a condition of q's WHERE that is left after views have been inlined. Returns true if q must
 * not test it again, because it is volatile. */
bool plan_copy_into_locks(struct planner *p, const struct query *q, const struct bx *e);

#endif
