#include "tools/import/follow/server.h"

#include <sys/random.h>

#include "base/check.h"
#include "tools/import/error.h"
#include "tools/import/mysql_address.h"
#include "tools/import/text.h"

enum {
    COMMAND_DUMP = 18,
    COMMAND_DUMP_GTID = 30,
    DUMP_THROUGH_GTID = 4,
    FIRST_EVENT_OFFSET = 4,
    LOG_TIMEOUT_S = 30,
    QUERY_TIMEOUT_S = 600
};

/* A server that lacks a variable cannot have it set wrongly. */
static const struct requirement {
    const char *name, *value;
} requirements[] = {
    {"log_bin", "ON"},
    {"binlog_format", "ROW"},
    {"binlog_row_image", "FULL"},
    {"gtid_mode", "ON"},
    {"binlog_row_value_options", ""},
    {"binlog_transaction_compression", "OFF"},
    {"log_bin_compress", "OFF"},
    {"log_slave_updates", "ON"},
    {"log_replica_updates", "ON"},
};

static enum status check_variable(struct server *s, const char *name, const char *value,
                                  struct err *err)
{
    if (strcmp(name, "version") == 0) {
        s->is_mariadb = strstr(value, "MariaDB") != NULL;
        if (strtol(value, NULL, 10) < (s->is_mariadb ? 10 : 8))
            return import_error(err, "following requires MySQL 8 or MariaDB 10, not %s", value);
    }
    if (strcmp(name, "lower_case_table_names") == 0)
        s->folds_names = strcmp(value, "0") != 0;
    if (strcmp(name, "sync_binlog") == 0)
        s->may_lose_commits = strcmp(value, "1") != 0;
    for (size_t i = 0; i < sizeof requirements / sizeof requirements[0]; i++) {
        const struct requirement *r = &requirements[i];

        if (strcmp(name, r->name) != 0 || strcasecmp(value, r->value) == 0)
            continue;
        (void)import_error(err, "%s is %s, but following requires '%s'", name, value, r->value);
        return err_hint(err, "Change the setting, and reconnect the application's sessions.");
    }
    return ST_OK;
}

static bool lists_database(const struct server *s, struct bytes list, struct arena *mem)
{
    char *rest = arena_strdup(mem, list.ptr != NULL ? (const char *)list.ptr : "");

    for (const char *name; (name = strsep(&rest, ",")) != NULL;)
        if (server_is_database(s, name))
            return true;
    return false;
}

static enum status check_filters(struct server *s, struct arena *mem, struct err *err)
{
    struct bytes status[4];
    enum status st = ST_REJECT;

    if (!s->is_mariadb) /* MySQL 8.2 has renamed the statement. */
        st = mysql_client_values(s->client, "SHOW BINARY LOG STATUS", mem, status, 4, err);
    if (st == ST_REJECT)
        st = mysql_client_values(s->client, "SHOW MASTER STATUS", mem, status, 4, err);
    if (st == ST_OK && ((status[2].len > 0 && !lists_database(s, status[2], mem)) ||
                        lists_database(s, status[3], mem)))
        return import_error(err, "binlog_do_db or binlog_ignore_db excludes the database");
    return st;
}

enum status server_connect(struct server *s, struct err *err)
{
    struct row row = {0};
    struct arena mem;
    enum status st;

    if (s->client != NULL)
        return ST_OK;
    arena_init(&mem, 0);
    TRY(mysql_client_open(s->source, QUERY_TIMEOUT_S, &s->client, err));
    TRY(mysql_client_query(s->client, "SHOW GLOBAL VARIABLES", err));
    while ((st = mysql_client_fetch(s->client, &row, err)) == ST_OK)
        TRY(check_variable(s, row_text(&row, 0, &mem), row_text(&row, 1, &mem), err));
    TRY(st == ST_NOTFOUND ? check_filters(s, &mem, err) : st);
    TRY(mysql_client_run(s->client, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
                         err));
    TRY(mysql_client_run(s->client, "SET lock_wait_timeout = 1, wait_timeout = 604800", err));
out:
    if (st != ST_OK)
        server_disconnect(s);
    row_fini(&row);
    arena_fini(&mem);
    return st;
}

void server_disconnect(struct server *s)
{
    mysql_client_close(s->client);
    s->client = NULL;
    row_fini(&s->row);
    convert_scratch_fini(&s->scratch);
}

bool server_same_name(const struct server *s, const char *a, const char *b)
{
    return (s->folds_names ? strcasecmp(a, b) : strcmp(a, b)) == 0;
}

bool server_is_database(const struct server *s, const char *name)
{
    return server_same_name(s, name, s->source->address->database);
}

