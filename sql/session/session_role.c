/* Whose rights the session uses: who has connected, SET SESSION AUTHORIZATION, SET ROLE. */
#include "sql/session/session_role.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/roles.h"
#include "sql/services/objectives/objectives.h"
#include "sql/session/audit_stream.h"
#include "sql/session/restriction.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_text_rules.h"
#include "sql/settings/unheeded.h"
#include "sql/types/utf8.h"

enum { SUPERUSER_QUORUM_WAIT_S = 2 };

static const char role_setting[] = "role", session_setting[] = "session_authorization";
/* Beside each of the two, a hidden setting holds "ID NAME" for the role that was chosen. It ends
 * and is rolled back with the choice, so a session keeps its role when that is renamed. */
static const char role_id_setting[] = "role id", session_id_setting[] = "session_authorization id";

void session_use_catalog(struct session *s, struct catalog *c)
{
    s->catalog = c;
    s->env.enums = &c->enums;
    session_use_text_rules(s);
    catalog_unref(s->who.by);
    s->who.by = catalog_ref(c);
    session_know_roles(s);
    session_note_mode(s, c);
    quotas_refresh(s->db->quotas);
    tenancy_follow_role(&s->tenancy);
    objectives_follow(s->db->objectives, c);
}

void session_forget_roles(struct session *s)
{
    catalog_unref(s->who.by);
    dropped_access_end_txn(&s->who.dropped);
    free((char *)(uintptr_t)s->who.shown.current); /* ours, const only for those who read them */
    free((char *)(uintptr_t)s->who.shown.session);
}

static void set_name(const char **at, const char *name)
{
    if (*at != NULL && strcmp(*at, name) == 0)
        return;
    free((char *)(uintptr_t)*at); /* as above */
    *at = xstrdup(name);
}

/* The id of the role that the name means; 0: there is none. */
static uint32_t id_of(const struct session *s, const char *name)
{
    const struct object *o = roles_find(s->who.by, &s->who.shown, name);

    return o == NULL ? 0 : o->id;
}

/* Once the catalog has said it, it stays: who is trusted must not become somebody else because a role is made or dropped. */
static void know_login(struct session *s)
{
    if (s->who.login == 0) {
        s->who.login = id_of(s, s->user);
        s->who.trusted = s->who.login == 0;
        if (s->who.trusted)
            s->who.login = CATALOG_SUPERUSER;
        else
            session_objectives_know_login(s);
    }
    s->who.shown.superuser_name =
        s->who.trusted && roles_find(s->who.by, NULL, s->user) == NULL ? s->user : NULL;
}

/* Returns 0 if SET has not chosen this name. */
static uint32_t chosen_id(const struct session *s, const char *id_setting, const char *name)
{
    char *end;
    uint32_t id = (uint32_t)strtoul(settings_get(s->settings, id_setting, NULL), &end, 10);

    return *end == ' ' && strcmp(end + 1, name) == 0 ? id : 0;
}

static struct role_chain chain_of(const struct session *s, const char *session, const char *role)
{
    struct role_chain chain = {s->who.login, chosen_id(s, session_id_setting, session), 0};

    if (chain.session == 0)
        chain.session = strcmp(session, s->user) == 0 ? s->who.login : id_of(s, session);
    chain.current = strcmp(role, "none") == 0 ? chain.session : chosen_id(s, role_id_setting, role);
    if (chain.current == 0 && strcmp(role, "none") != 0)
        chain.current = id_of(s, role);
    return chain;
}

struct role_chain session_role_chain(const struct session *s)
{
    return chain_of(s, settings_get(s->settings, session_setting, NULL),
                    settings_get(s->settings, role_setting, NULL));
}

const char *session_chosen_role(const struct session *s)
{
    const char *role = settings_get(s->settings, role_setting, NULL);

    return strcmp(role, "none") != 0 ? role : settings_get(s->settings, session_setting, NULL);
}

static void know_definer(struct session *s)
{
    uint32_t role = roles_by_id(s->who.by, s->who.definer) != NULL ? s->who.definer : 0;

    set_name(&s->who.shown.current, role != 0 ? roles_name(s->who.by, &s->who.shown, role) : "");
    s->who.shown.role = role;
    s->who.shown.superuser = roles_is_superuser(s->who.by, role);
    settings_act_as(s->settings, s->who.shown.current);
    if (roles_by_id(s->who.by, s->who.job_owner) != NULL) {
        set_name(&s->who.shown.session, roles_name(s->who.by, NULL, s->who.job_owner));
        settings_tell_superuser(s->settings, roles_is_superuser(s->who.by, s->who.job_owner));
    }
}

/* Policies compare current_user with stored names, so a session must not keep a name that another
 * role can get. A role that is gone has none. A trusted client calls the first superuser as it likes. */
