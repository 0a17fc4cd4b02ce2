/*
 * statement_cluster.h - statement statistics of all nodes: requests to the others, and their sum.
 * Thread: any.
 */
#ifndef MRD_SQL_STATEMENT_CLUSTER_H
#define MRD_SQL_STATEMENT_CLUSTER_H

#include "base/arena.h"
#include "base/array.h"
#include "base/rpc.h"
#include "sql/services/activity/statement_stats.h"

enum { STATEMENTS_WAIT_MS = 1000 }; /* for the answers of other nodes */

struct statement_report {
    struct {
        ARRAY_OF(struct statement_row)
    } rows; /* by descending total time */
    /* Nodes that did not answer, or run a release without statistics. */
    node_id silent[RPC_PEERS_MAX];
    size_t n_silent;
};

/* The texts are allocated in mem. The caller frees the rows with ARRAY_FINI. */
void statement_cluster_report(struct statement_stats *all, struct arena *mem,
                              struct statement_report *out);
/* Runs statement_stats_reset() on all nodes. The report has no rows. */
void statement_cluster_reset(struct statement_stats *all, struct statement_key which,
                             struct statement_report *out);
/* Answers another node. Returns false if the question is of another kind. */
bool statement_cluster_serve(struct statement_stats *all, struct bytes question, struct buf *out);

#endif
