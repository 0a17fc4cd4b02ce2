/* Which groups a pass visits. The groups are bare structs: a scan looks at nothing inside them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "storage/group/group_int.h"
#include "storage/store_int.h"

enum { GROUPS = 600, IDLE = 32 };

static struct store store;
static struct group groups[GROUPS];
static bool visited[GROUPS];

static size_t pass(struct group_scan *scan, size_t n_idle)
{
    size_t n = 0;

    group_scan_begin(scan, &store, n_idle);
    for (struct group *g; (g = group_scan_next(scan)) != NULL; n++)
        visited[g - groups] = true;
    return n;
}

/* All groups are quiescent, and the scan has seen that. */
static void settle(struct group_scan *scan)
{
    for (size_t i = 0; i < GROUPS; i++) {
        groups[i].store = &store;
        awake_set_add(&store.awake, &groups[i]);
        awake_set_rest(&groups[i]);
    }
    assert_int_equal(pass(scan, 0), GROUPS);
    while (pass(scan, 0) > 0)
        continue;
    memset(visited, 0, sizeof visited);
}

static int forget_groups(void **state)
{
    (void)state;
    awake_set_fini(&store.awake);
    memset(&store.awake, 0, sizeof store.awake);
    return 0;
}

static void a_pass_visits_what_was_awake_or_marked_since_the_last(void **state)
{
    struct group_scan scan = {0}, other = {0};

    (void)state;
    settle(&scan);
    awake_set_wake(&groups[1]);
    awake_set_wake(&groups[300]);
    awake_set_rest(&groups[300]);
    group_mark(&groups[GROUPS - 1]);
    for (int i = 0; i < 3; i++) /* other scans take nothing away */
        (void)pass(&other, 0);
    assert_int_equal(pass(&scan, 0), 3);
    group_scan_repeat(&scan);
    assert_int_equal(pass(&scan, 0), 3);
    assert_int_equal(pass(&scan, 0), 1);
}

static void every_quiescent_group_has_its_turn(void **state)
{
    struct group_scan scan = {0};

    (void)state;
    settle(&scan);
    for (int i = 0; i <= GROUPS / IDLE; i++)
        assert_in_range(pass(&scan, IDLE), 1, IDLE);
    for (size_t i = 0; i < GROUPS; i++)
        assert_true(visited[i]);
    assert_int_equal(pass(&scan, SIZE_MAX), GROUPS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_pass_visits_what_was_awake_or_marked_since_the_last,
                                  forget_groups),
        cmocka_unit_test_teardown(every_quiescent_group_has_its_turn, forget_groups)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
