#include "placement/leaders.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/rng.h"
#include "placement/core/follow.h"
#include "placement/regions.h"
#include "storage/group/members.h"
#include "txn/admin/traffic.h"

enum {
    CATALOG = 1,
    PATIENCE_S = 2,
    FOLLOWERS_MAX = 100, /* tablets that go to their clients in one round */
    BUSY_TXNS = 5000,    /* begun here between two rounds */
    OWN_PER_SERVED = 10, /* of those for each request of another node */
    PART = 4             /* one in so many of those that it leads above the average, in one round */
};

struct leaders {
    struct leaders_options o;
    group_id last; /* that was handed over: the next one is behind it */
    bool stop;     /* members_wait.cancel */
    struct rng rng;
    struct metric *m_moved;
    struct metric *m_begun, *m_served; /* the transaction layer's */
    int64_t n_begun, n_served;         /* at the last round */
    struct metric *m_followed;
    struct regions regions;
    struct {
        ARRAY_OF(struct follow)
    } follows; /* in the order of store_next_group(), which only appends */
};

/* The tablets that should go to their clients in this round. */
struct departures {
    ARRAY_OF(struct departure {
        struct group *g;
        uint32_t region;
    })
};

/* Who leads how many tablets. */
struct shares {
    size_t own;
    struct leader_count others[STORE_NODES_MAX];
    size_t n_others;
};

struct leaders *leaders_new(const struct leaders_options *opts)
{
    struct leaders *l = xcalloc(1, sizeof *l);

    l->o = *opts;
    rng_seed(&l->rng, opts->node);
    l->m_moved = metrics_counter(opts->metrics, "meridian_tablet_leaders_moved_total",
                                 "Leadership transfers made by this node to balance load.");
    l->m_followed =
        metrics_counter(opts->metrics, "meridian_tablet_leaders_followed_total",
                        "Leadership transfers made by this node to the region of the clients.");
    l->m_begun = metrics_counter(opts->metrics, "meridian_txn_begun_total",
                                 "Transactions started on this gateway.");
    l->m_served = metrics_counter(opts->metrics, "meridian_txn_served_requests_total",
                                  "Requests received from gateways on other nodes.");
    return l;
}

size_t leaders_count(struct store *s)
{
    size_t n = 0;

    for (struct group *g = NULL; (g = store_next_group(s, g)) != NULL;)
        n += group_term(g) != 0 && !tablet_range(group_tablet(g))->none;
    return n;
}

/* NULL: it is to get nothing. */
static struct leader_count *share_of(struct shares *s, node_id node)
{
    for (size_t i = 0; i < s->n_others; i++)
        if (s->others[i].node == node)
            return &s->others[i];
    return NULL;
}

/* How many it leads above the average. */
static size_t excess(const struct shares *s)
{
    size_t all = s->own, average;

    for (size_t i = 0; i < s->n_others; i++)
        all += s->others[i].n;
    average = all / (s->n_others + 1);
    return s->own > average ? s->own - average : 0;
}

static bool has_taker(const struct shares *s)
{
    for (size_t i = 0; i < s->n_others; i++)
        if (s->others[i].n + 2 <= s->own)
            return true;
    return false;
}

/* Returns the healthy voter in the region that leads the fewest tablets; region 0 stands for any.
 * NULL: there is none, or a policy or an operator has chosen the leader. */
static struct leader_count *successor(struct leaders *l, struct group *g, uint32_t region,
                                      struct shares *s)
{
    struct leader_count *best = NULL;
    struct group_peers peers;

    group_describe_peers(g, &peers);
    for (size_t i = 0; i < peers.config.n; i++) {
        const struct paxos_member *m = &peers.config.members[i];
        struct leader_count *share = share_of(s, m->node);

        if (m->preference != 0 && !paxos_member_comes(m))
            return NULL;
        if (share == NULL || m->part != PAXOS_PART_VOTER || m->witness ||
            (peers.silent >> i & 1) != 0 || store_is_slow(l->o.store, m->node))
            continue;
        if ((region == 0 || regions_of(&l->regions, m->node) == region) &&
            (best == NULL || share->n < best->n))
            best = share;
    }
    return best;
}

static bool hand_over(struct leaders *l, struct group *g, struct leader_count *to, struct shares *s)
{
    struct members_wait wait = {.deadline_mono_ns = mono_now() + PATIENCE_S * (int64_t)NS_PER_S,
                                .cancel = &l->stop};
    struct err err;

    if (members_lead(g, to->node, &wait, &err) != ST_OK) {
        log_err(l->o.log, LOG_DEBUG, "tablet.leader_stays", &err);
        return false;
    }
    s->own--;
    to->n++;
    return true;
}

static bool is_led_here(struct group *g)
{
    const struct tablet_range *range = tablet_range(group_tablet(g));

    return group_term(g) != 0 && !range->none && range->frozen == 0;
}

/* From behind the last one on, so that one that cannot go does not keep the others. */
static struct group *next_led(struct leaders *l, struct group *g)
{
    do
        g = store_next_group(l->o.store, g);
    while (g != NULL && (group_number(g) == CATALOG || !is_led_here(g)));
    return g;
}