static const char *name_today(const struct session *s, uint32_t id, const char *chosen)
{
    const char *name =
        id == CATALOG_SUPERUSER && s->who.trusted ? chosen : roles_name(s->who.by, NULL, id);

    return name != NULL ? name : "";
}

void session_know_roles(struct session *s)
{
    const char *session = settings_get(s->settings, session_setting, NULL);
    const char *role = settings_get(s->settings, role_setting, NULL);
    bool has_role = strcmp(role, "none") != 0, is_renamed;
    struct role_chain chain;

    s->who.version = settings_role_version(s->settings);
    if (s->who.definer != 0) { /* a running statement may hold the session's name */
        know_definer(s);
        return;
    }
    if (s->who.by == NULL) {
        set_name(&s->who.shown.session, session);
        set_name(&s->who.shown.current, has_role ? role : session);
        settings_act_as(s->settings, NULL);
        return;
    }
    know_login(s);
    chain = chain_of(s, session, role);
    /* A session that has left a role, or lost it, does not go on with its rights. */
    s->who.shown.role = role_chain_holds(s->who.by, chain) ? chain.current : 0;
    set_name(&s->who.shown.session, name_today(s, chain.session, session));
    set_name(&s->who.shown.current, name_today(s, s->who.shown.role, has_role ? role : session));
    s->who.shown.superuser = roles_is_superuser(s->who.by, s->who.shown.role);
    settings_tell_superuser(s->settings, s->who.shown.superuser);
    is_renamed = strcmp(s->who.shown.current, has_role ? role : session) != 0;
    if (s->who.job_owner != 0) /* "$user" is the role whose code runs */
        settings_act_as(s->settings, name_today(s, s->who.job_owner, s->who.shown.current));
    else
        settings_act_as(s->settings, is_renamed ? s->who.shown.current : NULL);
    audit_roles(s, chain);
}

/* The bootstrap superuser can neither be dropped nor lose the attribute. */
static bool is_superuser_for_good(const struct session *s)
{
    return s->who.login == CATALOG_SUPERUSER && s->who.shown.role == CATALOG_SUPERUSER;
}

/* A superuser must be able to work on a node that has no quorum: there it goes on as at login. */
static enum status current_catalog(struct session *s, struct catalog **out, struct err *err)
{
    struct txn_patience how = session_patience(s);
    int64_t limit = mono_now() + SUPERUSER_QUORUM_WAIT_S * (int64_t)NS_PER_S;
    struct txn_schema_lease lease;

    if (!s->who.shown.superuser || (how.deadline_mono_ns != 0 && how.deadline_mono_ns <= limit))
        return catalog_cache_current(s->db->cache, &how, &lease, out, err);
    how.deadline_mono_ns = limit;
    return login_take_catalog(s->db, &how, out, err);
}

static void use_roles_if_newer(struct session *s, struct catalog *c_take)
{
    if (s->who.by != NULL && s->who.by->version >= c_take->version) {
        catalog_unref(c_take);
        return;
    }
    session_see_database(s, &c_take);
    if (s->txn != NULL && s->who.by != NULL && s->who.dropped.since == 0)
        s->who.dropped.since = s->who.by->version;
    catalog_unref(s->who.by);
    s->who.by = c_take;
    session_know_roles(s);
}

enum status session_refresh_roles(struct session *s, struct err *err)
{
    struct catalog *now;
    enum status st = ST_OK;

    if (s->who.by != NULL && is_superuser_for_good(s))
        return ST_OK;
    if (s->txn != NULL && !session_keeps_catalog(s)) /* its own changes of roles count */
        return s->state == SESSION_FAILED ? ST_OK : session_renew(s, err);
    TRY(current_catalog(s, &now, err));
    use_roles_if_newer(s, now);
out:
    return st;
}

struct catalog *session_last_catalog_for_superuser(struct session *s,
                                                   const struct txn_patience *how)
{
    struct txn_schema_lease lease;
    struct catalog *c = NULL;
    struct err err;

    if (s->txn != NULL)
        return NULL;
    /* If the login is still unconfirmed, this statement has already waited for a leader. */
    if (!s->stale_login.stale &&
        catalog_cache_current(s->db->cache, how, &lease, &c, &err) != ST_RETRY) {
        catalog_unref(c);
        return NULL;
    }
    c = catalog_cache_last(s->db->cache);
    if (c == NULL)
        return NULL;
    use_roles_if_newer(s, c);
    return s->env.user->superuser ? catalog_ref(s->who.by) : NULL;
}

