/*
 * Two of three nodes are lost under bank transfers, on virtual time. The survivor's export is read
 * back and compared with the commits that the clients saw. RECOVER_RUNS sets the number of runs.
 *
 * Table a holds the accounts, table j a row for each transfer, and table m is written only once.
 */
#include "recovery/format/fence.h"
#include "recovery/format/salvaged.h"
#include "recovery/salvage/export.h"
#include "tests/unit/recovery/backup_lookup.h"
#include "tests/unit/txn/txn_fixture.h"
#include "txn/admin/admin.h"
#include "txn/admin/idle_close.h"

enum { RUNS = 10, CLIENTS = 3, ACCOUNTS = 9, BALANCE = 1000, TRANSFERS_MAX = 4096, LOSS_S = 6 };

struct transfer {
    unsigned from, to;
    int64_t amount;
    enum status st; /* as the client saw it */
    tstamp ts;
};

static struct {
    struct rng rng;
    size_t survivor;
    bool all_busy; /* no tablet is idle, so that transactions in doubt limit the cut */
    bool stop;     /* atomic */
    pthread_t clients[CLIENTS];
    uint64_t seeds[CLIENTS];
    struct transfer transfers[TRANSFERS_MAX];
    _Atomic unsigned n_transfers;
    struct {
        pthread_t thread;
        struct idle_closer closer;
        bool running; /* atomic */
    } closers[WORLD_NODES];
    char dir[32];
    struct destinations *destinations;
} bank;

static void sleep_ms(int64_t ms)
{
    mono_sleep_until(mono_now() + ms * NS_PER_MS);
}

/* The cluster. */

static void *close_idle_tablets(void *arg)
{
    size_t i = (size_t)((struct world_node *)arg - w.node);
    int64_t due = 0;

    for (; __atomic_load_n(&bank.closers[i].running, __ATOMIC_RELAXED); sleep_ms(20))
        if (mono_now() >= due)
            due = mono_now() + idle_close_round(&bank.closers[i].closer) - 10LL * NS_PER_MS;
    return NULL;
}

static void stop_closer(void *arg, size_t i)
{
    (void)arg;
    if (__atomic_exchange_n(&bank.closers[i].running, false, __ATOMIC_RELAXED))
        pthread_join(bank.closers[i].thread, NULL);
}

static void split(const char *at)
{
    enum status st = ST_RETRY;
    struct err err;

    for (int i = 0; st == ST_RETRY && i < 100; i++)
        st = txn_split(world_space(&w, bank.survivor), bytes_str(at), false, NULL, &err);
    must(st, &err);
}

static void open_cluster(uint64_t seed)
{
    struct err err;
    char line[64];

    memset(&bank, 0, sizeof bank);
    rng_seed(&bank.rng, seed);
    bank.survivor = seed % WORLD_NODES;
    world_open_on(&w, 2LL * NS_PER_S, 200 * NS_PER_US, false);
    w.on_stopped = stop_closer;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        bank.closers[i].closer.space = world_space(&w, i);
        bank.closers[i].running = true;
        ASSERT(pthread_create(&bank.closers[i].thread, NULL, close_idle_tablets, &w.node[i]) == 0);
    }
    (void)snprintf(bank.dir, sizeof bank.dir, "/tmp/meridian-recover-XXXXXX");
    assert_non_null(mkdtemp(bank.dir));
    (void)snprintf(line, sizeof line, "main %s", bank.dir);
    bank.destinations = destinations_new();
    must(destinations_add(bank.destinations, line, &err), &err);
}

static void close_cluster(void)
{
    world_close(&w);
    destinations_free(bank.destinations);
    assert_int_equal(nftw(bank.dir, world_remove, 16, FTW_DEPTH | FTW_PHYS), 0);
}

/* The bank. */

static enum status add_to_account(struct txn *t, unsigned account, int64_t amount)
{
    char key[8], value[24];
    enum status st;

    (void)snprintf(key, sizeof key, "a%u", account);
    st = get_str(t, key, TXN_LOCK_EXCLUSIVE, value, sizeof value);
    if (st != ST_OK)
        return st;
    (void)snprintf(value, sizeof value, "%lld", strtoll(value, NULL, 10) + amount);
    return put_str(t, key, value);
}

