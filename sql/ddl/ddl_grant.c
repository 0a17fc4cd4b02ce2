/* GRANT and REVOKE on objects, and to whom they belong: ALTER ... OWNER TO, REASSIGN OWNED, DROP OWNED. */
#include "base/arena_array.h"
#include "sql/catalog/change.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/grant_chains.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_policy.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/limits.h"

/* A list of rights that is being changed. */
struct list {
    struct acl_item *items;
    size_t n, cap;
};

static uint32_t role_of(const struct change *c)
{
    return c->env->env->user == NULL ? CATALOG_SUPERUSER : c->env->env->user->role;
}

/* With room for one more. */
static struct list list_of(struct change *c, const struct object *o)
{
    struct acl_item room[RIGHTS_DEFAULT_MAX];
    struct acl now = rights_list(o, room);
    struct list l = {.n = now.n, .cap = now.n + 1};

    l.items = arena_alloc(c->mem, l.cap * sizeof *l.items);
    if (now.n > 0)
        memcpy(l.items, now.items, now.n * sizeof *l.items);
    return l;
}

static struct acl_item *find_item(struct list *l, uint32_t grantee, uint32_t grantor)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->items[i].grantee == grantee && l->items[i].grantor == grantor)
            return &l->items[i];
    return NULL;
}

static struct acl_item *need_item(struct change *c, struct list *l, uint32_t grantee,
                                  uint32_t grantor)
{
    struct acl_item *a = find_item(l, grantee, grantor);

    if (a != NULL)
        return a;
    ARENA_RESERVE(c->mem, l->items, l->n, l->cap, 4);
    a = &l->items[l->n++];
    *a = (struct acl_item){grantee, grantor, 0, 0};
    return a;
}

static void forget_empty(struct list *l)
{
    size_t n = 0;

    for (size_t i = 0; i < l->n; i++)
        if (l->items[i].rights != 0)
            l->items[n++] = l->items[i];
    l->n = n;
}

static enum status put_any(struct change *c, const struct object *o, struct err *err)
{
    struct object copy = *o;
    struct table *t;
    enum status st = ST_OK;

    if (o->table != NULL) {
        t = table_copy(c, ddl_latest(c, o->table), 0);
        t->owner = o->owner;
        t->acl = o->acl;
        return put_table(c, t, err);
    }
    copy.version++;
    c->changed = true;
    if (o->kind == OBJECT_DEFAULTS && ddl_is_plain_default(c, o)) {
        if (o->version > 0)
            TRY(catalog_delete(c->txn, o->id, err));
        return ST_OK;
    }
    TRY(ddl_put_object(c, &copy, err));
out:
    return st;
}

static enum status put_list(struct change *c, const struct object *o, const struct list *l,
                            struct err *err)
{
    struct acl *acl = arena_alloc(c->mem, sizeof *acl);
    struct object copy = *o;

    if (l->n > ACL_ITEMS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "an object can have at most %d privilege grants", ACL_ITEMS_MAX);
    *acl = (struct acl){l->items, l->n};
    copy.acl = acl;
    return put_any(c, &copy, err);
}

/* GRANT and REVOKE */

static bool column_of(const struct object *o, uint32_t table)
{
    return o->kind == OBJECT_COLUMN && (table == 0 || o->schema == table);
}

/* "a of table t" */
static const char *name_of(const struct change *c, const struct object *o)
{
    const struct object *t = column_of(o, 0) ? catalog_object_by_id(c->catalog, o->schema) : NULL;

    const struct column *columns;
    size_t n;

    if (o->kind == OBJECT_DEFAULTS)
        return arena_printf(c->mem, "privileges on new %s belonging to role %s",
                            rights_kind_of_defaults(o)->plural,
                            roles_by_id(c->catalog, o->owner)->name);
    if (t == NULL)
        return o->name;
    columns = t->table != NULL ? t->table->columns : t->view->columns;
    n = t->table != NULL ? t->table->n_columns : t->view->n_columns;
    for (size_t i = 0; i < n; i++) {
        uint32_t id = t->table != NULL ? columns[i].id : (uint32_t)i + 1;

        if (strcmp(arena_printf(c->mem, COLUMN_OBJECT, id), o->name) == 0)
            return arena_printf(c->mem, "%s of %s %s", columns[i].name, object_kind_name(t->kind),
                                t->name);
    }
    return t->name;
}

