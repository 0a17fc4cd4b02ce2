/*
 * cache_client read|write PROCESS URL FILE - a client of the campaign in cache.test.
 *
 * It appends a history of registers for meridian-check to FILE. The rows of the table regs are
 * registers. So is the row of the table secret, which REVOKE overwrites with a value that cannot be
 * read. Readers share one cache. For each line of its input it prints its progress: its hits,
 * or else its row writes, TRUNCATEs and REVOKEs. It ends with that input.
 */
#include <inttypes.h>
#include <meridian.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/rng.h"

enum {
    THREADS = 2,
    KEYS = 8,
    SECRET = KEYS,
    READ_PAUSE_US = 2000,
    WRITE_PAUSE_MS = 40,
    SCHEMA_EVERY = 10,       /* steps of the first writing thread */
    LARGE_BYTES = 300 * 1000 /* makes a transaction write intents */
};

struct client {
    const char *url;
    int64_t process;
    FILE *history;
    struct mrd_cache *cache; /* NULL: it writes */
    atomic_bool ends;
    _Atomic int64_t next_value, n_writes, n_truncates, n_revokes;
};

struct thread {
    struct client *client;
    int index;
    pthread_t id;
    struct rng rng;
    struct mrd_conn *conn;
};

static void record(const struct thread *t, const int64_t *times, bool ok, char kind, int64_t key,
                   int64_t value)
{
    (void)fprintf(t->client->history,
                  "%" PRId64 " %" PRId64 " %" PRId64 " %s - %c:k%" PRId64 "=%" PRId64 "\n",
                  t->client->process * THREADS + t->index, times[0], times[1],
                  ok ? "ok" : "unknown", kind, key, value);
}

static void read_once(struct thread *t, const char *sql, struct mrd_value key)
{
    int64_t times[2] = {mono_now()};
    struct mrd_rows *rows;

    if (mrd_cache_query(t->client->cache, sql, &key, 1, &rows, NULL) != MRD_OK)
        return;
    times[1] = mono_now();
    while (mrd_next(rows) == MRD_OK)
        record(t, times, true, 'r', mrd_get_int64(rows, 0), mrd_get_int64(rows, 1));
    mrd_rows_close(rows);
}

/* An entry that has had a hit is leased again at once after a write. */
static void read_twice(struct thread *t)
{
    static const char *const queries[] = {"SELECT k, v FROM regs WHERE k = $1",
                                          "SELECT k, v FROM regs WHERE k = $1",
                                          "SELECT k, v FROM regs WHERE k BETWEEN $1 AND $1 + 2",
                                          "SELECT k, v FROM secret WHERE k >= $1"};
    const char *sql = queries[rng_below(&t->rng, 4)];
    struct mrd_value key = mrd_int64((int64_t)rng_below(&t->rng, KEYS));

    read_once(t, sql, key);
    read_once(t, sql, key);
}

/* Runs a transaction that writes `value` to the keys of the mask, and frees its text. */
static bool commit(struct thread *t, struct buf *sql, unsigned mask, int64_t value)
{
    int64_t times[2] = {mono_now()};
    bool ok;

    buf_put_u8(sql, '\0');
    ok = mrd_run(t->conn, (const char *)sql->ptr, NULL) == MRD_OK;
    times[1] = mono_now();
    buf_fini(sql);
    for (int key = 0; key <= SECRET; key++)
        if ((mask >> key & 1) != 0)
            record(t, times, ok, 'w', key, value);
    if (!ok) {
        mrd_close(t->conn);
        t->conn = NULL;
    }
    return ok;
}

static void write_rows(struct thread *t, int64_t value)
{
    unsigned first = (unsigned)rng_below(&t->rng, KEYS), second = first;
    struct buf sql = {0};

    if (rng_chance(&t->rng, 0.3))
        second = (unsigned)rng_below(&t->rng, KEYS);
    buf_printf(&sql, "UPDATE regs SET v = %" PRId64 ", pad = repeat('x', %d) WHERE k IN (%u, %u)",
               value, rng_chance(&t->rng, 0.05) ? LARGE_BYTES : 0, first, second);
    t->client->n_writes += commit(t, &sql, 1U << first | 1U << second, value);
}

