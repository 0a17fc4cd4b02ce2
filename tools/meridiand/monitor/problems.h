/*
 * problems.h - the rules by which a node reports what is wrong with it, and what to do.
 *
 * Each rule has an alert of the same name and threshold in tools/monitoring/alerts.yml, and a
 * runbook in docs/operations/alerts.md. No text contains a key or a row's value.
 * Thread: problems_update() from one thread, the rows from any.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_PROBLEMS_H
#define MRD_TOOLS_MERIDIAND_MONITOR_PROBLEMS_H

#include "tools/meridiand/monitor/job_watch.h"
#include "tools/meridiand/monitor/readings.h"
#include "tools/meridiand/monitor/rows.h"

struct objectives;
struct problems;
struct sql_database;

/* What the rules judge. */
struct evidence {
    const struct cluster_info *info;
    struct sql_database *db;
    const struct txn_patience *how; /* for looking up names */
    struct arena *mem;              /* for texts */
    const struct readings *readings;
    const struct job_findings *jobs;
    int64_t mean_sync_ns;
    const char *stall; /* why the node is not healthy, or NULL */
};

struct problems *problems_new(node_id node, struct objectives *objectives);
void problems_free(struct problems *p);

/* Applies all rules. A problem that persists keeps the time at which it was first found. */
void problems_update(struct problems *p, const struct evidence *e);
/* Adds a row of meridian.problems for each problem of the last update, and then one for each
 * objective that is at risk or missed. */
void problems_rows(struct problems *p, struct text_rows *out);
/* Removes the rows of objectives from those of problems_rows(), for an answer to another node. That
 * node judges the same counts itself, and an earlier release would show the rows to every role. */
void problems_remove_objectives(struct text_rows *io);
/* Adds the row for another node that did not answer. */
void problems_add_silent_node(node_id node, struct text_rows *out);
/* For text_rows_sort(): critical problems first, then by alert and node. */
int problems_compare(const void *a, const void *b);

#endif
