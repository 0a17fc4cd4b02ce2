/*
 * altered_tables.h - the tables that a transaction block has altered online (Q4).
 *
 * PostgreSQL stops their writers at once. Here they are stopped only when the block does something
 * whose result could depend on them. These functions require session.has_altered.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_ALTERED_TABLES_H
#define MRD_SQL_SESSION_ALTERED_TABLES_H

#include "sql/session/session_int.h"

/* Call after a schema change in a block, even if it has changed nothing. Sets has_altered. */
void altered_note(struct session *s, const struct stmt *stmt);

enum status altered_lock_all(struct session *s, struct err *err) MRD_CHECKED;

/* Returns whether one that was altered before the mark has been locked after it. That lock belongs
 * to the change, so a rollback to the mark must keep it. */
bool altered_is_locked_since(const struct session *s, struct used_mark mark);

/* Locks the ones that p reads. Sets *io_stale if that takes a new lock, so that p needs a new
 * snapshot. */
enum status altered_lock_read(struct session *s, const struct prepared *p, bool *io_stale,
                              struct err *err) MRD_CHECKED;

/* Locks the ones whose writers take values from a sequence, before the block reads or sets a
 * sequence's position. For nextval(), only those count whose column is leaving its sequence. */
enum status altered_lock_numbered(struct session *s, bool is_nextval, struct err *err) MRD_CHECKED;

#endif
