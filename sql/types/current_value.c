#include "sql/types/current_value.h"

#include "sql/types/array.h"
#include "sql/types/composite.h"
#include "sql/types/type_enum.h"

static bool is_current(const struct datum *v, const struct func_env *env, struct arena *mem);

static bool has_current_fields(const struct datum *v, const struct func_env *env, struct arena *mem)
{
    struct record_field *declared, field;
    struct record_iter it;
    size_t n;

    record_open(v, &it);
    if (composite_fields(v->type, env, mem, &declared, &n, NULL) != ST_OK || it.n != n)
        return false;
    for (size_t i = 0; record_next(&it, mem, &field); i++) {
        if (!bytes_eq(field.name, declared[i].name) || field.value.type != declared[i].value.type ||
            !is_current(&field.value, env, mem))
            return false;
    }
    return true;
}

static bool is_current(const struct datum *v, const struct func_env *env, struct arena *mem)
{
    struct array_iter it;
    struct datum item;

    if (v->null || type_user_id(v->type) == 0)
        return true;
    if (type_is_composite(v->type))
        return has_current_fields(v, env, mem);
    if (!type_is_array(v->type))
        return enum_label_of(enum_find(enum_defs_of(env), v->type), v->i) != NULL;
    for (array_open(v, &it); array_next(&it, mem, &item);) {
        if (!is_current(&item, env, mem))
            return false;
    }
    return true;
}

enum status value_check_current(const struct datum *v, const char *column,
                                const struct func_env *env, struct arena *mem, struct err *err)
{
    if (enum_defs_of(env) == NULL || is_current(v, env, mem))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "the type of column \"%s\" has changed since its new value was made", column);
    return err_hint(err, "Compute the value again after the schema change.");
}

bool value_has_lost_label(const struct datum *v, const struct func_env *env, struct arena *mem)
{
    const struct enum_def *e = enum_find(enum_defs_of(env), v->type);
    struct record_field field;
    struct record_iter fields;
    struct array_iter items;
    bool found = false;

    if (v->null || (e == NULL && !type_is_record(v->type)))
        return false;
    if (type_is_array(v->type)) {
        for (array_open(v, &items); !found && array_next(&items, mem, &field.value);)
            found = value_has_lost_label(&field.value, env, mem);
    } else if (e == NULL) {
        for (record_open(v, &fields); !found && record_next(&fields, mem, &field);)
            found = value_has_lost_label(&field.value, env, mem);
    } else {
        found = enum_label_of(e, v->i) == NULL;
    }
    return found;
}
