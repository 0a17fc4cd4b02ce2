#include "sql/services/quota/quotas.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/roles.h"
#include "sql/services/quota/quotas_int.h"

enum {
    CPU_BURST_MS = 500, /* an idle tenant saves its share of so much time */
    CPU_WAIT_MAX_S = 5  /* a statement that would have to wait longer is refused */
};

struct quotas *quotas_new(struct txn_space *space, struct catalog_cache *cache,
                          const struct activity_peers *peers, struct metrics *metrics)
{
    struct quotas *q = xcalloc(1, sizeof *q);

    *q = (struct quotas){.space = space,
                         .cache = cache,
                         .peers = peers,
                         .n_cpus = admission_count_cpus(),
                         .round_mono = mono_now()};
    pthread_mutex_init(&q->mu, NULL);
    if (metrics != NULL)
        q->m_refusals = metrics_counter(metrics, "meridian_quota_refusals_total",
                                        "Statements and connections refused because of a quota.");
    return q;
}

static void tenant_free(struct tenant *t)
{
    ASSERT(t->use.connections == 0);
    pthread_mutex_destroy(&t->mu);
    free(t);
}

void quotas_free(struct quotas *q)
{
    if (q == NULL)
        return;
    for (size_t i = 0; i < q->tenants.n; i++)
        tenant_free(q->tenants.items[i]);
    ARRAY_FINI(&q->tenants);
    pthread_mutex_destroy(&q->mu);
    free(q);
}

/* Tenants and their limits */

struct tenant *quotas_find_locked(const struct quotas *q, uint32_t id)
{
    for (size_t i = 0; i < q->tenants.n; i++)
        if (q->tenants.items[i]->id == id)
            return q->tenants.items[i];
    return NULL;
}

static struct tenant *find_or_add_locked(struct quotas *q, uint32_t id)
{
    struct tenant *t = quotas_find_locked(q, id);

    if (t != NULL)
        return t;
    t = *ARRAY_PUSH(&q->tenants) = xcalloc(1, sizeof *t);
    t->id = id;
    for (int kind = 0; kind < QUOTA_KINDS; kind++)
        t->limits[kind] = QUOTA_UNLIMITED;
    pthread_mutex_init(&t->mu, NULL);
    return t;
}

bool tenant_is_limited(const struct tenant *t)
{
    for (int kind = 0; kind < QUOTA_KINDS; kind++)
        if (t->limits[kind] != QUOTA_UNLIMITED)
            return true;
    return false;
}

struct catalog_limit {
    uint32_t tenant;
    enum quota_kind kind;
    int64_t value;
};

/* An older release may have stored an invalid value, which is ignored. */
static bool read_limit(const struct object *o, struct catalog_limit *out)
{
    size_t prefix = strlen(SETTING_PLAIN);

    if (o->kind != OBJECT_SETTING || strncmp(o->name, SETTING_PLAIN, prefix) != 0)
        return false;
    *out = (struct catalog_limit){o->schema, quota_kind_of(o->name + prefix), 0};
    return out->kind != QUOTA_KINDS &&
           quota_parse(out->kind, o->comment, &out->value, NULL) == ST_OK;
}

