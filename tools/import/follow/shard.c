#include "tools/import/follow/shard.h"

#include <inttypes.h>
#include <sys/random.h>
#include <xxhash.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/adapter.h"
#include "tools/import/follow/appliers.h"
#include "tools/import/report.h"
#include "tools/import/text.h"
#include "tools/import/trust.h"

#define HOLD_END "now() + interval '10 seconds'"

enum { RETRY_S = 120, PAUSE_MIN_MS = 5, PAUSE_MAX_MS = 1000, PROGRESS_INTERVAL_S = 5 };

static const char *const state_names[] = {"copying", "following", "cut over", "reverting"};
static const char *const phase_names[] = {"waiting", "copying", "copied"};

const char *shard_state_name(enum shard_state state)
{
    return state_names[state];
}

static size_t find_name(const char *const *names, size_t n, const char *name)
{
    while (--n > 0 && strcmp(names[n], name) != 0)
        continue;
    return n;
}

/* Describes the flags that decide where rows go. */
static const char *describe_settings(const struct import_options *o, struct arena *mem)
{
    struct buf text = {0};

    buf_printf(&text, "%zu sources", o->sources.n);
    if (o->shard_column != NULL)
        buf_printf(&text, " --shard-column %s", o->shard_column);
    if (o->shard_by != NULL)
        buf_printf(&text, " --shard-by %s", o->shard_by);
    for (size_t i = 0; i < o->tables.n; i++)
        buf_printf(&text, " --table %s", o->tables.items[i]);
    return buf_finish(&text, mem);
}

/* Returns an expression that identifies the status table. A restored or loaded copy of the table
 * has another oid, or is in another cluster. meridian.imports computes the same value. */
static const char *home_expression(const char *sql_schema, struct arena *mem)
{
    return arena_printf(mem,
                        "(SELECT system_identifier || '/' || %s::regclass::oid"
                        " FROM pg_catalog.pg_control_system())",
                        text_quoted(mem, '\'', arena_printf(mem, "%s." SHARD_STATUS, sql_schema)));
}

static enum status claim_home(struct mrd_conn *c, const char *sql_schema, struct arena *mem,
                              struct err *err)
{
    return destination_run(c, err, "UPDATE %s." SHARD_STATUS " SET home = %s WHERE home IS NULL",
                           sql_schema, home_expression(sql_schema, mem));
}

static int64_t random_id(void)
{
    int64_t id;
    ssize_t n = getrandom(&id, sizeof id, 0);

    ASSERT(n == sizeof id);
    return id & INT64_MAX;
}

void shard_new_slot_name(char out[SLOT_NAME_BYTES])
{
    (void)snprintf(out, SLOT_NAME_BYTES, SLOT_PREFIX "%016" PRIx64, (uint64_t)random_id());
}

enum status shards_create(struct mrd_conn *c, struct import_plan *p, struct err *err)
{
    char slot[SLOT_NAME_BYTES];
    enum status st = destination_run(
        c, err,
        "CREATE TABLE IF NOT EXISTS %s." SHARD_STATUS " (source integer PRIMARY KEY,"
        " url text NOT NULL, state text NOT NULL DEFAULT 'copying',"
        " position text NOT NULL DEFAULT '', rows_copied bigint NOT NULL DEFAULT 0,"
        " transactions bigint NOT NULL DEFAULT 0, lag_seconds bigint, updated_at timestamptz,"
        " differences bigint, compared_at timestamptz, error text, settings text NOT NULL,"
        " version bigint NOT NULL DEFAULT 0, holder bigint, held_until timestamptz,"
        " cutover_timestamp bigint NOT NULL DEFAULT 0, slot text, retained_bytes bigint,"
        " home text);"
        "CREATE TABLE IF NOT EXISTS %s." SHARD_TABLES " (source integer, name text,"
        " phase text NOT NULL, resume text, definition bytea NOT NULL, PRIMARY KEY (source, name));"
        "CREATE TABLE IF NOT EXISTS %s." UNIQUE_INDEXES " (statement text, source integer,"
        " is_added boolean NOT NULL, PRIMARY KEY (statement, source))",
        p->sql_schema, p->sql_schema, p->sql_schema);

