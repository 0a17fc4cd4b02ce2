/*
 * bind_walk.h - the walk for callers that care about all that a query computes. bind.h has the
 * others. Pure functions.
 */
#ifndef MRD_SQL_BIND_BIND_WALK_H
#define MRD_SQL_BIND_BIND_WALK_H

#include "sql/bind/bind.h"

/* Like query_walk(), but it also enters the blocks that are not correlated. */
void query_walk_all(const struct query *q,
                    void (*fn)(void *arg, const struct bx *e, unsigned level), void *arg);

#endif
