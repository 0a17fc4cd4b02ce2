/*
 * exec_residency.h - whether a residency is in effect, so that rows may be written. Thread: any.
 */
#ifndef MRD_SQL_EXEC_RESIDENCY_H
#define MRD_SQL_EXEC_RESIDENCY_H

#include "placement/core/wanted.h"
#include "txn/txn.h"

struct catalog;
struct func_env;
struct table;

struct residency_probe {
    struct txn_space *space;
    const struct txn_patience *how;
    const struct topology *nodes;
    tstamp since; /* the policy has been in the catalog since then, at the latest */
    struct arena *mem;
};

/* Sets *io_node, which is 0, if a node outside the residency has a replica of the keys or leads
 * them. If there is none, no step under an earlier policy can add one any more (J8). */
enum status residency_find_outside(const struct residency_probe *probe,
                                   const struct wanted_range *keys, node_id *io_node,
                                   struct err *err) MRD_CHECKED;
/* Waits until the keys that the table has, or gets next, are inside its residency. It gives up when
 * a first row would, but without an error. */
enum status residency_await_tablets(struct txn_space *space, const struct catalog *c,
                                    const struct func_env *env, const struct table *t,
                                    struct err *err) MRD_CHECKED;

#endif