    for (size_t i = 0; st == ST_OK && i < p->options->sources.n; i++)
        st = destination_run(c, err,
                             "INSERT INTO %s." SHARD_STATUS " (source, url, settings)"
                             " VALUES (%zu, %s, %s) ON CONFLICT DO NOTHING",
                             p->sql_schema, i + 1, text_quoted(&p->mem, '\'', p->sources[i].name),
                             text_quoted(&p->mem, '\'', describe_settings(p->options, &p->mem)));
    if (st == ST_OK)
        st = claim_home(c, p->sql_schema, &p->mem, err);
    if (st != ST_OK || p->sources->postgres == NULL)
        return st;
    shard_new_slot_name(slot);
    return destination_run(c, err,
                           "UPDATE %s." SHARD_STATUS " SET slot = '%s' WHERE slot IS NULL;"
                           "CREATE TABLE IF NOT EXISTS %s." SHARD_SCHEMA
                           " (hash bigint PRIMARY KEY, statement text NOT NULL, error text)",
                           p->sql_schema, slot, p->sql_schema);
}

static bool same_database(const char *url, const char *other)
{
    const char *a = strchr(strstr(url, "://") + 3, '/');
    const char *b = strchr(strstr(other, "://") + 3, '/');

    return url[0] == other[0] && a != NULL && b != NULL &&
           bytes_eq(bytes_of(a, strcspn(a, "?")), bytes_of(b, strcspn(b, "?")));
}

/* A failover changes the host of a source, but neither its database nor its place in the list. */
static enum status check_source(const struct source *sources, struct mrd_rows *stored,
                                struct arena *mem, struct err *err)
{
    const struct import_options *o = sources->options;
    size_t i = (size_t)mrd_get_int64(stored, 0) - 1;
    const char *url = mrd_get_text(stored, 1), *settings = mrd_get_text(stored, 2);

    if (strcmp(settings, describe_settings(o, mem)) != 0 || i >= o->sources.n) {
        (void)import_error(err, "the move began with other sources or flags");
        (void)err_detail(err, "They were: %s.", settings);
        return err_hint(err, "Give every step the same --table, --shard-by and --shard-column.");
    }
    for (size_t k = 0; k < o->sources.n; k++) {
        if (k == i ? same_database(url, sources[k].name) : strcmp(url, sources[k].name) != 0)
            continue;
        (void)import_error(err, "source %zu was %s", i + 1, url);
        return err_hint(err, "List the sources in the same order as before.");
    }
    return ST_OK;
}

enum status shards_check(struct mrd_conn *c, const struct source *sources, struct err *err)
{
    const char *sql_schema;
    bool is_homeless = false;
    struct mrd_rows *rows;
    struct arena mem;
    enum status st;

    st = trust_check_schema(c, sources->options, err);
    if (st != ST_OK)
        return st;
    arena_init(&mem, 0);
    sql_schema = text_quoted(&mem, '"', sources->options->schema);
    st = destination_query(c, &rows, err,
                           "SELECT source, url, settings, home FROM %s." SHARD_STATUS, sql_schema);
    if (st == ST_REJECT && text_in_list(bytes_str(err->sqlstate), "42P01 3F000"))
        st = ST_NOTFOUND;
    while (st == ST_OK && mrd_next(rows) == MRD_OK) {
        st = check_source(sources, rows, &mem, err);
        is_homeless |= mrd_is_null(rows, 3);
    }
    mrd_rows_close(rows);
    if (st == ST_OK && is_homeless)
        st = claim_home(c, sql_schema, &mem, err);
    arena_fini(&mem);
    return st;
}

enum status shard_connect(const struct shard *s, struct mrd_conn **out, struct err *err)
{
    int64_t is_replica;

