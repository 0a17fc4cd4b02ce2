/*
 * quotas_int.h - what the files of this directory share.
 */
#ifndef MRD_SQL_QUOTAS_INT_H
#define MRD_SQL_QUOTAS_INT_H

#include <pthread.h>

#include "sql/services/quota/quotas.h"

/* One tenant's use of one node, or the sum over several. Rates are those of the last round. */
struct tenant_use {
    int64_t connections;
    int64_t requests_per_s, statements_per_s; /* with and without the refused ones */
    int64_t cpu_ns_per_s, cpus;
    int64_t refusals[QUOTA_KINDS];
};

/* Exists while it has a limit or a connection. */
struct tenant {
    uint32_t id;
    _Atomic int64_t limits[QUOTA_KINDS]; /* changed under both locks */
    pthread_mutex_t mu;                  /* guards what follows */
    bool is_role;
    bool is_dropped; /* its sessions keep its limits; changed under both locks */
    char name[TENANT_NAME_MAX];
    struct tenant_use use;
    int64_t n_requests, n_statements, cpu_ns; /* since the last round */
    double allowance;                         /* statements per second on this node */
    double tokens;                            /* statements that may start now */
    int64_t refilled_mono;
    int64_t cpu_paid_mono; /* when the CPU used so far is paid for, at the tenant's share */
    int64_t stored_bytes, measure_after_mono;
    bool was_written;      /* since stored_bytes was measured */
    int64_t temp_bytes;    /* the spilled temporary tables of its sessions on this node */
    int64_t load_bytes;    /* what open transactions on this node have loaded into its tables */
    double notified_bytes; /* its notifications from this node that were stored at notified_mono */
    int64_t notified_mono;
};

struct quotas {
    struct txn_space *space;
    struct catalog_cache *cache;
    const struct activity_peers *peers;
    struct metric *m_refusals; /* may be NULL */
    unsigned n_cpus;
    _Atomic bool any_limit;
    int64_t round_mono;          /* owner: the thread of the rounds */
    _Atomic tstamp catalog_from; /* changed under mu */
    pthread_mutex_t mu;          /* guards what follows */
    struct {
        ARRAY_OF(struct tenant *)
    } tenants; /* owned */
};

/* Returns NULL if there is no such tenant. */
struct tenant *quotas_find_locked(const struct quotas *q, uint32_t id);
bool tenant_is_limited(const struct tenant *t);
/* Returns whether it is above its storage quota. The caller holds t->mu. */
bool tenant_is_full_locked(const struct tenant *t);
/* Counts a refusal, and returns it. The caller holds t->mu. */
enum status tenant_refuse_locked(struct quotas *q, struct tenant *t, enum quota_kind kind,
                                 struct err *err) MRD_CHECKED;
/* Returns the tenant with both locks held, or NULL if it no longer exists. */
struct tenant *quotas_lock_tenant(struct quotas *q, uint32_t id);
void quotas_unlock_tenant(struct quotas *q, struct tenant *t);
/* Returns the tenant's connections on the other nodes. */
int64_t quotas_remote_connections(struct quotas *q, uint32_t id);

#endif
