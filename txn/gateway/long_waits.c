#include "txn/gateway/long_waits.h"

#include "base/clock.h"
#include "base/mutant.h"
#include "txn/gateway/probe.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"
#include "txn/tables/table_locks.h"

static enum status wounded_elsewhere(struct txn *t, struct err *err)
{
    struct space_open *list = txn_open_list(t);
    enum status st = ST_OK;

    pthread_mutex_lock(&list->mu);
    if (t->wound != NULL) {
        *err = *t->wound;
        st = t->wound->st;
    }
    pthread_mutex_unlock(&list->mu);
    return st;
}

static bool has_locks_elsewhere(const struct txn *t, const struct op *op)
{
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->at != 0 && p->group != op->rq.group)
            return true;
    return false;
}

/* Tells the leaders of its other locks that it waits. */
static enum status say_stuck(struct txn *t, const struct op *op, struct err *err)
{
    struct buf b = {0};
    enum status st = ST_OK;

    for (const struct txn_part *p = &t->part; st == ST_OK && p != NULL; p = p->more) {
        node_id at = p->at == 0 ? 0 : space_leader_of(t->s, p->group, p->at);
        struct group *here = at == t->s->o.node ? store_group(t->s->o.store, p->group) : NULL;

        if (p->group == op->rq.group)
            continue;
        if (here != NULL)
            st = leader_waits_elsewhere(space_leader(here), t->ref.id, err);
        if (at == 0 || at == t->s->o.node)
            continue;
        wire_put_ids_begin(&b);
        buf_put_u64(&b, p->group);
        wire_put_id(&b, t->ref.id);
        space_send(t->s, at, WIRE_STUCK, buf_bytes(&b));
    }
    buf_fini(&b);
    return st;
}

enum status txn_waits_long(void *arg, struct op *op, struct err *err)
{
    struct txn *t = arg;
    bool lasts = space_mono(t->s) - op->waits_since >= LEADER_LONG_MS * (int64_t)NS_PER_MS;
    enum status st = wounded_elsewhere(t, err);

    if (st != ST_OK)
        return st;
    if (t->tables.loan != NULL && !t->tables.loan->is_out)
        t->tables.loan->lend(t->tables.loan);
    probe_waits(t, op); /* somebody may be waiting for its table locks */
    if (!has_locks_elsewhere(t, op))
        return ST_OK;
    if (!MUTATED(circles_not_looked_for))
        probe_begin(t, op);
    return lasts ? say_stuck(t, op, err) : ST_OK;
}

enum status txn_reclaim_tables(struct txn *t, const struct op *op, enum status st, struct err *err)
{
    struct table_loan *loan = t->tables.loan;
    enum status reclaimed;

    /* On a busy node the answer may arrive before this thread has noticed that it waits. */
    if (!loan->is_out && op->long_at != 0 && space_mono(t->s) >= op->long_at)
        loan->lend(loan);
    reclaimed = loan->is_out ? loan->reclaim(loan, false, err) : ST_OK;
    return reclaimed != ST_OK ? reclaimed : st;
}
