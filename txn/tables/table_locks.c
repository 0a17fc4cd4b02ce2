/* The table locks that a transaction holds, and how it takes weak ones. */
#include "txn/tables/table_locks.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/core/idmap.h"
#include "txn/space_int.h"

void txn_tables_init(struct txn_tables *tables)
{
    tables->items = tables->room;
    tables->cap = TABLE_LOCKS_INLINE;
    tables->n = tables->n_granted = 0;
    tables->loan = NULL;
    tables->is_awaited = tables->gives_way = tables->can_repeat = tables->has_barriers = false;
}

bool txn_space_has_barriers(struct txn_space *s)
{
    return atomic_load(&s->tables.n_barriers) > 0;
}

bool txn_has_table_lock(const struct txn *t, struct table_lock lock)
{
    for (size_t i = 0; i < t->tables.n; i++) {
        const struct table_lock *held = &t->tables.items[i].lock;

        if (held->table == lock.table &&
            (held->mode == lock.mode || table_lock_covers(*held, lock)))
            return true;
    }
    return false;
}

bool txn_has_strong_table_lock(const struct txn *t)
{
    for (size_t i = 0; i < t->tables.n; i++)
        if (t->tables.items[i].lock.mode > TABLE_ROW_EXCLUSIVE)
            return true;
    return false;
}

void txn_set_repeatable(struct txn *t, bool can_repeat)
{
    t->tables.can_repeat = can_repeat;
}

void txn_forget_age(struct txn *t)
{
    tstamp now = txn_now(t->s); /* 0 without a clock */

    if (t->part.group == 0 && t->tables.n == 0 && now != 0) /* no other thread sees it yet */
        t->ref.age = now;
}

void txn_give_way_at_tables(struct txn *t)
{
    if (t->tables.n == 0) /* no other thread sees it yet */
        t->tables.gives_way = true;
}

size_t txn_table_mark(const struct txn *t)
{
    return t->tables.n;
}

struct table_lock txn_table_lock_at(const struct txn *t, size_t mark)
{
    ASSERT(mark < t->tables.n);
    return t->tables.items[mark].lock;
}

struct table_loan *txn_set_table_loan(struct txn *t, struct table_loan *loan)
{
    struct table_loan *before = t->tables.loan;

    t->tables.loan = loan;
    return before;
}

static void grow(struct txn_tables *own, size_t cap)
{
    struct held_table *items = xmalloc(cap * sizeof *items);

    memcpy(items, own->items, own->n * sizeof *items);
    if (own->items != own->room)
        free(own->items);
    own->items = items;
    own->cap = cap;
}

static inline void append_locked(struct txn *t, struct space_open *list,
                                 const struct table_lock *locks, size_t n, uint64_t serial)
{
    struct txn_tables *own = &t->tables;

    if (own->n == 0) {
        own->prev = NULL;
        own->next = list->table_holders;
        if (own->next != NULL)
            own->next->tables.prev = t;
        list->table_holders = t;
    }
    if (own->n + n > own->cap)
        grow(own, 2 * (own->n + n));
    for (size_t i = 0; i < n; i++)
        own->items[own->n++] = (struct held_table){locks[i], serial};
}

void tables_grant(struct txn *t, const struct table_lock *locks, size_t n)
{
    struct space_open *list = txn_open_list(t);

    ASSERT(t->tables.n_granted == t->tables.n);
    ASSERT(n > 0);
    pthread_mutex_lock(&list->mu);
    append_locked(t, list, locks, n, 0);
    t->tables.n_granted = t->tables.n;
    pthread_mutex_unlock(&list->mu);
}

void txn_record_table_lock(struct txn *t, struct table_lock lock)
{
    if (!txn_has_table_lock(t, lock))
        tables_grant(t, &lock, 1);
}

static void unlist_locked(struct txn_tables *own, struct space_open *list)
{
    if (own->prev != NULL)
        own->prev->tables.next = own->next;
    else
        list->table_holders = own->next;
    if (own->next != NULL)
        own->next->tables.prev = own->prev;
    if (own->items != own->room)
        free(own->items);
    own->items = own->room;
    own->cap = TABLE_LOCKS_INLINE;
}

void txn_unlock_tables(struct txn *t, size_t mark)
{
    struct txn_tables *own = &t->tables;
    struct space_open *list = txn_open_list(t);
    bool is_awaited;

    if (own->n <= mark)
        return;
    pthread_mutex_lock(&list->mu);
    own->n = own->n_granted = mark;
    is_awaited = own->is_awaited;
    if (mark == 0)
        unlist_locked(own, list);
    pthread_mutex_unlock(&list->mu);
    if (own->has_barriers)
        barriers_lift(t, mark);
    if (is_awaited)
        barriers_report(t->s);
}

void txn_unlock_weak_tables(struct txn *t, size_t mark)
{
    size_t n = t->tables.n;

    while (n > mark && t->tables.items[n - 1].lock.mode <= TABLE_ROW_EXCLUSIVE)
        n--;
    txn_unlock_tables(t, n);
}

bool tables_block(const struct txn *t, const struct barrier *b, struct table_lock *out_wanted)
{
    size_t n = b->overtakes ? t->tables.n_granted : t->tables.n;

    if (t->tables.gives_way)
        return false;
    for (size_t i = 0; i < n && !txn_id_eq(t->ref.id, b->owner); i++) {
        const struct held_table *held = &t->tables.items[i];
        const struct table_lock *wanted = barrier_conflict(b, held->lock);

        if (wanted == NULL || held->serial >= b->serial)
            continue;
        if (out_wanted != NULL)
            *out_wanted = *wanted;
        return true;
    }
    return false;
}

