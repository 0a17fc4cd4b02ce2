#include "sql/ddl/ddl_policy.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/policies.h"
#include "sql/catalog/matview.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/reject.h"

const char *ddl_show_policy(const struct change *c, const struct object *policy)
{
    const struct object *table = catalog_object_by_id(c->catalog, policy->schema);

    return arena_printf(c->mem, "policy %s on table %s", row_policy_name(policy),
                        ddl_show_name(c, table));
}

static enum status require_feature(const struct change *c, uint32_t table, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);

    return catalog_is_temp(table) ? ST_OK
                                  : cluster_require(c->env->space, FEATURE_ROW_SECURITY, &how, err);
}

static enum status find_table(const struct change *c, const struct qual_name *name,
                              const struct object **out, struct err *err)
{
    enum status st;

    TRY(ddl_find_existing(c, name, out, err));
    if (!ddl_is_free(c))
        TRY(ddl_check_owner(c, *out, err));
    if ((*out)->table == NULL || object_is_matview(*out))
        return reject_not_a_table(name->name, 0, err);
out:
    return st;
}

static enum status check_name_free(const struct change *c, const struct object *table,
                                   const char *name, struct err *err)
{
    if (row_policy_find(c->catalog, table->id, name) == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                   "policy \"%s\" for table \"%s\" already exists", name, table->name);
}

/* Definitions */

static enum status check_clauses(const struct policy_stmt *s, enum policy_command command,
                                 struct err *err)
{
    if (s->check != NULL && (command == POLICY_FOR_SELECT || command == POLICY_FOR_DELETE))
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s",
                       s->verb == POLICY_CREATE
                           ? "WITH CHECK cannot be applied to SELECT or DELETE"
                           : "only USING expression allowed for SELECT, DELETE");
    if (s->using != NULL && command == POLICY_FOR_INSERT)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "only WITH CHECK expression allowed for INSERT");
    return ST_OK;
}

static void set_public(struct row_policy *p)
{
    static const uint32_t everybody = ACL_PUBLIC;

    p->roles = &everybody;
    p->n_roles = 1;
}

static enum status set_roles(struct change *c, const struct role_names *names,
                             struct row_policy *io, struct err *err)
{
    uint32_t *ids = arena_alloc(c->mem, names->n * sizeof *ids);
    const struct object *role;
    enum status st = ST_OK;

    if (names->n > ROW_POLICY_ROLES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a policy can name at most %d roles", ROW_POLICY_ROLES_MAX);
    io->roles = ids;
    for (io->n_roles = 0; io->n_roles < names->n; io->n_roles++) {
        if (names->items[io->n_roles].word == ROLE_PUBLIC) {
            if (names->n > 1)
                ddl_notice(c->env, SQLSTATE_INVALID_PARAMETER_VALUE, "WARNING",
                           "ignoring specified roles other than PUBLIC");
            set_public(io);
            return ST_OK;
        }
        TRY(ddl_find_role(c, &names->items[io->n_roles], &role, err));
        ids[io->n_roles] = role->id;
    }
out:
    return st;
}

static enum status set_condition(struct change *c, const struct object *table, struct expr *e,
                                 const struct view_def **io, struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->named);

    return e == NULL ? ST_OK : bind_new_policy_condition(&opts, table, e, io, err);
}

/* Changes what the statement names. */
static enum status define(struct change *c, const struct policy_stmt *s, const struct object *table,
                          struct row_policy *io, struct err *err)
{
    enum status st;

    TRY(check_clauses(s, io->command, err));
    if (s->roles.n > 0)
        TRY(set_roles(c, &s->roles, io, err));
    TRY(set_condition(c, table, s->using, &io->using, err));
    TRY(set_condition(c, table, s->check, &io->check, err));
out:
    return st;
}

static enum status create(struct change *c, const struct policy_stmt *s, const struct object *table,
                          struct err *err)
{
    struct row_policy p = {.command = s->command, .restrictive = s->restrictive};
    struct object o = {.kind = OBJECT_POLICY,
                       .schema = table->id,
                       .name = arena_printf(c->mem, ROW_POLICY_PREFIX "%s", s->name),
                       .policy = &p};
    enum status st;

