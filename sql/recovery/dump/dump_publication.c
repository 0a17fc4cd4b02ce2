/* Prints publications. */
#include "sql/catalog/publication.h"
#include "sql/recovery/dump/dump_int.h"

static const char *action_list(const struct dumper *d, unsigned actions)
{
    const char *list = "";

    for (unsigned i = 0; publish_action_name(i) != NULL; i++)
        if ((actions & 1U << i) != 0)
            list = arena_printf(d->mem, "%s%s%s", list, *list != '\0' ? ", " : "",
                                publish_action_name(i));
    return list;
}

/* A schema can be added only if the partitions of its tables are published too. So the schemas come
 * last, and together. */
static void put_members(const struct dumper *d, const char *name, const struct publication *p)
{
    struct buf schemas = {0};

    for (const uint32_t *id = p->members; id < p->members + p->n_members; id++) {
        if (publication_member_is(d->catalog, *id, OBJECT_TABLE) && dump_is_printed(d, *id))
            dump_emit(d, DUMP_DATABASE, "ALTER PUBLICATION %s ADD TABLE %s", name,
                      dump_name(d, catalog_object_by_id(d->catalog, *id)));
        else if (publication_member_is(d->catalog, *id, OBJECT_SCHEMA))
            buf_printf(&schemas, "%s%s", schemas.len > 0 ? ", " : "",
                       dump_ident(catalog_schema_name(d->catalog, *id), d->mem));
    }
    if (schemas.len > 0)
        dump_emit(d, DUMP_DATABASE, "ALTER PUBLICATION %s ADD TABLES IN SCHEMA %.*s", name,
                  (int)schemas.len, (const char *)schemas.ptr);
    buf_fini(&schemas);
}

void dump_publications(const struct dumper *d)
{
    size_t n;
    const struct object *const *all = catalog_publications(d->catalog, &n);

    for (size_t i = 0; i < n; i++) {
        const struct publication *p = all[i]->publication;
        const char *name = dump_ident(all[i]->name, d->mem);

        dump_emit(d, DUMP_DATABASE, "CREATE PUBLICATION %s%s WITH (publish = '%s'%s)", name,
                  p->all_tables ? " FOR ALL TABLES" : "", action_list(d, p->actions),
                  p->via_root ? ", publish_via_partition_root" : "");
        put_members(d, name, p);
        dump_emit(d, DUMP_DATABASE, "ALTER PUBLICATION %s OWNER TO %s", name,
                  dump_role(d, all[i]->owner));
    }
}
