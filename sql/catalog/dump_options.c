#include "sql/catalog/dump_options.h"

#include <stdlib.h>

#include "sql/catalog/extension.h"
#include "sql/catalog/rights.h"
#include "sql/types/env.h"

size_t table_awaited_references(const struct catalog *c, const struct table *t)
{
    const struct object *o = catalog_object(c, t->id, AWAITED_REFERENCES_OBJECT);

    return o == NULL ? 0 : strtoul(o->comment, NULL, 10);
}

size_t table_expected_references(const struct catalog *c, const struct table *t)
{
    size_t awaited = table_awaited_references(c, t);

    return awaited > t->n_references ? awaited : t->n_references;
}

const struct constraint *table_interleaving(const struct table *t)
{
    for (size_t i = 0; t->n_levels > 0 && i < t->n_constraints; i++) {
        if (t->constraints[i].foreign != NULL && t->constraints[i].foreign->interleaved)
            return &t->constraints[i];
    }
    return NULL;
}

size_t table_awaited_children(const struct catalog *c, const struct table *t)
{
    size_t n = 0;

    for (size_t i = 0; t->has_inner && i < t->n_references; i++) {
        const struct table *child = catalog_table_by_id(c, t->references[i].child);

        n += is_awaited_interleaving(table_constraint_by_id(child, t->references[i].constraint));
    }
    return n;
}

bool schema_is_staged(const struct catalog *c, uint32_t schema)
{
    return is_staging_name(catalog_schema_name(c, schema)) ||
           is_staging_name(rights_database(c).name);
}

bool extension_is_staged(const struct catalog *c, const struct object *installed)
{
    return is_staging_name(extension_schema_name(c, installed));
}

bool dump_is_reading(const struct func_env *env)
{
    const char *path = env->catalog == NULL || env->catalog->setting == NULL
                           ? NULL
                           : env->catalog->setting(env->catalog->arg, "search_path");

    return path != NULL && (path[0] == '\0' || strcmp(path, "\"\"") == 0);
}

bool dump_includes_placement(const struct func_env *env)
{
    const char *value =
        env->catalog == NULL ? NULL : env->catalog->setting(env->catalog->arg, "include_placement");

    return value == NULL || strcmp(value, "on") == 0;
}
