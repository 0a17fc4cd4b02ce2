/*
 * replica_export.h - exports a key range from this node's replicas, leaders or followers.
 *
 * Adds to mvcc_export.h what a running store needs. Before it reads a tablet, it has the leader
 * close `to` and waits until the replica has applied that. Before each slice it resolves committed
 * intents. After each it checks that the replica still has the same keys and the needed history.
 * It takes no locks. Thread: one at a time; calls block.
 */
#ifndef MRD_TXN_REPLICA_EXPORT_H
#define MRD_TXN_REPLICA_EXPORT_H

#include "storage/mvcc/mvcc_export.h"
#include "txn/txn.h"

enum { REPLICA_EXPORT_WAIT_MS = 2000 }; /* for a replica to reach `to` */

struct replica_export;

/* Begins to export [start, what->end). `what` and its keys are copied; what->keys must be NULL.
 * *cancel, if not NULL, ends waits with 57014. */
struct replica_export *replica_export_open(struct txn_space *s, const struct mvcc_export *what,
                                           struct bytes start, const bool *cancel);
void replica_export_close(struct replica_export *x);

/* Passes one slice to what->version. After an error, the versions of that slice are genuine but may
 * be incomplete, and the export can only be closed. ST_RETRY: this node has no usable replica of
 * the next key, or it lags, or it changed during the slice. ST_REJECT 72000: history is gone. */
enum status replica_export_next(struct replica_export *x, struct err *err) MRD_CHECKED;

bool replica_export_done(const struct replica_export *x);
/* The end of the keys that successful slices have completed. Valid until the next call. */
struct bytes replica_export_reached(const struct replica_export *x);
/* The number of versions that were read so far, exported or not. */
uint64_t replica_export_examined(const struct replica_export *x);

#endif
