/*
 * predict.h - how long clients would wait under a policy, before any replica moves.
 *
 * From measured round trips, syncs and clock bounds. A commit is asked for at the leader (there and back, unless the client's node leads), which sends it
 * to all voters and syncs it itself meanwhile. It is chosen when a majority has synced it, and acknowledged when its timestamp has passed: two clock bounds
 * after it was taken (commit wait), which mostly is over by then. One over two tablets does both at once: one round of replication. A single write, a
 * transaction by itself, asks the leader for its locks first. Strong reads are answered by the leader; stale ones by the client's node where it has a replica
 * with rows, else by the leader.
 *
 * The client's node is taken not to be the leader, unless its region has no other. Who happens to ask the leader itself saves that round trip; but where half
 * of the clients do, as with two nodes in a region, the median of all lies in the gap between the two kinds and tells nothing about either.
 *
 * Times are drawn from distributions that have the measured p50 and p99, PREDICT_DRAWS times, with the same seed always: same input, same output. Not in
 * it: the way from the client to its node, the work of processors, waits for locks, queues. Pure; no I/O.
 */
#ifndef MRD_PLACEMENT_PREDICT_H
#define MRD_PLACEMENT_PREDICT_H

#include "placement/core/survive.h"

enum { PREDICT_DRAWS = 4000 };

enum operation { OP_COMMIT, OP_COMMIT_TWO, OP_WRITE, OP_STRONG_READ, OP_STALE_READ, OPERATIONS };

struct prediction {
    struct delay op[OPERATIONS];
    /* Of commits in one tablet: how long a timestamp takes to pass, and what of it the client waits for. */
    struct delay wait, shown_wait;
};

/* For clients of that region: their node is any there that is up, one with a replica if there is one. ST_REJECT 42704: there is none; 55000: a time
 * that it needs has not been measured. */
enum status predict(const struct topology *t, const struct policy *p, const struct layout *l,
                    const char *client_region, struct prediction *out, struct err *err) MRD_CHECKED;

#endif
