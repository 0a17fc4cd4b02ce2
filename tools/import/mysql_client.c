#include "tools/import/mysql_client.h"

#include <dlfcn.h>
#include <mariadb/errmsg.h>
#include <mariadb/mysql.h>
#include <mariadb/mysqld_error.h>

#include "base/check.h"
#include "tools/import/error.h"
#include "tools/import/mysql_address.h"

enum { CONNECT_TIMEOUT_S = 10, PACKET_BYTES_MAX = 1 << 30, END_OF_LOG = 0xfe };

/* A reader pauses while the destination is slow, and no server setting may cut its result short. */
static const char session_settings[] =
    "SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = '', sql_quote_show_create = 1,"
    " net_write_timeout = 86400, sql_select_limit = 18446744073709551615"
    " /*M!100101 , max_statement_time = 0 */ /*!50708 , max_execution_time = 0 */";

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
    __typeof__(mysql_net_read_packet) *read_packet;
    __typeof__(mysql_close) *close;
};

struct mysql_client {
    struct libmariadb lib;
    MYSQL *mysql;
    MYSQL_RES *result; /* of the query in progress, or NULL */
    unsigned read_timeout_s;
};

static void *find(void *library, const char *name, bool *io_complete)
{
    void *function = dlsym(library, name);

    *io_complete = *io_complete && function != NULL;
    return function;
}

/* The library stays loaded. */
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
        lib->read_packet = find(library, "mysql_net_read_packet", &complete);
        lib->close = find(library, "mysql_close", &complete);
    }
    if (complete)
        return ST_OK;
    (void)import_error(err, "could not load MariaDB's client library: %s",
                       library == NULL ? dlerror() : "it lacks a function");
    return err_hint(err, "Install the package libmariadb3, or import a dump.");
}

/* These end with a restart or failover of the server, or with a new snapshot. */
static bool is_transient(unsigned code)
{
    return code == CR_SERVER_GONE_ERROR || code == CR_SERVER_LOST ||
           code == CR_SERVER_LOST_EXTENDED || code == CR_SSL_CONNECTION_ERROR ||
           code == ER_SERVER_SHUTDOWN || code == ER_QUERY_INTERRUPTED ||
           code == ER_CONNECTION_KILLED || code == ER_LOCK_WAIT_TIMEOUT ||
           code == ER_LOCK_DEADLOCK || code == ER_TABLE_DEF_CHANGED;
}

/* Returns a replacement for a message that would quote a value, or NULL. */
static const char *describe_without_value(unsigned code)
{
    enum { ER_MYSQL_INVALID_JSON = 3140 };

    if (code == ER_DUP_ENTRY || code == ER_DUP_ENTRY_WITH_KEY_NAME)
        return "duplicate entry for a unique key";
    if (code == ER_TRUNCATED_WRONG_VALUE || code == ER_TRUNCATED_WRONG_VALUE_FOR_FIELD ||
        code == ER_ILLEGAL_VALUE_FOR_TYPE || code == ER_WRONG_VALUE ||
        code == ER_INVALID_CHARACTER_STRING || code == ER_MYSQL_INVALID_JSON)
        return "incorrect value for a column";
    return NULL;
}

/* Returns the end of a message such as "... for column 'c' at row 1", which follows the value. */
static struct bytes column_named_in(const char *message)
{
    static const char before[] = "' for column ", after[] = " at row ";
    const char *name = NULL, *end;

    for (const char *at = message; (at = strstr(at, before)) != NULL; at++)
        name = at + strlen(before);
    end = name != NULL ? strstr(name, after) : NULL;
    if (end == NULL || end[strlen(after) + strspn(end + strlen(after), "0123456789")] != '\0')
        return bytes_of(NULL, 0);
    return bytes_of(name, (size_t)(end - name));
}

static enum status server_error(const struct mysql_client *c, struct err *err)
{
    unsigned code = c->lib.error_code(c->mysql);
    struct bytes column = column_named_in(c->lib.error_text(c->mysql));

