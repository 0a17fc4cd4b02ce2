/*
 * ordered_fan_out.h - reads spans of many tablets at once for a transaction, with the effect of
 * reading them in key order up to the first one that would have to wait (T45).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_ORDERED_FAN_OUT_H
#define MRD_TXN_GATEWAY_ORDERED_FAN_OUT_H

#include "txn/gateway/fan_out.h"

struct ordered_work {
    void *arg;
    int mode; /* of the requests' locks; 0: they take none */
    bool (*narrow)(void *arg, struct key_span *io_keys); /* as in fan_out_work */
    /* Initializes a->op with txn_op_init(). Returns false to want no keys from these on. */
    bool (*prepare)(void *arg, struct key_span keys, struct async_op *a);
    /* Takes an answer, and lowers io_covered->end to where it ends. */
    void (*take)(void *arg, const struct op *op, struct key_span *io_covered);
};

/* Returns whether the transaction may read in this mode by a fan-out that has to keep the order. */
bool txn_may_fan_out_in_order(const struct txn *t, int mode);
/* Records that a fan-out has had to drop answers. */
void txn_note_refusal(struct txn *t);

/* The tablets in which the requests of a fan-out may have taken locks. */
struct visit {
    group_id group;
    struct bytes start; /* the first key of the request; borrowed */
};

struct visits {
    uint32_t savepoint; /* of the locks; 0: they are never released */
    ARRAY_OF(struct visit)
};

/* Releases the locks of the requests that begin after the key, and returns whether there were any
 * such requests. A tablet that has answered on both sides of it, after a merge, keeps its locks. */
bool visits_release_after(struct txn *t, const struct visits *v, struct bytes key);

/* Sets *out_end to the first key that has no answer, or leaves it empty. The caller must drop the
 * answers that begin after it, because their locks have been released. */
enum status ordered_fan_out(struct txn *t, struct key_span keys, const struct ordered_work *work,
                            struct buf *out_end, struct err *err) MRD_CHECKED;

#endif
