/*
 * ddl.h - schema changes: CREATE, DROP, TRUNCATE, ALTER; each a transaction of its own, or a part of a block's.
 *
 * A change locks the objects that it writes or relies on (ddl_claim.c), and its timestamp is above all that was done
 * with them as they were before (sql/catalog/change.h). An index on an existing table is made online: the change
 * makes it write-only, and a job (txn/jobs/jobs.h) that fills it in chunks and makes it public; the session waits
 * for that. Dropped data is not deleted here: its ids are never used again, and its rows go when no read
 * may ask for them any more; a job looks after that. In a block all that data can refuse is done in its transaction, and
 * a job begins when that is committed.
 * Conflicts (40001) are retried inside. Thread: the session's.
 */
#ifndef MRD_SQL_DDL_H
#define MRD_SQL_DDL_H

#include "sql/bind/bind.h"
#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_guest.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/types/column_desc.h"
#include "txn/admin/history_holds.h"
#include "txn/jobs/jobs.h"

enum { SQL_TABLETS_MAX = 8 }; /* of ddl_env.tablets */

/* What a query gave: CREATE TABLE AS. */
struct ddl_rows {
    const struct column_desc *columns;
    size_t n_columns;
    struct datum **rows;
    size_t n;
    struct spill *more; /* those behind them, which did not fit in memory; or NULL */
    /* REFRESH: the ids of the view and of its primary index when the query began. */
    uint32_t view_id, index_id;
    /* Defines the types of the values; a reference. */
    struct catalog *catalog;
    const struct view_def *query; /* CREATE MATERIALIZED VIEW: as it was bound then */
};

struct dry_run;
struct own_sequences;
struct pending_builds;

/* May refuse each run of a change, before that binds anything. It gets the catalog of the database
 * as committed, and as the run sees it, with its transaction's changes. */
struct ddl_guard {
    enum status (*admit)(void *arg, const struct catalog *committed, const struct catalog *own,
                         struct err *err);
    void *arg;
};

struct ddl_env {
    struct txn_space *space;
    struct catalog_cache *cache;
    uint32_t database;                 /* whose objects there are; 0, of jobs: those of all */
    struct sequence_blocks *sequences; /* NULL for jobs */
    /* The session's, used only together with `txn`. */
    struct own_sequences *own_sequences;
    struct pending_builds *pending_builds;
    struct jobs *jobs; /* NULL: no index can be made on a table that is there */
    const struct func_env *env;
    struct guest_factory guests;
    size_t memory;             /* budget */
    int64_t history_ns;        /* how long dropped rows may still be read AS OF */
    struct hold_source holds;  /* of jobs: what else keeps dropped rows */
    struct job_shares *shares; /* of jobs: see ddl_job_share.h */
    struct watch *watch;       /* of the catalog that env's functions ask; NULL: there is none */
    const bool *cancel;
    const bool *leave;        /* the client has gone: jobs go on without it */
    int64_t deadline_mono_ns; /* of the statement; 0 none */
    int64_t lock_timeout_ns;  /* of each wait for a lock, its job's too; 0 none */
    void (*notice)(void *arg, const struct err *note, const char *severity); /* may be NULL */
    void *notice_arg;
    /* Is told of each transaction that a change begins for itself, and with NULL that it has
     * ended, so that its locks and waits are shown as the session's. May be NULL. */
    void (*show_txn)(void *arg, const struct txn *txn);
    /* Brings the rows that `txn` has written up to date with the schema, before a change runs again
     * because another one came first. May be NULL. */
    enum status (*catch_up)(void *arg, struct err *err);
    void *session;                 /* the argument of these two */
    const struct ddl_guard *guard; /* may be NULL */
    size_t tablets_max;            /* that only superusers may exceed; 0: no limit */
    size_t definitions_max;        /* see sql/catalog/definition_size.h; 0: no limit */
    unsigned tablets;              /* of each new index, sql_database_options.tablets */
    const struct ddl_rows *rows;   /* CREATE TABLE AS; else NULL */
    const struct stmt
        *stmt; /* whose rights are asked for when the change begins; NULL: nobody's, as of jobs */
    struct txn *
        txn; /* of the block that the change is a part of: who commits it commits all; NULL: each has its own */
    bool *changed; /* set if anything was; may be NULL */
    /* Set to the table if the change is refused because a job is at work on it. May be NULL. */
    uint32_t *busy_table;
    /* Only temporary objects are made or changed, or nothing is: the session's next id for one, and its catalog, which has them. No lock is taken on
     * the schema. NULL: the change is the cluster's, which knows none of them. */
    uint32_t *temp_id;
    /* Without temp_id, it only tells which names mean temporary relations (temp_guard.h). */
    struct catalog *temp_catalog;
    /* Of a change that takes something away, or binds what is there: the session's temporary objects, which may depend on that. NULL: they are not
     * looked at. */
    struct txn_local *local;
    uint64_t *row_seq; /* rows without a primary key that the block has made; NULL: none yet */
    const struct deferred_checks *deferred; /* the block's */
    struct dry_run *dry_run; /* the change is only tried (dry_run.h); NULL: it is made */
    bool orphans_seen;       /* the jobs': this process has looked for indexes without a job */
};

/* *out_ts: when the (last) change was committed, 0 if nothing changed. */
enum status ddl_run(const struct ddl_env *env, const struct stmt *stmt, tstamp *out_ts,
                    struct err *err) MRD_CHECKED;
/* Registers the jobs that schema changes leave to be done. env is borrowed; its cancel and notices are not used. */
void ddl_register_jobs(struct ddl_env *env);
/* Until the job has ended; 0: there is none. The client is told of its progress. */
enum status ddl_wait(const struct ddl_env *env, uint64_t job, struct err *err) MRD_CHECKED;

/* The relation of this name, else the table of the index of this name (*out_is_index), else NULL. */
const struct object *ddl_find_relation_or_index(const struct catalog *c,
                                                const struct search_path *path,
                                                const struct qual_name *name, bool *out_is_index);

/* 3F000 if the name has a schema that does not exist. */
enum status ddl_check_schema(const struct catalog *c, const struct qual_name *name,
                             struct err *err) MRD_CHECKED;

#endif
