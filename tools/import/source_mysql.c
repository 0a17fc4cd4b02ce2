/*
 * source_mysql.c - reads from a MySQL or MariaDB server.
 *
 * The client library is loaded on first use, so that `meridian` starts without it. Definitions come
 * from SHOW CREATE TABLE, and go through the same parser as those of a dump.
 */
#include "tools/import/source.h"

#include <dlfcn.h>
#include <mariadb/errmsg.h>
#include <mariadb/mysql.h>

#include "base/check.h"
#include "tools/import/ddl.h"
#include "tools/import/error.h"
#include "tools/import/mysql_address.h"
#include "tools/import/text.h"

enum { CONNECT_TIMEOUT_S = 10, PACKET_BYTES_MAX = 1 << 30 };

/* A reader pauses while the destination is slow, and no server setting may cut its result short. */
static const char session_settings[] =
    "SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = '', sql_quote_show_create = 1,"
    " net_write_timeout = 86400, sql_select_limit = 18446744073709551615"
    " /*M!100101 , max_statement_time = 0 */ /*!50708 , max_execution_time = 0 */";

static const char list_tables[] =
    "SELECT table_name, table_type, table_rows FROM information_schema.tables"
    " WHERE table_schema = DATABASE() ORDER BY 1";

static const char *const list_objects[] = {
    "SELECT 'trigger', trigger_name FROM information_schema.triggers"
    " WHERE trigger_schema = DATABASE() ORDER BY 2",
    "SELECT routine_type, routine_name FROM information_schema.routines"
    " WHERE routine_schema = DATABASE() ORDER BY 1, 2",
    "SELECT 'event', event_name FROM information_schema.events"
    " WHERE event_schema = DATABASE() ORDER BY 2",
};

static const enum mysql_option setting_options[SETTING_COUNT] = {
    [SETTING_SSL_CA] = MYSQL_OPT_SSL_CA,
    [SETTING_SSL_CAPATH] = MYSQL_OPT_SSL_CAPATH,
    [SETTING_SSL_CERT] = MYSQL_OPT_SSL_CERT,
    [SETTING_SSL_KEY] = MYSQL_OPT_SSL_KEY,
    [SETTING_SSL_CIPHER] = MYSQL_OPT_SSL_CIPHER,
    [SETTING_SSL_CRL] = MYSQL_OPT_SSL_CRL,
    [SETTING_SSL_CRLPATH] = MYSQL_OPT_SSL_CRLPATH,
    [SETTING_TLS_PEER_FP] = MARIADB_OPT_TLS_PEER_FP,
    [SETTING_TLS_PEER_FP_LIST] = MARIADB_OPT_TLS_PEER_FP_LIST,
    [SETTING_TLS_PASSPHRASE] = MARIADB_OPT_TLS_PASSPHRASE,
    [SETTING_TLS_VERSION] = MARIADB_OPT_TLS_VERSION,
    [SETTING_BIND] = MYSQL_OPT_BIND,
    [SETTING_DEFAULT_AUTH] = MYSQL_DEFAULT_AUTH,
    [SETTING_PLUGIN_DIR] = MYSQL_PLUGIN_DIR,
    [SETTING_SERVER_PUBLIC_KEY] = MYSQL_SERVER_PUBLIC_KEY,
};

struct libmariadb {
    __typeof__(mysql_init) *init;
    __typeof__(mysql_options) *set_option;
    __typeof__(mysql_real_connect) *connect;
    __typeof__(mysql_get_ssl_cipher) *cipher;
    __typeof__(mysql_query) *query;
    __typeof__(mysql_use_result) *use_result;
    __typeof__(mysql_num_fields) *num_fields;
    __typeof__(mysql_fetch_row) *fetch_row;
    __typeof__(mysql_fetch_lengths) *fetch_lengths;
    __typeof__(mysql_free_result) *free_result;
    __typeof__(mysql_errno) *error_code;
    __typeof__(mysql_error) *error_text;
    __typeof__(mariadb_cancel) *shut_down;
    __typeof__(mysql_close) *close;
};

