/*
 * meridian.h - the C driver of Meridian: connections, statements, typed rows, transactions that retry.
 *
 * Stands on libpq; any PostgreSQL type of URL works. A connection knows several nodes and goes to the next
 * one when its own is gone. Errors carry SQLSTATEs; the status says what to do about them.
 *
 *     struct mrd_conn *c;
 *     if (mrd_connect("meridian://127.0.0.1:5501,127.0.0.1:5502,127.0.0.1:5503/meridian", &c, NULL) == MRD_OK)
 *         mrd_run(c, "CREATE TABLE t (k bigint PRIMARY KEY, v text)", NULL);
 *
 * A connection that was lost outside a transaction is made again by the next call; one lost inside fails with
 * MRD_LOST until mrd_reconnect(), so that the rest of a transaction never runs without its beginning. A node that is stopped in
 * good order ends connections between transactions: the statement that meets this is sent to another node, and nobody notices.
 *
 * A new connection gets the settings of the lost one (SET, SET ROLE, set_config). Temporary objects, session-level
 * advisory locks, statements made by PREPARE, cursors WITH HOLD, LISTEN and WATCH cannot be restored: if the session
 * had any, every call fails with MRD_LOST (08003) until mrd_reconnect(). With a server of release 0.1.0 that applies to settings too.
 *
 * Compatibility: the structs of this header never change, so a compiled program runs with every
 * later libmeridian.so.0.
 *
 * Threads: a connection, its statements and its rows belong to one thread at a time; mrd_cancel_now from any
 * thread or signal handler. Handles given out are freed by their _close; NULL is fine there.
 */
#ifndef MERIDIAN_H
#define MERIDIAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MRD_VERSION "0.3.0"

enum mrd_status {
    MRD_OK = 0,
    MRD_DONE,  /* no more rows, no more results */
    MRD_RETRY, /* surely not done; the transaction may be run again (40001, 40P01, 55M01, 57P03) */
    MRD_UNKNOWN, /* perhaps done: a part was committed, or the answer to a call that may commit was lost (40003, 08007) */
    MRD_LOST,    /* no connection; nothing of the call was committed */
    MRD_ERROR,   /* the statement is at fault: see sqlstate */
    MRD_MISUSE /* the call is at fault: no such column, a value of another type, rows still open */
};

struct mrd_error {
    enum mrd_status status;
    char sqlstate[6];  /* "" if the server did not say */
    char severity[16]; /* ERROR, FATAL; NOTICE, WARNING for notices */
    int position;      /* 1-based character in the statement's text; 0 none */
    char message[512];
    char detail[512]; /* may be empty, as hint */
    char hint[512];
    char context[512]; /* where it happened: the line of a COPY; may be empty */
};

struct mrd_conn;
struct mrd_stmt;
struct mrd_rows;

/* ---- connections ---- */

/* where: "meridian://[user@]host:port[,host:port...]/database?option=value", the same with postgresql://, or
 * libpq's "host=... port=... dbname=..."; NULL or "": the environment's MERIDIAN_URL, then libpq's PG*. Nodes are
 * tried in the order given; with the URL's option route=nearest the one first that answers first, which is measured whenever a
 * connection is made (again). err may be NULL. */
enum mrd_status mrd_connect_v2(const char *where, struct mrd_conn **out, struct mrd_error *err);
/* The symbol mrd_connect is for programs that were compiled with earlier headers. It does not set
 * err->context, which the first struct mrd_error lacked. */
#define mrd_connect mrd_connect_v2
void mrd_close(struct mrd_conn *c);
/* Drops the connection and makes a new one, to any of the nodes. Statements of mrd_prepare stay usable and
 * settings are restored; the caller accepts the loss of all other session state. Fails as long as a setting cannot be
 * restored: mrd_connect() starts without them. */
enum mrd_status mrd_reconnect(struct mrd_conn *c);

const struct mrd_error *mrd_error(const struct mrd_conn *c); /* of the last call that failed */
const char *mrd_host(const struct mrd_conn *c);
const char *mrd_port(const struct mrd_conn *c);
const char *mrd_user(const struct mrd_conn *c);
const char *mrd_database(const struct mrd_conn *c);
/* A parameter that the server reported ("server_version", "TimeZone"), or NULL. */
const char *mrd_parameter(const struct mrd_conn *c, const char *name);
bool mrd_connected(const struct mrd_conn *c);

