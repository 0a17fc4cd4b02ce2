/*
 * explain_change.h - EXPLAIN of a schema change: runs it dry (sql/ddl/dry_run.h), and returns what
 * it would do as rows. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_EXPLAIN_CHANGE_H
#define MRD_SQL_SESSION_EXPLAIN_CHANGE_H

#include "sql/session/session_int.h"

enum status explain_change(struct session *s, const struct explain_stmt *how, bool as_json,
                           const struct row_out *out, struct err *err) MRD_CHECKED;

/* session_ddl.c: makes the checks of session_ddl() and then a dry run, also where the session may
 * not write. */
enum status session_dry_run(struct session *s, const struct stmt *stmt, struct dry_run *dry,
                            struct err *err) MRD_CHECKED;
/* session_schema.c: the same for CREATE SCHEMA, with the objects in it. */
enum status session_dry_run_schema(struct session *s, const struct stmt *stmt, struct dry_run *dry,
                                   struct err *err) MRD_CHECKED;
/* session_utility.c: checks the setting or the password that a role statement stores. */
enum status session_check_role_values(struct session *s, const struct stmt *stmt,
                                      struct err *err) MRD_CHECKED;
/* session_temp.c: returns the bytes that a session's temporary tables may have. */
size_t session_temp_storage(const struct session *s);

#endif
