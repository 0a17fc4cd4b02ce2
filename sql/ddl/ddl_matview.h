/*
 * ddl_matview.h - materialized views: what they add to CREATE TABLE AS, and what they refuse.
 */
#ifndef MRD_SQL_DDL_MATVIEW_H
#define MRD_SQL_DDL_MATVIEW_H

#include "sql/catalog/matview.h"
#include "sql/ddl/ddl_int.h"

/* Makes a new table, which has its id and columns, a materialized view of the statement's query. */
enum status ddl_define_matview(struct change *c, const struct create_as_stmt *s, struct table *t,
                               struct err *err) MRD_CHECKED;
/* REFRESH. Fails with ST_REJECT and 40001 if another REFRESH has committed meanwhile. */
enum status ddl_refresh_matview(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* 42809 unless the statement fits the kind of relation, as far as materialized views go. */
enum status ddl_check_matview_alter(const struct object *o, const struct alter_table_stmt *s,
                                    struct err *err) MRD_CHECKED;
/* Before a materialized view is stored: refuses what only tables can have, and gives the query's
 * columns the current names. */
enum status ddl_follow_matview(struct change *c, struct table *t, struct err *err) MRD_CHECKED;

/* ddl_create_as.c: writes the rows of c->env->rows into a table whose indexes are all empty. */
enum status ddl_put_query_rows(struct change *c, const struct table *t,
                               struct err *err) MRD_CHECKED;
/* 40001 if the type of one of those rows' columns has changed: the query holds no lock. */
enum status ddl_check_query_types(const struct change *c, struct err *err) MRD_CHECKED;

#endif
