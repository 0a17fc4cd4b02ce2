/*
 * agg.h - aggregate functions: count, sum, avg, variance, stddev, corr and its like, min, max, bool_and, bool_or, every, string_agg.
 *
 * Hides the running state. Per group: agg_init() in memory of agg->state_size bytes, agg_step() for each row,
 * agg_final() once or more. What the state keeps is copied into the group's arena `mem`, whose use stays
 * bounded by what the result needs. DISTINCT, ORDER BY and FILTER are the executor's: it decides which rows are
 * stepped, in which order. Thread: constant tables; a state belongs to one thread at a time.
 */
#ifndef MRD_SQL_AGG_H
#define MRD_SQL_AGG_H

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"
#include "base/status.h"
#include "sql/func/func.h"
#include "sql/types/datum.h"

enum { AGG_STATE_MAX = 128, AGG_ARGS_MAX = 8 };

struct agg {
    const char *name;
    int n_args;                       /* count(*) has none */
    enum sql_type args[AGG_ARGS_MAX]; /* FUNC_ANY: any type as it is */
    enum sql_type result;
    size_t state_size; /* <= AGG_STATE_MAX; aligned as for any type */
    bool lax; /* steps rows whose first argument is NULL, too; otherwise agg_step() skips them */
    bool
        first_of_type; /* planner's hint: min is the first of an ascending index, max of a descending one */
    bool
        in_order; /* the result shows in which order the rows came; those of DISTINCT come sorted */
    /* Of one that a user has defined, its object in the catalog; else 0. Its state begins with a pointer to this struct. */
    uint32_t id;
    void (*init)(void *state);
    enum status (*step)(const struct func_env *env, void *state, const struct datum *args,
                        struct arena *mem, struct err *err);
    /* A row that was stepped leaves again: for frames that move. False: the state is as it was, and must begin anew. NULL: always */
    bool (*undo)(void *state, const struct datum *args, struct arena *mem);
    enum status (*final)(const struct func_env *env, const void *state, struct arena *mem,
                         struct datum *out, struct err *err);
};

/* Returns NULL after the last one. Ordered-set aggregates are not among them. */
const struct agg *agg_at(size_t i);
bool agg_exists(const char *schema, const char *name);

/* As func_resolve(). `star`: count(*). */
enum status agg_resolve(const char *schema, const char *name, bool star, const enum sql_type *args,
                        size_t n, int pos, const struct agg **out, struct err *err) MRD_CHECKED;

static inline void agg_init(const struct agg *a, void *state)
{
    a->init(state);
    if (a->id != 0)
        *(const struct agg **)state = a;
}

/* What a call gives whose first argument is of this type: agg->result does not say which enum. */
enum sql_type agg_type(const struct agg *a, enum sql_type arg);

/* a->step and a->final under the memory budget of `mem` (base/memory_guard.h), for the aggregates
 * whose results grow with their input: the built-in ones that are `in_order`. */
enum status agg_step_guarded(const struct agg *a, const struct func_env *env, void *state,
                             const struct datum *args, struct arena *mem,
                             struct err *err) MRD_CHECKED;
enum status agg_final_guarded(const struct agg *a, const struct func_env *env, const void *state,
                              struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

/* Arguments are of agg->args types. */
static inline MRD_CHECKED enum status agg_step(const struct agg *a, const struct func_env *env,
                                               void *state, const struct datum *args,
                                               struct arena *mem, struct err *err)
{
    if (!a->lax && a->n_args > 0 && args[0].null)
        return ST_OK;
    if (a->in_order && a->id == 0)
        return agg_step_guarded(a, env, state, args, mem, err);
    return a->step(env, state, args, mem, err);
}

static inline bool agg_undo(const struct agg *a, void *state, const struct datum *args,
                            struct arena *mem)
{
    return (!a->lax && a->n_args > 0 && args[0].null) || a->undo(state, args, mem);
}

/* count of nothing is 0, all others NULL. */
static inline MRD_CHECKED enum status agg_final(const struct agg *a, const struct func_env *env,
                                                const void *state, struct arena *mem,
                                                struct datum *out, struct err *err)
{
    enum status st = a->in_order && a->id == 0 ? agg_final_guarded(a, env, state, mem, out, err)
                                               : a->final(env, state, mem, out, err);

    /* A state that serves several types does not know it; one of an enum does. */
    if (st == ST_OK && type_kind(out->type) != a->result)
        out->type = a->result;
    return st;
}

/*
 * Partial aggregates: the state of some rows in a form that can leave the node, to be combined with that of the rows before them. Only for aggregates whose step
 * cannot fail, and whose result does not depend on how the rows were divided: so not for sums of floats, which round.
 */
enum { AGG_PARTIAL_WORDS = 6 };
struct agg_partial {
    uint64_t words[AGG_PARTIAL_WORDS]; /* the first: how many rows; 0: the state of none */
    struct datum value;                /* NULL, or of the argument's type */
};
bool agg_can_combine(const struct agg *a);
void agg_to_partial(const struct agg *a, const void *state, struct arena *mem,
                    struct agg_partial *out);
/* 22003 */
enum status agg_combine(const struct agg *a, void *state, const struct agg_partial *p,
                        struct arena *mem, struct err *err) MRD_CHECKED;

#endif
