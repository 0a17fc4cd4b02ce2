/* CREATE, ALTER, DROP ROLE; who is a member of whom. A role is an object of its own, and knows what it is a member of. */
#include "base/arena_array.h"
#include "base/scram.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_role_locks.h"
#include "sql/types/timestamp.h"

static const struct func_user *user_of(const struct change *c)
{
    return c->env->env->user;
}

static const struct object *runs_it(const struct change *c)
{
    return roles_by_id(c->catalog, user_of(c) == NULL ? CATALOG_SUPERUSER : user_of(c)->role);
}

static bool is_super(const struct change *c)
{
    return role_has(runs_it(c), ROLE_SUPERUSER);
}

/* Superusers may do it anyway. */
static bool may_create(const struct change *c)
{
    return is_super(c) || role_has(runs_it(c), ROLE_CREATEROLE);
}

static enum status deny(struct err *err, const char *why)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "%s", why);
}

enum status ddl_find_role(const struct change *c, const struct role_name *name,
                          const struct object **out, struct err *err)
{
    const struct object *o = name->word == ROLE_CURRENT ? runs_it(c)
                             : name->word == ROLE_SESSION
                                 ? roles_find(c->catalog, user_of(c), user_of(c)->session)
                                 : roles_find(c->catalog, user_of(c), name->name);
    struct txn_patience how;

    if (o == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "role \"%s\" does not exist",
                       name->name);
    *out = o;
    if (o->id < ROLES_READ_ALL_DATA_ID || o->id > ROLES_UNOWNED_ID)
        return ST_OK;
    how = ddl_patience(c->env);
    return cluster_require(c->env->space,
                           o->id <= ROLES_WRITE_ALL_DATA_ID ? FEATURE_DATA_ROLES
                                                            : FEATURE_SELECTIVE_RECOVERY,
                           &how, err);
}

/* As this change has left it: a statement may name it more than once. */
static struct role latest(const struct change *c, const struct object *o)
{
    for (const struct changed_role *r = c->roles; r != NULL; r = r->next)
        if (r->id == o->id)
            return r->now;
    return *o->role;
}

static void remember(struct change *c, uint32_t id, const struct role *now)
{
    struct changed_role *r = arena_alloc(c->mem, sizeof *r);

    *r = (struct changed_role){id, *now, c->roles};
    c->roles = r;
}

static enum status put_role(struct change *c, const struct object *old, const struct role *now,
                            struct err *err)
{
    struct object o = *old;
    enum status st = ST_OK;

    o.role = now;
    o.version++;
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
    remember(c, old->id, now);
out:
    return st;
}

/* Members */

static size_t find_membership(const struct role *member, uint32_t role)
{
    size_t i = 0;

    while (i < member->n_of && member->of[i].role != role)
        i++;
    return i;
}

/* Asks without locking the groups on the way, whose drop would otherwise hold up the change. */
static bool ask_unlocked(const struct change *c,
                         bool (*ask)(const struct catalog *, uint32_t member, uint32_t role),
                         uint32_t member, uint32_t role)
{
    struct uses *watching;
    bool answer;

    if (!ddl_has_role_locks(c))
        return ask(c->catalog, member, role);
    watching = ddl_begin_search(c);
    answer = ask(c->catalog, member, role);
    ddl_end_search(c, watching);
    return answer;
}

/* A copy with room for one more. */
static struct role_membership *own_memberships(struct change *c, const struct role *r)
{
    return ARENA_COPY(c->mem, r->of, r->n_of, 1);
}

static enum status let_in(struct change *c, const struct object *role, const struct object *member,
                          uint32_t grantor, bool admin, struct err *err)
{
    struct role now = latest(c, member);
    size_t i = find_membership(&now, role->id);
    struct role_membership *of = own_memberships(c, &now);

    if (role->id == ROLES_DATABASE_OWNER_ID)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                       "role \"%s\" cannot have explicit members", role->name);
    /* The commit finds a cycle that a concurrent grant closes (role_cycles.h). */
    if (ask_unlocked(c, roles_is_member, role->id, member->id))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                       "role \"%s\" is a member of role \"%s\"", role->name, member->name);
    if (i < now.n_of && (!admin || of[i].admin)) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "role \"%s\" is already a member of role \"%s\"",
                   member->name, role->name);
        return ST_OK;
    }
    if (i == CATALOG_MEMBERSHIPS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a role can be a member of at most %d other roles", CATALOG_MEMBERSHIPS_MAX);
    of[i] = (struct role_membership){role->id, grantor, admin};
    now.n_of += i == now.n_of;
    now.of = of;
    return put_role(c, member, &now, err);
}

