/*
 * limits_work.h - counts work that can neither fail nor see its statement, such as comparing two
 * large values. The executor then looks at the clock before its next row. Thread: any.
 */
#ifndef MRD_SQL_LIMITS_WORK_H
#define MRD_SQL_LIMITS_WORK_H

#include "sql/limits.h"

/* The thread's work since it last found that its statement had time left. */
extern _Thread_local uint64_t limit_work_since_look;

static inline void limit_note_work(uint64_t work)
{
    limit_work_since_look += work;
}

/* Returns whether limit_count() would look at the clock. */
static inline bool limit_look_is_due(void)
{
    return limit_work_since_look >= LIMIT_WORK;
}

#endif
