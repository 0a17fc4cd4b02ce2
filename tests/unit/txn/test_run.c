/* The retry policy of txn_run(). The body appends to a key, so each commit of it shows there. */
#include "tests/unit/txn/txn_fixture.h"
#include "txn/run.h"

enum lost_reply { REPLY_ARRIVES, LOST_AFTER_COMMIT, LOST_BEFORE_COMMIT };

static _Thread_local enum lost_reply next_reply; /* of one commit */
static _Thread_local bool outcome_unavailable;

__typeof__(txn_commit_wait) __real_txn_commit_wait, __wrap_txn_commit_wait;
__typeof__(txn_outcome) __real_txn_outcome, __wrap_txn_outcome;

enum status __wrap_txn_commit_wait(struct txn *t, tstamp *out_ts, struct err *err)
{
    enum lost_reply reply = next_reply;

    next_reply = REPLY_ARRIVES;
    if (reply == REPLY_ARRIVES)
        return __real_txn_commit_wait(t, out_ts, err);
    if (reply == LOST_AFTER_COMMIT)
        must(__real_txn_commit_wait(t, NULL, err), err);
    else
        txn_rollback(t);
    return err_set(err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN, "the reply was lost");
}

enum status __wrap_txn_outcome(struct txn_space *s, struct txn_id id,
                               const struct txn_patience *how, tstamp *out_ts, struct err *err)
{
    if (outcome_unavailable)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "there is no leader");
    return __real_txn_outcome(s, id, how, out_ts, err);
}

struct appender {
    const char *key;
    int n_failures; /* attempts that fail at first */
    enum status failure;
    int cancel_at; /* the attempt that sets `cancel` */
    bool cancel;
    int n_runs;
    tstamp first_age;
};

static enum status append(struct txn *t, void *arg, struct err *err)
{
    struct appender *a = arg;
    char value[16] = "", longer[sizeof value + 1];
    enum status st;

    if (a->n_runs++ == 0)
        a->first_age = t->ref.age;
    assert_int_equal(t->ref.age, a->first_age);
    a->cancel |= a->n_runs == a->cancel_at;
    if (a->n_runs <= a->n_failures)
        return err_set(err, a->failure, SQLSTATE_SERIALIZATION_FAILURE, "the attempt failed");
    st = get_str(t, a->key, TXN_LOCK_EXCLUSIVE, value, sizeof value);
    assert_true(st == ST_OK || st == ST_NOTFOUND);
    (void)snprintf(longer, sizeof longer, "%sx", strcmp(value, "-") == 0 ? "" : value);
    return put_str(t, a->key, longer);
}

static enum status run(struct appender *a, struct txn_work work, int64_t deadline, struct err *err)
{
    work.body = append;
    work.arg = a;
    return txn_run(world_space(&w, 1), work, &(struct txn_patience){deadline, &a->cancel}, err);
}

static void assert_stored(const char *key, const char *value, tstamp at)
{
    struct txn *t = begin_ro(world_space(&w, 0), at);

    assert_reads(t, key, TXN_LOCK_NONE, value);
    txn_free(t);
}

static void run_aborted_retries_with_its_age_and_commits_once(void **state)
{
    struct appender a = {"a", .n_failures = 3, .failure = ST_ABORT};
    struct err err;

    (void)state;
    must(run(&a, (struct txn_work){0}, 0, &err), &err);
    assert_int_equal(a.n_runs, 4);
    assert_stored("a", "x", 0);
}

static void run_always_aborted_backs_off_and_ends_at_the_limit(void **state)
{
    struct appender a = {"b", .n_failures = INT32_MAX, .failure = ST_ABORT};
    int64_t began = mono_now(), least_ns = 0;

    (void)state;
    for (int i = 0; i < TXN_RUN_ATTEMPTS - 1; i++)
        least_ns += txn_backoff_ns(i, 0);
    assert_int_equal(run(&a, (struct txn_work){0}, 0, NULL), ST_ABORT);
    assert_int_equal(a.n_runs, TXN_RUN_ATTEMPTS);
    assert_true(least_ns > 400 * NS_PER_MS && mono_now() - began >= least_ns);
}

