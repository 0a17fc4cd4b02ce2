/*
 * J8: orders a step that adds a replica with changes of the policies. The step gets a timestamp at
 * which its policies were in force, and the tablet's leader refuses it WANTED_SETTLE_MS later.
 */
#include "base/clock.h"
#include "base/version.h"
#include "placement/driver_int.h"
#include "txn/admin/version.h"

enum { LEASE_WAIT_MS = 1000 };

static void pause_at_fault(struct driver *d, const char *point)
{
    int64_t ms;

    if (!faults_hit(d->o.faults, point, &ms))
        return;
    log_event(d->o.log, LOG_WARN, "placement.fault", "pause_ms=%lld", (long long)ms);
    mono_sleep_until(mono_now() + ms * NS_PER_MS);
}

/* Uses the schema lease as a read does, so that the next change commits above *out_ts (T9). */
static enum status confirm_schema(struct driver *d, tstamp schema, tstamp *out_ts, struct err *err)
{
    const struct txn_patience how = {
        .cancel = &d->stop, .deadline_mono_ns = mono_now() + LEASE_WAIT_MS * (int64_t)NS_PER_MS};
    struct txn_schema_lease lease;
    struct txn *txn = NULL;
    enum status st;

    TRY(txn_schema_lease(d->o.space, &how, NULL, &lease, err));
    TRY(txn_begin(d->o.space, &(struct txn_options){.mode = TXN_READ_ONLY}, &txn, err));
    *out_ts = txn_read_ts(txn);
    if (lease.from != schema || *out_ts >= lease.until || !txn_set_schema(txn, &lease))
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                     "the schema changed while residency constraints were being checked");
out:
    txn_free(txn);
    return st;
}

enum status driver_permit(struct driver *d, tstamp schema, tstamp *out_deadline, struct err *err)
{
    tstamp ts;
    enum status st;

    pause_at_fault(d, "placement.step");
    TRY(confirm_schema(d, schema, &ts, err));
    if (version_allows(txn_cluster_version(d->o.space), FEATURE_MEMBERSHIP_DEADLINE))
        *out_deadline = ts + WANTED_SETTLE_MS * (int64_t)NS_PER_MS;
    pause_at_fault(d, "placement.permitted");
out:
    return st;
}
