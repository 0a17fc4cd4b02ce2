/* What a recorder keeps of a statement's spans: their order, merged waits, and its bound. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/trace_recorder.h"

struct fixture {
    struct trace_ref ref;
    struct trace_span spans[TRACE_SPANS_MAX];
    uint64_t n_dropped;
};

static int setup(void **state)
{
    struct fixture *f = test_calloc(1, sizeof *f);

    f->ref = (struct trace_ref){trace_recorder_new(), 1};
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    trace_recorder_unref(f->ref.recorder);
    test_free(f);
    return 0;
}

static size_t collect(struct fixture *f)
{
    return trace_collect(f->ref, f->spans, &f->n_dropped);
}

/* A request that spends nearly all of its time in `wait`. */
static void add_request(struct trace_ref to, int64_t start_ms, int64_t ms, enum span_kind wait,
                        uint32_t holder)
{
    const enum span_kind kinds[] = {SPAN_REQUEST, SPAN_SERVE, wait};
    struct trace_span spans[3];

    for (int64_t i = 0; i < 3; i++)
        spans[i] = (struct trace_span){.start_ns = start_ms * NS_PER_MS + i,
                                       .duration_ns = ms * NS_PER_MS - 2 * i,
                                       .holder.session = i == 2 ? holder : 0,
                                       .peer = i == 0 ? 2 : 0,
                                       .kind = (uint8_t)kinds[i],
                                       .depth = (uint8_t)i};
    trace_add(to, spans, 3);
}

static void spans_are_sorted_with_their_descendants(void **state)
{
    struct fixture *f = *state;

    add_request(f->ref, 20, 5, SPAN_COMMIT_WAIT, 0);
    add_request(f->ref, 10, 50, SPAN_REPLICATION, 0);
    assert_int_equal(collect(f), 6);
    assert_int_equal(f->spans[2].kind, SPAN_REPLICATION);
    assert_int_equal(f->spans[3].depth, 0);
    assert_int_equal(f->spans[5].kind, SPAN_COMMIT_WAIT);
}

static void late_spans_do_not_reach_the_next_statement(void **state)
{
    struct fixture *f = *state;
    const struct trace_ref earlier = f->ref;

    add_request(earlier, 0, 1, SPAN_REPLICATION, 0);
    f->ref.statement++;
    assert_int_equal(collect(f), 0);
    add_request(earlier, 10, 1, SPAN_REPLICATION, 0);
    assert_int_equal(collect(f), 0);
}

static void a_long_remote_lock_wait_is_one_request_for_each_holder(void **state)
{
    struct fixture *f = *state;

    for (int64_t i = 0; i < 1000; i++)
        add_request(f->ref, 200 * i, 199, SPAN_LOCK_WAIT, i < 400 ? 7 : 8);
    assert_int_equal(collect(f), 6);
    assert_int_equal(f->n_dropped, 0);
    assert_int_equal(f->spans[2].holder.session, 7);
    assert_int_equal(f->spans[3].duration_ns, (600 * 200 - 1) * (int64_t)NS_PER_MS);
}

static void a_full_list_keeps_the_longest_spans_and_their_parents(void **state)
{
    enum { N = 10000, LONG_ONE = 9000 };
    struct fixture *f = *state;
    size_t n, n_long = 0;

    for (int64_t i = 0; i < N; i++)
        add_request(f->ref, 2000 * i, i == LONG_ONE ? 1000 : 1 + i * 7 % 100, SPAN_REPLICATION, 0);
    n = collect(f);
    assert_in_range(n, 3, TRACE_SPANS_MAX);
    assert_int_equal(n + f->n_dropped, 3 * N);
    assert_int_equal(f->spans[0].peer, 0); /* the series of the others */
    assert_int_equal(f->spans[0].depth, 0);
    for (size_t i = 1; i < n; i++) {
        assert_true(f->spans[i].depth == 0 || f->spans[i - 1].depth == f->spans[i].depth - 1);
        n_long += f->spans[i].duration_ns > 500 * (int64_t)NS_PER_MS;
    }
    assert_int_equal(n_long, 3);
}

static void many_short_requests_become_a_series(void **state)
{
    enum { SERIAL = 1000, PARALLEL = 40 };
    struct fixture *f = *state;
    int64_t covered_ns = 0;
    size_t n;

    for (int64_t i = 0; i < SERIAL; i++)
        add_request(f->ref, 31 * i, 30, SPAN_REPLICATION, 0);
    for (int64_t i = 0; i < PARALLEL; i++)
        add_request(f->ref, 31 * (int64_t)SERIAL + 1000, 100 + i, SPAN_REPLICATION, 0);
    n = collect(f);
    assert_int_equal(n + f->n_dropped, 3 * (SERIAL + PARALLEL));
    assert_int_equal(f->spans[0].peer, 0);
    for (size_t i = 0; i < n; i++)
        if (f->spans[i].depth == 0 && f->spans[i].start_ns < 31 * (int64_t)SERIAL * NS_PER_MS)
            covered_ns += f->spans[i].duration_ns;
    assert_in_range(covered_ns / NS_PER_MS, 30 * SERIAL, 31 * SERIAL);
}

static int64_t requests_ms(struct fixture *f)
{
    size_t n = collect(f);
    int64_t ns = 0;

    for (size_t i = 0; i < n; i++)
        ns += f->spans[i].depth == 0 ? f->spans[i].duration_ns : 0;
    return ns / NS_PER_MS;
}

static void a_series_has_the_time_of_its_requests_and_not_of_their_pauses(void **state)
{
    struct fixture *f = *state;

    for (int64_t pause_ms = 0; pause_ms < 100; pause_ms += 20) {
        f->ref.statement++;
        for (int64_t i = 0; i < 1000; i++)
            add_request(f->ref, (40 + pause_ms) * i, 30 + i * 7 % 10, SPAN_REPLICATION, 0);
        assert_int_equal(requests_ms(f), 34500);
    }
}

static void parallel_requests_count_once_in_a_series(void **state)
{
    struct fixture *f = *state;

    for (int64_t i = 0; i < 1000; i++)
        add_request(f->ref, 10, 30, SPAN_REPLICATION, 0);
    collect(f);
    for (size_t i = 0; i < TRACE_SPANS_MAX; i++)
        assert_true(f->spans[i].duration_ns <= 30 * (int64_t)NS_PER_MS);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(spans_are_sorted_with_their_descendants),
        CASE(late_spans_do_not_reach_the_next_statement),
        CASE(a_long_remote_lock_wait_is_one_request_for_each_holder),
        CASE(a_full_list_keeps_the_longest_spans_and_their_parents),
        CASE(many_short_requests_become_a_series),
        CASE(a_series_has_the_time_of_its_requests_and_not_of_their_pauses),
        CASE(parallel_requests_count_once_in_a_series),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
