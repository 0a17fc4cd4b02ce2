/* A transaction that is too large for one entry of the log sends its writes ahead of its commit, in parts: T20. */
#include "base/check.h"
#include "base/mutant.h"
#include "storage/cluster/store_version.h"
#include "storage/mvcc/large_format.h"
#include "txn/gateway/staging.h"
#include "txn/space_int.h"

/* The simulator's transactions write a few keys: to it three are many. */
struct sizes {
    size_t entry_bytes, entry_keys; /* more than that does not go into the commit itself */
    size_t part_bytes, part_keys;
};
static const struct sizes usual = {256 * 1024, 4000, 64 * 1024, 1024},
                          simulated = {40 * 1024, 2, 40 * 1024, 2};

static const struct sizes *sizes_of(const struct txn *t)
{
    return t->s->o.hand == NULL ? &usual : &simulated;
}

bool txn_may_pipeline(const struct txn *t)
{
    return version_allows(store_cluster_version(t->s->o.store), FEATURE_LARGE_TRANSACTIONS);
}

bool txn_is_large(const struct txn *t)
{
    const struct sizes *s = sizes_of(t);

    /* The deletions of pieces are small, but each moves a whole piece into the history (T47). */
    if (t->large != NULL && t->has_writes && t->writes.tree.n >= LARGE_PIECES_MAX)
        return true;
    return t->has_writes && (wbuf_is_spilled(&t->writes) || t->writes.bytes > s->entry_bytes ||
                             t->writes.tree.n > s->entry_keys);
}

/* *out_n: so many of them were in one tablet, and have gone. */
static enum status send_part(struct txn *t, const struct record_write *writes, size_t n,
                             struct arena *mem, size_t *out_n, struct err *err)
{
    struct txn_part *p = &t->part;
    struct op op;
    enum status st;

    txn_op_init(t, &op, REQUEST_INTENTS, 0);
    op.a.mem = mem;
    op.rq.number = ++t->n_ahead;
    op.rq.commit.writes = writes;
    op.rq.commit.n_writes = n;
    TRY(txn_op_run(t, &op, err));
    *out_n = op.a.n_got;
    while (p->group != op.rq.group)
        p = p->more;
    if (p->ahead.count++ == 0)
        buf_put(&p->first, writes[0].key.ptr, writes[0].key.len);
    p->ahead.last = op.rq.number;
out:
    op_fini(&op);
    return st;
}

/* At cluster version 1. */
static enum status send_one_by_one(struct txn *t, struct err *err)
{
    const struct sizes *s = sizes_of(t);
    struct record_write *writes;
    struct buf from = {0};
    struct arena mem;
    size_t n, taken;
    enum status st;

    arena_init(&mem, 0);
    for (;;) {
        arena_reset(&mem);
        TRY(wbuf_slice(&t->writes, buf_bytes(&from), s->part_bytes, s->part_keys, &mem, &writes, &n,
                       err));
        if (n == 0 || (MUTATED(last_part_not_awaited) && t->n_ahead > 1))
            break;
        TRY(send_part(t, writes, n, &mem, &taken, err));
        ASSERT(taken > 0 && taken <= n);
        buf_assign(&from, writes[taken - 1].key);
        buf_put_u8(&from, 0x00);
    }
out:
    arena_fini(&mem);
    buf_fini(&from);
    return st;
}

enum status txn_send_ahead(struct txn *t, struct err *err)
{
    struct err why;
    enum status st = txn_usable(t, &why);

    if (st == ST_OK)
        st = txn_may_pipeline(t) ? staging_finish(t, &why) : send_one_by_one(t, &why);
    if (st == ST_OK)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return txn_fail(t, st, &why); /* some of it has gone: it cannot be begun again */
}
