#include "sql/session/audit_content.h"

#include "base/text.h"
#include "sql/catalog/protection.h"
#include "sql/func/func.h"
#include "sql/parse/ast_backup.h"
#include "sql/parse/ast_collation.h"
#include "sql/parse/ast_policy.h"
#include "sql/parse/ast_publication.h"
#include "sql/parse/deparse.h"
#include "sql/parse/option_value.h"
#include "sql/parse/parse.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/services/objectives/objective_setting.h"
#include "sql/services/quota/quota_setting.h"
#include "sql/settings/settings.h"

struct content {
    struct audit_record *r;
    const struct func_user *who;
    struct arena mem;
};

/* Names */

const char *audit_role_text(const struct role_name *r, const struct func_user *who)
{
    return r->word == ROLE_NAMED     ? r->name
           : r->word == ROLE_CURRENT ? who->current
           : r->word == ROLE_SESSION ? who->session
                                     : "public";
}

static const char *role_text(const struct content *c, const struct role_name *role)
{
    return role == NULL ? NULL : audit_role_text(role, c->who);
}

static void put_roles(struct content *c, const char *key, const struct role_names *roles)
{
    for (size_t i = 0; i < roles->n; i++)
        audit_put_item(c->r, key, role_text(c, &roles->items[i]));
}

/* Names are quoted as in SQL, so that a dot in one cannot pass for a schema. */
static const char *name_text(struct content *c, const char *schema, const char *name)
{
    struct buf text = {0};

    if (name == NULL)
        return NULL;
    if (schema != NULL) {
        deparse_ident(&text, schema);
        buf_put_u8(&text, '.');
    }
    deparse_ident(&text, name);
    return buf_finish(&text, &c->mem);
}

static void put_object(struct content *c, const char *schema, const char *name)
{
    audit_put_item(c->r, "objects", name_text(c, schema, name));
}

static void put_subjects(struct content *c, const struct stmt *stmt)
{
    const struct stmt_subjects all = stmt_subjects(stmt);

    for (size_t i = 0; i < all.n; i++) {
        if (all.names != NULL)
            put_object(c, all.names[i].schema, all.names[i].name);
        else if (stmt->kind == STMT_CREATE_SCHEMA && schema_is_named_by_role(stmt->schema))
            put_object(c, NULL, role_text(c, stmt->schema->owner));
        else
            put_object(c, NULL, all.plain_names[i].name);
    }
}

static void put_flag(struct content *c, const char *key, bool is_set)
{
    if (is_set)
        audit_put_bool(c->r, key, true);
}

/* Roles */

static void put_attributes(struct content *c, const struct role_stmt *s)
{
    static const struct {
        enum role_attribute bit;
        const char *name;
    } attributes[] = {{ROLE_SUPERUSER, "SUPERUSER"},   {ROLE_INHERIT, "INHERIT"},
                      {ROLE_CREATEROLE, "CREATEROLE"}, {ROLE_CREATEDB, "CREATEDB"},
                      {ROLE_LOGIN, "LOGIN"},           {ROLE_REPLICATION, "REPLICATION"},
                      {ROLE_BYPASSRLS, "BYPASSRLS"}};

    for (size_t i = 0; i < sizeof attributes / sizeof *attributes; i++) {
        if ((s->set & attributes[i].bit) != 0)
            audit_put_item(c->r, "attributes",
                           arena_printf(&c->mem, "%s%s", (s->on & attributes[i].bit) ? "" : "NO",
                                        attributes[i].name));
    }
    if (s->has_password)
        audit_put_text(c->r, "password",
                       s->password != NULL && s->password[0] != '\0' ? "set" : "removed");
    if (s->has_connections)
        audit_put_number(c->r, "connection_limit", s->connections);
    audit_put_text(c->r, "valid_until", s->valid_until);
}

