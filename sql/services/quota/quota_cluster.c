/* The use of quotas in the whole cluster: the exchange between nodes, rounds and the report. */
#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/services/activity/activity.h"
#include "sql/services/quota/old_versions.h"
#include "sql/services/quota/quotas_int.h"
#include "sql/services/quota/relation_size.h"

enum {
    QUESTION_USE = 42, /* first byte of the question and the answer; older releases send nothing */
    ROUND_MS = 1000,
    MEASURE_MAX_S = 60,
    RECOUNT_NS_PER_BYTE = 50, /* the pause after counting the rows of large tables: 20 MB/s */
    MEASURE_ONE_IN = 20       /* of a CPU may be spent measuring a tenant's storage */
};

/* A copy of a tenant that has limits. */
struct surveyed {
    uint32_t id;
    bool is_role, needs_size;
    char name[TENANT_NAME_MAX];
    int64_t limits[QUOTA_KINDS];
    struct tenant_use own, others;
};

struct survey {
    ARRAY_OF(struct surveyed)
    node_id silent[RPC_PEERS_MAX];
    size_t n_silent;
};

/* The exchange */

static void put_use(struct buf *out, const struct tenant_use *u)
{
    const int64_t sums[] = {u->connections, u->requests_per_s, u->statements_per_s, u->cpu_ns_per_s,
                            u->cpus};

    for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++)
        buf_put_varint(out, (uint64_t)sums[i]);
    for (int kind = 0; kind < QUOTA_KINDS; kind++)
        buf_put_varint(out, (uint64_t)u->refusals[kind]);
}

static void add_use(struct rd *rd, struct tenant_use *io)
{
    int64_t *sums[] = {&io->connections, &io->requests_per_s, &io->statements_per_s,
                       &io->cpu_ns_per_s, &io->cpus};

    for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++)
        *sums[i] += (int64_t)rd_varint(rd);
    for (int kind = 0; kind < QUOTA_KINDS; kind++)
        io->refusals[kind] += (int64_t)rd_varint(rd);
}

bool quotas_serve(struct quotas *q, struct bytes question, struct buf *out)
{
    struct rd rd = rd_of(question);

    if (rd_u8(&rd) != QUESTION_USE)
        return old_versions_serve(q->space, question, out);
    buf_put_u8(out, QUESTION_USE);
    pthread_mutex_lock(&q->mu);
    while (rd_left(&rd) >= sizeof(uint32_t)) {
        struct tenant *t = quotas_find_locked(q, rd_u32(&rd));
        struct tenant_use use = {0};

        if (t != NULL) {
            pthread_mutex_lock(&t->mu);
            use = t->use;
            pthread_mutex_unlock(&t->mu);
        }
        use.cpus = q->n_cpus;
        put_use(out, &use);
    }
    pthread_mutex_unlock(&q->mu);
    return true;
}

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct survey *s = arg;
    struct rd rd = rd_of(answer);

    ASSERT(s->n_silent < RPC_PEERS_MAX); /* each node is reported once */
    rd.bad |= answer.ptr == NULL || rd_u8(&rd) != QUESTION_USE;
    for (size_t i = 0; i < s->n && !rd.bad; i++)
        add_use(&rd, &s->items[i].others);
    if (rd.bad)
        s->silent[s->n_silent++] = node;
}

static void ask_others(const struct quotas *q, struct survey *s)
{
    struct buf question = {0};
    node_id nodes[RPC_PEERS_MAX];

    if (q->peers == NULL || s->n == 0)
        return;
    buf_put_u8(&question, QUESTION_USE);
    for (size_t i = 0; i < s->n; i++)
        buf_put_u32(&question, s->items[i].id);
    q->peers->ask(q->peers->arg, nodes, q->peers->nodes(q->peers->arg, nodes, RPC_PEERS_MAX),
                  buf_bytes(&question), ACTIVITY_WAIT_MS * (int64_t)NS_PER_MS, take_answer, s);
    buf_fini(&question);
}

int64_t quotas_remote_connections(struct quotas *q, uint32_t id)
{
    struct surveyed one = {.id = id};

    ask_others(q, &(struct survey){.items = &one, .n = 1});
    return one.others.connections;
}

