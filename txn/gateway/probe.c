#include "txn/gateway/probe.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/core/idmap.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum {
    HOPS_MAX = 8, /* circles are short; and a probe may get into one that it is no part of */
    QUEUE_MAX = 64
};

enum probe_to {
    PROBE_LEADER,  /* of `group`, where `whom` waits */
    PROBE_GATEWAY, /* of `whom`, which knows the group */
    PROBE_VICTIM   /* its gateway: there is a circle */
};

struct probe {
    struct leader_probe of;
    enum probe_to to;
    uint8_t hops;
    group_id group;
};

static void put(struct buf *b, const struct probe *p)
{
    wire_put_ids_begin(b);
    buf_put_u8(b, (uint8_t)p->to);
    buf_put_u8(b, p->hops);
    buf_put_u64(b, p->group);
    wire_put_id(b, p->of.origin);
    wire_put_id(b, p->of.whom);
    wire_put_id(b, p->of.victim);
    buf_put_u64(b, (uint64_t)p->of.age);
    buf_put_u8(b, p->of.weak);
    wire_put_id(b, p->of.lost.by);
    buf_put_bytes(b, bytes_of(p->of.lost.key, p->of.lost.len));
}

static bool get(struct bytes in, struct probe *out)
{
    struct rd rd = rd_of(in);
    struct txn_id by;

    if (wire_get_version(&rd, NULL) != ST_OK)
        return false;
    out->to = (enum probe_to)rd_u8(&rd);
    out->hops = rd_u8(&rd);
    out->group = rd_u64(&rd);
    out->of.origin = wire_get_id(&rd);
    out->of.whom = wire_get_id(&rd);
    out->of.victim = wire_get_id(&rd);
    out->of.age = (tstamp)rd_u64(&rd);
    out->of.weak = rd_u8(&rd) != 0;
    by = wire_get_id(&rd);
    conflict_set(&out->of.lost, by, rd_bytes(&rd));
    return !rd.bad && out->to <= PROBE_VICTIM;
}

static void send(struct txn_space *s, node_id to, const struct probe *p)
{
    struct buf b = {0};

    put(&b, p);
    space_send(s, to, WIRE_PROBE, buf_bytes(&b));
    buf_fini(&b);
}

/* At its gateway: in which group, and at which node. 0: it does not wait, or not for long. */
static node_id find_wait(struct txn_space *s, struct txn_id id, group_id *out_group)
{
    struct space_open *list = &s->open[id.counter % SPACE_OPEN_LISTS];
    node_id at = 0;

    pthread_mutex_lock(&list->mu);
    for (const struct txn_part *p = list->first; p != NULL && at == 0; p = p->next) {
        if (p->txn->waits == NULL || !txn_id_eq(p->txn->ref.id, id))
            continue;
        at = p->txn->waits_at;
        *out_group = p->txn->waits_in;
    }
    pthread_mutex_unlock(&list->mu);
    return at;
}

/* The victim gives up if it still waits. */
static void end_wait(struct txn_space *s, const struct leader_probe *p)
{
    struct space_open *list = &s->open[p->victim.counter % SPACE_OPEN_LISTS];

    pthread_mutex_lock(&list->mu);
    for (const struct txn_part *part = list->first; part != NULL; part = part->next) {
        struct txn *t = part->txn;

        if (t->waits == NULL || t->wound != NULL || !txn_id_eq(t->ref.id, p->victim))
            continue;
        t->wound = xmalloc(sizeof *t->wound);
        (void)leader_say_circle(p->weak, &p->lost, t->wound);
        t->in_circle = true;
        metric_add(s->m_circles, 1);
        op_interrupt(t->waits);
        break;
    }
    pthread_mutex_unlock(&list->mu);
}

/* Its leader is this node, as the sender knows it. */
static void ask_leader(struct txn_space *s, struct probe p, struct probe *queue, size_t *io_n)
{
    struct group *g = store_group(s->o.store, p.group);
    struct leader_probe way[LEADER_PROBE_WAYS];
    size_t n = g == NULL ? 0 : leader_probe(space_leader(g), &p.of, way);

    p.hops++;
    for (size_t i = 0; i < n && *io_n < QUEUE_MAX; i++) {
        p.of = way[i];
        p.to = txn_id_eq(p.of.whom, p.of.origin) ? PROBE_VICTIM : PROBE_GATEWAY;
        queue[(*io_n)++] = p;
    }
}

/* One step on this node, or a message to the next one; what goes on here is added to the queue. */
static void step(struct txn_space *s, struct probe p, struct probe *queue, size_t *io_n)
{
    node_id at = s->o.node;

    if (p.to == PROBE_GATEWAY)
        at = p.of.whom.gateway;
    if (p.to == PROBE_VICTIM)
        at = p.of.victim.gateway;
    if (p.to == PROBE_GATEWAY && at == s->o.node) {
        at = find_wait(s, p.of.whom, &p.group);
        p.to = PROBE_LEADER;
    }
    if (at == 0 || p.hops > HOPS_MAX)
        return;
    if (at != s->o.node)
        send(s, at, &p);
    else if (p.to == PROBE_LEADER)
        ask_leader(s, p, queue, io_n);
    else
        end_wait(s, &p.of);
}

static void run(struct txn_space *s, const struct probe *p)
{
    struct probe queue[QUEUE_MAX] = {*p};
    size_t n = 1;

    while (n > 0) {
        struct probe next = queue[--n];

        step(s, next, queue, &n);
    }
}

void space_take_probe(struct txn_space *s, struct bytes in)
{
    struct probe p;

    if (get(in, &p))
        run(s, &p);
}

void probe_waits(struct txn *t, struct op *op)
{
    struct space_open *list = txn_open_list(t);

    /* Only this thread writes these. A split or a transfer moves the wait of the same operation. */
    if (t->waits == op && (op == NULL || (t->waits_in == op->rq.group && t->waits_at == op->at)))
        return;
    pthread_mutex_lock(&list->mu);
    if (t->waits != op && t->in_circle) { /* it has its lock after all */
        free(t->wound);
        t->wound = NULL;
        t->in_circle = false;
    }
    t->waits = op;
    t->waits_in = op == NULL ? 0 : op->rq.group;
    t->waits_at = op == NULL ? 0 : op->at;
    pthread_mutex_unlock(&list->mu);
}

void probe_begin(struct txn *t, const struct op *op)
{
    const struct probe p = {.of = {t->ref.id, t->ref.id, t->ref.id, t->ref.age, t->ref.weak},
                            .group = op->rq.group};

    if (op->at == t->s->o.node)
        run(t->s, &p);
    else if (op->at != 0)
        send(t->s, op->at, &p);
}
