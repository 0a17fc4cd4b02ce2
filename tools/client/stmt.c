#include "client_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static enum mrd_status sent(struct mrd_conn *c, int ok)
{
    return ok == 1 ? MRD_OK : conn_failed(c, NULL);
}

static enum mrd_status get_ready(struct mrd_conn *c, const char *sql)
{
    enum mrd_status st = conn_ready(c);

    return st == MRD_OK ? conn_guard_query(c, sql) : st;
}

static enum mrd_status send_text(struct mrd_conn *c, const char *sql)
{
    enum mrd_status st = get_ready(c, sql);

    if (st != MRD_OK)
        return st;
    session_state_sending(c, sql);
    return sent(c, trace_send_query(c, sql));
}

static enum mrd_status send_values(struct mrd_conn *c, const char *sql,
                                   const struct mrd_value *values, size_t n)
{
    struct params p;
    enum mrd_status st = get_ready(c, sql);

    if (st == MRD_OK)
        st = params_init(&p, c, values, n);
    if (st != MRD_OK)
        return st;
    session_state_sending(c, sql);
    st = sent(c, trace_send_params(c, sql, p.type, &p));
    params_fini(&p);
    return st;
}

static enum mrd_status tell(struct mrd_stmt *s)
{
    struct mrd_conn *c = s->conn;
    enum mrd_status st = sent(c, PQsendPrepare(c->pg, s->name, s->sql, 0, NULL));

    if (st == MRD_OK)
        st = rows_drain(c, NULL);
    if (st == MRD_OK)
        s->generation = c->generation;
    return st;
}

static enum mrd_status send_stmt(struct mrd_stmt *s, const struct mrd_value *values, size_t n)
{
    struct mrd_conn *c = s->conn;
    struct params p;
    enum mrd_status st = get_ready(c, s->sql);

    if (st == MRD_OK && s->generation != c->generation)
        st = tell(s);
    if (st == MRD_OK)
        st = params_init(&p, c, values, n);
    if (st != MRD_OK)
        return st;
    session_state_sending(c, s->sql);
    st = sent(c, trace_send_prepared(c, s->name, &p));
    params_fini(&p);
    return st;
}

/* One statement, as the caller gave it. */
struct order {
    struct mrd_conn *c;
    struct mrd_stmt *stmt; /* NULL: sql */
    const char *sql;
    const struct mrd_value *values;
    size_t n;
    bool plain; /* text that may hold several statements, without values */
};

static const char *text_of(const struct order *o)
{
    return o->stmt != NULL ? o->stmt->sql : o->sql;
}

static enum mrd_status send_order(const struct order *o)
{
    if (o->stmt != NULL)
        return send_stmt(o->stmt, o->values, o->n);
    return o->plain ? send_text(o->c, o->sql) : send_values(o->c, o->sql, o->values, o->n);
}

static bool is_sent_again(const struct mrd_conn *c, enum mrd_status st, int n_tried)
{
    enum { RESENDS_MAX = 10 }; /* each needs another schema change */

    return conn_was_refused(c, st, n_tried) ||
           (st == MRD_RETRY && !c->was_in_txn && conn_must_resend(c) && n_tried < RESENDS_MAX);
}

static enum mrd_status run(const struct order *o, int64_t *affected)
{
    enum mrd_status st;
    int n = 0;

    do {
        st = send_order(o);
        if (st == MRD_OK)
            st = conn_judge_loss(o->c, rows_drain(o->c, affected), text_of(o));
    } while (is_sent_again(o->c, st, n++));
    return st;
}

static enum mrd_status query(const struct order *o, enum fetch how, struct mrd_rows **out)
{
    enum mrd_status st;
    int n = 0;

    do {
        st = send_order(o);
        if (st == MRD_OK)
            st = conn_judge_loss(o->c, rows_open(o->c, how, out), text_of(o));
    } while (is_sent_again(o->c, st, n++));
    o->c->rest_may_commit = st == MRD_OK &&
                            (how == FETCH_STREAM || (o->plain && strchr(o->sql, ';') != NULL)) &&
                            conn_may_commit(o->c, text_of(o));
    return st;
}

enum mrd_status mrd_run(struct mrd_conn *c, const char *sql, int64_t *affected)
{
    return run(&(struct order){.c = c, .sql = sql, .plain = true}, affected);
}

enum mrd_status mrd_run_values(struct mrd_conn *c, const char *sql, const struct mrd_value *values,
                               size_t n, int64_t *affected)
{
    return run(&(struct order){.c = c, .sql = sql, .values = values, .n = n}, affected);
}

enum mrd_status mrd_query(struct mrd_conn *c, const char *sql, struct mrd_rows **out)
{
    return query(&(struct order){.c = c, .sql = sql, .plain = true}, FETCH_ALL, out);
}

enum mrd_status mrd_query_values(struct mrd_conn *c, const char *sql,
                                 const struct mrd_value *values, size_t n, struct mrd_rows **out)
{
    return query(&(struct order){.c = c, .sql = sql, .values = values, .n = n}, FETCH_ALL, out);
}

enum mrd_status mrd_stream(struct mrd_conn *c, const char *sql, struct mrd_rows **out)
{
    return query(&(struct order){.c = c, .sql = sql, .plain = true}, FETCH_STREAM, out);
}

enum mrd_status mrd_prepare(struct mrd_conn *c, const char *sql, struct mrd_stmt **out)
{
    struct mrd_stmt *s;
    enum mrd_status st = conn_ready(c);

    if (st != MRD_OK)
        return st;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return conn_misuse(c, "out of memory");
    s->conn = c;
    s->sql = strdup(sql);
    (void)snprintf(s->name, sizeof s->name, "mrd_%" PRIu64, ++c->n_statements);
    st = s->sql == NULL ? conn_misuse(c, "out of memory") : tell(s);
    if (st == MRD_OK) {
        *out = s;
    } else {
        free(s->sql);
        free(s);
    }
    return st;
}

enum mrd_status mrd_stmt_run(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                             int64_t *affected)
{
    return run(&(struct order){.c = s->conn, .stmt = s, .values = values, .n = n}, affected);
}

enum mrd_status mrd_stmt_query(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                               struct mrd_rows **out)
{
    return query(&(struct order){.c = s->conn, .stmt = s, .values = values, .n = n}, FETCH_ALL,
                 out);
}

enum mrd_status mrd_stmt_stream(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                                struct mrd_rows **out)
{
    return query(&(struct order){.c = s->conn, .stmt = s, .values = values, .n = n}, FETCH_STREAM,
                 out);
}

void mrd_stmt_close(struct mrd_stmt *s)
{
    char sql[64];

    if (s == NULL || s->pooled)
        return;
    pipeline_forget_stmt(s);
    if (s->conn->open == NULL && s->generation == s->conn->generation && mrd_connected(s->conn) &&
        mrd_txn_state(s->conn) != MRD_FAILED_TRANSACTION) {
        struct mrd_error last = s->conn->error;

        (void)snprintf(sql, sizeof sql, "DEALLOCATE %s", s->name);
        (void)mrd_run(s->conn, sql, NULL); /* if it fails the server keeps a name until the end */
        s->conn->error = last;
    }
    free(s->sql);
    free(s);
}