static void end_interval_locked(struct tenant *t, int64_t interval_ns)
{
    double seconds = (double)interval_ns / NS_PER_S;

    t->use.requests_per_s = llround((double)t->n_requests / seconds);
    t->use.statements_per_s = llround((double)t->n_statements / seconds);
    t->use.cpu_ns_per_s = llround((double)t->cpu_ns / seconds);
    t->n_requests = t->n_statements = t->cpu_ns = 0;
}

/* Copies the tenants that have limits. If interval_ns is not 0, first renews their rates. */
static void survey(struct quotas *q, int64_t interval_ns, struct survey *out)
{
    int64_t now = mono_now();

    quotas_refresh(q);
    pthread_mutex_lock(&q->mu);
    for (size_t i = 0; i < q->tenants.n; i++) {
        struct tenant *t = q->tenants.items[i];
        struct surveyed *copy;

        if (!tenant_is_limited(t) || t->is_dropped)
            continue;
        copy = ARRAY_PUSH(out);
        pthread_mutex_lock(&t->mu);
        if (interval_ns > 0)
            end_interval_locked(t, interval_ns);
        *copy = (struct surveyed){.id = t->id, .is_role = t->is_role, .own = t->use};
        copy->needs_size = t->limits[QUOTA_STORAGE] != QUOTA_UNLIMITED &&
                           now >= t->measure_after_mono &&
                           (t->was_written || tenant_is_full_locked(t));
        memcpy(copy->name, t->name, sizeof copy->name);
        for (int kind = 0; kind < QUOTA_KINDS; kind++)
            copy->limits[kind] = t->limits[kind];
        pthread_mutex_unlock(&t->mu);
    }
    pthread_mutex_unlock(&q->mu);
    ask_others(q, out);
}

/* Rounds */

struct tenant *quotas_lock_tenant(struct quotas *q, uint32_t id)
{
    struct tenant *t;

    pthread_mutex_lock(&q->mu);
    t = quotas_find_locked(q, id);
    if (t != NULL)
        pthread_mutex_lock(&t->mu);
    else
        pthread_mutex_unlock(&q->mu);
    return t;
}

void quotas_unlock_tenant(struct quotas *q, struct tenant *t)
{
    pthread_mutex_unlock(&t->mu);
    pthread_mutex_unlock(&q->mu);
}

/* A node may use what the others leave. When they all want more, they share in proportion. */
static void share_statements(struct quotas *q, const struct surveyed *s)
{
    double own = (double)s->own.requests_per_s, others = (double)s->others.requests_per_s;
    struct tenant *t = quotas_lock_tenant(q, s->id);
    double limit;

    if (t == NULL)
        return;
    limit = (double)t->limits[QUOTA_STATEMENTS];
    t->allowance = own + others <= limit ? limit - others : limit * own / fmax(own + others, 1);
    quotas_unlock_tenant(q, t);
}

/* Old versions that the sizes leave out count as far as they exceed an allowance, which is the
 * quota or more. So a tenant can still get below its quota by deleting rows. */
static enum status measure_with_old(const struct quotas *q, struct size_meter *m,
                                    const struct catalog *all, uint32_t id, struct err *err)
{
    struct size_limit *limit = m->limit;
    struct old_versions old = {.space = q->space, .peers = q->peers, .how = m->how};
    enum status st;

    if (limit->bytes == UINT64_MAX)
        return size_against_quota(m, all, id, err);
    limit->old_bytes = limit->bytes > SPAN_SIZE_EXACT_BYTES ? limit->bytes : SPAN_SIZE_EXACT_BYTES;
    limit->measure_old = old_versions_measure;
    limit->arg = &old;
    old.enough = limit->old_bytes + limit->bytes;
    st = size_against_quota(m, all, id, err);
    limit->arg = NULL;
    limit->recounted += old.size.bytes_read;
    if (old.size.bytes > limit->old_bytes)
        m->bytes += old.size.bytes - limit->old_bytes;
    return st;
}