/* Applications keep secrets in parameters of their own, whose names have a dot. */
static bool may_hold_secret(const char *name)
{
    return strchr(name, '.') != NULL && !settings_is_restricted(name) &&
           quota_kind_of(name) == QUOTA_KINDS && !objective_is_setting(name);
}

static void put_setting(struct content *c, const struct role_stmt *s)
{
    const struct set_stmt *set = s->setting;

    audit_put_text(c->r, "in_database", s->database);
    if (set->set != SET_VALUE) {
        audit_put_text(c->r, "reset", set->set == SET_RESET_ALL ? "ALL" : set->name);
        return;
    }
    audit_put_text(c->r, "set", set->name);
    if (!may_hold_secret(set->name))
        audit_put_text(c->r, "value", deparse_setting(set->name, &set->values, &c->mem));
}

static void describe_database_protection(struct content *c, const struct role_stmt *s)
{
    bool protects = false;

    c->r->event = "protection.change";
    put_object(c, NULL, s->database);
    if (setting_truth(s->setting, &c->mem, &protects, NULL) == ST_OK)
        audit_put_bool(c->r, "protected", protects);
}

static void describe_role(struct content *c, const struct role_stmt *s)
{
    if (protection_is_set_by(s)) {
        describe_database_protection(c, s);
        return;
    }
    c->r->event = "role.change";
    if (s->act != ROLE_SETTING || s->of == SETTING_OF_ROLE)
        put_roles(c, "roles", &s->roles);
    if (s->act == ROLE_SETTING) {
        put_setting(c, s);
        return;
    }
    put_attributes(c, s);
    audit_put_text(c->r, "new_name", s->to);
    put_roles(c, "in_roles", &s->in);
    put_roles(c, "members", &s->members);
    put_roles(c, "admins", &s->admins);
    if (s->act == ROLE_GRANT || s->act == ROLE_REVOKE)
        audit_put_text(c->r, "action", s->act == ROLE_GRANT ? "grant" : "revoke");
    put_flag(c, "admin_option", s->admin);
    audit_put_text(c->r, "grantor", role_text(c, s->grantor));
}

/* Privileges */

static void put_privileges(struct content *c, const struct grant_stmt *s)
{
    if (s->rights.n == 0)
        audit_put_item(c->r, "privileges", "all");
    for (size_t i = 0; i < s->rights.n; i++) {
        const char *right = s->rights.items[i].name;
        size_t n_columns = s->columns != NULL ? s->columns[i].n : 0;

        if (n_columns == 0)
            audit_put_item(c->r, "privileges", right);
        for (size_t k = 0; k < n_columns; k++)
            audit_put_item(c->r, "privileges",
                           arena_printf(&c->mem, "%s(%s)", right,
                                        name_text(c, NULL, s->columns[i].items[k].name)));
    }
}

static void describe_grant(struct content *c, const struct grant_stmt *s, enum grant_on on)
{
    static const char *const kinds[] = {
        [GRANT_ON_TABLE] = "table",       [GRANT_ON_SEQUENCE] = "sequence",
        [GRANT_ON_SCHEMA] = "schema",     [GRANT_ON_DATABASE] = "database",
        [GRANT_ON_FUNCTION] = "function", [GRANT_ON_TYPE] = "type",
        [GRANT_ON_DOMAIN] = "domain"};

    c->r->event = "privilege.change";
    if (s->act == OWNED_REASSIGN || s->act == OWNED_DROP) {
        put_roles(c, "roles", &s->roles);
        audit_put_text(c->r, "owner", s->act == OWNED_REASSIGN ? role_text(c, &s->heir) : NULL);
    } else {
        audit_put_text(c->r, "action", s->act == GRANT_GIVE ? "grant" : "revoke");
        put_privileges(c, s);
        audit_put_text(c->r, "on", kinds[on]);
        put_flag(c, "all_in_schema", s->in_schema);
        put_roles(c, "for_roles", &s->of);
        put_roles(c, "grantees", &s->roles);
        put_flag(c, "grant_option", s->option);
        audit_put_text(c->r, "grantor", role_text(c, s->grantor));
    }
    put_flag(c, "cascade", s->cascade);
}

