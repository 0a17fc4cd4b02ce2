#include "tools/import/postgres/pg_client.h"

#include <libpq-fe.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/client/conninfo.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

struct pg_client {
    PGconn *conn;
    char *message; /* the last one of the stream; owned */
};

/* These come first, so that the URL overrides them. They detect a server that has vanished. */
static const char default_options[] = "connect_timeout=10 keepalives_idle=10 "
                                      "keepalives_interval=5 keepalives_count=4";

/* Without row_security, a policy causes an error instead of hiding rows. */
static const char session_settings[] =
    "SET search_path = pg_catalog; SET standard_conforming_strings = on; SET TimeZone = 'UTC';"
    "SET DateStyle = 'ISO'; SET IntervalStyle = 'postgres'; SET bytea_output = 'hex';"
    "SET extra_float_digits = 3; SET row_security = off; SET quote_all_identifiers = off;"
    "SET default_transaction_isolation = 'read committed';"
    "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('statement_timeout',"
    " 'lock_timeout', 'idle_in_transaction_session_timeout', 'idle_session_timeout',"
    " 'transaction_timeout')";

static void put_option(struct buf *out, const char *keyword, const char *value)
{
    buf_printf(out, " %s='", keyword);
    for (; *value != '\0'; value++) {
        if (*value == '\'' || *value == '\\')
            buf_put_u8(out, '\\');
        buf_put_u8(out, (uint8_t)*value);
    }
    buf_put_u8(out, '\'');
}

static const char *find_option(const struct conninfo_option *options, const char *keyword)
{
    for (; options->keyword != NULL; options++)
        if (strcmp(options->keyword, keyword) == 0)
            return same_text(options->value, "") ? NULL : options->value;
    return NULL;
}

static const char *address_name(const char *host, const char *port, const char *database,
                                struct arena *mem)
{
    bool is_ipv6 = strchr(host, ':') != NULL;

    if (strchr(host, '/') != NULL)
        return arena_printf(mem, "postgresql:///%s?host=%s%s%s", database, host,
                            port != NULL ? "&port=" : "", port != NULL ? port : "");
    return arena_printf(mem, "postgresql://%s%s%s%s%s/%s", is_ipv6 ? "[" : "", host,
                        is_ipv6 ? "]" : "", port != NULL ? ":" : "", port != NULL ? port : "",
                        database);
}

const char *pg_address_parse(struct pg_address *out, const char *url, struct arena *mem)
{
    const char *authority = strstr(url, "://") + 3, *last_at = strrchr(authority, '@');
    const char *host, *port, *database;
    struct conninfo_option *options;
    struct buf conninfo = {0};
    struct err ignored; /* It quotes the URL. */

    /* libpq would take the rest of a password with "@" or "/" for a host, and print it. */
    if ((last_at != NULL && authority + strcspn(authority, "@/") != last_at) ||
        conninfo_parse(url, mem, &options, &ignored) != ST_OK)
        return "is malformed; write special characters as %XX";
    host = find_option(options, "host");
    port = find_option(options, "port");
    database = find_option(options, "dbname");
    if (host == NULL || database == NULL)
        return host == NULL ? "has no host" : "names no database";
    if (port != NULL && port[strspn(port, "0123456789,")] != '\0')
        return "has an invalid port";
    if (find_option(options, "sslpassword") != NULL || find_option(options, "replication") != NULL)
        return "has the option sslpassword or replication";
    buf_put_str(&conninfo, default_options);
    for (const struct conninfo_option *o = options; o->keyword != NULL; o++)
        if (o->value != NULL && strcmp(o->keyword, "password") != 0)
            put_option(&conninfo, o->keyword, o->value);
    buf_put_str(&conninfo, " client_encoding=UTF8 application_name=" PG_APPLICATION);
    *out = (struct pg_address){.name = address_name(host, port, database, mem),
                               .conninfo = buf_finish(&conninfo, mem),
                               .password = find_option(options, "password")};
    return NULL;
}

static enum status connection_lost(const struct pg_client *c, struct err *err)
{
    const char *text = PQerrorMessage(c->conn);

