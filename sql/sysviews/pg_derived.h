/*
 * pg_derived.h - system views that are queries over other system views.
 *
 * A list of columns is a macro, as in pg_columns.h, but each column also has an expression. The
 * query runs with its reader's privileges. It names relations with their schema, so that no
 * WITH query of the reader can take their place.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_DERIVED_H
#define MRD_SQL_SYSVIEWS_PG_DERIVED_H

#include "sql/sysviews/pg_int.h"
#include "sql/types/type_ops.h"

struct pg_derived {
    const char *const *values; /* of each column; NULL: the column of its name in `from` */
    const char *from;          /* what follows the select list */
};

#define DERIVED_COLUMN(name, T, value) {#name, TYPE_##T},
#define DERIVED_VALUE(name, T, value)  (value),
#define DERIVED(view, COLUMNS, from)                                                 \
    static const struct virtual_column view##_columns[] = {COLUMNS(DERIVED_COLUMN)}; \
    static const char *const view##_values[] = {COLUMNS(DERIVED_VALUE)};             \
    static const struct pg_derived view##_query = {view##_values, from}

#define DERIVED_ENTRY(number, relkind, schema, name, view)                                \
    {                                                                                     \
        number, relkind, {schema,         name,                                           \
                          view##_columns, sizeof view##_columns / sizeof *view##_columns, \
                          NULL,           0},                                             \
            &view##_query                                                                 \
    }

#endif
