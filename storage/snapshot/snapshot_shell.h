/*
 * snapshot_shell.h - transfers replica snapshots between the stores of a cluster.
 *
 * A leader's Paxos names the replicas that the log cannot help. Its worker then offers a snapshot,
 * or delegates that to a follower (N8). The receiver takes the tablet from its own worker, fetches
 * and installs the chunks, and returns the tablet after a checkpoint, so that the log moves last.
 * A node sends two snapshots at a time and receives two, each at most at
 * store_options.snapshot_bytes_per_s. The leader's log keeps what follows a snapshot in flight.
 *
 * A broken connection costs a pause. A sender that restarts ends the stream, and the receiver, whose
 * tablet is no longer usable, requests another from its leader.
 *
 * Threads: a background thread of the store runs the rounds. snapshots_deliver() and
 * snapshots_wake() are for any thread, and the rest as in worker.h.
 */
#ifndef MRD_STORAGE_SNAPSHOT_SHELL_H
#define MRD_STORAGE_SNAPSHOT_SHELL_H

#include "base/rpc.h"
#include "storage/snapshot/snapshot.h"

struct snapshots;
struct store;
struct group;

struct snapshots *snapshots_new(struct store *s);
void snapshots_start(struct snapshots *sh);
void snapshots_stop(struct snapshots *sh); /* ends where it stands */
void snapshots_free(struct snapshots *sh); /* NULL is fine; before the groups */

/* What the thread does, for whoever steps the store by hand: one round; when to call again at the latest. */
int64_t snapshots_round(struct snapshots *sh);
void snapshots_deliver(void *arg, const struct rpc_msg *msg); /* an rpc handler */
void snapshots_wake(struct snapshots *sh);                    /* the worker has answered */

#endif