static enum status query_position(struct server *s, const char *expression, struct gtid_set *out,
                                  bool *out_is_read_only, struct err *err)
{
    struct bytes values[2];
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(mysql_client_values(s->client,
                            arena_printf(&mem, "SELECT %s, @@global.read_only", expression), &mem,
                            values, 2, err));
    if (values[0].ptr == NULL)
        TRY(err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the server has no GTID position"));
    TRY(gtid_set_parse(out, (const char *)values[0].ptr, err));
    if (out_is_read_only != NULL)
        *out_is_read_only = !text_in_list(values[1], "0 OFF");
out:
    arena_fini(&mem);
    return st;
}

enum status server_position(struct server *s, struct gtid_set *out, bool *out_is_read_only,
                            struct err *err)
{
    return query_position(s, s->is_mariadb ? "@@global.gtid_binlog_pos" : "@@global.gtid_executed",
                          out, out_is_read_only, err);
}

/* MariaDB knows the log's offset for a snapshot, but passes it through memory that the SHOW STATUS
 * of another session can overwrite. So it is read until three readings agree. */
static enum status read_snapshot_position(struct server *s, struct gtid_set *out, struct err *err)
{
    static const char sql[] =
        "SELECT CONCAT('BINLOG_GTID_POS(', GROUP_CONCAT(QUOTE(variable_value) ORDER BY"
        " variable_name), ')') FROM information_schema.session_status"
        " WHERE variable_name IN ('binlog_snapshot_file', 'binlog_snapshot_position')";
    struct bytes call = {0}, previous;
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    for (int n_equal = 0; n_equal < 2; n_equal = bytes_eq(call, previous) ? n_equal + 1 : 0) {
        previous = call;
        TRY(mysql_client_values(s->client, sql, &mem, &call, 1, err));
    }
    TRY(query_position(s, call.ptr != NULL ? (const char *)call.ptr : "NULL", out, NULL, err));
out:
    arena_fini(&mem);
    return st;
}

/* MySQL has no position for a snapshot, so commits are blocked while one is taken. */
enum status server_begin_snapshot(struct server *s, struct gtid_set *out, struct err *err)
{
    enum status st;

    TRY(mysql_client_run(s->client, "ROLLBACK", err));
    if (!s->is_mariadb)
        TRY(mysql_client_run(s->client, "FLUSH TABLES WITH READ LOCK", err));
    TRY(mysql_client_run(s->client, "START TRANSACTION WITH CONSISTENT SNAPSHOT", err));
    if (s->is_mariadb)
        return read_snapshot_position(s, out, err);
    TRY(server_position(s, out, NULL, err));
    TRY(mysql_client_run(s->client, "UNLOCK TABLES", err));
out:
    if (st != ST_OK)
        server_disconnect(s); /* releases the lock */
    return st;
}

static void put_dump_request(const struct server *s, const struct gtid_set *after, struct buf *out)
{
    uint32_t id;
    ssize_t n = getrandom(&id, sizeof id, 0);
    size_t start;

    ASSERT(n == sizeof id);
    id |= UINT32_C(1) << 31; /* A server ends the older of two readers with the same id. */
    if (s->is_mariadb) {
        buf_put_u32(out, FIRST_EVENT_OFFSET);
        buf_put_u16(out, 0);
        buf_put_u32(out, id);
        return;
    }
    buf_put_u16(out, DUMP_THROUGH_GTID);
    buf_put_u32(out, id);
    buf_put_u32(out, 0); /* the length of a file name */
    buf_put_u64(out, FIRST_EVENT_OFFSET);
    buf_put_u32(out, 0);
    start = out->len;
    gtid_set_encode(after, out);
    buf_set_u32(out, start - 4, (uint32_t)(out->len - start));
}

enum status server_open_log(const struct server *s, const struct gtid_set *after,
                            struct mysql_client **out, struct err *err)
{
    /* The heartbeat period is in nanoseconds. MySQL has renamed two of the variables. */
    static const char settings[] =
        "SET @master_binlog_checksum = @@global.binlog_checksum,"
        " @source_binlog_checksum = @@global.binlog_checksum,"
        " @master_heartbeat_period = 100000000, @source_heartbeat_period = 100000000,"
        " @mariadb_slave_capability = 4, @slave_connect_state = '%s'";
    struct mysql_client *c = NULL;
    struct buf request = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    put_dump_request(s, after, &request);
    TRY(mysql_client_open(s->source, LOG_TIMEOUT_S, &c, err));
    TRY(mysql_client_run(c, arena_printf(&mem, settings, gtid_set_text(after, &mem)), err));
    TRY(mysql_client_command(c, s->is_mariadb ? COMMAND_DUMP : COMMAND_DUMP_GTID,
                             buf_bytes(&request), err));
    *out = c;
out:
    if (st != ST_OK)
        mysql_client_close(c);
    buf_fini(&request);
    arena_fini(&mem);
    return st;
}
