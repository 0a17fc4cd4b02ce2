#include "storage/group/group.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/group/group_erase.h"
#include "storage/group/group_int.h"
#include "storage/shard.h"
#include "storage/store_int.h"

/* Lives of one store that share a ballot by chance: one in so many pairs. */
enum { BALLOT_RUNS = 1 << 20 };

/* Life. */

static void paxos_line(void *arg, const char *line)
{
    struct group *g = arg;

    if (g->store->o.hand != NULL)
        g->store->o.hand->line(g->store->o.hand->arg, g->number, line);
    log_event(g->store->o.log, LOG_DEBUG, "paxos.trace", "group=%llu %s",
              (unsigned long long)g->number, line);
}

static struct paxos *make_paxos(struct group *g, const node_id *voters, size_t n_voters,
                                const struct plog_state *log, slot_no chosen)
{
    const struct store_options *o = &g->store->o;
    struct paxos_options opts = {
        .group = g->number,
        .self = o->node,
        .voters = voters,
        .n_voters = n_voters,
        .seed = g->store->identity.incarnation * 0x9e3779b97f4a7c15u + o->node,
        .run = lineage_last(&g->store->identity.starts).number % BALLOT_RUNS,
        .runs = BALLOT_RUNS,
        /* Short: the lease holds elections back, and a new cluster should not wait for one. */
        .election_min_ns = o->lease_ns / 20,
        .election_max_ns = o->lease_ns * 3 / 20,
        /* Later than the renewals of support (worker.c), which take it along. */
        .heartbeat_ns = o->lease_ns / 2,
        .resend_ns = o->lease_ns / 20,
        .catch_up_slots = o->keep_slots / 4, /* well within what everybody keeps */
        .lease_cap_ns = o->lease_ns + o->bound_cap_ns,
        .may_rest = true,
        .mem = &g->shard->step_mem,
        .trace = paxos_line,
        .trace_arg = g,
    };
    struct paxos_start start = {
        .hard = log->hard,
        .first = log->first,
        .before = log->before,
        .entries = log->entries,
        .n_entries = log->n_entries,
        .chosen = chosen,
    };

    if (o->hand != NULL) {
        opts.seed += o->hand->seed;
        opts.run = o->hand->seed % BALLOT_RUNS;
    }
    return paxos_new(&opts, &start, store_mono(g->store));
}

/* A crash came after a snapshot was installed, and before the log knew: then it does not begin behind it. A witness's log need not,
 * if it holds the snapshot's slot (P15). */
static bool is_ahead_of_log(struct group *g, const struct plog_state *log)
{
    struct tablet_base base = tablet_base(g->tablet);

    if (base.slot == 0 || base.slot + 1 < log->first)
        return false;
    if (tablet_is_witness(g->tablet) && base.slot >= log->first && base.slot <= log->last &&
        ballot_cmp(log->entries[base.slot - log->first].ballot, base.ballot) == 0)
        return false;
    return base.slot + 1 > log->first || ballot_cmp(log->before, base.ballot) != 0;
}

/* What is applied was durable in the log first: a log that ends before it was cut or lost. */
static enum status check_log(struct group *g, const struct plog_state *log, struct err *err)
{
    slot_no applied = tablet_applied(g->tablet);

    if (applied + 1 >= log->first && applied <= log->last && log->chosen <= log->last)
        return ST_OK;
    return err_set(
        err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
        "group %llu has applied slot %llu and knows %llu as chosen, but its log holds %llu to %llu",
        (unsigned long long)g->number, (unsigned long long)applied, (unsigned long long)log->chosen,
        (unsigned long long)log->first, (unsigned long long)log->last);
}