static void transfer(struct rng *rng, unsigned number)
{
    const struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = &bank.stop};
    struct transfer *x = &bank.transfers[number];
    struct txn *t = NULL;
    struct err err;
    char key[16];

    *x = (struct transfer){(unsigned)rng_below(rng, ACCOUNTS), (unsigned)rng_below(rng, ACCOUNTS),
                           rng_between(rng, 1, 100), ST_ABORT, 0};
    (void)snprintf(key, sizeof key, "j%u", number);
    if (txn_begin(world_space(&w, bank.survivor), &opts, &t, &err) == ST_OK &&
        add_to_account(t, x->from, -x->amount) == ST_OK &&
        add_to_account(t, x->to, x->amount) == ST_OK && put_str(t, key, "") == ST_OK)
        x->st = txn_commit_wait(t, &x->ts, &err);
    txn_free(t);
}

static void *run_client(void *arg)
{
    struct rng rng;

    rng_seed(&rng, *(uint64_t *)arg);
    while (!__atomic_load_n(&bank.stop, __ATOMIC_RELAXED)) {
        unsigned number = atomic_fetch_add(&bank.n_transfers, 1);

        ASSERT(number < TRANSFERS_MAX);
        transfer(&rng, number);
        sleep_ms(bank.all_busy ? rng_between(&rng, 1, 10) : rng_between(&rng, 50, 600));
    }
    return NULL;
}

static void open_bank(void)
{
    for (unsigned i = 0; i < ACCOUNTS; i++)
        (void)put_surely(world_space(&w, bank.survivor), (char[]){'a', (char)('0' + i), 0}, "1000");
    (void)put_surely(world_space(&w, bank.survivor), "m", "Monday");
    split("a3");
    split("j");
    if (!bank.all_busy)
        split("m");
    for (size_t i = 0; i < CLIENTS; i++) {
        bank.seeds[i] = rng_next(&bank.rng);
        ASSERT(pthread_create(&bank.clients[i], NULL, run_client, &bank.seeds[i]) == 0);
    }
}

static void stop_clients(void)
{
    __atomic_store_n(&bank.stop, true, __ATOMIC_RELAXED);
    for (size_t i = 0; i < CLIENTS; i++)
        pthread_join(bank.clients[i], NULL);
}

/* Recovery. */

struct recovery {
    struct engine *disk;
    struct survivor *survivor;
    struct recover_report report;
    struct recover_plan plan;
    struct backup_folder folder;
};

static void plan_recovery(struct memdisk *disk, tstamp backed_up_to, struct recovery *r)
{
    static const char *const spans[][2] = {{"a", "b"}, {"j", "k"}, {"m", "n"}};
    struct recover_input in = {.reports = &r->report, .n_reports = 1, .backed_up_to = backed_up_to};
    struct err err;

    r->disk = engine_mem_open(disk, NULL);
    r->folder = (struct backup_folder){destinations_at(bank.destinations, 0), "world", NULL};
    must(survivor_open(r->disk, &r->survivor, &err), &err);
    recover_report_init(&r->report);
    must(recover_report_describe(&r->report, r->survivor, &err), &err);
    r->report.cluster_id = r->folder.cluster_id;
    for (uint32_t i = 0; i < 3; i++)
        *ARRAY_PUSH(&r->report.tables) =
            (struct recover_table){.id = i + 1,
                                   .root = i + 1,
                                   .name = spans[i][0],
                                   .span = {bytes_str(spans[i][0]), bytes_str(spans[i][1])},
                                   .from = 1,
                                   .until = TSTAMP_MAX};
    must(recover_plan(&in, &r->plan, &err), &err);
}

static void export_recovery(struct recovery *r)
{
    const struct recover_export job = {.plan = &r->plan, .folder = r->folder, .now = 1};
    struct recover_pending pending;
    struct backup_totals totals;
    struct err err;

    must(recover_export_finish(&job, &pending, &err), &err);
    assert_int_equal(pending.n, 1);
    must(recover_export_part(&job, r->survivor, &totals, &err), &err);
    must(recover_export_finish(&job, &pending, &err), &err);
    assert_int_equal(pending.n, 0);
}