    if (destination_connect(s->options->to, out, err) != ST_OK)
        return err->st;
    /* The source has run its own triggers and foreign keys already. A policy must cause an error,
     * and not hide rows. */
    if (destination_run(*out, err, "SET row_security = off") != ST_OK ||
        destination_integer(
            *out, &is_replica, err,
            "SELECT 1 WHERE current_setting('session_replication_role') = 'replica'") != ST_OK)
        return err->st;
    if (!is_replica &&
        destination_run(*out, err, "SET session_replication_role = replica") != ST_OK)
        return err_hint(err, "Create a login for the move alone, and as a superuser run ALTER ROLE "
                             "... SET session_replication_role = replica for it.");
    return ST_OK;
}

enum status shard_open(struct shard *s, const struct adapter *adapter, const struct source *source,
                       struct err *err)
{
    struct buf schema = {0};

    *s = (struct shard){.adapter = adapter,
                        .source = source,
                        .options = source->options,
                        .server.source = source,
                        .retained_bytes = -1,
                        .progress_count = -1};
    arena_init(&s->mem, 0);
    text_put_quoted(&schema, '"', s->options->schema);
    (void)text_of(&schema);
    s->sql_schema = (char *)schema.ptr;
    s->id = random_id();
    return shard_connect(s, &s->destination, err);
}

void shard_close(struct shard *s)
{
    s->adapter->disconnect(s);
    appliers_close(s);
    mrd_close(s->destination);
    table_set_free(s->tables);
    position_fini(&s->position);
    ARRAY_FINI(&s->advanced_to);
    arena_fini(&s->mem);
    free(s->sql_schema);
}

enum status shard_name_source(const struct source *source, struct err *err)
{
    char inner[sizeof err->context];

    memcpy(inner, err->context, sizeof inner);
    return err_context(err, "source %d%s%s", source->shard, inner[0] != '\0' ? ": " : "", inner);
}

void shard_report(const struct shard *s, const char *fmt, ...)
{
    char text[1024];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    report_line(stdout, "source %d: %s", s->source->shard, text);
}

static void watch_source(struct shard *s)
{
    if (s->options->action == ACTION_FOLLOW && s->adapter->watch != NULL)
        s->adapter->watch(s);
}

static void roll_back(struct shard *s)
{
    if (!mrd_connected(s->destination) || (mrd_txn_state(s->destination) != MRD_IDLE &&
                                           mrd_run(s->destination, "ROLLBACK", NULL) != MRD_OK))
        (void)mrd_reconnect(s->destination); /* if it fails, so does the next attempt */
}

static void abandon_work(struct shard *s)
{
    s->adapter->disconnect(s);
    appliers_close(s);
    s->holds = false;
    roll_back(s);
}

enum status shard_retry(struct shard *s, shard_work work, void *arg, struct err *err)
{
    bool is_endless = s->options->action == ACTION_FOLLOW || s->options->action == ACTION_REVERSE;
    int64_t since_ns = 0, pause_ms = PAUSE_MIN_MS;
    char reported[sizeof err->sqlstate] = "";

    for (;;) {
        int64_t start_ns = mono_now();
        /* A new connection can lead to another database of the same name. */
        enum status st = trust_check_schema(s->destination, s->options, err);

        if (st == ST_OK)
            st = work(s, arg, err);
        if (st == ST_OK || st == ST_NOTFOUND)
            return st;
        abandon_work(s);
        if (since_ns == 0 || mono_now() - start_ns > (int64_t)PROGRESS_INTERVAL_S * NS_PER_S) {
            since_ns = mono_now();
            pause_ms = PAUSE_MIN_MS;
            reported[0] = '\0';
        }
        if ((st != ST_RETRY && strcmp(err->sqlstate, SQLSTATE_CONNECTION_FAILURE) != 0) ||
            (!is_endless && mono_now() - since_ns > (int64_t)RETRY_S * NS_PER_S))
            return err->st = ST_REJECT;
        if (strcmp(err->sqlstate, SQLSTATE_SERIALIZATION_FAILURE) != 0 &&
            strcmp(reported, err->sqlstate) != 0) {
            shard_report(s, "retrying: %s", err->msg);
            memcpy(reported, err->sqlstate, sizeof reported);
        }
        watch_source(s);
        mono_sleep_until(mono_now() + pause_ms * NS_PER_MS);
        pause_ms = pause_ms * 2 < PAUSE_MAX_MS ? pause_ms * 2 : PAUSE_MAX_MS;
    }
}

