/*
 * func_collate.h - the built-in functions, other than comparisons, that depend on a collation.
 * Pure functions.
 */
#ifndef MRD_SQL_FUNC_COLLATE_H
#define MRD_SQL_FUNC_COLLATE_H

#include "sql/func/func.h"

/* Returns whether it maps case or classifies characters. func_collated() makes copies of these. */
bool func_follows_case(const struct func *f);
/* If it searches in a text, which a nondeterministic collation cannot do, returns what an error
 * calls such functions. Otherwise NULL. */
const char *func_search_kind(const struct func *f);
/* Returns whether it compares the items of an array. */
bool func_compares_items(const struct func *f);

#endif
