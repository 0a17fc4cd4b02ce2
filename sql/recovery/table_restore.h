/*
 * table_restore.h - RESTORE TABLE, SCHEMA and DATABASE: the statement and its job.
 *
 * The statement resolves names, checks what it can, and waits for the job. The job runs SQL in a
 * session of its own. docs/internals/recovery.md has the phases and the invariants RT1 to RT11.
 *
 * Thread: the statement runs on its session's, and the rest on the job's (job_task.h).
 */
#ifndef MRD_SQL_TABLE_RESTORE_H
#define MRD_SQL_TABLE_RESTORE_H

#include "sql/ddl/ddl.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/later_positions.h"
#include "sql/recovery/restore/source.h"
#include "sql/recovery/restore/spec.h"
#include "sql/recovery/session_backup.h"
#include "txn/jobs/job_task.h"

#define TABLE_RESTORE_JOB_KIND "table restore"

/* table_restore_statement.c */
extern const struct backup_column table_restore_columns[];
enum status table_restore_statement(struct session *s, const struct backup_stmt *t,
                                    const struct row_out *out, struct err *err) MRD_CHECKED;

/* table_restore_trial.c */
/* Tries to restore the schema of each database in the backups at `ts`, and warns of what fails. */
enum status table_restore_try_schemas(struct session *s, const char *destination,
                                      const char *cluster_id, tstamp ts,
                                      struct err *err) MRD_CHECKED;

/* table_restore_job.c */
void table_restore_register(struct sql_database *db);
/* Returns the status that makes the job, or a piece, fail or try again after this error. */
enum status table_restore_classify(enum status st, struct err *err) MRD_CHECKED;
/* Opens what the request reads from. The request must outlive the source. */
enum status table_restore_open_source(struct sql_database *db, const struct restore_spec *r,
                                      const struct txn_patience *how, struct restore_source **out,
                                      struct err *err) MRD_CHECKED;
/* Gives the source's roles and labels today's names. Opening does that if `r->same_cluster`. */
enum status table_restore_follow_renames(struct sql_database *db, const struct restore_spec *r,
                                         const struct txn_patience *how,
                                         struct restore_source *source,
                                         struct err *err) MRD_CHECKED;
struct restore_result {
    uint64_t n_rows;
    struct bytes warnings; /* lines; they point into the job */
};

/* Returns the lines with one more, as far as a job has room for it. */
struct bytes restore_add_warning(struct bytes lines, const char *line, struct arena *mem);
/* The job must be done. */
struct restore_result table_restore_result_of(const struct job *job);
/* Creates the job, and protects the history that it reads. */
enum status table_restore_create_job(struct sql_database *db, struct txn *t,
                                     const struct restore_spec *r, const char *description,
                                     uint64_t *out_job, struct err *err) MRD_CHECKED;

/* table_restore_limits.c. For roles that are not superusers; 53400, or 53200 for memory. */
enum status table_restore_check_share(struct txn *t, const struct restore_spec *r,
                                      struct err *err) MRD_CHECKED;
enum status table_restore_check_tablets(const struct session *s, const struct catalog *then,
                                        const struct restore_spec *r, struct err *err) MRD_CHECKED;
enum status table_restore_check_definitions(const struct session *s, const struct catalog *then,
                                            const struct restore_spec *r,
                                            struct err *err) MRD_CHECKED;
/* Estimates the job's memory. Its thread has no budget, so the waiting session reserves that. */
size_t table_restore_memory(const struct catalog *then, const struct restore_spec *r);

enum restore_phase { PHASE_CREATE, PHASE_LOAD, PHASE_FOREIGN_KEYS, PHASE_DONE };

struct dependent;
struct last_state;

struct restore_guard {
    struct ddl_guard of_changes;
    struct catalog *before;       /* of the database when the job began; a reference, or NULL */
    bool has_bound;               /* the transaction comes after those that create the objects */
    tstamp checked_from;          /* the catalog that has passed last */
    const struct dependent *part; /* that is being added, or NULL */
    bool is_outdated;             /* it has refused the present statement */
};

