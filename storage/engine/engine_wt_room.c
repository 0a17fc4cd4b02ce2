#include "storage/engine/engine_wt_room.h"

#include <time.h>

#include "base/clock.h"
#include "storage/engine/engine_wt_cache.h"

enum { READERS_WAIT_NS = 200 * NS_PER_MS };

static void look_at_cache(struct wt_room *r, int64_t now)
{
    uint64_t dirty, used, tight = r->cache_bytes * DIRTY_TIGHT / 100;

    if (pthread_mutex_trylock(&r->mu) != 0)
        return;                                     /* somebody is looking */
    if (r->statistics->reset(r->statistics) == 0) { /* gathers anew */
        dirty = wt_statistic(r->statistics, WT_STAT_CONN_CACHE_BYTES_DIRTY);
        used = wt_statistic(r->statistics, WT_STAT_CONN_CACHE_BYTES_INUSE);
        atomic_store_explicit(&r->is_tight, dirty > tight, memory_order_relaxed);
        if (dirty > tight || used > r->cache_bytes * CACHE_CROWDED / 100)
            atomic_store_explicit(&r->cold_mono, now, memory_order_relaxed);
        r->look_at_ns = now + cache_calm_ns(r->cache_bytes, used, dirty);
    }
    pthread_mutex_unlock(&r->mu);
}

static void await_readers(struct wt_room *r, const struct wt_session *readers, int64_t deadline)
{
    for (size_t i = 0; i < ENGINE_SESSIONS_MAX; i++) {
        const uint64_t turn = atomic_load(&readers[i].n_turns);

        while (turn % 2 == 1 && atomic_load(&readers[i].n_turns) == turn) {
            if (mono_now() >= deadline) {
                atomic_store(&r->stalled, turn * ENGINE_SESSIONS_MAX + i);
                return;
            }
            (void)nanosleep(&(struct timespec){.tv_nsec = NS_PER_MS / 10}, NULL); /* it loops */
        }
    }
}

/* A checkpoint makes the pages that a stalled reader holds clean, but a few commits make them all
 * dirty again. So the dirty share says nothing until its snapshot ends. */
static bool is_stalled(const struct wt_room *r, const struct wt_session *readers)
{
    const uint64_t snapshot = atomic_load_explicit(&r->stalled, memory_order_relaxed);

    return snapshot != 0 && atomic_load(&readers[snapshot % ENGINE_SESSIONS_MAX].n_turns) ==
                                snapshot / ENGINE_SESSIONS_MAX;
}

static bool is_tight(struct wt_room *r, int64_t now)
{
    if (now >= atomic_load_explicit(&r->look_at_ns, memory_order_relaxed))
        look_at_cache(r, now);
    return atomic_load_explicit(&r->is_tight, memory_order_relaxed);
}

void wt_make_room(struct wt_room *r, const struct wt_session *readers,
                  const atomic_bool *in_checkpoint)
{
    const int64_t now = mono_now();

    if (!is_tight(r, now) && !is_stalled(r, readers))
        return;
    await_readers(r, readers, now + READERS_WAIT_NS);
    /* A checkpoint has a snapshot too, and no dirty page is evicted while it writes the table. It
     * never waits for a writer, and usually cleans enough pages long before it ends. */
    while (atomic_load(in_checkpoint) && is_tight(r, mono_now()))
        mono_sleep_until(mono_now() + NS_PER_MS);
}