/* One that has left applies what came before that all the same: other tablets here may have been split off by it. */
static void recall_part(struct group *g, const node_id *founders, size_t n_founders,
                        const struct plog_state *log)
{
    node_id self = g->store->o.node;

    for (size_t i = 0; i < n_founders; i++)
        g->opened.was_member |= founders[i] == self;
    for (size_t i = 0; i < log->n_entries; i++) {
        const struct paxos_entry *e = &log->entries[i];
        struct rd r = rd_of(e->payload);
        const struct paxos_member *m;
        struct paxos_config c;

        if (e->kind != PAXOS_ENTRY_CONFIG || e->slot >= log->hard.config_slot ||
            !paxos_config_decode(&r, &c) || (m = paxos_config_find(&c, self)) == NULL)
            continue;
        g->opened.was_member = true;
        g->opened.was_witness = m->witness;
    }
}

enum status group_open(struct store *s, struct worker *w, group_id number,
                       const struct group_first *first, struct group **out, struct err *err)
{
    struct group *g = xcalloc(1, sizeof *g);
    struct plog_state log = {0};
    struct tablet_host host;
    node_id founders[PAXOS_VOTERS_MAX];
    size_t n_founders;
    enum status st;
    slot_no knows; /* as chosen */
    bool ahead;

    g->number = number;
    g->store = s;
    g->worker = w;
    pthread_mutex_init(&g->mu, NULL);
    g->shard = worker_assign_shard(w);
    g->mem = &g->shard->mem;
    TRY(plog_voters(s->engine, number,
                    &(struct plog_origin){.voters = first->voters,
                                          .n_voters = first->n_voters,
                                          .parent = first->parent,
                                          .born = first->born},
                    founders, &n_founders, err));
    TRY(tablet_open(s->engine, number, &g->tablet, err));
    host = group_host(g);
    tablet_set_host(g->tablet, &host);
    if (first->range != NULL)
        tablet_begin_with(g->tablet, first->range);
    TRY(plog_load(s->log, number, &log, err));
    g->view.apply =
        log.first - 1; /* what is dropped was applied, by whatever the tablet was then */
    ahead = is_ahead_of_log(g, &log);
    if (!tablet_usable(g->tablet)) {
        atomic_store(&g->install, GROUP_INSTALL_GRANTED);
    } else if (!ahead) {
        TRY(check_log(g, &log, err));
        g->view.apply = tablet_applied(g->tablet);
        atomic_store(&g->checkpointed, g->view.apply); /* E2: it came from one */
    }
    /* That a child was born of it says that the split was chosen. */
    log.chosen = store_had_child(s, number) > log.chosen ? store_had_child(s, number) : log.chosen;
    knows = !ahead && log.chosen > g->view.apply ? log.chosen : g->view.apply;
    g->paxos = make_paxos(g, founders, n_founders, &log, knows);
    g->log_last = log.last;
    g->log_chosen = log.chosen;
    recall_part(g, founders, n_founders, &log);
    g->led_mono = store_mono(s);
    g->opened.promised = log.hard.promised;
    g->opened.last =
        ahead && tablet_base(g->tablet).slot > log.last ? tablet_base(g->tablet).slot : log.last;
    atomic_store(&g->last, log.last);
    atomic_store(&g->drop_agreed, log.first - 1);
    atomic_store(&g->bytes_logged, log.bytes);
    if (ahead)
        TRY(group_take_installed(g, err));
    group_watch_frozen(g);
    log_event(s->o.log, LOG_INFO, "group.open",
              "group=%llu first=%llu last=%llu applied=%llu promised=%llu.%u",
              (unsigned long long)number, (unsigned long long)log.first,
              (unsigned long long)log.last, (unsigned long long)tablet_applied(g->tablet),
              (unsigned long long)log.hard.promised.round, log.hard.promised.node);
    *out = g;
    g = NULL;
out:
    plog_state_fini(&log);
    group_close(g);
    return st;
}

void group_close(struct group *g)
{
    if (g == NULL)
        return;
    free(g->claimed);
    sweep_free(g->sweep);
    paxos_free(g->paxos);
    tablet_close(g->tablet);
    maintenance_free(g->maintenance);
    free(g->held);
    free(g->vouched);
    buf_fini(&g->payload);
    pthread_mutex_destroy(&g->mu);
    free(g);
}

