/*
 * system_rows.h - copies the source's system tables, each as base/system_tables.def declares it.
 *
 * Thread: that of the transaction.
 */
#ifndef MRD_SQL_RECOVERY_CLUSTER_RESTORE_SYSTEM_ROWS_H
#define MRD_SQL_RECOVERY_CLUSTER_RESTORE_SYSTEM_ROWS_H

#include "placement/core/topology.h"
#include "sql/recovery/cluster_restore/row_source.h"
#include "txn/jobs/jobs.h"

struct catalog;

struct system_copy {
    struct txn *txn;
    const struct jobs *jobs;
    const struct restore_state *state; /* its round's method and its options apply */
    const struct catalog *before;      /* this cluster's, as the round has found it */
    struct arena *mem;

    /* Results. */
    struct bytes version_row; /* the source's, in mem; empty if it was not among the rows */
    bool changed_objects, changed_policies;
    struct mvcc_digest digest; /* as system_rows_digest() should give it */
};

/* Writes the rows of `source`, which covers system_span(). Unless the method is ROUND_CHANGES they
 * replace all earlier ones. 0A000: a row belongs to an undeclared table. */
enum status system_rows_copy(struct system_copy *copy, struct row_source *source,
                             struct err *err) MRD_CHECKED;
/* Fails unless these nodes can keep every placement policy that the transaction sees. */
enum status system_rows_prove_policies(struct txn *t, const struct topology_source *nodes,
                                       struct err *err) MRD_CHECKED;
/* The digest of this cluster's objects and sequences, without timestamps. `t` is read-only. */
enum status system_rows_digest(struct txn *t, struct mvcc_digest *out, struct err *err) MRD_CHECKED;

#endif
