#include "sql/recovery/dump/dump_own_rows.h"

#include "sql/catalog/compatible.h"
#include "sql/catalog/function.h"

static bool is_copied(const struct copied_objects *all, uint32_t id)
{
    return id != 0 && all->includes(all->arg, id);
}

static uint32_t id_of_type(const struct function_type *t)
{
    return t->rows_of != 0 ? t->rows_of : type_user_id(t->type);
}

/* Does the reference give the expression a value of the copied type? */
static bool yields_copy(const struct copied_objects *all, const struct object *of,
                        const struct ref *r, uint32_t type)
{
    const struct object *o = ref_target(all->catalog, of, r);
    const struct column *column = of->table != NULL && r->id == of->id && r->form == REF_OBJECT
                                      ? table_find_column(of->table, r->column)
                                      : NULL;

    if (column != NULL)
        return type_user_id(column->type) == type;
    if (o == NULL || !is_copied(all, o->id))
        return false;
    if (o->function != NULL)
        return id_of_type(&o->function->result) == type;
    return (r->form == REF_CAST || r->form == REF_TYPE) &&
           (o->id == type || (o->domain != NULL && type_user_id(o->domain->base) == type));
}

/* A bare ROW(...) takes the type that the function asks for, and one function may pass the original
 * to another. So the type counts only if the part has a value of the copy too. */
static bool is_mixed(const struct copied_objects *all, const struct object *of, const struct ref *r,
                     uint32_t type)
{
    const struct refs some = refs_of_part(refs_of(all->catalog, of), r->part, r->at);

    if (!is_copied(all, type))
        return false;
    for (size_t i = 0; i < some.n; i++) {
        if (yields_copy(all, of, &some.items[i], type))
            return true;
    }
    if (of->domain != NULL)
        return type_user_id(of->domain->base) == type;
    return (r->part == PART_DEFAULT || r->part == PART_GENERATED) &&
           type_user_id(of->table->columns[r->at].type) == type;
}

/* The fields of a row type that is not copied keep the original types. */
static uint32_t mixed_field(const struct copied_objects *all, const struct object *of,
                            const struct ref *r, const struct object *row_type)
{
    size_t n;
    const struct column *fields = object_columns(row_type, &n);

    for (size_t i = 0; i < n; i++) {
        if (is_mixed(all, of, r, type_user_id(fields[i].type)))
            return type_user_id(fields[i].type);
    }
    return 0;
}

uint32_t dump_mixed_type(const struct copied_objects *all, const struct object *of,
                         const struct ref *r)
{
    bool names_type = r->form == REF_CAST || r->form == REF_TYPE;
    const struct object *o =
        r->form == REF_CALL || names_type ? ref_target(all->catalog, of, r) : NULL;
    const struct function_arg *a;

    if (o == NULL || is_copied(all, o->id))
        return 0;
    if (o->domain != NULL && r->form == REF_CAST)
        return is_copied(all, type_user_id(o->domain->base)) ? type_user_id(o->domain->base) : 0;
    if (o->function == NULL)
        return mixed_field(all, of, r, o);
    for (size_t i = 0; (a = function_input(o->function, i)) != NULL; i++) {
        if (is_mixed(all, of, r, id_of_type(&a->type)))
            return id_of_type(&a->type);
    }
    return is_mixed(all, of, r, id_of_type(&o->function->result)) ? id_of_type(&o->function->result)
                                                                  : 0;
}

/* An interleaved table cannot do without its key. */
bool dump_key_mixes_types(const struct copied_objects *all, const struct foreign_key *key)
{
    const struct table *parent = catalog_table_by_id(all->catalog, key->parent);

    for (size_t i = 0; !key->interleaved && !is_copied(all, key->parent) && i < key->n; i++) {
        if (is_copied(all, type_user_id(table_find_column(parent, key->parent_columns[i])->type)))
            return true;
    }
    return false;
}
