/*
 * Deletes expired rows that need more time than the job can spare, typically because of a large
 * cascade. Each is one DELETE with a long time limit, so the row and its children still go
 * atomically. Each database with such rows has a thread, so that one tenant's trigger holds up no
 * other's rows. The queue is in memory: the job finds the rows again after a restart or a pause.
 */
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/services/expiry.h"
#include "sql/services/expiry_head_start.h"
#include "txn/run.h"

enum {
    PAUSE_MS = 500,
    CANCEL_AGAIN_MS = 10,
    CATALOG_WAIT_S = 5,
    JOBS_WAIT_S = 5,
    /* A row that failed is tried again after this long, plus a multiple of the time it took. */
    RETRY_MIN_S = 30,
    RETRY_FACTOR = 10
};

struct slow_row {
    uint32_t database, table;
    char *key;             /* owned; NULL: the slot is free */
    uint64_t number;       /* position in the queue */
    int64_t retry_mono_ns; /* 0: pending; else it has failed, and is forgotten then */
    bool is_withdrawn;     /* the job was paused while it was pending */
    struct err why;
};

struct worker {
    struct sql_database *db; /* NULL: the slot is free */
    uint32_t database;
    pthread_t thread;
    clockid_t clock;            /* its CPU time */
    bool is_done;               /* it has only to be joined */
    struct session *running;    /* borrowed, for cancelling */
    uint32_t table, version;    /* of the running DELETE */
    const struct slow_row *row; /* that it is working on */
};

struct slow_rows {
    pthread_mutex_t mu; /* a leaf lock; guards all fields */
    struct slow_row rows[SLOW_ROWS_MAX];
    uint64_t n_added, n_deleted;
    struct worker workers[SLOW_ROWS_MAX];
    int64_t ended_cpu_ns; /* of the workers that are done */
    struct head_start head_start;
    bool stopping; /* written atomically, because it also cancels a read of the jobs */
};

struct slow_rows *slow_rows_new(void)
{
    struct slow_rows *q = xcalloc(1, sizeof *q);

    pthread_mutex_init(&q->mu, NULL);
    return q;
}

static void forget(struct slow_row *row)
{
    free(row->key);
    row->key = NULL;
}

void slow_rows_free(struct slow_rows *q)
{
    for (size_t i = 0; i < SLOW_ROWS_MAX; i++)
        forget(&q->rows[i]);
    pthread_mutex_destroy(&q->mu);
    free(q);
}

bool slow_rows_add(struct slow_rows *q, uint32_t database, uint32_t table, const char *key)
{
    struct slow_row *free_slot = NULL;
    size_t n_own = 0;
    bool has_room;

    pthread_mutex_lock(&q->mu);
    for (struct slow_row *row = q->rows; row < q->rows + SLOW_ROWS_MAX; row++) {
        n_own += row->key != NULL && row->database == database;
        free_slot = row->key == NULL ? row : free_slot;
    }
    has_room = free_slot != NULL && n_own < SLOW_ROWS_OF_DATABASE_MAX;
    if (has_room) {
        *free_slot = (struct slow_row){
            .database = database, .table = table, .key = xstrdup(key), .number = q->n_added++};
        head_start_begin(&q->head_start, mono_now());
    }
    pthread_mutex_unlock(&q->mu);
    return has_room;
}

enum slow_row_state slow_rows_state(struct slow_rows *q, uint32_t table, const char *key,
                                    struct err *out_why)
{
    enum slow_row_state state = SLOW_ROW_UNKNOWN;

    pthread_mutex_lock(&q->mu);
    for (const struct slow_row *row = q->rows; row < q->rows + SLOW_ROWS_MAX; row++) {
        if (row->key == NULL || row->table != table || strcmp(row->key, key) != 0)
            continue;
        state = row->retry_mono_ns == 0 ? SLOW_ROW_PENDING : SLOW_ROW_FAILED;
        *out_why = row->why;
    }
    pthread_mutex_unlock(&q->mu);
    return state;
}

uint64_t slow_rows_take_deleted(struct slow_rows *q)
{
    uint64_t n;

    pthread_mutex_lock(&q->mu);
    n = q->n_deleted;
    q->n_deleted = 0;
    pthread_mutex_unlock(&q->mu);
    return n;
}

void slow_rows_cancel_outdated(struct slow_rows *q, const struct catalog *c)
{
    pthread_mutex_lock(&q->mu);
    for (const struct worker *w = q->workers; w < q->workers + SLOW_ROWS_MAX; w++) {
        const struct table *t = w->running != NULL ? catalog_table_by_id(c, w->table) : NULL;

        if (w->running != NULL && (t == NULL || t->version > w->version))
            session_cancel(w->running);
    }
    pthread_mutex_unlock(&q->mu);
}

