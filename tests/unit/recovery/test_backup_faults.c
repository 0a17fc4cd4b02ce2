/*
 * A schedule and manual backups under transfers, splits, merges, replica moves, truncation, loads,
 * network faults and crashes. The backups must cover the whole time without a gap, and restore what
 * the source held at each sampled timestamp. BACKUP_SEED is the first seed, BACKUP_SEEDS their
 * number. A seed fixes the faults, but not the interleaving of the threads.
 */
#include "storage/group/members.h"
#include "tests/unit/recovery/backup_world.h"
#include "tests/unit/txn/txn_world.h"

/* The rows of table CURRENT name the table that replaced all lower ones from FIRST_LOADED on. */
enum { ACCOUNTS = 1, CURRENT = 2, FIRST_LOADED = 3 };
enum { N_ACCOUNTS = 200, N_LOADED = 100, N_STEPS = 40, SEEDS = 1 };

struct client {
    size_t node;
    struct rng rng;
    pthread_t thread;
};

struct sample {
    tstamp at;
    struct mvcc_digest rows;
};

static struct client clients[WORLD_NODES];
static struct rng rng;
static struct sample samples[N_STEPS];
static size_t n_samples;
static size_t down = WORLD_NODES; /* the node that has crashed, if any */

static enum status read_number(struct txn *t, struct bytes key, enum txn_lock lock,
                               struct arena *mem, int64_t *out, struct err *err)
{
    struct bytes value;
    enum status st = txn_get(t, key, lock, mem, &value, NULL, err);

    *out = st == ST_OK ? (int64_t)be64_get(value.ptr) : 0;
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Zero is stored as no row, so that the backups see many tombstones. */
static enum status write_number(struct txn *t, struct bytes key, int64_t n, struct err *err)
{
    uint8_t value[sizeof n];

    be64_put(value, (uint64_t)n);
    return n == 0 ? txn_delete(t, key, err) : txn_put(t, key, bytes_of(value, sizeof value), err);
}

static enum status transfer(struct client *c, struct arena *mem, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = &nodes[c->node].stop};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(world_space(&w, c->node), &opts, &t, err));
    for (int64_t amount = -1; amount <= 1; amount += 2) {
        struct bytes key = row_key(mem, ACCOUNTS, (int64_t)rng_below(&c->rng, N_ACCOUNTS));
        int64_t balance;

        TRY(read_number(t, key, TXN_LOCK_EXCLUSIVE, mem, &balance, err));
        TRY(write_number(t, key, balance + amount, err));
    }
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
}

static void *run_client(void *arg)
{
    struct client *c = arg;
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    while (!__atomic_load_n(&nodes[c->node].stop, __ATOMIC_RELAXED)) {
        arena_reset(&mem);
        (void)transfer(c, &mem, &err); /* whether it commits or not, source and backup must agree */
        pass_ms(rng_between(&c->rng, 1, 80));
    }
    arena_fini(&mem);
    return NULL;
}

static void start_client(size_t i)
{
    clients[i].node = i;
    rng_seed(&clients[i].rng, rng_next(&rng));
    assert_int_equal(pthread_create(&clients[i].thread, NULL, run_client, &clients[i]), 0);
}

static void join_client(size_t i)
{
    pthread_join(clients[i].thread, NULL);
}

static size_t some_node(void)
{
    size_t i = rng_below(&rng, WORLD_NODES);

    return i != down ? i : (i + 1) % WORLD_NODES;
}

static struct txn_patience briefly(void)
{
    return (struct txn_patience){.deadline_mono_ns = mono_now() + 2 * (int64_t)NS_PER_S};
}

/* Steps. Each may fail, as it may in a cluster under faults. */

/* Writes rows into the next table before anything refers to it, as a bulk load does, or drops the
 * current table in favor of that one. */
static enum status load_or_truncate(bool truncate, struct err *err)
{
    struct txn *t = begin_rw(world_space(&w, some_node()));
    int64_t n_dropped;
    uint64_t table;
    enum status st;

    TRY(read_number(t, key_of(CURRENT, 0), TXN_LOCK_EXCLUSIVE, &test_mem, &n_dropped, err));
    table = FIRST_LOADED + (uint64_t)n_dropped;
    for (int64_t row = 0; row < N_LOADED; row++)
        TRY(write_number(t, key_of(table + 1, row), rng_between(&rng, 0, 3), err));
    if (truncate) {
        TRY(txn_forget_range(t, key_of(table, -1), key_of(table + 1, -1), err));
        TRY(write_number(t, key_of(CURRENT, 0), n_dropped + 1, err));
    }
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
}

static struct bytes some_boundary(void)
{
    if (rng_chance(&rng, 0.7))
        return key_of(ACCOUNTS, (int64_t)rng_below(&rng, 5) * (N_ACCOUNTS / 5));
    return key_of(FIRST_LOADED + rng_below(&rng, 3), N_LOADED / 2);
}

/* Transfers a tablet's leadership, or has a replica replaced by a snapshot. */
static enum status disturb_replica(struct err *err)
{
    const struct members_wait wait = {.deadline_mono_ns = briefly().deadline_mono_ns};
    struct group *g = store_group_at(w.node[some_node()].store, some_boundary());

    if (g == NULL)
        return ST_NOTFOUND;
    if (down == WORLD_NODES && rng_chance(&rng, 0.5))
        return members_discard(g, err);
    return members_lead(g, w.node[some_node()].id, &wait, err);
}

