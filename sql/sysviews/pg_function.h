/*
 * pg_function.h - prints a function that need not be in the catalog. Pure functions.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_FUNCTION_H
#define MRD_SQL_SYSVIEWS_PG_FUNCTION_H

#include "sql/sysviews/virtual_pg.h"

/* Appends CREATE OR REPLACE for a function or procedure, as pg_get_functiondef() returns it. */
void pg_put_definition(const struct pg_text_source *from, const struct object *o, struct buf *out);

#endif