static enum status put_out(struct change *c, const struct object *role, const struct object *member,
                           bool admin_only, struct err *err)
{
    struct role now = latest(c, member);
    size_t i = find_membership(&now, role->id);
    struct role_membership *of = own_memberships(c, &now);

    if (i == now.n_of) {
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "role \"%s\" is not a member of role \"%s\"", member->name, role->name);
        return ST_OK;
    }
    if (admin_only)
        of[i].admin = false;
    else
        of[i] = of[--now.n_of];
    now.of = of;
    return put_role(c, member, &now, err);
}

static enum status check_may_grant(const struct change *c, const struct object *role,
                                   struct err *err)
{
    if (is_super(c))
        return ST_OK;
    if (role_has(role, ROLE_SUPERUSER))
        return deny(err, "must be superuser to alter superusers");
    ddl_rely_on_attributes(c, role->id);
    if (may_create(c))
        return ST_OK;
    if (!ask_unlocked(c, roles_may_grant, runs_it(c)->id, role->id))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "must have admin option on role \"%s\"", role->name);
    ddl_rely_on_admin_option(c, runs_it(c)->id, role->id);
    return ST_OK;
}

struct membership_change {
    bool revoke, admin;
    const struct role_name *grantor; /* NULL: the current role */
};

static enum status change_members(struct change *c, const struct object *role,
                                  const struct role_names *members, struct membership_change how,
                                  struct err *err)
{
    const struct object *member, *grantor = runs_it(c);
    enum status st = ST_OK;

    if (how.grantor != NULL && !how.revoke) /* PostgreSQL 15 ignores it in REVOKE */
        TRY(ddl_find_role(c, how.grantor, &grantor, err));
    if (members->n > 0)
        TRY(check_may_grant(c, role, err));
    if (grantor->id != runs_it(c)->id && !is_super(c))
        return deny(err, "must be superuser to set grantor");
    for (size_t i = 0; i < members->n; i++) {
        TRY(ddl_find_role(c, &members->items[i], &member, err));
        TRY(how.revoke ? put_out(c, role, member, how.admin, err)
                       : let_in(c, role, member, grantor->id, how.admin, err));
    }
out:
    return st;
}

static enum status grant(struct change *c, const struct role_stmt *s, struct err *err)
{
    const struct object *role;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->roles.n; i++) {
        TRY(ddl_find_role(c, &s->roles.items[i], &role, err));
        TRY(change_members(c, role, &s->members,
                           (struct membership_change){s->act == ROLE_REVOKE, s->admin, s->grantor},
                           err));
    }
out:
    return st;
}

/* Passwords */

/* What the client has made of it itself is kept as it is. Clients bring other letters into a common form before they use them, which only
 * they can do here. */
static enum status make_verifier(struct change *c, const char *password, const char **out,
                                 struct err *err)
{
    char *text = arena_alloc(c->mem, SCRAM_VERIFIER_MAX);
    struct scram_verifier v;

    *out = NULL;
    if (password == NULL)
        return ST_OK;
    if (password[0] == '\0') {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "empty string is not a valid password, clearing password");
        return ST_OK;
    }
    if (strncmp(password, "md5", 3) == 0 && strlen(password) == 35) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "MD5 passwords are not supported");
        return err_hint(err, "Specify the password in plain text or as a SCRAM-SHA-256 verifier.");
    }
    for (const char *p = password; *p != '\0'; p++)
        if ((*p & 0x80) != 0 && !scram_verifier_parse(password, &v)) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "a password with non-ASCII characters cannot be set in SQL");
            return err_hint(err, "Use \\password in psql, which sends a SCRAM-SHA-256 verifier.");
        }
    if (!scram_verifier_parse(password, &v) && !scram_verifier_make(bytes_str(password), &v))
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                       "could not generate a random salt for the password");
    scram_verifier_print(&v, text);
    *out = text;
    return ST_OK;
}

static enum status set_options(struct change *c, const struct role_stmt *s, struct role *io,
                               struct err *err)
{
    const struct func_env *env = c->env->env;
    enum status st = ST_OK;

    io->attributes = (io->attributes & ~s->set) | (s->on & s->set);
    if (s->has_connections)
        io->connections = s->connections;
    if (s->has_password)
        TRY(make_verifier(c, s->password, &io->verifier, err));
    if (s->valid_until != NULL) {
        TRY(timestamp_from_text(bytes_str(s->valid_until), env->zone, env->stmt_us,
                                &io->valid_until_us, err));
        io->expires = true;
    }
out:
    return st;
}

/* Statements */

static const char reserved[] = "Role names starting with \"pg_\" are reserved.";

static enum status check_not_reserved(const char *name, const char *detail, struct err *err)
{
    if (strncmp(name, "pg_", 3) != 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME, "role name \"%s\" is reserved", name);
    return err_detail(err, "%s", detail);
}

static enum status check_new_name(const struct change *c, const char *name, struct err *err)
{
    enum status st = check_not_reserved(name, reserved, err);

