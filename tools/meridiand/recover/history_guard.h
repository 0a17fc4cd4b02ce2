/*
 * history_guard.h - protects all history while a tablet of this node has no majority.
 *
 * A recovery must read every tablet as of the moment at which the majority was lost. Tablets that
 * still have a leader would collect those versions while the operators decide
 * (docs/internals/recovery.md, G8). Thread: one.
 */
#ifndef MRD_TOOLS_MERIDIAND_HISTORY_GUARD_H
#define MRD_TOOLS_MERIDIAND_HISTORY_GUARD_H

#include "txn/txn.h"

enum history_guard_state { HISTORY_GUARD_UNKNOWN, HISTORY_GUARD_OFF, HISTORY_GUARD_ON };

/* Zeroed memory with the first three fields set is ready for use. */
struct history_guard {
    struct txn_space *space;
    struct logger *log;
    node_id node;
    enum history_guard_state state; /* of the protection; an earlier process may have left one */
    int64_t set_mono;
};

/* Sets, renews or releases this node's protection. It may block for a second. A failure is tried
 * again at the next call. */
void history_guard_update(struct history_guard *g, bool wanted);

#endif
