/*
 * What gets its former name is no copy, even if the original was only renamed. So it brings back
 * the access that has been taken from the original since.
 */
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/recovery/restore/check_int.h"

static bool is_covered(const struct acl_item *item, struct acl list)
{
    unsigned rights = 0, options = 0;

    for (size_t i = 0; i < list.n; i++) {
        if (list.items[i].grantee == item->grantee) {
            rights |= list.items[i].rights;
            options |= list.items[i].options;
        }
    }
    return (item->rights & ~rights) == 0 && (item->options & ~options) == 0;
}

/* Either may be NULL, and then grants nothing. */
static bool grants_less(const struct object *was, const struct object *is)
{
    struct acl_item room_then[RIGHTS_DEFAULT_MAX], room_now[RIGHTS_DEFAULT_MAX];
    struct acl then, now;

    if (was == NULL || (was->acl == NULL && (is == NULL || is->acl == NULL)))
        return false;
    then = rights_list(was, room_then);
    now = is != NULL ? rights_list(is, room_now) : (struct acl){0};
    for (size_t i = 0; i < then.n; i++) {
        if (!is_covered(&then.items[i], now))
            return true;
    }
    return false;
}

/* Conditions are not compared, so any change of a policy counts. */
static bool hides_more_rows(const struct catalog *then, const struct object *was,
                            const struct catalog *now, const struct object *is)
{
    const struct row_policies a = row_policies_of(then, was->id), b = row_policies_of(now, is->id);
    bool differs = !was->table->row_security || a.n != b.n ||
                   was->table->force_row_security != is->table->force_row_security;

    for (size_t i = 0; !differs && i < a.n; i++)
        differs = a.items[i]->id != b.items[i]->id || a.items[i]->version != b.items[i]->version;
    return is->table->row_security && differs;
}

static bool allows_less(const struct catalog *then, const struct object *was,
                        const struct catalog *now, const struct object *is)
{
    size_t n;
    const struct column *columns = object_columns(was, &n);

    for (size_t i = 0; i < n; i++) {
        if (grants_less(rights_column(then, was, columns[i].id),
                        rights_column(now, is, columns[i].id)))
            return true;
    }
    return was->owner != is->owner || grants_less(was, is) ||
           (was->table != NULL && hides_more_rows(then, was, now, is)) ||
           (was->view != NULL && is->view->invoker && !was->view->invoker);
}

/* `scope` is a schema, or 0 for all default privileges. */
static bool has_lost_defaults(const struct catalog *then, const struct catalog *now, uint32_t scope)
{
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->kind == OBJECT_DEFAULTS && (scope == 0 || catalog_defaults_scope(o) == scope) &&
            grants_less(o, catalog_object_by_id(now, o->id)))
            return true;
    }
    return false;
}

/* The schema public may have no row, or one without a name that marks it as dropped. */
static bool schema_allows_less(const struct catalog *then, const struct catalog *now, uint32_t id)
{
    const struct object *row = catalog_object_by_id(now, id);
    struct object was, is;

    if (row == NULL || row->name[0] == '\0')
        return false;
    was = rights_schema(then, id);
    is = rights_schema(now, id);
    return allows_less(then, &was, now, &is) || has_lost_defaults(then, now, id);
}

static bool object_allows_less(const struct restore_check *c, const struct catalog *now,
                               const struct object *was)
{
    const struct catalog *then = c->then->catalog;
    const struct object *is = catalog_object_by_id(now, was->id);

    if (is == NULL || was->extension != NULL || !dump_is_content(then, was) ||
        !restore_creates(c->request, then, was))
        return false;
    return was->kind == OBJECT_SCHEMA ? schema_allows_less(then, now, was->id)
                                      : allows_less(then, was, now, is);
}

static void warn(const struct restore_check *c, const char *noun, const char *was, const char *is,
                 const char *where)
{
    c->warn(c->arg, arena_printf(c->then->mem,
                                 "%s %s still exists as %s, which may allow less%s; the restored "
                                 "one has the owner, privileges and policies of the restored time",
                                 noun, was, is, where));
}

static void warn_of_database(const struct restore_check *c, const struct catalog *now)
{
    const struct catalog *then = c->then->catalog;
    const struct object was = rights_database(then), is = rights_database(now);
    const char *where =
        allows_less(then, &was, now, &is) || has_lost_defaults(then, now, 0) ? "" : NULL;

    for (const struct object *o = then->objects;
         where == NULL && o < then->objects + then->n_objects; o++) {
        if (object_allows_less(c, now, o))
            where = arena_printf(c->then->mem, ", as on %s %s", object_noun(o),
                                 o->kind == OBJECT_SCHEMA ? o->name : check_shown(c, o));
    }
    if (where != NULL && strcmp(was.name, c->request->new_name) == 0)
        warn(c, "database", was.name, is.name, where);
}

static void warn_of_objects(const struct restore_check *c, const struct catalog *now)
{
    const struct restore_spec *r = c->request;
    const struct catalog *then = c->then->catalog;
    const char *where = r->database == r->source_database ? "" : " in the original database";

    for (size_t i = 0; i < r->n_schemas; i++) {
        if (schema_allows_less(then, now, r->schemas[i]))
            warn(c, "schema", catalog_schema_name(then, r->schemas[i]),
                 catalog_schema_name(now, r->schemas[i]), where);
    }
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (object_allows_less(c, now, o))
            warn(c, object_noun(o), check_shown(c, o),
                 names_show_full(now, catalog_object_by_id(now, o->id), c->then->mem), where);
    }
}

/* Under another name, WITH (live) has asked for the access of that time. */
static bool gets_former_names(const struct restore_check *c)
{
    const struct restore_spec *r = c->request;
    const struct table *t;
    struct qual_name name;

    if (r->n_schemas > 0)
        return r->new_schema[0] == '\0';
    t = catalog_table_by_id(c->then->catalog, r->tables[0].source); /* AS takes a single table */
    name = restore_new_name(r, t);
    return strcmp(name.name, t->name) == 0 && strcmp(name.schema, t->schema_name) == 0;
}

void restore_warn_of_originals(const struct restore_check *c, struct catalog *now)
{
    const struct restore_spec *r = c->request;
    struct catalog *all, *original;

    if (!r->same_cluster || r->inert || r->trial)
        return;
    all = catalog_of_database(now, 0);
    if (r->source_database == CATALOG_THE_DATABASE ||
        catalog_object_by_id(all, r->source_database) != NULL) {
        original = catalog_of_database(all, r->source_database);
        if (r->kind == RESTORE_DATABASE)
            warn_of_database(c, original);
        /* A limited role must learn nothing about another database. */
        else if (r->kind == RESTORE_TABLES && gets_former_names(c) &&
                 (r->role == 0 || r->database == r->source_database))
            warn_of_objects(c, original);
        catalog_unref(original);
    }
    catalog_unref(all);
}