static void put_new_owner(struct content *c, const struct role_name *owner)
{
    c->r->event = "privilege.change";
    audit_put_text(c->r, "owner", role_text(c, owner));
}

static void describe_function(struct content *c, const struct function_stmt *s)
{
    for (size_t i = 0; i < s->n_names; i++)
        put_object(c, s->names[i].name.schema, s->names[i].name.name);
    if (s->grant != NULL)
        describe_grant(c, s->grant, GRANT_ON_FUNCTION);
    if (s->act == FUNCTION_OWNER)
        put_new_owner(c, &s->owner);
    if (s->options.definer != 0)
        audit_put_bool(c->r, "security_definer", s->options.definer == 't');
}

/* A policy's conditions are left out, because they may contain values of rows. */
static void describe_policy(struct content *c, const struct policy_stmt *s)
{
    if (s->verb != POLICY_COMMENT)
        c->r->event = "privilege.change";
    audit_put_text(c->r, "policy", s->name);
    put_roles(c, "grantees", &s->roles);
    audit_put_text(c->r, "new_name", s->verb == POLICY_RENAME ? s->text : NULL);
}

/* Tables */

/* Returns whether the options mention protection. The last mention counts, as it does for them. */
static bool find_protection(struct content *c, const struct table_options *options, bool resets,
                            bool *io_protects)
{
    bool is_found = false;

    for (size_t i = 0; i < options->n; i++) {
        if (strcmp(options->items[i].name.name, OPTION_PROTECTED) != 0)
            continue;
        is_found = true;
        if (resets || option_truth(&options->items[i], &c->mem, io_protects, NULL) != ST_OK)
            *io_protects = false;
    }
    return is_found;
}

static void put_protection(struct content *c, bool protects)
{
    c->r->event = "protection.change";
    audit_put_bool(c->r, "protected", protects);
}

static void describe_new_table(struct content *c, const struct table_options *options)
{
    bool protects = false;

    if (find_protection(c, options, false, &protects) && protects)
        put_protection(c, true);
}

static void describe_alter_table(struct content *c, const struct alter_table_stmt *s)
{
    static const char *const changes[] = {[ROW_SECURITY_ENABLE] = "enable",
                                          [ROW_SECURITY_DISABLE] = "disable",
                                          [ROW_SECURITY_FORCE] = "force",
                                          [ROW_SECURITY_NO_FORCE] = "no force"};
    bool has_protection = false, protects = false;

    for (size_t i = 0; i < s->n_actions; i++) {
        const struct alter_action *x = &s->actions[i];

        if (x->kind == ALTER_SET_OPTIONS)
            has_protection |= find_protection(c, &x->options, x->resets, &protects);
        if (x->kind == ALTER_ROW_SECURITY) {
            c->r->event = "privilege.change";
            audit_put_item(c->r, "row_security", changes[x->row_security]);
        }
    }
    if (has_protection)
        put_protection(c, protects);
}

