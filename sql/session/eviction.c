#include "sql/session/eviction.h"

#include <stdio.h>

#include "base/clock.h"
#include "sql/catalog/roles.h"
#include "sql/parse/qualifier.h"
#include "txn/core/conflict.h"
#include "txn/core/idmap.h"

enum { GRACE_MS = 1000, ROUNDS_MAX = 10 };

static bool displaces_database(const struct stmt *stmt)
{
    return stmt->kind == STMT_DATABASE &&
           (stmt->database->act == DATABASE_DROP || stmt->database->act == DATABASE_RENAME);
}

/* Returns the roles that may lose something by the statement, or NULL. */
static const struct role_names *losers_of(const struct stmt *stmt)
{
    if (stmt->kind == STMT_GRANT && stmt->grant->act == GRANT_TAKE)
        return &stmt->grant->roles;
    if (stmt->kind != STMT_ROLE)
        return NULL;
    if (stmt->role->act == ROLE_REVOKE)
        return &stmt->role->members;
    return stmt->role->act == ROLE_ALTER ? &stmt->role->roles : NULL;
}

static bool is_loser(const struct catalog *c, const struct role_names *losers, uint32_t role)
{
    for (size_t i = 0; i < losers->n && !roles_is_superuser(c, role); i++) {
        const char *name = losers->items[i].name;
        const struct object *loser = name != NULL ? roles_find(c, NULL, name) : NULL;

        if (loser != NULL && roles_is_member(c, role, loser->id))
            return true;
    }
    return false;
}

/* Whoever manages a group can lock any role's descriptor, by making that role a member. */
static bool is_superusers_role_change(const struct session *s, const struct stmt *stmt)
{
    const struct role_stmt *r = stmt->kind == STMT_ROLE ? stmt->role : NULL;

    if (r == NULL || s->env.user == NULL || !s->env.user->superuser)
        return false;
    return r->act == ROLE_ALTER || r->act == ROLE_GRANT || r->act == ROLE_REVOKE ||
           (r->act == ROLE_CREATE && r->members.n + r->admins.n > 0);
}

/* The other lock that a change waits for is the global one, which only a commit holds. */
static bool is_about_catalog_row(const struct conflict *conflict)
{
    struct buf prefix = {0};
    bool is;

    catalog_system_prefix(&prefix, CATALOG_TABLE_CLAIMS);
    is = bytes_starts(bytes_of(conflict->key, conflict->len), buf_bytes(&prefix));
    buf_fini(&prefix);
    return is;
}

/* `conflict` is what the statement has waited for. */
static bool is_in_the_way(const struct session *s, const struct stmt *stmt,
                          const struct conflict *conflict, const struct activity_session *other)
{
    const struct catalog *c = s->catalog;

    if (other->txn.start == 0 || other->txn_reads)
        return false;
    if (displaces_database(stmt))
        return other->database != 0 &&
               other->database == catalog_database(c, stmt->database->name.name);
    if (!txn_id_eq(other->txn, conflict->by))
        return false;
    if (is_superusers_role_change(s, stmt) && is_about_catalog_row(conflict))
        return !roles_is_superuser(c, other->role);
    return losers_of(stmt) != NULL && is_loser(c, losers_of(stmt), other->role);
}

static void terminate(struct session *s, const struct activity_session *other, struct arena *mem)
{
    struct activity_view answer;

    activities_ask(s->db->activities, other->node,
                   &(struct activity_question){.what = ACTIVITY_END, .id = other->id}, mem,
                   &answer);
}

static void end_session(struct session *s, const struct activity_session *other, struct arena *mem)
{
    terminate(s, other, mem);
    session_notice(s, SQLSTATE_OK, "NOTICE", "ending session %u, which has an open transaction",
                   other->id);
}

/* Returns whether it has ended a session. */
static bool evict(struct session *s, const struct stmt *stmt, const struct err *timeout)
{
    struct conflict conflict = {0};
    struct activity_view all;
    struct arena mem;
    bool any = false;

    (void)conflict_read(timeout->detail, &conflict); /* otherwise no transaction is named */
    arena_init(&mem, 0);
    activities_ask(s->db->activities, 0, &(struct activity_question){.what = ACTIVITY_SESSIONS},
                   &mem, &all);
    for (size_t i = 0; i < all.n_sessions; i++) {
        const struct activity_session *other = &all.sessions[i];

        if (!is_in_the_way(s, stmt, &conflict, other) ||
            session_check_signal(s, other, true, NULL) != ST_OK)
            continue;
        end_session(s, other, &mem);
        any = true;
    }
    arena_fini(&mem);
    return any;
}

