/*
 * replica_digest.h - SHOW CLUSTER digest: compares the replicas of every tablet at one timestamp.
 *
 * The result has a row for each node that holds a replica with data:
 *   name        the node's id
 *   value       the sum of the digests of its replicas, and their number of rows. Nodes that hold
 *               the same tablets have the same value.
 *   tablets     the number of its replicas that were compared
 *   mismatches  the tablets of which its replica differs from the majority of the replicas, or for
 *               which no majority agrees; empty if there are none
 * Thread: any. Blocks until every replica has applied the timestamp and has been read.
 */
#ifndef MRD_TOOLS_MERIDIAND_REPLICA_DIGEST_H
#define MRD_TOOLS_MERIDIAND_REPLICA_DIGEST_H

#include "tools/meridiand/status/cluster_info.h"
#include "tools/meridiand/status/group_info.h"

/* Fails without returning a row if a replica cannot be read. The error names tablet and node. */
enum status replica_digest_rows(const struct cluster_info *info, const struct txn_patience *how,
                                group_row_fn fn, void *row_arg, struct err *err) MRD_CHECKED;

#endif
