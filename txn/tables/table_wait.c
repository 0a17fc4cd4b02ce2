/* Waits for table locks: how they end, and how deadlock detection and people see them. */
#include "base/check.h"
#include "base/mutant.h"
#include "base/time_account.h"
#include "base/wait_state.h"
#include "txn/core/idmap.h"
#include "txn/gateway/probe.h"
#include "txn/space_int.h"

enum { FIRST_PROBE_MS = 10, LAST_PROBE_MS = 1000 }; /* the pause between probes doubles */

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Returns its bit in b->holders, or 0 if there is no room. */
static uint32_t add_blocker(struct blockers *b, struct txn_id id, struct table_lock wanted)
{
    for (size_t i = 0; i < b->n; i++)
        if (txn_id_eq(b->ids[i], id))
            return 1U << i;
    if (b->n == 0) {
        b->wanted = wanted;
        b->holders = 0;
    }
    if (b->n == TABLE_BLOCKERS_MAX)
        return 0;
    b->ids[b->n] = id;
    return 1U << b->n++;
}

void blockers_add(struct blockers *b, struct txn_id id, struct table_lock wanted)
{
    uint32_t bit = add_blocker(b, id, wanted);

    b->holders |= bit;
}

void blockers_add_queued(struct blockers *b, struct txn_id id, struct table_lock wanted)
{
    (void)add_blocker(b, id, wanted); /* it is no holder */
}

void table_wait_begin(struct table_wait *w, struct txn *t)
{
    struct gateway_tables *g = &t->s->tables;

    *w = (struct table_wait){.txn = t, .can_repeat = t->tables.can_repeat};
    pthread_mutex_lock(&g->mu);
    w->next = g->waits;
    g->waits = w;
    pthread_mutex_unlock(&g->mu);
}

void table_wait_end(struct table_wait *w)
{
    struct gateway_tables *g = &w->txn->s->tables;
    struct table_wait **at = &g->waits;

    pthread_mutex_lock(&g->mu);
    for (; *at != w; at = &(*at)->next)
        ASSERT(*at != NULL);
    *at = w->next;
    pthread_mutex_unlock(&g->mu);
}

void table_waits_wake_locked(struct gateway_tables *g)
{
    for (struct table_wait *w = g->waits; w != NULL; w = w->next) {
        if (w->blockers.are_barriers) /* no probe may follow one that is gone */
            w->blockers.n = 0;
        waker_call(&w->waker);
    }
}

static enum status check_wanted_locked(struct table_wait *w, int64_t now, struct err *err)
{
    struct txn *t = w->txn;
    uint8_t key[TABLE_LOCK_KEY_BYTES];
    struct conflict c = {0};

    if (w->blockers.n > 0) {
        conflict_set(&c, w->blockers.ids[0], table_lock_key(w->blockers.wanted, key));
        c.waited_ns = now - w->blocked_mono;
    }
    if (t->cancel != NULL && __atomic_load_n(t->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (atomic_load(&t->s->stopped))
        return err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the node is shutting down");
    if (w->is_victim && w->blockers.n > 0)
        return txn_fail(t, leader_say_circle(t->ref.weak, &c, err), err);
    if (t->deadline_mono_ns != 0 && now >= t->deadline_mono_ns)
        (void)err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                      "the operation did not finish before its deadline");
    else if (t->lock_timeout_ns != 0 && w->blockers.n > 0 && c.waited_ns >= t->lock_timeout_ns)
        (void)err_set(err, ST_REJECT, SQLSTATE_LOCK_NOT_AVAILABLE,
                      "canceling statement due to lock timeout");
    else
        return ST_OK;
    return conflict_say(err, err->st, &c);
}

/* Returns when a limit may end the wait, or `until` if that is earlier. */
static int64_t next_look(const struct table_wait *w, int64_t until)
{
    const struct txn *t = w->txn;

    if (t->deadline_mono_ns != 0)
        until = earlier(until, t->deadline_mono_ns);
    return t->lock_timeout_ns != 0 ? earlier(until, w->blocked_mono + t->lock_timeout_ns) : until;
}

enum status table_wait_sleep(struct table_wait *w, int64_t until_mono, struct err *err)
{
    struct txn_space *s = w->txn->s;
    int64_t now = space_mono(s);
    struct lock_holder holder = {0};
    struct err why;
    bool is_blocked;
    enum status st;