    if (st != ST_OK)
        return st;
    if (roles_find(c->catalog, NULL, name) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "role \"%s\" already exists",
                       name);
    return ST_OK;
}

/* pg_dumpall also creates the role that every cluster starts with, and then alters it. */
static bool is_first_role_again(const struct change *c, const struct role_stmt *s)
{
    const struct object *o = roles_find(c->catalog, NULL, s->roles.items[0].name);

    return o != NULL && pg_role_oid(o->id) == PG_OID_OWNER && is_super(c) &&
           s->set == ROLE_INHERIT && s->on == ROLE_INHERIT && !s->has_password &&
           !s->has_connections && s->valid_until == NULL &&
           s->in.n + s->members.n + s->admins.n == 0;
}

static enum status create(struct change *c, const struct role_stmt *s, struct err *err)
{
    struct role r = {.connections = -1};
    struct object o = {.kind = OBJECT_ROLE, .version = 0, .schema = CATALOG_ROLES, .role = &r};
    const struct object *other;
    enum status st = ST_OK;

    if ((s->on & ROLE_SUPERUSER) != 0 && !is_super(c))
        return deny(err, "must be superuser to create superusers");
    if ((s->on & ROLE_REPLICATION) != 0 && !is_super(c))
        return deny(err, "must be superuser to create replication users");
    if ((s->on & ROLE_BYPASSRLS) != 0 && !is_super(c))
        return deny(err, "must be superuser to create bypassrls users");
    if (!may_create(c))
        return deny(err, "permission denied to create role");
    if (s->roles.items[0].word != ROLE_NAMED)
        return err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME,
                       "%s cannot be used as a role name here",
                       s->roles.items[0].word == ROLE_CURRENT ? "CURRENT_USER" : "SESSION_USER");
    o.name = shared_name_stored(c->catalog, s->roles.items[0].name, c->mem);
    if (is_first_role_again(c, s)) {
        ddl_notice(c->env, SQLSTATE_DUPLICATE_OBJECT, "NOTICE",
                   "role \"%s\" already exists, skipping", o.name);
        return ST_OK;
    }
    TRY(check_new_name(c, o.name, err));
    TRY(set_options(c, s, &r, err));
    TRY(ddl_take_id(c, &o.id, err));
    c->changed = true;
    TRY(put_role(c, &o, &r, err));
    for (size_t i = 0; i < s->in.n; i++) {
        TRY(ddl_find_role(c, &s->in.items[i], &other, err));
        TRY(check_may_grant(c, other, err));
        TRY(let_in(c, other, &o, runs_it(c)->id, false, err));
    }
    TRY(change_members(c, &o, &s->members, (struct membership_change){0}, err));
    TRY(change_members(c, &o, &s->admins, (struct membership_change){.admin = true}, err));
out:
    return st;
}

static enum status check_alter(const struct change *c, const struct role_stmt *s,
                               const struct object *o, struct err *err)
{
    bool own_password = o->id == runs_it(c)->id && s->has_password && s->set == 0 &&
                        !s->has_connections && s->valid_until == NULL;

    if (is_super(c))
        return ST_OK;
    if (role_has(o, ROLE_SUPERUSER) || (s->set & ROLE_SUPERUSER) != 0)
        return deny(err,
                    "must be superuser to alter superuser roles or change superuser attribute");
    if (role_has(o, ROLE_REPLICATION) || (s->set & ROLE_REPLICATION) != 0)
        return deny(err,
                    "must be superuser to alter replication roles or change replication attribute");
    if ((s->set & ROLE_BYPASSRLS) != 0)
        return deny(err, "must be superuser to change bypassrls attribute");
    if (may_create(c))
        return ST_OK;
    if (!own_password)
        return deny(err, "permission denied");
    /* An open block keeps all schema changes waiting: not for somebody without any right. */
    return c->env->deferred == NULL
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                         "ALTER ROLE cannot change your own password inside a transaction block");
}

static enum status alter(struct change *c, const struct role_stmt *s, struct err *err)
{
    const struct object *o;
    struct role r;
    enum status st = ST_OK;

    TRY(ddl_find_role(c, &s->roles.items[0], &o, err));
    TRY(check_not_reserved(o->name, "Cannot alter reserved roles.", err));
    TRY(check_alter(c, s, o, err));
    r = *o->role;
    TRY(set_options(c, s, &r, err));
    if (o->id == CATALOG_SUPERUSER &&
        (r.attributes & ROLE_SUPERUSER) == 0) { /* or nobody could be one any more */
        (void)deny(err, "permission denied to alter role");
        return err_detail(err, "The bootstrap superuser must have the SUPERUSER attribute.");
    }
    TRY(put_role(c, o, &r, err));
out:
    return st;
}

