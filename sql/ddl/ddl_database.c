/* CREATE, DROP and ALTER DATABASE. A database is a name for schemas: all are in the one key space, and share roles and transactions. */
#include "sql/ddl/ddl_database.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/database_ancestry.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/protection.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/dry_run_hooks.h"

static enum status check_creator(const struct change *c, struct err *err)
{
    const struct object *by = catalog_object_by_id(c->catalog, c->owner);

    if (ddl_is_free(c) || role_has(by, ROLE_SUPERUSER) || role_has(by, ROLE_CREATEDB))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied to create database");
}

enum status ddl_check_database_owner(const struct change *c, uint32_t owner, struct err *err)
{
    if (owner == ROLES_DATABASE_OWNER_ID) /* the owner of any database would own it */
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                       "role \"" ROLES_DATABASE_OWNER "\" cannot own a database");
    return check_creator(c, err);
}

/* Of the database's own schema public: as of that which is always there, but written down. */
static enum status put_public(struct change *c, uint32_t database, struct err *err)
{
    struct acl_item items[] = {
        {ROLES_DATABASE_OWNER_ID, ROLES_DATABASE_OWNER_ID, RIGHT_USAGE | RIGHT_CREATE, 0},
        {ACL_PUBLIC, ROLES_DATABASE_OWNER_ID, RIGHT_USAGE, 0}};
    const struct acl acl = {items, 2};
    struct object o = {.kind = OBJECT_SCHEMA,
                       .version = 1,
                       .schema = database,
                       .owner = ROLES_DATABASE_OWNER_ID,
                       .name = CATALOG_SCHEMA,
                       .acl = &acl};
    enum status st = ddl_take_id(c, &o.id, err);

    if (st == ST_OK)
        st = catalog_put_object(c->txn, &o, err);
    return st == ST_OK ? ddl_put_text(c, OBJECT_COMMENT, o.id, "", "standard public schema", err)
                       : st;
}

enum status ddl_check_database_name(const struct catalog *c, const char *name, struct err *err)
{
    static const char *const taken[] = {"postgres", "template0", "template1"};
    bool exists = catalog_database(c, name) != 0;

    if (is_staging_database_name(name))
        return err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME,
                       "database name \"%s\" is reserved for restores", name);
    for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++)
        exists |= strcmp(name, taken[i]) == 0;
    return exists ? err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_DATABASE,
                            "database \"%s\" already exists", name)
                  : ST_OK;
}

/* Such a database shows U+00E9 as the byte E9, so its dump could neither create it nor connect. */
enum status ddl_check_byte_database_name(const char *name, struct err *err)
{
    if (strpbrk(name, "\xc2\xc3") == NULL) /* the first bytes of U+0080 to U+00FF */
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "a database in SQL_ASCII cannot have the name \"%s\"", name);
    return err_hint(err, "Choose a name in ASCII.");
}

static enum status check_new(const struct change *c, const char *name, struct err *err)
{
    bool is_jobs = c->env->sequences == NULL;

    return is_jobs && is_staging_database_name(name) && catalog_database(c->catalog, name) == 0
               ? ST_OK
               : ddl_check_database_name(c->catalog, name, err);
}

static enum status choose_encoding(const struct change *c, const struct database_stmt *s,
                                   struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);

    if (s->locale != NULL && !(s->stores_bytes && (strcasecmp(s->locale, "C") == 0 ||
                                                   strcasecmp(s->locale, "POSIX") == 0)))
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "locale \"%s\" is not supported: text is ordered by its bytes, and has the "
                   "letters of %s",
                   s->locale, s->stores_bytes ? "ASCII" : "C.UTF-8");
    return s->stores_bytes ? cluster_require(c->env->space, FEATURE_BYTE_DATABASES, &how, err)
                           : ST_OK;
}

static enum status create(struct change *c, const struct database_stmt *s, struct err *err)
{
    struct object o = {.kind = OBJECT_DATABASE,
                       .version = 1,
                       .schema = CATALOG_THE_DATABASE,
                       .owner = c->owner,
                       .name = shared_name_stored(c->catalog, s->name.name, c->mem),
                       .stores_bytes = s->stores_bytes};
    const struct object *owner;
    enum status st = ST_OK;