/* Neither TRUNCATE nor REVOKE writes a key that is leased. */
static void change_schema(struct thread *t, int64_t turn, int64_t value)
{
    struct buf sql = {0};

    if (turn % 3 == 0) {
        buf_printf(&sql,
                   "BEGIN; TRUNCATE regs; INSERT INTO regs SELECT g, %" PRId64
                   " FROM generate_series(0, %d) g; COMMIT",
                   value, KEYS - 1);
        t->client->n_truncates += commit(t, &sql, (1U << KEYS) - 1, value);
    } else if (turn % 3 == 1) {
        buf_printf(
            &sql,
            "BEGIN; GRANT SELECT ON secret TO reader; INSERT INTO secret VALUES (%d, %" PRId64
            ") ON CONFLICT (k) DO UPDATE SET v = excluded.v; COMMIT",
            SECRET, value);
        (void)commit(t, &sql, 1U << SECRET, value);
    } else {
        buf_printf(&sql, "REVOKE SELECT ON secret FROM reader");
        t->client->n_revokes += commit(t, &sql, 1U << SECRET, value);
    }
}

static void *run_thread(void *arg)
{
    struct thread *t = arg;
    struct client *c = t->client;
    bool reads = c->cache != NULL;

    for (int64_t step = 0; !c->ends; step++) {
        if (reads)
            read_twice(t);
        else if (t->conn == NULL)
            (void)mrd_connect(c->url, &t->conn, NULL);
        else if (c->n_truncates == 0 && t->index == 0) /* which creates the rows */
            change_schema(t, 0, ++c->next_value);
        else if (t->index == 0 && step % SCHEMA_EVERY == 0)
            change_schema(t, step / SCHEMA_EVERY, ++c->next_value);
        else if (c->n_truncates > 0)
            write_rows(t, ++c->next_value);
        mono_sleep_until(mono_now() +
                         (reads ? READ_PAUSE_US * NS_PER_US : WRITE_PAUSE_MS * NS_PER_MS));
    }
    mrd_close(t->conn);
    return NULL;
}

static void report_until_end(struct client *c)
{
    char line[16];

    while (fgets(line, sizeof line, stdin) != NULL) {
        if (c->cache != NULL)
            (void)printf("%" PRId64 "\n", mrd_cache_stat(c->cache, MRD_CACHE_HITS));
        else
            (void)printf("%" PRId64 " %" PRId64 " %" PRId64 "\n", atomic_load(&c->n_writes),
                         atomic_load(&c->n_truncates), atomic_load(&c->n_revokes));
        (void)fflush(stdout);
    }
}

int main(int argc, char **argv)
{
    struct thread threads[THREADS];
    struct client c = {0};
    struct mrd_error err;

    if (argc != 5 || (c.history = fopen(argv[4], "w")) == NULL) {
        (void)fputs("usage: cache_client read|write PROCESS URL FILE\n", stderr);
        return EXIT_FAILURE;
    }
    c.process = strtol(argv[2], NULL, 10);
    c.url = argv[3];
    if (strcmp(argv[1], "read") == 0 && mrd_cache_open(c.url, &c.cache, &err) != MRD_OK) {
        (void)fprintf(stderr, "cache_client: %s\n", err.message);
        return EXIT_FAILURE;
    }
    for (int i = 0; i < THREADS; i++) {
        threads[i] = (struct thread){.client = &c, .index = i};
        rng_seed(&threads[i].rng, (uint64_t)(c.process * THREADS + i));
        if (pthread_create(&threads[i].id, NULL, run_thread, &threads[i]) != 0)
            abort();
    }
    report_until_end(&c);
    c.ends = true;
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i].id, NULL);
    mrd_cache_close(c.cache);
    return fclose(c.history) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
