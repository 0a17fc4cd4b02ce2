/*
 * func_rank.h - rank(), dense_rank(), percent_rank() and cume_dist() WITHIN GROUP: where a row would stand among others.
 *
 * Only the binder calls them. Constant; pure functions.
 */
#ifndef MRD_SQL_FUNC_RANK_H
#define MRD_SQL_FUNC_RANK_H

#include "sql/func/func.h"

/* They take the keys of the other rows as a sorted array of records (NULL: there are none); then for each key the row's own value, to whose type
 * those of the others can be cast, and two booleans. */
enum { RANK_VALUE, RANK_DESC, RANK_NULLS_FIRST, RANK_ARGS };

/* NULL: none has this name. */
const struct func *func_rank(const char *name);

#endif
