/*
 * session_audit.h - audits what has no plan, such as the reads of a watch or a restore.
 * Thread: a trail is made by its session's, and then used by one at a time.
 */
#ifndef MRD_SQL_SESSION_SESSION_AUDIT_H
#define MRD_SQL_SESSION_SESSION_AUDIT_H

#include "sql/catalog/catalog.h"

struct audit_trail;
struct qual_name;
struct routine;
struct session;

/* Copies who the session is now. Returns NULL without --audit; the other calls accept that. */
struct audit_trail *audit_trail_new(const struct session *s);
/* Logs that the table's changes are read, if `c` has it audited and the trail has not logged it. */
void audit_trail_note(void *trail, const struct catalog *c, uint32_t table);
void audit_trail_free(void *trail);
/* Logs that a change stream reads the table. */
void session_audit_changes(void *session, uint32_t table);
/* The same for a table that may exist only in `then`. Returns false if it is not audited, but may
 * come to be. */
bool session_audit_slot(void *session, const struct catalog *then, uint32_t table);

/* Writes these fields as a line of the server log, but not to the audit stream. */
void session_log_audit(const struct session *s, const char *what);

/* For run_pool.audit. Logs the reads of a function that no statement's plan lists: one that
 * computes a stored value, or validates rows. */
void session_audit_routine(void *session, const struct routine *r);

/* These three do nothing without --audit. */
/* Logs a change that is not a schema change. `name` may be NULL. */
void session_audit_object(const struct session *s, const char *tag, const struct qual_name *name);
/* Logs that EXPLAIN has searched a table for violations, if it is audited. */
void session_audit_explained(const struct session *s, uint32_t table);
/* Logs that a restore copies a table of the catalog `then`, if it is audited there or today. */
void session_audit_restored(const struct session *s, const struct catalog *then,
                            const struct object *table);

#endif
