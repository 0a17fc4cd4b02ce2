#include "tools/meridiand/node_store.h"

#include "base/admission.h"

/* Sessions need CPUs too, and beyond 8 threads the serial part of a write is the limit. */
static uint32_t worker_count(const struct options *o)
{
    enum { DEFAULT_MAX = 8 };
    uint32_t half = admission_count_cpus() / 2;

    if (o->workers != 0)
        return (uint32_t)o->workers;
    return half < DEFAULT_MAX ? half : DEFAULT_MAX;
}

static void apply_flags(const struct options *o, struct store_options *opts)
{
    opts->dir = o->data;
    opts->cluster = o->cluster;
    opts->node = o->node;
    opts->addr = options_rpc_addr(o);
    opts->locality = o->locality;
    opts->bootstrap_version = o->cluster_version;
    opts->lease_ns = o->lease_ns;
    opts->checkpoint_interval_ns = o->checkpoint_ns;
    opts->checkpoint_log_bytes = (uint64_t)o->checkpoint_log_bytes;
    opts->gc_retention_ns = o->history_ns;
    opts->workers = worker_count(o);
    opts->keep_slots = (uint64_t)o->keep_slots;
    opts->lag_slots = (uint64_t)o->lag_slots;
    opts->lag_bytes = (uint64_t)o->lag_bytes;
    opts->snapshot_bytes_per_s = (uint64_t)o->snapshot_bytes_per_s;
    opts->reserve_bytes = o->disk_reserve >= 0 ? (uint64_t)o->disk_reserve : ENGINE_RESERVE_AUTO;
    opts->compression = o->compression;
    opts->fault_nosync = o->no_sync;
    opts->idle_groups = o->bench_groups;
    opts->stopped_alone = o->stopped_cleanly;
    opts->campaign_at_start = o->embedded;
}

enum status node_store_open(const struct options *o, const struct store_options *wiring,
                            struct store **out, struct err *err)
{
    node_id nodes[OPTIONS_PEERS_MAX + 1] = {o->node};
    struct store_options opts = *wiring;
    size_t n = 1;

    apply_flags(o, &opts);
    for (size_t i = 0; i < o->n_peers; i++)
        if (o->peers[i].node != o->node)
            nodes[n++] = o->peers[i].node;
    opts.peers = opts.voters = nodes;
    opts.n_peers = n;
    /* The voters count only at the first start. Afterwards the log has them. */
    opts.n_voters = o->join ? 0 : n;
    return store_open(&opts, out, err);
}
