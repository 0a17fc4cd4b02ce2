#include "sql/catalog/rights.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/shared_names.h"
#include "sql/parse/deparse.h"

struct acl rights_list(const struct object *o, struct acl_item room[RIGHTS_DEFAULT_MAX])
{
    unsigned all = rights_of_kind(o->kind);
    unsigned everybody =
        o->id == CATALOG_PUBLIC ? RIGHT_USAGE : object_kinds[o->kind].public_privileges;
    size_t n = 0;

    if (o->acl != NULL)
        return *o->acl;
    if (everybody != 0 && o->kind != OBJECT_SCHEMA)
        room[n++] = (struct acl_item){ACL_PUBLIC, o->owner, everybody, 0};
    room[n++] = (struct acl_item){o->owner, o->owner, all, 0};
    if (everybody != 0 && o->kind == OBJECT_SCHEMA)
        room[n++] = (struct acl_item){ACL_PUBLIC, o->owner, everybody, 0};
    return (struct acl){room, n};
}

/* A job's catalog holds all databases, so pg_database_owner means the owner of the object's. */
static bool has_rights_of(const struct catalog *c, uint32_t role, uint32_t of,
                          const struct object *o)
{
    uint32_t home = of == ROLES_DATABASE_OWNER_ID && role != of ? catalog_home(c, o) : 0;
    const struct object *database =
        home != 0 && home != CATALOG_THE_DATABASE ? catalog_object_by_id(c, home) : NULL;

    return roles_has_rights_of(c, role, database != NULL ? database->owner : of);
}

/* The code of one ownerless copy must not reach another, so that role holds only what PUBLIC does. */
bool rights_owns(const struct catalog *c, uint32_t role, const struct object *o)
{
    return role != ROLES_UNOWNED_ID && (role == o->owner || has_rights_of(c, role, o->owner, o));
}

/* A staged object lacks today's row-level security, and a materialized view cannot have any. */
static bool is_closed_by_restore(const struct catalog *c, const struct object *o)
{
    return is_staging_name(o->kind == OBJECT_SCHEMA ? o->name
                                                    : catalog_schema_name(c, o->schema)) ||
           (object_is_matview(o) && o->owner == ROLES_UNOWNED_ID);
}

/* What pg_read_all_data and pg_write_all_data add to the rights that are held. */
static unsigned data_rights(const struct catalog *c, uint32_t role, const struct object *o,
                            unsigned held)
{
    bool is_relation = o->table != NULL || o->view != NULL || o->sequence != NULL;
    unsigned usage = o->kind == OBJECT_SCHEMA ? RIGHT_USAGE : 0;
    unsigned reads = is_relation ? RIGHT_SELECT : usage;
    unsigned writes = is_relation ? RIGHT_INSERT | RIGHT_UPDATE | RIGHT_DELETE : usage;
    unsigned added = 0;

    if ((reads & ~held) != 0 && roles_has_rights_of(c, role, ROLES_READ_ALL_DATA_ID))
        added |= reads;
    if ((writes & ~held) != 0 && roles_has_rights_of(c, role, ROLES_WRITE_ALL_DATA_ID))
        added |= writes;
    return added == 0 || is_closed_by_restore(c, o) ? 0 : added & rights_of_kind(o->kind);
}

unsigned rights_held(const struct catalog *c, uint32_t role, const struct object *o, bool grantable)
{
    struct acl_item room[RIGHTS_DEFAULT_MAX];
    struct acl list;
    unsigned held = 0;

    if (roles_is_superuser(c, role) || (grantable && rights_owns(c, role, o)))
        return rights_of_kind(o->kind);
    list = rights_list(o, room);
    for (size_t i = 0; i < list.n; i++) {
        const struct acl_item *a = &list.items[i];
        unsigned has = grantable ? a->options : a->rights;

        if ((has & ~held) != 0 &&
            (a->grantee == ACL_PUBLIC ||
             (role != ROLES_UNOWNED_ID && has_rights_of(c, role, a->grantee, o))))
            held |= has;
    }
    return grantable ? held : held | data_rights(c, role, o, held);
}

enum status rights_deny(const struct object *o, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "permission denied for %s %s",
                   o->function != NULL ? function_kind_name(o->function) : object_noun(o), o->name);
}

enum status rights_check(const struct catalog *c, uint32_t role, const struct object *o,
                         unsigned rights, struct err *err)
{
    if (role == o->owner && o->acl == NULL && role != ROLES_UNOWNED_ID)
        return ST_OK;
    return (rights & ~rights_held(c, role, o, false)) == 0 ? ST_OK : rights_deny(o, err);
}

const struct object *rights_column(const struct catalog *c, const struct object *o, uint32_t id)
{
    char name[16];

    (void)snprintf(name, sizeof name, COLUMN_OBJECT, id);
    return catalog_object(c, o->id, name);
}

unsigned rights_on_column(const struct catalog *c, uint32_t role, const struct object *o,
                          uint32_t id)
{
    const struct object *column = rights_column(c, o, id);

    return column != NULL ? rights_held(c, role, column, false) : 0;
}

/* On column i of n, or on any of them where nobody has asked for one in particular. */
static bool held_on_columns(const struct catalog *c, uint32_t role, const struct object *o,
                            unsigned right, const struct column_use *uses, size_t n)
{
    bool asked = false, any = false;

    for (size_t i = 0; i < n; i++) {
        bool held = (rights_on_column(c, role, o, uses[i].id) & right) != 0;

        any |= held;
        if ((uses[i].rights & right) != 0 && !held)
            return false;
        asked |= (uses[i].rights & right) != 0;
    }
    return asked || any;
}

