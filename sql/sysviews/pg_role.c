/* pg_authid, pg_auth_members, and the views on them: pg_roles, pg_user, pg_shadow, pg_group. */
#include <stdlib.h>

#include "sql/catalog/rights.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/shared_names.h"
#include "sql/services/activity/usage.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/array.h"

static const char hidden[] = "********";

/* What is kept of passwords is for superusers alone. */
static enum status check_secret(const struct virtual_source *from, const char *what,
                                struct err *err)
{
    return from->env->user == NULL || from->env->user->superuser
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied for %s", what);
}

static void put_until(struct datum *cell, const struct role *r)
{
    cell->null = !r->expires;
    cell->i = r->valid_until_us;
}

void pg_put_acl(struct datum *cell, const struct virtual_source *from, const struct object *o,
                struct arena *mem)
{
    struct buf items = {0}, one = {0};
    struct acl_item room[RIGHTS_DEFAULT_MAX];
    struct acl list = rights_list(o, room);
    struct array_shape shape;

    if (o->acl == NULL && o->id != CATALOG_PUBLIC) /* whose default is no other schema's */
        return;
    for (size_t i = 0; i < list.n; i++) {
        buf_reset(&one);
        rights_put_item(&one, from->catalog, from->env->user, &list.items[i]);
        array_put(&items, &(struct datum){.type = TYPE_TEXT, .s = buf_bytes(&one)});
    }
    shape = array_shape_of(list.n);
    if (array_make(type_array_of(TYPE_TEXT), &shape, &items, from->env, mem, cell, NULL) != ST_OK)
        cell->null = true; /* longer than any text may be */
    buf_fini(&one);
    buf_fini(&items);
}

PG_TABLE(authid, PG_AUTHID);

static enum status fill_authid(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    const struct object *o;
    size_t at = 0;
    enum status st = ST_OK;

    TRY(check_secret(from, "table pg_authid", err));
    while ((o = roles_next(from->catalog, &at)) != NULL) {
        struct datum *row = PG_ROW(out, authid);

        row[pg_authid_oid].i = pg_role_oid(o->id);
        row[pg_authid_rolname].s =
            bytes_str(shared_role_shown(from->catalog, from->env->user, o->id, out->mem));
        row[pg_authid_rolsuper].b = role_has(o, ROLE_SUPERUSER);
        row[pg_authid_rolinherit].b = role_has(o, ROLE_INHERIT);
        row[pg_authid_rolcreaterole].b = role_has(o, ROLE_CREATEROLE);
        row[pg_authid_rolcreatedb].b = role_has(o, ROLE_CREATEDB);
        row[pg_authid_rolcanlogin].b = role_has(o, ROLE_LOGIN);
        row[pg_authid_rolreplication].b = role_has(o, ROLE_REPLICATION);
        row[pg_authid_rolbypassrls].b = role_has(o, ROLE_BYPASSRLS);
        row[pg_authid_rolconnlimit].i = o->role->connections;
        pg_put_text(&row[pg_authid_rolpassword], o->role->verifier);
        put_until(&row[pg_authid_rolvaliduntil], o->role);
    }
out:
    return st;
}

PG_TABLE(db_role_setting, PG_DB_ROLE_SETTING);

static bool is_like(const struct object *a, const struct object *b)
{
    return a->kind == OBJECT_SETTING && b->kind == OBJECT_SETTING && a->schema == b->schema &&
           strncmp(a->name, b->name, (size_t)(strchr(b->name, ':') + 1 - b->name)) == 0;
}

static size_t prefix_length(const struct object *setting)
{
    return (size_t)(strchr(setting->name, ':') + 1 - setting->name);
}

/* Stands for what ALTER ROLE or ALTER DATABASE ... SET has stored for that role or database. */
static struct object plain_settings(uint32_t of)
{
    return (struct object){.kind = OBJECT_SETTING, .schema = of, .name = SETTING_PLAIN};
}

static bool is_database(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    return id == CATALOG_THE_DATABASE || (o != NULL && o->kind == OBJECT_DATABASE);
}

/* Returns the database to which a setting is confined, or 0. */
static uint32_t database_of(const struct catalog *c, const struct object *setting)
{
    return is_database(c, setting->schema) &&
                   strncmp(setting->name, SETTING_PLAIN, prefix_length(setting)) == 0
               ? setting->schema
               : role_setting_database(setting->name);
}

/* A dump needs the settings of its own database as they are, even if they are not UTF-8. */
static const char *setting_text(const struct virtual_source *from, const struct object *setting,
                                struct arena *mem)
{
    const uint32_t database = database_of(from->catalog, setting);
    const char *text =
        arena_printf(mem, "%s=%s", setting->name + prefix_length(setting), setting->comment);

    return from->env->usage != NULL && database == from->env->usage->database
               ? text
               : shared_text_shown(from->catalog, database, text, mem);
}

