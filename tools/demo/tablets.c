/* The data has grown into several tablets; each gets a leader on another node. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "tools/demo/demo_int.h"

enum { TABLETS_MAX = 64, SMALL_MS = 30000, LOOK_MS = 200 };

/* The i-th tablet's, so that each node leads about as many: the node that leads the first tablet has the last one, too. */
static int leader_of(size_t i, int first)
{
    size_t step = i <= 4 ? (i - 1) % 2 : (i - 5) % 3;

    return 1 + (first + (int)step) % DEMO_NODES;
}

/* The last ones are split after the load. What cannot be is left as it is. */
static bool wait_until_small(struct mrd_conn *c)
{
    int64_t until = mono_now() + SMALL_MS * (int64_t)NS_PER_MS;
    struct mrd_rows *rows = NULL;
    bool small = false;

    while (!small && mono_now() < until) {
        if (mrd_query(c,
                      "SELECT count(*) FROM meridian.tablets WHERE bytes IS NULL OR bytes "
                      "> " DEMO_SPLIT_BYTES,
                      &rows) != MRD_OK)
            return demo_failed(c, "listing large tablets");
        small = mrd_next(rows) == MRD_OK && mrd_get_int64(rows, 0) == 0;
        mrd_rows_close(rows);
        if (!small)
            mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
    }
    return true;
}

static bool find_tablets(struct mrd_conn *c, int64_t *out, size_t *out_n)
{
    struct mrd_rows *rows = NULL;

    *out_n = 0;
    if (mrd_query(c, "SELECT tablet_id FROM meridian.tablets", &rows) != MRD_OK)
        return demo_failed(c, "listing tablets");
    while (*out_n < TABLETS_MAX && mrd_next(rows) == MRD_OK)
        out[(*out_n)++] = mrd_get_int64(rows, 0);
    mrd_rows_close(rows);
    return true;
}

bool demo_spread(const struct local_cluster *lc, struct mrd_conn *c)
{
    int leader = local_cluster_leader(lc);
    int64_t tablets[TABLETS_MAX];
    size_t n;

    if (!wait_until_small(c) || !find_tablets(c, tablets, &n))
        return false;
    demo_say("During the load the data grew into %zu tablets: a tablet is split when it exceeds %s "
             "bytes.",
             n, DEMO_SPLIT_BYTES);
    (void)printf("\n");
    /* The last one has the journal, on which the leader's death is to be seen. */
    for (size_t i = 1; i < n; i++) {
        char sql[100];

        (void)snprintf(sql, sizeof sql, "ALTER CLUSTER GROUP %" PRId64 " SET LEADER NODE %d",
                       tablets[i], i + 1 < n ? leader_of(i, leader) : leader);
        if (mrd_run(c, sql, NULL) != MRD_OK)
            return demo_failed(c, sql);
    }
    return wait_until_small(c); /* the new leaders have a look first */
}