static enum status load_tables(struct shard *s, struct err *err)
{
    struct stored_tables stored = {0};
    struct mrd_rows *rows;
    uint64_t hash = 1;
    enum status st;

    TRY(destination_query(s->destination, &rows, err,
                          "SELECT name, phase, resume, definition FROM %s." SHARD_TABLES
                          " WHERE source = %d ORDER BY name",
                          s->sql_schema, s->source->shard));
    while (mrd_next(rows) == MRD_OK) {
        struct stored_table t = {.name = arena_strdup(&s->mem, mrd_get_text(rows, 0))};

        for (size_t i = 0; i < 4; i++)
            hash = XXH3_64bits_withSeed(mrd_get_text(rows, i), strlen(mrd_get_text(rows, i)), hash);
        t.phase = (enum table_phase)find_name(phase_names, 3, mrd_get_text(rows, 1));
        t.resume = mrd_is_null(rows, 2) ? NULL : arena_strdup(&s->mem, mrd_get_text(rows, 2));
        t.sql.ptr = mrd_get_bytes(rows, 3, &t.sql.len);
        t.sql = arena_copy(&s->mem, t.sql);
        *ARRAY_PUSH(&stored) = t;
    }
    if (hash != s->tables_hash) {
        table_set_free(s->tables);
        s->tables_hash = 0;
        TRY(s->adapter->load_tables(s->source, &stored, &s->tables, err));
        s->tables_hash = hash;
    }
out:
    mrd_rows_close(rows);
    ARRAY_FINI(&stored);
    return st;
}

/* A copy names the same slot, guard and position at the source as the original. */
static enum status refuse_copy(const struct shard *s, struct err *err)
{
    (void)import_error(err, "the move began in another database, of which this is a copy");
    (void)err_detail(err,
                     "--finish makes the copy writable, and leaves the source to the original.");
    return err_hint(err, "If the original is gone, run UPDATE %s." SHARD_STATUS " SET home = NULL.",
                    s->sql_schema);
}

/* If the tables change after the state is read, the version is stale and the next commit fails. */
enum status shard_load(struct shard *s, struct err *err)
{
    struct mrd_rows *rows;
    enum status st;

    arena_reset(&s->mem);
    TRY(destination_query(s->destination, &rows, err,
                          "SELECT state, position, version, rows_copied, transactions,"
                          " cutover_timestamp, holder <> %" PRId64 " AND held_until > now(),"
                          " slot, home <> %s FROM %s." SHARD_STATUS " WHERE source = %d",
                          s->id, home_expression(s->sql_schema, &s->mem), s->sql_schema,
                          s->source->shard));
    if (mrd_next(rows) != MRD_OK)
        TRY(ST_NOTFOUND);
    s->is_copy = mrd_get_bool(rows, 8);
    if (s->is_copy && s->options->action != ACTION_FINISH)
        TRY(refuse_copy(s, err));
    s->state = (enum shard_state)find_name(state_names, 4, mrd_get_text(rows, 0));
    s->version = mrd_get_int64(rows, 2);
    s->n_rows_copied = mrd_get_int64(rows, 3);
    s->n_transactions = mrd_get_int64(rows, 4);
    s->cutover_ns = mrd_get_int64(rows, 5);
    s->is_held = mrd_get_bool(rows, 6);
    (void)snprintf(s->slot, sizeof s->slot, "%s", mrd_get_text(rows, 7));
    TRY(position_parse(&s->position, mrd_get_text(rows, 1), err));
    s->stored_lsn = s->position.lsn;
out:
    mrd_rows_close(rows);
    if (st == ST_OK)
        st = load_tables(s, err);
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 ? ST_NOTFOUND
                                                                                   : st;
}

enum status shard_describe(struct shard *s, struct err *err)
{
    return table_set_describe(s->tables, PHASE_COPYING, s->destination, err);
}

