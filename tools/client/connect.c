#include "client_int.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "connect_failure.h"
#include "sql/session/resend_protocol.h"

#define QUOTE(x)   #x
#define TEXT_OF(x) QUOTE(x)

/* libpq's own defaults wait for minutes. Given first, so that what the caller says wins. */
static const char *const defaults[][2] = {
    {"connect_timeout", "3"},  {"tcp_user_timeout", TEXT_OF(USER_TIMEOUT_MS)},
    {"keepalives_idle", "15"}, {"keepalives_interval", "5"},
    {"keepalives_count", "3"}, {"fallback_application_name", "libmeridian"},
};
enum { REFUSED_MAX = 3 }; /* nodes that stop, one after the other */
enum { N_DEFAULTS = sizeof defaults / sizeof defaults[0] };

static void copy(char *to, size_t size, const char *from)
{
    size_t len = from == NULL ? 0 : strnlen(from, size - 1);

    /* A longer text is cut before a character of UTF-8, which has up to three further bytes. */
    for (int i = 0; i < 3 && len > 0 && ((unsigned char)from[len] & 0xc0) == 0x80; i++)
        len--;
    (void)snprintf(to, size, "%.*s", (int)len, from == NULL ? "" : from);
}

void error_from_result(struct mrd_error *e, const PGresult *res)
{
    const char *position = PQresultErrorField(res, PG_DIAG_STATEMENT_POSITION);

    copy(e->sqlstate, sizeof e->sqlstate, PQresultErrorField(res, PG_DIAG_SQLSTATE));
    copy(e->severity, sizeof e->severity, PQresultErrorField(res, PG_DIAG_SEVERITY_NONLOCALIZED));
    copy(e->message, sizeof e->message, PQresultErrorField(res, PG_DIAG_MESSAGE_PRIMARY));
    copy(e->detail, sizeof e->detail, PQresultErrorField(res, PG_DIAG_MESSAGE_DETAIL));
    copy(e->hint, sizeof e->hint, PQresultErrorField(res, PG_DIAG_MESSAGE_HINT));
    copy(e->context, sizeof e->context, PQresultErrorField(res, PG_DIAG_CONTEXT));
    e->position = position == NULL ? 0 : (int)strtol(position, NULL, 10);
}

static enum mrd_status classify(const char *sqlstate)
{
    static const char *const again[] = {"40001", "40P01", "57P03", RESEND_SQLSTATE};
    static const char *const unknown[] = {"40003", "08007"};
    static const char *const lost[] = {"57P01", "57P02"}; /* the node stops */

    for (size_t i = 0; i < sizeof again / sizeof again[0]; i++)
        if (strcmp(sqlstate, again[i]) == 0)
            return MRD_RETRY;
    for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++)
        if (strcmp(sqlstate, unknown[i]) == 0)
            return MRD_UNKNOWN;
    for (size_t i = 0; i < sizeof lost / sizeof lost[0]; i++)
        if (strcmp(sqlstate, lost[i]) == 0)
            return MRD_LOST;
    return MRD_ERROR;
}

enum mrd_status conn_failed(struct mrd_conn *c, const PGresult *res)
{
    struct mrd_error *e = &c->error;

    *e = (struct mrd_error){.status = MRD_ERROR};
    if (res != NULL)
        error_from_result(e, res);
    if (strcmp(e->sqlstate, "0A000") == 0) { /* PostgreSQL's other drivers do the same */
        const char *routine = PQresultErrorField(res, PG_DIAG_SOURCE_FUNCTION);

        c->result_changed = routine != NULL && strcmp(routine, "RevalidateCachedQuery") == 0;
    }
    if (e->severity[0] == '\0') /* libpq's own errors have none */
        copy(e->severity, sizeof e->severity, "ERROR");
    if (e->message[0] == '\0') {
        copy(e->message, sizeof e->message, PQerrorMessage(c->pg));
        e->message[strcspn(e->message, "\n")] = '\0';
    }
    e->status = classify(e->sqlstate);
    if (e->status == MRD_ERROR && PQstatus(c->pg) == CONNECTION_BAD)
        e->status = MRD_LOST;
    return e->status;
}

enum mrd_status error_misuse(struct mrd_error *e, const char *what)
{
    *e = (struct mrd_error){.status = MRD_MISUSE, .severity = "ERROR"};
    copy(e->message, sizeof e->message, what);
    return MRD_MISUSE;
}

enum mrd_status conn_misuse(struct mrd_conn *c, const char *what)
{
    return error_misuse(&c->error, what);
}

