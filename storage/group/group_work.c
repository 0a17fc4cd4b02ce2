#include "storage/group/group_int.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/pacer.h"
#include "storage/shard.h"
#include "storage/store_int.h"

enum {
    GATHER_NS = 300 * NS_PER_US,
    LAZY_NS = 20 * NS_PER_MS,
    GATHER_OVERLOADED = 4,           /* times as long, while threads queue for the CPUs (M22) */
    GATHER_BEHIND_NS = 1 * NS_PER_MS /* while another slot is under way */
};

/* Proposing. */

static void take_batch(struct group *g, struct command_list *out)
{
    size_t bytes = 0;

    pthread_mutex_lock(&g->mu);
    while (g->queue.head != NULL && out->n < GROUP_BATCH_COMMANDS &&
           (out->n == 0 || (bytes + g->queue.head->body.len <= GROUP_BATCH_BYTES &&
                            !g->queue.head->alone && !out->tail->alone))) {
        bytes += g->queue.head->body.len;
        g->n_lazy -= g->queue.head->lazy;
        command_push(out, command_pop(&g->queue));
    }
    metric_set(g->store->m.queue_length, (int64_t)g->queue.n);
    pthread_mutex_unlock(&g->mu);
}

static void add_with_members(struct group *g, const struct command *c)
{
    struct buf body = {0};
    bool settled;

    buf_put(&body, c->body.ptr, c->body.len);
    settled = group_put_config(g, &body);
    ASSERT(settled); /* or it would still be in the queue */
    record_batch_add(&g->payload, buf_bytes(&body));
    buf_fini(&body);
}

static void propose_batch(struct group *g, struct command_list *batch)
{
    struct paxos_in in = {.kind = PAXOS_IN_PROPOSE};
    struct command *c;

    buf_reset(&g->payload);
    record_batch_begin(&g->payload, batch->n);
    if (batch->head->alone)
        add_with_members(g, batch->head);
    for (c = batch->head; c != NULL && !c->alone; c = c->next)
        record_batch_add(&g->payload, c->body);
    metric_add(g->store->m.slots_proposed, 1);
    metric_add(g->store->m.commands_proposed, (int64_t)batch->n);
    in.payload = buf_bytes(&g->payload);
    group_step(g, &in);
    if (batch->head->alone)
        g->alone = g->view.last;
    while ((c = command_pop(batch)) != NULL) {
        c->slot = g->view.last;
        command_push(&g->flight, c);
    }
    group_settle_role(g);
}

/* Nobody waits for these: they go with what comes next, which a lone client's next statement is. */
static bool may_dawdle_locked(struct group *g)
{
    int64_t mono = store_mono(g->store);

    if (g->n_lazy < g->queue.n || g->queue.n == 0 || atomic_load(&g->hurried)) {
        g->gather_mono = g->gather_lazy ? 0 : g->gather_mono;
        g->gather_lazy = false;
        atomic_store(&g->dawdles, false);
        atomic_store(&g->hurried, false);
        return false;
    }
    if (!g->gather_lazy)
        g->gather_mono = mono + LAZY_NS;
    g->gather_lazy = true;
    atomic_store(&g->dawdles, true);
    return mono < g->gather_mono && !atomic_load(&g->hurried);
}

static size_t commands_wanted(const struct group *g, const struct pacer *pacer)
{
    if (pacer->has_resumed)
        return 1;
    return pacer->is_overloaded ? g->usual : (g->usual * 3 + 3) / 4;
}

static int64_t gather_ns(const struct group *g, const struct pacer *pacer)
{
    int64_t ns = g->view.last > g->view.chosen ? GATHER_BEHIND_NS : GATHER_NS;

    return pacer->is_overloaded ? GATHER_OVERLOADED * ns : ns;
}

/* A slot costs three syncs and a dozen messages whatever it carries, and clients that were answered
 * together come back together: a slot waits a moment for about as many commands as slots lately had; and longer for
 * those whose slot is still under way, or the stragglers would have one of their own. A lone client never waits. */
