/*
 * view.h - the cluster as one job of placement sees it: which nodes count, which policy each tablet has, and the plan that follows.
 *
 * Whoever looks fills in the topology, with who is away (absence.h), and the policies that are in force; the rest follows.
 *
 * A tablet without a policy keeps its shape: as many voters in each region as it has. Within that it is repaired and balanced like any other, unless people have
 * placed it (L11). Pure.
 */
#ifndef MRD_PLACEMENT_VIEW_H
#define MRD_PLACEMENT_VIEW_H

#include "base/key_span.h"
#include "placement/core/plan.h"
#include "placement/core/wanted.h"

/* A replica that was begun, by whichever driver, and has no place yet. It counts as none: the plan may want it, or another one. */
struct beginning {
    size_t tablet; /* its place in the view */
    uint32_t node; /* likewise */
    bool is_asked; /* a manual change may still finish it, so it is not dropped */
};

enum {
    VIEW_CATALOG_GROUP = 1,
    /* A tablet with fewer voters survives nothing: spread over more nodes, such tablets would fail more often. */
    VIEW_VOTERS_LEAST = 3
};

struct view {
    struct arena mem; /* of all below, but the plan */
    struct topology t;
    struct wanted_range *wanted; /* by start */
    size_t n_wanted;
    struct key_span *pinned; /* keys that were placed manually; by start; no overlap */
    size_t n_pinned;
    node_id drained[TOPOLOGY_NODES_MAX]; /* by view_drain, in its order */
    size_t n_drained;

    /* Of view_plan. */
    struct plan_tablet *tablets;
    size_t n;
    struct beginning *begun;
    size_t n_begun;
    struct plan plan;
};

void view_init(struct view *v);
void view_fini(struct view *v);

/* A job empties that node: it gets nothing. Called for all such jobs, the oldest first: of a tablet on several of the nodes that one takes care. drains: the node that the view's own job empties; 0: it keeps the policies. One that is away is not waited for by jobs that drain: it goes
 * in any case. */
void view_drain(struct view *v, node_id node, node_id drains);
/* Keys at which tablets have to be split, as keys with a policy get tablets of their own. Into v->mem. */
size_t view_cuts(struct view *v, struct bytes **out);
/* First keys of the tablets whose logs have to be cut, up to where their borders changed (L13). Into v->mem. */
size_t view_old_logs(struct view *v, struct bytes **out);
/* For one node that is drained, or (0) for the policies. */
void view_plan(struct view *v, node_id drains);
/* After that. NULL: it was not seen. */
struct plan_tablet *view_tablet(const struct view *v, group_id group);

/* The same number: the same nodes in the same states, the same policies, and the same keys placed by hand. */
uint64_t view_hash(const struct view *v);
/* True: the policies of some tablets cannot be kept now, and why. */
bool view_blocked(const struct view *v, char *out, size_t size);
/* What a group (0: any) with these keys has, or has in its log, and whose residency forbids a new replica on the node; NULL: nothing. Needs no plan. */
const struct wanted_range *view_forbids(const struct view *v, group_id group, struct key_span keys,
                                        node_id node);
/* Keys of that group (0: of any) that survive what their policy promises, and would not without this node, which is up; NULL: there are none. In place of a plan. */
const struct wanted_range *view_needs(struct view *v, group_id group, node_id node);
/* Can the tablets that have keys of v->wanted (in any order; their policies are not looked at) come to be as p wants them? 53000: what nodes have held of one is in the way. In
 * place of a plan. */
enum status view_check_reachable(struct view *v, const struct policy *p,
                                 struct err *err) MRD_CHECKED;
/* As its leader has reported it; NULL: none has. Needs no plan. */
const struct topology_tablet *view_seen(const struct view *v, group_id group);
/* NULL: the nodes that are up can take all that it has; else a tablet that has to stay. */
const struct plan_tablet *view_stays(const struct view *v, node_id node);
/* Likewise: one that this job moves, and that keeps a replica on any node that is drained. */
const struct plan_tablet *view_stays_drained(const struct view *v);

#endif
