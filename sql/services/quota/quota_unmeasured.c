/*
 * Storage that no measurement of tables sees: open loads and notifications. Each has the storage
 * quota to itself. If they counted with the tables, a table could not be emptied and loaded again
 * in one transaction, and a trigger that notifies could keep a full tenant from deleting rows.
 */
#include <inttypes.h>
#include <math.h>

#include "base/clock.h"
#include "sql/services/quota/quotas_int.h"

enum { LOAD_STEP_BYTES = 64 * 1024 }; /* so that a row takes no lock */

static int64_t *load_of(struct tenancy *t, uint32_t tenant)
{
    struct load_charge *charge;

    for (size_t i = 0; i < t->loads.n; i++) {
        if (t->loads.items[i].tenant == tenant)
            return &t->loads.items[i].bytes;
    }
    charge = ARRAY_PUSH(&t->loads);
    *charge = (struct load_charge){.tenant = tenant};
    return &charge->bytes;
}

static enum status charge_load(struct tenancy *t, uint32_t id, int64_t bytes, struct err *err)
{
    struct tenant *tenant = quotas_lock_tenant(t->quotas, id);
    enum status st = ST_OK;

    if (tenant == NULL)
        return ST_OK;
    *load_of(t, id) += bytes;
    tenant->load_bytes += bytes;
    if (tenant->limits[QUOTA_STORAGE] != QUOTA_UNLIMITED &&
        tenant->load_bytes > tenant->limits[QUOTA_STORAGE]) {
        st = tenant_refuse_locked(t->quotas, tenant, QUOTA_STORAGE, err);
        (void)err_detail(err, "Its open transactions have loaded %" PRId64 " bytes.",
                         tenant->load_bytes);
        (void)err_hint(err, "Load fewer rows, or ask a superuser to raise the quota.");
    }
    quotas_unlock_tenant(t->quotas, tenant);
    return st;
}

enum status tenancy_charge_load(struct tenancy *t, uint32_t owner, size_t bytes, struct err *err)
{
    const int64_t step = t->uncharged_bytes + (int64_t)bytes;
    enum status st;

    if (t->tenants[1] == NULL) /* a job's transactions are short */
        return ST_OK;
    t->uncharged_bytes = step < LOAD_STEP_BYTES ? step : 0;
    if (step < LOAD_STEP_BYTES)
        return ST_OK;
    st = charge_load(t, t->tenants[1]->id, step, err);
    return st == ST_OK ? charge_load(t, owner, step, err) : st;
}

/* A tenant that has lost its limits may have been freed and made again meanwhile. */
void tenancy_end_loads(struct tenancy *t)
{
    t->uncharged_bytes = 0;
    if (t->loads.n == 0)
        return;
    for (const struct load_charge *c = t->loads.items; c < t->loads.items + t->loads.n; c++) {
        struct tenant *tenant = quotas_lock_tenant(t->quotas, c->tenant);

        if (tenant == NULL)
            continue;
        tenant->load_bytes -= c->bytes < tenant->load_bytes ? c->bytes : tenant->load_bytes;
        tenant->was_written = true; /* the rows can be measured now */
        quotas_unlock_tenant(t->quotas, tenant);
    }
    ARRAY_FINI(&t->loads);
    memset(&t->loads, 0, sizeof t->loads);
}

/* The count drains by one quota in each period of the history. */
static enum status check_notification(struct quotas *q, struct tenant *t, size_t bytes,
                                      int64_t history_ns, struct err *err)
{
    const int64_t limit = t->limits[QUOTA_STORAGE];
    enum status st = ST_OK;
    int64_t now;

    if (limit == QUOTA_UNLIMITED)
        return ST_OK;
    pthread_mutex_lock(&t->mu);
    now = mono_now();
    t->notified_bytes =
        fmax(0, t->notified_bytes -
                    (double)limit * (double)(now - t->notified_mono) / fmax((double)history_ns, 1));
    t->notified_mono = now;
    if (t->notified_bytes + (double)bytes > (double)limit) {
        st = tenant_refuse_locked(q, t, QUOTA_STORAGE, err);
        (void)err_detail(err, "Its recent notifications hold %.0f bytes.", t->notified_bytes);
        (void)err_hint(err, "Retry after a pause, or ask a superuser to raise the quota.");
    }
    pthread_mutex_unlock(&t->mu);
    return st;
}

/* A tenant may be NULL. */
static enum status charge_notification(struct quotas *q, struct tenant *const tenants[2],
                                       size_t bytes, int64_t history_ns, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < 2; i++)
        TRY(tenants[i] != NULL ? check_notification(q, tenants[i], bytes, history_ns, err) : ST_OK);
    for (size_t i = 0; i < 2; i++) {
        if (tenants[i] == NULL || tenants[i]->limits[QUOTA_STORAGE] == QUOTA_UNLIMITED)
            continue;
        pthread_mutex_lock(&tenants[i]->mu);
        tenants[i]->notified_bytes += (double)bytes;
        pthread_mutex_unlock(&tenants[i]->mu);
    }
out:
    return st;
}

enum status tenancy_charge_notification(struct tenancy *t, uint32_t job_owner, size_t bytes,
                                        int64_t history_ns, struct err *err)
{
    struct quotas *q = t->quotas;
    enum status st;

    if (t->job_database == 0)
        return charge_notification(q, t->tenants, bytes, history_ns, err);
    pthread_mutex_lock(&q->mu); /* no connection keeps a job's tenants alive */
    st = charge_notification(q,
                             (struct tenant *[]){quotas_find_locked(q, job_owner),
                                                 quotas_find_locked(q, t->job_database)},
                             bytes, history_ns, err);
    pthread_mutex_unlock(&q->mu);
    return st;
}
