/*
 * roles.h - who there is, and who belongs to whom.
 *
 * A role is an object of the catalog like others; names of roles are a set of their own. Some are there without a row: the superuser from
 * whom all comes, until it is altered; pg_database_owner, to whom the schema public belongs; pg_monitor, pg_read_all_stats,
 * pg_signal_backend, pg_read_all_data, pg_write_all_data and the roles for backups and restores,
 * which are there to be granted. Pure functions over a snapshot; no threads.
 */
#ifndef MRD_SQL_ROLES_H
#define MRD_SQL_ROLES_H

#include "sql/catalog/catalog.h"
#include "sql/func/func.h"

#define ROLES_SUPERUSER      "postgres"
#define ROLES_DATABASE_OWNER "pg_database_owner"
#define ROLES_UNOWNED        "pg_unowned"

/* As func_user.stored_author: a superuser computes or validates stored values, and is not yet inside
 * an interpreted function. */
#define ROLES_NO_AUTHOR UINT32_MAX

/* Those who have the rights of the second to fourth may see what others' sessions do, or end them. */
enum {
    ROLES_DATABASE_OWNER_ID = 11,
    ROLES_MONITOR_ID,
    ROLES_READ_ALL_STATS_ID,
    ROLES_SIGNAL_BACKEND_ID,
    ROLES_READ_ALL_DATA_ID,
    ROLES_WRITE_ALL_DATA_ID,
    ROLES_BACKUP_CLUSTER_ID,
    ROLES_BACKUP_OWN_DATA_ID,
    ROLES_RESTORE_OWN_DATA_ID,
    ROLES_UNOWNED_ID,   /* owns restored copies whose code must get nobody's rights */
    ROLES_BUILT_IN = 11 /* with the superuser */
};

/* As this user, or NULL, knows them: whom the server trusts without a role of his name is the superuser, under that name. NULL: there is
 * none. */
const struct object *roles_find(const struct catalog *c, const struct func_user *user,
                                const char *name);
const char *roles_name(const struct catalog *c, const struct func_user *user, uint32_t id);
const struct object *roles_by_id(const struct catalog *c, uint32_t id);
/* One after the other; *io begins at 0. NULL: that was the last one. */
const struct object *roles_next(const struct catalog *c, size_t *io);

/* The table's owner, as whom its defaults, checks and indexes are computed where he has not asked for it himself: he has written them.
 * on_behalf: whose statement it is; NULL: a job's. Borrows names from both. */
struct func_user roles_owner_of(const struct catalog *c, const struct table *t,
                                const struct func_user *on_behalf);

bool role_has(const struct object *role, enum role_attribute attribute);
/* False for a role that is gone. */
bool roles_is_superuser(const struct catalog *c, uint32_t id);
/* Is it that role, or a member of it, or a member of a member? */
bool roles_is_member(const struct catalog *c, uint32_t id, uint32_t of);
/* The same as far as rights go: a role without INHERIT has those of others only after SET ROLE. Superusers have all. */
bool roles_has_rights_of(const struct catalog *c, uint32_t id, uint32_t of);
/* May it let others into the role? */
bool roles_may_grant(const struct catalog *c, uint32_t id, uint32_t role);

#endif
