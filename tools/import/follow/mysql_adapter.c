/*
 * mysql_adapter.c - MySQL and MariaDB as the source of a move.
 */
#include "tools/import/follow/adapter.h"

#include <inttypes.h>

#include "tools/import/error.h"
#include "tools/import/follow/copy.h"
#include "tools/import/follow/replay.h"
#include "tools/import/text.h"
#include "tools/import/translate.h"

/* Reading the first event proves the privilege, and that the log is not purged. */
static enum status check_log(struct server *server, struct err *err)
{
    struct mysql_client *log = NULL;
    struct gtid_set position = {0};
    struct bytes event;
    enum status st;

    TRY(server_position(server, &position, NULL, err));
    TRY(server_open_log(server, &position, &log, err));
    TRY(mysql_client_event(log, &event, err));
out:
    mysql_client_close(log);
    ARRAY_FINI(&position);
    return st;
}

static enum status check_source(const struct source *source, struct err *err)
{
    struct server server = {.source = source};
    struct stored_tables list = {0};
    struct table_set *tables = NULL;
    struct schema schema;
    enum status st;

    schema_init(&schema);
    TRY(server_connect(&server, err));
    TRY(check_log(&server, err));
    TRY(source_mysql_describe(server.client, &schema, err));
    for (size_t i = 0; i < schema.tables.n; i++) {
        const struct source_table *t = schema.tables.items[i];

        if (import_plan_selects(source->options, t->name))
            *ARRAY_PUSH(&list) = (struct stored_table){.name = t->name, .sql = t->sql};
    }
    TRY(table_set_new(source, &list, &tables, err));
    TRY(table_set_check(tables, err));
out:
    table_set_free(tables);
    ARRAY_FINI(&list);
    schema_fini(&schema);
    server_disconnect(&server);
    return st == ST_OK ? ST_OK : shard_name_source(source, err);
}

static enum status plan_move(struct import_plan *p, struct mrd_conn *destination,
                             const struct import_options *options, struct err *err)
{
    enum status st;

    (void)destination;
    TRY(import_plan_init(p, options, err));
    TRY(translate_plan(p, err));
    for (size_t i = 0; i < options->sources.n; i++)
        TRY(check_source(&p->sources[i], err));
out:
    return st;
}

static enum status create_tables(struct shard *s, struct table_set *tables, struct err *err)
{
    enum status st = table_set_check(tables, err);

    return st == ST_OK ? table_set_create(tables, s->tables, s->destination, err) : st;
}

static enum status connect_source(struct shard *s, struct err *err)
{
    return server_connect(&s->server, err);
}

static void disconnect_source(struct shard *s)
{
    server_disconnect(&s->server);
}

static enum status run(struct shard *s, const char *sql, int64_t *out, struct err *err)
{
    struct bytes value;
    struct arena mem;
    enum status st;

    if (out == NULL)
        return mysql_client_run(s->server.client, sql, err);
    arena_init(&mem, 0);
    st = mysql_client_values(s->server.client, sql, &mem, &value, 1, err);
    *out = st == ST_OK && value.ptr != NULL ? strtoll((const char *)value.ptr, NULL, 10) : 0;
    arena_fini(&mem);
    return st;
}

static enum status read_position(struct shard *s, struct position *out, bool *out_is_read_only,
                                 struct err *err)
{
    return server_position(&s->server, &out->gtids, out_is_read_only, err);
}

static enum status begin_snapshot(struct shard *s, struct position *out, struct err *err)
{
    return server_begin_snapshot(&s->server, &out->gtids, err);
}

static enum status select_rows(struct shard *s, const struct followed_table *t,
                               const char *condition, struct err *err)
{
    return source_mysql_select(s->server.client, t->definition->name, t->definition, condition,
                               err);
}

static enum status next_row(struct shard *s, const struct followed_table *t, struct arena *mem,
                            const char ***out_record, struct err *err)
{
    struct server *server = &s->server;
    enum status st = source_mysql_next(server->client, t->definition->name, &server->row, err);

    if (st != ST_OK)
        return st;
    return record_from_source(t, &server->row, &server->scratch, mem, out_record, err);
}

/* Makes the tables wait whose rows a cascade may have missed, or would miss. */
static enum status restart_descendants(struct shard *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < s->tables->n;) {
        struct followed_table *t = &s->tables->items[i++];

        if (t->phase != PHASE_WAITING && cascade_awaits_parent(s->tables, t, true)) {
            t->phase = PHASE_WAITING;
            st = shard_save_table(s, t, err);
            i = 0;
        }
    }
    return st == ST_OK ? shard_commit(s, err) : st;
}

