/*
 * copied_placement.h - a copy of a placement policy needs the same permission as SET PLACEMENT.
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_COPIED_PLACEMENT_H
#define MRD_SQL_SESSION_COPIED_PLACEMENT_H

#include "sql/session/session_int.h"

/* Checks the policies of a table of `c`, and of its rows and indexes. */
enum status copied_placement_check(struct session *s, const struct catalog *c,
                                   const struct table *t, struct err *err) MRD_CHECKED;
/* Checks the models of CREATE TABLE ... LIKE. Does nothing for other statements. */
enum status copied_placement_check_like(struct session *s, const struct stmt *stmt,
                                        struct err *err) MRD_CHECKED;

#endif
