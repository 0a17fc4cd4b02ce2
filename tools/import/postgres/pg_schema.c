#include "tools/import/postgres/pg_schema.h"

#include <inttypes.h>

#include "tools/import/error.h"
#include "tools/import/follow/copy.h"
#include "tools/import/postgres/pg_defaults.h"
#include "tools/import/postgres/pg_dump.h"
#include "tools/import/postgres/pg_replay.h"
#include "tools/import/postgres/pg_server.h"
#include "tools/import/text.h"
#include "tools/import/trust.h"

enum { SUMMARY_BYTES_MAX = 200, SHOWN_MAX = 20, INSERT_BYTES = 1 << 16 };

/* A row's xmin changes with every change of the row. Maintenance also changes the rows of pg_class
 * and pg_index, so their contents are used instead. */
#define FINGERPRINT_SQL                                                                            \
    "WITH n AS (SELECT oid, xmin FROM pg_namespace WHERE " PG_USER_SCHEMA "),"                     \
    " c AS (SELECT * FROM pg_class WHERE relnamespace IN (SELECT oid FROM n)),"                    \
    " m AS (SELECT m.oid, prrelid FROM pg_publication_rel m JOIN pg_publication p"                 \
    "  ON p.oid = prpubid WHERE pubname = '%s'),"                                                  \
    " versions (id, version) AS (SELECT oid, xmin FROM n"                                          \
    " UNION ALL SELECT attrelid, xmin FROM pg_attribute WHERE attnum > 0"                          \
    "  AND attrelid IN (SELECT oid FROM c)"                                                        \
    " UNION ALL SELECT oid, xmin FROM pg_attrdef WHERE adrelid IN (SELECT oid FROM c)"             \
    " UNION ALL SELECT oid, xmin FROM pg_trigger WHERE tgrelid IN (SELECT oid FROM c)"             \
    "  AND tgname !~ '^" SLOT_PREFIX "'"                                                           \
    " UNION ALL SELECT oid, xmin FROM pg_rewrite WHERE ev_class IN (SELECT oid FROM c)"            \
    " UNION ALL SELECT seqrelid, xmin FROM pg_sequence WHERE seqrelid IN (SELECT oid FROM c)"      \
    " UNION ALL SELECT oid, xmin FROM pg_constraint WHERE connamespace IN (SELECT oid FROM n)"     \
    " UNION ALL SELECT oid, xmin FROM pg_proc WHERE pronamespace IN (SELECT oid FROM n)"           \
    " UNION ALL SELECT oid, xmin FROM pg_type WHERE typnamespace IN (SELECT oid FROM n)"           \
    " UNION ALL SELECT oid, xmin FROM pg_collation WHERE collnamespace IN (SELECT oid FROM n)"     \
    " UNION ALL SELECT objoid, xmin FROM pg_description WHERE objoid >= 16384"                     \
    " UNION ALL SELECT oid, xmin FROM pg_enum UNION ALL SELECT oid, xmin FROM pg_policy"           \
    " UNION ALL SELECT oid, xmin FROM pg_extension UNION ALL SELECT oid, xmin FROM "               \
    "pg_default_acl)"                                                                              \
    " SELECT sum(hashtextextended(fact, 0)) FROM (SELECT v::text FROM versions v"                  \
    " UNION ALL SELECT (c.oid, relname, relnamespace, relowner, relacl, relrowsecurity,"           \
    "  relforcerowsecurity, relreplident, relpersistence, reloptions, relispartition, indisvalid," \
    "  indisreplident, m.oid, CASE WHEN m.oid IS NOT NULL THEN relfilenode END)::text FROM c"      \
    "  LEFT JOIN pg_index ON indexrelid = c.oid LEFT JOIN m ON prrelid = c.oid) AS facts (fact)"

enum stage { STAGE_EARLY, STAGE_LATE };

