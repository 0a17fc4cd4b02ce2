/*
 * session_role.h - the roles of a session, for work that outlasts a check. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_ROLE_H
#define MRD_SQL_SESSION_SESSION_ROLE_H

#include "sql/catalog/role_chain.h"

struct session;

/* Returns the roles that the client has chosen. SECURITY DEFINER does not change them. */
struct role_chain session_role_chain(const struct session *s);

#endif
