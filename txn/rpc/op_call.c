#include "txn/rpc/op_call.h"

#include "base/mutant.h"
#include "txn/rpc/call_batch.h"
#include "txn/rpc/op_reply.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum {
    ANSWER_MS = 10,       /* for a parked request to be woken and answered */
    STAGE_WAIT_MS = 2000, /* replaces OP_WAIT_MS for a staged batch, which is costly to resend */
    ITEMS_PER_MS = 20,    /* extends the deadline of a bulk read */
    WORK_MS = 600,        /* extends the deadline of a large request */
    FEW_ITEMS = 32,
    CALL_NS_PER_BYTE = NS_PER_US, /* extends the deadline for a slow network */
};

static bool is_large(const struct request *rq)
{
    return rq->n_items > FEW_ITEMS || request_kind_has(rq->kind, KIND_LARGE);
}

static int64_t park_ms(const struct op *op)
{
    return op->rq.kind == REQUEST_STAGE && op->s->o.hand == NULL ? STAGE_WAIT_MS : OP_WAIT_MS;
}

/* A lost connection ends the call at once, so this deadline is for lost messages. It grows with
 * each attempt, because the leader may only be slow. */
static int64_t call_deadline(const struct op *op, node_id node, size_t bytes)
{
    int64_t ms =
        park_ms(op) + (is_large(&op->rq) ? WORK_MS : 0) + (int64_t)op->rq.n_items / ITEMS_PER_MS;
    int64_t deadline = space_mono(op->s) + ms * NS_PER_MS + (int64_t)bytes * CALL_NS_PER_BYTE +
                       (space_word_ns(op->s, node) << op->n_silent);

    if (op->rq.kind == REQUEST_DIGEST) /* reads the whole range before it answers */
        return op->deadline_mono_ns;
    if (op->rq.kind == REQUEST_COMMIT || op->rq.kind == REQUEST_PREPARE || op->in_doubt ||
        op->deadline_mono_ns == 0)
        return deadline;
    return op->deadline_mono_ns < deadline ? op->deadline_mono_ns : deadline;
}

/* The call ends at the operation's deadline. A leader that answers a little earlier can still say
 * who holds the lock, for the error and the trace. The remaining time takes one more call. */
static int64_t last_answer_at(const struct op *op, node_id node, int64_t now)
{
    int64_t rtt = space_rtt_ns(op->s, node);
    int64_t early = op->deadline_mono_ns - (rtt > 0 ? rtt : 0) - ANSWER_MS * (int64_t)NS_PER_MS;

    return early > now + ANSWER_MS * (int64_t)NS_PER_MS ? early : op->deadline_mono_ns;
}

/* Returns how long the leader may keep the request parked. A commit that it has not proposed by
 * then can still be cancelled in time. */
static uint32_t wait_there(struct op *op, node_id node)
{
    int64_t now = space_mono(op->s), until = now + park_ms(op) * NS_PER_MS;

    if (op->waits_since == 0)
        op->waits_since = now;
    if (op->deadline_mono_ns != 0 && op->deadline_mono_ns < until)
        until = last_answer_at(op, node, now);
    if (op->lock_timeout_ns != 0 && op->waits_since + op->lock_timeout_ns < until)
        until = op->waits_since + op->lock_timeout_ns;
    return until > now ? (uint32_t)((until - now) / NS_PER_MS + 1) : 1;
}

void op_call(struct op *op, node_id node)
{
    struct buf b = {0};
    int64_t deadline;
    struct rpc_done done;

    if (request_locks(op->rq.kind))
        op->at = node;
    wire_put_request(&b, &op->rq, wait_there(op, node));
    deadline = call_deadline(op, node, b.len);
    op->reply = op_reply_new(op, false);
    op->phase = OP_CALLED;
    op->called = node;
    op->n_calls++;
    op->called_mono = space_mono(op->s);
    op->call_until = deadline;
    done = (struct rpc_done){op_on_message, op->reply};
    if (op->batch != NULL)
        call_batch_add(op->batch, node, buf_bytes(&b), op->rq.kind == REQUEST_SCAN, deadline, done);
    else
        call_send(op->s, node, buf_bytes(&b), deadline, done);
    op->rq.commit.fresh = false; /* it may have been sent */
    buf_fini(&b);
}

void op_hold_batch(struct op *op)
{
    if (op->batch == NULL || MUTATED(batch_leaves_without_queued))
        return;
    call_batch_hold(op->batch);
    op->n_batch_holds++;
}

void op_release_batch(struct op *op, unsigned n)
{
    while (n-- > 0)
        call_batch_release(op->batch);
}
