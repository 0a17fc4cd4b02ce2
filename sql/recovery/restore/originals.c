/*
 * What gets its former name is no copy, even if the original was only renamed. So it brings back
 * the access that has been taken from the original since. The original is the object
 * itself, or what has taken its place: an earlier restore of it, or a newer object of its name.
 */
#include <stdlib.h>

#include "base/array.h"
#include "sql/catalog/database_ancestry.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/recovery/restore/successors.h"

struct pair {
    const struct object *was, *is;
};

/* These are ids, because the schema public may have no row. */
struct schema_pair {
    uint32_t was, is;
};

/* The originals in one database of today. An object may have several. */
struct originals {
    const struct restore_check *c;
    const struct catalog *then, *now;
    struct {
        ARRAY_OF(struct pair)
    } objects;
    struct {
        ARRAY_OF(struct schema_pair)
    } schemas;
};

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

/* Stored texts name objects by their ids, which a restore changes. */
static bool is_same_condition(const struct originals *o, const struct view_def *was,
                              const struct view_def *is)
{
    const char *a = was != NULL ? was->sql : "", *b = is != NULL ? is->sql : "";

    while (*a != '\0' && *b != '\0') {
        size_t len_a = strspn(a, "0123456789"), len_b = strspn(b, "0123456789");

        if (len_a == 0 || len_b == 0) {
            if (*a++ != *b++)
                return false;
            continue;
        }
        if (len_a != len_b || strncmp(a, b, len_a) != 0) {
            const struct object *x = catalog_object_by_id(o->then, (uint32_t)strtoul(a, NULL, 10));
            const struct object *y = catalog_object_by_id(o->now, (uint32_t)strtoul(b, NULL, 10));

            if (x == NULL || y == NULL ||
                (strcmp(x->name, y->name) != 0 &&
                 restore_origin(o->then, x->id) != restore_origin(o->now, y->id)))
                return false;
        }
        a += len_a;
        b += len_b;
    }
    return *a == *b;
}

static bool is_same_policy(const struct originals *o, const struct row_policy *was,
                           const struct row_policy *is)
{
    return was->command == is->command && was->restrictive == is->restrictive &&
           was->n_roles == is->n_roles &&
           memcmp(was->roles, is->roles, was->n_roles * sizeof *was->roles) == 0 &&
           is_same_condition(o, was->using, is->using) &&
           is_same_condition(o, was->check, is->check);
}

/* Any change of a policy counts, whether it admits more rows or fewer. */
static bool hides_more_rows(const struct originals *o, const struct object *was,
                            const struct object *is)
{
    const struct row_policies a = row_policies_of(o->then, was->id),
                              b = row_policies_of(o->now, is->id);
    bool differs = !was->table->row_security || a.n != b.n ||
                   was->table->force_row_security != is->table->force_row_security;

    for (size_t i = 0; !differs && i < a.n; i++)
        differs = !is_same_policy(o, a.items[i]->policy, b.items[i]->policy);
    return is->table->row_security && differs;
}

/* Returns the privileges that `is` has on the same column, or else on the one of its name. */
static const struct object *column_today(const struct originals *o, struct pair p,
                                         const struct column *was)
{
    uint32_t id = p.was->id == p.is->id ? was->id
                                        : pedigree_find(pedigree_of(o->then, p.was->id), was->id,
                                                        pedigree_of(o->now, p.is->id));
    size_t n;
    const struct column *all = object_columns(p.is, &n);

    for (size_t i = 0; id == 0 && i < n; i++)
        id = strcmp(all[i].name, was->name) == 0 ? all[i].id : 0;
    return id != 0 ? rights_column(o->now, p.is, id) : NULL;
}

static bool allows_less(const struct originals *o, struct pair p)
{
    const struct object *was = p.was, *is = p.is;
    size_t n;
    const struct column *columns = object_columns(was, &n);

    for (size_t i = 0; i < n; i++) {
        if (grants_less(rights_column(o->then, was, columns[i].id),
                        column_today(o, p, &columns[i])))
            return true;
    }
    return was->owner != is->owner || grants_less(was, is) ||
           (was->table != NULL && hides_more_rows(o, was, is)) ||
           (was->view != NULL && is->view->invoker && !was->view->invoker) ||
           (was->function != NULL && was->function->options.definer == 't' &&
            is->function->options.definer != 't');
}

/* The schemas are 0 for the default privileges of the whole database. */
static bool has_lost_defaults(const struct originals *o, uint32_t was_in, uint32_t is_in)
{
    const struct catalog *then = o->then, *now = o->now;

    for (const struct object *was = then->objects; was < then->objects + then->n_objects; was++) {
        const struct object *found = NULL;

        if (was->kind != OBJECT_DEFAULTS || catalog_defaults_schema(then, was) != was_in)
            continue;
        for (const struct object *is = now->objects; is < now->objects + now->n_objects; is++) {
            if (is->kind == OBJECT_DEFAULTS && is->owner == was->owner &&
                catalog_defaults_schema(now, is) == is_in &&
                rights_kind_of_defaults(is) == rights_kind_of_defaults(was))
                found = is;
        }
        if (grants_less(was, found))
            return true;
    }
    return false;
}

