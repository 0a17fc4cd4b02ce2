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

static void put_member(const struct dumper *d, const char *publication, uint32_t id)
{
    const struct object *o = catalog_object_by_id(d->catalog, id);

    if (publication_member_is(d->catalog, id, OBJECT_TABLE) && dump_is_printed(d, id))
        dump_emit(d, DUMP_DATABASE, "ALTER PUBLICATION %s ADD TABLE %s", publication,
                  dump_name(d, o));
    else if (publication_member_is(d->catalog, id, OBJECT_SCHEMA))
        dump_emit(d, DUMP_DATABASE, "ALTER PUBLICATION %s ADD TABLES IN SCHEMA %s", publication,
                  dump_ident(catalog_schema_name(d->catalog, id), d->mem));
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
        for (size_t k = 0; k < p->n_members; k++)
            put_member(d, name, p->members[k]);
        dump_emit(d, DUMP_DATABASE, "ALTER PUBLICATION %s OWNER TO %s", name,
                  dump_role(d, all[i]->owner));
    }
}