static void on_notice(void *arg, const PGresult *res)
{
    struct mrd_conn *c = arg;
    struct mrd_error notice = {0};

    error_from_result(&notice, res);
    if (strcmp(notice.severity, "FATAL") == 0)
        c->ended = true; /* between two statements: no call of ours has failed */
    else if (c->notice != NULL)
        c->notice(c->notice_arg, &notice);
}

/* Our own scheme means the same as libpq's. */
static char *libpq_url(const char *where)
{
    static const char ours[] = "meridian://", theirs[] = "postgresql://";
    const char *env = getenv("MERIDIAN_URL");
    size_t size;
    char *url;

    if ((where == NULL || *where == '\0') && env != NULL)
        where = env;
    if (where == NULL)
        where = "";
    if (strncmp(where, ours, sizeof ours - 1) != 0)
        return strdup(where);
    where += sizeof ours - 1;
    size = strlen(where) + sizeof theirs;
    url = malloc(size);
    if (url != NULL)
        (void)snprintf(url, size, "%s%s", theirs, where);
    return url;
}

/* Takes "route=nearest" out of a URL's options, which libpq does not know. */
static bool take_route(char *url)
{
    static const char word[] = "route=nearest";
    char *query = strchr(url, '?'), *at = query == NULL ? NULL : strstr(query, word), *behind;

    if (at == NULL || (at[-1] != '?' && at[-1] != '&'))
        return false;
    behind = at + sizeof word - 1;
    if (*behind == '&')
        behind++;
    else if (*behind == '\0')
        at--; /* with the sign before it */
    else
        return false;
    memmove(at, behind, strlen(behind) + 1);
    return true;
}

/* libpq reads the environment only for a keyword that has no value. */
static bool is_set_in_environment(const char *keyword)
{
    const char *value =
        strcmp(keyword, "connect_timeout") == 0 ? getenv("PGCONNECT_TIMEOUT") : NULL;

    return value != NULL && *value != '\0';
}

/* An empty string makes libpq look at the environment alone; dbname with expansion takes a URL or a list. */
static PGconn *dial_once(const struct mrd_conn *c)
{
    const char *keys[N_DEFAULTS + 5] = {0}, *values[N_DEFAULTS + 5] = {0}, *where = c->where;
    char *hosts = NULL, *ports = NULL;
    PGconn *pg;
    int n = 0;

    for (; n < N_DEFAULTS; n++) {
        keys[n] = defaults[n][0];
        values[n] = is_set_in_environment(keys[n]) ? NULL : defaults[n][1];
    }
    if (*where != '\0') {
        keys[n] = "dbname";
        values[n++] = where;
    }
    if (c->only != NULL) { /* libpq ignores empty values */
        keys[n] = "host";
        values[n++] = c->only->host;
        keys[n] = "hostaddr";
        values[n++] = c->only->hostaddr;
        keys[n] = "port";
        values[n] = c->only->port;
    } else {
        if (c->nearest)
            nearest_first(where, &hosts, &ports);
        if (c->avoided.host[0] != '\0')
            host_order_put_last(where, &c->avoided, &hosts, &ports);
    }
    if (hosts != NULL && ports != NULL) {
        keys[n] = "host";
        values[n++] = hosts;
        keys[n] = "port";
        values[n] = ports;
    }
    pg = PQconnectdbParams(keys, values, 1);
    free(hosts);
    free(ports);
    return pg;
}

static bool is_malformed(const char *where)
{
    PQconninfoOption *options = PQconninfoParse(where, NULL);
    bool is_database_name = strchr(where, '=') == NULL && strstr(where, "://") == NULL;

    PQconninfoFree(options);
    return options == NULL && !is_database_name;
}

/* libpq has no codes for most failures to connect, so this is the one reader of its texts. */
static enum connect_failure failure_of(const PGconn *pg)
{
    static const struct {
        const char *text;
        enum connect_failure failure;
    } signs[] = {{"server closed the connection unexpectedly", CONNECT_CUT_OFF},
                 {"Connection reset by peer", CONNECT_CUT_OFF},
                 {"SSL SYSCALL error", CONNECT_CUT_OFF},
                 {"password authentication failed", CONNECT_WRONG_PASSWORD},
                 {"timeout expired", CONNECT_TIMED_OUT}};

    if (PQstatus(pg) != CONNECTION_BAD)
        return CONNECT_OK;
    if (PQconnectionNeedsPassword(pg))
        return CONNECT_NO_PASSWORD;
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++)
        if (strstr(PQerrorMessage(pg), signs[i].text) != NULL)
            return signs[i].failure;
    return CONNECT_OTHER;
}

/* libpq tries no further host once one has accepted the TCP connection. A node that stops at that
 * moment refuses the next attempt, which then moves on. */
