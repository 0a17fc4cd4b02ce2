#include "storage/worker.h"

#include <stdlib.h>
#include <sys/prctl.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cpu_load.h"
#include "base/mutant.h"
#include "base/neighbours.h"
#include "base/rpc_batch.h"
#include "storage/cluster/clocks.h"
#include "storage/cluster/nodes.h"
#include "storage/group/group_int.h"
#include "storage/paxos/paxos_rest.h"
#include "storage/store_int.h"
#include "storage/worker_int.h"

enum {
    INBOX_MAX = 64 * 1024 * 1024, /* bytes; more is dropped: consensus repairs */
    EARLY_MAX = 1024 * 1024, /* the same, of what comes before its sender's start is durable here */
    CPU_EVERY_NS = 20 * NS_PER_MS,
    IDLE_MAX_NS = 1 * NS_PER_S,
    LOOK_MIN_NS = 2 * NS_PER_MS,
    STOP_EXTRA_NS = 1 * NS_PER_S /* beyond the lease, for a clean stop */
};

enum stop { RUN, RETIRE, HALT };

struct worker *worker_new(struct store *s, const node_id *peers, size_t n_peers, bool store_is_new)
{
    struct worker *w = xcalloc(1, sizeof *w);
    node_id others[SUPPORT_PEERS_MAX];
    int64_t mono;
    struct tt_interval now = store_now(s, &mono);
    struct support_options opts = {
        .self = s->o.node,
        .incarnation = s->identity.incarnation,
        .peers = others,
        .lease_ns = s->o.lease_ns,
        /* Two tries before a lease is over; and an idle node syncs its mark once a lease, no more. */
        .renew_ns = s->o.lease_ns * 3 / 8,
        .sync_age_max_ns = s->o.lease_ns * 2,
        .store_is_new = store_is_new,
        .longest_lease_ns = s->o.lease_ns,
        .bound_cap_ns = s->o.bound_cap_ns,
    };

    w->store = s;
    shard_set_init(&w->shards, s);
    pthread_mutex_init(&w->mail_mu, NULL);
    w->cpu_load = s->o.hand == NULL ? cpu_load_new(NULL) : NULL;
    inbox_init(&w->inbox, INBOX_MAX, &w->waker);
    inbox_init(&w->early, EARLY_MAX, &w->waker);
    for (size_t i = 0; i < n_peers; i++) {
        if (peers[i] == s->o.node || nodes_knows(s->nodes, peers[i]) == STORE_KNOWS_LEFT)
            continue;
        others[opts.n_peers++] = peers[i];
        w->peers[w->n_peers++].node = peers[i];
    }
    w->support = support_new(&opts, now, mono);
    support_want(w->support, false);
    w->support_wake_mono = mono;
    w->clocks = clocks_new(s, others, opts.n_peers);
    return w;
}

static void forget_parted(struct worker *w)
{
    int64_t mono;
    struct tt_interval now = store_now(w->store, &mono);
    size_t kept = 0;

    for (size_t i = 0; i < w->n_parted; i++)
        if (!support_forget(w->support, w->parted[i], now, mono))
            w->parted[kept++] = w->parted[i];
    w->n_parted = kept;
}

void worker_meet(struct worker *w, node_id node)
{
    for (size_t i = 0; i < w->n_peers; i++)
        if (w->peers[i].node == node)
            return;
    if (node == w->store->o.node)
        return;
    forget_parted(w);
    /* One too many is heard and not answered: rpc has refused it already, or will hear of it again. */
    if (w->n_peers + w->n_parted >= SUPPORT_PEERS_MAX || !support_add_peer(w->support, node))
        return;
    w->peers[w->n_peers++] = (struct outbox){.node = node};
    w->greet_wake_mono = 0;
    clocks_add(w->clocks, node);
    nodes_met(w->store->nodes, node);
}

void worker_part(struct worker *w, node_id node)
{
    size_t i = 0;

    while (i < w->n_peers && w->peers[i].node != node)
        i++;
    if (i == w->n_peers)
        return;
    for (int ch = 0; ch < RPC_CHANNELS; ch++)
        buf_fini(&w->peers[i].bundle[ch]);
    w->peers[i] = w->peers[--w->n_peers];
    w->parted[w->n_parted++] = node;
    clocks_remove(w->clocks, node);
}

