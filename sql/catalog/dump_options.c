#include "sql/catalog/dump_options.h"

#include "sql/catalog/extension.h"
#include "sql/catalog/rights.h"
#include "sql/types/env.h"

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
        const struct constraint *k =
            child != NULL ? table_constraint_by_id(child, t->references[i].constraint) : NULL;

        n += k != NULL && is_awaited_interleaving(k); /* a change may be adding the key to `t` */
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
