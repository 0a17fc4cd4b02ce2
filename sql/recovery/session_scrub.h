/* session_scrub.h - ALTER CLUSTER SCRUB, a handler of session_backup.c. Thread: the session's. */
#ifndef MRD_SQL_SESSION_SCRUB_H
#define MRD_SQL_SESSION_SCRUB_H

#include "sql/recovery/session_backup.h"

extern const struct backup_column session_scrub_columns[];

enum status session_scrub(struct session *s, const struct backup_stmt *t, const struct row_out *out,
                          struct err *err) MRD_CHECKED;

#endif
