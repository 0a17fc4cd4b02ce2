#include "sql/catalog/function.h"

#include <string.h>

#include "base/text.h"
#include "sql/func/agg.h"
#include "sql/func/func_poly.h"
#include "sql/types/type_name.h"

enum { OID_ANYENUM = 3500 };

size_t function_count(const struct function_def *f, bool (*is)(const struct function_arg *a))
{
    size_t n = 0;

    for (size_t i = 0; i < f->n_args; i++)
        n += is(&f->args[i]);
    return n;
}

const struct function_arg *function_input(const struct function_def *f, size_t i)
{
    for (size_t k = 0; k < f->n_args; k++) {
        if (function_arg_comes_in(&f->args[k]) && i-- == 0)
            return &f->args[k];
    }
    return NULL;
}

static bool is_transient(const struct function_type *t)
{
    return t->type == TYPE_REFCURSOR || t->type == type_array_of(TYPE_REFCURSOR) ||
           t->type == TYPE_TID || t->type == type_array_of(TYPE_TID);
}

bool function_is_extended(const struct function_def *f)
{
    for (size_t i = 0; i < f->n_args; i++) {
        if (is_transient(&f->args[i].type))
            return true;
    }
    return function_is_interpreted(f) || is_transient(&f->result);
}

/* Types */

static const enum sql_type polymorphic[] = {FUNC_ELEMENT,
                                            FUNC_ARRAY,
                                            FUNC_COMPATIBLE,
                                            FUNC_COMPATIBLE_ARRAY,
                                            TYPE_ENUM,
                                            FUNC_NONARRAY,
                                            FUNC_RANGE,
                                            FUNC_MULTIRANGE,
                                            FUNC_COMPATIBLE_RANGE,
                                            FUNC_COMPATIBLE_MULTIRANGE,
                                            FUNC_COMPATIBLE_NONARRAY};
enum { N_POLYMORPHIC = sizeof polymorphic / sizeof polymorphic[0] };

bool function_type_is_polymorphic(enum sql_type t)
{
    return t == TYPE_ENUM || type_kind(t) >= TYPE_COUNT;
}

enum sql_type function_polymorphic_type(const char *name)
{
    for (size_t i = 0; i < N_POLYMORPHIC; i++) {
        if (strcmp(func_declared(polymorphic[i]).name, name) == 0)
            return polymorphic[i];
    }
    return TYPE_UNKNOWN;
}

static enum sql_type declared_type(const struct function_type *t)
{
    return named_type_declared(
        &(struct named_type){t->type, -1, t->domain, .domain_items = t->domain_items});
}

uint32_t function_type_oid(const struct function_type *t)
{
    return t->type == TYPE_ENUM ? OID_ANYENUM : func_declared(declared_type(t)).oid;
}

enum sql_type function_type_by_oid(uint32_t oid)
{
    for (size_t i = 0; i < N_POLYMORPHIC; i++) {
        if (function_type_oid(&(struct function_type){.type = polymorphic[i]}) == oid)
            return polymorphic[i];
    }
    return type_by_oid(oid);
}

bool function_types_equal(const struct function_type *a, const struct function_type *b)
{
    return a->type == b->type && a->domain == b->domain &&
           (a->type != TYPE_RECORD || a->rows_of == b->rows_of);
}

bool function_same_inputs(const struct function_def *a, const struct function_def *b)
{
    for (size_t i = 0;; i++) {
        const struct function_arg *x = function_input(a, i), *y = function_input(b, i);

        if (x == NULL || y == NULL)
            return x == y;
        if (!function_types_equal(&x->type, &y->type))
            return false;
    }
}

/* Names */

uint32_t function_schema_at(const struct catalog *c, const struct search_path *path,
                            const char *schema, size_t i)
{
    if (schema != NULL)
        return i == 0 ? names_schema(c, path, schema) : 0;
    /* A temporary function must be named with its schema, so that it cannot hide another. */
    for (size_t k = 0; (schema = names_path_schema(c, path, k)) != NULL; k++) {
        if (strcmp(schema, CATALOG_TEMP_SCHEMA) != 0 && i-- == 0)
            return names_schema(c, path, schema);
    }
    return 0;
}

const struct object *function_find(const struct catalog *c, uint32_t schema, const char *name,
                                   const struct function_def *f)
{
    size_t n;
    const struct object *const *all = catalog_functions(c, schema, name, &n);

    for (size_t i = 0; i < n; i++) {
        if (function_same_inputs(all[i]->function, f))
            return all[i];
    }
    return NULL;
}

/* pg_catalog comes first on every path. */
static bool is_hidden_by_builtin(const struct object *o)
{
    size_t n = function_count(o->function, function_arg_comes_in);
    enum sql_type types[FUNC_USER_ARGS_MAX];
    const struct func *f;

    for (size_t i = 0; i < n; i++) {
        types[i] = function_input(o->function, i)->type.type;
        if (function_type_is_polymorphic(types[i]))
            return false;
    }
    if (agg_exists(NULL, o->name))
        return true;
    return func_resolve(NULL, o->name, types, n, 0, &f, NULL) == ST_OK && !f->variadic &&
           memcmp(f->args, types, n * sizeof *types) == 0;
}

bool function_is_visible(const struct catalog *c, const struct search_path *path,
                         const struct object *o)
{
    const struct object *first = NULL;
    uint32_t schema;

    for (size_t i = 0; first == NULL && (schema = function_schema_at(c, path, NULL, i)) != 0; i++)
        first = function_find(c, schema, o->name, o->function);
    return first != NULL && first->id == o->id && !is_hidden_by_builtin(o);
}

const char *function_type_text(const struct catalog *c, const struct search_path *path,
                               const struct function_type *t, struct arena *mem)
{
    const struct object *relation = t->rows_of == 0 ? NULL : catalog_object_by_id(c, t->rows_of);

    if (relation != NULL && t->domain == 0)
        return names_show(c, path, relation, mem);
    if (function_type_is_polymorphic(t->type))
        return func_declared(t->type).name;
    return names_show_types(c, path, arena_strdup(mem, type_called(declared_type(t)).s), mem);
}

const char *function_types_text(const struct catalog *c, const struct search_path *path,
                                const struct function_def *f, const char *between,
                                struct arena *mem)
{
    const char **types = arena_alloc(mem, (f->n_args + 1) * sizeof *types);
    const struct function_arg *a;
    size_t n = 0, len = 0;
    char *text, *end;

    for (; (a = function_input(f, n)) != NULL; n++) {
        types[n] = function_type_text(c, path, &a->type, mem);
        len += strlen(between) + strlen(types[n]);
    }
    text = end = arena_zalloc(mem, len + 1);
    for (size_t i = 0; i < n; i++)
        end = stpcpy(stpcpy(end, i > 0 ? between : ""), types[i]);
    return text;
}

bool function_keeps_defaults(const struct function_def *a, const struct function_def *b)
{
    const struct function_arg *in;

    for (size_t i = 0; (in = function_input(a, i)) != NULL; i++) {
        if (in->default_sql != NULL &&
            !same_text(in->default_sql, function_input(b, i)->default_sql))
            return false;
    }
    return true;
}

bool function_computes_the_same(const struct function_def *a, const struct function_def *b)
{
    return function_keeps_defaults(a, b) && strcmp(a->body.sql, b->body.sql) == 0 &&
           a->options.strict == b->options.strict &&
           a->options.volatility == b->options.volatility &&
           function_is_interpreted(a) == function_is_interpreted(b);
}
