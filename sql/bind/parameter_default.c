#include "sql/bind/parameter_default.h"

#include "base/arena_array.h"
#include "sql/expr/author.h"
#include "sql/parse/parse.h"

static enum status bind_default(struct binder *b, const struct object *f,
                                const struct function_arg *a, struct bx **out, struct err *err)
{
    const struct bind_options *opts = b->opts;
    const struct author author = author_of(opts->catalog, f, opts->env->user, b->mem);
    struct author_scope *scope = NULL;
    struct bind_options own = *opts;
    struct block k = {.query = query_new(b), .clause = CLAUSE_DEFAULT};
    struct expr *e;
    enum status st = ST_OK;

    b->default_depth++;
    own.uses = NULL; /* what it needs, its function does */
    own.params = NULL;
    if (author.role != 0) {
        scope = arena_alloc(b->mem, sizeof *scope);
        author_enter(scope, opts->env, author);
        own.env = &scope->env;
    }
    b->opts = &own;
    TRY(sql_parse_kept_expr(a->default_sql, b->mem, &e, err));
    TRY(bind_expr(b, &k, e, out, err));
out:
    if (scope != NULL)
        author_leave(scope);
    b->default_depth--;
    b->opts = opts;
    return st;
}

struct typed_default {
    const struct function_arg *arg;
    struct bx value; /* a NULL of the default's type */
    const struct typed_default *next;
};

/* Printing and loading need only the type of a default. Each one is bound once, because defaults
 * that call functions with defaults would otherwise take exponential time. */
static enum status stand_in_for_default(struct binder *b, const struct object *f,
                                        const struct function_arg *a, int pos, struct bx **out,
                                        struct err *err)
{
    struct bind_shared *shared = binder_shared(b);
    const struct typed_default *known = shared->typed_defaults;
    enum status st = ST_OK;

    if (!function_type_is_polymorphic(a->type.type)) {
        *out = bx_const(b, datum_null(a->type.type), pos);
        return ST_OK;
    }
    while (known != NULL && known->arg != a)
        known = known->next;
    if (known == NULL) {
        struct typed_default fresh = {.arg = a};

        TRY(bind_default(b, f, a, out, err));
        fresh.value = *bx_const(b, datum_null((*out)->type), pos);
        fresh.value.typmod = (*out)->typmod;
        fresh.value.decl = (*out)->decl;
        fresh.next = shared->typed_defaults;
        known = shared->typed_defaults = ARENA_COPY(b->mem, &fresh, 1, 0);
    }
    *out = ARENA_COPY(b->mem, &known->value, 1, 0);
out:
    return st;
}

enum status bind_parameter_default(struct binder *b, const struct object *f,
                                   const struct function_arg *a, int pos, struct bx **out,
                                   struct err *err)
{
    return b->opts->as_written || b->opts->loading ? stand_in_for_default(b, f, a, pos, out, err)
                                                   : bind_default(b, f, a, out, err);
}
