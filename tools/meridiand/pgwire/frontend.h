/*
 * frontend.h - the PostgreSQL v3 door of a node: a listening socket, a thread per connection.
 *
 * Hides sockets, the protocol and its errors. Statements go to a backend: a table of the calls of
 * sql/session/session.h, so that the door can be tested without a house behind it. Every byte a client sends is
 * checked; a client that breaks the protocol gets FATAL 08P01 and loses its connection, nothing else.
 *
 * Threads: one that accepts, one per connection. frontend_* calls from the thread that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_FRONTEND_H
#define MRD_TOOLS_MERIDIAND_FRONTEND_H

#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "sql/session/overlap.h"
#include "sql/session/session.h"

struct frontend;

/* The calls of sql/session/session.h, under the same contracts. */
struct frontend_backend {
    enum status (*login)(struct sql_database *db, const char *user, const struct txn_patience *how,
                         struct sql_login *out, struct err *err);
    enum status (*open)(struct sql_database *db, const struct session_options *opts,
                        struct session **out, struct err *err);
    void (*close)(struct session *s);
    void (*cancel)(struct session *s);
    void (*leave)(struct session *s); /* its client has gone */
    enum session_state (*state)(const struct session *s);
    enum status (*set)(struct session *s, const char *name, const char *value, struct err *err);
    const char *(*get)(struct session *s, const char *name);
    int64_t (*idle_limit_ms)(const struct session *s);
    void (*shrink)(struct session *s);                   /* may be NULL */
    void (*resume)(struct session *s);                   /* may be NULL */
    bool (*has_committed_part)(const struct session *s); /* may be NULL */
    const struct func_env *(*env)(const struct session *s);
    void (*report)(struct session *s, const struct sql_sink *sink);
    enum status (*run)(struct session *s, const char *text, const struct sql_sink *sink,
                       struct err *err);
    enum status (*prepare)(struct session *s, const char *name, const char *text,
                           const enum sql_type *param_types, size_t n_params, struct err *err);
    enum status (*describe)(struct session *s, const char *name, const enum sql_type **out_params,
                            size_t *out_n_params, const struct column_desc **out_cols,
                            size_t *out_n_cols, struct err *err);
    enum status (*bind)(struct session *s, const char *portal, const char *statement,
                        const struct datum *params, size_t n_params, struct err *err);
    void (*set_traceparent)(struct session *s, const struct traceparent *parent); /* may be NULL */
    enum status (*describe_portal)(struct session *s, const char *portal,
                                   const struct column_desc **out_cols, size_t *out_n_cols,
                                   struct err *err);
    enum status (*execute)(struct session *s, const char *portal, uint64_t max_rows,
                           enum session_next next, const struct sql_sink *sink, bool *out_suspended,
                           struct err *err);
    enum status (*sync)(struct session *s, const struct sql_sink *notices, struct err *err);
    bool (*leaves)(const struct session *s);
    enum status (*settle)(struct session *s, struct err *err);
    size_t (*n_overlapping)(const struct session *s); /* this and the next two may all be NULL */
    bool (*await_overlapping)(struct session *s);
    enum status (*settle_oldest)(struct session *s, bool *out_repeats, struct err *err);
    bool (*again)(struct session *s);
    void (*failed)(struct session *s);
    enum status (*close_statement)(struct session *s, const char *name, struct err *err);
    enum status (*close_portal)(struct session *s, const char *name, struct err *err);
    /* The session may be on another node. May take a moment. NULL: there is no other node. */
    void (*cancel_elsewhere)(struct sql_database *db, uint32_t pid, uint32_t secret);
};

enum {
    FRONTEND_CONNECTIONS = 500,
    FRONTEND_KEEPALIVE_S = 60,
    FRONTEND_PARK_MS = 10000,
    FRONTEND_STARTUP_MS = 10000, /* from accept until the start-up packet is complete */
    FRONTEND_WATCH_MS =
        300 /* a statement that runs for longer is ended if its client has gone: within two of these */
};

/* Who must say a password. */
enum frontend_auth {
    /* Whoever comes from another machine, over TLS alone. Clients of this machine are trusted if no others can come, or until some superuser
     * has a password. */
    AUTH_AUTO,
    AUTH_TRUST,   /* nobody, in plain text if the client likes */
    AUTH_PASSWORD /* everybody; from other machines over TLS alone */
};

