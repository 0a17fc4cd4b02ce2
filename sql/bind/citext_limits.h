/*
 * citext_limits.h - tells when the forms of citext_operators.h would not load.
 *
 * A dump then keeps the written form, which Meridian reads alike with any search path.
 * Pure functions.
 */
#ifndef MRD_SQL_BIND_CITEXT_LIMITS_H
#define MRD_SQL_BIND_CITEXT_LIMITS_H

#include "sql/bind/bind.h"

/* Returns whether the operand of a CASE may be printed n times. */
bool citext_may_repeat(const struct bx *operand, size_t n);
/* Returns whether the changed query is within the limit of nesting, also inside a definition. */
bool citext_fits_nesting(const struct select_stmt *query, struct arena *mem);
/* The same for the text of an expression. */
bool citext_expr_fits_nesting(const char *sql, struct arena *mem);
/* Puts a literal into lower case. Returns false for anything else, and outside ASCII, where the
 * result depends on the database that loads the dump. */
bool citext_folds_ahead(const struct bx *e, struct arena *mem, struct datum *out);

#endif
