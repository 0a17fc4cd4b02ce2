/* Constant folding of one node, for the binder and the planner. */
#include "sql/expr/expr.h"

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

struct bx *bx_folded(const struct bx *e, const struct func_env *env, struct arena *mem)
{
    struct arena scratch;
    struct eval ev = {.env = env, .mem = &scratch};
    struct bx *k = NULL;
    struct datum v;

    if (!foldable_kind(e) || !bx_each(e, child_is_const, NULL) || bx_has(e, BX_MUTABLE))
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