enum status rights_check_columns(const struct catalog *c, uint32_t role, const struct object *o,
                                 unsigned rights, const struct column_use *uses, size_t n,
                                 struct err *err)
{
    unsigned missing;

    if (rights_check(c, role, o, rights, NULL) == ST_OK)
        return ST_OK;
    missing = rights & ~rights_held(c, role, o, false);
    for (unsigned k = 0; rights_name(k) != NULL; k++) {
        if ((missing & 1u << k) != 0 && !held_on_columns(c, role, o, 1u << k, uses, n))
            return rights_deny(o, err);
    }
    return ST_OK;
}

bool rights_user_may(const struct func_env *env, const struct func_user *user, uint32_t relation,
                     const char *column, const char *rights)
{
    struct func_claim q = {.on = column != NULL ? CLAIM_COLUMN : CLAIM_TABLE,
                           .object.oid = pg_oid(relation),
                           .other = true,
                           .rights = bytes_str(rights)};
    bool may = false;

    if (user == NULL || user->superuser)
        return true;
    q.role.oid = pg_role_oid(user->role);
    if (column != NULL)
        q.column.name = bytes_str(column);
    return env->catalog != NULL && env->catalog->may(env->catalog->arg, &q, &may, NULL) == ST_OK &&
           may;
}

/* In a historical read, the session also answers yes if the table showed more then than today. */
bool rights_policies_apply(const struct func_env *env, const struct func_user *user, uint32_t table)
{
    struct func_question q = {.fact = FACT_ROW_SECURITY, .oid = pg_oid(table)};
    struct bytes answer;

    if (user == NULL || user->superuser)
        return false;
    q.part = user->role;
    return env->catalog == NULL ||
           env->catalog->tell(env->catalog->arg, &q, NULL, &answer) != ST_OK ||
           answer.ptr == NULL || answer.ptr[0] == 't';
}

bool rights_error_shows_rows(const struct func_env *env, const struct table *t)
{
    return rights_error_shows_key(env, t, NULL, 0);
}

bool rights_error_shows_key(const struct func_env *env, const struct table *t,
                            const uint16_t *columns, size_t n)
{
    const struct func_user *user = env->user;
    bool may = n > 0;

    while (user != NULL && user->on_behalf != NULL)
        user = user->on_behalf;
    /* A job has no session, and its errors are shown to the table's owner alone. */
    if (env->catalog == NULL)
        return !t->row_security || !t->force_row_security || user == NULL || user->superuser;
    for (size_t i = 0; may && i < n; i++)
        may = !t->columns[columns[i]].hidden &&
              rights_user_may(env, user, t->id, t->columns[columns[i]].name, "SELECT");
    return (may || rights_user_may(env, user, t->id, NULL, "SELECT")) &&
           !rights_policies_apply(env, user, t->id);
}

const struct default_kind *rights_default_kind(size_t i)
{
    static const struct default_kind kinds[] = {
        {GRANT_ON_TABLE, OBJECT_TABLE, 'r', "TABLES", "relations"},
        {GRANT_ON_SEQUENCE, OBJECT_SEQUENCE, 'S', "SEQUENCES", "sequences"},
        {GRANT_ON_FUNCTION, OBJECT_FUNCTION, 'f', "FUNCTIONS", "functions"},
        {GRANT_ON_TYPE, OBJECT_ENUM, 'T', "TYPES", "types"},
        {GRANT_ON_SCHEMA, OBJECT_SCHEMA, 'n', "SCHEMAS", "schemas"}};

    return i < sizeof kinds / sizeof kinds[0] ? &kinds[i] : NULL;
}

const struct default_kind *rights_kind_of_defaults(const struct object *defaults)
{
    size_t i = 0;

    while (rights_default_kind(i)->letter != defaults->name[0] &&
           rights_default_kind(i + 1) != NULL)
        i++;
    return rights_default_kind(i);
}

struct object rights_schema(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    if (o != NULL)
        return *o;
    return (struct object){.kind = OBJECT_SCHEMA,
                           .id = CATALOG_PUBLIC,
                           .owner = ROLES_DATABASE_OWNER_ID,
                           .name = CATALOG_SCHEMA};
}

struct object rights_database(const struct catalog *c)
{
    const struct object *o = catalog_object_by_id(c, CATALOG_THE_DATABASE);

    if (o != NULL)
        return *o;
    return (struct object){.kind = OBJECT_DATABASE,
                           .id = CATALOG_THE_DATABASE,
                           .schema = CATALOG_THE_DATABASE,
                           .owner = CATALOG_SUPERUSER,
                           .name = CATALOG_DATABASE_NAME};
}

static void put_role(struct buf *out, const struct catalog *c, const struct func_user *user,
                     uint32_t id)
{
    const char *name;
    struct arena mem;

    arena_init(&mem, 0);
    name = id == ACL_PUBLIC ? "" : shared_role_shown(c, user, id, &mem);
    if (name == NULL) /* nothing would mean PUBLIC */
        buf_printf(out, "%u", pg_role_oid(id));
    else if (name[0] != '\0')
        deparse_ident(out, name);
    arena_fini(&mem);
}

void rights_put_item(struct buf *out, const struct catalog *c, const struct func_user *user,
                     const struct acl_item *a)
{
    put_role(out, c, user, a->grantee);
    buf_put_u8(out, '=');
    for (unsigned k = 0; rights_name(k) != NULL; k++) {
        if ((a->rights & 1u << k) != 0)
            buf_put_u8(out, (uint8_t)rights_letter(k));
        if ((a->options & 1u << k) != 0)
            buf_put_u8(out, '*');
    }
    buf_put_u8(out, '/');
    put_role(out, c, user, a->grantor);
}