struct connection {
    struct libmariadb lib;
    MYSQL *mysql;
    MYSQL_RES *result; /* of the query in progress, or NULL */
    const char *table;
};

static void *find(void *library, const char *name, bool *io_complete)
{
    void *function = dlsym(library, name);

    *io_complete = *io_complete && function != NULL;
    return function;
}

/* The library stays loaded. The main thread initializes it, when it describes the first source. */
static enum status load_library(struct libmariadb *lib, struct err *err)
{
    void *library = dlopen("libmariadb.so.3", RTLD_NOW | RTLD_LOCAL);
    bool complete = library != NULL;

    if (library != NULL) {
        lib->init = find(library, "mysql_init", &complete);
        lib->set_option = find(library, "mysql_options", &complete);
        lib->connect = find(library, "mysql_real_connect", &complete);
        lib->cipher = find(library, "mysql_get_ssl_cipher", &complete);
        lib->query = find(library, "mysql_query", &complete);
        lib->use_result = find(library, "mysql_use_result", &complete);
        lib->num_fields = find(library, "mysql_num_fields", &complete);
        lib->fetch_row = find(library, "mysql_fetch_row", &complete);
        lib->fetch_lengths = find(library, "mysql_fetch_lengths", &complete);
        lib->free_result = find(library, "mysql_free_result", &complete);
        lib->error_code = find(library, "mysql_errno", &complete);
        lib->error_text = find(library, "mysql_error", &complete);
        lib->shut_down = find(library, "mariadb_cancel", &complete);
        lib->close = find(library, "mysql_close", &complete);
    }
    if (complete)
        return ST_OK;
    (void)import_error(err, "could not load MariaDB's client library: %s",
                       library == NULL ? dlerror() : "it lacks a function");
    return err_hint(err, "Install the package libmariadb3, or import a dump.");
}

static enum status server_error(const struct connection *c, struct err *err)
{
    if (c->table != NULL)
        return import_error(err, "could not read table %s: %s", c->table,
                            c->lib.error_text(c->mysql));
    return import_error(err, "%s", c->lib.error_text(c->mysql));
}

/* Makes a new handle, and logs in with it. The URL overrides the option file. */
static bool log_in(struct connection *c, const struct source *source, bool verify)
{
    const struct mysql_address *a = source->address;
    const struct mysql_config *file = &source->options->mysql_config;
    const unsigned timeout_s = CONNECT_TIMEOUT_S, off = 0, tcp = MYSQL_PROTOCOL_TCP;
    const unsigned long packet_bytes = PACKET_BYTES_MAX;
    const my_bool tls = 1, verifies = verify ? 1 : 0;

    if (c->mysql != NULL)
        c->lib.close(c->mysql);
    c->mysql = c->lib.init(NULL);
    ASSERT(c->mysql != NULL);
    /* Setting these options cannot fail. */
    (void)c->lib.set_option(c->mysql, MYSQL_OPT_CONNECT_TIMEOUT, &timeout_s);
    (void)c->lib.set_option(c->mysql, MYSQL_OPT_LOCAL_INFILE, &off);
    (void)c->lib.set_option(c->mysql, MYSQL_OPT_MAX_ALLOWED_PACKET, &packet_bytes);
    (void)c->lib.set_option(c->mysql, MYSQL_SET_CHARSET_NAME, "utf8mb4");
    /* For "localhost" the library would ignore the port, and reach another shard by its socket. */
    if (file->tcp || (a->port != 0 && a->socket == NULL))
        (void)c->lib.set_option(c->mysql, MYSQL_OPT_PROTOCOL, &tcp);
    if (file->compress)
        (void)c->lib.set_option(c->mysql, MYSQL_OPT_COMPRESS, NULL);
    for (size_t i = 0; i < SETTING_COUNT; i++)
        if (file->settings[i] != NULL)
            (void)c->lib.set_option(c->mysql, setting_options[i], file->settings[i]);
    if (file->tls != TLS_OFF) {
        (void)c->lib.set_option(c->mysql, MYSQL_OPT_SSL_ENFORCE, &tls);
        (void)c->lib.set_option(c->mysql, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    }
    return c->lib.connect(c->mysql, a->host, a->user != NULL ? a->user : file->user,
                          a->password != NULL ? a->password : file->password, a->database,
                          a->port != 0 ? a->port : file->port,
                          a->socket != NULL ? a->socket : file->socket, 0) != NULL;
}

/* Unless it verifies the certificate, the library logs in without TLS if the server offers none. So
 * the first attempt always verifies, and only a server that has offered TLS gets a second one. */
static enum status connect_to(struct connection *c, const struct source *source, struct err *err)
{
    enum mysql_tls tls = source->options->mysql_config.tls;
    bool connected;

    if (load_library(&c->lib, err) != ST_OK)
        return err->st;
    connected = log_in(c, source, tls >= TLS_REQUIRED);
    if (!connected && tls == TLS_REQUIRED &&
        c->lib.error_code(c->mysql) == CR_SSL_CONNECTION_ERROR &&
        (c->mysql->server_capabilities & CLIENT_SSL) != 0)
        connected = log_in(c, source, false);
    if (!connected)
        return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "could not connect: %s",
                       c->lib.error_text(c->mysql));
    if (tls >= TLS_REQUIRED && c->lib.cipher(c->mysql) == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE,
                       "could not connect: TLS is required, but the server does not use it");
    return c->lib.query(c->mysql, session_settings) == 0 ? ST_OK : server_error(c, err);
}

