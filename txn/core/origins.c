#include "txn/core/origins.h"

#include "base/hash.h"

/* Reservoir sampling: request n replaces a random one of the n + 1 so far, if that is sampled. */
void origins_note(struct origins *o, uint32_t gateway)
{
    uint64_t n = atomic_fetch_add_explicit(&o->n_seen, 1, memory_order_relaxed);
    uint64_t at = n < ORIGINS_SAMPLED ? n : (hash_add(hash_add(0, n), n) >> 32) * (n + 1) >> 32;

    if (at < ORIGINS_SAMPLED)
        atomic_store_explicit(&o->gateways[at], gateway, memory_order_relaxed);
}

size_t origins_take(struct origins *o, uint32_t out[static ORIGINS_SAMPLED])
{
    size_t n = atomic_load_explicit(&o->n_seen, memory_order_relaxed);

    if (n > ORIGINS_SAMPLED)
        n = ORIGINS_SAMPLED;
    for (size_t i = 0; i < n; i++)
        out[i] = atomic_load_explicit(&o->gateways[i], memory_order_relaxed);
    atomic_store_explicit(&o->n_seen, 0, memory_order_relaxed);
    return n;
}
