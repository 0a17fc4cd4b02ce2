#include "sql/recovery/restore/rights.h"

#include "base/check.h"
#include "recovery/format/stored_file.h"
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/history_search.h"
#include "sql/recovery/restore/last_states.h"
#include "sql/recovery/restore/successors.h"
#include "sql/settings/settings.h"

struct applicant {
    const struct restore_check *c;
    uint32_t role;
    enum status st; /* the first refusal */
    struct err *err;
    uint32_t former_schema; /* the last one that require_former_schema() has checked */
};

enum status restore_require_keys(const struct backup_folder *folder, struct err *err)
{
    for (size_t i = 0; i < destination_n_entries(folder->destination); i++) {
        const struct stored_file f =
            stored_file_of(folder, destination_region(folder->destination, i), BACKUP_DATA, "");
        struct keyring ring;
        enum status st = stored_file_keys(&f, &ring, err);
        bool admits_forgeries;

        if (st != ST_OK)
            return st;
        admits_forgeries = ring.admits_unencrypted;
        keyring_fini(&ring);
        if (!admits_forgeries)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "must be superuser to restore from destination \"%s\"",
                      destination_name(folder->destination));
        return err_detail(err, "It admits unencrypted files, which anybody who can write to it "
                               "could have made.");
    }
    return ST_OK;
}

/* Memberships are today's, also for an object of the source. */
static void require_owner(struct applicant *a, const struct object *o)
{
    if (a->st != ST_OK || o == NULL || rights_owns(a->c->now, a->role, o))
        return;
    a->st = err_set(a->err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                    object_noun(o), o->name);
    (void)err_detail(a->err,
                     "A role that is no superuser restores only what it owned at that time, "
                     "and owns today or owned when it was dropped.");
}

static void require(struct applicant *a, const struct object *o, unsigned rights)
{
    if (a->st == ST_OK && o != NULL)
        a->st = rights_check(a->c->now, a->role, o, rights, a->err);
}

/* A missing schema is reported by restore_check(). */
static void require_on_schema(struct applicant *a, const char *name, unsigned rights)
{
    uint32_t id = catalog_schema(a->c->now, name);
    const struct object schema = rights_schema(a->c->now, id);

    if (id != 0)
        require(a, &schema, rights);
}

static bool require_usage_in(void *arg, struct catalog *c)
{
    struct applicant *a = arg;
    const struct object schema = rights_schema(c, a->former_schema);

    if (schema.id != a->former_schema || schema.name[0] == '\0')
        return false;
    require(a, &schema, RIGHT_USAGE);
    return true;
}

/* Renaming or dropping a schema does not undo a REVOKE, so the privileges that it had last count.
 * Only the statement searches the history for them. */
static void require_former_schema(struct applicant *a, uint32_t id)
{
    const struct restore_check *c = a->c;
    const struct object *is = catalog_object_by_id(c->now, id);
    const struct object was = rights_schema(c->then->catalog, id);
    tstamp ts;
    enum status st;

    if (a->st != ST_OK || a->former_schema == id)
        return;
    a->former_schema = id;
    if (is != NULL && is->name[0] != '\0') {
        require(a, is, RIGHT_USAGE);
    } else if (c->space != NULL && catalog_schema(c->now, was.name) == 0) {
        st = restore_search_history(
            c->space, c->how,
            &(struct history_search){require_usage_in, c->request->source_database, .arg = a}, &ts,
            a->err);
        if (st == ST_NOTFOUND)
            require(a, &was, RIGHT_USAGE);
        else if (st != ST_OK)
            a->st = st;
    }
}

/* Privileges on relations are checked when a view, default or policy is used, but a trigger runs
 * its function without a check. Any overload of today may be the one that the text binds to. */
static void require_need(void *arg, const struct object *needed)
{
    struct applicant *a = arg;
    const struct restore_check *c = a->c;
    const struct object *now = check_counterpart(c, needed), *const * overloads;
    size_t n;

    if (now == NULL || restore_creates(c->request, c->then->catalog, needed))
        return;
    require_on_schema(a, catalog_schema_name(c->now, now->schema), RIGHT_USAGE);
    if (object_is_type(now))
        require(a, now, RIGHT_USAGE);
    overloads = catalog_functions(c->now, now->schema, now->name, &n);
    for (size_t i = 0; now->function != NULL && i < n; i++)
        require(a, overloads[i], RIGHT_EXECUTE);
}

/* `all` are references of `part`. Extensions are not among its needs, and are used in the schemas
 * that they have today. An index finds a default operator class without naming its schema, and one
 * that a copy has borrowed is not there by anybody's choice. */
