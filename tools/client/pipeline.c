/*
 * Statements that are sent before earlier ones are answered. Each is followed by a Sync, so it is a
 * transaction by itself outside a block. libpq is in pipeline mode only while results are pending.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "stored_rows.h"

struct pipeline_entry {
    struct pipeline_entry *next;
    void *tag;
    bool awaits_parse;     /* its first result is that of a Parse */
    struct mrd_stmt *stmt; /* that this prepares; NULL once that is answered, or it is closed */
};

void pipeline_break(struct mrd_conn *c)
{
    if (PQsocket(c->pg) >= 0)
        (void)shutdown(PQsocket(c->pg), SHUT_RDWR); /* fails if the peer was first */
    c->pipeline.broken = true;
    c->was_in_txn = true; /* D2: a pending statement may have begun a transaction */
}

static void flush(struct mrd_conn *c)
{
    c->pipeline.has_output = PQflush(c->pg) == 1; /* a failure shows when results are read */
}

/* While the statement's Parse is unanswered it may still fail, so its name cannot be used. */
static bool put_messages(struct mrd_stmt *s, const struct params *p, struct pipeline_entry *e)
{
    PGconn *pg = s->conn->pg;

    if (s->preparing != NULL)
        return trace_send_params(s->conn, s->sql, NULL, p) == 1;
    if (s->generation != s->conn->generation) {
        e->awaits_parse = true;
        e->stmt = s;
        s->preparing = e;
        if (PQsendPrepare(pg, s->name, s->sql, 0, NULL) != 1)
            return false;
    }
    return trace_send_prepared(s->conn, s->name, p) == 1;
}

/* An upper estimate of what put_messages() sends. */
static size_t request_bytes(const struct mrd_stmt *s, const struct params *p)
{
    enum { FRAMING = 128, PARAM_FRAMING = 8 };
    size_t bytes = FRAMING + (s->generation != s->conn->generation ? strlen(s->sql) : 0);

    bytes += strlen(s->conn->trace);
    for (size_t i = 0; i < p->n; i++) {
        bytes += PARAM_FRAMING;
        if (p->value[i] != NULL)
            bytes += p->format[i] == 0 ? strlen(p->value[i]) : (size_t)p->length[i];
    }
    return bytes;
}

static enum mrd_status refuse(struct mrd_conn *c, enum mrd_status st, const char *sqlstate,
                              const char *message)
{
    (void)conn_misuse(c, message);
    (void)snprintf(c->error.sqlstate, sizeof c->error.sqlstate, "%s", sqlstate);
    return c->error.status = st;
}

static enum mrd_status make_room(struct mrd_conn *c)
{
    if (c->pipeline.n == 0)
        return conn_ready(c);
    if (c->pipeline.n == MRD_PENDING_MAX)
        return refuse(c, MRD_RETRY, "", "too many results are pending");
    return mrd_connected(c) ? MRD_OK : refuse(c, MRD_LOST, "08006", "the connection was lost");
}

enum mrd_status pipeline_send(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                              void *tag)
{
    struct mrd_conn *c = s->conn;
    struct pipeline *pl = &c->pipeline;
    struct pipeline_entry *e;
    struct params p;
    enum mrd_status st = make_room(c);

    if (st == MRD_OK)
        st = params_init(&p, c, values, n);
    if (st != MRD_OK)
        return st;
    e = calloc(1, sizeof *e);
    if (e == NULL) {
        params_fini(&p);
        return conn_misuse(c, "out of memory");
    }
    e->tag = tag;
    if (pl->n > 0) /* the server reads the first statement at once */
        backlog_add(c, request_bytes(s, &p));
    *(pl->n == 0 ? &pl->first : &pl->last->next) = e;
    pl->last = e;
    session_state_sending(c, s->sql);
    c->session.suspected |= c->session.unanswered != NULL; /* a pipelined SET is not replayed */
    if ((pl->n++ == 0 && (PQsetnonblocking(c->pg, 1) != 0 || PQenterPipelineMode(c->pg) != 1)) ||
        !put_messages(s, &p, e) || PQpipelineSync(c->pg) != 1)
        pipeline_break(c); /* some of it may have left, so it stays pending */
    else
        flush(c);
    params_fini(&p);
    return MRD_OK;
}

enum mrd_status mrd_stmt_send(struct mrd_stmt *s, const struct mrd_value *values, size_t n)
{
    return pipeline_send(s, values, n, NULL);
}

void pipeline_forget_stmt(struct mrd_stmt *s)
{
    if (s->preparing != NULL)
        s->preparing->stmt = NULL;
    s->preparing = NULL;
}

void pipeline_transfer(struct mrd_conn *c)
{
    if (c->pipeline.has_output)
        flush(c);
    (void)PQconsumeInput(c->pg); /* a failure shows when results are read */
}

static void take_parse_result(struct mrd_conn *c, struct pipeline_entry *e, bool succeeded)
{
    e->awaits_parse = false;
    if (e->stmt == NULL)
        return;
    if (succeeded)
        e->stmt->generation = c->generation;
    pipeline_forget_stmt(e->stmt);
}

static bool has_field(const PGresult *res, int field, const char *value)
{
    const char *found = PQresultErrorField(res, field);

    return found != NULL && strcmp(found, value) == 0;
}

