/* Snapshots that followers send (N8), on the memory engine and the in-process network. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/rpc_types.h"
#include "storage/group/group_int.h"
#include "storage/group/members.h"
#include "storage/snapshot/snapshot_msg.h"
#include "storage/store_step.h"
#include "tests/store/cluster.h"

/* Indexes of nodes. Only NEAR is in the region of NEW. */
enum { LEADER, FAR, NEAR, NEW };
enum { BIG_ROWS = 24, BIG_BYTES = 64 * 1024, CHUNK_BYTES = 256 * 1024 };

static const char *const localities[] = {"region=a,zone=1", "region=ab,zone=1", "region=b,zone=1",
                                         "region=b,zone=2"};

static int64_t count_of(struct cluster *c, size_t i, const char *name)
{
    return metric_get(metrics_counter(c->nodes[i].metrics, name, ""));
}

static struct group_report report_of(struct cluster *c, size_t i)
{
    struct group_report r;

    group_describe(c->nodes[i].group, &r);
    return r;
}

static bool log_is_cut(void *arg)
{
    cluster_put_surely(arg, "tick", bytes_str("v")); /* a checkpoint needs something new */
    return report_of(arg, LEADER).first > 2;
}

/* The founders have BIG_ROWS + 1 rows, and a log that is too short for a new replica. */
static struct cluster *open_cluster(uint64_t bytes_per_s)
{
    struct cluster *c = calloc(1, sizeof *c);
    uint8_t *value = calloc(1, BIG_BYTES);
    char key[CLUSTER_KEY_MAX];

    cluster_open(c, &(struct cluster_options){.n_more = 1,
                                              .localities = localities,
                                              .lease_ns = 3LL * NS_PER_S,
                                              .checkpoint_interval_ns = 50 * NS_PER_MS,
                                              .keep_slots = 8,
                                              .snapshot_bytes_per_s = bytes_per_s});
    for (size_t i = 0; i <= NEW; i++)
        cluster_start(c, i);
    assert_int_equal(members_prefer(c->nodes[LEADER].group, LEADER + 1, cluster_patience(), NULL),
                     ST_OK);
    assert_int_equal(members_lead(c->nodes[LEADER].group, LEADER + 1, cluster_patience(), NULL),
                     ST_OK);
    for (int i = 0; i < BIG_ROWS; i++) {
        (void)snprintf(key, sizeof key, "big%06d", i);
        cluster_put_surely(c, key, bytes_of(value, BIG_BYTES));
    }
    cluster_wait(log_is_cut, c, "the leader's log is cut");
    free(value);
    return c;
}

static void close_cluster(struct cluster *c)
{
    cluster_close(c);
    free(c);
}

static void add_learner(struct cluster *c)
{
    assert_int_equal(members_add(c->nodes[LEADER].group, NEW + 1, cluster_patience(), NULL), ST_OK);
}

struct count_wait {
    struct cluster *c;
    size_t node;
    const char *name;
    int64_t above;
};

static bool count_is_above(void *arg)
{
    struct count_wait *w = arg;

    return count_of(w->c, w->node, w->name) > w->above;
}

static void await_count(struct cluster *c, size_t node, const char *name, int64_t above)
{
    cluster_wait(count_is_above, &(struct count_wait){c, node, name, above}, name);
}

static void assert_all_have_the_rows(struct cluster *c)
{
    await_count(c, NEW, "meridian_snapshots_installed_total", 0);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, BIG_ROWS + 1);
}

static void follower_in_the_receivers_region_sends(void **state)
{
    struct cluster *c = open_cluster(0);

    (void)state;
    add_learner(c);
    assert_all_have_the_rows(c);
    await_count(c, NEAR, "meridian_snapshots_sent_total", 0);
    assert_int_equal(count_of(c, LEADER, "meridian_snapshot_bytes_total"), 0);
    assert_int_equal(count_of(c, FAR, "meridian_snapshot_bytes_total"), 0);
    close_cluster(c);
}

