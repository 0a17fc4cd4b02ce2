/*
 * snapshot_claims.h - decides which snapshots may leave a node now, and passes them from the worker
 * to the snapshot thread.
 *
 * A *claim* is one outgoing transfer. A group has at most one on a node, which also holds back the
 * truncation of its log. A claim whose rows this node reads needs one of SNAPSHOT_LANES *lanes*
 * until its last chunk has left. A group that is refused a claim is woken when it may get one.
 *
 * Thread: the group's worker.
 */
#ifndef MRD_STORAGE_SNAPSHOT_CLAIMS_H
#define MRD_STORAGE_SNAPSHOT_CLAIMS_H

#include "storage/snapshot/snapshot_shell.h"

enum { SNAPSHOT_LANES = 2 };

bool snapshots_has_claim(struct snapshots *sh, const struct group *g);
/* Claims a snapshot of `slot` for node `to`, from the first of `senders` that is available. Returns
 * that node, or 0. If it is this node, snapshots_offer() must follow. */
node_id snapshots_claim(struct snapshots *sh, struct group *g, node_id to, slot_no slot,
                        const node_id *senders, size_t n_senders);
/* Returns the receiver of the snapshot that the group's leader has delegated to this node, or 0 if
 * there is none or `applied` is too low for it. Otherwise snapshots_offer() must follow. */
node_id snapshots_take_delegated(struct snapshots *sh, struct group *g, slot_no applied);
/* Starts the transfer of the group's claim. A NULL reader declines a delegated one. */
void snapshots_offer(struct snapshots *sh, struct group *g, struct snapshot_reader *reader_take);
/* Must precede the removal of a replica's rows (N10). Also for the snapshot thread. */
void snapshots_note_clear(struct snapshots *sh);

#endif
