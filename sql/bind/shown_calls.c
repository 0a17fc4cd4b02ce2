#include "sql/bind/shown_calls.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/expr/expr_rule.h"
#include "sql/func/func_extension.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/types/type_spelling.h"

static bool is_overloaded(const struct catalog *c, const struct object *f)
{
    const struct extension *e;
    size_t n;

    (void)catalog_functions(c, f->schema, f->name, &n); /* only how many */
    for (size_t i = 0; (e = extension_at(i)) != NULL; i++)
        n += !extension_is_built_in(e) && extension_next_function(e, f->name, NULL) != NULL &&
             extension_installed(c, e) != NULL;
    return n > 1;
}

/* A printed query may be stored and printed again, which must not add a second cast. */
static bool is_cast_as(const struct catalog *c, const struct search_path *path,
                       const struct expr *e, const struct expr *null_cast, struct arena *mem)
{
    struct expr own = *null_cast;

    if (e->kind != EXPR_CAST)
        return false;
    own.cast.type = e->cast.type;
    return strcmp(names_show_types(c, path, deparse_expr(&own, mem), mem),
                  deparse_expr(null_cast, mem)) == 0;
}

static void cast_argument(const struct catalog *c, const struct search_path *path,
                          const struct function_type *t, struct expr **io, struct arena *mem)
{
    const char *type;
    struct expr *cast;

    if ((t->rows_of != 0 && t->domain == 0) || function_type_is_polymorphic(t->type))
        return;
    type = t->domain != 0 ? function_type_text(c, path, t, mem)
                          : names_show_types(c, path, type_spelling(t->type, -1, mem), mem);
    if (sql_parse_expr(bytes_str(arena_printf(mem, "NULL::%s", type)), mem, &cast, NULL) != ST_OK ||
        is_cast_as(c, path, *io, cast, mem))
        return;
    cast->cast.arg = *io;
    *io = cast;
}

/* A user's function in the schema of an extension competes with those of the extension. */
static void show_extension_call(const struct catalog *c, const struct search_path *path,
                                const struct bind_type_use *u, struct arena *mem)
{
    const struct object *installed = extension_installed(c, extension_by_id(u->id));
    size_t n = 0;

    if (installed != NULL)
        (void)catalog_functions(c, installed->extension->schema, u->call->name, &n); /* how many */
    for (size_t i = 0; n > 0 && !call_has_names(u->call) && i < u->call->args.n; i++)
        cast_argument(c, path, &(struct function_type){.type = func_arg_type(u->chosen, i)},
                      &u->call->args.items[i], mem);
}

/* Puts the arguments from `first` on into a VARIADIC array, which no other overload takes. */
static void gather_arguments(struct expr_func *call, size_t first, struct arena *mem)
{
    struct expr *array = arena_zalloc(mem, sizeof *array);
    size_t n = call->args.n - first;

    array->kind = EXPR_ARRAY;
    array->list = (struct expr_list){ARENA_COPY(mem, call->args.items + first, n, 0), n};
    call->args.items[first] = array;
    call->args.n = first + 1;
    call->variadic = true;
}

static const struct function_arg *parameter_of(const struct function_def *f, size_t at,
                                               const char *name)
{
    const struct function_arg *a = function_input(f, at);

    for (size_t i = 0; name != NULL && (a = function_input(f, i)) != NULL; i++) {
        if (same_text(a->name, name))
            break;
    }
    return a;
}

void show_call(const struct catalog *c, const struct search_path *path,
               const struct bind_type_use *u, struct arena *mem)
{
    const struct object *f = catalog_object_by_id(c, u->id);
    struct expr_func *call = (struct expr_func *)(uintptr_t)u->call;

    call->renamed = f != NULL && strcmp(f->name, call->name) != 0;
    if (u->chosen != NULL)
        show_extension_call(c, path, u, mem);
    if (f == NULL || !is_overloaded(c, f))
        return;
    for (size_t i = 0; i < call->args.n; i++) {
        struct expr **arg = &call->args.items[i];
        const char *name = call_arg_name(*arg);
        const struct function_arg *a = parameter_of(f->function, i, name);

        if (a == NULL)
            return;
        if (a->mode == MODE_VARIADIC && !call->variadic && f->function->aggregate != NULL)
            return;
        if (a->mode == MODE_VARIADIC && !call->variadic)
            gather_arguments(call, i, mem);
        cast_argument(c, path, &a->type, name != NULL ? &(*arg)->op.right : arg, mem);
    }
}

struct bx *shown_argument(struct binder *b, const struct function_arg *parameter, const char *name,
                          struct bx *arg)
{
    const struct function_type *t = &parameter->type;
    struct bx *named, *pair[2];

    if (arg->decl.domain != 0 && t->domain == 0 && !function_type_is_polymorphic(t->type) &&
        !type_is_record(t->type))
        bind_relabel(b, -1, &arg); /* or an overload for the domain would take the call */
    if (name == NULL)
        return arg;
    pair[1] = arg;
    pair[0] = bx_const(b, (struct datum){.type = TYPE_TEXT, .s = bytes_str(name)}, arg->pos);
    named = bx_new(b, BX_FUNC, arg->type, arg->pos);
    named->func.func = &func_named_argument;
    named->func.args = ARENA_COPY(b->mem, pair, 2, 0);
    named->func.n = 2;
    return named;
}

void bind_relabel(struct binder *b, int32_t typmod, struct bx **io)
{
    static const struct cast as_it_is = {.relabel = true, .immutable = true};
    struct bx *arg = *io;

    if (!b->opts->as_written) {
        arg->decl.domain = 0;
        arg->decl.domain_items = false;
        return;
    }
    *io = bx_new(b, BX_CAST, arg->type, arg->pos);
    (*io)->cast.arg = arg;
    (*io)->cast.cast = &as_it_is;
    (*io)->cast.context = CAST_EXPLICIT;
    (*io)->typmod = typmod;
    bx_declare(b, *io);
}
