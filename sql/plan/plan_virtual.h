/*
 * plan_virtual.h - conditions by which the rows of a system view are looked up (virtual_scope.h).
 *
 * Thread: the planner's.
 */
#ifndef MRD_SQL_PLAN_VIRTUAL_H
#define MRD_SQL_PLAN_VIRTUAL_H

#include "sql/plan/plan.h"

/* Costs of a view that has keys. The catalog is taken to be large. */
#define GUESS_VIEW_LOOKUP_ROWS 2.0
#define COST_VIEW_LOOKUP       10.0
#define COST_VIEW_SCAN         100000.0

/* A condition that limits one column to a few values. */
struct view_probe {
    const struct bx *cond; /* NULL: there is none */
    size_t column;
    unsigned key_flags; /* virtual_key_flags() */
    bool is_number;     /* otherwise text */
    /* One of these three, or else `cond` is a list of values: IN, or = ANY. */
    const struct bx *value;
    const struct subquery *subquery;
    struct bytes prefix; /* of a pattern */
};

struct view_access {
    struct view_probe key; /* the best one on a key */
    /* An equality whose value changes from run to run. All rows may be hashed by its column. */
    struct view_probe hashed;
};

struct planner;
struct pool;

/* Returns whether the item of FROM is a system view that has keys. */
bool view_has_keys(const struct query *q, const struct jtree *j);
/* Returns whether the relation is such a view, and e one of its keys. */
bool view_is_key(const struct rte *r, const struct bx *e);
/* Returns whether a condition looks up rows of the view by a key, given the rows of `avail`. */
bool view_can_look_up(struct planner *p, const struct query *q, unsigned rte,
                      const struct pool *pool, rel_set avail);
/* Chooses the probes of a PLAN_VIRTUAL node that has its filters, and estimates it. */
void view_plan_access(struct planner *p, struct plan *n);

#endif
