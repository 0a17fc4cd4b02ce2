/*
 * mysql_client.h - a connection to a MySQL or MariaDB server.
 *
 * Hides MariaDB's client library, which is loaded on first use so that `meridian` starts without
 * it. A failed call returns ST_RETRY if it may succeed on a new connection. Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_MYSQL_CLIENT_H
#define MRD_TOOLS_IMPORT_MYSQL_CLIENT_H

#include "tools/import/source.h"

struct mysql_client;

/* Fails with SQLSTATE 08006 if it cannot log in. A read timeout of 0 means none. */
enum status mysql_client_open(const struct source *source, unsigned read_timeout_s,
                              struct mysql_client **out, struct err *err);
void mysql_client_close(struct mysql_client *c);

/* Runs a statement that returns no rows. */
enum status mysql_client_run(struct mysql_client *c, const char *sql, struct err *err);
/* Starts a query. All its rows must be fetched before the next statement. */
enum status mysql_client_query(struct mysql_client *c, const char *sql, struct err *err);
/* Returns ST_NOTFOUND after the last row. */
enum status mysql_client_fetch(struct mysql_client *c, struct row *row, struct err *err);
/* Returns the first n values of a query for one row, each with a terminating zero. The pointer of
 * a NULL or missing value is NULL. */
enum status mysql_client_values(struct mysql_client *c, const char *sql, struct arena *mem,
                                struct bytes *out, size_t n, struct err *err);

/* Sends a command of the replication protocol, and does not wait for an answer. */
enum status mysql_client_command(struct mysql_client *c, uint8_t code, struct bytes argument,
                                 struct err *err);
/* Receives the next event of the binary log. It is valid until the next call. */
enum status mysql_client_event(struct mysql_client *c, struct bytes *out, struct err *err);

#endif