enum mrd_txn_state { MRD_IDLE, MRD_IN_TRANSACTION, MRD_FAILED_TRANSACTION };
enum mrd_txn_state mrd_txn_state(const struct mrd_conn *c);

/* Notices and warnings of the server; without a handler they are dropped. */
void mrd_on_notice(struct mrd_conn *c, void (*fn)(void *arg, const struct mrd_error *notice),
                   void *arg);

/* To end a running statement from elsewhere: it then fails with 57014. */
struct mrd_cancel;
struct mrd_cancel *mrd_cancel_new(struct mrd_conn *c); /* NULL if there is no connection */
void mrd_cancel_now(struct mrd_cancel *cancel);
void mrd_cancel_free(struct mrd_cancel *cancel);

/* ---- values ---- */

enum mrd_type {
    MRD_NULL,
    MRD_BOOL,
    MRD_INT64,
    MRD_DOUBLE,
    MRD_NUMERIC, /* exact decimal, of a column: read it as text */
    MRD_TEXT,    /* also every type without one of its own: its text */
    MRD_BYTES,
    MRD_TIMESTAMP /* microseconds since 1970-01-01 00:00:00 UTC */
};
struct mrd_value {
    enum mrd_type type;
    union {
        bool b;
        int64_t i; /* MRD_INT64, MRD_TIMESTAMP */
        double d;
        struct {
            const void *ptr;
            size_t len;
        } s; /* MRD_TEXT (zero-terminated), MRD_BYTES; borrowed for the call */
    } as;
};
struct mrd_value mrd_null(void);
struct mrd_value mrd_bool(bool v);
struct mrd_value mrd_int64(int64_t v);
struct mrd_value mrd_double(double v);
struct mrd_value mrd_text(const char *v); /* NULL is SQL's NULL */
struct mrd_value mrd_bytes(const void *ptr, size_t len);
struct mrd_value mrd_timestamp(int64_t us);

/* ---- statements ---- */

/* One or several statements, rows dropped. *affected (may be NULL): rows inserted, updated or deleted by the last. */
enum mrd_status mrd_run(struct mrd_conn *c, const char *sql, int64_t *affected);
/* One statement with $1, $2 ... */
enum mrd_status mrd_run_values(struct mrd_conn *c, const char *sql, const struct mrd_value *values,
                               size_t n, int64_t *affected);

/* The same with rows, which are all fetched before the first is seen. */
enum mrd_status mrd_query(struct mrd_conn *c, const char *sql, struct mrd_rows **out);
enum mrd_status mrd_query_values(struct mrd_conn *c, const char *sql,
                                 const struct mrd_value *values, size_t n, struct mrd_rows **out);
/* Rows as they come, one in memory at a time. An error may come after rows: mrd_next tells. */
enum mrd_status mrd_stream(struct mrd_conn *c, const char *sql, struct mrd_rows **out);

/* Where the data of a COPY come from or go. The one that the statement does not need may be NULL. */
struct mrd_copy {
    long (*read)(void *arg, char *into, size_t size); /* bytes; 0 the end; < 0 gives the COPY up */
    bool (*write)(void *arg, const char *data, size_t len); /* a row a call; false: a failure */
    void *arg;
};
/* One COPY ... FROM STDIN or TO STDOUT. `rows` may be NULL. A text that does not begin with COPY
 * is not sent (MRD_MISUSE). */
enum mrd_status mrd_copy(struct mrd_conn *c, const char *sql, const struct mrd_copy *io,
                         int64_t *rows);

/* Parsed and planned once. Lives until it is closed or its connection is. */
enum mrd_status mrd_prepare(struct mrd_conn *c, const char *sql, struct mrd_stmt **out);
enum mrd_status mrd_stmt_run(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                             int64_t *affected);
enum mrd_status mrd_stmt_query(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                               struct mrd_rows **out);
enum mrd_status mrd_stmt_stream(struct mrd_stmt *s, const struct mrd_value *values, size_t n,
                                struct mrd_rows **out);
void mrd_stmt_close(struct mrd_stmt *s);

/* ---- rows ---- */

/* MRD_OK: there is a row. MRD_DONE: the end. Else an error of a stream. */
enum mrd_status mrd_next(struct mrd_rows *r);
/* The next statement's result, of several in one text: MRD_OK, MRD_DONE, or that statement's error. */
enum mrd_status mrd_next_result(struct mrd_rows *r);
void mrd_rewind(struct mrd_rows *r);     /* before the first row again; not of a stream */
void mrd_rows_close(struct mrd_rows *r); /* drops what was not read */

