/*
 * ast_walk.h - what an expression mentions.
 *
 * Thread: pure functions over a tree that the caller owns.
 */
#ifndef MRD_SQL_AST_WALK_H
#define MRD_SQL_AST_WALK_H

#include "sql/parse/ast.h"

/* Calls fn for each column that the expression names, subqueries left out; fn may change it. */
void expr_each_column(struct expr *e, void (*fn)(void *arg, struct expr_column *c), void *arg);
/* Returns whether it names a column of that name, or any column if `name` is NULL. */
bool expr_names_column(struct expr *e, const char *name);

#endif
