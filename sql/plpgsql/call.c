/* Sets up and ends one call of a routine, or one DO block. */
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/limits.h"
#include "sql/plpgsql/interpreter.h"

/* `actual` replaces a polymorphic type. */
static struct pl_type type_in_call(const struct function_type *t, enum sql_type actual)
{
    enum sql_type type = function_type_is_polymorphic(t->type) ? actual : t->type;

    return (struct pl_type){{type, -1, t->domain, t->domain_items}, t->rows_of};
}

/* Returns the type of output number i. */
static enum sql_type output_type(struct pl_frame *f, size_t i)
{
    const struct routine *r = f->call->routine;
    size_t n;

    if (function_count(f->object->function, function_arg_goes_out) == 1 &&
        !f->object->function->procedure)
        return r->func.result;
    return frame_row_values(f, &r->blank, &n)[i].type;
}

static enum status pass_arguments(struct pl_frame *f, struct err *err)
{
    const struct function_def *def = f->object->function;
    const struct func *func = &f->call->routine->func;
    size_t n_in = 0, n_out = 0;
    enum status st = ST_OK;

    frame_set_type(f, f->program->result, type_in_call(&def->result, func->result));
    for (unsigned i = 0; i < def->n_args; i++) {
        const struct function_arg *a = &def->args[i];
        size_t at = def->procedure ? i : n_in;

        if (!function_arg_comes_in(a)) {
            frame_set_type(f, i, type_in_call(&a->type, output_type(f, n_out++)));
            continue;
        }
        frame_set_type(f, i, type_in_call(&a->type, func->user_args[at]));
        /* A row gets the field names of its declared type. */
        TRY(a->type.rows_of != 0
                ? frame_assign(f, (struct pl_target){i, NULL}, f->call->args[at], err)
                : frame_store(f, i, &f->call->args[at], err));
        n_in++;
        n_out += function_arg_goes_out(a);
    }
out:
    return st;
}

static enum status run_body(struct pl_frame *f, struct err *err)
{
    enum status st = ST_OK;

    for (unsigned i = 0; i < f->program->n_variables; i++) {
        const struct pl_variable *v = f->program->variables[i];

        frame_set_type(f, i, v->source == TYPE_IS_FIXED ? v->type : (struct pl_type){0});
    }
    frame_set_found(f, false);
    TRY(limit_memory(f->mem, err));
    if (f->call != NULL)
        TRY(pass_arguments(f, err));
    TRY(exec_list(f, &f->program->body, err));
    f->statement = NULL;
    if (f->call != NULL)
        TRY(frame_finish(f, err));
out:
    if (st != ST_OK)
        frame_locate(f, NULL, err);
    return st;
}

static enum status run(struct pl_cache *cache, const struct object *o, const struct pl_call *call,
                       struct err *err)
{
    struct run_pool *pool = cache->host.pool;
    struct pl_frame f = {
        .host = &cache->host, .cache = cache, .call = call, .caller = cache->frame};
    struct pl_cached *entry;
    enum status st = ST_OK;

    TRY(limit_stack(err));
    TRY(cache_acquire(cache, o, call != NULL ? call->catalog->from : 0, &entry, err));
    f.program = entry->program;
    f.object = call != NULL ? o : NULL;
    f.mem = run_pool_take(pool);
    f.values_mem = run_pool_take(pool);
    f.scratch = run_pool_take(pool);
    f.values = arena_alloc(f.mem, f.program->n_variables * sizeof *f.values);
    f.slots = arena_alloc(f.mem, f.program->n_variables * sizeof *f.slots);
    cache->frame = &f;
    st = run_body(&f, err);
    cache->frame = f.caller;
    run_pool_give(pool, f.scratch);
    run_pool_give(pool, f.values_mem);
    run_pool_give(pool, f.mem);
    cache_release(cache, entry);
out:
    return st;
}

enum status pl_call(struct pl_cache *cache, const struct pl_call *call, struct err *err)
{
    const struct object *o = call->routine->object;

    if (o->function->returns_trigger)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "trigger functions can only be called as triggers");
    if (o->function->procedure) /* the binder's copy has no OUT parameters */
        o = catalog_object_by_id(call->catalog, o->id);
    return run(cache, o, call, err);
}

enum status pl_run_block(struct pl_cache *cache, const char *body, struct err *err)
{
    const struct function_def def = {.result.type = TYPE_TEXT,
                                     .returns_void = true,
                                     .language = LANGUAGE_PLPGSQL,
                                     .body.sql = body};

    return run(cache, &(struct object){.name = "inline_code_block", .function = &def}, NULL, err);
}
