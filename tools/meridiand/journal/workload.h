/*
 * workload.h - turns statement statistics and samples of sessions into rows of the history.
 *
 * The rows carry the names of roles and databases, so that they can be read without a catalog and
 * after a DROP. Each `c` is the catalog of all databases, or NULL. Thread: the owner's.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_WORKLOAD_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_WORKLOAD_H

#include "sql/services/activity/busy_sessions.h"
#include "sql/services/activity/statement_stats.h"
#include "tools/meridiand/monitor/rows.h"

struct catalog;

enum {
    WORKLOAD_STATEMENTS_MAX = 50, /* in an interval; the others are added up for each role */
    WORKLOAD_ROLES_MAX = 200,     /* that get such a sum; the rest has one without a role */
    WORKLOAD_WAITS_MAX = 30       /* in an interval; the shorter ones are dropped */
};

/* Appends what has been counted since the last call. */
void workload_statement_rows(struct statement_stats *stats, const struct catalog *c,
                             int64_t time_us, struct text_rows *out);
/* Each sample stands for one second. */
void workload_wait_rows(const struct busy_sessions *samples, node_id node, const struct catalog *c,
                        int64_t time_us, struct text_rows *out);

#endif
