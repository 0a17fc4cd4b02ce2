#include "storage/payload_budget.h"

#include "base/check.h"
#include "base/mutant.h"
#include "storage/shard_set.h"
#include "storage/store_int.h"

enum { ENTRY_OVERHEAD = 64 }; /* the allocator's header, and a run with its spare capacity */

void payload_budget_fini(struct payload_budget *b)
{
    ARRAY_FINI(&b->runs);
}

void shard_payloads_fini(struct shard_payloads *p)
{
    ARRAY_FINI(&p->appended);
    ARRAY_FINI(&p->waiting);
}

void payload_budget_append(struct group *g, size_t n_entries, size_t bytes)
{
    struct shard *sh = g->shard;

    ASSERT(n_entries > 0 && n_entries <= g->log_last);
    if (g->payloads.evict_through > g->log_last - n_entries) /* the log was cut */
        g->payloads.evict_through = g->log_last - n_entries;
    *ARRAY_PUSH(&sh->payloads.appended) =
        (struct payload_run){g, g->log_last, bytes + n_entries * ENTRY_OVERHEAD};
    sh->batch.payload_bytes += bytes;
    atomic_fetch_add(&g->store->payloads.pending, bytes);
}

void payload_budget_synced(struct payload_budget *b, size_t bytes)
{
    size_t before = atomic_fetch_sub(&b->pending, bytes);

    ASSERT(before >= bytes);
}

/* A backlog whose apply is blocked, as by intents or a full disk, may stay for long. */
static size_t unapplied_bytes(const struct group *g)
{
    size_t bytes = 0;

    if (g->up_term == 0 || g->apply_wake_mono != 0 || MUTATED(unapplied_payloads_uncounted))
        return 0;
    for (slot_no slot = tablet_applied(g->tablet) + 1; slot <= g->view.apply; slot++)
        bytes += paxos_payload(g->paxos, slot).len;
    return bytes;
}

void payload_budget_recount(struct group *g)
{
    size_t bytes = unapplied_bytes(g);

    if (bytes == g->payloads.unapplied)
        return;
    atomic_fetch_add(&g->store->payloads.pending, bytes - g->payloads.unapplied); /* may wrap */
    g->payloads.unapplied = bytes;
}

static bool has_room(const struct payload_budget *b)
{
    return atomic_load_explicit(&b->pending, memory_order_relaxed) < b->bytes ||
           MUTATED(proposals_ignore_budget);
}

bool payload_budget_admits(struct group *g)
{
    /* The catalog's group carries the leases and heartbeats that keep the cluster running. */
    if (g->awake || has_room(&g->store->payloads))
        return true;
    if (!g->payloads.is_waiting)
        *ARRAY_PUSH(&g->shard->payloads.waiting) = g;
    g->payloads.is_waiting = true;
    return false;
}

static void evict_oldest(struct payload_budget *b)
{
    const struct payload_run *run = &b->runs.items[b->oldest++];
    struct group *g = run->group;

    b->run_bytes -= run->bytes;
    if (g->paxos == NULL)
        return;
    g->payloads.evict_through = run->last;
    paxos_evict(g->paxos, run->last);
}

static void activate_waiting(struct shard_payloads *p)
{
    for (size_t i = 0; i < p->waiting.n; i++) {
        p->waiting.items[i]->payloads.is_waiting = false;
        worker_take(p->waiting.items[i]);
    }
    p->waiting.n = 0;
}

void payload_budget_end_round(struct payload_budget *b, struct shard_set *shards)
{
    for (size_t i = 0; i < shards->n; i++) {
        struct shard_payloads *p = &shards->shards[i]->payloads;

        for (size_t k = 0; k < p->appended.n; k++) {
            *ARRAY_PUSH(&b->runs) = p->appended.items[k];
            b->run_bytes += p->appended.items[k].bytes;
        }
        p->appended.n = 0;
        if (has_room(b))
            activate_waiting(p);
    }
    while (b->run_bytes > b->bytes)
        evict_oldest(b);
    if (b->oldest > b->runs.n / 2) {
        b->runs.n -= b->oldest;
        memmove(b->runs.items, b->runs.items + b->oldest, b->runs.n * sizeof *b->runs.items);
        b->oldest = 0;
    }
}
