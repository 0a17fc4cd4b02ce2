/*
 * The clients of one run: a thread each, a connection each or one pool, and prepared statements.
 * The loop is closed, without think time, unless the run has a rate.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

enum {
    LOAD_BATCH = 500,
    CUT_BATCH = 50,
    SHARED_S = 600,
    CLIENT_STACK = 256 * 1024,
    VALUE_MAX = 4096
};

#define STALL_MAX_NS (30 * (int64_t)NS_PER_S)

enum phase { PHASE_CONNECT, PHASE_WARM, PHASE_PAUSE, PHASE_MEASURE, PHASE_STOP };

struct crowd {
    const struct bench *b;
    struct bench_run *run;
    struct mrd_pool *pool; /* or NULL */
    _Atomic enum phase phase;
    _Atomic int connected, failed;
    _Atomic bool counted;     /* some operation was */
    _Atomic int64_t next_due; /* with a rate: when the next operation is to begin */
    pthread_mutex_t mu;       /* guards run->first_error */
};

struct client {
    struct crowd *crowd;
    size_t number;
    pthread_t thread;
    struct mrd_conn *conn;
    struct mrd_stmt *stmt;
    struct mrd_pool_stmt *pooled; /* instead of those two; or NULL */
    struct mrd_error pool_error;
    struct rng rng;
    struct hist *latency; /* own, merged at the end */
    int64_t ops, errors, retries, n_stamped;
    char value[VALUE_MAX + 1];
};

static void remember_error(struct client *cl, const char *message)
{
    struct crowd *cr = cl->crowd;

    pthread_mutex_lock(&cr->mu);
    if (cr->run->first_error[0] == '\0')
        (void)snprintf(cr->run->first_error, sizeof cr->run->first_error, "%s", message);
    pthread_mutex_unlock(&cr->mu);
}

static bool client_connect(struct client *cl)
{
    static const char *const sql[] = {
        [BENCH_UPSERT] = "INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = "
                         "EXCLUDED.v",
        [BENCH_GET] = "SELECT v FROM kv WHERE k = $1",
        [BENCH_COUNT] = "UPDATE hits SET n = n + 1 WHERE k = $1",
    };
    const struct bench *b = cl->crowd->b;
    struct mrd_error err = {0};

    if (cl->crowd->pool != NULL) {
        if (mrd_pool_prepare(cl->crowd->pool, sql[cl->crowd->run->op], &cl->pooled, &err) != MRD_OK)
            remember_error(cl, err.message);
        return cl->pooled != NULL;
    }
    if (mrd_connect(b->where[cl->number % b->n_where], &cl->conn, &err) != MRD_OK) {
        remember_error(cl, err.message);
        return false;
    }
    if (mrd_prepare(cl->conn, sql[cl->crowd->run->op], &cl->stmt) != MRD_OK) {
        remember_error(cl, mrd_error(cl->conn)->message);
        return false;
    }
    return true;
}

static int64_t next_key(struct client *cl)
{
    const struct bench *b = cl->crowd->b;

    if (cl->crowd->run->keys == BENCH_ZIPFIAN)
        return zipf_next(&b->zipf, &cl->rng);
    return 1 + (int64_t)rng_below(&cl->rng, (uint64_t)b->n_keys);
}

static enum mrd_status write_row(struct client *cl, const struct mrd_value *values, size_t n)
{
    return cl->pooled != NULL ? mrd_pool_run(cl->pooled, values, n, NULL, &cl->pool_error)
                              : mrd_stmt_run(cl->stmt, values, n, NULL);
}

/* The last eight bytes change, so that a write is a write. */
static enum mrd_status upsert(struct client *cl, int64_t key)
{
    int len = cl->crowd->b->value_len;
    struct mrd_value values[2] = {mrd_int64(key), mrd_null()};

    (void)snprintf(cl->value + len - 8, 9, "%08" PRIu64, rng_below(&cl->rng, 100000000));
    values[1] = mrd_text(cl->value);
    return write_row(cl, values, 2);
}