static void share(struct leaders *l, struct shares *s)
{
    struct group *from = l->last == 0 ? NULL : store_group(l->o.store, l->last);
    size_t n = 1 + excess(s) / PART;

    for (struct group *g = next_led(l, from); g != NULL && n > 0; g = next_led(l, g)) {
        bool stays_in_region = txn_tablet_guards_region(g) && !MUTATED(balancing_leaves_clients);
        struct leader_count *to =
            successor(l, g, stays_in_region ? regions_of(&l->regions, l->o.node) : 0, s);

        if (to == NULL || to->n + 2 > s->own)
            continue;
        l->last = group_number(g);
        n--;
        if (!hand_over(l, g, to, s))
            continue;
        metric_add(l->m_moved, 1);
        log_event(l->o.log, LOG_INFO, "tablet.leader_shared", "group=%llu to=%u",
                  (unsigned long long)l->last, to->node);
    }
    if (n > 0)
        l->last = 0; /* from the first one on, next time */
}

/* The other members of the tablets that could be handed over, each once. */
static size_t find_members(struct leaders *l, node_id out[static STORE_NODES_MAX])
{
    node_id all[STORE_NODES_MAX];
    size_t n_all = store_node_ids(l->o.store, all), n = 0;
    struct group_peers peers;

    for (struct group *g = NULL; n + 1 < n_all && (g = next_led(l, g)) != NULL;) {
        group_describe_peers(g, &peers);
        for (size_t i = 0; i < n_all; i++) {
            if (all[i] == l->o.node || paxos_config_find(&peers.config, all[i]) == NULL)
                continue;
            out[n++] = all[i];
            all[i] = l->o.node; /* it is not taken again */
        }
    }
    return n;
}

/* If so, a tablet that is handed over has its requests forwarded, which costs this node more than
 * leading it did. */
static bool is_busy_with_own_clients(struct leaders *l)
{
    int64_t begun = metric_get(l->m_begun) - l->n_begun;
    int64_t served = metric_get(l->m_served) - l->n_served;

    l->n_begun += begun;
    l->n_served += served;
    return begun >= BUSY_TXNS && served < begun / OWN_PER_SERVED;
}

static uint32_t region_of_clients(struct leaders *l, struct group *g)
{
    uint32_t sample[ORIGINS_SAMPLED];
    size_t n = txn_tablet_origins(g, sample);

    for (size_t i = 0; i < n; i++)
        sample[i] = regions_of(&l->regions, sample[i]);
    return follow_clients_region(sample, n);
}

/* Ends the window of each replica (L15). */
static void watch_clients(struct leaders *l, struct departures *out)
{
    const uint32_t own = regions_of(&l->regions, l->o.node);
    const int64_t now = mono_now();
    size_t at = 0;

    for (struct group *g = NULL; (g = store_next_group(l->o.store, g)) != NULL; at++) {
        const uint32_t clients = region_of_clients(l, g);
        struct follow *f;
        uint32_t region = 0;

        if (at == l->follows.n)
            *ARRAY_PUSH(&l->follows) = (struct follow){0};
        f = &l->follows.items[at];
        if (is_led_here(g))
            region = follow_led_here(f, own, clients, now);
        else if (group_leader(g) != 0)
            follow_led_elsewhere(f, regions_of(&l->regions, group_leader(g)));
        /* A lead that arrives before the next round is guarded until it has had a window. */
        txn_tablet_guard_region(g, f->led_in != own || follow_guards_region(f, now));
        if (region != 0)
            *ARRAY_PUSH(out) = (struct departure){g, region};
    }
}

static void follow_clients(struct leaders *l, const struct departures *all)
{
    struct shares s = {.own = leaders_count(l->o.store)};
    node_id nodes[STORE_NODES_MAX];
    size_t n = 0;

    for (size_t i = 0; i < l->regions.n_members; i++) {
        const struct region_member *m = &l->regions.members[i];
        size_t k = 0;

        while (k < all->n && all->items[k].region != m->region)
            k++;
        if (k < all->n)
            nodes[n++] = m->node;
    }
    s.n_others = l->o.ask_others(l->o.ask_arg, nodes, n, s.others);
    for (size_t i = 0, left = FOLLOWERS_MAX; i < all->n && left > 0; i++) {
        struct group *g = all->items[i].g;
        struct leader_count *to = successor(l, g, all->items[i].region, &s);

        left -= to != NULL;
        if (to == NULL || !hand_over(l, g, to, &s))
            continue;
        metric_add(l->m_followed, 1);
        log_event(l->o.log, LOG_INFO, "tablet.leader_followed", "group=%llu to=%u",
                  (unsigned long long)group_number(g), to->node);
    }
}

static void look_after_clients(struct leaders *l)
{
    struct departures departures = {0};

    regions_refresh(&l->regions, l->o.store);
    if (l->regions.n_known < 2)
        return;
    watch_clients(l, &departures);
    if (departures.n > 0)
        follow_clients(l, &departures);
    ARRAY_FINI(&departures);
}

static void balance(struct leaders *l)
{
    struct shares shares = {.own = leaders_count(l->o.store)};
    node_id members[STORE_NODES_MAX];
    size_t n = !is_busy_with_own_clients(l) && shares.own >= 2 ? find_members(l, members) : 0;

    if (n > 0)
        shares.n_others = l->o.ask_others(l->o.ask_arg, members, n, shares.others);
    if (has_taker(&shares))
        share(l, &shares);
}

int64_t leaders_round(struct leaders *l)
{
    const int64_t pause = LEADERS_PAUSE_MS * (int64_t)NS_PER_MS;

    look_after_clients(l);
    balance(l);
    /* Nodes that went in step would all give to the same one, and again when it has given back. */
    return rng_between(&l->rng, pause, pause + pause / 10);
}

void leaders_stop(struct leaders *l)
{
    __atomic_store_n(&l->stop, true, __ATOMIC_RELAXED);
}

void leaders_free(struct leaders *l)
{
    if (l != NULL)
        ARRAY_FINI(&l->follows);
    free(l);
}
