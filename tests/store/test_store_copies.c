/* Stores that come back from a copy of their disk, and those that were merely restarted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/lineage.h"
#include "tests/store/cluster.h"

enum { SEED = 77 };

static int setup(void **state)
{
    struct cluster *c = calloc(1, sizeof *c);

    cluster_open(c, &(struct cluster_options){.lease_ns = 300 * NS_PER_MS});
    for (size_t i = 0; i < CLUSTER_MAX; i++)
        cluster_start(c, i);
    *state = c;
    return 0;
}

static int teardown(void **state)
{
    cluster_close(*state);
    free(*state);
    return 0;
}

static bool is_fatal(void *arg)
{
    return atomic_load(&((struct cluster_node *)arg)->n_fatal) > 0;
}

static void assert_sound(struct cluster *c)
{
    for (size_t i = 0; i < CLUSTER_MAX; i++)
        assert_false(is_fatal(&c->nodes[i]));
}

static void assert_never_starts_again(struct cluster *c, size_t i)
{
    struct store_options so = {
        .memdisk = c->nodes[i].disk, .cluster = "test", .node = c->nodes[i].id, .tt = c->tt};
    struct store *s;
    struct err err;

    assert_int_equal(store_open(&so, &s, &err), ST_REJECT);
    assert_non_null(strstr(err.msg, "copy"));
    assert_non_null(strstr(err.hint, "replace"));
}

static bool shown_as_refused(struct cluster *c, size_t at, node_id node)
{
    struct store_node nodes[CLUSTER_NODES];
    size_t n = store_nodes(c->nodes[at].store, nodes, CLUSTER_NODES);

    for (size_t i = 0; i < n; i++)
        if (nodes[i].node == node)
            return nodes[i].refused;
    return false;
}

/* Of the nodes that have heard it since, one is enough: the other one was away, or is down now. */
static void copy_of_a_stopped_store_is_refused(void **state)
{
    struct cluster *c = *state;
    struct memdisk *copy;

    cluster_put_many(c, "a", 5);
    cluster_stop(c, 1);
    copy = memdisk_copy(c->nodes[1].disk, SEED);
    /* Equal logs prove no contact. A write that needs both nodes proves that the new start was heard. */
    cluster_stop(c, 0);
    cluster_start(c, 1);
    cluster_put_many(c, "a", 1);
    cluster_start(c, 0);
    cluster_wait_equal(c);
    cluster_stop(c, 2); /* has heard the new start, and sees nothing of the writes */
    cluster_put_many(c, "b", 5);
    cluster_crash(c, 0);
    cluster_crash(c, 1);
    cluster_bring_back(c, 1, copy);
    cluster_start(c, 1);
    cluster_start(c, 2);
    cluster_wait(is_fatal, &c->nodes[1], "the copy is told, and stops");
    assert_true(shown_as_refused(c, 2, 2));
    cluster_stop(c, 1);
    assert_never_starts_again(c, 1);
    cluster_start(c, 0);
    cluster_put_many(c, "c", 5);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 15);
    assert_false(is_fatal(&c->nodes[0]) || is_fatal(&c->nodes[2]));
}

static uint64_t count_led(struct cluster *c)
{
    uint64_t n = 0;

    for (size_t i = 0; i < CLUSTER_MAX; i++) {
        pthread_mutex_lock(&c->nodes[i].mu);
        n += c->nodes[i].n_led;
        pthread_mutex_unlock(&c->nodes[i].mu);
    }
    return n;
}

static size_t find_follower(struct cluster *c)
{
    size_t i = cluster_leader(c);

    do
        i = (i + 1) % CLUSTER_MAX;
    while (!c->nodes[i].up);
    return i;
}

/* Of a follower, which then acknowledges more to one leader: another one, on a slow machine, means to begin again. */
static struct memdisk *copy_follower(struct cluster *c, size_t *out_which)
{
    struct memdisk *copy = NULL;
    uint64_t led;

    do {
        memdisk_free(copy);
        *out_which = find_follower(c);
        led = count_led(c);
        cluster_wait_equal(c);
        copy = memdisk_copy(c->nodes[*out_which].disk, SEED);
        cluster_put_many(c, "b", 5);
        cluster_wait_equal(c);
    } while (count_led(c) != led || cluster_leader(c) == *out_which);
    return copy;
}

struct verdict {
    struct cluster *c;
    size_t node;
    uint64_t led;
};

static bool is_judged(void *arg)
{
    const struct verdict *v = arg;

    return is_fatal(&v->c->nodes[v->node]) || count_led(v->c) != v->led;
}

