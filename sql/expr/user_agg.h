/*
 * user_agg.h - an aggregate made by CREATE AGGREGATE, as one statement calls it.
 *
 * To the executor it is a struct agg like any other. It lives in the statement's arena.
 * Thread: that of the statement's session.
 */
#ifndef MRD_SQL_EXPR_USER_AGG_H
#define MRD_SQL_EXPR_USER_AGG_H

#include "sql/expr/expr.h"
#include "sql/func/agg.h"

struct user_agg {
    struct agg agg;       /* first; without polymorphic types */
    struct datum initial; /* has the state's type even if it is NULL */
    /* Calls whose parameters are the state and then the arguments. */
    const struct bx *step;
    const struct bx *final; /* NULL: the result is the state */
    struct user_agg *next;  /* of the same statement */
};

/* Sets the state size, the flags and the functions of u->agg. */
void user_agg_init(struct user_agg *u);

#endif