/* Who gives a right on a column may have it on the table: both lists as one. */
static struct object with_table_rights(struct change *c, const struct object *o)
{
    const struct object *t = column_of(o, 0) ? catalog_object_by_id(c->catalog, o->schema) : NULL;
    struct object both = *o;
    struct list l, above;
    struct acl *acl;

    if (t == NULL)
        return both;
    l = list_of(c, o);
    above = list_of(c, t);
    for (const struct acl_item *a = above.items; a < above.items + above.n; a++) {
        struct acl_item *same = need_item(c, &l, a->grantee, a->grantor);

        same->rights |= a->rights & rights_of_kind(OBJECT_COLUMN);
        same->options |= a->options & rights_of_kind(OBJECT_COLUMN);
    }
    acl = arena_alloc(c->mem, sizeof *acl);
    *acl = (struct acl){l.items, l.n};
    both.acl = acl;
    both.name = name_of(c, o);
    return both;
}

/* Who gives: the owner if it is, or acts as, one; else itself, or the role of which it has most to pass on. */
static uint32_t find_grantor(const struct change *c, const struct object *o, unsigned rights,
                             unsigned *out_grantable)
{
    struct acl_item room[RIGHTS_DEFAULT_MAX];
    struct acl now = rights_list(o, room);
    uint32_t role = role_of(c), best = role;

    *out_grantable = 0;
    if (rights_owns(c->catalog, role, o)) {
        *out_grantable = rights_of_kind(o->kind);
        return o->owner;
    }
    for (size_t i = 0; i < now.n; i++) {
        uint32_t grantee = now.items[i].grantee;
        unsigned can = now.items[i].options & rights;

        if (grantee != ACL_PUBLIC && roles_has_rights_of(c->catalog, role, grantee) &&
            __builtin_popcount(can) > __builtin_popcount(*out_grantable & rights)) {
            *out_grantable = now.items[i].options;
            best = grantee;
        }
    }
    return best;
}

static enum status check_grantable(struct change *c, const struct object *o, unsigned rights,
                                   unsigned grantable, bool revoke, struct err *err)
{
    const char *verb = revoke ? "revoked" : "granted";

    if ((rights & grantable) == rights)
        return ST_OK;
    if ((rights & grantable) == 0 && rights_held(c->catalog, role_of(c), o, false) == 0)
        return rights_deny(o, err);
    if ((rights & grantable) == 0)
        ddl_notice(c->env, revoke ? SQLSTATE_PRIVILEGE_NOT_REVOKED : SQLSTATE_PRIVILEGE_NOT_GRANTED,
                   "WARNING", "no privileges %s %s for \"%s\"", revoke ? "could be" : "were", verb,
                   o->name);
    else
        ddl_notice(c->env, revoke ? SQLSTATE_PRIVILEGE_NOT_REVOKED : SQLSTATE_PRIVILEGE_NOT_GRANTED,
                   "WARNING", "not all privileges were %s for \"%s\"", verb, o->name);
    return ST_OK;
}

static struct grant_chains chains_of(struct change *c, const struct object *o, const struct list *l)
{
    const struct object *t = column_of(o, 0) ? catalog_object_by_id(c->catalog, o->schema) : NULL;
    struct list above = t != NULL ? list_of(c, t) : (struct list){0};

    return (struct grant_chains){
        .owner = o->owner, .own = {l->items, l->n}, .inherited = {above.items, above.n}};
}

/* A grant option must not return to a role on which it depends, or no REVOKE would end it. */
static enum status check_not_circular(struct change *c, const struct object *o,
                                      const struct list *l, const struct acl_item *grant,
                                      struct err *err)
{
    struct grant_chains chains = chains_of(c, o, l);