/* It has the number of the last start, but its log is older than what that start acknowledged. */
static void snapshot_of_a_running_store_is_refused(void **state)
{
    struct cluster *c = *state;
    struct verdict v = {.c = c};
    size_t other;

    cluster_put_many(c, "a", 5);
    do { /* a new leader, on a slow machine, knows nothing of it, and brings the store up to date */
        struct memdisk *copy = copy_follower(c, &other);

        v.node = other;
        v.led = count_led(c);
        cluster_crash(c, other);
        cluster_bring_back(c, other, copy);
        cluster_start(c, other);
        cluster_wait(is_judged, &v, "the leader tells it, and it stops");
    } while (!is_fatal(&c->nodes[other]));
    cluster_stop(c, other);
    assert_never_starts_again(c, other);
    cluster_put_many(c, "c", 5);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 15);
}

/* Of the leader, which then writes on in the same term. */
static struct memdisk *copy_leader(struct cluster *c, size_t *out_which)
{
    struct memdisk *copy = NULL;
    uint64_t led;

    do {
        memdisk_free(copy);
        cluster_wait_equal(c);
        *out_which = cluster_leader(c);
        led = count_led(c);
        copy = memdisk_copy(c->nodes[*out_which].disk, SEED);
        cluster_put_many(c, "b", 5);
        cluster_wait_equal(c);
    } while (count_led(c) != led || cluster_leader(c) != *out_which);
    return copy;
}

/* Nobody asked it for an ack: what it had synced it has told with its accepts. */
static void snapshot_of_a_running_leader_is_refused(void **state)
{
    struct cluster *c = *state;
    struct memdisk *copy;
    size_t led;

    cluster_put_many(c, "a", 5);
    copy = copy_leader(c, &led);
    cluster_crash(c, led);
    cluster_bring_back(c, led, copy);
    cluster_start(c, led);
    cluster_wait(is_fatal, &c->nodes[led], "the followers tell it, and it stops");
    cluster_stop(c, led);
    assert_never_starts_again(c, led);
    cluster_put_many(c, "c", 5);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 15);
}

/* The same, and nobody is there who knows what it acknowledged: who applied that finds other slots in its place. */
static void store_whose_slots_were_replaced_stops(void **state)
{
    struct cluster *c = *state;
    struct memdisk *copy;
    size_t away, other, last;

    cluster_put_many(c, "a", 5);
    cluster_wait_equal(c);
    away = find_follower(c);
    cluster_stop(c, away);
    copy = copy_follower(c, &other);
    last = CLUSTER_MAX - away - other; /* the numbers are 0, 1 and 2 */
    cluster_stop(c, last);
    cluster_crash(c, other);
    cluster_bring_back(c, other, copy);
    cluster_start(c, other);
    cluster_start(c, away);
    cluster_put_many(c, "c", 5);
    cluster_start(c, last);
    cluster_wait(is_fatal, &c->nodes[last], "it finds other slots in place of its own, and stops");
    assert_true(cluster_has(c, last, "b000004"));
}

/* It had not checkpointed them when it crashed: its log says that they were chosen. And the copy, which leads now, may come to
 * the very round in which they were written. */
static void slots_that_a_crash_left_in_the_log_are_known_as_chosen(void **state)
{
    struct cluster *c = *state;
    struct memdisk *copy;
    size_t away, led, last;

    cluster_put_many(c, "a", 5);
    cluster_wait_equal(c);
    away = find_follower(c);
    cluster_stop(c, away);
    copy = copy_leader(c, &led);
    last = CLUSTER_MAX - away - led; /* the numbers are 0, 1 and 2 */
    cluster_crash(c, last);
    cluster_crash(c, led);
    cluster_bring_back(c, led, copy);
    cluster_start(c, led);
    cluster_start(c, away);
    cluster_put_many(c, "c", 5);
    cluster_start(c, last);
    cluster_wait(is_fatal, &c->nodes[last], "it finds other slots in place of its own, and stops");
}

static void restarts_are_no_copies(void **state)
{
    struct cluster *c = *state;

    cluster_put_many(c, "a", 5);
    cluster_wait_equal(c);
    cluster_stop(c, 2);
    /* The third is away for more starts of the second than that knows by number. */
    for (int i = 0; i < LINEAGE_MAX + 3; i++) {
        cluster_crash(c, 1);
        cluster_start(c, 1);
    }
    cluster_stop(c, 0);
    cluster_start(c, 0);
    cluster_start(c, 2);
    cluster_put_many(c, "b", 5);
    cluster_wait_equal(c);
    for (int i = 0; i < 3; i++) {
        cluster_crash_all(c);
        for (size_t k = 0; k < CLUSTER_MAX; k++)
            cluster_start(c, k);
        cluster_put_many(c, i == 0 ? "c" : i == 1 ? "d" : "e", 5);
    }
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 25);
    assert_sound(c);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(copy_of_a_stopped_store_is_refused),
        T(snapshot_of_a_running_store_is_refused),
        T(snapshot_of_a_running_leader_is_refused),
        T(store_whose_slots_were_replaced_stops),
        T(slots_that_a_crash_left_in_the_log_are_known_as_chosen),
        T(restarts_are_no_copies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
