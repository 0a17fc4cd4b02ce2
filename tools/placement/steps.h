/*
 * steps.h - a plan as statements of SQL, with a hash of the world that it was made for.
 */
#ifndef MRD_TOOLS_PLACEMENT_STEPS_H
#define MRD_TOOLS_PLACEMENT_STEPS_H

#include "placement/core/plan.h"
#include "tools/placement/world.h"

struct step {
    group_id tablet;
    enum step_kind kind;
    const char *reason;    /* "repair", "policy" ... */
    const char *statement; /* does it; the same again does no harm, and goes on where it was */
    int64_t copied;        /* bytes */
    bool new_witness;      /* on a node that must never have held rows of this tablet */
    const char *risk;      /* "survives 0 regions, not 1": less than before the plan; NULL */
};

struct steps {       /* in w->mem */
    struct step *at; /* to be done in this order, as far as they are of one tablet */
    size_t n, cap;
    int64_t copied; /* by all */
    size_t n_risks; /* steps with one */
    size_t
        n_residents;   /* tablets that stay, as the policy would take them out of their residency */
    size_t n_stuck;    /* tablets that the policy has no room for */
    char hash[16 + 1]; /* of nodes, replicas and policy */
    struct bytes before; /* where the replicas were: saved.h */
};

/* From where the tablets are to where w->policy wants them. Says itself what is wrong. */
enum placement_exit steps_find(struct world *w, struct steps *out);
/* One more. */
void steps_add(struct world *w, struct steps *s, group_id tablet, const struct plan_step *step);

#endif