/* An entry of the dump that is not applied yet. */
struct addition {
    const struct dump_entry *entry;
    /* What runs before the log is applied, and what runs when the destination has the snapshot's
     * rows, because older ones may violate it. Either may be NULL. */
    const char *early, *late;
    const char *error; /* why a skipped statement has failed, or NULL */
};

struct stored_entry {
    int64_t hash;
    const char *summary;
    bool is_present; /* in the dump */
};

struct sync {
    struct shard *shard;
    struct arena mem;
    struct pg_tables tables;
    struct dump dump;
    const char *fingerprint;
    const char *skip;  /* the argument of --skip that accepts this dump */
    bool is_skipping;  /* it is given */
    size_t n_failures; /* of statements */
    struct {
        ARRAY_OF(struct stored_entry)
    } stored; /* sorted by hash */
    struct {
        ARRAY_OF(struct addition)
    } additions;
};

static enum status read_fingerprint(struct shard *s, struct arena *mem, const char **out,
                                    struct err *err)
{
    struct pg_rows rows;
    enum status st =
        pg_client_query(s->postgres->client, mem, &rows, err, FINGERPRINT_SQL, s->slot);

    if (st == ST_OK)
        *out = rows.items[0][0] != NULL ? rows.items[0][0] : "";
    return st;
}

/* The fingerprint is stored as the entry with the hash 0. */
enum status pg_schema_has_changed(struct shard *s, bool *out, struct err *err)
{
    const char *fingerprint = NULL;
    int64_t is_same = 0;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(read_fingerprint(s, &mem, &fingerprint, err));
    TRY(destination_integer(s->destination, &is_same, err,
                            "SELECT 1 FROM %s." SHARD_SCHEMA " WHERE hash = 0 AND statement = %s",
                            s->sql_schema, text_quoted(&mem, '\'', fingerprint)));
    *out = !is_same;
out:
    arena_fini(&mem);
    return st;
}

enum status pg_schema_check_trust(struct pg_client *source, struct mrd_conn *c,
                                  const struct import_options *o, struct err *err)
{
    struct pg_rows rows;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(pg_client_query(source, &mem, &rows, err,
                        "SELECT pg_get_userbyid(owner), max(name) FROM pg_namespace n JOIN ("
                        "SELECT relname, relowner, relnamespace FROM pg_class"
                        " UNION ALL SELECT proname, proowner, pronamespace FROM pg_proc"
                        " UNION ALL SELECT typname, typowner, typnamespace FROM pg_type"
                        ") AS x (name, owner, namespace) ON namespace = n.oid"
                        " WHERE " PG_USER_SCHEMA " GROUP BY 1 ORDER BY 1"));
    for (size_t i = 0; i < rows.n; i++)
        TRY(trust_check_source_owner(c, o, rows.items[i][0], rows.items[i][1], err));
    TRY(pg_client_query(source, &mem, &rows, err,
                        "SELECT nspname, quote_ident(nspname) FROM pg_namespace"
                        " WHERE " PG_USER_SCHEMA));
    for (size_t i = 0; i < rows.n; i++) {
        /* A missing one is created now, so that no other role can create it after the check. */
        while ((st = trust_check_whole_schema(c, o, rows.items[i][0], err)) == ST_NOTFOUND)
            TRY(destination_run(c, err, "CREATE SCHEMA IF NOT EXISTS %s", rows.items[i][1]));
        TRY(st);
    }
out:
    arena_fini(&mem);
    return st;
}

/* Returns the beginning of a statement, on one line. */
static const char *summarize(const char *sql, struct arena *mem)
{
    struct buf line = {0};

    for (; *sql != '\0' && line.len < SUMMARY_BYTES_MAX; sql++) {
        bool is_blank = *sql == ' ' || *sql == '\n';

        if (!is_blank || (line.len > 0 && line.ptr[line.len - 1] != ' '))
            buf_put_u8(&line, is_blank ? ' ' : (uint8_t)*sql);
    }
    line.len = text_valid_length(buf_bytes(&line));
    return buf_finish(&line, mem);
}

