/*
 * audit_content.h - what the audit stream says about a statement.
 *
 * It is taken from the syntax tree field by field, never from the text, so that no password, key or
 * value of a row can get into the stream. Pure functions.
 */
#ifndef MRD_SQL_SESSION_AUDIT_CONTENT_H
#define MRD_SQL_SESSION_AUDIT_CONTENT_H

#include "base/audit_record.h"

struct func_user;
struct role_name;
struct stmt;

/* Returns whether the statement changes the schema or administers the cluster. */
bool audit_covers(const struct stmt *stmt);
/* Sets the event of such a statement, and adds its fields. `who` resolves CURRENT_USER. */
void audit_describe(struct audit_record *r, const struct stmt *stmt, const struct func_user *who);
/* Returns the name that a statement means, also by CURRENT_USER, SESSION_USER or PUBLIC. */
const char *audit_role_text(const struct role_name *r, const struct func_user *who);

#endif
