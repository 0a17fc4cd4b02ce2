/*
 * func_range.h - the functions that ranges share with multiranges, because they look only at the
 * extent of their operands. Pure functions.
 */
#ifndef MRD_SQL_FUNC_RANGE_H
#define MRD_SQL_FUNC_RANGE_H

#include "sql/func/func_int.h"
#include "sql/types/range.h"

/* Returns the smallest range that contains a range, a multirange or an element. */
struct range range_extent(const struct datum *d, struct arena *mem);

enum status extent_lower(FUNC_ARGS), extent_upper(FUNC_ARGS), extent_is_empty(FUNC_ARGS);
enum status extent_lower_inc(FUNC_ARGS), extent_upper_inc(FUNC_ARGS);
enum status extent_lower_inf(FUNC_ARGS), extent_upper_inf(FUNC_ARGS);

enum status extent_before(FUNC_ARGS), extent_after(FUNC_ARGS), extent_adjacent(FUNC_ARGS);
enum status extent_ends_no_later(FUNC_ARGS), extent_starts_no_earlier(FUNC_ARGS);

#endif