/* All that a role, or the database, says in the same way as `like`: {name=value,...}; NULL if that is nothing. */
static void put_config(struct datum *cell, const struct virtual_source *from,
                       const struct object *like, struct arena *mem)
{
    const struct catalog *c = from->catalog;
    struct buf items = {0};
    const struct object plain = plain_settings(like->schema);
    /* A database's placement policy is shown among its settings. */
    const char *placement = is_like(like, &plain) && is_database(c, like->schema)
                                ? pg_placement_setting(from, like->schema, mem)
                                : NULL;
    struct array_shape shape;
    size_t n = placement != NULL;

    if (placement != NULL)
        array_put(&items, &(struct datum){.type = TYPE_TEXT, .s = bytes_str(placement)});
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (!is_like(o, like))
            continue;
        array_put(&items,
                  &(struct datum){.type = TYPE_TEXT, .s = bytes_str(setting_text(from, o, mem))});
        n++;
    }
    shape = array_shape_of(n);
    if (n == 0 ||
        array_make(type_array_of(TYPE_TEXT), &shape, &items, from->env, mem, cell, NULL) != ST_OK)
        cell->null = true;
    buf_fini(&items);
}

static void put_role_config(struct datum *cell, const struct virtual_source *from,
                            const struct object *role, struct arena *mem)
{
    const struct object plain = plain_settings(role->id);

    put_config(cell, from, &plain, mem);
}

/* One row for each such list. */
static void put_settings(const struct virtual_source *from, struct virtual_rows *out,
                         const struct object *first)
{
    bool all = is_database(from->catalog, first->schema);
    uint32_t database = database_of(from->catalog, first);
    struct datum *row = PG_ROW(out, db_role_setting);

    if (database != 0)
        row[pg_db_role_setting_setdatabase].i =
            database != CATALOG_THE_DATABASE ? pg_oid(database) : PG_DATABASE;
    if (!all)
        row[pg_db_role_setting_setrole].i = pg_role_oid(first->schema);
    put_config(&row[pg_db_role_setting_setconfig], from, first, out->mem);
}

/* A database needs a row for its policy, even if it has no settings. */
static void put_placement_alone(const struct virtual_source *from, struct virtual_rows *out,
                                uint32_t database)
{
    const struct object plain = plain_settings(database);
    size_t n;

    (void)catalog_children(from->catalog, database, SETTING_PLAIN, &n);
    if (n == 0 && pg_placement_setting(from, database, out->mem) != NULL)
        put_settings(from, out, &plain);
}

static enum status fill_db_role_setting(const struct virtual_source *from, struct virtual_rows *out,
                                        struct err *err)
{
    const struct object *objects = from->catalog->objects;

    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        size_t k = objects[i].kind == OBJECT_SETTING ? 0 : i + 1;

        while (k < i && !is_like(&objects[k], &objects[i]))
            k++;
        if (k == i)
            put_settings(from, out, &objects[i]);
        if (objects[i].kind == OBJECT_PLACEMENT && is_database(from->catalog, objects[i].schema))
            put_placement_alone(from, out, objects[i].schema);
    }
    return ST_OK;
}

PG_TABLE(default_acl, PG_DEFAULT_ACL);

static enum status fill_default_acl(const struct virtual_source *from, struct virtual_rows *out,
                                    struct err *err)
{
    (void)err;
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = &from->catalog->objects[i];
        struct datum *row;
        uint32_t schema;

        if (o->kind != OBJECT_DEFAULTS)
            continue;
        schema = catalog_defaults_schema(from->catalog, o);
        row = PG_ROW(out, default_acl);
        row[pg_default_acl_oid].i = pg_oid(o->id);
        row[pg_default_acl_defaclrole].i = pg_role_oid(o->owner);
        row[pg_default_acl_defaclnamespace].i = schema == 0 ? 0 : pg_oid(schema);
        row[pg_default_acl_defaclobjtype].s = pg_letter(out->mem, o->name[0]);
        pg_put_acl(&row[pg_default_acl_defaclacl], from, o, out->mem);
    }
    return ST_OK;
}

PG_TABLE(roles, PG_ROLES);

