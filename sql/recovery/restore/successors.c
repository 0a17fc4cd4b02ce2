#include "sql/recovery/restore/successors.h"

#include <stdlib.h>

#include "base/text.h"
#include "sql/catalog/roles.h"

uint32_t restore_origin(const struct catalog *c, uint32_t table)
{
    const struct object *o = catalog_object(c, table, ORIGIN_OBJECT);

    return o == NULL ? table : (uint32_t)strtoul(o->comment, NULL, 10);
}

/* A table that another role had beside `was` has not taken its place. */
static bool was_separate(const struct catalog *then, const struct object *was, uint32_t table)
{
    const struct object *o = catalog_object_by_id(then, table);

    return o != NULL && o->owner != was->owner;
}

const struct object *restore_next_successor(const struct catalog *then, const struct object *was,
                                            const struct catalog *now, size_t *io_at)
{
    uint32_t origin = restore_origin(then, was->id);

    if (was->table == NULL || catalog_object_by_id(now, was->id) != NULL)
        return NULL;
    while (*io_at < now->n_tables) {
        const struct table *t = now->tables[(*io_at)++];

        if ((strcmp(t->name, was->name) == 0 &&
             strcmp(t->schema_name, was->table->schema_name) == 0) ||
            (restore_origin(now, t->id) == origin && !was_separate(then, was, t->id)))
            return catalog_object_by_id(now, t->id);
    }
    return NULL;
}

bool restore_has_same_owner(const struct catalog *then, const struct object *was,
                            const struct catalog *now, const struct object *is, bool same_cluster)
{
    return same_cluster
               ? is->owner == was->owner
               : same_text(roles_name(then, NULL, was->owner), roles_name(now, NULL, is->owner));
}
