/*
 * backup_world.h - three nodes in one process, on virtual time, with the server's own job runner,
 * backup service and garbage collection. Their history is one second. Backups go to a temporary
 * directory.
 */
#ifndef MRD_TESTS_BACKUP_WORLD_H
#define MRD_TESTS_BACKUP_WORLD_H

#include <sys/stat.h>

#include "base/keycodec.h"
#include "recovery/backup/backups.h"
#include "recovery/format/reader.h"
#include "storage/mvcc/mvcc_export.h"
#include "storage/protected_history.h"
#include "tests/unit/txn/txn_fixture.h"
#include "txn/admin/admin.h"
#include "txn/admin/protection.h"
#include "txn/jobs/job_task.h"

enum { USER_DATABASE = 1, JOB_LEASE_MS = 1500, JOB_LOOK_MS = 300, HISTORY_ROUND_MS = 250 };

struct backup_node {
    size_t index;
    struct destinations *destinations;
    struct jobs *jobs;
    struct backups *backups;
    pthread_t jobs_thread, history_thread;
    bool running, stop;
    _Atomic bool skips_history; /* it does not read the protections */
};

/* What a test may set before backup_world_open(). */
struct backup_settings {
    uint64_t bytes_per_s;
    size_t changed_keys_bytes;
    bool separate_directories; /* each node has its own under the same destination name */
    const char *regions[WORLD_NODES];
    struct backup_catalog_source catalog;
    void (*on_stop)(size_t i); /* the node's space has stopped */
};

static struct backup_settings settings;
static struct backup_node nodes[WORLD_NODES];
static char backup_dir[64];
static struct arena test_mem;

static inline void pass_ms(int64_t ms)
{
    mono_sleep_until(mono_now() + ms * NS_PER_MS);
}

static void *run_jobs(void *arg)
{
    jobs_run(arg);
    return NULL;
}

static void *run_history_rounds(void *arg)
{
    struct backup_node *n = arg;
    struct txn_space *space = world_space(&w, n->index);
    struct err err;

    while (!__atomic_load_n(&n->stop, __ATOMIC_RELAXED)) {
        const struct txn_patience how = {mono_now() + NS_PER_S, &n->stop};

        if (!atomic_load(&n->skips_history))
            (void)!txn_learn_histories(space, &how, &err);
        txn_advance_idle_tablets(space, &how);
        txn_tend_frozen(space, &how);
        backups_round(n->backups, &how);
        pass_ms(HISTORY_ROUND_MS);
    }
    return NULL;
}

static void add_entry(struct destinations *set, const char *directory, const char *suffix)
{
    const char *path = arena_printf(&test_mem, "%s/%s", backup_dir, directory);
    struct err err;

    (void)mkdir(path, 0700); /* another node may have made it */
    must(destinations_add(set, arena_printf(&test_mem, "main %s%s", path, suffix), &err), &err);
}

static void wire_backups(struct world *world, size_t i)
{
    static const char *const directories[] = {"home", "second", "third"};
    struct world_node *at = &world->node[i];
    struct backup_node *n = &nodes[i];

    n->index = i;
    n->destinations = destinations_new();
    add_entry(n->destinations, directories[settings.separate_directories ? i : 0], "");
    if (settings.regions[i] != NULL)
        add_entry(n->destinations, "eu", " region=eu");
    n->jobs = jobs_new(&(struct jobs_options){.space = at->space,
                                              .tt = world->tt,
                                              .log = world->log,
                                              .node = at->id,
                                              .incarnation = store_incarnation(at->store),
                                              .lease_ns = JOB_LEASE_MS * (int64_t)NS_PER_MS,
                                              .look_ns = JOB_LOOK_MS * (int64_t)NS_PER_MS});
    n->backups = backups_new(&(struct backups_options){
        .node = at->id,
        .region = settings.regions[i],
        .cluster = "world",
        .destinations = n->destinations,
        .store = at->store,
        .rpc = at->rpc,
        .space = at->space,
        .jobs = n->jobs,
        .tt = world->tt,
        .log = world->log,
        .metrics = at->metrics,
        .faults = at->faults,
        .bytes_per_s = settings.bytes_per_s,
        .changed_keys_bytes = settings.changed_keys_bytes,
        .file_bytes = 4096,
    });
    backups_set_catalog(n->backups, settings.catalog);
    store_protect_history(at->store, 0);
}

static void start_threads(size_t i)
{
    struct backup_node *n = &nodes[i];

    n->stop = false;
    n->running = true;
    assert_int_equal(pthread_create(&n->jobs_thread, NULL, run_jobs, n->jobs), 0);
    assert_int_equal(pthread_create(&n->history_thread, NULL, run_history_rounds, n), 0);
}

/* The space has stopped already, so the runner cannot give its jobs back: as in a crash. */
static void stop_threads(void *arg, size_t i)
{
    struct backup_node *n = &nodes[i];

    (void)arg;
    __atomic_store_n(&n->stop, true, __ATOMIC_RELAXED);
    jobs_stop(n->jobs);
    if (settings.on_stop != NULL)
        settings.on_stop(i);
    pthread_join(n->jobs_thread, NULL);
    pthread_join(n->history_thread, NULL);
    backups_stop(n->backups);
    n->running = false;
}

