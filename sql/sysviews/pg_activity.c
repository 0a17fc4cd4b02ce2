/* pg_stat_activity and pg_locks, on all nodes. A warning names a node that does not answer. */
#include "base/arena_array.h"
#include "base/clock.h"
#include "sql/catalog/roles.h"
#include "sql/services/locks/advisory.h"
#include <stdlib.h>
#include <string.h>

#include "sql/catalog/shared_names.h"
#include "sql/services/activity/activity.h"
#include "sql/services/activity/usage.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/virtual_activity.h"
#include "sql/sysviews/virtual_statements.h"
#include "txn/core/idmap.h"
#include "txn/core/table_lock.h"

static void put_time(struct datum *cell, int64_t us)
{
    cell->null = us == 0;
    cell->i = us;
}

static bool look(const struct virtual_source *from, unsigned what, struct arena *mem,
                 struct activity_view *out)
{
    const struct func_catalog *session = from->env->catalog;

    if (from->env->activities == NULL)
        return false;
    virtual_ask_activity(from, what, mem, out);
    for (size_t i = 0; i < out->n_silent && session != NULL; i++)
        session->warn(
            session->arg,
            arena_printf(
                mem, "node %u does not answer: its sessions and locks are missing from the result",
                out->silent[i]));
    if (out->cut && session != NULL)
        session->warn(session->arg, "the list of locks of a node is truncated");
    return true;
}

PG_TABLE(stat_activity, PG_STAT_ACTIVITY);

/* "127.0.0.1:5433", "[::1]:5433", "local" */
static void put_client(struct datum *row, const char *client, struct arena *mem)
{
    const char *colon = strrchr(client, ':');
    size_t bracket = client[0] == '[';

    row[pg_stat_activity_client_port].null = false;
    row[pg_stat_activity_client_port].i = colon == NULL ? -1 : strtol(colon + 1, NULL, 10);
    if (colon != NULL)
        pg_put_text(&row[pg_stat_activity_client_addr],
                    arena_strndup(mem, client + bracket, (size_t)(colon - client) - 2 * bracket));
}

static bool waits_for_lock(const struct activity_view *v, struct txn_id id)
{
    for (size_t i = 0; i < v->n_holders; i++)
        if (v->holders[i].waits && txn_id_eq(v->holders[i].id, id))
            return true;
    return false;
}

static const char *lock_event(const struct activity_view *v, struct txn_id id)
{
    for (size_t i = 0; i < v->n_locks; i++)
        if (v->locks[i].waits && txn_id_eq(v->locks[i].by, id) && !virtual_is_point(&v->locks[i]))
            return "relation";
    return "tuple";
}

static bool anybody_waits(const struct activity_view *v)
{
    for (size_t i = 0; i < v->n_holders; i++)
        if (v->holders[i].waits)
            return true;
    return false;
}

static void put_doing(const struct activity_view *v, const struct activity_session *s,
                      struct datum *row, struct arena *mem)
{
    bool rests = s->state != ACTIVITY_ACTIVE;
    bool advisory = s->advisory.holder != 0 || waits_for_lock(v, s->advisory.requester) ||
                    waits_for_lock(v, s->advisory.beside);
    bool locked = !rests && (advisory || waits_for_lock(v, s->txn));

    put_client(row, s->client, mem);
    put_time(&row[pg_stat_activity_backend_start], s->began_us);
    put_time(&row[pg_stat_activity_xact_start], s->txn_us);
    put_time(&row[pg_stat_activity_query_start], s->statement_us);
    put_time(&row[pg_stat_activity_state_change], s->state_us);
    pg_put_text(&row[pg_stat_activity_wait_event_type], rests ? "Client" : locked ? "Lock" : NULL);
    pg_put_text(&row[pg_stat_activity_wait_event], rests      ? "ClientRead"
                                                   : advisory ? "advisory"
                                                   : locked   ? lock_event(v, s->txn)
                                                              : NULL);
    pg_put_text(&row[pg_stat_activity_state], activity_state_name(s->state));
    pg_put_text(&row[pg_stat_activity_query], s->statement);
    pg_put_text(&row[pg_stat_activity_backend_type],
                s->id != 0 ? "client backend" : "background worker");
}

static uint32_t own_database(const struct virtual_source *from)
{
    return from->env->usage != NULL ? from->env->usage->database : CATALOG_THE_DATABASE;
}

/* The reader's database has the name that current_database() gives, even after a rename. */
static void put_database(const struct virtual_source *from, uint32_t id, struct datum *row,
                         struct arena *mem)
{
    const char *name =
        id == own_database(from)
            ? from->env->database
            : shared_name_shown(from->catalog, pg_database_name_of(from->catalog, id), mem);

    row[pg_stat_activity_datid] = (struct datum){.type = TYPE_OID, .i = pg_database_oid_of(id)};
    if (name != NULL)
        row[pg_stat_activity_datname] = (struct datum){.type = TYPE_NAME, .s = bytes_str(name)};
}

