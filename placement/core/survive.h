/*
 * survive.h - can a policy be kept: where its replicas would be, and what happens when nodes, zones or regions are lost.
 *
 * All failures are tried, not estimated: a policy has so few replicas that there are a few hundred at most. A failure is survived if a majority of the votes is
 * left, and among them a voter that has data: a witness brings the log that the others lack, but nobody can lead without rows. Pure; no I/O.
 */
#ifndef MRD_PLACEMENT_SURVIVE_H
#define MRD_PLACEMENT_SURVIVE_H

#include "placement/core/policy.h"
#include "placement/core/topology.h"

struct replica {
    uint32_t node; /* its place in the topology */
    enum replica_kind kind;
};

/* Where the replicas of a tablet are, voters first. */
struct layout {
    struct replica at[POLICY_VOTERS_MAX + POLICY_REPLICAS_MAX];
    size_t n, n_votes; /* votes: voters and witnesses */
};

/* As a policy wants it, spread over zones first, then racks, then nodes with few replicas. ST_REJECT with the policy's position: 42704 an unknown region,
 * 53000 a region without room. */
enum status layout_choose(const struct topology *t, const struct policy *p, struct layout *out,
                          struct err *err) MRD_CHECKED;

/* Replicas that a tablet has, and those that it had: the store of a witness never takes its rows, nor the other way round. */
struct history {
    struct layout now, left;
};
/* The same as near as possible to where a tablet is: a replica stays unless another node spreads them better, or the policy wants it elsewhere; new ones go
 * where `used` (for each node) is least. One on a node that is away stays if there is no other for it. False: there is no room. */
bool layout_near(const struct topology *t, const struct policy *p, const struct history *is,
                 const int64_t *used, struct layout *out);
/* ST_REJECT 53000 with the policy's position: there are nodes enough, but not for that tablet, because of what they have held of it. */
enum status layout_check_reachable(const struct topology *t, const struct policy *p,
                                   group_id tablet, const struct history *is,
                                   struct err *err) MRD_CHECKED;
/* The policy that wants just this, in these regions, with leaders where the preferred one is (t->n: there is none). */
void layout_policy(const struct topology *t, const struct layout *l, size_t preferred,
                   struct policy *out);
bool layout_same(const struct layout *a, const struct layout *b); /* in any order */
/* NULL: the node has none. */
const struct replica *layout_find(const struct layout *l, size_t node);

/* Nodes, zones or regions that are lost together. */
struct failure {
    enum failure_domain domain;
    size_t lost[POLICY_VOTERS_MAX]; /* for each a node of it, by its place in the topology */
    size_t n;
};

enum outcome {
    OUTCOME_LEADS,     /* it goes on, led from `leader` */
    OUTCOME_NO_QUORUM, /* too few votes are left */
    OUTCOME_NO_DATA    /* enough votes, and only witnesses among them */
};
struct aftermath {
    enum outcome outcome;
    size_t votes_left, votes_needed;
    size_t leader; /* a node that would lead, by its place in the topology */
};

void survive_try(const struct topology *t, const struct policy *p, const struct layout *l,
                 const struct failure *f, struct aftermath *out);

/* All failures of 1, 2 ... up to `size` domains that have a voter or a witness, the small ones first; ends when `each` says false, and returns that. */
bool survive_each(const struct topology *t, const struct layout *l, enum failure_domain d,
                  size_t size, bool (*each)(void *arg, const struct failure *f), void *arg);

/* How many may be lost at once, whichever they are; and the smallest failure that is one too many. What is on nodes that are away is lost already. */
size_t survive_most(const struct topology *t, const struct policy *p, const struct layout *l,
                    enum failure_domain d, struct failure *out_breaks);

/* "region eu", "nodes 1, 4", "zones eu/eu-1, us/us-2" */
void failure_print(const struct topology *t, const struct failure *f, struct buf *out);
/* What is left after one that is not survived: "region eu is lost, 1 of 3 votes are left, and 2 are needed" */
void failure_explain(const struct topology *t, const struct policy *p, const struct layout *l,
                     const struct failure *f, struct buf *out);

/* The proof: there is room for the policy, and it survives what it promises. As layout_choose; and 53000 at the promise, with the smallest failure that breaks
 * it as detail. */
enum status policy_prove(const struct topology *t, const struct policy *p,
                         struct err *err) MRD_CHECKED;

#endif
