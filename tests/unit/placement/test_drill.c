/* Drills: what is asked for, what is refused, and that no cut stays whoever fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/rng.h"
#include "placement/core/drill.h"
#include "placement/core/drill_part.h"

#define MS(n) ((n) * (int64_t)NS_PER_MS)

static void says(struct buf *text, const char *expected)
{
    buf_put_u8(text, 0);
    assert_string_equal(text->ptr, expected);
    buf_fini(text);
}

static void rule_is_read_printed_and_applied(void **state)
{
    int64_t seen[DRILL_MEASURES] = {[DRILL_P99] = MS(2000), [DRILL_ERRORS] = 7};
    struct buf text = {0};
    struct drill d;

    (void)state;
    assert_int_equal(drill_parse("region=eu", "1min", "errors>7 OR p99 > 2s", &d, NULL), ST_OK);
    assert_int_equal(d.for_ns, MS(60000));
    drill_print_rule(&d, &text);
    says(&text, "p99 > 2s or errors > 7 or failover > 15s");
    assert_false(drill_exceeded(&d, seen, &text));
    seen[DRILL_P50] = seen[DRILL_PAUSE] = MS(90000); /* they have no limit */
    assert_false(drill_exceeded(&d, seen, &text));
    seen[DRILL_P99] = MS(2310);
    assert_true(drill_exceeded(&d, seen, &text));
    says(&text, "p99 reached 2.31s, above 2s");
}

static void nonsense_is_refused(void **state)
{
    static const char *const cases[][3] = {
        {"", "5s", NULL},
        {"eu", "5s", NULL},
        {"region=", "5s", NULL},
        {"region=eu,", "5s", NULL},
        {"region=eu,region=us", "5s", NULL},
        {"region=eu,node=1", "5s", NULL},
        {"node=0", "5s", NULL},
        {"node=1,zone=a", "5s", NULL},
        {"rack=r", "5s", NULL},
        {"node=1", "5", NULL},
        {"node=1", "999ms", NULL},
        {"node=1", "2h", NULL},
        {"node=1", "5s", ""},
        {"node=1", "5s", "p99"},
        {"node=1", "5s", "p99 < 2s"},
        {"node=1", "5s", "p99 > 2"},
        {"node=1", "5s", "p99 > -2s"},
        {"node=1", "5s", "errors > 2s"},
        {"node=1", "5s", "p99 > 2s or"},
        {"node=1", "5s", "p99 > 2s or p99 > 3s"},
        {"node=1", "5s", "p99 > 2s and errors > 1"},
    };
    char long_text[DRILL_TEXT_MAX + 2] = {0};
    struct drill d;
    struct err err;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (drill_parse(cases[i][0], cases[i][1], cases[i][2], &d, &err) != ST_REJECT)
            fail_msg("case %zu is taken", i);
        assert_string_equal(err.sqlstate, SQLSTATE_INVALID_PARAMETER_VALUE);
    }
    memset(long_text, 'x', sizeof long_text - 1);
    assert_int_equal(drill_parse(long_text, "5s", NULL, &d, &err), ST_REJECT);
    assert_int_equal(drill_parse("node=1", "5s", long_text, &d, &err), ST_REJECT);
}

/* The proof */

/* Node 5 asks. kinds: of the replicas of one tablet on nodes 1 to 5: voter, witness, read replica, one that lags, or none. */
static void proves(const char *kill, const char *kinds, const char *more, const char *expected)
{
    struct topology_replica replicas[5];
    struct buf text = {0};
    struct topology t;
    struct arena mem;
    struct drill d;
    struct err err;

    arena_init(&mem, 0);
    buf_printf(&text,
               "node 1 region=eu,zone=a\nnode 2 region=eu,zone=b\nnode 3 region=us,zone=a\n"
               "node 4 region=us,zone=b\nnode 5 region=asia,zone=c\n%s",
               more);
    assert_int_equal(topology_parse(buf_bytes(&text), &mem, &t, NULL), ST_OK);
    t.self = 5;
    t.replicas = replicas;
    for (node_id i = 0; i < 5; i++)
        if (kinds[i] != '-')
            replicas[t.n_replicas++] =
                (struct topology_replica){.group = 7,
                                          .node = i + 1,
                                          .kind = kinds[i] == 'w'   ? REPLICA_WITNESS
                                                  : kinds[i] == 'r' ? REPLICA_READ
                                                                    : REPLICA_VOTER,
                                          .problem = kinds[i] == 'l' ? "does not answer" : NULL};
    assert_int_equal(drill_parse(kill, "5s", NULL, &d, NULL), ST_OK);
    buf_reset(&text);
    if (drill_prove(&d, &t, &err) != ST_OK)
        buf_printf(&text, "%s %s", err.sqlstate, *err.detail != '\0' ? err.detail : err.msg);
    says(&text, expected);
    arena_fini(&mem);
}

static void drill_that_would_not_be_survived_is_refused(void **state)
{
    (void)state;
    proves("region=eu", "vvvvv", "", "");
    proves("region=eu", "v-v-w", "", "");
    proves("region=eu,zone=a", "vvv--", "", "");
    proves("zone=a", "vvv--", "", "55000 1 of 3 votes would be left, and 2 are needed.");
    proves("region=eu", "vvvvr", "", "55000 2 of 4 votes would be left, and 3 are needed.");
    proves("node=1", "vrw-w", "",
           "55000 Only witnesses would remain, and a witness cannot become leader.");
    proves(
        "node=1", "vvl--", "",
        "55000 a drill requires a healthy cluster, but the replica of tablet 7 on node 3 does not "
        "answer");
    proves("node=1", "vvv--", "node 6 region=us,zone=c down\n",
           "55000 a drill requires a healthy cluster, but node 6 is down");
    proves("region=mars", "vvv--", "", "42704 the drill would not isolate any node");
    proves("node=5", "vvv--", "", "55000 node 5 cannot run a drill that isolates it");
}