void session_use_last_roles(struct session *s)
{
    struct catalog *c;

    if (s->txn != NULL && s->who.by != NULL) /* its own changes of roles count */
        return;
    c = catalog_cache_last(s->db->cache);
    if (c != NULL)
        use_roles_if_newer(s, c);
}

/* 22023 as in PostgreSQL: it is the value of a setting that is wrong. */
static enum status check_role(struct session *s, const char *name, bool session, uint32_t *out_id,
                              struct err *err)
{
    uint32_t id, from;
    enum status st = ST_OK;

    TRY(session_catalog(s, err));
    from = s->who.login;
    id = id_of(s, name);
    if (id == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "role \"%s\" does not exist", name);
    if (session && id != from && !roles_is_superuser(s->who.by, from))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied to set session authorization");
    from = session_role_chain(s).session;
    if (!session && !roles_is_superuser(s->who.by, from) && !roles_is_member(s->who.by, from, id))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied to set role \"%s\"", name);
    *out_id = id;
out:
    return st;
}

static enum status check_restricted(struct session *s, const char *name, struct err *err)
{
    enum status st = ST_OK;

    if (!settings_is_restricted(name))
        return ST_OK;
    TRY(session_refresh_roles(s, err));
    if (!s->env.user->superuser)
        st = settings_deny(name, err);
out:
    return st;
}

enum status session_start_value(struct session *s, const char *name, const char *value,
                                struct err *err)
{
    enum status st = ST_OK;

    if (strcasecmp(name, session_setting) == 0)
        return session_set_value(s, name, value, false, err);
    if (strcasecmp(name, role_setting) == 0) {
        TRY(session_set_value(s, name, value, false, err)); /* asks whether it is allowed */
        TRY(settings_start(s->settings, role_id_setting,
                           settings_get(s->settings, role_id_setting, NULL), err));
    }
    TRY(settings_start(s->settings, name, value, err));
out:
    return st;
}

enum status session_set(struct session *s, const char *name, const char *value, struct err *err)
{
    enum status st = ST_OK;

    /* Unlike a statement, a start-up packet has not been checked by the lexer. */
    TRY(utf8_check(bytes_str(name), err));
    if (value != NULL && strcasecmp(name, "application_name") != 0)
        TRY(utf8_check(bytes_str(value), err));
    TRY(check_restricted(s, name, err));
    TRY(session_start_value(s, name, value, err));
    session_forget_default(s, name);
out:
    return st;
}

static enum status set_value(struct session *s, const char *name, const char *value, bool local,
                             bool in_block, struct err *err)
{
    bool session = strcasecmp(name, session_setting) == 0;
    char choice[sizeof "4294967295 " + CATALOG_NAME_MAX];
    uint32_t id = 0;
    enum status st = ST_OK;

    if (quota_kind_of(name) != QUOTA_KINDS || objective_is_setting(name))
        return quota_misplaced(name, err);
    if (strcasecmp(name, role_id_setting) == 0 || strcasecmp(name, session_id_setting) == 0)
        return settings_deny(name, err);
    TRY(check_restricted(s, name, err));
    if (!session && strcasecmp(name, role_setting) != 0) {
        TRY(restriction_save_setting(s, name, value, err));
        return settings_set(s->settings, name, value, local, in_block, err);
    }
    if (s->who.definer != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "cannot set parameter \"%s\" within security-definer function",
                       session ? session_setting : role_setting);
    if (value != NULL && (session || strcmp(value, "none") != 0))
        TRY(check_role(s, value, session, &id, err));
    (void)snprintf(choice, sizeof choice, "%u %s", id, id != 0 ? value : "");
    TRY(settings_set(s->settings, name, value, local, in_block, err));
    TRY(settings_set(s->settings, session ? session_id_setting : role_id_setting,
                     id != 0 ? choice : NULL, local, in_block, err));
    if (session) {
        TRY(settings_set(s->settings, role_setting, value != NULL ? "none" : NULL, local, in_block,
                         err));
        TRY(settings_set(s->settings, role_id_setting, NULL, local, in_block, err));
    }
    session_know_roles(s);
out:
    return st;
}

enum status session_set_value(struct session *s, const char *name, const char *value, bool local,
                              struct err *err)
{
    return set_value(s, name, value, local, session_in_block(s), err);
}

void session_warn_unheeded(struct session *s, const char *name, const char *value)
{
    const char *instead = setting_unheeded(name, value);

    if (instead != NULL)
        session_notice(s, SQLSTATE_WARNING, "WARNING", "%s = %s has no effect: %s", name, value,
                       instead);
}

enum status session_set_config(struct session *s, const char *name, const char *value, bool local,
                               struct err *err)
{
    enum status st = set_value(s, name, value, local, true, err);

    if (st == ST_OK)
        session_warn_unheeded(s, name, value);
    return st;
}