    chains.without = grant->grantee;
    if ((grant->options & ~grant_chains_options(&chains, grant->grantor, c->mem)) == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                   "grant options cannot be granted back to your own grantor");
}

/* Takes the privileges from one grant, and from all that depended on its grant option. */
static enum status take(struct change *c, const struct grant_stmt *s, const struct object *o,
                        struct list *l, const struct acl_item *taken, struct err *err)
{
    struct acl_item *a = find_item(l, taken->grantee, taken->grantor);
    struct grant_chains chains = chains_of(c, o, l);
    const unsigned *before = NULL, *after;

    if (a == NULL)
        return ST_OK;
    if ((a->options & taken->rights) != 0)
        before = grant_chains_backed(&chains, c->mem);
    a->options &= ~taken->rights;
    if (!s->option)
        a->rights &= ~taken->rights;
    if (before == NULL)
        return ST_OK;
    after = grant_chains_backed(&chains, c->mem);
    for (size_t i = 0; i < l->n; i++) {
        unsigned lost = l->items[i].rights & before[i] & ~after[i];

        if (lost != 0 && !s->cascade) {
            (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                          "dependent privileges exist");
            return err_hint(err, "Use CASCADE to revoke them too.");
        }
        l->items[i].rights &= ~lost;
        l->items[i].options &= ~lost;
    }
    return ST_OK;
}

/* A restore states each grantor, because grants and revocations can leave a list that no order of
 * grants alone would give again. */
static bool copies_grant(const struct change *c, const struct grant_stmt *s)
{
    return s->grantor != NULL && s->act == GRANT_GIVE && !s->defaults && !ddl_checks_bodies(c) &&
           roles_is_superuser(c->catalog, role_of(c));
}

enum status ddl_change_rights(struct change *c, const struct grant_stmt *s, const struct object *o,
                              unsigned rights, struct err *err)
{
    unsigned grantable;
    struct object held = with_table_rights(c, o);
    uint32_t grantor = find_grantor(c, &held, rights, &grantable);
    struct list l = list_of(c, o);
    enum status st = ST_OK;

    if (copies_grant(c, s)) {
        const struct object *stated;

        TRY(ddl_find_role(c, s->grantor, &stated, err));
        grantor = stated->id;
    }
    TRY(check_grantable(c, &held, rights, grantable, s->act == GRANT_TAKE, err));
    rights &= grantable;
    if (rights == 0) /* a write would lock an object of another role, even its database */
        return ST_OK;
    for (size_t i = 0; i < s->roles.n; i++) {
        const struct object *role = NULL;
        uint32_t grantee;
        struct acl_item *a;

        TRY(limit_time(c->env->env, err));
        if (s->roles.items[i].word != ROLE_PUBLIC)
            TRY(ddl_find_role(c, &s->roles.items[i], &role, err));
        grantee = role == NULL ? ACL_PUBLIC : role->id;
        if (role == NULL && s->option && s->act == GRANT_GIVE)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                           "grant options can only be granted to roles");
        if (s->act == GRANT_TAKE) {
            TRY(take(c, s, o, &l, &(struct acl_item){grantee, grantor, rights, rights}, err));
            continue;
        }
        if (s->option && grantor != o->owner && !copies_grant(c, s))
            TRY(check_not_circular(c, o, &l, &(struct acl_item){grantee, grantor, rights, rights},
                                   err));
        a = need_item(c, &l, grantee, grantor);
        a->rights |= rights;
        if (s->option)
            a->options |= rights;
    }
    forget_empty(&l);
    TRY(put_list(c, o, &l, err));
out:
    return st;
}

/* All that the statement names; those that a kind of object does not have are an error. */
enum status ddl_read_rights(const struct grant_stmt *s, const struct object *o, unsigned *out,
                            struct err *err)
{
    unsigned all = rights_of_kind(o->kind);