static bool worth_a_slot(struct group *g)
{
    const struct pacer *pacer = worker_pacer(g->worker);
    size_t n, enough = commands_wanted(g, pacer);
    bool go;

    pthread_mutex_lock(&g->mu);
    n = g->queue.n;
    if (may_dawdle_locked(g)) {
        pthread_mutex_unlock(&g->mu);
        return false;
    }
    if (n > 0 && g->queue.head->alone) {
        pthread_mutex_unlock(&g->mu);
        return group_put_config(g, NULL);
    }
    n -= g->n_lazy; /* whoever gave these is not waiting, and will not come back with the others */
    go = (n > 0 && n >= enough) || (n == 0 && g->queue.n > 0);
    if (n > 0 && !go) {
        int64_t mono = store_mono(g->store);

        if (g->gather_mono == 0)
            g->gather_mono = mono + gather_ns(g, pacer);
        go = mono >= g->gather_mono;
    }
    g->call_at = go || n == 0 ? 1 : enough + g->n_lazy;
    pthread_mutex_unlock(&g->mu);
    if (go && n > 0)
        g->usual = n > g->usual ? n : g->usual - (g->usual - n + 7) / 8;
    if (go || n == 0)
        g->gather_mono = 0;
    return go;
}

static bool has_commands(struct group *g)
{
    bool has;

    pthread_mutex_lock(&g->mu);
    has = g->queue.n > 0;
    pthread_mutex_unlock(&g->mu);
    return has;
}

static void propose(struct group *g)
{
    struct pacer *pacer = worker_pacer(g->worker);
    slot_no last = g->view.last;

    g->gather_mono = g->up_term == 0 ? 0 : g->gather_mono;
    g->is_paused = pacer_is_pausing(pacer) && g->up_term != 0 && has_commands(g);
    if (pacer_is_pausing(pacer))
        return;
    while (g->up_term != 0 && g->stage == GROUP_SERVING && g->view.room && worth_a_slot(g)) {
        struct command_list batch = {0};

        if (!payload_budget_admits(g)) {
            g->gather_mono = 0; /* a time that has passed would keep the worker spinning */
            break;
        }
        take_batch(g, &batch);
        propose_batch(g, &batch);
    }
    g->shard->n_proposing += g->view.last > last;
}

/* Acknowledging. */

static void finish(struct group *g, struct command *c, int64_t mono)
{
    bool applied = tablet_applied(g->tablet) >= c->slot;

    metric_add(g->store->m.commands_done, 1);
    c->commit_wait_ns = c->slot == g->wait_slot ? mono - g->wait_mono : 0;
    hist_add(g->store->m.commit_wait_ns, c->commit_wait_ns);
    if (c->applied == NULL) {
        c->done(c, ST_OK);
        return;
    }
    if (!applied)
        command_push(&g->settled, c);
    c->done(c, ST_OK);
    if (applied)
        c->applied(c);
}

/* A command is done once its slot is chosen and a majority of clocks says that its time has passed; their
 * word is aged by our monotonic clock, less what that may be too fast. */
static void acknowledge(struct group *g)
{
    const struct group_view *v = &g->view;
    int64_t mono = store_mono(g->store), age = mono - v->agreed_mono;
    tstamp agreed = v->agreed + age - age / 4096;
    struct command *c, *first = g->flight.head;

    g->done_wake_mono = 0;
    while ((c = g->flight.head) != NULL && (c->slot <= v->chosen || MUTATED(done_before_chosen)) &&
           v->agreed != 0) {
        int64_t left = c->ts - agreed;

        if (left >= 0 && !MUTATED(done_before_agreed)) {
            if (g->wait_slot != c->slot) {
                g->wait_slot = c->slot;
                g->wait_mono = mono;
            }
            g->done_wake_mono = mono + left + left / 4000 + 1;
            break;
        }
        (void)command_pop(&g->flight);
        c->passed = agreed;
        finish(g, c, mono);
    }
    if (c != first && g->up.acknowledged != NULL)
        g->up.acknowledged(g->up.arg);
}

/* Entries for a laggard that are no longer in memory. */
static void load(struct group *g)
{
    struct paxos_in in = {.kind = PAXOS_IN_LOADED};
    struct paxos_entry *entries;
    enum status st;
    struct err err;
    size_t n;

    if (g->load.node == 0)
        return;
    arena_reset(g->mem);
    st = plog_read(g->store->log, g->number, g->load.from, g->load.to, PAXOS_MSG_ENTRIES_BYTES,
                   g->mem, &entries, &n, &err);
    if (st != ST_OK) {
        store_fatal(g->store, &err);
        return;
    }
    in.loaded.load_for = g->load.node;
    in.loaded.entries = entries;
    in.loaded.n_entries = n;
    g->load.node = 0;
    group_step(g, &in);
    group_settle_role(g);
}

