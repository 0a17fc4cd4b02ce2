/* Sets up and ends one call of a routine, or one DO block. */
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/partition_row.h"
#include "sql/limits.h"
#include "sql/parse/collation.h"
#include "sql/plpgsql/interpreter.h"
#include "sql/types/array.h"
#include "sql/types/record_origin.h"

/* `actual` replaces a polymorphic type. */
static struct pl_type type_in_call(const struct function_type *t, enum sql_type actual)
{
    enum sql_type type = function_type_is_polymorphic(t->type) ? actual : t->type;

    return (struct pl_type){{type, -1, t->domain, .domain_items = t->domain_items}, t->rows_of};
}

/* Adds the domain for which the polymorphic type of parameter i, or of the result, stands. */
static struct pl_type with_domain(const struct pl_frame *f, struct pl_type type, size_t i)
{
    const struct type_decl *decls = f->call->routine->decls;

    if (decls != NULL) {
        type.base.domain = decls[i].domain;
        type.base.domain_items = decls[i].domain_items;
    }
    return type;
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
    uint32_t collation = f->call->routine->collation;
    size_t n_in = 0, n_out = 0;
    enum status st = ST_OK;

    frame_set_type(f, f->program->result,
                   with_domain(f, type_in_call(&def->result, func->result), (size_t)func->n_args));
    for (unsigned i = 0; i < def->n_args; i++) {
        const struct function_arg *a = &def->args[i];
        size_t at = def->procedure ? i : n_in;
        struct pl_type type;

        if (!function_arg_comes_in(a)) {
            frame_set_type(f, i, type_in_call(&a->type, output_type(f, n_out++)));
            continue;
        }
        type = with_domain(f, type_in_call(&a->type, func->user_args[at]), at);
        if (collation != COLLATION_NONE && type_is_collatable(type.base.type))
            type.base.collation = collation;
        frame_set_type(f, i, type);
        /* A row gets the field names of its declared type. */
        TRY(a->type.rows_of != 0 ? frame_assign(f, (struct pl_target){i, NULL}, f->call->args[at],
                                                (struct type_decl){0}, err)
                                 : frame_store(f, i, &f->call->args[at], err));
        n_in++;
        n_out += function_arg_goes_out(a);
    }
out:
    return st;
}

static struct datum text_of(enum sql_type type, const char *text)
{
    return (struct datum){.type = type, .s = bytes_str(text)};
}

/* TG_ARGV is numbered from 0, and NULL without arguments. */
static enum status pass_trigger_arguments(struct pl_frame *f, const struct trigger *t,
                                          struct datum *io, struct err *err)
{
    struct array_shape shape = array_shape_of(t->n_args);
    struct buf items = {0};

    if (t->n_args == 0)
        return ST_OK;
    shape.lower[0] = 0;
    for (size_t i = 0; i < t->n_args; i++)
        array_put(&items, &(struct datum){.type = TYPE_TEXT, .s = bytes_str(t->args[i])});
    return array_make(io->type, &shape, &items, f->host->env, f->mem, io, err);
}

/* The variables follow the result's slot, in the order of declare_trigger_variables(). */
static enum status pass_trigger(struct pl_frame *f, const struct trigger_call *call,
                                struct err *err)
{
    const struct trigger *t = call->trigger->trigger;
    const struct object *relation = call->relation;
    const struct pl_type row = {{TYPE_RECORD, .typmod = -1}, relation->id};
    const struct datum values[] = {
        call->fresh,
        call->old,
        text_of(TYPE_NAME, trigger_name(call->trigger)),
        text_of(TYPE_TEXT, trigger_timing_name(t->timing)),
        text_of(TYPE_TEXT, t->for_each_row ? "ROW" : "STATEMENT"),
        text_of(TYPE_TEXT, trigger_event_name(call->event)),
        {.type = TYPE_OID, .i = pg_oid(relation->id)},
        text_of(TYPE_NAME, relation->name),
        text_of(TYPE_NAME, relation->name),
        text_of(TYPE_NAME, catalog_schema_name(call->catalog, relation->schema)),
        {.type = TYPE_INT4, .i = (int64_t)t->n_args}};
    unsigned first = f->program->result + 1;

    frame_set_type(f, f->program->result, (struct pl_type){.base = row.base});
    frame_set_type(f, first, row);
    frame_set_type(f, first + 1, row);
    memcpy(&f->values[first], values, sizeof values);
    if (partition_is_reordered(call->catalog, relation->id)) {
        record_mark_reordered(&f->values[first], f->mem);
        record_mark_reordered(&f->values[first + 1], f->mem);
    }
    return pass_trigger_arguments(f, t, &f->values[first + sizeof values / sizeof values[0]], err);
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
        TRY(f->call->trigger != NULL ? pass_trigger(f, f->call->trigger, err)
                                     : pass_arguments(f, err));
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
    TRY(cache_acquire(cache, o, call, &entry, err));
    f.program = entry->program;
    f.object = call != NULL ? o : NULL;
    f.mem = run_pool_take(pool);
    f.values_mem = run_pool_take(pool);
    f.scratch = run_pool_take(pool);
    f.values = arena_alloc(f.mem, f.program->n_variables * sizeof *f.values);
    f.slots = arena_zalloc(f.mem, f.program->n_variables * sizeof *f.slots);
    cache->frame = &f;
    f.offsets.mem = f.values_mem;
    *f.host->env->offsets = &f.offsets;
    st = run_body(&f, err);
    *f.host->env->offsets = f.caller != NULL ? &f.caller->offsets : NULL;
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

enum status pl_call_trigger(struct pl_cache *cache, const struct object *function,
                            const struct trigger_call *trigger, struct err *err)
{
    /* The result must have the fields of the row. */
    const struct routine r = {.object = function,
                              .blank = trigger->fresh.null ? trigger->old : trigger->fresh};

    return run(cache, function,
               &(struct pl_call){trigger->catalog, &r, NULL, trigger->result, trigger}, err);
}

enum status pl_run_block(struct pl_cache *cache, const char *body, struct err *err)
{
    const struct function_def def = {.result.type = TYPE_TEXT,
                                     .returns_void = true,
                                     .language = LANGUAGE_PLPGSQL,
                                     .body.sql = body};

    return run(cache, &(struct object){.name = "inline_code_block", .function = &def}, NULL, err);
}