static void close_recovery(struct recovery *r)
{
    recover_plan_fini(&r->plan);
    recover_report_fini(&r->report);
    survivor_close(r->survivor);
    engine_close(r->disk);
}

/* Returns false if the key is not in the backup. */
static bool read_number(struct backup_reader *reader, const char *key, int64_t *out)
{
    struct backup_record record;
    struct arena mem;
    struct err err;
    enum status st;

    arena_init(&mem, 0);
    st = backup_reader_get(reader, bytes_str(key), &mem, &record, &err);
    if (st == ST_OK && record.value.len > 0)
        *out = strtoll(arena_strndup(&mem, (const char *)record.value.ptr, record.value.len), NULL,
                       10);
    else if (st != ST_NOTFOUND)
        must(st, &err);
    arena_fini(&mem);
    return st == ST_OK;
}

static int64_t balance_of(struct backup_reader *reader, unsigned account)
{
    int64_t balance = 0;

    assert_true(read_number(reader, (char[]){'a', (char)('0' + account), 0}, &balance));
    return balance;
}

static int64_t sum_of_balances(struct backup_reader *reader, tstamp at)
{
    struct backup_scan *scan =
        backup_scan_open_at(reader, (struct key_span){bytes_str("a"), bytes_str("b")}, at);
    struct backup_record record;
    struct err err;
    int64_t sum = 0;
    char text[32];

    while (backup_scan_next(scan, &record, &err) == ST_OK) {
        (void)snprintf(text, sizeof text, "%.*s", (int)record.value.len, record.value.ptr);
        sum += strtoll(text, NULL, 10);
    }
    backup_scan_close(scan);
    return sum;
}

/* The backup holds exactly the acknowledged transfers up to the cut, and each of them whole. */
static void check_prefix(const struct recovery *r)
{
    int64_t change[ACCOUNTS] = {0}, unused, sum = 0;
    struct backup_reader *reader;
    struct err err;
    char key[16];

    must(backup_reader_open(&r->folder, BACKUP_NEWEST, &reader, &err), &err);
    assert_int_equal(backup_reader_time(reader), r->plan.cut);
    assert_true(read_number(reader, "m", &unused));
    for (unsigned i = 0; i < bank.n_transfers; i++) {
        const struct transfer *x = &bank.transfers[i];
        bool present;

        (void)snprintf(key, sizeof key, "j%u", i);
        present = read_number(reader, key, &unused);
        if (x->st == ST_OK || x->st == ST_ABORT)
            assert_int_equal(present, x->st == ST_OK && x->ts <= r->plan.cut);
        change[x->from] -= present ? x->amount : 0;
        change[x->to] += present ? x->amount : 0;
    }
    for (unsigned i = 0; i < ACCOUNTS; i++)
        assert_int_equal(balance_of(reader, i), BALANCE + change[i]);
    backup_reader_close(reader);
    if (r->plan.later.n == 0)
        return;
    must(backup_reader_open_latest(&r->folder, &reader, &err), &err);
    sum = sum_of_balances(reader, salvaged_find(reader, r->plan.tables.items[0].table->id).read_at);
    assert_int_equal(sum, ACCOUNTS * BALANCE);
    backup_reader_close(reader);
}

/* Stands in for a regular backup: it exports a copy of a running node's disk. */
static tstamp take_backup(void)
{
    struct memdisk *copy = memdisk_copy(w.node[(bank.survivor + 1) % WORLD_NODES].disk, 1);
    struct recovery r;
    tstamp cut;

    plan_recovery(copy, 0, &r);
    export_recovery(&r);
    cut = r.plan.cut;
    close_recovery(&r);
    memdisk_free(copy);
    return cut;
}

static void delay_messages(int64_t ns)
{
    for (size_t i = 0; i < WORLD_NODES; i++)
        rpc_set_fault(w.node[i].rpc, 0, &(struct rpc_fault){.delay_ns = ns});
}

