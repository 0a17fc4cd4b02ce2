/* Carries messages between client caches and leaders. Between nodes the payload is the wire
 * version, the cache id and the text of cache_protocol.h. */
#include <inttypes.h>

#include "base/check.h"
#include "txn/admin/version.h"
#include "txn/cache/cache_gateway.h"
#include "txn/cache/leader_leases.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum { ANSWER_BYTES = 32 * 1024 }; /* beyond which another message is begun */

struct cache_relay {
    struct lease_metrics metrics;
    pthread_mutex_t mu;       /* lock 6; guards what follows, and is held during a delivery */
    struct keytree listeners; /* by cache id, the latest first */
    uint64_t last_rank;
};

struct cache_relay *cache_relay_new(struct metrics *m)
{
    struct cache_relay *r = xcalloc(1, sizeof *r);

    lease_metrics_init(&r->metrics, m);
    pthread_mutex_init(&r->mu, NULL);
    keytree_init(&r->listeners, NULL);
    r->last_rank = UINT64_MAX;
    return r;
}

void cache_relay_free(struct cache_relay *r)
{
    pthread_mutex_destroy(&r->mu);
    free(r);
}

struct lease_metrics *cache_relay_metrics(struct cache_relay *r)
{
    return &r->metrics;
}

static struct bytes key_of(const struct cache_id *cache)
{
    return bytes_of(cache->bytes, sizeof cache->bytes);
}

node_id cache_listen(struct txn_space *s, struct cache_listener *listener)
{
    struct cache_relay *r = s->caches;

    pthread_mutex_lock(&r->mu);
    listener->node = (struct keynode){.key = key_of(&listener->cache), .rank = --r->last_rank};
    keytree_insert(&r->listeners, &listener->node);
    pthread_mutex_unlock(&r->mu);
    return s->o.node;
}

void cache_unlisten(struct txn_space *s, struct cache_listener *listener)
{
    pthread_mutex_lock(&s->caches->mu);
    keytree_remove(&s->caches->listeners, &listener->node);
    pthread_mutex_unlock(&s->caches->mu);
}

static void send_to_node(struct txn_space *s, node_id to, uint16_t type,
                         const struct cache_id *cache, struct bytes message)
{
    struct buf b = {0};

    buf_put_u8(&b, WIRE_VERSION);
    buf_put(&b, cache->bytes, sizeof cache->bytes);
    buf_put(&b, message.ptr, message.len);
    space_send(s, to, type, buf_bytes(&b));
    buf_fini(&b);
}

/* To a client. */

static void deliver(struct cache_relay *r, const struct cache_id *cache, struct bytes message)
{
    const struct cache_listener *listener;

    pthread_mutex_lock(&r->mu);
    listener = (const struct cache_listener *)keytree_find(&r->listeners, key_of(cache));
    if (listener != NULL)
        listener->deliver(listener->arg, message);
    pthread_mutex_unlock(&r->mu);
}

void cache_notify(void *space, node_id gateway, const struct cache_id *cache, struct bytes message)
{
    struct txn_space *s = space;

    if (gateway == s->o.node)
        deliver(s->caches, cache, message);
    else
        send_to_node(s, gateway, WIRE_CACHE_TO_CLIENT, cache, message);
}

/* To the leaders. */

static void take_counts(struct cache_relay *relay, struct cache_reader *record)
{
    uint64_t counts[2];

    if (!cache_read_numbers(record, counts, 2) || counts[0] > UINT32_MAX || counts[1] > UINT32_MAX)
        return;
    metric_add(relay->metrics.hits, (int64_t)counts[0]);
    metric_add(relay->metrics.misses, (int64_t)counts[1]);
}

static void take_holder_record(struct txn_space *s, struct holder_record *r, struct buf *answer)
{
    struct group *g;
    group_id tablet;

    if (!cache_read_number(&r->rest, &tablet) || !cache_read_number(&r->rest, &r->number))
        return;
    g = tablet == 0 ? NULL : store_group(s->o.store, tablet);
    if (g != NULL ? !leader_take_holder_record(space_leader(g), r, answer) : r->kind == CACHE_RENEW)
        buf_printf(answer, "%c %u %" PRIu64 " %" PRIu64 ";", CACHE_ENDED, s->o.node, tablet,
                   r->number);
}

static void serve(struct txn_space *s, node_id gateway, const struct cache_id *cache,
                  struct bytes message)
{
    const char *text = (const char *)message.ptr;
    struct cache_reader records = {text, text + message.len};
    struct holder_record r = {.cache = cache, .gateway = gateway};
    struct buf answer = {0};

    for (char kind; (kind = cache_read_record(&records, &r.rest)) != '\0';) {
        r.kind = (enum cache_record)kind;
        if (kind == CACHE_COUNTS)
            take_counts(s->caches, &r.rest);
        else
            take_holder_record(s, &r, &answer);
        if (answer.len >= ANSWER_BYTES) {
            cache_notify(s, gateway, cache, buf_bytes(&answer));
            buf_reset(&answer);
        }
    }
    if (answer.len > 0)
        cache_notify(s, gateway, cache, buf_bytes(&answer));
    buf_fini(&answer);
}

void cache_send(struct txn_space *s, const struct cache_id *cache, node_id to, struct bytes message)
{
    if (message.len == 0 || !version_allows(txn_cluster_version(s), FEATURE_CACHE_LEASES))
        return;
    if (to == s->o.node)
        serve(s, to, cache, message);
    else
        send_to_node(s, to, WIRE_CACHE_TO_LEADER, cache, message);
}

void cache_receive(struct txn_space *s, node_id from, uint16_t type, struct bytes payload)
{
    struct rd rd = rd_of(payload);
    struct cache_id cache;
    struct bytes message;

    if (wire_get_version(&rd, NULL) != ST_OK || rd_left(&rd) <= sizeof cache.bytes)
        return;
    memcpy(cache.bytes, rd_raw(&rd, sizeof cache.bytes).ptr, sizeof cache.bytes);
    message = rd_raw(&rd, rd_left(&rd));
    if (type == WIRE_CACHE_TO_LEADER)
        serve(s, from, &cache, message);
    else
        deliver(s->caches, &cache, message);
}
