/*
 * The table is a skip list with one writer at a time, and a hash table by group under the same
 * mutex. Only the leader of an entry changes in place.
 *
 * An unlinked entry still leads on, so a reader that stands on it finishes its search. Readers
 * count themselves in one of several stripes. Unlinked entries are freed once every stripe has been
 * seen empty after the unlinking, which the writer checks in passing and never waits for.
 */
#include "txn/rpc/route_table.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/key_span.h"

enum { LEVELS = 20, STRIPES = 64, STRIPE_SHIFT = 58, CACHE_LINE = 64, BUCKETS_MIN = 64 };

static const uint64_t GOLDEN_RATIO = 0x9e3779b97f4a7c15U;

/* The start and the end of the range follow the links. */
struct entry {
    struct entry *chain; /* the next one in its bucket, or in a list of unlinked entries */
    group_id group;
    uint64_t generation;
    _Atomic node_id leader;
    uint32_t start_len, end_len, n_levels;
    struct entry *_Atomic next[];
};

struct stripe {
    _Atomic unsigned n_readers;
    char apart[CACHE_LINE - sizeof(unsigned)];
};

struct route_table {
    struct entry *head; /* owned; it has all levels and no range */
    _Atomic uint32_t n_levels;
    char apart[CACHE_LINE];
    struct stripe stripes[STRIPES];
    pthread_mutex_t mu; /* lock 3; guards the links against other writers, and what follows */
    size_t n, max;
    uint64_t n_made;
    struct entry **buckets; /* owned */
    size_t n_buckets;       /* a power of two */
    struct entry *unlinked; /* owned */
    struct entry *expiring; /* owned; unlinked before `unseen` was last filled */
    uint64_t unseen;        /* the stripes that may still have a reader of `expiring` */
};

static size_t keys_offset(uint32_t n_levels)
{
    return sizeof(struct entry) + n_levels * sizeof(struct entry *);
}

static struct bytes start_of(const struct entry *e)
{
    return bytes_of((const uint8_t *)e + keys_offset(e->n_levels), e->start_len);
}

static struct key_span keys_of(const struct entry *e)
{
    struct bytes start = start_of(e);

    return (struct key_span){start, bytes_of(start.ptr + start.len, e->end_len)};
}

static struct route route_of(const struct entry *e, struct arena *mem)
{
    struct route out = {0};

    if (e == NULL)
        return out;
    out.group = e->group;
    out.leader = atomic_load_explicit(&e->leader, memory_order_relaxed);
    out.range.generation = e->generation;
    if (mem != NULL) {
        out.range.start = arena_copy(mem, keys_of(e).start);
        out.range.end = arena_copy(mem, keys_of(e).end);
    }
    return out;
}

/* Returns the last entry that starts at or before the key, or the head. With `below` it starts
 * before the key. out_path, unless NULL, gets the last such entry of each level. */
static struct entry *search(struct route_table *t, struct bytes key, bool below,
                            struct entry **out_path)
{
    struct entry *at = t->head, *next;
    const struct entry *beyond = NULL;

    for (uint32_t level = out_path != NULL ? LEVELS : atomic_load(&t->n_levels); level-- > 0;) {
        while ((next = atomic_load(&at->next[level])) != NULL && next != beyond &&
               bytes_cmp(start_of(next), key) < (below ? 0 : 1))
            at = next;
        beyond = next;
        if (out_path != NULL)
            out_path[level] = at;
    }
    return at;
}

static struct entry *last_entry(struct route_table *t)
{
    struct entry *at = t->head, *next;

    for (uint32_t level = atomic_load(&t->n_levels); level-- > 0;)
        while ((next = atomic_load(&at->next[level])) != NULL)
            at = next;
    return at;
}

static struct entry *find(struct route_table *t, struct bytes key, bool below)
{
    struct entry *e = below && key.len == 0 ? last_entry(t) : search(t, key, below, NULL);
    struct tablet_range range = {.start = keys_of(e).start, .end = keys_of(e).end};

    return e != t->head && route_covers(&range, key, below) ? e : NULL;
}

/* Readers */

static struct stripe *begin_read(struct route_table *t)
{
    struct stripe *s = &t->stripes[(uint64_t)pthread_self() * GOLDEN_RATIO >> STRIPE_SHIFT];

    atomic_fetch_add(&s->n_readers, 1);
    return s;
}

static void end_read(struct stripe *s)
{
    atomic_fetch_sub(&s->n_readers, 1);
}

