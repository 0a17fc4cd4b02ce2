/*
 * agg_fold.h - the aggregates whose result can stand in for the rows that it came from: min, max,
 * and those of booleans and bits. Pure functions.
 */
#ifndef MRD_SQL_FUNC_AGG_FOLD_H
#define MRD_SQL_FUNC_AGG_FOLD_H

#include "sql/func/agg.h"

bool agg_is_fold(const struct agg *a);
/* Computes the result for two runs of rows from the result for each. Either may be NULL. */
enum status agg_fold(const struct agg *a, const struct datum *earlier, const struct datum *later,
                     struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;
/* Returns whether agg_fold() has returned `later` as it was. */
bool agg_fold_kept(const struct datum *result, const struct datum *later);

#endif
