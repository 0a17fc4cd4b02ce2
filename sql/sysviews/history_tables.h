/*
 * history_tables.h - the tables of the incident history, and how the server is asked for them.
 *
 * The rows are stored and sent by position, so a column may only be added at the end. Thread: any.
 */
#ifndef MRD_SQL_SYSVIEWS_HISTORY_TABLES_H
#define MRD_SQL_SYSVIEWS_HISTORY_TABLES_H

#include "sql/bind/bind.h"
#include "sql/sysviews/status_server.h"

/* The numbers are sent to other nodes. */
enum history_kind {
    HISTORY_OF_SAMPLES,
    HISTORY_OF_TABLET_LOAD,
    HISTORY_OF_EVENTS,
    HISTORY_OF_PROBLEMS,
    HISTORY_OF_STATEMENTS,
    HISTORY_OF_WAITS
};
enum { HISTORY_KINDS = HISTORY_OF_WAITS + 1 };

/* Rows that agree in their keys and steps are combined into one. */
enum history_rule {
    RULE_KEY,
    RULE_STEP, /* a time, which is rounded up to the query's step and then is a key */
    RULE_SUM,
    RULE_MIN,
    RULE_MAX,
    RULE_LAST
};

/* The columns with which the tables that belong to roles begin. */
enum { HISTORY_COLUMN_ROLE_ID = 2, HISTORY_COLUMN_ROLE_NAME = 3 };
/* The first of the last four columns of `waits`, which describe another session. */
enum { HISTORY_COLUMN_BLOCKER = 12 };

struct history_table {
    enum history_kind kind;
    struct virtual_table view; /* only the name and the columns are set; the first is a time */
    const enum history_rule *rules;
    bool belongs_to_roles; /* otherwise only monitoring roles may read it */
};

extern const struct history_table history_tables[HISTORY_KINDS];

/* Returns NULL, and sets 22023, if there is no such table. */
const struct history_table *history_table_find(const char *name, struct err *err);

struct history_query {
    const struct history_table *table;
    int64_t from_us, to_us; /* the range excludes its start */
    int64_t step_us;        /* raised to what the range requires */
    /* Unless it is 0, only the rows that have this id and name are read, without their blockers. */
    uint32_t role;
    const char *role_name;
};

struct history_sink {
    status_row_fn row; /* in order of the first column */
    void (*warning)(void *arg, const char *text);
    void *arg;
};

#endif
