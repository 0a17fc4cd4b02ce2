#include "sql/bind/staged_overloads.h"

#include "sql/catalog/dump_options.h"

static bool is_staged(const struct catalog *c, const struct object *o)
{
    return o != NULL && is_staging_name(catalog_schema_name(c, o->schema));
}

static bool is_copy_of_type(const struct catalog *c, enum sql_type copy, enum sql_type original)
{
    const struct object *a, *b;

    if (type_user_id(copy) == 0 || type_user_id(original) == 0 ||
        type_kind(copy) != type_kind(original))
        return false;
    a = catalog_object_by_id(c, type_user_id(copy));
    b = catalog_object_by_id(c, type_user_id(original));
    return is_staged(c, a) && b != NULL && strcmp(a->name, b->name) == 0;
}

bool staged_copy_hides(const struct catalog *c, const struct func *copy,
                       const struct func *original, const enum sql_type *given)
{
    bool differs = false;

    for (int i = 0; i < copy->n_args; i++) {
        enum sql_type type = original->user_args[i];

        if (copy->user_args[i] == type)
            continue;
        if (given[i] == type || !is_copy_of_type(c, copy->user_args[i], type))
            return false;
        differs = true;
    }
    return differs && is_staged(c, catalog_object_by_id(c, copy->id)) &&
           !is_staged(c, catalog_object_by_id(c, original->id));
}