static enum mrd_status get(struct client *cl, int64_t key)
{
    struct mrd_value value = mrd_int64(key);
    struct mrd_rows *rows = NULL;
    enum mrd_status st = cl->pooled != NULL
                             ? mrd_pool_query(cl->pooled, &value, 1, &rows, &cl->pool_error)
                             : mrd_stmt_query(cl->stmt, &value, 1, &rows);

    if (st != MRD_OK)
        return st;
    st = mrd_next(rows);
    if (st == MRD_DONE) {
        mrd_rows_close(rows);
        remember_error(cl, "a loaded key is missing");
        return MRD_ERROR;
    }
    mrd_rows_close(rows);
    return st;
}

static enum mrd_status count(struct client *cl)
{
    struct mrd_value only = mrd_int64(1);

    return write_row(cl, &only, 1);
}

static enum mrd_status run_op(struct client *cl, int64_t key)
{
    switch (cl->crowd->run->op) {
    case BENCH_UPSERT:
        return upsert(cl, key);
    case BENCH_GET:
        return get(cl, key);
    case BENCH_COUNT:
    case BENCH_OPS:
        break;
    }
    return count(cl);
}

static void stamp(struct client *cl, int64_t mono_ns)
{
    (void)snprintf(cl->value, BENCH_STAMP_LEN + 1, "%c%019" PRId64, BENCH_STAMP_MARK, mono_ns);
    cl->value[BENCH_STAMP_LEN] = 'v';
}

/* One operation, until it is done; what the server asks to be run again is, and its time counts. */
static void operate(struct client *cl)
{
    int64_t start = mono_now(), key = next_key(cl);
    bool measured = cl->crowd->phase == PHASE_MEASURE;
    enum mrd_status st;

    if (cl->crowd->run->stamps)
        stamp(cl, measured ? start : 0);
    do {
        st = run_op(cl, key);
        cl->retries += measured && st == MRD_RETRY;
    } while (st == MRD_RETRY && cl->crowd->phase != PHASE_STOP);
    cl->n_stamped += measured && st == MRD_OK;
    if (st != MRD_OK) {
        remember_error(cl, (cl->conn != NULL ? mrd_error(cl->conn) : &cl->pool_error)->message);
        cl->errors += measured;
        if (cl->conn != NULL && !mrd_connected(cl->conn))
            (void)mrd_reconnect(cl->conn); /* the next operation says whether it helped */
    } else if (measured && cl->crowd->phase == PHASE_MEASURE) {
        cl->ops++;
        if (!cl->crowd->counted)
            cl->crowd->counted = true;
        hist_add(cl->latency, mono_now() - start);
    }
}

static void await_turn(struct crowd *cr)
{
    if (cr->run->rate > 0)
        mono_sleep_until(atomic_fetch_add(&cr->next_due, NS_PER_S / cr->run->rate));
}

static void *client_main(void *arg)
{
    struct client *cl = arg;

    if (client_connect(cl))
        cl->crowd->connected++;
    else
        cl->crowd->failed++;
    while (cl->crowd->phase == PHASE_CONNECT)
        mono_sleep_until(mono_now() + NS_PER_MS);
    while (cl->crowd->phase != PHASE_STOP && (cl->stmt != NULL || cl->pooled != NULL)) {
        await_turn(cl->crowd);
        while (cl->crowd->phase == PHASE_PAUSE)
            mono_sleep_until(mono_now() + NS_PER_MS);
        operate(cl);
    }
    return NULL;
}

static bool start_clients(struct crowd *cr, struct client *clients, int n)
{
    pthread_attr_t attr;
    int made = 0;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, CLIENT_STACK);
    for (; made < n; made++) {
        struct client *cl = &clients[made];

        cl->crowd = cr;
        cl->number = (size_t)made;
        cl->latency = xcalloc(1, sizeof *cl->latency);
        rng_seed(&cl->rng, 1000 + (uint64_t)made);
        memset(cl->value, 'v', (size_t)cr->b->value_len);
        if (pthread_create(&cl->thread, &attr, client_main, cl) != 0)
            break;
    }
    pthread_attr_destroy(&attr);
    while (cr->connected + cr->failed < made)
        mono_sleep_until(mono_now() + NS_PER_MS);
    cr->failed += n - made;
    return cr->failed == 0;
}

