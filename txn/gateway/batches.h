/*
 * batches.h - the pipelined loader: commits a stream of writes as many small transactions.
 *
 * One batch is being filled while others are in flight. Writes of one key are committed in their
 * order. A batch depends on no read, so one that is aborted, by a leader change or a split, is simply
 * sent again. After any other failure it is unknown which writes are committed, and every later call
 * fails in the same way. Bulk-load spans (T27) and cluster restores use it.
 *
 * Thread: the caller's, which also runs the callbacks.
 */
#ifndef MRD_TXN_BATCHES_H
#define MRD_TXN_BATCHES_H

#include "storage/tablet/record.h"
#include "txn/txn.h"

enum { BATCHES_SENT_MAX = 48 };

struct wbuf_value;

struct batch {
    struct txn *txn;
    struct commit_wait *commit;
};

/* The caller sets the first group of fields and zeroes the rest. */
struct batches {
    struct txn_space *space;
    struct txn_options options; /* of each batch */
    /* Runs before each commit, and makes sure that a loader that has lost its right to write
     * commits nothing. */
    enum status (*fence)(void *arg, struct txn *batch, struct err *err);
    bool (*may_resend)(void *arg);
    void *arg;

    struct txn *filling; /* owned, as those that are sent; NULL: nothing waits to be sent */
    struct batch sent[BATCHES_SENT_MAX]; /* the oldest first */
    size_t n_sent;
    tstamp newest;      /* of those that are committed; it has passed */
    struct err failure; /* says why, once a call has failed */
};

enum status batches_put(struct batches *b, const struct record_write *w) MRD_CHECKED;
/* The same, cheaper, of a key that was surely never put. */
enum status batches_put_new(struct batches *b, const struct record_write *w) MRD_CHECKED;
/* The last write of the key, unless that is known to be committed. It is valid until the next call
 * that writes. */
const struct wbuf_value *batches_find(const struct batches *b, struct bytes key);
/* Until all that was put is committed. */
enum status batches_flush(struct batches *b) MRD_CHECKED;
/* Drops what was not sent, and waits for the end of the rest, whatever that is. */
void batches_fini(struct batches *b);

#endif
