/*
 * A restored definition finds what it needs by name. Whoever may create that name could have its
 * code run as the restored object's owner, or get a hold on its rows.
 */
#include "sql/bind/refs.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/successors.h"

struct need {
    const struct restore_check *c;
    const struct object *user, *was; /* of the source */
};

static bool has_owner_of(const struct need *n, const struct object *was, const struct object *is)
{
    return was != NULL && restore_has_same_owner(n->c->then->catalog, was, n->c->now, is,
                                                 n->c->request->same_cluster);
}

/* An overload that the source had too got no call there. Labels run no code. */
static bool is_trusted(const struct need *n, const struct object *is)
{
    const struct restore_check *c = n->c;

    return (c->request->same_cluster && is->id == n->was->id) || is->labels != NULL ||
           roles_is_superuser(c->now, is->owner) || has_owner_of(n, n->was, is) ||
           has_owner_of(n, n->user, is) ||
           (is->function != NULL &&
            has_owner_of(n, restore_namesake(c->now, is, c->then->catalog, c->then->mem), is));
}

static enum status check_heir(const struct need *n, const struct object *is, struct err *err)
{
    const struct restore_check *c = n->c;

    if (is == NULL || is_trusted(n, is))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "today's %s %s was created by another role", object_noun(is),
                  check_shown(c, n->was));
    (void)err_detail(err, "It belongs to %s, and %s would use it.",
                     roles_name(c->now, NULL, is->owner), check_shown(c, n->user));
    return err_hint(err, "Read its definition, and change its owner or drop it.");
}

static enum status check_heirs(const struct need *n, struct err *err)
{
    const struct restore_check *c = n->c;
    uint32_t schema = catalog_schema(c->now, catalog_schema_name(c->then->catalog, n->was->schema));
    const struct object *const *overloads;
    size_t n_overloads = 0;
    enum status st = ST_OK;

    if (schema == 0)
        return ST_OK;
    if (n->was->function == NULL)
        return check_heir(n, catalog_object(c->now, schema, n->was->name), err);
    overloads = catalog_functions(c->now, schema, n->was->name, &n_overloads);
    for (size_t i = 0; i < n_overloads; i++)
        TRY(check_heir(n, overloads[i], err));
out:
    return st;
}

/* Without the extension, anybody's objects may have its names. */
static enum status check_extension(const struct need *n, struct err *err)
{
    const struct restore_check *c = n->c;
    const char *schema = catalog_schema_name(c->then->catalog, n->was->extension->schema);
    const struct object *is = extension_installed(c->now, n->was->extension->of);

    if (catalog_schema(c->now, schema) == 0 ||
        (is != NULL && strcmp(catalog_schema_name(c->now, is->extension->schema), schema) == 0))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                  "extension %s is not installed in schema %s", n->was->name, schema);
    (void)err_detail(err, "%s needs it.", check_shown(c, n->user));
    return err_hint(err, "Create or move it first.");
}

/* `part` is `user`, or one of its policies and triggers. `all` are references of that. */
static enum status check_references(const struct restore_check *c, const struct object *user,
                                    const struct object *part, struct refs all, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    enum status st = ST_OK;

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct need n = {c, user, ref_target(then, part, r)};

        if (n.was == NULL || n.was->kind == OBJECT_SCHEMA || r->strength == REF_OWNER ||
            restore_creates(c->request, then, n.was) ||
            restore_drops_reference(c->request, part, r))
            continue;
        TRY(n.was->extension != NULL ? check_extension(&n, err) : check_heirs(&n, err));
    }
out:
    return st;
}

enum status check_trust(const struct restore_check *c, const struct object *o, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct trigger_list triggers = triggers_of(then, o->id);
    const struct row_policies policies = row_policies_of(then, o->id);
    enum status st;

    TRY(check_references(c, o, o, refs_of(then, o), err));
    for (size_t i = 0; i < triggers.n; i++)
        TRY(check_references(c, o, triggers.items[i], refs_of(then, triggers.items[i]), err));
    for (size_t i = 0; i < policies.n; i++)
        TRY(check_references(c, o, policies.items[i], refs_of(then, policies.items[i]), err));
out:
    return st;
}

enum status restore_check_trust(const struct restore_check *c, struct err *err)
{
    const struct restore_spec *r = c->request;
    const struct catalog *then = c->then->catalog;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_objects; i++)
        TRY(check_trust(c, catalog_object_by_id(then, r->objects[i]), err));
    for (size_t i = 0; r->kind == RESTORE_TABLES && i < r->n_tables; i++)
        TRY(check_trust(c, catalog_object_by_id(then, r->tables[i].source), err));
out:
    return st;
}

enum status restore_check_trust_of_part(const struct restore_check *c, const struct dependent *d,
                                        struct err *err)
{
    const struct object *part = d->kind == DEPENDENT_RULE ? d->item : d->object;
    struct refs all = refs_of(c->then->catalog, part);

    if (d->kind == DEPENDENT_MEMBERSHIP || d->kind == DEPENDENT_ATTACHMENT)
        return ST_OK;
    if (d->kind != DEPENDENT_RULE)
        all = refs_of_part(all,
                           d->kind == DEPENDENT_DEFAULT ? PART_DEFAULT
                           : d->kind == DEPENDENT_INDEX ? PART_INDEX
                                                        : PART_CONSTRAINT,
                           d->at);
    return check_references(c, d->object, part, all, err);
}

/* A role that is no superuser owns both. Another cluster's roles need not mean anything here. */
enum status check_successor(const struct restore_check *c, size_t i, struct err *err)
{
    const struct restore_spec *r = c->request;
    const struct object *was = catalog_object_by_id(c->then->catalog, r->tables[i].source);
    const struct object *is = catalog_object_by_id(c->now, r->tables[i].current);

    if (!r->same_cluster || r->role != 0 || is_trusted(&(struct need){c, was, was}, is))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "today's table %s was created by another role", check_shown(c, was));
    (void)err_detail(err, "It belongs to %s, which would get the rows.",
                     roles_name(c->now, NULL, is->owner));
    return err_hint(err, "Change its owner, or restore the table AS another name.");
}
