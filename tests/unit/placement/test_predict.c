/* Latencies that can be told by hand. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "placement/core/predict.h"

#define MS ((int64_t)1000000)

static const char three_regions[] =
    "node 1 region=eu,zone=eu-1\nnode 2 region=eu,zone=eu-2\n"
    "node 3 region=us,zone=us-1\nnode 4 region=us,zone=us-2\n"
    "node 5 region=asia,zone=asia-1\nnode 6 region=uk,zone=uk-1\n"
    "rtt eu eu 1ms\nrtt us us 1ms\nrtt eu us 30ms\nrtt eu asia 80ms\nrtt us asia 80ms\n"
    "rtt uk eu 10ms\nrtt uk us 25ms\nrtt uk asia 90ms\n"
    "clock 200us\nsync 2ms\n";

static enum status ask(const char *topology, const char *policy, const char *region,
                       struct prediction *out, struct err *err)
{
    struct topology t;
    struct layout l;
    struct policy p;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    assert_int_equal(topology_parse(bytes_str(topology), &mem, &t, err), ST_OK);
    assert_int_equal(policy_parse(bytes_str(policy), &p, err), ST_OK);
    assert_int_equal(layout_choose(&t, &p, &l, err), ST_OK);
    st = predict(&t, &p, &l, region, out, err);
    arena_fini(&mem);
    return st;
}

static void is(struct delay d, int64_t p50, int64_t p99)
{
    assert_int_equal(d.p50_ns, p50);
    assert_int_equal(d.p99_ns, p99);
}

/* Nothing varies but who the client's node and the leader are: both of eu, at random. */
static void times_without_chance_add_up(void **state)
{
    const char *policy = "voters (eu 2, us 2, asia 1), leaders (eu)";
    struct prediction p;
    struct err err;

    (void)state;
    assert_int_equal(ask(three_regions, policy, "us", &p, &err), ST_OK);
    is(p.op[OP_COMMIT], 62 * MS, 62 * MS);
    is(p.op[OP_COMMIT_TWO], 62 * MS, 62 * MS);
    is(p.op[OP_WRITE], 92 * MS, 92 * MS);
    is(p.op[OP_STRONG_READ], 30 * MS, 30 * MS);
    is(p.op[OP_STALE_READ], 0, 0);
    is(p.shown_wait, 0, 0);
    assert_int_equal(ask(three_regions, policy, "eu", &p, &err), ST_OK);
    is(p.op[OP_COMMIT], 33 * MS, 33 * MS);
    is(p.op[OP_WRITE], 34 * MS, 34 * MS);
    is(p.op[OP_STRONG_READ], 1 * MS, 1 * MS);
    assert_int_equal(ask(three_regions, "voters (eu 2, asia 1), leaders (asia)", "asia", &p, &err),
                     ST_OK);
    is(p.op[OP_STRONG_READ], 0, 0); /* there is only the leader to ask */
    assert_int_equal(ask(three_regions, policy, "uk", &p, &err), ST_OK); /* it has no replica */
    is(p.op[OP_COMMIT], 42 * MS, 42 * MS);
    is(p.op[OP_STALE_READ], 10 * MS, 10 * MS);
}

static void commit_wait_shows_where_replication_is_short(void **state)
{
    struct prediction p;
    struct err err;

    (void)state;
    assert_int_equal(ask("node 1 region=a,zone=z\n", "voters (a 1)", "a", &p, &err), ST_REJECT);
    assert_int_equal(
        ask("node 1 region=a,zone=z\nclock 3ms\nsync 2ms", "voters (a 1)", "a", &p, &err), ST_OK);
    is(p.wait, 6 * MS, 6 * MS);
    is(p.shown_wait, 4 * MS, 4 * MS);
    is(p.op[OP_COMMIT], 6 * MS, 6 * MS);
}

/* Of three syncs the second one counts: slow ones are hidden, unless two are slow at once. */
static void majority_hides_a_slow_voter(void **state)
{
    static const char nodes[] =
        "node 1 region=a,zone=x\nnode 2 region=a,zone=y\nnode 3 region=a,zone=z\n"
        "rtt a a 0ms\nclock 0ms\nsync 1ms 10ms\n";
    struct prediction p, slow, again;
    char text[256];
    struct err err;

    (void)state;
    assert_int_equal(ask(nodes, "voters (a 3)", "a", &p, &err), ST_OK);
    assert_in_range(p.op[OP_COMMIT].p50_ns, MS * 9 / 10, MS * 11 / 10);
    /* P(two of three > t) = 1% where one is with 5.9%: 1 ms * 10^(1.564 / 2.326) = 4.7 ms */
    assert_in_range(p.op[OP_COMMIT].p99_ns, MS * 40 / 10, MS * 54 / 10);
    assert_true(p.op[OP_COMMIT_TWO].p50_ns > p.op[OP_COMMIT].p50_ns);
    assert_int_equal(ask(nodes, "voters (a 3)", "a", &again, &err), ST_OK);
    assert_memory_equal(&p, &again, sizeof p);
    (void)snprintf(text, sizeof text, "%ssync 3 1ms\nsync 3 500ms\n", nodes);
    assert_int_equal(ask(text, "voters (a 3)", "a", &slow, &err), ST_OK);
    assert_true(slow.op[OP_COMMIT].p50_ns < 3 * MS);
}

static void what_is_not_measured_is_named(void **state)
{
    static const char *const cases[][2] = {
        {"", "the clock bound of node 1 is not known"},
        {"clock 1ms\n", "the round trip between nodes 1 and 2 is not known"},
        {"clock 1ms\nrtt a b 1ms\n", "the sync latency of node 1 is not known"},
        {"clock 1ms\nrtt a b 1ms\nsync 1 1ms\n", "the sync latency of node 2 is not known"},
    };
    char text[256];
    struct prediction p;
    struct err err;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        (void)snprintf(text, sizeof text, "node 1 region=a,zone=x\nnode 2 region=b,zone=x\n%s",
                       cases[i][0]);
        assert_int_equal(ask(text, "voters (a 1, b 1)", "a", &p, &err), ST_REJECT);
        assert_string_equal(err.msg, cases[i][1]);
    }
    assert_int_equal(ask(three_regions, "voters (eu 1)", "mars", &p, &err), ST_REJECT);
    assert_string_equal(err.msg, "region \"mars\" has no node that is up");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(times_without_chance_add_up),
        cmocka_unit_test(commit_wait_shows_where_replication_is_short),
        cmocka_unit_test(majority_hides_a_slow_voter),
        cmocka_unit_test(what_is_not_measured_is_named),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
