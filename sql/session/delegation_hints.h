/*
 * delegation_hints.h - what a node remembers of the batches that began with a statement: whether
 * delegating them pays, and where they went. Nothing but speed depends on it. Thread: any.
 */
#ifndef MRD_SQL_SESSION_DELEGATION_HINTS_H
#define MRD_SQL_SESSION_DELEGATION_HINTS_H

#include <stdatomic.h>
#include <stdbool.h>

#include "base/ids.h"

enum { DELEGATION_HINTS = 4096 };

/* Zeroed memory knows nothing. Statements that share a slot replace each other. */
struct delegation_hints {
    _Atomic uint64_t slots[DELEGATION_HINTS];
};

struct delegation_hint {
    int score;       /* above 0, delegation pays; below 0, so many runs stay at the gateway first */
    group_id tablet; /* 0: none is known */
};

/* The requests for rows that a session has sent to other nodes. */
struct call_tally {
    unsigned n_calls;
    unsigned n_to_first; /* those that went to the node of the first */
    group_id tablet;     /* of the first */
};

/* How a batch went at its proxy. */
struct delegation_report {
    unsigned n_transactions; /* that it has finished */
    unsigned n_calls;
    group_id tablet;  /* of its first commit, or else of its first request; or 0 */
    bool is_unsuited; /* it needed its own session, or its reply was too long */
    bool has_strayed; /* it was given up because it needed other nodes */
    int64_t duration_ns;
};

struct delegation_hint delegation_hint_get(const struct delegation_hints *h, uint64_t key);
void delegation_hint_ran_here(struct delegation_hints *h, uint64_t key, const struct call_tally *t);
void delegation_hint_ran_there(struct delegation_hints *h, uint64_t key,
                               const struct delegation_report *r);

#endif
