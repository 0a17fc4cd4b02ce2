/*
 * pg_adapter.c - PostgreSQL as the source of a move.
 *
 * Both sides print and parse values alike, so a record is the source's text, unchanged.
 */
#include "tools/import/follow/adapter.h"

#include <stdio.h>
#include <xxhash.h>

#include "tools/import/error.h"
#include "tools/import/follow/guard.h"
#include "tools/import/postgres/pg_dump.h"
#include "tools/import/postgres/pg_fence.h"
#include "tools/import/postgres/pg_replay.h"
#include "tools/import/postgres/pg_schema.h"
#include "tools/import/postgres/pg_server.h"
#include "tools/import/text.h"

#define SEQUENCES_SQL                                                                     \
    "SELECT format('%%I.%%I', nspname, relname), has_sequence_privilege(c.oid, 'SELECT')" \
    " FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"                        \
    " JOIN pg_sequence ON seqrelid = c.oid WHERE " PG_USER_RELATION " ORDER BY c.oid"

#define NOTES_SQL                                                                                  \
    "SELECT format('materialized view %%s is empty until you refresh it', c.oid::regclass)"        \
    " FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"                                 \
    " WHERE relkind = 'm' AND " PG_USER_RELATION " UNION ALL SELECT 'large objects are not moved'" \
    " WHERE EXISTS (SELECT FROM pg_largeobject_metadata)"                                          \
    " UNION ALL SELECT format('text sorts by the locale %%s at the source, but by its bytes"       \
    " in Meridian', datcollate) FROM pg_database WHERE datname = current_database()"               \
    " AND datcollate !~ '^(C|POSIX)([.]|$)'"

static enum status refuse_import(const struct source *source, struct schema *schema,
                                 struct err *err)
{
    (void)source;
    (void)schema;
    (void)import_error(err, "a PostgreSQL source requires --follow");
    return err_hint(err, "To copy a database that takes no writes, load the output of pg_dump.");
}

const struct source_type source_type_postgres = {.is_live = true, .describe = refuse_import};

static enum status inspect_source(struct pg_client *c, struct import_plan *p, struct err *err)
{
    const struct pg_address *address = p->sources[0].postgres;
    struct pg_tables tables;
    struct dump dump = {0};
    struct pg_rows rows;
    enum status st;

    TRY(pg_server_check(c, address, &p->mem, err));
    TRY(pg_tables_read(c, p->options, "", &p->mem, &tables, err));
    TRY(pg_client_query(c, &p->mem, &rows, err, SEQUENCES_SQL));
    for (size_t i = 0; i < rows.n; i++)
        if (!pg_is_true(rows.items[i][1]))
            TRY(import_error(err, "the user cannot read sequence %s", rows.items[i][0]));
    TRY(pg_client_query(c, &p->mem, &rows, err, NOTES_SQL));
    for (size_t i = 0; i < rows.n; i++)
        import_plan_note(p, "%s", rows.items[i][0]);
    TRY(pg_dump_run(address, &tables, NULL, &p->mem, &dump, err));
    if (p->options->dry_run)
        (void)puts("SET check_function_bodies = off;\n");
    for (size_t i = 0; p->options->dry_run && i < dump.n; i++)
        if (dump.items[i].table == NULL)
            (void)printf("%s;\n\n", dump.items[i].sql);
out:
    ARRAY_FINI(&dump);
    return st;
}

/* The plan has no tables, because the first copy creates them. */
static enum status plan_move(struct import_plan *p, struct mrd_conn *destination,
                             const struct import_options *options, struct err *err)
{
    struct pg_client *c = NULL;
    enum status st;

    import_plan_init_empty(p, options);
    p->sources = arena_alloc(&p->mem, sizeof *p->sources);
    TRY(source_init(p->sources, options, 1, &p->mem, err));
    TRY(pg_client_open(p->sources->postgres, PG_SQL, &c, err));
    TRY(inspect_source(c, p, err));
    if (destination != NULL)
        TRY(pg_schema_check_trust(c, destination, options, err));
out:
    pg_client_close(c);
    return st == ST_OK ? ST_OK : shard_name_source(p->sources, err);
}

static enum status guard_tables(struct shard *s, struct table_set *tables, struct err *err)
{
    for (size_t i = 0; i < tables->n; i++) {
        const struct followed_table *t = &tables->items[i];

        /* A waiting table may have been created again. */
        if (t->phase == PHASE_WAITING &&
            guard_table(s->destination, &tables->plan, t->target, err) != ST_OK)
            return err->st;
    }
    return ST_OK;
}

