#include "sql/recovery/restore/missing_roles.h"

#include "base/arena_array.h"
#include "base/array.h"
#include "sql/catalog/grant_chains.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/snapshot.h"

struct pruning {
    const struct catalog *source, *today;
    struct arena mem;
    struct {
        ARRAY_OF(struct catalog_edit)
    } edits;
};

static bool is_missing(const struct pruning *p, uint32_t id)
{
    const struct object *role = id == ACL_PUBLIC ? NULL : roles_by_id(p->source, id);

    return role != NULL && roles_find(p->today, NULL, role->name) == NULL;
}

static struct acl without_missing(struct pruning *p, const struct acl *acl)
{
    size_t n_items = acl != NULL ? acl->n : 0, n = 0;
    struct acl_item *items = arena_alloc(&p->mem, (n_items + 1) * sizeof *items);

    for (size_t i = 0; i < n_items; i++) {
        if (!is_missing(p, acl->items[i].grantee) && !is_missing(p, acl->items[i].grantor))
            items[n++] = acl->items[i];
    }
    return (struct acl){items, n};
}

/* Returns the object's privileges that remain, or NULL if all do. A column's may be backed by a
 * grant option on its table. */
static const struct acl *remaining_privileges(struct pruning *p, const struct object *o)
{
    const struct object *table =
        o->kind == OBJECT_COLUMN ? catalog_object_by_id(p->source, o->schema) : NULL;
    const struct acl *of_table = table != NULL ? table->acl : NULL;
    uint32_t owner = table != NULL ? table->owner : o->owner;
    const struct grant_chains chains = {.owner = owner != 0 ? owner : CATALOG_SUPERUSER,
                                        .own = without_missing(p, o->acl),
                                        .inherited = without_missing(p, of_table),
                                        .without = ACL_PUBLIC};
    const unsigned *backed;
    struct acl_item *items;
    size_t n = 0;

    if (chains.own.n == o->acl->n && (of_table == NULL || chains.inherited.n == of_table->n))
        return NULL;
    backed = grant_chains_backed(&chains, &p->mem);
    items = arena_alloc(&p->mem, (chains.own.n + 1) * sizeof *items);
    for (size_t i = 0; i < chains.own.n; i++) {
        items[n] = chains.own.items[i];
        items[n].rights &= backed[i];
        items[n].options &= backed[i];
        n += items[n].rights != 0;
    }
    return ARENA_COPY(&p->mem, (&(struct acl){items, n}), 1, 0);
}

/* Returns the policy for the roles that remain, or NULL if all do. */
static const struct row_policy *remaining_policy(struct pruning *p, const struct row_policy *was)
{
    uint32_t *roles = arena_alloc(&p->mem, (was->n_roles + 1) * sizeof *roles);
    struct row_policy is = *was;

    is.roles = roles;
    is.n_roles = 0;
    for (size_t i = 0; i < was->n_roles; i++) {
        if (!is_missing(p, was->roles[i]))
            roles[is.n_roles++] = was->roles[i];
    }
    return is.n_roles < was->n_roles ? ARENA_COPY(&p->mem, &is, 1, 0) : NULL;
}

static void prune(struct pruning *p, struct object o)
{
    const struct acl *acl = o.acl != NULL ? remaining_privileges(p, &o) : NULL;
    const struct row_policy *policy = o.policy != NULL ? remaining_policy(p, o.policy) : NULL;
    struct buf row = {0};
    struct table t;

    if ((o.kind == OBJECT_DEFAULTS && is_missing(p, o.owner)) ||
        (policy != NULL && policy->n_roles == 0)) {
        *ARRAY_PUSH(&p->edits) = (struct catalog_edit){.id = o.id, .gone = true};
        return;
    }
    if (acl == NULL && policy == NULL)
        return;
    o.acl = acl != NULL ? acl : o.acl;
    o.policy = policy != NULL ? policy : o.policy;
    if (o.table != NULL) {
        t = *o.table;
        t.acl = o.acl;
        o.table = &t;
    }
    object_encode(&row, &o);
    *ARRAY_PUSH(&p->edits) =
        (struct catalog_edit){.id = o.id, .row = arena_copy(&p->mem, buf_bytes(&row))};
    buf_fini(&row);
}

enum status restore_omit_missing_roles(struct catalog **io_source, uint32_t database,
                                       const struct catalog *today, struct err *err)
{
    struct catalog *all = catalog_of_database(*io_source, 0), *edited = NULL;
    struct pruning p = {.source = all, .today = today};
    enum status st = ST_OK;

    arena_init(&p.mem, 0);
    for (size_t i = 0; i < all->n_objects; i++)
        prune(&p, all->objects[i]);
    if (p.edits.n > 0) {
        TRY(catalog_edited(all, p.edits.items, p.edits.n, NULL, &edited, err));
        catalog_unref(*io_source);
        *io_source = catalog_of_database(edited, database);
    }
out:
    catalog_unref(edited);
    catalog_unref(all);
    ARRAY_FINI(&p.edits);
    arena_fini(&p.mem);
    return st;
}