static void run_with_another_error_does_not_retry(void **state)
{
    static const enum status errors[] = {ST_NOTFOUND, ST_RETRY, ST_UNKNOWN, ST_REJECT};

    (void)state;
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        struct appender a = {"c", .n_failures = 1, .failure = errors[i]};

        assert_int_equal(run(&a, (struct txn_work){0}, 0, NULL), errors[i]);
        assert_int_equal(a.n_runs, 1);
    }
}

static void run_unknown_but_committed_does_not_run_again(void **state)
{
    struct appender a = {.key = "d"};
    struct err err;
    tstamp ts = 0;

    (void)state;
    next_reply = LOST_AFTER_COMMIT;
    must(run(&a, (struct txn_work){.out_ts = &ts}, 0, &err), &err);
    assert_int_equal(a.n_runs, 1);
    assert_stored("d", "-", ts - 1);
    assert_stored("d", "x", ts);
}

static void run_unknown_and_not_committed_runs_again(void **state)
{
    struct appender a = {.key = "e"};
    struct err err;

    (void)state;
    next_reply = LOST_BEFORE_COMMIT;
    must(run(&a, (struct txn_work){0}, 0, &err), &err);
    assert_int_equal(a.n_runs, 2);
    assert_stored("e", "x", 0);
}

static void run_unknown_for_good_repeats_only_an_idempotent_body(void **state)
{
    struct appender once = {.key = "f"}, twice = {.key = "g"};
    struct err err;

    (void)state;
    outcome_unavailable = true;
    next_reply = LOST_AFTER_COMMIT;
    assert_int_equal(run(&once, (struct txn_work){0}, 0, &err), ST_UNKNOWN);
    assert_string_equal(err.sqlstate, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN);
    assert_stored("f", "x", 0);
    next_reply = LOST_AFTER_COMMIT;
    must(run(&twice, (struct txn_work){.idempotent = true}, 0, &err), &err);
    assert_stored("g", "xx", 0);
    outcome_unavailable = false;
}

static void run_ends_at_its_deadline(void **state)
{
    struct appender a = {"h", .n_failures = INT32_MAX, .failure = ST_ABORT};
    int64_t deadline = mono_now() + 50 * NS_PER_MS;
    struct err err;

    (void)state;
    assert_int_equal(run(&a, (struct txn_work){0}, deadline, &err), ST_RETRY);
    assert_string_equal(err.sqlstate, SQLSTATE_CANNOT_CONNECT_NOW);
    assert_true(mono_now() >= deadline);
}

static void run_cancelled_starts_no_other_attempt(void **state)
{
    struct appender a = {"i", .n_failures = INT32_MAX, .failure = ST_ABORT, .cancel_at = 2};
    struct err err;

    (void)state;
    assert_int_equal(run(&a, (struct txn_work){0}, 0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_QUERY_CANCELED);
    assert_int_equal(a.n_runs, 2);
}

static void run_rolled_back_commits_nothing(void **state)
{
    struct appender a = {.key = "j"};
    const bool rollback = true;
    struct err err;

    (void)state;
    must(run(&a, (struct txn_work){.rollback = &rollback}, 0, &err), &err);
    assert_stored("j", "-", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(run_aborted_retries_with_its_age_and_commits_once),
        cmocka_unit_test(run_always_aborted_backs_off_and_ends_at_the_limit),
        cmocka_unit_test(run_with_another_error_does_not_retry),
        cmocka_unit_test(run_unknown_but_committed_does_not_run_again),
        cmocka_unit_test(run_unknown_and_not_committed_runs_again),
        cmocka_unit_test(run_unknown_for_good_repeats_only_an_idempotent_body),
        cmocka_unit_test(run_ends_at_its_deadline),
        cmocka_unit_test(run_cancelled_starts_no_other_attempt),
        cmocka_unit_test(run_rolled_back_commits_nothing),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}
