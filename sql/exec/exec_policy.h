/*
 * exec_policy.h - the checks of row-level security that raise an error. Thread: the statement's.
 */
#ifndef MRD_SQL_EXEC_POLICY_H
#define MRD_SQL_EXEC_POLICY_H

#include "sql/bind/policies.h"
#include "sql/exec/exec_int.h"

/* Raises 42501 unless the row passes what the policies ask at this point. n is a DML node. */
enum status policies_check(struct node *n, enum policy_point point, const struct datum *row,
                           struct err *err) MRD_CHECKED;

#endif