    pthread_mutex_lock(&s->tables.mu);
    is_blocked = w->blockers.n > 0;
    if (is_blocked)
        holder.txn = w->blockers.ids[0];
    for (size_t i = 0; i < w->blockers.n; i++) /* T38: its own locks never stop a transaction */
        ASSERT(!txn_id_eq(w->blockers.ids[i], w->txn->ref.id));
    if (is_blocked && w->blocked_mono == 0) {
        w->blocked_mono = now;
        w->probe_mono = now + FIRST_PROBE_MS * (int64_t)NS_PER_MS;
    }
    st = check_wanted_locked(w, now, &why);
    w->is_victim = false;
    pthread_mutex_unlock(&s->tables.mu);
    if (st != ST_OK && err != NULL)
        *err = why;
    if (st != ST_OK)
        return st;
    if (is_blocked && now >= w->probe_mono) {
        w->probe_mono = now + earlier(now - w->blocked_mono, LAST_PROBE_MS * (int64_t)NS_PER_MS);
        if (!MUTATED(table_deadlocks_not_looked_for))
            probe_begin_at_table(w->txn, w->blocked_mono);
    }
    if (is_blocked)
        until_mono = earlier(next_look(w, until_mono), w->probe_mono);
    wait_state_set(is_blocked ? WAIT_LOCK : WAIT_REMOTE);
    if (until_mono > now)
        space_sleep(s, &w->waker, until_mono - now);
    wait_state_set(WAIT_RUNNING);
    if (is_blocked && s->o.hand == NULL) {
        time_account_add(TIME_LOCK, space_mono(s) - now);
        trace_add_wait(SPAN_LOCK_WAIT, now, holder);
    }
    return ST_OK;
}

static struct table_wait *find_locked(const struct gateway_tables *g, struct txn_id id)
{
    struct table_wait *w = g->waits;

    while (w != NULL && (w->blockers.n == 0 || !txn_id_eq(w->txn->ref.id, id)))
        w = w->next;
    return w;
}

static tstamp age_as_victim(const struct table_wait *w)
{
    return w->can_repeat && !MUTATED(table_victim_by_age_alone) ? TABLE_AGE_REPEATS
                                                                : w->txn->ref.age;
}

bool table_wait_find(struct txn_space *s, struct txn_id id, struct table_waiter *out)
{
    const struct table_wait *w;

    pthread_mutex_lock(&s->tables.mu);
    w = find_locked(&s->tables, id);
    if (w != NULL)
        *out = (struct table_waiter){w->blockers, age_as_victim(w), w->may_yield};
    pthread_mutex_unlock(&s->tables.mu);
    return w != NULL;
}

void table_wait_abort(struct txn_space *s, struct txn_id id, tstamp age)
{
    struct table_wait *w;

    pthread_mutex_lock(&s->tables.mu);
    w = find_locked(&s->tables, id);
    if (w != NULL && w->may_yield && age == TABLE_AGE_YIELDS) {
        w->must_yield = true;
        waker_call(&w->waker);
    } else if (w != NULL && age != TABLE_AGE_YIELDS) {
        w->is_victim = true;
        metric_add(s->m_circles, 1);
        waker_call(&w->waker);
    }
    pthread_mutex_unlock(&s->tables.mu);
}

static struct txn_shown_lock shown(const struct txn *t, struct table_lock lock,
                                   uint8_t key[TABLE_LOCK_KEY_BYTES])
{
    return (struct txn_shown_lock){.start = table_lock_key(lock, key),
                                   .end = bytes_of(key, TABLE_LOCK_KEY_BYTES),
                                   .exclusive = lock.mode >= TABLE_SHARE_ROW_EXCLUSIVE,
                                   .by = t->ref.id};
}

static void show_held(const struct txn *t, tstamp now,
                      void (*fn)(void *arg, const struct txn_shown_lock *l), void *arg)
{
    for (size_t i = 0; i < t->tables.n_granted; i++) {
        uint8_t key[TABLE_LOCK_KEY_BYTES];
        struct txn_shown_lock l = shown(t, t->tables.items[i].lock, key);

        l.for_ns = now > t->ref.id.start ? now - t->ref.id.start : 0;
        if (t->tables.is_awaited || t->tables.items[i].lock.mode > TABLE_ROW_EXCLUSIVE)
            fn(arg, &l);
    }
}

void tables_show(struct txn_space *s, void (*fn)(void *arg, const struct txn_shown_lock *l),
                 void *arg)
{
    tstamp now = txn_now(s);

    pthread_mutex_lock(&s->tables.mu);
    for (const struct table_wait *w = s->tables.waits; w != NULL; w = w->next) {
        uint8_t key[TABLE_LOCK_KEY_BYTES];
        struct txn_shown_lock l = shown(w->txn, w->blockers.wanted, key);

        l.waits = true;
        l.for_ns = w->blocked_mono == 0 ? 0 : space_mono(s) - w->blocked_mono;
        for (; l.n_blockers < w->blockers.n && l.n_blockers < TXN_SHOWN_BLOCKERS; l.n_blockers++)
            l.blockers[l.n_blockers] = w->blockers.ids[l.n_blockers];
        if (l.n_blockers > 0)
            fn(arg, &l);
    }
    pthread_mutex_unlock(&s->tables.mu);
    for (size_t i = 0; i < SPACE_OPEN_LISTS; i++) {
        pthread_mutex_lock(&s->open[i].mu);
        for (const struct txn *t = s->open[i].table_holders; t != NULL; t = t->tables.next)
            show_held(t, now, fn, arg);
        pthread_mutex_unlock(&s->open[i].mu);
    }
}
