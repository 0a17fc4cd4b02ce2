/*
 * sim_stream.h - consumers of change streams, and the check of what they have read.
 */
#ifndef MRD_TESTS_SIM_SIM_STREAM_H
#define MRD_TESTS_SIM_SIM_STREAM_H

#include "sim_session.h"

struct sim_change {
    tstamp ts;
    uint32_t key;
    uint64_t old, new; /* 0: no row */
};

/* What a consumer was given for the keys [low, high) and the timestamps (after, through]. */
struct sim_round {
    uint32_t low, high;
    tstamp after, through;
    const struct sim_change *changes;
    size_t n;
    const struct sim_round *next;
};

/* Runs a JOB_STREAM: catches up from a recent timestamp, and follows for a few rounds. */
enum status stream_consume(struct session *s, struct err *err);
/* Fails the run unless the round is in order, and has exactly these changes of the key. */
void stream_check_key(struct world *w, const struct sim_round *round,
                      const struct sim_change *truth, size_t n_truth, uint32_t key);

#endif
