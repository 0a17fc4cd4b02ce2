/*
 * piece_sweep.h - deletes the pieces that a write has left behind when it replaced a large value
 * without reading it (T48). Thread: one at a time; the call blocks.
 */
#ifndef MRD_SQL_SERVICES_PIECE_SWEEP_H
#define MRD_SQL_SERVICES_PIECE_SWEEP_H

#include "sql/session/session.h"

struct engine;

/* Goes through the replaced values that this node's store lists. What fails, or does not end in
 * time, stays listed for the next call. */
void piece_sweep_round(struct sql_database *db, struct engine *store,
                       const struct txn_patience *how);

#endif
