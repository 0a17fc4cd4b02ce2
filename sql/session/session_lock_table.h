/*
 * session_lock_table.h - strong locks: LOCK TABLE, and a block's scans of altered tables.
 *
 * Threads: the session's.
 */
#ifndef MRD_SQL_SESSION_LOCK_TABLE_H
#define MRD_SQL_SESSION_LOCK_TABLE_H

#include "sql/session/session_int.h"

/* LOCK TABLE. 25P01, 42P01, 55P03 */
enum status session_lock_tables(struct session *s, const struct maintenance_stmt *lock,
                                struct err *err) MRD_CHECKED;

/* Q4: locks the tables that p scans and that the block has altered against writers. Sets *io_stale
 * if that takes a new lock, so that p needs a new snapshot. Requires shared_change. */
enum status session_lock_altered(struct session *s, const struct prepared *p, bool *io_stale,
                                 struct err *err) MRD_CHECKED;

#endif
