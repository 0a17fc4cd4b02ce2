#include "sim_cache.h"

#include "tools/client/cache_table.h"
#include "txn/cache/cache_gateway.h"
#include "txn/space_int.h"

enum { CACHES = 2, QUERIES = 2 * KEYS, MISSES_MAX = 6, TICK_MAX_MS = 10 };
enum cache_event { CACHE_TICK, CACHE_TO_CLIENT, CACHE_TO_GATEWAY };

struct sim_cache {
    struct world *world;
    struct cache_table *table;
    struct cache_listener listener;
    struct sim_node *gateway; /* at which it listens; NULL: none */
    uint64_t life;            /* of that node */
    uint64_t next_id;
    int64_t duration_ns;
    double rate;          /* of its clock */
    int64_t frozen_until; /* its process is stopped */
    int64_t deaf_until;   /* revocations are lost, and only renewals list them */
    int64_t mute_until;   /* nothing that it sends arrives */
    int n_misses;         /* that are running */
    bool closed;
};

/* A miss, on a thread of any node. */
struct miss {
    struct sim_cache *cache;
    struct world *world;
    struct sim_node *node;
    uint32_t query;
    struct arena mem;
};

struct message {
    node_id to;
    const char *text;
};

static int64_t clock_of(const struct sim_cache *c)
{
    return NS_PER_S + (int64_t)((double)(c->world->now - c->world->now_zero) * c->rate);
}

static void schedule(struct sim_cache *c, int64_t at, enum cache_event what, struct message *m)
{
    sim_event(c->world, at, EV_CACHE, 0, (uint64_t)(c - c->world->caches), what, m);
}

/* The link. */

static int64_t any_delay(struct world *w)
{
    int64_t most = rng_chance(&w->rng, 0.05) ? w->prof.lease_ns / 2 : w->prof.delay_max_ns;

    return rng_between(&w->rng, w->prof.delay_min_ns, most + w->prof.delay_min_ns);
}

static void transmit(struct sim_cache *c, enum cache_event what, node_id to, struct bytes text)
{
    struct world *w = c->world;
    struct message *m = arena_alloc(&w->mem, sizeof *m);

    *m = (struct message){to, arena_strndup(&w->mem, (const char *)text.ptr, text.len)};
    if (!rng_chance(&w->rng, w->prof.loss))
        schedule(c, w->now + any_delay(w), what, m);
    if (rng_chance(&w->rng, w->prof.duplicate))
        schedule(c, w->now + any_delay(w), what, m);
}

static void on_message(void *arg, struct bytes text)
{
    struct sim_cache *c = arg;

    if (c->world->now >= c->deaf_until || text.ptr[0] == CACHE_EXTENDED)
        transmit(c, CACHE_TO_CLIENT, 0, text);
}

static bool is_connected(const struct sim_cache *c)
{
    return c->gateway != NULL && c->gateway->up && c->gateway->life == c->life;
}

static void reconnect(struct sim_cache *c)
{
    struct world *w = c->world;
    struct sim_node *n = &w->nodes[rng_below(&w->rng, w->n_founders)];

    if (is_connected(c))
        cache_unlisten(c->gateway->space, &c->listener);
    c->gateway = n->up && !n->stopping ? n : NULL;
    if (c->gateway == NULL)
        return;
    c->life = n->life;
    (void)cache_listen(n->space, &c->listener);
    cache_table_renew_now(c->table);
}

static void send_due(struct sim_cache *c)
{
    char text[CACHE_MESSAGE_MAX];
    uint64_t node;

    while (cache_table_next_message(c->table, clock_of(c), &node, text))
        if (c->world->now >= c->mute_until)
            transmit(c, CACHE_TO_GATEWAY, (node_id)node, bytes_str(text));
}

/* The client. */

/* Every key alone, and every span of three. */
static struct cache_key key_of(uint32_t query, uint32_t *out_range)
{
    out_range[0] = query % KEYS;
    out_range[1] = query < KEYS ? query + 1 : out_range[0] + 3 < KEYS ? out_range[0] + 3 : KEYS;
    return (struct cache_key){out_range, 2 * sizeof *out_range};
}

