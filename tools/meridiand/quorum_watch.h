/*
 * quorum_watch.h - finds this node's replicas whose tablets have lost their majority.
 *
 * A replica without a leader may have been removed from its tablet while the node was away, or it
 * may be the last copy. Routing treats both as removed after a while (group_is_member). Reports to
 * operators must not, or the last copy looks like an empty node. The two are told apart by whether
 * the node can reach those that could elect a leader. Thread: any, except quorum_watch_round().
 */
#ifndef MRD_TOOLS_MERIDIAND_QUORUM_WATCH_H
#define MRD_TOOLS_MERIDIAND_QUORUM_WATCH_H

#include "tools/meridiand/recover/history_guard.h"
#include "tools/meridiand/status/cluster_info.h"

/* Returns the replica's leader, or 0 if it knows none or this node has no link to it. */
node_id reachable_leader(const struct cluster_info *info, struct group *g);

/* Returns true unless the replica is empty or, as far as this node can tell, was removed. */
bool replica_is_held(const struct cluster_info *info, struct group *g);

/* Sums the sizes of the held replicas without a leader. False if one is not measured yet. */
bool leaderless_bytes(const struct cluster_info *info, uint64_t *out);

struct quorum_watch {
    const struct cluster_info *info; /* borrowed, as are the next two */
    struct logger *log;
    struct metric *gauge;
    struct history_guard guard;
    int64_t started_mono;
    int64_t logged_mono;     /* time of the last error line; 0 while no majority is lost */
    int64_t logged_replicas; /* the count in that line; a higher one is logged at once */
};

void quorum_watch_init(struct quorum_watch *w, const struct cluster_info *info, struct logger *log);
/* Updates the gauge, logs a loss of majority and its end, and protects history meanwhile. Call it
 * periodically from one thread. */
void quorum_watch_round(struct quorum_watch *w);

#endif
