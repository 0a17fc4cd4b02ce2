#include "tools/meridiand/quorum_watch.h"

#include <inttypes.h>

#include "base/clock.h"

enum {
    CATALOG_GROUP = 1,
    REPORT_AFTER_S = 10, /* without a leader: longer than an election or a restart of the peers */
    REPEAT_AFTER_S = 60
};

/* A replica remembers a leader's announcement until it sees a later one, and without a majority
 * none comes. */
node_id reachable_leader(const struct cluster_info *info, struct group *g)
{
    node_id leader = group_leader(g);

    if (leader == 0 || leader == info->options->node || rpc_peer_up(info->rpc, leader))
        return leader;
    return 0;
}

static bool catalog_has_leader(const struct cluster_info *info)
{
    return reachable_leader(info, store_group(info->store, CATALOG_GROUP)) != 0;
}

static bool reaches_majority(const struct cluster_info *info, const struct group_report *r,
                             uint32_t voters)
{
    int reached = 0;

    for (size_t i = 0; i < r->n_members; i++)
        if ((voters >> i & 1) != 0)
            reached +=
                r->members[i] == info->options->node || rpc_peer_up(info->rpc, r->members[i]);
    return voters == 0 || 2 * reached > __builtin_popcount(voters);
}

/* A node is decommissioned only when no tablet lists it, so such a list is out of date. */
static bool lists_decommissioned_node(const struct cluster_info *info, const struct group_report *r)
{
    for (size_t i = 0; i < r->n_members; i++)
        if (store_knows(info->store, r->members[i]) == STORE_KNOWS_LEFT)
            return true;
    return false;
}

/* Returns true if the replica has no leader for a reason other than its own removal. Every node
 * is told who leads the catalog, so without that leader the trouble is not this replica's alone. */
static bool lacks_quorum(const struct cluster_info *info, struct group *g, struct group_report *out)
{
    if (group_is_over(g) || reachable_leader(info, g) != 0)
        return false;
    group_describe(g, out);
    if (!out->is_listed || out->applied == 0)
        return false;
    if (!catalog_has_leader(info))
        return true;
    return !lists_decommissioned_node(info, out) && !(reaches_majority(info, out, out->voters) &&
                                                      reaches_majority(info, out, out->old_voters));
}

bool replica_is_held(const struct cluster_info *info, struct group *g)
{
    struct group_report r;

    return group_is_member(g) || lacks_quorum(info, g, &r);
}

bool leaderless_bytes(const struct cluster_info *info, uint64_t *out)
{
    uint64_t sum = 0;

    for (struct group *g = NULL; (g = store_next_group(info->store, g)) != NULL;) {
        struct tablet *t = group_tablet(g);
        struct tablet_size size;

        if (group_is_over(g) || reachable_leader(info, g) != 0 || !replica_is_held(info, g) ||
            tablet_is_witness(t) || tablet_range(t)->none)
            continue;
        tablet_size(t, bytes_of(NULL, 0), NULL, &size);
        if (!size.known)
            return false;
        sum += size.bytes;
    }
    *out = sum;
    return true;
}

void quorum_watch_init(struct quorum_watch *w, const struct cluster_info *info, struct logger *log)
{
    *w = (struct quorum_watch){
        .info = info,
        .log = log,
        .guard = {.space = info->space, .log = log, .node = info->options->node},
        .started_mono = mono_now(),
        .gauge = metrics_gauge(
            info->metrics, "meridian_replicas_without_quorum",
            "Replicas on this node whose tablet has had no majority for 10 seconds.")};
}

/* Without a leader of the catalog nothing can be committed, but no store collects either. After a
 * start it takes a while to tell whether a majority is still lost. */
static void guard_history(struct quorum_watch *w, int64_t n_lost, int64_t n_leaderless)
{
    if (!catalog_has_leader(w->info) ||
        mono_now() - w->started_mono < REPORT_AFTER_S * (int64_t)NS_PER_S)
        return;
    if (n_lost > 0 || n_leaderless == 0)
        history_guard_update(&w->guard, n_lost > 0);
}

void quorum_watch_round(struct quorum_watch *w)
{
    int64_t now = mono_now(), replicas = 0, leaderless = 0;
    group_id example = 0;

    for (struct group *g = NULL; (g = store_next_group(w->info->store, g)) != NULL;) {
        struct group_report r;

        if (!lacks_quorum(w->info, g, &r))
            continue;
        leaderless++;
        if (now - r.led_mono < REPORT_AFTER_S * (int64_t)NS_PER_S)
            continue;
        if (replicas++ == 0)
            example = r.group;
    }
    metric_set(w->gauge, replicas);
    guard_history(w, replicas, leaderless);
    if (replicas == 0 && w->logged_mono != 0) {
        log_event(w->log, LOG_INFO, "node.quorum_restored", "node=%" PRIu32,
                  w->info->options->node);
        w->logged_mono = 0;
    } else if (replicas > 0 && (w->logged_mono == 0 || replicas > w->logged_replicas ||
                                now - w->logged_mono >= REPEAT_AFTER_S * (int64_t)NS_PER_S)) {
        log_event(w->log, LOG_ERROR, "node.quorum_lost",
                  "replicas=%" PRId64 " first_tablet=%" PRIu64
                  " message=\"no leader, or no majority, for these replicas\" hint=\"Restart the "
                  "nodes that SHOW NODES lists as down. Do not wipe this node: it may hold the "
                  "only copy. If they are lost for good, see meridian recover --help.\"",
                  replicas, example);
        w->logged_mono = now;
        w->logged_replicas = replicas;
    }
}