static enum status measure(struct quotas *q, uint32_t id, const struct txn_patience *how,
                           int64_t *out_bytes, struct err *err)
{
    struct size_limit limit = {.bytes = UINT64_MAX};
    struct size_meter m = {.space = q->space, .how = *how, .limit = &limit};
    struct catalog *all = catalog_cache_last(q->cache);
    struct tenant *t = quotas_lock_tenant(q, id);
    int64_t start = mono_now(), start_cpu = thread_cpu_ns(), end, pause_ns;
    enum status st;

    if (t != NULL) {
        t->was_written = false;
        if (t->limits[QUOTA_STORAGE] != QUOTA_UNLIMITED)
            limit.bytes = (uint64_t)t->limits[QUOTA_STORAGE];
        quotas_unlock_tenant(q, t);
    }
    st = all == NULL ? ST_OK : measure_with_old(q, &m, all, id, err);
    end = mono_now();
    /* Waiting for distant nodes costs little, so it counts only once. */
    pause_ns = (thread_cpu_ns() - start_cpu) * MEASURE_ONE_IN + (end - start) +
               (int64_t)limit.recounted * RECOUNT_NS_PER_BYTE;
    catalog_unref(all);
    *out_bytes = (int64_t)m.bytes;
    t = quotas_lock_tenant(q, id);
    if (t == NULL)
        return st;
    if (st == ST_OK || *out_bytes > t->stored_bytes) /* a partial sum is a lower bound */
        t->stored_bytes = *out_bytes;
    *out_bytes += t->temp_bytes;
    t->was_written |= st != ST_OK;
    t->measure_after_mono = end + (int64_t)fmin((double)pause_ns, (double)MEASURE_MAX_S * NS_PER_S);
    quotas_unlock_tenant(q, t);
    return st;
}

int64_t quotas_round(struct quotas *q, const bool *stop)
{
    int64_t now = mono_now(), bytes;
    struct survey s = {0};

    survey(q, now - q->round_mono, &s);
    q->round_mono = now;
    for (size_t i = 0; i < s.n; i++)
        share_statements(q, &s.items[i]);
    for (size_t i = 0; i < s.n; i++) {
        struct txn_patience how = {mono_now() + MEASURE_MAX_S * (int64_t)NS_PER_S, stop};

        if (s.items[i].needs_size && measure(q, s.items[i].id, &how, &bytes, NULL) != ST_OK)
            break; /* a later round tries again */
    }
    ARRAY_FINI(&s);
    return ROUND_MS * (int64_t)NS_PER_MS;
}

/* The report */

static int64_t used_of(const struct quotas *q, const struct surveyed *s, enum quota_kind kind)
{
    if (kind == QUOTA_CPU)
        return llround(100.0 * (double)(s->own.cpu_ns_per_s + s->others.cpu_ns_per_s) /
                       ((double)(q->n_cpus + s->others.cpus) * NS_PER_S));
    if (kind == QUOTA_STATEMENTS)
        return s->own.statements_per_s + s->others.statements_per_s;
    return s->own.connections + s->others.connections;
}

static enum status report_tenant(struct quotas *q, const struct surveyed *s,
                                 const struct txn_patience *how, struct quota_report *out,
                                 struct err *err)
{
    enum status st = ST_OK;

    for (enum quota_kind kind = 0; kind < QUOTA_KINDS; kind++) {
        struct quota_row row = {.tenant = s->id,
                                .is_role = s->is_role,
                                .kind = kind,
                                .limit = s->limits[kind],
                                .refusals = s->own.refusals[kind] + s->others.refusals[kind]};

        if (row.limit == QUOTA_UNLIMITED)
            continue;
        if (kind == QUOTA_STORAGE)
            TRY(measure(q, s->id, how, &row.used, err));
        else
            row.used = used_of(q, s, kind);
        memcpy(row.name, s->name, sizeof row.name);
        *ARRAY_PUSH(out) = row;
    }
out:
    return st;
}

static int by_name(const void *a, const void *b)
{
    const struct surveyed *x = a, *y = b;

    return x->is_role != y->is_role ? x->is_role - y->is_role : strcmp(x->name, y->name);
}

enum status quotas_report(struct quotas *q, const struct txn_patience *how,
                          bool (*wants)(const void *arg, uint32_t tenant, bool is_role),
                          const void *arg, struct quota_report *out, struct err *err)
{
    struct survey s = {0};
    enum status st = ST_OK;

    survey(q, 0, &s);
    *out = (struct quota_report){.n_silent = s.n_silent};
    memcpy(out->silent, s.silent, sizeof out->silent);
    if (s.n > 1)
        qsort(s.items, s.n, sizeof *s.items, by_name);
    for (size_t i = 0; st == ST_OK && i < s.n; i++)
        if (wants(arg, s.items[i].id, s.items[i].is_role))
            st = report_tenant(q, &s.items[i], how, out, err);
    ARRAY_FINI(&s);
    return st;
}