static PGconn *dial(const struct mrd_conn *c)
{
    PGconn *pg = dial_once(c);

    for (int n = 0; n < REFUSED_MAX && failure_of(pg) == CONNECT_CUT_OFF; n++) {
        PQfinish(pg);
        pg = dial_once(c);
    }
    return pg;
}

static enum mrd_status attach(struct mrd_conn *c)
{
    c->generation++;
    c->was_in_txn = c->ended = c->has_offered = false;
    c->pipeline = (struct pipeline){0};
    if (c->pg == NULL || PQstatus(c->pg) != CONNECTION_OK) {
        c->error = (struct mrd_error){.status = MRD_LOST};
        copy(c->error.message, sizeof c->error.message,
             c->pg == NULL ? "out of memory" : PQerrorMessage(c->pg));
        c->error.message[strcspn(c->error.message, "\n")] = '\0';
        return MRD_LOST;
    }
    (void)PQsetNoticeReceiver(c->pg, on_notice, c); /* the old receiver is libpq's, to stderr */
    session_state_attached(c);
    return session_state_restore(c);
}

/* libpq would take such a text for the name of a database, and look for it on a local server. */
static bool is_misspelled_url(const char *text)
{
    bool has_scheme = strncmp(text, "postgresql://", strlen("postgresql://")) == 0 ||
                      strncmp(text, "postgres://", strlen("postgres://")) == 0;

    return has_scheme ? strpbrk(text, "\r\n") != NULL
                      : strchr(text, ':') != NULL && strchr(text, '=') == NULL;
}

static enum mrd_status open_conn(const char *where, const struct node_address *avoided,
                                 const struct node_address *only, struct mrd_conn **out,
                                 enum connect_failure *out_failure, struct mrd_error *err)
{
    struct mrd_conn *c = calloc(1, sizeof *c);
    struct timespec now = {0};
    enum mrd_status st = MRD_LOST;

    if (c == NULL)
        return MRD_LOST;
    (void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail for this clock */
    c->chance = (uint64_t)now.tv_nsec ^ (uint64_t)(uintptr_t)c;
    c->avoided = *avoided;
    c->where = libpq_url(where);
    if (c->where != NULL && (where == NULL || *where == '\0') && is_misspelled_url(c->where)) {
        c->error.status = MRD_LOST;
        copy(c->error.message, sizeof c->error.message,
             "MERIDIAN_URL must be meridian://HOST:PORT/DATABASE, without quotes, blanks or a "
             "carriage return");
    } else if (c->where != NULL) {
        c->nearest = take_route(c->where);
        c->only = only;
        c->pg = dial(c);
        c->only = NULL;
        st = attach(c);
        if (st != MRD_OK && out_failure != NULL)
            *out_failure = is_malformed(c->where) ? CONNECT_MALFORMED : failure_of(c->pg);
    }
    if (err != NULL)
        *err = c->error;
    if (st == MRD_OK)
        *out = c;
    else
        mrd_close(c);
    return st;
}

enum mrd_status mrd_connect_v2(const char *where, struct mrd_conn **out, struct mrd_error *err)
{
    return conn_open(where, &(struct node_address){0}, out, err);
}

enum connect_failure conn_try(const char *where, struct mrd_conn **out, struct mrd_error *err)
{
    enum connect_failure failure = CONNECT_OK;