    *out = s->rights.n == 0 ? all : 0;
    for (size_t i = 0; i < s->rights.n; i++) {
        const char *name = s->rights.items[i].name;
        unsigned right = rights_named(name, strlen(name));

        if (s->columns[i].n > 0)
            continue;

        if (right == 0)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "unrecognized privilege type \"%s\"", name);
        for (unsigned k = 0; (right & ~all) != 0 && rights_name(k) != NULL; k++)
            if (right == 1u << k)
                return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                               "invalid privilege type %s for %s", rights_name(k),
                               o->kind == OBJECT_VIEW ? "table" : object_kind_name(o->kind));
        *out |= right;
    }
    return ST_OK;
}

static enum status change_one(struct change *c, const struct grant_stmt *s, const struct object *o,
                              struct err *err)
{
    unsigned rights;
    enum status st = ST_OK;

    TRY(ddl_read_rights(s, o, &rights, err));
    if (rights != 0)
        TRY(ddl_change_rights(c, s, o, rights, err));
    if (rights != 0 && s->act == GRANT_TAKE)
        TRY(ddl_revoke_columns(c, s, o, rights, err));
    TRY(ddl_grant_columns(c, s, o, err));
out:
    return st;
}

static enum status in_schema(struct change *c, const struct grant_stmt *s, const char *name,
                             struct err *err)
{
    uint32_t id = catalog_schema(c->catalog, name);
    enum status st = ddl_check_schema(c->catalog, &(struct qual_name){.schema = name}, err);

    for (size_t i = 0; st == ST_OK && i < c->catalog->n_objects; i++) {
        const struct object *o = &c->catalog->objects[i];
        bool fits = s->on == GRANT_ON_FUNCTION   ? o->function != NULL
                    : s->on == GRANT_ON_SEQUENCE ? o->sequence != NULL
                                                 : o->table != NULL || o->view != NULL;

        if (o->function != NULL && (o->function->procedure ? s->no_procedures : s->no_functions))
            fits = false;
        if (o->schema == id && fits)
            st = change_one(c, s, o, err);
    }
    return st;
}

static enum status find_type(struct change *c, const struct grant_stmt *s,
                             const struct qual_name *name, struct object *out, struct err *err)
{
    const struct object *o;
    enum sql_type type;
    enum status st = ST_OK;

    TRY(ddl_find_type(c, name, &type, &o, err));
    if (s->on == GRANT_ON_DOMAIN && (o == NULL || o->domain == NULL))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a domain",
                       name->name);
    if (o == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "privileges on type \"%s\" are not supported", name->name);
        return err_hint(err, "Only types made by CREATE TYPE or CREATE DOMAIN have privileges.");
    }
    *out = *o;
out:
    return st;
}

static enum status find_object(struct change *c, const struct grant_stmt *s,
                               const struct qual_name *name, struct object *out, struct err *err)
{
    const struct object *o;
    enum status st = ST_OK;

    if (s->on == GRANT_ON_TYPE || s->on == GRANT_ON_DOMAIN)
        return find_type(c, s, name, out, err);
    if (s->on == GRANT_ON_SCHEMA) {
        TRY(ddl_check_schema(c->catalog, &(struct qual_name){.schema = name->name}, err));
        *out = rights_schema(c->catalog, catalog_schema(c->catalog, name->name));
        return ST_OK;
    }
    if (s->on == GRANT_ON_DATABASE) {
        *out = rights_database(c->catalog);
        return strcmp(name->name, out->name) == 0 ? ST_OK
                                                  : ddl_find_database(c, name->name, out, err);
    }
    TRY(ddl_check_schema(c->catalog, name, err));
    o = ddl_find(c, name);
    if (o == NULL)
        return names_missing(&(struct qual_name){.schema = name->schema, .name = name->name}, err);
    if (s->on == GRANT_ON_SEQUENCE && o->sequence == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                       o->name);
    *out = *o;
out:
    return st;
}

/* Owners */

