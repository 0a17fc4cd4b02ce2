#include "tools/meridiand/http/readiness.h"

#include "base/check.h"
#include "base/clock.h"
#include "sql/services/monitoring.h"
#include "storage/clock_limit.h"
#include "tools/meridiand/rounds.h"

enum {
    CONFIRM_EVERY_MS = 1000,
    CONFIRM_RETRY_MS = 100,
    /* A schema change revokes the leases of all nodes for a moment. That must not take them all
     * out of a load balancer. */
    LEASE_GRACE_S = 5
};

struct readiness {
    const struct http_node *node;
    struct rounds rounds;
    bool stopping;                  /* atomic */
    _Atomic int64_t confirmed_mono; /* when the node last had a lease; 0 if never */
    _Atomic bool restoring;
};

struct readiness *readiness_new(const struct http_node *node)
{
    struct readiness *r = xcalloc(1, sizeof *r);

    r->node = node;
    return r;
}

static int64_t confirm_catalog(void *arg)
{
    struct readiness *r = arg;
    struct txn_patience how = {mono_now() + CONFIRM_EVERY_MS * (int64_t)NS_PER_MS, &r->stopping};
    struct err err;
    bool restoring;

    if (sql_confirm_catalog(r->node->db, &how, &restoring, &err) != ST_OK)
        return CONFIRM_RETRY_MS * (int64_t)NS_PER_MS;
    r->restoring = restoring;
    r->confirmed_mono = mono_now();
    return CONFIRM_EVERY_MS * (int64_t)NS_PER_MS;
}

enum status readiness_start(struct readiness *r, struct err *err)
{
    return rounds_start(&r->rounds, "mrd-ready", confirm_catalog, r, err);
}

void readiness_free(struct readiness *r)
{
    __atomic_store_n(&r->stopping, true, __ATOMIC_RELAXED);
    rounds_stop(&r->rounds);
    free(r);
}

const char *readiness_obstacle(struct readiness *r)
{
    int64_t confirmed = r->confirmed_mono;
    struct tt_report clock;

    if (!frontend_accepts_clients(r->node->frontend))
        return "the node is shutting down, or a drill has isolated it";
    tt_describe(r->node->info->tt, &clock);
    if (clock.distrusted)
        return "the clocks of other nodes contradict this node's clock";
    if (clock.bound_ns < 0 || clock.bound_ns > STORE_BOUND_CAP_MS * (int64_t)NS_PER_MS)
        return "the clock error is unbounded";
    if (confirmed == 0 || mono_now() - confirmed > LEASE_GRACE_S * (int64_t)NS_PER_S)
        return "the node has no schema lease: it does not reach a leader of the catalog tablet";
    if (r->restoring)
        return "the cluster is being restored from a backup";
    return monitor_stall(r->node->monitor);
}
