/*
 * session_changes.h - meridian.changes(): its arguments, privileges, long poll and rows.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_SESSION_CHANGES_H
#define MRD_SQL_CHANGES_SESSION_CHANGES_H

#include "sql/func/func_rows.h"

/* Implements func_catalog.next_change. */
enum status session_next_change(void *session, struct rows_state *call, struct arena *mem,
                                struct datum *columns, struct err *err) MRD_CHECKED;

#endif