size_t mrd_columns(const struct mrd_rows *r); /* 0: a statement without rows */
const char *mrd_column_name(const struct mrd_rows *r, size_t column); /* NULL: no such column */
enum mrd_type mrd_column_type(const struct mrd_rows *r, size_t column);
size_t mrd_count(const struct mrd_rows *r); /* rows of a fetched result; of a stream: 0 */
int64_t mrd_affected(const struct mrd_rows *r);
const char *mrd_command(const struct mrd_rows *r); /* "SELECT 3"; of a stream: after its end */

/* Values of the current row, good until the next mrd_next. NULL reads as 0, "" or no bytes: ask mrd_is_null.
 * A value that is not of the type asked for reads the same way, and mrd_error says so (MRD_MISUSE). */
bool mrd_is_null(const struct mrd_rows *r, size_t column);
bool mrd_get_bool(struct mrd_rows *r, size_t column);
int64_t mrd_get_int64(struct mrd_rows *r, size_t column);
double mrd_get_double(struct mrd_rows *r, size_t column);
const char *mrd_get_text(struct mrd_rows *r, size_t column); /* any type, as PostgreSQL prints it */
const void *mrd_get_bytes(struct mrd_rows *r, size_t column, size_t *len);
int64_t mrd_get_timestamp(struct mrd_rows *r, size_t column);

/* ---- transactions ---- */

struct mrd_txn_options {
    bool read_only;       /* no locks; a consistent view at one timestamp */
    int64_t staleness_us; /* read_only: as things were so long ago; 0: now (strong) */
    int64_t as_of_ns; /* read_only: as of this timestamp, ns since 1970 (a commit token); 0: none */
    int timeout_ms;   /* gives up retrying after so long; 0: 30,000 */
};

/* What runs inside. MRD_OK commits; anything else rolls back. It may be run several times, so it must not
 * change anything outside the database that it cannot change twice. */
typedef enum mrd_status (*mrd_work)(struct mrd_conn *c, void *arg);

/* BEGIN, work, COMMIT; again on MRD_RETRY, or when a node was lost before the commit, after a growing pause; the
 * transaction keeps its age, so that in the end it wins against younger ones. options may be NULL. If a node is lost during the
 * commit, another one is asked for the outcome: MRD_UNKNOWN only if none could say until the timeout. Otherwise what work or the
 * server said. Restarts of nodes, and kills, are pauses, not errors. */
enum mrd_status mrd_transaction(struct mrd_conn *c, const struct mrd_txn_options *options,
                                mrd_work work, void *arg);

/* Timestamp of this connection's last commit that wrote, ns since 1970; 0 if there is none. Hand it to whoever must
 * see that commit: a read at or after it does. MRD_ERROR (55000) if the connection was lost since. */
enum mrd_status mrd_commit_timestamp(struct mrd_conn *c, int64_t *out_ns);

/* The same as a token of a few letters and digits, for a cookie or a header; "" if there is none.
 * If the connection was lost since, the token stands for the present. */
enum { MRD_TOKEN_SIZE = 16 };
enum mrd_status mrd_commit_token(struct mrd_conn *c, char out[MRD_TOKEN_SIZE]);
/* Whoever gave the token must find his commit: from now on the read-only transactions of this connection that name no time are at least as new as
 * all tokens that it was given, and otherwise as near to now as its node can show without asking another one. So they suit a node that is close by. NULL: they
 * are strong again. MRD_MISUSE: that is no token. */
enum mrd_status mrd_read_after(struct mrd_conn *c, const char *token);

/* ---- tracing ---- */

/* Makes the connection's statements from now on part of the application's trace, at no extra round
 * trip. `traceparent` is the W3C header of that name, and is copied. NULL ends that, and so do
 * mrd_pool_release() and a text that is no traceparent, which returns MRD_MISUSE. */
enum mrd_status mrd_trace(struct mrd_conn *c, const char *traceparent);

/* ---- pipelines ---- */

/* Sends a statement without waiting for earlier ones. The server runs them in order, each as if it
 * had been sent alone: outside a transaction block, each commits or fails by itself. The call
 * blocks only if it must reconnect. While results are pending, the calls that run a statement
 * return MRD_MISUSE, and mrd_reconnect() discards the results. MRD_RETRY: MRD_PENDING_MAX results
 * are pending. After any failure, the statement was not sent. */
