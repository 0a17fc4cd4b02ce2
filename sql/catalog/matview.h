/*
 * matview.h - materialized views in the catalog.
 *
 * A materialized view is a table that has a `query`. Its visible columns are those of the query, in
 * order; a hidden row id follows them. Only CREATE and REFRESH write its rows.
 */
#ifndef MRD_SQL_CATALOG_MATVIEW_H
#define MRD_SQL_CATALOG_MATVIEW_H

#include "sql/catalog/names.h"

/* With WITH NO DATA, creates a view that is empty but readable. RESTORE then loads its rows. */
#define OPTION_ROWS_FOLLOW "rows_follow"

static inline bool object_is_matview(const struct object *o)
{
    return o->table != NULL && o->table->query != NULL;
}

/* Returns the query of a view or a materialized view, and NULL for other objects. */
static inline const struct view_def *object_query(const struct object *o)
{
    return o->table != NULL ? o->table->query : o->view;
}

/* Like object_kind_name(), but tells materialized views from tables. */
static inline const char *object_noun(const struct object *o)
{
    return object_is_matview(o) ? "materialized view" : object_kind_name(o->kind);
}

#endif
