#include "sql/recovery/dump/dump_own_rows.h"

#include "sql/catalog/function.h"

/* A bare ROW(...) takes the type that the function asks for. */
static bool names_own_type(const struct catalog *c, const struct object *table, const struct ref *r)
{
    const struct refs some = refs_of_part(refs_of(c, table), r->part, r->at);

    for (size_t i = 0; i < some.n; i++) {
        if (some.items[i].id == table->id &&
            (some.items[i].form == REF_CAST || some.items[i].form == REF_TYPE))
            return true;
    }
    return false;
}

const struct object *dump_taker_of_own_rows(const struct catalog *c, const struct object *table,
                                            const struct ref *r)
{
    const struct object *o =
        r->form == REF_CALL || r->form == REF_CAST ? ref_target(c, table, r) : NULL;
    const struct function_arg *a;

    if (o == NULL)
        return NULL;
    if (o->domain != NULL)
        return type_user_id(o->domain->base) == table->id ? o : NULL;
    for (size_t i = 0; o->function != NULL && (a = function_input(o->function, i)) != NULL; i++) {
        if (a->type.rows_of == table->id || type_user_id(a->type.type) == table->id)
            return names_own_type(c, table, r) ? o : NULL;
    }
    return NULL;
}