/* Returns one of the queries that miss; QUERIES if none does. */
static uint32_t probe(struct sim_cache *c)
{
    struct world *w = c->world;
    uint32_t missed = QUERIES, n_missed = 0;

    for (uint32_t query = 0; query < QUERIES; query++) {
        uint32_t range[2];
        bool wants_lease;
        struct sim_cached *hit =
            cache_table_get(c->table, key_of(query, range), clock_of(c), &wants_lease);

        if (hit != NULL) {
            hit->last_hit = w->now;
            w->r.n_hits++;
        } else if (rng_below(&w->rng, ++n_missed) == 0) {
            missed = query;
        }
    }
    return missed;
}

static void run_miss(void *arg);

static void start_miss(struct sim_cache *c, uint32_t query)
{
    struct world *w = c->world;
    struct sim_node *n = &w->nodes[rng_below(&w->rng, w->n_founders)];
    struct miss *m;

    if (query == QUERIES || c->n_misses == MISSES_MAX || !rng_chance(&w->rng, 0.15) || !n->up ||
        n->stopping || w->now < n->paused_until)
        return;
    m = arena_alloc(&w->mem, sizeof *m);
    *m = (struct miss){.cache = c, .world = w, .node = n, .query = query};
    c->n_misses++;
    fiber_start(w, n, run_miss, m);
}

static void tick(struct sim_cache *c)
{
    struct world *w = c->world;
    int64_t *const faults[] = {&c->frozen_until, &c->deaf_until, &c->deaf_until, &c->mute_until};

    if (w->healed) { /* so that the tablets can become quiescent */
        c->closed = true;
        cache_table_close(c->table);
        send_due(c);
        return;
    }
    if (!is_connected(c) || rng_chance(&w->rng, 0.002))
        reconnect(c);
    start_miss(c, probe(c));
    send_due(c);
    if (rng_chance(&w->rng, 0.004))
        *faults[rng_below(&w->rng, 4)] = w->now + rng_between(&w->rng, 0, 2 * c->duration_ns);
    schedule(c, w->now + rng_between(&w->rng, NS_PER_MS, TICK_MAX_MS * NS_PER_MS), CACHE_TICK,
             NULL);
}

void caches_event(struct world *w, const struct event *e)
{
    struct sim_cache *c = &w->caches[e->a];
    struct message *m = e->ptr;

    if (e->b == CACHE_TO_GATEWAY) {
        if (!is_connected(c) || w->now < c->gateway->paused_until)
            return;
        space_set_time(w, c->gateway); /* a leader on that node answers within the call */
        cache_send(c->gateway->space, &c->listener.cache, m->to, bytes_str(m->text));
        node_stirred(w, c->gateway);
    } else if (w->now < c->frozen_until) {
        schedule(c, c->frozen_until, (enum cache_event)e->b, m);
    } else if (e->b == CACHE_TICK) {
        tick(c);
    } else if (!c->closed) {
        (void)probe(c);
        cache_table_receive(c->table, m->text, clock_of(c));
        send_due(c);
    }
}

static void keep_in_world(void *result)
{
    (void)result;
}

void caches_start(struct world *w)
{
    const struct cache_table_options options = {.bytes_max = 1800, .release = keep_in_world};

    if (!w->prof.caches)
        return;
    w->caches = arena_zalloc(&w->mem, CACHES * sizeof *w->caches);
    for (size_t i = 0; i < CACHES; i++) {
        struct sim_cache *c = &w->caches[i];

        c->world = w;
        c->table = cache_table_new(&options);
        c->listener = (struct cache_listener){.deliver = on_message, .arg = c};
        c->listener.cache.bytes[0] = (uint8_t)i;
        c->next_id = 1;
        c->duration_ns = rng_between(&w->rng, w->prof.lease_ns / 8, 3 * w->prof.lease_ns / 2);
        c->rate = 1 + (2 * rng_unit(&w->rng) - 1) * 900e-6;
        schedule(c, w->now, CACHE_TICK, NULL);
    }
}

void caches_free(struct world *w)
{
    for (size_t i = 0; w->caches != NULL && i < CACHES; i++)
        cache_table_free(w->caches[i].table);
}

/* Misses. */

static struct cache_fill *begin_fill(struct sim_cache *c, struct lease_request *out)
{
    struct cache_fill *fill = arena_zalloc(&c->world->mem, sizeof *fill);

    fill->first_id = c->next_id++;
    fill->end_id = c->next_id;
    cache_table_begin(c->table, fill, clock_of(c));
    *out = (struct lease_request){c->listener.cache, fill->first_id, c->duration_ns,
                                  c->gateway != NULL ? c->gateway->id : 1};
    return fill;
}

