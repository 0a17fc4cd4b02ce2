/* Who wants to connect: what the catalog says of a name before there is a session. */
#include <stdlib.h>

#include "base/clock.h"
#include "sql/catalog/rights.h"
#include "sql/session/session_int.h"

enum { LOGIN_QUORUM_WAIT_MS = 1500 };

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
enum status login_take_catalog(struct sql_database *db, const struct txn_patience *how,
                               struct catalog **out, struct err *err)
{
    struct txn_schema_lease lease;
    enum status st = catalog_cache_current(db->cache, how, &lease, out, err);

    if (st != ST_RETRY)
        return st;
    *out = catalog_cache_last(db->cache);
    return *out != NULL ? ST_OK : st;
}

/* Falls back on the last known catalog early enough to leave the client time for its password. A
 * node that has none waits until the deadline. */
static enum status take_catalog_in_time(struct sql_database *db, const struct txn_patience *how,
                                        struct catalog **out, struct err *err)
{
    struct txn_patience briefly = {mono_now() + LOGIN_QUORUM_WAIT_MS * (int64_t)NS_PER_MS,
                                   how->cancel};
    enum status st = ST_RETRY;

    if (how->deadline_mono_ns == 0 || briefly.deadline_mono_ns < how->deadline_mono_ns)
        st = login_take_catalog(db, &briefly, out, err);
    if (st == ST_RETRY)
        st = login_take_catalog(db, how, out, err);
    if (st != ST_RETRY)
        return st;
    (void)err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                  "cannot check the login: this node has not reached the catalog's leader since it "
                  "started");
    return err_hint(err, "Start the other nodes, so that the catalog tablet has a majority. Do not "
                         "delete this node's data.");
}

enum status sql_login(struct sql_database *db, const char *user, const struct txn_patience *how,
                      struct sql_login *out, struct err *err)
{
    struct catalog *c = NULL;
    struct object database;
    const struct object *o;
    enum status st = ST_OK;

    TRY(take_catalog_in_time(db, how, &c, err));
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
out:
    catalog_unref(c);
    return st;
}
