#include "txn/gateway/probe.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"
#include "txn/core/idmap.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum {
    PLAIN_HOPS_MAX = 8, /* a plain probe may enter a cycle that its origin is no part of */
    PLAIN_WAYS_MAX = 4,
    SEARCH_WAYS_MAX = 4096, /* further blockers are followed once some of these have ended */
    SEARCH_PAUSE_MAX_S = 8
};

enum probe_to {
    PROBE_LEADER,  /* of `group`, where `whom` waits */
    PROBE_GATEWAY, /* of `whom`, which knows the group */
    PROBE_VICTIM,  /* its gateway: there is a circle */
    PROBE_ORIGIN,  /* its gateway: it gives up instead of the victim, if it waits for a table */
    PROBE_QUEUE,   /* as PROBE_GATEWAY, from one who waits only for the last barrier of `whom` */
    PROBE_HOLDER   /* likewise, from a barrier that was told of a table lock of `whom` */
};

struct probe {
    struct leader_probe of;
    enum probe_to to;
    uint8_t hops;
    group_id group;
    uint32_t search; /* its number at the origin; 0 for a plain probe */
};

/* The probes that this node has yet to handle. */
struct probes {
    struct probe *items;
    size_t n, cap;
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
    if (p->search != 0)
        buf_put_u32(b, p->search);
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
    out->search = rd_left(&rd) > 0 ? rd_u32(&rd) : 0;
    return !rd.bad && out->to <= PROBE_HOLDER;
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
        (void)leader_say_circle(t->ref.weak, &p->lost, t->wound);
        t->in_circle = true;
        metric_add(s->m_circles, 1);
        op_interrupt(t->waits);
    }
    pthread_mutex_unlock(&list->mu);
    return ends_cycle;
}

/* A distributed commit stops waiting at its bound (T32), but one in a single tablet does not. */
static bool is_unbounded_commit(struct txn_space *s, struct txn_id id)
{
    struct space_open *list = list_of(s, id);
    const struct txn *t;
    bool is_unbounded;

    pthread_mutex_lock(&list->mu);
    t = find_waiter_locked(list, id);
    is_unbounded = t != NULL && t->waits == &t->op && t->waits_unbounded;
    pthread_mutex_unlock(&list->mu);
    return is_unbounded && !MUTATED(deadlocked_commit_waits);
}

static void end_cycle(struct txn_space *s, struct probe p, struct probes *queue)
{
    if (end_wait(s, &p.of) || !version_allows(txn_cluster_version(s), FEATURE_TABLE_LOCKS))
        return;
    /* The cycle has outlasted the plain probes, so the origin gives up even a wait for a row. */
    if (p.search != 0 && is_unbounded_commit(s, p.of.victim)) {
        p.of.victim = p.of.origin;
        p.of.lost = (struct conflict){0};
        p.search = 0;
    } else {
        p.to = PROBE_ORIGIN;
    }
    *ARRAY_PUSH(queue) = p;
}

/* Returns whether the probe may pass through its transaction, which waits at this gateway. */
static bool may_pass(struct txn_space *s, const struct probe *p)
{
    struct space_open *list = list_of(s, p->of.whom);
    bool is_first;

    if (p->search == 0)
        return true;
    pthread_mutex_lock(&list->mu);
    is_first = probe_marks_add(&list->marks, p->of.origin, p->search, p->of.whom, space_mono(s));
    pthread_mutex_unlock(&list->mu);
    return is_first;
}

static void pass_to_blocker(struct probe p, enum probe_to to, struct probes *queue)
{
    if (p.search == 0 && p.hops++ >= PLAIN_HOPS_MAX)
        return;
    p.to = to == PROBE_GATEWAY && txn_id_eq(p.of.whom, p.of.origin) ? PROBE_VICTIM : to;
    *ARRAY_PUSH(queue) = p;
}

static void consider_as_victim(struct probe *p, tstamp age)
{
    if (lock_is_older(&(struct lock_owner){.age = p->of.age, .id = p->of.victim},
                      &(struct lock_owner){.age = age, .id = p->of.whom})) {
        p->of.victim = p->of.whom;
        p->of.age = age;
    }
}

/* If the barrier is still waiting, its owner can end a cycle by yielding. */
static void follow_queue(struct txn_space *s, struct probe p, struct probes *queue)
{
    struct table_waiter w;

    if (table_wait_find(s, p.of.whom, &w) && w.may_yield)
        consider_as_victim(&p, TABLE_AGE_YIELDS);
    p.to = txn_id_eq(p.of.whom, p.of.origin) ? PROBE_VICTIM : PROBE_GATEWAY;
    *ARRAY_PUSH(queue) = p;
}

static bool is_waiting(struct txn_space *s, struct txn_id id)
{
    struct table_waiter w;
    group_id group;

    return table_wait_find(s, id, &w) || find_wait(s, id, &group) != 0 || find_side_wait(s, &id);
}

/* The barrier's owner may not have heard yet that the lock was lent (T43). A transaction lends
 * before it shows its wait, so the lock is looked at second. */