static enum status run(struct shard *s, const char *sql, int64_t *out, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows rows;
    enum status st;

    arena_reset(&p->mem);
    st = pg_client_query(p->client, &p->mem, &rows, err, "%s", sql);
    if (st == ST_OK && out != NULL)
        *out = rows.n > 0 && rows.items[0][0] != NULL ? strtoll(rows.items[0][0], NULL, 10) : 0;
    return st;
}

static void put_value(struct buf *out, const struct target_column *c, const char *value)
{
    (void)c;
    if (value != NULL)
        text_put_quoted(out, '\'', value);
    else
        buf_put_str(out, "NULL");
}

static void put_table(struct buf *out, const struct followed_table *t)
{
    buf_put_str(out, t->postgres->sql_name);
}

/* Appends the names of the key's columns, or their values in a record. */
static void put_key(struct buf *out, const struct followed_table *t, const char **record)
{
    for (size_t i = 0; i < t->n_key; i++) {
        buf_put_str(out, i > 0 ? ", " : "");
        if (record != NULL)
            put_value(out, NULL, record[t->key[i]]);
        else
            text_put_quoted(out, '"', t->postgres->columns[t->key[i]].name);
    }
}

static enum status select_rows(struct shard *s, const struct followed_table *t,
                               const char *condition, struct err *err)
{
    struct buf sql = {0};
    enum status st;

    buf_printf(&sql, "SELECT %s FROM ONLY %s WHERE %s ORDER BY ", t->target->column_list,
               t->postgres->sql_name, condition != NULL ? condition : "true");
    put_key(&sql, t, NULL);
    st = pg_client_select(s->postgres->client, text_of(&sql), err);
    buf_fini(&sql);
    return st;
}

static enum status next_row(struct shard *s, const struct followed_table *t, struct arena *mem,
                            const char ***out_record, struct err *err)
{
    enum status st = pg_client_fetch(s->postgres->client, mem, out_record, err);

    /* The table has changed since the snapshot. */
    if (st == ST_REJECT && text_in_list(bytes_str(err->sqlstate), "42P01 42703"))
        st = err->st = ST_RETRY;
    return st == ST_REJECT ? err_context(err, "table %s", t->definition->name) : st;
}

static void put_keys(struct buf *out, const struct followed_table *t, const char ***records,
                     size_t n)
{
    for (size_t r = 0; r < n; r++) {
        for (size_t i = 0; i < t->n_key; i++) {
            const struct pg_column *c = &t->postgres->columns[t->key[i]];

            buf_put_str(out, i > 0 ? " AND " : r > 0 ? " OR " : "");
            text_put_quoted(out, '"', c->name);
            buf_printf(out, " OPERATOR(%s.=) ", c->operators);
            put_value(out, NULL, records[r][t->key[i]]);
        }
    }
}

/* A row comparison would not find the operators of an extension's type, such as citext. */
static const char *successors(const struct followed_table *t, const char **record,
                              struct arena *mem)
{
    struct buf sql = {0};

    for (size_t i = 0; i < t->n_key; i++)
        if (!same_text(t->postgres->columns[t->key[i]].operators, "pg_catalog"))
            return NULL;
    buf_put_u8(&sql, '(');
    put_key(&sql, t, NULL);
    buf_put_str(&sql, ") > (");
    put_key(&sql, t, record);
    buf_put_u8(&sql, ')');
    return buf_finish(&sql, mem);
}

/* Returns a statement for either side, which moves a sequence past the other side's state unless it
 * is there. The lead is a multiple of the increment. A sequence that cycles gets the same state. */
static const char *advance_sql(const char *name, const char *last_value, bool is_called,
                               struct arena *mem)
{
    return arena_printf(
        mem,
        "SELECT setval(seqrelid, (other.last + seqincrement * x.steps)::bigint,"
        " other.called OR x.steps > 0) FROM %s AS own, pg_sequence,"
        " (SELECT '%s'::numeric AS last, %s AS called) AS other,"
        " LATERAL (SELECT CASE WHEN seqcycle THEN 0 ELSE least(%d, div(CASE WHEN seqincrement > 0"
        " THEN seqmax ELSE seqmin END - other.last, seqincrement * 16.0)) END AS steps) AS x"
        " WHERE seqrelid = %s::regclass AND CASE"
        " WHEN other.last = own.last_value THEN other.called AND NOT own.is_called"
        " ELSE seqcycle OR (other.last > own.last_value) = (seqincrement > 0) END",
        name, last_value, is_called ? "true" : "false", SEQUENCE_LEAD,
        text_quoted(mem, '\'', name));
}

/* Meridian lacks the sequences of the tables that are left out. */
static enum status unless_absent(enum status st, const struct err *err)
{
    return st == ST_REJECT && text_in_list(bytes_str(err->sqlstate), "42P01 3F000") ? ST_OK : st;
}

