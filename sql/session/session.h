/*
 * session.h - a SQL session: a library without sockets or threads.
 *
 * Text goes in, rows go to a sink. A session holds the transaction state, settings, prepared statements and
 * portals of one client. Simple protocol: session_run(). Extended protocol: prepare, bind, describe,
 * execute. The errors that a call returns are also what the client must be sent; the session has then
 * marked its transaction as failed, as PostgreSQL does (25P02 until ROLLBACK, or ROLLBACK TO a savepoint).
 *
 * Thread: a session belongs to one thread at a time; session_cancel() from any thread.
 */
#ifndef MRD_SQL_SESSION_H
#define MRD_SQL_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/scram.h"
#include "sql/sysviews/status_server.h"
#include "sql/types/column_desc.h"
#include "sql/types/datum.h"
#include "txn/txn.h"

struct sql_database; /* what the sessions of a node share: sql/database/database.h */
struct session;
struct alter_cluster_stmt;      /* sql/parse/ast.h */
struct cluster_restore_options; /* sql/recovery/cluster_restore/cluster_restore.h */
struct func_env;                /* sql/func/func.h */
struct activity_peers;          /* sql/services/activity/activity.h */
struct sql_copy_both;           /* sql/changes/copy_both.h */
struct faults;
struct outbox;
struct traceparent;     /* sql/session/trace_protocol.h */
struct topology_source; /* placement/core/topology.h */

/* How whoever alters the cluster waits, and hears of what goes on. */
struct cluster_patience {
    int64_t deadline_mono_ns; /* 0: none */
    const bool *cancel;       /* ends it as well */
    const bool *leave;        /* the client has gone: jobs go on */
    void (*say)(void *arg, const char *text);
    void *say_arg;
};

struct sql_database_options {
    struct txn_space *space; /* borrowed */
    struct jobs
        *jobs; /* borrowed; gets the kinds of sql: none may run yet. NULL: no CREATE INDEX */
    struct backups *backups; /* borrowed: recovery/backup/backups.h. NULL: BACKUP is refused */
    struct logger *log;
    const char
        *audit; /* role whose rights say which statements the log tells of; borrowed; NULL: none */
    struct metrics *metrics;
    struct faults *faults;      /* borrowed; may be NULL */
    int64_t start_us;           /* when the node started, since the Unix epoch */
    int64_t history_ns;         /* as the stores keep it */
    int64_t slot_history_ns;    /* for which a replication slot holds history; 0: it holds none */
    struct memory_pool *memory; /* borrowed: for the catalog; may be NULL */
    size_t statement_memory; /* budget of one statement's arena, bytes; 0: 256 MiB; more is 53200 */
    size_t temp_storage;     /* bytes of a session's temporary tables; 0: 16 GiB; more is 53400 */
    unsigned
        tablets; /* tests: each new index is cut into so many, up to SQL_TABLETS_MAX; 0, 1: none is */
    size_t tablets_max; /* at which only superusers may split tablets; 0: no limit */
    size_t
        definitions_max; /* bytes for each database, which only superusers may exceed; likewise */
    /* Borrowed. Where sorts, groups and joins put rows above that; NULL: nowhere, it is 53200 for them, too. */
    const char *spill_dir;
    unsigned max_connections;    /* for the setting of that name; 0: its default */
    struct status_server status; /* for SHOW CLUSTER; may be zeroed */
    /* ALTER CLUSTER: returns when it is done. */
    enum status (*cluster_change)(void *arg, const struct alter_cluster_stmt *what,
                                  const struct cluster_patience *how, struct err *err);
    void *cluster_info_arg;                 /* for cluster_change */
    const struct topology_source *topology; /* borrowed: for SHOW NODES; NULL: nobody knows */
    const struct activity_peers
        *peers; /* borrowed: how other nodes are asked what they do; NULL: there are none */
    /* Copied. NULL: no RESTORE CLUSTER. The database supplies `cache` and `fence_pending`. */
    const struct cluster_restore_options *restore;
};

/* The bytes of a COPY, both ways. `arg` is the sink's. */
struct sql_copy {
    /* It is the client's turn to send rows; and what it sends next, good until the next call, which may take the place of the text that
     * was given to session_run. ST_NOTFOUND: that was all. An error ends the statement: 57014 if the client gave up. */
    void (*in)(void *arg, bool binary, size_t n_columns);
    enum status (*read)(void *arg, struct bytes *out, struct err *err);
    /* Rows follow, one after the other; then their end. False: the client is gone. */
    void (*out)(void *arg, bool binary, size_t n_columns);
    bool (*write)(void *arg, struct bytes row);
    void (*end)(void *arg);
};

