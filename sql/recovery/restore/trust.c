/*
 * A restored definition finds what it needs by name. Whoever may create that name could have its
 * code run as the restored object's owner, or get a hold on its rows.
 */
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/successors.h"

struct need {
    const struct restore_check *c;
    const struct object *user, *was; /* of the source */
    unsigned right;                  /* that is asked for only when the definition is made; or 0 */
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

/* A new role with the name of a dropped owner gets what is restored, but not a copy. */
static bool will_own_user(const struct need *n, const struct object *is)
{
    const struct restore_check *c = n->c;

    return !c->request->inert && n->user->owner != 0 &&
           roles_by_id(c->now, n->user->owner) == NULL &&
           catalog_object_by_id(c->now, n->user->id) == NULL &&
           restore_has_same_owner(c->then->catalog, n->user, c->now, is, false);
}

/* The owner of a definition may have put a superuser's private object under the name. */
static enum status check_right(const struct need *n, const struct object *is, struct err *err)
{
    const struct restore_check *c = n->c;
    const struct catalog *then = c->then->catalog;
    const struct object *owner = roles_find(c->now, NULL, roles_name(then, NULL, n->user->owner));

    if (n->right == 0 || owner == NULL || (c->request->same_cluster && is->id == n->was->id) ||
        (is->function != NULL && !is->function->returns_trigger))
        return ST_OK;
    /* Then a superuser had made the definition. */
    if (has_owner_of(n, n->was, is) &&
        rights_check(then, n->user->owner != 0 ? n->user->owner : CATALOG_SUPERUSER, n->was,
                     n->right, NULL) != ST_OK)
        return ST_OK;
    if (rights_check(c->now, owner->id, is, n->right, err) == ST_OK)
        return ST_OK;
    (void)err_detail(err, "It has taken the name of one that %s used, and %s may not use it.",
                     check_shown(c, n->user), owner->name);
    return err_hint(err, "Grant the privilege, or give that name to another object.");
}

static enum status check_heir(const struct need *n, const struct object *is, struct err *err)
{
    const struct restore_check *c = n->c;

    if (is == NULL)
        return ST_OK;
    if (is_trusted(n, is) || will_own_user(n, is))
        return check_right(n, is, err);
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
    const char *schema = extension_schema_name(c->then->catalog, n->was);
    const struct object *is = extension_installed(c->now, n->was->extension->of);

    if (catalog_schema(c->now, schema) == 0 &&
        restore_creates(c->request, c->then->catalog, n->was))
        return ST_OK;
    if (is != NULL &&
        extension_is_staged(c->now, is)) { /* it may yet be dropped with its columns */
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "extension %s belongs to a restore that has not ended", n->was->name);
        return err_hint(err, "Wait for it. If SHOW JOBS has none, drop its schema %s.",
                        extension_schema_name(c->now, is));
    }
    /* The script names today's schema. */
    if (is != NULL && !restore_creates(c->request, c->then->catalog, n->was)) {
        const struct object *before =
            c->before != NULL ? extension_installed(c->before, n->was->extension->of) : NULL;

        schema = before != NULL ? extension_schema_name(c->before, before)
                                : extension_schema_name(c->now, is);
    }
    if (is != NULL && strcmp(extension_schema_name(c->now, is), schema) == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                  "extension %s is not installed in schema %s", n->was->name, schema);
    (void)err_detail(err, "%s needs it.", check_shown(c, n->user));
    return err_hint(err, "Create or move it first.");
}

static uint32_t id_of_column(const struct object *o, const char *name)
{
    size_t n;
    const struct column *all = object_columns(o, &n);

    for (size_t i = 0; i < n; i++) {
        if (!all[i].hidden && strcmp(all[i].name, name) == 0)
            return all[i].id;
    }
    return 0;
}

static bool keeps_column(const struct object *was, uint32_t column, const struct object *before,
                         const struct object *is)
{
    size_t n;
    const struct column *all = object_columns(was, &n);

    for (size_t i = 0; i < n; i++) {
        if (all[i].id == column)
            return id_of_column(before, all[i].name) == id_of_column(is, all[i].name);
    }
    return true;
}

static bool keeps_labels(const struct enum_def *before, const struct enum_def *is)
{
    size_t k = 0;

    for (size_t i = 0; i < is->n_labels && k < before->n_labels; i++)
        k += is->labels[i].id == before->labels[k].id &&
             strcmp(is->labels[i].name, before->labels[k].name) == 0;
    return k == before->n_labels;
}

/* The script and the warnings rest on what the names meant when the job began. */
static enum status check_unchanged(const struct need *n, const struct ref *r, struct err *err)
{
    const struct restore_check *c = n->c;
    const struct catalog *then = c->then->catalog;
    const struct object *before = restore_namesake(then, n->was, c->before, c->then->mem);
    const struct object *is = restore_namesake(then, n->was, c->now, c->then->mem);

