/*
 * session_matview.h - what a session checks around the query of a materialized view.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_MATVIEW_H
#define MRD_SQL_SESSION_MATVIEW_H

#include "sql/session/session_int.h"

/* CREATE: 0A000 if the query has parameters, changes data or uses temporary objects. Returns
 * the query in `mem`. */
enum status session_check_matview(struct session *s, const struct stmt *stmt, struct arena *mem,
                                  const struct view_def **out, struct err *err) MRD_CHECKED;
/* REFRESH: finds the view, and checks that the session's role may refresh it in this way. The
 * result points into the session's catalog. */
enum status session_check_refresh(struct session *s, const struct create_as_stmt *refresh,
                                  const struct table **out, struct err *err) MRD_CHECKED;
/* The same, and in a transaction it waits for other refreshes of the view. */
enum status session_find_refreshed(struct session *s, const struct create_as_stmt *refresh,
                                   const struct table **out, struct err *err) MRD_CHECKED;

/* Returns whether the statement is the REFRESH with which a dump fills an unpopulated view. */
bool session_is_dump_refresh(struct session *s, const struct stmt *stmt);
/* Runs it. If its query misses a name or reads an unpopulated view, it only warns: a dump empties
 * search_path, and does not look into functions to order its views. */
enum status session_dump_refresh(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                                 struct err *err) MRD_CHECKED;

#endif
