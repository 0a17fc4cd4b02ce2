/*
 * ALTER DEFAULT PRIVILEGES: what rights new objects of a role come with. An object for each kind, and schema, which stands in
 * the role. Those of a schema come on top of those that hold everywhere.
 */
#include "base/check.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_int.h"

/* schema 0: in the whole of this database. */
static const char *name_of(const struct change *c, char letter, uint32_t schema)
{
    uint32_t database = c->env->database == CATALOG_THE_DATABASE ? 0 : c->env->database;

    return arena_printf(c->mem, DEFAULTS_OBJECT, letter, schema != 0 ? schema : database);
}

static const struct object *find(const struct change *c, uint32_t role, char letter,
                                 uint32_t schema)
{
    return catalog_object(c->catalog, role, name_of(c, letter, schema));
}

/* What an owner has of a new object if nobody has said anything. */
static struct acl plain(struct change *c, enum object_kind kind, uint32_t owner)
{
    struct acl_item *room = arena_alloc(c->mem, RIGHTS_DEFAULT_MAX * sizeof *room);

    return rights_list(&(struct object){.kind = kind, .owner = owner}, room);
}

bool ddl_is_plain_default(struct change *c, const struct object *o)
{
    struct acl was = {NULL, 0};
    size_t n_same = 0;

    if (catalog_defaults_schema(c->catalog, o) == 0)
        was = plain(c, rights_kind_of_defaults(o)->kind, o->owner);
    for (size_t i = 0; i < was.n; i++) {
        const struct acl_item *a = &was.items[i];

        for (size_t k = 0; k < o->acl->n; k++) {
            const struct acl_item *b = &o->acl->items[k];

            n_same += a->grantee == b->grantee && a->rights == b->rights && b->options == 0;
        }
    }
    return o->acl->n == was.n && n_same == was.n;
}

static void merge(struct acl_item *items, size_t *io_n, const struct acl *more)
{
    for (size_t i = 0; i < more->n; i++) {
        const struct acl_item *a = &more->items[i];
        size_t k = 0;

        while (k < *io_n && (items[k].grantee != a->grantee || items[k].grantor != a->grantor))
            k++;
        if (k == *io_n)
            items[(*io_n)++] = (struct acl_item){a->grantee, a->grantor, 0, 0};
        items[k].rights |= a->rights;
        items[k].options |= a->options;
    }
}

const struct acl *ddl_new_acl(struct change *c, enum object_kind kind, uint32_t schema)
{
    const struct object *all = NULL, *here = NULL;
    struct acl *acl = arena_zalloc(c->mem, sizeof *acl), first;
    struct acl_item *items;

    for (size_t i = 0; rights_default_kind(i) != NULL && c->env->temp_id == NULL; i++) {
        if (rights_default_kind(i)->kind != (kind == OBJECT_VIEW ? OBJECT_TABLE : kind))
            continue;
        all = find(c, c->owner, rights_default_kind(i)->letter, 0);
        here = schema == 0 ? NULL : find(c, c->owner, rights_default_kind(i)->letter, schema);
    }
    /* A restored object gets the privileges that it had, and no others. */
    if ((all == NULL && here == NULL) || c->env->guard != NULL ||
        (schema != 0 && is_staging_name(catalog_schema_name(c->catalog, schema))))
        return NULL;
    first = all != NULL ? *all->acl : plain(c, kind, c->owner);
    items = arena_alloc(c->mem, (first.n + (here == NULL ? 0 : here->acl->n) + 1) * sizeof *items);
    merge(items, &acl->n, &first);
    if (here != NULL)
        merge(items, &acl->n, here->acl);
    acl->items = items;
    return acl;
}

static enum status change_one(struct change *c, const struct grant_stmt *s, uint32_t role,
                              uint32_t schema, struct err *err)
{
    struct object o = {.kind = OBJECT_DEFAULTS, .schema = role, .owner = role};
    const struct object *old;
    struct acl acl = {NULL, 0};
    const struct default_kind *kind = rights_default_kind(0);
    unsigned rights;
    enum status st = ST_OK;

    for (size_t i = 1; kind->on != s->on; i++)
        kind = rights_default_kind(i);
    TRY(ddl_read_rights(s, &(struct object){.kind = kind->kind}, &rights, err));
    old = find(c, role, kind->letter, schema);
    if (old == NULL) {
        if (schema == 0)
            acl = plain(c, kind->kind, role);
        o.name = name_of(c, kind->letter, schema);
        o.acl = &acl;
        TRY(ddl_take_id(c, &o.id, err));
    }
    TRY(ddl_change_rights(c, s, old != NULL ? old : &o, rights, err));
out:
    return st;
}

enum status ddl_default_rights(struct change *c, const struct grant_stmt *s, struct err *err)
{
    struct role_name self = {.word = ROLE_CURRENT};
    struct role_names of = s->of.n > 0 ? s->of : (struct role_names){&self, 1};
    const struct txn_patience how = ddl_patience(c->env);
    const struct object *role;
    enum status st = ST_OK;

    if (s->on == GRANT_ON_SCHEMA && s->objects.n > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                       "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
    if (s->on == GRANT_ON_FUNCTION)
        TRY(cluster_require(c->env->space, FEATURE_FUNCTION_DEFAULTS, &how, err));
    if (s->on == GRANT_ON_TYPE)
        TRY(cluster_require(c->env->space, FEATURE_TYPE_PRIVILEGES, &how, err));
    for (size_t i = 0; i < of.n; i++) {
        TRY(ddl_find_role(c, &of.items[i], &role, err));
        TRY(ddl_check_member(c, role, err));
        if (s->objects.n == 0)
            TRY(change_one(c, s, role->id, 0, err));
        for (size_t k = 0; k < s->objects.n; k++) {
            const char *name = s->objects.items[k].name;

            TRY(ddl_check_schema(c->catalog, &(struct qual_name){.schema = name}, err));
            TRY(change_one(c, s, role->id, catalog_schema(c->catalog, name), err));
        }
    }
out:
    return st;
}
