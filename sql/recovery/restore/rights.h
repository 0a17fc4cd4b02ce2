/*
 * rights.h - what a role that is no superuser may restore.
 *
 * The job runs as a superuser, so the statement admits only what the role could create and read
 * today by itself (RT10). Thread: the source's.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_RIGHTS_H
#define MRD_SQL_RECOVERY_RESTORE_RIGHTS_H

#include "recovery/format/folder.h"
#include "sql/recovery/restore/check.h"

/* 42501 unless every entry of the destination refuses files that were not made with its key. */
enum status restore_require_keys(const struct backup_folder *folder, struct err *err) MRD_CHECKED;
/* 42501 unless the request's role may restore these tables or schemas of its own database. */
enum status restore_check_rights(const struct restore_check *c, struct err *err) MRD_CHECKED;

#endif