static enum status overtaken(struct err *err)
{
    return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                   "another process is applying the log");
}

enum status shard_verify(struct shard *s, struct err *err)
{
    int64_t is_current = 0;
    enum status st = appliers_wait(s, err);

    if (st != ST_OK)
        return st;
    st = destination_integer(s->destination, &is_current, err,
                             "SELECT 1 FROM %s." SHARD_STATUS
                             " WHERE source = %d AND version = %" PRId64,
                             s->sql_schema, s->source->shard, s->version);
    if (st != ST_OK && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_TABLE) != 0)
        return st;
    return is_current ? ST_OK : overtaken(err);
}

enum status shard_hold(struct shard *s, struct err *err)
{
    int64_t taken;
    enum status st;

    TRY(destination_integer(s->destination, &taken, err,
                            "UPDATE %s." SHARD_STATUS " SET version = version + 1,"
                            " holder = %" PRId64 ", held_until = " HOLD_END " WHERE source = %d"
                            " AND (holder <> %" PRId64 " AND held_until > now()) IS NOT TRUE"
                            " RETURNING 1",
                            s->sql_schema, s->id, s->source->shard, s->id));
    s->holds = taken != 0;
    TRY(s->holds ? shard_load(s, err) : overtaken(err));
out:
    return st;
}

enum status shard_begin_on(const struct shard *s, struct mrd_conn *c, struct err *err)
{
    /* A large transaction is written in parts, between which a deferrable key can be violated. */
    return destination_run(c, err, "BEGIN%s",
                           s->source->postgres != NULL ? "; SET CONSTRAINTS ALL DEFERRED" : "");
}

enum status shard_begin(struct shard *s, struct err *err)
{
    enum status st = appliers_wait(s, err);

    if (st != ST_OK || mrd_txn_state(s->destination) != MRD_IDLE)
        return st;
    return shard_begin_on(s, s->destination, err);
}

static void show_progress(struct shard *s)
{
    int64_t count = s->n_rows_copied + s->n_transactions;

    if (s->options->action != ACTION_FOLLOW ||
        (s->state == s->progress_state &&
         (mono_now() < s->progress_due_ns || count == s->progress_count)))
        return;
    shard_report(s,
                 "%s: %" PRId64 " rows copied, %" PRId64 " transactions applied, lag %" PRId64 " s",
                 state_names[s->state], s->n_rows_copied, s->n_transactions, s->lag_s);
    s->progress_due_ns = mono_now() + (int64_t)PROGRESS_INTERVAL_S * NS_PER_S;
    s->progress_count = count;
    s->progress_state = s->state;
}

const char *shard_state_update(struct shard *s)
{
    return arena_printf(
        &s->mem,
        "UPDATE %s." SHARD_STATUS " SET version = version + 1, url = %s, state = '%s',"
        " position = '%s', rows_copied = %" PRId64 ", transactions = %" PRId64 ","
        " lag_seconds = %" PRId64 ", cutover_timestamp = %" PRId64 ", updated_at = now(),"
        " error = NULL, holder = %" PRId64 ", held_until = %s,"
        " retained_bytes = nullif(%" PRId64 ", -1)"
        " WHERE source = %d AND version = %" PRId64 " RETURNING 1",
        s->sql_schema, text_quoted(&s->mem, '\'', s->source->name), state_names[s->state],
        position_text(&s->position, &s->mem), s->n_rows_copied, s->n_transactions, s->lag_s,
        s->cutover_ns, s->id, s->holds ? HOLD_END : "NULL", s->retained_bytes, s->source->shard,
        s->version);
}

enum status shard_commit_on(struct mrd_conn *c, const char *update, struct err *err)
{
    int64_t updated;
    enum status st;

    TRY(destination_integer(c, &updated, err, "%s", update));
    TRY(updated ? ST_OK : overtaken(err));
    if (mrd_txn_state(c) != MRD_IDLE)
        TRY(destination_run(c, err, "COMMIT"));
out:
    /* --finish has dropped the table, which the next load finds out. */
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 ? overtaken(err)
                                                                                   : st;
}