static void end_clients(struct crowd *cr, struct client *clients, int n)
{
    cr->phase = PHASE_STOP;
    for (int i = 0; i < n; i++) {
        struct client *cl = &clients[i];

        if (cl->crowd == NULL)
            continue;
        (void)pthread_join(cl->thread, NULL); /* joinable, and joined once */
        cr->run->ops += cl->ops;
        cr->run->errors += cl->errors;
        cr->run->retries += cl->retries;
        cr->run->n_stamped += cl->n_stamped;
        hist_merge(cr->run->latency, cl->latency);
        mrd_stmt_close(cl->stmt);
        mrd_close(cl->conn);
        free(cl->latency);
    }
}

static double own_cpu_s(void)
{
    struct rusage ru;

    (void)getrusage(RUSAGE_SELF, &ru); /* cannot fail for these arguments */
    return (double)(ru.ru_utime.tv_sec + ru.ru_stime.tv_sec) +
           (double)(ru.ru_utime.tv_usec + ru.ru_stime.tv_usec) / 1e6;
}

/* Adds what one node has counted since it started. False: it does not say. */
static bool add_counts(const char *where, int64_t counts[BENCH_COUNTS])
{
    static const char *const names[BENCH_COUNTS] = {
        [BENCH_SYNCS] = "meridian_log_syncs_total",
        [BENCH_SLOTS] = "meridian_slots_proposed_total",
        [BENCH_FRAMES] = "meridian_rpc_frames_sent_total",
        [BENCH_ROUNDS] = "meridian_worker_rounds_total",
    };
    struct mrd_conn *c = NULL;
    struct mrd_rows *rows = NULL;
    int found = 0;

    if (mrd_connect(where, &c, NULL) != MRD_OK)
        return false;
    if (mrd_query(c, "SHOW CLUSTER METRICS", &rows) == MRD_OK)
        while (mrd_next(rows) == MRD_OK)
            for (int i = 0; i < BENCH_COUNTS; i++)
                if (strcmp(mrd_get_text(rows, 0), names[i]) == 0) {
                    counts[i] += strtoll(mrd_get_text(rows, 1), NULL, 10);
                    found++;
                }
    mrd_rows_close(rows);
    mrd_close(c);
    return found == BENCH_COUNTS;
}

static void counts_now(const struct bench *b, int64_t out[BENCH_COUNTS])
{
    bool known = true;

    memset(out, 0, BENCH_COUNTS * sizeof *out);
    for (size_t i = 0; i < b->n_where; i++)
        known &= add_counts(b->where[i], out);
    for (int i = 0; i < BENCH_COUNTS && !known; i++)
        out[i] = -1;
}

static struct disk_usage disk_now(const struct bench *b)
{
    return b->disk_path == NULL ? (struct disk_usage){0} : disk_usage_of(b->disk_path);
}

/* Usage is read while the clients still are connected: a thread's CPU time goes with the thread.
 * They pause meanwhile, because on a busy machine that takes seconds. */
static void measure(struct crowd *cr)
{
    struct bench_run *run = cr->run;
    const struct bench *b = cr->b;
    struct proc_usage before, after;
    struct disk_usage d0, d1;
    int64_t start, counts[BENCH_COUNTS];
    double cpu;

    cr->next_due = mono_now();
    cr->phase = PHASE_WARM;
    mono_sleep_until(mono_now() + b->warmup_ns);
    cr->phase = PHASE_PAUSE;
    counts_now(b, counts);
    bench_usage(b->pids, b->n_pids, b->counts_children, &before);
    d0 = disk_now(b);
    cpu = own_cpu_s();
    cr->next_due = start = mono_now();
    cr->phase = PHASE_MEASURE;
    mono_sleep_until(start + b->run_ns);
    /* A short run beside a stalled disk has a figure, too. */
    while (!cr->counted && mono_now() < start + b->run_ns + STALL_MAX_NS)
        mono_sleep_until(mono_now() + NS_PER_MS);
    cr->phase = PHASE_PAUSE;
    run->elapsed_s = (double)(mono_now() - start) / NS_PER_S;
    run->client_cpu_s = own_cpu_s() - cpu;
    bench_usage(b->pids, b->n_pids, b->counts_children, &after);
    d1 = disk_now(b);
    run->used = proc_usage_since(&after, &before);
    run->disk.flushes = d1.flushes - d0.flushes;
    run->disk.sectors_written = d1.sectors_written - d0.sectors_written;
    counts_now(b, run->counts);
    for (int i = 0; i < BENCH_COUNTS; i++)
        run->counts[i] = counts[i] < 0 || run->counts[i] < 0 ? -1 : run->counts[i] - counts[i];
}

