/* Polymorphic functions: what their types stand for. The rules of PostgreSQL's manual, 38.2.5. */
#include "sql/func/func_poly.h"

#include <string.h>

#include "base/check.h"
#include "sql/func/func.h"
#include "sql/types/cast.h"
#include "sql/types/multirange.h"
#include "sql/types/type_ops.h"

static const struct func_declared polymorphic[] = {
    {FUNC_ANY, 2276, "\"any\""},
    {FUNC_NONARRAY, 2776, "anynonarray"},
    {FUNC_ARRAY, 2277, "anyarray"},
    {FUNC_ELEMENT, 2283, "anyelement"},
    {FUNC_COMPATIBLE_ARRAY, 5078, "anycompatiblearray"},
    {FUNC_COMPATIBLE, 5077, "anycompatible"},
    {FUNC_RANGE, 3831, "anyrange"},
    {FUNC_MULTIRANGE, 4537, "anymultirange"},
    {FUNC_COMPATIBLE_RANGE, 5080, "anycompatiblerange"},
    {FUNC_COMPATIBLE_MULTIRANGE, 4538, "anycompatiblemultirange"},
    {FUNC_COMPATIBLE_NONARRAY, 5079, "anycompatiblenonarray"}};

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

uint32_t func_polymorphic_oid_at(size_t i)
{
    size_t n = sizeof polymorphic / sizeof polymorphic[0];

    return i < n ? polymorphic[i].oid : i == n ? type_info(TYPE_ENUM)->oid : 0;
}

struct func_declared func_declared(enum sql_type t)
{
    for (size_t i = 0; i < sizeof polymorphic / sizeof polymorphic[0]; i++) {
        if (polymorphic[i].type == t)
            return polymorphic[i];
    }
    return (struct func_declared){t, type_oid(t), type_info(t)->name};
}

bool func_type_is_compatible(enum sql_type t)
{
    return t == FUNC_COMPATIBLE || t == FUNC_COMPATIBLE_ARRAY ||
           (t >= FUNC_COMPATIBLE_RANGE && t <= FUNC_COMPATIBLE_NONARRAY);
}

/* One of the types that are all the same in a call, or arrays or ranges of it. An enum is that, too, where any will do. */
static bool is_element(const struct func *f, enum sql_type declared)
{
    return declared == FUNC_ARRAY || declared == FUNC_ELEMENT || declared == TYPE_ENUM ||
           declared == TYPE_ARRAY_OF(ENUM) || declared == FUNC_RANGE ||
           declared == FUNC_MULTIRANGE || (declared == FUNC_NONARRAY && f->user_args != NULL);
}

/* Returns the type of the items or bounds, if that is what the declared type fixes. Returns UNKNOWN
 * if `t`, which is known, does not fit. */
static enum sql_type element_in(enum sql_type declared, enum sql_type t)
{
    if (declared == FUNC_ARRAY || declared == TYPE_ARRAY_OF(ENUM) ||
        declared == FUNC_COMPATIBLE_ARRAY)
        return type_is_array(type_array_behind(t)) ? type_item_of(type_array_behind(t))
                                                   : TYPE_UNKNOWN;
    if (declared == FUNC_RANGE || declared == FUNC_COMPATIBLE_RANGE)
        return type_is_range(t) ? range_subtype(t) : TYPE_UNKNOWN;
    if (declared == FUNC_MULTIRANGE || declared == FUNC_COMPATIBLE_MULTIRANGE)
        return type_is_multirange(t) ? range_subtype(multirange_range_type(t)) : TYPE_UNKNOWN;
    return t;
}

static bool settle_element(const struct func *f, const enum sql_type *args, size_t n,
                           struct func_types *io)
{
    bool any_enum = false, any_nonarray = false;

    for (size_t i = 0; i < n; i++) {
        enum sql_type declared = func_arg_type(f, i), t = args[i];

        any_enum |= declared == TYPE_ENUM;
        any_nonarray |= declared == FUNC_NONARRAY;
        if (!is_element(f, declared) || t == TYPE_UNKNOWN)
            continue;
        t = element_in(declared, t);
        if (t == TYPE_UNKNOWN || (io->element != TYPE_UNKNOWN && io->element != t))
            return false;
        io->element = t;
        io->knows_range |= func_type_is_any_range(declared);
    }
    if (any_nonarray && type_is_array(io->element))
        return false;
    return !any_enum || io->element != TYPE_UNKNOWN; /* an untyped literal is none */
}

/* A range cannot be cast, so its subtype must be the common type. */
static bool settle_compatible(const struct func *f, const enum sql_type *args, size_t n,
                              struct func_types *io)
{
    enum sql_type types[FUNC_USER_ARGS_MAX], subtype = TYPE_UNKNOWN;
    size_t n_types = 0;

    for (size_t i = 0; i < n && i < FUNC_USER_ARGS_MAX; i++) {
        enum sql_type declared = func_arg_type(f, i), t = args[i];

        if (!func_type_is_compatible(declared))
            continue;
        if (t != TYPE_UNKNOWN && (t = element_in(declared, t)) == TYPE_UNKNOWN)
            return false;
        if (t != TYPE_UNKNOWN && func_type_is_any_range(declared)) {
            if (subtype != TYPE_UNKNOWN && subtype != t)
                return false;
            subtype = t;
        }
        types[n_types++] = t;
    }
    io->knows_compatible_range = subtype != TYPE_UNKNOWN;
    return n_types == 0 ||
           (type_common(types, n_types, f->name, 0, &io->compatible, NULL) == ST_OK &&
            !type_is_array(io->compatible) &&
            (subtype == TYPE_UNKNOWN || subtype == io->compatible));
}

bool func_settle(const struct func *f, const enum sql_type *args, size_t n, struct func_types *out)
{
    *out = (struct func_types){.nonarray_is_element = f->user_args != NULL};
    return settle_element(f, args, n, out) && settle_compatible(f, args, n, out);
}

/* Each subtype has at most one range type. Returns UNKNOWN if it has none. */
static enum sql_type range_over(enum sql_type subtype, bool is_multirange)
{
    for (enum sql_type t = TYPE_INT4RANGE; type_is_range(t); t++) {
        if (range_subtype(t) == subtype)
            return is_multirange ? multirange_type_of(t) : t;
    }
    return TYPE_UNKNOWN;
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
    if (func_type_is_any_range(declared))
        return range_over(func_type_is_compatible(declared) ? t->compatible : t->element,
                          declared == FUNC_MULTIRANGE || declared == FUNC_COMPATIBLE_MULTIRANGE);
    if (func_type_is_compatible(declared))
        return t->compatible;
    return t->nonarray_is_element ? t->element : FUNC_ANY;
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
        enum sql_type declared = func_arg_type(f, (size_t)i);

        if (func_type_is_any_range(declared)
                ? !(func_type_is_compatible(declared) ? t->knows_compatible_range : t->knows_range)
                : is_element(f, declared) && t->element == TYPE_UNKNOWN)
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "could not determine polymorphic type because input has type unknown");
    }
    if (f->result == FUNC_ARRAY && type_is_array(t->element))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "could not find array type for data type %s", type_called(t->element).s);
    return ST_OK;
}
