/*
 * plan_move.h - copies the expressions and relations of an inner block into the block around it.
 * The inner block's slots follow the outer block's, and its relations follow the outer relations.
 */
#ifndef MRD_SQL_PLAN_MOVE_H
#define MRD_SQL_PLAN_MOVE_H

#include "sql/plan/plan_int.h"

/* A deep copy in which `leaf` replaces each variable and parameter. NULL if `leaf` returns NULL.
 * Subqueries are shared, so they must have no left side. */
struct bx *plan_copy(struct planner *p, const struct bx *e,
                     struct bx *(*leaf)(void *arg, struct bx *copy), void *arg);

/* A subquery's expressions move to the block around it. */
struct move {
    struct planner *p;
    const struct query *from;
    unsigned slots; /* that the block has had */
};

/* No volatile function, and no subquery that depends on the block. */
bool all_movable(struct bx *const *exprs, size_t n);
bool jtree_is_movable(const struct jtree *j);
bool from_is_movable(const struct query *q);

struct bx *moved(struct move *m, const struct bx *e);
struct rte *moved_rte(struct move *m, const struct rte *r, size_t n_before);
struct jtree *moved_jtree(struct move *m, const struct jtree *j, unsigned n_before);

#endif