static bool schema_allows_less(const struct originals *o, struct schema_pair p)
{
    const struct object was = rights_schema(o->then, p.was), is = rights_schema(o->now, p.is);

    return allows_less(o, (struct pair){&was, &is}) || has_lost_defaults(o, p.was, p.is);
}

static bool has_schemas(const struct originals *o, uint32_t was, uint32_t is)
{
    for (size_t i = 0; i < o->schemas.n; i++) {
        if (o->schemas.items[i].was == was && o->schemas.items[i].is == is)
            return true;
    }
    return false;
}

static bool has_any_right(const struct originals *o, uint32_t role, const struct object *was)
{
    size_t n;
    const struct column *columns = object_columns(was, &n);
    unsigned rights = rights_held(o->now, role, was, false);

    for (size_t i = 0; rights == 0 && i < n; i++) {
        const struct object *column = rights_column(o->then, was, columns[i].id);

        rights = column != NULL ? rights_held(o->now, role, column, false) : 0;
    }
    return rights != 0;
}

/* Could some role use the restored object, but not the schema that the original is in? */
static bool is_out_of_reach(const struct originals *o, struct pair p)
{
    const struct restore_spec *r = o->c->request;
    const bool is_restored = r->kind == RESTORE_DATABASE || restore_has_schema(r, p.was->schema);
    const struct catalog *home = is_restored ? o->then : o->c->now;
    const struct object place =
        rights_schema(home, catalog_schema(home, catalog_schema_name(o->then, p.was->schema)));
    const struct object present = rights_schema(o->now, p.is->schema), *role;

    if (is_restored && has_schemas(o, p.was->schema, p.is->schema))
        return false; /* the schema has a warning of its own */
    for (size_t at = 0; (role = roles_next(o->now, &at)) != NULL;) {
        if ((rights_held(o->now, role->id, &place, false) &
             ~rights_held(o->now, role->id, &present, false) & RIGHT_USAGE) != 0 &&
            has_any_right(o, role->id, p.was))
            return true;
    }
    return false;
}

/* Finding the originals */

static bool is_new(const struct originals *o, uint32_t id)
{
    return id != CATALOG_PUBLIC && catalog_object_by_id(o->then, id) == NULL;
}

static void add_schemas(struct originals *o, uint32_t was, uint32_t is)
{
    if (was != 0 && is != 0 && !has_schemas(o, was, is))
        *ARRAY_PUSH(&o->schemas) = (struct schema_pair){was, is};
}

static void add_object(struct originals *o, const struct object *was, const struct object *is)
{
    if (was != NULL && was->kind == is->kind && was->kind != OBJECT_SCHEMA &&
        was->extension == NULL && dump_is_content(o->then, was) &&
        restore_creates(o->c->request, o->then, was))
        *ARRAY_PUSH(&o->objects) = (struct pair){was, is};
}

/* A restored schema records no origin, so it is recognized by the tables and sequences in it. */
static void add_successors(struct originals *o)
{
    const struct catalog *then = o->then, *now = o->now;
    uint32_t *origins = arena_alloc(o->c->then->mem, (then->n_objects + 1) * sizeof *origins);

    for (size_t i = 0; i < then->n_objects; i++)
        origins[i] = restore_origin(then, then->objects[i].id);
    for (const struct object *is = now->objects; is < now->objects + now->n_objects; is++) {
        uint32_t origin =
            is->table != NULL || is->sequence != NULL ? restore_origin(now, is->id) : is->id;

        for (size_t i = 0; origin != is->id && i < then->n_objects; i++) {
            const struct object *was = &then->objects[i];

            if (origins[i] != origin ||
                (!is_new(o, is->id) && catalog_object_by_id(now, was->id) != NULL))
                continue;
            add_object(o, was, is);
            if (is_new(o, is->schema) && is->schema < is->id) /* not one that it has moved to */
                add_schemas(o, was->schema, is->schema);
        }
    }
}

/* Users' types may have been created anew too, so only the built-in ones are compared. */
static bool has_similar_inputs(const struct function_def *was, const struct function_def *is)
{
    for (size_t i = 0;; i++) {
        const struct function_arg *a = function_input(was, i), *b = function_input(is, i);

        if (a == NULL || b == NULL)
            return a == b;
        if (a->type.type != b->type.type &&
            (type_user_id(a->type.type) == 0 || type_user_id(b->type.type) == 0))
            return false;
    }
}

static void add_namesakes(struct originals *o, uint32_t schema, const struct object *is)
{
    size_t n;
    const struct object *const *overloads = catalog_functions(o->then, schema, is->name, &n);

    if (is->function == NULL)
        add_object(o, catalog_object(o->then, schema, is->name), is);
    for (size_t i = 0; is->function != NULL && i < n; i++) {
        if (catalog_object_by_id(o->now, overloads[i]->id) == NULL &&
            has_similar_inputs(overloads[i]->function, is->function))
            add_object(o, overloads[i], is);
    }
}

