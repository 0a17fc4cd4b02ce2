/*
 * chaos_schema HOSTS ROWS FILE - clients beside schema changes of `big (id INT PRIMARY KEY, parent INT, balance, moves INT)`, which has the ids 0 to ROWS - 1.
 *
 * Each node has three: a writer moves amounts between two neighbouring rows, and adds and deletes rows; a reader looks at such pairs as they
 * were a moment ago; a bystander runs blocks on `aside (id INT PRIMARY KEY, n INT)`. None repeats what has failed.
 * For comparison one more thread appends a byte to FILE and syncs it: no commit is quicker than the disk, which may pause for reasons of its own.
 * For each line of standard input one is printed, a Tcl dict of what each kind has met since the last one:
 * `writers {done N failed N worst_ms N} readers {...} bystanders {...} syncs {...}`. At its end one more, and `moved N doubtful N wrong N`. Errors go to standard error,
 * and so do long waits, with their place on the clock of `perf record -k monotonic_raw`.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/rng.h"
#include "tests/harness/link.h"

enum { PARENTS = 1000, PAUSE_US = 2000, SYNC_PAUSE_MS = 10, LONG_MS = 70 };
enum role { WRITER, READER, BYSTANDER, ROLES };

struct tally {
    _Atomic long done, failed, worst_ms;
};

struct world {
    struct hosts hosts;
    long rows;
    int fd; /* of FILE */
    struct tally tallies[ROLES], syncs;
    _Atomic long moved, doubtful; /* amounts: acknowledged, and failed in whatever way */
    _Atomic long wrong;           /* pairs that did not add up to nothing */
    _Atomic bool stop;
};

struct worker {
    struct world *w;
    enum role role;
    int id; /* among those of its role */
    struct link link;
    struct rng rng;
    pthread_t thread;
};

static bool run(struct worker *k, const char *sql, long a, long b)
{
    struct mrd_value values[] = {mrd_int64(a), mrd_int64(b)};

    return mrd_run_values(k->link.conn, sql, values, 2, NULL) == MRD_OK;
}

/* The first row of a pair. Each writer has pairs of its own, so it can only be in conflict with a schema change. */
static long own_pair(struct worker *k)
{
    long n = k->w->hosts.n;

    return 2 * ((long)rng_below(&k->rng, (uint64_t)(k->w->rows / 2 / n)) * n + k->id);
}

static bool write_once(struct worker *k)
{
    long id = own_pair(k), parent = (long)rng_below(&k->rng, PARENTS);
    bool done;

    switch (rng_below(&k->rng, 4)) {
    case 0:
        return run(k,
                   "INSERT INTO big (id, parent, balance, moves) VALUES ($1, $2, 0, 0) "
                   "ON CONFLICT (id) DO UPDATE SET parent = excluded.parent",
                   -1 - id % (100 * k->w->hosts.n), parent);
    case 1:
        return run(k, "DELETE FROM big WHERE id = $1 AND parent <> $2",
                   -1 - id % (100 * k->w->hosts.n), parent);
    default:
        done = run(k,
                   "UPDATE big SET balance = balance + 1 - 2 * (id % 2), moves = moves + 1, "
                   "parent = $2 WHERE id BETWEEN $1::int AND $1::int + 1",
                   id, parent);
        atomic_fetch_add(done ? &k->w->moved : &k->w->doubtful, 1);
        return done;
    }
}

static bool read_once(struct worker *k)
{
    struct mrd_value id = mrd_int64(own_pair(k));
    struct mrd_rows *rows = NULL;

    if (mrd_query_values(k->link.conn,
                         "SELECT count(*) = 2 AND sum(balance) = 0 AND min(balance) = -max(moves) "
                         "FROM big AS OF SYSTEM TIME '-200ms' "
                         "WHERE id BETWEEN $1::int AND $1::int + 1",
                         &id, 1, &rows) != MRD_OK)
        return false;
    if (mrd_next(rows) != MRD_OK || !mrd_get_bool(rows, 0))
        k->w->wrong++;
    mrd_rows_close(rows);
    return true;
}

static bool stand_by_once(struct worker *k)
{
    return mrd_run(k->link.conn, "BEGIN", NULL) == MRD_OK &&
           run(k,
               "INSERT INTO aside VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET n = aside.n + 1",
               k->id, 0) &&
           run(k, "SELECT n + $2 FROM aside WHERE id = $1", k->id, 0) &&
           mrd_run(k->link.conn, "COMMIT", NULL) == MRD_OK;
}

