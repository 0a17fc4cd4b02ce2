/* What is asked of a space outside any transaction: schema leases and digests. */
#include "base/check.h"
#include "base/clock.h"
#include "txn/admin/admin.h"
#include "txn/space_int.h"

enum { LEASE_TRIES = 100, DIGEST_TIMEOUT_S = 60 };

static enum status ask_lease(struct txn_space *s, const struct txn_patience *how,
                             struct leader_lease *out, struct err *err)
{
    struct op op;
    enum status st;

    op_init(&op, s, REQUEST_LEASE, NULL);
    op_limit(&op, how);
    st = op_run(&op, err);
    if (st == ST_OK)
        *out = op.a.lease;
    op_fini(&op);
    return st;
}

enum status txn_await_gateways(struct txn *t, struct err *err)
{
    struct tt_interval now = tt_now(t->s->o.tt);
    struct op op;
    enum status st;

    if (tt_is_void(now) || t->is_draft)
        return ST_OK;
    txn_op_init(t, &op, REQUEST_GATEWAYS, 0);
    op.rq.ref = (struct leader_ref){.gateway = t->s->o.node, .schema_from = -1};
    op.rq.t = now.earliest;
    st = op_run(&op, err);
    op_fini(&op);
    return st;
}

enum status txn_schema_lease(struct txn_space *s, const struct txn_patience *how,
                             const struct schema_scope *uses, struct txn_schema_lease *out,
                             struct err *err)
{
    struct leader_lease grant;
    tstamp now;
    enum status st;

    for (int i = 0; i < LEASE_TRIES; i++) {
        TRY(space_now(s, &now, err));
        if (gate_lease(&s->gate, now, uses, out))
            return ST_OK;
        TRY(ask_lease(s, how, &grant, err));
        (void)gate_put(&s->gate,
                       &grant); /* if it was called back on its way the next look finds none */
    }
    st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                 "could not serialize access: the schema kept changing while a schema lease was "
                 "being acquired");
out:
    return st;
}

bool txn_schema_covers(struct txn_space *s, const struct txn_schema_lease *lease,
                       const struct schema_scope *uses)
{
    return lease->rest == 0 || gate_covers(&s->gate, lease, uses);
}

/* The gate has that grant afterwards, or a later one, or none. */
enum status txn_schema_latest(struct txn_space *s, const struct txn_patience *how,
                              struct txn_schema_lease *out, struct err *err)
{
    struct leader_lease grant;
    enum status st;

    TRY(ask_lease(s, how, &grant, err));
    (void)gate_put(&s->gate, &grant);
    TRY(txn_schema_lease(s, how, NULL, out, err));
out:
    return st;
}

/* What was true of a timestamp stays true, also once the lease has ended. */
bool txn_schema_known(struct txn_space *s, tstamp t, tstamp *out_from)
{
    struct txn_schema_lease lease;

    if (!gate_lease(&s->gate, t, NULL, &lease) || t < lease.from)
        return false;
    *out_from = lease.from;
    return gate_take(&s->gate, &lease, t);
}

enum status txn_digest(struct txn_space *s, node_id node, struct bytes start, struct bytes end,
                       tstamp t, struct mvcc_digest *out, struct err *err)
{
    struct mvcc_digest sum = {0};
    struct buf from = {0};
    enum status st = ST_OK;
    struct arena mem;
    bool done = false;

    arena_init(&mem, 0);
    buf_put(&from, start.ptr, start.len);
    while (!done && st == ST_OK) { /* its tablets one after the other */
        struct op op;

        op_init(&op, s, REQUEST_DIGEST, &mem);
        op.node = node;
        op.rq.start = buf_bytes(&from);
        op.rq.end = end;
        op.rq.t = t;
        op.deadline_mono_ns = space_mono(s) + DIGEST_TIMEOUT_S * (int64_t)NS_PER_S;
        st = op_run(&op, err);
        if (st == ST_OK) {
            mvcc_digest_add(&sum, &op.a.digest);
            done = op.a.done;
            buf_assign(&from, op.a.resume);
        }
        op_fini(&op);
    }
    if (FAULT(s->o.faults, "digest.differs")) /* as if the replica had diverged */
        sum.lo ^= 1;
    if (st == ST_OK)
        *out = sum;
    arena_fini(&mem);
    buf_fini(&from);
    return st;
}