static int64_t cpu_ns(clockid_t clock)
{
    struct timespec cpu;

    return clock_gettime(clock, &cpu) == 0 ? cpu.tv_sec * (int64_t)NS_PER_S + cpu.tv_nsec : 0;
}

bool slow_rows_have_head_start(struct slow_rows *q)
{
    int64_t cpu;
    bool continues;

    pthread_mutex_lock(&q->mu);
    cpu = q->ended_cpu_ns;
    for (const struct worker *w = q->workers; w < q->workers + SLOW_ROWS_MAX; w++)
        cpu += w->db != NULL && !w->is_done ? cpu_ns(w->clock) : 0;
    head_start_note_cpu(&q->head_start, mono_now(), cpu);
    continues = head_start_continues(&q->head_start, mono_now());
    pthread_mutex_unlock(&q->mu);
    return continues;
}

/* Returns the oldest pending row of the database, or of any if that is 0; or NULL. Only the
 * database's worker frees the slot of a pending row, so the row stays valid for it. */
static struct slow_row *next_row_locked(struct slow_rows *q, uint32_t database)
{
    struct slow_row *next = NULL;

    for (struct slow_row *row = q->rows; !q->stopping && row < q->rows + SLOW_ROWS_MAX; row++) {
        if (row->key != NULL && row->retry_mono_ns == 0 &&
            (database == 0 || row->database == database) &&
            (next == NULL || row->number < next->number))
            next = row;
    }
    return next;
}

/* Returns false if the node is stopping or the row is withdrawn. */
static bool set_running(struct worker *w, struct session *s, const struct table *t)
{
    struct slow_rows *q = w->db->slow_rows;
    bool is_wanted;

    pthread_mutex_lock(&q->mu);
    w->running = s;
    w->table = t->id;
    w->version = t->version;
    is_wanted = !q->stopping && !w->row->is_withdrawn;
    pthread_mutex_unlock(&q->mu);
    return is_wanted;
}

static enum status delete_row(struct worker *w, const struct slow_row *row, uint64_t *io_deleted,
                              struct err *err)
{
    struct sql_database *db = w->db;
    struct txn_patience how = {.deadline_mono_ns = mono_now() + CATALOG_WAIT_S * (int64_t)NS_PER_S};
    struct expiry_session e = {0};
    struct txn_schema_lease lease;
    struct catalog *catalog = NULL;
    const char *key = row->key;
    enum status st;

    TRY(catalog_cache_current(db->cache, &how, &lease, &catalog, err));
    e.catalog = catalog;
    e.table = catalog_table_by_id(catalog, row->table);
    if (e.table == NULL || e.table->ttl_column == 0 || expiry_key(e.table) == NULL)
        goto out;
    TRY(expiry_open(&e, db, (struct expiry_timeouts){.statement = "10min", .lock = "10s"}, err));
    if (set_running(w, e.session, e.table))
        st = expiry_delete(&e, &key, 1, io_deleted, err);
    if (st == ST_NOTFOUND) /* the next pass judges the row again */
        st = ST_OK;
    if (set_running(w, NULL, e.table) && st != ST_OK)
        expiry_log_failure(db, catalog, e.table, err);
out:
    expiry_close(&e);
    catalog_unref(catalog);
    return st;
}

static void *work(void *arg)
{
    struct worker *w = arg;
    struct slow_rows *q = w->db->slow_rows;
    struct slow_row *row;

    pthread_mutex_lock(&q->mu);
    while ((row = next_row_locked(q, w->database)) != NULL) {
        int64_t began = mono_now();
        uint64_t n_deleted = 0;
        struct err why;
        enum status st;

        if (row->is_withdrawn) {
            forget(row);
            continue;
        }
        w->row = row;
        pthread_mutex_unlock(&q->mu);
        st = delete_row(w, row, &n_deleted, &why);
        pthread_mutex_lock(&q->mu);
        q->n_deleted += n_deleted;
        if (st == ST_OK || row->is_withdrawn) {
            forget(row);
            continue;
        }
        row->why = why;
        row->retry_mono_ns =
            mono_now() + RETRY_MIN_S * (int64_t)NS_PER_S + RETRY_FACTOR * (mono_now() - began);
    }
    if (next_row_locked(q, 0) == NULL)
        head_start_end(&q->head_start, mono_now());
    q->ended_cpu_ns += cpu_ns(w->clock);
    w->is_done = true;
    pthread_mutex_unlock(&q->mu);
    return NULL;
}

