/*
 * dry_run.h - tries a schema change without making it, for EXPLAIN.
 *
 * The statement's own code runs, so its decisions and errors are those of the real change. It
 * writes its descriptors to a draft transaction (txn/gateway/draft.h), which can neither lock nor
 * commit. Where it would take a table lock, go through rows or create a job, it records that
 * instead (dry_run_hooks.h). The catalog and all rows are those of one snapshot, together with the
 * writes of the session's open transaction.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_DDL_DRY_RUN_H
#define MRD_SQL_DDL_DRY_RUN_H

#include "base/array.h"
#include "sql/ddl/ddl_pending.h"
#include "txn/core/table_lock.h"

/* What the writers of a relation notice. Each value is worse than the one before. */
enum writer_effect {
    WRITERS_PASS,         /* the change waits for open writers, and lets new ones pass */
    WRITERS_WAIT,         /* new writers wait for the change's table lock */
    WRITERS_WAIT_FOR_ROWS /* the change also goes through rows while it has that lock */
};

struct planned_lock {
    struct table_lock lock; /* the latest one */
    const char *relation;   /* its qualified name */
    enum writer_effect effect;
    int64_t work_ns; /* the estimate of the work on rows under the lock */
    bool is_held;    /* by the transaction that is being tried */
};

enum row_work {
    ROWS_VALIDATED,
    ROWS_INDEXED,
    ROWS_REWRITTEN,
    ROWS_QUERIED,  /* a new table gets the rows of a query */
    ROWS_REFRESHED /* they replace those of a materialized view */
};

/* One pass over a table. The rows of a query are not estimated. */
struct planned_pass {
    const char *relation;
    const char *index; /* the one that is built, or NULL */
    enum row_work work;
    bool by_job;
    uint64_t n_rows, bytes;
    int64_t work_ns;
};

struct violation {
    const char *relation;
    /* "(id, a)=(1, x)". If it is NULL, this stands for all rows of a pass that the role may not
     * read, and `constraint` is NULL too. */
    const char *row;
    const char *sqlstate; /* of the error that the row would cause */
    const char *constraint;
    const char *problem;
};

struct dry_job;

struct dry_run_options {
    bool locks_altered;    /* the block locks each table that it alters online */
    size_t violations_max; /* 0: no row is checked */
    size_t temp_storage;   /* the limit of the keys that a search for duplicates keeps */
};

/* The session that tries a statement. */
struct dry_run_host {
    struct txn *txn;         /* its open transaction, or NULL */
    struct txn_local *local; /* its temporary tables, if it has no transaction; or NULL */
    bool in_block;           /* the statement would be part of a larger transaction */
};

struct dry_run {
    /* The results. Their texts are in `mem`. */
    struct {
        ARRAY_OF(struct planned_lock)
    } locks;
    struct {
        ARRAY_OF(struct planned_pass)
    } passes;
    struct {
        ARRAY_OF(struct violation)
    } violations;
    struct {
        ARRAY_OF(const char *)
    } notes;
    struct uses searched;     /* the tables whose rows were read for violations */
    bool changes;             /* the statement has something to do */
    bool in_block;            /* as in dry_run_host */
    bool has_more_violations; /* the search has stopped at the limit */
    bool has_unchecked;       /* a note names a rule that could not be checked */

    /* The rest is for sql/ddl. */
    struct dry_run_options o;
    struct arena mem;
    struct catalog *catalog; /* as committed, of all databases; NULL before the first statement */
    struct txn *draft;
    struct txn_local *draft_local; /* takes the descriptors of temporary objects */
    struct txn
        *reader; /* the host's or own_reader; it reads rows only in a peek (txn_peek_begin) */
    struct txn *own_reader;
    uint32_t first_id, next_id, next_temp_id; /* for new objects, in place of the real counters */
    int64_t n_sequence_values;
    size_t n_finished_jobs;
    int64_t rtt_ns; /* to the farthest node */
    struct pending_builds pending_builds;
    struct {
        ARRAY_OF(struct dry_job)
    } jobs;              /* created, and not finished yet */
    struct uses rekeyed; /* the tables that get index entries, which the snapshot lacks */
};

/* `memory` is the statement's budget. */
void dry_run_init(struct dry_run *d, const struct dry_run_options *options, size_t memory);
void dry_run_fini(struct dry_run *d);

/* Tries what ddl_run() would do, and adds that to the results. The host stands for
 * env->txn, which is ignored. A second statement sees the changes of the first. */
enum status dry_run_statement(struct dry_run *d, const struct ddl_env *env,
                              struct dry_run_host host, const struct stmt *stmt,
                              struct err *err) MRD_CHECKED;
/* Returns the catalog of all databases as the statements would leave it, as a reference. */
enum status dry_run_catalog(struct dry_run *d, struct catalog **out, struct err *err) MRD_CHECKED;
/* Returns the estimate of the statements' whole duration. */
int64_t dry_run_total_ns(const struct dry_run *d);
/* Adds a sentence to the results, unless it is there. */
void dry_run_note(struct dry_run *d, const char *text);

#endif