/* In the list the new owner takes the old one's places. */
static void rename_in(struct change *c, struct object *io, uint32_t from, uint32_t to)
{
    struct list l = list_of(c, io), merged = {0};
    struct acl *acl;

    for (size_t i = 0; i < l.n; i++) {
        uint32_t grantee = l.items[i].grantee == from ? to : l.items[i].grantee;
        uint32_t grantor = l.items[i].grantor == from ? to : l.items[i].grantor;
        struct acl_item *a = need_item(c, &merged, grantee, grantor);

        a->rights |= l.items[i].rights;
        a->options |= l.items[i].options;
    }
    acl = arena_alloc(c->mem, sizeof *acl);
    *acl = (struct acl){merged.items, merged.n};
    io->acl = acl;
}

enum status ddl_give_to(struct change *c, const struct object *o, uint32_t owner, struct err *err)
{
    struct object copy = *o;
    enum status st = ST_OK;

    if (o->owner == owner)
        return ST_OK;
    if (o->acl != NULL)
        rename_in(c, &copy, o->owner, owner);
    copy.owner = owner;
    TRY(put_any(c, &copy, err));
    for (size_t i = 0; (o->table != NULL || o->view != NULL) && i < c->catalog->n_objects; i++) {
        const struct object *s = &c->catalog->objects[i];

        if ((s->sequence != NULL && s->sequence->owner == o->id) || column_of(s, o->id))
            TRY(ddl_give_to(c, s, owner, err));
    }
out:
    return st;
}

/* Returns number i of what has an owner and rights, or an object without a name. The session's
 * database is in its catalog under two ids, and comes once, as the last. */
static struct object owned_object(const struct change *c, size_t i)
{
    const struct object *o = &c->catalog->objects[i];

    if (i == c->catalog->n_objects)
        return rights_database(c->catalog);
    if (o->kind == OBJECT_DATABASE ? o->id == CATALOG_THE_DATABASE || o->id == c->env->database
                                   : !object_has(o, OBJECT_HAS_OWNER))
        return (struct object){0};
    return *o;
}

static enum status reassign(struct change *c, uint32_t from, uint32_t to, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i <= c->catalog->n_objects; i++) {
        struct object o = owned_object(c, i);
        bool follows =
            (o.sequence != NULL && o.sequence->owner != 0) || column_of(&o, 0); /* its table */

        if (o.kind == OBJECT_DEFAULTS) /* they are about the role, not its own */
            continue;

        if (o.name == NULL || o.owner != from || follows ||
            (o.kind == OBJECT_DATABASE && database_is_staged(&o)))
            continue;
        if (o.kind == OBJECT_DATABASE && from != to)
            st = ddl_check_database_owner(c, to, err);
        if (st == ST_OK)
            st = ddl_give_to(c, &o, to, err);
    }
    return st;
}

static bool mentions(const struct object *o, uint32_t role)
{
    for (size_t i = 0; o->acl != NULL && i < o->acl->n; i++)
        if (o->acl->items[i].grantee == role || o->acl->items[i].grantor == role)
            return true;
    return false;
}

static bool is_one_of(const uint32_t *roles, size_t n, uint32_t role)
{
    for (size_t i = 0; i < n; i++)
        if (roles[i] == role)
            return true;
    return false;
}

/* As in REVOKE, a grant is for its grantor or the owner to take back. Warns otherwise. */
static bool may_revoke(const struct change *c, const struct object *o, const struct acl_item *a)
{
    const struct object *table = column_of(o, 0) ? catalog_object_by_id(c->catalog, o->schema) : o;

    if (o->kind == OBJECT_DEFAULTS || rights_owns(c->catalog, role_of(c), table) ||
        roles_has_rights_of(c->catalog, role_of(c), a->grantor))
        return true;
    ddl_notice(c->env, SQLSTATE_PRIVILEGE_NOT_REVOKED, "WARNING",
               "no privileges could be revoked for \"%s\"", table->name);
    return false;
}

