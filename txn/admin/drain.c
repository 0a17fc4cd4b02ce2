#include "txn/admin/drain.h"

#include "base/clock.h"
#include "base/version.h"
#include "txn/admin/version.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum { POLL_MS = 2, RELEASE_WAIT_MS = 100, RELEASE_REPEAT_MS = 20 };

static bool is_drained(struct txn_space *s)
{
    return s->n_many == 0 && s->n_releases == 0;
}

bool txn_space_drain(struct txn_space *s, int64_t deadline_mono_ns)
{
    atomic_store(&s->draining, true);
    while (!is_drained(s)) {
        if (mono_now() >= deadline_mono_ns)
            return false;
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
    return true;
}

static bool may_hold_lease(struct txn_space *s)
{
    struct tt_interval now = tt_now(s->o.tt);
    bool renewing;

    pthread_mutex_lock(&s->mu);
    renewing = s->renewing;
    pthread_mutex_unlock(&s->mu);
    return renewing || tt_is_void(now) || gate_is_held(&s->gate, now.earliest);
}

static node_id catalog_leader(struct txn_space *s)
{
    struct route catalog = routes_find(&s->routes, leader_schema_key(), false, NULL);

    return space_leader_of(s, group_number(leader_group(s->system)), catalog.leader);
}

static void request_release(struct txn_space *s)
{
    node_id leader = catalog_leader(s);

    if (leader == s->o.node)
        leader_release_lease(s->system, leader);
    else if (leader != 0)
        space_send(s, leader, WIRE_RELEASE_LEASE, bytes_of(NULL, 0));
}

bool txn_release_schema_lease(struct txn_space *s)
{
    int64_t next_request = mono_now();
    int64_t deadline =
        next_request + RELEASE_WAIT_MS * (int64_t)NS_PER_MS + atomic_load(&s->gate.distance_ns);
    const unsigned n_returns = atomic_load(&s->n_returns);

    atomic_store(&s->releasing_lease, true);
    /* The leader may count a grant that has never been used here, so it is asked in any case. */
    while (may_hold_lease(s) || atomic_load(&s->n_returns) == n_returns) {
        if (mono_now() >= deadline)
            return !may_hold_lease(s);
        if (mono_now() >= next_request) {
            request_release(s);
            next_request = mono_now() + RELEASE_REPEAT_MS * (int64_t)NS_PER_MS;
        }
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
    return true;
}

static bool reaches_catalog_leader(struct txn_space *s)
{
    node_id leader = catalog_leader(s);

    return leader != 0 && leader != s->o.node && rpc_peer_up(s->o.rpc, leader);
}

bool txn_outwait_schema_lease(struct txn_space *s)
{
    int64_t deadline = mono_now() + s->o.schema_lease_ns;

    if (version_allows(txn_cluster_version(s), FEATURE_VERSIONED_PEERS) ||
        !reaches_catalog_leader(s))
        return false;
    while (!txn_release_schema_lease(s) && reaches_catalog_leader(s) && mono_now() < deadline)
        continue;
    return true;
}
