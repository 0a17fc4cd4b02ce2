#include "tools/meridiand/status/node_info.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/clock.h"
#include "placement/driver.h"
#include "placement/health.h"
#include "storage/clock_limit.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/data_keys.h"
#include "storage/group/members.h"
#include "tools/meridiand/cert_watch.h"
#include "tools/meridiand/quorum_watch.h"
#include "tools/meridiand/status/node_extras.h"
#include "tools/meridiand/status/node_report.h"
#include "txn/admin/admin.h"
#include "txn/admin/traffic.h"

enum { SYNCS_TURN_S = 30, ASK_AGAIN_MS = 20 };

struct node_info {
    const struct cluster_info *info;
    struct peers *peers;
    struct hist *syncs;  /* of the log, since the start */
    pthread_mutex_t mu;  /* a leaf; guards what follows */
    struct hist then[2]; /* the same as it was: half a minute ago or more, and another half */
    int64_t turned_mono;
};

/* Life */

struct node_info *node_info_new(const struct cluster_info *info, struct peers *peers)
{
    struct node_info *ni = xcalloc(1, sizeof *ni);

    ni->info = info;
    ni->peers = peers;
    ni->syncs = metrics_hist(info->metrics, "meridian_log_sync_ns", "Wall time of one log batch.");
    ni->turned_mono = mono_now();
    pthread_mutex_init(&ni->mu, NULL);
    return ni;
}

void node_info_free(struct node_info *ni)
{
    if (ni == NULL)
        return;
    pthread_mutex_destroy(&ni->mu);
    free(ni);
}

void node_info_round(struct node_info *ni)
{
    const struct hist none = {0};
    int64_t now = mono_now();

    pthread_mutex_lock(&ni->mu);
    if (now - ni->turned_mono >= SYNCS_TURN_S * (int64_t)NS_PER_S) {
        ni->then[1] = ni->then[0];
        ni->then[0] = none;
        hist_merge(&ni->then[0], ni->syncs);
        ni->turned_mono = now;
    }
    pthread_mutex_unlock(&ni->mu);
}

/* What this node says */

static struct delay recent_syncs(struct node_info *ni)
{
    struct hist *h = xcalloc(1, sizeof *h);
    struct delay d = {-1, -1};

    pthread_mutex_lock(&ni->mu);
    hist_since(h, ni->syncs, &ni->then[1]);
    pthread_mutex_unlock(&ni->mu);
    if (atomic_load(&h->count) == 0) /* it rests */
        hist_merge(h, ni->syncs);
    if (atomic_load(&h->count) > 0)
        d = (struct delay){hist_quantile(h, 0.5), hist_quantile(h, 0.99)};
    free(h);
    return d;
}

static struct node_seen *seen(struct node_report *r, node_id node)
{
    for (size_t i = 0; i < r->n_seen; i++)
        if (r->seen[i].node == node)
            return &r->seen[i];
    return NULL; /* it has just come */
}

/* What a leader has told so far, in `mem`. */
static struct node_member *add_member(struct node_report *r, struct arena *mem, size_t *cap)
{
    ARENA_RESERVE(mem, r->members, r->n_members, *cap, 64);
    return &r->members[r->n_members++];
}

static struct tablet_load load_of(const struct cluster_info *info, struct group *g)
{
    struct load_span s = txn_tablet_load(info->space, group_number(g));

    if (!s.known || s.most > UINT32_MAX)
        return (struct tablet_load){.known = false};
    return (struct tablet_load){true, (int64_t)s.least, (int64_t)s.most,
                                txn_tablet_guards_region(g)};
}

/* What only a leader knows of the others. */
static void count_led(const struct cluster_info *info, struct group *g, struct node_report *r,
                      struct arena *mem, size_t *cap)
{
    struct tablet_size size;
    struct group_peers peers;