static enum status fill_activity(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct activity_view v = {0};

    (void)err;
    if (!look(from, ACTIVITY_SESSIONS | ACTIVITY_HOLDERS, out->mem, &v))
        return ST_OK;
    if (anybody_waits(&v)) { /* the list of locks can be long, so it is fetched only now */
        struct activity_view more = {0};

        activities_ask(from->env->activities, 0,
                       &(struct activity_question){.what = ACTIVITY_LOCKS}, out->mem, &more);
        v.locks = more.locks;
        v.n_locks = more.n_locks;
    }
    for (size_t i = 0; i < v.n_sessions; i++) {
        const struct activity_session *s = &v.sessions[i];
        struct datum *row = PG_ROW(out, stat_activity);
        /* A trusted client calls the first superuser as it likes. */
        const char *user = s->role == 0 || s->role == CATALOG_SUPERUSER
                               ? s->user
                               : shared_role_shown(from->catalog, NULL, s->role, out->mem);

        for (size_t k = 0; k < out->n_columns; k++)
            row[k].null = true;
        if (s->database != 0)
            put_database(from, s->database, row, out->mem);
        row[pg_stat_activity_pid] = (struct datum){.type = TYPE_INT4, .i = s->id};
        row[pg_stat_activity_usesysid] =
            (struct datum){.type = TYPE_OID, .i = pg_role_oid(s->role)};
        if (user != NULL)
            row[pg_stat_activity_usename] = (struct datum){.type = TYPE_NAME, .s = bytes_str(user)};
        pg_put_text(&row[pg_stat_activity_application_name], s->application);
        if (virtual_shows_session(from, s->role))
            put_doing(&v, s, row, out->mem);
        else
            pg_put_text(&row[pg_stat_activity_query], "<insufficient privilege>");
    }
    return ST_OK;
}

PG_TABLE(locks, PG_LOCKS);

enum { HOLDERS_TIMEOUT_S = 2 };

/* Where a row lies, in PostgreSQL; here two numbers that are the same for the same key. Who joins this table with itself to see who is in whose
 * way goes by them. */
static void put_place(struct datum *row, struct bytes key)
{
    uint64_t h = 0xcbf29ce484222325u; /* FNV-1a */

    for (size_t i = 0; i < key.len; i++)
        h = (h ^ key.ptr[i]) * 0x100000001b3u;
    row[pg_locks_page] = (struct datum){.type = TYPE_INT4, .i = (int64_t)(h >> 33)};
    row[pg_locks_tuple] = (struct datum){.type = TYPE_INT2, .i = (int64_t)(h & INT16_MAX)};
}

static const char *mode_name(const struct txn_shown_lock *l)
{
    static const char *const names[TABLE_MODE_END] = {
        [TABLE_ROW_SHARE] = "RowShareLock",
        [TABLE_ROW_EXCLUSIVE] = "RowExclusiveLock",
        [TABLE_SHARE] = "ShareLock",
        [TABLE_SHARE_ROW_EXCLUSIVE] = "ShareRowExclusiveLock",
        [TABLE_EXCLUSIVE] = "AccessExclusiveLock",
        [TABLE_PART_EXCLUSIVE] = "AccessExclusiveLock",
    };
    struct table_lock lock;

    if (table_lock_of_key(l->start, &lock))
        return names[lock.mode];
    return l->exclusive ? "ExclusiveLock" : "ShareLock";
}

static struct datum *add_lock(struct virtual_rows *out, const char *type, const char *mode)
{
    struct datum *row = PG_ROW(out, locks);

    for (size_t c = 0; c < out->n_columns; c++)
        row[c].null = true;
    pg_put_text(&row[pg_locks_locktype], type);
    pg_put_text(&row[pg_locks_mode], mode);
    row[pg_locks_granted] = virtual_flag(true);
    row[pg_locks_fastpath] = virtual_flag(false);
    return row;
}

static struct datum *add_advisory(struct virtual_rows *out, const struct advisory_shown *a)
{
    struct datum *row = add_lock(out, "advisory", a->lock.shared ? "ShareLock" : "ExclusiveLock");

    if (a->database != 0)
        row[pg_locks_database] =
            (struct datum){.type = TYPE_OID, .i = pg_database_oid_of(a->database)};
    row[pg_locks_classid] =
        (struct datum){.type = TYPE_OID, .i = (int64_t)((uint64_t)a->lock.key >> 32)};
    row[pg_locks_objid] = (struct datum){.type = TYPE_OID, .i = (uint32_t)a->lock.key};
    row[pg_locks_objsubid] = (struct datum){.type = TYPE_INT2, .i = a->lock.pair ? 2 : 1};
    if (a->session != 0)
        row[pg_locks_pid] = (struct datum){.type = TYPE_INT4, .i = a->session};
    return row;
}

static void add_session_lock(void *out, const struct advisory_shown *held)
{
    (void)add_advisory(out, held); /* it belongs to no transaction */
}