/* Witnesses keep the log for voters with data that are away, and so do all others then: who comes back must not need a
 * snapshot, which would begin by dropping what is perhaps the only other copy of the data. */
static slot_no may_drop(const struct group *g, slot_no wanted)
{
    slot_no limit = wanted;

    if (tablet_is_witness(g->tablet))
        limit = g->view.kept_all;
    else if (paxos_witness_votes(g->paxos))
        limit = g->view.everywhere;
    return wanted < limit || MUTATED(log_cut_before_absent) ? wanted : limit;
}

/* Paxos forgets first, and writes where the log begins now; once that is durable upkeep drops the rows. */
static void agree_to_drop(struct group *g)
{
    slot_no wanted = atomic_load(&g->drop_wanted);
    struct paxos_in in = {.kind = PAXOS_IN_TRUNCATE};

    in.slot = wanted > g->drop_asked ? may_drop(g, wanted) : wanted;
    atomic_store_explicit(&g->drop_barred, in.slot < wanted, memory_order_relaxed);
    if (in.slot <= g->drop_asked)
        return;
    g->drop_asked = in.slot;
    group_step(g, &in);
    group_settle_role(g);
}

static void tell_checkpoint(struct group *g)
{
    struct paxos_in in = {.kind = PAXOS_IN_CHECKPOINTED, .slot = atomic_load(&g->checkpointed)};

    if (in.slot <= g->checkpoint_told)
        return;
    g->checkpoint_told = in.slot;
    group_step(g, &in);
    group_settle_role(g);
}

static void urge(struct group *g)
{
    struct paxos_in in = {.kind = PAXOS_IN_URGE};

    if (!atomic_load_explicit(&g->urged, memory_order_relaxed) ||
        !atomic_exchange(&g->urged, false))
        return;
    group_step(g, &in);
    group_settle_role(g);
}

static const uint64_t outrun_bytes = 64 << 20;

static void watch_lag(struct group *g)
{
    struct paxos_peer_view peers[PAXOS_MEMBERS_MAX];
    slot_no slowest = g->view.last;
    size_t n;

    if (g->up_term == 0 || !tablet_has_intents(g->tablet)) {
        atomic_store_explicit(&g->outrun, false, memory_order_relaxed);
        return;
    }
    n = paxos_peers(g->paxos, peers, PAXOS_MEMBERS_MAX);
    for (size_t i = 0; i < n; i++)
        if (peers[i].answers && !peers[i].wants_snapshot && peers[i].match < slowest)
            slowest = peers[i].match;
    atomic_store_explicit(
        &g->outrun,
        lag_is_above(&g->lag, slowest, g->view.last, atomic_load(&g->bytes_logged), outrun_bytes),
        memory_order_relaxed);
}

/* Without a leader for so long it may have been taken out of the group, and not have heard of it. */
enum { DESERTED_S = 20 };

static void report_peers_locked(struct group *g, const struct paxos_config *c)
{
    struct paxos_peer_view peers[PAXOS_MEMBERS_MAX];
    struct group_peers *out = &g->peers;
    size_t n = 0;

    out->config.n = out->silent = out->wants_snapshot = 0;
    if (c == NULL)
        return;
    out->config.joint = c->joint;
    for (; out->config.n < c->n; out->config.n++)
        out->config.members[out->config.n] = c->members[out->config.n];
    if (g->view.role == PAXOS_LEADER)
        n = paxos_peers(g->paxos, peers, PAXOS_MEMBERS_MAX);
    for (const struct paxos_peer_view *p = peers; p < peers + n; p++) {
        const struct paxos_member *m =
            p->answers && !p->wants_snapshot ? NULL : paxos_config_find(c, p->node);

        if (m == NULL)
            continue;
        out->silent |= (uint32_t)!p->answers << (m - c->members);
        out->wants_snapshot |= (uint32_t)p->wants_snapshot << (m - c->members);
    }
}

