/*
 * late_reads.h - what a SERIALIZABLE transaction has read with TXN_LOCK_LATE (T41).
 *
 * NOWAIT may not wait for the lock on the span in which it looks for rows. So that span is read at
 * a snapshot, and the commit locks it and checks that it is unchanged. Thread: the transaction's.
 */
#ifndef MRD_TXN_LATE_READS_H
#define MRD_TXN_LATE_READS_H

#include "txn/space_int.h"

struct late_reads {
    struct readset set;
    tstamp since;     /* the snapshot of the first of them */
    size_t n_earlier; /* spans of earlier statements */
};

enum status late_note(struct txn *t, struct key_span span, struct err *err) MRD_CHECKED;
enum status late_note_key(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;

/* The following need t->late. */

static inline void late_begin_statement(struct txn *t)
{
    t->late->n_earlier = t->late->set.n;
}

/* A statement that fails on a locked row returns nothing of what it has read. */
static inline void late_forget_statement(struct txn *t)
{
    t->late->set.n = t->late->n_earlier;
}

/* Before the commit. ST_ABORT: a span has changed. */
enum status late_settle(struct txn *t, struct err *err) MRD_CHECKED;
void late_free(struct txn *t);

#endif