static bool starts_with(const char *sql, const char *prefix)
{
    return bytes_starts(bytes_str(sql), bytes_str(prefix));
}

static bool alters_table(const char *sql, const char *clause)
{
    return starts_with(sql, "ALTER TABLE ") && strstr(sql, clause) != NULL;
}

/* Constraints are late, and so is whatever can refer to them. The copy needs the primary key. */
static bool is_late(const char *sql)
{
    return starts_with(sql, "CREATE UNIQUE INDEX ") || starts_with(sql, "CREATE INDEX ") ||
           starts_with(sql, "ALTER INDEX ") || starts_with(sql, "COMMENT ON ") ||
           alters_table(sql, " ADD GENERATED ") ||
           (alters_table(sql, " ADD CONSTRAINT ") && !alters_table(sql, " PRIMARY KEY ("));
}

/* The rows that exist get the value that they got at the source, which need not be the column's
 * present default. A partition gets the column from its parent. */
static enum status plan_column(struct sync *y, struct addition *a, struct err *err)
{
    const struct dump_entry *e = a->entry;
    struct pg_rows rows;
    enum status st = pg_client_query(
        y->shard->postgres->client, &y->mem, &rows, err,
        "SELECT attgenerated <> '', relispartition, format('ALTER TABLE %%s ADD %%I %%s', rel,"
        "  attname, format_type(atttypid, atttypmod))"
        "  || coalesce(' COLLATE ' || nullif(attcollation, typcollation)::regcollation, '')"
        "  || coalesce(' DEFAULT ' || quote_literal(missing), ''),"
        " 'ALTER TABLE ' || rel || nullif(concat_ws(',', alter_it || CASE WHEN adbin IS NOT NULL"
        "  THEN 'SET DEFAULT ' || pg_get_expr(adbin, adrelid) WHEN missing IS NOT NULL"
        "  THEN 'DROP DEFAULT' END, CASE WHEN attnotnull THEN alter_it || 'SET NOT NULL' END), '')"
        " FROM CAST(%s AS regclass) AS rel JOIN pg_class c ON c.oid = rel"
        " JOIN pg_attribute a ON attrelid = rel AND attname = (parse_ident(%s))[1]"
        " JOIN pg_type t ON t.oid = atttypid"
        " LEFT JOIN pg_attrdef ON adrelid = rel AND adnum = attnum,"
        " format(' ALTER %%I ', attname) AS alter_it,"
        " LATERAL (SELECT min((m.attmissingval::text::text[])[1]) AS missing FROM pg_attribute m"
        "  WHERE m.attname = a.attname AND m.attrelid IN"
        "  (SELECT rel UNION SELECT relid FROM pg_partition_tree(rel))) AS m",
        text_quoted(&y->mem, '\'', e->table), text_quoted(&y->mem, '\'', e->column));

    if ((st == ST_OK && rows.n == 0) ||
        (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0))
        return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the source's schema has changed");
    if (st != ST_OK)
        return st;
    if (!pg_is_true(rows.items[0][1]))
        a->early = pg_is_true(rows.items[0][0]) ? e->sql : rows.items[0][2];
    a->late = pg_is_true(rows.items[0][0]) ? NULL : rows.items[0][3];
    return ST_OK;
}

static int compare_hashes(const void *left, const void *right)
{
    const struct stored_entry *a = left, *b = right;

    return (a->hash > b->hash) - (a->hash < b->hash);
}

static enum status read_stored(struct sync *y, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(y->shard->destination, &rows, err,
                                       "SELECT hash, statement FROM %s." SHARD_SCHEMA
                                       " WHERE hash <> 0 ORDER BY 1",
                                       y->shard->sql_schema);

    y->stored.n = 0;
    while (st == ST_OK && mrd_next(rows) == MRD_OK)
        *ARRAY_PUSH(&y->stored) =
            (struct stored_entry){.hash = mrd_get_int64(rows, 0),
                                  .summary = arena_strdup(&y->mem, mrd_get_text(rows, 1))};
    mrd_rows_close(rows);
    return st;
}

