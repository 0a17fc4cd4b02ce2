/*
 * status_server.h - how the server supplies the rows of SHOW CLUSTER topics. Threads: any.
 */
#ifndef MRD_SQL_SYSVIEWS_STATUS_SERVER_H
#define MRD_SQL_SYSVIEWS_STATUS_SERVER_H

#include <stddef.h>

#include "base/status.h"

struct history_query;
struct history_sink;
struct txn_patience;

/* A value for each column, as text. NULL is null. */
typedef void (*status_row_fn)(void *arg, const char *const *values, size_t n);

struct status_server {
    enum status (*topic_rows)(void *arg, const char *topic, const struct txn_patience *how,
                              status_row_fn row, void *row_arg, struct err *err);
    void *arg;
    /* For SHOW HISTORY (sql/sysviews/history_tables.h); may be NULL. */
    void (*history_rows)(void *arg, const struct history_query *query,
                         const struct txn_patience *how, const struct history_sink *sink);
};

#endif