enum { MRD_PENDING_MAX = 4096 };
enum mrd_status mrd_stmt_send(struct mrd_stmt *s, const struct mrd_value *values, size_t n);
/* Returns the outcome of the oldest pending statement. It waits for timeout_ms (negative: without
 * limit). MRD_DONE: none is pending, the time is over, or a signal was handled. The rows belong to
 * no connection, like those of mrd_cache_query(); `out` may be NULL. If the connection is lost, each
 * pending statement returns MRD_UNKNOWN, or MRD_LOST if it surely was not begun. Further calls fail
 * with MRD_LOST until mrd_reconnect(). */
enum mrd_status mrd_receive(struct mrd_conn *c, int timeout_ms, struct mrd_rows **out);
size_t mrd_pending(const struct mrd_conn *c);
/* For event loops: once mrd_receive() has returned MRD_DONE, call it again when this socket is
 * readable, or writable if *out_wants_write. The socket changes with a reconnect; -1 if none. */
int mrd_socket(const struct mrd_conn *c, bool *out_wants_write);

/* ---- the pool ---- */

/* Connections to all nodes of a URL. A statement goes to the node that leads its key, which the
 * pool learns from the servers. A wrong guess only makes the statement slower.
 *
 * A pool has one thread. Any number of threads may call it and its statements at once, except for
 * mrd_pool_close. A child process cannot use its parent's pool. In all calls, err may be NULL and
 * is written only on failure. */
struct mrd_pool;
struct mrd_pool_stmt;

/* `where` is as for mrd_connect(), and gives the role and settings of all statements. The pool
 * connects to no other address. Fails unless one of the nodes accepts a connection. */
enum mrd_status mrd_pool_open(const char *where, struct mrd_pool **out, struct mrd_error *err);
/* Release all connections and close all queues first. Rows that are still open stay valid. It may
 * wait for a connection attempt to time out. */
void mrd_pool_close(struct mrd_pool *pool);

/* The statement lives until the pool is closed. The same text gives the same statement. */
enum { MRD_POOL_STATEMENTS_MAX = 4096 };
enum mrd_status mrd_pool_prepare(struct mrd_pool *pool, const char *sql, struct mrd_pool_stmt **out,
                                 struct mrd_error *err);
/* Run the statement as a transaction by itself. The rows belong to no connection. MRD_UNKNOWN: the
 * node was lost while it ran. MRD_LOST: no node could be reached. MRD_RETRY: as usual, or no
 * connection became free in time. MRD_MISUSE: it ran, but has changed its session or begun a
 * transaction block, which is discarded. */
enum mrd_status mrd_pool_query(struct mrd_pool_stmt *s, const struct mrd_value *values, size_t n,
                               struct mrd_rows **out, struct mrd_error *err);
enum mrd_status mrd_pool_run(struct mrd_pool_stmt *s, const struct mrd_value *values, size_t n,
                             int64_t *affected, struct mrd_error *err);

/* Borrows a connection, for mrd_transaction() or a pipeline. It is to the node that the statement
 * `route` would go to with these values, or to any node if that is NULL. Do not close it. */
enum mrd_status mrd_pool_acquire(struct mrd_pool *pool, struct mrd_pool_stmt *route,
                                 const struct mrd_value *values, size_t n, struct mrd_conn **out,
                                 struct mrd_error *err);
/* Returns the statement as one of a borrowed connection, valid until that is released. The pool
 * learns routes from its executions. NULL if the connection is not of its pool, or memory is short. */
struct mrd_stmt *mrd_pool_stmt_on(struct mrd_pool_stmt *s, struct mrd_conn *c);
/* Close the connection's rows, and its statements from mrd_prepare(), first. If it is in a
 * transaction, has pending results or has changed its session, it is closed. NULL is fine. */
void mrd_pool_release(struct mrd_conn *c);

