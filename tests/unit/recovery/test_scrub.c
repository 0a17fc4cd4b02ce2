/* Scrubs of three nodes in one process, whose rows are damaged behind the backs of their logs. */
#include <dirent.h>

#include "recovery/scrub/scrub.h"
#include "storage/group/members.h"
#include "tests/unit/txn/txn_fixture.h"
#include "txn/admin/admin.h"

enum { ROWS = 60, SPAN_BYTES = 100 };

static struct {
    struct jobs *jobs;
    struct scrub *scrub;
    pthread_t thread;
    char dir[32];
} nodes[WORLD_NODES];
static struct scrub *stopped[8]; /* closed once no message can reach them */
static size_t n_stopped;
static tstamp written[ROWS];
static int64_t interval_ns;

static void *run_jobs(void *arg)
{
    jobs_run(arg);
    return NULL;
}

static void wire(struct world *world, size_t i)
{
    struct world_node *n = &world->node[i];
    struct scrub_options opts = {.store = n->store,
                                 .space = n->space,
                                 .rpc = n->rpc,
                                 .log = world->log,
                                 .metrics = n->metrics,
                                 .data_dir = nodes[i].dir,
                                 .interval_ns = interval_ns,
                                 .span_bytes = SPAN_BYTES};
    struct err err;

    opts.jobs = nodes[i].jobs =
        jobs_new(&(struct jobs_options){.space = n->space,
                                        .tt = world->tt,
                                        .log = world->log,
                                        .node = n->id,
                                        .incarnation = store_incarnation(n->store)});
    must(scrub_open(&opts, &nodes[i].scrub, &err), &err);
}

static void start_jobs(size_t i)
{
    ASSERT(pthread_create(&nodes[i].thread, NULL, run_jobs, nodes[i].jobs) == 0);
}

static void unwire(void *arg, size_t i)
{
    (void)arg;
    jobs_stop(nodes[i].jobs);
    pthread_join(nodes[i].thread, NULL);
    scrub_stop(nodes[i].scrub);
    jobs_free(nodes[i].jobs);
    stopped[n_stopped++] = nodes[i].scrub;
}

static const char *key_of(int row)
{
    static char key[16];

    (void)snprintf(key, sizeof key, "k%02d", row);
    return key;
}

static int set_up(void **state)
{
    struct err err;

    interval_ns = *state != NULL ? *(int64_t *)*state : 0;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        (void)snprintf(nodes[i].dir, sizeof nodes[i].dir, "/tmp/meridian-scrub-XXXXXX");
        assert_non_null(mkdtemp(nodes[i].dir));
    }
    world_on_wired = wire;
    world_open(&w, 200 * NS_PER_US);
    w.on_stopped = unwire;
    for (size_t i = 0; i < WORLD_NODES; i++)
        start_jobs(i);
    for (int row = 0; row < ROWS; row++)
        written[row] = put_surely(world_space(&w, 0), key_of(row), "original");
    must(txn_split(world_space(&w, 0), bytes_str("k30"), false, NULL, &err), &err);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    world_close(&w);
    while (n_stopped > 0)
        scrub_close(stopped[--n_stopped]);
    for (size_t i = 0; i < WORLD_NODES; i++)
        assert_int_equal(nftw(nodes[i].dir, world_remove, 16, FTW_DEPTH | FTW_PHYS), 0);
    return 0;
}

static struct group *group_at(size_t node, int row)
{
    return store_group_at(w.node[node].store, bytes_str(key_of(row)));
}

static bool all_have_split(void *arg)
{
    (void)arg;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct group *right = group_at(i, ROWS - 1); /* NULL in the middle of the split */

        if (right == NULL || right == group_at(i, 0) || group_leader(right) == 0)
            return false;
    }
    return true;
}

/* Changes the row's only version on one node. NULL makes it a deletion. */
static void damage(size_t node, int row, const char *value)
{
    struct engine_txn *x;
    struct bytes key;
    struct err err;

    world_wait(all_have_split, NULL, "every node has applied the rows");
    key = bytes_str(key_of(row));
    must(engine_begin(store_engine(w.node[node].store), &x, &err), &err);
    must(value != NULL ? mvcc_put(x, key, written[row], bytes_str(value), &err)
                       : mvcc_tombstone(x, key, written[row], &err),
         &err);
    must(engine_commit(x, ENGINE_NOSYNC, &err), &err);
}

