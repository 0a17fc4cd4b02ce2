#include "tools/meridiand/node_store.h"

#include "base/admission.h"
#include "storage/engine/data_keys.h"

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
    opts->log_segment_bytes = (uint64_t)o->log_segment_bytes;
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
    struct keyring ring = {0};
    struct data_keys *keys;
    struct err cause;
    enum status st;
    size_t n = 1;

    apply_flags(o, &opts);
    for (size_t i = 0; i < o->n_peers; i++)
        if (o->peers[i].node != o->node)
            nodes[n++] = o->peers[i].node;
    opts.peers = opts.voters = nodes;
    opts.n_peers = n;
    /* The voters count only at the first start. Afterwards the log has them. */
    opts.n_voters = o->join ? 0 : n;
    opts.store_keys = &ring;
    TRY(keyring_add(&ring, options_store_key(o), "store", err));
    TRY(store_open(&opts, out, err));
    /* The key changes only now, when the store is known to be this node's. If that fails, the keys
     * still open the store, so the node can run. */
    keys = engine_data_keys(store_engine(*out));
    if (keys != NULL && data_keys_rotate(keys, &ring.keys[0], &cause) != ST_OK)
        log_err(opts.log, LOG_ERROR, "store.key_not_rotated", &cause);
    if (keys == NULL && ring.n_keys > 0)
        log_event(opts.log, LOG_WARN, "store.unencrypted",
                  "message=\"a store key is configured, but the store is not encrypted\" "
                  "hint=\"Stop the node and run meridian store rewrite.\"");
out:
    keyring_fini(&ring);
    return st;
}

/* The running node has its data keys, so the new keys need not include the old one. That also saves
 * a store whose key was lost. Keys that the next start would refuse are reported now. */
enum status node_store_reload_key(struct store *s, const struct options *o, struct err *err)
{
    struct data_keys *keys = engine_data_keys(store_engine(s));
    struct keyring ring = {0};
    enum status st;

    TRY(keyring_add(&ring, options_store_key(o), "store", err));
    if (keys != NULL && ring.n_keys > 0) {
        st = data_keys_rotate(keys, &ring.keys[0], err);
    } else if (keys != NULL || (ring.n_keys > 0 && !ring.admits_unencrypted)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "the store is %sencrypted, but %s store key is configured",
                      keys != NULL ? "" : "not ", keys != NULL ? "no" : "a");
        st = err_hint(err, "To turn encryption on or off, stop the node and run \"meridian store "
                           "rewrite\".");
    }
out:
    keyring_fini(&ring);
    return st;
}
