#include "storage/engine/voids.h"

#include <string.h>

#include "base/check.h"

struct void_span {
    struct bytes start, end; /* in `keys`, once the span is in a set */
    tstamp newest;           /* of its tombstones: an earlier read must not skip them */
    uint64_t since;          /* of a candidate: the clock at its creation */
    uint64_t used;           /* voids.n_uses at its last use */
    uint8_t keys[];
};

void voids_init(struct voids *v)
{
    memset(v, 0, sizeof *v);
    pthread_mutex_init(&v->mu, NULL);
}

static void set_fini(struct void_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        free(set->items[i]);
    ARRAY_FINI(set);
}

void voids_fini(struct voids *v)
{
    set_fini(&v->confirmed);
    set_fini(&v->candidates);
    pthread_mutex_destroy(&v->mu);
}

/* Writers read `n` without the mutex, so it must not pass through zero while a span is replaced. */
static void unlock(struct voids *v)
{
    atomic_store(&v->n, v->confirmed.n + v->candidates.n);
    pthread_mutex_unlock(&v->mu);
}

/* Sets of spans */

static struct bytes lower(struct bytes a, struct bytes b)
{
    return bytes_cmp(a, b) < 0 ? a : b;
}

static struct bytes higher(struct bytes a, struct bytes b)
{
    return bytes_cmp(a, b) > 0 ? a : b;
}

/* Returns the position of the first span that ends above the key. */
static size_t find(const struct void_set *set, struct bytes key)
{
    size_t lo = 0, hi = set->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(set->items[mid]->end, key) <= 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static bool starts_below(const struct void_set *set, size_t i, struct bytes key)
{
    return i < set->n && bytes_cmp(set->items[i]->start, key) < 0;
}

/* Returns a copy of `like` with other bounds. */
static struct void_span *span_new(const struct void_span *like, struct bytes start,
                                  struct bytes end)
{
    struct void_span *s = xmalloc(sizeof *s + start.len + end.len);

    ASSERT(start.len > 0 && bytes_cmp(start, end) < 0);
    *s = *like;
    s->start = bytes_of(memcpy(s->keys, start.ptr, start.len), start.len);
    s->end = bytes_of(memcpy(s->keys + start.len, end.ptr, end.len), end.len);
    return s;
}

static void insert_at(struct void_set *set, size_t i, struct void_span *s_take)
{
    ARRAY_RESERVE(set, set->n + 1);
    memmove(&set->items[i + 1], &set->items[i], (set->n++ - i) * sizeof *set->items);
    set->items[i] = s_take;
    set->key_bytes += s_take->start.len + s_take->end.len;
}

/* The caller frees the result. */
static struct void_span *take_at(struct void_set *set, size_t i)
{
    struct void_span *s = set->items[i];

    ARRAY_REMOVE(set, i);
    set->key_bytes -= s->start.len + s->end.len;
    return s;
}

static bool is_full(const struct void_set *set)
{
    return set->n >= VOIDS_MAX || set->key_bytes >= VOIDS_KEY_BYTES_MAX;
}

/* Removes [start, end) from the spans. A full set keeps only the lower part of one that is split. */
static void subtract(struct void_set *set, struct bytes start, struct bytes end)
{
    size_t i = find(set, start);

    while (starts_below(set, i, end)) {
        struct void_span *s = take_at(set, i);

        if (bytes_cmp(s->start, start) < 0)
            insert_at(set, i++, span_new(s, s->start, start));
        if (bytes_cmp(end, s->end) < 0 && !is_full(set))
            insert_at(set, i++, span_new(s, end, s->end));
        free(s);
    }
}

/* Adds a span in place of whatever it overlaps. */
static void put(struct void_set *set, struct void_span *s_take)
{
    subtract(set, s_take->start, s_take->end);
    while (is_full(set)) {
        size_t oldest = 0;

        for (size_t i = 1; i < set->n; i++)
            if (set->items[i]->used < set->items[oldest]->used)
                oldest = i;
        free(take_at(set, oldest));
    }
    insert_at(set, find(set, s_take->start), s_take);
}

/* The cache */

/* Adds a confirmed span, united with those that it overlaps or touches. */
static void confirm(struct voids *v, struct bytes start, struct bytes end, tstamp newest)
{
    struct void_set *set = &v->confirmed;
    struct void_span united = {.start = start, .end = end, .newest = newest, .used = ++v->n_uses};
    size_t i = find(set, start);

    if (i > 0 && bytes_eq(set->items[i - 1]->end, start))
        i--;
    for (; i < set->n && bytes_cmp(set->items[i]->start, end) <= 0; i++) {
        const struct void_span *s = set->items[i];

        united.start = lower(united.start, s->start);
        united.end = higher(united.end, s->end);
        united.newest = s->newest > united.newest ? s->newest : united.newest;
    }
    put(set, span_new(&united, united.start, united.end));
}

static bool is_confirmed(const struct voids *v, struct bytes start, struct bytes end)
{
    size_t i = find(&v->confirmed, start);

    return i < v->confirmed.n && bytes_cmp(v->confirmed.items[i]->start, start) <= 0 &&
           bytes_cmp(end, v->confirmed.items[i]->end) <= 0;
}

void voids_found(struct voids *v, struct bytes start, struct bytes end, tstamp newest,
                 uint64_t clock)
{
    struct void_set *set = &v->candidates;
    bool has_newer = false; /* a candidate that the next scan can confirm is not replaced */

    pthread_mutex_lock(&v->mu);
    for (size_t i = find(set, start); starts_below(set, i, end); i++) {
        const struct void_span *s = set->items[i];

        if (s->since <= clock) /* the scan has seen every write that did not cut it */
            confirm(v, higher(start, s->start), lower(end, s->end), newest);
        else
            has_newer = true;
    }
    if (is_confirmed(v, start, end)) {
        subtract(set, start, end);
    } else if (!has_newer) {
        struct void_span like = {.since = atomic_load(&v->clock) + 1, .used = ++v->n_uses};

        put(set, span_new(&like, start, end));
        /* A scan that reads this clock must find that writers already look for the candidate. */
        atomic_store(&v->n, v->confirmed.n + set->n);
        atomic_store(&v->clock, like.since);
    }
    unlock(v);
}

bool voids_skip(struct voids *v, struct bytes key, tstamp t, struct buf *out_start,
                struct buf *out_end, tstamp *out_newest)
{
    struct void_span *s;
    bool skips;
    size_t i;

    if (atomic_load(&v->n) == 0)
        return false;
    pthread_mutex_lock(&v->mu);
    i = find(&v->confirmed, key);
    s = i < v->confirmed.n ? v->confirmed.items[i] : NULL;
    skips = s != NULL && s->newest <= t && bytes_cmp(s->start, key) <= 0;
    if (skips) {
        s->used = ++v->n_uses;
        *out_newest = s->newest;
        buf_assign(out_start, s->start);
        buf_assign(out_end, s->end);
    }
    pthread_mutex_unlock(&v->mu);
    return skips;
}

void voids_wrote(struct voids *v, struct bytes first, struct bytes last)
{
    struct buf after = {0};

    if (atomic_load(&v->n) == 0)
        return;
    buf_put(&after, last.ptr, last.len);
    buf_put_u8(&after, 0x01); /* as mvcc_after() */
    pthread_mutex_lock(&v->mu);
    subtract(&v->confirmed, first, buf_bytes(&after));
    subtract(&v->candidates, first, buf_bytes(&after));
    unlock(v);
    buf_fini(&after);
}
