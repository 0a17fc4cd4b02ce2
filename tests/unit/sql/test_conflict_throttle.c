#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "sql/services/locks/conflict_throttle.h"

enum { KIND = 7, OTHER_KIND = 8, THREADS = 8, ROUNDS = 200 };

static const struct throttle_conditions busy = {.min_limit = 2, .is_overloaded = true};
static const struct throttle_conditions idle = {.min_limit = 2};

static int setup(void **state)
{
    *state = conflict_throttle_new(NULL);
    return 0;
}

static int teardown(void **state)
{
    conflict_throttle_free(*state);
    return 0;
}

static void abort_many(struct conflict_throttle *t, struct throttle_conditions now)
{
    for (int i = 0; i < 200; i++)
        conflict_throttle_note_abort(t, KIND, now);
}

static void run_one(struct conflict_throttle *t, struct throttle_conditions now)
{
    struct throttle_turn turn = {0};

    conflict_throttle_enter(t, &turn, KIND, NULL, 0);
    if (turn.entry != NULL)
        conflict_throttle_leave(&turn, now);
}

static void only_aborts_under_overload_set_a_limit(void **state)
{
    abort_many(*state, idle);
    abort_many(*state, (struct throttle_conditions){.min_limit = 0, .is_overloaded = true});
    assert_int_equal(conflict_throttle_limit(*state, KIND), 0);
    abort_many(*state, busy);
    assert_int_equal(conflict_throttle_limit(*state, KIND), busy.min_limit);
    assert_int_equal(conflict_throttle_limit(*state, OTHER_KIND), 0);
}

static void rare_aborts_lift_the_limit(void **state)
{
    abort_many(*state, busy);
    for (int i = 1; i <= 3019; i++) {
        run_one(*state, busy);
        if (i % 20 == 0)
            conflict_throttle_note_abort(*state, KIND, busy);
    }
    assert_int_equal(conflict_throttle_limit(*state, KIND), 0);
}

/* The holders never leave, like sessions that are idle in a transaction. */
static void a_waiter_outlasts_stuck_holders(void **state)
{
    struct throttle_turn turns[3] = {{0}};
    int64_t start = mono_now();

    abort_many(*state, busy);
    for (size_t i = 0; i < 3; i++)
        conflict_throttle_enter(*state, &turns[i], KIND, NULL, 0);
    assert_true(mono_now() - start >= THROTTLE_TURN_MS * (int64_t)NS_PER_MS);
    assert_int_equal(turns[0].state, TURN_OUTSIDE);
    assert_int_equal(turns[2].state, TURN_RUNNING);
    for (size_t i = 0; i < 3; i++)
        conflict_throttle_leave(&turns[i], busy);
}

static void a_cancelled_waiter_takes_no_place(void **state)
{
    struct throttle_turn turns[4] = {{0}};
    const bool cancel = true;

    abort_many(*state, busy);
    for (size_t i = 0; i < 2; i++) {
        conflict_throttle_enter(*state, &turns[i], KIND, NULL, 0);
        turns[i].started_mono = INT64_MAX / 2; /* never overdue */
    }
    conflict_throttle_enter(*state, &turns[2], KIND, &cancel, 0);
    conflict_throttle_enter(*state, &turns[3], KIND, NULL, mono_now() + NS_PER_MS);
    assert_int_equal(turns[2].state, TURN_OUTSIDE);
    assert_int_equal(turns[3].state, TURN_OUTSIDE);
    for (size_t i = 0; i < 4; i++)
        conflict_throttle_leave(&turns[i], busy);
}

static void *keep_aborting(void *t)
{
    for (int i = 0; i < ROUNDS; i++) {
        run_one(t, busy);
        conflict_throttle_note_abort(t, KIND, busy);
    }
    return NULL;
}

static void all_threads_get_their_turns(void **state)
{
    pthread_t threads[THREADS];

    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, keep_aborting, *state), 0);
    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    assert_int_equal(conflict_throttle_limit(*state, KIND), busy.min_limit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_aborts_under_overload_set_a_limit, setup, teardown),
        cmocka_unit_test_setup_teardown(rare_aborts_lift_the_limit, setup, teardown),
        cmocka_unit_test_setup_teardown(a_waiter_outlasts_stuck_holders, setup, teardown),
        cmocka_unit_test_setup_teardown(a_cancelled_waiter_takes_no_place, setup, teardown),
        cmocka_unit_test_setup_teardown(all_threads_get_their_turns, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