static void report(struct group *g)
{
    const struct group_view *v = &g->view;
    slot_no at;
    const struct paxos_config *c = paxos_config_at(g->paxos, v->last, &at);
    bool is_listed = c != NULL && paxos_config_find(c, g->store->o.node) != NULL;

    /* A quiescent group is not visited, so the time is also taken when its leader is lost. */
    if (v->leader != 0 || g->report.leader != 0)
        g->led_mono = store_mono(g->store);
    atomic_store(&g->left, (c != NULL && !is_listed) ||
                               store_mono(g->store) - g->led_mono > DESERTED_S * (int64_t)NS_PER_S);
    pthread_mutex_lock(&g->mu);
    g->report.n_members = c != NULL ? c->n : 0;
    g->report.plain = c != NULL && !c->joint && at <= v->chosen;
    g->report.is_listed = is_listed;
    g->report.led_mono = g->led_mono;
    g->report.voters = g->report.old_voters = 0;
    for (size_t i = 0; i < g->report.n_members; i++) {
        g->report.voters |= (uint32_t)(c->members[i].part == PAXOS_PART_VOTER) << i;
        g->report.old_voters |= (uint32_t)(c->joint && c->members[i].old_part == PAXOS_PART_VOTER)
                                << i;
        g->report.members[i] = c->members[i].node;
        g->report.plain &= c->members[i].part == PAXOS_PART_VOTER && !c->members[i].witness;
    }
    g->report.everywhere = v->everywhere;
    g->report.kept = v->kept_all;
    g->report.role = v->role;
    g->report.ballot = v->ballot;
    g->report.leader = v->leader;
    g->report.first = v->first;
    g->report.last = v->last;
    g->report.chosen = v->chosen;
    g->report.lease_end = v->lease_end;
    report_peers_locked(g, c);
    pthread_mutex_unlock(&g->mu);
}

/* Who waits to join the frozen tablet looks again. */
static void tell_kept(struct group *g)
{
    if (g->watched == 0 || g->kept_told || g->view.kept_all < g->watched)
        return;
    g->kept_told = true;
    if (g->up.applied != NULL)
        g->up.applied(g->up.arg, tablet_applied(g->tablet), tablet_applied_ts(g->tablet));
}

static int64_t earlier(int64_t wake, int64_t other)
{
    return other != 0 && other < wake ? other : wake;
}

void group_output(struct group *g)
{
    if (atomic_load(&g->over))
        return;
    tell_checkpoint(g);
    agree_to_drop(g);
    urge(g);
    load(g);
    propose(g);
}

bool group_has_exclusive_work(struct group *g)
{
    return !atomic_load(&g->over) &&
           (atomic_load(&g->asked) != 0 || group_has_snapshot_work(g) || group_must_apply_alone(g));
}

void group_work_exclusively(struct group *g)
{
    if (atomic_load(&g->over)) /* merged since it was listed */
        return;
    group_answer(g);
    acknowledge(g);
    group_settle_install(g);
    if (group_must_apply_alone(g))
        group_apply(g);
}

void group_begin_work(struct group *g)
{
    if (!atomic_load(&g->over))
        acknowledge(g);
}

int64_t group_end_work(struct group *g)
{
    int64_t wake;

    if (atomic_load(&g->over))
        return INT64_MAX;
    acknowledge(g);
    group_hand_over(g);
    group_answer_sure(g);
    watch_lag(g);
    payload_budget_recount(g);
    report(g);
    tell_kept(g);
    wake = earlier(g->view.wake_mono, g->done_wake_mono);
    if (g->sure != NULL)
        wake = earlier(wake, g->sure_mono);
    if (g->is_paused)
        wake = earlier(wake, atomic_load(&worker_pacer(g->worker)->resume_mono));
    else if (g->view.room)
        wake = earlier(wake, g->gather_mono);
    if (g->is_deferring)
        wake = earlier(wake, g->defer_until_mono);
    wake = earlier(wake, group_yield_wake(g));
    return earlier(wake, g->apply_wake_mono);
}

bool group_is_busy(struct group *g)
{
    if (atomic_load(&g->over))
        return false;
    if (g->load.node != 0 || (g->done_wake_mono != 0 && g->done_wake_mono <= store_mono(g->store)))
        return true;
    return g->view.apply > tablet_applied(g->tablet) && g->apply_wake_mono == 0 &&
           !g->is_deferring && !g->part_unknown && group_install_state(g) < GROUP_INSTALL_GRANTED;
}
