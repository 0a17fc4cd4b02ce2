/*
 * session_notify.h - LISTEN, UNLISTEN and NOTIFY, which take effect when their transaction commits.
 *
 * For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_SESSION_NOTIFY_H
#define MRD_SQL_CHANGES_SESSION_NOTIFY_H

#include "sql/session/session_int.h"

enum { NOTIFY_QUEUED_BYTES_MAX = 64 * 1024 * 1024 }; /* of one transaction */

/* Queues a LISTEN, UNLISTEN or NOTIFY statement. */
enum status session_notify_stmt(struct session *s, const struct maintenance_stmt *t, char *tag,
                                size_t tag_size, struct err *err) MRD_CHECKED;
/* Implement func_catalog.notify and func_catalog.listening. */
enum status session_notify(void *session, struct bytes channel, struct bytes payload,
                           struct err *err) MRD_CHECKED;
const char *session_listening(void *session, size_t i);

/* Going back to a mark drops what was queued since. Mark 0 drops everything. */
size_t session_notify_mark(const struct session *s);
void session_notify_go_back(struct session *s, size_t mark);

/* True if something is queued, and the open transaction can write it. Its commit is then enclosed
 * in the next two calls; otherwise session_notify_commit() follows it. */
static inline bool session_txn_notifies(const struct session *s)
{
    return s->notifies != NULL && s->txn != NULL && s->mode == TXN_READ_WRITE && !s->no_writes;
}
enum status session_notify_begin_commit(struct session *s, struct err *err) MRD_CHECKED;
void session_notify_end_commit(struct session *s, bool committed);
/* Commits what is queued in a transaction of its own. */
enum status session_notify_commit(struct session *s, struct err *err) MRD_CHECKED;

#endif
