/* Who wants to connect: what the catalog says of a name before there is a session. */
#include "sql/session/login.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "sql/catalog/rights.h"
#include "sql/session/session_int.h"

enum { LOGIN_QUORUM_WAIT_MS = 1500, CONFIRM_QUORUM_WAIT_MS = 500 };

/* Something that only the cluster knows, and all of its nodes alike: the verifier of its oldest password. */
static struct bytes secret_of(const struct catalog *c)
{
    const struct object *o;
    size_t at = 0;

    while ((o = roles_next(c, &at)) != NULL)
        if (o->role->verifier != NULL)
            return bytes_str(o->role->verifier);
    return bytes_str(""); /* without passwords there is nothing to hide */
}

static bool is_guarded(const struct catalog *c)
{
    const struct object *o;
    size_t at = 0;

    while ((o = roles_next(c, &at)) != NULL)
        if (role_has(o, ROLE_SUPERUSER) && role_has(o, ROLE_LOGIN) && o->role->verifier != NULL)
            return true;
    return false;
}

/* If no leader says what holds now, the node goes by what it knew last: an operator must get in when there is no quorum. */
static enum status take_catalog(struct sql_database *db, const struct txn_patience *how,
                                struct catalog **out, bool *out_stale, struct err *err)
{
    struct txn_schema_lease lease;
    enum status st = catalog_cache_current(db->cache, how, &lease, out, err);

    *out_stale = st == ST_RETRY;
    if (st != ST_RETRY)
        return st;
    *out = catalog_cache_last(db->cache);
    return *out != NULL ? ST_OK : st;
}

enum status login_take_catalog(struct sql_database *db, const struct txn_patience *how,
                               struct catalog **out, struct err *err)
{
    bool stale;

    return take_catalog(db, how, out, &stale, err);
}

/* Falls back on the last known catalog early enough to leave the client time for its password. A
 * node that has none waits until the deadline. */
static enum status take_catalog_in_time(struct sql_database *db, const struct txn_patience *how,
                                        struct catalog **out, bool *out_stale, struct err *err)
{
    struct txn_patience briefly = {mono_now() + LOGIN_QUORUM_WAIT_MS * (int64_t)NS_PER_MS,
                                   how->cancel};
    enum status st = ST_RETRY;

    if (how->deadline_mono_ns == 0 || briefly.deadline_mono_ns < how->deadline_mono_ns)
        st = take_catalog(db, &briefly, out, out_stale, err);
    if (st == ST_RETRY)
        st = take_catalog(db, how, out, out_stale, err);
    if (st != ST_RETRY)
        return st;
    (void)err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                  "cannot check the login: this node has not reached the catalog's leader since it "
                  "started");
    return err_hint(err,
                    "The catalog tablet needs a majority, and this node a bounded clock. Check "
                    "SHOW NODES on another node. Do not delete this node's data.");
}

static void describe_login(const struct catalog *c, const char *user, struct sql_login *out)
{
    struct object database;
    const struct object *o;

    o = roles_find(c, NULL, user);
    *out = (struct sql_login){.connections = -1,
                              .valid_until_us = INT64_MAX,
                              .may_login = role_has(o, ROLE_LOGIN),
                              .superuser = role_has(o, ROLE_SUPERUSER),
                              .guarded = is_guarded(c)};
    database = rights_database(c);
    out->may_connect = o == NULL || rights_check(c, o->id, &database, RIGHT_CONNECT, NULL) == ST_OK;
    if (o != NULL) {
        out->role = o->id;
        out->connections = o->role->connections;
        if (o->role->expires)
            out->valid_until_us = o->role->valid_until_us;
        out->has_password =
            o->role->verifier != NULL && scram_verifier_parse(o->role->verifier, &out->verifier);
    }
    if (!out->has_password)
        scram_verifier_mock(secret_of(c), user, &out->verifier);
}

enum status sql_login(struct sql_database *db, const char *user, const struct txn_patience *how,
                      struct sql_login *out, struct err *err)
{
    struct catalog *c = NULL;
    bool stale = false;
    enum status st = take_catalog_in_time(db, how, &c, &stale, err);

    if (st != ST_OK)
        return st;
    describe_login(c, user, out);
    out->stale = stale;
    catalog_unref(c);
    return ST_OK;
}

bool sql_login_cached(struct sql_database *db, const char *user, struct sql_login *out,
                      bool *out_monitor)
{
    struct catalog *c = catalog_cache_last(db->cache);

    if (c == NULL)
        return false;
    describe_login(c, user, out);
    *out_monitor = out->role != 0 && roles_has_rights_of(c, out->role, ROLES_MONITOR_ID);
    catalog_unref(c);
    return true;
}

bool sql_login_is_member(struct sql_database *db, const char *user, const char *role)
{
    struct catalog *c = catalog_cache_last(db->cache);
    const struct object *member = c != NULL ? roles_find(c, NULL, user) : NULL;
    const struct object *group = c != NULL ? roles_find(c, NULL, role) : NULL;
    bool is_member = member != NULL && group != NULL && roles_is_member(c, member->id, group->id);

    catalog_unref(c);
    return is_member;
}

bool sql_login_has_database(struct sql_database *db, const char *name)
{
    struct catalog *c = catalog_cache_last(db->cache);
    bool exists = c != NULL && catalog_database(c, name) != 0;

    catalog_unref(c);
    return exists;
}

static bool is_same_login(const struct sql_login *then, const struct sql_login *now)
{
    return now->role == then->role && then->may_login && now->may_login && now->may_connect &&
           now->valid_until_us >= then->valid_until_us && now->guarded == then->guarded &&
           now->has_password == then->has_password &&
           (!now->has_password ||
            memcmp(now->verifier.stored_key, then->verifier.stored_key, SCRAM_KEY) == 0);
}

enum status login_confirm(struct session *s, const struct stmt *stmt, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct txn_schema_lease lease;
    struct sql_login now;
    struct catalog *c;
    enum status st;

    if (stmt_has(stmt, STMT_WITHOUT_MAJORITY))
        how.deadline_mono_ns = mono_now() + CONFIRM_QUORUM_WAIT_MS * (int64_t)NS_PER_MS;
    st = catalog_cache_current(s->db->cache, &how, &lease, &c, err);
    if (st != ST_OK)
        return st == ST_RETRY && stmt_has(stmt, STMT_WITHOUT_MAJORITY) ? ST_OK : st;
    describe_login(c, s->user, &now);
    if (s->database != CATALOG_THE_DATABASE) {
        const struct object *database = catalog_object_by_id(c, s->database);

        now.may_connect = database != NULL && now.role != 0 &&
                          rights_check(c, now.role, database, RIGHT_CONNECT, NULL) == ST_OK;
    }
    catalog_unref(c);
    if (is_same_login(&s->stale_login, &now)) {
        s->stale_login.stale = false;
        return ST_OK;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                  "the login of role \"%s\" was checked against an outdated catalog and is no "
                  "longer valid",
                  s->user);
    return err_hint(err, "Connect again.");
}