/* Returns the grants once they have travelled to a client that runs. */
static const char *receive_grants(struct miss *m, struct sim_cache *c, struct buf *grants)
{
    struct world *w = m->world;
    const char *text;

    buf_put_u8(grants, '\0');
    text = arena_strdup(&m->mem, (const char *)grants->ptr);
    buf_fini(grants);
    sim_trace(w, "cache %d at n%u is granted: %s", (int)(c - w->caches), m->node->id, text);
    fiber_sleep(w, NULL, any_delay(w));
    if (w->now < c->frozen_until)
        fiber_sleep(w, NULL, c->frozen_until - w->now);
    return c->closed || !m->node->up ? NULL : text;
}

static enum status read_keys(struct miss *m, struct txn *t, const uint32_t *range, struct err *err)
{
    const uint8_t bounds[] = {(uint8_t)('a' + range[0]), (uint8_t)('a' + range[1])};
    struct txn_scan_options o = {.start = bytes_of(&bounds[0], 1), .end = bytes_of(&bounds[1], 1)};
    struct txn_scan *scan;
    struct bytes key, value;
    enum status st;

    if (range[1] == range[0] + 1)
        return txn_get(t, o.start, TXN_LOCK_NONE, &m->mem, &value, NULL, err);
    o.reverse = rng_chance(&m->world->rng, 0.3);
    TRY(txn_scan_open(t, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        ;
    txn_scan_close(scan);
out:
    return st;
}

/* The gateway's part, as sql/session/session_cache.c has it. */
static enum status read_and_lease(struct miss *m, const struct lease_request *request,
                                  struct sim_cached *result, struct buf *grants, struct err *err)
{
    struct txn_patience how = {.deadline_mono_ns = space_mono(m->node->space) + NS_PER_S / 2};
    struct txn_options o = {.mode = TXN_READ_ONLY, .deadline_mono_ns = how.deadline_mono_ns};
    struct txn_schema_lease lease;
    struct txn *t = NULL;
    enum status st;

    TRY(txn_schema_lease(m->node->space, &how, NULL, &lease, err));
    TRY(txn_begin(m->node->space, &o, &t, err));
    result->read_at = txn_read_ts(t);
    result->catalog = lease.from;
    if (result->read_at < lease.from || !txn_set_schema(t, &lease))
        goto out;
    txn_record_reads(t);
    st = read_keys(m, t, (const uint32_t[]){result->low, result->high}, err);
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    TRY(txn_answer(t, err));
    if (rng_chance(&m->world->rng, 0.2))
        fiber_sleep(m->world, NULL, rng_between(&m->world->rng, 0, 50 * NS_PER_MS));
    txn_lease_reads(t, request, lease.from, grants);
out:
    txn_free(t);
    return st;
}

static void lease_catalog(struct miss *m, struct sim_cache *c, tstamp version)
{
    struct lease_request request;
    struct cache_fill *fill = begin_fill(c, &request);
    struct buf grants = {0};
    const char *text;

    txn_lease_catalog(m->node->space, &request, version, &grants);
    text = receive_grants(m, c, &grants);
    cache_table_finish_catalog(c->table, fill, text, clock_of(c));
}

static void fill_entry(struct miss *m)
{
    struct sim_cache *c = m->cache;
    struct world *w = m->world;
    struct sim_cached *result = arena_zalloc(&w->mem, sizeof *result);
    uint32_t range[2];
    struct cache_answer answer = {.key = key_of(m->query, range), .result = result};
    struct lease_request request;
    struct cache_fill *fill = begin_fill(c, &request);
    struct buf grants = {0};
    struct err err;

    *result = (struct sim_cached){.low = range[0], .high = range[1]};
    if (read_and_lease(m, &request, result, &grants, &err) != ST_OK)
        answer.result = NULL;
    answer.grants = receive_grants(m, c, &grants);
    if (!cache_table_finish(c->table, fill, &answer, clock_of(c)))
        return;
    w->r.n_cached++;
    result->next = w->cached;
    w->cached = result;
    if (!cache_table_has_catalog(c->table, clock_of(c)))
        lease_catalog(m, c, result->catalog);
    if (w->now >= c->frozen_until)
        (void)probe(c);
}

static void run_miss(void *arg)
{
    struct miss *m = arg;

    arena_init(&m->mem, 0);
    fill_entry(m);
    arena_fini(&m->mem);
    m->cache->n_misses--;
}
