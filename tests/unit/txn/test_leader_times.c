/* The times at the beginning of an answer: what is read back, also from damaged messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "txn/rpc/leader_times.h"
#include "txn/rpc/wire.h"

static const char answer[] = {WIRE_VERSION, 'x', 0};

/* Received at 1000, it waits five times, is proposed at 1600 and answered at 2000. */
static struct buf commit_answer(void)
{
    struct leader_times t = {.received_mono = 1000, .commit = {1600, 150}};
    struct buf message = {0};

    for (uint32_t i = 1; i <= 5; i++) {
        leader_times_park(&t, (struct request_wait){.start_mono = 1000 + 100 * i,
                                                    .holder = {1, 2, i},
                                                    .kind = SPAN_LOCK_WAIT});
        leader_times_resume(&t, 1050 + 100 * i);
    }
    leader_times_put(&t, 2000, &message);
    buf_put(&message, answer, strlen(answer));
    return message;
}

static void times_are_read_back_and_the_answer_follows(void **state)
{
    static const int64_t expected[LEADER_SPANS_MAX][3] = {
        {SPAN_SERVE, 0, 1000},      {SPAN_LOCK_WAIT, 100, 50},    {SPAN_LOCK_WAIT, 200, 50},
        {SPAN_LOCK_WAIT, 300, 250}, {SPAN_REPLICATION, 600, 250}, {SPAN_COMMIT_WAIT, 850, 150}};
    struct trace_span spans[LEADER_SPANS_MAX];
    struct buf message = commit_answer();

    (void)state;
    assert_true(bytes_eq(leader_times_skip(buf_bytes(&message)), bytes_str(answer)));
    assert_int_equal(leader_times_get(buf_bytes(&message), 5000, spans), LEADER_SPANS_MAX);
    for (size_t i = 0; i < LEADER_SPANS_MAX; i++) {
        assert_int_equal(spans[i].kind, expected[i][0]);
        assert_int_equal(spans[i].start_ns, expected[i][1]);
        assert_int_equal(spans[i].duration_ns, expected[i][2]);
    }
    assert_int_equal(spans[2].holder.txn.counter, 2);
    buf_fini(&message);
}

static void an_answer_without_times_is_unchanged(void **state)
{
    struct trace_span spans[LEADER_SPANS_MAX];

    (void)state;
    assert_true(bytes_eq(leader_times_skip(bytes_str(answer)), bytes_str(answer)));
    assert_int_equal(leader_times_get(bytes_str(answer), 5000, spans), 0);
}

static void damaged_times_stay_within_the_request(void **state)
{
    struct trace_span spans[LEADER_SPANS_MAX];
    struct buf message = commit_answer();

    (void)state;
    for (size_t at = 0; at < message.len; at++) {
        size_t n;

        assert_true(leader_times_skip(bytes_of(message.ptr, at)).len <= at);
        message.ptr[at] ^= 0xff;
        n = leader_times_get(buf_bytes(&message), 700, spans);
        for (size_t i = 0; i < n; i++) {
            assert_in_range(spans[i].start_ns, 0, 700);
            assert_in_range(spans[i].duration_ns, 0, 700 - spans[i].start_ns);
        }
        message.ptr[at] ^= 0xff;
    }
    buf_fini(&message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(times_are_read_back_and_the_answer_follows),
        cmocka_unit_test(an_answer_without_times_is_unchanged),
        cmocka_unit_test(damaged_times_stay_within_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
