/*
 * cluster_info.h - what a node can say about itself, for SHOW: topics with rows of name and value.
 * Thread: any; everything it reads is safe to read from any thread.
 */
#ifndef MRD_TOOLS_MERIDIAND_CLUSTER_INFO_H
#define MRD_TOOLS_MERIDIAND_CLUSTER_INFO_H

#include "base/metrics.h"
#include "base/rpc.h"
#include "placement/core/topology.h"
#include "sql/sysviews/status_tables.h"
#include "storage/store.h"
#include "timesvc/tt.h"
#include "tools/meridiand/options.h"
#include "txn/txn.h"

struct cluster_info { /* all borrowed */
    const struct options *options;
    struct metrics *metrics;
    struct tt *tt;
    struct store *store;
    struct rpc *rpc;
    struct txn_space *space;
    const struct topology_source *topology;
    struct jobs *jobs;
    struct driver *driver;
    struct upgrade *upgrade;
    struct health *health;
    struct drills *drills;
    struct cluster_restore *restore;
    struct cert_watch *certs;
    struct monitor *monitor;
    struct logins *logins;
};

/* For struct status_server. sql/sysviews/status_tables.c has the topics and their columns. */
enum status cluster_info_rows(void *info, const char *topic, const struct txn_patience *how,
                              status_row_fn row, void *row_arg, struct err *err) MRD_CHECKED;

/* mode_info.c. "mode": one row. */
enum status mode_info_rows(const struct cluster_info *info, const struct txn_patience *how,
                           status_row_fn row, void *row_arg, struct err *err) MRD_CHECKED;

/* clock_info.c. "clocks": a row a node. "clock_pairs": a row for each node and each other one, as the first sees it. */
void clock_info_rows(const struct cluster_info *info, const char *topic, status_row_fn row,
                     void *row_arg);
/* Implements status_server.history_rows. */
void cluster_history(void *arg, const struct history_query *query, const struct txn_patience *how,
                     const struct history_sink *sink);

#endif
