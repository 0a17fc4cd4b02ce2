#include "sql/expr/routine_call.h"

#include "sql/limits.h"

enum status routine_check_call(const struct routine *r, const struct func_env *env, bool able,
                               struct err *err)
{
    enum status st = ST_OK;

    TRY(limit_stack(err));
    TRY(limit_time(env, err));
    if (r->failure != NULL && err != NULL)
        *err = *r->failure;
    if (r->failure != NULL)
        return ST_REJECT;
    if (r->ready && able)
        return ST_OK;
    st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "function %s cannot be called here because its body is not a single expression",
                 r->func.name);
    if (err != NULL)
        (void)err_hint(err, "Write it in SQL, as one expression.");
out:
    return st;
}

__attribute__((noinline)) enum status eval_as_author(const struct bx *e, struct author who,
                                                     const struct eval *ev, struct datum *out,
                                                     struct err *err)
{
    struct author_scope scope;
    struct eval own = *ev;
    enum status st;

    author_enter(&scope, ev->env, who);
    own.env = &scope.env;
    st = bx_eval_typed(e, &own, out, err);
    author_leave(&scope);
    return st;
}

enum status routine_call(const struct func *f, const struct func_env *env, const struct datum *args,
                         struct arena *mem, struct datum *out, struct err *err)
{
    const struct routine *r = f->routine;
    struct eval ev = {.params = args, .env = env, .mem = mem};
    enum status st;

    if (f->gives_rows)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "set-valued function called in context that cannot accept a set");
    if (env->catalog != NULL && env->catalog->note_call != NULL)
        env->catalog->note_call(env->catalog->arg, r->object);
    if (r->value == NULL && env->executor != NULL)
        return env->executor->call(f, env, args, mem, out, err);
    st = routine_check_call(r, env, r->value != NULL, err);
    if (st == ST_OK && r->author.role != 0)
        return eval_as_author(r->value, r->author, &ev, out, err);
    return st == ST_OK ? bx_eval_typed(r->value, &ev, out, err) : st;
}
