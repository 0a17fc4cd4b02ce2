/*
 * drill.h - ALTER CLUSTER DRILL: nodes are cut off on purpose, and the report says what clients saw.
 *
 * The session that asks is the coordinator. It proves that the cluster survives, watches the clients of all nodes for a moment, has the links cut,
 * and has them restored when the time is over, the abort rule is met, a node that stays falls silent, or the statement is cancelled or loses
 * its client. Then it waits until the victims are back. If this node dies or hangs instead, the others restore their links by themselves
 * (placement/core/drill_part.h).
 *
 * Threads: any session's. `drills.mu` is a leaf.
 */
#ifndef MRD_TOOLS_MERIDIAND_DRILL_H
#define MRD_TOOLS_MERIDIAND_DRILL_H

#include "placement/core/topology.h"
#include "sql/session/session.h"
#include "tools/meridiand/drill/drill_node.h"

enum {
    DRILL_BEFORE_MS = 1000, /* clients are watched for so long before the cut */
    DRILL_RECOVERY_S = 120  /* victims are waited for */
};

struct drills;

struct drills_options { /* all borrowed */
    node_id node;
    struct drill_node *part;
    const struct topology_source *topology;
    int64_t lost_after_ns; /* a drill is shorter: no replica is to be replaced for it */
    struct logger *log;
};
struct drills *drills_new(const struct drills_options *opts);
void drills_free(struct drills *ds); /* NULL is fine */

/* ST_OK: there is a report, also of a drill that was aborted. 57014: it was cancelled; there is one, too. Else nothing was cut: errors of
 * drill_parse and drill_prove; 55006: another drill is under way. */
enum status drills_run(struct drills *ds, const char *kill, const char *for_how_long,
                       const char *abort_if, const struct cluster_patience *how,
                       struct err *err) MRD_CHECKED;
/* The report of the last drill that this node coordinated since it started; the log has it, too. */
void drills_report(struct drills *ds, void (*row)(void *arg, const char *name, const char *value),
                   void *arg);

#endif
