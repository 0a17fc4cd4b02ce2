/*
 * route_key.h - how the first key that a statement touches follows from its parameters.
 *
 * That key consists of fixed bytes (ids and constants) and of parameters. A client's key has only
 * the parameters (route_protocol.h). Pure functions; no threads.
 */
#ifndef MRD_SQL_SESSION_ROUTE_KEY_H
#define MRD_SQL_SESSION_ROUTE_KEY_H

#include "sql/plan/plan.h"
#include "sql/session/route_protocol.h"

struct route_key {
    uint32_t table; /* its id */
    size_t n_parts;
    struct route_part {
        size_t offset; /* in `fixed`, at which the parameter is inserted */
        unsigned param;
        enum sql_type type;
        enum key_dir dir;
    } parts[ROUTE_PARTS_MAX];
    struct buf fixed;
};

/* Analyzes a generic plan. Returns NULL if it fixes the first column of no index. */
struct route_key *route_key_new(const struct statement_plan *plan, const struct bound *b);
void route_key_free(struct route_key *k);

/* Appends the key as it is stored. */
void route_key_put(const struct route_key *k, const struct datum *params, struct buf *out);
/* Appends the SHAPE of a hint. */
void route_key_put_shape(const struct route_key *k, struct buf *out);
/* Converts a tablet's boundary into the smallest client key that is not below it. `out` must be
 * empty, and stays so if the boundary lies outside the statement's keys. The result reveals only
 * columns that are parameters of the key. */
void route_key_put_boundary(const struct route_key *k, struct bytes boundary, struct arena *mem,
                            struct buf *out);

#endif
