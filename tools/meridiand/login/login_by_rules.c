/* A login under host rules: chooses the rule, runs its method, and maps the identity to a role. */
#include <arpa/inet.h>
#include <pwd.h>

#include "base/text.h"
#include "sql/catalog/roles.h"
#include "sql/session/login.h"
#include "tools/meridiand/login/login_int.h"
#include "tools/meridiand/pgwire/database_alias.h"

enum { PASSWD_ENTRY_BYTES = 16 * 1024 };

struct check {
    struct logins *logins;
    struct login_attempt *a;
    const struct login_rules *rules;
    struct hba_client client;
    const struct login_rule *rule;
    bool has_login;       /* a->login describes a->role */
    bool has_used_groups; /* the choice of the rule depended on a role's memberships */
};

static enum status refuse(const struct check *c, const char *reason, const char *message,
                          struct err *err)
{
    login_log_refused(c->logins, c->a, reason, NULL);
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION, "%s", message);
}

static const char *failure_text(const struct check *c, const char *method)
{
    return arena_printf(c->a->mem, "%s authentication failed for user \"%.63s\"", method,
                        c->a->user);
}

static enum status find_role_by(struct check *c, int64_t deadline_mono_ns, struct err *err)
{
    struct login_attempt *a = c->a;
    enum status st = ST_OK;

    if (!c->has_login)
        st = a->port->find_role(a->port_arg, a->role, deadline_mono_ns, &a->login, err);
    c->has_login = st == ST_OK;
    return st;
}

/* Reads the role, unless that was done. It also brings the node's catalog up to date. */
static enum status find_role(struct check *c, struct err *err)
{
    enum status st = find_role_by(c, c->a->wait.deadline_mono_ns, err);

    if (st != ST_OK)
        login_log_refused(c->logins, c->a, "no_catalog", NULL);
    return st;
}

/* Choosing the rule */

static const char *resolve_database(void *arg, const char *name)
{
    const struct check *c = arg;

    name = database_aliases_resolve(c->logins->opts.aliases, name);
    return strcmp(name, "postgres") == 0 ? CATALOG_DATABASE_NAME : name;
}

static enum status is_member(void *arg, const char *role, bool *out, struct err *err)
{
    struct check *c = arg;
    const struct login_options *o = &c->logins->opts;
    enum status st;

    TRY(find_role_by(c, c->a->wait.deadline_mono_ns, err));
    c->has_used_groups = true;
    *out = o->is_member(o->db, c->a->role, role);
out:
    return st;
}

/* F16: rules apply to the database that session_open() will choose, under whatever name. */
static enum status find_database(struct check *c, struct err *err)
{
    const struct login_options *o = &c->logins->opts;
    const char *name = resolve_database(c, c->a->database);
    enum status st = ST_OK;

    if (strcmp(name, c->a->user) == 0 && strcmp(name, CATALOG_DATABASE_NAME) != 0) {
        TRY(find_role(c, err));
        if (!o->has_database(o->db, name))
            name = CATALOG_DATABASE_NAME;
    }
    c->a->ruled_database = c->client.database = name;
out:
    return st;
}

/* Finds the first rule for a->role. *out is NULL if there is none. */
static enum status find_rule(struct check *c, const struct login_rule **out, struct err *err)
{
    *out = NULL;
    c->client.user = c->a->role;
    for (size_t i = 0; *out == NULL && i < c->rules->n; i++) {
        enum status st = hba_match(&c->rules->rules[i].hba, &c->client, err);

        if (st == ST_OK) {
            *out = &c->rules->rules[i];
        } else if (st != ST_NOTFOUND) {
            login_log_refused(c->logins, c->a, "rule_undecided", err->msg);
            return st;
        }
    }
    return ST_OK;
}

/* The texts are PostgreSQL's, because drivers and people look for them. */
static enum status refuse_connection(const struct check *c, struct err *err)
{
    const struct ip_address *ip = &c->client.address;
    char host[INET6_ADDRSTRLEN] = "[local]";

    if (ip->len > 0) /* it cannot fail with this much room */
        (void)inet_ntop(ip->len == sizeof(struct in_addr) ? AF_INET : AF_INET6, ip->bytes, host,
                        sizeof host);
    return refuse(
        c, c->rule == NULL ? "no_rule" : "rejected",
        arena_printf(c->a->mem, "%s for host \"%s\", user \"%.63s\", database \"%s\", %s",
                     c->rule == NULL ? "no pg_hba.conf entry" : "pg_hba.conf rejects connection",
                     host, c->a->user, c->a->database,
                     c->a->uses_tls ? "SSL encryption" : "no encryption"),
        err);
}

/* From an identity to a role */

/* Returns the roles that the rule's maps grant. Without a map, an identity has its own name. */
static struct name_list granted_roles(const struct check *c, const struct login_proof *proof)
{
    const char *const *options = c->rule->hba.options;
    struct name_list own = {0}, roles = {0};
    struct arena *mem = c->a->mem;

