#include "sql/ddl/ddl_aggregate.h"

#include "sql/bind/aggregate.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/func/agg.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/record.h"
#include "sql/types/type_catalog.h"

/* Polymorphic types are checked as two enums that no object is: only polymorphic functions take
 * them. */
static struct func_types stand_ins(void)
{
    return (struct func_types){.element = type_user(TYPE_ENUM, 1),
                               .compatible = type_user(TYPE_ENUM, 2)};
}

static enum sql_type declared_type(enum sql_type type)
{
    bool array = type_is_array(type);
    enum sql_type item = array ? type_item_of(type) : type;

    if (item == stand_ins().element)
        return array ? FUNC_ARRAY : FUNC_ELEMENT;
    if (item == stand_ins().compatible)
        return array ? FUNC_COMPATIBLE_ARRAY : FUNC_COMPATIBLE;
    return type;
}

static enum status unsupported(const char *what, const char *hint, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", what);
    return err_hint(err, "%s", hint);
}

static enum status check_args(const struct function_def *f, struct err *err)
{
    if (f->n_args > AGG_ARGS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ARGUMENTS,
                       "aggregates cannot have more than %d arguments", AGG_ARGS_MAX);
    for (size_t i = 0; i < f->n_args; i++) {
        if (f->args[i].mode != MODE_IN || f->args[i].default_sql != NULL)
            return unsupported("aggregates can only have plain input arguments",
                               "Pass an array instead of a variadic argument.", err);
    }
    return ST_OK;
}

static enum status missing(const struct change *c, const struct qual_name *name,
                           const enum sql_type *types, size_t n, struct err *err)
{
    const char *list = "";

    for (size_t i = 0; i < n; i++)
        list = arena_printf(
            c->mem, "%s%s%s", list, i > 0 ? ", " : "",
            function_type_text(c->catalog, c->env->env->path,
                               &(struct function_type){.type = declared_type(types[i])}, c->mem));
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION, "function %s(%s) does not exist",
                   name->name, list);
}

static bool takes_exactly(const struct function_def *f, const enum sql_type *types, size_t n)
{
    bool same = function_count(f, function_arg_comes_in) == n;

    for (size_t i = 0; same && i < n; i++)
        same = function_input(f, i)->type.type == declared_type(types[i]);
    return same;
}

/* Returns the name of the one function that takes these types, by its id, or else `name`. A call
 * would also consider the overloads that have defaults, but CREATE AGGREGATE does not. */
static struct qual_name exact_name(const struct change *c, const struct qual_name *name,
                                   const enum sql_type *types, size_t n)
{
    const struct object *found = NULL, *const * all;
    size_t n_all, n_found = 0;
    uint32_t schema;

    for (size_t k = 0; n_found == 0 && (schema = function_schema_at(c->named, c->env->env->path,
                                                                    name->schema, k)) != 0;
         k++) {
        all = catalog_functions(c->named, schema, name->name, &n_all);
        for (size_t i = 0; i < n_all; i++) {
            if (takes_exactly(all[i]->function, types, n) && n_found++ == 0)
                found = all[i];
        }
    }
    if (n_found != 1)
        return *name;
    return (struct qual_name){.schema = arena_printf(c->mem, NAMES_FUNCTION "%u", found->id),
                              .name = name->name};
}

static enum status find_call(struct change *c, const struct qual_name *name, enum sql_type *types,
                             size_t n, struct aggregate_call *out, struct bx **out_bound,
                             struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->named);
    const struct func *f;
    enum status st = ST_OK;

    TRY(names_check_usage(c->catalog, c->env->env->path, name->schema, err));
    st = aggregate_bind_named(&opts, name, types, n, out_bound, err);
    if (st != ST_OK && err != NULL && strcmp(err->sqlstate, SQLSTATE_AMBIGUOUS_FUNCTION) == 0) {
        const struct qual_name exact = exact_name(c, name, types, n);

        st = aggregate_bind_named(&opts, &exact, types, n, out_bound, err);
    }
    if (st != ST_OK && err != NULL && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_FUNCTION) == 0)
        return missing(c, name, types, n, err);
    TRY(st);
    f = (*out_bound)->func.func;
    if (catalog_is_temp(f->id) || (f->id == 0 && !func_exists(NULL, name->name)))
        return unsupported("an aggregate cannot call a temporary function or one of an extension",
                           "Call it from a permanent SQL function.", err);
    *out = (struct aggregate_call){f->id, f->id == 0 ? name->name : NULL};
out:
    return st;
}

