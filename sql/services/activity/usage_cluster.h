/*
 * usage_cluster.h - usage counts of all nodes: requests to the others, and their sum.
 * Thread: any.
 */
#ifndef MRD_SQL_SERVICES_ACTIVITY_USAGE_CLUSTER_H
#define MRD_SQL_SERVICES_ACTIVITY_USAGE_CLUSTER_H

#include "base/rpc.h"
#include "sql/services/activity/usage.h"

struct usage_report {
    struct usage_rows rows; /* sorted, each key once; the caller frees them with ARRAY_FINI */
    /* Nodes that did not answer, or run a release that does not count. */
    node_id silent[RPC_PEERS_MAX];
    size_t n_silent;
};

void usage_cluster_report(struct usage *u, struct usage_report *out);
/* Returns 0 for a key that nobody has counted. */
int64_t usage_report_count(const struct usage_report *report, struct usage_key key,
                           enum usage_counter counter);
/* Runs usage_reset() on all nodes. The report has no rows. */
void usage_cluster_reset(struct usage *u, uint32_t database, struct usage_report *out);
/* Answers another node. Returns false if the question is of another kind. */
bool usage_cluster_serve(struct usage *u, struct bytes question, struct buf *out);

#endif