static void disconnect(struct connection *c)
{
    if (c->result != NULL) { /* freeing the result would first receive all its rows */
        (void)c->lib.shut_down(c->mysql);
        c->lib.free_result(c->result);
    }
    if (c->mysql != NULL)
        c->lib.close(c->mysql);
}

static enum status start_query(struct connection *c, const char *sql, struct err *err)
{
    ASSERT(c->result == NULL);
    if (c->lib.query(c->mysql, sql) == 0)
        c->result = c->lib.use_result(c->mysql);
    return c->result != NULL ? ST_OK : server_error(c, err);
}

/* Returns ST_NOTFOUND after the last row. */
static enum status fetch(struct connection *c, struct row *row, struct err *err)
{
    MYSQL_ROW values = c->lib.fetch_row(c->result);
    const unsigned long *lengths;

    if (values == NULL) {
        enum status st = c->lib.error_code(c->mysql) != 0 ? server_error(c, err) : ST_NOTFOUND;

        c->lib.free_result(c->result);
        c->result = NULL;
        return st;
    }
    lengths = c->lib.fetch_lengths(c->result);
    row_reset(row, 0);
    for (unsigned i = 0, n = c->lib.num_fields(c->result); i < n; i++)
        row_add(row, values[i] != NULL ? FIELD_STRING : FIELD_NULL,
                values[i] != NULL ? bytes_of(values[i], lengths[i]) : bytes_str(""));
    return ST_OK;
}

static const char *field_text(const struct row *row, size_t i, struct arena *mem)
{
    struct bytes value = i < row->fields.n ? row_value(row, i) : bytes_str("");

    return arena_strndup(mem, (const char *)value.ptr, value.len);
}

static enum status parse_definition(struct schema *schema, struct source_table *table,
                                    struct bytes sql, struct err *err)
{
    struct statement statement;
    struct lexer lexer;
    struct scanner in;
    enum status st;

    scanner_init_memory(&in, sql);
    lexer_init(&lexer, &in);
    statement_init(&statement);
    TRY(lexer_next(&lexer, err));
    TRY(statement_read(&statement, &lexer, err));
    statement_expect(&statement, "CREATE TABLE");
    (void)statement_name(&statement, &statement.mem);
    ddl_create_table(&statement, schema, table);
    TRY(statement_status(&statement, err));
out:
    statement_fini(&statement);
    lexer_fini(&lexer);
    if (st != ST_OK)
        (void)err_detail(err, "The line refers to SHOW CREATE TABLE %s.", table->name);
    return st;
}

