/*
 * node_info.h - what the nodes of a cluster say of themselves, put together: SHOW NODES, and the topology that placement goes by.
 *
 * Whoever is asked asks all others at once, and waits NODE_INFO_WAIT_MS for their answers, and as long for links that are coming up: of a silent node it says what is known all the same, and what may be wrong. Nothing
 * is kept, and no quorum is needed.
 *
 * Threads: any may look and answer; one steps node_info_round.
 */
#ifndef MRD_TOOLS_MERIDIAND_NODE_INFO_H
#define MRD_TOOLS_MERIDIAND_NODE_INFO_H

#include "placement/leaders.h"
#include "tools/meridiand/peers.h"
#include "tools/meridiand/status/cluster_info.h"

enum {
    NODE_INFO_WAIT_MS = 400,
    NODE_INFO_QUESTION = 2, /* first byte; that of sql/services/activity is 1 */
    NODE_INFO_LEADERS_QUESTION = 5,
    NODE_INFO_LEADERLESS_QUESTION = 15 /* an earlier release gives an empty answer */
};

struct node_info;

struct node_info *node_info_new(const struct cluster_info *info,
                                struct peers *peers); /* borrowed */
void node_info_free(struct node_info *ni);            /* NULL is fine */
/* Forgets old syncs, so that a disk is judged by the last minute. Now and then. */
void node_info_round(struct node_info *ni);

/* For sql_database_options. */
struct topology_source node_info_source(struct node_info *ni);
/* For leaders_options. Nodes that are drained are left out, and all if that cannot be known. */
size_t node_info_leaders(struct node_info *ni, const node_id *nodes, size_t n,
                         struct leader_count out[static STORE_NODES_MAX]);
/* A question of another node. False: it is not for us. */
bool node_info_answer(struct node_info *ni, struct bytes question, struct buf *out);

#endif