static bool is_older(struct txn_id a, struct txn_id b)
{
    if (a.start != b.start)
        return a.start < b.start;
    return a.gateway != b.gateway ? a.gateway < b.gateway : a.counter < b.counter;
}

/* A transaction raises a barrier only when its earlier ones are granted or lifted. */
static bool is_granted(const struct gateway_tables *g, const struct barrier *b)
{
    for (const struct barrier *other = g->barriers; other != NULL; other = other->next)
        if (txn_id_eq(other->owner, b->owner) && other->id.counter > b->id.counter)
            return !MUTATED(table_holder_yields);
    return false;
}

void tables_find_barriers(const struct txn *t, const struct table_lock *locks, size_t n,
                          const struct txn_id *before, struct blockers *io)
{
    for (const struct barrier *b = t->s->tables.barriers; b != NULL; b = b->next) {
        size_t i = 0;

        if (b->is_passive || txn_id_eq(b->owner, t->ref.id) ||
            (before != NULL && !is_older(b->id, *before)))
            continue;
        while (i < n && barrier_conflict(b, locks[i]) == NULL)
            i++;
        /* A barrier that waits for the transaction lets it pass, or the two would deadlock. */
        if (i == n || (tables_block(t, b, NULL) && !MUTATED(table_holder_waits_at_barrier)))
            continue;
        if (is_granted(&t->s->tables, b))
            blockers_add(io, b->owner, locks[i]);
        else
            blockers_add_queued(io, b->owner, locks[i]);
    }
    io->are_barriers = true;
}

/* A barrier is counted before it searches the lists. So either it finds these locks, or this
 * function sees it and adds none. */
static bool try_without_barriers(struct txn *t, const struct table_lock *locks, size_t n)
{
    struct space_open *list = txn_open_list(t);
    bool is_free;

    pthread_mutex_lock(&list->mu);
    is_free = atomic_load(&t->s->tables.n_barriers) == 0 || MUTATED(table_barrier_ignored);
    if (is_free) {
        append_locked(t, list, locks, n, 0);
        t->tables.n_granted = t->tables.n;
    }
    pthread_mutex_unlock(&list->mu);
    return is_free;
}

/* Returns the barrier after which the transaction's requests stand in the queue. With a strong lock
 * it goes ahead of those that still wait here, which may do so for a writer that waits for it. */
static uint64_t place_locked(const struct txn *t)
{
    const struct gateway_tables *g = &t->s->tables;
    const struct barrier *b = g->barriers;

    if (!t->tables.has_barriers || MUTATED(table_holder_queues_last))
        return g->serial;
    while (b != NULL && !b->is_clear)
        b = b->next;
    return b != NULL ? b->serial : 0;
}

static void enqueue(struct txn *t, const struct table_lock *locks, size_t n)
{
    struct gateway_tables *g = &t->s->tables;
    struct space_open *list = txn_open_list(t);

    pthread_mutex_lock(&g->mu);
    pthread_mutex_lock(&list->mu);
    append_locked(t, list, locks, n, place_locked(t));
    pthread_mutex_unlock(&list->mu);
    pthread_mutex_unlock(&g->mu);
}

/* Grants the queued locks, or returns who is in their way. */
static struct blockers try_queued(struct table_wait *w, const struct table_lock *locks, size_t n)
{
    struct txn *t = w->txn;
    struct gateway_tables *g = &t->s->tables;
    struct space_open *list = txn_open_list(t);
    struct blockers found = {0};

    pthread_mutex_lock(&g->mu);
    tables_find_barriers(t, locks, n, NULL, &found);
    w->blockers = found;
    pthread_mutex_lock(&list->mu);
    if (found.n == 0)
        t->tables.n_granted = t->tables.n;
    pthread_mutex_unlock(&list->mu);
    pthread_mutex_unlock(&g->mu);
    return found;
}

static enum status lock_behind_barriers(struct txn *t, const struct table_lock *locks, size_t n,
                                        bool *out_waited, struct err *err)
{
    const int64_t ask_ns = BARRIER_ASK_MS * (int64_t)NS_PER_MS;
    int64_t ask_mono = space_mono(t->s) + ask_ns;
    size_t mark = t->tables.n;
    struct blockers blockers;
    struct table_wait w;
    enum status st = ST_OK;

    table_wait_begin(&w, t);
    enqueue(t, locks, n);
    while (st == ST_OK && (blockers = try_queued(&w, locks, n)).n > 0) {
        *out_waited = true;
        if (space_mono(t->s) >= ask_mono) {
            barriers_confirm(t->s, &blockers);
            ask_mono = space_mono(t->s) + ask_ns;
        }
        st = table_wait_sleep(&w, ask_mono, err);
    }
    table_wait_end(&w);
    if (st != ST_OK)
        txn_unlock_tables(t, mark);
    return st;
}

enum status txn_lock_tables(struct txn *t, const struct table_lock *locks, size_t n,
                            bool *out_stale, struct err *err)
{
    enum status st = ST_OK;

    *out_stale = false;
    while (n > 0 && txn_has_table_lock(t, locks[n - 1]))
        n--;
    while (n > 0 && t->tables.n > 0 && txn_has_table_lock(t, *locks)) {
        locks++;
        n--;
    }
    if (n == 0)
        return ST_OK;
    if (!try_without_barriers(t, locks, n))
        st = lock_behind_barriers(t, locks, n, out_stale, err);
    /* A change may have come and gone since the lease was checked. */
    *out_stale |= !gate_is_current(&t->s->gate, &t->lease);
    if (MUTATED(table_lock_keeps_old_schema))
        *out_stale = false;
    return st;
}