static void set_limits(struct tenant *t, const struct catalog *c,
                       const struct catalog_limit *limits, size_t n)
{
    const struct object *role = roles_by_id(c, t->id), *o = catalog_object_by_id(c, t->id);
    int64_t values[QUOTA_KINDS];

    for (int kind = 0; kind < QUOTA_KINDS; kind++)
        values[kind] = QUOTA_UNLIMITED;
    for (size_t i = 0; i < n; i++)
        if (limits[i].tenant == t->id)
            values[limits[i].kind] = limits[i].value;
    pthread_mutex_lock(&t->mu);
    t->is_dropped = role == NULL && o == NULL && t->id >= CATALOG_FIRST_ID;
    if (t->is_dropped) {
        pthread_mutex_unlock(&t->mu);
        return;
    }
    t->is_role = role != NULL;
    o = role != NULL ? role : o;
    (void)snprintf(t->name, sizeof t->name, "%s", o != NULL ? o->name : CATALOG_DATABASE_NAME);
    if (values[QUOTA_STATEMENTS] != t->limits[QUOTA_STATEMENTS])
        t->tokens = t->allowance = (double)values[QUOTA_STATEMENTS];
    if (values[QUOTA_CPU] != t->limits[QUOTA_CPU])
        t->cpu_paid_mono = 0;
    t->was_written |= values[QUOTA_STORAGE] != t->limits[QUOTA_STORAGE];
    for (int kind = 0; kind < QUOTA_KINDS; kind++)
        t->limits[kind] = values[kind];
    pthread_mutex_unlock(&t->mu);
}

static void load_locked(struct quotas *q, const struct catalog *c)
{
    struct {
        ARRAY_OF(struct catalog_limit)
    } limits = {0};
    struct catalog_limit limit;
    bool any_limit = false;

    for (size_t i = 0; i < c->n_objects; i++) {
        if (read_limit(&c->objects[i], &limit)) {
            *ARRAY_PUSH(&limits) = limit;
            (void)find_or_add_locked(q, limit.tenant); /* it is updated below */
        }
    }
    for (size_t i = q->tenants.n; i-- > 0;) {
        struct tenant *t = q->tenants.items[i];

        set_limits(t, c, limits.items, limits.n);
        if ((!tenant_is_limited(t) || t->is_dropped) && t->use.connections == 0) {
            ARRAY_REMOVE(&q->tenants, i);
            tenant_free(t);
        } else {
            any_limit |= tenant_is_limited(t);
        }
    }
    q->any_limit = any_limit;
    q->catalog_from = c->from;
    ARRAY_FINI(&limits);
}

void quotas_refresh(struct quotas *q)
{
    struct catalog *c = catalog_cache_last(q->cache);

    pthread_mutex_lock(&q->mu);
    if (c != NULL && c->from > q->catalog_from)
        load_locked(q, c);
    pthread_mutex_unlock(&q->mu);
    catalog_unref(c);
}

/* Sessions */

enum status tenant_refuse_locked(struct quotas *q, struct tenant *t, enum quota_kind kind,
                                 struct err *err)
{
    static const char *const advice[QUOTA_KINDS] = {
        "Run fewer statements at once", "Retry after a pause", "Delete rows or drop tables",
        "Close other connections"};

    t->use.refusals[kind]++;
    if (q->m_refusals != NULL)
        metric_add(q->m_refusals, 1);
    (void)err_set(err, ST_REJECT,
                  kind == QUOTA_CONNECTIONS ? SQLSTATE_TOO_MANY_CONNECTIONS
                                            : SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "%s \"%s\" exceeds its quota: %s = %" PRId64, t->is_role ? "role" : "database",
                  t->name, quota_name(kind), (int64_t)t->limits[kind]);
    if (err != NULL && kind == QUOTA_STORAGE)
        (void)err_detail(err, "Its tables and their statistics hold %" PRId64 " bytes.",
                         t->stored_bytes + t->temp_bytes);
    return err == NULL
               ? ST_REJECT
               : err_hint(err, "%s, or ask a superuser to raise the quota. See SHOW QUOTAS.",
                          advice[kind]);
}

/* Returns the tenant's connections on this node. */
static int64_t count_connection(struct quotas *q, uint32_t id, struct tenant **out)
{
    struct tenant *t;
    int64_t n;

    pthread_mutex_lock(&q->mu);
    t = *out = find_or_add_locked(q, id);
    pthread_mutex_lock(&t->mu);
    n = ++t->use.connections;
    pthread_mutex_unlock(&t->mu);
    pthread_mutex_unlock(&q->mu);
    return n;
}

/* The connection is counted before the other nodes are asked. So of two that arrive at once, at
 * least one sees the other. */
