/*
 * plan_choice.h - whether a prepared statement is planned again with its parameters' values.
 *
 * A generic plan is made once and serves all values. A custom plan is made for one execution. Only
 * statements whose generic plan may read rows that they then discard are candidates. A candidate
 * gets custom plans until several in a row have turned out like the generic one, and gets them
 * again after a generic execution that examined many rows. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_PLAN_CHOICE_H
#define MRD_SQL_SESSION_PLAN_CHOICE_H

#include "sql/plan/plan.h"
#include "sql/settings/settings.h"

struct plan_choice {
    bool candidate;
    bool always;    /* planning costs nothing beside the generic plan */
    bool is_custom; /* the present plan */
    uint64_t generic_shape;
    unsigned n_alike; /* custom plans in a row that had the generic plan's shape */
};

bool plan_choice_wants_custom(const struct plan_choice *c, struct settings *settings);
void plan_choice_planned(struct plan_choice *c, const struct statement_plan *plan, bool is_custom);
void plan_choice_executed(struct plan_choice *c, uint64_t rows_examined, uint64_t rows_returned);

#endif
