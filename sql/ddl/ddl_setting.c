/* ALTER ROLE ... SET, ALTER DATABASE ... SET: what sessions begin with. An object for each, which stands in its role or in the
 * database. */
#include "base/check.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/names.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_protection.h"
#include "sql/parse/deparse.h"
#include "sql/services/objectives/objective_setting.h"
#include "sql/services/quota/quota_setting.h"
#include "sql/settings/settings.h"

/* Nobody knows what a parameter of the user's own ("a.b") allows, so it is for superusers, too. */
static bool may_keep(const struct change *c, const char *name)
{
    return ddl_is_free(c) || (!settings_is_restricted(name) && strchr(name, '.') == NULL);
}

/* Of those that stand in the object: all (prefix NULL), or those with the prefix that the role could have set. */
static enum status remove_all(struct change *c, uint32_t of, const char *prefix, struct err *err)
{
    for (size_t i = 0; i < c->catalog->n_objects; i++) {
        const struct object *o = &c->catalog->objects[i];
        enum status st = ST_OK;

        if (o->kind == OBJECT_SETTING && o->schema == of &&
            (prefix == NULL ||
             (strncmp(o->name, prefix, strlen(prefix)) == 0 &&
              strcmp(o->name, PROTECTION_SETTING) != 0 && may_keep(c, o->name + strlen(prefix)))))
            st = ddl_put_text(c, OBJECT_SETTING, of, o->name, NULL, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

/* Of a role or a database. What roles have in a database stands in the roles. */
enum status ddl_forget_settings(struct change *c, const struct object *role, struct err *err)
{
    enum status st = remove_all(c, role->id, NULL, err);

    for (size_t i = 0; st == ST_OK && i < c->catalog->n_objects; i++) {
        const struct object *o = &c->catalog->objects[i];

        if (o->kind == OBJECT_SETTING && role_setting_database(o->name) == role->id)
            st = catalog_delete(c->txn, o->id, err);
    }
    return st;
}

/* value is NULL for RESET, which is always possible. */
static enum status check_quota(const char *prefix, const char *name, const char *value,
                               struct err *err)
{
    enum quota_kind kind = quota_kind_of(name);
    int64_t limit;

    if (value == NULL || kind == QUOTA_KINDS)
        return ST_OK;
    if (strcmp(prefix, SETTING_PLAIN) != 0)
        return quota_misplaced(name, err);
    return quota_parse(kind, value, &limit, err);
}

static enum status check_objective(struct change *c, const char *prefix, const char *name,
                                   const char *value, struct err *err)
{
    if (objective_is_unknown(name)) /* no error: it is a valid custom parameter */
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "\"%s\" sets no objective; the settings are " OBJECTIVE_SETTING_NAMES, name);
    if (!objective_is_setting(name))
        return ST_OK;
    return strcmp(prefix, SETTING_PLAIN) != 0 ? quota_misplaced(name, err)
                                              : objective_check_value(name, value, err);
}

enum status ddl_set(struct change *c, const struct role_stmt *s, struct err *err)
{
    const struct set_stmt *set = s->setting;
    const struct txn_patience how = ddl_patience(c->env);
    const char *prefix =
        s->of == SETTING_OF_ALL && s->database == NULL ? SETTING_FOR_ALL : SETTING_PLAIN;
    char here[ROLE_SETTING_PREFIX_MAX];
    const struct object *role;
    uint32_t of = CATALOG_THE_DATABASE, in = 0;
    const char *value = NULL, *name;
    bool is_restored = false;
    enum status st = ST_OK;

    if (s->database != NULL) {
        struct object database;

        TRY(ddl_find_database(c, s->database, &database, err));
        of = in = database.id;
        is_restored = database_is_staged(&database);
    }
    if (protection_is_set_by(s))
        return ddl_protect_database(c, of, set, err);
    if (s->of == SETTING_OF_ROLE) {
        TRY(ddl_find_role(c, &s->roles.items[0], &role, err));
        if (role->id >= ROLES_DATABASE_OWNER_ID && role->id <= ROLES_UNOWNED_ID && !ddl_is_free(c))
            return err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME, "role name \"%s\" is reserved",
                           role->name);
        if (of != CATALOG_THE_DATABASE)
            TRY(cluster_require(c->env->space, FEATURE_DATABASE_OPTIONS, &how, err));
        if (s->database != NULL)
            prefix = role_setting_prefix(of, here);
        of = role->id;
    }
    if (set->set == SET_RESET_ALL)
        return remove_all(c, of, prefix, err);
    if (!may_keep(c, set->name))
        return settings_deny(set->name, err);
    if (set->set == SET_VALUE)
        value = deparse_setting(set->name, &set->values, c->mem);
    TRY(check_quota(prefix, set->name, value, err));
    if (value != NULL)
        TRY(check_objective(c, prefix, set->name, value, err));
    if (value != NULL && !is_restored) /* a restore must not fail for it */
        TRY(objective_check_room(c->catalog, of, set->name, err));
    if (value != NULL && quota_is_unknown(set->name)) /* no error: it is a valid custom parameter */
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "\"%s\" limits nothing; the quotas are %s, %s, %s and %s", set->name,
                   quota_name(QUOTA_CPU), quota_name(QUOTA_STATEMENTS), quota_name(QUOTA_STORAGE),
                   quota_name(QUOTA_CONNECTIONS));
    name = arena_printf(c->mem, "%s%s", prefix, set->name);
    if (!is_restored) { /* a restore has the stored form already */
        name = shared_text_stored(c->catalog, in, name, c->mem);
        value = shared_text_stored(c->catalog, in, value, c->mem);
    }
    TRY(ddl_put_text(c, OBJECT_SETTING, of, name, value, err));
out:
    return st;
}