static bool holds(size_t node, int row, const char *expected)
{
    struct bytes value;
    struct arena mem;
    struct err err;
    tstamp ts;
    bool same;

    arena_init(&mem, 0);
    same = mvcc_get(store_engine(w.node[node].store), bytes_str(key_of(row)), RECORD_TS_MAX, &mem,
                    &value, &ts, NULL, &err) == ST_OK &&
           bytes_eq(value, bytes_str(expected));
    arena_fini(&mem);
    return same;
}

static int64_t metric(size_t node, const char *name)
{
    return metric_get(metrics_counter(w.node[node].metrics, name, ""));
}

static uint64_t begin(void)
{
    struct err err;
    uint64_t job;

    must(scrub_begin(world_space(&w, 0), nodes[0].jobs, NULL, &job, &err), &err);
    return job;
}

static enum status await(uint64_t job, struct scrub_summary *out, struct err *err)
{
    const struct job_wait how = {.deadline_mono_ns = mono_now() + 120LL * NS_PER_S};
    enum status st = job_wait(nodes[0].jobs, job, &how, err);

    return st == ST_OK ? scrub_result(world_space(&w, 0), job, out, err) : st;
}

static struct scrub_summary finish(uint64_t job)
{
    struct scrub_summary summary = {0};
    struct err err;

    must(await(job, &summary, &err), &err);
    return summary;
}

static bool saved_file_has(size_t node, const char *text)
{
    char path[320], line[256];
    bool found = false;
    struct dirent *entry;
    DIR *dir;

    (void)snprintf(path, sizeof path, "%s/scrub", nodes[node].dir);
    dir = opendir(path);
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        FILE *file;

        (void)snprintf(path, sizeof path, "%s/scrub/%s", nodes[node].dir, entry->d_name);
        file = fopen(path, "r");
        assert_non_null(file);
        while (fgets(line, sizeof line, file) != NULL)
            found |= strstr(line, text) != NULL;
        assert_int_equal(fclose(file), 0);
    }
    assert_true(dir == NULL || closedir(dir) == 0);
    return found;
}

static void equal_replicas_are_left_alone(void **state)
{
    struct scrub_summary summary = finish(begin());

    (void)state;
    assert_int_equal(summary.n_tablets, 2);
    assert_in_range(summary.n_rows, ROWS, ROWS + 10); /* and some system rows */
    assert_int_equal(summary.n_repaired, 0);
    for (size_t i = 0; i < WORLD_NODES; i++)
        assert_true(metric(i, "meridian_scrub_bytes_total") > ROWS * (int64_t)strlen("original"));
}

static void a_follower_and_a_preferred_leader_are_saved_and_repaired(void **state)
{
    const struct members_wait wait = {.deadline_mono_ns = mono_now() + 20LL * NS_PER_S};
    size_t follower = (world_leader(&w) + 1) % WORLD_NODES, leader = (follower + 1) % WORLD_NODES;
    struct err err;

    (void)state;
    damage(follower, 3, NULL);
    damage(leader, 55, "minority");
    must(members_prefer(group_at(leader, 55), w.node[leader].id, &wait, &err), &err);
    must(members_lead(group_at(leader, 55), w.node[leader].id, &wait, &err), &err);
    assert_int_equal(finish(begin()).n_repaired, 2);
    for (size_t i = 0; i < WORLD_NODES; i++)
        assert_true(holds(i, 3, "original") && holds(i, 55, "original"));
    assert_true(saved_file_has(leader, "\tminority\n"));
    assert_true(saved_file_has(leader, "k30\t") && saved_file_has(follower, "k29\t"));
    assert_int_equal(metric(leader, "meridian_scrub_repairs_total"), 1);
    (void)put_surely(world_space(&w, leader), key_of(55), "later");
    assert_int_equal(finish(begin()).n_repaired, 0);
}

static void a_replica_that_cannot_be_saved_is_not_discarded(void **state)
{
    struct scrub_summary summary;
    struct err err;

    (void)state;
    damage(1, 40, "minority");
    assert_int_equal(rmdir(nodes[1].dir), 0);
    assert_int_equal(await(begin(), &summary, &err), ST_REJECT);
    assert_non_null(strstr(err.msg, "could not write"));
    assert_true(holds(1, 40, "minority") && tablet_usable(group_tablet(group_at(1, 40))));
    assert_int_equal(mkdir(nodes[1].dir, 0700), 0);
}

