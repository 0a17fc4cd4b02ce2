/*
 * pg_aggregate.h - the built-in aggregates as pg_proc lists them. Pure functions.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_AGGREGATE_H
#define MRD_SQL_SYSVIEWS_PG_AGGREGATE_H

#include "sql/func/func.h"

struct aggregate_signature {
    struct func func; /* only its name and types */
    char kind;        /* pg_aggregate.aggkind */
    int n_direct;
};

/* *io_at starts at 0. Returns false after the last one. */
bool aggregate_next_signature(size_t *io_at, struct aggregate_signature *out);
/* Returns NULL if no built-in aggregate has the oid, and otherwise &room->func. */
const struct func *aggregate_of_oid(int64_t oid, struct aggregate_signature *room);

#endif