    return err_set(err, ST_RETRY, SQLSTATE_CONNECTION_EXCEPTION,
                   "lost the connection to the source: %.*s", (int)strcspn(text, "\n"), text);
}

static enum status result_error(const struct pg_client *c, const PGresult *result, struct err *err)
{
    const char *code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    bool is_transient;

    if (code == NULL || strlen(code) != 5 || text == NULL)
        return connection_lost(c, err);
    is_transient = text_in_list(bytes_of(code, 2), "08 40 53 57") ||
                   text_in_list(bytes_str(code), "55006 55P03");
    /* A data exception or a function's own error can quote a value. */
    if (text_in_list(bytes_of(code, 2), "22 P0"))
        return err_set(err, ST_REJECT, code, "%s at the source", sqlstate_name(code));
    return err_set(err, is_transient ? ST_RETRY : ST_REJECT, code, "%s", text);
}

static void ignore_notice(void *arg, const char *text)
{
    (void)arg;
    (void)text;
}

enum status pg_client_open(const struct pg_address *address, enum pg_protocol protocol,
                           struct pg_client **out, struct err *err)
{
    const char *const keywords[] = {"dbname", "password", "replication", NULL};
    const char *const values[] = {address->conninfo, address->password,
                                  protocol == PG_REPLICATION ? "database" : NULL, NULL};
    struct pg_client *c = xcalloc(1, sizeof *c);
    enum status st;

    c->conn = PQconnectdbParams(keywords, values, 1);
    if (PQstatus(c->conn) == CONNECTION_OK) {
        (void)PQsetNoticeProcessor(c->conn, ignore_notice, NULL);
        st = pg_client_run(c, err, "%s", session_settings);
    } else {
        const char *text = PQerrorMessage(c->conn);

        st = err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "could not connect: %.*s",
                     (int)strcspn(text, "\n"), text);
    }
    if (st == ST_OK)
        *out = c;
    else
        pg_client_close(c);
    return st;
}

void pg_client_close(struct pg_client *c)
{
    if (c == NULL)
        return;
    PQfreemem(c->message);
    PQfinish(c->conn);
    free(c);
}

bool pg_client_is_idle(const struct pg_client *c)
{
    return PQtransactionStatus(c->conn) == PQTRANS_IDLE;
}

static const char **copy_row(const PGresult *result, int row, struct arena *mem)
{
    int n = PQnfields(result);
    const char **values = arena_alloc(mem, ((size_t)n + 1) * sizeof *values);

    for (int i = 0; i < n; i++)
        values[i] =
            PQgetisnull(result, row, i) ? NULL : arena_strdup(mem, PQgetvalue(result, row, i));
    return values;
}

/* Reads all results, or up to the start of a stream. `out` may be NULL. */
static enum status collect(struct pg_client *c, struct arena *mem, struct pg_rows *out,
                           struct err *err)
{
    enum status st = ST_OK;
    PGresult *result;

    if (out != NULL)
        *out = (struct pg_rows){0};
    while ((result = PQgetResult(c->conn)) != NULL) {
        ExecStatusType kind = PQresultStatus(result);

        if (kind == PGRES_TUPLES_OK && out != NULL) {
            out->n = (size_t)PQntuples(result);
            out->items = arena_alloc(mem, (out->n + 1) * sizeof *out->items);
            for (size_t i = 0; i < out->n; i++)
                out->items[i] = copy_row(result, (int)i, mem);
        } else if (kind == PGRES_FATAL_ERROR && st == ST_OK) {
            st = result_error(c, result, err);
        }
        PQclear(result);
        if (kind == PGRES_COPY_BOTH || kind == PGRES_COPY_IN || kind == PGRES_COPY_OUT ||
            PQstatus(c->conn) != CONNECTION_OK)
            break;
    }
    return st == ST_OK && PQstatus(c->conn) != CONNECTION_OK ? connection_lost(c, err) : st;
}

enum status pg_client_send(struct pg_client *c, const char *sql, struct err *err)
{
    return PQsendQuery(c->conn, sql) ? ST_OK : connection_lost(c, err);
}

static MRD_PRINTF(3, 0) enum status
    send_formatted(struct pg_client *c, struct err *err, const char *fmt, va_list args)
{
    char *sql;
    int len = vasprintf(&sql, fmt, args);
    enum status st;

    ASSERT(len >= 0);
    st = pg_client_send(c, sql, err);
    free(sql);
    return st;
}

