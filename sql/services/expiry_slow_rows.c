/*
 * Deletes expired rows that need more time than the job can spare, typically because of a large
 * cascade. Each is one DELETE with a long time limit, so the row and its children still go
 * atomically. The queue is in memory: after a restart the job finds the rows again.
 */
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/services/expiry.h"
#include "sql/services/expiry_head_start.h"

enum {
    IDLE_PAUSE_MS = 500,
    CANCEL_AGAIN_MS = 10,
    CATALOG_WAIT_S = 5,
    /* A row that failed is tried again after this long, plus a multiple of the time it took. */
    RETRY_MIN_S = 30,
    RETRY_FACTOR = 10
};

struct slow_row {
    uint32_t table;
    char *key;             /* owned; NULL: the slot is free */
    uint64_t number;       /* position in the queue */
    int64_t retry_mono_ns; /* 0: pending; else it has failed, and is forgotten then */
    struct err why;
};

struct slow_rows {
    pthread_mutex_t mu; /* a leaf lock; guards all fields */
    struct slow_row rows[SLOW_ROWS_MAX];
    uint64_t n_added, n_deleted;
    struct session *running; /* borrowed, for cancelling */
    uint32_t running_table, running_version;
    clockid_t running_clock; /* CPU time of the thread that runs it */
    struct head_start head_start;
    bool stopping;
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

bool slow_rows_add(struct slow_rows *q, uint32_t table, const char *key)
{
    size_t i = 0;

    pthread_mutex_lock(&q->mu);
    while (i < SLOW_ROWS_MAX && q->rows[i].key != NULL)
        i++;
    if (i < SLOW_ROWS_MAX) {
        q->rows[i] = (struct slow_row){.table = table, .key = xstrdup(key), .number = q->n_added++};
        head_start_begin(&q->head_start, mono_now());
    }
    pthread_mutex_unlock(&q->mu);
    return i < SLOW_ROWS_MAX;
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
    const struct table *t;

    pthread_mutex_lock(&q->mu);
    t = catalog_table_by_id(c, q->running_table);
    if (q->running != NULL && (t == NULL || t->version > q->running_version))
        session_cancel(q->running);
    pthread_mutex_unlock(&q->mu);
}

bool slow_rows_have_head_start(struct slow_rows *q)
{
    struct timespec cpu;
    bool continues;

    pthread_mutex_lock(&q->mu);
    if (q->running != NULL && clock_gettime(q->running_clock, &cpu) == 0)
        head_start_note_cpu(&q->head_start, mono_now(),
                            cpu.tv_sec * (int64_t)NS_PER_S + cpu.tv_nsec);
    continues = head_start_continues(&q->head_start, mono_now());
    pthread_mutex_unlock(&q->mu);
    return continues;
}

/* Returns the oldest pending row, or NULL. Only this thread frees slots, so the row stays valid. */
static struct slow_row *next_row(struct slow_rows *q)
{
    struct slow_row *next = NULL;

    pthread_mutex_lock(&q->mu);
    for (struct slow_row *row = q->rows; !q->stopping && row < q->rows + SLOW_ROWS_MAX; row++) {
        if (row->retry_mono_ns != 0 && row->retry_mono_ns <= mono_now())
            forget(row);
        if (row->key != NULL && row->retry_mono_ns == 0 &&
            (next == NULL || row->number < next->number))
            next = row;
    }
    if (next == NULL)
        head_start_end(&q->head_start, mono_now());
    pthread_mutex_unlock(&q->mu);
    return next;
}

/* Returns false if the node is stopping. */
static bool set_running(struct slow_rows *q, struct session *s, const struct table *t)
{
    clockid_t clock;
    int failure = pthread_getcpuclockid(pthread_self(), &clock);
    bool stopping;

    ASSERT(failure == 0);
    pthread_mutex_lock(&q->mu);
    q->running = s;
    q->running_clock = clock;
    q->running_table = t->id;
    q->running_version = t->version;
    stopping = q->stopping;
    pthread_mutex_unlock(&q->mu);
    return !stopping;
}

static enum status delete_row(struct sql_database *db, const struct slow_row *row,
                              uint64_t *io_deleted, struct err *err)
{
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
    if (set_running(db->slow_rows, e.session, e.table))
        st = expiry_delete(&e, &key, 1, io_deleted, err);
    if (set_running(db->slow_rows, NULL, e.table) && st != ST_OK)
        expiry_log_failure(db, catalog, e.table, err);
out:
    expiry_close(&e);
    catalog_unref(catalog);
    return st;
}

int64_t slow_rows_round(struct sql_database *db)
{
    struct slow_rows *q = db->slow_rows;
    struct slow_row *row = next_row(q);
    int64_t began = mono_now();
    uint64_t n_deleted = 0;
    struct err why;
    enum status st;

    if (row == NULL)
        return IDLE_PAUSE_MS * (int64_t)NS_PER_MS;
    st = delete_row(db, row, &n_deleted, &why);
    pthread_mutex_lock(&q->mu);
    q->n_deleted += n_deleted;
    if (st == ST_OK) {
        forget(row);
    } else {
        row->why = why;
        row->retry_mono_ns =
            mono_now() + RETRY_MIN_S * (int64_t)NS_PER_S + RETRY_FACTOR * (mono_now() - began);
    }
    pthread_mutex_unlock(&q->mu);
    return 0;
}

void slow_rows_stop(struct sql_database *db)
{
    struct slow_rows *q = db->slow_rows;

    pthread_mutex_lock(&q->mu);
    q->stopping = true;
    while (q->running != NULL) { /* a cancel that arrives before its statement has no effect */
        session_cancel(q->running);
        pthread_mutex_unlock(&q->mu);
        mono_sleep_until(mono_now() + CANCEL_AGAIN_MS * (int64_t)NS_PER_MS);
        pthread_mutex_lock(&q->mu);
    }
    pthread_mutex_unlock(&q->mu);
}
