/*
 * session_role.h - the roles of a session, for work that outlasts a check. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_ROLE_H
#define MRD_SQL_SESSION_SESSION_ROLE_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/role_chain.h"

struct session;
struct txn_patience;

/* The role that a setting has meant since it was set, whatever that is called today. */
struct chosen_role {
    char name[CATALOG_NAME_MAX + 1];
    uint32_t id; /* 0: none is known */
};

/* Returns the roles that the client has chosen. SECURITY DEFINER does not change them. */
struct role_chain session_role_chain(const struct session *s);
/* Returns a reference to the last catalog that the node saw, if no leader confirms one in time and
 * it makes the current role a superuser. Otherwise NULL: other roles need current privileges. */
struct catalog *session_last_catalog_for_superuser(struct session *s,
                                                   const struct txn_patience *how);

#endif