static enum status run_evicting(struct session *s, const struct ddl_env *env,
                                const struct stmt *stmt, tstamp *out_ts, struct err *err)
{
    bool evicts =
        displaces_database(stmt) || losers_of(stmt) != NULL || is_superusers_role_change(s, stmt);
    struct ddl_env brief = *env;

    brief.lock_timeout_ns = GRACE_MS * (int64_t)NS_PER_MS;
    if (!evicts || err == NULL ||
        (env->lock_timeout_ns != 0 && env->lock_timeout_ns <= brief.lock_timeout_ns))
        return ddl_run(env, stmt, out_ts, err);
    for (int i = 0; i < ROUNDS_MAX; i++) {
        enum status st = ddl_run(&brief, stmt, out_ts, err);
        bool has_evicted;

        if (st == ST_OK || strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) != 0)
            return st;
        has_evicted = evict(s, stmt, err);
        err_clear(err);
        if (!has_evicted)
            break;
    }
    return ddl_run(env, stmt, out_ts, err);
}

static void end_sessions_of(struct session *s, uint32_t database)
{
    struct activity_view all;
    struct arena mem;

    arena_init(&mem, 0);
    activities_ask(s->db->activities, 0, &(struct activity_question){.what = ACTIVITY_SESSIONS},
                   &mem, &all);
    for (const struct activity_session *other = all.sessions; other < all.sessions + all.n_sessions;
         other++) {
        if (other->database == database && other->id != (uint32_t)s->env.pid &&
            session_check_signal(s, other, true, NULL) == ST_OK)
            terminate(s, other, &mem);
    }
    arena_fini(&mem);
}

enum status eviction_run(struct session *s, const struct ddl_env *env, const struct stmt *stmt,
                         tstamp *out_ts, struct err *err)
{
    uint32_t forced = 0;
    enum status st;

    if (stmt->kind == STMT_DATABASE) /* it knows where it is */
        __atomic_store_n(&s->awaits_database, false, __ATOMIC_RELAXED);
    if (stmt->kind == STMT_DATABASE && stmt->database->force) {
        TRY(session_catalog(s, err));
        forced = catalog_database(s->catalog, stmt->database->name.name);
    }
    TRY(run_evicting(s, env, stmt, out_ts, err));
    if (forced != 0)
        end_sessions_of(s, forced);
out:
    return st;
}

static bool is_displaced(const struct session *s, const struct catalog *all)
{
    const struct object *own = catalog_object_by_id(all, s->database);

    if (__atomic_load_n(&s->awaits_database, __ATOMIC_RELAXED))
        return catalog_database(all, s->user) != 0;
    return s->database != CATALOG_THE_DATABASE &&
           (own == NULL || strcmp(own->name, s->database_name) != 0) &&
           catalog_database(all, s->database_name) != 0;
}

/* The catalog is taken for each session, so that it is never older than the session's login. */
static bool is_displaced_now(const void *session)
{
    const struct session *s = session;
    struct catalog *all = catalog_cache_last(s->db->cache);
    bool is = all != NULL && is_displaced(s, all);

    catalog_unref(all);
    return is;
}

/* A read-only transaction may finish, so that no owner can end a dump of its database. */
void eviction_round(struct sql_database *db)
{
    activities_end_if(db->activities, is_displaced_now);
}

void eviction_end_transactions(struct session *s, tstamp before)
{
    struct activity_view all;
    struct arena mem;

    arena_init(&mem, 0);
    activities_ask(s->db->activities, 0, &(struct activity_question){.what = ACTIVITY_SESSIONS},
                   &mem, &all);
    for (const struct activity_session *other = all.sessions; other < all.sessions + all.n_sessions;
         other++) {
        if (other->state == ACTIVITY_IN_TXN && other->txn.start != 0 && other->txn.start < before)
            end_session(s, other, &mem);
    }
    arena_fini(&mem);
}

enum status eviction_follow_database(struct session *s, const struct catalog *all, struct err *err)
{
    const struct object *own = catalog_object_by_id(all, s->database);

    if (own != NULL && s->database != CATALOG_THE_DATABASE) {
        (void)snprintf(s->database_today, sizeof s->database_today, "%s", own->name);
        if (s->serves_client)
            qualifier_use_database(own->name);
    }
    if (!is_displaced(s, all))
        return ST_OK;
    activity_end_session(s->activity);
    (void)err_set(err, ST_REJECT, SQLSTATE_ADMIN_SHUTDOWN,
                  "terminating connection because another database is now called \"%s\"",
                  s->database == CATALOG_THE_DATABASE ? s->user : s->database_name);
    return err_hint(err, "Connect again.");
}