struct waker *worker_waker(struct worker *w)
{
    return &w->waker;
}

struct support *worker_support(struct worker *w)
{
    return w->support;
}

struct clocks *worker_clocks(struct worker *w)
{
    return w->clocks;
}

struct pacer *worker_pacer(struct worker *w)
{
    return &w->pacer;
}

struct shard *worker_assign_shard(struct worker *w)
{
    return shard_set_assign(&w->shards);
}

struct log_batch *worker_batch(struct worker *w)
{
    return &w->batch;
}

/* A round. */

/* While it is, the regular renewals keep the groups' leases going. */
static bool is_own_support_fresh(struct worker *w)
{
    int64_t mono;
    struct tt_interval now = store_now(w->store, &mono);
    uint64_t epoch;
    tstamp until;

    return !tt_is_void(now) && support_received(w->support, w->store->o.node, &epoch, &until) &&
           until - now.latest > w->store->o.lease_ns / 2;
}

/* Returns whether the log writer has completed a sync. */
static bool take_syncs(struct worker *w)
{
    uint64_t n = logwriter_syncs(w->store->logwriter);
    struct support_in in = {.kind = SUPPORT_IN_SYNCED};

    if (n == w->n_syncs_seen)
        return false;
    w->n_syncs_seen = n;
    w->sync_asked = false;
    /* Stepping every awake group is costly, and few syncs revive a lease or give what was owed. */
    w->support_moved |= !is_own_support_fresh(w);
    w->support_moved |= worker_step_support(w, &in);
    greet_synced(w);
    return true;
}

/* Support of the other nodes is asked for by leaders and candidates alone. In one bundle with their first words:
 * the voters have given it when they promise. */
static void want_support(struct worker *w)
{
    struct support_in in = {.kind = SUPPORT_IN_TICK};
    bool wanted = shard_set_wants_support(&w->shards);

    if (wanted == w->support_wanted)
        return;
    w->support_wanted = wanted;
    support_want(w->support, wanted);
    worker_step_support(w, &in);
}

/* Asks for the support of the peers that worker_needs() has named in this round. */
static void ask_needed(struct worker *w)
{
    struct support_in in = {.kind = SUPPORT_IN_TICK};
    bool is_new = false;

    for (size_t i = 0; i < w->n_peers; i++) {
        if (w->peers[i].is_needed)
            is_new |= support_need(w->support, w->peers[i].node);
        w->peers[i].is_needed = false;
    }
    if (is_new)
        worker_step_support(w, &in);
}

/* In a large cluster support is asked of those alone who have a part in what is led here. worker_needs adds them; once a lease the others are dropped. */
static void review_needs(struct worker *w)
{
    struct paxos_peer_view peers[PAXOS_MEMBERS_MAX];

    if (!cluster_is_large(w->n_peers + w->n_parted) || store_mono(w->store) < w->needs_mono)
        return;
    w->needs_mono = store_mono(w->store) + w->store->o.lease_ns;
    support_need_nobody(w->support);
    for (struct group *g = NULL; (g = registry_next(w->store->groups, g)) != NULL;) {
        bool wants = g->view.role != PAXOS_FOLLOWER && !atomic_load(&g->over);
        size_t n = wants ? paxos_peers(g->paxos, peers, PAXOS_MEMBERS_MAX) : 0;

        for (size_t i = 0; i < n; i++)
            (void)support_need(w->support, peers[i].node); /* the next step asks it, if it is new */
    }
}

/* Did support between us and this node begin, lapse, or change its epoch since the last look? */
static bool support_turned(struct worker *w, struct outbox *o, struct tt_interval now)
{
    uint64_t given = 0, got = 0;
    tstamp until;
    bool turned;

    if (!support_given(w->support, o->node, now, &given))
        given = 0;
    if (!support_received(w->support, o->node, &got, &until) || tt_passed(now, until))
        got = 0;
    turned = given != o->given_epoch || got != o->got_epoch;
    o->given_epoch = given;
    o->got_epoch = got;
    return turned;
}

