#include "sql/bind/aggregate.h"

#include "sql/bind/bind_int.h"
#include "sql/catalog/function.h"
#include "sql/expr/user_agg.h"

/* name($1, ..., $n), apart from the statement's own parameters and scope. What it needs, the
 * aggregate does. */
static enum status bind_call_of(struct binder *outer, struct qual_name name, enum sql_type *types,
                                size_t n, struct bx **out, struct err *err)
{
    struct bind_params params = {.types = types, .n = n};
    struct bind_options opts = *outer->opts;
    struct bound scratch = {0};
    struct binder b = {.opts = &opts, .mem = outer->mem, .out = &scratch};
    struct block k = {.query = query_new(&b), .clause = CLAUSE_DEFAULT};
    struct expr *args = arena_zalloc(b.mem, n * sizeof *args);
    struct expr **list = arena_alloc(b.mem, n * sizeof *list);
    struct expr call = {.kind = EXPR_FUNC, .depth = 2};
    enum status st;

    opts.params = &params;
    opts.uses = NULL;
    opts.rights = NULL;
    opts.shared = binder_shared(outer);
    for (size_t i = 0; i < n; i++) {
        args[i] = (struct expr){.kind = EXPR_PARAM, .depth = 1, .param = (int)i + 1};
        list[i] = &args[i];
    }
    call.func = (struct expr_func){.schema = name.schema, .name = name.name, .args = {list, n}};
    st = bind_expr(&b, &k, &call, out, err);
    if (st == ST_OK && (*out)->kind != BX_FUNC)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not a function",
                       name.name);
    return st;
}

enum status aggregate_bind_named(const struct bind_options *opts, const struct qual_name *name,
                                 enum sql_type *types, size_t n, struct bx **out, struct err *err)
{
    struct bind_options unbound = *opts;
    struct binder b = {.opts = &unbound, .mem = opts->mem};

    unbound.as_written = true; /* leaves the function's body alone */
    return bind_call_of(&b, *name, types, n, out, err);
}

static struct qual_name name_of(struct binder *b, struct aggregate_call call)
{
    const struct object *o = call.id != 0 ? catalog_object_by_id(b->opts->catalog, call.id) : NULL;

    if (call.id == 0)
        return (struct qual_name){.schema = "pg_catalog", .name = call.builtin};
    return (struct qual_name){.schema = arena_printf(b->mem, NAMES_FUNCTION "%u", call.id),
                              .name = o != NULL ? o->name : "?"};
}

enum status aggregate_check_step(const struct bind_options *opts, const struct aggregate_def *a,
                                 const struct bx *step, const enum sql_type *types, size_t n,
                                 struct err *err)
{
    const struct cast *first = n > 1 ? cast_find(types[1], types[0], CAST_IMPLICIT) : NULL;

    if (step->type != types[0])
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "return type of transition function %s is not %s", step->func.func->name,
                       type_called(types[0]).s);
    /* ALTER FUNCTION may have made it strict. Such an aggregate fails only when it is called. */
    if (opts->loading || step->func.func->lax || a->initial != NULL ||
        (first != NULL && first->relabel))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                   "must not omit initial value when transition function is strict and transition "
                   "type is not compatible with input type");
}

static enum status bind_functions(struct binder *b, const struct aggregate_def *a,
                                  struct user_agg *u, struct err *err)
{
    size_t n = (size_t)u->agg.n_args + 1;
    enum sql_type *types = arena_alloc(b->mem, n * sizeof *types);
    struct bx *step, *final = NULL;
    enum status st = ST_OK;

    types[0] = u->initial.type;
    memcpy(types + 1, u->agg.args, (n - 1) * sizeof *types);
    TRY(bind_call_of(b, name_of(b, a->step), types, n, &step, err));
    TRY(aggregate_check_step(b->opts, a, step, types, n, err));
    if (aggregate_call_exists(a->final))
        TRY(bind_call_of(b, name_of(b, a->final), types, 1, &final, err));
    if (a->initial != NULL)
        TRY(datum_input(types[0], bytes_str(arena_strdup(b->mem, a->initial)), b->opts->env, b->mem,
                        &u->initial, err));
    u->step = step;
    u->final = final;
out:
    return st;
}

enum status aggregate_for(struct binder *b, const struct routine_use *use, const struct agg **out,
                          struct err *err)
{
    const struct function_def *f = use->object->function;
    struct bind_shared *all = binder_shared(b);
    struct user_agg *u;
    enum status st = ST_OK;

    /* The planner does not see the functions, which may be volatile. */
    b->impure = true;
    for (u = all->aggregates; u != NULL; u = u->next) {
        *out = &u->agg;
        if (u->agg.id == use->object->id &&
            memcmp(u->agg.args, use->types, f->n_args * sizeof *use->types) == 0)
            return ST_OK;
    }
    u = arena_zalloc(b->mem, sizeof *u);
    u->agg = (struct agg){.name = use->object->name,
                          .id = use->object->id,
                          .n_args = (int)f->n_args,
                          .result = func_type_in(&use->settled, f->result.type)};
    memcpy(u->agg.args, use->types, f->n_args * sizeof *use->types);
    u->initial = datum_null(func_type_in(&use->settled, f->aggregate->state.type));
    user_agg_init(u);
    if (!b->opts->as_written) {
        TRY(routine_check_execute(b, use->object, err));
        TRY(bind_functions(b, f->aggregate, u, err));
    }
    u->next = all->aggregates;
    all->aggregates = u;
    *out = &u->agg;
out:
    return st;
}
