/*
 * origins.h - a uniform sample of the gateways whose locks and commits a tablet has served.
 *
 * Noting takes no mutex. A request that races with origins_take() may count for the wrong window,
 * which does no harm. Threads: origins_take() one at a time, origins_note() any.
 */
#ifndef MRD_TXN_CORE_ORIGINS_H
#define MRD_TXN_CORE_ORIGINS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum { ORIGINS_SAMPLED = 64 };

struct origins { /* zeroed memory is fine */
    _Atomic uint32_t n_seen;
    _Atomic uint32_t gateways[ORIGINS_SAMPLED];
};

void origins_note(struct origins *o, uint32_t gateway);
/* Copies the sample of the requests since the last call, and returns its size. */
size_t origins_take(struct origins *o, uint32_t out[static ORIGINS_SAMPLED]);

#endif