bool kv_run(const struct bench *b, struct bench_run *run)
{
    struct client *clients = xcalloc((size_t)run->clients, sizeof *clients);
    struct crowd cr = {.b = b, .run = run};
    bool ok;

    run->latency = xcalloc(1, sizeof *run->latency);
    pthread_mutex_init(&cr.mu, NULL);
    if (b->pool_where[0] != '\0' &&
        (cr.pool = bench_open_pool(b->pool_where, run->clients)) == NULL)
        (void)snprintf(run->first_error, sizeof run->first_error, "could not open the pool");
    if (cr.pool != NULL && b->read_batch != 0)
        (void)mrd_pool_set(cr.pool, MRD_POOL_READ_BATCH, b->read_batch); /* the flag is in range */
    if (cr.pool != NULL && b->write_batch != 0)
        (void)mrd_pool_set(cr.pool, MRD_POOL_WRITE_BATCH, b->write_batch); /* so is this one */
    ok = run->first_error[0] == '\0' && start_clients(&cr, clients, run->clients);
    if (ok)
        measure(&cr);
    end_clients(&cr, clients, run->clients);
    mrd_pool_close(cr.pool);
    pthread_mutex_destroy(&cr.mu);
    free(clients);
    return ok;
}

static bool load_failed(struct mrd_conn *c)
{
    (void)fprintf(stderr, "bench: %s: %s\n", mrd_error(c)->sqlstate, mrd_error(c)->message);
    return false;
}

static enum mrd_status load_batch(const struct bench *b, struct mrd_conn *c, int64_t from,
                                  int64_t to, struct buf *sql, const char *value)
{
    enum mrd_status st;

    buf_reset(sql);
    buf_put(sql, "INSERT INTO kv (k, v) VALUES ", 29);
    for (int64_t k = from; k < to; k++) {
        char row[64];
        int len = snprintf(row, sizeof row, "%s(%" PRId64 ",'", k == from ? "" : ",", k);

        buf_put(sql, row, (size_t)len);
        buf_put(sql, value, (size_t)b->value_len);
        buf_put(sql, "')", 2);
    }
    buf_put_u8(sql, 0);
    do
        st = mrd_run(c, (char *)sql->ptr, NULL);
    while (st == MRD_RETRY);
    return st;
}

/* So many tablets, whose borders are `step` keys apart. */
static bool cut(struct mrd_conn *c, const char *table, int64_t n, int64_t step)
{
    struct buf sql = {0};
    bool ok = true;
    char text[64];

    for (int64_t i = 1; ok && i < n; i += CUT_BATCH) {
        buf_reset(&sql);
        buf_put(&sql, text,
                (size_t)snprintf(text, sizeof text, "ALTER TABLE %s SPLIT AT VALUES ", table));
        for (int64_t k = i; k < n && k < i + CUT_BATCH; k++)
            buf_put(&sql, text,
                    (size_t)snprintf(text, sizeof text, "%s(%" PRId64 ")", k == i ? "" : ", ",
                                     k * step));
        buf_put_u8(&sql, 0);
        ok = mrd_run(c, (const char *)sql.ptr, NULL) == MRD_OK;
    }
    buf_fini(&sql);
    return ok || load_failed(c);
}

/* Until all nodes lead about as many: they give some away every ten seconds. */
static bool await_shares(struct mrd_conn *c, size_t n_nodes)
{
    static const char *const sql = "SELECT count(*), max(n) - min(n) FROM (SELECT count(*) AS n "
                                   "FROM meridian.tablets GROUP BY leader) s";
    int64_t until = mono_now() + SHARED_S * (int64_t)NS_PER_S;
    bool shared = false;

    while (!shared && mono_now() < until) {
        struct mrd_rows *rows = NULL;

        if (mrd_query(c, sql, &rows) == MRD_OK && mrd_next(rows) == MRD_OK)
            shared = mrd_get_int64(rows, 0) == (int64_t)n_nodes && mrd_get_int64(rows, 1) <= 2;
        mrd_rows_close(rows);
        if (!shared)
            mono_sleep_until(mono_now() + NS_PER_S);
    }
    return shared || bench_failed("leaders did not become balanced across the nodes");
}

