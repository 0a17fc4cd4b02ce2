#include "tools/import/postgres/pg_server.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/postgres/pg_fence.h"
#include "tools/import/text.h"

enum { POLL_MS = 10, TICK_MS = 1000, REPORT_AFTER_S = 3, SLOT_WAIT_S = 5 };
enum { WATCH_INTERVAL_S = 5, WARNING_INTERVAL_S = 60 };

/* Each row is a problem and its remedy. A cutover uses two temporary slots beside the move's. */
#define SETTINGS_SQL                                                                               \
    "SELECT problem, remedy FROM (VALUES (current_setting('server_version_num')::int < 130000,"    \
    "  'following requires PostgreSQL 13 or later', ''),"                                          \
    " (pg_is_in_recovery(), 'the server is a standby', 'Give the primary as the source.'),"        \
    " (current_setting('wal_level') <> 'logical', 'wal_level is ' || current_setting('wal_level')" \
    "  || ', but following requires ''logical''', 'Change the setting, and restart the server.')," \
    " (current_setting('synchronous_standby_names') ~ '[*]', 'synchronous_standby_names has *, so" \
    " the move would count as a synchronous standby', 'List the standbys by name.')%s)"            \
    " AS r (applies, problem, remedy) WHERE applies"

static const char requirements_to_begin[] =
    ", (current_setting('max_replication_slots')::int < 3 + (SELECT count(*) FROM"
    " pg_replication_slots), 'max_replication_slots leaves fewer than 3 slots free',"
    " 'Raise the setting, and restart the server.'),"
    " (current_setting('max_wal_senders')::int < 4 + (SELECT count(*) FROM pg_stat_replication),"
    " 'max_wal_senders leaves fewer than 4 senders free',"
    " 'Raise the setting, and restart the server.'),"
    " (NOT has_database_privilege(current_database(), 'CREATE'),"
    " 'the user cannot create a publication', 'Grant it CREATE on the database.')";

struct slot_state {
    bool exists, is_active, is_lost;
    struct position confirmed, end_of_log;
};

static int64_t seconds_from_now(int64_t seconds)
{
    return mono_now() + seconds * NS_PER_S;
}

static enum status check_settings(struct pg_client *c, const char *more, struct arena *mem,
                                  struct err *err)
{
    struct pg_rows rows;
    enum status st = pg_client_query(c, mem, &rows, err, SETTINGS_SQL, more);

    if (st != ST_OK || rows.n == 0)
        return st;
    (void)import_error(err, "%s", rows.items[0][0]);
    return err_hint(err, "%s", rows.items[0][1]);
}

enum status pg_server_check(struct pg_client *c, const struct pg_address *address,
                            struct arena *mem, struct err *err)
{
    struct pg_client *replication = NULL;
    enum status st;

    TRY(check_settings(c, requirements_to_begin, mem, err));
    if (pg_client_open(address, PG_REPLICATION, &replication, err) != ST_OK)
        TRY(err_hint(err, "The user needs the attribute REPLICATION."));
out:
    pg_client_close(replication);
    return st;
}

static enum status open_session(struct shard *s, struct err *err)
{
    struct pg_client *client;

    if (s->postgres != NULL)
        return ST_OK;
    if (pg_client_open(s->source->postgres, PG_SQL, &client, err) != ST_OK)
        return err->st;
    s->postgres = xcalloc(1, sizeof *s->postgres);
    s->postgres->client = client;
    arena_init(&s->postgres->mem, 0);
    return ST_OK;
}

enum status pg_server_connect(struct shard *s, struct err *err)
{
    enum status st;

    if (s->postgres != NULL)
        return ST_OK;
    TRY(open_session(s, err));
    TRY(check_settings(s->postgres->client, "", &s->postgres->mem, err));
out:
    return st;
}

static void forget_read_only(struct pg_server *p)
{
    free(p->loaded_at);
    free(p->transactions);
    p->loaded_at = p->transactions = NULL;
    p->final_lsn = 0;
}

void pg_server_disconnect(struct shard *s)
{
    struct pg_server *p = s->postgres;

    if (p == NULL)
        return;
    pg_client_close(p->client);
    pg_client_close(p->current.client);
    pg_client_close(p->previous.client);
    forget_read_only(p);
    arena_fini(&p->mem);
    free(p);
    s->postgres = NULL;
}

