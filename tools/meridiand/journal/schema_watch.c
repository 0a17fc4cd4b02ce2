#include "tools/meridiand/journal/schema_watch.h"

#include "base/clock.h"
#include "base/log_fields.h"
#include "sql/catalog/object_kinds.h"
#include "sql/sysviews/virtual_statements.h"

/* These have generated names, and say something about the object in which they stand. */
static bool describes_parent(const struct object *o)
{
    return o->kind == OBJECT_PLACEMENT || o->kind == OBJECT_PLACED_ROWS ||
           o->kind == OBJECT_COLUMN || o->kind == OBJECT_DEFAULTS;
}

static void report(const struct catalog *c, const struct object *o, const char *change, tstamp at,
                   struct timeline *to)
{
    const struct object *named = describes_parent(o) ? catalog_object_by_id(c, o->schema) : o;
    uint32_t home = catalog_home(c, o);
    const char *database = home != 0 ? pg_database_name_of(c, home) : NULL;
    struct buf fields = {0};

    if (o->kind == OBJECT_COMMENT) /* internal notes are stored as comments too */
        return;
    log_add_fields(&fields, "change=%s kind=\"%s\" object=\"%s\"", change,
                   object_kind_name(o->kind), named != NULL ? named->name : "");
    if (database != NULL)
        log_add_fields(&fields, " database=\"%s\"", database);
    timeline_add(to, &(struct timeline_event){
                         LOG_INFO, "schema.changed", buf_bytes(&fields), at / NS_PER_US, {at, at}});
    buf_fini(&fields);
}

void schema_watch_compare(const struct catalog *before, const struct catalog *after,
                          struct timeline *to)
{
    size_t i = 0, k = 0;

    while (i < before->n_objects || k < after->n_objects) {
        const struct object *was = i < before->n_objects ? &before->objects[i] : NULL;
        const struct object *is = k < after->n_objects ? &after->objects[k] : NULL;

        if (is == NULL || (was != NULL && was->id < is->id)) {
            report(before, was, "dropped", after->version, to);
            i++;
        } else if (was == NULL || is->id < was->id) {
            report(after, is, "created", after->version, to);
            k++;
        } else {
            if (was->version != is->version)
                report(after, is, "altered", after->version, to);
            i++;
            k++;
        }
    }
}
