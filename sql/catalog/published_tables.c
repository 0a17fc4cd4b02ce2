#include "sql/catalog/published_tables.h"

#include "sql/catalog/dump_options.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/snapshot.h"

/* Only changes of publications and of staged tables can have missed each other. A restore that has
 * not learned of cluster version 3 takes the lock, but a publication may meet one that has. */
static enum status may_disagree(const struct cluster_version *version, const struct catalog *last,
                                const struct catalog_writes *w, struct arena *mem, bool *out,
                                struct err *err)
{
    bool skips_lock = version_allows(version, FEATURE_DATABASE_LOCKS);
    enum status st = ST_OK;

    *out = false;
    for (size_t i = 0; i < w->n && !*out; i++) {
        const struct object *o = catalog_object_by_id(last, w->items[i].id);
        struct object created;

        if (o == NULL && w->items[i].gone)
            continue;
        if (o == NULL)
            TRY(object_decode(w->items[i].row, mem, &created, err));
        *out =
            (o != NULL ? o : &created)->publication != NULL ||
            (skips_lock && o != NULL && o->table != NULL && is_staging_name(o->table->schema_name));
    }
out:
    return st;
}

static bool agrees(const struct catalog *all, const struct object *o)
{
    const struct table *t = o->table;
    uint32_t database = catalog_home(all, o);
    size_t n;
    const struct object *const *list = catalog_publications(all, &n);
    bool is_published = false;

    if (t->changes != t->changes_implied) /* its owner has turned them on */
        return true;
    for (size_t i = 0; i < n && !is_published; i++)
        is_published = list[i]->publication->database == database &&
                       publication_includes(all, list[i]->publication, t);
    return t->changes == is_published;
}

enum status published_tables_check(const struct cluster_version *version, struct catalog *last,
                                   const struct catalog_writes *w, struct arena *mem,
                                   struct err *err)
{
    struct catalog *next = NULL;
    bool is_due;
    enum status st;

    TRY(may_disagree(version, last, w, mem, &is_due, err));
    if (!is_due)
        goto out;
    TRY(catalog_with_writes(last, w, &next, err));
    for (const struct object *o = next->objects; o < next->objects + next->n_objects; o++) {
        const struct object *was;

        if (o->table == NULL || agrees(next, o))
            continue;
        was = catalog_object_by_id(last, o->id);
        if (was != NULL && agrees(last, was))
            TRY(err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                        "could not serialize access: table \"%s\" was restored while a "
                        "publication of it was being changed",
                        o->name));
    }
out:
    catalog_unref(next);
    return st;
}
