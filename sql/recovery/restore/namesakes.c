/* Finds today's object for one of the source. */
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/pedigree.h"

/* Types are compared by their qualified names, since their ids may have changed. */
const struct object *restore_namesake(const struct catalog *then, const struct object *o,
                                      const struct catalog *now, struct arena *mem)
{
    static const struct search_path none;
    uint32_t schema = catalog_schema(now, catalog_schema_name(then, o->schema));
    const struct object *found, *const *overloads;
    size_t n;

    if (schema == 0)
        return NULL;
    if (o->function == NULL) {
        found = catalog_object(now, schema, o->name);
        return found != NULL && found->kind == o->kind ? found : NULL;
    }
    overloads = catalog_functions(now, schema, o->name, &n);
    for (size_t i = 0; i < n; i++) {
        if (strcmp(function_types_text(now, &none, overloads[i]->function, ",", mem),
                   function_types_text(then, &none, o->function, ",", mem)) == 0)
            return overloads[i];
    }
    return NULL;
}

const struct object *restore_continuation(const struct catalog *then, const struct object *o,
                                          const struct catalog *now, struct arena *mem)
{
    const struct object *is = catalog_object_by_id(now, o->id);

    if (is != NULL || o->table == NULL)
        return is;
    is = restore_namesake(then, o, now, mem);
    return is != NULL && pedigree_meets(pedigree_of(then, o->id), pedigree_of(now, is->id)) ? is
                                                                                            : NULL;
}