/* Later releases add to these two enums. */
enum mrd_pool_option {
    MRD_POOL_MAX_CONNECTIONS = 1, /* to each node; default 32, from 1 to 1024 */
    MRD_POOL_WAIT_MS = 2,         /* for a free connection; default 30,000 */
    MRD_POOL_IDLE_MS = 3, /* an unused connection is closed, but for one a node; default 60,000 */
    MRD_POOL_READ_BATCH = 4, /* reads that may share one exchange; default 1, up to 64 */
    MRD_POOL_WRITE_BATCH = 5 /* likewise for writes to one tablet */
};
enum mrd_pool_statistic {
    MRD_POOL_NODES = 1,       /* that it can reach now */
    MRD_POOL_CONNECTIONS = 2, /* that are open now, or being opened */
    MRD_POOL_HINTS = 3,       /* received: each tells of a statement that ran at the wrong node */
    MRD_POOL_BATCHED = 4      /* statements that have joined the batch of another */
};
/* As mrd_cache_set() and mrd_cache_stat(). */
enum mrd_status mrd_pool_set(struct mrd_pool *pool, enum mrd_pool_option option, int64_t value);
int64_t mrd_pool_stat(struct mrd_pool *pool, enum mrd_pool_statistic stat);

/* ---- queues ---- */

/* Runs many statements of a pool at once without blocking, for one thread at a time. They are
 * routed like those of mrd_pool_query(), and may run and complete in any order. */
struct mrd_queue;

/* Waits for a connection, which the queue keeps. It borrows more while it has work for them. */
enum mrd_status mrd_queue_open(struct mrd_pool *pool, struct mrd_queue **out,
                               struct mrd_error *err);
/* Statements that are pending may or may not commit. */
void mrd_queue_close(struct mrd_queue *q);
/* Never blocks. After a failure the statement was not sent. MRD_RETRY: MRD_PENDING_MAX results are
 * pending, or no connection is open at present. */
enum mrd_status mrd_queue_send(struct mrd_queue *q, struct mrd_pool_stmt *s,
                               const struct mrd_value *values, size_t n, void *tag,
                               struct mrd_error *err);
/* Returns the outcome of some statement, as mrd_pool_query() does, and its tag. The timeout,
 * MRD_DONE and `out` are as for mrd_receive(). */
enum mrd_status mrd_queue_next(struct mrd_queue *q, int timeout_ms, void **out_tag,
                               struct mrd_rows **out, struct mrd_error *err);
size_t mrd_queue_pending(const struct mrd_queue *q);
/* For event loops: call mrd_queue_next() until it returns MRD_DONE, also after sending, and again
 * when this descriptor is readable. It stays the same for the life of the queue. */
int mrd_queue_fd(const struct mrd_queue *q);

/* ---- the cache ---- */

/* Keeps results of queries in this process's memory, and never returns a stale one: a query sees
 * every commit that was acknowledged before the call, as it would without the cache. Only queries
 * of tables with the option cache_lease are kept; others are run each time.
 *
 * A cache has its own connections and one thread. Any number of threads may call it at once, except
 * for mrd_cache_close. A child process cannot use its parent's cache. */
struct mrd_cache;

/* `where` is as for mrd_connect, and gives the role and settings of all queries. err may be NULL. */
enum mrd_status mrd_cache_open(const char *where, struct mrd_cache **out, struct mrd_error *err);
/* Returns the leases, so that no writer waits for them. Rows that are still open stay valid. */
void mrd_cache_close(struct mrd_cache *cache);

/* Runs one query as a read-only transaction by itself, or returns its result from memory. The rows
 * belong to no connection: several may be open, and a value that is read as the wrong type gives 0
 * without an error. MRD_MISUSE if the statement returns no rows or changes its session. err may be
 * NULL, and is written only on failure. */
enum mrd_status mrd_cache_query(struct mrd_cache *cache, const char *sql,
                                const struct mrd_value *values, size_t n, struct mrd_rows **out,
                                struct mrd_error *err);

/* Makes the misses that other threads have begun fail with 57014. One that is opening a connection
 * ends after that. It does not wait for them, and must not be called from a signal handler. */
void mrd_cache_cancel(struct mrd_cache *cache);

/* Later releases add to these two enums. */
enum mrd_cache_option {
    MRD_CACHE_MAX_BYTES = 1,        /* memory for entries; default 64 MiB; 0 keeps nothing */
    MRD_CACHE_MAX_RESULT_BYTES = 2, /* larger results are not kept; default 256 KiB, up to 1 GiB */
    MRD_CACHE_MAX_CONNECTIONS = 3   /* for concurrent misses; default 8, from 1 to 1024 */
};
enum mrd_cache_statistic {
    MRD_CACHE_HITS = 1,
    MRD_CACHE_MISSES = 2,      /* including queries that cannot be kept */
    MRD_CACHE_REVOCATIONS = 3, /* entries dropped because a writer needed their rows */
    MRD_CACHE_EVICTIONS = 4,   /* entries dropped for MRD_CACHE_MAX_BYTES */
    MRD_CACHE_ENTRIES = 5,     /* in memory now, including expired ones */
    MRD_CACHE_BYTES = 6        /* that those take */
};
/* May be called at any time. MRD_MISUSE if the option is unknown or the value out of range. */
enum mrd_status mrd_cache_set(struct mrd_cache *cache, enum mrd_cache_option option, int64_t value);
/* Returns -1 if this version of the library does not know the statistic. */
int64_t mrd_cache_stat(struct mrd_cache *cache, enum mrd_cache_statistic stat);