struct route route_table_find(struct route_table *t, struct bytes key, bool below,
                              struct arena *mem)
{
    struct route out = {0};
    struct stripe *s;

    if (atomic_load(&t->n_levels) == 0)
        return out;
    s = begin_read(t);
    out = route_of(find(t, key, below), mem);
    end_read(s);
    return out;
}

struct route route_table_after(struct route_table *t, struct bytes key, struct arena *mem)
{
    struct stripe *s = begin_read(t);
    const struct entry *e = atomic_load(&search(t, key, false, NULL)->next[0]);
    struct route out;

    while (e != NULL && bytes_cmp(start_of(e), key) <= 0) /* it was inserted after the search */
        e = atomic_load(&e->next[0]);
    out = route_of(e, mem);
    end_read(s);
    return out;
}

/* Entries by group */

static struct entry **bucket_locked(const struct route_table *t, group_id group)
{
    return &t->buckets[(size_t)(group * GOLDEN_RATIO >> 32U) & (t->n_buckets - 1)];
}

static void hash_locked(struct route_table *t, struct entry *e)
{
    struct entry **bucket = bucket_locked(t, e->group);

    e->chain = *bucket;
    *bucket = e;
}

static void resize_buckets_locked(struct route_table *t, size_t n_buckets)
{
    free(t->buckets);
    t->buckets = xcalloc(n_buckets, sizeof(struct entry *));
    t->n_buckets = n_buckets;
    for (struct entry *e = t->head; (e = atomic_load(&e->next[0])) != NULL;)
        hash_locked(t, e);
}

/* A tablet keeps its first key, so it has at most one entry. */
static struct entry *of_group_locked(const struct route_table *t, group_id group)
{
    struct entry *e = *bucket_locked(t, group);

    while (e != NULL && e->group != group)
        e = e->chain;
    return e;
}

struct route route_table_of_group(struct route_table *t, group_id group, struct arena *mem)
{
    struct route out;

    pthread_mutex_lock(&t->mu);
    out = route_of(of_group_locked(t, group), mem);
    pthread_mutex_unlock(&t->mu);
    return out;
}

void route_table_doubt(struct route_table *t, group_id group, node_id leader)
{
    struct entry *e;

    pthread_mutex_lock(&t->mu);
    e = of_group_locked(t, group);
    if (e != NULL)
        (void)atomic_compare_exchange_strong(&e->leader, &leader, 0); /* a newer leader stays */
    pthread_mutex_unlock(&t->mu);
}

/* Writers */

static void free_chain(struct entry *e)
{
    for (struct entry *next; e != NULL; e = next) {
        next = e->chain;
        free(e);
    }
}

static void reclaim_locked(struct route_table *t)
{
    if (t->expiring == NULL) {
        t->expiring = t->unlinked;
        t->unlinked = NULL;
        t->unseen = UINT64_MAX;
    }
    for (unsigned i = 0; i < STRIPES; i++)
        if (atomic_load(&t->stripes[i].n_readers) == 0)
            t->unseen &= ~(UINT64_C(1) << i);
    if (t->unseen == 0) {
        free_chain(t->expiring);
        t->expiring = NULL;
    }
}

static void remove_locked(struct route_table *t, struct entry *e)
{
    struct entry *path[LEVELS], **link = bucket_locked(t, e->group);

    (void)search(t, start_of(e), true, path); /* only the path is needed */
    for (uint32_t level = e->n_levels; level-- > 0;) {
        ASSERT(atomic_load(&path[level]->next[level]) == e);
        atomic_store(&path[level]->next[level], atomic_load(&e->next[level]));
    }
    while (*link != e)
        link = &(*link)->chain;
    *link = e->chain;
    e->chain = t->unlinked;
    t->unlinked = e;
    t->n--;
    reclaim_locked(t);
}

static struct entry *entry_new(const struct route *route, uint32_t n_levels)
{
    struct bytes start = route->range.start, end = route->range.end;
    struct entry *e = xcalloc(1, keys_offset(n_levels) + start.len + end.len);
    uint8_t *keys = (uint8_t *)e + keys_offset(n_levels);

    e->group = route->group;
    e->generation = route->range.generation;
    atomic_init(&e->leader, route->leader);
    e->start_len = (uint32_t)start.len;
    e->end_len = (uint32_t)end.len;
    e->n_levels = n_levels;
    if (start.len > 0)
        memcpy(keys, start.ptr, start.len);
    if (end.len > 0)
        memcpy(keys + start.len, end.ptr, end.len);
    return e;
}