static void find_originals(struct originals *o)
{
    const struct catalog *then = o->then, *now = o->now;

    add_schemas(o, catalog_schema(then, CATALOG_SCHEMA), catalog_schema(now, CATALOG_SCHEMA));
    for (const struct object *is = now->objects; is < now->objects + now->n_objects; is++) {
        if (is->kind != OBJECT_SCHEMA)
            add_object(o, catalog_object_by_id(then, is->id), is);
        else if (is->name[0] != '\0') /* a row without a name marks public as dropped */
            add_schemas(o, is_new(o, is->id) ? catalog_schema(then, is->name) : is->id, is->id);
    }
    add_successors(o);
    for (const struct object *is = now->objects; is < now->objects + now->n_objects; is++) {
        for (size_t i = 0; is_new(o, is->id) && i < o->schemas.n; i++) {
            if (o->schemas.items[i].is == is->schema)
                add_namesakes(o, o->schemas.items[i].was, is);
        }
    }
}

/* Warning */

static void warn(const struct restore_check *c, const char *noun, const char *was, const char *is,
                 const char *where)
{
    c->warn(c->arg, arena_printf(c->then->mem,
                                 "%s %s still exists as %s, which may allow less%s; the restored "
                                 "one has the owner, privileges and policies of the restored time",
                                 noun, was, is, where));
}

static void warn_of_database(const struct originals *o)
{
    const struct restore_check *c = o->c;
    const struct object was = rights_database(o->then), is = rights_database(o->now);
    const char *where =
        allows_less(o, (struct pair){&was, &is}) || has_lost_defaults(o, 0, 0) ? "" : NULL;

    for (size_t i = 0; where == NULL && i < o->schemas.n; i++) {
        if (schema_allows_less(o, o->schemas.items[i]))
            where = arena_printf(c->then->mem, ", as on schema %s",
                                 catalog_schema_name(o->then, o->schemas.items[i].was));
    }
    for (size_t i = 0; where == NULL && i < o->objects.n; i++) {
        const struct pair p = o->objects.items[i];

        if (allows_less(o, p) || is_out_of_reach(o, p))
            where = arena_printf(c->then->mem, ", as on %s %s", object_noun(p.was),
                                 check_shown(c, p.was));
    }
    if (where != NULL && strcmp(was.name, c->request->new_name) == 0)
        warn(c, "database", was.name, is.name, where);
}

static void warn_of_objects(const struct originals *o, const char *where)
{
    const struct restore_check *c = o->c;
    bool *is_named = arena_zalloc(c->then->mem, o->then->n_objects + 1);

    for (size_t i = 0; i < o->schemas.n; i++) {
        const struct schema_pair p = o->schemas.items[i];

        if (restore_has_schema(c->request, p.was) && schema_allows_less(o, p))
            warn(c, "schema", catalog_schema_name(o->then, p.was),
                 catalog_schema_name(o->now, p.is), where);
    }
    for (size_t i = 0; i < o->objects.n; i++) {
        const struct pair p = o->objects.items[i];

        if (is_named[p.was - o->then->objects] || !(allows_less(o, p) || is_out_of_reach(o, p)))
            continue;
        is_named[p.was - o->then->objects] = true;
        warn(c, object_noun(p.was), check_shown(c, p.was),
             names_show_full(o->now, p.is, c->then->mem), where);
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

static void compare_with(const struct restore_check *c, struct catalog *all, uint32_t database)
{
    struct catalog *now = catalog_of_database(all, database);
    struct originals o = {.c = c, .then = c->then->catalog, .now = now};

    find_originals(&o);
    if (c->request->kind == RESTORE_DATABASE)
        warn_of_database(&o);
    else
        warn_of_objects(&o, database == c->request->database ? "" : " in the original database");
    ARRAY_FINI(&o.objects);
    ARRAY_FINI(&o.schemas);
    catalog_unref(now);
}

void restore_warn_of_originals(const struct restore_check *c, struct catalog *now)
{
    const struct restore_spec *r = c->request;
    struct catalog *all;

    if (!r->same_cluster || r->inert || r->trial ||
        (r->kind != RESTORE_DATABASE && (r->kind != RESTORE_TABLES || !gets_former_names(c))))
        return;
    all = catalog_of_database(now, 0);
    /* A limited role must learn nothing about another database. */
    if ((r->source_database == CATALOG_THE_DATABASE ||
         catalog_object_by_id(all, r->source_database) != NULL) &&
        (r->role == 0 || r->database == r->source_database))
        compare_with(c, all, r->source_database);
    if (r->kind == RESTORE_TABLES && r->database != r->source_database)
        compare_with(c, all, r->database);
    for (const struct object *d = all->objects;
         r->kind == RESTORE_DATABASE && d < all->objects + all->n_objects; d++) {
        if (d->kind == OBJECT_DATABASE && d->id != r->source_database &&
            database_ancestry_root(all, d->id) ==
                database_ancestry_root(c->source->all, r->source_database))
            compare_with(c, all, d->id);
    }
    catalog_unref(all);
}