/* Where results go. Pointers are borrowed for the call. A false from row stops the statement (client gone). */
struct sql_sink {
    void *arg;
    void (*columns)(void *arg, const struct column_desc *cols,
                    size_t n); /* only from session_run */
    bool (*row)(void *arg, const struct datum *values, size_t n);
    void (*complete)(void *arg, const char *tag); /* "INSERT 0 3", "SELECT 12" */
    void (*empty)(void *arg);                     /* an empty statement */
    void (*notice)(void *arg, const struct err *note,
                   const char *severity); /* "NOTICE", "WARNING" */
    /* What was said so far is to leave now: progress, of a statement that is not run again. May be NULL. */
    void (*flush)(void *arg);
    void (*parameter)(void *arg, const char *name,
                      const char *value); /* only from session_report */
    /* The last commit of the call is about to begin. True: its end need not be waited for. Then, if session_leaves(),
     * nothing that the sink gets from here on may leave before *out has been told that it is committed, and session_settle() comes
     * before anything but session_sync(). NULL: commits are waited for. */
    bool (*leave)(void *arg, struct txn_told *out);
    /* Is asked before `leave`, and is like it. But the next batches may run before the commit is
     * settled, by the calls of overlap.h. May be NULL. */
    bool (*overlap)(void *arg, struct txn_told *out);
    const struct sql_copy *copy;           /* NULL: COPY is refused */
    const struct sql_copy_both *copy_both; /* NULL: START_REPLICATION is refused */
};

/* login.c: who wants to connect, for a server that asks for passwords. */
struct sql_login {
    uint32_t role; /* 0: there is none of this name */
    bool superuser, may_login;
    bool may_connect;       /* to the database */
    int32_t connections;    /* at once, to this node; -1: any number */
    int64_t valid_until_us; /* of the password, since 1970; INT64_MAX: for ever */
    struct scram_verifier
        verifier; /* of the password; a mock one if there is none, or no such role */
    bool has_password;
    bool guarded; /* some superuser can log in with a password */
    bool stale;   /* from the last known catalog: the session checks it again before it works */
    bool may_be_anybody; /* the node has no catalog, and trusts the client with every role */
};
/* ST_RETRY: the catalog cannot be read now, nor has this node ever read it. */
enum status sql_login(struct sql_database *db, const char *user, const struct txn_patience *how,
                      struct sql_login *out, struct err *err) MRD_CHECKED;
/* Like sql_login(), but from the last catalog that this node has seen, without waiting. Sets
 * *out_monitor if the role has the privileges of pg_monitor. Returns false without a catalog. */
bool sql_login_cached(struct sql_database *db, const char *user, struct sql_login *out,
                      bool *out_monitor);

struct session_options {
    bool may_be_anybody; /* as in struct sql_login, for a session without `login` */
    const char *user, *database, *application_name; /* copied */
    const char
        *alias; /* the name by which the client asked for the database, if another; or NULL */
    const struct sql_login
        *login; /* NULL: it is trusted, and the superuser if there is no role of its name */
    const char *client_name;   /* address, for the log */
    const char *server_name;   /* address that the client has connected to */
    bool offers_tls, uses_tls; /* the node; this connection */
    uint32_t pid;              /* under which the client can have it cancelled: activity_id() */
    uint32_t secret;           /* that it has to know; 0: none is good */
    /* Somebody who may do so wants the session to end: the statement that runs is cancelled right afterwards. Any thread, under a lock: it must not
     * block. NULL: sessions cannot be ended. */
    void (*end)(void *end_arg);
    void *end_arg;
    bool is_proxy;    /* see delegation.h; it gets no defaults from its role or database */
    bool replication; /* it also accepts the commands of the replication protocol */
    /* Returns the connection's outbox (sql/changes/stream/outbox.h), or NULL if none can be made. It is
     * called on the session's thread. NULL: the client takes no asynchronous messages. */
    struct outbox *(*open_outbox)(void *outbox_arg);
    void *outbox_arg;
};
/* 3D000. "postgres" means "meridian", and so does the user's own name where no database has it. */
enum status session_open(struct sql_database *db, const struct session_options *opts,
                         struct session **out, struct err *err) MRD_CHECKED;
void session_close(struct session *s);  /* rolls back */
void session_cancel(struct session *s); /* any thread: the running statement ends with 57014 */
void session_leave(
    struct session *s); /* likewise, as the client has gone: the jobs that it waits for go on */

