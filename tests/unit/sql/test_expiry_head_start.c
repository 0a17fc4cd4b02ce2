/* The bounds of the pause that row expiry makes for a background DELETE. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "sql/services/expiry_head_start.h"

static int64_t at(int second)
{
    return (1000 + second) * (int64_t)NS_PER_S;
}

/* Polls once a second from `first` on, while the DELETE uses this much CPU time a second. Returns
 * the length of the head start in seconds. */
static int length_of(struct head_start *h, int first, int64_t cpu_per_second_ns)
{
    int64_t cpu_ns = h->progress_cpu_ns;
    int second = first;

    head_start_begin(h, at(first));
    while (head_start_continues(h, at(second))) {
        cpu_ns += cpu_per_second_ns;
        head_start_note_cpu(h, at(++second), cpu_ns);
        head_start_begin(h, at(second)); /* further slow rows do not extend it */
    }
    return second - first;
}

static void busy_delete_gets_bounded_time(void **state)
{
    (void)state;
    assert_int_equal(length_of(&(struct head_start){0}, 0, NS_PER_S / 10), HEAD_START_MAX_S);
}

static void waiting_delete_loses_head_start(void **state)
{
    (void)state;
    assert_int_equal(length_of(&(struct head_start){0}, 0, NS_PER_MS), HEAD_START_STALL_S);
}

static void other_tables_get_most_of_the_time(void **state)
{
    const int next = HEAD_START_MAX_S * (1 + HEAD_START_REST_FACTOR);
    struct head_start h = {0};

    (void)state;
    assert_int_equal(length_of(&h, 0, NS_PER_S), HEAD_START_MAX_S);
    assert_int_equal(length_of(&h, next - 1, NS_PER_S), 0);
    assert_int_equal(length_of(&h, next, NS_PER_S), HEAD_START_MAX_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(busy_delete_gets_bounded_time),
                                       cmocka_unit_test(waiting_delete_loses_head_start),
                                       cmocka_unit_test(other_tables_get_most_of_the_time)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
