#include "storage/engine/idle_cache.h"

#include <inttypes.h>

#include "base/clock.h"
#include "storage/engine/engine_int.h"

enum { STALLS_MAX = 10 };

#define WATCH_ROUND_NS   (5 * (int64_t)NS_PER_S)
#define RELEASE_ROUND_NS (200 * (int64_t)NS_PER_MS)

static uint64_t rows_allowed(int64_t ns)
{
    return (uint64_t)(ns / NS_PER_MS) * IDLE_CACHE_ROWS_PER_S / 1000;
}

static void begin_period(struct idle_cache *c, struct cache_use use, int64_t now_mono)
{
    c->since_mono = now_mono;
    c->rows_before = use.n_rows;
}

/* The goal is lifted as soon as work returns or eviction stalls. Otherwise the library would evict
 * what that work reads, or try ever harder to evict what it cannot. */
static void continue_release(struct idle_cache *c, struct cache_use use, int64_t now_mono)
{
    bool is_busy = use.n_rows - c->rows_before > rows_allowed(WATCH_ROUND_NS);

    c->n_stalls = use.bytes < c->bytes_last ? 0 : c->n_stalls + 1;
    c->bytes_last = use.bytes;
    begin_period(c, use, now_mono);
    if (!is_busy && use.bytes > IDLE_CACHE_KEPT_BYTES && c->n_stalls < STALLS_MAX)
        return;
    if (!c->engine->ops->set_cache_goal(c->engine, 0))
        return; /* the next round tries again */
    log_event(c->log, LOG_INFO, "store.cache_released", "from_bytes=%" PRIu64 " to_bytes=%" PRIu64,
              c->bytes_before, use.bytes);
    c->bytes_before = 0;
}

static void watch(struct idle_cache *c, struct cache_use use, int64_t now_mono)
{
    bool is_busy = c->since_mono == 0 || use.n_rows - c->rows_before > rows_allowed(c->idle_ns);

    if (!is_busy && now_mono - c->since_mono < c->idle_ns)
        return;
    begin_period(c, use, now_mono);
    /* Eviction writes changed pages, for which a full disk has no room. */
    if (is_busy || use.bytes <= 2 * (uint64_t)IDLE_CACHE_KEPT_BYTES ||
        engine_room(c->engine) != DISK_ROOM ||
        !c->engine->ops->set_cache_goal(c->engine, IDLE_CACHE_KEPT_BYTES))
        return;
    c->bytes_before = c->bytes_last = use.bytes;
    c->n_stalls = 0;
}

int64_t idle_cache_round(struct idle_cache *c, int64_t now_mono)
{
    struct cache_use use;

    if (c->idle_ns == 0 || c->engine->ops->cache_use == NULL)
        return 3600 * (int64_t)NS_PER_S;
    use = c->engine->ops->cache_use(c->engine);
    if (c->bytes_before != 0)
        continue_release(c, use, now_mono);
    else
        watch(c, use, now_mono);
    if (c->bytes_before != 0 || c->idle_ns < RELEASE_ROUND_NS)
        return RELEASE_ROUND_NS;
    return c->idle_ns < WATCH_ROUND_NS ? c->idle_ns : WATCH_ROUND_NS;
}