/* Returns the single value of a query, or ST_NOTFOUND if it is NULL. */
static enum status query_value(struct connection *c, const char *sql, struct arena *mem,
                               struct row *row, struct bytes *out, struct err *err)
{
    struct bytes value = {0};
    enum status st = start_query(c, sql, err);

    while (st == ST_OK && (st = fetch(c, row, err)) == ST_OK) {
        if (row->fields.items[0].form != FIELD_NULL)
            value = bytes_of(field_text(row, 0, mem), row_value(row, 0).len);
    }
    if (st != ST_NOTFOUND || value.ptr == NULL)
        return st;
    *out = value;
    return ST_OK;
}

/* The outer join gives DEFAULT() a row also if the table is empty. */
static enum status read_exact_default(struct connection *c, const char *table,
                                      struct source_column *column, struct arena *mem,
                                      struct row *row, struct err *err)
{
    const char *name = text_quoted(mem, '`', column->name);
    const char *sql = arena_printf(mem,
                                   "SELECT DEFAULT(t.%s) FROM (SELECT 1) one"
                                   " LEFT JOIN (SELECT %s FROM %s LIMIT 0) t ON TRUE",
                                   name, name, table);

    return query_value(c, sql, mem, row, &column->default_value, err);
}

/* A variable of the column's type turns a number into its label. Only MariaDB has TYPE OF. */
static enum status read_exact_label(struct connection *c, const char *table,
                                    struct source_column *column, size_t i, struct arena *mem,
                                    struct row *row, struct err *err)
{
    const char *sql = arena_printf(mem,
                                   "BEGIN NOT ATOMIC DECLARE v TYPE OF %s.%s;"
                                   " SET v = %zu, @label = v; END",
                                   table, text_quoted(mem, '`', column->name), i + 1);
    struct bytes label;
    enum status st;

    if (c->lib.query(c->mysql, sql) != 0)
        return server_error(c, err);
    st = query_value(c, "SELECT @label", mem, row, &label, err);
    if (st == ST_OK)
        column->labels.items[i] = (const char *)label.ptr;
    return st;
}

/* Reads the default and ENUM labels that SHOW CREATE TABLE may have garbled. Returns false if the
 * server refuses; the translation then adds a note. */
static bool read_exact_text(struct connection *c, const char *table, struct source_column *column,
                            struct arena *mem, struct row *row)
{
    struct err ignored;

    for (size_t i = 0; strcmp(column->type, "enum") == 0 && i < column->labels.n; i++) {
        if (strchr(column->labels.items[i], '?') != NULL &&
            read_exact_label(c, table, column, i, mem, row, &ignored) != ST_OK)
            return false;
    }
    return !source_column_default_is_suspect(column) ||
           read_exact_default(c, table, column, mem, row, &ignored) == ST_OK;
}

static enum status read_definition(struct connection *c, struct schema *schema,
                                   struct source_table *table, struct row *row, struct err *err)
{
    const char *name = text_quoted(&schema->mem, '`', table->name);
    enum status st;

    c->table = table->name;
    st = start_query(c, arena_printf(&schema->mem, "SHOW CREATE TABLE %s", name), err);
    while (st == ST_OK && (st = fetch(c, row, err)) == ST_OK)
        st = parse_definition(schema, table, row_value(row, row->fields.n - 1), err);
    for (size_t i = 0; st == ST_NOTFOUND && i < table->columns.n; i++) {
        struct source_column *column = &table->columns.items[i];

        column->has_exact_text = read_exact_text(c, name, column, &schema->mem, row);
    }
    c->table = NULL;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status read_table_list(struct connection *c, struct schema *schema, struct row *row,
                                   struct err *err)
{
    enum status st = start_query(c, list_tables, err);

    while (st == ST_OK && (st = fetch(c, row, err)) == ST_OK) {
        const char *name = field_text(row, 0, &schema->mem);
        const char *type = field_text(row, 1, &schema->mem);

        if (strcmp(type, "BASE TABLE") == 0 || strcmp(type, "SYSTEM VERSIONED") == 0)
            schema_table(schema, name)->n_rows =
                strtoll(field_text(row, 2, &schema->mem), NULL, 10);
        else
            schema_note_object(schema, type, name);
    }
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status note_objects(struct connection *c, struct schema *schema, const char *sql,
                                struct row *row, struct err *err)
{
    enum status st = start_query(c, sql, err);