static void crash_or_restart(void)
{
    if (down == WORLD_NODES) {
        down = rng_below(&rng, WORLD_NODES);
        crash_node(down);
        return;
    }
    restart_node(down);
    start_client(down);
    down = WORLD_NODES;
}

static enum status start_manual_backup(struct err *err)
{
    const struct backup_order order = {
        .destination = "main", .full = rng_chance(&rng, 0.5), .digests = BACKUP_DIGESTS_ALWAYS};
    const struct txn_patience how = briefly();
    uint64_t job;

    return backup_start(nodes[some_node()].backups, &order, &how, &job, err);
}

static void take_step(void)
{
    const struct txn_patience how = briefly();
    uint64_t choice = rng_below(&rng, 20);
    struct err err;

    if (choice < 4)
        (void)!txn_split(world_space(&w, some_node()), some_boundary(), false, &how, &err);
    else if (choice < 8)
        (void)!txn_merge(world_space(&w, some_node()), some_boundary(), &how, &err);
    else if (choice < 11)
        (void)load_or_truncate(choice == 8, &err);
    else if (choice < 14)
        (void)disturb_replica(&err);
    else if (choice < 16)
        (void)start_manual_backup(&err);
    else if (choice < 17)
        rpc_set_fault(w.node[some_node()].rpc, 0,
                      &(struct rpc_fault){.delay_ns = rng_between(&rng, 0, 30) * NS_PER_MS});
    else
        crash_or_restart();
}

static enum status take_sample(struct err *err)
{
    struct txn *t = begin_ro(world_space(&w, some_node()), 0);
    struct sample sample = {.at = txn_read_ts(t)};
    int64_t n_dropped;
    enum status st;

    TRY(read_number(t, key_of(CURRENT, 0), TXN_LOCK_NONE, &test_mem, &n_dropped, err));
    TRY(digest_source(t, (struct key_span){key_of(0, -1), key_of(FIRST_LOADED, -1)}, &sample.rows,
                      err));
    TRY(digest_source(t, (struct key_span){.start = key_of(FIRST_LOADED + (uint64_t)n_dropped, -1)},
                      &sample.rows, err));
    TRY(txn_answer(t, err));
    samples[n_samples++] = sample;
out:
    txn_free(t);
    return st;
}

/* Checks */

static bool all_jobs_have_succeeded(void *arg)
{
    struct txn *t = begin_ro(world_space(&w, 0), 0);
    struct job *jobs;
    struct err err;
    size_t n = 0;
    bool ended = jobs_list(t, TXN_LOCK_NONE, &test_mem, &jobs, &n, &err) == ST_OK;

    (void)arg;
    txn_free(t);
    for (size_t i = 0; i < n; i++) {
        if (jobs[i].state == JOB_FAILED)
            fail_msg("%s job %d: %s", jobs[i].kind, (int)jobs[i].id, jobs[i].error.msg);
        ended &= job_ended(&jobs[i]);
    }
    if (!ended)
        pass_ms(100);
    return ended;
}

static void check_backups(void)
{
    struct backup_listing listing;
    struct err err;

    await_schedule(0);
    must(backup_schedule_drop(nodes[0].backups, "main", &(struct txn_patience){0}, &err), &err);
    world_wait(all_jobs_have_succeeded, NULL, "the jobs to end");
    listing = list_backups(0);
    assert_true(n_samples > N_STEPS / 2);
    assert_true(listing.intervals[0].from <= samples[0].at);
    assert_true(listing.intervals[0].to >= samples[n_samples - 1].at);
    for (size_t i = 0; i < n_samples; i++)
        assert_same_rows(digest_backup(0, samples[i].at), samples[i].rows);
    for (size_t i = 0; i < listing.n_entries; i++) {
        const struct backup_verify_options options = {.t = listing.entries[i].to};
        const struct backup_folder folder = own_folder(0);
        struct backup_verification result;

        if (listing.entries[i].kind == BACKUP_FULL || i + 1 == listing.n_entries)
            must(backup_verify(&folder, &options, &result, &err), &err);
    }
}

static void run_seed(uint64_t seed)
{
    struct err err;

    rng_seed(&rng, seed);
    n_samples = 0;
    /* At this rate a full backup takes seconds, so that most faults meet one. */
    settings = (struct backup_settings){.bytes_per_s = 12000,
                                        .changed_keys_bytes = rng_chance(&rng, 0.3) ? 9000 : 0,
                                        .on_stop = join_client};
    backup_world_open();
    for (size_t i = 0; i < WORLD_NODES; i++)
        start_client(i);
    create_schedule(0, 5, 3600);
    await_schedule(0);
    for (int i = 0; i < N_STEPS; i++) {
        take_step();
        pass_ms(rng_between(&rng, 0, 500));
        (void)take_sample(&err); /* check_backups() requires that most succeed */
    }
    if (down != WORLD_NODES)
        crash_or_restart();
    check_backups();
    (void)backup_world_down(NULL);
}

static uint64_t from_environment(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);

    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

static void backups_under_faults_equal_the_source(void **state)
{
    uint64_t first = from_environment("BACKUP_SEED", 1);

    (void)state;
    for (uint64_t seed = first; seed < first + from_environment("BACKUP_SEEDS", SEEDS); seed++) {
        print_message("BACKUP_SEED=%llu\n", (unsigned long long)seed);
        run_seed(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(backups_under_faults_equal_the_source)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