enum session_state { SESSION_IDLE = 'I', SESSION_IN_TXN = 'T', SESSION_FAILED = 'E' };
enum session_state session_state(const struct session *s);

/* Start-up settings (DateStyle, TimeZone, client_encoding ...): like SET. */
enum status session_set(struct session *s, const char *name, const char *value,
                        struct err *err) MRD_CHECKED;
/* NULL if there is no such setting. Borrowed until it changes. */
const char *session_get(struct session *s, const char *name);
/* How long its client may be silent from now on, in a transaction or outside one as it is; 0: for ever. */
int64_t session_idle_limit_ms(const struct session *s);
/* Whether the last call may have committed before its end: a procedure, a COPY in batches, or a text with a COMMIT in it. */
bool session_has_committed_part(const struct session *s);
/* Frees the memory that is kept for the next statement. Between calls. */
void session_shrink(struct session *s);
/* Call it on a thread that takes the session over in the middle of a transaction. */
void session_resume(struct session *s);

/* Before the client's turn: settings that clients are told of and that have changed since the last call. */
void session_report(struct session *s, const struct sql_sink *sink);
/* How values are written and read as text for this session (sql/types/cast.h): its time zone, forms of output. The same object
 * for its life. */
const struct func_env *session_env(const struct session *s);

/* Simple protocol: every statement of the text, as one implicit transaction unless it has its own. Stops at
 * the first error, which is returned. */
enum status session_run(struct session *s, const char *text, const struct sql_sink *sink,
                        struct err *err) MRD_CHECKED;

/* Extended protocol. Names: "" is the unnamed one. */
enum status session_prepare(struct session *s, const char *name, const char *text,
                            const enum sql_type *param_types, size_t n_params,
                            struct err *err) MRD_CHECKED;
/* Parameters and result columns of a prepared statement; borrowed until it is closed. *out_cols is NULL for a
 * statement without rows; rows may have no columns. */
enum status session_describe(struct session *s, const char *name, const enum sql_type **out_params,
                             size_t *out_n_params, const struct column_desc **out_cols,
                             size_t *out_n_cols, struct err *err) MRD_CHECKED;
/* Values are copied. A value's type is the parameter's resolved type (see session_describe). */
enum status session_bind(struct session *s, const char *portal, const char *statement,
                         const struct datum *params, size_t n_params, struct err *err) MRD_CHECKED;
/* Makes the next statement part of the client's trace. */
void session_set_traceparent(struct session *s, const struct traceparent *parent);
enum status session_describe_portal(struct session *s, const char *portal,
                                    const struct column_desc **out_cols, size_t *out_n_cols,
                                    struct err *err) MRD_CHECKED;
/* What the client has sent behind an Execute. All statements up to Sync are one transaction; one that is alone, or the
 * first after a COMMIT and the last, is quicker by itself, and is run again by itself after a conflict. */
enum session_next {
    SESSION_NEXT_SYNC,  /* no other statement before Sync */
    SESSION_NEXT_MORE,  /* others */
    SESSION_NEXT_WAITS, /* nothing yet: it wants to see the answer first */
};
/* max_rows 0: all. *out_suspended: the portal may have more rows (PortalSuspended instead of complete). With
 * SESSION_NEXT_SYNC the transaction is committed before `complete`. */
enum status session_execute(struct session *s, const char *portal, uint64_t max_rows,
                            enum session_next next, const struct sql_sink *sink,
                            bool *out_suspended, struct err *err) MRD_CHECKED;
/* Sync: commits the implicit transaction if it is still open, and ends its portals. `notices` gets those of
 * deferred triggers, and may be NULL. It must not let a commit leave. */
enum status session_sync(struct session *s, const struct sql_sink *notices,
                         struct err *err) MRD_CHECKED;
/* A commit that a call left on its way, see sql_sink.leave. */
bool session_leaves(const struct session *s);
/* Waits for it. Anything but ST_OK: the call has failed after all, and what it gave the sink since is void. */
enum status session_settle(struct session *s, struct err *err) MRD_CHECKED;
/* After an error with ST_ABORT of which the client has seen nothing, nor of anything since the last Sync or text: true if
 * the session is as it was then, so that all of it can be run again. Waits a little. If not, the error is the answer. */
bool session_again(struct session *s);
/* After an error in the extended protocol, when the client's Sync arrives: as session_sync, but rolls
 * back an implicit transaction. */
void session_failed(struct session *s);
enum status session_close_statement(struct session *s, const char *name,
                                    struct err *err) MRD_CHECKED;
enum status session_close_portal(struct session *s, const char *name, struct err *err) MRD_CHECKED;

#endif
