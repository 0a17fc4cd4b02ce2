/*
 * manual.h - changes that people ask for and wait for: nodes come and go, data moves, another node leads.
 *
 * Each is checked against residencies and promises first, and the driver keeps out of its way. Threads: any that may block.
 */
#ifndef MRD_PLACEMENT_MANUAL_H
#define MRD_PLACEMENT_MANUAL_H

#include "placement/driver.h"
#include "storage/group/members.h"

enum manual_kind {
    MANUAL_ADD,     /* nodes[0], with its part */
    MANUAL_REMOVE,  /* nodes[0] */
    MANUAL_REPLACE, /* nodes[0] with nodes[1] */
    MANUAL_MOVE,    /* to these alone, with their parts */
    MANUAL_PREFER,  /* nodes[0] should lead; none: nobody in particular */
    MANUAL_LEADER   /* nodes[0] leads now */
};

struct manual_change {
    enum manual_kind kind;
    group_id group; /* 0: all of them, one after the other */
    struct members_place nodes[PAXOS_MEMBERS_MAX];
    size_t n_nodes;
};

struct manual_patience {
    int64_t deadline_mono_ns; /* 0: none */
    const bool *cancel;       /* ends it as well */
    const bool *leave;        /* the client has gone: a drain goes on */
    /* What it waits for, now and then, and what people should know. */
    void (*say)(void *arg, const char *text);
    void *say_arg;
};

/*
 * A node that is removed or replaced in all groups leaves the cluster for good. 42704: there is no such node, or group; 55000: a residency or a promise forbids it, or
 * the group cannot have these members; 57014: patience is over, and the same call goes on from there.
 */
enum status manual_change(struct driver *d, const struct manual_change *what,
                          const struct manual_patience *how, struct err *err) MRD_CHECKED;
/* As driver_drain, and waits until the node has left. */
enum status manual_drain(struct driver *d, node_id node, const struct manual_patience *how,
                         struct err *err) MRD_CHECKED;

#endif
