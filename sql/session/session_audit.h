/*
 * session_audit.h - audits reads that go on after their statement, such as those of a watch.
 * Thread: a trail is made by its session's, and then used by one at a time.
 */
#ifndef MRD_SQL_SESSION_SESSION_AUDIT_H
#define MRD_SQL_SESSION_SESSION_AUDIT_H

#include "sql/catalog/catalog.h"

struct audit_trail;
struct session;

/* Copies who the session is now. Returns NULL without --audit; the other calls accept that. */
struct audit_trail *audit_trail_new(const struct session *s);
/* Logs that the table's changes are read, if `c` has it audited and the trail has not logged it. */
void audit_trail_note(void *trail, const struct catalog *c, uint32_t table);
void audit_trail_free(void *trail);

#endif