    while (st == ST_OK && (st = fetch(c, row, err)) == ST_OK)
        schema_note_object(schema, field_text(row, 0, &schema->mem),
                           field_text(row, 1, &schema->mem));
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status live_describe(const struct source *source, struct schema *schema,
                                 struct err *err)
{
    struct connection c = {0};
    struct row row = {0};
    enum status st;

    TRY(connect_to(&c, source, err));
    TRY(read_table_list(&c, schema, &row, err));
    for (size_t i = 0; i < schema->tables.n; i++)
        TRY(read_definition(&c, schema, schema->tables.items[i], &row, err));
    for (size_t i = 0; i < sizeof list_objects / sizeof list_objects[0]; i++)
        TRY(note_objects(&c, schema, list_objects[i], &row, err));
out:
    row_fini(&row);
    disconnect(&c);
    return st;
}

/* Adds a last field, which is 1 if converting the row to Unicode adds question marks. */
static void put_loss_check(struct buf *sql, const struct source_table *definition)
{
    buf_printf(sql, ", 0");
    for (size_t i = 0; i < definition->columns.n; i++) {
        const struct source_column *c = &definition->columns.items[i];

        if (!source_column_may_lose_text(definition, c))
            continue;
        buf_printf(sql, " OR CHAR_LENGTH(REPLACE(CONVERT(");
        text_put_quoted(sql, '`', c->name);
        buf_printf(sql, " USING utf8mb4), '?', '')) < CHAR_LENGTH(REPLACE(");
        text_put_quoted(sql, '`', c->name);
        buf_printf(sql, ", '?', ''))");
    }
}

static void put_select(struct buf *sql, const char *name, const struct source_table *definition)
{
    for (size_t i = 0; i < definition->columns.n; i++) {
        buf_printf(sql, "%s", i == 0 ? "SELECT " : ", ");
        text_put_quoted(sql, '`', definition->columns.items[i].name);
        /* The server would round a FLOAT to six digits. */
        if (strcmp(definition->columns.items[i].type, "float") == 0)
            buf_printf(sql, " + 0e0");
    }
    put_loss_check(sql, definition);
    buf_printf(sql, " FROM ");
    text_put_quoted(sql, '`', name);
    for (size_t k = 0; k < definition->keys.n; k++) {
        const struct source_key *key = &definition->keys.items[k];

        for (size_t i = 0; key->kind == KEY_PRIMARY && i < key->parts.n; i++) {
            buf_printf(sql, "%s", i == 0 ? " ORDER BY " : ", ");
            text_put_quoted(sql, '`', key->parts.items[i].column);
            buf_printf(sql, "%s", key->parts.items[i].descending ? " DESC" : "");
        }
    }
}

static enum status live_open(const struct source *source, const char *name,
                             const struct source_table *definition, void **out_reader,
                             struct err *err)
{
    struct connection *c = xcalloc(1, sizeof *c);
    struct buf sql = {0};
    enum status st;

    *out_reader = c;
    c->table = name;
    put_select(&sql, name, definition);
    TRY(connect_to(c, source, err));
    TRY(start_query(c, text_of(&sql), err));
out:
    buf_fini(&sql);
    return st;
}

static enum status live_next(void *reader, struct row *row, struct err *err)
{
    struct connection *c = reader;
    enum status st;

    if (row->header.len == 0)
        row_add_name(row, c->table);
    st = fetch(c, row, err);
    if (st == ST_OK)
        row->unmappable = bytes_eq(row_value(row, --row->fields.n), bytes_str("1"));
    return st;
}

static void live_close(void *reader)
{
    disconnect(reader);
    free(reader);
}

const struct source_type source_type_mysql = {.is_live = true,
                                              .describe = live_describe,
                                              .open = live_open,
                                              .next = live_next,
                                              .close = live_close};
