#include "client_int.h"
#include "sql_words.h"

enum { COPY_PIECE = 1 << 16 };

/* A failure to send is not looked at: the result that follows tells of it. */
static void send_data(struct mrd_conn *c, const struct mrd_copy *io)
{
    char piece[COPY_PIECE];
    long n = -1;

    while (io->read != NULL && (n = io->read(io->arg, piece, sizeof piece)) > 0) {
        backlog_add(c, (size_t)n);
        if (PQputCopyData(c->pg, piece, (int)n) != 1)
            break;
    }
    (void)PQputCopyEnd(c->pg, n == 0 ? NULL : "the client could not read the data");
}

/* False: not all was taken. The rest is received all the same, for the connection's sake. */
static bool receive_data(struct mrd_conn *c, const struct mrd_copy *io)
{
    bool taken = io->write != NULL;
    char *row = NULL;
    int n;

    while ((n = PQgetCopyData(c->pg, &row, 0)) > 0) {
        taken = taken && io->write(io->arg, row, (size_t)n);
        PQfreemem(row);
    }
    return taken;
}

static enum mrd_status refuse_statement(struct mrd_conn *c)
{
    return conn_misuse(c, "the statement is not COPY FROM STDIN or COPY TO STDOUT");
}

static bool begins_with_copy(const char *sql)
{
    static const char *const copy[] = {"copy", NULL};

    while (*(sql = skip_blanks_and_comments(sql)) == ';')
        sql++;
    return is_one_of(sql, copy);
}

static enum mrd_status copy_once(struct mrd_conn *c, const char *sql, const struct mrd_copy *io,
                                 int64_t *rows, bool *out_began)
{
    enum mrd_status st = conn_ready(c);
    PGresult *res;

    if (st != MRD_OK)
        return st;
    session_state_sending(c, sql);
    if (trace_send_query(c, sql) != 1)
        return conn_failed(c, NULL);
    res = PQgetResult(c->pg);
    *out_began = PQresultStatus(res) != PGRES_FATAL_ERROR;
    if (PQresultStatus(res) == PGRES_COPY_IN)
        send_data(c, io);
    else if (PQresultStatus(res) == PGRES_COPY_OUT)
        st = receive_data(c, io) ? MRD_OK : conn_misuse(c, "the data could not be written");
    else if (PQresultStatus(res) == PGRES_FATAL_ERROR)
        st = conn_failed(c, res);
    else
        st = refuse_statement(c);
    PQclear(res);
    if (st != MRD_OK) {
        struct mrd_error first = c->error;

        (void)rows_drain(c, NULL); /* the first error is the one that counts */
        c->error = first;
        return conn_judge_loss(c, st, sql);
    }
    return conn_judge_loss(c, rows_drain(c, rows), sql);
}

enum mrd_status mrd_copy(struct mrd_conn *c, const char *sql, const struct mrd_copy *io,
                         int64_t *rows)
{
    enum mrd_status st;
    bool began = false;
    int n = 0;

    if (!begins_with_copy(sql)) /* it would run, and perhaps commit, before it is refused */
        return refuse_statement(c);
    do {
        st = copy_once(c, sql, io, rows, &began);
        if (began)
            backlog_end(c);
    } while (!began && conn_was_refused(c, st, n++));
    return st;
}
