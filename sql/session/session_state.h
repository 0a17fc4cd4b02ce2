/*
 * session_state.h - reports to the client what its session would lose with the connection.
 *
 * A driver that reconnects needs this to restore the session or to refuse to continue. Three
 * parameters are sent as ParameterStatus messages before ReadyForQuery, when they change:
 *
 *   meridian_session_settings  ASCII SQL that restores all settings that the session has changed,
 *                              including its role. Empty if there are none.
 *   meridian_session_objects   What cannot be restored, as a list for an error message: temporary
 *                              objects, advisory locks and so on. Empty if there is nothing.
 *   meridian_session_pending   "on" while an open transaction would change either one by
 *                              committing. The first two change only between transactions.
 *
 * meridian_session_seeded is sent once the session has called setseed(). It is not one of the
 * objects, because a pool may go on using such a session.
 *
 * Two more are sent once, and cover the settings that the session got from its role or database.
 * If the first differs on a new connection, the driver runs the new second and the old first one.
 *
 *   meridian_session_defaults     ASCII SQL that sets them to their values at the start.
 *   meridian_session_no_defaults  The same for the values that they would have had otherwise.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_STATE_H
#define MRD_SQL_SESSION_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "sql/session/hidden_writes.h"

struct session;
struct sql_sink;

/* libpq drops the connection at a ParameterStatus of more than 30,000 bytes. Longer settings are
 * reported as an object that cannot be restored. */
enum { SESSION_RESTORE_SQL_MAX = 16 * 1024 };

/* Zeroed memory describes a new session. */
struct session_state_report {
    uint64_t settings_version; /* settings_version() when `restore_sql` was made */
    struct buf restore_sql;    /* as it will be if the open transaction commits */
    bool settings_too_long;
    bool settings_unsent; /* restore_sql differs from sent_sql */
    struct buf sent_sql;
    unsigned sent_objects; /* a bit for each kind */
    bool sent_pending;
    bool resend;         /* the last report may not have reached the client */
    struct buf defaults; /* pairs of strings: a name and its built-in value; until they are sent */
    bool sent_defaults;
    bool seeded, sent_seeded;
    struct hidden_writes hidden_writes;
};

/* Call the first before a stored default is applied, and the second if the client overrides it. */
void session_note_default(struct session *s, const char *name);
void session_forget_default(struct session *s, const char *name);

/* Returns whether it has any of those objects but statements made by PREPARE. */
bool session_has_own_objects(const struct session *s);

void session_report_state(struct session *s, const struct sql_sink *sink);
void session_state_report_fini(struct session_state_report *r);

#endif