/* When the first support that groups at rest are bound by may lapse. */
static void watch_lapse(struct worker *w, struct tt_interval now, int64_t mono)
{
    w->lapse_wake_mono = INT64_MAX;
    for (size_t i = 0; i < w->n_peers; i++) {
        const struct outbox *o = &w->peers[i];
        tstamp at;
        int64_t wake;

        if (o->given_epoch == 0)
            continue;
        at = support_lapses_at(w->support, o->node, o->given_epoch);
        /* It may have to pass by the monotonic clock as well: then look again, but do not spin. */
        wake = mono + (at > now.earliest + LOOK_MIN_NS ? at - now.earliest : LOOK_MIN_NS);
        if (!tt_is_void(now) && at != TSTAMP_MAX && wake < w->lapse_wake_mono)
            w->lapse_wake_mono = wake;
    }
}

static bool depends_on_any(const struct group *g, const node_id *nodes, size_t n)
{
    for (size_t i = 0; i < n && !atomic_load(&g->over); i++)
        if (paxos_depends_on(g->paxos, nodes[i]))
            return true;
    return false;
}

/* M12: a change of support with a node wakes the quiescent groups that have a replica there. */
static bool wake_resting(struct worker *w, bool all)
{
    int64_t mono;
    struct tt_interval now = store_now(w->store, &mono);
    node_id turned[SUPPORT_PEERS_MAX];
    size_t n = 0;

    for (size_t i = 0; i < w->n_peers; i++)
        if (support_turned(w, &w->peers[i], now))
            turned[n++] = w->peers[i].node;
    watch_lapse(w, now, mono);
    if (!all && n == 0)
        return false;
    if (!MUTATED(rest_through_lapse) && shard_set_count_quiescent(&w->shards) > 0)
        for (struct group *g = NULL; (g = registry_next(w->store->groups, g)) != NULL;)
            if (atomic_load_explicit(&g->resting, memory_order_relaxed) &&
                (all || depends_on_any(g, turned, n)))
                worker_take(g);
    return true;
}

/* Returns whether the groups must compute their leases again. */
static bool tick(struct worker *w)
{
    struct support_in in = {.kind = SUPPORT_IN_TICK};
    bool moved = w->support_moved, judged;

    review_needs(w);
    if (store_mono(w->store) >= w->support_wake_mono) {
        worker_step_support(w, &in);
        moved = true;
    }
    clocks_tick(w->clocks);
    judged = clocks_changed(w->clocks);
    w->support_moved = false;
    if (moved || judged || store_mono(w->store) >= w->lapse_wake_mono)
        moved |= wake_resting(w, judged);
    return moved || judged;
}

static void tell_cpu(struct worker *w, int64_t mono)
{
    if (mono - w->cpu_told_mono < CPU_EVERY_NS)
        return;
    w->cpu_told_mono = mono;
    metric_set(w->store->m.worker_cpu_ns, thread_cpu_ns());
}

/* Sends and writes what a parallel phase has produced. */
static void end_phase(struct worker *w)
{
    want_support(w);
    ask_needed(w);
    worker_tell(w);
    worker_flush(w);
}

static void tell_quiescent(struct worker *w)
{
    size_t n = shard_set_count_quiescent(&w->shards);

    if (n != w->n_resting_told)
        metric_set(w->store->m.groups_resting, (int64_t)n);
    w->n_resting_told = n;
}

void worker_take(struct group *g)
{
    roster_activate(&g->shard->roster, g);
}

void worker_call(struct worker *w, struct group *g)
{
    worker_note(g);
    waker_call(&w->waker);
}

void worker_note(struct group *g)
{
    roster_call(&g->shard->roster, g);
}

/* The worker ends a pause before it takes the calls, so one of the two sees the other. */
void worker_offer(struct worker *w, struct group *g)
{
    worker_note(g);
    if (!pacer_is_pausing(&w->pacer))
        waker_call(&w->waker);
}

static void pace_proposals(struct worker *w, size_t n_proposing)
{
    const double simulated_load = 2;
    int64_t mono;

    if (n_proposing == 0)
        return;
    w->pacer.n_groups = n_proposing;
    mono = store_mono(w->store);
    pacer_end_round(&w->pacer, mono,
                    w->cpu_load != NULL ? cpu_load_now(w->cpu_load, mono) : simulated_load);
}

