/* Advisory locks that outlive transactions: two nodes on one key space. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/services/locks/advisory.h"
#include "tests/unit/sql/sqltest.h"

enum { SHORT_NS = 200 * NS_PER_MS };

static const struct advisory_wait AT_ONCE = {.never = true};
static const struct func_lock LOCK = {.key = -7}, SHARED = {.key = -7, .shared = true},
                              PAIR = {.key = -7, .pair = true};

static bool hold(struct advisory *a, const struct func_lock *lock, struct advisory_holder *me)
{
    struct err err;
    bool got;

    while (advisory_hold(a, lock, me, false, &AT_ONCE, &got, &err) == ST_ABORT)
        continue;
    return got;
}

static void a_session_excludes_those_of_other_nodes(void **state)
{
    struct sqltest *t = *state;
    struct advisory *a = advisory_new(t->space, 0), *b = advisory_new(t->space, 0);
    struct advisory_holder one = {0}, two = {0}, three = {0};
    struct txn_patience how = {0};

    assert_true(hold(a, &LOCK, &one));
    assert_false(hold(b, &LOCK, &two));
    assert_false(hold(b, &SHARED, &two));
    assert_false(hold(a, &LOCK, &three));
    assert_true(hold(b, &PAIR, &two));
    advisory_let_go(a, &LOCK, &one, &how);
    assert_true(hold(b, &SHARED, &two));
    assert_true(hold(a, &SHARED, &three));
    assert_false(hold(a, &LOCK, &one));
    advisory_free(a);
    advisory_free(b);
}

/* Nobody renews the first one's lease. */
static void a_silent_node_commits_nothing_above_what_follows(void **state)
{
    struct sqltest *t = *state;
    struct advisory *a = advisory_new(t->space, SHORT_NS), *b = advisory_new(t->space, 0);
    struct advisory_holder one = {0}, two = {0};
    struct txn_patience how = {0};
    int64_t end = mono_now() + 20 * (int64_t)NS_PER_S;
    struct txn *now;
    struct err err;
    tstamp until, after;

    assert_true(hold(a, &LOCK, &one));
    ASSERT(advisory_lease(a, &one, 0, &how, &until, &err) == ST_OK);
    while (!hold(b, &LOCK, &two))
        assert_true(mono_now() < end);
    ASSERT(txn_begin(t->space, &(struct txn_options){.mode = TXN_READ_ONLY}, &now, &err) == ST_OK);
    after = txn_read_ts(now);
    txn_free(now);
    assert_true(after > until);
    ASSERT(advisory_lease(a, &one, after, &how, &until, &err) == ST_REJECT);
    assert_string_equal(err.sqlstate, "55000");

    /* It begins anew. */
    advisory_leave(a, &one);
    assert_false(hold(a, &LOCK, &one));
    advisory_let_go(b, &LOCK, &two, &how);
    assert_true(hold(a, &LOCK, &one));
    advisory_free(a);
    advisory_free(b);
}

static void a_lease_goes_on_while_rounds_are_made(void **state)
{
    struct sqltest *t = *state;
    struct advisory *a = advisory_new(t->space, SHORT_NS), *b = advisory_new(t->space, 0);
    struct advisory_holder one = {0}, two = {0};
    int64_t end = mono_now() + 2 * SHORT_NS;

    assert_true(hold(a, &LOCK, &one));
    while (mono_now() < end) {
        assert_int_equal(advisory_round(a), SHORT_NS / 3);
        assert_false(hold(b, &LOCK, &two));
    }
    advisory_free(a);
    advisory_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_session_excludes_those_of_other_nodes, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(a_silent_node_commits_nothing_above_what_follows,
                                        sqltest_set_up, sqltest_tear_down),
        cmocka_unit_test_setup_teardown(a_lease_goes_on_while_rounds_are_made, sqltest_set_up,
                                        sqltest_tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