/* These sessions wait for a session's lock, which is in no lock table. */
static void add_advisory_waiters(struct virtual_rows *out, const struct activity_view *v)
{
    for (const struct activity_session *s = v->sessions; s < v->sessions + v->n_sessions; s++) {
        const struct advisory_shown wanted = {s->advisory.wanted, s->database, s->id};

        if (s->advisory.holder != 0 && !waits_for_lock(v, s->advisory.requester))
            add_advisory(out, &wanted)[pg_locks_granted] = virtual_flag(false);
    }
}

/* Returns the row for a lock of a transaction, or NULL if it is on one of the server's own keys. */
static struct datum *add_txn_lock(const struct virtual_source *from, const struct txn_shown_lock *l,
                                  struct virtual_rows *out)
{
    struct virtual_key k = virtual_key_of(from->catalog, l->start);
    struct advisory_shown advisory = {0};
    struct datum *row;

    if (k.table == NULL) {
        if (!advisory_of_point(l->start, &advisory))
            return NULL;
        advisory.lock.shared = !l->exclusive;
        return add_advisory(out, &advisory);
    }
    row = add_lock(out, virtual_is_point(l) ? "tuple" : "relation", mode_name(l));
    if (virtual_is_point(l))
        put_place(row, l->start);
    row[pg_locks_database] =
        (struct datum){.type = TYPE_OID, .i = pg_database_oid_of(own_database(from))};
    row[pg_locks_relation] =
        (struct datum){.type = TYPE_OID,
                       .i = k.index == NULL || k.index->primary
                                ? pg_oid(k.table->id)
                                : pg_part_oid(from->catalog, k.table, k.index->id)};
    return row;
}

/* The strong table locks that are held. */
struct held_tables {
    struct held_lock {
        struct txn_id by;
        uint32_t table;
    } * items;
    size_t n;
};

static struct held_tables held_tables_of(const struct activity_view *v, struct arena *mem)
{
    struct held_tables held = {0};
    struct table_lock lock;

    for (size_t i = 0; i < v->n_locks; i++) {
        const struct txn_shown_lock *l = &v->locks[i];

        if (l->waits || !table_lock_of_key(l->start, &lock) || lock.mode <= TABLE_ROW_EXCLUSIVE)
            continue;
        ARENA_EXTEND(mem, held.items, held.n);
        held.items[held.n++] = (struct held_lock){l->by, lock.table};
    }
    return held;
}

/* Ranges and markers back a strong table lock up (T39). PostgreSQL has only the lock itself. */
static bool backs_table_lock(const struct catalog *c, struct held_tables held,
                             const struct txn_shown_lock *l)
{
    struct virtual_key k = virtual_key_of(c, l->start);

    if (l->waits || k.table == NULL || table_lock_of_key(l->start, &(struct table_lock){0}) ||
        (k.index != NULL && virtual_is_point(l)))
        return false;
    for (size_t i = 0; i < held.n; i++)
        if (held.items[i].table == k.table->id && txn_id_eq(held.items[i].by, l->by))
            return true;
    return false;
}

static enum status fill_locks(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    const struct txn_patience how = {.deadline_mono_ns =
                                         mono_now() + HOLDERS_TIMEOUT_S * (int64_t)NS_PER_S,
                                     .cancel = from->env->cancel};
    const struct func_catalog *session = from->env->catalog;
    int64_t now_us = txn_now(from->space) / 1000;
    struct activity_view v = {0};
    struct held_tables held;

    (void)err;
    if (!look(from, ACTIVITY_SESSIONS | ACTIVITY_LOCKS, out->mem, &v))
        return ST_OK;
    held = held_tables_of(&v, out->mem);
    for (size_t i = 0; i < v.n_locks; i++) {
        const struct txn_shown_lock *l = &v.locks[i];
        const struct activity_session *s = activity_of_txn(&v, l->by);
        struct datum *row =
            backs_table_lock(from->catalog, held, l) ? NULL : add_txn_lock(from, l, out);

        if (row == NULL)
            continue;
        pg_put_text(&row[pg_locks_virtualtransaction],
                    arena_printf(out->mem, "%u/%u", l->by.gateway, l->by.counter));
        if (s != NULL)
            row[pg_locks_pid] = (struct datum){.type = TYPE_INT4, .i = s->id};
        row[pg_locks_granted] = virtual_flag(!l->waits);
        if (l->waits)
            put_time(&row[pg_locks_waitstart], now_us == 0 ? 0 : now_us - l->for_ns / 1000);
    }
    add_advisory_waiters(out, &v);
    /* The view is needed most when a part of the cluster does not answer. */
    if (advisory_each_held(from->space, &how, add_session_lock, out, NULL) != ST_OK &&
        session != NULL)
        session->warn(
            session->arg,
            "could not read the advisory locks of sessions: they are missing from the result");
    return ST_OK;
}

static const struct pg_table activity[] = {
    PG_ENTRY(12222, 'v', stat_activity, fill_activity),
    PG_ENTRY(12073, 'v', locks, fill_locks),
};
const struct pg_tables pg_activity = {activity, sizeof activity / sizeof activity[0]};
