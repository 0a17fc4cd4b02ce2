#include "sql/catalog/temp_guard.h"

#include <string.h>

#include "sql/catalog/oids.h"
#include "sql/catalog/uses.h"

/* A guarded path, or a copy of one, is recognized by this callback. */
static bool is_usable(void *arg, uint32_t schema)
{
    const struct search_path *original = ((const struct temp_guard *)arg)->original;

    return original->usable == NULL || original->usable(original->usable_arg, schema);
}

static struct temp_guard *guard_of(const struct search_path *path)
{
    return path != NULL && path->usable == is_usable ? path->usable_arg : NULL;
}

void temp_guard_init(struct temp_guard *g, const struct search_path *path,
                     const struct catalog *with_temp)
{
    *g = (struct temp_guard){.path = *path, .original = path, .catalog = with_temp};
    g->path.usable = is_usable;
    g->path.usable_arg = g;
}

const struct search_path *temp_guard_lift(const struct search_path *path)
{
    const struct temp_guard *g = guard_of(path);

    return g != NULL ? g->original : path;
}

/* Returns whether the path lists the schema of such a type before pg_temp. */
static bool type_comes_first(const struct temp_guard *g, const struct qual_name *name)
{
    const struct object *type = names_find_type(g->catalog, g->original, name);
    bool has_passed = false;

    for (size_t i = 0; type != NULL && i < g->original->n; i++) {
        uint32_t schema = names_schema(g->catalog, g->original, g->original->schemas[i]);

        if (schema == CATALOG_TEMP)
            return has_passed;
        has_passed |= schema == type->schema;
    }
    return false;
}

/* Returns the name of the temporary relation that is meant, or NULL. The change does not depend on
 * these lookups, so they are not watched. */
static const char *find_temp(const struct temp_guard *g, const struct qual_name *name,
                             enum guarded_lookup lookup)
{
    const struct catalog *c = g->catalog;
    struct uses *watching = c->watch != NULL ? watch_into(c->watch, NULL) : NULL;
    const struct index *ix = NULL;
    const struct object *o = NULL;
    const struct table *t = NULL;

    if (lookup == GUARDED_INDEX)
        t = names_find_index(c, g->original, name, &ix);
    else if (lookup == GUARDED_RELATION || !type_comes_first(g, name))
        o = names_find(c, g->original, name);
    if (c->watch != NULL)
        watch_into(c->watch, watching);
    if (t != NULL)
        return catalog_is_temp(t->id) ? ix->name : NULL;
    if (o == NULL || !catalog_is_temp(o->id) || (lookup == GUARDED_TYPE && o->sequence != NULL))
        return NULL;
    return o->name;
}

bool temp_guard_covers(const struct search_path *path, const struct qual_name *name)
{
    const struct temp_guard *g = guard_of(path);

    return g != NULL && find_temp(g, name, GUARDED_RELATION) != NULL;
}

bool temp_guard_hides(const struct search_path *path, const struct qual_name *name,
                      enum guarded_lookup lookup, bool is_found)
{
    struct temp_guard *g = guard_of(path);
    const char *temp = g != NULL ? find_temp(g, name, lookup) : NULL;

    if (temp == NULL)
        return false;
    if (!g->has_hidden) {
        g->name = temp;
        g->has_hidden = is_found;
    }
    return true;
}

void temp_guard_note_oid(const struct search_path *path, int64_t oid)
{
    struct temp_guard *g = guard_of(path);
    const struct object *o;
    const struct table *t;
    const struct index *ix;

    if (g == NULL)
        return;
    ix = pg_index(g->catalog, oid, &t);
    o = catalog_object_by_id(g->catalog, ix != NULL ? t->id : pg_id(oid));
    if (o == NULL ? pg_id(oid) != CATALOG_TEMP : !catalog_is_temp(o->id))
        return;
    g->name = ix != NULL ? ix->name : o != NULL ? o->name : CATALOG_TEMP_SCHEMA;
    g->has_hidden = true;
}

static bool is_about_missing_name(const struct err *err)
{
    return err != NULL && (strcmp(err->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 ||
                           strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0);
}

enum status temp_guard_check(const struct temp_guard *g, enum status st, struct err *err)
{
    if (g->name == NULL || (st != ST_OK && st != ST_REJECT) ||
        !(g->has_hidden || (st == ST_REJECT && is_about_missing_name(err))))
        return st;
    if (err == NULL)
        return ST_REJECT;
    err_clear(err);
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "a permanent object cannot use temporary relation \"%s\"", g->name);
    return err_hint(err, "Name a permanent object, with its schema.");
}