static enum status find_additions(struct sync *y, struct err *err)
{
    bool is_new_table = false;
    uint64_t sum = 0;
    enum status st;

    TRY(read_stored(y, err));
    y->additions.n = 0;
    for (size_t i = 0; i < y->dump.n; i++) {
        const struct dump_entry *e = &y->dump.items[i];
        const struct stored_entry key = {.hash = e->hash};
        struct stored_entry *stored = y->stored.n > 0 ? bsearch(&key, y->stored.items, y->stored.n,
                                                                sizeof key, compare_hashes)
                                                      : NULL;
        struct addition a = {.entry = e};

        sum += (uint64_t)e->hash;
        if (e->table == NULL)
            is_new_table = stored == NULL;
        if (stored != NULL) {
            stored->is_present = true;
            continue;
        }
        if (e->table == NULL) /* Without rows, nothing needs to wait. */
            *(y->shard->tables->n > 0 && is_late(e->sql) ? &a.late : &a.early) = e->sql;
        else if (!is_new_table && e->column == NULL)
            a.late = e->sql;
        else if (!is_new_table)
            TRY(plan_column(y, &a, err));
        *ARRAY_PUSH(&y->additions) = a;
    }
    y->skip = arena_printf(&y->mem, "%d/%016" PRIx64, y->shard->source->shard, sum);
    y->is_skipping = strings_contain(&y->shard->options->skip, y->skip);
out:
    return st;
}

static enum status refuse_removals(struct sync *y, struct err *err)
{
    const char *first = NULL;
    size_t n = 0;

    for (size_t i = 0; !y->is_skipping && i < y->stored.n; i++) {
        if (y->stored.items[i].is_present)
            continue;
        first = first != NULL ? first : y->stored.items[i].summary;
        if (n++ < SHOWN_MAX)
            shard_report(y->shard, "the schema no longer has: %s", y->stored.items[i].summary);
    }
    if (first == NULL)
        return ST_OK;
    for (size_t i = 0; i < y->additions.n && i < SHOWN_MAX; i++)
        shard_report(y->shard, "the schema now has: %s",
                     summarize(y->additions.items[i].entry->sql, &y->mem));
    (void)import_error(err, "stopped, because the source has changed or dropped: %s", first);
    return err_hint(err, "Make the same change in Meridian. Then follow with --skip %s.", y->skip);
}

/* The user, or an attempt that was interrupted, may have created the object. */
static bool is_done_already(const char *sql, const char *sqlstate)
{
    return text_in_list(bytes_str(sqlstate), "42P06 42P07 42701 42710 42723") ||
           (strcmp(sqlstate, "42P16") == 0 && alters_table(sql, " PRIMARY KEY (")) ||
           (strcmp(sqlstate, "42809") == 0 && alters_table(sql, " ATTACH PARTITION ")) ||
           (strcmp(sqlstate, "55000") == 0 && alters_table(sql, " ADD GENERATED "));
}

static bool creates_privileges(const char *sql)
{
    return (starts_with(sql, "CREATE ") && !is_late(sql) &&
            !starts_with(sql, "CREATE EXTENSION")) ||
           alters_table(sql, " ADD GENERATED ");
}

/* A statement that the destination refuses is reported, and the others still run. */
static enum status run_statement(struct sync *y, struct addition *a, const char *sql,
                                 struct err *err)
{
    struct shard *s = y->shard;
    enum status st;

    if (sql == NULL)
        return ST_OK;
    st = creates_privileges(sql) ? pg_defaults_run_without(s->destination, sql, err)
                                 : destination_run(s->destination, err, "%s", sql);
    if (st != ST_REJECT || text_in_list(bytes_of(err->sqlstate, 2), "08 53 57 58"))
        return st;
    if (is_done_already(sql, err->sqlstate))
        return ST_OK;
    (void)destination_hide_values(st, err);
    a->error = summarize(err->msg, &y->mem);
    if (y->is_skipping || y->n_failures++ < SHOWN_MAX)
        shard_report(s, "%s: %s: %s", y->is_skipping ? "skipped" : "failed",
                     summarize(sql, &y->mem), a->error);
    return ST_OK;
}

