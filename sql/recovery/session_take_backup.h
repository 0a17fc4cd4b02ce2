/*
 * session_take_backup.h - BACKUP, VERIFY BACKUP, SHOW BACKUPS and the statements on schedules, as
 * handlers for session_backup.c. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_TAKE_BACKUP_H
#define MRD_SQL_SESSION_TAKE_BACKUP_H

#include "sql/recovery/session_backup.h"

extern const struct backup_column take_backup_columns[], verify_backup_columns[];
extern const struct backup_column show_backups_columns[], show_schedules_columns[];

enum status session_take_backup(struct session *s, const struct backup_stmt *t,
                                const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_verify_backup(struct session *s, const struct backup_stmt *t,
                                  const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_show_backups(struct session *s, const struct backup_stmt *t,
                                 const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_create_schedule(struct session *s, const struct backup_stmt *t,
                                    const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_drop_schedule(struct session *s, const struct backup_stmt *t,
                                  const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_show_schedules(struct session *s, const struct backup_stmt *t,
                                   const struct row_out *out, struct err *err) MRD_CHECKED;

/* Before SET PLACEMENT: only a superuser may set a residency that would make backups fail. */
enum status session_check_backed_up(struct session *s, const struct policy *policy,
                                    struct err *err) MRD_CHECKED;
/* After SET PLACEMENT: warns of each schedule that cannot store rows with this policy. */
void session_warn_of_schedules(struct session *s, const struct policy *policy);

#endif
