/* One connection of a pool: its statements, the hints that it receives, and its health. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pool_int.h"

static void read_hint(struct mrd_conn *c)
{
    const char *hint = PQparameterStatus(c->pg, ROUTE_HINT_PARAMETER);
    char *rest;
    uint64_t serial;

    if (hint == NULL)
        return;
    serial = strtoull(hint, &rest, 10);
    if (serial == c->pooled->last_hint)
        return;
    c->pooled->last_hint = serial;
    pool_learn(c->pooled->pool, rest);
}

/* A server that gives hints answers the Parse with its id. */
static enum mrd_status ask_node_id(struct mrd_conn *c, uint32_t *out)
{
    enum mrd_status st = PQsendPrepare(c->pg, ROUTE_NAME_PREFIX "0", "", 0, NULL) == 1
                             ? rows_drain(c, NULL)
                             : conn_failed(c, NULL);
    const char *id = PQparameterStatus(c->pg, ROUTE_NODE_PARAMETER);

    *out = id != NULL ? (uint32_t)strtoul(id, NULL, 10) : 0;
    return st;
}

enum mrd_status pool_conn_new(struct mrd_pool *pool, struct pool_node *node, struct mrd_conn *conn,
                              struct pool_conn **out, struct mrd_error *err)
{
    struct pool_conn *pc = NULL;
    uint32_t id;
    enum mrd_status st = ask_node_id(conn, &id);

    conn->session.is_shared = true;
    if (st == MRD_OK && (pc = malloc(sizeof *pc)) == NULL)
        st = conn_misuse(conn, "out of memory");
    if (pc == NULL) {
        *err = conn->error;
        mrd_close(conn);
        return st;
    }
    *pc = (struct pool_conn){
        .pool = pool, .node = node, .conn = conn, .node_id = id, .generation = conn->generation};
    conn->pooled = pc;
    conn->between_statements = read_hint;
    *out = pc;
    return MRD_OK;
}

void pool_conn_free_list(struct pool_conn *first)
{
    for (struct pool_conn *next; first != NULL; first = next) {
        next = first->next;
        mrd_close(first->conn);
        for (size_t i = 0; i < first->n_stmts; i++)
            free(first->stmts[i]);
        free(first->stmts);
        free(first);
    }
}

bool pool_conn_is_alive(const struct pool_conn *pc)
{
    struct pollfd input = {.fd = PQsocket(pc->conn->pg), .events = POLLIN};

    return mrd_connected(pc->conn) && !pc->conn->ended && poll(&input, 1, 0) <= 0;
}

static void forget_prepared(struct pool_conn *pc)
{
    for (size_t i = 0; i < pc->n_stmts; i++)
        if (pc->stmts[i] != NULL)
            pc->stmts[i]->generation = 0;
    pc->conn->deallocated = false;
}

struct mrd_stmt *mrd_pool_stmt_on(struct mrd_pool_stmt *s, struct mrd_conn *c)
{
    struct pool_conn *pc = c->pooled;
    struct mrd_stmt *own;

    if (pc == NULL || pc->pool != s->pool)
        return NULL;
    if (c->deallocated)
        forget_prepared(pc);
    if (s->index >= pc->n_stmts) {
        size_t n = 2 * s->index + 8;
        struct mrd_stmt **stmts = realloc(pc->stmts, n * sizeof *stmts);

        if (stmts == NULL)
            return NULL;
        memset(stmts + pc->n_stmts, 0, (n - pc->n_stmts) * sizeof *stmts);
        pc->stmts = stmts;
        pc->n_stmts = n;
    }
    if (pc->stmts[s->index] == NULL && (own = malloc(sizeof *own)) != NULL) {
        *own = (struct mrd_stmt){.conn = c, .sql = s->sql, .pooled = true};
        (void)snprintf(own->name, sizeof own->name, ROUTE_NAME_PREFIX "%u", (unsigned)s->index + 1);
        pc->stmts[s->index] = own;
    }
    return pc->stmts[s->index];
}

enum mrd_status pool_conn_send(struct pool_conn *pc, struct mrd_pool_stmt *s,
                               const struct mrd_value *values, size_t n, void *tag)
{
    struct mrd_stmt *own = mrd_pool_stmt_on(s, pc->conn);

    return own != NULL ? pipeline_send(own, values, n, tag)
                       : conn_misuse(pc->conn, "out of memory");
}

static bool is_reported(const struct mrd_conn *c, const char *parameter)
{
    const char *value = PQparameterStatus(c->pg, parameter);

    return value != NULL && *value != '\0';
}

static bool has_session_state(const struct mrd_conn *c)
{
    if (!c->session.reported)
        return c->session.suspected || c->session.n_replayed > 0;
    return is_reported(c, "meridian_session_settings") ||
           is_reported(c, "meridian_session_objects");
}

/* libpq does not report the transaction status while further results are pending. */
static bool has_changed_session(const struct mrd_conn *c, const struct mrd_rows *rows)
{
    const char *tag = mrd_command(rows);

    return strcmp(tag, "BEGIN") == 0 || strcmp(tag, "START TRANSACTION") == 0 ||
           (c->session.reported ? has_session_state(c) : strcmp(tag, "SET") == 0);
}

bool pool_conn_is_outdated(const struct pool_conn *pc)
{
    return (strcmp(pc->conn->error.sqlstate, "0A000") == 0 && pc->conn->result_changed) ||
           conn_must_resend(pc->conn);
}

bool pool_conn_is_cut_off(const struct pool_conn *pc)
{
    return strcmp(pc->conn->error.sqlstate, "57P03") == 0;
}

enum mrd_status pool_conn_finish(struct pool_conn *pc, enum mrd_status st, struct mrd_rows *rows,
                                 struct mrd_rows **out)
{
    struct mrd_conn *c = pc->conn;

    if (st != MRD_OK)
        return pool_conn_is_outdated(pc) ? (c->error.status = MRD_RETRY) : st;
    if (has_changed_session(c, rows)) {
        if (c->pipeline.n > 0) /* D11: the statements behind it did not run on a clean session */
            pipeline_break(c);
        st = conn_misuse(c, "a statement that changes its session needs mrd_pool_acquire()");
    }
    if (st == MRD_OK && out != NULL)
        *out = rows;
    else
        mrd_rows_close(rows);
    return st;
}

enum pool_verdict pool_conn_verdict(const struct pool_conn *pc)
{
    const struct mrd_conn *c = pc->conn;

    if (c->generation != pc->generation || !mrd_connected(c))
        return POOL_NODE_LOST;
    if (pool_conn_is_outdated(pc))
        return POOL_OUTDATED;
    if (c->ended || c->pipeline.n > 0 || mrd_txn_state(c) != MRD_IDLE || has_session_state(c))
        return POOL_SPOILED;
    return pool_conn_is_cut_off(pc) ? POOL_CUT_OFF : POOL_REUSABLE;
}
