/*
 * host.h - what the interpreter needs from the session that runs it.
 *
 * The host plans and runs SQL, and owns transactions, cursors and privileges.
 * Thread: the session's.
 */
#ifndef MRD_SQL_PLPGSQL_HOST_H
#define MRD_SQL_PLPGSQL_HOST_H

#include "sql/bind/variables.h"
#include "sql/exec/exec.h"
#include "sql/types/record.h"

struct prepared; /* a statement with its plan */
struct portal;   /* an open cursor */

/* An SQL statement to run. */
struct pl_request {
    const struct stmt *stmt;
    const char *text;
    const struct bind_variables *variables;
    const struct datum *values; /* by slot */
    size_t n_values;
    bool (*is_used)(void *variables_arg, unsigned slot); /* valid once it is planned */
    /* Keeps a reference to the plan between executions; NULL: the plan is used once. */
    struct prepared **plan;
    struct arena *mem;  /* for column descriptions */
    bool dynamic;       /* it comes from EXECUTE */
    bool pins_literals; /* it reads its dates once, as PL/pgSQL does and a SQL function does not */
};

/* Receives the result of a statement. */
struct pl_sink {
    /* Called before the first row, if the statement returns rows. The values are typed NULLs. */
    enum status (*columns)(struct pl_sink *sink, struct record_field *columns, size_t n,
                           struct err *err);
    /* The values are valid during the call. */
    enum status (*row)(struct pl_sink *sink, const struct datum *values, struct err *err);
    /* Called with the bound call before a procedure runs; may be NULL. */
    enum status (*procedure)(struct pl_sink *sink, const struct bx *call, struct err *err);
    uint64_t limit; /* a statement that only reads stops after so many rows; 0: no limit */
    uint64_t count; /* set by the host: rows returned or changed */
};

struct pl_cursor_options {
    const char *name; /* NULL: the host chooses one */
    enum cursor_scroll scroll;
    /* A FOR loop reads it. It survives COMMIT and ROLLBACK, and only close() ends it. */
    bool for_loop;
};

struct pl_cursor {
    struct portal *portal;
    const char *name;             /* valid while it is open */
    struct record_field *columns; /* in the request's arena */
    size_t n_columns;
};

struct pl_host {
    void *arg;
    const struct func_env *env;
    struct run_pool *pool; /* its budget bounds all values */
    size_t *cached_bytes;  /* counts compiled bodies; the host adds its plans */

    /* The current catalog; valid until the next statement runs. */
    const struct catalog *(*catalog)(void *arg);
    /* Changes with the search path. */
    uint64_t (*settings_version)(void *arg);

    enum status (*execute)(void *arg, const struct pl_request *request, struct pl_sink *sink,
                           struct err *err);
    /* Returns the expression of a plan that is still valid and needs no executor; else NULL. */
    const struct bx *(*expression)(void *arg, const struct prepared *plan);
    /* Executes a plan that is one expression, with less overhead than execute(). The value is in
     * mem. ST_NOTFOUND, before anything has run: the plan is of another kind, or outdated. */
    enum status (*evaluate)(void *arg, struct prepared *plan, const struct datum *values,
                            struct arena *mem, struct datum *out, struct err *err);
    void (*release)(struct prepared *plan);

    enum status (*open)(void *arg, const struct pl_request *request,
                        const struct pl_cursor_options *options, struct pl_cursor *out,
                        struct err *err);
    /* Returns the next row of a loop's cursor, or ST_NOTFOUND. */
    enum status (*next)(void *arg, struct portal *portal, const struct datum **out,
                        struct err *err);
    void (*close)(void *arg, struct portal *portal);
    enum status (*fetch)(void *arg, const struct fetch_stmt *fetch, struct arena *mem,
                         struct pl_sink *sink, struct err *err);
    enum status (*close_named)(void *arg, const char *name, struct err *err);

    enum status (*begin_subtxn)(void *arg, struct err *err);
    void (*release_subtxn)(void *arg);
    /* Undoes the newest subtransaction after the failure st, which *err describes, and gives the
     * error its final wording. Returns ST_OK if a handler may catch the error. */
    enum status (*rollback_subtxn)(void *arg, enum status st, struct err *err);
    /* Ends the transaction and begins the next one. 2D000 where that is not allowed. */
    enum status (*end_transaction)(void *arg, const struct txn_stmt *how, struct err *err);

    /* severity has static storage. */
    enum status (*notice)(void *arg, const struct err *note, const char *severity, struct err *err);
};

#endif