static void describe_schema_change(struct content *c, const struct stmt *stmt)
{
    c->r->event = "schema.change";
    put_subjects(c, stmt);
    if (stmt->kind == STMT_ROLE)
        describe_role(c, stmt->role);
    else if (stmt->kind == STMT_GRANT)
        describe_grant(c, stmt->grant, stmt->grant->on);
    else if (stmt->kind == STMT_FUNCTION)
        describe_function(c, stmt->function);
    else if (stmt->kind == STMT_POLICY)
        describe_policy(c, stmt->policy);
    else if (stmt->kind == STMT_CREATE_TABLE)
        describe_new_table(c, &stmt->create_table->options);
    else if (stmt->kind == STMT_CREATE_TABLE_AS)
        describe_new_table(c, &stmt->create_as->options);
    else if (stmt->kind == STMT_ALTER_TABLE)
        describe_alter_table(c, stmt->alter_table);
    else if (stmt->kind == STMT_OWNER)
        put_new_owner(c, &stmt->owner->to);
    else if (stmt->kind == STMT_DATABASE && stmt->database->act == DATABASE_OWNER)
        put_new_owner(c, stmt->database->owner);
    else if (stmt->kind == STMT_COLLATION && stmt->collation->verb == COLLATION_OWNER)
        put_new_owner(c, &stmt->collation->owner);
    else if (stmt->kind == STMT_PUBLICATION && stmt->publication->verb == PUBLICATION_OWNER)
        put_new_owner(c, &stmt->publication->owner);
    else if (stmt->kind == STMT_DATABASE)
        audit_put_text(c->r, "owner", role_text(c, stmt->database->owner));
    else if (stmt->kind == STMT_CREATE_SCHEMA)
        audit_put_text(c->r, "owner", role_text(c, stmt->schema->owner));
    else if (stmt->kind == STMT_DROP)
        put_flag(c, "cascade", stmt->drop->cascade);
    else if (stmt->kind == STMT_TRUNCATE)
        put_flag(c, "cascade", stmt->truncate->cascade);
}

/* Backups, restores and the cluster */

static const struct {
    const char *event, *statement;
} backup_verbs[] = {[BACKUP_STMT_BACKUP] = {"backup", "BACKUP"},
                    [BACKUP_STMT_CREATE_SCHEDULE] = {"backup", "CREATE BACKUP SCHEDULE"},
                    [BACKUP_STMT_DROP_SCHEDULE] = {"backup", "DROP BACKUP SCHEDULE"},
                    [BACKUP_STMT_VERIFY] = {"backup", "VERIFY BACKUP"},
                    [BACKUP_STMT_RESTORE_CLUSTER] = {"restore", "RESTORE CLUSTER"},
                    [BACKUP_STMT_RESTORE_DATABASE] = {"restore", "RESTORE DATABASE"},
                    [BACKUP_STMT_RESTORE_SCHEMA] = {"restore", "RESTORE SCHEMA"},
                    [BACKUP_STMT_RESTORE_TABLE] = {"restore", "RESTORE TABLE"},
                    [BACKUP_STMT_PROMOTE] = {"cluster.change", "ALTER CLUSTER PROMOTE"},
                    [BACKUP_STMT_READ_ONLY] = {"cluster.change", "ALTER CLUSTER SET READ ONLY"},
                    [BACKUP_STMT_READ_WRITE] = {"cluster.change", "ALTER CLUSTER SET READ WRITE"},
                    [BACKUP_STMT_SCRUB] = {"cluster.change", "ALTER CLUSTER SCRUB"},
                    [BACKUP_STMT_REINDEX] = {"cluster.change", "ALTER CLUSTER REINDEX"}};
_Static_assert(sizeof backup_verbs / sizeof *backup_verbs == BACKUP_STMT_REINDEX + 1,
               "each verb has an entry");

/* The record is written before the statement is checked, and a user may have put an address with
 * credentials where a name belongs. */
static const char *unless_address(const char *text)
{
    return text != NULL && strpbrk(text, ":/@?=") != NULL ? "(withheld)" : text;
}

static const char *time_text(struct content *c, const struct expr *e)
{
    struct bytes text;

    if (e->kind != EXPR_CONST || e->konst.value.null)
        return "(expression)";
    text = datum_text(&e->konst.value, &c->mem);
    return arena_strndup(&c->mem, (const char *)text.ptr, text.len);
}

/* Only the options that are known to hold no secret are shown with their values. */
static const char *option_text(struct content *c, const struct backup_option *o)
{
    static const char shown[] = "allow_transit cluster dependents detached digests every "
                                "foreign_keys full_every keep keep_dropped latest live partial "
                                "placement rejoin replace skip_check standby trial";

    if (o->value == NULL || !text_in_list(bytes_str(o->name), shown))
        return o->name;
    return arena_printf(&c->mem, "%s=%s", o->name, unless_address(o->value));
}

