/*
 * objective_watch.h - keeps the error budgets of objectives current, durable and exported.
 *
 * It has a thread of its own, so that a slow disk does not delay the monitor that reports it.
 * Thread: objective_metrics_text() on any; all else on the thread that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_OBJECTIVE_WATCH_H
#define MRD_TOOLS_MERIDIAND_MONITOR_OBJECTIVE_WATCH_H

#include "tools/meridiand/status/cluster_info.h"

struct objective_watch;
struct objectives;

/* Loads the saved counts. All arguments are borrowed. */
struct objective_watch *objective_watch_new(const struct cluster_info *info,
                                            struct objectives *objectives, struct logger *log);
enum status objective_watch_start(struct objective_watch *w, struct err *err) MRD_CHECKED;
void objective_watch_stop(struct objective_watch *w);
/* Saves the counts a last time. Call it after the last session has ended. */
void objective_watch_free(struct objective_watch *w);

/* Appends the budget and the burn rates of each objective in Prometheus' text format. */
void objective_metrics_text(struct objectives *objectives, struct buf *out);

#endif
