/*
 * audit_stream.h - what a session writes to the audit stream (base/audit_file.h).
 *
 * An action is recorded before it runs, so that a crash cannot hide it. A later record "outcome"
 * refers to it by number. All calls do nothing on a node without a stream. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_AUDIT_STREAM_H
#define MRD_SQL_SESSION_AUDIT_STREAM_H

#include "base/audit_file.h"
#include "sql/catalog/role_chain.h"

struct session;
struct sql_database;
struct stmt;

/* Who acts. The strings are borrowed. */
struct audit_actor {
    int64_t session;
    const char *client, *user, *session_user, *role, *database;
};
/* Returns the current role. For row expiry that is the table's owner, whose rules it follows. */
const char *audit_role_of_session(const struct session *s);
struct audit_actor audit_actor_of(const struct session *s);
void audit_put_actor(struct audit_record *r, const struct audit_actor *who);

/* These return the number of the record, or 0 if there is none. The functions below accept 0. */
int64_t audit_begin_statement(const struct session *s, const struct stmt *stmt);
int64_t audit_begin_slot(const struct session *s, const char *event, const char *slot);

/* Records how an action has ended that is not part of a transaction. */
void audit_end_action(const struct session *s, int64_t seq, enum status st, const struct err *err);
/* The same for a schema change. If its transaction is still open, the record waits for that. */
void audit_end_change(struct session *s, int64_t seq, bool changed, enum status st,
                      const struct err *err);

/* `n` counts the open savepoints from 1. */
void audit_savepoint_set(struct session *s, size_t n);
/* Savepoint 0 is the start of the transaction. */
void audit_rolled_back_to(struct session *s, size_t n);
void audit_commit_ended(struct session *s, enum status st, const struct err *err);

/* Records the session's roles if they differ from those of the last call. */
void audit_roles(struct session *s, struct role_chain now);
void audit_denied(const struct session *s, const char *message);
/* `fields` is "RIGHT=table ... via=way", as the server log has it. */
void audit_table_access(struct logger *log, const struct audit_actor *who, const char *fields);

void audit_session_close(struct session *s);

/* Brings the metrics of the node's stream up to date. Thread: any. */
void audit_publish_metrics(const struct sql_database *db);

#endif