void shard_advance(struct shard *s)
{
    s->version++;
    show_progress(s);
    watch_source(s);
    arena_reset(&s->mem);
}

enum status shard_commit(struct shard *s, struct err *err)
{
    enum status st;

    TRY(appliers_wait(s, err));
    TRY(shard_commit_on(s->destination, shard_state_update(s), err));
    s->stored_lsn = s->position.lsn;
    shard_advance(s);
out:
    return st;
}

/* Rows that another process has applied meanwhile look like duplicates, so an error counts only if
 * the stored state is still this process's. */
enum status shard_end_replay(struct shard *s, enum status st, struct err *err)
{
    enum status applied = appliers_wait(s, err);
    struct err why;

    st = applied != ST_OK ? applied : st;
    if (st != ST_REJECT)
        return st;
    roll_back(s);
    st = trust_check_schema(s->destination, s->options, &why);
    if ((st == ST_OK ? shard_verify(s, &why) : st) != ST_RETRY)
        return ST_REJECT;
    *err = why;
    return ST_RETRY;
}

enum status shard_save_table(struct shard *s, const struct followed_table *t, struct err *err)
{
    struct buf definition = {0};
    enum status st;

    s->tables_hash = 0;
    text_put_hex(&definition, t->definition->sql);
    TRY(shard_begin(s, err));
    TRY(destination_run(s->destination, err,
                        "INSERT INTO %s." SHARD_TABLES " VALUES (%d, %s, '%s', %s, '\\x%s')"
                        " ON CONFLICT (source, name) DO UPDATE SET phase = excluded.phase,"
                        " resume = excluded.resume",
                        s->sql_schema, s->source->shard,
                        text_quoted(&s->mem, '\'', t->definition->name), phase_names[t->phase],
                        t->resume != NULL ? text_quoted(&s->mem, '\'', t->resume) : "NULL",
                        text_of(&definition)));
out:
    buf_fini(&definition);
    return st;
}

/* The source has dropped or renamed such a table, as tools like gh-ost do with their copies. */
static enum status note_left_tables(struct shard *s, const struct table_set *tables,
                                    struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->tables->n; i++) {
        const struct followed_table *t = &s->tables->items[i];
        int64_t exists;

        if (table_set_find(tables, t->definition->name) != NULL)
            continue;
        TRY(destination_integer(s->destination, &exists, err,
                                "SELECT (to_regclass(%s) IS NOT NULL)::int",
                                text_quoted(&s->mem, '\'', t->target->sql_name)));
        if (exists)
            shard_report(s, "note: table %s is gone from this source, but stays in Meridian",
                         t->target->name);
    }
out:
    return st;
}

enum status shard_define(struct shard *s, struct table_set *tables, struct err *err)
{
    enum status st;

    TRY(s->adapter->create_tables(s, tables, err));
    TRY(note_left_tables(s, tables, err));
    TRY(shard_begin(s, err));
    TRY(destination_run(s->destination, err, "DELETE FROM %s." SHARD_TABLES " WHERE source = %d",
                        s->sql_schema, s->source->shard));
    for (size_t i = 0; i < tables->n; i++)
        TRY(shard_save_table(s, &tables->items[i], err));
    TRY(shard_commit(s, err));
    TRY(load_tables(s, err));
out:
    return st;
}

void shard_record_error(struct shard *s, const struct err *cause)
{
    struct buf text = {0};
    struct err ignored;

    /* The detail can hold a key, which the readers of meridian.imports may not see. */
    if (cause->context[0] != '\0') {
        text_put_printable(&text, cause->context);
        buf_put_str(&text, ": ");
    }
    text_put_printable(&text, cause->msg);
    if (trust_check_schema(s->destination, s->options, &ignored) == ST_OK)
        (void)destination_run(
            s->destination, &ignored, "UPDATE %s." SHARD_STATUS " SET error = %s WHERE source = %d",
            s->sql_schema, text_quoted(&s->mem, '\'', text_of(&text)), s->source->shard);
    buf_fini(&text);
}
