#include "storage/shard.h"

#include "base/check.h"
#include "storage/apply_round.h"
#include "storage/store_int.h"

/* Rough costs, which only decide whether another thread is worth waking. */
enum { STEP_US = 2, APPLY_SLOT_US = 4, APPLY_BYTES_PER_US = 64 };

struct shard *shard_new(struct store *s, size_t n_shards)
{
    struct shard *sh = xcalloc(1, sizeof *sh);

    sh->store = s;
    sh->apply_round = apply_round_new(s);
    /* Simulated groups are few, so they get no burst. */
    sh->elections.burst = s->o.hand == NULL ? (unsigned)(ELECTIONS_BURST / n_shards) : 0;
    sh->elections.n_others = (unsigned)n_shards - 1;
    arena_init(&sh->mem, 0);
    arena_init(&sh->step_mem, 0);
    arena_init(&sh->message_mem, 0);
    return sh;
}

void shard_free(struct shard *sh)
{
    if (sh == NULL)
        return;
    apply_round_free(sh->apply_round);
    roster_fini(&sh->roster);
    shard_payloads_fini(&sh->payloads);
    log_batch_fini(&sh->batch);
    arena_fini(&sh->mem);
    arena_fini(&sh->step_mem);
    arena_fini(&sh->message_mem);
    ARRAY_FINI(&sh->messages);
    ARRAY_FINI(&sh->exclusive);
    free(sh);
}

void shard_post(struct group *g, const struct paxos_msg *m)
{
    struct shard *sh = g->shard;
    struct shard_message *posted = ARRAY_PUSH(&sh->messages);
    size_t size = m->n_entries * sizeof *m->entries;

    *posted = (struct shard_message){g, *m};
    if (size > 0)
        posted->msg.entries = memcpy(arena_alloc(&sh->message_mem, size), m->entries, size);
}

size_t shard_step_cost(const struct shard *sh, struct shard_events events)
{
    const struct roster *r = &sh->roster;
    size_t n_steps = sh->messages.n + r->n_active + atomic_load(&r->n_called);

    if (events.has_synced)
        n_steps += r->n_writing;
    if (events.has_support_moved)
        n_steps += r->timers.n;
    return n_steps * STEP_US;
}

static void step_messages(struct shard *sh)
{
    for (size_t i = 0; i < sh->messages.n; i++) {
        const struct shard_message *m = &sh->messages.items[i];

        ASSERT(!group_is_over(m->to)); /* groups end only in the exclusive phase */
        roster_activate(&sh->roster, m->to);
        group_on_message(m->to, &m->msg);
    }
    sh->messages.n = 0;
    arena_reset(&sh->message_mem);
}

static void step_synced(struct roster *r)
{
    size_t n = r->n_writing, kept = 0;

    for (size_t i = 0; i < n; i++) {
        struct group *g = r->writing[i];

        roster_activate(r, g);
        group_on_durable(g); /* it may write again: then it stays where it is */
        g->writing = g->durable_seen < g->write_last;
        if (g->writing)
            r->writing[kept++] = g;
    }
    r->n_writing = kept;
}

static void tick_groups(struct shard *sh, bool has_support_moved)
{
    struct roster *r = &sh->roster;
    size_t n_asleep;
    struct group *g;

    while (has_support_moved && (n_asleep = r->timers.n) > 0) {
        roster_activate(r, (struct group *)((char *)r->timers.heap[n_asleep - 1] -
                                            offsetof(struct group, timer)));
    }
    for (size_t i = 0; i < r->n_active; i++)
        group_tick(r->active[i], has_support_moved);
    while ((g = roster_next_called(r)) != NULL) {
        roster_activate(r, g);
        group_tick(g, g->view.rests); /* what it knows of its lease may be old */
    }
    while ((g = roster_next_due(r, store_mono(sh->store))) != NULL)
        group_tick(g, false);
}

static void start_elections(struct shard *sh)
{
    int64_t mono = store_mono(sh->store);

    for (struct election_entry *e; (e = election_queue_next(&sh->elections, mono)) != NULL;) {
        struct group *g = (struct group *)((char *)e - offsetof(struct group, election));

        roster_activate(&sh->roster, g);
        group_tick(g, true);
    }
}

/* Takes the first slot that waits as typical of all. */
static size_t work_cost_of(const struct group *g)
{
    slot_no applied = tablet_applied(g->tablet);
    size_t bytes;

    if (g->view.apply <= applied || g->is_deferring)
        return STEP_US;
    bytes = paxos_payload(g->paxos, applied + 1).len;
    return (size_t)(g->view.apply - applied) * (APPLY_SLOT_US + bytes / APPLY_BYTES_PER_US);
}

void shard_step(struct shard *sh, struct shard_events events)
{
    struct roster *r = &sh->roster;

    sh->n_proposing = sh->work_cost = 0;
    step_messages(sh);
    if (events.has_synced)
        step_synced(r);
    tick_groups(sh, events.has_support_moved);
    start_elections(sh);
    for (size_t i = 0; i < r->n_active; i++) {
        struct group *g = r->active[i];

        group_output(g);
        sh->work_cost += work_cost_of(g);
        if (group_has_exclusive_work(g))
            *ARRAY_PUSH(&sh->exclusive) = g;
    }
}

void shard_work_exclusively(struct shard *sh)
{
    for (size_t i = 0; i < sh->exclusive.n; i++)
        group_work_exclusively(sh->exclusive.items[i]);
    sh->exclusive.n = 0;
}

void shard_work(struct shard *sh)
{
    struct roster *r = &sh->roster;
    size_t n = r->n_active, kept = 0;

    for (size_t i = 0; i < n; i++)
        group_begin_work(r->active[i]);
    apply_round_run(sh->apply_round, r->active, n);
    for (size_t i = 0; i < n; i++) {
        struct group *g = r->active[i];
        int64_t wake = group_end_work(g);

        if (group_is_busy(g))
            r->active[kept++] = g;
        else if (group_may_rest(g))
            roster_rest(r, g);
        else
            roster_sleep(r, g, wake);
    }
    ASSERT(r->n_active == n); /* groups are created only between the parallel phases */
    r->n_active = kept;
}

bool shard_is_busy(const struct shard *sh)
{
    return sh->roster.n_active > 0 || sh->messages.n > 0;
}

int64_t shard_wake_mono(const struct shard *sh)
{
    int64_t timer = roster_wake(&sh->roster), election = election_queue_wake(&sh->elections);

    return timer < election ? timer : election;
}
