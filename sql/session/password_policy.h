/*
 * password_policy.h - enforces passwordcheck.min_password_length. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_PASSWORD_POLICY_H
#define MRD_SQL_SESSION_PASSWORD_POLICY_H

#include "base/status.h"

struct role_stmt;
struct session;

/* Returns 22023 if the statement sets a password that is too short, and 42501 if a role other than
 * a superuser sets a verifier, whose password cannot be measured. */
enum status password_policy_check(struct session *s, const struct role_stmt *stmt,
                                  struct err *err) MRD_CHECKED;

#endif
