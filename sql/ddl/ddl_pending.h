/*
 * ddl_pending.h - index builds that a transaction block has put off until its commit.
 *
 * A plain index on a large table is not backfilled inside a block, where that would hold up all
 * writers. It stays write-only; COMMIT creates the job that builds it, and waits for that job.
 * Later statements of the block treat it as finished: LIKE copies it, and TRUNCATE or a table
 * rewrite completes it, so that no job is needed.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_DDL_PENDING_H
#define MRD_SQL_DDL_PENDING_H

#include "sql/ddl/ddl.h"

struct pending_build {
    uint32_t table_id, index_id;
    uint32_t replaced_id; /* REINDEX: the index that this one replaces; else 0 */
    uint64_t job;         /* 0 until it is created */
};

/* Zeroed memory is an empty list. Index ids are never reused, so an entry that ROLLBACK TO or
 * DROP INDEX has made obsolete matches nothing. */
struct pending_builds {
    struct pending_build *items;
    size_t n;
};
void pending_builds_clear(struct pending_builds *p);
/* Returns whether the list has the index, other than as the replacement of a REINDEX. */
bool pending_builds_has_new(const struct pending_builds *p, uint32_t table_id, uint32_t index_id);

/* Creates, in env->txn, a job for each index that is still write-only in the catalog.
 * 54000 if a row would make that job fail. */
enum status pending_builds_create_jobs(struct pending_builds *p, const struct ddl_env *env,
                                       const struct catalog *c, struct err *err) MRD_CHECKED;
/* After the commit: waits for the jobs. The commit stands whatever happens, so a failure is a
 * warning, and a cancel or timeout ends only the wait. */
void pending_builds_wait(const struct pending_builds *p, const struct ddl_env *env);

#endif
