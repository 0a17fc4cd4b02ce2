#include "txn/core/leases.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mutant.h"

struct lease_span {
    struct keynode node;  /* first; its key is the start */
    struct bytes end;     /* excluded */
    struct bytes max_end; /* in its subtree */
    struct lease *lease;
};

struct lease {
    struct keynode node; /* first; in holder.leases, by id and serial number */
    uint8_t id[sizeof(uint64_t)];
    struct lease_holder *holder;
    bool revoked, timed_out;
    struct lease_time deadline; /* the holder's end when the lease was revoked */
    size_t size, n_spans;
    struct lease_span spans[]; /* then the bytes of their keys */
};

void lease_metrics_init(struct lease_metrics *out, struct metrics *m)
{
    *out = (struct lease_metrics){0};
    out->leases = metrics_gauge(m, "meridian_cache_leases",
                                "Read leases that client caches hold at leaders on this node.");
    out->holders = metrics_gauge(m, "meridian_cache_lease_holders",
                                 "Client caches with read leases, counted once for each tablet.");
    out->bytes = metrics_gauge(m, "meridian_cache_lease_memory_bytes",
                               "Memory that read leases take on this node.");
    out->grants = metrics_counter(m, "meridian_cache_lease_grants_total",
                                  "Read leases granted to client caches.");
    out->refusals = metrics_counter(m, "meridian_cache_lease_refusals_total",
                                    "Read leases refused, mostly because of a concurrent write.");
    out->revocations =
        metrics_counter(m, "meridian_cache_lease_revocations_total",
                        "Read leases revoked for a write, split, merge or leadership "
                        "transfer.");
    out->timeouts = metrics_counter(m, "meridian_cache_lease_timeouts_total",
                                    "Revoked read leases that expired without an acknowledgement.");
    out->hits = metrics_counter(m, "meridian_cache_hits_total",
                                "Hits that client caches have reported to this node.");
    out->misses = metrics_counter(m, "meridian_cache_misses_total",
                                  "Misses that client caches have reported to this node.");
    out->wait_ns = metrics_hist(m, "meridian_cache_writer_wait_ns",
                                "Time that a commit waited for read leases, if it had to.");
}

static size_t account_of(const struct cache_id *cache)
{
    return be64_get(cache->bytes) % LEASE_ACCOUNTS;
}

static void charge(struct lease_table *t, const struct lease_holder *h, int64_t bytes)
{
    metric_add(t->metrics->bytes, bytes);
    __atomic_fetch_add(&t->metrics->cache_bytes[account_of(&h->cache)], bytes, __ATOMIC_RELAXED);
}

bool leases_have_room(const struct lease_metrics *m, const struct cache_id *cache)
{
    return __atomic_load_n(&m->cache_bytes[account_of(cache)], __ATOMIC_RELAXED) <
           LEASE_MEMORY_MAX - metric_get(m->bytes);
}

static struct lease_span *span_of(struct keynode *n)
{
    return (struct lease_span *)n;
}

static void update_max_end(struct keynode *n)
{
    struct lease_span *s = span_of(n);

    s->max_end = s->end;
    if (n->left != NULL && bytes_cmp(span_of(n->left)->max_end, s->max_end) > 0)
        s->max_end = span_of(n->left)->max_end;
    if (n->right != NULL && bytes_cmp(span_of(n->right)->max_end, s->max_end) > 0)
        s->max_end = span_of(n->right)->max_end;
}

struct lease_table *lease_table_new(struct lease_metrics *metrics)
{
    struct lease_table *t = xcalloc(1, sizeof *t);

    t->metrics = metrics;
    keytree_init(&t->holders, NULL);
    keytree_init(&t->spans, update_max_end);
    return t;
}

/* Holders. */

static struct lease_holder *holder_of(struct keynode *n)
{
    return (struct lease_holder *)n;
}

static struct lease_holder *first_holder(const struct lease_table *t)
{
    return holder_of(keytree_at_least(&t->holders, bytes_str("")));
}

static struct lease_holder *next_holder(const struct lease_table *t, const struct lease_holder *h)
{
    return holder_of(keytree_after(&t->holders, h->node.key, h->node.rank));
}

void lease_table_free(struct lease_table *t)
{
    if (t == NULL)
        return;
    while (t->holders.root != NULL)
        leases_drop_holder(t, holder_of(t->holders.root));
    ASSERT(t->spans.n == 0);
    free(t);
}

struct lease_holder *leases_open_holder(const struct lease_table *t, const struct cache_id *cache,
                                        int64_t duration_ns)
{
    struct bytes key = bytes_of(cache->bytes, sizeof cache->bytes);

    for (struct lease_holder *h = holder_of(keytree_find(&t->holders, key));
         h != NULL && bytes_eq(h->node.key, key); h = next_holder(t, h))
        if (!h->revoked && h->duration_ns == duration_ns)
            return h;
    return NULL;
}

