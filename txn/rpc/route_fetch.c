/*
 * A request is the version, the number of routes and a span. The reply is the number of nodes that
 * are thought to hold the catalog tablet, their ids, and then routes up to its end.
 */
#include "txn/rpc/route_fetch.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/map.h"
#include "txn/rpc/op_time.h"
#include "txn/rpc/route_table.h"
#include "txn/rpc/wire_int.h"
#include "txn/space_int.h"

enum { POLL_US = 500, PAUSE_MS = 1000, TRIES_MAX = 2, RECHECK_MS = 150 };

struct route_fetch {
    struct metric *m_fetches, *m_rechecks;
    _Atomic bool busy; /* a request is in flight; its sender owns the fields without _Atomic */
    _Atomic int64_t paused_until_mono; /* the map had no route, or no node has answered */
    _Atomic bool failed;               /* a node was asked and has not answered */
    struct buf key;
    node_id called;
    node_id silent;                     /* routes that name this leader are replaced; or 0 */
    node_id holders[PAXOS_MEMBERS_MAX]; /* of the catalog tablet; 0: it has proved useless */
    size_t n_holders;
    unsigned n_guesses;
    pthread_mutex_t mu; /* lock 6; guards what follows */
    struct buf doubted; /* the lowest key whose recheck has been put off */
    bool has_doubted;
    int64_t recheck_mono; /* when the next one may be sent */
};

struct route_fetch *route_fetch_new(struct metrics *metrics)
{
    struct route_fetch *f = xcalloc(1, sizeof *f);

    pthread_mutex_init(&f->mu, NULL);
    f->m_fetches = metrics_counter(metrics, "meridian_txn_route_fetches_total",
                                   "Requests sent to another node for a part of the tablet map.");
    f->m_rechecks = metrics_counter(metrics, "meridian_txn_route_rechecks_total",
                                    "Fetches of the tablet map because a leader was silent.");
    return f;
}

void route_fetch_free(struct route_fetch *f)
{
    buf_fini(&f->key);
    buf_fini(&f->doubted);
    pthread_mutex_destroy(&f->mu);
    free(f);
}

static struct group *catalog_replica(struct txn_space *s)
{
    struct group *g = leader_group(s->system);

    return group_is_member(g) ? g : NULL;
}

static bool is_known(struct txn_space *s, struct bytes key)
{
    return routes_find(&s->routes, key, false, NULL).group != 0;
}

/* Serving */

struct listing {
    struct buf *out;
    struct bytes end;
    size_t n_left;
};

static bool list_route(void *arg, const struct route *route)
{
    struct listing *l = arg;

    wire_put_where(l->out, route);
    return --l->n_left > 0 && l->out->len < ROUTE_FETCH_BYTES_MAX &&
           key_end_below(route->range.end, l->end);
}

/* The replicas on this node come first, as far as they are consecutive: the map lags behind
 * them. */
static void list_routes(struct txn_space *s, struct key_span keys, size_t n, struct buf *out)
{
    struct listing l = {out, keys.end, n};
    struct group *g;

    while ((g = store_group_at(s->o.store, keys.start)) != NULL && group_is_member(g)) {
        struct route route = routes_of(g);

        if (!range_holds(&route.range, keys.start))
            break;
        if (!list_route(&l, &route))
            return;
        keys.start = route.range.end;
    }
    if (catalog_replica(s) != NULL)
        map_each(s, keys.start, list_route, &l);
}

bool route_fetch_serve(struct txn_space *s, struct bytes request, struct buf *out)
{
    struct rd r = rd_of(request);
    uint8_t version = rd_u8(&r);
    uint64_t n = rd_varint(&r);
    struct key_span keys = key_span_read(&r);
    struct group_report catalog;

    ASSERT(version == WIRE_VERSION_ROUTES);
    if (r.bad || rd_left(&r) != 0 || n == 0 || n > ROUTE_FETCH_ROWS_MAX)
        return false;
    group_describe(leader_group(s->system), &catalog);
    if (catalog_replica(s) == NULL) {
        catalog.members[0] = routes_find(&s->routes, bytes_of(NULL, 0), false, NULL).leader;
        catalog.n_members = 1;
    }
    buf_put_varint(out, catalog.n_members);
    for (size_t i = 0; i < catalog.n_members; i++)
        buf_put_u32(out, catalog.members[i]);
    list_routes(s, keys, (size_t)n, out);
    return true;
}

