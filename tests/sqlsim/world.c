/* One run: clients work during faults, and all that they got is checked. */
#include "tests/sqlsim/world.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

enum { FAULTS_MS = 8000, CATCH_UP_MS = 40000, CLIENTS_MAX = 16 };

struct clients {
    struct client items[CLIENTS_MAX];
    size_t n;
};

void world_fail(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    printf("FAILED: ");
    (void)vprintf(format, args);
    printf("\n");
    va_end(args);
    _exit(1);
}

void world_trace(const struct world *w, const char *format, ...)
{
    va_list args;

    if (!w->traces)
        return;
    va_start(args, format);
    (void)fprintf(stderr, "%" PRId64 " ", fibers_now());
    (void)vfprintf(stderr, format, args);
    (void)fputc('\n', stderr);
    va_end(args);
}

int world_pick(struct world *w, int n)
{
    return (int)rng_below(&w->rng, (uint64_t)n);
}

void world_pause(struct world *w, int64_t at_most_ns)
{
    mono_sleep_until(mono_now() + rng_between(&w->rng, at_most_ns / 16, at_most_ns));
}

bool world_wants_more(const struct world *w, const char *consumer, tstamp position)
{
    if (w->goal == 0)
        return true;
    if (position < w->goal && fibers_now() > w->goal + MS(CATCH_UP_MS))
        world_fail("%s does not catch up: it stays at %" PRId64, consumer, position);
    return position < w->goal;
}

static struct profile choose_profile(struct world *w)
{
    struct profile p = {.outage_ns = MS(1500), .loss = 0.02};

    p.clock_bound_ns = world_pick(w, 3) == 0 ? MS(10) : 200 * NS_PER_US;
    p.delay_max_ns = world_pick(w, 2) == 0 ? MS(30) : MS(2);
    p.fault_gap_ns = world_pick(w, 3) == 0 ? MS(3000) : MS(1000);
    p.think_ns = world_pick(w, 3) == 0 ? MS(60) : MS(250);
    p.short_logs = world_pick(w, 2) == 0;
    p.toggles_by_option = world_pick(w, 3) == 0;
    p.outlasts_slot_lock = world_pick(w, 6) == 0;
    /* Enough for a transaction to go ahead as intents, or to exceed the decoder's buffer. */
    p.pad_bytes = world_pick(w, 4) != 0 ? 0 : world_pick(w, 6) != 0 ? 60000 : 600000;
    return p;
}

static void start_clients(struct world *w, struct clients *list, void *(*run)(void *), int count)
{
    for (int i = 0; i < count; i++) {
        struct client *c = &list->items[list->n++];

        ASSERT(list->n <= CLIENTS_MAX);
        *c = (struct client){.world = w, .number = i};
        if (pthread_create(&c->thread, NULL, run, c) != 0)
            abort();
    }
}

static void join_clients(const struct clients *list)
{
    for (size_t i = 0; i < list->n; i++)
        pthread_join(list->items[i].thread, NULL);
}

static void report(const struct world *w)
{
    size_t n_commits = 0, n_events[2] = {0}, n_heard = 0;

    for (size_t i = 0; i < w->commits.n; i++)
        n_commits += w->commits.items[i]->outcome == OUTCOME_COMMITTED;
    for (size_t i = 0; i < w->batches.n; i++)
        n_events[w->batches.items[i]->from_slot] += w->batches.items[i]->n;
    for (size_t i = 0; i < w->listeners.n; i++)
        n_heard += w->listeners.items[i]->n;
    printf("commits=%zu catalog_versions=%u events=%zu replicated=%zu notifications=%zu kills=%u "
           "transfers=%u splits=%u merges=%u slot_busy=%u too_old=%u changes_off=%u "
           "hash=%016" PRIx64 "\n",
           n_commits, w->counts.versions, n_events[0], n_events[1], n_heard, w->counts.kills,
           w->counts.transfers, w->counts.splits, w->counts.merges, w->counts.slots_busy,
           w->counts.too_old, w->counts.refusals, fibers_hash());
}

static struct world *world_new(uint64_t seed, bool traces)
{
    struct world *w = xcalloc(1, sizeof *w);

    w->traces = traces;
    rng_seed(&w->rng, seed);
    arena_init(&w->mem, 0);
    fibers_start(~seed, world_pick(w, 2) == 0 ? 0.02 : 0.001);
    w->profile = choose_profile(w);
    return w;
}

void world_run_changes(uint64_t seed, bool traces)
{
    struct world *w = world_new(seed, traces);
    struct clients writers = {0}, consumers = {0};

    nodes_start(w);
    writers_create_tables(w);
    slots_create_shared(w);
    start_clients(w, &writers, writers_write, 3);
    start_clients(w, &writers, writers_change_schema, 1);
    start_clients(w, &writers, writers_split_and_merge, 1);
    start_clients(w, &consumers, streams_poll, 3);
    start_clients(w, &consumers, streams_watch, 2);
    start_clients(w, &consumers, slots_consume, 4);
    start_clients(w, &consumers, listeners_listen, 3);
    nodes_disturb(w, MS(FAULTS_MS));
    w->writers_end = true;
    join_clients(&writers);
    writers_commit_last(w);
    join_clients(&consumers);
    truth_collect(w);
    for (size_t i = 0; i < w->batches.n; i++)
        check_batch(w, w->batches.items[i]);
    listeners_check(w);
    report(w);
}

void world_run_batches(uint64_t seed, bool traces)
{
    struct world *w = world_new(seed, traces);
    struct clients clients = {0};

    w->profile.has_frontends = true;
    w->profile.outlasts_slot_lock = false;
    w->profile.outage_ns = world_pick(w, 2) == 0 ? MS(6000) : MS(1500);
    w->profile.loss = world_pick(w, 2) == 0 ? 0.2 : 0.02;
    w->profile.repeats_messages = world_pick(w, 2) == 0;
    nodes_start(w);
    chains_create(w);
    start_clients(w, &clients, batches_send, BATCH_CLIENTS);
    start_clients(w, &clients, chains_reshape, 1);
    nodes_disturb(w, MS(FAULTS_MS));
    w->writers_end = true;
    join_clients(&clients);
    chains_check(w);
}