enum status pg_server_publish(struct shard *s, const struct pg_tables *tables, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows rows;
    enum status st;

    TRY(pg_client_query(p->client, &p->mem, &rows, err,
                        "SELECT FROM pg_publication WHERE pubname = '%s'", s->slot));
    if (rows.n == 0)
        TRY(pg_client_run(p->client, err, "BEGIN READ WRITE; CREATE PUBLICATION %s; COMMIT",
                          s->slot));
    /* FOR ALL TABLES would make updates fail on the other tables that have no key. */
    for (size_t i = 0; i < tables->n; i++)
        if (tables->items[i].membership == 0)
            TRY(pg_client_run(p->client, err,
                              "BEGIN READ WRITE; SET LOCAL lock_timeout = '5s';"
                              "ALTER PUBLICATION %s ADD TABLE ONLY %s; COMMIT",
                              s->slot, tables->items[i].sql_name));
out:
    return st;
}

static enum status read_slot(struct shard *s, struct slot_state *out, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows rows;
    enum status st;

    arena_reset(&p->mem);
    TRY(pg_client_query(p->client, &p->mem, &rows, err,
                        "SELECT active, wal_status = 'lost', coalesce(confirmed_flush_lsn, '0/0'),"
                        " pg_current_wal_insert_lsn() FROM pg_replication_slots"
                        " WHERE slot_name = '%s'",
                        s->slot));
    *out = (struct slot_state){.exists = rows.n > 0};
    if (!out->exists)
        return ST_OK;
    out->is_active = pg_is_true(rows.items[0][0]);
    out->is_lost = pg_is_true(rows.items[0][1]);
    TRY(position_parse(&out->confirmed, rows.items[0][2], err));
    TRY(position_parse(&out->end_of_log, rows.items[0][3], err));
out:
    return st;
}

/* Only one connection can use a slot. The previous one ends when its process sees a hold. */
static enum status await_slot(struct shard *s, struct slot_state *out, struct err *err)
{
    int64_t deadline_ns = seconds_from_now(SLOT_WAIT_S);
    enum status st;

    while ((st = read_slot(s, out, err)) == ST_OK && out->is_active) {
        if (mono_now() > deadline_ns)
            return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                           "another process uses the replication slot %s", s->slot);
        mono_sleep_until(mono_now() + (int64_t)POLL_MS * NS_PER_MS);
    }
    return st;
}

enum status pg_server_drop_slot(struct shard *s, struct err *err)
{
    struct slot_state slot = {0};
    enum status st;

    TRY(open_session(s, err));
    TRY(await_slot(s, &slot, err));
    TRY(pg_client_run(s->postgres->client, err,
                      "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
                      " WHERE slot_name = '%s'",
                      s->slot));
    s->retained_bytes = -1;
out:
    return st;
}

enum status pg_server_clean_up(struct shard *s, struct err *err)
{
    enum status st = pg_server_drop_slot(s, err);

    if (st == ST_OK)
        st = pg_fence_remove(s, err);
    if (st == ST_OK)
        st = pg_client_run(s->postgres->client, err,
                           "BEGIN READ WRITE; DROP PUBLICATION IF EXISTS %s;"
                           "DROP SCHEMA IF EXISTS %s CASCADE; COMMIT",
                           s->slot, s->slot);
    if (st != ST_OK)
        (void)err_hint(err,
                       "At the source, drop the replication slot, the publication and the "
                       "schema named %s, the last with CASCADE.",
                       s->slot);
    return st;
}

/* The lock keeps two steps from creating the same objects at the same time. */
enum status pg_server_create_object(struct shard *s, const char *statement, struct err *err)
{
    return pg_client_run(
        s->postgres->client, err,
        "BEGIN READ WRITE; SELECT pg_advisory_xact_lock(hashtextextended('%s', 0));"
        "CREATE SCHEMA IF NOT EXISTS %s; %s; COMMIT",
        s->slot, s->slot, statement);
}

/* A new slot waits for the transactions that have written. Meanwhile the commits keep this
 * process's hold, and notice another's. Returns the name, position and snapshot in *out. */
static enum status create_slot(struct shard *s, struct pg_client *c, const char *command,
                               const char ***out, struct err *err)
{
    struct pg_rows rows = {0};
    enum status st;

    TRY(pg_client_send(c, command, err));
    for (int n_ticks = 1;
         (st = pg_client_await(c, TICK_MS, &s->postgres->mem, &rows, err)) == ST_NOTFOUND;
         n_ticks++) {
        if (n_ticks == REPORT_AFTER_S)
            shard_report(s, "waiting for the source's open transactions to end");
        TRY(shard_commit(s, err));
    }
    TRY(st);
    if (rows.n != 1)
        return import_error(err, "the source has not described the new replication slot");
    *out = rows.items[0];
out:
    return st;
}

enum status pg_server_create_slot(struct shard *s, struct err *err)
{
    struct slot_state slot = {0};
    struct pg_client *c = NULL;
    const char **created;
    enum status st;