static void lose_majority_once(uint64_t seed)
{
    bool crashes = seed % 5 == 4; /* then its log lacks the news that its last entry is chosen */
    int64_t lag = seed % 4 * NS_PER_MS, allowed = LOSS_S * (int64_t)NS_PER_S + 10 * lag;
    tstamp backup = 0, failed;
    struct recovery r;

    open_cluster(seed);
    bank.all_busy = seed % 2 == 1;
    open_bank();
    delay_messages(lag);
    sleep_ms(bank.all_busy ? 100 : rng_between(&bank.rng, 5000, 10000));
    if (seed % 7 < 2)
        backup = take_backup();
    split("a6");
    sleep_ms(rng_between(&bank.rng, 0, bank.all_busy ? 200 : 5000));
    failed = tt_now(w.tt).latest;
    for (size_t i = 0; i < WORLD_NODES; i++)
        rpc_set_fault(w.node[i].rpc, 0, &(struct rpc_fault){.cut = true});
    world_crash(&w, (bank.survivor + 1) % WORLD_NODES);
    world_crash(&w, (bank.survivor + 2) % WORLD_NODES);
    stop_clients();
    world_take_down(&w, bank.survivor, crashes);

    plan_recovery(w.node[bank.survivor].disk, backup, &r);
    assert_in_range(failed - r.plan.cut + NS_PER_S, 0,
                    NS_PER_S + allowed + (crashes ? 5LL * NS_PER_S : 0));
    assert_true(backup == 0 ? r.plan.method == RECOVER_FULL : r.plan.method != RECOVER_FULL);
    if (r.plan.method != RECOVER_BACKUP)
        export_recovery(&r);
    else
        r.plan.later.n = 0;
    check_prefix(&r);
    close_recovery(&r);
    close_cluster();
}

static void the_export_is_a_recent_prefix_of_the_commits(void **state)
{
    const char *runs = getenv("RECOVER_RUNS");

    (void)state;
    for (uint64_t seed = 0; seed < (runs != NULL ? strtoull(runs, NULL, 10) : RUNS); seed++)
        lose_majority_once(seed);
}

static bool survivor_reads(struct recovery *r, const char *key)
{
    struct bytes value;
    struct arena mem;
    struct err err;
    enum status st;
    tstamp ts;

    arena_init(&mem, 0);
    st = mvcc_get(store_engine(survivor_store(r->survivor)), bytes_str(key), RECORD_TS_MAX, &mem,
                  &value, &ts, NULL, &err);
    arena_fini(&mem);
    return st == ST_OK;
}

static void ignore_outcome(void *arg, enum status st, tstamp ts, const struct err *err)
{
    (void)arg;
    (void)st;
    (void)ts;
    (void)err;
}

static void an_entry_that_was_not_chosen_does_not_count(void **state)
{
    struct group_report before, after;
    struct recovery r;
    struct txn *t;
    size_t old;

    (void)state;
    open_cluster(0);
    old = world_leader(&w);
    (void)put_surely(world_space(&w, old), "a0", "chosen");
    (void)put_surely(world_space(&w, old), "a1", "so that the log says so");
    group_describe(store_group(w.node[old].store, 1), &before);
    rpc_set_fault(w.node[old].rpc, 0, &(struct rpc_fault){.cut = true});
    t = begin_rw(world_space(&w, old));
    assert_int_equal(put_str(t, "a2", "only in the old leader's log"), ST_OK);
    txn_commit(t, (struct txn_done){ignore_outcome, NULL});
    sleep_ms(100);
    group_describe(store_group(w.node[old].store, 1), &after);
    assert_true(after.last > before.last && after.last > after.chosen);
    world_crash(&w, old);
    txn_free(t);

    plan_recovery(w.node[old].disk, 0, &r);
    assert_true(survivor_reads(&r, "a0"));
    assert_false(survivor_reads(&r, "a2"));
    close_recovery(&r);
    close_cluster();
}

static void copy_contents(struct memdisk *disk, struct buf *out)
{
    struct engine *e = engine_mem_open_durable(disk);
    struct engine_cursor *c;
    struct err err;

    for (enum engine_table t = ENGINE_LOG; t < ENGINE_TABLES; t++) {
        must(engine_cursor_open(e, t, &c, &err), &err);
        for (enum status st = engine_seek(c, bytes_of("", 0), &err); st == ST_OK;
             st = engine_next(c, &err)) {
            buf_put_bytes(out, engine_key(c));
            buf_put_bytes(out, engine_value(c));
        }
        engine_cursor_close(c);
    }
    engine_close(e);
}

