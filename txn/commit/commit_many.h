/*
 * commit_many.h - the commit of a transaction that has touched several groups, in one round of replication.
 *
 * Groups that were only read vote up to when their locks are firm. All that are written to PREPARE at once, each with the list of all. The
 * transaction is committed iff every writer's log holds its part, and s, the highest timestamp among them, lies below every bound: a function of the
 * logs alone, so that whoever asks all of them comes to the same end. So the client is answered as soon as all parts are known, and
 * the decision is written down behind that. Where a gateway falls silent, the leader of any part that is still prepared asks the others.
 *
 * Threads: any.
 */
#ifndef MRD_TXN_COMMIT_MANY_H
#define MRD_TXN_COMMIT_MANY_H

#include "txn/txn.h"

struct txn_space;
struct leader;

/* t is usable and stays until `done`, which runs once, on any thread; its locks are given up by then, or will be. */
void many_commit(struct txn *t, struct txn_done done);
/* Ends parts that are prepared here and that nobody looks after, and those that are committed and not known to all. The ticker's. */
void many_look_after(struct txn_space *s, int64_t mono_ns);
/* The space has stopped: what only waits to be forgotten is left to others. */
void many_forsake(struct txn_space *s);

#endif
