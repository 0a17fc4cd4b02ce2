#include "txn/core/readmark.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"

enum { POINTS_MIN = 1 << 6, POINTS_MAX = 1 << 14, GROWTH = 8, POINTS_PER_COUNTER = 4 };

struct slots {
    struct slots *before;      /* may still be looked at: it goes with the rest */
    size_t n;                  /* a power of two */
    _Atomic uint32_t *pending; /* n / POINTS_PER_COUNTER: pending keys that hash here */
    _Atomic tstamp point[];
};

struct readmark {
    struct slots *_Atomic slots;
    _Atomic tstamp range;
    _Atomic size_t n_pending;
    _Atomic size_t n_wide; /* writes with spans */
    pthread_mutex_t mu;
    struct keytree keys; /* guarded by mu, as what follows */
    struct readmark_write *wide;
    uint64_t next_rank;
    tstamp
        grown_at; /* the highest mark when it was last asked whether there should be more slots */
};

static struct slots *slots_new(size_t n, struct slots *before)
{
    size_t points = n * sizeof(tstamp);
    struct slots *s = xcalloc(1, sizeof *s + points + n / POINTS_PER_COUNTER * sizeof(uint32_t));

    s->before = before;
    s->n = n;
    s->pending = (_Atomic uint32_t *)((uintptr_t)s->point + points);
    return s;
}

static _Atomic tstamp *point_of(struct slots *s, struct bytes key)
{
    return &s->point[key_hash(key) & (s->n - 1)];
}

static _Atomic uint32_t *counter_of(struct slots *s, struct bytes key)
{
    return &s->pending[key_hash(key) & (s->n / POINTS_PER_COUNTER - 1)];
}

struct readmark *readmark_new(void)
{
    struct readmark *rm = xcalloc(1, sizeof *rm);

    atomic_init(&rm->slots, slots_new(POINTS_MIN, NULL));

    pthread_mutex_init(&rm->mu, NULL);
    keytree_init(&rm->keys, NULL);
    return rm;
}

void readmark_free(struct readmark *rm)
{
    if (rm == NULL)
        return;
    ASSERT(rm->keys.n == 0);
    for (struct slots *s = atomic_load(&rm->slots), *before; s != NULL; s = before) {
        before = s->before;
        free(s);
    }
    pthread_mutex_destroy(&rm->mu);
    free(rm);
}

/*
 * All atomics here are sequentially consistent, and must be: the reader stores a mark and then loads a counter,
 * the writer stores a counter and then loads a mark. With anything weaker both could miss the other.
 */
static void raise_to(_Atomic tstamp *mark, tstamp t)
{
    tstamp seen = atomic_load(mark);

    while (seen < t && !atomic_compare_exchange_weak(mark, &seen, t))
        continue;
}

/* Whoever still finds the old slots in place after it has raised a mark there raised it before they were copied. */
void readmark_raise(struct readmark *rm, struct bytes key, tstamp t)
{
    struct slots *s;

    if (MUTATED(read_mark_forgotten))
        return;
    do {
        s = atomic_load(&rm->slots);
        raise_to(point_of(s, key), t);
    } while (s != atomic_load(&rm->slots));
}

void readmark_raise_range(struct readmark *rm, tstamp t)
{
    if (!MUTATED(read_mark_forgotten))
        raise_to(&rm->range, t);
}

/* Perhaps; false is sure. */
static bool is_pending(struct readmark *rm, struct bytes key)
{
    struct slots *s;
    uint32_t n;

    do {
        s = atomic_load(&rm->slots);
        n = atomic_load(counter_of(s, key));
    } while (s != atomic_load(&rm->slots));
    return n > 0;
}

static bool blocks(const struct readmark_write *w, tstamp t)
{
    return w->s == 0 || w->s <= t;
}

static void enlist(struct readmark_waiter *r, struct readmark_write *on, tstamp t)
{
    ASSERT(r->on == NULL);
    r->t = t;
    r->on = on;
    r->prev = NULL;
    r->next = on->waiters;
    if (r->next != NULL)
        r->next->prev = r;
    on->waiters = r;
}

static void unlist(struct readmark_waiter *r)
{
    if (r->prev != NULL)
        r->prev->next = r->next;
    else
        r->on->waiters = r->next;
    if (r->next != NULL)
        r->next->prev = r->prev;
    r->on = NULL;
}

static void wake(struct readmark_waiter *r)
{
    unlist(r);
    r->fn(r->arg); /* r may be gone from here on */
}

static bool has_wide(struct readmark *rm)
{
    return atomic_load(&rm->n_wide) != 0 && !MUTATED(large_commit_not_seen);
}