static enum status connect_to(struct quotas *q, uint32_t id, struct tenant **out, struct err *err)
{
    const int64_t n = count_connection(q, id, out);
    struct tenant *t = *out;
    const int64_t limit = t->limits[QUOTA_CONNECTIONS];
    enum status st = ST_OK;

    if (limit != QUOTA_UNLIMITED && (n > limit || n + quotas_remote_connections(q, id) > limit)) {
        pthread_mutex_lock(&t->mu);
        st = tenant_refuse_locked(q, t, QUOTA_CONNECTIONS, err);
        pthread_mutex_unlock(&t->mu);
    }
    return st;
}

enum status tenancy_open(struct tenancy *t, struct quotas *q, uint32_t role, uint32_t database,
                         struct err *err)
{
    enum status st;

    *t = (struct tenancy){.payer = {q, {role, database}}, .quotas = q, .any_limit = &q->any_limit};
    quotas_refresh(q);
    TRY(connect_to(q, role, &t->tenants[0], err));
    TRY(connect_to(q, database, &t->tenants[1], err));
out:
    if (st != ST_OK)
        tenancy_close(t);
    return st;
}

void tenancy_open_exempt(struct tenancy *t, struct quotas *q, uint32_t role, uint32_t database)
{
    *t = (struct tenancy){.payer = {q, {role, database}}};
}

void tenancy_open_job(struct tenancy *t, struct quotas *q, uint32_t database)
{
    *t = (struct tenancy){.quotas = q, .any_limit = &q->any_limit, .job_database = database};
    quotas_refresh(q);
}

void tenancy_close(struct tenancy *t)
{
    tenancy_end_loads(t);
    tenancy_leave_thread(t);
    for (size_t i = 0; i < 2 && t->tenants[i] != NULL; i++) {
        pthread_mutex_lock(&t->quotas->mu); /* load_locked() reads the count under this lock */
        pthread_mutex_lock(&t->tenants[i]->mu);
        t->tenants[i]->use.connections--;
        pthread_mutex_unlock(&t->tenants[i]->mu);
        pthread_mutex_unlock(&t->quotas->mu);
    }
    *t = (struct tenancy){0};
}

static void add_temp_bytes(struct tenancy *t, int64_t more)
{
    for (size_t i = 0; i < 2 && t->tenants[i] != NULL; i++) {
        pthread_mutex_lock(&t->tenants[i]->mu);
        t->tenants[i]->temp_bytes += more;
        pthread_mutex_unlock(&t->tenants[i]->mu);
    }
    t->temp_bytes += more;
}

/* Only committed changes of the role count. */
static bool payer_is_exempt(const struct payer *p)
{
    struct catalog *c = catalog_cache_last(p->quotas->cache);
    const bool is_exempt = c != NULL && roles_is_superuser(c, p->tenants[0]);

    catalog_unref(c);
    return is_exempt;
}

static void set_exempt(struct tenancy *t, bool is_exempt)
{
    const struct tenancy was = *t;

    add_temp_bytes(t, -was.temp_bytes);
    tenancy_close(t);
    *t = (struct tenancy){
        .payer = was.payer, .followed = was.followed, .has_limited_change = was.has_limited_change};
    if (!is_exempt) {
        t->quotas = t->payer.quotas;
        t->any_limit = &t->quotas->any_limit;
        for (size_t i = 0; i < 2; i++)
            (void)count_connection(t->quotas, t->payer.tenants[i], &t->tenants[i]);
    }
    add_temp_bytes(t, was.temp_bytes);
}

void tenancy_follow_role(struct tenancy *t)
{
    bool is_exempt;

    if (t->payer.quotas == NULL || t->followed == t->payer.quotas->catalog_from)
        return;
    t->followed = t->payer.quotas->catalog_from;
    is_exempt = payer_is_exempt(&t->payer);
    if (is_exempt != (t->quotas == NULL))
        set_exempt(t, is_exempt);
}

