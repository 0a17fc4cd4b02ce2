/*
 * wait_graph.h - which sessions wait for which, and the deadlocks that only this graph shows.
 *
 * A session-level advisory lock belongs to no transaction, so the probes of T2 cannot follow a wait
 * for it. Such a waiter looks for a cycle in a view of all nodes instead. The view is no snapshot,
 * so a cycle counts only if it is seen twice.
 *
 * Thread: any. Calls block while other nodes are asked.
 */
#ifndef MRD_SQL_WAIT_GRAPH_H
#define MRD_SQL_WAIT_GRAPH_H

#include "sql/services/activity/activity.h"

/* Calls fn for the sessions that block this one, perhaps several times for each, and with NULL for
 * a transaction without a session. The view must have sessions and locks. */
void wait_graph_each_blocker(const struct activity_view *v, const struct activity_session *waiter,
                             void (*fn)(void *arg, const struct activity_session *blocker),
                             void *arg);

/* The state of one wait. Zeroed memory is a wait that has just begun. */
struct deadlock_watch {
    int64_t pause_ns, due_mono;
    bool has_seen_cycle;
};

/* Returns whether session `id`, which waits for a lock of session `holder`, must give up. It can be
 * called often, because it asks only after a second, and then at growing intervals. */
bool wait_graph_is_victim(struct activities *as, struct deadlock_watch *w, uint32_t id,
                          uint32_t holder);

#endif
