/*
 * closed_batch.h - finds the whole transactions among the messages that a client has sent.
 *
 * A closed batch is one Query, or messages of the extended protocol up to a Sync. Its gateway has
 * handled those before the first Execute when it is delegated. So only those may define or close a
 * named statement, and the batch ends before a transaction that does otherwise. Pure functions.
 */
#ifndef MRD_TOOLS_MERIDIAND_CLOSED_BATCH_H
#define MRD_TOOLS_MERIDIAND_CLOSED_BATCH_H

#include "tools/meridiand/pgwire/wire.h"

struct closed_batch {
    struct bytes messages;
    unsigned n_transactions; /* 0: there is none */
    unsigned n_executes;     /* a Query counts as one */
    bool may_close;          /* there is none yet, but only its rest is missing */
};

/* Returns the longest one at the start of `received`, up to WIRE_HOLD_MAX bytes. */
struct closed_batch closed_batch_find(struct bytes received);
/* Reads the message at *io_at, and moves behind it. Returns false if it is not complete. */
bool closed_batch_next(struct bytes messages, size_t *io_at, struct wire_msg *out);
/* Returns where the transaction ends that begins at `at`. */
size_t closed_batch_skip(const struct closed_batch *b, size_t at);
/* Calls fn once for each statement that the batch uses before it defines it. Returns false if fn
 * does, or if there are too many. */
bool closed_batch_each_statement(const struct closed_batch *b,
                                 bool (*fn)(void *arg, const char *name), void *arg);

#endif
