/* Runs built-in functions and aggregates under the statement's memory budget. */
#include "base/memory_guard.h"
#include "sql/func/agg.h"
#include "sql/func/func.h"
#include "sql/func/func_byte_database.h"
#include "sql/func/func_int.h"
#include "sql/func/func_record.h"
#include "sql/func/func_rows.h"

struct call {
    const struct func *func;
    const struct agg *agg;
    const struct func_env *env;
    const struct datum *args;
    size_t n_args;
    void *state;
    const void *final_state;
    struct arena *mem;
    struct datum *out;
    struct err *err;
};

/* These functions call into the session, which takes locks and keeps what it allocates. They must
 * not be abandoned. Their results are small or bounded by the catalog. tools/dev/check keeps the
 * functions of all other tables away from the session. */
static bool uses_session(const struct func *f)
{
    static const struct func_table *const tables[] = {
        &func_session_table, &func_sequence_table, &func_lock_table,       &func_catalog_table,
        &func_rights_table,  &func_system_table,   &func_control_table,    &func_address_table,
        &func_changes_table, &func_notify_table,   &func_replication_table};

    if (f->volatility == FUNC_VOLATILE) /* variants of nextval() are in no table */
        return true;
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        if ((uintptr_t)f - (uintptr_t)tables[i]->items < tables[i]->n * sizeof *f)
            return true;
    }
    return false;
}

static enum status run(enum status (*fn)(void *arg), struct call *c)
{
    enum status st;

    if (!uses_session(c->func))
        return memory_guard_run(c->mem, fn, c, c->err);
    memory_guard_pause();
    st = fn(c);
    memory_guard_resume();
    return st;
}

static enum status call_scalar(void *arg)
{
    const struct call *c = arg;

    return c->func->call(c->env, c->args, c->n_args, c->mem, c->out, c->err);
}

static enum status call_on_bytes(void *arg)
{
    const struct call *c = arg;

    return func_call_on_bytes(c->func, c->env, c->args, c->n_args, c->mem, c->out, c->err);
}

/* Not inlined, so that other calls have no environment in their frames. */
static __attribute__((noinline)) enum status run_collated(enum status (*fn)(void *), struct call *c)
{
    struct rows_state *rows = c->state;
    const struct func_env *outer = rows != NULL ? rows->env : c->env;
    struct func_env env = outer != NULL ? *outer : (struct func_env){0};
    struct call own = *c;
    enum status st;

    if (c->func->collation == FUNC_ON_BYTES)
        return run(call_on_bytes, c);
    env.collation = c->func->collation;
    own.env = &env;
    if (rows != NULL)
        rows->env = &env;
    st = run(fn, &own);
    if (rows != NULL)
        rows->env = outer;
    return st;
}

enum status func_call_guarded(const struct func *f, FUNC_ARGS)
{
    struct call c = {
        .func = f, .env = env, .args = args, .n_args = n, .mem = mem, .out = out, .err = err};

    /* Reading a field of a record allocates at most one number, and row loops do little else. */
    if (f == &func_field)
        return call_scalar(&c);
    return f->original != NULL ? run_collated(call_scalar, &c) : run(call_scalar, &c);
}

static enum status call_next(void *arg)
{
    const struct call *c = arg;

    return c->func->next(c->state, c->mem, c->out, c->err);
}

enum status rows_next(ROWS_ARGS)
{
    struct call c = {.func = s->func, .state = s, .mem = mem, .out = out, .err = err};

    return s->func->original != NULL ? run_collated(call_next, &c) : run(call_next, &c);
}

static enum status call_step(void *arg)
{
    const struct call *c = arg;

    return c->agg->step(c->env, c->state, c->args, c->mem, c->err);
}

enum status agg_step_guarded(const struct agg *a, const struct func_env *env, void *state,
                             const struct datum *args, struct arena *mem, struct err *err)
{
    struct call c = {.agg = a, .env = env, .state = state, .args = args, .mem = mem, .err = err};

    return memory_guard_run(mem, call_step, &c, err);
}

static enum status call_final(void *arg)
{
    const struct call *c = arg;

    return c->agg->final(c->env, c->final_state, c->mem, c->out, c->err);
}

enum status agg_final_guarded(const struct agg *a, const struct func_env *env, const void *state,
                              struct arena *mem, struct datum *out, struct err *err)
{
    struct call c = {
        .agg = a, .env = env, .final_state = state, .mem = mem, .out = out, .err = err};

    return memory_guard_run(mem, call_final, &c, err);
}