static void free_node(size_t i)
{
    struct backup_node *n = &nodes[i];

    backups_free(n->backups);
    jobs_free(n->jobs);
    destinations_free(n->destinations);
    n->backups = NULL;
    n->jobs = NULL;
    n->destinations = NULL;
}

static inline void crash_node(size_t i)
{
    world_crash(&w, i);
    free_node(i);
}

static inline void restart_node(size_t i)
{
    world_start(&w, i);
    start_threads(i);
}

static inline void backup_world_open(void)
{
    (void)snprintf(backup_dir, sizeof backup_dir, "%s/meridian-backup-XXXXXX",
                   access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    assert_non_null(mkdtemp(backup_dir));
    arena_init(&test_mem, 0);
    memset(nodes, 0, sizeof nodes);
    world_history_ns = NS_PER_S;
    world_on_wired = wire_backups;
    world_open(&w, 200 * (int64_t)NS_PER_US);
    w.on_stopped = stop_threads;
    for (size_t i = 0; i < WORLD_NODES; i++)
        start_threads(i);
}

static inline int backup_world_down(void **state)
{
    (void)state;
    world_close(&w);
    for (size_t i = 0; i < WORLD_NODES; i++)
        free_node(i);
    (void)nftw(backup_dir, world_remove, 16, FTW_DEPTH | FTW_PHYS); /* litter at worst */
    arena_fini(&test_mem);
    settings = (struct backup_settings){0};
    return 0;
}

/* Keys */

/* The key of a row in mem or, for a negative row, the start of the table. */
static inline struct bytes row_key(struct arena *mem, uint64_t table, int64_t row)
{
    struct buf key = {0};
    struct bytes copy;

    key_put_id(&key, USER_DATABASE);
    key_put_id(&key, table);
    if (row >= 0)
        key_put_int(&key, row, KEY_ASC);
    copy = arena_copy(mem, buf_bytes(&key));
    buf_fini(&key);
    return copy;
}

static inline struct bytes key_of(uint64_t table, int64_t row)
{
    return row_key(&test_mem, table, row);
}

/* States, as digests of the rows without their timestamps */

static inline enum status digest_source(struct txn *t, struct key_span span, struct mvcc_digest *io,
                                        struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    TRY(txn_scan_open(t, &(struct txn_scan_options){.start = span.start, .end = span.end}, &scan,
                      err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        mvcc_digest_add_row(io, key, 0, value);
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    return st;
}

static inline struct backup_folder own_folder(size_t i)
{
    struct backup_folder folder;
    struct err err;

    must(backups_own_folder(nodes[i].backups, "main", NULL, &test_mem, &folder, &err), &err);
    return folder;
}

static inline struct backup_listing list_backups(size_t i)
{
    struct backup_folder folder = own_folder(i);
    struct backup_listing listing;
    struct err err;

    must(backup_list(&folder, &test_mem, &listing, &err), &err);
    return listing;
}

/* All user keys that a restore to `at` would yield. */
static inline struct mvcc_digest digest_backup(size_t i, tstamp at)
{
    struct backup_folder folder = own_folder(i);
    struct mvcc_digest digest = {0};
    struct backup_reader *reader;
    struct backup_record record;
    struct backup_scan *scan;
    struct err err;
    enum status st;

    must(backup_reader_open(&folder, at, &reader, &err), &err);
    scan = backup_scan_open(reader, (struct key_span){.start = key_of(0, -1)}, BACKUP_SCAN_LIVE);
    while ((st = backup_scan_next(scan, &record, &err)) == ST_OK)
        mvcc_digest_add_row(&digest, record.key, 0, record.value);
    must(st == ST_NOTFOUND ? ST_OK : st, &err);
    backup_scan_close(scan);
    backup_reader_close(reader);
    return digest;
}

static inline void assert_same_rows(struct mvcc_digest backup, struct mvcc_digest source)
{
    assert_int_equal(backup.n_rows, source.n_rows);
    assert_true(backup.lo == source.lo && backup.hi == source.hi);
}

/* Jobs and schedules */

static inline enum status verify_newest(size_t i, struct err *err)
{
    struct backup_folder folder = own_folder(i);
    uint64_t job;

    must(backup_verify_start(nodes[i].backups, &folder, BACKUP_NEWEST, true, &job, err), err);
    return job_wait(nodes[i].jobs, job, &(struct job_wait){0}, err);
}

static inline void create_schedule(size_t i, int64_t full_every_s, int64_t keep_s)
{
    const struct backup_schedule schedule = {"main", NS_PER_S, full_every_s * NS_PER_S,
                                             keep_s * NS_PER_S};
    struct err err;

    must(backup_schedule_create(nodes[i].backups, &schedule, &(struct txn_patience){0}, &err),
         &err);
}

/* Waits until the schedule has backed up the present. */
static inline void await_schedule(size_t i)
{
    int64_t deadline = mono_now() + 60 * (int64_t)NS_PER_S;
    tstamp now = tt_now(w.tt).latest;
    struct backup_schedule_status *all;
    struct err err;
    size_t n;

    while (backup_schedules_list(nodes[i].backups, &(struct txn_patience){0}, &test_mem, &all, &n,
                                 &err) != ST_OK ||
           n == 0 || all[0].backed_up_to < now) {
        if (mono_now() > deadline)
            fail_msg("the schedule has not caught up");
        pass_ms(100);
    }
}

#endif
