/* The request is a format byte, then start, end and `from` of each span. The reply is a timestamp
 * for each span. */
#include "txn/changes/quiet_check.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/rpc_types.h"
#include "txn/changes/change_request.h"
#include "txn/gateway/async_op.h"

enum { REQUEST_BYTES_MAX = 16 * 1024, RESULT_BYTES = 8 };

struct quiet_check {
    _Atomic int refs;
    struct txn_space *s;
    node_id node;
    struct async_group *group;
    struct buf request;
    size_t n_spans;
    struct buf reply; /* written before `ended` is set; empty after a failure */
    _Atomic bool ended;
};

struct quiet_check *quiet_check_new(struct txn_space *s, node_id node, struct async_group *group)
{
    struct quiet_check *q = xcalloc(1, sizeof *q);

    atomic_init(&q->refs, 1);
    q->s = s;
    q->node = node;
    q->group = async_group_ref(group);
    buf_put_u8(&q->request, QUIET_CHECK_FORMAT);
    return q;
}

struct quiet_check *quiet_check_ref(struct quiet_check *q)
{
    atomic_fetch_add(&q->refs, 1);
    return q;
}

void quiet_check_unref(struct quiet_check *q)
{
    if (q == NULL || atomic_fetch_sub(&q->refs, 1) > 1)
        return;
    async_group_unref(q->group);
    buf_fini(&q->request);
    buf_fini(&q->reply);
    free(q);
}

bool quiet_check_takes(const struct quiet_check *q, node_id node)
{
    return q->node == node && q->request.len < REQUEST_BYTES_MAX;
}

size_t quiet_check_add(struct quiet_check *q, struct bytes start, struct bytes end, tstamp from)
{
    buf_put_bytes(&q->request, start);
    buf_put_bytes(&q->request, end);
    buf_put_u64(&q->request, (uint64_t)from);
    return q->n_spans++;
}

static void on_reply(void *check, enum status st, struct bytes reply, const struct err *err)
{
    struct quiet_check *q = check;

    (void)err; /* the reader's own requests will meet the cause */
    if (st == ST_OK)
        buf_assign(&q->reply, reply);
    atomic_store(&q->ended, true);
    waker_call(&q->group->waker);
    quiet_check_unref(q);
}

void quiet_check_start(struct quiet_check *q)
{
    struct txn_space *s = q->s;

    if (q->node == s->o.node) {
        quiet_check_serve(s, buf_bytes(&q->request), &q->reply);
        atomic_store(&q->ended, true);
        return;
    }
    space_call(s, q->node, RPC_CONSENSUS, WIRE_QUIET_CHECK, buf_bytes(&q->request),
               space_mono(s) + space_word_ns(s, q->node),
               (struct rpc_done){on_reply, quiet_check_ref(q)});
}

bool quiet_check_has_ended(const struct quiet_check *q)
{
    return atomic_load(&q->ended);
}

tstamp quiet_check_result(const struct quiet_check *q, size_t i)
{
    struct rd r;

    ASSERT(i < q->n_spans && quiet_check_has_ended(q));
    if (q->reply.len != q->n_spans * RESULT_BYTES)
        return 0;
    r = rd_of(bytes_of(q->reply.ptr + i * RESULT_BYTES, RESULT_BYTES));
    return (tstamp)rd_u64(&r);
}

void quiet_check_serve(struct txn_space *s, struct bytes request, struct buf *out)
{
    struct rd r = rd_of(request);

    r.bad |= rd_u8(&r) != QUIET_CHECK_FORMAT;
    while (!r.bad && rd_left(&r) > 0) {
        struct bytes start = rd_bytes(&r);
        struct bytes end = rd_bytes(&r);
        tstamp from = (tstamp)rd_u64(&r);
        bool is_valid = !r.bad && start.len > 0 && bytes_cmp(start, end) < 0;
        struct leader *l = is_valid ? space_leads(s, start) : NULL;

        buf_put_u64(out, l == NULL ? 0 : (uint64_t)change_quiet_through(l, start, end, from));
    }
}
