/* The size of a backfill's chunks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "sql/ddl/ddl_pace.h"

static uint32_t settle_at(uint32_t n_rows, size_t row_bytes, int64_t took_ms, int64_t rtt_ms)
{
    for (int i = 0; i < 300; i++)
        n_rows =
            pace_after_commit(n_rows, n_rows * row_bytes, took_ms * NS_PER_MS, rtt_ms * NS_PER_MS);
    return n_rows;
}

static uint32_t settle(uint32_t n_rows, size_t row_bytes, int64_t took_ms)
{
    return settle_at(n_rows, row_bytes, took_ms, 0);
}

static void chunks_grow_only_while_they_are_quick_and_small(void **state)
{
    (void)state;
    assert_int_equal(settle(1, 100, 2), PACE_ROWS_MAX);
    assert_int_equal(settle(1, 100, 50), PACE_ROWS_USUAL);
    assert_int_equal(settle(PACE_ROWS_MAX, 100, 50), PACE_ROWS_USUAL);
    assert_int_equal(settle(PACE_ROWS_MAX, 2000, 2), PACE_ROWS_USUAL);
    /* After a conflict it regains the usual size in a few commits, and does not overshoot. */
    assert_int_equal(pace_after_commit(4, 400, 50 * NS_PER_MS, 0), 8);
    assert_int_equal(pace_after_commit(128, 400, 0, 0), PACE_ROWS_USUAL);
}

static void chunks_grow_while_round_trips_take_their_time(void **state)
{
    (void)state;
    assert_int_equal(settle_at(PACE_ROWS_USUAL, 100, 1000, 200), 8200);
    assert_int_equal(settle_at(PACE_ROWS_USUAL, 2000, 1000, 200), 800);
    assert_int_equal(settle_at(8200, 100, 5000, 200), PACE_ROWS_USUAL); /* slow for other reasons */
    assert_int_equal(settle_at(8200, 100, 50, 200), PACE_ROWS_USUAL);   /* its quorum is near */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(chunks_grow_only_while_they_are_quick_and_small),
        cmocka_unit_test(chunks_grow_while_round_trips_take_their_time)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
