#include "txn/gateway/carried.h"

#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

/* The new tablet's term is not known. Any but 0 binds a request to its lock epoch. */
enum { SOME_TERM = 1 };

static struct txn_part *find_part(struct txn *t, group_id group)
{
    struct txn_part *p = &t->part;

    while (p != NULL && (p->group != group || p->at == 0))
        p = p->more;
    return p;
}

/* The new tablet has the locks under the epoch that they had in the old one, or not at all. */
static enum status add_child(struct txn *t, const struct txn_part *parent, struct op *op,
                             struct err *err)
{
    struct txn_part *child = find_part(t, op->a.carried.to);

    if (child != NULL && child->term != 0 && child->first_hold != parent->hold)
        return err_abort_for(err, REASON_LEADER_CHANGED,
                             "the transaction lost its locks in a leader change during a split");
    if (child != NULL && child->term != 0)
        return ST_OK;
    op->rq.group = op->a.carried.to;
    op->rq.ref.term = SOME_TERM;
    op->rq.ref.rests = 0;
    op->left.n = 0;
    if (child != NULL)
        op->at = child->at;
    txn_take_part(t, op);
    find_part(t, op->a.carried.to)->stood = parent->stood;
    return ST_OK;
}

enum status txn_follow_split(struct txn *t, group_id group, struct err *err)
{
    struct txn_part *p = find_part(t, group);
    struct op op;
    enum status st;

    ASSERT(p != NULL && p->term != 0);
    txn_part_op_init(p, &op, REQUEST_CARRIED);
    op.lock_timeout_ns = 0;
    st = op_run(&op, err);
    txn_take_part(t, &op);
    if (st == ST_RETRY && op.moved)
        st = txn_say_tablet_gone(err);
    if (st == ST_OK && op.a.carried.to != 0 && !MUTATED(carried_locks_unchecked))
        st = add_child(t, p, &op, err);
    if (st == ST_OK)
        p->hold = op.a.carried.next_hold;
    op_fini(&op);
    return st;
}

void space_forward(void *arg, enum leader_news news, group_id to, struct txn_id id)
{
    struct txn_space *s = arg;
    uint16_t type = news == LEADER_STUCK ? WIRE_STUCK : WIRE_HEARD;
    node_id leader = space_leader_of(s, to, 0);
    struct buf b = {0};

    if (news == LEADER_RELEASED) {
        space_release(s, s->o.node, to, id);
        return;
    }
    wire_put_ids_begin(&b);
    buf_put_u64(&b, to);
    wire_put_id(&b, id);
    if (leader == s->o.node)
        service_take_ids(&s->service, type, buf_bytes(&b));
    else if (leader != 0)
        space_send(s, leader, type, buf_bytes(&b));
    buf_fini(&b);
}