static bool create_idle_table(struct mrd_conn *c, int64_t n_tablets)
{
    if (mrd_run(c, "DROP TABLE IF EXISTS idle", NULL) != MRD_OK ||
        mrd_run(c, "CREATE TABLE idle (k BIGINT NOT NULL PRIMARY KEY)", NULL) != MRD_OK)
        return load_failed(c);
    return cut(c, "idle", n_tablets, 1);
}

bool kv_add_idle_tablets(struct mrd_conn *c, int64_t n, size_t n_nodes)
{
    return create_idle_table(c, n) && (n <= (int64_t)n_nodes || await_shares(c, n_nodes));
}

/* Assigns the leaders of kv to the nodes in turn, which is faster than the nodes' own balancing.
 * That takes care of the transfers that fail. */
static bool assign_leaders(const struct bench *b, struct mrd_conn *c)
{
    int64_t ids[BENCH_TABLETS_MAX];
    struct mrd_rows *rows = NULL;
    size_t n = 0;
    char sql[80];

    if (mrd_query(c, "SELECT tablet_id FROM meridian.tablets WHERE start_key LIKE 'kv%'", &rows) !=
        MRD_OK)
        return load_failed(c);
    while (n < BENCH_TABLETS_MAX && mrd_next(rows) == MRD_OK)
        ids[n++] = mrd_get_int64(rows, 0);
    mrd_rows_close(rows);
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(sql, sizeof sql, "ALTER CLUSTER GROUP %" PRId64 " SET LEADER TO NODE %zu",
                       ids[i], i % b->n_where + 1);
        (void)mrd_run(c, sql, NULL);
    }
    return true;
}

static bool cut_all(const struct bench *b, struct mrd_conn *c)
{
    if (!cut(c, "kv", b->n_tablets, b->n_keys / b->n_tablets) ||
        (b->assigns_leaders && !assign_leaders(b, c)))
        return false;
    return (b->n_idle == 0 || create_idle_table(c, b->n_idle)) &&
           (b->n_where == 1 || b->n_tablets + b->n_idle <= (int64_t)b->n_where ||
            await_shares(c, b->n_where));
}

bool kv_load(const struct bench *b)
{
    struct mrd_conn *c = NULL;
    struct mrd_error err = {0};
    struct buf sql = {0};
    char value[VALUE_MAX + 1];
    bool ok = true;

    if (mrd_connect(b->where[0], &c, &err) != MRD_OK) {
        (void)fprintf(stderr, "bench: %s\n", err.message);
        return false;
    }
    memset(value, 'v', sizeof value);
    if (mrd_run(c, "DROP TABLE IF EXISTS kv", NULL) != MRD_OK ||
        mrd_run(c, "CREATE TABLE kv (k BIGINT NOT NULL PRIMARY KEY, v TEXT NOT NULL)", NULL) !=
            MRD_OK ||
        mrd_run(c, "DROP TABLE IF EXISTS hits", NULL) != MRD_OK ||
        mrd_run(c, "CREATE TABLE hits (k BIGINT NOT NULL PRIMARY KEY, n BIGINT NOT NULL)", NULL) !=
            MRD_OK ||
        mrd_run(c, "INSERT INTO hits VALUES (1, 0)", NULL) != MRD_OK)
        ok = load_failed(c);
    for (int64_t k = 1; ok && k <= b->n_keys; k += LOAD_BATCH) {
        int64_t to = k + LOAD_BATCH > b->n_keys ? b->n_keys + 1 : k + LOAD_BATCH;

        if (load_batch(b, c, k, to, &sql, value) != MRD_OK)
            ok = load_failed(c);
    }
    ok = ok && cut_all(b, c);
    buf_fini(&sql);
    mrd_close(c);
    return ok;
}
