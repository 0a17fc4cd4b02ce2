/*
 * status_tables.h - the registry of status tables: everything that schema meridian, SHOW and
 * SHOW CLUSTER report, with typed columns and the conditions for reading it.
 *
 * To add a table, add one row to status_tables.c. Its rows come from a fill function in sql/, or
 * from the server (struct status_server) if it is a topic of SHOW CLUSTER. Threads: any.
 */
#ifndef MRD_SQL_SYSVIEWS_STATUS_TABLES_H
#define MRD_SQL_SYSVIEWS_STATUS_TABLES_H

#include "sql/bind/bind.h"
#include "sql/sysviews/status_server.h"

enum { STATUS_COLUMNS_MAX = 16 }; /* of a topic */

enum status_table_flag {
    STATUS_BY_OBJECT = 1 << 0,        /* SHOW takes FROM object */
    STATUS_FILLS_ONE_TABLE = 1 << 1,  /* ... and fill() applies that filter itself */
    STATUS_NO_CATALOG = 1 << 2,       /* so SHOW works without a majority */
    STATUS_CATALOG_OPTIONAL = 1 << 3, /* likewise, with fewer details */
    STATUS_SUPERUSER = 1 << 4,        /* a topic that is costly or shows user data */
    STATUS_NUMBERED = 1 << 5,         /* the topic is followed by a number, as in log_7 */
    STATUS_LAST_CATALOG = 1 << 6,     /* SHOW works without a majority, but only for superusers */
    STATUS_LAST_ROLES = 1 << 7        /* its rows depend on the role, by the last known catalog */
};

struct status_table {
    const struct virtual_table *view; /* its name is NULL if it is not in schema meridian */
    const char *show;                 /* the word after SHOW, or NULL */
    const char *topic;                /* the word after SHOW CLUSTER, or NULL */
    const char *summary;              /* of a topic; NULL: SHOW CLUSTER does not list it */
    unsigned flags;
};

/* The lookups return NULL if there is no such table. Words and topics ignore case. */
const struct status_table *status_table_by_name(const char *name);
const struct status_table *status_table_by_show(const char *word);
const struct status_table *status_table_by_topic(const char *topic);

/* The rows of a topic. The topic "" lists the others. An unknown topic is 22023. */
enum status status_topic_rows(const struct status_server *server, const char *topic,
                              const struct txn_patience *how, status_row_fn row, void *row_arg,
                              struct err *err) MRD_CHECKED;

/* A status_row_fn that appends to a struct virtual_rows, with the types of its table. */
void status_put_typed_row(void *arg, const char *const *values, size_t n);

#endif