struct lease_holder *leases_find_holder(const struct lease_table *t, const struct cache_id *cache,
                                        uint64_t number)
{
    struct bytes key = bytes_of(cache->bytes, sizeof cache->bytes);
    struct keynode *n = number == 0 ? NULL : keytree_after(&t->holders, key, number - 1);

    return n != NULL && n->rank == number && bytes_eq(n->key, key) ? holder_of(n) : NULL;
}

struct lease_holder *leases_add_holder(struct lease_table *t, const struct cache_id *cache,
                                       uint64_t number, int64_t duration_ns)
{
    struct lease_holder *h = xcalloc(1, sizeof *h);

    ASSERT(number != 0);
    h->cache = *cache;
    h->number = h->node.rank = number;
    h->node.key = bytes_of(h->cache.bytes, sizeof h->cache.bytes);
    h->duration_ns = duration_ns;
    keytree_init(&h->leases, NULL);
    keytree_insert(&t->holders, &h->node);
    metric_add(t->metrics->holders, 1);
    charge(t, h, (int64_t)sizeof *h);
    return h;
}

static void free_lease(struct lease_table *t, struct lease *lease)
{
    struct lease_holder *h = lease->holder;

    for (size_t i = 0; lease->revoked && i < h->unacknowledged.n; i++) {
        if (h->unacknowledged.items[i] == lease) {
            ARRAY_REMOVE(&h->unacknowledged, i);
            break;
        }
    }
    for (size_t i = 0; i < lease->n_spans; i++)
        keytree_remove(&t->spans, &lease->spans[i].node);
    keytree_remove(&h->leases, &lease->node);
    metric_add(t->metrics->leases, -1);
    charge(t, h, -(int64_t)lease->size);
    free(lease);
}

void leases_drop_holder(struct lease_table *t, struct lease_holder *h)
{
    ASSERT(!h->has_news);
    while (h->leases.root != NULL)
        free_lease(t, (struct lease *)h->leases.root);
    ASSERT(h->unacknowledged.n == 0);
    ARRAY_FINI(&h->unacknowledged);
    keytree_remove(&t->holders, &h->node);
    metric_add(t->metrics->holders, -1);
    charge(t, h, -(int64_t)sizeof *h);
    free(h);
}

int64_t leases_extend(struct lease_holder *h, struct lease_clock clock, tstamp limit)
{
    int64_t left_ns = h->duration_ns;

    ASSERT(!h->revoked);
    if (tt_is_void(clock.now) || limit <= clock.now.latest)
        return 0;
    if (limit - clock.now.latest < left_ns)
        left_ns = limit - clock.now.latest;
    if (h->end.ts < clock.now.latest + left_ns)
        h->end.ts = clock.now.latest + left_ns;
    if (h->end.mono_ns < clock.mono_ns + left_ns)
        h->end.mono_ns = clock.mono_ns + left_ns;
    return left_ns;
}

/* Leases. */

static struct bytes copy_key(uint8_t **at, struct bytes key)
{
    struct bytes copy = bytes_of(*at, key.len);

    memcpy(*at, key.ptr, key.len);
    *at += key.len;
    return copy;
}

uint64_t leases_add(struct lease_table *t, struct lease_holder *h, uint64_t id,
                    const struct key_span *spans, size_t n)
{
    size_t size = sizeof(struct lease) + n * sizeof(struct lease_span);
    struct lease *lease;
    uint8_t *at;

    ASSERT(!h->revoked);
    for (size_t i = 0; i < n; i++)
        size += spans[i].start.len + (key_span_is_single(spans[i]) ? 1 : spans[i].end.len);
    lease = xmalloc(size);
    *lease = (struct lease){.holder = h, .size = size, .n_spans = n};
    be64_put(lease->id, id);
    lease->node.key = bytes_of(lease->id, sizeof lease->id);
    lease->node.rank = ++t->last_rank;
    keytree_insert(&h->leases, &lease->node);
    at = (uint8_t *)&lease->spans[n];
    for (size_t i = 0; i < n; i++) {
        struct lease_span *s = &lease->spans[i];

        *s = (struct lease_span){.lease = lease};
        s->node.key = copy_key(&at, spans[i].start);
        s->node.rank = ++t->last_rank;
        if (key_span_is_single(spans[i])) { /* the end shares the bytes of the start */
            *at++ = 0;
            s->end = bytes_of(s->node.key.ptr, s->node.key.len + 1);
        } else {
            s->end = copy_key(&at, spans[i].end);
        }
        s->max_end = s->end;
        keytree_insert(&t->spans, &s->node);
    }
    metric_add(t->metrics->leases, 1);
    charge(t, h, (int64_t)size);
    return lease->node.rank;
}

bool leases_remove(struct lease_table *t, struct lease_holder *h, uint64_t id, uint64_t serial)
{
    uint8_t bytes[sizeof id] = {0};
    struct bytes key = bytes_of(bytes, sizeof bytes);
    bool awaited = false;

    be64_put(bytes, id);
    for (struct keynode *n = keytree_find(&h->leases, key), *next;
         n != NULL && bytes_eq(n->key, key); n = next) {
        next = keytree_after(&h->leases, key, n->rank);
        if (serial != 0 && n->rank != serial)
            continue;
        awaited |= ((struct lease *)n)->revoked || h->revoked;
        free_lease(t, (struct lease *)n);
    }
    return awaited;
}

