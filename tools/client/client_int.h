/*
 * client_int.h - what the files of libmeridian share: connect.c, copy.c, nearest.c, rows.c, session_state.c, stmt.c, value.c, transaction.c.
 */
#ifndef MRD_TOOLS_CLIENT_CLIENT_INT_H
#define MRD_TOOLS_CLIENT_CLIENT_INT_H

#include <libpq-fe.h>
#include <time.h>

#include "meridian.h"

#define MRD_HIDDEN __attribute__((visibility("hidden")))

enum {
    VALUES_MAX = 65535,
    OID_BOOL = 16,
    OID_BYTEA = 17,
    OID_INT8 = 20,
    OID_INT2 = 21,
    OID_INT4 = 23,
    OID_OID = 26,
    OID_FLOAT4 = 700,
    OID_FLOAT8 = 701,
    OID_TIMESTAMPTZ = 1184,
    OID_NUMERIC = 1700
};

enum { REPLAYED_MAX = 64, TRACE_TEXT_SIZE = 72 };

/* What the session has beyond the parameters of its connection. */
struct session_state {
    char *restore_sql;  /* sets the settings of the previous connection; owned, NULL if none */
    char *defaults_sql; /* sets what that connection got from its role and database; likewise */
    bool in_place;      /* the current connection has them */
    bool is_shared; /* it is a pool's or a cache's, so it takes new defaults as its siblings do */
    bool reported;  /* its server reports the state */
    bool suspected; /* it does not, and a statement may have created some */
    /* For such a server: the SET and RESET statements that succeeded outside a transaction, in
     * order, and one that has not been answered yet. All are owned. */
    char *replayed[REPLAYED_MAX], *unanswered;
    size_t n_replayed;
    char lost[256]; /* state that could not be restored; empty if none. Blocks all statements */
};

/* A node as its connection string names it. An empty host is no node. */
struct node_address {
    char host[256], port[8];
    char hostaddr[64]; /* set only by conn_list_nodes() */
};

/* The statements of a connection that were sent, and whose results have not been returned. */
#define USER_TIMEOUT_MS 15000 /* the default of libpq's tcp_user_timeout */

/* What a pipeline or COPY has sent since the connection was last idle. */
struct backlog {
    size_t bytes;
    bool has_suspended; /* the TCP user timeout */
};

struct pipeline {
    struct pipeline_entry *first, *last; /* owned */
    size_t n;
    PGresult *result, *error; /* of the first entry, so far; owned */
    bool has_output;          /* libpq has bytes that the socket did not take */
    bool broken;              /* no more results will come */
    bool refused;             /* ... and the server has begun none of these statements */
};

struct mrd_conn {
    PGconn *pg;
    char *where;           /* as libpq takes it; owned */
    bool nearest;          /* ?route=nearest */
    uint64_t generation;   /* one more at every reconnect: statements are prepared again */
    uint64_t n_statements; /* names given so far */
    struct mrd_rows *open; /* rows that are not closed: the connection is theirs */
    struct mrd_error error;
    struct session_state session;
    bool settling;   /* the outcome of a commit is being queried, which needs no session state */
    bool was_in_txn; /* when the last statement was sent */
    bool rest_may_commit; /* a loss before the end of the open rows leaves the outcome unknown */
    bool has_left_txn; /* a COMMIT, or a statement outside a transaction, since this was cleared */
    bool has_rolled_back; /* wholly or to a savepoint, since this was cleared */
    bool result_changed;  /* the last 0A000 was about a prepared statement's result type */
    bool deallocated;     /* the session has dropped all prepared statements */
    bool has_offered;     /* to send queries again: see conn_guard_query() */
    bool ended;           /* the server has said that it ends the connection */
    int64_t after_ns;     /* mrd_read_after; 0 none */
    int64_t settled_ns;   /* timestamp of the last commit that had to be asked for; 0 none */
    uint64_t settled_in;  /* the generation that asked */
    uint64_t chance;      /* state of the generator for pauses */
    /* "traceparent=VALUE" from mrd_trace(); or empty. */
    char trace[TRACE_TEXT_SIZE];
    void (*notice)(void *arg, const struct mrd_error *notice);
    void *notice_arg;
    PGnotify *notified; /* owned, or NULL: `notification` points into it */
    struct mrd_notification notification;
    struct node_address avoided;     /* it is tried last */
    const struct node_address *only; /* while conn_open_at() dials; otherwise NULL */
    struct pipeline pipeline;
    struct backlog backlog;
    struct pool_conn *pooled;                       /* its entry in a pool; or NULL */
    void (*between_statements)(struct mrd_conn *c); /* may be NULL */
};

