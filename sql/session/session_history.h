/*
 * session_history.h - SHOW HISTORY table [FROM 'time' [TO 'time']].
 *
 * It is a show_stmt whose `arg` is the table. `of.schema` is the start and `of.name` the end; each
 * may be NULL. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_HISTORY_H
#define MRD_SQL_SESSION_SESSION_HISTORY_H

#include "sql/session/session_int.h"

bool show_is_history(const struct show_stmt *t);
enum status session_show_history(struct session *s, const struct show_stmt *t,
                                 const struct row_out *out, struct err *err) MRD_CHECKED;

#endif