static struct function_type result_of(const struct bx *final)
{
    const struct routine *r = final->func.func->routine;
    const struct function_type *declared = r != NULL ? &r->object->function->result : NULL;

    if (declared != NULL && !function_type_is_polymorphic(declared->type))
        return *declared;
    return (struct function_type){.type = declared_type(final->type)};
}

static bool names_object(const struct datum *v, struct arena *mem)
{
    struct record_field field;
    struct record_iter fields;
    struct array_iter items;
    bool found = false;

    if (v->null)
        return false;
    if (type_is_array(v->type)) {
        for (array_open(v, &items); !found && array_next(&items, mem, &field.value);)
            found = names_object(&field.value, mem);
    } else if (type_is_row(v->type)) {
        for (record_open(v, &fields); !found && record_next(&fields, mem, &field);)
            found = names_object(&field.value, mem);
    } else {
        found = bind_literal_names(v->type) && v->i != 0;
    }
    return found;
}

/* Other sessions and restores read the text too, so it must not depend on this one's DateStyle. */
static enum status settle_initial(const struct change *c, struct aggregate_def *io, struct err *err)
{
    struct func_env plain = *c->env->env;
    struct datum meant, other;
    struct bytes text;
    enum status st;

    plain.style = NULL;
    TRY(datum_input(io->state.type, bytes_str(io->initial), c->env->env, c->mem, &meant, err));
    /* The text would follow neither a rename nor a drop. A restore takes what 0.2.0 has stored. */
    if (names_object(&meant, c->mem) && !schema_is_staged(c->catalog, c->schema))
        return unsupported("the initial value of an aggregate cannot name an object",
                           "Omit INITCOND, and let the transition function replace a NULL state.",
                           err);
    text = datum_output_exact(&meant, &plain, c->mem);
    if (datum_input(io->state.type, bytes_str(io->initial), &plain, c->mem, &other, NULL) !=
            ST_OK ||
        !bytes_eq(datum_output_exact(&other, &plain, c->mem), text))
        io->initial = arena_strndup(c->mem, (const char *)text.ptr, text.len);
out:
    return st;
}

enum status ddl_define_aggregate(struct change *c, const struct aggregate_options *options,
                                 const struct function_type *state, struct function_def *io,
                                 struct err *err)
{
    const struct bind_options opts = ddl_storing_options(c, c->named);
    struct aggregate_def *a = arena_zalloc(c->mem, sizeof *a);
    const struct func_types settled = stand_ins();
    enum sql_type types[AGG_ARGS_MAX + 1] = {func_type_in(&settled, state->type)};
    struct bx *call;
    enum status st = ST_OK;

    if (c->env->temp_id != NULL)
        return unsupported("temporary aggregates are not supported",
                           "Create it in a permanent schema.", err);
    if (state->type == TYPE_RECORD)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_FUNCTION_DEFINITION,
                       "aggregate transition data type cannot be record");
    TRY(check_args(io, err));
    for (size_t i = 0; i < io->n_args; i++)
        types[i + 1] = func_type_in(&settled, io->args[i].type.type);
    *a = (struct aggregate_def){.state = *state, .initial = options->initial};
    if (a->initial != NULL && !function_type_is_polymorphic(state->type))
        TRY(settle_initial(c, a, err));
    TRY(find_call(c, &options->step, types, io->n_args + 1, &a->step, &call, err));
    TRY(aggregate_check_step(&opts, a, call, types, io->n_args + 1, err));
    io->result = *state;
    if (options->final.name != NULL) {
        TRY(find_call(c, &options->final, types, 1, &a->final, &call, err));
        io->result = result_of(call);
    }
    if (options->ignored != NULL)
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "aggregate options that only guide the planner, such as \"%s\", are ignored",
                   options->ignored);
    io->options.volatility = 'i';
    io->options.cost = 1;
    io->aggregate = a;
out:
    return st;
}

enum status ddl_check_aggregate_name(const struct change *c, const struct object *o,
                                     struct err *err)
{
    bool aggregate = o->function->aggregate != NULL;
    bool clashes = aggregate && func_exists(NULL, o->name);
    size_t n, n_in = function_count(o->function, function_arg_comes_in);
    const struct object *const *all = catalog_functions(c->catalog, o->schema, o->name, &n);

    for (size_t i = 0; i < n; i++)
        clashes |= (all[i]->function->aggregate != NULL) != aggregate &&
                   function_count(all[i]->function, function_arg_comes_in) == n_in;
    return clashes ? unsupported("an aggregate and a function cannot share their name",
                                 "Choose another name.", err)
                   : ST_OK;
}
