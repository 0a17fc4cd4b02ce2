/*
 * Reads of the past through a node without a replica of the tablet: the nearest one answers that has got so far, by the round trips that rpc measures. One that
 * is down, or lags, is left alone for a second, and the next one is asked; the leader comes last. Who has replicas is asked of the leader now and then; a list that is
 * old costs a message, never a wrong answer.
 */
#include <string.h>

#include "base/check.h"
#include "txn/admin/admin.h"
#include "txn/space_int.h"

enum {
    LIST_MS = 10000, /* so long a list is good */
    ASK_MS = 200,    /* so long its leader has to give it */
    AWAY_MS = 1000
};

static struct nearest *entry_of(struct txn_space *s, group_id group)
{
    return &s->nearest[group % SPACE_NEAREST];
}

static pthread_mutex_t *mutex_of(struct txn_space *s, group_id group)
{
    return &s->nearest_mu[entry_of(s, group) - s->nearest];
}

/* The leader says who has replicas; if it does not, what was known goes on. */
static void learn(struct txn_space *s, group_id group, struct bytes key)
{
    int64_t now = space_mono(s);
    struct txn_patience how = {.deadline_mono_ns = now + (int64_t)ASK_MS * NS_PER_MS};
    struct nearest *e = entry_of(s, group);
    struct txn_tablet tablet;
    struct arena mem;
    bool told;

    arena_init(&mem, 0);
    told = txn_tablet_at(s, key, &how, &mem, &tablet, NULL) == ST_OK && tablet.group == group;
    pthread_mutex_lock(mutex_of(s, group));
    if (told || e->group != group)
        *e = (struct nearest){.group = group};
    for (size_t i = 0; told && i < tablet.n_replicas; i++)
        e->nodes[e->n++] = tablet.replicas[i];
    e->until_mono = now + (int64_t)LIST_MS * NS_PER_MS;
    pthread_mutex_unlock(mutex_of(s, group));
    arena_fini(&mem);
}

/* 0: none is known that could answer. */
static node_id choose(struct txn_space *s, group_id group)
{
    const struct nearest *e = entry_of(s, group);
    int64_t now = space_mono(s), best = INT64_MAX;
    node_id node = 0;

    pthread_mutex_lock(mutex_of(s, group));
    for (size_t i = 0; e->group == group && i < e->n; i++) {
        int64_t rtt = space_rtt_ns(s, e->nodes[i]);

        if (e->nodes[i] != s->o.node && e->away_mono[i] <= now && space_peer_up(s, e->nodes[i]) &&
            rtt >= 0 && rtt < best) {
            best = rtt;
            node = e->nodes[i];
        }
    }
    pthread_mutex_unlock(mutex_of(s, group));
    return node;
}

static void leave_alone(struct txn_space *s, group_id group, node_id node)
{
    struct nearest *e = entry_of(s, group);

    pthread_mutex_lock(mutex_of(s, group));
    for (size_t i = 0; e->group == group && i < e->n; i++)
        if (e->nodes[i] == node)
            e->away_mono[i] = space_mono(s) + (int64_t)AWAY_MS * NS_PER_MS;
    pthread_mutex_unlock(mutex_of(s, group));
}

static group_id group_elsewhere(struct txn_space *s, const struct request *rq)
{
    bool below;
    struct bytes key = request_key(rq, &below);
    struct route where = routes_find(&s->routes, key, below, NULL);
    struct nearest *e = entry_of(s, where.group);
    bool known;

    if (where.group == 0 || where.here || below)
        return 0; /* nothing is known, or the replica here only lags */
    pthread_mutex_lock(mutex_of(s, where.group));
    known = e->group == where.group && space_mono(s) < e->until_mono;
    pthread_mutex_unlock(mutex_of(s, where.group));
    if (!known)
        learn(s, where.group, key);
    return where.group;
}

enum status nearest_run(struct op *op, struct err *err)
{
    struct txn_space *s = op->s;
    group_id group = group_elsewhere(s, &op->rq);
    node_id node;

    while (group != 0 && (node = choose(s, group)) != 0) {
        enum status st;

        op->node = node;
        op->once = true;
        st = op_run(op, err);
        op->node = 0;
        op->once = false;
        if (st != ST_RETRY)
            return st;
        leave_alone(s, group, node);
        op_again(op);
    }
    return op_run(op, err);
}