/* Gives all tables whose copy has not begun their definitions as of the snapshot. */
static enum status define_waiting_tables(struct shard *s, const struct schema *schema,
                                         struct err *err)
{
    struct stored_tables list = {0};
    struct table_set *tables = NULL;
    enum status st;

    table_set_list(s->tables, &list);
    for (size_t i = list.n; i-- > 0;)
        if (list.items[i].phase == PHASE_WAITING)
            ARRAY_REMOVE(&list, i);
    for (size_t i = 0; i < schema->tables.n; i++) {
        const struct source_table *d = schema->tables.items[i];
        const struct followed_table *t = table_set_find(s->tables, d->name);

        if (import_plan_selects(s->options, d->name) &&
            (t == NULL || t->phase == PHASE_WAITING || strcmp(t->definition->name, d->name) != 0))
            *ARRAY_PUSH(&list) = (struct stored_table){.name = d->name, .sql = d->sql};
    }
    TRY(table_set_new(s->source, &list, &tables, err));
    TRY(shard_define(s, tables, err));
out:
    table_set_free(tables);
    ARRAY_FINI(&list);
    return st;
}

/* Compares all but the table options, of which AUTO_INCREMENT changes all the time. */
static bool same_definitions(const struct schema *a, const struct schema *b)
{
    for (size_t i = 0; a->tables.n == b->tables.n && i < a->tables.n; i++) {
        const char *x = (const char *)a->tables.items[i]->sql.ptr, *end = strstr(x, "\n)");
        size_t len = end != NULL ? (size_t)(end - x) + 2 : strlen(x);

        if (!bytes_starts(b->tables.items[i]->sql, bytes_of(x, len)))
            return false;
    }
    return a->tables.n == b->tables.n;
}

static enum status copy_source(struct shard *s, struct err *err)
{
    struct gtid_set snapshot = {0};
    struct schema before, after;
    enum status st;

    schema_init(&before);
    schema_init(&after);
    TRY(restart_descendants(s, err));
    TRY(source_mysql_describe(s->server.client, &before, err));
    TRY(server_begin_snapshot(&s->server, &snapshot, err));
    TRY(source_mysql_describe(s->server.client, &after, err));
    if (!same_definitions(&before, &after))
        TRY(err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the source's schema has changed"));
    if (table_set_has_begun(s->tables)) {
        TRY(replay_apply(s, &snapshot, err));
        TRY(restart_descendants(s, err));
    }
    gtid_set_assign(&s->position.gtids, &snapshot);
    TRY(define_waiting_tables(s, &after, err));
    TRY(table_set_describe(s->tables, PHASE_WAITING, s->destination, err));
    TRY(copy_tables(s, err));
out:
    schema_fini(&before);
    schema_fini(&after);
    ARRAY_FINI(&snapshot);
    return st;
}

static enum status replay(struct shard *s, const struct position *until, struct err *err)
{
    return replay_apply(s, until != NULL ? &until->gtids : NULL, err);
}

static enum status visit_log(struct shard *s, struct position *io_position, changes_visitor visit,
                             void *arg, struct err *err)
{
    return replay_visit(s, &io_position->gtids, &s->position.gtids, visit, arg, err);
}

/* Reads the highest id that the source has assigned, also to a row that is gone. */
static enum status read_counter(struct shard *s, const struct followed_table *t, int64_t *out_used,
                                struct err *err)
{
    static const char option[] = " AUTO_INCREMENT=";
    const char *sql = arena_printf(&s->mem, "SHOW CREATE TABLE %s",
                                   text_quoted(&s->mem, '`', t->definition->name));
    const char *at = NULL;
    struct bytes shown[2];
    enum status st = mysql_client_values(s->server.client, sql, &s->mem, shown, 2, err);

    if (st == ST_OK && shown[1].ptr != NULL)
        at = strstr((const char *)shown[1].ptr, "\n) ENGINE=");
    at = at != NULL ? strstr(at, option) : NULL;
    *out_used = at != NULL ? strtoll(at + strlen(option), NULL, 10) - 1 : 0;
    return st;
}

static enum status advance_sequence(struct shard *s, const struct followed_table *t,
                                    const struct target_column *c, int64_t *io_advanced_to,
                                    struct err *err)
{
    int64_t used;
    enum status st;