    group_describe_peers(g, &peers);
    tablet_size(group_tablet(g), bytes_of(NULL, 0), NULL, &size);
    if (!tablet_range(group_tablet(g))->none)
        r->tablets[r->n_tablets++] =
            (struct node_tablet){group_number(g), tablet_range(group_tablet(g))->start,
                                 size.known ? size.bytes : 0, load_of(info, g)};
    r->unmeasured |= !size.known && !tablet_range(group_tablet(g))->none;
    for (size_t i = 0; i < peers.config.n; i++) {
        const struct paxos_member *is = &peers.config.members[i];
        struct node_seen *s = seen(r, is->node);
        struct node_member m = {.group = group_number(g),
                                .node = is->node,
                                .kind = is->witness                      ? REPLICA_WITNESS
                                        : is->part == PAXOS_PART_LEARNER ? REPLICA_READ
                                                                         : REPLICA_VOTER,
                                .preferred = is->preference != 0 && is->part == PAXOS_PART_VOTER,
                                .comes = paxos_member_comes(is),
                                .asked =
                                    paxos_member_comes(is) && is->preference == MEMBERS_BY_HAND,
                                .silent = (peers.silent >> i & 1) != 0,
                                .waits = (peers.wants_snapshot >> i & 1) != 0};

        if (is->part != PAXOS_PART_NONE) /* it leaves */
            *add_member(r, mem, cap) = m;
        if (s == NULL)
            continue;
        s->replicas++;
        s->waiting += m.waits;
        s->bytes += size.known && !is->witness ? size.bytes : 0;
    }
}

/* It has none of its members' parts now: whatever it has been stands in its store. */
static void add_left(struct group *g, struct node_report *r)
{
    struct node_groups *to = tablet_is_witness(group_tablet(g)) ? &r->logs : &r->rows;

    if (tablet_applied(group_tablet(g)) > 0)
        to->ids[to->n++] = group_number(g);
}

static bool has_old_log(struct group *g)
{
    struct group_report is;

    group_describe(g, &is);
    return is.first <= tablet_range(group_tablet(g))->since;
}

static void count_groups(const struct cluster_info *info, struct arena *mem, struct node_report *r)
{
    size_t n = 0, cap = 0;

    for (struct group *g = NULL; (g = store_next_group(info->store, g)) != NULL;)
        n++;
    r->led.ids = arena_alloc(mem, n * sizeof *r->led.ids);
    r->headless.ids = arena_alloc(mem, n * sizeof *r->headless.ids);
    r->rows.ids = arena_alloc(mem, n * sizeof *r->rows.ids);
    r->logs.ids = arena_alloc(mem, n * sizeof *r->logs.ids);
    r->old_logs.ids = arena_alloc(mem, n * sizeof *r->old_logs.ids);
    r->tablets = arena_alloc(mem, n * sizeof *r->tablets);
    for (struct group *g = NULL; n > 0 && (g = store_next_group(info->store, g)) != NULL; n--) {
        node_id leader;

        if (group_is_over(g))
            continue;
        if (!replica_is_held(info, g)) {
            add_left(g, r);
            continue;
        }
        leader = reachable_leader(info, g);
        r->replicas++;
        if (has_old_log(g))
            r->old_logs.ids[r->old_logs.n++] = group_number(g);
        if (leader == 0)
            r->headless.ids[r->headless.n++] = group_number(g);
        if (leader != info->options->node)
            continue;
        r->led.ids[r->led.n++] = group_number(g);
        count_led(info, g, r, mem, &cap);
    }
}

static void mark_drained(const struct cluster_info *info, struct node_report *r)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = driver_draining(info->driver, nodes);

    for (size_t i = 0; i < n; i++)
        if (seen(r, nodes[i]) != NULL)
            seen(r, nodes[i])->drained = true;
}

