/*
 * remote_batch.h - one batch at its gateway while a proxy runs it.
 *
 * Hides the messages, and how a batch is settled whose proxy is lost or silent (F20).
 * Thread: the connection's.
 */
#ifndef MRD_TOOLS_MERIDIAND_REMOTE_BATCH_H
#define MRD_TOOLS_MERIDIAND_REMOTE_BATCH_H

#include "tools/meridiand/pgwire/closed_batch.h"
#include "tools/meridiand/pgwire/delegations_int.h"

enum { READY_BYTES = 6 /* of a ReadyForQuery, with which each reply ends */ };

/* What became of the transactions after the finished ones. */
enum batch_rest {
    REST_NOT_BEGUN,
    REST_ROLLED_BACK, /* the first of them has run, in part or as a whole */
    REST_IN_DOUBT     /* any of them may have committed */
};

/* The caller frees `replies` and `done.state`. */
struct batch_result {
    struct buf replies; /* of the finished transactions, and perhaps more */
    struct progress done;
    enum batch_rest rest;
    tstamp committed; /* of a last commit that `done.state` may not know, or 0 */
    int64_t spent_ns; /* of the next statement's statement_timeout */
};

/* Runs the batch, whose probe has found `node`, as far as that node will. */
struct batch_result remote_batch_run(struct conn *c, const struct closed_batch *in, node_id node,
                                     const struct delegation_grant *grant);

#endif
