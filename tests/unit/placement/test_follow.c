/* When a leader moves to the region of its clients (L15). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/rng.h"
#include "placement/core/follow.h"
#include "txn/core/origins.h"

enum { EU = 1, US, ASIA, N_REGIONS = ASIA, WINDOW_S = 10 };

/* One tablet with a replica in each region. A gateway's id is its region. */
struct tablet {
    struct follow at[N_REGIONS + 1];
    struct origins origins;
    uint32_t leader;
    int64_t now;
    unsigned n_moves;
};

static void end_window(struct tablet *t)
{
    uint32_t sample[ORIGINS_SAMPLED], to;
    size_t n = origins_take(&t->origins, sample);

    t->now += WINDOW_S * (int64_t)NS_PER_S;
    for (uint32_t r = 1; r <= N_REGIONS; r++) {
        if (r != t->leader)
            follow_led_elsewhere(&t->at[r], t->leader);
    }
    to = follow_led_here(&t->at[t->leader], t->leader, follow_clients_region(sample, n), t->now);
    t->n_moves += to != 0;
    t->leader = to != 0 ? to : t->leader;
}

static void serve(struct tablet *t, uint32_t region, unsigned n_requests)
{
    for (unsigned i = 0; i < n_requests; i++)
        origins_note(&t->origins, region);
}

static void serve_windows(struct tablet *t, uint32_t region, unsigned n_windows)
{
    for (unsigned i = 0; i < n_windows; i++) {
        serve(t, region, 100);
        end_window(t);
    }
}

static void leader_moves_after_three_windows_in_a_row(void **state)
{
    struct tablet t = {.leader = EU};

    (void)state;
    serve_windows(&t, US, FOLLOW_WINDOWS - 1);
    serve_windows(&t, ASIA, FOLLOW_WINDOWS - 1);
    end_window(&t);
    serve_windows(&t, ASIA, FOLLOW_WINDOWS - 1);
    assert_int_equal(t.leader, EU);
    serve_windows(&t, ASIA, 1);
    assert_int_equal(t.leader, ASIA);
}

static void rare_requests_move_nothing(void **state)
{
    struct tablet t = {.leader = EU};

    (void)state;
    for (int i = 0; i < 100; i++) {
        serve(&t, US, FOLLOW_REQUESTS_MIN - 1);
        end_window(&t);
    }
    assert_int_equal(t.n_moves, 0);
    assert_false(follow_guards_region(&t.at[EU], t.now));
}

/* The bursts would mislead a sample of only the first or the last requests. */
static void equal_shares_move_nothing(void **state)
{
    struct tablet t = {.leader = EU};
    struct rng rng;

    (void)state;
    rng_seed(&rng, 1);
    for (int window = 0; window < 2000; window++) {
        const unsigned burst = (unsigned)rng_between(&rng, 1, 500);

        for (unsigned n = 0; n < 1000; n += burst) {
            serve(&t, US, burst);
            serve(&t, window < 1000 ? EU : ASIA, burst);
        }
        end_window(&t);
    }
    assert_int_equal(t.n_moves, 0);
}

static void three_quarters_of_many_requests_suffice(void **state)
{
    struct tablet t = {.leader = EU};

    (void)state;
    for (int window = 0; window < 2 * FOLLOW_WINDOWS; window++) {
        serve(&t, EU, 25000);
        serve(&t, US, 75000);
        end_window(&t);
    }
    assert_int_equal(t.leader, US);
}

static void leader_that_has_followed_stays_for_five_minutes(void **state)
{
    struct tablet t = {.leader = EU};

    (void)state;
    serve_windows(&t, US, FOLLOW_WINDOWS + 1);
    assert_true(follow_guards_region(&t.at[US], t.now));
    serve_windows(&t, EU, FOLLOW_STAY_S / WINDOW_S - 1);
    assert_int_equal(t.leader, US);
    serve_windows(&t, EU, 1);
    assert_int_equal(t.leader, EU);
}

static void balancing_resumes_when_the_clients_are_gone(void **state)
{
    struct tablet t = {.leader = EU};

    (void)state;
    serve_windows(&t, EU, 1);
    for (int i = 0; i < FOLLOW_STAY_S / WINDOW_S; i++) {
        assert_true(follow_guards_region(&t.at[EU], t.now));
        end_window(&t);
    }
    assert_false(follow_guards_region(&t.at[EU], t.now));
}

static void balancing_does_not_pass_a_shared_tablet_on(void **state)
{
    struct tablet t = {.leader = EU};

    (void)state;
    end_window(&t);
    t.leader = US;
    for (int i = 0; i <= FOLLOW_STAY_S / WINDOW_S + 1; i++) {
        serve(&t, EU, 20);
        serve(&t, US, 20);
        end_window(&t);
        assert_int_equal(follow_guards_region(&t.at[US], t.now), i <= FOLLOW_STAY_S / WINDOW_S);
    }
}

/* Its lead may have come from another region before this node has looked at it. */
static void balancing_does_not_pass_a_new_shared_tablet_on(void **state)
{
    struct tablet t = {.leader = US};

    (void)state;
    end_window(&t);
    assert_false(follow_guards_region(&t.at[US], t.now));
    for (int i = 0; i <= FOLLOW_STAY_S / WINDOW_S; i++) {
        serve(&t, EU, 20);
        serve(&t, US, 20);
        end_window(&t);
        assert_int_equal(follow_guards_region(&t.at[US], t.now), i < FOLLOW_STAY_S / WINDOW_S);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leader_moves_after_three_windows_in_a_row),
        cmocka_unit_test(rare_requests_move_nothing),
        cmocka_unit_test(equal_shares_move_nothing),
        cmocka_unit_test(three_quarters_of_many_requests_suffice),
        cmocka_unit_test(leader_that_has_followed_stays_for_five_minutes),
        cmocka_unit_test(balancing_resumes_when_the_clients_are_gone),
        cmocka_unit_test(balancing_does_not_pass_a_shared_tablet_on),
        cmocka_unit_test(balancing_does_not_pass_a_new_shared_tablet_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