bool tenancy_limits_cpu(const struct tenancy *t)
{
    return tenancy_may_be_limited(t) && t->job_database == 0 &&
           (t->tenants[0]->limits[QUOTA_CPU] != QUOTA_UNLIMITED ||
            t->tenants[1]->limits[QUOTA_CPU] != QUOTA_UNLIMITED);
}

bool tenancy_limits_work(const struct tenancy *t)
{
    return tenancy_limits_cpu(t) || (tenancy_may_be_limited(t) && t->job_database == 0 &&
                                     (t->tenants[0]->limits[QUOTA_STATEMENTS] != QUOTA_UNLIMITED ||
                                      t->tenants[1]->limits[QUOTA_STATEMENTS] != QUOTA_UNLIMITED));
}

/* A token bucket that holds one second of this node's allowance. */
static enum status count_statement(struct quotas *q, struct tenant *t, struct err *err)
{
    enum status st = ST_OK;
    int64_t now;

    pthread_mutex_lock(&t->mu);
    now = mono_now();
    t->tokens = fmin(t->tokens + t->allowance * (double)(now - t->refilled_mono) / NS_PER_S,
                     fmax(t->allowance, 1));
    t->refilled_mono = now;
    t->n_requests++;
    if (t->tokens >= 1) {
        t->tokens--;
        t->n_statements++;
    } else if (t->limits[QUOTA_STATEMENTS] != QUOTA_UNLIMITED) {
        st = tenant_refuse_locked(q, t, QUOTA_STATEMENTS, err);
    }
    pthread_mutex_unlock(&t->mu);
    return st;
}

enum status tenancy_admit(struct tenancy *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < 2 && t->job_database == 0; i++)
        if (t->tenants[i]->limits[QUOTA_STATEMENTS] != QUOTA_UNLIMITED)
            TRY(count_statement(t->quotas, t->tenants[i], err));
    tenancy_charge_cpu(t);
    if (tenancy_is_far_behind(t))
        st = tenancy_refuse_cpu(t, err);
out:
    return st;
}

bool tenancy_is_far_behind(const struct tenancy *t)
{
    return t->resume_mono != 0 && t->resume_mono - mono_now() > CPU_WAIT_MAX_S * (int64_t)NS_PER_S;
}

enum status tenancy_refuse_cpu(struct tenancy *t, struct err *err)
{
    enum status st;

    pthread_mutex_lock(&t->throttled_by->mu);
    st = tenant_refuse_locked(t->quotas, t->throttled_by, QUOTA_CPU, err);
    pthread_mutex_unlock(&t->throttled_by->mu);
    return st;
}

/* Virtual scheduling: each charge moves the tenant's clock ahead by the time that its share needs
 * to earn it. A session waits for its own charge only, so sessions resume one after another.
 * Returns that clock, or 0 without a quota. */
static int64_t charge(const struct quotas *q, struct tenant *t, int64_t cpu_ns, int64_t now)
{
    int64_t percent = t->limits[QUOTA_CPU], earliest = now - CPU_BURST_MS * (int64_t)NS_PER_MS;
    int64_t paid_mono;

    if (percent == QUOTA_UNLIMITED)
        return 0;
    pthread_mutex_lock(&t->mu);
    t->cpu_ns += cpu_ns;
    if (t->cpu_paid_mono < earliest)
        t->cpu_paid_mono = earliest;
    paid_mono = t->cpu_paid_mono += cpu_ns * 100 / (percent * q->n_cpus);
    pthread_mutex_unlock(&t->mu);
    return paid_mono;
}

bool quotas_limit_any(const struct quotas *q)
{
    return atomic_load_explicit(&q->any_limit, memory_order_relaxed);
}

