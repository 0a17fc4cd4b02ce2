/*
 * session_role.h - the roles of a session, for work that outlasts a check. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_ROLE_H
#define MRD_SQL_SESSION_SESSION_ROLE_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/role_chain.h"
#include "sql/func/func.h"
#include "sql/session/dropped_access.h"

struct session;
struct txn_patience;

struct session_roles {
    struct catalog *by; /* the newest that it has seen, for roles; a reference, or NULL */
    struct dropped_access dropped;
    uint64_t version;       /* of the settings that it goes by */
    uint32_t login;         /* the role that has connected; 0: no catalog has said it yet */
    bool trusted;           /* there is no role of its name: it is the first superuser */
    uint32_t definer;       /* the owner of the running SECURITY DEFINER function; or 0 */
    uint32_t job_owner;     /* in a job's session, the session_user of its routines; or 0 */
    struct func_user shown; /* names: heap */
};

/* Returns the roles that the client has chosen. SECURITY DEFINER does not change them. */
struct role_chain session_role_chain(const struct session *s);
/* Returns the name by which the client has chosen the current one. */
const char *session_chosen_role(const struct session *s);
/* Returns a reference to the last catalog that the node saw, if no leader confirms one in time and
 * it makes the current role a superuser. Otherwise NULL: other roles need current privileges. */
struct catalog *session_last_catalog_for_superuser(struct session *s,
                                                   const struct txn_patience *how);
/* Takes the session's roles from the last catalog that the node saw, without waiting. */
void session_use_last_roles(struct session *s);

#endif
