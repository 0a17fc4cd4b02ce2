/*
 * plan.h - the steps from where replicas and leaders are to where policies want them.
 *
 * First leaders leave nodes that are drained; then repairs, the tablets with the least left first; then what policies want; then bytes, and at last leaders, are shared among the nodes of a region. Each step is safe by
 * itself: after it a tablet survives the loss of as many nodes, zones and regions as before, or as its policy's layout does if that is less. One replica
 * moves at a time where that is so; else all change hands at once (a joint configuration). Nothing is moved for balance unless that makes a difference of more than a tenth of the
 * average: so once a plan is carried out the next one is empty. Only load is
 * different: it is measured where tablets are led, so it is shared (hotspots.h) by a plan that has nothing else to do. Pure; no I/O.
 */
#ifndef MRD_PLACEMENT_PLAN_H
#define MRD_PLACEMENT_PLAN_H

#include "placement/core/survive.h"

struct plan_tablet {
    group_id group;
    const struct policy *policy;
    struct history is;
    /* Who leads, and who is to lead whenever it can, by their place in the topology; t->n: nobody, or not known. */
    size_t leader, preferred;
    const struct layout *back; /* it is to be there again, and the policy does not count; NULL */
    bool stays;                /* it is not moved for balance alone */
    bool defers_balance;       /* the same, but its other moves are planned step by step */
    bool
        by_default; /* nobody has asked for the policy: it is no fault if there is no room for it */
    int64_t bytes;
    struct tablet_load load;
};

enum step_kind {
    STEP_REPLACE, /* `in` gets a replica, and then takes the vote of `out` */
    STEP_MEMBERS, /* `to` are the members from then on */
    STEP_LEAD,    /* `in` leads, until somebody has a reason to change that */
    STEP_PREFER   /* `in` leads whenever it can; t->n: nobody in particular */
};
enum step_reason {
    REASON_REPAIR,
    REASON_DRAIN,
    REASON_POLICY,
    REASON_BYTES,
    REASON_LEADERS,
    REASON_LOAD
};
const char *step_reason_name(enum step_reason r);

struct plan_step {
    size_t tablet; /* its place among those given */
    enum step_kind kind;
    enum step_reason reason;
    size_t out, in;
    struct layout from, to; /* before and after a step that changes members */
    int64_t copied;         /* bytes */
};

struct plan {
    struct plan_step *steps; /* owned */
    size_t n, cap;
    size_t n_stuck; /* tablets whose policy has no room */
};

/* The tablets are afterwards as they will be when all is done. */
void plan_make(const struct topology *t, struct plan_tablet *tablets, size_t n, struct plan *out);
void plan_fini(struct plan *p);

#endif