static void require_extensions(struct applicant *a, const struct object *part, struct refs all)
{
    const struct restore_check *c = a->c;

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        const struct object *was = ref_target(c->then->catalog, part, r), *is;

        if (was == NULL || was->extension == NULL ||
            restore_creates(c->request, c->then->catalog, was) ||
            (r->part == PART_INDEX && r->form == REF_OBJECT) ||
            restore_drops_reference(c->request, part, r))
            continue;
        is = extension_installed(c->now, was->extension->of);
        if (is != NULL && !extension_is_lent(c->now, is) && !extension_is_staged(c->now, is))
            require_on_schema(a, extension_schema_name(c->now, is), RIGHT_USAGE);
    }
}

static void require_all_extensions(struct applicant *a, const struct object *o)
{
    const struct catalog *then = a->c->then->catalog;
    const struct trigger_list triggers = triggers_of(then, o->id);
    const struct row_policies policies = row_policies_of(then, o->id);

    require_extensions(a, o, refs_of(then, o));
    for (size_t i = 0; i < triggers.n; i++)
        require_extensions(a, triggers.items[i], refs_of(then, triggers.items[i]));
    for (size_t i = 0; i < policies.n; i++)
        require_extensions(a, policies.items[i], refs_of(then, policies.items[i]));
}

/* Returns the table of today to which the restored partition, or one above it, is attached. */
static const struct table *attached_to(const struct restore_check *c, const struct table *t)
{
    const struct catalog *then = c->then->catalog;
    struct dependents all;

    if (!c->request->dependents)
        return NULL;
    while (t->partition_of != 0 && restore_spec_has(c->request, t->partition_of))
        t = partition_parent(then, t);
    all = restore_find_dependents(c->request, then, c->now, c->then->mem);
    for (const struct dependent *d = all.items; d < all.items + all.n; d++) {
        if (d->kind == DEPENDENT_ATTACHMENT && d->item->id == t->id)
            return d->now->table;
    }
    return NULL;
}

static bool have_same_names(const struct table *a, const uint32_t *of_a, const struct table *b,
                            const uint32_t *of_b, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(a->columns[table_column_of_id(a, of_a[i])].name,
                   b->columns[table_column_of_id(b, of_b[i])].name) != 0)
            return false;
    }
    return true;
}

/* A new partition gets the keys of its table without any privilege, and keeps them if it is
 * detached. `parent` is the table that the key references today. */
static bool inherits_key(const struct restore_check *c, const struct table *t,
                         const struct constraint *k, const struct table *parent)
{
    const struct foreign_key *was = k->foreign;
    const struct table *above = k->parent_id != 0 ? attached_to(c, t) : NULL;

    for (size_t i = 0; above != NULL && i < above->n_constraints; i++) {
        const struct foreign_key *is = above->constraints[i].foreign;

        if (is != NULL && is->parent == parent->id && is->n == was->n &&
            is->on_delete == was->on_delete && is->on_update == was->on_update &&
            have_same_names(above, is->columns, t, was->columns, is->n) &&
            have_same_names(parent, is->parent_columns,
                            catalog_table_by_id(c->then->catalog, was->parent), was->parent_columns,
                            is->n))
            return true;
    }
    return false;
}

static void require_parents(struct applicant *a, const struct table *t)
{
    const struct restore_check *c = a->c;

    for (size_t i = 0; !c->request->drop_foreign_keys && i < t->n_constraints; i++) {
        const struct foreign_key *key = t->constraints[i].foreign;
        const struct object *parent;

        if (key == NULL || restore_spec_has(c->request, key->parent) ||
            restore_skips(c->request, key->parent))
            continue;
        parent = check_counterpart(c, catalog_object_by_id(c->then->catalog, key->parent));
        if (parent == NULL || a->st != ST_OK)
            continue;
        require_on_schema(a, catalog_schema_name(c->now, parent->schema), RIGHT_USAGE);
        require(a, parent, RIGHT_REFERENCES);
        if (a->st != ST_OK && inherits_key(c, t, &t->constraints[i], parent->table))
            a->st = ST_OK;
    }
}

/* A superuser may have given these options to the role's function, and taken them away since. */
static void require_plain_function(struct applicant *a, const struct object *o)
{
    const struct function_def *f = o->function;
    bool is_privileged = f->options.leakproof == 't';

    for (size_t i = 0; i < f->n_settings; i++)
        is_privileged |= settings_is_restricted(f->settings[i].name);
    if (a->st != ST_OK || !is_privileged)
        return;
    a->st = err_set(a->err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                    "must be superuser to restore function %s", check_shown(a->c, o));
    (void)err_detail(a->err, "It is LEAKPROOF, or sets a parameter that only superusers may set.");
}