static enum status refuse_failures(const struct sync *y, struct err *err)
{
    if (y->n_failures == 0)
        return ST_OK;
    (void)import_error(err, "%zu statements of the source's schema failed in Meridian",
                       y->n_failures);
    return err_hint(err,
                    "Create missing roles, or your own version of these objects, and follow "
                    "again. To do without them, follow with --skip %s.",
                    y->skip);
}

static enum status insert_entries(struct shard *s, struct buf *rows, struct err *err)
{
    enum status st = ST_OK;

    if (rows->len > 0)
        st =
            destination_run(s->destination, err,
                            "INSERT INTO %s." SHARD_SCHEMA " VALUES %s ON CONFLICT (hash) DO UPDATE"
                            " SET statement = excluded.statement",
                            s->sql_schema, text_of(rows));
    buf_reset(rows);
    return st;
}

/* Commits the entries that are complete after a stage, and after the last one the fingerprint. */
static enum status store_dump(struct sync *y, enum stage stage, struct err *err)
{
    struct shard *s = y->shard;
    struct buf rows = {0};
    enum status st;

    TRY(shard_begin(s, err));
    for (size_t i = 0; stage == STAGE_EARLY && i < y->stored.n; i++)
        if (!y->stored.items[i].is_present)
            TRY(destination_run(s->destination, err,
                                "DELETE FROM %s." SHARD_SCHEMA " WHERE hash = %" PRId64,
                                s->sql_schema, y->stored.items[i].hash));
    for (size_t i = 0; i < y->additions.n; i++) {
        const struct addition *a = &y->additions.items[i];

        if ((a->late != NULL) != (stage == STAGE_LATE))
            continue;
        buf_printf(&rows, "%s(%" PRId64 ", %s, %s)", rows.len > 0 ? ", " : "", a->entry->hash,
                   text_quoted(&y->mem, '\'', summarize(a->entry->sql, &y->mem)),
                   a->error != NULL ? text_quoted(&y->mem, '\'', a->error) : "NULL");
        if (rows.len > INSERT_BYTES)
            TRY(insert_entries(s, &rows, err));
    }
    TRY(insert_entries(s, &rows, err));
    if (stage == STAGE_LATE)
        buf_printf(&rows, "(0, %s, NULL)", text_quoted(&y->mem, '\'', y->fingerprint));
    TRY(insert_entries(s, &rows, err));
    TRY(shard_commit(s, err));
out:
    buf_fini(&rows);
    return st;
}

/* pg_dump also fails if the source does, or if a table of its snapshot is dropped. */
static enum status read_dump(struct sync *y, const char *snapshot, struct err *err)
{
    struct shard *s = y->shard;
    const char *fingerprint = NULL;
    enum status st;

    y->dump.n = 0;
    TRY(read_fingerprint(s, &y->mem, &y->fingerprint, err));
    if (pg_dump_run(s->source->postgres, &y->tables, snapshot, &y->mem, &y->dump, err) == ST_OK)
        return ST_OK;
    TRY(pg_client_run(s->postgres->client, err, "ROLLBACK"));
    TRY(read_fingerprint(s, &y->mem, &fingerprint, err));
    st = err->st = same_text(fingerprint, y->fingerprint) ? ST_REJECT : ST_RETRY;
out:
    return st;
}

static enum status run_early_statements(struct sync *y, const char *snapshot, struct err *err)
{
    enum status st;

    TRY(read_dump(y, snapshot, err));
    TRY(find_additions(y, err));
    TRY(refuse_removals(y, err));
    TRY(pg_schema_check_trust(y->shard->postgres->client, y->shard->destination, y->shard->options,
                              err));
    TRY(destination_run(y->shard->destination, err, "SET check_function_bodies = off"));
    for (size_t i = 0; i < y->additions.n; i++)
        TRY(run_statement(y, &y->additions.items[i], y->additions.items[i].early, err));
    TRY(refuse_failures(y, err));
    TRY(store_dump(y, STAGE_EARLY, err));
out:
    return st;
}