/* A thread that cannot be started is tried again in the next round. */
static void provide_worker_locked(struct sql_database *db, uint32_t database)
{
    struct slow_rows *q = db->slow_rows;
    struct worker *spare = NULL;

    for (struct worker *w = q->workers; w < q->workers + SLOW_ROWS_MAX; w++) {
        if (w->db != NULL && w->database == database)
            return;
        spare = w->db == NULL ? w : spare;
    }
    if (spare == NULL)
        return;
    *spare = (struct worker){.db = db, .database = database};
    if (pthread_create(&spare->thread, NULL, work, spare) != 0)
        spare->db = NULL;
    else /* it cannot fail, since the thread is waiting for the lock */
        (void)pthread_getcpuclockid(spare->thread, &spare->clock);
}

/* Returns whether any worker is left. One that is done no longer needs the lock. */
static bool join_workers_locked(struct slow_rows *q)
{
    bool any = false;

    for (struct worker *w = q->workers; w < q->workers + SLOW_ROWS_MAX; w++) {
        if (w->is_done) {
            pthread_join(w->thread, NULL);
            *w = (struct worker){0};
        }
        any |= w->db != NULL;
    }
    return any;
}

static enum status read_is_paused(struct txn *t, void *arg, struct err *err)
{
    bool *is_paused = arg;
    struct arena mem;
    struct job *jobs;
    size_t n;
    enum status st;

    *is_paused = false;
    arena_init(&mem, 0);
    TRY(jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, err));
    for (size_t i = 0; i < n; i++)
        *is_paused |= jobs[i].state == JOB_PAUSED && strcmp(jobs[i].kind, EXPIRY_JOB_KIND) == 0;
out:
    arena_fini(&mem);
    return st;
}

/* A DELETE outlives the task that queued it, and the job may be on another node. So only the stored
 * job tells of a pause. After a failure to read it, the next round tries again. */
static bool must_withdraw(struct sql_database *db)
{
    struct slow_rows *q = db->slow_rows;
    const struct txn_patience how = {mono_now() + JOBS_WAIT_S * (int64_t)NS_PER_S, &q->stopping};
    bool has_pending, is_paused = false;
    const struct txn_work read = {.body = read_is_paused, .arg = &is_paused, .mode = TXN_READ_ONLY};
    struct err why;

    pthread_mutex_lock(&q->mu);
    has_pending = next_row_locked(q, 0) != NULL;
    pthread_mutex_unlock(&q->mu);
    return has_pending && txn_run(db->opts.space, read, &how, &why) == ST_OK && is_paused;
}

/* Every round cancels again, because a cancel that arrives before its statement has no effect. */
static void cancel_withdrawn_locked(const struct slow_rows *q)
{
    for (const struct worker *w = q->workers; w < q->workers + SLOW_ROWS_MAX; w++) {
        if (w->running != NULL && w->row->is_withdrawn)
            session_cancel(w->running);
    }
}

int64_t slow_rows_round(struct sql_database *db)
{
    struct slow_rows *q = db->slow_rows;
    struct catalog *c = catalog_cache_last(db->cache);
    bool withdraws;

    if (c != NULL) /* the job may be on another node */
        slow_rows_cancel_outdated(q, c);
    catalog_unref(c);
    withdraws = must_withdraw(db);
    pthread_mutex_lock(&q->mu);
    (void)join_workers_locked(q);
    for (struct slow_row *row = q->rows; !q->stopping && row < q->rows + SLOW_ROWS_MAX; row++) {
        if (row->retry_mono_ns != 0 && row->retry_mono_ns <= mono_now())
            forget(row);
        if (row->key == NULL || row->retry_mono_ns != 0)
            continue;
        row->is_withdrawn |= withdraws;
        provide_worker_locked(db, row->database);
    }
    cancel_withdrawn_locked(q);
    pthread_mutex_unlock(&q->mu);
    return PAUSE_MS * (int64_t)NS_PER_MS;
}

void slow_rows_stop(struct sql_database *db)
{
    struct slow_rows *q = db->slow_rows;

    pthread_mutex_lock(&q->mu);
    __atomic_store_n(&q->stopping, true, __ATOMIC_RELAXED);
    while (join_workers_locked(q)) { /* a cancel that arrives before its statement has no effect */
        for (const struct worker *w = q->workers; w < q->workers + SLOW_ROWS_MAX; w++) {
            if (w->running != NULL)
                session_cancel(w->running);
        }
        pthread_mutex_unlock(&q->mu);
        mono_sleep_until(mono_now() + CANCEL_AGAIN_MS * (int64_t)NS_PER_MS);
        pthread_mutex_lock(&q->mu);
    }
    pthread_mutex_unlock(&q->mu);
}
