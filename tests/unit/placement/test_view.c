/* Which policy a tablet is placed by. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "placement/core/view.h"

static const char nodes[] = "node 1 region=eu,zone=a\nnode 2 region=us,zone=a\n";

/* Tablets that begin at these keys, all on node 1. Keys from "m" on must stay there, the others are wanted on node 2. Returns how many steps move
 * a replica. */
static size_t count_moves(const char *const *starts, size_t n)
{
    struct topology_tablet tablets[2];
    struct topology_replica replicas[2];
    struct policy us, eu;
    struct wanted_range wanted[] = {{bytes_str(""), bytes_str("m"), &us, "others"},
                                    {bytes_str("m"), bytes_str(""), &eu, "people"}};
    size_t n_moves = 0;
    struct view v;

    assert_int_equal(policy_parse(bytes_str("voters (us 1)"), &us, NULL), ST_OK);
    assert_int_equal(policy_parse(bytes_str("voters (eu 1), residency (eu)"), &eu, NULL), ST_OK);
    view_init(&v);
    assert_int_equal(topology_parse(bytes_str(nodes), &v.mem, &v.t, NULL), ST_OK);
    for (size_t i = 0; i < n; i++) {
        tablets[i] = (struct topology_tablet){.group = i + 1, bytes_str(starts[i]), .leader = 1};
        replicas[i] = (struct topology_replica){.group = i + 1, .node = 1, .leads = true};
    }
    v.t.tablets = tablets;
    v.t.replicas = replicas;
    v.t.n_tablets = v.t.n_replicas = n;
    v.wanted = wanted;
    v.n_wanted = 2;
    view_plan(&v, 0);
    for (size_t i = 0; i < v.plan.n; i++)
        n_moves += v.plan.steps[i].kind == STEP_REPLACE || v.plan.steps[i].kind == STEP_MEMBERS;
    view_fini(&v);
    return n_moves;
}

static void tablet_that_is_not_cut_yet_takes_no_rows_out_of_their_residency(void **state)
{
    (void)state;
    assert_int_equal(count_moves((const char *[]){""}, 1), 0);
    assert_int_equal(count_moves((const char *[]){"", "p"}, 2), 0);
    assert_int_equal(count_moves((const char *[]){"m", ""}, 2), 1);
    assert_int_equal(count_moves((const char *[]){"", "c"}, 2), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tablet_that_is_not_cut_yet_takes_no_rows_out_of_their_residency),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
