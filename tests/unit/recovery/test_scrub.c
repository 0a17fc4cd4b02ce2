/* Scrubs of three nodes in one process, whose rows are damaged behind the backs of their logs.
 * The tests of repairs run twice: by one walk, as before an upgrade is finalized, and in pieces. */
#include <dirent.h>

#include "recovery/scrub/scrub_int.h"
#include "storage/group/members.h"
#include "tests/unit/txn/txn_fixture.h"
#include "txn/admin/admin.h"
#include "txn/jobs/job_pieces.h"

enum { ROWS = 60, SPAN_BYTES = 100 };

static struct {
    struct jobs *jobs;
    struct scrub *scrub;
    pthread_t thread;
    char dir[32];
} nodes[WORLD_NODES];
/* These are freed once no message can reach them. */
static struct scrub *stopped[8];
static struct jobs *stopped_jobs[8];
static size_t n_stopped;
static tstamp written[ROWS];
static struct variant {
    int64_t interval_ns;
    bool has_pieces;
    uint64_t bytes_per_s;
} variant;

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
                                 .interval_ns = variant.interval_ns,
                                 .bytes_per_s = variant.bytes_per_s,
                                 .span_bytes = SPAN_BYTES};
    struct err err;

    opts.jobs = nodes[i].jobs =
        jobs_new(&(struct jobs_options){.space = n->space,
                                        .tt = world->tt,
                                        .log = world->log,
                                        .node = n->id,
                                        .incarnation = store_incarnation(n->store)});
    if (variant.has_pieces)
        jobs_enable_pieces(opts.jobs, n->rpc);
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
    stopped_jobs[n_stopped] = nodes[i].jobs;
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

    variant = *state != NULL ? *(struct variant *)*state : (struct variant){0};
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
    while (n_stopped > 0) {
        scrub_close(stopped[--n_stopped]);
        jobs_free(stopped_jobs[n_stopped]);
    }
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

/* Tablet i has ten rows, and node i % 3 leads it. */
static void spread_leaders(void)
{
    const struct members_wait wait = {.deadline_mono_ns = mono_now() + 60LL * NS_PER_S};
    struct txn_tablet tablet;
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    for (int row = ROWS - 10; row >= 0; row -= 10) {
        const struct bytes key = bytes_str(key_of(row));

        if (row != 30)
            must(txn_split(world_space(&w, 0), key, false, NULL, &err), &err);
        must(txn_tablet_at(world_space(&w, 0), key, NULL, &mem, &tablet, &err), &err);
        must(members_lead(store_group(w.node[tablet.leader - 1].store, tablet.group),
                          (node_id)(1 + row / 10 % WORLD_NODES), &wait, &err),
             &err);
    }
    arena_fini(&mem);
}

/* Each node reads all rows, and pauses after every span but its last. */
static void pieces_together_keep_the_pace_of_a_node(void **state)
{
    struct scrub_summary summary;
    int64_t began;

    (void)state;
    spread_leaders();
    began = mono_now();
    summary = finish(begin());
    assert_int_equal(summary.n_tablets, 7);
    assert_in_range(summary.n_rows, ROWS, ROWS + 10);
    assert_true((uint64_t)(mono_now() - began) * variant.bytes_per_s >=
                summary.n_bytes / 2 * NS_PER_S);
}

static void differences_in_many_pieces_are_all_repaired(void **state)
{
    struct scrub_summary summary;

    (void)state;
    spread_leaders();
    for (int row = 9; row < ROWS; row += 10)
        damage((size_t)row / 20, row, "minority");
    summary = finish(begin());
    assert_int_equal(summary.n_repaired, ROWS / 10);
    assert_int_equal(summary.n_tablets, 7);
    assert_in_range(summary.n_rows, ROWS, ROWS + 10);
}

static bool has_read_or_asked(void *arg)
{
    (void)arg;
    return scrub_peers_count_waiting(nodes[2].scrub->peers) > 0 ||
           metric(0, "meridian_scrub_bytes_total") > 0;
}

static void no_node_reads_during_the_turn_of_a_peer(void **state)
{
    const struct scrub_request rq = {
        .verb = SCRUB_DIGEST, .end = bytes_str("k30"), .ts = written[ROWS - 1], .takes_turn = true};
    struct scrub_call *call;
    bool never = false;
    struct err err;

    (void)state;
    world_wait(all_have_split, NULL, "every node has applied the rows");
    must(scrub_peers_take_turn(nodes[2].scrub->peers, rq.ts + 1, &never, &err), &err);
    call = scrub_call_start(nodes[1].scrub, 1, &rq);
    world_wait(has_read_or_asked, NULL, "node 1 serves the request");
    assert_int_equal(metric(0, "meridian_scrub_bytes_total"), 0);
    scrub_peers_end_turn(nodes[2].scrub->peers);
    assert_true(scrub_call_succeeds(call, &never));
    scrub_call_unref(call);
    world_crash(&w, 2);
    call = scrub_call_start(nodes[1].scrub, 1, &rq);
    assert_false(scrub_call_succeeds(call, &never));
    scrub_call_unref(call);
}

#define TEST(name)          cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define TEST_OF(name, kind) cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, kind)
#define IN_PIECES(name)                                      \
    {                                                        \
#name "_in_pieces", name, set_up, tear_down, &pieces \
    }

int main(void)
{
    static struct variant automatic = {.interval_ns = 10LL * NS_PER_S};
    static struct variant pieces = {.has_pieces = true};
    static struct variant slow_pieces = {.has_pieces = true, .bytes_per_s = 250};
    const struct CMUnitTest tests[] = {
        TEST(equal_replicas_are_left_alone),
        TEST(a_follower_and_a_preferred_leader_are_saved_and_repaired),
        TEST(a_replica_that_cannot_be_saved_is_not_discarded),
        TEST(without_a_majority_there_is_only_an_alert),
        TEST(dropped_keys_may_differ),
        TEST(a_difference_that_does_not_repeat_is_ignored),
        TEST(no_replica_is_read_while_a_node_is_down),
        TEST_OF(scrubs_start_automatically_once_in_an_interval, &automatic),
        IN_PIECES(equal_replicas_are_left_alone),
        IN_PIECES(a_follower_and_a_preferred_leader_are_saved_and_repaired),
        IN_PIECES(a_replica_that_cannot_be_saved_is_not_discarded),
        IN_PIECES(without_a_majority_there_is_only_an_alert),
        IN_PIECES(dropped_keys_may_differ),
        IN_PIECES(no_replica_is_read_while_a_node_is_down),
        TEST_OF(pieces_together_keep_the_pace_of_a_node, &slow_pieces),
        TEST_OF(differences_in_many_pieces_are_all_repaired, &pieces),
        TEST_OF(no_node_reads_during_the_turn_of_a_peer, &pieces),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