/* Their rights on what is left, and those that they have given. All roles at once: an object is
 * written only once. */
static enum status drop_rights(struct change *c, const uint32_t *roles, size_t n, struct err *err)
{
    struct catalog *left = NULL;
    enum status st = ddl_catalog_so_far(c, &left, err);

    for (size_t i = 0; st == ST_OK && i <= c->catalog->n_objects; i++) {
        struct object o = owned_object(c, i);
        const struct object *now;
        bool mentioned = false, revoked = false;
        struct list l;
        /* A database stays with its owner, and so does what that has granted. */
        uint32_t kept = o.kind == OBJECT_DATABASE ? o.owner : 0;

        for (size_t k = 0; k < n; k++)
            mentioned |= roles[k] != kept && mentions(&o, roles[k]);
        if (!mentioned)
            continue;
        now = o.kind == OBJECT_DATABASE ? &o : catalog_object_by_id(left, o.id);
        if (now == NULL)
            continue;
        l = list_of(c, &o);
        for (struct acl_item *a = l.items; a < l.items + l.n; a++) {
            if (((a->grantee != kept && is_one_of(roles, n, a->grantee)) ||
                 (a->grantor != kept && is_one_of(roles, n, a->grantor))) &&
                may_revoke(c, &o, a)) {
                a->rights = 0;
                revoked = true;
            }
        }
        if (!revoked) /* a write would lock an object of another role, even its database */
            continue;
        forget_empty(&l);
        st = put_list(c, o.table != NULL ? &o : now, &l, err); /* it finds a table's latest copy */
    }
    catalog_unref(left);
    return st;
}

/* Databases stay, and so do temporary objects. What is part of a table goes with that. */
static bool is_dropped_alone(const struct object *o)
{
    return o->name != NULL && o->name[0] != '\0' && !catalog_is_temp(o->id) &&
           !object_has(o, OBJECT_IS_PART) && o->kind != OBJECT_PUBLICATION &&
           o->kind != OBJECT_DATABASE && (o->sequence == NULL || o->sequence->owner == 0);
}

static enum status drop_owned(struct change *c, const uint32_t *roles, size_t n, bool cascade,
                              struct err *err)
{
    const struct object **owned = arena_alloc(c->mem, (c->catalog->n_objects + 1) * sizeof *owned);
    size_t n_owned = 0;
    enum status st;

    TRY(ddl_drop_policy_roles(c, roles, n, err));
    for (size_t i = 0; i < n; i++)
        TRY(ddl_drop_publications_of(c, roles[i], err));
    for (size_t i = 0; i < c->catalog->n_objects; i++) {
        struct object o = owned_object(c, i);

        if (is_dropped_alone(&o) && is_one_of(roles, n, o.owner))
            owned[n_owned++] = &c->catalog->objects[i];
    }
    if (n_owned > 0)
        TRY(ddl_drop_objects(c, owned, n_owned, cascade, err));
    TRY(drop_rights(c, roles, n, err));
out:
    return st;
}

static enum status change_owned(struct change *c, const struct grant_stmt *s, struct err *err)
{
    uint32_t *ids = arena_alloc(c->mem, (s->roles.n + 1) * sizeof *ids);
    const struct object *role, *heir = NULL;
    enum status st = ST_OK;

    if (s->act == OWNED_REASSIGN)
        TRY(ddl_find_role(c, &s->heir, &heir, err));
    for (size_t i = 0; i < s->roles.n; i++) {
        TRY(ddl_find_role(c, &s->roles.items[i], &role, err));
        if (role->id < CATALOG_FIRST_ID)
            return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                           "cannot %s objects owned by role %s because they are required by the "
                           "database system",
                           heir != NULL ? "reassign ownership of" : "drop", role->name);
        if (!roles_has_rights_of(c->catalog, role_of(c), role->id) ||
            (heir != NULL && !roles_has_rights_of(c->catalog, role_of(c), heir->id)))
            return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                           "permission denied to %s",
                           heir != NULL ? "reassign objects" : "drop objects");
        if (heir != NULL)
            TRY(reassign(c, role->id, heir->id, err));
        ids[i] = role->id;
    }
    if (heir == NULL)
        TRY(drop_owned(c, ids, s->roles.n, s->cascade, err));
