/*
 * quotas.h - the limits of roles and databases ("tenants"), and their use on this node.
 *
 * Limits come from the catalog. Once a second the nodes exchange their use, and each derives its
 * share of the statement rate from that, so a statement sends no message. A node that does not
 * answer counts as unused.
 *
 * Threads: any; quotas_round() by one thread. Lock order: the list of tenants, then a tenant.
 */
#ifndef MRD_SQL_QUOTAS_H
#define MRD_SQL_QUOTAS_H

#include <stdatomic.h>

#include "base/array.h"
#include "base/rpc.h"
#include "sql/catalog/catalog.h"
#include "sql/services/quota/quota_setting.h"
#include "txn/txn.h"

struct activity_peers; /* sql/services/activity/activity.h */
struct quotas;
struct tenant;

/* All are borrowed. peers and metrics may be NULL. */
struct quotas *quotas_new(struct txn_space *space, struct catalog_cache *cache,
                          const struct activity_peers *peers, struct metrics *metrics);
void quotas_free(struct quotas *q); /* no session is left; NULL is fine */
/* Takes the limits from the newest catalog that the node has, if that has changed. */
void quotas_refresh(struct quotas *q);
/* Exchanges use with the other nodes, and measures storage. Returns how long to pause, in ns. */
int64_t quotas_round(struct quotas *q, const bool *stop);
/* Answers another node. Returns false if the question is of another kind. */
bool quotas_serve(struct quotas *q, struct bytes question, struct buf *out);

/* Returns whether some tenant of the cluster has a quota. */
bool quotas_limit_any(const struct quotas *q);
bool quotas_limit_storage(struct quotas *q, uint32_t tenant);

/* What an open transaction has loaded for one tenant. */
struct load_charge {
    uint32_t tenant;
    int64_t bytes;
};

/* The role and the database of a client, also for work that another thread does for it. It may
 * outlive the session. It is exempt while the role is a superuser. */
struct payer {
    struct quotas *quotas; /* NULL: it is exempt for good */
    uint32_t tenants[2];
};

/* A session's tenants. Zeroed memory is a session that is exempt. Owner: the session. */
struct tenancy {
    struct payer payer;
    tstamp followed;           /* quotas.catalog_from at the last tenancy_follow_role() */
    struct quotas *quotas;     /* NULL while it is exempt */
    struct tenant *tenants[2]; /* its role and its database; NULL then, and in a job */
    uint32_t job_database;
    const _Atomic bool *any_limit; /* some tenant of the cluster has a quota */
    int64_t cpu_ns;                /* the thread's CPU clock at the last charge; 0: none yet */
    int64_t resume_mono;           /* the CPU that it has used is paid for at this time */
    struct tenant *throttled_by;
    unsigned n_unpaid_texts; /* parsed since a statement last waited for resume_mono */
    int64_t temp_bytes;      /* its part of tenant.temp_bytes */
    struct {
        ARRAY_OF(struct load_charge)
    } loads;                 /* its parts of tenant.load_bytes */
    int64_t uncharged_bytes; /* loaded since the last charge */
    bool has_limited_change; /* its open transaction has made a change under --max-definitions */
};

/* Counts a connection. Returns 53300 if the role or the database has too many in the cluster. */
enum status tenancy_open(struct tenancy *t, struct quotas *q, uint32_t role, uint32_t database,
                         struct err *err) MRD_CHECKED;
/* For a superuser, which is exempt for as long as it is one. */
void tenancy_open_exempt(struct tenancy *t, struct quotas *q, uint32_t role, uint32_t database);
/* Ends or begins the exemption if the role has lost or got SUPERUSER. The connection is never
 * refused, like one that is open when its quota is lowered. */
void tenancy_follow_role(struct tenancy *t);
/* For a job that runs a tenant's code. Only the storage quotas apply to it. */
void tenancy_open_job(struct tenancy *t, struct quotas *q, uint32_t database);
void tenancy_close(struct tenancy *t);
/* Returns false if the following calls would do nothing. */
static inline bool tenancy_may_be_limited(const struct tenancy *t)
{
    return t->any_limit != NULL && atomic_load_explicit(t->any_limit, memory_order_relaxed);
}
bool tenancy_limits_cpu(const struct tenancy *t);
bool tenancy_limits_work(const struct tenancy *t); /* its CPU, or its rate of statements */
/* Counts a statement. Returns 53400 if it exceeds a statement rate, or if the session would have to
 * wait too long for its share of CPU. */
enum status tenancy_admit(struct tenancy *t, struct err *err) MRD_CHECKED;
/* Charges the CPU time that the thread has used since the last call, and sets resume_mono. */
void tenancy_charge_cpu(struct tenancy *t);
/* Charges the rest of this thread's time. The session may go on with another thread. */
void tenancy_leave_thread(struct tenancy *t);
/* Is resume_mono too far ahead to wait for? Then tenancy_refuse_cpu() returns the 53400. */
bool tenancy_is_far_behind(const struct tenancy *t);
enum status tenancy_refuse_cpu(struct tenancy *t, struct err *err) MRD_CHECKED;
/* Returns 53400 if the session's database, or the role `owner`, is above its storage quota. */
enum status tenancy_check_storage(struct tenancy *t, uint32_t owner, struct err *err) MRD_CHECKED;
/* Sets the size of the session's spilled temporary tables, which must be 0 at tenancy_close().
 * Returns 53400, and changes nothing, if they would grow above a storage quota. */
enum status tenancy_charge_temp(struct tenancy *t, int64_t bytes, struct err *err) MRD_CHECKED;
/* Counts bytes that the open transaction has written into a table of `owner`, where no measurement
 * sees them before the commit. Returns 53400 if all such loads on this node exceed a quota. */
enum status tenancy_charge_load(struct tenancy *t, uint32_t owner, size_t bytes,
                                struct err *err) MRD_CHECKED;
/* The transaction has ended. */
void tenancy_end_loads(struct tenancy *t);
/* Counts a notification, which is stored for `history_ns`. Returns 53400, and counts nothing, if a
 * tenant sends more than its storage quota in that time. A job counts for `job_owner`. */
enum status tenancy_charge_notification(struct tenancy *t, uint32_t job_owner, size_t bytes,
                                        int64_t history_ns, struct err *err) MRD_CHECKED;

/* Returns the time at which the tenants' CPU time is paid for, or 0 if they have no such quota. */
int64_t payer_charge_cpu(const struct payer *p, int64_t cpu_ns);

enum { TENANT_NAME_MAX = 64 };

struct quota_row {
    uint32_t tenant;
    bool is_role;
    char name[TENANT_NAME_MAX];
    enum quota_kind kind;
    int64_t used, limit, refusals;
};
struct quota_report {
    ARRAY_OF(struct quota_row)
    node_id silent[RPC_PEERS_MAX]; /* nodes whose use is missing */
    size_t n_silent;
};
/* Reports the use of all nodes, and measures storage, for the tenants that `wants` accepts. The
 * caller frees the report with ARRAY_FINI, also after an error. */
enum status quotas_report(struct quotas *q, const struct txn_patience *how,
                          bool (*wants)(const void *arg, uint32_t tenant, bool is_role),
                          const void *arg, struct quota_report *out, struct err *err) MRD_CHECKED;

#endif