/* Fetching */

static void learn(struct txn_space *s, struct rd *r, node_id silent)
{
    while (rd_left(r) > 0 && !r->bad) {
        struct route route;

        wire_get_where(r, &route);
        if (!r->bad && silent != 0 && route.leader != 0 && route.leader != silent)
            route_table_doubt(s->routes.known, route.group, silent);
        if (!r->bad)
            route_table_offer(s->routes.known, &route);
    }
}

static void fetch_here(struct txn_space *s, struct key_span keys, size_t n)
{
    struct buf routes = {0};
    struct rd r;

    list_routes(s, keys, n, &routes);
    r = rd_of(buf_bytes(&routes));
    learn(s, &r, 0);
    buf_fini(&routes);
}

static node_id nearest_holder(struct txn_space *s, const struct route_fetch *f)
{
    int64_t best_ns = INT64_MAX;
    node_id best = 0;

    for (size_t i = 0; i < f->n_holders; i++) {
        node_id node = f->holders[i];
        int64_t rtt_ns =
            node == 0 || node == s->o.node || node == f->silent || !space_peer_up(s, node)
                ? -1
                : space_rtt_ns(s, node);

        if (rtt_ns >= 0 && rtt_ns < best_ns) {
            best_ns = rtt_ns;
            best = node;
        }
    }
    return best;
}

/* The catalog's last known leader takes turns with all other nodes. */
static node_id guess_holder(struct txn_space *s, unsigned n)
{
    node_id leader = routes_find(&s->routes, bytes_of(NULL, 0), false, NULL).leader;

    return n % 2 == 0 && leader != 0 && leader != s->o.node ? leader
                                                            : routes_anybody(&s->routes, n / 2);
}

/* A node that is no holder names only the catalog's leader. That replaces no better list. */
static void read_holders(struct txn_space *s, struct route_fetch *f, struct rd *r)
{
    uint64_t n = rd_varint(r);
    bool replaces = nearest_holder(s, f) == 0;

    r->bad |= n > PAXOS_MEMBERS_MAX;
    if (replaces)
        f->n_holders = 0;
    for (uint64_t i = 0; i < n && !r->bad; i++) {
        node_id node = rd_u32(r);

        if (replaces)
            f->holders[f->n_holders++] = node;
    }
}

static void on_reply(void *arg, enum status st, struct bytes reply, const struct err *err)
{
    struct txn_space *s = arg;
    struct route_fetch *f = s->routes.fetch;
    struct rd r = rd_of(st == ST_OK ? reply : bytes_of(NULL, 0));
    bool had_holders = nearest_holder(s, f) != 0, has_routes;

    (void)err; /* requests find their way without the map */
    if (st == ST_OK)
        read_holders(s, f, &r);
    has_routes = !r.bad && rd_left(&r) > 0;
    learn(s, &r, f->silent);
    /* A witness has no rows, and the tablet may have moved. */
    for (size_t i = 0; !has_routes && i < f->n_holders; i++)
        if (f->holders[i] == f->called)
            f->holders[i] = 0;
    /* A node that was not connected yet, as after a start, says nothing about the others. */
    atomic_store(&f->failed, st != ST_OK && st != ST_RETRY);
    if (route_table_find(s->routes.known, buf_bytes(&f->key), false, NULL).group == 0 &&
        (had_holders || nearest_holder(s, f) == 0))
        atomic_store(&f->paused_until_mono, space_mono(s) + PAUSE_MS * (int64_t)NS_PER_MS);
    atomic_store(&f->busy, false);
}

static bool is_paused(struct txn_space *s)
{
    return space_mono(s) < atomic_load(&s->routes.fetch->paused_until_mono);
}

static node_id usable_neighbor(struct txn_space *s, node_id node)
{
    return node == s->o.node || (is_paused(s) && atomic_load(&s->routes.fetch->failed)) ? 0 : node;
}