/* Does one of its spans have a key at or above `first`, and up to `last` (end: below it)? */
static bool spans_meet(const struct readmark_write *w, struct bytes first, struct bytes last,
                       bool end)
{
    size_t low = 0, high = w->n_spans;

    while (low < high) { /* the first span that does not end before */
        size_t mid = (low + high) / 2;

        if (bytes_cmp(w->spans[mid].last, first) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low < w->n_spans && bytes_cmp(w->spans[low].first, last) < (end ? 0 : 1);
}

/* The last one with spans there that blocks a reader at t, if it is later than `than`; otherwise that. */
static struct readmark_write *last_wide(struct readmark *rm, struct bytes first, struct bytes last,
                                        bool end, tstamp t, struct readmark_write *than)
{
    for (struct readmark_write *w = rm->wide; w != NULL; w = w->next)
        if (blocks(w, t) && (than == NULL || w->s > than->s) && spans_meet(w, first, last, end))
            than = w;
    return than;
}

bool readmark_blocked(struct readmark *rm, struct bytes key, tstamp t, struct readmark_waiter *w)
{
    struct readmark_write *last = NULL;

    if ((!is_pending(rm, key) && !has_wide(rm)) || MUTATED(pending_forgotten))
        return false;
    pthread_mutex_lock(&rm->mu);
    for (struct keynode *n = keytree_find(&rm->keys, key); n != NULL && bytes_eq(n->key, key);
         n = keytree_after(&rm->keys, n->key, n->rank)) {
        struct readmark_write *on = KEYTREE_OWNER(n, struct readmark_key, node)->write;

        /* Of several the last: they end in order, and the reader need not come back for each. */
        if (blocks(on, t) && (last == NULL || on->s > last->s))
            last = on;
    }
    if (has_wide(rm))
        last = last_wide(rm, key, key, false, t, last);
    if (last != NULL && w != NULL)
        enlist(w, last, t);
    pthread_mutex_unlock(&rm->mu);
    return last != NULL;
}

bool readmark_blocked_range(struct readmark *rm, struct bytes start, struct bytes end, tstamp t,
                            struct readmark_waiter *w)
{
    struct readmark_write *wide;
    bool blocked = false;

    if (atomic_load(&rm->n_pending) == 0)
        return false;
    pthread_mutex_lock(&rm->mu);
    for (struct keynode *n = keytree_at_least(&rm->keys, start);
         n != NULL && bytes_cmp(n->key, end) < 0; n = keytree_after(&rm->keys, n->key, n->rank)) {
        struct readmark_write *on = KEYTREE_OWNER(n, struct readmark_key, node)->write;

        if (blocks(on, t)) {
            blocked = true;
            if (w != NULL)
                enlist(w, on, t);
            break;
        }
    }
    wide = blocked || !has_wide(rm) ? NULL : last_wide(rm, start, end, true, t, NULL);
    if (wide != NULL && w != NULL)
        enlist(w, wide, t);
    blocked |= wide != NULL;
    pthread_mutex_unlock(&rm->mu);
    return blocked;
}

struct readmark_write *readmark_newest(struct readmark *rm, struct bytes key)
{
    struct readmark_write *newest = NULL;

    if (!is_pending(rm, key))
        return NULL;
    pthread_mutex_lock(&rm->mu);
    for (struct keynode *n = keytree_find(&rm->keys, key); n != NULL && bytes_eq(n->key, key);
         n = keytree_after(&rm->keys, n->key, n->rank)) {
        struct readmark_write *w = KEYTREE_OWNER(n, struct readmark_key, node)->write;

        if (w->s > (newest != NULL ? newest->s : 0))
            newest = w;
    }
    pthread_mutex_unlock(&rm->mu);
    return newest;
}

void readmark_each_at(struct readmark *rm, struct bytes key,
                      void (*fn)(void *arg, struct readmark_write *w), void *arg)
{
    if (!is_pending(rm, key))
        return;
    pthread_mutex_lock(&rm->mu);
    for (struct keynode *n = keytree_find(&rm->keys, key); n != NULL && bytes_eq(n->key, key);
         n = keytree_after(&rm->keys, n->key, n->rank))
        fn(arg, KEYTREE_OWNER(n, struct readmark_key, node)->write);
    pthread_mutex_unlock(&rm->mu);
}

struct readmark_write *readmark_only(struct readmark *rm, struct bytes key)
{
    struct readmark_write *only = NULL;
    struct keynode *n, *next;

    if (!is_pending(rm, key))
        return NULL;
    pthread_mutex_lock(&rm->mu);
    n = keytree_find(&rm->keys, key);
    if (n != NULL && bytes_eq(n->key, key)) {
        next = keytree_after(&rm->keys, n->key, n->rank);
        if ((next == NULL || !bytes_eq(next->key, key)) &&
            last_wide(rm, key, key, false, TSTAMP_MAX, NULL) == NULL)
            only = KEYTREE_OWNER(n, struct readmark_key, node)->write;
    }
    pthread_mutex_unlock(&rm->mu);
    return only;
}

bool readmark_is_awaited(struct readmark *rm, const struct readmark_write *w)
{
    bool awaited;

    pthread_mutex_lock(&rm->mu);
    awaited = w->waiters != NULL;
    pthread_mutex_unlock(&rm->mu);
    return awaited;
}

void readmark_cancel(struct readmark *rm, struct readmark_waiter *w)
{
    pthread_mutex_lock(&rm->mu);
    if (w->on != NULL)
        unlist(w);
    pthread_mutex_unlock(&rm->mu);
}

void readmark_write_begin(struct readmark *rm, struct readmark_write *w)
{
    w->s = 0;
    w->waiters = NULL;
    pthread_mutex_lock(&rm->mu);
    for (size_t i = 0; i < w->n; i++) {
        w->keys[i].write = w;
        w->keys[i].node.rank = ++rm->next_rank;
        keytree_insert(&rm->keys, &w->keys[i].node);
        atomic_fetch_add(counter_of(atomic_load(&rm->slots), w->keys[i].node.key), 1);
    }
    if (w->n_spans > 0) {
        w->prev = NULL;
        w->next = rm->wide;
        if (w->next != NULL)
            w->next->prev = w;
        rm->wide = w;
        atomic_fetch_add(&rm->n_wide, 1);
    }
    atomic_fetch_add(&rm->n_pending, w->n + w->n_spans);
    pthread_mutex_unlock(&rm->mu);
}

tstamp readmark_write_floor(struct readmark *rm, const struct readmark_write *w)
{
    tstamp floor = w->n == 0 ? 0 : atomic_load(&rm->range);

    if (w->n_spans > 0 && !MUTATED(large_commit_below_marks))
        return readmark_highest(
            rm); /* cheaper than to ask for each key, and it costs nobody anything */
    for (size_t i = 0; i < w->n; i++) {
        tstamp t = atomic_load(point_of(atomic_load(&rm->slots), w->keys[i].node.key));

        if (t > floor)
            floor = t;
    }
    return floor;
}

void readmark_write_set(struct readmark *rm, struct readmark_write *w, tstamp s)
{
    struct readmark_waiter *next;

    pthread_mutex_lock(&rm->mu);
    ASSERT(w->s == 0 && s > 0);
    w->s = s;
    for (struct readmark_waiter *r = w->waiters; r != NULL; r = next) {
        next = r->next;
        if (!blocks(w, r->t))
            wake(r);
    }
    pthread_mutex_unlock(&rm->mu);
}

void readmark_write_end(struct readmark *rm, struct readmark_write *w)
{
    pthread_mutex_lock(&rm->mu);
    for (size_t i = 0; i < w->n; i++) {
        keytree_remove(&rm->keys, &w->keys[i].node);
        atomic_fetch_sub(counter_of(atomic_load(&rm->slots), w->keys[i].node.key), 1);
    }
    if (w->n_spans > 0) {
        if (w->prev != NULL)
            w->prev->next = w->next;
        else
            rm->wide = w->next;
        if (w->next != NULL)
            w->next->prev = w->prev;
        atomic_fetch_sub(&rm->n_wide, 1);
    }
    atomic_fetch_sub(&rm->n_pending, w->n + w->n_spans);
    while (w->waiters != NULL)
        wake(w->waiters);
    pthread_mutex_unlock(&rm->mu);
}

size_t readmark_pending(struct readmark *rm)
{
    return atomic_load(&rm->n_pending);
}

static tstamp highest_point(struct slots *s)
{
    tstamp highest = 0;

    for (size_t i = 0; i < s->n; i++) {
        tstamp t = atomic_load(&s->point[i]);

        if (t > highest)
            highest = t;
    }
    return highest;
}

tstamp readmark_highest(struct readmark *rm)
{
    tstamp range = atomic_load(&rm->range), point = highest_point(atomic_load(&rm->slots));

    return range > point ? range : point;
}

static size_t raised_since(struct slots *s, tstamp t)
{
    size_t n = 0;

    for (size_t i = 0; i < s->n; i++)
        n += atomic_load(&s->point[i]) > t;
    return n;
}

/* The counters anew from the table; the marks all go into that of all ranges, which is above them. */
void readmark_grow(struct readmark *rm)
{
    struct slots *old = atomic_load(&rm->slots), *s;
    bool crowded = raised_since(old, rm->grown_at) > old->n / 2;

    rm->grown_at = readmark_highest(rm);
    if (!crowded || old->n == POINTS_MAX)
        return;
    s = slots_new(old->n * GROWTH < POINTS_MAX ? old->n * GROWTH : POINTS_MAX, old);
    pthread_mutex_lock(&rm->mu);
    for (struct keynode *n = keytree_at_least(&rm->keys, bytes_of(NULL, 0)); n != NULL;
         n = keytree_after(&rm->keys, n->key, n->rank))
        atomic_fetch_add(counter_of(s, n->key), 1);
    atomic_store(&rm->slots, s);
    pthread_mutex_unlock(&rm->mu);
    raise_to(&rm->range, highest_point(old));
}