static enum status rename_role(struct change *c, const struct role_stmt *s, struct err *err)
{
    const struct object *o;
    struct object renamed;
    enum status st = ST_OK;

    TRY(ddl_find_role(c, &s->roles.items[0], &o, err));
    if (user_of(c) != NULL && strcmp(o->name, user_of(c)->session) == 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "session user cannot be renamed");
    if (o == runs_it(c))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "current user cannot be renamed");
    TRY(check_not_reserved(o->name, reserved, err));
    TRY(check_new_name(c, s->to, err));
    if (role_has(o, ROLE_SUPERUSER) && !is_super(c))
        return deny(err, "must be superuser to rename superusers");
    if (!may_create(c))
        return deny(err, "permission denied to rename role");
    renamed = *o;
    renamed.name = shared_name_stored(c->catalog, s->to, c->mem);
    TRY(put_role(c, &renamed, o->role, err));
out:
    return st;
}

static enum status check_drop(const struct change *c, const struct object *o, struct err *err)
{
    const struct func_user *user = user_of(c);

    if (o == runs_it(c) || (user != NULL && strcmp(o->name, user->session) == 0))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE, "%s user cannot be dropped",
                       o == runs_it(c) ? "current" : "session");
    if (role_has(o, ROLE_SUPERUSER) && !is_super(c))
        return deny(err, "must be superuser to drop superusers");
    if (o->id < CATALOG_FIRST_ID)
        return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                       "cannot drop role %s because it is required by the database system",
                       o->name);
    return ST_OK;
}

static enum status drop_role(struct change *c, const struct object *o, struct err *err)
{
    const struct object *member;
    size_t at = 0;
    enum status st = ST_OK;

    while ((member = roles_next(c->catalog, &at)) != NULL) {
        struct role now = latest(c, member);

        if (member != o && find_membership(&now, o->id) < now.n_of)
            TRY(put_out(c, o, member, false, err));
    }
    TRY(ddl_check_role_unused(c, o, err));
    TRY(ddl_forget_settings(c, o, err));
    c->changed = true;
    TRY(catalog_delete(c->txn, o->id, err));
    remember(c, o->id, &(struct role){0}); /* a member of nothing: it is not written again */
out:
    return st;
}

static enum status drop(struct change *c, const struct role_stmt *s, struct err *err)
{
    const struct object *o;
    enum status st = ST_OK;

    if (!may_create(c))
        return deny(err, "permission denied to drop role");
    for (size_t i = 0; i < s->roles.n; i++) {
        if (s->roles.items[i].word != ROLE_NAMED)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "cannot use special role specifier in DROP ROLE");
        if (s->if_exists && roles_find(c->catalog, user_of(c), s->roles.items[i].name) == NULL) {
            ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "role \"%s\" does not exist, skipping",
                       s->roles.items[i].name);
            continue;
        }
        TRY(ddl_find_role(c, &s->roles.items[i], &o, err));
        TRY(check_drop(c, o, err));
        TRY(drop_role(c, o, err));
    }
out:
    return st;
}

static enum status set(struct change *c, const struct role_stmt *s, struct err *err)
{
    const struct object *o;
    struct object database;
    enum status st = ST_OK;

    if (s->of == SETTING_OF_ALL && !is_super(c))
        return deny(err, "must be superuser to alter settings globally");
    if (s->of == SETTING_OF_DATABASE) {
        TRY(ddl_find_database(c, s->database, &database, err));
        TRY(ddl_check_owner(c, &database, err));
    }
    if (s->of == SETTING_OF_ROLE) {
        TRY(ddl_find_role(c, &s->roles.items[0], &o, err));
        if (role_has(o, ROLE_SUPERUSER) && !is_super(c))
            return deny(err, "must be superuser to alter superusers");
        if (!may_create(c) && o != runs_it(c))
            return deny(err, "permission denied");
    }
    TRY(ddl_set(c, s, err));
out:
    return st;
}

enum status ddl_role(struct change *c, const void *stmt, struct err *err)
{
    const struct role_stmt *s = stmt;

    if (runs_it(c) == NULL) /* it was dropped meanwhile */
        return deny(err, "permission denied");
    if (s->act == ROLE_ALTER || s->act == ROLE_GRANT || s->act == ROLE_REVOKE)
        ddl_rely_on_attributes(c, runs_it(c)->id);
    switch (s->act) {
    case ROLE_CREATE:
        return create(c, s, err);
    case ROLE_ALTER:
        return alter(c, s, err);
    case ROLE_RENAME:
        return rename_role(c, s, err);
    case ROLE_DROP:
        return drop(c, s, err);
    case ROLE_GRANT:
    case ROLE_REVOKE:
        return grant(c, s, err);
    case ROLE_SETTING:
        return set(c, s, err);
    }
    return ST_OK;
}