    TRY(check_creator(c, err));
    /* pg_dumpall creates every database but "postgres", and then alters it. */
    if (catalog_database(c->catalog, o.name) == CATALOG_THE_DATABASE && !ddl_checks_bodies(c) &&
        !s->stores_bytes) {
        ddl_notice(c->env, SQLSTATE_DUPLICATE_DATABASE, "NOTICE",
                   "database \"%s\" already exists, skipping", o.name);
        return ST_OK;
    }
    TRY(check_new(c, o.name, err));
    if (s->stores_bytes)
        TRY(ddl_check_byte_database_name(o.name, err));
    if (s->owner != NULL) {
        TRY(ddl_find_role(c, s->owner, &owner, err));
        TRY(ddl_check_member(c, owner, err));
        TRY(ddl_check_database_owner(c, owner->id, err));
        o.owner = owner->id;
    }
    TRY(choose_encoding(c, s, err));
    TRY(ddl_take_id(c, &o.id, err));
    c->changed = true;
    TRY(catalog_put_object(c->txn, &o, err));
    TRY(put_public(c, o.id, err));
out:
    return st;
}

/* Whatever stands in its schemas. */
static enum status empty(struct change *c, uint32_t database, struct err *err)
{
    struct catalog *was = c->catalog, *own = catalog_of_database(was, database);
    struct catalog *named = c->named;
    void (*notice)(void *, const struct err *, const char *) = c->own_env.notice;
    struct drop_stmt drop = {.drop = DROP_SCHEMA, .cascade = true};
    struct qual_name *names = arena_zalloc(c->mem, (own->n_objects + 1) * sizeof *names);
    enum status st;

    for (size_t i = 0; i < own->n_objects; i++)
        if (own->objects[i].kind == OBJECT_SCHEMA && own->objects[i].name[0] != '\0')
            names[drop.names.n++].name = own->objects[i].name;
    drop.names.items = names;
    c->catalog = own;
    c->named = own;
    c->own_env.notice = NULL; /* it would be a long list */
    st = drop.names.n == 0 ? ST_OK : ddl_drop(c, &drop, err);
    /* Extensions in pg_catalog, and their comments, go with no schema. */
    for (size_t i = 0; st == ST_OK && i < own->n_objects; i++) {
        const struct object *o = &own->objects[i];
        const struct object *of =
            o->kind == OBJECT_COMMENT ? catalog_object_by_id(own, o->schema) : o;

        if (of != NULL && of->extension != NULL && of->extension->schema == 0)
            st = catalog_delete(c->txn, o->id, err);
    }
    c->own_env.notice = notice;
    c->named = named;
    c->catalog = was;
    catalog_unref(own);
    return st;
}

/* Default privileges for the whole of it. */
static enum status forget_defaults(struct change *c, uint32_t database, struct err *err)
{
    struct catalog *all = catalog_of_database(c->catalog, 0);
    enum status st = ST_OK;

    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++)
        if (o->kind == OBJECT_DEFAULTS && catalog_defaults_scope(o) == database)
            TRY(catalog_delete(c->txn, o->id, err));
out:
    catalog_unref(all);
    return st;
}

static enum status missing(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist",
                   name);
}

/* Its owner is that of the restored time, who may have no access to the rows today. */
static enum status check_not_staged(const struct change *c, const struct object *o, struct err *err)
{
    if (!database_is_staged(o) || ddl_is_free(c) || roles_is_superuser(c->catalog, c->owner))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied for database %s, which a restore is building", o->name);
}

static enum status drop_it(struct change *c, const struct database_stmt *s, struct err *err)
{
    uint32_t id = catalog_database(c->catalog, s->name.name);
    const struct object *o = catalog_object_by_id(c->catalog, id);
    enum status st = ST_OK;

