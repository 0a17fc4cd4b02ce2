/*
 * session_trigger.h - the session's side of triggers: their calls, TRUNCATE, and deferred events.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_TRIGGER_H
#define MRD_SQL_SESSION_TRIGGER_H

#include "sql/session/session_int.h"

enum trigger_mode session_trigger_mode(const struct session *s);
/* run_pool.fire */
enum status session_fire_trigger(void *session, const struct trigger_call *call,
                                 struct err *err) MRD_CHECKED;
/* Fires all deferred triggers, or those that SET CONSTRAINTS has made immediate. */
enum status session_fire_deferred(struct session *s, bool all, struct err *err) MRD_CHECKED;
/* As session_ddl(), with the TRUNCATE triggers of all tables that it empties. */
enum status session_truncate(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                             struct err *err) MRD_CHECKED;

#endif
