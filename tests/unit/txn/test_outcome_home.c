/* T46: one tablet answers for the outcome of a transaction that has a home. */
#include "tablets_fixture.h"
#include "txn/commit/outcome_home.h"

struct named {
    struct txn *t;
    struct txn_id id;
    group_id home;
};

static void write_locked(struct txn *t, const char *key)
{
    struct err err;

    must(txn_lock_key(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, &err), &err);
    assert_int_equal(put_str(t, key, "v"), ST_OK);
}

static struct named begin_named(void)
{
    struct named n = {.t = begin_rw(world_space(&w, GATEWAY))};
    struct err err;

    must(txn_name(n.t, &n.id, &err), &err);
    return n;
}

static void write_home(struct named *n, const char *key)
{
    assert_int_equal(txn_choose_home(n->t), 0);
    write_locked(n->t, key);
    n->home = txn_choose_home(n->t);
    assert_int_equal(n->home, group_number(tablet_on(LEADER, key)));
}

static enum status ask(const struct named *n, tstamp *out_ts)
{
    struct err err;

    return txn_outcome_at(world_space(&w, OTHER), n->id, n->home, NULL, out_ts, &err);
}

static void assert_commits_and_is_found(const struct named *n)
{
    tstamp committed, reported = 0;
    struct err err;

    must(commit(n->t, &committed, &err), &err);
    assert_int_equal(ask(n, &reported), ST_OK);
    assert_int_equal(reported, committed);
    must(txn_outcome(world_space(&w, OTHER), n->id, NULL, &reported, &err), &err);
    assert_int_equal(reported, committed);
}

static int64_t abort_records(void)
{
    return metric_get(metrics_counter(w.node[LEADER].metrics, "meridian_txn_aborts_total", ""));
}

static void query_logs_one_record_and_excludes_the_commit(void **state)
{
    struct named n = begin_named();
    int64_t before = abort_records();
    struct err err;
    tstamp ts;

    (void)state;
    write_home(&n, "e");
    write_locked(n.t, "b");
    assert_int_equal(ask(&n, &ts), ST_ABORT);
    assert_int_equal(abort_records() - before, 1);
    assert_int_equal(commit(n.t, NULL, &err), ST_ABORT);
}

static void home_that_is_not_first_has_the_outcome(void **state)
{
    struct named n = begin_named();

    (void)state;
    write_home(&n, "e");
    write_locked(n.t, "b");
    assert_int_equal(txn_choose_home(n.t), 0); /* it is issued once */
    assert_commits_and_is_found(&n);
}

static void home_outlasts_a_rollback_of_its_write(void **state)
{
    static const char *const others[] = {"b", "g"};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct named n = begin_named();
        size_t savepoint = txn_savepoint(n.t);
        struct err err;

        write_home(&n, "e1");
        must(txn_rollback_to(n.t, savepoint, &err), &err);
        write_locked(n.t, others[i]);
        assert_commits_and_is_found(&n);
    }
}

static void home_outlasts_a_split_and_a_merge(void **state)
{
    struct named n = begin_named();
    tstamp ts;

    (void)state;
    write_home(&n, "dx");
    set_boundary("dm", true); /* the write leaves the home */
    assert_commits_and_is_found(&n);
    set_boundary("d", false);
    assert_int_equal(ask(&n, &ts), ST_OK);
}

/* T34: a query must be able to take the transaction's locks. */
static void tablet_without_locks_is_no_home(void **state)
{
    struct named n = begin_named();

    (void)state;
    assert_int_equal(put_str(n.t, "b", "v"), ST_OK);
    write_home(&n, "f");
    assert_commits_and_is_found(&n);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(query_logs_one_record_and_excludes_the_commit),
        cmocka_unit_test(home_that_is_not_first_has_the_outcome),
        cmocka_unit_test(home_outlasts_a_rollback_of_its_write),
        cmocka_unit_test(tablet_without_locks_is_no_home),
        cmocka_unit_test(home_outlasts_a_split_and_a_merge),
    };

    return cmocka_run_group_tests(tests, tablets_world_up, world_down);
}
