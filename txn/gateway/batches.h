/*
 * batches.h - writes that a transaction commits ahead of itself, as small transactions of their own (T27).
 *
 * One batch is being filled while others are on their way. Writes of one key are committed in their order. A batch reads nothing, so one that
 * is aborted, by a change of leader or a split, is simply sent again. Where that does not help, the owner is over (txn_fail).
 * For txn/gateway/private.c. Thread: the owner's.
 */
#ifndef MRD_TXN_BATCHES_H
#define MRD_TXN_BATCHES_H

#include "txn/space_int.h"

enum { BATCHES_SENT_MAX = 48 };

struct batch {
    struct txn *txn;
    struct commit_wait *commit;
};

/* Zeroed memory, an owner and a guard are all that it needs. */
struct batches {
    struct txn *owner;
    struct buf guard; /* a key that the owner has locked: no batch leaves once it has lost that */
    struct txn *filling; /* owned, as those that are sent; NULL: nothing waits to be sent */
    struct batch sent[BATCHES_SENT_MAX]; /* the oldest first */
    size_t n_sent;
    tstamp guarded; /* when the guard was last confirmed */
    tstamp newest;  /* of those that are committed; it has passed */
};

enum status batches_put(struct batches *b, const struct record_write *w,
                        struct err *err) MRD_CHECKED;
/* The same, cheaper, of a key that was surely never put. */
enum status batches_put_new(struct batches *b, const struct record_write *w,
                            struct err *err) MRD_CHECKED;
/* The last write of the key, unless that is known to be committed; good until the next call that writes. */
const struct wbuf_value *batches_find(const struct batches *b, struct bytes key);
/* Until all that was put is committed. */
enum status batches_flush(struct batches *b, struct err *err) MRD_CHECKED;
/* Drops what was not sent, and waits for the end of the rest, whatever that is. */
void batches_fini(struct batches *b);

#endif
