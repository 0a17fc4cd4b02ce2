/*
 * Calls of functions that are written in SQL. Each statement of a body is a run of its own, in the transaction and under the budget of
 * the one that calls it. Recursion ends where the stack does (54001).
 */
#include "sql/bind/index_env.h"
#include "sql/bind/routine.h"
#include "sql/catalog/partition.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_rules.h"

struct invocation {
    const struct routine *routine;
    struct run *caller;
    const struct datum *args;
    struct row_buffer *results;
    const struct func_env *env; /* of its statements; NULL: the caller's */
};

static const struct dml *writer_at(const struct bound *b, unsigned i)
{
    return i < b->n_withs ? b->withs[i]->dml : b->dml;
}

static bool has_actions(const struct table *t)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct foreign_key *f = t->constraints[i].foreign;

        if (f != NULL && (f->on_delete > FK_RESTRICT || f->on_update > FK_RESTRICT))
            return true;
    }
    return false;
}

/* Returns whether `t` is `ancestor` or one of its partitions, at any level. */
static bool is_within(const struct catalog *c, const struct table *t, const struct table *ancestor)
{
    while (t != NULL && t->id != ancestor->id)
        t = partition_parent(c, t);
    return t != NULL;
}

/* May the one change rows of the other's table, perhaps by the actions of foreign keys? */
static bool may_change(const struct catalog *c, const struct dml *inner, const struct dml *outer)
{
    return is_within(c, inner->table, outer->table) || is_within(c, outer->table, inner->table) ||
           (!dml_only_inserts(inner) && inner->table->n_references > 0 &&
            has_actions(outer->table));
}

/* A statement that writes has read rows, and looked for keys, ahead of time: nobody may change them under it (Q3). */
static enum status check_callers(const struct run *caller, const struct dml *d, struct err *err)
{
    for (; caller != NULL; caller = caller->caller) {
        for (unsigned i = 0; i <= caller->o.bound->n_withs; i++) {
            const struct dml *outer = writer_at(caller->o.bound, i);

            if (outer == NULL || !may_change(caller->o.catalog, d, outer))
                continue;
            if (caller->firing == NULL) {
                (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                              "a function cannot modify table \"%s\" while the calling statement "
                              "is modifying it",
                              outer->table->name);
                return err_hint(err,
                                "Call the function in a statement of its own, or use a trigger.");
            }
            /* G2: one that is firing a trigger looks for such changes itself. */
            *caller->firing |= !dml_only_inserts(d);
        }
    }
    return ST_OK;
}

enum status routine_check_writes(const struct run *caller, const struct bound *b, struct err *err)
{
    enum status st = ST_OK;

    for (unsigned i = 0; st == ST_OK && i <= b->n_withs; i++) {
        if (writer_at(b, i) != NULL)
            st = check_callers(caller, writer_at(b, i), err);
    }
    return st;
}

static enum status check_write(const struct invocation *v, const char *what, bool temporary,
                               struct err *err)
{
    if (v->routine->func.volatility != FUNC_VOLATILE)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "%s is not allowed in a non-volatile function", what);
    if (v->caller->o.read_only && (!temporary || v->caller->o.row_seq == NULL))
        return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                       "cannot execute %s in a read-only transaction", what);
    return ST_OK;
}

static enum status check_step(const struct invocation *v, const struct bound *b, struct err *err)
{
    static const char *const words[] = {[DML_INSERT] = "INSERT",
                                        [DML_UPDATE] = "UPDATE",
                                        [DML_DELETE] = "DELETE",
                                        [DML_MERGE] = "MERGE"};
    enum status st = ST_OK;

    if (b->locks)
        TRY(check_write(v, "SELECT FOR UPDATE", false, err));
    for (unsigned i = 0; i <= b->n_withs; i++) {
        const struct dml *d = writer_at(b, i);

        if (d == NULL)
            continue;
        TRY(check_write(v, words[d->kind], catalog_is_temp(d->table->id), err));
        TRY(check_callers(v->caller, d, err));
    }
out:
    return st;
}

