#include "sql/ddl/ddl_pace.h"

#include <stdbool.h>

#include "base/clock.h"
#include "txn/admin/distance.h"

enum {
    QUICK_MS = 10,
    SMALL_BYTES = 160 * 1024, /* from 256 KiB on a transaction writes intents first (T20) */
    STEP_ROWS = 50,
    DISTANT_ROUND_TRIPS = 12, /* a chunk takes up to so many, whatever its size */
    DISTANT_ROWS_PER_MS = 40, /* of a round trip: applying them takes a fraction of that */
    DISTANT_BYTES = 1024 * 1024
};

/* A chunk that is quicker than one round trip has not crossed the distance. */
static bool is_bound_by_distance(int64_t took_ns, int64_t rtt_ns)
{
    return rtt_ns >= TXN_DISTANT_NS && took_ns >= rtt_ns && took_ns < DISTANT_ROUND_TRIPS * rtt_ns;
}

static uint32_t pace_over_distance(uint32_t n_rows, size_t n_bytes, int64_t rtt_ns)
{
    int64_t most = PACE_ROWS_USUAL + rtt_ns / NS_PER_MS * DISTANT_ROWS_PER_MS;
    int64_t next = n_bytes < DISTANT_BYTES ? 2 * (int64_t)n_rows : n_rows;

    return (uint32_t)(next < most ? next : most);
}

uint32_t pace_after_commit(uint32_t n_rows, size_t n_bytes, int64_t took_ns, int64_t rtt_ns)
{
    if (is_bound_by_distance(took_ns, rtt_ns))
        return pace_over_distance(n_rows, n_bytes, rtt_ns);
    if (n_rows < PACE_ROWS_USUAL) /* it has shrunk for a conflict, which is now behind it */
        return 2 * n_rows < PACE_ROWS_USUAL ? 2 * n_rows : PACE_ROWS_USUAL;
    if (took_ns < QUICK_MS * (int64_t)NS_PER_MS && n_bytes < SMALL_BYTES)
        return n_rows + STEP_ROWS < PACE_ROWS_MAX ? n_rows + STEP_ROWS : PACE_ROWS_MAX;
    return n_rows - n_rows / 8 > PACE_ROWS_USUAL ? n_rows - n_rows / 8 : PACE_ROWS_USUAL;
}
