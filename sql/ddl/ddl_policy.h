/*
 * ddl_policy.h - schema changes about row-level security. For sql/ddl only.
 */
#ifndef MRD_SQL_DDL_POLICY_H
#define MRD_SQL_DDL_POLICY_H

#include "sql/catalog/policy.h"
#include "sql/ddl/ddl_int.h"

/* CREATE, ALTER, DROP and COMMENT ON POLICY. It checks privileges itself. */
enum status ddl_policy(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* ALTER TABLE ... ROW LEVEL SECURITY. The caller writes the table. */
enum status ddl_set_row_security(struct change *c, struct table *t, enum row_security_change how,
                                 struct err *err) MRD_CHECKED;
/* DROP OWNED: removes the roles from all policies, and drops those that are left without any. */
enum status ddl_drop_policy_roles(struct change *c, const uint32_t *roles, size_t n,
                                  struct err *err) MRD_CHECKED;
/* Returns "policy p on table t". */
const char *ddl_show_policy(const struct change *c, const struct object *policy);

#endif
