#include "storage/engine/cache_goal.h"

#include <inttypes.h>

#include "base/clock.h"
#include "storage/engine/engine_int.h"

enum {
    STALLS_MAX = 10,
    BURST_S = 5,               /* a release tolerates the rows of so many idle seconds at once */
    NOISE_BYTES_PER_MS = 1000, /* fewer misses cost too little to be worth memory */
    DECAY_MS = 1000 * 1000,    /* earned bytes halve in 12 minutes */
    GOAL_STEP_PART = 16        /* a smaller change is not worth reconfiguring the engine */
};

#define ROUND_NS         ((int64_t)NS_PER_S)
#define RELEASE_ROUND_NS (200 * (int64_t)NS_PER_MS)

static bool apply(struct cache_goal *c, uint64_t bytes)
{
    if (!c->engine->ops->set_cache_goal(c->engine, bytes))
        return false;
    c->applied = bytes;
    return true;
}

/*
 * An elastic cache (E13). Least-recently-used eviction alone would fill any cache with pages that
 * are written once and never read, such as past records and loaded rows. So the goal stays at the
 * base until pages are read from the files. Those misses earn twice their size, which lets the goal
 * run ahead of a working set that is still being read. What was earned decays, and a working set
 * that is still in use earns it back.
 */

static void count_misses(struct cache_goal *c, struct cache_use use, int64_t now_mono)
{
    uint64_t ms = c->round_mono == 0 ? 0 : (uint64_t)((now_mono - c->round_mono) / NS_PER_MS);
    uint64_t missed = use.read_bytes - c->read_before, reach = use.bytes + 2 * missed;
    uint64_t earned = c->extra_bytes + 2 * missed;

    c->round_mono = now_mono;
    c->read_before = use.read_bytes;
    /* Only a miss that finds no room below the goal counts. */
    if (missed > ms * NOISE_BYTES_PER_MS && reach > c->base_bytes + c->extra_bytes) {
        earned = earned < reach - c->base_bytes ? earned : reach - c->base_bytes;
        c->extra_bytes = earned < use.capacity ? earned : use.capacity;
    } else {
        c->extra_bytes -= c->extra_bytes / DECAY_MS * (ms < DECAY_MS ? ms : DECAY_MS);
    }
}

/* Returns 0 if the whole cache may be used. */
static uint64_t working_goal(const struct cache_goal *c, struct cache_use use)
{
    uint64_t bytes = c->base_bytes + c->extra_bytes;

    return c->base_bytes == 0 || bytes >= use.capacity ? 0 : bytes;
}

static void follow_demand(struct cache_goal *c, struct cache_use use)
{
    uint64_t goal = working_goal(c, use);
    uint64_t from = c->applied != 0 ? c->applied : use.capacity;
    uint64_t to = goal != 0 ? goal : use.capacity;
    bool is_small_step = (to > from ? to - from : from - to) < from / GOAL_STEP_PART;

    /* The engine may write a file when it is reconfigured. */
    if (goal != c->applied && (goal == 0 || !is_small_step) && engine_room(c->engine) == DISK_ROOM)
        (void)apply(c, goal); /* the next round tries again */
}

/* Releasing the cache of an idle engine (E11) */

static uint64_t rows_allowed(int64_t ns)
{
    return (uint64_t)(ns / NS_PER_MS) * IDLE_CACHE_ROWS_PER_S / 1000;
}

static void begin_period(struct cache_goal *c, struct cache_use use, int64_t now_mono)
{
    c->since_mono = now_mono;
    c->rows_before = use.n_rows;
}

/* The goal is lifted as soon as work returns or eviction stalls. Otherwise the library would evict
 * what that work reads, or try ever harder to evict what it cannot. */
static void continue_release(struct cache_goal *c, struct cache_use use, int64_t now_mono)
{
    bool is_busy = use.n_rows - c->rows_before > rows_allowed(BURST_S * (int64_t)NS_PER_S);

    c->n_stalls = use.bytes < c->bytes_last ? 0 : c->n_stalls + 1;
    c->bytes_last = use.bytes;
    begin_period(c, use, now_mono);
    if (!is_busy && use.bytes > IDLE_CACHE_KEPT_BYTES && c->n_stalls < STALLS_MAX)
        return;
    if (!apply(c, working_goal(c, use)))
        return; /* the next round tries again */
    log_event(c->log, LOG_INFO, "store.cache_released", "from_bytes=%" PRIu64 " to_bytes=%" PRIu64,
              c->bytes_before, use.bytes);
    c->bytes_before = 0;
}

static void watch(struct cache_goal *c, struct cache_use use, int64_t now_mono)
{
    bool is_busy = c->since_mono == 0 || use.n_rows - c->rows_before > rows_allowed(c->idle_ns);

    if (!is_busy && now_mono - c->since_mono < c->idle_ns)
        return;
    begin_period(c, use, now_mono);
    /* Eviction writes changed pages, for which a full disk has no room. */
    if (is_busy || use.bytes <= 2 * (uint64_t)IDLE_CACHE_KEPT_BYTES ||
        engine_room(c->engine) != DISK_ROOM || !apply(c, IDLE_CACHE_KEPT_BYTES))
        return;
    c->bytes_before = c->bytes_last = use.bytes;
    c->n_stalls = 0;
}

int64_t cache_goal_round(struct cache_goal *c, int64_t now_mono)
{
    struct cache_use use;

    if (c->engine->ops->cache_use == NULL)
        return 3600 * (int64_t)NS_PER_S;
    use = c->engine->ops->cache_use(c->engine);
    count_misses(c, use, now_mono);
    if (c->bytes_before != 0) {
        continue_release(c, use, now_mono);
    } else {
        follow_demand(c, use);
        if (c->idle_ns != 0)
            watch(c, use, now_mono);
    }
    return c->bytes_before != 0 ? RELEASE_ROUND_NS : ROUND_NS;
}
