/*
 * node_report.h - what one node says of itself, as bytes for another one. For node_info only.
 */
#ifndef MRD_TOOLS_MERIDIAND_NODE_REPORT_H
#define MRD_TOOLS_MERIDIAND_NODE_REPORT_H

#include "placement/core/topology.h"
#include "storage/store.h"

/* Of another node, as this one has it. */
struct node_seen {
    node_id node;
    struct delay rtt;
    uint32_t replicas; /* of tablets that this node leads */
    uint32_t waiting;  /* of these: they wait for a snapshot */
    uint64_t bytes;    /* of those with rows, about */
    bool drained;      /* by a job that this node drives */
};

struct node_groups {
    group_id *ids; /* in the arena of the report */
    size_t n;
};

/* Of a group that the node leads. */
struct node_member {
    group_id group;
    node_id node;
    uint8_t kind;       /* enum replica_kind */
    bool silent, waits; /* it does not answer; it waits for a snapshot */
    bool preferred;     /* it is to lead whenever it can */
    bool comes, asked;  /* as topology_replica */
};

/* Likewise, if it holds keys. */
struct node_tablet {
    group_id group;
    struct bytes start;
    uint64_t bytes; /* 0: not known yet */
    struct tablet_load load;
};

struct node_report {
    uint32_t replicas; /* as it knows: one that was removed from a group may not have heard of it */
    struct node_groups led,
        headless; /* that it leads; of which it has a replica and knows no leader */
    struct node_groups rows,
        logs; /* that it has left, and whose rows, or as a witness log, its store still has */
    struct node_groups old_logs; /* of its replicas: as topology_tablet.old_log */
    struct node_member *members; /* likewise in the arena */
    size_t n_members;
    struct node_tablet *tablets; /* likewise */
    size_t n_tablets;
    struct delay sync;
    int64_t capacity;
    int64_t clock_ns;      /* -1: no bound */
    bool distrusted, full; /* its clock; its disk */
    bool unmeasured;       /* the size of some tablet that it leads is not known yet */
    bool unsettled;        /* as topology.unsettled, by this node */
    char clock_why[256];
    struct node_seen seen[STORE_NODES_MAX];
    size_t n_seen;
};

void node_report_put(struct buf *out, const struct node_report *r);
/* False: malformed, or of a later format. */
bool node_report_get(struct bytes in, struct arena *mem, struct node_report *out);
/* NULL: it knows nothing of that node. */
const struct node_seen *node_report_of(const struct node_report *r, node_id node);

#endif