static void follow_holder(struct txn_space *s, struct probe p, struct probes *queue)
{
    if (!is_waiting(s, p.of.whom) || !barriers_await(s, p.of.whom))
        return;
    p.to = txn_id_eq(p.of.whom, p.of.origin) ? PROBE_VICTIM : PROBE_GATEWAY;
    *ARRAY_PUSH(queue) = p;
}

/* Passes the probe on if its transaction waits for a table. */
static bool follow_table_wait(struct txn_space *s, struct probe p, struct probes *queue)
{
    struct table_waiter w;

    if (!table_wait_find(s, p.of.whom, &w))
        return false;
    if (!may_pass(s, &p))
        return true;
    consider_as_victim(&p, w.age);
    for (size_t i = 0; i < w.blockers.n; i++) {
        enum probe_to to_holder = w.blockers.are_barriers ? PROBE_GATEWAY : PROBE_HOLDER;

        p.of.whom = w.blockers.ids[i];
        pass_to_blocker(p, (w.blockers.holders >> i & 1) != 0 ? to_holder : PROBE_QUEUE, queue);
    }
    return true;
}

/* Its leader is this node, as the sender knows it. */
static void ask_leader(struct txn_space *s, struct probe p, struct probes *queue)
{
    struct group *g = store_group(s->o.store, p.group);
    size_t n = 0, n_max = p.search != 0 ? SEARCH_WAYS_MAX : PLAIN_WAYS_MAX;
    struct leader_probe *ways = g == NULL ? NULL : leader_probe(space_leader(g), &p.of, n_max, &n);

    for (size_t i = 0; i < n; i++) {
        p.of = ways[i];
        pass_to_blocker(p, PROBE_GATEWAY, queue);
    }
    free(ways);
}

/* One step on this node, or a message to the next one; what goes on here is added to the queue. */
static void step(struct txn_space *s, struct probe p, struct probes *queue)
{
    node_id at = s->o.node;

    if (p.to == PROBE_GATEWAY || p.to == PROBE_QUEUE || p.to == PROBE_HOLDER)
        at = p.of.whom.gateway;
    if (p.to == PROBE_VICTIM)
        at = p.of.victim.gateway;
    if (p.to == PROBE_ORIGIN)
        at = p.of.origin.gateway;
    if (p.to == PROBE_GATEWAY && at == s->o.node) {
        if (follow_table_wait(s, p, queue))
            return;
        at = find_wait(s, p.of.whom, &p.group);
        if (at == 0 && find_side_wait(s, &p.of.whom))
            at = find_wait(s, p.of.whom, &p.group);
        if (at != 0 && !may_pass(s, &p))
            return;
        p.to = PROBE_LEADER;
    }
    if (at == 0)
        return;
    if (at != s->o.node)
        send(s, at, &p);
    else if (p.to == PROBE_LEADER)
        ask_leader(s, p, queue);
    else if (p.to == PROBE_QUEUE)
        follow_queue(s, p, queue);
    else if (p.to == PROBE_HOLDER)
        follow_holder(s, p, queue);
    else if (p.to == PROBE_ORIGIN)
        table_wait_abort(s, p.of.origin, p.of.age);
    else
        end_cycle(s, p, queue);
}

static void run(struct txn_space *s, const struct probe *p)
{
    struct probes queue = {0};

    step(s, *p, &queue);
    while (queue.n > 0)
        step(s, queue.items[--queue.n], &queue);
    ARRAY_FINI(&queue);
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
    t->waits_unbounded = op == &t->op;
    t->waits_in = op->rq.group;
    t->waits_at = op->at;
    pthread_mutex_unlock(&list->mu);
    return ST_OK;
}

/* Returns the number of a new search if one is due, and otherwise 0. */
static uint32_t next_search(struct txn *t, int64_t since_mono)
{
    int64_t now = space_mono(t->s), waited = now - since_mono, pause = now - t->searched_mono;

    if (waited < LEADER_LONG_MS * (int64_t)NS_PER_MS || MUTATED(deadlock_search_not_begun) ||
        (pause < waited / 3 && pause < SEARCH_PAUSE_MAX_S * (int64_t)NS_PER_S) ||
        !version_allows(txn_cluster_version(t->s), FEATURE_DEADLOCK_SEARCHES))
        return 0;
    t->searched_mono = now;
    return ++t->n_searches;
}

void probe_begin(struct txn *t, const struct op *op)
{
    const struct probe p = {.of = {t->ref.id, t->ref.id, t->ref.id, t->ref.age, t->ref.weak},
                            .group = op->rq.group,
                            .search = next_search(t, op->waits_since)};

    if (op->at == t->s->o.node)
        run(t->s, &p);
    else if (op->at != 0)
        send(t->s, op->at, &p);
}

void probe_begin_at_table(struct txn *t, int64_t since_mono)
{
    run(t->s, &(struct probe){.of = {t->ref.id, t->ref.id, t->ref.id, t->ref.age, t->ref.weak},
                              .to = PROBE_GATEWAY,
                              .search = next_search(t, since_mono)});
}
