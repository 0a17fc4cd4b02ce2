/*
 * expr_match.h - matching expressions between the clauses of a query block.
 */
#ifndef MRD_SQL_EXPR_MATCH_H
#define MRD_SQL_EXPR_MATCH_H

#include "sql/expr/expr.h"

/* Returns whether the two have the same structure. Unlike bx_equal(), it matches volatile calls, so
 * use it only where SQL defines a repeated expression to mean one evaluation, as in GROUP BY. */
bool bx_matches(const struct bx *a, const struct bx *b);

#endif
