/*
 * txn_fan_out.h - the requests of a transaction that go to many tablets at once (T44, T45).
 *
 * Only the session's own request takes part in deadlock detection (T2), so these never wait for a
 * lock. The caller treats every failure alike, and repeats the request with txn_op_run().
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_TXN_FAN_OUT_H
#define MRD_TXN_GATEWAY_TXN_FAN_OUT_H

#include "txn/gateway/fan_out.h"

/* Returns whether a read of the key in this mode needs a message to another node. */
bool txn_is_remote(const struct txn *t, struct bytes key, int mode);
/* Returns whether at least `least` tablets on other nodes hold wanted keys of the span. `narrow`
 * is as in fan_out_work. It may block to fetch routes. */
bool txn_is_scattered(struct txn *t, struct key_span keys, int mode, size_t least,
                      bool (*narrow)(void *arg, struct key_span *io_keys), void *arg);

/* Addresses an initialized request for locks, and keeps it from waiting for them. */
void txn_prepare_no_wait(struct txn *t, struct op *op);
/* Keeps a read that the transaction can do without from waiting long for a leader. */
void txn_limit_optional_read(struct op *op);
/* T23: keeps a read of the past from waiting long for a leader, since other replicas can answer. */
void txn_limit_past_read(const struct txn *t, struct op *op);
/* Records in the transaction what a request has read and locked. One that has failed may hold locks
 * too. It began after `asked`. Returns whether its answer may be used. */
bool txn_take_answer(struct txn *t, const struct op *op, tstamp asked);

/* A request to each tablet in which the transaction has locks. */
struct txn_parts_work {
    void *arg;
    enum request_kind kind;
    bool (*wants)(void *arg, const struct txn_part *p);
    /* Completes what txn_part_op_init() has set. May be NULL. */
    void (*prepare)(void *arg, struct op *op);
    void (*succeeded)(void *arg, struct txn_part *p);
};
/* Sends the requests at once, and waits for a few seconds at most. It does nothing if fewer than
 * two are wanted. */
void txn_ask_parts(struct txn *t, const struct txn_parts_work *work);

/* T24: confirms at once the locks of the tablets that txn_answer() would have to ask. */
void txn_check_locks_at_once(struct txn *t);

#endif