static void without_a_majority_there_is_only_an_alert(void **state)
{
    struct scrub_summary summary;
    struct err err;

    (void)state;
    damage(0, 5, "one");
    damage(1, 5, "two");
    damage(2, 50, "minority");
    assert_int_equal(await(begin(), &summary, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
    assert_true(holds(0, 5, "one") && holds(1, 5, "two") && holds(2, 5, "original"));
    assert_true(holds(2, 50, "original")); /* the scrub went on */
}

static void dropped_keys_may_differ(void **state)
{
    struct txn *t = begin_rw(world_space(&w, 0));
    struct err err;

    (void)state;
    must(txn_forget_range(t, bytes_str("k25"), bytes_str("k45"), &err), &err);
    must(commit(t, NULL, &err), &err);
    damage(1, 25, NULL);
    damage(2, 44, NULL);
    assert_int_equal(finish(begin()).n_repaired, 0);
    damage(2, 45, NULL);
    assert_int_equal(finish(begin()).n_repaired, 1);
}

static bool has_read_large_row(void *arg)
{
    (void)arg;
    return metric(1, "meridian_scrub_bytes_total") >= 20LL * SPAN_BYTES;
}

/* The last node answers late, so the damage is gone before the first comparison has ended. */
static void a_difference_that_does_not_repeat_is_ignored(void **state)
{
    char large[20 * SPAN_BYTES] = "";
    uint64_t job;

    (void)state;
    memset(large, 'x', sizeof large - 1);
    damage(1, 0, large);
    rpc_set_fault(w.node[2].rpc, 0, &(struct rpc_fault){.delay_ns = 50LL * NS_PER_MS});
    job = begin();
    world_wait(has_read_large_row, NULL, "the damaged node has read a damaged row");
    damage(1, 0, "original");
    assert_int_equal(finish(job).n_repaired, 0);
}

static bool job_waits_for_node_3(void *arg)
{
    struct txn *t = begin_ro(world_space(&w, 0), 0);
    struct arena mem;
    struct job *jobs;
    struct err err;
    size_t n = 0;
    bool waits;

    (void)arg;
    arena_init(&mem, 0);
    waits = jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, &err) == ST_OK && n == 1 &&
            strcmp(jobs[0].waits_for, "node 3 is down") == 0;
    arena_fini(&mem);
    txn_free(t);
    return waits;
}

static bool node_3_is_unreachable(void *arg)
{
    (void)arg;
    return !rpc_peer_up(w.node[0].rpc, 3) && !rpc_peer_up(w.node[1].rpc, 3);
}

static void no_replica_is_read_while_a_node_is_down(void **state)
{
    struct err err;
    uint64_t job, second;

    (void)state;
    world_stop(&w, 2);
    world_wait(node_3_is_unreachable, NULL, "the others miss node 3");
    job = begin();
    world_wait(job_waits_for_node_3, NULL, "the job says what it waits for");
    assert_int_equal(metric(0, "meridian_scrub_bytes_total"), 0);
    assert_int_equal(metric(1, "meridian_scrub_bytes_total"), 0);
    assert_int_equal(scrub_begin(world_space(&w, 1), nodes[1].jobs, NULL, &second, &err),
                     ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_OBJECT_IN_USE);
    world_start(&w, 2);
    start_jobs(2);
    assert_int_equal(finish(job).n_tablets, 2);
}

static size_t count_jobs(void)
{
    struct txn *t = begin_ro(world_space(&w, 0), 0);
    struct arena mem;
    struct job *jobs;
    struct err err;
    size_t n;

    arena_init(&mem, 0);
    must(jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, &err), &err);
    arena_fini(&mem);
    txn_free(t);
    return n;
}

static void run_rounds(int seconds)
{
    for (int s = 0; s < seconds; s++) {
        for (size_t i = 0; i < WORLD_NODES; i++)
            scrub_round(nodes[i].scrub, NULL);
        mono_sleep_until(mono_now() + NS_PER_S);
    }
}

static void scrubs_start_automatically_once_in_an_interval(void **state)
{
    (void)state;
    damage(1, 7, NULL);
    run_rounds(5);
    assert_int_equal(count_jobs(), 0);
    run_rounds(15);
    assert_int_equal(count_jobs(), 1);
    assert_true(holds(1, 7, "original"));
    run_rounds(20);
    assert_in_range(count_jobs(), 2, 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    static int64_t ten_seconds = 10LL * NS_PER_S;
    const struct CMUnitTest tests[] = {
        TEST(equal_replicas_are_left_alone),
        TEST(a_follower_and_a_preferred_leader_are_saved_and_repaired),
        TEST(a_replica_that_cannot_be_saved_is_not_discarded),
        TEST(without_a_majority_there_is_only_an_alert),
        TEST(dropped_keys_may_differ),
        TEST(a_difference_that_does_not_repeat_is_ignored),
        TEST(no_replica_is_read_while_a_node_is_down),
        cmocka_unit_test_prestate_setup_teardown(scrubs_start_automatically_once_in_an_interval,
                                                 set_up, tear_down, &ten_seconds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
