#include "tools/meridiand/monitor/readings.h"

#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "storage/group/group.h"
#include "tools/meridiand/quorum_watch.h"
#include "txn/admin/traffic.h"

enum { LOCKS_EXAMINED_MAX = 10000, ROUND_TRIPS = 5 };

struct rates_list {
    ARRAY_OF(struct tablet_rates)
};

static bool has_unavailable_voter(const struct cluster_info *info, struct group *g)
{
    struct group_peers peers;

    group_describe_peers(g, &peers);
    for (size_t i = 0; i < peers.config.n; i++) {
        const struct paxos_member *m = &peers.config.members[i];

        if (m->part == PAXOS_PART_VOTER && m->node != info->options->node &&
            ((peers.wants_snapshot >> i & 1) != 0 || !rpc_peer_up(info->rpc, m->node)))
            return true;
    }
    return false;
}

static void read_traffic(struct group *g, struct arena *mem, struct rates_list *active,
                         struct readings *r)
{
    struct txn_traffic t = txn_tablet_traffic(g, mem);

    if (t.rates.reads + t.rates.writes > 0)
        *ARRAY_PUSH(active) = (struct tablet_rates){group_number(g), t.rates.reads, t.rates.writes};
    if ((int64_t)t.hot_key_per_s > r->hot.per_s) {
        r->hot.tablet = group_number(g);
        r->hot.key = t.hot_key;
        r->hot.per_s = (int64_t)t.hot_key_per_s;
    }
}

static int busiest_first(const void *a, const void *b)
{
    const struct tablet_rates *x = a, *y = b;
    uint64_t load_x = x->reads + x->writes, load_y = y->reads + y->writes;

    return (load_x < load_y) - (load_x > load_y);
}

static void read_tablets(const struct cluster_info *info, struct arena *mem, struct readings *r)
{
    struct rates_list active = {0};

    for (struct group *g = NULL; (g = store_next_group(info->store, g)) != NULL;) {
        node_id leader = reachable_leader(info, g);

        if (group_is_over(g) || !replica_is_held(info, g))
            continue;
        r->replicas++;
        r->leaderless += leader == 0;
        if (leader != info->options->node)
            continue;
        r->leaders++;
        r->under_replicated += has_unavailable_voter(info, g);
        read_traffic(g, mem, &active, r);
    }
    if (active.n == 0)
        return;
    qsort(active.items, active.n, sizeof *active.items, busiest_first);
    r->n_busiest = active.n < BUSIEST_TABLETS_MAX ? active.n : BUSIEST_TABLETS_MAX;
    r->busiest = arena_alloc(mem, r->n_busiest * sizeof *r->busiest);
    memcpy(r->busiest, active.items, r->n_busiest * sizeof *r->busiest);
    ARRAY_FINI(&active);
}

/* There are far fewer transactions than locks, so locks are listed only if one of them waits. */
static void read_lock_waits(const struct cluster_info *info, struct arena *mem, struct readings *r)
{
    struct txn_shown_holder *holders;
    struct txn_shown_lock *locks;
    size_t n;

    (void)txn_show_holders(info->space, LOCKS_EXAMINED_MAX, mem, &holders, &n);
    for (size_t i = 0; i < n; i++)
        r->lock_waiters += holders[i].waits;
    if (r->lock_waiters == 0)
        return;
    (void)txn_show_locks(info->space, LOCKS_EXAMINED_MAX, mem, &locks, &n);
    for (size_t i = 0; i < n; i++)
        if (locks[i].waits && locks[i].for_ns > r->longest_wait.for_ns)
            r->longest_wait = locks[i];
}

static int64_t count_unreachable(const struct cluster_info *info)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(info->store, nodes);
    int64_t unreachable = 0;

    for (size_t i = 0; i < n; i++)
        unreachable += nodes[i] != info->options->node && !rpc_peer_up(info->rpc, nodes[i]);
    return unreachable;
}

/* It takes the fastest of a link's last round trips, because a busy node delays single ones. */
static int64_t farthest_round_trip_ns(const struct cluster_info *info)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(info->store, nodes);
    int64_t farthest = -1;

    for (size_t i = 0; i < n; i++) {
        bool is_linked = nodes[i] != info->options->node && rpc_peer_up(info->rpc, nodes[i]);
        int64_t ns = is_linked ? rpc_peer_rtt_quantile(info->rpc, nodes[i], ROUND_TRIPS, 0) : -1;

        farthest = ns > farthest ? ns : farthest;
    }
    return farthest;
}

/* The second number of statm is the resident size in pages. */
static int64_t resident_bytes(void)
{
    FILE *f = fopen("/proc/self/statm", "re");
    const char *second = NULL;
    char line[128];

    if (f == NULL)
        return 0;
    if (fgets(line, sizeof line, f) != NULL)
        second = strchr(line, ' ');
    (void)fclose(f);
    return second != NULL ? strtoll(second, NULL, 10) * sysconf(_SC_PAGESIZE) : 0;
}

void readings_take(const struct cluster_info *info, struct arena *mem, struct readings *out)
{
    struct statvfs disk;

    *out = (struct readings){.unreachable_nodes = count_unreachable(info),
                             .round_trip_ns = farthest_round_trip_ns(info),
                             .resident_bytes = resident_bytes()};
    read_tablets(info, mem, out);
    read_lock_waits(info, mem, out);
    if (statvfs(info->options->data, &disk) == 0) {
        out->disk_free = (int64_t)(disk.f_bavail * disk.f_frsize);
        out->disk_size = (int64_t)(disk.f_blocks * disk.f_frsize);
    }
    out->cpu_ns = process_cpu_ns();
}

void readings_publish(const struct readings *r, struct metrics *m)
{
    metric_set(metrics_gauge(m, "meridian_replicas", "Tablet replicas on this node."), r->replicas);
    metric_set(metrics_gauge(m, "meridian_replicas_without_leader",
                             "Replicas on this node that know no leader of their tablet."),
               r->leaderless);
    metric_set(metrics_gauge(m, "meridian_tablets_led", "Tablets that this node leads."),
               r->leaders);
    metric_set(metrics_gauge(m, "meridian_tablets_under_replicated",
                             "Tablets led here with a voter that is down or needs a snapshot."),
               r->under_replicated);
    metric_set(metrics_gauge(m, "meridian_nodes_unreachable",
                             "Nodes of the cluster that this node cannot reach."),
               r->unreachable_nodes);
    metric_set(metrics_gauge(m, "meridian_disk_free_bytes",
                             "Free space on the file system of the data directory."),
               r->disk_free);
    metric_set(metrics_gauge(m, "meridian_disk_size_bytes",
                             "Size of the file system of the data directory."),
               r->disk_size);
    metric_set(metrics_counter(m, "meridian_process_cpu_ns_total", "CPU time of the process."),
               r->cpu_ns);
    metric_set(
        metrics_gauge(m, "meridian_process_resident_bytes", "Resident memory of the process."),
        r->resident_bytes);
    metric_set(metrics_gauge(m, "meridian_hot_key_requests_per_second",
                             "Rate of the busiest key that gets most of its tablet's requests."),
               r->hot.per_s);
    metric_set(metrics_gauge(m, "meridian_lock_waiters",
                             "Transactions that wait for a lock at the leaders of this node."),
               r->lock_waiters);
    metric_set(metrics_gauge(m, "meridian_lock_longest_wait_ns",
                             "Duration of the longest current lock wait at this node's leaders."),
               r->longest_wait.for_ns);
}
