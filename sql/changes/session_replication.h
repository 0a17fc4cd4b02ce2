/*
 * session_replication.h - the replication protocol's commands, and the functions of replication.
 * For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_SESSION_REPLICATION_H
#define MRD_SQL_CHANGES_SESSION_REPLICATION_H

#include "sql/changes/slots.h"

/* Runs a text for which command_begins() is true, and completes it in the session's sink. */
enum status session_replication_command(struct session *s, const char *text,
                                        struct err *err) MRD_CHECKED;
/* replication_sender.c: START_REPLICATION. Returns when the client ends the stream. */
enum status session_send_changes(struct session *s, const struct command *c,
                                 struct err *err) MRD_CHECKED;
/* replication_functions.c */
extern const struct func_replication session_replication_functions;

/* Implements func_catalog.system_identifier. */
enum status session_system_identifier(void *session, int64_t *out, struct err *err) MRD_CHECKED;

#endif
