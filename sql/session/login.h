/*
 * login.h - what host rules need to know about roles and databases before there is a session.
 *
 * The queries read the last catalog that the node has seen, so call sql_login() first. Without a
 * catalog they return false. Thread: any.
 */
#ifndef MRD_SQL_SESSION_LOGIN_H
#define MRD_SQL_SESSION_LOGIN_H

#include "sql/session/session.h"

/* Returns whether `user` is `role` or a member of it, directly or not. Being a superuser does not
 * count. */
bool sql_login_is_member(struct sql_database *db, const char *user, const char *role);
bool sql_login_has_database(struct sql_database *db, const char *name);

/* Marks a login that was granted for reasons that its session cannot check again. If the login is
 * stale, the session then has to reconnect once the catalog is current. */
static inline void sql_login_forbid_confirming(struct sql_login *login)
{
    login->may_login &= !login->stale;
}

#endif
