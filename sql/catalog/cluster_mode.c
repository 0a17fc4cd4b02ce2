#include "sql/catalog/cluster_mode.h"
#include "base/reason.h"

static const struct {
    const char *name, *detail, *hint;
} modes[] = {
    [CLUSTER_MODE_READ_WRITE] = {"read write", NULL, NULL},
    [CLUSTER_MODE_READ_ONLY] = {"read only", "The cluster is read-only.",
                                "A superuser can run ALTER CLUSTER SET READ WRITE."},
    [CLUSTER_MODE_FENCED] = {"fenced",
                             "The cluster is read-only because another cluster has taken over.",
                             "Connect to the cluster that was promoted or recovered."},
    [CLUSTER_MODE_RESTORING] = {"restoring", "The cluster is being restored from a backup.",
                                "See SHOW JOBS. If the restore has failed or was cancelled, run "
                                "RESTORE CLUSTER again."},
    [CLUSTER_MODE_STANDBY] = {"standby", "The cluster is a standby.",
                              "Write to the primary cluster, or run ALTER CLUSTER PROMOTE."},
};

const char *cluster_mode_name(enum cluster_mode_kind kind)
{
    return modes[kind].name;
}

enum status cluster_mode_explain(enum cluster_mode_kind kind, struct err *err)
{
    if (err == NULL || kind == CLUSTER_MODE_READ_WRITE)
        return ST_REJECT;
    (void)err_detail(err, "%s", modes[kind].detail);
    (void)err_hint(err, "%s", modes[kind].hint);
    return err_add_reason(err, ST_REJECT, REASON_CLUSTER_MODE);
}

enum status cluster_mode_latest(struct catalog_cache *cache, struct txn_space *space,
                                const struct txn_patience *how, struct cluster_mode *out,
                                struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *c = NULL;
    enum status st;

    TRY(txn_schema_latest(space, how, &lease, err));
    TRY(catalog_cache_current(cache, how, &lease, &c, err));
    *out = catalog_mode(c);
out:
    catalog_unref(c);
    return st;
}

enum status catalog_cache_consistent(struct catalog_cache *cache, struct txn_space *space,
                                     const struct txn_patience *how, struct txn **out_txn,
                                     struct catalog **out, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_ONLY, .cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};
    struct catalog *then = NULL;
    struct cluster_mode mode;
    enum status st;

    TRY(catalog_cache_snapshot(cache, how, out_txn, out, err));
    mode = catalog_mode(*out);
    if (mode.kind != CLUSTER_MODE_STANDBY)
        return ST_OK;
    txn_free(*out_txn);
    catalog_unref(*out);
    *out_txn = NULL;
    *out = NULL;
    opts.read_ts = mode.read_ts;
    TRY(catalog_cache_as_of(cache, mode.read_ts, how, &then, err));
    TRY(txn_begin(space, &opts, out_txn, err));
    *out = catalog_ref(then);
out:
    catalog_unref(then);
    return st;
}