/* One attempt of the job. */
struct restore_run {
    struct sql_database *db;
    struct job_task *task;
    uint64_t job;
    struct arena mem;
    struct restore_spec request;
    struct restore_source *source;
    struct catalog *then;  /* the source's catalog of the request's database; a reference */
    struct catalog *named; /* `then` with the staged names; a reference, or NULL */
    bool *omitted;         /* for each object of `named`: it could not be created */
    /* For each of those, bit i says that its index i is not there for the staged objects. */
    uint64_t *omitted_indexes;
    uint64_t *late_indexes; /* likewise: the index is built after the rows */
    bool *is_late;          /* for each of those: see table_restore_late.h */
    bool postpones_parts;   /* defaults and checks are printed as statements of their own */
    struct later_positions later;
    const struct last_state *last_states; /* for a copy, of each of the request's tables; or NULL */
    struct session *session; /* of the first superuser, in the database that is written */
    struct restore_guard guard;

    /* The checkpoint. */
    enum restore_phase phase;
    uint32_t table;        /* the source's table that is being loaded */
    struct bytes after;    /* its last key that is loaded; empty: none is */
    uint64_t n_rows;       /* loaded so far, of all tables */
    struct bytes warnings; /* for the client, one a line */
    /* Those that remain, while `table` is loaded in pieces. n_rows then has none of its rows. */
    struct buf pieces;
};

/* table_restore_job.c: sets `run->later`, and warns of sequences that may repeat values. */
enum status restore_find_later_positions(struct restore_run *run, struct err *err) MRD_CHECKED;
/* After that: where `target` continues, which stands for the source's sequence `was`. */
enum status restore_find_position(struct restore_run *run, const struct object *was,
                                  const struct sequence *target, struct sequence_state *out,
                                  struct err *err) MRD_CHECKED;

/* table_restore_session.c: the job's session */
enum status restore_open_session(struct restore_run *run, struct err *err) MRD_CHECKED;
void restore_close_session(struct restore_run *run);
/* For the schema changes of staging.h. */
struct ddl_env restore_change_env(const struct restore_run *run);
enum status restore_sql(struct restore_run *run, const char *sql, struct err *err) MRD_CHECKED;
/* The statement's warnings become the restore's. */
enum status restore_sql_with_warnings(struct restore_run *run, const char *sql,
                                      struct err *err) MRD_CHECKED;
/* Runs a statement that may create `ix`, an index of `t` in the source's catalog `c`, so that it
 * keeps the settings that it has recorded. `ix` may be NULL. */
enum status restore_index_sql(struct restore_run *run, const char *sql, const struct catalog *c,
                              const struct table *t, const struct index *ix,
                              struct err *err) MRD_CHECKED;
/* The same if today's table `target` has rows. With skip_check, a build that takes too long for the
 * size of that table fails with 54000. */
enum status restore_build_index(struct restore_run *run, const char *sql, const struct catalog *c,
                                const struct table *t, const struct index *ix, uint32_t target,
                                struct err *err) MRD_CHECKED;
struct index_overrides {
    struct setting_override *items;
    size_t n;
};
/* Gives the session the settings that the table's indexes have recorded, and adds them to *io. */
void restore_enter_index_settings(struct restore_run *run, const struct catalog *c,
                                  const struct table *t, struct index_overrides *io);
void restore_leave_index_settings(struct restore_run *run, struct index_overrides *io);
/* Adds a line to the warnings. */
void restore_warn(struct restore_run *run, const char *fmt, ...) MRD_PRINTF(2, 3);
/* Returns what a warning may say of an error that rows may have caused. Warnings are stored in the
 * catalog, outside any residency. */
const char *restore_reason(struct restore_run *run, const struct err *why);
/* Warns that some OIDs in the rows of this table of the source could not be translated. */
void restore_warn_of_oids(struct restore_run *run, const struct table *t);
/* Finds the staged object that was made from the source's object with this id. It is valid until
 * the session's next statement. */
enum status restore_find_staged(struct restore_run *run, uint32_t id, const struct object **out,
                                struct err *err) MRD_CHECKED;
/* The same in the catalog that the session has already, so that earlier results stay valid. */
enum status restore_find_in_catalog(struct restore_run *run, uint32_t id, const struct object **out,
                                    struct err *err) MRD_CHECKED;
/* Runs fn in a transaction block, which commits only if this attempt is still the current one
 * (RT2). It is repeated after a conflict. The warnings of a failed try are forgotten. */
