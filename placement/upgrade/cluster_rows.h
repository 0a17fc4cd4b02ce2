/*
 * cluster_rows.h - the cluster's id and version, as rows of a system table.
 *
 * The rows are the truth, and each store keeps a copy (storage/cluster/store_version.h). Release
 * 0.1.0 ignores the table. Thread: any; calls may block as those of txn.h do. `how` may be NULL.
 */
#ifndef MRD_PLACEMENT_UPGRADE_CLUSTER_ROWS_H
#define MRD_PLACEMENT_UPGRADE_CLUSTER_ROWS_H

#include "base/cluster_id.h"
#include "base/version.h"
#include "txn/txn.h"

/* Returns the cluster's id, and creates it if the cluster has none yet. Only the first call on a
 * store needs a quorum. */
enum status cluster_id_get(struct txn_space *space, const struct txn_patience *how,
                           struct cluster_id *out, struct err *err) MRD_CHECKED;

/* The gate of a statement: ST_REJECT 0A000 unless the feature is allowed. It refuses only after it
 * has read the committed version, so the answer is the same on every node. */
enum status cluster_require(struct txn_space *space, enum feature feature,
                            const struct txn_patience *how, struct err *err) MRD_CHECKED;

/* Puts the committed version in force on this node, and returns it. In a cluster that is being
 * bootstrapped it first waits until the initial version is decided. */
enum status cluster_version_refresh(struct txn_space *space, const struct txn_patience *how,
                                    uint32_t *out, struct err *err) MRD_CHECKED;

/* The version row. A cluster without one is at version 1. */
enum status cluster_version_read(struct txn *t, enum txn_lock lock, uint32_t *out,
                                 struct err *err) MRD_CHECKED;
enum status cluster_version_write(struct txn *t, uint32_t version, struct err *err) MRD_CHECKED;

#endif
