/*
 * watch_sql.h - the SQL with which a watch selects its rows. Not part of the interface.
 */
#ifndef MRD_TOOLS_CLIENT_WATCH_SQL_H
#define MRD_TOOLS_CLIENT_WATCH_SQL_H

#include <stdio.h>

#include "meridian.h"

/* A table's name and its primary key columns, quoted as needed. All are owned. */
struct watch_table {
    char *name;
    char **key;
    size_t n_key;
};

/* The query for the table whose name is $1. Its rows go to watch_table_add_row(). */
extern const char watch_table_query[];
/* Returns false if memory is short. `column` is "" for a table without a primary key. */
bool watch_table_add_row(struct watch_table *t, const char *name, const char *column);
void watch_table_fini(struct watch_table *t);

/* Returns the values as SQL literals, each followed by a zero byte, for free(). NULL if memory is
 * short or a text is invalid. */
char *watch_literals(struct mrd_conn *c, const struct mrd_value *values, size_t n);
/* Writes " WHERE a = 1 AND ...", or nothing without values. The table has at least n columns. */
void watch_put_condition(FILE *out, const struct watch_table *t, const char *literals, size_t n);

#endif