out:
    return st;
}

/* How many objects of other databases belong to the role, or name it. */
static size_t count_elsewhere(const struct change *c, const struct object *role)
{
    struct catalog *all = catalog_of_database(c->catalog, 0);
    size_t n = 0;

    for (size_t i = 0; i < all->n_objects; i++) {
        const struct object *o = &all->objects[i];

        /* A lookup locks the object, which would wait for other tenants' schema changes. */
        if (o->owner != role->id && !mentions(o, role->id) &&
            (o->policy == NULL || !row_policy_lists(o->policy, role->id)))
            continue;
        /* In the catalog of another database, the id of the first one is taken. */
        n += o->id == CATALOG_THE_DATABASE ? c->env->database != 0 && c->env->database != o->id
                                           : catalog_object_by_id(c->catalog, o->id) == NULL;
    }
    catalog_unref(all);
    return n;
}

enum status ddl_check_role_unused(struct change *c, const struct object *role, struct err *err)
{
    struct buf lines = {0};
    size_t n = 0, elsewhere = count_elsewhere(c, role);
    const char *line;

    for (size_t i = 0; i <= c->catalog->n_objects; i++) {
        struct object o = owned_object(c, i);

        if (o.name == NULL || (o.owner != role->id && !mentions(&o, role->id)))
            continue;
        line = arena_printf(c->mem, "%s%s %s %s", n++ == 0 ? "" : "\n",
                            o.owner == role->id ? "owner of" : "privileges for",
                            object_kind_name(o.kind), name_of(c, &o));
        buf_put(&lines, line, strlen(line));
    }
    for (const struct object *o = c->catalog->objects;
         o < c->catalog->objects + c->catalog->n_objects; o++) {
        if (o->policy != NULL && row_policy_lists(o->policy, role->id))
            buf_printf(&lines, "%starget of %s", n++ == 0 ? "" : "\n", ddl_show_policy(c, o));
    }
    if (elsewhere > 0) {
        line = arena_printf(c->mem, "%s%zu objects in other databases", n++ == 0 ? "" : "\n",
                            elsewhere);
        buf_put(&lines, line, strlen(line));
    }
    if (n > 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "role \"%s\" cannot be dropped because some objects depend on it",
                      role->name);
        (void)err_detail(err, "%.*s", (int)lines.len, (const char *)lines.ptr); /* cut if longer */
    }
    buf_fini(&lines);
    return n > 0 ? ST_REJECT : ST_OK;
}

static enum status check_grantor(struct change *c, const struct role_name *name, struct err *err)
{
    const struct object *role;
    enum status st = ddl_find_role(c, name, &role, err);

    if (st != ST_OK || role->id == role_of(c))
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "grantor must be current user");
    return err_hint(err, "Use SET ROLE to act as the grantor.");
}

enum status ddl_grant(struct change *c, const void *stmt, struct err *err)
{
    const struct grant_stmt *s = stmt;
    struct object o;
    enum status st = ST_OK;

    if (s->act == OWNED_REASSIGN || s->act == OWNED_DROP)
        return change_owned(c, s, err);
    if (s->grantor != NULL && !copies_grant(c, s))
        TRY(check_grantor(c, s->grantor, err));
    if (s->defaults)
        return ddl_default_rights(c, s, err);
    for (size_t i = 0; i < s->objects.n; i++) {
        const struct qual_name *name = &s->objects.items[i];

        TRY(limit_time(c->env->env, err));
        if (s->in_schema) {
            TRY(in_schema(c, s, name->name, err));
            continue;
        }
        TRY(find_object(c, s, name, &o, err));
        TRY(change_one(c, s, &o, err));
    }
out:
    return st;
}
