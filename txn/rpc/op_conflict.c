#include "txn/rpc/op.h"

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