/* A literal of SQL text: quoted, zero-terminated, to be freed with free(). */
char *mrd_quote(struct mrd_conn *c, const char *text);

/* ---- notifications ---- */

/* It belongs to the connection, and is valid until the next mrd_notification_next(). */
struct mrd_notification {
    const char *channel, *payload;
    int pid; /* of the notifying session; 0 for a message of WATCH */
};

/* Returns the next notification of the connection's LISTEN and WATCH statements. It waits for
 * timeout_ms (negative: without limit). MRD_DONE: the time is over, or a signal was handled.
 * MRD_LOST: notifications may have been missed; call mrd_reconnect() and listen again. */
enum mrd_status mrd_notification_next(struct mrd_conn *c, int timeout_ms,
                                      const struct mrd_notification **out);

/* ---- watches ---- */

/* A set of watches with a connection of its own, for one thread at a time. If the node is lost, it
 * connects to another one and resumes: every change is returned exactly once. */
struct mrd_watch;

enum mrd_change_op {
    MRD_CHANGE_NONE, /* never returned */
    MRD_CHANGE_INSERT,
    MRD_CHANGE_UPDATE,
    MRD_CHANGE_DELETE,
    MRD_CHANGE_TRUNCATE, /* the table's rows are gone; inserts follow for those that it has now */
    MRD_CHANGE_SCHEMA,   /* old_row and new_row describe the table */
    MRD_CHANGE_COMMIT,   /* the watch's changes at commit_ns are complete */
    MRD_CHANGE_RESOLVED, /* so are those of all watches through commit_ns; about once a second */
    MRD_CHANGE_FAILED    /* the watch has ended and was removed; mrd_watch_error() says why */
};

/* It belongs to the library, and is valid until the next call on its set other than
 * mrd_watch_error() and mrd_watch_token(). A string is NULL where the event has none. */
struct mrd_change {
    enum mrd_change_op op;
    int64_t watch; /* its id; 0 for MRD_CHANGE_RESOLVED */
    int64_t commit_ns;
    const char *table;             /* with its schema */
    const char *key;               /* a JSON array */
    const char *old_row, *new_row; /* JSON objects */
    const char *token;             /* of COMMIT and RESOLVED: where to resume */
};

/* `where` and `err` are as for mrd_connect(). */
enum mrd_status mrd_watch_open(const char *where, struct mrd_watch **out, struct mrd_error *err);
void mrd_watch_close(struct mrd_watch *w);
const struct mrd_error *mrd_watch_error(const struct mrd_watch *w);

/* Watches the rows of a table, and of those interleaved in it, whose primary key begins with the n
 * values of `prefix`. `table` is a name as in SQL. `after` is a token, a timestamp in nanoseconds,
 * or NULL to start now. out_id may be NULL. */
enum mrd_status mrd_watch_add(struct mrd_watch *w, const char *table,
                              const struct mrd_value *prefix, size_t n, const char *after,
                              int64_t *out_id);
/* Nothing more is returned for the watch. An unknown id is ignored. */
void mrd_watch_remove(struct mrd_watch *w, int64_t id);
/* Returns the token through which the watch's changes were returned, at first its start; NULL for
 * an unknown id. It begins with its timestamp, and is valid as long as a change is. */
const char *mrd_watch_token(const struct mrd_watch *w, int64_t id);

/* Returns the next event. The changes of one watch come in commit order; those of different watches
 * may interleave. It waits for timeout_ms (negative: without limit), and longer only while it is
 * connecting. MRD_DONE: the time is over, or a signal was handled. MRD_LOST: likewise, and there is
 * no connection at present; the next call tries again. MRD_MISUSE: the set has no watch. */
enum mrd_status mrd_watch_next(struct mrd_watch *w, int timeout_ms, const struct mrd_change **out);

#ifdef __cplusplus
}
#endif

#endif
