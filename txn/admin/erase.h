/*
 * erase.h - making sure that rows which a tablet has no more are gone from its replicas; from their logs as well, for whoever must not let them reach another node. Any thread; blocks.
 */
#ifndef MRD_TXN_ERASE_H
#define MRD_TXN_ERASE_H

#include "txn/admin/admin.h"
#include "txn/txn.h"

/* Dead (txn_forget_range) by the commit at `died`, and no read may ask for it any more. */
struct txn_erasure {
    struct bytes start, end;
    tstamp died;
};
/* Lists the dropped spans that the read-only transaction sees, by start, into mem. */
enum status txn_dropped_spans(struct txn *t, struct arena *mem, struct txn_erasure **out,
                              size_t *out_n, struct err *err) MRD_CHECKED;
/* Tablets that meet there are joined, unless they lie on different nodes, and their replicas remove the rows. ST_RETRY: not all of that is done yet. */
enum status txn_vacate(struct txn_space *s, const struct txn_erasure *what,
                       const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* Removes the rows of all dropped ranges now, although their history has not ended, and waits until
 * the reachable replicas are done. Reads of those rows fail with 72000 from then on. It writes no
 * row, so it works on full disks. *out_down: a node that could not be asked, or 0. */
enum status txn_purge_dropped(struct txn_space *s, const struct txn_patience *how,
                              node_id *out_down, struct err *err) MRD_CHECKED;
/* Asks the replicas of the first tablet to be rid of these rows, and moves io->start (into mem) to where the next begins, or to the end. ST_OK: none has a row any more, in its
 * tablet or in its log, so none can hand one on. ST_RETRY: one is at it, or does not answer; they get on each time that they are asked. */
enum status txn_erase(struct txn_space *s, struct txn_erasure *io, const struct txn_patience *how,
                      struct arena *mem, struct err *err) MRD_CHECKED;
/* Asks the replicas of the tablet that has the key to cut what their logs have from before its borders: rows of keys that are others' now. Does not wait for that. */
void txn_erase_old_log(struct txn_space *s, struct bytes key, const struct txn_patience *how);

#endif
