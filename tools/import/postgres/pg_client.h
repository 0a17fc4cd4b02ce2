/*
 * pg_client.h - the URL of a PostgreSQL source, and a connection to it.
 *
 * Hides libpq. A failed call returns ST_RETRY if it may succeed on a new connection. Its message
 * has no row values. Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_CLIENT_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_CLIENT_H

#include "base/arena.h"

/* The application_name of all connections. */
#define PG_APPLICATION "meridian_import"

struct pg_address {
    const char *name;     /* the URL with only host, port and database */
    const char *conninfo; /* libpq's keywords and values, without the password */
    const char *password; /* NULL if absent */
};

/* A whole result. A value is NULL for SQL's NULL. */
struct pg_rows {
    const char ***items;
    size_t n;
};

enum pg_protocol { PG_SQL, PG_REPLICATION };

struct pg_client;

/* Returns NULL, or what is wrong as the rest of a sentence that quotes nothing of the URL. */
const char *pg_address_parse(struct pg_address *out, const char *url, struct arena *mem);

/* Fails with SQLSTATE 08006 if it cannot log in. The session prints values as the destination's
 * does, has no timeouts, and has only pg_catalog in its search path. */
enum status pg_client_open(const struct pg_address *address, enum pg_protocol protocol,
                           struct pg_client **out, struct err *err);
void pg_client_close(struct pg_client *c);
/* Returns whether neither a statement nor a transaction is in progress. */
bool pg_client_is_idle(const struct pg_client *c);

/* Runs one or several statements, and drops their rows. */
enum status pg_client_run(struct pg_client *c, struct err *err, const char *fmt, ...)
    MRD_PRINTF(3, 4);
/* Runs one or several statements, and returns the rows of the last query in `mem`. */
enum status pg_client_query(struct pg_client *c, struct arena *mem, struct pg_rows *out,
                            struct err *err, const char *fmt, ...) MRD_PRINTF(5, 6);

/* Starts a statement without waiting for its result. */
enum status pg_client_send(struct pg_client *c, const char *sql, struct err *err);
/* Returns the result of that statement, or ST_NOTFOUND if it does not arrive in time. */
enum status pg_client_await(struct pg_client *c, int timeout_ms, struct arena *mem,
                            struct pg_rows *out, struct err *err);

/* Starts a query whose rows are fetched one at a time, all before the next statement. */
enum status pg_client_select(struct pg_client *c, const char *sql, struct err *err);
/* Returns ST_NOTFOUND after the last row. */
enum status pg_client_fetch(struct pg_client *c, struct arena *mem, const char ***out,
                            struct err *err);

/* After START_REPLICATION: returns the next message, which is valid until the next call, or
 * ST_NOTFOUND if none arrives in time. */
enum status pg_client_receive(struct pg_client *c, int timeout_ms, struct bytes *out,
                              struct err *err);
enum status pg_client_reply(struct pg_client *c, struct bytes message, struct err *err);

static inline bool pg_is_true(const char *value)
{
    return value != NULL && value[0] == 't';
}

#endif