enum status restore_in_transaction(struct restore_run *run,
                                   enum status (*fn)(struct restore_run *run, void *arg,
                                                     struct err *err),
                                   void *arg, struct err *err) MRD_CHECKED;
/* Stores the checkpoint in a fenced transaction; with PHASE_DONE, also the job's result. */
enum status restore_save(struct restore_run *run, struct txn *t, enum restore_phase phase,
                         struct err *err) MRD_CHECKED;
enum status restore_read_checkpoint(struct restore_run *run, struct err *err) MRD_CHECKED;

/* table_restore_guard.c: RT10. Notes what names mean, before the attempt can wait for anything. */
enum status restore_guard_init(struct restore_run *run, const struct txn_patience *how,
                               struct err *err) MRD_CHECKED;
/* Checks the request again, for a transaction that has just begun. */
enum status restore_guard_begin(struct restore_run *run, struct err *err) MRD_CHECKED;
/* Turns the guard's refusal of a statement into a conflict, so that no caller skips it. */
enum status restore_guard_outcome(struct restore_run *run, enum status st,
                                  struct err *err) MRD_CHECKED;

/* table_restore_staged.c: new tables, or a new database. Continues from the checkpoint. */
enum status restore_staged(struct restore_run *run, struct err *err) MRD_CHECKED;

/* table_restore_script.c */

/* Is this object of the source a table or materialized view that the staging area has? */
bool restore_stages_table(const struct restore_run *run, const struct object *o);
/* How the script is printed. The caller adds the catalog and `emit`. */
struct dump_options restore_dump_options(struct restore_run *run);
/* The request's tables and other objects in `run->named`, in the run's memory. */
const struct object **restore_named_objects(struct restore_run *run, size_t *out_n);

/* table_restore_verify.c: RT9 */
/* Returns the text for a warning: on one line, cut, and without the staging schemas. */
const char *restore_on_one_line(struct restore_run *run, const char *text);
typedef bool (*restore_omitted_fn)(const void *arg, const struct dump_statement *statement);
/* Warns of each difference, except in the statements of `named` that were left out. 42725 if
 * a call has found another overload. */
enum status restore_verify_definitions(struct restore_run *run, restore_omitted_fn is_omitted,
                                       const void *arg, struct err *err) MRD_CHECKED;
/* XX001 if the loaded rows or index entries differ from the source. */
enum status restore_verify_digests(struct restore_run *run, struct err *err) MRD_CHECKED;
/* Constraints may read the time zone. They get the database's, or else that of the statement. */
const char *restore_zone_of_checks(const struct restore_run *run);
/* Warns of the faults that CHECK TABLE finds. 23514 for a row in the wrong partition. */
enum status restore_verify_constraints(struct restore_run *run, struct err *err) MRD_CHECKED;

/* table_restore_copy.c: sets `run->last_states`, outside a transaction. */
enum status restore_prepare_inert(struct restore_run *run, struct err *err) MRD_CHECKED;
/* RT8, for the staged objects, in the session's transaction. */
enum status restore_make_inert(struct restore_run *run, struct err *err) MRD_CHECKED;
/* table_restore_audit.c: gives the role of --audit its privileges on the staged copy of a table or
 * view, or warns. The copy must have its final owner. */
enum status restore_keep_audited(struct restore_run *run, const struct object *was,
                                 struct err *err) MRD_CHECKED;
/* table_restore_publish.c: gives the staged objects their names and dependents, in the session's
 * transaction. */
enum status restore_publish_tables(struct restore_run *run, struct err *err) MRD_CHECKED;
/* Names the tables whose expiry waits for foreign keys, and had none in the catalog `before`. */
enum status restore_warn_of_waiting_expiry(struct restore_run *run, const struct catalog *before,
                                           struct err *err) MRD_CHECKED;
/* Do the restored tables or schemas get the names that they had? */
bool restore_keeps_names(const struct restore_run *run);
/* Does publishing try again to create the indexes that were left out? */
bool restore_retries_indexes(const struct restore_run *run);
/* table_restore_replace.c: WITH (replace). */
enum status restore_replace(struct restore_run *run, struct err *err) MRD_CHECKED;

#endif
