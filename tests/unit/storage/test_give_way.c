/* Which frozen replicas release their keys to another group's snapshot (M18). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "stepped_store.h"
#include "storage/group/group_int.h"
#include "storage/tablet/tablet_int.h"

enum { GENERATION = 10, NEW_GROUP = 100 };

/* Groups 2 to 4, which start at "b", "c" and "d", were merged into group 1 one after another. This
 * node has applied each FREEZE, but no MERGE. */
static int setup(void **state)
{
    static struct stepped_store s;

    s = (struct stepped_store){0};
    stepped_open(&s);
    for (group_id id = 1; id <= 4; id++) {
        struct tablet *t = store_group(s.store, id)->tablet;
        struct tablet_range range = *tablet_range(t);

        range.generation = GENERATION;
        range.frozen = id == 1 ? 0 : GENERATION + id - 2;
        tablet_set_range(t, &range);
    }
    *state = &s;
    return 0;
}

static int teardown(void **state)
{
    stepped_free(*state);
    return 0;
}

static bool gives_way(struct stepped_store *s, group_id id, group_id heir, const char *start)
{
    const struct tablet_range offered = {
        .start = bytes_str(start), .end = bytes_str("e"), .generation = 2ULL * GENERATION};

    return group_may_give_way(store_group(s->store, id), heir, &offered);
}

static void all_merged_groups_give_way_to_the_one_that_took_them(void **state)
{
    for (group_id id = 2; id <= 4; id++)
        assert_true(gives_way(*state, id, 1, ""));
}

static void none_gives_way_while_a_group_to_the_left_may_reach_its_merge(void **state)
{
    for (group_id id = 2; id <= 4; id++) {
        assert_false(gives_way(*state, id, NEW_GROUP, "b"));
        assert_false(gives_way(*state, id, NEW_GROUP, "b5"));
    }
}

static void all_give_way_to_a_later_split_once_the_left_group_has_passed_it(void **state)
{
    struct stepped_store *s = *state;
    struct tablet *t = store_group(s->store, 1)->tablet;
    struct tablet_range range = *tablet_range(t);

    range.generation = 2ULL * GENERATION;
    tablet_set_range(t, &range);
    for (group_id id = 2; id <= 4; id++)
        assert_true(gives_way(s, id, NEW_GROUP, "b"));
}

#define GIVE_WAY_TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        GIVE_WAY_TEST(all_merged_groups_give_way_to_the_one_that_took_them),
        GIVE_WAY_TEST(none_gives_way_while_a_group_to_the_left_may_reach_its_merge),
        GIVE_WAY_TEST(all_give_way_to_a_later_split_once_the_left_group_has_passed_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