struct database_aliases;
struct delegations;
struct login_options;
struct logins;
struct tls_context;

struct frontend_options {
    node_id node;       /* so that no two nodes give a session the same number */
    const char *listen; /* "127.0.0.1:5433", "[::1]:5433"; port 0 asks the system for one */
    /* The port in the name of the socket; NULL: that of `listen`. With it, `listen` may be NULL. */
    const char *socket_port;
    const char
        *socket_dir; /* also listen on DIR/.s.PGSQL.PORT there, where libpq looks; NULL: no */
    const struct frontend_backend *backend; /* borrowed */
    struct sql_database *db;                /* borrowed; handed to backend->open */
    const struct database_aliases *aliases; /* borrowed, may be NULL */
    struct delegations *delegations;        /* borrowed; NULL unless the backend is sql/session */
    enum frontend_auth auth;
    const char *tls_cert, *tls_key; /* files; NULL: no TLS */
    const char *tls_ca;             /* clients need a certificate of these; NULL: they need none */
    const char *tls_crl;            /* revocation lists; NULL: none */
    bool tls_ca_optional;           /* only host rules demand a certificate */
    const struct login_options *login; /* read by frontend_open; NULL: no rules, delay or audit */
    unsigned max_connections;          /* 0: FRONTEND_CONNECTIONS; one more is 53300 */
    int64_t startup_ms;                /* 0: FRONTEND_STARTUP_MS */
    int64_t park_ms;      /* until an idle connection gives up its thread; 0: FRONTEND_PARK_MS */
    int64_t keepalive_ns; /* until a vanished client is noticed; 0: FRONTEND_KEEPALIVE_S */
    struct logger *log;   /* borrowed, may be NULL */
    struct memory_pool *memory; /* borrowed; connections charge it. NULL: no limit for their sum */
    struct metrics *metrics;    /* borrowed */
};

/* Binds and listens; nobody is let in yet. */
enum status frontend_open(const struct frontend_options *opts, struct frontend **out,
                          struct err *err) MRD_CHECKED;
/* The address that clients can use, with the port that the system gave. Borrowed. */
const char *frontend_addr(const struct frontend *f);
/* The TLS context of new connections; NULL without TLS. Borrowed. */
struct tls_context *frontend_tls(const struct frontend *f);
/* The node's checks of logins, which the HTTP port shares. Borrowed. */
struct logins *frontend_logins(const struct frontend *f);
enum status frontend_start(struct frontend *f, struct err *err) MRD_CHECKED;
/* Returns false while the node shuts down or a drill shuts clients out. Any thread. */
bool frontend_accepts_clients(struct frontend *f);
/* Returns an id that no connection has, for a short session without one. Any thread. */
uint32_t frontend_new_session_id(struct frontend *f);

/* For drills; any thread. What clients see, measured from a request's first message until its answer leaves. It is measured only between
 * frontend_watch, which begins with nothing, and frontend_unwatch. */
struct frontend_seen {
    struct hist answered;
    struct hist waiting; /* requests without an answer, and for how long so far */
    uint64_t n_errors;   /* of statements */
};
void frontend_watch(struct frontend *f);
void frontend_seen(struct frontend *f, struct frontend_seen *io_sum); /* adds to it */
void frontend_unwatch(struct frontend *f);
/* Ends all sessions (57P01), and lets nobody in (57P03) until frontend_let_in. Returns how many there were. */
size_t frontend_shut_out(struct frontend *f);
void frontend_let_in(struct frontend *f);

/* Lets nobody in any more: the port is closed, so that clients go to other nodes. */
void frontend_refuse(struct frontend *f);
/* After frontend_refuse. Tells each client 57P01 as soon as it is outside a transaction. Returns when all are gone, or at
 * until_mono_ns: what is still under way then is frontend_stop's. */
void frontend_drain(struct frontend *f, int64_t until_mono_ns);
/* Lets nobody in any more, cancels running statements, tells every client 57P01 and ends it. Does not wait. */
void frontend_stop(struct frontend *f);
/* Waits until the last connection thread is gone; NULL is fine. */
void frontend_close(struct frontend *f);

#endif