    TRY(await_slot(s, &slot, err));
    if (slot.exists && !slot.is_lost)
        return ST_OK;
    TRY(pg_server_drop_slot(s, err));
    TRY(pg_client_open(s->source->postgres, PG_REPLICATION, &c, err));
    TRY(create_slot(s, c,
                    arena_printf(&s->postgres->mem,
                                 "CREATE_REPLICATION_SLOT %s LOGICAL pgoutput NOEXPORT_SNAPSHOT",
                                 s->slot),
                    &created, err));
    s->retained_bytes = 0;
    shard_report(s, "the replication slot %s retains the source's log until --cutover or --finish",
                 s->slot);
out:
    pg_client_close(c);
    return st;
}

/* Only a new slot has a snapshot whose position in the log is known. */
enum status pg_server_begin_snapshot(struct shard *s, struct position *out, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_temporary_slot *slot = &p->current;
    const char **created = NULL;
    enum status st;

    arena_reset(&p->mem);
    pg_client_close(p->previous.client);
    p->previous = p->current;
    *slot = (struct pg_temporary_slot){0};
    shard_new_slot_name(slot->name);
    if (!pg_client_is_idle(p->client))
        TRY(pg_client_run(p->client, err, "ROLLBACK"));
    TRY(pg_client_open(s->source->postgres, PG_REPLICATION, &slot->client, err));
    TRY(create_slot(
        s, slot->client,
        arena_printf(&p->mem,
                     "CREATE_REPLICATION_SLOT %s TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT",
                     slot->name),
        &created, err));
    TRY(position_parse(out, created[1], err));
    slot->lsn = out->lsn;
    TRY(pg_client_run(
        p->client, err,
        "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT %s",
        text_quoted(&p->mem, '\'', created[2])));
    if (s->options->action != ACTION_CUTOVER) {
        pg_client_close(slot->client);
        slot->client = NULL;
    }
out:
    return st;
}

static enum status start_stream(struct shard *s, struct pg_client *c, const char *slot,
                                const struct position *after, struct err *err)
{
    return pg_client_run(
        c, err, "START_REPLICATION SLOT %s LOGICAL %s (proto_version '1', publication_names '%s')",
        slot, position_text(after, &s->postgres->mem), s->slot);
}

/* The server would silently begin at a later position than the requested one. */
static enum status check_slot(struct shard *s, const struct slot_state *slot, struct err *err)
{
    const char *problem = NULL;

    if (!slot->exists)
        problem = "does not exist";
    else if (slot->is_lost)
        problem = "has lost its log to max_slot_wal_keep_size";
    else if (slot->confirmed.lsn > s->position.lsn)
        problem = "is ahead of what Meridian has applied";
    else if (slot->end_of_log.lsn < s->position.lsn)
        problem = "is on a server that lacks transactions that are applied in Meridian";
    if (problem == NULL)
        return ST_OK;
    if (shard_verify(s, err) != ST_OK)
        return err->st;
    (void)import_error(err, "the replication slot %s %s", s->slot, problem);
    return err_hint(err, "Follow with --recopy '*' to copy all tables again.");
}

enum status pg_server_open_log(struct shard *s, struct pg_client **out, struct err *err)
{
    struct slot_state slot = {0};
    struct pg_client *c = NULL;
    enum status st;

    TRY(pg_client_open(s->source->postgres, PG_REPLICATION, &c, err));
    TRY(await_slot(s, &slot, err));
    TRY(check_slot(s, &slot, err));
    TRY(start_stream(s, c, s->slot, &s->position, err));
    /* Only now can nothing else advance the slot. */
    TRY(read_slot(s, &slot, err));
    TRY(check_slot(s, &slot, err));
    *out = c;
out:
    if (st != ST_OK)
        pg_client_close(c);
    return st;
}

enum status pg_server_open_recent_log(struct shard *s, const struct position *after,
                                      struct pg_client **out, struct err *err)
{
    struct pg_temporary_slot *slot = &s->postgres->previous;
    enum status st;

    ASSERT(slot->client != NULL);
    ASSERT(slot->lsn == after->lsn);
    st = start_stream(s, slot->client, slot->name, after, err);
    if (st == ST_OK) {
        *out = slot->client;
        slot->client = NULL;
    }
    return st;
}

/* A setting of the database or of a role does not reach the sessions that are open. */
static enum status check_read_only_scope(struct pg_server *p, struct err *err)
{
    struct pg_rows rows;
    enum status st = pg_client_query(
        p->client, &p->mem, &rows, err,
        "SELECT FROM pg_settings WHERE name = 'default_transaction_read_only' AND (source NOT IN"
        " ('configuration file', 'command line') OR EXISTS (SELECT FROM pg_db_role_setting,"
        " unnest(setconfig) AS c WHERE c ~* '^default_transaction_read_only=(of|f|n|0)'"
        " AND setdatabase IN (0, (SELECT oid FROM pg_database"
        " WHERE datname = current_database()))))");