bool quotas_limit_storage(struct quotas *q, uint32_t tenant)
{
    struct tenant *t;
    bool is_limited;

    quotas_refresh(q);
    pthread_mutex_lock(&q->mu);
    t = quotas_find_locked(q, tenant);
    is_limited = t != NULL && t->limits[QUOTA_STORAGE] != QUOTA_UNLIMITED;
    pthread_mutex_unlock(&q->mu);
    return is_limited;
}

int64_t payer_charge_cpu(const struct payer *p, int64_t cpu_ns)
{
    int64_t resume_mono = 0;

    if (p->quotas == NULL || !quotas_limit_any(p->quotas) || payer_is_exempt(p))
        return 0;
    pthread_mutex_lock(&p->quotas->mu);
    for (size_t i = 0; i < 2; i++) {
        struct tenant *t = quotas_find_locked(p->quotas, p->tenants[i]);
        int64_t paid_mono = t != NULL ? charge(p->quotas, t, cpu_ns, mono_now()) : 0;

        resume_mono = paid_mono > resume_mono ? paid_mono : resume_mono;
    }
    pthread_mutex_unlock(&p->quotas->mu);
    return resume_mono;
}

void tenancy_charge_cpu(struct tenancy *t)
{
    int64_t before = t->cpu_ns, now;

    t->resume_mono = t->cpu_ns = 0;
    if (!tenancy_limits_cpu(t))
        return;
    t->cpu_ns = thread_cpu_ns();
    now = mono_now();
    for (size_t i = 0; i < 2; i++) {
        int64_t paid_mono = charge(t->quotas, t->tenants[i],
                                   before != 0 && t->cpu_ns > before ? t->cpu_ns - before : 0, now);

        if (paid_mono > t->resume_mono) {
            t->resume_mono = paid_mono;
            t->throttled_by = t->tenants[i];
        }
    }
}

void tenancy_leave_thread(struct tenancy *t)
{
    if (t->cpu_ns != 0)
        tenancy_charge_cpu(t);
    t->cpu_ns = 0;
}

static enum status check_storage(struct quotas *q, struct tenant *t, struct err *err)
{
    enum status st = ST_OK;

    if (t == NULL || t->limits[QUOTA_STORAGE] == QUOTA_UNLIMITED)
        return ST_OK;
    pthread_mutex_lock(&t->mu);
    t->was_written = true;
    if (tenant_is_full_locked(t))
        st = tenant_refuse_locked(q, t, QUOTA_STORAGE, err);
    pthread_mutex_unlock(&t->mu);
    return st;
}

bool tenant_is_full_locked(const struct tenant *t)
{
    return t->limits[QUOTA_STORAGE] != QUOTA_UNLIMITED &&
           t->stored_bytes + t->temp_bytes > t->limits[QUOTA_STORAGE];
}

/* `connected` saves the search if it is that tenant. It may be NULL. */
static enum status check_storage_of(struct quotas *q, uint32_t id, struct tenant *connected,
                                    struct err *err)
{
    enum status st;

    if (connected != NULL && connected->id == id)
        return check_storage(q, connected, err);
    pthread_mutex_lock(&q->mu);
    st = check_storage(q, quotas_find_locked(q, id), err);
    pthread_mutex_unlock(&q->mu);
    return st;
}

enum status tenancy_charge_temp(struct tenancy *t, int64_t bytes, struct err *err)
{
    const int64_t more = bytes - t->temp_bytes;
    enum status st = ST_OK;

    add_temp_bytes(t, more);
    for (size_t i = 0; st == ST_OK && more > 0 && i < 2; i++)
        st = check_storage(t->quotas, t->tenants[i], err);
    if (st != ST_OK)
        add_temp_bytes(t, -more);
    return st;
}

enum status tenancy_check_storage(struct tenancy *t, uint32_t owner, struct err *err)
{
    uint32_t database = t->job_database != 0 ? t->job_database : t->tenants[1]->id;
    enum status st = check_storage_of(t->quotas, database, t->tenants[1], err);

    return st == ST_OK ? check_storage_of(t->quotas, owner, t->tenants[0], err) : st;
}