void leases_put_revoked(const struct lease_holder *h, struct buf *out)
{
    for (size_t i = 0; i < h->unacknowledged.n; i++) {
        const struct lease *lease = h->unacknowledged.items[i];

        if (!lease->timed_out || !MUTATED(cache_revocation_forgotten))
            buf_printf(out, " %" PRIu64, be64_get(lease->id));
    }
}

/* Revocation. */

static bool has_passed(struct lease_time time, struct lease_clock clock)
{
    return tt_passed(clock.now, time.ts) && clock.mono_ns >= time.mono_ns;
}

static void wait_until(struct lease_time time, struct lease_clock clock, int64_t *io_until_mono)
{
    int64_t until = time.mono_ns > clock.mono_ns ? time.mono_ns : clock.mono_ns + 1;

    if (*io_until_mono < until)
        *io_until_mono = until;
}

static void add_news(struct lease_table *t, struct lease_holder *h)
{
    if (h->has_news)
        return;
    h->has_news = true;
    h->next_news = t->news;
    t->news = h;
}

static void revoke_holder(struct lease_table *t, struct lease_holder *h)
{
    if (h->revoked)
        return;
    h->revoked = true;
    metric_add(t->metrics->revocations, (int64_t)(h->leases.n - h->unacknowledged.n));
    add_news(t, h);
}

struct revocation {
    struct lease_table *table;
    struct bytes first, last;
    struct lease_clock clock;
    int64_t *until_mono;
};

/* RL4: later renewals do not move the deadline. The lease stays listed after it (RL5). */
static void revoke_lease(const struct revocation *r, struct lease *lease)
{
    struct lease_holder *h = lease->holder;
    struct lease_time deadline;

    if (!lease->revoked && h->unacknowledged.n == LEASE_REVOKED_MAX)
        revoke_holder(r->table, h);
    if (!lease->revoked && !h->revoked) {
        lease->revoked = true;
        lease->deadline = h->end;
        *ARRAY_PUSH(&h->unacknowledged) = lease;
        metric_add(r->table->metrics->revocations, 1);
        add_news(r->table, h);
    }
    deadline = lease->revoked && !MUTATED(cache_renewal_moves_deadline) ? lease->deadline : h->end;
    if (!has_passed(deadline, r->clock)) {
        wait_until(deadline, r->clock, r->until_mono);
    } else if (lease->revoked && !lease->timed_out) {
        lease->timed_out = true;
        metric_add(r->table->metrics->timeouts, 1);
    }
}

static void revoke_below(const struct revocation *r, struct keynode *n)
{
    for (; n != NULL && bytes_cmp(span_of(n)->max_end, r->first) > 0; n = n->right) {
        revoke_below(r, n->left);
        if (bytes_cmp(n->key, r->last) > 0)
            return;
        if (bytes_cmp(span_of(n)->end, r->first) > 0)
            revoke_lease(r, span_of(n)->lease);
    }
}

void leases_revoke(struct lease_table *t, struct bytes first, struct bytes last,
                   struct lease_clock clock, int64_t *io_until_mono)
{
    revoke_below(&(struct revocation){t, first, last, clock, io_until_mono}, t->spans.root);
}

void leases_revoke_all(struct lease_table *t, struct lease_clock clock, int64_t *io_until_mono)
{
    leases_expire(t, clock);
    for (struct lease_holder *h = first_holder(t), *next; h != NULL; h = next) {
        next = next_holder(t, h);
        if (h->leases.n == 0) {
            leases_drop_holder(t, h);
            continue;
        }
        revoke_holder(t, h);
        wait_until(h->end, clock, io_until_mono);
    }
}

struct lease_holder *leases_next_news(struct lease_table *t)
{
    struct lease_holder *h = t->news;

    if (h != NULL) {
        t->news = h->next_news;
        h->has_news = false;
    }
    return h;
}

static void count_timeouts(const struct lease_table *t, const struct lease_holder *h)
{
    size_t n = h->revoked ? h->leases.n - h->unacknowledged.n : 0;

    for (size_t i = 0; i < h->unacknowledged.n; i++)
        n += !h->unacknowledged.items[i]->timed_out;
    metric_add(t->metrics->timeouts, (int64_t)n);
}

void leases_expire(struct lease_table *t, struct lease_clock clock)
{
    for (struct lease_holder *h = first_holder(t), *next; h != NULL; h = next) {
        next = next_holder(t, h);
        if (!has_passed(h->end, clock))
            continue;
        count_timeouts(t, h);
        leases_drop_holder(t, h);
    }
}

tstamp leases_end(const struct lease_table *t)
{
    tstamp end = 0;

    for (const struct lease_holder *h = first_holder(t); h != NULL; h = next_holder(t, h))
        if (h->end.ts > end)
            end = h->end.ts;
    return end;
}
