/*
 * outcome_home.h - the one tablet that answers for the outcome of a transaction (T46).
 *
 * Without a home, a query must ask every tablet and log an abort record in each.
 */
#ifndef MRD_TXN_COMMIT_OUTCOME_HOME_H
#define MRD_TXN_COMMIT_OUTCOME_HOME_H

#include "txn/txn.h"

/* Chooses the home of a transaction whose id the client knows, once it has written and locked in
 * some tablet. Returns the tablet's id that one time, and otherwise 0. It sends no request.
 * Thread: the transaction's. */
group_id txn_choose_home(struct txn *t);

/* For a transaction that another node runs (F20): this node makes the id, and so can query it. */
enum status txn_new_id(struct txn_space *s, struct txn_id *out, struct err *err) MRD_CHECKED;
/* On that other node: the leaders there count its requests for the client's node (L15). */
void txn_set_origin(struct txn *t, node_id origin);
enum { TXN_HOMES = 2 };
struct txn_homes {
    group_id tablets[TXN_HOMES]; /* 0: unused */
};
/* Makes a transaction that has done all its writes commit under such an id. Its home is one of the
 * expected tablets if possible, and 0 if it can have none. It may wait for locks. */
enum status txn_adopt_id(struct txn *t, struct txn_id id, const struct txn_homes *expected,
                         group_id *out_home, struct err *err) MRD_CHECKED;
bool txn_will_write(const struct txn *t);

/* Does what txn_outcome() does. With a home other than 0 it normally asks only that tablet.
 * Thread: any that may block, as for the next. */
enum status txn_outcome_at(struct txn_space *s, struct txn_id id, group_id home,
                           const struct txn_patience *how, tstamp *out_ts,
                           struct err *err) MRD_CHECKED;
/* Returns whether the transaction has committed, without aborting it. False is not final: it may be
 * open, or a tablet may not have answered. */
bool txn_has_committed(struct txn_space *s, struct txn_id id, group_id home,
                       const struct txn_patience *how);

#endif
