/*
 * bind_inputs.h - what a query's result depends on, which decides whether a client may cache it.
 *
 * The binder lists every relation and call as it creates them, so none is missed inside a view, a
 * subquery or a domain's check. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BIND_INPUTS_H
#define MRD_SQL_BIND_BIND_INPUTS_H

#include "sql/bind/bind.h"

/* Zeroed memory is an empty list. The items are in the arena of bind_options. */
struct bind_inputs {
    struct bind_input *first;
};

/* The binder fills in the relation or the call afterwards. The other one is NULL. */
void bind_inputs_add(const struct bind_options *opts, const struct rte *relation,
                     const struct bx *call);

/* Returns the shortest cache_lease of the tables that a bound query reads. Returns 0 if one of them
 * has none, if it reads no table, or if the result may depend on anything but their rows, the
 * parameters, the catalog and the session's settings. */
int64_t bind_inputs_cache_lease_ns(const struct bind_inputs *inputs, const struct bound *b);

#endif
