/*
 * ddl_role_locks.h - the locks that keep an open change of roles within its author's rights.
 *
 * A role's descriptor lists its groups, so whoever manages a group can write the descriptor of any
 * role. Those who only read a role therefore do not lock the descriptor against writers. They share
 * a lock on its attributes, or on one of its memberships, and only a change that alters those
 * attributes or ends that membership takes it exclusively. Thread: the change's.
 */
#ifndef MRD_SQL_DDL_DDL_ROLE_LOCKS_H
#define MRD_SQL_DDL_DDL_ROLE_LOCKS_H

#include "sql/ddl/ddl_int.h"

/* Returns false before cluster version 3. Release 0.2.0 knows neither these locks nor the check of
 * role_cycles.h, so a change must then lock every role that it has read. */
bool ddl_has_role_locks(const struct change *c);
/* The change relies on the attributes of this role. */
void ddl_rely_on_attributes(const struct change *c, uint32_t role);
/* The change relies on the memberships that give `member` the admin option on `role`. */
void ddl_rely_on_admin_option(const struct change *c, uint32_t member, uint32_t role);
/* Adds the rows to lock exclusively for replacing `was` by `is`. */
void ddl_add_role_locks(const struct object *was, const struct object *is, struct uses *io_rows);

#endif
