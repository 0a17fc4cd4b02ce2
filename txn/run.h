/*
 * run.h - runs a function in a transaction and commits it, with the server's one retry policy.
 *
 * - After ST_ABORT the function runs again, in a transaction that keeps the first attempt's age, so
 *   that it eventually wins its conflicts. Attempts are separated by a growing, random pause.
 * - After a commit with an unknown outcome, txn_run() asks for the outcome by id, and runs the
 *   function again only if that commit was aborted. An idempotent function runs again at once.
 * - Any other error ends the call. That includes ST_RETRY, which txn.h returns only after it has
 *   waited for a leader.
 *
 * Thread: any. The call blocks as those of txn.h do.
 */
#ifndef MRD_TXN_RUN_H
#define MRD_TXN_RUN_H

#include "txn/txn.h"

enum { TXN_RUN_ATTEMPTS = 50 };

/* It may run several times, so it must reset its outputs. It neither commits nor frees `t`. */
typedef enum status txn_body(struct txn *t, void *arg, struct err *err);

struct txn_work {
    txn_body *body;
    void *arg;
    enum txn_mode mode;
    /* It does no harm to commit the body twice. The result is then never ST_UNKNOWN, but the body
     * may have committed despite an error. */
    bool idempotent;
    /* If the body leaves this true, nothing is committed and the result is ST_OK. May be NULL. */
    const bool *rollback;
    /* The session's own keys (txn_use_local), or NULL. Their changes are lost when an outcome is
     * unknown, so it then stays unknown. */
    struct txn_local *local;
    tstamp *out_ts; /* gets the commit timestamp; may be NULL */
};

/* What the body has read may be shown to a client once it has committed. Fails with ST_ABORT after
 * TXN_RUN_ATTEMPTS, with ST_RETRY 57P03 at the deadline, and with 57014 when it is cancelled.
 * `how` may be NULL. */
enum status txn_run(struct txn_space *space, struct txn_work work, const struct txn_patience *how,
                    struct err *err) MRD_CHECKED;

/* The pause after attempt number `attempt`, from 0, given a random number. It doubles from about
 * 0.2 ms to 20 ms. Sessions use it too, when they repeat a statement. */
int64_t txn_backoff_ns(int attempt, uint64_t random);

/* The monotonic clock of the space, which the simulator replaces. */
int64_t txn_mono_now(const struct txn_space *space);
void txn_sleep_until(struct txn_space *space, int64_t mono_ns);

#endif
