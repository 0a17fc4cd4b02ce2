/* How a transaction takes strong table locks. */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"
#include "txn/space_int.h"

enum {
    SILENCE_MS = 1000,  /* after which a gateway is passed over */
    FIRST_HOLD_MS = 100 /* for which TABLE_YIELDS holds others back; it doubles each time */
};

struct exclusion {
    struct txn *txn;
    struct table_lock *locks; /* owned: those that it does not have yet */
    size_t n;
    bool has_passed_over; /* a silent gateway */
    int64_t hold_ns;      /* 0: no limit */
    struct table_wait wait;
    struct polled_node nodes[STORE_NODES_MAX + 1];
};

enum outcome { WAITING, DRAINED, YIELDED };

static void raise_barrier(struct exclusion *x, bool is_passive)
{
    struct txn_space *s = x->txn->s;
    struct barrier b = {.id = space_new_id(s, tt_now(s->o.tt).latest),
                        .owner = x->txn->ref.id,
                        .is_passive = is_passive,
                        .locks = xmalloc(x->n * sizeof *x->locks),
                        .n = x->n,
                        .mark = txn_table_mark(x->txn)};
    node_id all[STORE_NODES_MAX];
    size_t n_all = store_node_ids(s->o.store, all), n = 0;

    memcpy(b.locks, x->locks, x->n * sizeof *x->locks);
    x->txn->tables.has_barriers = true;
    barrier_raise(s, &b);
    pthread_mutex_lock(&s->tables.mu);
    x->nodes[n++] = (struct polled_node){.node = s->o.node};
    for (size_t i = 0; i < n_all; i++)
        if (all[i] != s->o.node)
            x->nodes[n++] = (struct polled_node){.node = all[i], .heard_mono = space_mono(s)};
    x->wait.barrier = b.id;
    x->wait.nodes = x->nodes;
    x->wait.n_nodes = n;
    x->wait.blockers = (struct blockers){0};
    x->wait.may_yield = x->wait.must_yield = false;
    x->wait.probe_mono = 0; /* the cycle that it has yielded to may be a deadlock after all */
    pthread_mutex_unlock(&s->tables.mu);
}

static void post_where_unclear(struct exclusion *x)
{
    struct txn_space *s = x->txn->s;

    for (size_t i = 0; i < x->wait.n_nodes; i++) {
        node_id node = x->nodes[i].node;
        bool is_clear;

        pthread_mutex_lock(&s->tables.mu);
        is_clear = x->nodes[i].is_clear;
        pthread_mutex_unlock(&s->tables.mu);
        if (!is_clear && (node == s->o.node || space_peer_up(s, node)))
            barrier_post(s, x->wait.barrier, node);
    }
}

static bool is_silent(struct txn_space *s, const struct polled_node *p)
{
    int64_t limit_ns = SILENCE_MS * (int64_t)NS_PER_MS + space_word_ns(s, p->node);

    return p->node != s->o.node &&
           (!space_peer_up(s, p->node) || space_mono(s) - p->heard_mono > limit_ns);
}

/* Two requests may find all gateways clear at once. The younger one then meets the older one's
 * barrier here, or else the older one has yet to hear from this gateway, and meets these locks. */
static enum outcome try_grant_locked(struct exclusion *x)
{
    x->wait.blockers.n = 0;
    if (!MUTATED(table_barriers_unordered))
        tables_find_barriers(x->txn, x->locks, x->n, &x->wait.barrier, &x->wait.blockers);
    if (x->wait.blockers.n > 0)
        return WAITING;
    tables_grant(x->txn, x->locks, x->n);
    return DRAINED;
}

static enum outcome look(struct exclusion *x, bool is_passive, struct blockers *out)
{
    struct txn_space *s = x->txn->s;
    enum outcome outcome = DRAINED;

    pthread_mutex_lock(&s->tables.mu);
    x->has_passed_over = false;
    for (size_t i = 0; i < x->wait.n_nodes; i++) {
        if (x->nodes[i].is_clear)
            continue;
        if (is_silent(s, &x->nodes[i]))
            x->has_passed_over = true;
        else
            outcome = WAITING;
    }
    x->wait.may_yield = outcome == WAITING && !is_passive && !MUTATED(table_queue_deadlocks);
    if (x->wait.may_yield && x->wait.must_yield)
        outcome = YIELDED;
    if (outcome == DRAINED && !is_passive)
        outcome = try_grant_locked(x);
    *out = x->wait.blockers;
    pthread_mutex_unlock(&s->tables.mu);
    return outcome;
}

/* Raises a barrier and waits. It stays only if the locks were granted. */
static enum status drain(struct exclusion *x, bool is_passive, enum outcome *out, struct err *err)
{
    struct txn_space *s = x->txn->s;
    int64_t now = space_mono(s), ask_mono = now;
    int64_t yield_mono = now + x->hold_ns + 2 * atomic_load(&s->farthest_rtt_ns);
    size_t mark = txn_table_mark(x->txn);
    struct blockers blockers = {0};
    enum status st = ST_OK;

    raise_barrier(x, is_passive);
    do {
        now = space_mono(s);
        if (now >= ask_mono) {
            post_where_unclear(x);
            barriers_confirm(s, &blockers);
            ask_mono = now + BARRIER_ASK_MS * (int64_t)NS_PER_MS;
        }
        *out = look(x, is_passive, &blockers);
        if (*out == WAITING && x->hold_ns != 0 && !is_passive && blockers.n > 0 &&
            now >= yield_mono)
            *out = YIELDED;
    } while (*out == WAITING && (st = table_wait_sleep(&x->wait, ask_mono, err)) == ST_OK);
    if (txn_table_mark(x->txn) == mark)
        barriers_lift(x->txn, mark);
    return st;
}

static enum status acquire(struct exclusion *x, struct err *err)
{
    bool is_passive = false;
    enum outcome outcome;
    enum status st;

    for (;;) {
        TRY(drain(x, is_passive, &outcome, err));
        if (outcome == DRAINED && !is_passive)
            return ST_OK;
        is_passive = outcome == YIELDED;
        if (is_passive)
            x->hold_ns *= 2;
    }
out:
    return st;
}

enum status txn_exclude_tables(struct txn *t, const struct table_lock *locks, size_t n,
                               enum table_queueing queueing, bool *out_passed_over, struct err *err)
{
    struct exclusion x = {.txn = t, .locks = xmalloc((n + 1) * sizeof *locks)};
    enum status st;

    TRY(txn_usable(t, err));
    for (size_t i = 0; i < n; i++) {
        ASSERT(locks[i].mode > TABLE_ROW_EXCLUSIVE);
        if (!txn_has_table_lock(t, locks[i]))
            x.locks[x.n++] = locks[i];
    }
    if (x.n == 0)
        goto out;
    if (!version_allows(txn_cluster_version(t->s), FEATURE_TABLE_LOCKS)) {
        tables_grant(t, x.locks, x.n);
        goto out;
    }
    x.hold_ns = queueing == TABLE_YIELDS ? FIRST_HOLD_MS * (int64_t)NS_PER_MS : 0;
    table_wait_begin(&x.wait, t);
    st = acquire(&x, err);
    table_wait_end(&x.wait);
out:
    if (out_passed_over != NULL)
        *out_passed_over = x.has_passed_over;
    free(x.locks);
    return st;
}
