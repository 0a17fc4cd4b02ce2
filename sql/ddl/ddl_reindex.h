/*
 * ddl_reindex.h - rebuilding an index in another layout, or after another version of ICU made it.
 * Thread: any; the call blocks.
 */
#ifndef MRD_SQL_DDL_REINDEX_H
#define MRD_SQL_DDL_REINDEX_H

#include "sql/ddl/ddl.h"

struct change;

struct index_move_order {
    size_t n_levels; /* as struct index has it */
    bool at_once;    /* no part of the work is left to a job */
};
/* Rebuilds a public secondary index as REINDEX does, as a part of the change. */
enum status ddl_move_index(struct change *c, const struct table *t, const struct index *ix,
                           struct index_move_order move, struct err *err) MRD_CHECKED;

struct outdated_indexes {
    const struct table *table;
    uint32_t ids[CATALOG_INDEXES_MAX];
    size_t n;
};

/* Starts a job for each index, as far as the table has room for their copies, and does not wait for
 * them. It does nothing if the table has changed, as it has if another node came first. */
enum status ddl_rebuild_outdated(const struct ddl_env *env, const struct outdated_indexes *which,
                                 struct err *err) MRD_CHECKED;
/* Returns whether the job builds, or has built, a copy that is to replace the index. */
bool ddl_job_replaces(const struct job *job, const struct table *t, const struct index *ix);

#endif
