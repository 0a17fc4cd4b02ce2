/*
 * guest_session.h - a session that reads in the transaction of a job or a schema change.
 *
 * See sql/exec/exec_guest.h. To itself it is in a read-only transaction, so it keeps its catalog,
 * takes no snapshots and writes nothing. The savepoints and timeouts of the transaction stay the
 * host's. Thread: the host's.
 */
#ifndef MRD_SQL_SESSION_GUEST_SESSION_H
#define MRD_SQL_SESSION_GUEST_SESSION_H

#include "sql/exec/exec_guest.h"
#include "sql/session/session.h"

/* `database` is as in struct guest_factory. */
struct guest_factory guest_sessions(struct sql_database *db, uint32_t database);
/* Those for a statement of the session. In a restore, their functions may call nextval() and
 * setval(), which then change no sequence. */
struct guest_factory guests_of_session(const struct session *s);
/* Changes the options of a guest's statement so that it reads as the host does. */
void guest_adjust_run(const struct session *s, struct run_options *io);

/* session.c: opens a session without a client, and without any check. */
enum status session_open_inside(struct sql_database *db, const struct session_options *opts,
                                uint32_t database, struct session **out,
                                struct err *err) MRD_CHECKED;
/* For a session without a client that runs the code of a table's owner. A superuser's code does not
 * get the search path that another owner of the database has chosen, nor that role's objects by
 * name. Sets owner->stored_author. */
enum status guest_guard_path(struct session *s, const struct catalog *c, struct func_user *owner,
                             struct err *err) MRD_CHECKED;
/* session_sequence.c: from now on, nextval() and setval() change only what the session sees. */
void session_feign_sequences(struct session *s);

/* Returns whether the session's database is being restored, and will get this name. */
bool session_awaits_name(const struct session *s, const char *name);

#endif