static enum status fill_roles(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    const struct object *o;
    size_t at = 0;

    (void)err;
    while ((o = roles_next(from->catalog, &at)) != NULL) {
        struct datum *row = PG_ROW(out, roles);

        row[pg_roles_oid].i = pg_role_oid(o->id);
        row[pg_roles_rolname].s =
            bytes_str(shared_role_shown(from->catalog, from->env->user, o->id, out->mem));
        row[pg_roles_rolsuper].b = role_has(o, ROLE_SUPERUSER);
        row[pg_roles_rolinherit].b = role_has(o, ROLE_INHERIT);
        row[pg_roles_rolcreaterole].b = role_has(o, ROLE_CREATEROLE);
        row[pg_roles_rolcreatedb].b = role_has(o, ROLE_CREATEDB);
        row[pg_roles_rolcanlogin].b = role_has(o, ROLE_LOGIN);
        row[pg_roles_rolreplication].b = role_has(o, ROLE_REPLICATION);
        row[pg_roles_rolbypassrls].b = role_has(o, ROLE_BYPASSRLS);
        row[pg_roles_rolconnlimit].i = o->role->connections;
        pg_put_text(&row[pg_roles_rolpassword], hidden);
        put_until(&row[pg_roles_rolvaliduntil], o->role);
        put_role_config(&row[pg_roles_rolconfig], from, o, out->mem);
    }
    return ST_OK;
}

PG_TABLE(auth_members, PG_AUTH_MEMBERS);

static enum status fill_auth_members(const struct virtual_source *from, struct virtual_rows *out,
                                     struct err *err)
{
    const struct object *o;
    size_t at = 0;

    (void)err;
    while ((o = roles_next(from->catalog, &at)) != NULL)
        for (size_t i = 0; i < o->role->n_of; i++) {
            struct datum *row = PG_ROW(out, auth_members);

            row[pg_auth_members_roleid].i = pg_role_oid(o->role->of[i].role);
            row[pg_auth_members_member].i = pg_role_oid(o->id);
            row[pg_auth_members_grantor].i = pg_role_oid(o->role->of[i].grantor);
            row[pg_auth_members_admin_option].b = o->role->of[i].admin;
        }
    return ST_OK;
}

/* pg_user and pg_shadow: those who can log in. */

PG_TABLE(user, PG_USER);

static void put_users(const struct virtual_source *from, struct virtual_rows *out, bool secrets)
{
    const struct object *o;
    size_t at = 0;

    while ((o = roles_next(from->catalog, &at)) != NULL) {
        struct datum *row;

        if (!role_has(o, ROLE_LOGIN))
            continue;
        row = PG_ROW(out, user);
        row[pg_user_usename].s =
            bytes_str(shared_role_shown(from->catalog, from->env->user, o->id, out->mem));
        row[pg_user_usesysid].i = pg_role_oid(o->id);
        row[pg_user_usecreatedb].b = role_has(o, ROLE_CREATEDB);
        row[pg_user_usesuper].b = role_has(o, ROLE_SUPERUSER);
        row[pg_user_userepl].b = role_has(o, ROLE_REPLICATION);
        row[pg_user_usebypassrls].b = role_has(o, ROLE_BYPASSRLS);
        pg_put_text(&row[pg_user_passwd], secrets ? o->role->verifier : hidden);
        put_until(&row[pg_user_valuntil], o->role);
        put_role_config(&row[pg_user_useconfig], from, o, out->mem);
    }
}

static enum status fill_user(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    (void)err;
    put_users(from, out, false);
    return ST_OK;
}

static enum status fill_shadow(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    enum status st = ST_OK;

    TRY(check_secret(from, "view pg_shadow", err));
    put_users(from, out, true);
out:
    return st;
}

PG_TABLE(group, PG_GROUP);

static enum status fill_group(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    const struct object *o, *member;
    int64_t *ids = arena_alloc(out->mem, (from->catalog->n_objects + ROLES_BUILT_IN) * sizeof *ids);
    size_t at = 0;

    (void)err;
    while ((o = roles_next(from->catalog, &at)) != NULL) {
        struct datum *row;
        size_t n = 0, other = 0;

        if (role_has(o, ROLE_LOGIN))
            continue;
        while ((member = roles_next(from->catalog, &other)) != NULL)
            for (size_t i = 0; i < member->role->n_of; i++)
                if (member->role->of[i].role == o->id)
                    ids[n++] = pg_role_oid(member->id);
        row = PG_ROW(out, group);
        row[pg_group_groname].s = bytes_str(shared_name_shown(from->catalog, o->name, out->mem));
        row[pg_group_grosysid].i = pg_role_oid(o->id);
        row[pg_group_grolist].null = false;
        pg_put_numbers(&row[pg_group_grolist], ids, n, out->mem);
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(PG_OID_AUTHID, 'r', authid, fill_authid),
    PG_ENTRY(1261, 'r', auth_members, fill_auth_members),
    PG_ENTRY(826, 'r', default_acl, fill_default_acl),
    PG_ENTRY(2964, 'r', db_role_setting, fill_db_role_setting),
    PG_ENTRY(12000, 'v', roles, fill_roles),
    PG_ENTRY(12010, 'v', group, fill_group),
    PG_ENTRY(12014, 'v', user, fill_user),
    PG_ENTRY_IN(12005, 'v', "pg_catalog", "pg_shadow", user_columns, fill_shadow, 0),
};
const struct pg_tables pg_who = {tables, sizeof tables / sizeof tables[0]};