/* The parts of the nodes */

enum { NODES = 4, STEP_MS = 100, FOR_MS = 60000 };

/* Node 1 coordinates, nodes 3 and 4 are the victims. */
static const struct drill_order an_order = {
    .coordinator = 1, .id = 9, .for_ns = MS(FOR_MS), .victims = {3, 4}, .n_victims = 2};

static enum drill_phase tell(struct drill_part *p, enum drill_phase phase, int64_t now)
{
    struct drill_order o = an_order, got;
    struct buf bytes = {0};
    struct rd r;

    o.phase = phase;
    drill_order_put(&o, &bytes);
    r = rd_of(bytes_of(bytes.ptr, bytes.len - 1));
    assert_false(drill_order_get(&r, &got));
    r = rd_of(buf_bytes(&bytes));
    assert_true(drill_order_get(&r, &got));
    buf_fini(&bytes);
    return drill_part_obey(p, &got, now);
}

static void late_and_foreign_orders_cut_nothing(void **state)
{
    struct drill_order other = {.coordinator = 2, .id = 9, .phase = DRILL_BEFORE};
    struct drill_part p = {.self = 3};

    (void)state;
    assert_int_equal(tell(&p, DRILL_CUT, 0), DRILL_NONE); /* it has started anew */
    assert_int_equal(tell(&p, DRILL_BEFORE, 0), DRILL_BEFORE);
    assert_int_equal(drill_part_obey(&p, &other, 0), DRILL_NONE);
    assert_int_equal(tell(&p, DRILL_AFTER, 0), DRILL_AFTER);
    assert_int_equal(tell(&p, DRILL_CUT, 0), DRILL_AFTER);
    assert_int_equal(tell(&p, DRILL_CUT, MS(DRILL_HOLD_MS)), DRILL_OVER);
    assert_int_equal(drill_part_obey(&p, &other, MS(DRILL_HOLD_MS)), DRILL_BEFORE);
}

static void victim_that_nobody_tells_restores_its_links(void **state)
{
    struct drill_part p = {.self = 3};

    (void)state;
    (void)tell(&p, DRILL_BEFORE, 0);
    (void)tell(&p, DRILL_CUT, 0);
    drill_part_tick(&p, MS(FOR_MS));
    assert_int_equal(p.order.phase, DRILL_CUT);
    drill_part_tick(&p, MS(FOR_MS + DRILL_HOLD_MS));
    assert_int_equal(p.order.phase, DRILL_OVER);
}

/* Node 2 tells those that it has to; one message in four is lost, and all while its links are cut. */
static void relay(struct drill_part parts[static NODES + 1], struct rng *rng, int64_t now)
{
    const struct drill_part from = parts[2];

    for (size_t i = 0; i < from.n_untold; i++) {
        assert_int_not_equal(from.order.phase, DRILL_CUT);
        if (rng_chance(rng, 0.25))
            continue;
        (void)drill_part_obey(&parts[from.untold[i]], &from.order, now);
        drill_part_told(&parts[2], from.untold[i]);
    }
}

/* The coordinator dies at any moment, also between two nodes that it tells the same. */
static void no_cut_outlasts_the_coordinator(void **state)
{
    const int64_t cut_at = MS(1000), slack = MS(3000);
    size_t n_cut = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct drill_part parts[NODES + 1] = {{0}, {0}, {.self = 2}, {.self = 3}, {.self = 4}};
        int64_t dies_at;
        struct rng rng;

        rng_seed(&rng, seed);
        dies_at = rng_chance(&rng, 0.5) ? cut_at : MS(STEP_MS) * rng_between(&rng, 1, 200);
        for (int64_t now = 0; now <= dies_at + MS(DRILL_HOLD_MS) + slack; now += MS(STEP_MS)) {
            for (node_id i = NODES; i >= 2; i--) {
                bool hears = now < dies_at || (now == dies_at && rng_chance(&rng, 0.5));

                if (hears && (i == 2 || parts[i].order.phase != DRILL_CUT))
                    (void)tell(&parts[i], now < cut_at ? DRILL_BEFORE : DRILL_CUT, now);
                drill_part_tick(&parts[i], now);
                if (now >= cut_at && now < dies_at)
                    assert_int_equal(parts[i].order.phase, DRILL_CUT);
            }
            n_cut += now == dies_at && parts[3].order.phase == DRILL_CUT;
            relay(parts, &rng, now);
        }
        for (node_id i = 2; i <= NODES; i++)
            assert_int_equal(parts[i].order.phase, DRILL_OVER);
        assert_int_equal(parts[2].n_untold, 0);
    }
    assert_true(n_cut > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rule_is_read_printed_and_applied),
        cmocka_unit_test(nonsense_is_refused),
        cmocka_unit_test(drill_that_would_not_be_survived_is_refused),
        cmocka_unit_test(late_and_foreign_orders_cut_nothing),
        cmocka_unit_test(victim_that_nobody_tells_restores_its_links),
        cmocka_unit_test(no_cut_outlasts_the_coordinator),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