static enum status advance_sequences(struct shard *s, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct pg_rows names, state;
    enum status st;

    arena_reset(&p->mem);
    TRY(pg_client_query(p->client, &p->mem, &names, err, SEQUENCES_SQL));
    while (s->advanced_to.n < names.n)
        *ARRAY_PUSH(&s->advanced_to) = 0;
    for (size_t i = 0; i < names.n; i++) {
        const char *sql;
        int64_t hash;

        TRY(pg_client_query(p->client, &p->mem, &state, err, "SELECT last_value, is_called FROM %s",
                            names.items[i][0]));
        sql = advance_sql(names.items[i][0], state.items[0][0], pg_is_true(state.items[0][1]),
                          &p->mem);
        hash = (int64_t)XXH3_64bits(sql, strlen(sql));
        if (hash != s->advanced_to.items[i])
            TRY(unless_absent(destination_run(s->destination, err, "%s", sql), err));
        s->advanced_to.items[i] = hash;
    }
out:
    return st;
}

static enum status return_sequence(struct shard *s, const char *name, struct err *err)
{
    struct pg_server *p = s->postgres;
    struct mrd_rows *rows;
    enum status st =
        destination_query(s->destination, &rows, err, "SELECT last_value, is_called FROM %s", name);

    if (st == ST_OK && mrd_next(rows) == MRD_OK)
        st =
            pg_client_run(p->client, err, "%s",
                          advance_sql(name, mrd_get_text(rows, 0), mrd_get_bool(rows, 1), &p->mem));
    mrd_rows_close(rows);
    return unless_absent(st, err);
}

static enum status prepare_revert(struct shard *s, struct err *err)
{
    struct pg_rows names;
    enum status st;

    TRY(pg_client_query(s->postgres->client, &s->postgres->mem, &names, err, SEQUENCES_SQL));
    for (size_t i = 0; i < names.n; i++)
        TRY(return_sequence(s, names.items[i][0], err));
    TRY(pg_server_create_slot(s, err));
    TRY(pg_fence_remove(s, err));
out:
    return st;
}

static enum status warn_of_reverse(struct shard *s, struct err *err)
{
    enum status st = pg_client_run(
        s->postgres->client, err, "SELECT set_config('session_replication_role', 'replica', true)");

    if (st == ST_REJECT)
        shard_report(s, "warning: the way back will fail unless its user has SET ON PARAMETER "
                        "session_replication_role");
    return st == ST_REJECT ? ST_OK : st;
}

static enum status open_reverse(struct shard *s, struct arena *mem, const char **out_table,
                                struct err *err)
{
    struct pg_client *c = s->postgres->client;
    enum status st;

    /* Meridian has run the triggers and foreign keys, and their results are among the changes. */
    st = pg_client_run(c, err, "SET session_replication_role = replica");
    if (st == ST_REJECT)
        return err_hint(err, "Grant the user SET ON PARAMETER session_replication_role.");
    TRY(st);
    TRY(pg_client_run(c, err, "SET default_transaction_read_only = off"));
    *out_table = arena_printf(mem, "%s." REVERSE_POSITION_TABLE, s->slot);
    TRY(pg_server_create_object(s,
                                arena_printf(mem,
                                             "CREATE TABLE IF NOT EXISTS %s (cutover bigint"
                                             " PRIMARY KEY, applied bigint NOT NULL)",
                                             *out_table),
                                err));
out:
    return st;
}

const struct adapter adapter_postgres = {
    .plan = plan_move,
    .load_tables = pg_tables_load,
    .create_tables = guard_tables,
    .connect = pg_server_connect,
    .disconnect = pg_server_disconnect,
    .run = run,
    .position = pg_server_position,
    .begin_snapshot = pg_server_begin_snapshot,
    .select = select_rows,
    .next = next_row,
    .put_keys = put_keys,
    .successors = successors,
    .copy = pg_schema_copy,
    .replay = pg_replay_apply,
    .visit = pg_replay_visit,
    .advance_sequences = advance_sequences,
    .how_to_stop_writes = " with ALTER SYSTEM SET default_transaction_read_only = on, and reload",
    .watch = pg_server_watch,
    .release_log = pg_server_drop_slot,
    .prepare_revert = prepare_revert,
    .report_losses = pg_schema_report_skipped,
    .clean_up = pg_server_clean_up,
    .reverse = {.begin = "BEGIN; SET CONSTRAINTS ALL DEFERRED",
                .insert_prefix = "SAVEPOINT batch; ",
                .insert_values = " OVERRIDING SYSTEM VALUE VALUES ",
                .after_refusal = "ROLLBACK TO batch",
                .keep_first_row = "ON CONFLICT DO NOTHING",
                .put_table = put_table,
                .quote = '"',
                .put_value = put_value,
                .warn = warn_of_reverse,
                .open = open_reverse},
};
