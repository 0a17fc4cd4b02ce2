/*
 * session_lock.h - the advisory locks of one session. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_LOCK_H
#define MRD_SQL_SESSION_LOCK_H

#include <stdbool.h>

#include "base/ids.h"
#include "base/status.h"

struct session;

void session_open_locks(struct session *s);
void session_close_locks(struct session *s);
bool session_holds_locks(const struct session *s); /* beyond the end of the transaction */
void session_end_txn_locks(struct session *s);     /* those of the transaction that has ended */
enum status session_unlock_all(struct session *s, struct err *err) MRD_CHECKED;
/* Lowers *io_until, below which the open transaction must commit, to the time at which the session
 * may lose its locks. 55000 if it has lost them. */
enum status session_bound_commit(struct session *s, tstamp *io_until, struct err *err) MRD_CHECKED;

#endif
