/*
 * session_cluster_restore.h - the handlers of RESTORE CLUSTER and of the statements that change the
 * cluster's mode, for session_backup.c. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_CLUSTER_RESTORE_H
#define MRD_SQL_SESSION_CLUSTER_RESTORE_H

#include "sql/recovery/session_backup.h"

/* The result of RESTORE CLUSTER and ALTER CLUSTER PROMOTE. */
extern const struct backup_column session_restored_columns[];

enum status session_restore_cluster(struct session *s, const struct backup_stmt *t,
                                    const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_promote(struct session *s, const struct backup_stmt *t,
                            const struct row_out *out, struct err *err) MRD_CHECKED;
/* ALTER CLUSTER SET READ ONLY and SET READ WRITE. */
enum status session_set_cluster_mode(struct session *s, const struct backup_stmt *t,
                                     const struct row_out *out, struct err *err) MRD_CHECKED;

#endif