    TRY(require_feature(c, table->id, err));
    if (row_policies_of(c->catalog, table->id).n >= ROW_POLICIES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a table can have at most %d policies", ROW_POLICIES_MAX);
    set_public(&p);
    TRY(define(c, s, table, &p, err));
    TRY(check_name_free(c, table, s->name, err));
    TRY(ddl_put_in(c, o, true, err));
out:
    return st;
}

/* Existing policies */

static enum status put_policy(struct change *c, struct object o, const struct row_policy *p,
                              struct err *err)
{
    o.policy = p;
    o.version++;
    c->changed = true;
    return ddl_put_object(c, &o, err);
}

static enum status alter(struct change *c, const struct policy_stmt *s, const struct object *table,
                         struct object o, struct err *err)
{
    struct row_policy p = *o.policy;
    enum status st;

    if (s->verb == POLICY_RENAME) {
        TRY(check_name_free(c, table, s->text, err));
        o.name = arena_printf(c->mem, ROW_POLICY_PREFIX "%s", s->text);
    }
    TRY(define(c, s, table, &p, err));
    TRY(put_policy(c, o, &p, err));
out:
    return st;
}

static enum status missing(const struct change *c, const struct policy_stmt *s, struct err *err)
{
    if (!s->if_exists)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "policy \"%s\" for table \"%s\" does not exist", s->name, s->table.name);
    ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
               "policy \"%s\" for relation \"%s\" does not exist, skipping", s->name,
               s->table.name);
    return ST_OK;
}

enum status ddl_policy(struct change *c, const void *stmt, struct err *err)
{
    const struct policy_stmt *s = stmt;
    const struct object *table = NULL, *o;
    enum status st;

    if (s->if_exists && ddl_find(c, &s->table) == NULL) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->table.name);
        return ST_OK;
    }
    TRY(find_table(c, &s->table, &table, err));
    o = row_policy_find(c->catalog, table->id, s->name);
    if (s->verb == POLICY_CREATE)
        TRY(create(c, s, table, err));
    else if (o == NULL)
        return missing(c, s, err);
    else if (s->verb == POLICY_COMMENT)
        return ddl_put_text(c, OBJECT_COMMENT, o->id, "",
                            s->text != NULL && s->text[0] != '\0' ? s->text : NULL, err);
    else if (s->verb == POLICY_DROP)
        TRY(ddl_drop_objects(c, &o, 1, false, err));
    else
        TRY(alter(c, s, table, *o, err));
    TRY(put_table(c, table_copy(c, table->table, 0), err)); /* RS3 */
out:
    return st;
}

enum status ddl_set_row_security(struct change *c, struct table *t, enum row_security_change how,
                                 struct err *err)
{
    bool on = how == ROW_SECURITY_ENABLE || how == ROW_SECURITY_FORCE;

    if (t->query != NULL)
        return reject_not_a_table(t->name, 0, err);
    if (how == ROW_SECURITY_ENABLE || how == ROW_SECURITY_DISABLE)
        t->row_security = on;
    else
        t->force_row_security = on;
    return on ? require_feature(c, t->id, err) : ST_OK;
}

static enum status drop_roles(struct change *c, const struct object *o,
                              const struct row_policy *dropped, struct err *err)
{
    const struct object *table = catalog_object_by_id(c->catalog, o->schema);
    struct row_policy p = *o->policy;
    uint32_t *left = arena_alloc(c->mem, p.n_roles * sizeof *left);

    p.roles = left;
    p.n_roles = 0;
    for (size_t i = 0; i < o->policy->n_roles; i++) {
        if (!row_policy_lists(dropped, o->policy->roles[i]))
            left[p.n_roles++] = o->policy->roles[i];
    }
    if (p.n_roles == o->policy->n_roles)
        return ST_OK;
    /* Otherwise a role could free itself from a restrictive policy. */
    if (!ddl_is_free(c) && ddl_check_owner(c, table, NULL) != ST_OK) {
        ddl_notice(c->env, SQLSTATE_PRIVILEGE_NOT_REVOKED, "WARNING",
                   "no role could be removed from policy \"%s\" for table \"%s\"",
                   row_policy_name(o), table->name);
        return ST_OK;
    }
    return p.n_roles == 0 ? ddl_drop_objects(c, &o, 1, false, err) : put_policy(c, *o, &p, err);
}

enum status ddl_drop_policy_roles(struct change *c, const uint32_t *roles, size_t n,
                                  struct err *err)
{
    const struct row_policy dropped = {.roles = roles, .n_roles = n};
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < c->catalog->n_objects; i++) {
        if (c->catalog->objects[i].policy != NULL)
            st = drop_roles(c, &c->catalog->objects[i], &dropped, err);
    }
    return st;
}