static enum status run_late_statements(struct sync *y, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < y->additions.n; i++)
        TRY(run_statement(y, &y->additions.items[i], y->additions.items[i].late, err));
    TRY(refuse_failures(y, err));
    TRY(store_dump(y, STAGE_LATE, err));
out:
    return st;
}

static enum status read_tables(struct sync *y, struct err *err)
{
    struct shard *s = y->shard;

    return pg_tables_read(s->postgres->client, s->options, s->slot, &y->mem, &y->tables, err);
}

/* The first time, the source is not touched until the destination has accepted its schema. The
 * publication precedes the slot, which cannot decode the log from before it existed. */
static enum status prepare_source(struct sync *y, struct err *err)
{
    struct shard *s = y->shard;
    enum status st;

    TRY(read_tables(y, err));
    if (s->tables->n == 0)
        TRY(run_early_statements(y, NULL, err));
    if (!table_set_has_begun(s->tables))
        TRY(pg_server_drop_slot(s, err));
    TRY(pg_server_publish(s, &y->tables, err));
    if (!table_set_has_begun(s->tables))
        TRY(pg_server_create_slot(s, err));
out:
    return st;
}

static enum status define_tables(struct sync *y, struct err *err)
{
    struct shard *s = y->shard;
    struct stored_tables list = {0};
    struct table_set *tables = NULL;
    struct pg_rows exported;
    enum status st;

    TRY(read_tables(y, err));
    for (size_t i = 0; i < y->tables.n; i++)
        if (y->tables.items[i].membership == 0)
            return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION,
                           "the source's schema has changed");
    TRY(pg_client_query(s->postgres->client, &y->mem, &exported, err,
                        "SELECT pg_export_snapshot()"));
    TRY(run_early_statements(y, exported.items[0][0], err));
    pg_tables_store(&y->tables, s->tables, &y->mem, &list);
    TRY(pg_tables_load(s->source, &list, &tables, err));
    TRY(shard_define(s, tables, err));
out:
    table_set_free(tables);
    ARRAY_FINI(&list);
    return st;
}

enum status pg_schema_copy(struct shard *s, struct err *err)
{
    struct sync y = {.shard = s};
    struct position snapshot = {0};
    enum status st;

    arena_init(&y.mem, 0);
    TRY(shard_verify(s, err));
    TRY(prepare_source(&y, err));
    TRY(pg_server_begin_snapshot(s, &snapshot, err));
    TRY(define_tables(&y, err));
    TRY(table_set_describe(s->tables, PHASE_WAITING, s->destination, err));
    if (table_set_has_begun(s->tables))
        TRY(pg_replay_apply(s, &snapshot, err));
    position_assign(&s->position, &snapshot);
    TRY(copy_tables(s, err));
    TRY(pg_client_run(s->postgres->client, err, "ROLLBACK"));
    TRY(run_late_statements(&y, err));
out:
    position_fini(&snapshot);
    ARRAY_FINI(&y.dump);
    ARRAY_FINI(&y.stored);
    ARRAY_FINI(&y.additions);
    arena_fini(&y.mem);
    return st;
}

enum status pg_schema_report_skipped(struct shard *s, bool *io_complete, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(s->destination, &rows, err,
                                       "SELECT statement, error FROM %s." SHARD_SCHEMA
                                       " WHERE error IS NOT NULL ORDER BY 1",
                                       s->sql_schema);

    while (st == ST_OK && mrd_next(rows) == MRD_OK) {
        shard_report(s, "skipped: %s: %s", mrd_get_text(rows, 0), mrd_get_text(rows, 1));
        *io_complete = false;
    }
    mrd_rows_close(rows);
    return st;
}