static void report(struct node_info *ni, struct arena *mem, struct node_report *r)
{
    const struct cluster_info *info = ni->info;
    node_id known[STORE_NODES_MAX];
    struct tt_report time;

    memset(r, 0, sizeof *r);
    r->n_seen = store_node_ids(info->store, known);
    for (size_t i = 0; i < r->n_seen; i++) {
        node_id node = known[i];

        r->seen[i] =
            (struct node_seen){.node = node,
                               .rtt = {rpc_peer_rtt_quantile(info->rpc, node, RECENT_MAX, 0.5),
                                       rpc_peer_rtt_quantile(info->rpc, node, RECENT_MAX, 0.99)}};
    }
    count_groups(info, mem, r);
    mark_drained(info, r);
    tt_describe(info->tt, &time);
    r->clock_ns = time.bound_ns;
    r->distrusted = time.distrusted;
    (void)snprintf(r->clock_why, sizeof r->clock_why, "%s", time.why); /* cut if longer */
    if (time.bound_ns > STORE_BOUND_CAP_MS * (int64_t)NS_PER_MS) {
        r->clock_ns = -1;
        (void)snprintf(r->clock_why, sizeof r->clock_why,
                       "its bound of %lld ms exceeds the limit of %d ms",
                       (long long)(time.bound_ns / NS_PER_MS), STORE_BOUND_CAP_MS);
    }
    r->full = store_read_only(info->store);
    r->unsettled = driver_is_unsettled(info->driver);
    r->capacity = info->options->capacity;
    r->sync = recent_syncs(ni);
}

/* Returns an empty text if the store is not encrypted. */
static const char *own_store_key(const struct node_info *ni, struct arena *mem)
{
    struct data_keys *keys = engine_data_keys(store_engine(ni->info->store));

    return keys == NULL ? "" : data_keys_store_key_id(keys, arena_alloc(mem, KEYRING_ID_TEXT));
}

bool node_info_answer(struct node_info *ni, struct bytes question, struct buf *out)
{
    struct node_report *r;
    struct arena mem;
    uint64_t bytes;

    if (question.len == 1 && question.ptr[0] == NODE_INFO_LEADERLESS_QUESTION) {
        if (leaderless_bytes(ni->info, &bytes))
            buf_put_varint(out, bytes);
        return true;
    }
    if (question.len == 1 && question.ptr[0] == NODE_INFO_LEADERS_QUESTION) {
        buf_put_varint(out, leaders_count(ni->info->store));
        return true;
    }
    if (question.len == 0 || question.ptr[0] != NODE_INFO_QUESTION)
        return false;
    arena_init(&mem, 0);
    r = arena_alloc(&mem, sizeof *r);
    report(ni, &mem, r);
    node_extras_put(question, own_store_key(ni, &mem), ni->info->options->locality,
                    cert_watch_worst(ni->info->certs), out);
    node_report_put(out, r);
    arena_fini(&mem);
    return true;
}

/* What is made of it */

struct gathered {
    struct topology *t;
    struct node_report *reports; /* as t->nodes; those that are not there are zeroed */
    enum node_state *states;     /* likewise: NODE_UP, NODE_STUCK or NODE_DOWN */
    struct cert_problem *certs;  /* as t->nodes */
    struct arena *mem;
    size_t n_lost; /* replicas of groups that nobody leads */
};

static void take_answer(void *arg, node_id node, enum status st, struct bytes answer)
{
    struct gathered *g = arg;
    size_t i = topology_find(g->t, node);
    struct node_extras extras = {.at = g->t->nodes[i].at};

    if (st == ST_OK) {
        answer = node_extras_take(answer, g->mem, &extras);
        g->t->nodes[i].at = extras.at;
        g->certs[i] = extras.certs;
    }
    if (st == ST_OK && node_report_get(answer, g->mem, &g->reports[i])) {
        g->states[i] = NODE_UP;
        g->t->nodes[i].store_key = extras.store_key;
    } else if (st != ST_RETRY) {
        g->states[i] = NODE_STUCK;
    }
}

