/* Where nodes stand, in a flag and in a file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "placement/core/topology.h"

static void locality_says_what_it_was_told(void **state)
{
    static const char *const same[] = {"region=eu,zone=eu-1",
                                       "region=us-east-1,zone=us-east-1a,rack=r_7"};
    char text[LOCALITY_TEXT_MAX + 1];
    struct locality l;

    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
        assert_int_equal(locality_parse(same[i], &l, NULL), ST_OK);
        locality_print(&l, text);
        assert_string_equal(text, same[i]);
    }
    assert_int_equal(locality_parse("rack=r7,zone=b,region=asia", &l, NULL), ST_OK);
    assert_string_equal(l.region, "asia");
    assert_string_equal(l.zone, "b");
    assert_string_equal(l.rack, "r7");
}

static void locality_that_is_none_is_refused_with_the_reason(void **state)
{
    static const char *const bad[][2] = {
        {"", "not \"\""},
        {"eu", "not \"eu\""},
        {"region=eu", "does not specify a zone"},
        {"zone=eu", "does not specify a region"},
        {"region=eu,zone=a,", "not \"\""},
        {"region=eu,region=us,zone=a", "\"region\" more than once"},
        {"region=eu,zone=", "\"\" is not a valid zone name"},
        {"region=EU,zone=a", "\"EU\" is not a valid region name"},
        {"region=eu--1,zone=a", "\"eu--1\" is not a valid"},
        {"region=eu-,zone=a", "\"eu-\" is not a valid"},
        {"region=1,zone=a", "\"1\" is not a valid"},
        {"region=eu,zone=a,rack=a123456789012345678901234567890123456789012345678901234567890123",
         "is not a valid rack name"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct locality l;
        struct err err;

        assert_int_equal(locality_parse(bad[i][0], &l, &err), ST_REJECT);
        if (strstr(err.msg, bad[i][1]) == NULL)
            fail_msg("%s: %s", bad[i][0], err.msg);
    }
}

static const char file[] = "# three nodes\n"
                           "rtt eu us 80ms 95ms # both ways\n"
                           "rtt eu eu 1ms\n"
                           "rtt 1 3 81ms\n"
                           "node 3 region=us,zone=us-1 down\n"
                           "node 1 region=eu,zone=eu-1\n\n"
                           "node 2 region=eu,zone=eu-2,rack=r1\n"
                           "clock 200us\n"
                           "clock 2 1ms\n"
                           "sync 1ms 8ms";

static void file_is_read_and_printed(void **state)
{
    struct topology t, again;
    struct buf text = {0}, twice = {0};
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    assert_int_equal(topology_parse(bytes_str(file), &mem, &t, &err), ST_OK);
    assert_int_equal(t.n, 3);
    assert_int_equal(t.nodes[1].node, 2);
    assert_string_equal(t.nodes[1].at.rack, "r1");
    assert_int_equal(t.nodes[2].state, NODE_DOWN);
    assert_int_equal(t.nodes[0].clock_ns, 200000);
    assert_int_equal(t.nodes[1].clock_ns, 1000000);
    assert_int_equal(t.nodes[2].sync.p99_ns, 8000000);
    assert_int_equal(topology_rtt(&t, 0, 1)->p99_ns, 1000000);
    assert_int_equal(topology_rtt(&t, 2, 1)->p99_ns, 95000000);
    assert_int_equal(topology_rtt(&t, 2, 0)->p50_ns, 81000000);
    topology_print(&t, &text);
    assert_int_equal(topology_parse(buf_bytes(&text), &mem, &again, &err), ST_OK);
    topology_print(&again, &twice);
    assert_true(bytes_eq(buf_bytes(&text), buf_bytes(&twice)));
    assert_int_equal(memcmp(again.rtts, t.rtts, t.n * t.n * sizeof *t.rtts), 0);
    buf_fini(&text);
    buf_fini(&twice);
    arena_fini(&mem);
}

static void line_that_is_wrong_is_named(void **state)
{
    static const char *const bad[][2] = {
        {"", "no nodes"},
        {"node 1 region=eu", "does not specify a zone"},
        {"node x region=eu,zone=a", "node NUMBER"},
        {"node 0 region=eu,zone=a", "node NUMBER"},
        {"node 4294967296 region=eu,zone=a", "node NUMBER"},
        {"node 1 region=eu,zone=a\nnode 1 region=eu,zone=a", "duplicate node id"},
        {"node 1 region=eu,zone=a up", "node NUMBER"},
        {"node 1 region=eu,zone=a\nrtt eu us 1ms", "no matching nodes"},
        {"node 1 region=eu,zone=a\nrtt eu eu 2ms 1ms", "cannot be less than the first"},
        {"node 1 region=eu,zone=a\nrtt eu eu soon", "\"soon\""},
        {"node 1 region=eu,zone=a\nclock 1", "clock [NODE] TIME"},
        {"node 1 region=eu,zone=a\nclock 2 1ms", "node is not defined"},
        {"node 1 region=eu,zone=a\nsync 1 1ms 2ms 3ms", "sync [NODE]"},
        {"node 1 region=eu,zone=a\nsync 1 1ms 2ms 3ms 4ms", "too many words"},
        {"node 1 region=eu,zone=a\nspeed 1", "must begin with"},
    };
    struct arena mem;

    (void)state;
    arena_init(&mem, 0);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct topology t;
        struct err err;

        assert_int_equal(topology_parse(bytes_str(bad[i][0]), &mem, &t, &err), ST_REJECT);
        if (strstr(err.msg, bad[i][1]) == NULL)
            fail_msg("%s: %s", bad[i][0], err.msg);
        if (i > 0)
            assert_string_equal(err.context, strchr(bad[i][0], '\n') == NULL
                                                 ? "line 1 of the topology"
                                                 : "line 2 of the topology");
    }
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(locality_says_what_it_was_told),
        cmocka_unit_test(locality_that_is_none_is_refused_with_the_reason),
        cmocka_unit_test(file_is_read_and_printed),
        cmocka_unit_test(line_that_is_wrong_is_named),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
