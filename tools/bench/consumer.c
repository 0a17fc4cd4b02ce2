#include "tools/bench/consumer.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/client/slot_reader.h"

enum {
    WAIT_MS = 250,   /* the thread looks so often whether it is to end */
    PATIENCE_S = 60, /* without any progress */
};

struct consumer {
    enum consumer_kind kind;
    struct hist *latency;
    char position[64]; /* a token, or the name of a slot */

    struct mrd_conn *conn;
    struct mrd_stmt *poll;
    int64_t poll_wait_ms;
    struct mrd_watch *watch;
    bool has_watches;
    struct slot_reader *replication;

    pthread_t thread;
    int64_t started; /* 0: there is no thread */
    _Atomic int64_t n_changes, last_arrival;
    atomic_bool ends, failed;
};

/* `text` ends with the new row, whose value is the last column. */
static void take_change(struct consumer *c, const char *text, size_t len)
{
    const char *mark = memrchr(text, BENCH_STAMP_MARK, len);
    int64_t stamp = mark == NULL ? 0 : strtoll(mark + 1, NULL, 10);

    if (stamp == 0)
        return;
    c->last_arrival = mono_now();
    hist_add(c->latency, c->last_arrival - stamp);
    c->n_changes++;
}

/* meridian.changes(). */

static bool stream_failed(const struct consumer *c)
{
    return bench_failed("meridian.changes(): %s", mrd_error(c->conn)->message);
}

static bool poll_changes(struct consumer *c, int64_t wait_ms)
{
    char wait[32];
    struct mrd_value args[] = {mrd_text(c->position[0] != '\0' ? c->position : NULL), mrd_null()};
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    (void)snprintf(wait, sizeof wait, "%" PRId64 "ms", wait_ms);
    args[1] = mrd_text(wait);
    st = mrd_stmt_stream(c->poll, args, 2, &rows);
    while (st == MRD_OK && (st = mrd_next(rows)) == MRD_OK) {
        bool is_resolved = !mrd_is_null(rows, 0);
        const char *text = mrd_get_text(rows, is_resolved ? 0 : 1);

        if (is_resolved)
            (void)snprintf(c->position, sizeof c->position, "%s", text);
        else if (text != NULL)
            take_change(c, text, strlen(text));
    }
    mrd_rows_close(rows);
    return st == MRD_DONE || stream_failed(c);
}

static bool open_stream(struct consumer *c)
{
    static const char sql[] = "SELECT token, new, old, key, op, commit_ts "
                              "FROM meridian.changes('{kv}', after => $1, wait => $2)";

    return (mrd_prepare(c->conn, sql, &c->poll) == MRD_OK || stream_failed(c)) &&
           poll_changes(c, 0);
}

void consumer_set_poll_wait(struct consumer *c, int64_t wait_ns)
{
    c->poll_wait_ms = wait_ns / NS_PER_MS;
}

static bool read_stream(struct consumer *c)
{
    while (!c->ends)
        if (!poll_changes(c, c->poll_wait_ms))
            return false;
    return true;
}

/* Watches. */

static bool watch_failed(const struct consumer *c)
{
    return bench_failed("a watch: %s", mrd_watch_error(c->watch)->message);
}

static bool open_watch(struct consumer *c, const char *where)
{
    struct mrd_error err;

    return mrd_watch_open(where, &c->watch, &err) == MRD_OK || bench_failed("%s", err.message);
}

bool consumer_watch_key(struct consumer *c, int64_t key)
{
    struct mrd_value k = mrd_int64(key);

    c->has_watches = true;
    return mrd_watch_add(c->watch, "kv", &k, 1, NULL, NULL) == MRD_OK || watch_failed(c);
}

static bool read_watches(struct consumer *c)
{
    if (!c->has_watches && mrd_watch_add(c->watch, "kv", NULL, 0, c->position, NULL) != MRD_OK)
        return watch_failed(c);
    while (!c->ends) {
        const struct mrd_change *change;
        enum mrd_status st = mrd_watch_next(c->watch, WAIT_MS, &change);

        if (st == MRD_DONE)
            continue;
        if (st != MRD_OK || change->op == MRD_CHANGE_FAILED)
            return watch_failed(c);
        if (change->new_row != NULL)
            take_change(c, change->new_row, strlen(change->new_row));
    }
    return true;
}

/* Logical replication. */

static bool replication_failed(const struct consumer *c)
{
    return bench_failed("logical replication: %s", slot_reader_error(c->replication));
}