static int by_number(const void *a, const void *b)
{
    const struct store_node *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

/* Those whose network answers, and that the question has not reached. */
static size_t find_unasked(const struct node_info *ni, const struct gathered *g,
                           node_id out[static STORE_NODES_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < g->t->n; i++)
        if (g->states[i] == NODE_DOWN && rpc_peer_up(ni->info->rpc, g->t->nodes[i].node))
            out[n++] = g->t->nodes[i].node;
    return n;
}

/* Links to a node come up one by one: a question that could not be sent yet is put again. */
static void ask_all(struct node_info *ni, struct gathered *g)
{
    const uint8_t question[] = {NODE_INFO_QUESTION, WITH_CERTS, WITH_LOCALITY, WITH_STORE_KEY};
    const int64_t pause = ASK_AGAIN_MS * (int64_t)NS_PER_MS;
    node_id nodes[STORE_NODES_MAX];
    int64_t until;
    size_t n;

    for (size_t i = 0; i < g->t->n; i++) {
        g->states[i] = g->t->nodes[i].node == g->t->self ? NODE_UP : NODE_DOWN;
        if (g->states[i] == NODE_UP) {
            report(ni, g->mem, &g->reports[i]);
            g->certs[i] = cert_watch_worst(ni->info->certs);
            g->t->nodes[i].store_key = own_store_key(ni, g->mem);
        }
    }
    until = mono_now() + NODE_INFO_WAIT_MS * (int64_t)NS_PER_MS;
    for (int i = 0; (n = find_unasked(ni, g, nodes)) > 0 && mono_now() < until; i++) {
        if (i > 0)
            mono_sleep_until(mono_now() + pause);
        peers_ask(ni->peers, nodes, n, bytes_of(question, sizeof question),
                  mono_now() + NODE_INFO_WAIT_MS * (int64_t)NS_PER_MS,
                  (struct peers_told){take_answer, g});
    }
}

static bool is_led(const struct gathered *g, group_id group)
{
    for (size_t i = 0; i < g->t->n; i++)
        for (size_t k = 0; k < g->reports[i].led.n; k++)
            if (g->reports[i].led.ids[k] == group)
                return true;
    return false;
}

/* Replicas of a node without a leader anywhere: a majority is away, or new leaders are on their way. */
static size_t count_lost(const struct gathered *g, size_t node)
{
    const struct node_groups *headless = &g->reports[node].headless;
    size_t n = 0;

    for (size_t i = 0; i < headless->n; i++)
        n += !is_led(g, headless->ids[i]);
    return n;
}

/* What those who lead its tablets say, added up. */
static struct node_seen by_leaders(const struct gathered *g, node_id node)
{
    struct node_seen sum = {.node = node};

    for (size_t i = 0; i < g->t->n; i++) {
        const struct node_seen *s = node_report_of(&g->reports[i], node);

        if (s == NULL)
            continue;
        sum.replicas += s->replicas;
        sum.waiting += s->waiting;
        sum.bytes += s->bytes;
        sum.drained |= s->drained;
    }
    return sum;
}

static const char *say_slow(const struct gray_verdict *v, struct arena *mem)
{
    struct buf text = {0};
    const char *said;

    gray_say(v, &text);
    said = arena_printf(mem, "%.*s; leadership is moved to other nodes", (int)text.len,
                        (const char *)text.ptr);
    buf_fini(&text);
    return said;
}

/* The worst of what a node that answers says of itself, or others of it. */
static const char *problem_of(const struct node_info *ni, const struct gathered *g, size_t i,
                              struct arena *mem)
{
    const struct gray_verdict slow = health_of(ni->info->health, g->t->nodes[i].node);
    const struct node_report *r = &g->reports[i];
    const char *store_key = g->t->nodes[i].store_key;
    size_t lost = count_lost(g, i);
    const struct node_seen held = by_leaders(g, g->t->nodes[i].node);

    if (g->certs[i].state == CERT_INVALID)
        return arena_strdup(mem, g->certs[i].text);
    if (store_key != NULL && store_key[0] != '\0' &&
        !version_state_admits_encryption(store_version_state(store_version_of(ni->info->store))))
        return "encrypted: it takes no replicas until the upgrade is finalized";
    if (r->distrusted)
        return arena_printf(mem, "clock distrusted (%s): it cannot be a leader", r->clock_why);
    if (r->clock_ns < 0)
        return arena_printf(mem, "clock error unbounded (%s): it cannot be a leader", r->clock_why);
    if (r->full)
        return "disk full: it rejects writes";
    if (lost > 0)
        return arena_printf(mem, "no leader, or no majority, for %zu of its replicas", lost);
    if (slow.slow)
        return say_slow(&slow, mem);
    if (held.waiting > 0)
        return arena_printf(mem, "%u of its replicas are waiting for a snapshot", held.waiting);
    if (r->capacity > 0 && held.bytes > (uint64_t)r->capacity)
        return "it holds more than its capacity";
    if (g->certs[i].state == CERT_EXPIRING)
        return arena_strdup(mem, g->certs[i].text);
    return NULL;
}

static void judge(const struct node_info *ni, const struct gathered *g, size_t i, bool refused,
                  struct arena *mem)
{
    struct topology_node *n = &g->t->nodes[i];
    bool up = n->node == ni->info->options->node || rpc_peer_up(ni->info->rpc, n->node);
    char why[RPC_REFUSAL_MAX], failure[RPC_FAILURE_MAX];

    if (g->states[i] == NODE_UP) {
        n->state = NODE_UP;
        n->slow = health_of(ni->info->health, n->node).slow;
        n->problem = problem_of(ni, g, i, mem);
    } else if (refused && !up) {
        n->state = NODE_REFUSED;
        n->problem =
            arena_printf(mem,
                         "its store was restored from a copy; start an empty store with --join "
                         "under a new node id, then run: meridian node replace %u NEW",
                         n->node);
    } else if (!up && rpc_peer_refusal(ni->info->rpc, n->node, why)) {
        n->state = NODE_DOWN;
        n->problem = arena_printf(mem, "the server at its address refuses this node: %s", why);
    } else if (!up && rpc_peer_failure(ni->info->rpc, n->node, failure)) {
        n->state = NODE_DOWN;
        n->problem = arena_printf(mem, "not reached: %s", failure);
    } else {
        n->state = up ? g->states[i] : NODE_DOWN;
        n->problem = n->state == NODE_STUCK ? "it is reachable, but does not answer requests"
                                            : "not reached";
    }
}

/* A node that is silent may still pass for the leader of some tablets: then others have replicas that no leader has told of. */
static bool lacks_leaders(const struct gathered *g)
{
    bool silent = false, untold = false;

    for (size_t i = 0; i < g->t->n; i++)
        silent |= g->states[i] != NODE_UP;
    for (size_t i = 0; silent && !untold && i < g->t->n; i++)
        untold = g->states[i] == NODE_UP &&
                 by_leaders(g, g->t->nodes[i].node).replicas < g->reports[i].replicas;
    return g->n_lost > 0 || untold;
}

static void fill_node(const struct gathered *g, size_t i, bool all_led)
{
    struct topology_node *n = &g->t->nodes[i];
    const struct node_report *r = &g->reports[i];
    struct node_seen held = by_leaders(g, n->node);

    n->drained = held.drained;
    if (all_led) {
        n->replicas = held.replicas;
        n->bytes = (int64_t)held.bytes;
    } else if (g->states[i] == NODE_UP) {
        n->replicas = r->replicas;
    }
    if (g->states[i] != NODE_UP)
        return;
    n->leaders = (int64_t)r->led.n;
    n->clock_ns = r->distrusted ? -1 : r->clock_ns;
    n->sync = r->sync;
    n->capacity = r->capacity;
    n->full = r->full;
    for (size_t k = 0; k < g->t->n; k++) {
        const struct node_seen *s = node_report_of(r, g->t->nodes[k].node);

        if (s != NULL)
            *topology_rtt(g->t, i, k) = s->rtt;
    }
}

static void set_leaderless_bytes(const struct gathered *g, node_id node, uint64_t bytes)
{
    g->t->nodes[topology_find(g->t, node)].bytes = (int64_t)(by_leaders(g, node).bytes + bytes);
}

static void take_leaderless_bytes(void *arg, node_id node, enum status st, struct bytes answer)
{
    struct rd r = rd_of(answer);
    uint64_t bytes = rd_varint(&r);

    if (st == ST_OK && !r.bad)
        set_leaderless_bytes(arg, node, bytes);
}

/* No leader reports the replicas that have none, so their nodes are asked for their sizes. */
static void fill_leaderless_bytes(struct node_info *ni, struct gathered *g)
{
    const uint8_t question = NODE_INFO_LEADERLESS_QUESTION;
    node_id nodes[STORE_NODES_MAX];
    uint64_t bytes;
    size_t n = 0;

    for (size_t i = 0; i < g->t->n; i++) {
        node_id node = g->t->nodes[i].node;
        size_t lost = count_lost(g, i);

        if (lost == 0 || by_leaders(g, node).replicas + lost != g->reports[i].replicas)
            continue; /* none to ask about, or a sum that would be wrong while leaders change */
        if (node != g->t->self)
            nodes[n++] = node;
        else if (leaderless_bytes(ni->info, &bytes))
            set_leaderless_bytes(g, node, bytes);
    }
    if (n > 0)
        peers_ask(ni->peers, nodes, n, bytes_of(&question, 1),
                  mono_now() + NODE_INFO_WAIT_MS * (int64_t)NS_PER_MS,
                  (struct peers_told){take_leaderless_bytes, g});
}

static void fill_replicas(const struct gathered *g)
{
    size_t n = 0;

    for (size_t i = 0; i < g->t->n; i++)
        n += g->reports[i].n_members;
    g->t->replicas = arena_alloc(g->mem, n * sizeof *g->t->replicas);
    for (size_t i = 0; i < g->t->n; i++)
        for (size_t k = 0; k < g->reports[i].n_members; k++) {
            const struct node_member *m = &g->reports[i].members[k];

            g->t->replicas[g->t->n_replicas++] =
                (struct topology_replica){.group = m->group,
                                          .node = m->node,
                                          .kind = (enum replica_kind)m->kind,
                                          .leads = m->node == g->t->nodes[i].node,
                                          .preferred = m->preferred,
                                          .comes = m->comes,
                                          .asked = m->asked,
                                          .problem = m->silent  ? "does not answer"
                                                     : m->waits ? "waits for a snapshot"
                                                                : NULL};
        }
}

static void fill_leaderless(const struct gathered *g)
{
    struct topology *t = g->t;
    size_t n = 0;

    for (size_t i = 0; i < t->n; i++)
        n += g->reports[i].headless.n;
    t->leaderless = arena_alloc(g->mem, n * sizeof *t->leaderless);
    for (size_t i = 0; i < t->n; i++)
        for (size_t k = 0; k < g->reports[i].headless.n; k++) {
            group_id group = g->reports[i].headless.ids[k];

            if (!is_led(g, group))
                t->leaderless[t->n_leaderless++] =
                    (struct topology_replica){.group = group, .node = t->nodes[i].node};
        }
}

static void fill_tablets(const struct gathered *g)
{
    size_t n = 0;

    for (size_t i = 0; i < g->t->n; i++)
        n += g->reports[i].n_tablets;
    g->t->tablets = arena_alloc(g->mem, n * sizeof *g->t->tablets);
    for (size_t i = 0; i < g->t->n; i++)
        for (size_t k = 0; k < g->reports[i].n_tablets; k++) {
            const struct node_tablet *tb = &g->reports[i].tablets[k];

            g->t->tablets[g->t->n_tablets++] = (struct topology_tablet){
                tb->group, tb->start, (int64_t)tb->bytes, g->t->nodes[i].node, tb->load, false};
        }
}

/* Of any replica, as any may come to lead. */
static void mark_old_logs(const struct gathered *g)
{
    struct topology *t = g->t;

    if (t->n_tablets == 0)
        return;
    qsort(t->tablets, t->n_tablets, sizeof *t->tablets, topology_tablet_by_group);
    for (size_t i = 0; i < t->n; i++)
        for (size_t k = 0; k < g->reports[i].old_logs.n; k++) {
            const struct topology_tablet key = {.group = g->reports[i].old_logs.ids[k]};
            struct topology_tablet *tb =
                bsearch(&key, t->tablets, t->n_tablets, sizeof key, topology_tablet_by_group);

            while (tb != NULL && tb > t->tablets && tb[-1].group == key.group)
                tb--; /* two nodes may say for a moment that they lead it */
            for (; tb != NULL && tb < t->tablets + t->n_tablets && tb->group == key.group; tb++)
                tb->old_log = true;
        }
}

/* It may be a member again, and not know it yet: the leader does. */
static void add_kept(const struct gathered *g, size_t node, const struct node_groups *left,
                     bool witness)
{
    struct topology *t = g->t;

    for (size_t i = 0; i < left->n; i++)
        t->kept[t->n_kept++] = (struct topology_kept){left->ids[i], t->nodes[node].node, witness};
}

static void fill_kept(const struct gathered *g)
{
    size_t n = 0;

    for (size_t i = 0; i < g->t->n; i++)
        n += g->reports[i].rows.n + g->reports[i].logs.n;
    g->t->kept = arena_alloc(g->mem, n * sizeof *g->t->kept);
    for (size_t i = 0; i < g->t->n; i++) {
        add_kept(g, i, &g->reports[i].rows, false);
        add_kept(g, i, &g->reports[i].logs, true);
    }
}

static void look(void *arg, struct arena *mem, struct topology *out)
{
    struct node_info *ni = arg;
    struct store_node *known = xmalloc(STORE_NODES_MAX * sizeof *known);
    size_t n = store_nodes(ni->info->store, known, STORE_NODES_MAX);
    struct gathered g = {.t = out,
                         .mem = mem,
                         .reports = xcalloc(n, sizeof *g.reports),
                         .certs = arena_zalloc(mem, n * sizeof *g.certs),
                         .states = arena_alloc(mem, n * sizeof *g.states)};
    bool all_led;

    qsort(known, n, sizeof *known, by_number);
    topology_init(out, n, mem);
    out->self = ni->info->options->node;
    for (size_t i = 0; i < n; i++) {
        struct topology_node *node = &out->nodes[i];

        node->node = known[i].node;
        node->address = arena_strdup(mem, known[i].addr);
        if (known[i].locality[0] != '\0' &&
            locality_parse(known[i].locality, &node->at, NULL) != ST_OK)
            node->at = (struct locality){0}; /* in words of a later version */
    }
    ask_all(ni, &g);
    for (size_t i = 0; i < n; i++)
        g.n_lost += count_lost(&g, i);
    all_led = !lacks_leaders(&g);
    for (size_t i = 0; i < n; i++) {
        out->unmeasured |= g.reports[i].unmeasured;
        out->unsettled |= g.reports[i].unsettled;
        fill_node(&g, i, all_led);
        judge(ni, &g, i, known[i].refused, mem);
    }
    if (g.n_lost > 0)
        fill_leaderless_bytes(ni, &g);
    fill_replicas(&g);
    fill_leaderless(&g);
    fill_tablets(&g);
    mark_old_logs(&g);
    fill_kept(&g);
    out->partial = g.n_lost > 0;
    free(g.reports);
    free(known);
}

struct topology_source node_info_source(struct node_info *ni)
{
    return (struct topology_source){ni, look};
}

/* How many tablets the others lead: a few bytes each, where a look has all replicas. */

struct counts {
    struct leader_count *of;
    size_t n;
    node_id *drained;
    size_t n_drained;
};

static void take_count(void *arg, node_id node, enum status st, struct bytes answer)
{
    struct counts *c = arg;
    struct rd r = rd_of(answer);
    uint64_t n = rd_varint(&r);

    for (size_t i = 0; i < c->n_drained; i++)
        if (c->drained[i] == node)
            return;
    if (st == ST_OK && !r.bad && n <= UINT32_MAX)
        c->of[c->n++] = (struct leader_count){node, n};
}

size_t node_info_leaders(struct node_info *ni, const node_id *nodes, size_t n,
                         struct leader_count out[static STORE_NODES_MAX])
{
    const uint8_t question = NODE_INFO_LEADERS_QUESTION;
    struct counts c = {.of = out};
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    if (driver_drained(ni->info->driver, &mem, &c.drained, &c.n_drained, &err) == ST_OK)
        peers_ask(ni->peers, nodes, n, bytes_of(&question, 1),
                  mono_now() + NODE_INFO_WAIT_MS * (int64_t)NS_PER_MS,
                  (struct peers_told){take_count, &c});
    arena_fini(&mem);
    return c.n;
}