static const struct {
    const char *name;
    bool (*once)(struct worker *k);
} roles[ROLES] = {[WRITER] = {"writers", write_once},
                  [READER] = {"readers", read_once},
                  [BYSTANDER] = {"bystanders", stand_by_once}};

static void count(struct tally *t, const char *name, bool done, int64_t began)
{
    long worst = t->worst_ms, ms = (long)((mono_now() - began) / NS_PER_MS);

    atomic_fetch_add(done ? &t->done : &t->failed, 1);
    while (worst < ms && !atomic_compare_exchange_weak(&t->worst_ms, &worst, ms))
        ;
    if (ms >= LONG_MS)
        (void)fprintf(stderr, "%s: %ld ms from %.3f s\n", name, ms, (double)began / NS_PER_S);
}

static void *work(void *arg)
{
    struct worker *k = arg;

    while (!k->w->stop) {
        int64_t began;
        bool done;

        if (!link_up(&k->link))
            continue;
        began = mono_now();
        done = roles[k->role].once(k);
        count(&k->w->tallies[k->role], roles[k->role].name, done, began);
        if (!done) {
            (void)fprintf(stderr, "%s: %s %s\n", roles[k->role].name, link_sqlstate(&k->link),
                          mrd_error(k->link.conn)->message);
            link_down(&k->link);
        }
        mono_sleep_until(mono_now() + PAUSE_US * NS_PER_US);
    }
    link_down(&k->link);
    return NULL;
}

static void *sync_often(void *arg)
{
    struct world *w = arg;

    while (!w->stop) {
        int64_t began = mono_now();

        count(&w->syncs, "syncs", write(w->fd, "", 1) == 1 && fdatasync(w->fd) == 0, began);
        mono_sleep_until(mono_now() + SYNC_PAUSE_MS * NS_PER_MS);
    }
    return NULL;
}

static void print_and_reset(struct tally *t, const char *name)
{
    printf("%s {done %ld failed %ld worst_ms %ld} ", name, atomic_exchange(&t->done, 0),
           atomic_exchange(&t->failed, 0), atomic_exchange(&t->worst_ms, 0));
}

static void report(struct world *w)
{
    for (int r = 0; r < ROLES; r++)
        print_and_reset(&w->tallies[r], roles[r].name);
    print_and_reset(&w->syncs, "syncs");
    printf("\n");
    (void)fflush(stdout); /* whoever has gone asks no more */
}

int main(int argc, char **argv)
{
    static struct world w;
    static struct worker workers[ROLES * HOSTS_MAX];
    pthread_t syncer;
    char line[16];

    if (argc != 4 || !hosts_parse(&w.hosts, argv[1]) ||
        (w.rows = strtol(argv[2], NULL, 10)) < 2 * w.hosts.n) {
        (void)fprintf(stderr, "usage: chaos_schema HOSTS ROWS FILE\n");
        return 2;
    }
    w.fd = open(argv[3], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (w.fd < 0 || pthread_create(&syncer, NULL, sync_often, &w) != 0) {
        (void)fprintf(stderr, "chaos_schema: cannot write to %s\n", argv[3]);
        return 2;
    }
    for (int i = 0; i < ROLES * w.hosts.n; i++) {
        workers[i] = (struct worker){.w = &w,
                                     .role = (enum role)(i % ROLES),
                                     .id = i / ROLES,
                                     .link = {.hosts = &w.hosts, .host = i / ROLES}};
        rng_seed(&workers[i].rng, (uint64_t)i + 1);
        if (pthread_create(&workers[i].thread, NULL, work, &workers[i]) != 0) {
            (void)fprintf(stderr, "chaos_schema: no thread\n");
            return 2;
        }
    }
    while (fgets(line, sizeof line, stdin) != NULL)
        report(&w);
    w.stop = true;
    for (int i = 0; i < ROLES * w.hosts.n; i++)
        (void)pthread_join(workers[i].thread, NULL);
    (void)pthread_join(syncer, NULL);
    (void)close(w.fd);
    report(&w);
    printf("moved %ld doubtful %ld wrong %ld\n", (long)w.moved, (long)w.doubtful, (long)w.wrong);
    hosts_fini(&w.hosts);
    return 0;
}
