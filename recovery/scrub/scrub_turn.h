/*
 * scrub_turn.h - decides when a node may read for a scrub that runs in pieces (C7).
 *
 * A node asks its peers, the nodes with which it shares a tablet. It reads when all have agreed in
 * one round, during which it has agreed to nobody. So no two peers read at once, and a node that
 * dies while it reads stops its peers until it is back. Older claims go first.
 *
 * It has no I/O and no clock. Thread: one at a time.
 */
#ifndef MRD_RECOVERY_SCRUB_SCRUB_TURN_H
#define MRD_RECOVERY_SCRUB_SCRUB_TURN_H

#include <stdbool.h>

#include "base/ids.h"

struct scrub_claim {
    tstamp age;
    node_id node; /* orders claims of one age */
};

/* Zeroed memory is idle. */
struct scrub_turn {
    enum { TURN_IDLE, TURN_ASKING, TURN_READING } state;
    struct scrub_claim claim;
    bool has_agreed; /* in this round */
};

/* Call it before the requests of a round are sent. */
void scrub_turn_ask(struct scrub_turn *t, struct scrub_claim claim);
/* Answers a peer. If it returns false, the node agrees when its own turn has ended. */
bool scrub_turn_agrees(struct scrub_turn *t, struct scrub_claim theirs);
/* All peers have agreed. Returns false if another round is needed. */
bool scrub_turn_begin(struct scrub_turn *t);
/* The node has read, or has given up asking. */
void scrub_turn_end(struct scrub_turn *t);

#endif