    name_list_add(options[HBA_MAP] != NULL ? &own : &roles, proof->identity, mem);
    if (options[HBA_MAP] != NULL)
        ident_maps_apply(&c->rules->maps, options[HBA_MAP], own, mem, &roles);
    if (options[HBA_GROUPMAP] != NULL)
        ident_maps_apply(&c->rules->maps, options[HBA_GROUPMAP], proof->groups, mem, &roles);
    return roles;
}

static bool has_name(struct name_list list, const char *name)
{
    for (size_t i = 0; i < list.n; i++)
        if (strcmp(list.names[i], name) == 0)
            return true;
    return false;
}

/* A directory takes "Ann" and " ann" for "ann", but a rule that rejects ann does not. */
static bool has_one_spelling(const struct check *c)
{
    const char *name = c->a->user;

    return c->rule->hba.method != HBA_LDAP ||
           name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-@")] == '\0';
}

/* Gives a client that has named itself the first of its roles that exists. F17: the same rule must
 * be the first one for that role too, or a map would lead past the rules for the role. */
static enum status choose_role(struct check *c, struct name_list roles, const char **out_fault,
                               struct err *err)
{
    struct login_attempt *a = c->a;
    const struct login_rule *rule;
    enum status st = ST_OK;

    *out_fault = "no_role";
    if (strcmp(a->user, a->identity) != 0 || !has_one_spelling(c))
        return ST_OK;
    for (size_t i = 0; i < roles.n; i++) {
        a->role = roles.names[i];
        c->has_login = false;
        TRY(find_role(c, err));
        if (a->login.role == 0)
            continue;
        TRY(find_rule(c, &rule, err));
        *out_fault = rule == c->rule ? NULL : "role_has_other_rule";
        a->database = a->ruled_database; /* the client's may be its own name, by default */
        break;
    }
out:
    return st;
}

/* The methods */

static enum status check_with_provider(struct check *c, struct login_proof *out, struct err *err)
{
    struct login_attempt *a = c->a;
    bool is_jwt = c->rule->hba.method == HBA_JWT;
    const char *secret;
    enum status st;

    TRY(a->port->get_secret(a->port_arg, &secret, err));
    st = is_jwt ? jwt_check(&c->rule->jwt, secret, a->wait, a->mem, out, err)
                : directory_check(c->rule->directory, a->user, secret, a->wait, a->mem, out, err);
    if (st == ST_OK)
        return ST_OK;
    login_log_refused(c->logins, a, "provider_unavailable", err->msg);
    st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                 "cannot check the login: the %s not available",
                 is_jwt ? "issuer's keys are" : "directory is");
out:
    return st;
}

static enum status by_provider(struct check *c, struct err *err)
{
    struct login_attempt *a = c->a;
    struct login_proof proof = {0};
    const char *fault = NULL;
    enum status st;

    TRY(check_with_provider(c, &proof, err));
    if (proof.identity == NULL) {
        fault = proof.fault != NULL ? proof.fault : "not_confirmed";
    } else {
        struct name_list roles = granted_roles(c, &proof);

        a->identity = proof.identity;
        TRY(find_role(c, err));
        if (a->login.role == 0 || !has_name(roles, a->user))
            TRY(choose_role(c, roles, &fault, err));
    }
    TRY(login_await_verdict(c->logins, a, fault, err));
    if (fault != NULL)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION, "%s",
                     failure_text(c, c->rule->hba.method == HBA_JWT ? "JWT" : "LDAP"));
out:
    return st;
}

static enum status check_certificate(struct check *c, struct err *err)
{
    const struct hba_rule *rule = &c->rule->hba;
    struct login_attempt *a = c->a;
    const char *name;

    if (a->certificate == NULL)
        return refuse(c, "no_certificate", "connection requires a valid client certificate", err);
    if (strcmp(rule->options[HBA_CLIENTCERT], "verify-full") != 0)
        return ST_OK;
    name = same_text(rule->options[HBA_CLIENTNAME], "DN") ? a->certificate->distinguished_name
                                                          : a->certificate->common_name;
    a->identity = arena_strdup(a->mem, name);
    /* The map of another method is for the names of that method. */
    if (*name != '\0' &&
        (rule->method == HBA_CERT
             ? has_name(granted_roles(c, &(struct login_proof){.identity = name}), a->user)
             : strcmp(name, a->user) == 0))
        return ST_OK;
    return refuse(c, "wrong_certificate", failure_text(c, "certificate"), err);
}

static enum status check_peer(struct check *c, struct err *err)
{
    struct login_attempt *a = c->a;
    struct passwd entry, *found = NULL;
    struct ucred peer;
    socklen_t len = sizeof peer;