void group_set_upcalls(struct group *g, const struct group_upcalls *up)
{
    g->up = *up;
}

void group_set_owner(struct group *g, void *owner)
{
    g->owner = owner;
}

void *group_owner(const struct group *g)
{
    return g->owner;
}

void group_stay_awake(struct group *g)
{
    paxos_stay_awake(g->paxos);
    g->awake = true;
}

/* Any thread. */

/* What keeps the group going is a few bytes, which the reserve has room for: without it there would be no reads either. */
static enum status check_disks(const struct group *g, const struct command *c, struct err *err)
{
    if (store_read_only(g->store) && !(c->upkeep && store_has_reserve(g->store)))
        (void)err_set(err, ST_REJECT, SQLSTATE_DISK_FULL,
                      "node %u is out of disk space and is rejecting writes", g->store->o.node);
    else if (atomic_load_explicit(&g->disks_low, memory_order_relaxed) && !c->upkeep)
        (void)err_set(err, ST_REJECT, SQLSTATE_DISK_FULL,
                      "too few nodes of tablet %llu have disk space for more writes",
                      (unsigned long long)g->number);
    else
        return ST_OK;
    return err_hint(err, "To free space, DROP or TRUNCATE a table and then run ALTER CLUSTER "
                         "PURGE DROPPED, or discard old row versions with ALTER TABLE ... SET "
                         "(history = '1s').");
}

enum status group_propose(struct group *g, struct command *c, struct err *err)
{
    bool wake = false;
    enum status st = ST_OK;

    if (c->body.len > GROUP_BODY_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a command of %zu bytes exceeds the limit of %d", c->body.len,
                       GROUP_BODY_MAX);
    TRY(check_disks(g, c, err));
    pthread_mutex_lock(&g->mu);
    if (c->term == 0 || c->term != g->open_term) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                     "node %u is no longer the leader of tablet %llu in term %llu",
                     g->store->o.node, (unsigned long long)g->number, (unsigned long long)c->term);
    } else if (g->queue.n >= GROUP_QUEUE_MAX) {
        st = err_set(err, ST_RETRY, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                     "%d commands are already queued for tablet %llu", GROUP_QUEUE_MAX,
                     (unsigned long long)g->number);
    } else {
        ASSERT(c->ts > g->queued_ts); /* M1 */
        g->queued_ts = c->ts;
        command_push(&g->queue, c);
        g->n_lazy += c->lazy;
        wake = g->queue.n == 1 || g->queue.n == g->call_at ||
               (!c->lazy && g->queue.n == g->n_lazy + 1);
    }
    pthread_mutex_unlock(&g->mu);
    /* The first one wakes, and the one that fills a slot that is being gathered; nobody else needs to. */
    if (wake && c->quiet)
        worker_note(g);
    else if (wake)
        worker_offer(g->worker, g);
out:
    return st;
}

void group_hurry(struct group *g)
{
    if (!atomic_load(&g->dawdles) || atomic_exchange(&g->hurried, true))
        return;
    worker_call(g->worker, g);
}

void group_await_apply(struct group *g)
{
    int64_t now = store_mono(g->store);

    if (atomic_exchange(&g->awaited_until, now + GROUP_AWAITED_MS * (int64_t)NS_PER_MS) <= now)
        worker_call(g->worker, g);
}

/* A group that is only read becomes quiescent again at once, so each read would wake the worker. */
static bool is_time_to_wake(struct group *g)
{
    enum { WAKE_EVERY_MS = 20 };
    int64_t now = store_mono(g->store);

    if (now < atomic_load_explicit(&g->next_wake_mono, memory_order_relaxed))
        return false;
    atomic_store_explicit(&g->next_wake_mono, now + WAKE_EVERY_MS * (int64_t)NS_PER_MS,
                          memory_order_relaxed);
    return true;
}

