/*
 * destination.h - a connection to the cluster that is imported into.
 *
 * A failed call keeps the server's SQLSTATE. It returns ST_RETRY if a new attempt may succeed.
 * Thread: a connection belongs to one thread.
 */
#ifndef MRD_TOOLS_IMPORT_DESTINATION_H
#define MRD_TOOLS_IMPORT_DESTINATION_H

#include "base/status.h"
#include "tools/client/meridian.h"

/* `url` may be NULL for the default of `meridian sql`. Fails with SQLSTATE 08006. */
enum status destination_connect(const char *url, struct mrd_conn **out, struct err *err);
/* Turns the result of a driver call into a status. */
enum status destination_status(struct mrd_conn *c, enum mrd_status result, struct err *err);

/* Replaces the message of a failed call if it can quote a value. Returns `st`. */
enum status destination_hide_values(enum status st, struct err *err);

/* Runs one or several statements, and drops their rows. */
enum status destination_run(struct mrd_conn *c, struct err *err, const char *fmt, ...)
    MRD_PRINTF(3, 4);
/* Runs one statement. The caller closes *out_rows, which is NULL after a failure. */
enum status destination_query(struct mrd_conn *c, struct mrd_rows **out_rows, struct err *err,
                              const char *fmt, ...) MRD_PRINTF(4, 5);
/* Runs a query for one integer. No row gives 0. */
enum status destination_integer(struct mrd_conn *c, int64_t *out, struct err *err, const char *fmt,
                                ...) MRD_PRINTF(4, 5);

typedef enum status (*destination_work)(struct mrd_conn *c, void *arg, struct err *err);

/* Runs `work` until it succeeds or fails for good, reconnecting to any node in between. The work
 * must be idempotent, because it is also repeated if the outcome of a commit is unknown. */
enum status destination_retry(struct mrd_conn *c, destination_work work, void *arg,
                              struct err *err);
/* The same with each attempt in a transaction. */
enum status destination_transaction(struct mrd_conn *c, destination_work work, void *arg,
                                    struct err *err);
/* The same in a read-only transaction. */
enum status destination_snapshot(struct mrd_conn *c, destination_work work, void *arg,
                                 struct err *err);

#endif
