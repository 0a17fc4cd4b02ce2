#include "txn/rpc/op_time.h"

#include "base/reason.h"
#include "base/time_account.h"
#include "base/wait_state.h"
#include "txn/rpc/op_reply.h"
#include "txn/rpc/request_kinds.h"
#include "txn/space_int.h"

/* A leader is assumed to serve a request that waits for no lock within this time. */
enum { SERVICE_MS = 2 };

/* Accounts the part of [*io_from, to) that lies before `until`, and advances *io_from past it. */
static void account_until(enum time_kind kind, int64_t *io_from, int64_t to, int64_t until)
{
    int64_t end = until < to ? until : to;

    if (end <= *io_from)
        return;
    time_account_add(kind, end - *io_from);
    *io_from = end;
}

/* Commit wait overlaps replication. It lasts as long as the clock's interval is wide, and only the
 * time beyond that counts as replication. */
static void account_commit(struct txn_space *s, int64_t proposed, int64_t from, int64_t to)
{
    struct tt_interval now = tt_now(s->o.tt);

    if (!tt_is_void(now))
        account_until(TIME_COMMIT_WAIT, &from, to, proposed + (now.latest - now.earliest));
    account_until(TIME_REPLICATION, &from, to, to);
}

void txn_account_commit(struct txn_space *s, int64_t ns)
{
    account_commit(s, 0, 0, ns);
}

static bool acquires_locks(const struct request *rq)
{
    return rq->kind == REQUEST_LOCK || rq->kind == REQUEST_LOCK_KEYS ||
           (request_kind_has(rq->kind, KIND_READS) && rq->mode != 0);
}

/* The leader has answered an earlier call with "still waiting". */
static bool has_been_parked(const struct op *op)
{
    return op->n_calls > 1 && op->alone_since > op->waits_since;
}

static void account_call(const struct op *op, int64_t from, int64_t to)
{
    int64_t rtt = space_rtt_ns(op->s, op->called);
    int64_t served = op->called_mono + (rtt > 0 ? rtt : 0);
    bool was_parked = has_been_parked(op);

    if (op->rq.kind == REQUEST_COMMIT && !was_parked) {
        account_until(TIME_REMOTE, &from, to, served);
        account_commit(op->s, served, from, to);
    } else if (was_parked || acquires_locks(&op->rq)) {
        account_until(TIME_REMOTE, &from, to, served + SERVICE_MS * (int64_t)NS_PER_MS);
        account_until(TIME_LOCK, &from, to, to);
    } else {
        account_until(TIME_REMOTE, &from, to, to);
    }
}

static enum wait_kind wait_of(const struct op *op)
{
    if (op->phase == OP_PARKED)
        return WAIT_LOCK;
    if (op->phase != OP_CALLED)
        return WAIT_LEADER;
    if (op->reply->here)
        return WAIT_COMMIT;
    if (has_been_parked(op))
        return WAIT_LOCK;
    return op->rq.kind == REQUEST_COMMIT ? WAIT_COMMIT : WAIT_REMOTE;
}

int64_t op_begin_sleep(const struct op *op)
{
    wait_state_set(wait_of(op));
    return space_mono(op->s);
}

void op_account_sleep(const struct op *op, int64_t from_mono)
{
    int64_t now;

    wait_state_set(WAIT_RUNNING);
    if (op->s->o.hand != NULL) /* simulated time belongs to no thread */
        return;
    now = space_mono(op->s);
    if (op->phase == OP_PARKED)
        time_account_add(TIME_LOCK, now - from_mono);
    else if (op->phase != OP_CALLED) /* it is looking for the leader */
        time_account_add(TIME_REMOTE, now - from_mono);
    else if (op->reply->here)
        account_commit(op->s, op->alone_since, from_mono, now);
    else
        account_call(op, from_mono, now);
}

/* On a busy machine the thread that a request wakes may take the sender's CPU, and the reply is
 * there before the sender would sleep. */
void op_account_send(const struct op *op)
{
    op_account_sleep(op, op->called_mono);
}

void op_limit(struct op *op, const struct txn_patience *how)
{
    op->deadline_mono_ns = space_mono(op->s) + op->s->o.op_timeout_ns;
    if (how == NULL)
        return;
    if (how->deadline_mono_ns != 0 && how->deadline_mono_ns < op->deadline_mono_ns)
        op->deadline_mono_ns = how->deadline_mono_ns;
    op->cancel = how->cancel;
}

enum status txn_check_patience(const struct txn_space *s, const struct txn_patience *how,
                               struct err *err)
{
    if (how != NULL && how->cancel != NULL && __atomic_load_n(how->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (how != NULL && how->deadline_mono_ns != 0 && space_mono(s) >= how->deadline_mono_ns)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the operation did not finish before its deadline");
    return ST_OK;
}

enum status op_check_wanted(const struct op *op, int64_t now, struct err *err)
{
    if (op->cancel != NULL && __atomic_load_n(op->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (op->deadline_mono_ns != 0 && now >= op->deadline_mono_ns) {
        (void)err_set_for(err, op->phase == OP_PARKED ? REASON_PARKED_AT_DEADLINE : REASON_NONE,
                          ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                          op->phase == OP_PARKED
                              ? "the deadline passed during a wait for a lock, a lease or a commit"
                              : "the operation did not finish before its deadline");
        return op_say_cause(op, now, err);
    }
    /* While a call is out, the leader says when it has waited long enough. */
    if (op->lock_timeout_ns != 0 && op->waits_since != 0 && op->phase != OP_CALLED &&
        now - op->waits_since >= op->lock_timeout_ns) {
        (void)err_set(err, ST_REJECT, SQLSTATE_LOCK_NOT_AVAILABLE,
                      "canceling statement due to lock timeout");
        return op_say_cause(op, now, err);
    }
    return ST_OK;
}