struct mrd_stmt {
    struct mrd_conn *conn;
    char *sql;
    char name[32];
    uint64_t generation; /* of the connection that knows it; another one is told again */
    bool pooled;         /* it and its text belong to a pool */
    struct pipeline_entry *preparing; /* whose Parse has not been answered; or NULL */
};

static inline int64_t monotonic_ns(void)
{
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail for this clock */
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

static inline int64_t monotonic_ms(void)
{
    return monotonic_ns() / 1000000;
}

/* Parameters as libpq takes them: arrays in one block, with room for a traceparent after n. */
struct params {
    size_t n;
    const char **value;
    int *length, *format;
    Oid *type;
};
MRD_HIDDEN enum mrd_status params_init(struct params *p, struct mrd_conn *c,
                                       const struct mrd_value *values, size_t n);
MRD_HIDDEN void params_fini(struct params *p);

/* trace.c: PQsendQuery(), PQsendQueryParams() and PQsendQueryPrepared() with the trace context. */
MRD_HIDDEN int trace_send_query(struct mrd_conn *c, const char *sql);
MRD_HIDDEN int trace_send_params(struct mrd_conn *c, const char *sql, const Oid *types,
                                 const struct params *p);
MRD_HIDDEN int trace_send_prepared(struct mrd_conn *c, const char *name, const struct params *p);

/* nearest.c: the nodes of a connection string that names several, those first that answer first, for free(). NULL: there is nothing to choose. */
MRD_HIDDEN void nearest_first(const char *where, char **out_hosts, char **out_ports);

/* host_order.c */
MRD_HIDDEN bool conn_names_other_nodes(const struct mrd_conn *c);
MRD_HIDDEN void node_address_of(const struct mrd_conn *c, struct node_address *out);
/* Returns the nodes that the connection could have gone to, for free(); NULL if memory is short.
 * *out_current is the index of the one that it has. */
MRD_HIDDEN struct node_address *conn_list_nodes(const struct mrd_conn *c, size_t *out_n,
                                                size_t *out_current);
/* Rotates the lists so that they end with the node. They are for free(); NULL stands for the list
 * of `where`. */
MRD_HIDDEN void host_order_put_last(const char *where, const struct node_address *node,
                                    char **io_hosts, char **io_ports);

/* As mrd_connect(), but tries one node last. */
MRD_HIDDEN enum mrd_status conn_open(const char *where, const struct node_address *avoided,
                                     struct mrd_conn **out, struct mrd_error *err);

/* As mrd_connect(), but tries only this node. After a loss, the connection tries it last. */
MRD_HIDDEN enum mrd_status conn_open_at(const char *where, const struct node_address *node,
                                        struct mrd_conn **out, struct mrd_error *err);

/* Fills c->error from what libpq knows and returns its status. */
MRD_HIDDEN enum mrd_status conn_failed(struct mrd_conn *c, const PGresult *res);
MRD_HIDDEN enum mrd_status conn_misuse(struct mrd_conn *c, const char *what);
MRD_HIDDEN enum mrd_status error_misuse(struct mrd_error *e, const char *what);
MRD_HIDDEN void error_from_result(struct mrd_error *e, const PGresult *res);
/* Ready for a statement: no rows open, connected (again, if it was lost outside a transaction). */
MRD_HIDDEN enum mrd_status conn_ready(struct mrd_conn *c);

/* Replaces the connection and restores the settings. Unlike mrd_reconnect, it does not forgive
 * the loss of other state. */
MRD_HIDDEN enum mrd_status conn_redial(struct mrd_conn *c);
/* PQgetResult(), which also notes commands that drop the prepared statements. */
MRD_HIDDEN PGresult *conn_next_result(struct mrd_conn *c);
/* Whether the server refused to begin the statement because it is stopping, so that the statement
 * can be sent to another node. */
MRD_HIDDEN bool conn_was_refused(const struct mrd_conn *c, enum mrd_status st, int n_tried);

/* A call is cancelled once another thread has raised the counter. */
struct cancel_token {
    const _Atomic uint64_t *n_cancels;
    uint64_t n_at_start;
};

static inline bool is_cancelled(struct cancel_token token)
{
    return *token.n_cancels != token.n_at_start;
}

/* answer_wait.c: returns the result of the statement that was sent, as PQexec() would. If the node
 * is frozen, it sets *io_is_frozen and ends the connection. A cancellation ends it too, which needs
 * no answer from the node and makes it stop the statement. */
MRD_HIDDEN PGresult *conn_await_answer(struct mrd_conn *c, struct cancel_token cancel,
                                       bool *io_is_frozen);

/* lost_answer.c */
MRD_HIDDEN bool conn_may_commit(const struct mrd_conn *c, const char *sql);
/* Call it before the text is sent. If it looks like a query that cannot commit, makes sure that the
 * server refuses it rather than write through a name that it has not reported yet. */
MRD_HIDDEN enum mrd_status conn_guard_query(struct mrd_conn *c, const char *sql);
/* Returns whether the last error is that refusal. */
MRD_HIDDEN bool conn_must_resend(const struct mrd_conn *c);
/* Turns the last error into MRD_UNKNOWN (08007). */
MRD_HIDDEN enum mrd_status conn_in_doubt(struct mrd_conn *c);
/* The text was sent, and ended with st. Returns MRD_UNKNOWN for MRD_LOST if it may have committed. */
MRD_HIDDEN enum mrd_status conn_judge_loss(struct mrd_conn *c, enum mrd_status st, const char *sql);

/* session_state.c, in the order of a connection's life. */
MRD_HIDDEN void session_state_attached(struct mrd_conn *c);
MRD_HIDDEN enum mrd_status session_state_restore(struct mrd_conn *c);
MRD_HIDDEN void session_state_sending(struct mrd_conn *c, const char *sql);
MRD_HIDDEN void session_state_answered(struct mrd_conn *c, const PGresult *res);
/* Whether committing the open transaction changes the session's state. */
MRD_HIDDEN bool session_state_is_pending(const struct mrd_conn *c);
/* Such a transaction may have committed while its connection was lost. */
MRD_HIDDEN void session_state_lose_pending(struct mrd_conn *c);
/* Takes the state from a connection that is about to be closed. */
MRD_HIDDEN void session_state_save(struct mrd_conn *c);
MRD_HIDDEN void session_state_fini(struct mrd_conn *c);
/* Reports session.lost as MRD_LOST. */
MRD_HIDDEN enum mrd_status session_state_refuse(struct mrd_conn *c);

/* pipeline.c. mrd_stmt_send(), with a tag that pipeline_take() returns. */
MRD_HIDDEN enum mrd_status pipeline_send(struct mrd_stmt *s, const struct mrd_value *values,
                                         size_t n, void *tag);
/* Writes and reads what the socket allows without blocking. */
MRD_HIDDEN void pipeline_transfer(struct mrd_conn *c);
/* Returns the outcome of the oldest statement, or MRD_DONE if it has not been received yet. */
MRD_HIDDEN enum mrd_status pipeline_take(struct mrd_conn *c, void **out_tag, struct mrd_rows **out);
/* Ends the connection, so that the pending statements have unknown outcomes. */
MRD_HIDDEN void pipeline_break(struct mrd_conn *c);
/* backlog.c */
MRD_HIDDEN void backlog_add(struct mrd_conn *c, size_t bytes);
MRD_HIDDEN void backlog_end(struct mrd_conn *c);
MRD_HIDDEN void pipeline_forget_stmt(struct mrd_stmt *s);
MRD_HIDDEN void pipeline_fini(struct mrd_conn *c);

/* Takes what was sent: its rows, buffered or as they come. */
enum fetch { FETCH_ALL, FETCH_STREAM };
MRD_HIDDEN enum mrd_status rows_open(struct mrd_conn *c, enum fetch how, struct mrd_rows **out);
/* The same when no rows are wanted. */
MRD_HIDDEN enum mrd_status rows_drain(struct mrd_conn *c, int64_t *affected);

/* "2024-02-29 12:00:00.5+00" and back. False if it is none. */
MRD_HIDDEN bool timestamp_parse(const char *text, int64_t *out_us);
MRD_HIDDEN void timestamp_print(int64_t us, char out[96]);

#endif
