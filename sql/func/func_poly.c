/* Polymorphic functions: what their types stand for. The rules of PostgreSQL's manual, 38.2.5. */
#include "sql/func/func_poly.h"

#include <string.h>

#include "base/check.h"
#include "sql/func/func.h"
#include "sql/types/cast.h"
#include "sql/types/type_ops.h"

static const struct func_declared polymorphic[] = {
    {FUNC_ANY, 2276, "\"any\""},
    {FUNC_NONARRAY, 2776, "anynonarray"},
    {FUNC_ARRAY, 2277, "anyarray"},
    {FUNC_ELEMENT, 2283, "anyelement"},
    {FUNC_COMPATIBLE_ARRAY, 5078, "anycompatiblearray"},
    {FUNC_COMPATIBLE, 5077, "anycompatible"}};

static const struct {
    int64_t oid;
    const char *name;
} result_only[] = {{FUNC_OID_VOID, "void"}, {FUNC_OID_TRIGGER, "trigger"}};

int64_t func_result_only_oid(const char *name)
{
    for (size_t i = 0; i < sizeof result_only / sizeof result_only[0]; i++) {
        if (strcmp(result_only[i].name, name) == 0)
            return result_only[i].oid;
    }
    return 0;
}

const char *func_result_only_name(int64_t oid)
{
    for (size_t i = 0; i < sizeof result_only / sizeof result_only[0]; i++) {
        if (result_only[i].oid == oid)
            return result_only[i].name;
    }
    return NULL;
}

const char *func_polymorphic_name(int64_t oid)
{
    for (size_t i = 0; i < sizeof polymorphic / sizeof polymorphic[0]; i++) {
        if (polymorphic[i].oid == oid)
            return polymorphic[i].name;
    }
    return oid == type_info(TYPE_ENUM)->oid ? type_info(TYPE_ENUM)->name : NULL;
}

struct func_declared func_declared(enum sql_type t)
{
    for (size_t i = 0; i < sizeof polymorphic / sizeof polymorphic[0]; i++) {
        if (polymorphic[i].type == t)
            return polymorphic[i];
    }
    return (struct func_declared){t, type_oid(t), type_info(t)->name};
}

/* One of the types that are all the same in a call, or arrays of it. An enum is that, too, where any will do. */
static bool is_element(enum sql_type declared)
{
    return declared == FUNC_ARRAY || declared == FUNC_ELEMENT || declared == TYPE_ENUM ||
           declared == TYPE_ARRAY_OF(ENUM);
}

static bool settle_element(const struct func *f, const enum sql_type *args, size_t n,
                           enum sql_type *out)
{
    bool any_enum = false;

    *out = TYPE_UNKNOWN;
    for (size_t i = 0; i < n; i++) {
        enum sql_type declared = func_arg_type(f, i), t = args[i];

        any_enum |= declared == TYPE_ENUM;
        if (!is_element(declared) || t == TYPE_UNKNOWN)
            continue;
        if (declared == FUNC_ARRAY || declared == TYPE_ARRAY_OF(ENUM)) {
            t = type_array_behind(t);
            if (!type_is_array(t))
                return false;
            t = type_item_of(t);
        }
        if (*out != TYPE_UNKNOWN && *out != t)
            return false;
        *out = t;
    }
    return !any_enum || *out != TYPE_UNKNOWN; /* an untyped literal is none */
}

static bool settle_compatible(const struct func *f, const enum sql_type *args, size_t n,
                              enum sql_type *out)
{
    enum sql_type types[FUNC_USER_ARGS_MAX];
    size_t n_types = 0;

    *out = TYPE_UNKNOWN;
    for (size_t i = 0; i < n && i < FUNC_USER_ARGS_MAX; i++) {
        enum sql_type declared = func_arg_type(f, i), t = args[i];

        if (declared == FUNC_COMPATIBLE_ARRAY && t != TYPE_UNKNOWN) {
            t = type_array_behind(t);
            if (!type_is_array(t))
                return false;
            t = type_item_of(t);
        } else if (declared != FUNC_COMPATIBLE && declared != FUNC_COMPATIBLE_ARRAY) {
            continue;
        }
        types[n_types++] = t;
    }
    return n_types == 0 ||
           (type_common(types, n_types, f->name, 0, out, NULL) == ST_OK && !type_is_array(*out));
}

bool func_settle(const struct func *f, const enum sql_type *args, size_t n, struct func_types *out)
{
    return settle_element(f, args, n, &out->element) &&
           settle_compatible(f, args, n, &out->compatible);
}

enum sql_type func_type_in(const struct func_types *t, enum sql_type declared)
{
    if (declared == FUNC_ARRAY || declared == TYPE_ARRAY_OF(ENUM))
        return type_array_of(t->element);
    if (declared == FUNC_ELEMENT || declared == TYPE_ENUM)
        return t->element;
    if (type_kind(declared) < TYPE_COUNT)
        return declared;
    if (declared == FUNC_COMPATIBLE_ARRAY)
        return type_array_of(t->compatible);
    return declared == FUNC_COMPATIBLE ? t->compatible : FUNC_ANY;
}

void oper_sides(const struct func *op, enum sql_type left, enum sql_type right,
                enum sql_type out[2])
{
    struct func_types settled;

    (void)func_settle(op, (enum sql_type[]){left, right}, 2, &settled); /* or it was not chosen */
    out[0] = func_type_in(&settled, op->args[0]);
    out[1] = func_type_in(&settled, op->args[1]);
}

enum status func_check_types(const struct func *f, const struct func_types *t, struct err *err)
{
    for (int i = 0; i < f->n_args; i++) {
        if (is_element(func_arg_type(f, (size_t)i)) && t->element == TYPE_UNKNOWN)
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "could not determine polymorphic type because input has type unknown");
    }
    if (f->result == FUNC_ARRAY && type_is_array(t->element))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "could not find array type for data type %s", type_called(t->element).s);
    return ST_OK;
}
