/*
 * history.h - the last hour of a node's main metrics and of its busiest tablets, for charts.
 *
 * Thread: history_add() from one thread, the rows from any.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_HISTORY_H
#define MRD_TOOLS_MERIDIAND_MONITOR_HISTORY_H

#include "base/wait_state.h"
#include "sql/sysviews/history_tables.h"
#include "tools/meridiand/monitor/readings.h"
#include "tools/meridiand/monitor/rows.h"

enum { HISTORY_INTERVAL_S = 5, HISTORY_SAMPLES = 3600 / HISTORY_INTERVAL_S };

struct history;

struct history *history_new(struct metrics *metrics, node_id node);
void history_free(struct history *h);

/* Records the interval since the last call. The first call only starts one. */
void history_add(struct history *h, int64_t time_us, const struct readings *r,
                 const int64_t waits[static WAIT_KINDS]);
/* Returns the mean duration of the log syncs of the last three intervals, or 0 without any. */
int64_t history_mean_sync_ns(struct history *h);

/* Adds the rows of samples or of tablet_load that are later than since_us. */
void history_rows(struct history *h, enum history_kind kind, int64_t since_us,
                  struct text_rows *out);
/* Adds those of the last interval. */
void history_newest_rows(struct history *h, enum history_kind kind, struct text_rows *out);

#endif