tstamp group_lease_end(struct group *g, uint64_t term)
{
    tstamp end;

    if (term == 0 || atomic_load(&g->term) != term)
        return 0;
    if (atomic_load_explicit(&g->resting, memory_order_relaxed) && is_time_to_wake(g))
        worker_call(g->worker, g); /* its lease will hold again soon */
    end = atomic_load(&g->lease_end);
    /* Read again: the end may be the next term's. */
    return atomic_load(&g->term) == term ? end : 0;
}

void group_urge(struct group *g)
{
    bool waits;

    pthread_mutex_lock(&g->mu);
    waits = g->queue.head != NULL;
    pthread_mutex_unlock(&g->mu);
    if (!waits && !atomic_load(&g->untold))
        return;
    atomic_store(&g->urged, true);
    worker_call(g->worker, g);
}

uint64_t group_term(struct group *g)
{
    return atomic_load(&g->term);
}

node_id group_leader(struct group *g)
{
    return atomic_load(&g->leader);
}

bool group_is_member(struct group *g)
{
    return !atomic_load(&g->left) && tablet_applied(g->tablet) > 0;
}

bool group_outruns(struct group *g)
{
    return atomic_load_explicit(&g->outrun, memory_order_relaxed);
}

struct tablet *group_tablet(struct group *g)
{
    return g->tablet;
}

bool group_keeps(struct group *g, tstamp t, struct bytes start, struct bytes end)
{
    return tablet_keeps(g->tablet, t, start, end);
}

tstamp group_horizon_in(struct group *g, struct bytes start, struct bytes end)
{
    struct horizons *h = tablet_horizons(g->tablet);
    tstamp ts = horizons_most(h, start, end);

    free(h);
    return ts;
}

tstamp group_horizon(struct group *g)
{
    return tablet_horizon(g->tablet);
}

tstamp group_gc_due(struct group *g)
{
    return atomic_load(&g->gc_due);
}

group_id group_number(const struct group *g)
{
    return g->number;
}

bool group_in_the_way(struct group *g)
{
    return atomic_load(&g->in_the_way);
}

bool group_is_over(const struct group *g)
{
    return atomic_load(&g->over);
}

void group_describe(struct group *g, struct group_report *out)
{
    pthread_mutex_lock(&g->mu);
    *out = g->report;
    pthread_mutex_unlock(&g->mu);
    out->group = g->number;
    out->applied = tablet_applied(g->tablet);
    out->applied_ts = tablet_applied_ts(g->tablet);
    out->witness = tablet_is_witness(g->tablet);
}

void group_describe_peers(struct group *g, struct group_peers *out)
{
    pthread_mutex_lock(&g->mu);
    *out = g->peers;
    pthread_mutex_unlock(&g->mu);
}

/* Leadership, on the worker. */

void group_hear_leader(struct group *g, struct ballot ballot)
{
    if (ballot_cmp(ballot, g->heard) <= 0)
        return;
    g->heard = ballot;
    if (ballot_cmp(ballot, g->view.ballot) > 0)
        atomic_store_explicit(&g->leader, ballot.node, memory_order_relaxed);
}

void group_lead_if_ready(struct group *g)
{
    tstamp floor = tablet_applied_ts(g->tablet);

    if (g->won_term == 0 || g->stage != GROUP_SERVING ||
        (tablet_applied(g->tablet) < g->won_slot && !MUTATED(serve_before_recovered)))
        return;
    ASSERT(g->up_term == 0 && g->flight.head == NULL);
    g->up_term = g->won_term;
    g->won_term = 0;
    pthread_mutex_lock(&g->mu);
    ASSERT(g->queue.head == NULL);
    g->open_term = g->up_term;
    g->queued_ts = floor > g->view.lease_start ? floor : g->view.lease_start;
    pthread_mutex_unlock(&g->mu);
    atomic_store(&g->lease_end, g->view.lease_end);
    atomic_store(&g->term, g->up_term);
    log_event(g->store->o.log, LOG_INFO, "group.leading", "group=%llu term=%llu slot=%llu",
              (unsigned long long)g->number, (unsigned long long)g->up_term,
              (unsigned long long)g->won_slot);
    if (g->awake)
        worker_herald(g->worker);
    if (g->up.leading != NULL)
        g->up.leading(g->up.arg, g->up_term, g->view.lease_start, floor);
}

