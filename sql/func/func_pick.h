/*
 * func_pick.h - mode() and percentile_disc() WITHIN GROUP, where the values are arrays.
 *
 * An array cannot be an item of another, so these take an array of records with one field. Only the binder calls them. Constant; pure functions.
 */
#ifndef MRD_SQL_FUNC_PICK_H
#define MRD_SQL_FUNC_PICK_H

#include "sql/func/func.h"

/* NULL: none has this name and so many arguments, that array among them. */
const struct func *func_pick_of_arrays(const char *name, size_t n_args);

#endif