static void leader_sends_if_the_follower_cannot_reach_the_receiver(void **state)
{
    struct cluster *c = open_cluster(0);

    (void)state;
    rpc_set_fault(c->nodes[NEAR].rpc, NEW + 1, &(struct rpc_fault){.cut = true});
    add_learner(c);
    assert_all_have_the_rows(c);
    await_count(c, LEADER, "meridian_snapshots_sent_total", 0);
    close_cluster(c);
}

/* N10 */
static void sender_that_loses_its_rows_ends_the_stream(void **state)
{
    struct cluster *c = open_cluster(1024 * 1024);

    (void)state;
    add_learner(c);
    await_count(c, NEAR, "meridian_snapshot_bytes_total", 0);
    assert_int_equal(members_discard(c->nodes[NEAR].group, NULL), ST_OK);
    await_count(c, NEW, "meridian_snapshots_installed_total", 0);
    await_count(c, NEAR, "meridian_snapshots_installed_total", 0);
    assert_int_equal(count_of(c, NEAR, "meridian_snapshots_sent_total"), 0);
    assert_all_have_the_rows(c);
    close_cluster(c);
}

/* The receiver stops after its first chunk, with which it requests the second. */
static void sender_does_not_wait_for_each_chunk_to_be_requested(void **state)
{
    struct cluster *c = open_cluster(0);

    (void)state;
    assert_int_equal(faults_arm(c->nodes[NEW].faults, "snapshot.step=2", NULL), ST_OK);
    add_learner(c);
    await_count(c, NEAR, "meridian_snapshot_bytes_total", 4 * CHUNK_BYTES);
    close_cluster(c);
}

static void delegate(struct cluster *c, slot_no decided)
{
    const struct snapshot_msg m = {
        .kind = SNAPSHOT_DELEGATE, .group = 1, .stream = 1, .to = FAR + 1, .decided = decided};
    struct buf message = {0};

    snapshot_msg_encode(&message, &m);
    store_step_deliver(c->nodes[NEAR].store, &(struct rpc_msg){.from = LEADER + 1,
                                                               .type = STORE_RPC_SNAPSHOT,
                                                               .payload = buf_bytes(&message)});
    buf_fini(&message);
}

static bool near_has_applied(void *arg)
{
    return cluster_has(arg, NEAR, "later000002");
}

static bool near_is_sending(void *arg)
{
    struct cluster *c = arg;

    return atomic_load(&c->nodes[NEAR].group->snapshot_hold) != 0;
}

static bool near_has_ended(void *arg)
{
    struct cluster *c = arg;

    return !near_is_sending(c) || count_of(c, NEAR, "meridian_snapshot_bytes_total") > 0;
}

/* P20 forbids a snapshot for a voter that the log can help, since it would drop that voter's rows.
 * The request below was decided when FAR lacked a slot, and arrives when it only lags again. */
static void late_delegation_leaves_a_voter_its_rows(void **state)
{
    struct cluster *c = open_cluster(0);
    slot_no decided;

    (void)state;
    cluster_stop(c, NEW);
    cluster_wait_equal(c);
    decided = report_of(c, FAR).applied;
    rpc_set_fault(c->nodes[LEADER].rpc, FAR + 1, &(struct rpc_fault){.drop = 1});
    cluster_put_many(c, "later", 3);
    cluster_wait(near_has_applied, c, "the follower has applied the later rows");
    rpc_set_fault(c->nodes[NEAR].rpc, FAR + 1, &(struct rpc_fault){.drop = 1});
    delegate(c, decided);
    cluster_wait(near_is_sending, c, "the follower has accepted the request");
    rpc_set_fault(c->nodes[NEAR].rpc, FAR + 1, &(struct rpc_fault){.drop = 0});
    cluster_wait(near_has_ended, c, "the offer is answered");
    assert_int_equal(count_of(c, NEAR, "meridian_snapshot_bytes_total"), 0);
    assert_true(cluster_has(c, FAR, "big000000"));
    close_cluster(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follower_in_the_receivers_region_sends),
        cmocka_unit_test(leader_sends_if_the_follower_cannot_reach_the_receiver),
        cmocka_unit_test(sender_that_loses_its_rows_ends_the_stream),
        cmocka_unit_test(sender_does_not_wait_for_each_chunk_to_be_requested),
        cmocka_unit_test(late_delegation_leaves_a_voter_its_rows),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