static bool open_replication(struct consumer *c, const char *postgres)
{
    c->replication = slot_reader_open(c->conn, postgres);
    (void)snprintf(c->position, sizeof c->position, "bench_%d_%" PRId64, (int)getpid(), mono_now());
    return slot_reader_create(c->replication, c->position) || replication_failed(c);
}

static bool read_replication(struct consumer *c)
{
    if (!slot_reader_start(c->replication, c->position, "kv"))
        return replication_failed(c);
    while (!c->ends) {
        struct bytes message;

        if (!slot_reader_next(c->replication, WAIT_MS, &message))
            return replication_failed(c);
        if (message.len > 0 && message.ptr[0] == 'U') /* an update */
            take_change(c, (const char *)message.ptr, message.len);
    }
    return true;
}

/* All kinds. */

const char *consumer_kind_name(enum consumer_kind kind)
{
    static const char *const names[CONSUMER_KINDS] = {"meridian.changes()", "a watch",
                                                      "logical replication"};

    return names[kind];
}

enum consumer_kind consumer_first_kind(const struct bench_source *s)
{
    return s->postgres != NULL ? CONSUMER_REPLICATION : CONSUMER_STREAM;
}

struct consumer *consumer_open(const struct bench_source *s, enum consumer_kind kind, size_t number,
                               struct hist *latency)
{
    const char *where = s->kv.where[number % s->kv.n_where];
    struct consumer *c = xcalloc(1, sizeof *c);
    struct mrd_error err;
    bool ok = mrd_connect(where, &c->conn, &err) == MRD_OK || bench_failed("%s", err.message);

    c->kind = kind;
    c->poll_wait_ms = WAIT_MS;
    c->latency = latency;
    if (kind == CONSUMER_REPLICATION)
        ok = ok && open_replication(c, s->postgres);
    else /* a watch starts at a stream's token */
        ok = ok && open_stream(c) && (kind == CONSUMER_STREAM || open_watch(c, where));
    if (ok)
        return c;
    consumer_close(c);
    return NULL;
}

static void *consume(void *arg)
{
    static bool (*const reads[CONSUMER_KINDS])(struct consumer *) = {read_stream, read_watches,
                                                                     read_replication};
    struct consumer *c = arg;

    c->failed = !reads[c->kind](c);
    return NULL;
}

void consumer_start(struct consumer *c)
{
    int rc;

    c->started = mono_now();
    rc = pthread_create(&c->thread, NULL, consume, c);
    ASSERT(rc == 0);
}

bool consumers_await(struct consumer *const *all, size_t n, int64_t n_changes)
{
    int64_t n_received = -1, until = 0;

    for (;;) {
        int64_t sum = 0;

        for (size_t i = 0; i < n; i++) {
            if (all[i]->failed)
                return false;
            sum += all[i]->n_changes;
        }
        if (sum > n_received)
            until = mono_now() + PATIENCE_S * (int64_t)NS_PER_S;
        n_received = sum;
        if (n_received >= n_changes || mono_now() > until)
            break;
        mono_sleep_until(mono_now() + 10 * NS_PER_MS);
    }
    return n_received == n_changes ||
           bench_failed("%s returned %" PRId64 " changes for %" PRId64 " upserts",
                        consumer_kind_name(all[0]->kind), n_received, n_changes);
}

int64_t consumer_elapsed_ns(const struct consumer *c)
{
    return c->last_arrival - c->started;
}

int64_t consumer_last_arrival(const struct consumer *c)
{
    return c->last_arrival;
}

void consumer_close(struct consumer *c)
{
    if (c == NULL)
        return;
    c->ends = true;
    if (c->started != 0)
        pthread_join(c->thread, NULL);
    slot_reader_close(c->replication);
    mrd_watch_close(c->watch);
    mrd_stmt_close(c->poll);
    mrd_close(c->conn);
    free(c);
}

/* Reports. */

static double quantile_ms(const struct hist *h, double q)
{
    return (double)hist_quantile(h, q) / NS_PER_MS;
}

void consumer_print_head(void)
{
    (void)printf("%-26s %6s %19s %19s\n%-22s %10s %9s %9s %9s %9s\n", "ms from an upsert's start",
                 "", "to its response", "to the reader", "reader", "upserts/s", "median", "p99",
                 "median", "p99");
}

void consumer_print_latency(const char *label, const struct bench_run *writes,
                            const struct hist *latency)
{
    (void)printf("%-22s %10.0f %9.2f %9.2f %9.2f %9.2f\n", label,
                 (double)writes->ops / writes->elapsed_s, quantile_ms(writes->latency, 0.5),
                 quantile_ms(writes->latency, 0.99), quantile_ms(latency, 0.5),
                 quantile_ms(latency, 0.99));
    (void)fflush(stdout);
}