void group_shut_term(struct group *g)
{
    struct command_list queue;
    struct command *c;

    atomic_store(&g->term, 0);
    atomic_store(&g->lease_end, 0);
    pthread_mutex_lock(&g->mu);
    g->open_term = 0;
    queue = g->queue;
    g->queue = (struct command_list){0};
    g->n_lazy = 0;
    pthread_mutex_unlock(&g->mu);
    g->gather_mono =
        0; /* nothing waits any more: its time must not wake the worker again and again */
    while ((c = command_pop(&queue)) != NULL)
        c->done(c, ST_RETRY);
}

/* What waits in the queue is surely not chosen; of what is under way nobody knows. */
static void fail_all(struct group *g)
{
    struct command *c;

    group_shut_term(g);
    while ((c = command_pop(&g->flight)) != NULL)
        c->done(c, MUTATED(lost_means_never) ? ST_RETRY : ST_UNKNOWN);
    g->done_wake_mono = 0;
    g->wait_slot = 0;
}

void group_tell_lost(struct group *g, const char *why)
{
    uint64_t term = g->up_term;

    g->up_term = 0;
    g->yield_mono = 0;
    if (term == 0)
        return;
    log_event(g->store->o.log, LOG_INFO, "group.lost", "group=%llu term=%llu why=%s",
              (unsigned long long)g->number, (unsigned long long)term, why);
    if (g->up.lost != NULL)
        g->up.lost(g->up.arg, term);
}

void group_settle_role(struct group *g)
{
    if (g->lost) {
        g->lost = false;
        g->won_term = 0;
        fail_all(g);
        group_tell_lost(g, "leadership");
    }
    if (g->won) {
        g->won = false;
        g->won_term = g->view.ballot.round; /* no two leaderships of a node share a round */
        g->won_slot = g->view.chosen;
        group_lead_if_ready(g);
    }
}

/* Stopping. */

void group_abandon(struct group *g)
{
    group_refuse_asks(g);
    fail_all(g);
    group_tell_lost(g, "stop");
}

void group_end(struct group *g)
{
    if (atomic_load(&g->over))
        return;
    atomic_store(&g->over, true);
    group_refuse_asks(g);
    fail_all(g);
    group_tell_lost(g, "merge");
    g->shard->roster.n_wanting -= g->view.role != PAXOS_FOLLOWER;
    g->view = (struct group_view){.role = PAXOS_FOLLOWER, .wake_mono = INT64_MAX, .rests = true};
    g->won = g->lost = false;
    g->won_term = 0;
    g->stage = GROUP_GONE;
    g->n_behind = g->n_held = 0;
    g->load.node = 0;
    atomic_store(&g->leader, 0);
    registry_displace(g->store->groups, g);
    payload_budget_recount(g);
    group_trim(g);
    paxos_free(g->paxos);
    g->paxos = NULL;
}

static void release(struct group *g, uint64_t term)
{
    struct paxos_in in = {.kind = PAXOS_IN_RELEASE};

    if (term != 0 && g->up.promised != NULL)
        in.used = g->up.promised(g->up.arg, term);
    g->stage = GROUP_RELEASING;
    group_step(g, &in);
    group_settle_role(g);
}

void group_retire(struct group *g)
{
    uint64_t term = g->up_term;

    g->retires = true;
    if (g->stage == GROUP_SERVING && term != 0 && !group_yield(g, YIELD_REQUIRED))
        return;
    if (g->stage <= GROUP_HANDING_OVER) {
        g->stage = GROUP_RETIRING;
        group_shut_term(g);
    }
    if (g->stage == GROUP_RETIRING && g->flight.head == NULL) {
        group_tell_lost(g, "stop");
        release(g, term);
    }
    if (g->stage == GROUP_RELEASING && g->view.released)
        g->stage = GROUP_GONE;
}

bool group_gone(const struct group *g)
{
    return g->stage == GROUP_GONE;
}
