/*
 * readiness.h - decides from status tables whether a node may be stopped, or is back at work.
 *
 * It uses only statements that release 0.1.0 has too, and SHOW CLUSTER version where there is one,
 * so it serves from the first step of an upgrade to the last step of a rollback.
 */
#ifndef MRD_TOOLS_MERIDIAN_READINESS_H
#define MRD_TOOLS_MERIDIAN_READINESS_H

#include "base/array.h"
#include "base/bytes.h"
#include "meridian.h"

/* A voter that lacks more log entries than this is not up to date. */
enum { READINESS_LAG_MAX = 256 };

struct node_status {
    int64_t node;
    bool is_up;
    bool is_starting;    /* it has restarted, and does not vote yet */
    bool reports_starts; /* false for release 0.1.0, where is_starting is never set */
    bool has_clock;
};

struct replica_status {
    int64_t tablet, node;
    bool votes, has_data, has_problem;
    bool has_leader; /* if not, its kind is unknown */
};

struct tablet_status {
    int64_t tablet, lag;
};

struct cluster_status {
    struct {
        ARRAY_OF(struct node_status)
    } nodes;
    struct {
        ARRAY_OF(struct replica_status)
    } replicas; /* those of a tablet are adjacent */
    struct {
        ARRAY_OF(struct tablet_status)
    } tablets; /* empty if some tablet has no leader */
};

/* On failure the connection has the error. *out must be zeroed, and freed in either case. */
enum mrd_status cluster_status_read(struct mrd_conn *conn, struct cluster_status *out);
void cluster_status_fini(struct cluster_status *s);
/* Returns NULL if the cluster has no such node. */
const struct node_status *cluster_status_node(const struct cluster_status *s, int64_t node);

/* Both append a line to `reasons` for each obstacle, and return true if there is none. */
bool readiness_can_stop(const struct cluster_status *s, int64_t node, struct buf *reasons);
bool readiness_is_ready(const struct cluster_status *s, int64_t node, struct buf *reasons);

#endif
