/*
 * quotas_int.h - what quotas.c and quota_cluster.c share.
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
    char name[TENANT_NAME_MAX];
    struct tenant_use use;
    int64_t n_requests, n_statements, cpu_ns; /* since the last round */
    double allowance;                         /* statements per second on this node */
    double tokens;                            /* statements that may start now */
    int64_t refilled_mono;
    int64_t cpu_paid_mono; /* when the CPU used so far is paid for, at the tenant's share */
    int64_t stored_bytes, measure_after_mono;
    bool was_written;   /* since stored_bytes was measured */
    int64_t temp_bytes; /* the spilled temporary tables of its sessions on this node */
};

struct quotas {
    struct txn_space *space;
    struct catalog_cache *cache;
    const struct activity_peers *peers;
    struct metric *m_refusals; /* may be NULL */
    unsigned n_cpus;
    _Atomic bool any_limit;
    int64_t round_mono; /* owner: the thread of the rounds */
    pthread_mutex_t mu; /* guards what follows */
    tstamp catalog_from;
    struct {
        ARRAY_OF(struct tenant *)
    } tenants; /* owned */
};

/* Returns NULL if there is no such tenant. */
struct tenant *quotas_find_locked(const struct quotas *q, uint32_t id);
bool tenant_is_limited(const struct tenant *t);
/* Returns whether it is above its storage quota. The caller holds t->mu. */
bool tenant_is_full_locked(const struct tenant *t);
/* Returns the tenant's connections on the other nodes. */
int64_t quotas_remote_connections(struct quotas *q, uint32_t id);

#endif
