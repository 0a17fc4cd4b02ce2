/*
 * policy.h - row-level security in the catalog.
 *
 * A policy is an object whose parent is its table. Creating or changing one also writes a new
 * version of the table (RS3). Pure functions over a snapshot.
 */
#ifndef MRD_SQL_CATALOG_POLICY_H
#define MRD_SQL_CATALOG_POLICY_H

#include "sql/catalog/catalog.h"
#include "sql/parse/ast_policy.h"

#define ROW_POLICY_PREFIX "s:"

enum { ROW_POLICIES_MAX = 1000, ROW_POLICY_ROLES_MAX = 1000 }; /* of a table; of a policy */

struct row_policy {
    enum policy_command command;
    bool restrictive;
    const uint32_t *roles; /* ids, or ACL_PUBLIC alone */
    size_t n_roles;
    /* Each is `SELECT 1 FROM table WHERE condition`, stored as a view's query is; or NULL. */
    const struct view_def *using, *check;
};

/* The policies of one table, in order of name. */
struct row_policies {
    const struct object *const *items;
    size_t n;
};

struct row_policies row_policies_of(const struct catalog *c, uint32_t table);
/* Returns NULL if the table has no policy of that name. */
const struct object *row_policy_find(const struct catalog *c, uint32_t table, const char *name);

static inline const char *row_policy_name(const struct object *o)
{
    return o->name + strlen(ROW_POLICY_PREFIX);
}
const char *policy_command_name(enum policy_command command); /* "ALL", "SELECT" ... */

/* Returns whether the role is subject to the policies of the object, which need not be a table. */
bool row_security_applies(const struct catalog *c, uint32_t role, const struct object *o);
/* Raises 42501 if it is. `reader` names a way to read rows that cannot apply policies. */
enum status row_security_refuse(const struct catalog *c, uint32_t role, const struct object *o,
                                const char *reader, struct err *err) MRD_CHECKED;

/* Returns whether the policy applies to the role, directly or through a membership. */
bool row_policy_is_for(const struct catalog *c, const struct row_policy *p, uint32_t role);
bool row_policy_lists(const struct row_policy *p, uint32_t role);

#endif
