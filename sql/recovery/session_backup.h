/*
 * session_backup.h - runs the statements for backup, restore and disaster recovery.
 *
 * session_backup.c holds the table of handlers, one row for each verb of ast_backup.h, and checks
 * what all have in common: the role has the right, the options are known, and a statement that
 * changes something is outside a transaction block. For sql/session only. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_BACKUP_H
#define MRD_SQL_SESSION_BACKUP_H

#include "sql/catalog/database_ancestry.h"
#include "sql/parse/ast_backup.h"
#include "sql/session/session_int.h"

enum status session_backup_stmt(struct session *s, const struct backup_stmt *t,
                                const struct row_out *out, char *tag, size_t tag_size,
                                struct err *err) MRD_CHECKED;
/* The result columns, in mem. *out_n is 0 for a statement that returns no rows. */
void session_backup_columns(const struct backup_stmt *t, struct arena *mem,
                            struct column_desc **out, size_t *out_n);

/* backup_source.c: lets the backup jobs of db->opts.backups read the catalog. */
void session_serve_backups(struct sql_database *db);

/* For the handlers. */

struct backup_column {
    const char *name; /* NULL ends a list */
    enum sql_type type;
};

/* Returns the name of the statement's database, and its id of today or 0. */
const char *backup_stmt_database(const struct session *s, const struct backup_stmt *t,
                                 uint32_t *out_id);
/* The same, with the ids under which the database's backups are filed. */
const char *backup_stmt_ancestry(const struct session *s, const struct backup_stmt *t,
                                 struct ancestry *out);
/* Does the session's role have the privileges of this one? Superusers have those of all. */
bool session_has_role(const struct session *s, uint32_t role);
/* Returns NULL if the option is absent. */
const struct backup_option *backup_stmt_option(const struct backup_stmt *t, const char *name);
/* These leave *io as it is if the option is absent. 22023: its value is invalid. */
enum status backup_stmt_boolean(const struct backup_stmt *t, const char *name, bool *io,
                                struct err *err) MRD_CHECKED;
enum status backup_stmt_duration(const struct backup_stmt *t, const char *name, int64_t *io_ns,
                                 struct err *err) MRD_CHECKED;
enum status backup_stmt_text(const struct backup_stmt *t, const char *name, const char **io,
                             struct err *err) MRD_CHECKED;
/* Evaluates AS OF SYSTEM TIME. *out is 0 if the clause is absent. */
enum status backup_stmt_as_of(struct session *s, const struct backup_stmt *t, tstamp *out,
                              struct err *err) MRD_CHECKED;
/* Waits until the job has ended, and returns its error. Cancelling the statement cancels the job;
 * a client that disconnects leaves it running. */
enum status backup_stmt_wait(struct session *s, uint64_t job, struct err *err) MRD_CHECKED;
/* Implements func_catalog.is_own_job. */
bool session_is_own_job(void *session, const char *kind, struct bytes args);
/* Implements func_catalog.job_warnings. */
const char *session_job_warnings(void *session, const struct job *job, struct arena *mem);

#endif
