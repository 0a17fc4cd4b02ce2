/*
 * info_visible.h - which objects information_schema shows: those on which the current role has some
 * privilege, or which it owns. Pure functions.
 */
#ifndef MRD_SQL_SYSVIEWS_INFO_VISIBLE_H
#define MRD_SQL_SYSVIEWS_INFO_VISIBLE_H

#include "sql/sysviews/pg_int.h"

/* A privilege on one of its columns is enough for a relation. */
bool info_shows(const struct virtual_source *from, const struct object *o);
bool info_shows_column(const struct virtual_source *from, const struct object *o, uint32_t column);

/* Puts the name of a role, or PUBLIC, into a cell. */
void info_put_role(const struct virtual_source *from, struct virtual_rows *out, struct datum *cell,
                   uint32_t role);

#endif