/* Every second entry reaches the next level, so routes that arrive in order give a perfect list. */
static uint32_t choose_levels_locked(struct route_table *t)
{
    uint32_t n_levels = 1 + (uint32_t)__builtin_ctzll(++t->n_made);

    return n_levels < LEVELS ? n_levels : LEVELS;
}

static void insert_locked(struct route_table *t, const struct route *route)
{
    struct entry *e = entry_new(route, choose_levels_locked(t)), *path[LEVELS];

    if (t->n == t->max) {
        struct entry *next = atomic_load(&search(t, start_of(e), false, NULL)->next[0]);

        remove_locked(t, next != NULL ? next : atomic_load(&t->head->next[0]));
    }
    if (t->n == t->n_buckets)
        resize_buckets_locked(t, 2 * t->n_buckets);
    (void)search(t, start_of(e), true, path); /* only the path is needed */
    for (uint32_t level = 0; level < e->n_levels; level++) {
        atomic_store(&e->next[level], atomic_load(&path[level]->next[level]));
        atomic_store(&path[level]->next[level], e);
    }
    if (e->n_levels > atomic_load(&t->n_levels))
        atomic_store(&t->n_levels, e->n_levels);
    hash_locked(t, e);
    t->n++;
}

static bool overlaps(const struct entry *e, const struct route *route)
{
    return e != NULL && key_span_overlaps(keys_of(e), KEY_SPAN_OF(&route->range));
}

static void store_locked(struct route_table *t, const struct route *route, bool trusts_leader)
{
    struct entry *first = search(t, route->range.start, false, NULL);

    if (first == t->head || !overlaps(first, route))
        first = atomic_load(&first->next[0]);
    if (overlaps(first, route) && first->group == route->group &&
        first->generation == route->range.generation) {
        if (trusts_leader || atomic_load(&first->leader) == 0)
            atomic_store(&first->leader, route->leader);
        return;
    }
    for (const struct entry *e = first; overlaps(e, route); e = atomic_load(&e->next[0]))
        if (e->generation > route->range.generation)
            return;
    for (struct entry *e = first, *next; overlaps(e, route); e = next) {
        next = atomic_load(&e->next[0]);
        remove_locked(t, e);
    }
    insert_locked(t, route);
}

static void store(struct route_table *t, const struct route *route, bool trusts_leader)
{
    if (route->group == 0 || route->range.none || key_span_is_empty(KEY_SPAN_OF(&route->range)))
        return;
    pthread_mutex_lock(&t->mu);
    store_locked(t, route, trusts_leader);
    pthread_mutex_unlock(&t->mu);
}

void route_table_put(struct route_table *t, const struct route *route)
{
    store(t, route, true);
}

void route_table_offer(struct route_table *t, const struct route *route)
{
    store(t, route, false);
}

void route_table_confirm(struct route_table *t, struct bytes key, bool below, group_id group,
                         node_id leader)
{
    struct stripe *s;
    struct entry *e;
    bool is_stale;

    if (atomic_load(&t->n_levels) == 0)
        return;
    s = begin_read(t);
    e = find(t, key, below);
    is_stale = e != NULL && e->group != group;
    if (e != NULL && !is_stale && atomic_load(&e->leader) != leader)
        atomic_store(&e->leader, leader);
    end_read(s);
    if (!is_stale)
        return;
    /* A node that leads both tablets does not report that they were split or merged. */
    pthread_mutex_lock(&t->mu);
    e = find(t, key, below);
    if (e != NULL && e->group != group)
        remove_locked(t, e);
    pthread_mutex_unlock(&t->mu);
}

size_t route_table_count(struct route_table *t)
{
    size_t n;

    pthread_mutex_lock(&t->mu);
    n = t->n;
    pthread_mutex_unlock(&t->mu);
    return n;
}

struct route_table *route_table_new(size_t max)
{
    struct route_table *t = xcalloc(1, sizeof *t);

    ASSERT(max > 0);
    t->head = entry_new(&(struct route){0}, LEVELS);
    t->max = max;
    pthread_mutex_init(&t->mu, NULL);
    resize_buckets_locked(t, BUCKETS_MIN);
    return t;
}

void route_table_free(struct route_table *t)
{
    for (struct entry *e = t->head, *next; e != NULL; e = next) {
        next = atomic_load(&e->next[0]);
        free(e);
    }
    free_chain(t->unlinked);
    free_chain(t->expiring);
    free(t->buckets);
    pthread_mutex_destroy(&t->mu);
    free(t);
}