static int64_t next_wake_mono(struct worker *w)
{
    int64_t wake = shard_set_wake_mono(&w->shards);

    if (w->support_wake_mono < wake)
        wake = w->support_wake_mono;
    if (pacer_is_pausing(&w->pacer) && atomic_load(&w->pacer.resume_mono) < wake)
        wake = atomic_load(&w->pacer.resume_mono);
    if (clocks_wake_mono(w->clocks) < wake)
        wake = clocks_wake_mono(w->clocks);
    if (nodes_wake_mono(w->store->nodes) < wake)
        wake = nodes_wake_mono(w->store->nodes);
    if (w->greet_wake_mono < wake)
        wake = w->greet_wake_mono;
    if (w->n_resting_told > 0 && w->lapse_wake_mono < wake)
        wake = w->lapse_wake_mono;
    return wake;
}

bool worker_round(struct worker *w, int64_t *out_wake_mono)
{
    struct shard_events events;

    metric_add(w->store->m.worker_rounds, 1);
    if (atomic_load_explicit(&w->store->forked_by, memory_order_relaxed) != 0) {
        store_end_fork(w->store);
        *out_wake_mono = INT64_MAX;
        return false;
    }
    pacer_begin_round(&w->pacer, store_mono(w->store));
    worker_take_inbox(w);
    events.has_synced = take_syncs(w);
    events.has_support_moved = tick(w);
    pace_proposals(w, shard_set_step(&w->shards, events));
    end_phase(w);
    shard_set_work(&w->shards);
    end_phase(w);
    payload_budget_end_round(&w->store->payloads, &w->shards);
    worker_hear_again(w);
    tell_quiescent(w);
    *out_wake_mono = next_wake_mono(w);
    return shard_set_is_busy(&w->shards);
}

bool worker_retire(struct worker *w)
{
    int64_t mono = store_mono(w->store);
    bool gone = true;

    if (w->stop_mono == 0)
        w->stop_mono = mono;
    for (struct group *g = NULL; (g = registry_next(w->store->groups, g)) != NULL;) {
        if (!group_gone(g))
            worker_take(g);
        group_retire(g);
        gone &= group_gone(g);
    }
    worker_flush(w);
    return gone || mono - w->stop_mono > w->store->o.lease_ns + STOP_EXTRA_NS;
}

void worker_abandon(struct worker *w)
{
    for (struct group *g = NULL; (g = registry_next(w->store->groups, g)) != NULL;)
        group_abandon(g);
}

static void *run(void *arg)
{
    struct worker *w = arg;
    int64_t wake, mono;

    pthread_setname_np(pthread_self(), "mrd-worker");
    (void)prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0); /* commit waits are short; best effort */
    while (!store_failed(w->store)) {
        bool busy;
        int stop;

        rpc_batch_begin();
        busy = worker_round(w, &wake);
        rpc_batch_end();
        stop = atomic_load(&w->stop);
        if (stop == HALT || (stop == RETIRE && worker_retire(w)))
            break;
        mono = mono_now();
        tell_cpu(w, mono);
        if (stop == RETIRE && wake > mono + NS_PER_MS)
            wake = mono + NS_PER_MS;
        if (wake > mono + IDLE_MAX_NS)
            wake = mono + IDLE_MAX_NS;
        if (!busy && wake > mono)
            waker_wait(&w->waker, wake - mono);
    }
    worker_abandon(w);
    return NULL;
}

void worker_start(struct worker *w)
{
    store_thread(&w->thread, run, w);
    w->started = true;
}

static void end(struct worker *w, enum stop how)
{
    atomic_store(&w->stop, how);
    waker_call(&w->waker);
    if (w->started)
        pthread_join(w->thread, NULL);
    w->started = false;
}

void worker_stop(struct worker *w)
{
    end(w, RETIRE);
}

void worker_halt(struct worker *w)
{
    end(w, HALT);
}

void worker_free(struct worker *w)
{
    if (w == NULL)
        return;
    ASSERT(!w->started);
    shard_set_fini(&w->shards);
    pthread_mutex_destroy(&w->mail_mu);
    cpu_load_free(w->cpu_load);
    support_free(w->support);
    clocks_free(w->clocks);
    log_batch_fini(&w->batch);
    inbox_fini(&w->inbox);
    inbox_fini(&w->early);
    for (size_t i = 0; i < w->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            buf_fini(&w->peers[i].bundle[ch]);
    free(w);
}
