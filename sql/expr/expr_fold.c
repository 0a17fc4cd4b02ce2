/* Constant folding of one node, for the binder and the planner. */
#include "sql/expr/expr.h"
#include "sql/expr/routine_call.h"

enum { FOLD_BYTES_MAX = 1024 * 1024 };

static bool child_is_const(void *arg, struct bx **child)
{
    (void)arg;
    return (*child)->kind == BX_CONST;
}

static bool foldable_kind(const struct bx *e)
{
    switch (e->kind) {
    case BX_FUNC:
        return !e->func.func->gives_rows && e->func.func->columns == NULL;
    case BX_CAST:
    case BX_AND:
    case BX_OR:
    case BX_NOT:
    case BX_TEST:
    case BX_TYPMOD:
    case BX_COALESCE:
    case BX_NULLIF:
    case BX_MINMAX:
    case BX_DISTINCT:
    case BX_IN:
    case BX_ANY:
        return true;
    case BX_CONST:
    case BX_PARAM:
    case BX_VAR:
    case BX_CASE:
    case BX_TESTED:
    case BX_SUBQUERY:
    case BX_AGG:
        break;
    }
    return false;
}

/* Nested row types share their rules, so a search could meet each of them countless times. */
enum { CHECKS_SEARCHED_MAX = 10000 };

struct inert_search {
    unsigned refused; /* traits */
    unsigned *n_checks;
};

static bool is_inert(const struct bx *e, struct inert_search s);

static bool has_inert_checks(const struct bx *e, unsigned *n_checks)
{
    const struct domain_rules *d = e->kind == BX_TYPMOD ? e->typmodded.domain : NULL;

    for (; d != NULL; d = d->inner) {
        for (size_t i = 0; i < d->n; i++) {
            if (++*n_checks > CHECKS_SEARCHED_MAX ||
                !is_inert(d->items[i].cond,
                          (struct inert_search){BX_EFFECTS | BX_MUTABLE, n_checks}))
                return false;
        }
    }
    return true;
}

static bool child_is_inert(void *search, struct bx **child)
{
    return is_inert(*child, *(struct inert_search *)search);
}

/* Returns whether the tree consists of built-in operations that lack the refused traits. */
static bool is_inert(const struct bx *e, struct inert_search s)
{
    return !bx_has(e, s.refused) && has_inert_checks(e, s.n_checks) &&
           bx_each(e, child_is_inert, &s);
}

/* Whoever prints, restores or alters a definition binds it, so folding must not run what its owner
 * has written. A function's declaration may be untrue, and a domain's check has none. They are
 * folded only if they merely abbreviate a built-in expression without effects. In a function that
 * may be a stable one, since declaring it immutable is the usual purpose of such a wrapper. */
static bool runs_user_code(const struct bx *e, const struct func_env *env)
{
    const struct routine *r = e->kind == BX_FUNC ? e->func.func->routine : NULL;
    unsigned n_checks = 0;

    if (r != NULL)
        return r->value == NULL || (env != NULL && env->defers_calls) ||
               !is_inert(r->value, (struct inert_search){BX_EFFECTS, &n_checks});
    return bx_has(e, BX_ROUTINE) || !has_inert_checks(e, &n_checks);
}

struct bx *bx_folded(const struct bx *e, const struct func_env *env, struct arena *mem)
{
    struct arena scratch;
    struct eval ev = {.env = env, .mem = &scratch};
    struct bx *k = NULL;
    struct datum v;

    if (!foldable_kind(e) || !bx_each(e, child_is_const, NULL) || bx_has(e, BX_MUTABLE) ||
        runs_user_code(e, env))
        return NULL;
    arena_init(&scratch, FOLD_BYTES_MAX);
    if (bx_eval(e, &ev, &v, NULL) == ST_OK) {
        k = arena_alloc(mem, sizeof *k);
        *k = (struct bx){.kind = BX_CONST, .type = e->type, .typmod = e->typmod, .pos = e->pos};
        k->konst = v.null ? v : datum_copy(&v, mem);
        k->konst.type = e->type;
    }
    arena_fini(&scratch);
    return k;
}
