#include "txn/gateway/probe.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"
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
    PROBE_VICTIM,  /* its gateway: there is a circle */
    PROBE_ORIGIN   /* its gateway: it gives up instead of the victim, if it waits for a table */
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
    return !rd.bad && out->to <= PROBE_ORIGIN;
}

static void send(struct txn_space *s, node_id to, const struct probe *p)
{
    struct buf b = {0};

    put(&b, p);
    space_send(s, to, WIRE_PROBE, buf_bytes(&b));
    buf_fini(&b);
}

static struct space_open *list_of(struct txn_space *s, struct txn_id id)
{
    return &s->open[id.counter % SPACE_OPEN_LISTS];
}

static struct txn *find_waiter_locked(const struct space_open *list, struct txn_id id)
{
    struct txn *t = list->waiters;

    while (t != NULL && !txn_id_eq(t->ref.id, id))
        t = t->next_waiter;
    return t;
}

/* At its gateway: in which group, and at which node. 0: it does not wait, or not for long. */
static node_id find_wait(struct txn_space *s, struct txn_id id, group_id *out_group)
{
    struct space_open *list = list_of(s, id);
    const struct txn *t;
    node_id at = 0;

    pthread_mutex_lock(&list->mu);
    t = find_waiter_locked(list, id);
    if (t != NULL) {
        at = t->waits_at;
        *out_group = t->waits_in;
    }
    pthread_mutex_unlock(&list->mu);
    return at;
}

/* A session runs some work, such as nextval(), in a transaction beside its own, with the same
 * cancel flag. If that one waits, replaces the id of a holder of table locks by its id. */
static bool find_side_wait(struct txn_space *s, struct txn_id *io_id)
{
    struct space_open *list = list_of(s, *io_id);
    const bool *cancel = NULL;
    bool found = false;

    pthread_mutex_lock(&list->mu);
    for (const struct txn *t = list->table_holders; t != NULL; t = t->tables.next)
        if (txn_id_eq(t->ref.id, *io_id))
            cancel = t->cancel;
    pthread_mutex_unlock(&list->mu);
    for (size_t i = 0; cancel != NULL && i < SPACE_OPEN_LISTS && !found; i++) {
        pthread_mutex_lock(&s->open[i].mu);
        for (const struct txn *t = s->open[i].waiters; t != NULL && !found; t = t->next_waiter) {
            found = t->cancel == cancel && t->tables.n == 0 && !txn_id_eq(t->ref.id, *io_id);
            if (found)
                *io_id = t->ref.id;
        }
        pthread_mutex_unlock(&s->open[i].mu);
    }
    return found;
}

/* The victim gives up if it still waits. Returns false if that may not end a cycle through a table
 * lock: a commit cannot be given up, and a transaction beside a session's would only be repeated. */
static bool end_wait(struct txn_space *s, const struct leader_probe *p)
{
    struct space_open *list = list_of(s, p->victim);
    bool ends_cycle = true;
    struct txn *t;

    table_wait_abort(s, p->victim, p->age);
    if (p->age > LOCK_AGE_OF_JOB) /* it was chosen for that wait alone */
        return true;
    pthread_mutex_lock(&list->mu);
    t = find_waiter_locked(list, p->victim);
    if (t != NULL)
        ends_cycle = p->age == LOCK_AGE_OF_JOB || (t->waits != &t->op && t->tables.n > 0);
    if (t != NULL && t->wound == NULL && t->waits != &t->op) {
        t->wound = xmalloc(sizeof *t->wound);
        (void)leader_say_circle(p->weak, &p->lost, t->wound);
        t->in_circle = true;
        metric_add(s->m_circles, 1);
        op_interrupt(t->waits);
    }
    pthread_mutex_unlock(&list->mu);
    return ends_cycle;
}

/* Passes the probe on if its transaction waits for a table. */
static bool follow_table_wait(struct txn_space *s, struct probe p, struct probe *queue,
                              size_t *io_n)
{
    struct table_waiter w;

    if (!table_wait_find(s, p.of.whom, &w))
        return false;
    if (lock_is_older(&(struct lock_owner){.age = p.of.age, .id = p.of.victim},
                      &(struct lock_owner){.age = w.age, .id = p.of.whom})) {
        p.of.victim = p.of.whom;
        p.of.age = w.age;
    }
    p.hops++;
    for (size_t i = 0; i < w.blockers.n && *io_n < QUEUE_MAX && p.hops <= HOPS_MAX; i++) {
        p.of.whom = w.blockers.ids[i];
        p.to = txn_id_eq(p.of.whom, p.of.origin) ? PROBE_VICTIM : PROBE_GATEWAY;
        queue[(*io_n)++] = p;
    }
    return true;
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
    if (p.to == PROBE_ORIGIN)
        at = p.of.origin.gateway;
    if (p.to == PROBE_GATEWAY && at == s->o.node) {
        if (follow_table_wait(s, p, queue, io_n))
            return;
        at = find_wait(s, p.of.whom, &p.group);
        if (at == 0 && find_side_wait(s, &p.of.whom))
            at = find_wait(s, p.of.whom, &p.group);
        p.to = PROBE_LEADER;
    }
    if (at == 0 || p.hops > HOPS_MAX)
        return;
    if (at != s->o.node) {
        send(s, at, &p);
    } else if (p.to == PROBE_LEADER) {
        ask_leader(s, p, queue, io_n);
    } else if (p.to == PROBE_ORIGIN) {
        table_wait_abort(s, p.of.origin, p.of.age);
    } else if (!end_wait(s, &p.of) && version_allows(txn_cluster_version(s), FEATURE_TABLE_LOCKS)) {
        p.to = PROBE_ORIGIN;
        queue[(*io_n)++] = p; /* in the place that it has just left */
    }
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
    if (t->waits == NULL) {
        t->next_waiter = list->waiters;
        list->waiters = t;
    } else if (op == NULL) {
        struct txn **at = &list->waiters;

        while (*at != t)
            at = &(*at)->next_waiter;
        *at = t->next_waiter;
    }
    t->waits = op;
    t->waits_in = op == NULL ? 0 : op->rq.group;
    t->waits_at = op == NULL ? 0 : op->at;
    pthread_mutex_unlock(&list->mu);
}

/* Of several participants that wait, the last is shown. One in a cycle outlasts the others. */
enum status probe_commit_waits(void *txn, struct op *op, struct err *err)
{
    struct txn *t = txn;
    struct space_open *list = txn_open_list(t);

    (void)err;
    if (MUTATED(table_commit_wait_hidden))
        return ST_OK;
    pthread_mutex_lock(&list->mu);
    if (t->waits == NULL) {
        t->next_waiter = list->waiters;
        list->waiters = t;
    }
    t->waits = &t->op;
    t->waits_in = op->rq.group;
    t->waits_at = op->at;
    pthread_mutex_unlock(&list->mu);
    return ST_OK;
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

void probe_begin_at_table(struct txn *t)
{
    run(t->s, &(struct probe){.of = {t->ref.id, t->ref.id, t->ref.id, t->ref.age, t->ref.weak},
                              .to = PROBE_GATEWAY});
}
