/*
 * session_outbox.h - how a session gets the means to send asynchronous messages to its client.
 */
#ifndef MRD_SQL_SESSION_SESSION_OUTBOX_H
#define MRD_SQL_SESSION_SESSION_OUTBOX_H

#include "sql/changes/stream/outbox.h"

struct session;

/* Returns the session's outbox, which is made at the first call. It is borrowed until the session
 * closes; other threads take a reference. 0A000 if the session has no client connection, 53000 if
 * file descriptors are short. Thread: the session's. */
enum status session_outbox(struct session *s, struct outbox **out, struct err *err) MRD_CHECKED;

#endif
