/*
 * staged_overloads.h - while a schema is copied, the body of a function sees both the copy and the
 * original of the functions that it calls. Thread: any; a pure function.
 */
#ifndef MRD_SQL_BIND_STAGED_OVERLOADS_H
#define MRD_SQL_BIND_STAGED_OVERLOADS_H

#include "sql/catalog/catalog.h"
#include "sql/func/func.h"

/* Is `copy` a staged function that differs from `original` only by taking the copies of its types?
 * False if one of the `given` arguments has such a type of the original. */
bool staged_copy_hides(const struct catalog *c, const struct func *copy,
                       const struct func *original, const enum sql_type *given);

#endif
