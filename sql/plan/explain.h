/*
 * explain.h - a plan as EXPLAIN shows it: indented lines, or PostgreSQL's JSON. Pure functions.
 */
#ifndef MRD_SQL_PLAN_EXPLAIN_H
#define MRD_SQL_PLAN_EXPLAIN_H

#include "sql/plan/json_writer.h"
#include "sql/plan/plan.h"

struct explain_options {
    const struct node_stats *stats; /* by node id; NULL without ANALYZE */
    bool costs, timing;
    bool postgresql_costs; /* text: "cost=A..B rows=N width=N" */
    /* Replaces the ids of user-defined types in a text by their names. */
    const char *(*show_types)(void *arg, const char *text, struct arena *mem);
    struct json_writer *json; /* gets the member "Plan" of the object that is open; or NULL, */
    void (*line)(void *arg, const char *text); /* and the lines of text go here */
    void *arg;
};

void explain_plan(const struct statement_plan *plan, const struct bound *b,
                  const struct explain_options *opts);

#endif