    if (getsockopt(a->fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 &&
        getpwuid_r(peer.uid, &entry, arena_alloc(a->mem, PASSWD_ENTRY_BYTES), PASSWD_ENTRY_BYTES,
                   &found) == 0 &&
        found != NULL) {
        a->identity = found->pw_name;
        if (has_name(granted_roles(c, &(struct login_proof){.identity = a->identity}), a->user))
            return ST_OK;
    }
    return refuse(c, "wrong_system_user", failure_text(c, "Peer"), err);
}

/* Ends a method that needs no secret. Under rules an unknown name is never the superuser. The first
 * superuser does not wait for a catalog, because an operator may come when there is none. */
static enum status require_role(struct check *c, struct err *err)
{
    struct login_attempt *a = c->a;
    enum status st;

    if (strcmp(a->role, ROLES_SUPERUSER) == 0 &&
        find_role_by(c, login_wait_within(a->wait, LOGIN_TRUSTED_WAIT_MS).deadline_mono_ns, err) !=
            ST_OK) {
        a->login = (struct sql_login){0};
        return ST_OK;
    }
    TRY(find_role(c, err));
    if (a->login.role == 0)
        st = refuse(c, "unknown_role",
                    arena_printf(a->mem, "role \"%.63s\" does not exist", a->role), err);
out:
    return st;
}

static enum status run_method(struct check *c, struct err *err)
{
    enum status st = ST_OK;

    switch (c->rule->hba.method) {
    case HBA_TRUST:
        return c->a->may_be_web_page ? refuse(c, "foreign_host", failure_text(c, "\"trust\""), err)
                                     : require_role(c, err);
    case HBA_CERT:
        return require_role(c, err);
    case HBA_PEER:
        TRY(check_peer(c, err));
        return require_role(c, err);
    case HBA_SCRAM:
    case HBA_MD5:
        TRY(find_role(c, err));
        return login_check_password(c->logins, c->a, err);
    case HBA_PASSWORD:
        TRY(find_role(c, err));
        return login_check_clear_password(c->logins, c->a, err);
    case HBA_JWT:
    case HBA_LDAP:
        return by_provider(c, err);
    case HBA_REJECT:
    case HBA_METHODS:
        break;
    }
    st = refuse_connection(c, err);
out:
    return st;
}

static enum status check_attempt(struct check *c, struct err *err)
{
    struct login_attempt *a = c->a;
    const struct hba_rule *rule;
    enum status st;

    TRY(find_database(c, err));
    TRY(find_rule(c, &c->rule, err));
    if (c->rule == NULL)
        return refuse_connection(c, err);
    rule = &c->rule->hba;
    a->method = hba_method_name(rule->method);
    a->line = rule->line;
    if (rule->type != HBA_HOSTNOSSL && rule->method != HBA_REJECT)
        TRY(login_require_tls(c->logins, a, err));
    if (rule->options[HBA_CLIENTCERT] != NULL)
        TRY(check_certificate(c, err));
    TRY(run_method(c, err));
    TRY(login_check_role(c->logins, a, err));
    if (c->has_used_groups)
        sql_login_forbid_confirming(&a->login);
out:
    return st;
}

static void check_init(struct check *c, struct logins *l, const struct login_rules *rules,
                       struct login_attempt *a)
{
    *c = (struct check){.logins = l,
                        .a = a,
                        .rules = rules,
                        .client = {.address = ip_address_of((const struct sockaddr *)&a->address),
                                   .uses_tls = a->uses_tls,
                                   .resolve_database = resolve_database,
                                   .is_member = is_member,
                                   .arg = c}};
    a->role = a->user;
}

enum status login_by_rules(struct logins *l, struct login_attempt *a, struct err *err)
{
    struct login_rules *rules = logins_rules(l);
    struct check c;
    enum status st;

    check_init(&c, l, rules, a);
    st = check_attempt(&c, err);
    login_rules_unref(rules);
    return st;
}

/* Returns true if rule `i` is the one that decides a login under this name. */
static bool decides(struct logins *l, const struct login_rules *r, size_t i,
                    struct login_attempt trial, const char *name)
{
    struct check c;
    struct err err;

    trial.user = name;
    check_init(&c, l, r, &trial);
    c.client.user = name;
    c.client.database = resolve_database(&c, trial.database);
    for (size_t earlier = 0; earlier < i; earlier++)
        if (hba_match(&r->rules[earlier].hba, &c.client, &err) != ST_NOTFOUND)
            return false;
    return hba_match(&r->rules[i].hba, &c.client, &err) == ST_OK;
}

const char *login_name_in_token(struct logins *l, const struct login_attempt *a, const char *token)
{
    struct login_rules *r = logins_rules(l);
    const char *chosen = NULL;
    bool applies = false;

    for (size_t i = 0; !applies && i < r->n; i++) {
        const char *name;
        bool has_audience;

        if (r->rules[i].hba.method != HBA_JWT)
            continue;
        name = jwt_claimed_name(&r->rules[i].jwt, token, a->mem, &has_audience);
        applies = has_audience && decides(l, r, i, *a, name);
        if (applies || chosen == NULL)
            chosen = name;
    }
    login_rules_unref(r);
    return chosen;
}