static void require_object(struct applicant *a, const struct object *o)
{
    const struct restore_check *c = a->c;
    const struct object *successor;

    require_owner(a, o);
    require_owner(a, catalog_object_by_id(c->now, o->id));
    for (size_t at = 0;
         (successor = restore_next_successor(c->then->catalog, o, c->now, &at)) != NULL;)
        require_owner(a, successor);
    if (!restore_has_schema(c->request, o->schema)) {
        require_on_schema(a, catalog_schema_name(c->then->catalog, o->schema), RIGHT_USAGE);
        require_former_schema(a, o->schema);
    }
    if (c->request->kind == RESTORE_REPLACE)
        return;
    if (!restore_has_schema(c->request, o->schema) && o->sequence == NULL)
        require_on_schema(a,
                          o->table != NULL ? restore_new_name(c->request, o->table).schema
                                           : catalog_schema_name(c->then->catalog, o->schema),
                          RIGHT_CREATE);
    restore_each_need(c, o, require_need, a);
    require_all_extensions(a, o);
    if (o->table != NULL)
        require_parents(a, o->table);
    if (o->function != NULL)
        require_plain_function(a, o);
}

static void require_schema(struct applicant *a, uint32_t id)
{
    const struct catalog *then = a->c->then->catalog, *now = a->c->now;
    const struct object schema = rights_schema(then, id);
    const struct object *original = catalog_object_by_id(now, schema.id);
    const struct object database = rights_database(now);

    require(a, &database, RIGHT_CREATE);
    require_owner(a, &schema);
    require_owner(a, original != NULL && original->name[0] != '\0' ? original : NULL);
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (a->st == ST_OK && o->kind == OBJECT_DEFAULTS && !a->c->request->inert &&
            catalog_defaults_scope(o) == schema.id && !rights_owns(now, a->role, o))
            a->c->warn(a->c->arg,
                       arena_printf(a->c->then->mem,
                                    "default privileges of role %s on %s are not restored: they "
                                    "belong to that role",
                                    roles_name(then, NULL, o->owner),
                                    rights_kind_of_defaults(o)->keyword));
    }
}

/* Those of other roles count as lost. */
static void require_dependents(struct applicant *a)
{
    const struct restore_check *c = a->c;
    const struct dependents all =
        restore_find_dependents(c->request, c->then->catalog, c->now, c->then->mem);

    for (const struct dependent *d = all.items; d < all.items + all.n; d++) {
        const struct object *part;
        struct refs of_part;

        if (d->kind == DEPENDENT_LOST || d->kind == DEPENDENT_MEMBERSHIP)
            continue;
        dump_each_need(c->then, d->object, require_need, a);
        if (d->kind == DEPENDENT_OBJECT) {
            require_all_extensions(a, d->object);
        } else {
            of_part = check_refs_of_dependent(c->then->catalog, d, &part);
            require_extensions(a, part, of_part);
        }
    }
}

static void require_last_owners(struct applicant *a)
{
    const struct restore_check *c = a->c;
    const struct last_state *all = NULL;

    if (a->st != ST_OK || c->space == NULL) /* only the statement searches the history */
        return;
    a->st = restore_find_last_states(c, &all, a->err);
    for (size_t i = 0; a->st == ST_OK && i < c->request->n_tables; i++) {
        struct object last = *catalog_object_by_id(c->then->catalog, c->request->tables[i].source);

        last.owner = all[i].owner;
        require_owner(a, all[i].is_known ? &last : NULL);
    }
}

enum status restore_check_rights(const struct restore_check *c, struct err *err)
{
    const struct restore_spec *r = c->request;
    const struct catalog *then = c->then->catalog;
    struct applicant a = {.c = c, .role = r->role, .st = ST_OK, .err = err};

    ASSERT(r->same_cluster); /* the ids of owners mean the same roles */
    ASSERT(r->kind != RESTORE_DATABASE);
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->extension == NULL && restore_creates(r, then, o)) /* it needs CREATE, as a schema */
            require_object(&a, o);
    }
    for (size_t i = 0; r->kind == RESTORE_REPLACE && i < r->n_tables; i++)
        require_owner(&a, catalog_object_by_id(c->now, r->tables[i].current));
    for (size_t i = 0; i < r->n_schemas; i++)
        require_schema(&a, r->schemas[i]);
    if (r->dependents)
        require_dependents(&a);
    require_last_owners(&a);
    return a.st;
}
