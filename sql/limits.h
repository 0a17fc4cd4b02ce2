/*
 * limits.h - what one statement may use: memory, time, the size of one value.
 *
 * Whatever allocates or loops as long as a user's input wants asks here: parser, binder, planner, functions; the
 * executor between its rows. Thread: any, each with its own arena.
 */
#ifndef MRD_SQL_LIMITS_H
#define MRD_SQL_LIMITS_H

#include "sql/types/env.h"

enum {
    LIMIT_VALUE_BYTES =
        256 * 1024 * 1024, /* one text or bytea, unless func_env.result_max says less */
    LIMIT_WORK = 1 << 20   /* bytes or steps between two looks at the clock */
};

/* 53200 if the arena is over its budget. */
enum status limit_memory(const struct arena *mem, struct err *err) MRD_CHECKED;
/* The same for the binder. Jobs bind an owner's definitions in arenas without a budget, and domains
 * whose checks use each other take exponential memory. */
enum status limit_binding(const struct arena *mem, struct err *err) MRD_CHECKED;
/* 53200 if the budget has no room for so many bytes more. */
enum status limit_room(const struct arena *mem, size_t bytes, struct err *err) MRD_CHECKED;
/* 53200 if a copy of this row would exceed a whole budget by itself. All columns of a row can point
 * into one value, so the row can be far larger than the memory that it has taken so far. */
enum status limit_row(const struct datum *row, size_t n, struct err *err) MRD_CHECKED;
/* Like limit_row(), for the row that consists of slots[which[0]] to slots[which[n - 1]]. */
enum status limit_slots(const struct datum *slots, const unsigned *which, size_t n,
                        struct err *err) MRD_CHECKED;
/* 54001: half of the thread's stack is in use. What is nested by its text is counted by the parser; views, WITH and domains multiply that. Whatever walks
 * through the same later takes no more than the other half. */
enum status limit_stack(struct err *err) MRD_CHECKED;
/* 54000 if so many bytes are too long for one value. */
enum status limit_length(const struct func_env *env, uint64_t bytes, struct err *err) MRD_CHECKED;
/* Before a value of so many bytes is made: 54000 if it is too long for one, 53200 if the budget does not have them. */
enum status limit_value(const struct func_env *env, const struct arena *mem, uint64_t bytes,
                        struct err *err) MRD_CHECKED;
/* 57014 if the statement was cancelled or its time is over. */
enum status limit_time(const struct func_env *env, struct err *err) MRD_CHECKED;
/* The same after much work: the thread may first wait for an admission slot. */
enum status limit_progress(const struct func_env *env, struct err *err) MRD_CHECKED;
/* The same for inner loops: *io_work counts, and the clock is only looked at every LIMIT_WORK. */
static inline MRD_CHECKED enum status limit_work(const struct func_env *env, uint64_t *io_work,
                                                 uint64_t more, struct err *err)
{
    uint64_t before = *io_work / LIMIT_WORK;

    *io_work += more;
    return *io_work / LIMIT_WORK == before ? ST_OK : limit_progress(env, err);
}

/* For work that nobody counts in one place, as that of an expression's parts: the thread does. */
enum status limit_count(const struct func_env *env, uint64_t work, struct err *err) MRD_CHECKED;
/* The same for code that returns no status. Under a memory guard, 57014 abandons the guarded call;
 * elsewhere the executor reports it before its next row. `env` may be NULL. */
void limit_count_guarded(const struct func_env *env, uint64_t work);
/* False: nothing can end the statement just now, and limit_count() need not be asked. */
static inline bool limit_is_near(const struct func_env *env)
{
    return env->deadline_mono_ns != 0 ||
           (env->cancel != NULL && __atomic_load_n(env->cancel, __ATOMIC_RELAXED));
}

#endif