    if (st != ST_OK || rows.n == 0)
        return st;
    (void)import_error(err, "default_transaction_read_only is set for a database or a role");
    return err_hint(err, "Reset it there, and set it for the whole server with ALTER SYSTEM.");
}

/* Keeps those of the listed transactions that are still open, and all that have written. */
static enum status drain(struct shard *s, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct position end = {0};
    struct pg_rows rows;
    enum status st;

    TRY(pg_client_query(
        p->client, &p->mem, &rows, err,
        "SELECT coalesce(array_agg(virtualxid), '{}'), count(*) + (SELECT count(*)"
        " FROM pg_prepared_xacts WHERE database = current_database()) FROM pg_locks"
        " JOIN pg_stat_activity USING (pid) WHERE locktype = 'virtualxid' AND granted"
        " AND datname = current_database() AND usesysid IS NOT NULL"
        " AND application_name <> '" PG_APPLICATION "'"
        " AND (backend_xid IS NOT NULL OR coalesce(virtualxid = ANY (%s::text[]), true))",
        p->transactions != NULL ? text_quoted(&p->mem, '\'', p->transactions) : "NULL"));
    free(p->transactions);
    p->transactions = xstrdup(rows.items[0][0]);
    if (strcmp(rows.items[0][1], "0") == 0) {
        TRY(pg_fence_add(s, err));
        TRY(pg_client_query(p->client, &p->mem, &rows, err, "SELECT pg_current_wal_insert_lsn()"));
        TRY(position_parse(&end, rows.items[0][0], err));
        p->final_lsn = end.lsn;
    } else if (mono_now() > p->report_due_ns) {
        shard_report(s, "waiting for %s transactions that began while the source was writable",
                     rows.items[0][1]);
        p->report_due_ns = seconds_from_now(WARNING_INTERVAL_S);
    }
out:
    return st;
}

/* The log also grows without the application. So the position of a read-only source is the end of
 * its log when the last transaction that could write had ended and the fence was complete. Those
 * are listed one call after the setting is seen, which gives the server time to signal it to all
 * sessions. */
enum status pg_server_position(struct shard *s, struct position *out, bool *out_is_read_only,
                               struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows rows;
    enum status st;

    arena_reset(&p->mem);
    TRY(pg_client_query(p->client, &p->mem, &rows, err,
                        "SELECT CASE WHEN current_setting('default_transaction_read_only')::bool"
                        " THEN pg_conf_load_time() END"));
    if (rows.items[0][0] == NULL) {
        forget_read_only(p);
    } else if (!same_text(rows.items[0][0], p->loaded_at)) {
        forget_read_only(p);
        TRY(check_read_only_scope(p, err));
        p->loaded_at = xstrdup(rows.items[0][0]);
        p->report_due_ns = seconds_from_now(1);
    } else if (p->final_lsn == 0) {
        TRY(drain(s, err));
    }
    *out_is_read_only = p->final_lsn != 0;
    out->lsn = *out_is_read_only ? p->final_lsn : UINT64_MAX;
out:
    return st;
}

static enum status read_retained_bytes(struct shard *s, struct pg_client *c, struct err *err)
{
    struct pg_rows rows;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(pg_client_query(c, &mem, &rows, err,
                        "SELECT pg_current_wal_lsn() - restart_lsn FROM pg_replication_slots"
                        " WHERE slot_name = '%s' AND restart_lsn IS NOT NULL",
                        s->slot));
    s->retained_bytes = rows.n > 0 ? strtoll(rows.items[0][0], NULL, 10) : -1;
out:
    arena_fini(&mem);
    return st;
}

/* The shard's connection is busy during a copy, which is when the slot retains most. */
void pg_server_watch(struct shard *s)
{
    bool is_shared = s->postgres != NULL && pg_client_is_idle(s->postgres->client);
    struct pg_client *c = is_shared ? s->postgres->client : NULL;
    struct err ignored; /* The work itself reports a source that cannot be reached. */

    if (mono_now() < s->watch_due_ns)
        return;
    if ((is_shared || pg_client_open(s->source->postgres, PG_SQL, &c, &ignored) == ST_OK) &&
        read_retained_bytes(s, c, &ignored) == ST_OK &&
        s->retained_bytes > s->options->slot_warning && mono_now() >= s->warning_due_ns) {
        shard_report(s,
                     "warning: the replication slot %s retains %" PRId64 " MB of the source's log",
                     s->slot, s->retained_bytes >> 20);
        s->warning_due_ns = seconds_from_now(WARNING_INTERVAL_S);
    }
    if (!is_shared)
        pg_client_close(c);
    s->watch_due_ns = seconds_from_now(WATCH_INTERVAL_S);
}
