/*
 * monitor.h - a node's self-observation: its problems, recent events and history.
 *
 * Every node judges and samples itself. A report asks all nodes and needs no majority.
 * Thread: monitor_new(), monitor_start(), monitor_stop() and monitor_free() on the thread that
 * wires the node; all else on any.
 */
#ifndef MRD_TOOLS_MERIDIAND_MONITOR_MONITOR_H
#define MRD_TOOLS_MERIDIAND_MONITOR_MONITOR_H

#include "sql/sysviews/history_tables.h"
#include "tools/meridiand/monitor/events.h"
#include "tools/meridiand/peers.h"
#include "tools/meridiand/status/cluster_info.h"

enum {
    MONITOR_QUESTION = 0x68, /* first byte; release 0.1.0 gives an empty answer */
    MONITOR_WAIT_MS = 400,   /* for the answers of other nodes */
    MONITOR_STALL_S = 20     /* without progress, after which a node is not healthy */
};

struct monitor;

struct monitor_options { /* all borrowed */
    const struct cluster_info *info;
    struct peers *peers;
    struct sql_database *db;
    struct backups *backups;
    struct events *events;
    struct logger *log;
};

struct monitor *monitor_new(const struct monitor_options *options);
enum status monitor_start(struct monitor *m, struct err *err) MRD_CHECKED;
void monitor_stop(struct monitor *m); /* NULL is fine, as below */
void monitor_free(struct monitor *m); /* after peers_stop() */

/* Returns false if the question of another node is not for the monitor. */
bool monitor_answer(struct monitor *m, struct bytes question, struct buf *out);

/* Returns why the worker or the log writer makes no progress, or NULL. It depends on no other
 * node. */
const char *monitor_stall(struct monitor *m);

struct monitor_report {
    const struct virtual_table *table; /* the columns */
    struct text_rows rows;
    node_id silent[STORE_NODES_MAX]; /* nodes whose rows are missing */
    size_t n_silent;
};

/* Collects the rows of all nodes for "problems", "events", "samples" or "tablet_load". The last
 * three are limited to times after since_us. Returns false for any other name; otherwise the caller
 * calls text_rows_fini(&out->rows). */
bool monitor_report(struct monitor *m, const char *name, int64_t since_us,
                    struct monitor_report *out);

/* Reads the history that all nodes keep on disk. `how` may be NULL. */
void monitor_history(struct monitor *m, const struct history_query *query,
                     const struct txn_patience *how, const struct history_sink *sink);

#endif
