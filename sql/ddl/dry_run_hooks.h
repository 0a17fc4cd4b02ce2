/*
 * dry_run_hooks.h - what a schema change calls in a dry run (dry_run.h), in place of anything that
 * other sessions could notice. Only ddl_create_job() and ddl_save_job() serve real changes too.
 *
 * Thread: the change's.
 */
#ifndef MRD_SQL_DDL_DRY_RUN_HOOKS_H
#define MRD_SQL_DDL_DRY_RUN_HOOKS_H

#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/dry_run.h"
#include "txn/tables/table_locks.h"

struct chunk;
struct sequence_state;

/* These two enclose each run of ddl_change(). The second gets the result of the first. */
size_t dry_run_begin_change(const struct ddl_env *env);
void dry_run_end_change(const struct ddl_env *env, size_t start, bool has_failed);
/* Returns whether the dry run has given out the id. A dropped table may have had it before, so its
 * keys must not be read. */
bool dry_run_has_created(const struct dry_run *d, uint32_t id);

/* These stand for txn_exclude_tables() and txn_has_table_lock(). */
void dry_run_lock(const struct change *c, const struct table_lock *locks, size_t n,
                  enum table_queueing queueing);
bool dry_run_has_locks(const struct dry_run *d, const struct table_lock *locks, size_t n);
/* Records the tables that are altered beside their writers. */
void dry_run_alter_online(const struct change *c, const struct table_lock *locks, size_t n);

/* Records the job's pass over the rows, and makes its last change. Only the slice's arena and the
 * job's arguments are set. */
typedef enum status dry_job_fn(struct change *c, struct job_slice *s, struct err *err);
/* Creates the job that completes the change, and sets c->job. A dry run calls `instead` where the
 * statement would wait for the job. */
enum status ddl_create_job(struct change *c, dry_job_fn *instead, const struct job_order *order,
                           struct err *err) MRD_CHECKED;
/* Saves a job with its last change. */
enum status ddl_save_job(struct change *c, struct job_slice *s, struct err *err) MRD_CHECKED;
enum status dry_run_finish_jobs(const struct ddl_env *env, struct err *err) MRD_CHECKED;

enum status dry_run_read_sequence(struct change *c, uint32_t id, struct sequence_state *out,
                                  struct err *err) MRD_CHECKED;

/* A pass over the rows of a table, and what each row must satisfy. */
struct row_pass {
    const struct table *table; /* as its rows are stored */
    enum row_work work;
    bool by_job;
    bool reads_one_row;         /* which answers for all */
    const struct index *index;  /* of ROWS_INDEXED; a rewrite builds all indexes of `target` */
    const struct table *target; /* whose rows `convert` makes; NULL: `table` */
    /* Changes or tests a row. `out` is `stored` itself if there is no target. May be NULL. */
    enum status (*convert)(void *arg, struct datum *stored, struct datum *out, struct arena *mem,
                           struct err *err);
    void *arg;
    const struct alter_table_stmt *stmt; /* names the columns that `convert` reads; NULL: all */
    /* The constraints, if rules.table is set. The catalog and the environment default to those of
     * the change. The transaction and the callback are ignored. */
    struct ask_options rules;
    bool completes; /* the generated and computed columns of the rules are filled in first */
};

/* dry_run_pass.c */
/* Records the pass with its estimate, and searches for violations if they are wanted. */
enum status dry_run_pass(struct change *c, const struct row_pass *pass,
                         struct err *err) MRD_CHECKED;
/* The same for the backfill that the chunk has been prepared for. Sets k->done. */
enum status dry_run_fill(struct change *c, struct chunk *k, bool by_job,
                         struct err *err) MRD_CHECKED;
/* Records that the table gets the rows of the statement's query. */
enum status dry_run_query(struct change *c, const struct table *t, struct err *err) MRD_CHECKED;
enum status dry_run_has_rows(struct change *c, const struct table *t, bool *out,
                             struct err *err) MRD_CHECKED;

/* Scans a table in the snapshot, with the writes of the session's transaction. Rows of interleaved
 * tables that lie between its own are left out, unless `with_others` is set. */
enum status dry_run_scan_open(const struct dry_run *d, const struct table *t, bool with_others,
                              uint64_t limit, struct txn_scan **out, struct err *err) MRD_CHECKED;
enum status dry_run_scan_next(const struct dry_run *d, struct txn_scan *scan, struct bytes *out_key,
                              struct bytes *out_value, struct err *err) MRD_CHECKED;

#endif