    if (open_conn(where, &(struct node_address){0}, NULL, out, &failure, err) == MRD_OK)
        return CONNECT_OK;
    return failure == CONNECT_OK ? CONNECT_OTHER : failure;
}

enum mrd_status conn_open(const char *where, const struct node_address *avoided,
                          struct mrd_conn **out, struct mrd_error *err)
{
    return open_conn(where, avoided, NULL, out, NULL, err);
}

enum mrd_status conn_open_at(const char *where, const struct node_address *node,
                             struct mrd_conn **out, struct mrd_error *err)
{
    return open_conn(where, node, node, out, NULL, err);
}

void mrd_close(struct mrd_conn *c)
{
    if (c == NULL)
        return;
    pipeline_fini(c);
    PQfinish(c->pg);
    PQfreemem(c->notified);
    free(c->where);
    session_state_fini(c);
    free(c);
}

enum mrd_status conn_redial(struct mrd_conn *c)
{
    pipeline_fini(c);
    session_state_save(c);
    PQfinish(c->pg);
    c->pg = dial(c);
    return attach(c);
}

enum mrd_status mrd_reconnect(struct mrd_conn *c)
{
    if (c->open != NULL)
        return conn_misuse(c, "rows are still open");
    session_state_save(c);
    c->session.lost[0] = '\0';
    return conn_redial(c);
}

PGresult *conn_next_result(struct mrd_conn *c)
{
    PGresult *res = PQgetResult(c->pg);

    if (PQresultStatus(res) == PGRES_COMMAND_OK) {
        c->deallocated |= strcmp(PQcmdStatus(res), "DISCARD ALL") == 0 ||
                          strcmp(PQcmdStatus(res), "DEALLOCATE ALL") == 0;
        c->has_left_txn |= strcmp(PQcmdStatus(res), "COMMIT") == 0;
        c->has_rolled_back |= strcmp(PQcmdStatus(res), "ROLLBACK") == 0;
    }
    return res;
}

bool conn_was_refused(const struct mrd_conn *c, enum mrd_status st, int n_tried)
{
    return st == MRD_LOST && !c->was_in_txn && n_tried < REFUSED_MAX &&
           strcmp(c->error.sqlstate, "57P01") == 0 && strcmp(c->error.severity, "FATAL") == 0;
}

static bool lacks_state(const struct mrd_conn *c)
{
    return c->session.lost[0] != '\0' && !c->settling;
}

enum mrd_status conn_ready(struct mrd_conn *c)
{
    if (c->open != NULL)
        return conn_misuse(c, "rows of an earlier statement are still open");
    if (c->pipeline.n > 0)
        return conn_misuse(c, "results of mrd_stmt_send() have not been received");
    if (c->between_statements != NULL)
        c->between_statements(c);
    if (mrd_connected(c)) {
        c->was_in_txn = PQtransactionStatus(c->pg) != PQTRANS_IDLE;
        c->has_left_txn |= !c->was_in_txn;
        if (!c->ended)
            return MRD_OK;
    }
    session_state_save(c);
    if (lacks_state(c))
        return session_state_refuse(c);
    if (!c->was_in_txn)
        return conn_redial(c);
    /* The rest of a lost transaction must not run as single statements on a new connection. */
    c->error = (struct mrd_error){.status = MRD_LOST};
    copy(c->error.message, sizeof c->error.message, "the connection was lost inside a transaction");
    copy(c->error.hint, sizeof c->error.hint, "Call mrd_reconnect() to open a new connection.");
    return MRD_LOST;
}

const struct mrd_error *mrd_error(const struct mrd_conn *c)
{
    return &c->error;
}

const char *mrd_host(const struct mrd_conn *c)
{
    return PQhost(c->pg);
}

const char *mrd_port(const struct mrd_conn *c)
{
    return PQport(c->pg);
}

const char *mrd_user(const struct mrd_conn *c)
{
    return PQuser(c->pg);
}

const char *mrd_database(const struct mrd_conn *c)
{
    return PQdb(c->pg);
}

const char *mrd_parameter(const struct mrd_conn *c, const char *name)
{
    return PQparameterStatus(c->pg, name);
}

bool mrd_connected(const struct mrd_conn *c)
{
    return PQstatus(c->pg) == CONNECTION_OK && !c->pipeline.broken && c->session.in_place &&
           !lacks_state(c);
}

enum mrd_txn_state mrd_txn_state(const struct mrd_conn *c)
{
    switch (c->pipeline.broken ? PQTRANS_UNKNOWN : PQtransactionStatus(c->pg)) {
    case PQTRANS_INTRANS:
    case PQTRANS_ACTIVE:
        return MRD_IN_TRANSACTION;
    case PQTRANS_INERROR:
        return MRD_FAILED_TRANSACTION;
    case PQTRANS_IDLE:
    case PQTRANS_UNKNOWN:
        break;
    }
    return MRD_IDLE;
}

void mrd_on_notice(struct mrd_conn *c, void (*fn)(void *arg, const struct mrd_error *notice),
                   void *arg)
{
    c->notice = fn;
    c->notice_arg = arg;
}

/* struct mrd_cancel is libpq's own object under our name. */
struct mrd_cancel *mrd_cancel_new(struct mrd_conn *c)
{
    return (struct mrd_cancel *)PQgetCancel(c->pg);
}

void mrd_cancel_now(struct mrd_cancel *cancel)
{
    char why[8]; /* nobody can be told here */

    (void)PQcancel((PGcancel *)cancel, why, sizeof why);
}

void mrd_cancel_free(struct mrd_cancel *cancel)
{
    PQfreeCancel((PGcancel *)cancel);
}

char *mrd_quote(struct mrd_conn *c, const char *text)
{
    char *theirs = PQescapeLiteral(c->pg, text, strlen(text));
    char *ours = theirs == NULL ? NULL : strdup(theirs);

    PQfreemem(theirs);
    return ours;
}
