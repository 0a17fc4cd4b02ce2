/*
 * session_notify.h - LISTEN, UNLISTEN and NOTIFY, which take effect when their transaction commits.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_SESSION_NOTIFY_H
#define MRD_SQL_CHANGES_SESSION_NOTIFY_H

#include "sql/session/session_int.h"

enum { NOTIFY_QUEUED_BYTES_MAX = 64 * 1024 * 1024 }; /* of one transaction */

/* Each queues its statement. A NULL channel is UNLISTEN *. */
enum status session_listen(struct session *s, const char *channel, struct err *err) MRD_CHECKED;
enum status session_unlisten(struct session *s, const char *channel, struct err *err) MRD_CHECKED;
enum status session_notify_stmt(struct session *s, const struct maintenance_stmt *t,
                                struct err *err) MRD_CHECKED;
/* Implement func_catalog.notify and func_catalog.listening. */
enum status session_notify(void *session, struct bytes channel, struct bytes payload,
                           struct err *err) MRD_CHECKED;
const char *session_listening(void *session, size_t i);

/* These implement the hooks for actions in struct session_hooks. */
size_t session_notify_mark(const struct session *s);
void session_notify_go_back(struct session *s, size_t mark);
enum status session_notify_begin_commit(struct session *s, struct err *err) MRD_CHECKED;
void session_notify_end_commit(struct session *s, bool committed);
/* Commits what is queued in a transaction of its own. */
enum status session_notify_commit(struct session *s, struct err *err) MRD_CHECKED;

#endif
