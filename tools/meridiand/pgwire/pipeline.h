/*
 * pipeline.h - replies that wait for their commits while the connection runs its next batches.
 *
 * Thread: the connection's.
 */
#ifndef MRD_TOOLS_MERIDIAND_PIPELINE_H
#define MRD_TOOLS_MERIDIAND_PIPELINE_H

#include "tools/meridiand/pgwire/frontend_int.h"

/* Implements sql_sink.overlap. */
bool pipeline_may_overlap(void *arg, struct txn_told *out);
/* Returns whether replies are queued. Nothing else may then be sent until the session has awaited
 * their commits. */
bool pipeline_is_busy(const struct conn *c);
/* Returns whether the batch, whose reply is complete, must end by pipeline_end_batch(). That one
 * returns false if the connection is over. */
bool pipeline_takes_reply(const struct conn *c);
bool pipeline_end_batch(struct conn *c);
/* The connection ends, perhaps in the middle of a batch. */
void pipeline_close(struct conn *c);

#endif
