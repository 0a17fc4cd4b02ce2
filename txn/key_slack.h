/*
 * key_slack.h - room beyond TXN_KEY_MAX for the ids in a key.
 *
 * Larger ids take more bytes, and a restored table has a larger one than its source. So SQL counts
 * each id as one byte against its limit, and from cluster version 3 on a key may be longer by this.
 */
#ifndef MRD_TXN_KEY_SLACK_H
#define MRD_TXN_KEY_SLACK_H

#include "txn/txn.h"

enum { TXN_KEY_WITH_SLACK_MAX = TXN_KEY_MAX + 128 };

/* The length of the longest key that the cluster can have. `t` may be NULL. */
size_t txn_key_max(const struct txn *t);

#endif
