/*
 * explain_node.h - a plan node in PostgreSQL's terms, for explain.c. Pure functions.
 */
#ifndef MRD_SQL_PLAN_EXPLAIN_NODE_H
#define MRD_SQL_PLAN_EXPLAIN_NODE_H

#include "sql/plan/explain.h"

/* The cost until the node returns its first row. */
double explain_startup_cost(const struct plan *n);
/* Bytes in a row, estimated from the types of the columns that are read. */
int explain_width(const struct plan *n);
/* Writes the node's type, relation, estimates and measurements as members of a JSON object. */
void explain_node_json(const struct plan *n, const struct explain_options *opts,
                       struct json_writer *out);

#endif
