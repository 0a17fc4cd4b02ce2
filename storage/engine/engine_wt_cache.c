#include "storage/engine/engine_wt_cache.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"

/* No more than a byte is written in a nanosecond. But a small write makes a whole clean page dirty,
 * so clean pages count as little room. */
int64_t cache_calm_ns(uint64_t size, uint64_t used, uint64_t dirty)
{
    enum { CALM_MAX_NS = 100 * NS_PER_MS }; /* a look also tells whether the cache is crowded */
    /* A look gathers all of the library's statistics, so only a small cache gets one sooner. */
    enum { CALM_MIN_NS = 5 * NS_PER_MS };
    /* The lookaside begins half way from DIRTY_TARGET to DIRTY_TRIGGER. Writers may overshoot
     * DIRTY_TIGHT by half of the distance to that. */
    enum { OVERSHOOT_PERCENT = ((DIRTY_TARGET + DIRTY_TRIGGER) / 2 - DIRTY_TIGHT) / 2 };
    const uint64_t tight = size * DIRTY_TIGHT / 100, overshoot = size * OVERSHOOT_PERCENT / 100;
    const uint64_t least = overshoot < CALM_MIN_NS ? overshoot : CALM_MIN_NS;
    uint64_t room = (used < tight ? tight - used : 0) + overshoot;

    if (dirty + room > tight)
        room = dirty < tight ? tight - dirty : 0;
    if (room < least)
        room = least;
    return room < CALM_MAX_NS ? (int64_t)room : CALM_MAX_NS;
}

uint64_t wt_statistic(WT_CURSOR *c, int which)
{
    const char *name, *text;
    uint64_t value = 0;

    c->set_key(c, which);
    if (c->search(c) != 0 || c->get_value(c, &name, &text, &value) != 0)
        return 0;
    return value;
}

struct engine_file table_size_read(WT_SESSION *ws, const char *table_uri)
{
    struct engine_file file = {0};
    char uri[64];
    WT_CURSOR *c;

    (void)snprintf(uri, sizeof uri, "statistics:%s", table_uri);
    if (ws->open_cursor(ws, uri, NULL, "statistics=(fast)", &c) != 0)
        return file;
    file.bytes = wt_statistic(c, WT_STAT_DSRC_BLOCK_SIZE);
    file.free_bytes = wt_statistic(c, WT_STAT_DSRC_BLOCK_REUSE_BYTES);
    (void)c->close(c); /* holds nothing */
    return file;
}

struct cache_use cache_use_read(WT_CURSOR *statistics)
{
    static const int moves[] = {WT_STAT_CONN_CURSOR_NEXT,   WT_STAT_CONN_CURSOR_PREV,
                                WT_STAT_CONN_CURSOR_SEARCH, WT_STAT_CONN_CURSOR_SEARCH_NEAR,
                                WT_STAT_CONN_CURSOR_INSERT, WT_STAT_CONN_CURSOR_REMOVE};
    struct cache_use use = {0};

    if (statistics->reset(statistics) != 0)
        return use;
    use.bytes = wt_statistic(statistics, WT_STAT_CONN_CACHE_BYTES_INUSE);
    use.capacity = wt_statistic(statistics, WT_STAT_CONN_CACHE_BYTES_MAX) / 100 * CACHE_TARGET;
    use.read_bytes = wt_statistic(statistics, WT_STAT_CONN_CACHE_BYTES_READ);
    for (size_t i = 0; i < sizeof moves / sizeof moves[0]; i++)
        use.n_rows += wt_statistic(statistics, moves[i]);
    return use;
}

int cache_goal_set(WT_CONNECTION *conn, uint64_t bytes)
{
    char config[96];

    ASSERT(bytes == 0 || bytes > 1000); /* the library reads small numbers as percentages */
    (void)snprintf(config, sizeof config,
                   "eviction_target=%" PRIu64 ",eviction_dirty_target=%" PRIu64,
                   bytes != 0 ? bytes : CACHE_TARGET,
                   bytes != 0 ? bytes / CACHE_TARGET * DIRTY_TARGET : DIRTY_TARGET);
    return conn->reconfigure(conn, config);
}
