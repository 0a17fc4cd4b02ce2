/*
 * constant_text.h - the text of a constant in a definition.
 *
 * An array of regprocedure takes thousands of times more text than memory, and definitions are
 * printed outside the memory guard that stops the same work in a query. Thread: any.
 */
#ifndef MRD_SQL_EXPR_CONSTANT_TEXT_H
#define MRD_SQL_EXPR_CONSTANT_TEXT_H

#include "sql/types/env.h"

/* Like datum_output_exact(). Returns false, and sets nothing, if the statement was cancelled or has
 * timed out, or if the names in the value are too long for any statement to read them back. */
bool constant_text(const struct datum *v, const struct func_env *env, struct arena *mem,
                   struct bytes *out);

#endif
