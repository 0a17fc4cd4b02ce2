#include "txn/rpc/op.h"

#include "base/clock.h"
#include "txn/admin/version.h"
#include "txn/space_int.h"

void op_note_wait(struct op *op)
{
    if (op->waits_since == 0) /* it may have been woken in vain */
        op->waits_since = op->alone_since;
    if (op->first_wait == 0)
        op->first_wait = op->waits_since;
}

void op_report_wait(struct op *op)
{
    if (op->first_wait != 0 && version_allows(txn_cluster_version(op->s), FEATURE_ROW_LOCK_TERMS))
        op->rq.ref.waited_ms = (uint32_t)((space_mono(op->s) - op->first_wait) / NS_PER_MS);
}

int64_t op_lock_timeout_left(const struct op *op)
{
    int64_t left = op->lock_timeout_ns - op->waited_ns;

    return op->waited_ns == 0 || left > (int64_t)NS_PER_MS ? left : (int64_t)NS_PER_MS;
}

/* The leader here is asked now; one on another node has said it with its last answer. */
enum status op_say_cause(const struct op *op, int64_t now, struct err *err)
{
    struct conflict c = op->a.cause;

    if (op->waits_since == 0)
        return err->st;
    if (op->phase == OP_PARKED)
        leader_cause(op->leader, &op->wait, &c);
    c.waited_ns = now - op->waits_since;
    return conflict_say(err, err->st, &c);
}