    if (before == NULL || is == NULL ||
        (is->id == before->id &&
         (is->function != NULL ? function_computes_the_same(before->function, is->function)
          : is->labels != NULL ? keeps_labels(before->labels, is->labels)
                               : r->column == 0 || keeps_column(n->was, r->column, before, is))))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "%s %s was changed while %s was being restored", object_noun(is),
                  check_shown(c, n->was), check_shown(c, n->user));
    return err_hint(err, "Run the statement again.");
}

static unsigned right_for(const struct object *part, const struct ref *r,
                          const struct object *target)
{
    if (part->trigger != NULL)
        return target->function != NULL ? RIGHT_EXECUTE : 0;
    return part->table != NULL && r->part == PART_CONSTRAINT &&
                   part->table->constraints[r->at].foreign != NULL
               ? RIGHT_REFERENCES
               : 0;
}

/* `part` is `user`, or one of its policies and triggers. `all` are references of that. */
static enum status check_references(const struct restore_check *c, const struct object *user,
                                    const struct object *part, struct refs all, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    enum status st = ST_OK;

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        struct need n = {c, user, ref_target(then, part, r), 0};

        if (n.was == NULL || n.was->kind == OBJECT_SCHEMA || r->strength == REF_OWNER ||
            restore_creates(c->request, then, n.was) ||
            restore_drops_reference(c->request, part, r))
            continue;
        n.right = right_for(part, r, n.was);
        TRY(n.was->extension != NULL ? check_extension(&n, err) : check_heirs(&n, err));
        if (c->before != NULL && n.was->extension == NULL &&
            (!c->only_keys_remain || n.right == RIGHT_REFERENCES))
            TRY(check_unchanged(&n, r, err));
    }
out:
    return st;
}

const struct object *restore_missing_extension(const struct restore_check *c,
                                               const struct object *o)
{
    const struct restore_spec *r = c->request;
    const struct catalog *then = c->then->catalog;
    const struct refs all = refs_of(then, o);

    if (o->view == NULL && o->function == NULL &&
        !(object_is_matview(o) && (r->dependents || r->n_schemas > 0)))
        return NULL;
    for (size_t i = 0; i < all.n; i++) {
        const struct object *was = ref_target(then, o, &all.items[i]);

        if (was != NULL && was->extension != NULL && !restore_creates(r, then, was) &&
            extension_installed(c->before != NULL ? c->before : c->now, was->extension->of) == NULL)
            return was;
    }
    return NULL;
}

enum status check_trust(const struct restore_check *c, const struct object *o, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct trigger_list triggers = triggers_of(then, o->id);
    const struct row_policies policies = row_policies_of(then, o->id);
    enum status st;

    if (restore_missing_extension(c, o) != NULL)
        return ST_OK;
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

struct refs check_refs_of_dependent(const struct catalog *then, const struct dependent *d,
                                    const struct object **out_part)
{
    *out_part = d->kind == DEPENDENT_RULE ? d->item : d->object;
    if (d->kind == DEPENDENT_MEMBERSHIP || d->kind == DEPENDENT_ATTACHMENT)
        return (struct refs){0};
    if (d->kind == DEPENDENT_RULE)
        return refs_of(then, d->item);
    return refs_of_part(refs_of(then, d->object),
                        d->kind == DEPENDENT_DEFAULT ? PART_DEFAULT
                        : d->kind == DEPENDENT_INDEX ? PART_INDEX
                                                     : PART_CONSTRAINT,
                        d->at);
}

enum status restore_check_trust_of_part(const struct restore_check *c, const struct dependent *d,
                                        struct err *err)
{
    const struct object *part;
    const struct refs all = check_refs_of_dependent(c->then->catalog, d, &part);
    struct restore_check of_part = *c;

    of_part.only_keys_remain = false;
    return check_references(&of_part, d->object, part, all, err);
}

/* A role that is no superuser owns both. Another cluster's roles need not mean anything here. */
enum status check_successor(const struct restore_check *c, size_t i, struct err *err)
{
    const struct restore_spec *r = c->request;
    const struct object *was = catalog_object_by_id(c->then->catalog, r->tables[i].source);
    const struct object *is = catalog_object_by_id(c->now, r->tables[i].current);

    if (!r->same_cluster || r->role != 0 || is_trusted(&(struct need){c, was, was, 0}, is))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "today's table %s was created by another role", check_shown(c, was));
    (void)err_detail(err, "It belongs to %s, which would get the rows.",
                     roles_name(c->now, NULL, is->owner));
    return err_hint(err, "Change its owner, or restore the table AS another name.");
}