enum status pg_client_run(struct pg_client *c, struct err *err, const char *fmt, ...)
{
    enum status st;
    va_list args;

    va_start(args, fmt);
    st = send_formatted(c, err, fmt, args);
    va_end(args);
    return st == ST_OK ? collect(c, NULL, NULL, err) : st;
}

enum status pg_client_query(struct pg_client *c, struct arena *mem, struct pg_rows *out,
                            struct err *err, const char *fmt, ...)
{
    enum status st;
    va_list args;

    va_start(args, fmt);
    st = send_formatted(c, err, fmt, args);
    va_end(args);
    return st == ST_OK ? collect(c, mem, out, err) : st;
}

/* Reads what the server has sent. Returns ST_NOTFOUND if nothing arrives before the deadline. */
static enum status read_input(struct pg_client *c, int64_t deadline_ns, struct err *err)
{
    struct pollfd input = {.fd = PQsocket(c->conn), .events = POLLIN};
    int64_t left_ms = (deadline_ns - mono_now()) / NS_PER_MS;

    if (input.fd < 0)
        return connection_lost(c, err);
    if (poll(&input, 1, left_ms > 0 ? (int)left_ms : 0) <= 0)
        return ST_NOTFOUND;
    return PQconsumeInput(c->conn) ? ST_OK : connection_lost(c, err);
}

enum status pg_client_await(struct pg_client *c, int timeout_ms, struct arena *mem,
                            struct pg_rows *out, struct err *err)
{
    int64_t deadline_ns = mono_now() + (int64_t)timeout_ms * NS_PER_MS;
    enum status st = ST_OK;

    while (st == ST_OK && PQisBusy(c->conn))
        st = read_input(c, deadline_ns, err);
    return st == ST_OK ? collect(c, mem, out, err) : st;
}

enum status pg_client_select(struct pg_client *c, const char *sql, struct err *err)
{
    return PQsendQuery(c->conn, sql) && PQsetSingleRowMode(c->conn) ? ST_OK
                                                                    : connection_lost(c, err);
}

enum status pg_client_fetch(struct pg_client *c, struct arena *mem, const char ***out,
                            struct err *err)
{
    PGresult *result = PQgetResult(c->conn);
    ExecStatusType kind = PQresultStatus(result);
    enum status st = ST_OK;

    if (kind == PGRES_SINGLE_TUPLE)
        *out = copy_row(result, 0, mem);
    else if (kind != PGRES_TUPLES_OK)
        st = result_error(c, result, err);
    else if ((st = collect(c, NULL, NULL, err)) == ST_OK)
        st = ST_NOTFOUND;
    PQclear(result);
    return st;
}

enum status pg_client_receive(struct pg_client *c, int timeout_ms, struct bytes *out,
                              struct err *err)
{
    int64_t deadline_ns = mono_now() + (int64_t)timeout_ms * NS_PER_MS;
    enum status st = ST_OK;
    int len;

    PQfreemem(c->message);
    c->message = NULL;
    /* TLS can hold bytes that poll() does not see, so the socket is read first. */
    if ((len = PQgetCopyData(c->conn, &c->message, 1)) == 0)
        (void)PQconsumeInput(c->conn); /* read_input() reports a failure. */
    while (len == 0 && (len = PQgetCopyData(c->conn, &c->message, 1)) == 0)
        TRY(read_input(c, deadline_ns, err));
    if (len > 0) {
        *out = bytes_of(c->message, (size_t)len);
        return ST_OK;
    }
    TRY(len == -1 ? collect(c, NULL, NULL, err) : connection_lost(c, err));
    st = err_set(err, ST_RETRY, SQLSTATE_CONNECTION_EXCEPTION, "the source has ended its stream");
out:
    return st;
}

enum status pg_client_reply(struct pg_client *c, struct bytes message, struct err *err)
{
    if (PQputCopyData(c->conn, (const char *)message.ptr, (int)message.len) <= 0 ||
        PQflush(c->conn) != 0)
        return connection_lost(c, err);
    return ST_OK;
}
