/*
 * expiry.h - row expiry: deletes the rows of tables WITH (ttl = ..., ttl_column = ...).
 *
 * One job (session_expire.c) gives the tables short turns, each on its own schedule. It scans a
 * table in primary key order and deletes the rows that are due with the statements of an ordinary
 * session (expiry_statements.c), so indexes, constraints and cascades apply as usual. A row whose
 * DELETE does not fit into a turn is passed to a background thread (expiry_slow_rows.c). The turns
 * of a table with several tablets are taken on their leaders (expiry_pieces.h).
 */
#ifndef MRD_SQL_SERVICES_EXPIRY_H
#define MRD_SQL_SERVICES_EXPIRY_H

#include "sql/session/session_int.h"

#define EXPIRY_JOB_KIND "row expiry"

void session_register_expiry(struct sql_database *db);

/* A session for one table. It must not move while it is open. Thread: one at a time. */
struct expiry_session {
    struct session *session;
    const struct catalog *catalog; /* borrowed; of all databases */
    const struct table *table;
    struct func_user owner;
};

/* Values of statement_timeout and lock_timeout. */
struct expiry_timeouts {
    const char *statement, *lock;
};

/* The result of a scan. A key is a row constructor: ('1', 'x'). */
struct expiry_scan {
    const char **due; /* keys of the rows that have expired, in scan order */
    size_t n_due, n_rows;
    const char *last; /* key of the last row */
};

/* Where a scan begins and how far it goes. */
struct expiry_window {
    const char *after; /* key; "": from the first row */
    bool backward;
    size_t n_rows;
    const char *first, *last; /* the lowest and the highest key to read; NULL: no limit */
};

/* Returns the primary key if rows can be found by it, else NULL. */
const struct index *expiry_key(const struct table *t);
/* Appends the table's key that has these values. mem is for temporary use. */
void expiry_put_key(struct buf *out, const struct table *t, const struct datum *values,
                    const struct func_env *env, struct arena *mem);
/* Returns schema.table, preceded by the database unless that is the default one. */
const char *expiry_table_name(const struct catalog *c, const struct table *t, struct arena *mem);

/* The table must have a ttl and an expiry_key(). Close the session after a failure, too. */
enum status expiry_open(struct expiry_session *e, struct sql_database *db,
                        struct expiry_timeouts timeouts, struct err *err) MRD_CHECKED;
void expiry_close(struct expiry_session *e);
/* The next two return ST_NOTFOUND if the table has changed since the session was opened. */
enum status expiry_scan(struct expiry_session *e, const struct expiry_window *window,
                        struct arena *mem, struct expiry_scan *out, struct err *err) MRD_CHECKED;
/* Deletes those of the rows that are still due, in one transaction, and adds their number to
 * *io_deleted. */
enum status expiry_delete(struct expiry_session *e, const char *const *keys, size_t n,
                          uint64_t *io_deleted, struct err *err) MRD_CHECKED;
/* Logs a failure with the table's name. */
void expiry_log_failure(struct sql_database *db, const struct catalog *c, const struct table *t,
                        const struct err *why);

/* This node's queue of rows whose DELETE needs more time than a turn has. Thread: any. */
enum { SLOW_ROWS_MAX = 256, SLOW_ROWS_OF_DATABASE_MAX = 64 };
enum slow_row_state { SLOW_ROW_UNKNOWN, SLOW_ROW_PENDING, SLOW_ROW_FAILED };

struct slow_rows *slow_rows_new(void);
void slow_rows_free(struct slow_rows *q);
/* See sql_database_expiry_round(). */
int64_t slow_rows_round(struct sql_database *db);
void slow_rows_stop(struct sql_database *db);
/* Returns false if the queue is full. */
bool slow_rows_add(struct slow_rows *q, uint32_t database, uint32_t table, const char *key);
/* A row stays SLOW_ROW_FAILED, with its error in *out_why, until it may be tried again. */
enum slow_row_state slow_rows_state(struct slow_rows *q, uint32_t table, const char *key,
                                    struct err *out_why);
/* Cancels each running DELETE whose table has been altered or dropped. */
void slow_rows_cancel_outdated(struct slow_rows *q, const struct catalog *c);
/* Returns whether the job should pause for the queued rows (expiry_head_start.h). */
bool slow_rows_have_head_start(struct slow_rows *q);
/* Returns the number of rows deleted since the last call. */
uint64_t slow_rows_take_deleted(struct slow_rows *q);

#endif