/* A function with one result takes the first row; a statement that writes is run to its end all the same. */
static enum status take_rows(struct invocation *v, struct run *run, bool last, struct err *err)
{
    const struct routine *r = v->routine;
    struct frame frame = {0};
    struct eval ev = {.frame = &frame, .env = run->o.env, .mem = run_take(run)};
    const struct datum *row;
    struct datum value;
    enum status st;

    if (last && r->result != NULL && !r->func.gives_rows)
        run_limit_locks(run, 1);
    while ((st = run_next(run, &row, err)) == ST_OK) {
        if (!last || r->result == NULL || (v->results->n > 0 && !r->func.gives_rows))
            continue;
        frame.slots = (struct datum *)(uintptr_t)row; /* only looked at */
        arena_reset(ev.mem);
        TRY(bx_eval_typed(r->result, &ev, &value, err));
        TRY(buffer_add(v->results, &value, err));
        if (!r->func.gives_rows && !run->o.plan->writes)
            break;
    }
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* L1: a volatile function sees all that the transaction has written so far, and under READ
 * COMMITTED all that others have committed. The others see what their caller sees. */
static enum status run_step(struct invocation *v, const struct routine_step *step, bool last,
                            struct err *err)
{
    struct run_options opts = v->caller->o;
    bool is_volatile = v->routine->func.volatility == FUNC_VOLATILE;
    uint64_t view = is_volatile ? 0 : v->caller->view_in_use;
    tstamp snapshot = txn_snapshot_ts(opts.txn);
    struct statement_plan plan = *step->plan;
    struct run *run = NULL;
    enum status st = ST_OK;

    plan.views |= v->caller->calls_write && view == 0; /* what it calls may write while it reads */
    opts.plan = &plan;
    opts.env = v->env != NULL ? v->env : opts.env;
    opts.bound = &step->bound;
    opts.params = v->args;
    opts.feed = NULL;
    opts.stats = NULL;
    if (opts.trigger_mode == TRIGGERS_OFF) /* only for a restore's own statement */
        opts.trigger_mode = TRIGGERS_ORIGIN;
    TRY(check_step(v, &step->bound, err));
    if (is_volatile && opts.pool->snapshot != NULL)
        TRY(opts.pool->snapshot(opts.pool->session, &opts, err));
    txn_view_use(opts.txn, view);
    TRY(run_open(&opts, &run, err));
    run->caller = v->caller;
    run->calls_write = v->caller->calls_write;
    if (!plan.views)
        run_set_view(run, view);
    TRY(take_rows(v, run, last, err));
    if (step->bound.dml != NULL && opts.statistics != NULL)
        run_count_writes(run, opts.statistics);
out:
    run_close(run);
    txn_view_use(opts.txn, v->caller->view_in_use);
    txn_snapshot_use(opts.txn, snapshot);
    return st;
}

static enum status run_body(struct invocation *v, struct err *err)
{
    const struct routine *r = v->routine;
    struct run_pool *pool = v->caller->o.pool;
    struct buf callers[] = {pool->key, pool->key2,
                            pool->value}; /* it may be in the middle of a key */
    enum status st = ST_OK;

    pool->key = pool->key2 = pool->value = (struct buf){0};
    if (pool->audit != NULL && r->n_steps > 0)
        pool->audit(pool->session, r);
    if (r->interpreted)
        st = pool->interpret(pool->session,
                             &(struct interpreted_call){r, v->args, v->caller, v->results}, err);
    for (size_t i = 0; st == ST_OK && i < r->n_steps; i++) {
        st = run_step(v, &r->steps[i], i + 1 == r->n_steps, err);
        if (st != ST_OK && err != NULL && err->context[0] == 0)
            (void)err_context(err, "SQL function \"%s\" statement %zu", r->func.name, i + 1);
    }
    buf_fini(&pool->key);
    buf_fini(&pool->key2);
    buf_fini(&pool->value);
    pool->key = callers[0];
    pool->key2 = callers[1];
    pool->value = callers[2];
    return st;
}

static bool can_run(const struct routine *r, const struct run *caller)
{
    if (caller == NULL)
        return false;
    return r->interpreted ? caller->o.pool->interpret != NULL
                          : r->n_steps == 0 || r->steps[0].plan != NULL;
}

static __attribute__((noinline)) enum status run_as(struct invocation v, struct author author,
                                                    struct err *err)
{
    struct author_scope scope;
    enum status st;