    if (describe_without_value(code) != NULL && column.len > 0)
        return import_error(err, "incorrect value for column %.*s (error %u)", (int)column.len,
                            column.ptr, code);
    if (describe_without_value(code) != NULL)
        return import_error(err, "%s (error %u)", describe_without_value(code), code);
    return err_set(err, is_transient(code) ? ST_RETRY : ST_REJECT,
                   code == ER_NO_SUCH_TABLE     ? SQLSTATE_UNDEFINED_TABLE
                   : code == ER_BAD_FIELD_ERROR ? SQLSTATE_UNDEFINED_COLUMN
                                                : SQLSTATE_DATA_EXCEPTION,
                   "%s", c->lib.error_text(c->mysql));
}

/* Makes a new handle, and logs in with it. The URL overrides the option file. */
static bool log_in(struct mysql_client *c, const struct source *source, bool verify)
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
    if (c->read_timeout_s > 0)
        (void)c->lib.set_option(c->mysql, MYSQL_OPT_READ_TIMEOUT, &c->read_timeout_s);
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
static enum status connect_to(struct mysql_client *c, const struct source *source, struct err *err)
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

enum status mysql_client_open(const struct source *source, unsigned read_timeout_s,
                              struct mysql_client **out, struct err *err)
{
    struct mysql_client *c = xcalloc(1, sizeof *c);
    enum status st;

    c->read_timeout_s = read_timeout_s;
    st = connect_to(c, source, err);
    if (st == ST_OK)
        *out = c;
    else
        mysql_client_close(c);
    return st;
}

void mysql_client_close(struct mysql_client *c)
{
    if (c == NULL)
        return;
    if (c->result != NULL) { /* freeing the result would first receive all its rows */
        (void)c->lib.shut_down(c->mysql);
        c->lib.free_result(c->result);
    }
    if (c->mysql != NULL)
        c->lib.close(c->mysql);
    free(c);
}

enum status mysql_client_run(struct mysql_client *c, const char *sql, struct err *err)
{
    ASSERT(c->result == NULL);
    return c->lib.query(c->mysql, sql) == 0 ? ST_OK : server_error(c, err);
}

enum status mysql_client_query(struct mysql_client *c, const char *sql, struct err *err)
{
    ASSERT(c->result == NULL);
    if (c->lib.query(c->mysql, sql) == 0)
        c->result = c->lib.use_result(c->mysql);
    return c->result != NULL ? ST_OK : server_error(c, err);
}

enum status mysql_client_fetch(struct mysql_client *c, struct row *row, struct err *err)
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

enum status mysql_client_values(struct mysql_client *c, const char *sql, struct arena *mem,
                                struct bytes *out, size_t n, struct err *err)
{
    struct row row = {0};
    enum status st = mysql_client_query(c, sql, err);

    memset(out, 0, n * sizeof *out);
    while (st == ST_OK && (st = mysql_client_fetch(c, &row, err)) == ST_OK) {
        for (size_t i = 0; i < n && i < row.fields.n; i++)
            if (row.fields.items[i].form != FIELD_NULL)
                out[i] = bytes_of(row_text(&row, i, mem), row_value(&row, i).len);
    }
    row_fini(&row);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status mysql_client_command(struct mysql_client *c, uint8_t code, struct bytes argument,
                                 struct err *err)
{
    if (c->mysql->methods->db_command(c->mysql, (enum enum_server_command)code,
                                      (const char *)argument.ptr, argument.len, 1, NULL) != 0)
        return server_error(c, err);
    return ST_OK;
}

enum status mysql_client_event(struct mysql_client *c, struct bytes *out, struct err *err)
{
    unsigned long len = c->lib.read_packet(c->mysql);

    if (len == (unsigned long)packet_error || len == (unsigned long)-1)
        return server_error(c, err);
    if (len == 0 || c->mysql->net.read_pos[0] == END_OF_LOG)
        return err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the server has ended its log");
    *out = bytes_of(c->mysql->net.read_pos + 1, len - 1);
    return ST_OK;
}
