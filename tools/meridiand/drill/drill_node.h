/*
 * drill_node.h - what every node does for a drill: it watches its clients, cuts links and restores them, as placement/core/drill_part.h says.
 *
 * A victim also ends its sessions and lets nobody in, so that its clients go elsewhere as they would if it had died.
 *
 * Threads: any. `drill_node.mu` is taken before the locks of the frontend and of net_fault.
 */
#ifndef MRD_TOOLS_MERIDIAND_DRILL_NODE_H
#define MRD_TOOLS_MERIDIAND_DRILL_NODE_H

#include "placement/core/drill_part.h"
#include "sql/services/activity/activity.h"
#include "storage/store.h"
#include "tools/meridiand/net_fault.h"
#include "tools/meridiand/pgwire/frontend.h"

enum {
    DRILL_QUESTION = 4, /* first byte; node_info.h has others */
    DRILL_ANSWER_MS = 400
};

struct drill_node;

struct drill_node_options { /* all borrowed */
    node_id node;
    struct store *store;
    const struct activity_peers *peers;
    struct frontend *frontend; /* until drill_node_stop, as the next */
    struct net_fault *net;
    struct logger *log;
    struct metrics *metrics;
};
struct drill_node *drill_node_new(const struct drill_node_options *opts);
int64_t drill_node_round(struct drill_node *dn); /* blocks; returns how long to pause */
/* Restores what is cut here, and takes no more orders. NULL is fine, as below. */
void drill_node_stop(struct drill_node *dn);
void drill_node_free(struct drill_node *dn);

/* What a node answers to an order. */
struct drill_sample {
    enum drill_phase phase;
    uint64_t n_leaderless; /* its replicas that know no leader, or one that is cut off */
    uint64_t n_ended;      /* sessions that it ended as a victim */
    struct frontend_seen clients;
};
/* Gives the order to these nodes, among which this one may be: last. `told` runs on the caller's thread for each that answers within
 * DRILL_ANSWER_MS. */
void drill_node_send(struct drill_node *dn, const struct drill_order *o, const node_id *nodes,
                     size_t n, void (*told)(void *arg, node_id node, const struct drill_sample *s),
                     void *arg);
/* A question of another node. False: it is not for us. */
bool drill_node_answer(struct drill_node *dn, struct bytes question, struct buf *out);

#endif