    author_enter(&scope, v.env != NULL ? v.env : v.caller->o.env, author);
    v.env = &scope.env;
    st = run_body(&v, err);
    author_leave(&scope);
    return st;
}

static inline enum status run_call(struct invocation *v, const struct func_env *env,
                                   struct err *err)
{
    const struct func_user *runner = v->caller->o.env->user;

    if (v->routine->author.role != 0)
        return run_as(*v, v->routine->author, err);
    /* A guest is not told when the expression of its host enters an author's code. */
    if (runner != NULL && runner->superuser && env->user != NULL && !env->user->superuser)
        return run_as(*v, (struct author){env->user->role, env->user->current}, err);
    return run_body(v, err);
}

/* The calling statement has the zone and styles of its session, and `env` those of the index. */
static __attribute__((noinline)) enum status
run_for_index(struct invocation v, const struct func_env *env, struct err *err)
{
    struct func_env own = *v.caller->o.env;

    own.zone = env->zone;
    own.style = env->style;
    v.env = &own;
    return run_call(&v, env, err);
}

enum status routine_rows(const struct func *f, const struct func_env *env, const struct datum *args,
                         struct row_buffer *out, struct err *err)
{
    struct invocation v = {.routine = f->routine,
                           .caller = env->runs != NULL ? env->runs->running : NULL,
                           .args = args,
                           .results = out};
    enum status st = routine_check_call(v.routine, env, can_run(v.routine, v.caller), err);

    if (st != ST_OK)
        return st;
    if (env->style == &index_style && env != v.caller->o.env)
        return run_for_index(v, env, err);
    return run_call(&v, env, err);
}

static enum status call_body(const struct func *f, const struct func_env *env,
                             const struct datum *args, struct arena *mem, struct datum *out,
                             struct err *err)
{
    struct row_buffer results;
    enum status st;

    buffer_init_apart(&results, NULL, mem, 1); /* one row at most: it stays in mem */
    st = routine_rows(f, env, args, &results, err);
    if (st == ST_OK)
        *out = results.n > 0 ? *results.first.rows[0] : datum_null(f->result);
    return st;
}

enum status rules_apply_alone(enum status (*apply)(const struct rules_env *, struct datum *,
                                                   struct err *),
                              const struct rules_env *e, struct rules_source source,
                              struct datum *row, struct err *err)
{
    enum { BUDGET_BYTES = 64 * 1024 * 1024 };
    static const struct bound no_statement;
    struct func_env env;
    struct run_pool pool;
    struct run caller;
    enum status st;

    if (source.guest != NULL) {
        env = *e->env;
        guest_serve(source.guest, &env);
        return apply(&(struct rules_env){e->table, e->rules, &env, e->mem}, row, err);
    }
    if (e->rules->n_computed + e->rules->n_generated == 0 ||
        (e->env->runs != NULL && e->env->runs->running != NULL))
        return apply(e, row, err);
    env = *e->env;
    env.runs = &pool;
    caller = (struct run){.o = {.bound = &no_statement,
                                .catalog = source.catalog,
                                .txn = source.txn,
                                .mode = source.mode,
                                .env = &env,
                                .pool = &pool,
                                .cancel = env.cancel,
                                .deadline_mono_ns = env.deadline_mono_ns,
                                .read_only = true}};
    run_pool_init(&pool, BUDGET_BYTES);
    pool.running = &caller;
    st = apply(&(struct rules_env){e->table, e->rules, &env, e->mem}, row, err);
    run_pool_fini(&pool);
    return st;
}

static enum status plan_step(const struct bind_options *o, const struct bound *b,
                             const struct statement_plan **out, struct err *err)
{
    struct plan_options opts = {o->catalog, o->env, o->statistics, o->mem, NULL, o->computing};
    struct statement_plan *plan = arena_zalloc(o->mem, sizeof *plan);
    enum status st = plan_stmt(&opts, b, plan, err);

    if (st == ST_OK)
        *out = plan;
    return st;
}

const struct executor executor = {.plan = plan_step, .call = call_body, .subquery = run_subquery};