static void planning_changes_nothing_and_exporting_bars_the_store(void **state)
{
    struct store_options opts = {.cluster = "world", .node = 1};
    struct buf before = {0}, after = {0};
    struct backup_fence fence;
    struct store *store;
    struct recovery r;
    struct err err;

    (void)state;
    open_cluster(0);
    open_bank();
    sleep_ms(1000);
    stop_clients();
    for (size_t i = 0; i < WORLD_NODES; i++)
        world_crash(&w, i);
    opts.memdisk = w.node[0].disk;
    copy_contents(opts.memdisk, &before);
    plan_recovery(opts.memdisk, 0, &r);
    assert_true(r.report.holdings.n > 1); /* the splits were replayed */
    close_recovery(&r);
    copy_contents(opts.memdisk, &after);
    assert_true(bytes_eq(buf_bytes(&before), buf_bytes(&after)));

    plan_recovery(opts.memdisk, 0, &r);
    export_recovery(&r);
    must(backup_fence_read(&r.folder, &r.plan.mem, &fence, &err), &err);
    assert_int_equal(fence.restored_to, r.plan.cut);
    memdisk_crash(opts.memdisk);
    close_recovery(&r);
    assert_int_equal(store_open(&opts, &store, &err), ST_REJECT);
    assert_non_null(strstr(err.msg, "meridian recover export"));
    buf_fini(&before);
    buf_fini(&after);
    close_cluster();
}

static int64_t count_metric(size_t node, const char *name)
{
    return metric_get(metrics_counter(w.node[node].metrics, name, ""));
}

static void idle_tablets_are_closed_in_turn_and_share_syncs(void **state)
{
    enum { TABLETS = 150, SECONDS = 16 };
    int64_t slots, syncs;
    size_t leader;
    char key[8];

    (void)state;
    open_cluster(0);
    for (int i = 1; i < TABLETS; i++) {
        (void)snprintf(key, sizeof key, "k%03d", i);
        split(key);
    }
    leader = world_leader(&w);
    sleep_ms(5000);
    slots = count_metric(leader, "meridian_slots_proposed_total");
    syncs = count_metric(leader, "meridian_log_syncs_total");
    sleep_ms(SECONDS * 1000LL);
    slots = count_metric(leader, "meridian_slots_proposed_total") - slots;
    syncs = count_metric(leader, "meridian_log_syncs_total") - syncs;
    assert_in_range(slots, TABLETS, IDLE_CLOSE_PER_S * (SECONDS + 1));
    assert_in_range(syncs, 1, slots / 2);
    for (struct group *g = NULL; (g = store_next_group(w.node[leader].store, g)) != NULL;)
        assert_true(tt_now(w.tt).latest - tablet_applied_ts(group_tablet(g)) <
                    (TABLETS / IDLE_CLOSE_PER_S + 3LL) * NS_PER_S);
    close_cluster();
}

static slot_no chosen_at(size_t node)
{
    struct group_report report;

    group_describe(store_group(w.node[node].store, TXN_CATALOG_GROUP), &report);
    return report.chosen;
}

/* A survivor vouches only for what it knows to be chosen. */
static void followers_learn_of_a_close_before_the_next_heartbeat(void **state)
{
    size_t leader;

    (void)state;
    open_cluster(0);
    leader = world_leader(&w);
    sleep_ms(1000);
    for (int i = 0; i < 5; i++) {
        slot_no before = chosen_at(leader);

        while (chosen_at(leader) == before)
            sleep_ms(10);
        sleep_ms(50);
        assert_int_equal(chosen_at((leader + 1) % WORLD_NODES), before + 1);
    }
    close_cluster();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_that_was_not_chosen_does_not_count),
        cmocka_unit_test(planning_changes_nothing_and_exporting_bars_the_store),
        cmocka_unit_test(idle_tablets_are_closed_in_turn_and_share_syncs),
        cmocka_unit_test(followers_learn_of_a_close_before_the_next_heartbeat),
        cmocka_unit_test(the_export_is_a_recent_prefix_of_the_commits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
