/* The windows, merges and alert rules of error budgets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sql/services/objectives/error_budget.h"

#define MINUTE INT64_C(60000)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)
#define START  (20000 * DAY)

enum { THREE_NINES = 1000 };

static struct tally sum_at(const struct series *s, int64_t now_ms, enum budget_window window)
{
    struct tally windows[WINDOWS] = {0};

    series_sum(s, now_ms, windows);
    return windows[window];
}

static enum budget_state state_at(const struct series *s, int64_t now_ms)
{
    struct tally windows[WINDOWS] = {0};

    series_sum(s, now_ms, windows);
    return budget_judge(windows, THREE_NINES);
}

/* Adds 10,000 statements a minute, and returns the time of the last ones. */
static int64_t run(struct series *s, int64_t from_ms, int64_t for_ms, uint64_t bad_per_minute)
{
    for (int64_t at = from_ms + MINUTE; at <= from_ms + for_ms; at += MINUTE)
        series_add(s, at, (struct tally){10000 - bad_per_minute, bad_per_minute});
    return from_ms + for_ms;
}

static void send(const struct series *from, struct series *to)
{
    struct series received;
    struct buf message = {0};
    struct rd rd;

    series_encode(from, to->version, &message);
    rd = rd_of(buf_bytes(&message));
    series_decode(&rd, &received);
    assert_false(rd.bad);
    assert_int_equal(rd_left(&rd), 0);
    series_merge(to, &received);
    buf_fini(&message);
}

static void counts_leave_each_window_at_its_end(void **state)
{
    static const int64_t ends[WINDOWS] = {6 * MINUTE, 31 * MINUTE, 61 * MINUTE,
                                          7 * HOUR,   73 * HOUR,   31 * DAY};
    struct series s = {0};

    (void)state;
    series_add(&s, START, (struct tally){3, 2});
    for (enum budget_window w = 0; w < WINDOWS; w++) {
        assert_int_equal(sum_at(&s, START + ends[w] - 1, w).bad, 2);
        assert_int_equal(sum_at(&s, START + ends[w], w).bad, 0);
    }
    assert_false(series_has_expired(&s, START + 31 * DAY - 1));
    assert_true(series_has_expired(&s, START + 31 * DAY));
}

static void rings_wrap_without_losing_a_bucket(void **state)
{
    struct series s = {0};
    int64_t now = run(&s, START, 40 * DAY, 1);

    (void)state;
    assert_int_equal(sum_at(&s, now, WINDOW_1H).bad, 61);
    assert_int_equal(sum_at(&s, now, WINDOW_3D).bad, 72 * 60 + 1);
    assert_int_equal(sum_at(&s, now, WINDOW_30D).bad, 30 * 24 * 60 + 1);
}

static void outage_burns_fast_and_recovers(void **state)
{
    struct series s = {0};
    int64_t now = run(&s, START, 30 * DAY, 0);

    (void)state;
    assert_int_equal(state_at(&s, now), BUDGET_OK);
    now = run(&s, now, MINUTE, 10000);
    assert_int_equal(state_at(&s, now), BUDGET_FAST_BURN);
    now = run(&s, now, 6 * MINUTE, 0);
    assert_int_equal(state_at(&s, now), BUDGET_OK);
    now = run(&s, now, 45 * MINUTE, 10000);
    now = run(&s, now, 31 * MINUTE, 0);
    assert_int_equal(state_at(&s, now), BUDGET_MISSED);
    now = run(&s, now, 31 * DAY, 0);
    assert_int_equal(state_at(&s, now), BUDGET_OK);
}

static void steady_errors_alert_by_their_rate(void **state)
{
    struct series s = {0};
    int64_t now = run(&s, START, 30 * DAY, 5);

    (void)state;
    assert_int_equal(state_at(&s, now), BUDGET_OK);
    now = run(&s, now, 2 * DAY, 20);
    assert_int_equal(state_at(&s, now), BUDGET_SLOW_BURN);
    now = run(&s, now, 7 * HOUR, 70);
    assert_int_equal(state_at(&s, now), BUDGET_FAST_BURN);
}

static void few_failures_raise_no_alert(void **state)
{
    struct series s = {0};

    (void)state;
    series_add(&s, START, (struct tally){0, 9});
    assert_int_equal(state_at(&s, START), BUDGET_OK);
    series_add(&s, START, (struct tally){0, 1});
    assert_int_equal(state_at(&s, START), BUDGET_FAST_BURN);
}

static void copies_converge_and_count_nothing_twice(void **state)
{
    struct series own = {0}, saved, copy = {0}, second_hand = {0};
    int64_t now = run(&own, START, 2 * HOUR, 1);

    (void)state;
    send(&own, &copy);
    saved = own;
    now = run(&own, now, 2 * HOUR, 1);
    send(&own, &copy);
    series_merge(&copy, &saved);
    send(&copy, &second_hand);
    send(&second_hand, &saved); /* the node has crashed, and gets its own counts back */
    for (enum budget_window w = 0; w < WINDOWS; w++) {
        assert_int_equal(sum_at(&saved, now, w).good, sum_at(&own, now, w).good);
        assert_int_equal(sum_at(&saved, now, w).bad, sum_at(&own, now, w).bad);
    }
}

static void counting_goes_on_after_a_wrong_clock(void **state)
{
    struct series own = {0}, copy = {0};

    (void)state;
    series_add(&own, START + 61 * DAY, (struct tally){0, 100});
    send(&own, &copy);
    series_add(&own, START, (struct tally){0, 1});
    send(&own, &copy);
    assert_int_equal(sum_at(&copy, START, WINDOW_5M).bad, 1);
    assert_int_equal(sum_at(&copy, START, WINDOW_30D).bad, 1);
}

static void malformed_bytes_are_refused(void **state)
{
    struct series s = {0}, received;
    struct buf message = {0};
    struct rd rd;

    (void)state;
    series_add(&s, START, (struct tally){1, 1});
    series_encode(&s, 0, &message);
    for (size_t len = 0; len < message.len; len++) {
        rd = rd_of(bytes_of(message.ptr, len));
        series_decode(&rd, &received);
        assert_true(rd.bad);
    }
    message.ptr[0] = UINT8_MAX;
    rd = rd_of(buf_bytes(&message));
    series_decode(&rd, &received);
    assert_true(rd.bad);
    buf_fini(&message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_leave_each_window_at_its_end),
        cmocka_unit_test(rings_wrap_without_losing_a_bucket),
        cmocka_unit_test(outage_burns_fast_and_recovers),
        cmocka_unit_test(steady_errors_alert_by_their_rate),
        cmocka_unit_test(few_failures_raise_no_alert),
        cmocka_unit_test(copies_converge_and_count_nothing_twice),
        cmocka_unit_test(counting_goes_on_after_a_wrong_clock),
        cmocka_unit_test(malformed_bytes_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