    TRY(read_counter(s, t, &used, err));
    if (used < *io_advanced_to)
        return ST_OK;
    /* The lead also covers the values that other sessions take between the read and the write. */
    TRY(destination_integer(
        s->destination, io_advanced_to, err,
        "SELECT setval(seqrelid, last + least(%d, (seqmax - last) / 16)) FROM pg_sequence, LATERAL"
        " (SELECT least(seqmax, greatest(nextval(seqrelid), %" PRId64 ")) AS last) AS used"
        " WHERE seqrelid = pg_get_serial_sequence(%s, %s)::regclass",
        SEQUENCE_LEAD, used, text_quoted(&s->mem, '\'', t->target->sql_name),
        text_quoted(&s->mem, '\'', c->name)));
out:
    return st;
}

static enum status advance_sequences(struct shard *s, struct err *err)
{
    enum status st = ST_OK;

    while (s->advanced_to.n < s->tables->n)
        *ARRAY_PUSH(&s->advanced_to) = 0;
    for (size_t i = 0; i < s->tables->n; i++) {
        const struct followed_table *t = &s->tables->items[i];

        for (size_t k = t->shard != NULL; k < t->target->n_columns; k++) {
            const struct target_column *column = &t->target->columns[k];

            if (column->has_sequence && column->source->auto_increment)
                TRY(advance_sequence(s, t, column, &s->advanced_to.items[i], err));
        }
    }
out:
    return st;
}

static void put_table(struct buf *out, const struct followed_table *t)
{
    text_put_quoted(out, '`', t->definition->name);
}

#define COUNT_TRIGGERS \
    "SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = DATABASE()"

/* Only the text of the grants includes those of roles, so this is no proof either way. */
static enum status warn_of_reverse(struct shard *s, struct err *err)
{
    struct server *server = &s->server;
    bool may_write = false, overrides = false;
    int64_t n_triggers;
    enum status st;

    TRY(run(s, COUNT_TRIGGERS, &n_triggers, err));
    if (n_triggers > 0)
        shard_report(s, "warning: the way back will require dropping the source's triggers");
    TRY(mysql_client_query(server->client, "SHOW GRANTS", err));
    while ((st = mysql_client_fetch(server->client, &server->row, err)) == ST_OK) {
        const char *grant = row_text(&server->row, 0, &s->mem);

        may_write |= strstr(grant, "ALL PRIVILEGES") != NULL ||
                     (strstr(grant, "INSERT") != NULL && strstr(grant, "DELETE") != NULL);
        overrides |= strstr(grant, "ALL PRIVILEGES ON *.*") != NULL ||
                     strstr(grant, "READ_ONLY ADMIN") != NULL ||
                     strstr(grant, "CONNECTION_ADMIN") != NULL ||
                     (strstr(grant, " SUPER") != NULL && !server->is_mariadb);
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    if (!may_write || !overrides)
        shard_report(s,
                     "warning: the way back will fail unless its user has INSERT, UPDATE, DELETE, "
                     "CREATE, TRIGGER and %s",
                     server->is_mariadb ? "READ_ONLY ADMIN" : "CONNECTION_ADMIN");
out:
    return st;
}

static enum status open_reverse(struct shard *s, struct arena *mem, const char **out_table,
                                struct err *err)
{
    int64_t found;
    enum status st;

    TRY(run(s, COUNT_TRIGGERS, &found, err));
    if (found > 0) {
        (void)import_error(err, "the source has triggers, which would change the rows again");
        return err_hint(err, "Drop them until the source is reverted.");
    }
    /* Meridian has run the actions of foreign keys, and their results are among the changes. */
    TRY(run(s, "SET foreign_key_checks = 0, sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO'",
            NULL, err));
    TRY(run(s,
            "CREATE TABLE IF NOT EXISTS " REVERSE_POSITION_TABLE
            " (cutover bigint PRIMARY KEY, applied bigint NOT NULL) ENGINE = InnoDB",
            NULL, err));
    *out_table = arena_strdup(mem, REVERSE_POSITION_TABLE);
out:
    return st;
}

const struct adapter adapter_mysql = {
    .plan = plan_move,
    .load_tables = table_set_new,
    .create_tables = create_tables,
    .connect = connect_source,
    .disconnect = disconnect_source,
    .run = run,
    .position = read_position,
    .begin_snapshot = begin_snapshot,
    .select = select_rows,
    .next = next_row,
    .put_keys = record_put_source_keys,
    .successors = record_source_successors,
    .copy = copy_source,
    .replay = replay,
    .visit = visit_log,
    .advance_sequences = advance_sequences,
    .how_to_stop_writes = "",
    .reverse = {.begin = "BEGIN",
                .insert_prefix = "",
                .insert_values = " VALUES ",
                .after_refusal = "SET autocommit = 0",
                .keep_first_row = "ON DUPLICATE KEY UPDATE cutover = cutover",
                .put_table = put_table,
                .quote = '`',
                .put_value = record_put_source_value,
                .warn = warn_of_reverse,
                .open = open_reverse},
};
