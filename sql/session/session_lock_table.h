/*
 * session_lock_table.h - LOCK TABLE.
 *
 * Threads: the session's.
 */
#ifndef MRD_SQL_SESSION_LOCK_TABLE_H
#define MRD_SQL_SESSION_LOCK_TABLE_H

#include "sql/session/session_int.h"

/* LOCK TABLE. 25P01, 42P01, 55P03 */
enum status session_lock_tables(struct session *s, const struct maintenance_stmt *lock,
                                struct err *err) MRD_CHECKED;

/* Waits for the table's open writers, and holds new ones back until the transaction ends. */
enum status session_exclude_writers(struct session *s, const struct table *t,
                                    struct err *err) MRD_CHECKED;

#endif
