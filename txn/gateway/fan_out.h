/*
 * fan_out.h - sends a request to every tablet of a span at once (T44).
 *
 * The span is cut into pieces along the known routes, and the requests for one node travel in one
 * message (call_batch.h). Each request is an ordinary operation, which finds a leader that has
 * moved and has its own timeout. An answer covers its piece from the start. What it leaves, because
 * of a split or a limit, is cut and requested again. So the answers tile the span exactly.
 *
 * Thread: the caller's, which also runs the callbacks, and the requests to this node's tablets.
 */
#ifndef MRD_TXN_GATEWAY_FAN_OUT_H
#define MRD_TXN_GATEWAY_FAN_OUT_H

#include "base/key_span.h"
#include "txn/gateway/async_op.h"

enum { FAN_OUT_WINDOW = 4096 }; /* requests in flight at most */

struct fan_out_work {
    void *arg;
    /* Narrows keys that are not covered yet to those for the next request. Keys below the new start
     * need none. Returns false if no key does. NULL: all do. */
    bool (*narrow)(void *arg, struct key_span *io_keys);
    /* Initializes a->op for the keys, which are in a->mem. Returns false to skip them. An operation
     * that is handed back (op.h) is not taken, but prepared again. */
    bool (*prepare)(void *arg, struct key_span keys, struct async_op *a);
    /* Takes an operation that has ended, well or not, and lowers io_covered->end to where its
     * answer ends. Any result but ST_OK ends the fan-out. */
    enum status (*take)(void *arg, const struct op *op, struct key_span *io_covered,
                        struct err *err);
    /* The requests take locks or borrow memory, so each is taken even after the end. */
    bool takes_all;
    bool is_long_work; /* the thread has a ticket, and may queue between requests (admission.h) */
};

/* Returns when the span is covered. Only `how` limits the time of the whole; it may be NULL. */
enum status fan_out_run(struct txn_space *s, struct key_span keys, const struct fan_out_work *work,
                        const struct txn_patience *how, struct err *err) MRD_CHECKED;

/* Returns the index of the first of the ordered spans that ends above the key, or n. */
size_t fan_out_find_span(const struct key_span *spans, size_t n, struct bytes key);
/* Narrows as fan_out_work does, for requests that cover all of these spans in one tablet. */
bool fan_out_skip_to_span(const struct key_span *spans, size_t n, struct key_span *io_keys);

/* The rest is for a caller that uses the answers while others are in flight. */
struct fan_out;

struct fan_out *fan_out_open(struct txn_space *s, struct key_span keys,
                             const struct fan_out_work *work);
/* Takes the answers that have arrived, and sends requests, lowest keys first, until `window` are in
 * flight. It waits only for unknown routes. */
enum status fan_out_step(struct fan_out *f, size_t window, const struct txn_patience *how,
                         struct err *err) MRD_CHECKED;
/* Sleeps until another step may be worth it. Fails if `how` says so. */
enum status fan_out_wait(struct fan_out *f, const struct txn_patience *how,
                         struct err *err) MRD_CHECKED;
/* Sends no more requests for the keys below this one. */
void fan_out_skip_to(struct fan_out *f, struct bytes key);
/* Returns whether a request that starts at the key is in flight. */
bool fan_out_awaits(const struct fan_out *f, struct bytes key);
/* Cancels the requests in flight. NULL is fine. */
void fan_out_close(struct fan_out *f);

#endif
