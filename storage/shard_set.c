#include "storage/shard_set.h"

#include "base/check.h"
#include "base/fork_join.h"
#include "base/rpc_batch.h"
#include "storage/store_int.h"

/* The time that other threads must save for a phase to run in parallel. ThreadSanitizer finds
 * races only between threads, so under it any work is enough. */
#ifdef __SANITIZE_THREAD__
enum { PARALLEL_MIN_US = 1 };
#else
enum { PARALLEL_MIN_US = 40 };
#endif

void shard_set_init(struct shard_set *set, struct store *s)
{
    ASSERT(s->o.workers >= 1 && s->o.workers <= STORE_WORKERS_MAX);
    *set = (struct shard_set){.store = s, .n = s->o.workers};
    for (size_t i = 0; i < set->n; i++)
        set->shards[i] = shard_new(s, set->n);
    set->threads = fork_join_new(s->o.hand != NULL ? 0 : s->o.workers - 1, "mrd-shard");
}

void shard_set_fini(struct shard_set *set)
{
    fork_join_free(set->threads);
    for (size_t i = 0; i < set->n; i++)
        shard_free(set->shards[i]);
}

/* In turn, so that the tablets of one table, which are created together, get different threads. */
struct shard *shard_set_assign(struct shard_set *set)
{
    return set->shards[set->n_assigned++ % set->n];
}

struct phase {
    struct shard_set *set;
    void (*run)(struct shard *sh, struct shard_events events);
    size_t total_cost, largest_cost;
};

static void add_cost(struct phase *p, size_t cost)
{
    p->total_cost += cost;
    if (cost > p->largest_cost)
        p->largest_cost = cost;
}

static void run_shard(void *arg, size_t index)
{
    struct phase *p = arg;

    rpc_batch_begin();
    p->run(p->set->shards[index], p->set->events);
    rpc_batch_end();
}

static void run_phase(struct phase *p)
{
    struct shard_set *set = p->set;
    const struct store_metrics *m = &set->store->m;
    int64_t began;

    if (p->total_cost - p->largest_cost < PARALLEL_MIN_US) {
        for (size_t i = 0; i < set->n; i++)
            p->run(set->shards[i], set->events);
        return;
    }
    began = store_mono(set->store);
    metric_add(m->worker_parallel_tasks,
               (int64_t)fork_join_run(set->threads, run_shard, p, set->n));
    metric_add(m->worker_parallel_ns, store_mono(set->store) - began);
    if (set->store->o.hand == NULL)
        rpc_batch_begin(); /* a task on this thread has ended the round's batch */
}

size_t shard_set_step(struct shard_set *set, struct shard_events events)
{
    struct phase p = {.set = set, .run = shard_step};
    size_t n_proposing = 0;

    set->events = events;
    for (size_t i = 0; i < set->n; i++)
        add_cost(&p, shard_step_cost(set->shards[i], events));
    run_phase(&p);
    for (size_t i = 0; i < set->n; i++)
        n_proposing += set->shards[i]->n_proposing;
    return n_proposing;
}

static void work(struct shard *sh, struct shard_events events)
{
    (void)events;
    shard_work(sh);
}

void shard_set_work(struct shard_set *set)
{
    struct phase p = {.set = set, .run = work};

    for (size_t i = 0; i < set->n; i++) {
        shard_work_exclusively(set->shards[i]);
        add_cost(&p, set->shards[i]->work_cost);
    }
    run_phase(&p);
}

void shard_set_take_writes(struct shard_set *set, struct log_batch *out)
{
    for (size_t i = 0; i < set->n; i++)
        log_batch_move(out, &set->shards[i]->batch);
}

size_t shard_set_count_quiescent(const struct shard_set *set)
{
    size_t n = 0;

    for (size_t i = 0; i < set->n; i++)
        n += set->shards[i]->roster.n_resting;
    return n;
}

bool shard_set_wants_support(const struct shard_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        if (set->shards[i]->roster.n_wanting > 0)
            return true;
    return false;
}

bool shard_set_is_busy(const struct shard_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        if (shard_is_busy(set->shards[i]))
            return true;
    return false;
}

int64_t shard_set_wake_mono(const struct shard_set *set)
{
    int64_t wake = INT64_MAX;

    for (size_t i = 0; i < set->n; i++) {
        int64_t own = shard_wake_mono(set->shards[i]);

        wake = own < wake ? own : wake;
    }
    return wake;
}