/* Returns false if another request is in flight. Node 0 stands for the nearest holder. */
static bool send_request(struct txn_space *s, node_id node, struct key_span keys, size_t n,
                         node_id silent)
{
    struct route_fetch *f = s->routes.fetch;
    struct buf request = {0};

    if (atomic_exchange(&f->busy, true))
        return false;
    f->silent = silent;
    node = node != 0 ? node : nearest_holder(s, f);
    node = node != 0 ? node : guess_holder(s, f->n_guesses++);
    for (unsigned i = 0; silent != 0 && node == silent && i < 2; i++)
        node = routes_anybody(&s->routes, f->n_guesses++);
    if (node == 0 || atomic_load(&s->stopped)) {
        atomic_store(&f->busy, false);
        return true;
    }
    f->called = node;
    buf_assign(&f->key, keys.start);
    buf_put_u8(&request, WIRE_VERSION_ROUTES);
    buf_put_varint(&request, n);
    key_span_put(&request, keys);
    metric_add(f->m_fetches, 1);
    if (silent != 0)
        metric_add(f->m_rechecks, 1);
    space_call(s, node, RPC_CONSENSUS, WIRE_CALL, buf_bytes(&request),
               space_mono(s) + space_word_ns(s, node), (struct rpc_done){on_reply, s});
    buf_fini(&request);
    return true;
}

void route_fetch_start(struct txn_space *s, struct bytes key, node_id neighbor)
{
    const struct key_span keys = {.start = key};
    const size_t n = MUTATED(routes_fetched_one_by_one) ? 1 : ROUTE_FETCH_ROWS;

    neighbor = usable_neighbor(s, neighbor);
    if (neighbor == 0 && is_paused(s))
        return;
    if (neighbor != 0 || catalog_replica(s) == NULL) {
        (void)send_request(s, neighbor, keys, n,
                           0); /* the one in flight may bring this route too */
        return;
    }
    fetch_here(s, keys, n);
    if (!is_known(s, key))
        atomic_store(&s->routes.fetch->paused_until_mono,
                     space_mono(s) + PAUSE_MS * (int64_t)NS_PER_MS);
}

/* Many requests ask again and again. They share one fetch, from the lowest of their keys on. */
void route_fetch_recheck(struct txn_space *s, struct bytes key, node_id silent)
{
    struct route_fetch *f = s->routes.fetch;
    const int64_t now = space_mono(s);
    struct buf lowest = {0};
    bool is_due;

    if (routes_find(&s->routes, key, false, NULL).here || MUTATED(silent_leader_not_rechecked))
        return;
    pthread_mutex_lock(&f->mu);
    if (!f->has_doubted || bytes_cmp(key, buf_bytes(&f->doubted)) < 0)
        buf_assign(&f->doubted, key);
    is_due = now >= f->recheck_mono;
    f->has_doubted = !is_due;
    if (is_due) {
        f->recheck_mono = now + RECHECK_MS * (int64_t)NS_PER_MS;
        buf_assign(&lowest, buf_bytes(&f->doubted));
    }
    pthread_mutex_unlock(&f->mu);
    if (is_due)
        (void)send_request(s, 0, (struct key_span){.start = buf_bytes(&lowest)},
                           ROUTE_FETCH_ROWS_MAX, silent);
    buf_fini(&lowest);
}

/* Waits until the key's route is known or no request is in flight. False: the caller must stop. */
static bool await_reply(struct txn_space *s, struct bytes key, const struct txn_patience *how)
{
    struct waker nobody = {0};

    while (atomic_load(&s->routes.fetch->busy) && !is_known(s, key)) {
        if (atomic_load(&s->stopped) || txn_check_patience(s, how, NULL) != ST_OK)
            return false;
        space_sleep(s, &nobody, POLL_US * (int64_t)NS_PER_US);
    }
    return true;
}

struct route route_fetch_find(struct txn_space *s, struct key_span keys, node_id neighbor,
                              const struct txn_patience *how, struct arena *mem)
{
    struct route route = routes_find(&s->routes, keys.start, false, mem);
    bool is_holder = catalog_replica(s) != NULL;

    if (route.group != 0)
        return route;
    neighbor = usable_neighbor(s, neighbor);
    if (neighbor == 0 && is_holder)
        fetch_here(s, keys, ROUTE_FETCH_ROWS_MAX);
    for (int n_sent = 0; await_reply(s, keys.start, how) && n_sent < TRIES_MAX;) {
        if (is_known(s, keys.start) || (neighbor == 0 && (is_holder || is_paused(s))))
            break;
        if (send_request(s, neighbor, keys, ROUTE_FETCH_ROWS_MAX, 0)) {
            n_sent++;
            neighbor = 0;
        }
    }
    return routes_find(&s->routes, keys.start, false, mem);
}