static void describe_backup(struct content *c, const struct backup_stmt *s)
{
    c->r->event = backup_verbs[s->verb].event;
    audit_put_text(c->r, "statement", backup_verbs[s->verb].statement);
    put_object(c, NULL, s->database.name);
    for (size_t i = 0; i < s->schemas.n; i++)
        put_object(c, NULL, s->schemas.items[i].name);
    for (size_t i = 0; i < s->tables.n; i++)
        put_object(c, s->tables.items[i].schema, s->tables.items[i].name);
    audit_put_text(c->r, "destination", unless_address(s->destination.name));
    put_flag(c, "from_history", s->from_history);
    put_flag(c, "full", s->full);
    audit_put_text(c->r, "as_of", s->as_of != NULL ? time_text(c, s->as_of) : NULL);
    audit_put_text(c->r, "new_name", name_text(c, s->new_name.schema, s->new_name.name));
    for (size_t i = 0; i < s->n_options; i++)
        audit_put_item(c->r, "options", option_text(c, &s->options[i]));
}

static void describe_cluster_change(struct content *c, const struct alter_cluster_stmt *s)
{
    static const char *const actions[] = {[CLUSTER_ADD] = "add",
                                          [CLUSTER_REMOVE] = "remove",
                                          [CLUSTER_REPLACE] = "replace",
                                          [CLUSTER_MOVE] = "move",
                                          [CLUSTER_PREFER] = "prefer leader",
                                          [CLUSTER_LEADER] = "transfer leadership",
                                          [CLUSTER_DRAIN] = "drain",
                                          [CLUSTER_DRILL] = "drill",
                                          [CLUSTER_PAUSE] = "pause placement",
                                          [CLUSTER_RESUME] = "resume placement",
                                          [CLUSTER_RESET] = "reset placement",
                                          [CLUSTER_PURGE] = "purge dropped",
                                          [CLUSTER_SET_VERSION] = "set version",
                                          [CLUSTER_RESET_VERSION] = "reset version"};

    if (s->change < sizeof actions / sizeof *actions)
        audit_put_text(c->r, "action", actions[s->change]);
    for (size_t i = 0; i < s->n_nodes; i++)
        audit_put_item(c->r, "nodes", arena_printf(&c->mem, "%u", s->nodes[i]));
}

static void describe_administration(struct content *c, const struct stmt *stmt)
{
    c->r->event = "cluster.change";
    if (stmt->kind == STMT_ALTER_CLUSTER)
        describe_cluster_change(c, stmt->alter_cluster);
    else if (stmt->kind == STMT_SPLIT)
        put_object(c, stmt->split->of.schema, stmt->split->of.name);
    else if (stmt->kind == STMT_JOB)
        audit_put_text(c->r, "id",
                       arena_printf(&c->mem, "%llu", (unsigned long long)stmt->job->id));
}

bool audit_covers(const struct stmt *stmt)
{
    if (stmt->kind == STMT_BACKUP)
        return backup_verbs[stmt->backup->verb].event != NULL;
    return stmt_has(stmt, STMT_IS_SCHEMA_CHANGE | STMT_ADMINISTERS);
}

void audit_describe(struct audit_record *r, const struct stmt *stmt, const struct func_user *who)
{
    struct content c = {.r = r, .who = who};

    arena_init(&c.mem, 0);
    if (stmt->kind == STMT_BACKUP) {
        describe_backup(&c, stmt->backup);
    } else {
        audit_put_text(r, "statement", stmt_tag(stmt));
        if (stmt_has(stmt, STMT_IS_SCHEMA_CHANGE))
            describe_schema_change(&c, stmt);
        else
            describe_administration(&c, stmt);
    }
    arena_fini(&c.mem);
}