/* A FATAL error does not say how its statement has ended, unless it is 57P01 and comes first. */
static void note_error(struct mrd_conn *c, PGresult *res)
{
    struct pipeline *pl = &c->pipeline;
    bool is_fatal = !has_field(res, PG_DIAG_SEVERITY_NONLOCALIZED, "ERROR");

    if (is_fatal) {
        pl->refused =
            pl->result == NULL && pl->error == NULL && has_field(res, PG_DIAG_SQLSTATE, "57P01");
        pipeline_break(c);
    }
    if (is_fatal || pl->error != NULL)
        PQclear(res);
    else
        pl->error = res;
}

/* Takes a result of the first entry, other than its Sync. */
static void note_result(struct mrd_conn *c, PGresult *res)
{
    struct pipeline *pl = &c->pipeline;
    ExecStatusType status = PQresultStatus(res);
    bool is_of_parse = pl->first->awaits_parse;

    if (is_of_parse)
        take_parse_result(c, pl->first, status == PGRES_COMMAND_OK);
    if (status == PGRES_FATAL_ERROR || status == PGRES_BAD_RESPONSE) {
        note_error(c, res);
    } else if (is_of_parse || status == PGRES_PIPELINE_ABORTED) {
        PQclear(res);
    } else {
        if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH)
            pipeline_break(c);
        PQclear(pl->result);
        pl->result = res;
    }
}

/* Returns whether the first entry is complete: its Sync has come, or never will. */
static bool read_results(struct mrd_conn *c)
{
    int n_ends = 0; /* libpq returns one NULL after each result */

    while (!c->pipeline.broken) {
        PGresult *res;

        if (PQisBusy(c->pg) == 1 && PQstatus(c->pg) == CONNECTION_OK)
            return false;
        res = conn_next_result(c);
        n_ends = res == NULL ? n_ends + 1 : 0;
        if (res == NULL) {
            if (n_ends > 1)
                pipeline_break(c);
        } else if (PQresultStatus(res) == PGRES_PIPELINE_SYNC) {
            PQclear(res);
            break;
        } else {
            note_result(c, res);
        }
    }
    return true;
}

static enum mrd_status outcome(struct mrd_conn *c, struct mrd_rows **out)
{
    struct pipeline *pl = &c->pipeline;
    ExecStatusType status = PQresultStatus(pl->result);
    PGresult *res = pl->result;

    if (pl->error != NULL)
        return conn_failed(c, pl->error);
    if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH)
        return conn_misuse(c, "COPY must be run as a single statement with mrd_copy");
    if (pl->refused)
        return refuse(c, MRD_LOST, "57P01", "the node ended the connection before the statement");
    if (pl->broken || res == NULL)
        return refuse(c, MRD_UNKNOWN, "08007",
                      "the connection was lost before the statement's result arrived");
    if (out == NULL)
        return MRD_OK;
    pl->result = NULL;
    *out = rows_detached(NULL, res);
    return *out != NULL ? MRD_OK : refuse(c, MRD_UNKNOWN, "53200", "out of memory");
}

static void drop_first(struct mrd_conn *c)
{
    struct pipeline *pl = &c->pipeline;
    struct pipeline_entry *e = pl->first;

    take_parse_result(c, e, false);
    PQclear(pl->result);
    PQclear(pl->error);
    pl->result = pl->error = NULL;
    pl->first = e->next;
    if (--pl->n == 0)
        backlog_end(c);
    free(e);
}

enum mrd_status pipeline_take(struct mrd_conn *c, void **out_tag, struct mrd_rows **out)
{
    struct pipeline *pl = &c->pipeline;
    enum mrd_status st;

    if (pl->n == 0 || !read_results(c))
        return MRD_DONE;
    st = outcome(c, out);
    *out_tag = pl->first->tag;
    drop_first(c);
    c->was_in_txn |= PQstatus(c->pg) != CONNECTION_OK;
    if (pl->n == 0 && !pl->broken &&
        (PQexitPipelineMode(c->pg) != 1 || PQsetnonblocking(c->pg, 0) != 0))
        pipeline_break(c);
    if (c->between_statements != NULL)
        c->between_statements(c);
    return st;
}

enum mrd_status mrd_receive(struct mrd_conn *c, int timeout_ms, struct mrd_rows **out)
{
    int64_t until_ms = timeout_ms > 0 ? monotonic_ms() + timeout_ms : 0;
    enum mrd_status st;
    void *tag;

    while ((st = pipeline_take(c, &tag, out)) == MRD_DONE && c->pipeline.n > 0) {
        struct pollfd fd = {.fd = PQsocket(c->pg),
                            .events = c->pipeline.has_output ? POLLIN | POLLOUT : POLLIN};
        int64_t left_ms = timeout_ms > 0 ? until_ms - monotonic_ms() : 0;

        if (poll(&fd, 1, timeout_ms < 0 ? -1 : left_ms > 0 ? (int)left_ms : 0) <= 0)
            break;
        pipeline_transfer(c);
    }
    return st;
}

size_t mrd_pending(const struct mrd_conn *c)
{
    return c->pipeline.n;
}

int mrd_socket(const struct mrd_conn *c, bool *out_wants_write)
{
    *out_wants_write = c->pipeline.has_output;
    return PQsocket(c->pg);
}

void pipeline_fini(struct mrd_conn *c)
{
    while (c->pipeline.n > 0)
        drop_first(c);
}
