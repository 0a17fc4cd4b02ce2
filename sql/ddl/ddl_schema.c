/* CREATE SCHEMA, ALTER SCHEMA. What stands in one knows its id. */
#include "sql/catalog/dump_options.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"

struct object ddl_public_schema(void)
{
    return (struct object){.kind = OBJECT_SCHEMA,
                           .id = CATALOG_PUBLIC,
                           .owner = ROLES_DATABASE_OWNER_ID,
                           .name = CATALOG_SCHEMA};
}

/* Names that have a meaning of their own. */
static enum status check_name(const struct change *c, const char *name, struct err *err)
{
    static const char *const taken[] = {"information_schema", "meridian"};
    bool exists = catalog_schema(c->catalog, name) != 0;

    if (c->env->sequences == NULL && is_staging_name(name)) /* a job's change, not a session's */
        return ST_OK;
    if (strncmp(name, "pg_", 3) == 0 || strncmp(name, "meridian.", 9) == 0 || name[0] == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME, "unacceptable schema name \"%s\"",
                      name);
        return err_detail(err, "The prefix \"%s\" is reserved for system schemas.",
                          name[0] == 'p' ? "pg_" : "meridian.");
    }
    for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++)
        exists |= strcmp(name, taken[i]) == 0;
    if (exists)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_SCHEMA, "schema \"%s\" already exists",
                       name);
    return ST_OK;
}

enum status ddl_create_schema(struct change *c, const void *stmt, struct err *err)
{
    const struct schema_stmt *s = stmt;
    struct object o = {
        .kind = OBJECT_SCHEMA, .version = 1, .owner = c->owner, .name = s->name.name};
    const struct object *owner;
    enum status st = ST_OK;

    if (schema_is_named_by_role(s)) {
        TRY(ddl_find_role(c, s->owner, &owner, err));
        o.name = shared_role_shown(c->catalog, c->func_env.user, owner->id, c->mem);
    }
    if (s->if_not_exists && catalog_schema(c->catalog, o.name) != 0) {
        ddl_notice(c->env, SQLSTATE_DUPLICATE_SCHEMA, "NOTICE",
                   "schema \"%s\" already exists, skipping", o.name);
        return ST_OK;
    }
    TRY(check_name(c, o.name, err));
    if (s->owner != NULL) {
        TRY(ddl_find_role(c, s->owner, &owner, err));
        TRY(ddl_check_member(c, owner, err));
        o.owner = owner->id;
    }
    if (o.owner == c->owner && !is_staging_name(o.name))
        o.acl = ddl_new_acl(c, OBJECT_SCHEMA, 0);
    TRY(ddl_take_id(c, &o.id, err));
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
out:
    return st;
}

enum status ddl_rename_schema(struct change *c, const struct rename_stmt *s, struct err *err)
{
    uint32_t id = catalog_schema(c->catalog, s->name.name);
    const struct object *old = catalog_object_by_id(c->catalog, id);
    struct object o = old != NULL ? *old : ddl_public_schema();
    enum status st = ST_OK;

    if (id == 0)
        return reject_no_schema(s->name.name, 0, err);
    TRY(check_name(c, s->to, err));
    o.name = s->to;
    o.version++;
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
    TRY(ddl_check_meanings(c, old != NULL ? old : &o, err));
    TRY(ddl_follow_index_names(c, (struct index_move){id, .to_schema = s->to}, err));
out:
    return st;
}
