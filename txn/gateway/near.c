/*
 * Reads of now at the replica on this node: the leader is asked how far that must have applied (txn/range/leader_near.c), and not for rows. One question
 * serves all who wait; who comes while it is under way shares the next one.
 *
 * A question costs what a read of some rows costs. So the first answer that a transaction wants comes from the leader, and the question is for
 * whoever wants more: the next statement, the next slice of a scan, or the rows behind an index.
 */
#include "txn/gateway/near.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/gateway/prefetch_cache.h"
#include "txn/rpc/op_time.h"
#include "txn/space_int.h"

enum {
    ASK_MS = 200, /* so long the leader has for its word */
    REACH_MS =
        50, /* ... and the replica to apply what is needed: then the leader is asked for the rows */
    NEAR_MS = 100 /* the past is near enough */
};

struct question {
    struct op op; /* first */
    struct leader *replica;
    group_id group;
    struct buf key;
};

/* False: this node has no time, or `wanted` lies ahead of it: a leader that closed that would keep its writers waiting. */
static bool question_init(struct question *q, struct txn_space *s, struct leader *replica,
                          struct bytes key, tstamp wanted)
{
    tstamp now;

    if (space_now(s, &now, NULL) != ST_OK || now < wanted)
        return false;
    op_init(&q->op, s, REQUEST_POINT, NULL);
    q->replica = replica;
    q->group = group_number(leader_group(replica));
    q->key = (struct buf){0};
    buf_put(&q->key, key.ptr, key.len);
    q->op.rq.t = now;
    q->op.rq.start = buf_bytes(&q->key);
    q->op.deadline_mono_ns = space_mono(s) + (int64_t)ASK_MS * NS_PER_MS;
    metric_add(s->m_points, 1);
    return true;
}

/* The later one that others want; 0: nobody does. */
static tstamp take_answer(struct question *q, enum status st)
{
    if (st == ST_OK && q->op.rq.group != q->group)
        st = ST_REJECT; /* another tablet has the key by now */
    return leader_take_point(q->replica, q->op.rq.t, st, q->op.a.ts);
}

static void ask_for_others(struct txn_space *s, struct leader *replica, struct bytes key,
                           tstamp wanted);

static void on_told(struct op *op, enum status st, struct err *err)
{
    struct question *q = (struct question *)op;
    tstamp wanted = take_answer(q, st);

    (void)err; /* whoever waits is answered by the leader then */
    if (wanted != 0)
        ask_for_others(op->s, q->replica, buf_bytes(&q->key), wanted);
    op_fini(op);
    buf_fini(&q->key);
    free(q);
}

static void ask_for_others(struct txn_space *s, struct leader *replica, struct bytes key,
                           tstamp wanted)
{
    struct question *q = xmalloc(sizeof *q);

    if (!question_init(q, s, replica, key, wanted)) {
        (void)leader_take_point(replica, 0, ST_RETRY, 0);
        free(q);
        return;
    }
    q->op.finished = on_told;
    op_start_here(&q->op);
}

/* Whoever comes first asks on its own thread. */
static void ask(struct txn *t, struct leader *replica, struct bytes key)
{
    struct question q;
    tstamp wanted;

    if (!question_init(&q, t->s, replica, key, t->read_ts)) {
        (void)leader_take_point(replica, 0, ST_RETRY, 0);
        return;
    }
    wanted = take_answer(&q, op_run(&q.op, NULL));
    txn_tell_meter(t, 0, q.op.n_calls);
    t->n_calls += q.op.n_calls; /* a join that takes one for each row starts to batch its reads */
    if (wanted != 0)
        ask_for_others(t->s, replica, key, wanted);
    op_fini(&q.op);
    buf_fini(&q.key);
}

tstamp txn_near(struct txn_space *s, struct group *g)
{
    tstamp now, safe = tablet_safe_ts(group_tablet(g));
    struct leader *l = space_leader(g);

    if (space_now(s, &now, NULL) != ST_OK || safe >= now)
        return safe;
    if (leader_term(l) != 0)
        return now;
    if (now - safe > NEAR_MS * (tstamp)NS_PER_MS && !leader_refuses_points(l) &&
        leader_wants_point(l, now))
        ask_for_others(s, l, tablet_range(group_tablet(g))->start, now);
    return safe;
}

/* True: the replica can be read at the transaction's timestamp. */
static bool reach(struct txn *t, struct group *g, struct bytes key)
{
    struct leader *l = space_leader(g);
    int64_t until;
    struct op op;
    enum status st;

    if (leader_wants_point(l, t->read_ts))
        ask(t, l, key);
    if (tablet_safe_ts(group_tablet(g)) >= t->read_ts)
        return true;
    until = space_mono(t->s) + (int64_t)REACH_MS * NS_PER_MS;
    txn_op_init(t, &op, REQUEST_REACHED, 0);
    op.node = t->s->o.node;
    op.rq.start = key;
    if (op.deadline_mono_ns == 0 || until < op.deadline_mono_ns)
        op.deadline_mono_ns = until;
    st = op_run(&op, NULL);
    op_fini(&op);
    return st == ST_OK;
}

/* With two tablets nothing is saved, and a shared question takes longer than a request for rows. */
void txn_expect_read(struct txn *t, struct bytes key, struct bytes next, enum txn_lock lock)
{
    struct group *g;

    if (t->n_journeys > 0 || txn_lock_mode(t, lock) != 0 || local_has(t->local, key))
        return;
    g = store_group_at(t->s->o.store, key);
    if (g != NULL && leader_term(space_leader(g)) == 0 &&
        range_holds(tablet_range(group_tablet(g)), next))
        t->n_journeys = 1;
}

void space_ready_replica(struct txn_space *s, struct leader *l, struct bytes key, tstamp t)
{
    struct group *g = leader_group(l);

    if (group_is_member(g) && tablet_safe_ts(group_tablet(g)) < t && leader_term(l) == 0 &&
        !leader_refuses_points(l) && leader_wants_point(l, t))
        ask_for_others(s, l, key, t);
}

void txn_ready_replica(struct txn *t, struct bytes key, struct bytes next)
{
    struct group *g = store_group_at(t->s->o.store, key);

    if (g != NULL && group_is_member(g) && range_holds(tablet_range(group_tablet(g)), next))
        space_ready_replica(t->s, space_leader(g), key, t->read_ts);
}

struct group *txn_replica_of(struct txn *t, struct bytes start, struct bytes end, bool below)
{
    struct group *g;
    struct leader *l;

    if (t->n_journeys == 0 || (t->prefetch != NULL && prefetch_takes(t, start)) ||
        txn_check_patience(t->s, &(struct txn_patience){t->deadline_mono_ns, t->cancel}, NULL) !=
            ST_OK)
        return NULL;
    g = below ? store_group_below(t->s->o.store, end) : store_group_at(t->s->o.store, start);
    if (g == NULL || !group_is_member(g) || !group_keeps(g, t->read_ts, start, end))
        return NULL;
    l = space_leader(g);
    if (leader_term(l) != 0 || leader_refuses_points(l) ||
        !reach(t, g, tablet_range(group_tablet(g))->start))
        return NULL;
    return space_applied_at(t->s, start, end, below, t->read_ts);
}
