/*
 * session_lock_table.h - locks on whole tables: LOCK TABLE, and those of schema changes in a block.
 *
 * Threads: the session's.
 */
#ifndef MRD_SQL_SESSION_LOCK_TABLE_H
#define MRD_SQL_SESSION_LOCK_TABLE_H

#include "sql/session/session_int.h"

/* LOCK TABLE. 25P01, 42P01, 55P03 */
enum status session_lock_tables(struct session *s, const struct maintenance_stmt *lock,
                                struct err *err) MRD_CHECKED;

/* Q4. The following calls lock tables against writers, and require shared_change. */

/* Locks the tables that p scans and that the block has altered. *out_locked: there is a new lock,
 * so p needs a new snapshot. */
enum status session_lock_altered(struct session *s, const struct prepared *p, bool *out_locked,
                                 struct err *err) MRD_CHECKED;
/* Locks the tables that the block has dropped, emptied, renamed, attached or detached, or whose
 * triggers it has changed, with their partitions. */
enum status session_lock_replaced(struct session *s, struct err *err) MRD_CHECKED;

#endif
