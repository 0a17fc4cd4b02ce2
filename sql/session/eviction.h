/*
 * eviction.h - schema changes that a session must not be able to hold off.
 *
 * An open transaction could put off the drop of its database, the removal of its own role's
 * privileges, or a superuser's change of any role, for as long as it likes. So after a second such
 * a change ends the sessions in its way, as far as pg_terminate_backend() could. Thread: the
 * session's.
 */
#ifndef MRD_SQL_SESSION_EVICTION_H
#define MRD_SQL_SESSION_EVICTION_H

#include "sql/session/session_int.h"

/* ddl_run() for any change outside a transaction block. A shorter lock_timeout ends it first.
 * DROP DATABASE WITH (FORCE) then ends the database's other sessions too. */
enum status eviction_run(struct session *s, const struct ddl_env *env, const struct stmt *stmt,
                         tstamp *out_ts, struct err *err) MRD_CHECKED;
/* Notes the name of the session's database, and ends the session (57P01) if another has taken the
 * name that it connected to. A pooled connection would otherwise go on using the retired one. `all`
 * has all databases. */
enum status eviction_follow_database(struct session *s, const struct catalog *all,
                                     struct err *err) MRD_CHECKED;
/* Ends those of such sessions that start no statement, such as listeners. Any thread. */
void eviction_round(struct sql_database *db);
/* Ends the sessions of all nodes that are idle in a transaction which began before that time. */
void eviction_end_transactions(struct session *s, tstamp before);

#endif