    if (id == 0 && s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "database \"%s\" does not exist, skipping",
                   s->name.name);
        return ST_OK;
    }
    if (id == 0)
        return missing(s->name.name, err);
    if (id == c->env->database)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                       "cannot drop the currently open database");
    if (id == CATALOG_THE_DATABASE)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "database \"%s\" cannot be dropped", s->name.name);
    TRY(ddl_check_owner(c, o, err));
    TRY(check_not_staged(c, o, err));
    TRY(protection_check_database(c->catalog, o, err));
    c->changed = true;
    if (c->env->dry_run != NULL)
        dry_run_note(c->env->dry_run, "Sessions that write in the database are terminated.");
    TRY(empty(c, id, err));
    TRY(ddl_forget_settings(c, o, err));
    TRY(ddl_put_text(c, OBJECT_PLACEMENT, id, PLACEMENT_OF_WHOLE, NULL, err));
    TRY(ddl_put_text(c, OBJECT_COMMENT, id, ANCESTRY_OBJECT, NULL, err));
    TRY(forget_defaults(c, id, err));
    TRY(ddl_drop_publications(c, id, err));
    TRY(catalog_delete(c->txn, id, err));
out:
    return st;
}

enum status ddl_find_database(const struct change *c, const char *name, struct object *out,
                              struct err *err)
{
    uint32_t id =
        catalog_database(c->catalog, strcmp(name, "postgres") == 0 ? CATALOG_DATABASE_NAME : name);

    if (id == 0)
        return missing(name, err);
    /* In the catalog of another one that id is the other's own. */
    if (id == CATALOG_THE_DATABASE && c->env->database != 0 && c->env->database != id) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "database \"%s\" cannot be changed from another database", name);
        return err_hint(err, "Connect to it first.");
    }
    *out = id == CATALOG_THE_DATABASE ? rights_database(c->catalog)
                                      : *catalog_object_by_id(c->catalog, id);
    return check_not_staged(c, out, err);
}

/* pg_dumpall sets the owner of the first database while it is connected to another one. The rest of
 * the change then takes the locks that it would take in a session of the first. */
static enum status find_for_new_owner(struct change *c, const char *name, struct object *out,
                                      struct err *err)
{
    struct catalog *all;

    if (c->env->database == 0 || catalog_database(c->catalog, name) != CATALOG_THE_DATABASE)
        return ddl_find_database(c, name, out, err);
    c->own_env.database = CATALOG_THE_DATABASE;
    all = catalog_of_database(c->catalog, 0);
    *out = rights_database(all);
    catalog_unref(all); /* c->catalog keeps it */
    return ST_OK;
}

/* Another owner, or another name. */
static enum status alter(struct change *c, const struct database_stmt *s, struct err *err)
{
    const struct object *owner;
    struct object o;
    enum status st = ST_OK;

    TRY(s->act == DATABASE_OWNER ? find_for_new_owner(c, s->name.name, &o, err)
                                 : ddl_find_database(c, s->name.name, &o, err));
    TRY(ddl_check_owner(c, &o, err));
    if (s->act == DATABASE_OWNER) {
        TRY(ddl_find_role(c, s->owner, &owner, err));
        TRY(ddl_check_member(c, owner, err));
        if (owner->id != o.owner)
            TRY(ddl_check_database_owner(c, owner->id, err));
        return ddl_give_to(c, &o, owner->id, err);
    }
    if (o.id == CATALOG_THE_DATABASE || o.id == c->env->database)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       o.id == CATALOG_THE_DATABASE ? "database \"%s\" cannot be renamed"
                                                    : "current database cannot be renamed",
                       o.name);
    TRY(check_creator(c, err));
    o.name = shared_name_stored(c->catalog, s->to.name, c->mem);
    TRY(check_new(c, o.name, err));
    if (o.stores_bytes)
        TRY(ddl_check_byte_database_name(o.name, err));
    o.version++;
    c->changed = true;
    TRY(catalog_put_object(c->txn, &o, err));
out:
    return st;
}

enum status ddl_database(struct change *c, const void *stmt, struct err *err)
{
    const struct database_stmt *s = stmt;

    switch (s->act) {
    case DATABASE_CREATE:
        return create(c, s, err);
    case DATABASE_DROP:
        return drop_it(c, s, err);
    case DATABASE_OWNER:
    case DATABASE_RENAME:
        break;
    }
    return alter(c, s, err);
}
