/*
 * pool_int.h - what pool.c and the pool_*.c files share.
 *
 * No lock is held during I/O, or while another one is taken.
 */
#ifndef MRD_TOOLS_CLIENT_POOL_INT_H
#define MRD_TOOLS_CLIENT_POOL_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "route_map.h"

enum { POOL_NODES_MAX = 256 }; /* as many as a cluster can have; further hosts are ignored */

enum { POOL_WRITE_LANES = 61 }; /* of a node; tablets that share one only batch less well */

/* The batches of a node's reads or a tablet's writes: those under way, and the next one's calls. */
struct pool_batches {
    int64_t n_running, n_waiting;
    struct pool_call *first, *last;
};

/* One address of the URL. The pool's mutex guards everything but that. */
struct pool_node {
    struct node_address address;
    uint32_t id;                 /* as its last new connection reported; 0 if unknown */
    bool up;                     /* otherwise the pool's thread tries to connect */
    int64_t retry_ms, pause_ms;  /* of the next such attempt; the pause after that */
    int64_t shunned_until_ms;    /* it has reported 57P03, so others are preferred */
    bool wants_conn;             /* a queue has found no idle connection */
    uint64_t epoch;              /* connections of an earlier one are closed when they return */
    int64_t n_conns;             /* idle, in use, or being opened */
    struct pool_conn *idle;      /* owned; the one that was used last is first */
    struct pool_waiter *waiters; /* the oldest is first */
    struct pool_batches reads, writes[POOL_WRITE_LANES];
};

struct mrd_pool {
    char *where; /* owned */
    bool nearest;
    struct pool_node *nodes; /* owned */
    size_t n_nodes;
    pthread_t thread;
    _Atomic int64_t n_hints, n_batched, read_batch, write_batch;

    pthread_mutex_t mu;  /* guards what follows */
    pthread_cond_t wake; /* of the thread */
    bool closing;
    int64_t conns_max, wait_ms, idle_ms;
    size_t turn; /* where the search for any node begins */
    size_t n_stmts;
    struct mrd_pool_stmt *stmts[MRD_POOL_STATEMENTS_MAX]; /* owned */
};

struct mrd_pool_stmt {
    struct mrd_pool *pool;
    char *sql;            /* owned */
    size_t index;         /* in the pool */
    atomic_bool is_read;  /* it has run as a SELECT */
    atomic_bool is_write; /* it has run as INSERT, UPDATE, DELETE or MERGE */
    pthread_mutex_t mu;   /* guards the routes */
    struct route_map routes;
    /* Those of another shape: nodes can have different plans until their statistics agree. */
    struct route_map former_routes;
};

/* It belongs to whoever has taken it; while it is idle, to its node. */
struct pool_conn {
    struct pool_conn *next;
    struct mrd_pool *pool;
    struct pool_node *node;
    struct mrd_conn *conn; /* owned */
    uint32_t node_id;
    uint64_t epoch;      /* the node's, when it was opened */
    uint64_t generation; /* of conn then: after a reconnect it is to some other node */
    uint64_t last_hint;  /* its serial */
    int64_t idle_since_ms;
    struct mrd_stmt **stmts; /* owned, by index in the pool; NULL where one was not used yet */
    size_t n_stmts;
};

/* What a connection has shown about its node. */
enum pool_verdict {
    POOL_REUSABLE,
    POOL_SPOILED,  /* only this connection is of no more use */
    POOL_OUTDATED, /* the statements of all connections must be prepared again */
    POOL_CUT_OFF,  /* the node may not reach the others */
    POOL_NODE_LOST
};

/* pool.c */
MRD_HIDDEN struct key_route pool_stmt_route(struct mrd_pool_stmt *s, const struct mrd_value *values,
                                            size_t n);
MRD_HIDDEN void pool_learn(struct mrd_pool *pool, const char *hint);
/* Fills *err, which may be NULL, and returns st. */
MRD_HIDDEN enum mrd_status pool_fail(struct mrd_error *err, enum mrd_status st,
                                     const char *message);

/* pool_batch.c. *out_may_resend: the statement has failed before it began, for a reason that
 * another connection does not have. err is not NULL. */
MRD_HIDDEN enum mrd_status pool_run_once(struct mrd_pool_stmt *s, const struct mrd_value *values,
                                         size_t n, struct mrd_rows **out, bool *out_may_resend,
                                         struct mrd_error *err);

/* pool_conn.c. Takes conn, also on failure. */
MRD_HIDDEN enum mrd_status pool_conn_new(struct mrd_pool *pool, struct pool_node *node,
                                         struct mrd_conn *conn, struct pool_conn **out,
                                         struct mrd_error *err);
MRD_HIDDEN void pool_conn_free_list(struct pool_conn *first);
/* Whether the server has neither closed an idle connection nor said anything. */
MRD_HIDDEN bool pool_conn_is_alive(const struct pool_conn *pc);
MRD_HIDDEN enum mrd_status pool_conn_send(struct pool_conn *pc, struct mrd_pool_stmt *s,
                                          const struct mrd_value *values, size_t n, void *tag);
/* Checks the outcome of such a statement, and returns what the application gets. `rows` are those
 * of MRD_OK; they go to *out, or are closed. */
MRD_HIDDEN enum mrd_status pool_conn_finish(struct pool_conn *pc, enum mrd_status st,
                                            struct mrd_rows *rows, struct mrd_rows **out);
/* Whether its last error is due to a statement that was prepared before a schema change. */
MRD_HIDDEN bool pool_conn_is_outdated(const struct pool_conn *pc);
/* Whether it says that the node cannot serve statements. */
MRD_HIDDEN bool pool_conn_is_cut_off(const struct pool_conn *pc);
MRD_HIDDEN enum pool_verdict pool_conn_verdict(const struct pool_conn *pc);

/* pool_node.c. Starts the pool's thread; takes `first`, a new connection of the pool. */
MRD_HIDDEN bool pool_nodes_start(struct mrd_pool *pool, struct pool_conn *first);
MRD_HIDDEN void pool_nodes_stop(struct mrd_pool *pool);
/* Takes a connection, to the node with the id `leader` if possible. It may open one, or wait. */
MRD_HIDDEN enum mrd_status pool_take(struct mrd_pool *pool, uint32_t leader, struct pool_conn **out,
                                     struct mrd_error *err);
/* The same in two steps that never block. The second returns NULL if the node has no idle
 * connection, and has the pool's thread open one. */
MRD_HIDDEN struct pool_node *pool_choose(struct mrd_pool *pool, uint32_t leader);
MRD_HIDDEN struct pool_conn *pool_take_idle(struct mrd_pool *pool, struct pool_node *node);
MRD_HIDDEN void pool_return(struct pool_conn *pc, enum pool_verdict verdict);

#endif
