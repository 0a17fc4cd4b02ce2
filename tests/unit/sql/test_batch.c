/* Implicit transactions of the extended protocol: what lies between two Syncs, and the portals in it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/sql/sqltest.h"

static int set_up(void **state)
{
    static struct sqltest t;

    sqltest_open(&t);
    expect(&t, "CREATE TABLE kv (k bigint PRIMARY KEY, v bigint, w bigint)", "CREATE TABLE");
    expect(&t, "CREATE INDEX kv_v ON kv (v)", "CREATE INDEX");
    expect(&t, "INSERT INTO kv SELECT g, g FROM generate_series(1, 9) g", "INSERT 0 9");
    *state = &t;
    return 0;
}

static int tear_down(void **state)
{
    sqltest_close(*state);
    return 0;
}

static const char *ended(struct sqltest *t, enum status st, const struct err *err)
{
    char line[300];

    if (st != ST_OK) {
        (void)snprintf(line, sizeof line, "ERROR %s %s\n", err->sqlstate, err->msg);
        buf_put(&t->out, line, strlen(line));
    }
    buf_put_u8(&t->out, 0);
    return (const char *)t->out.ptr;
}

/* Parse and Bind. */
static const char *bind(struct sqltest *t, const char *portal, const char *sql)
{
    struct err err;
    enum status st;

    buf_reset(&t->out);
    st = session_prepare(t->s, "", sql, NULL, 0, &err);
    if (st == ST_OK)
        st = session_bind(t->s, portal, "", NULL, 0, &err);
    return ended(t, st, &err);
}

static const char *execute(struct sqltest *t, const char *portal, uint64_t max,
                           enum session_next next)
{
    struct sql_sink sink;
    struct err err;
    bool suspended;
    enum status st;

    buf_reset(&t->out);
    st = session_execute(t->s, portal, max, next, sqltest_sink(t, &sink), &suspended, &err);
    if (st == ST_OK && suspended)
        buf_put(&t->out, "...\n", 4);
    return ended(t, st, &err);
}

static const char *run(struct sqltest *t, const char *sql, enum session_next next)
{
    assert_string_equal(bind(t, "", sql), "");
    return execute(t, "", 0, next);
}

static void sync_now(struct sqltest *t)
{
    struct err err;

    assert_int_equal(session_sync(t->s, NULL, &err), ST_OK);
}

static void batch_failed_leaves_nothing(void **state)
{
    struct sqltest *t = *state;

    assert_string_equal(run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE), "INSERT 0 1\n");
    assert_string_equal(run(t, "SELECT count(*) FROM kv", SESSION_NEXT_MORE), "10\nSELECT 1\n");
    assert_string_equal(run(t, "INSERT INTO kv VALUES (1, 1)", SESSION_NEXT_SYNC),
                        "ERROR 23505 duplicate key value violates unique constraint \"kv_pkey\"\n");
    session_failed(t->s);
    assert_int_equal(session_state(t->s), SESSION_IDLE);
    expect_rows(t, "SELECT count(*) FROM kv", "9");
}

static void batch_commits_once_before_its_last_answer(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);
    uint64_t before = memspace_stats(t->space).commits;

    (void)run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE);
    expect_in(t, other, "SELECT count(*) FROM kv", "9\nSELECT 1");
    (void)run(t, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_SYNC);
    assert_int_equal(memspace_stats(t->space).commits, before + 1);
    expect_in(t, other, "SELECT count(*) FROM kv", "11\nSELECT 1");
    sync_now(t);
    assert_int_equal(memspace_stats(t->space).commits, before + 1);
    /* Nobody could see ahead: Sync commits. */
    (void)run(t, "INSERT INTO kv VALUES (12, 1)", SESSION_NEXT_WAITS);
    expect_in(t, other, "SELECT count(*) FROM kv", "11\nSELECT 1");
    sync_now(t);
    expect_in(t, other, "SELECT count(*) FROM kv", "12\nSELECT 1");
    session_close(other);
}

static void batch_that_only_read_commits_after_a_schema_change(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    assert_string_equal(run(t, "SELECT count(*) FROM kv", SESSION_NEXT_WAITS), "9\nSELECT 1\n");
    expect_in(t, other, "ALTER TABLE kv DROP COLUMN w", "ALTER TABLE");
    sync_now(t);
    expect_rows(t, "SELECT * FROM kv WHERE k = 1", "1|1");
    session_close(other);
}

static void batch_conflict_at_commit_is_the_last_statements_error(void **state)
{
    struct sqltest *t = *state;

    (void)run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE);
    memspace_wound(t->space, 1);
    assert_string_equal(run(t, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_SYNC),
                        "ERROR 40001 transaction was wounded\n");
    session_failed(t->s);
    expect_rows(t, "SELECT count(*) FROM kv", "9");
    /* One that is alone is run again by itself. */
    memspace_wound(t->space, 2);
    assert_string_equal(run(t, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_SYNC), "INSERT 0 1\n");
    sync_now(t);
}

static void batch_that_gave_way_can_run_again(void **state)
{
    struct sqltest *t = *state;
    struct err err;

    memspace_wound(t->space, 2);
    for (int i = 0; i < 3; i++) {
        const char *want = i < 2 ? "ERROR 40001 transaction was wounded\n" : "INSERT 0 1\n";

        assert_int_equal(session_prepare(t->s, "s", "SELECT 1", NULL, 0, &err), ST_OK);
        (void)run(t, "SET application_name = 'x'", SESSION_NEXT_MORE);
        (void)run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE);
        assert_string_equal(run(t, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_SYNC), want);
        assert_int_equal(session_again(t->s), i < 2);
    }
    expect_rows(t, "SELECT count(*) FROM kv", "11");
    expect_rows(t, "SHOW application_name", "x");
    /* Not if something of it stays done, or it needs what it has closed. */
    (void)run(t, "INSERT INTO kv VALUES (12, 1)", SESSION_NEXT_MORE);
    (void)run(t, "COMMIT", SESSION_NEXT_MORE);
    (void)run(t, "INSERT INTO kv VALUES (13, 1)", SESSION_NEXT_MORE);
    memspace_wound(t->space, 1);
    (void)run(t, "INSERT INTO kv VALUES (14, 1)", SESSION_NEXT_SYNC);
    assert_false(session_again(t->s));
    (void)run(t, "INSERT INTO kv VALUES (13, 1)", SESSION_NEXT_MORE);
    assert_int_equal(session_close_statement(t->s, "s", &err), ST_OK);
    memspace_wound(t->space, 1);
    (void)run(t, "INSERT INTO kv VALUES (14, 1)", SESSION_NEXT_SYNC);
    assert_false(session_again(t->s));
    expect_rows(t, "SELECT count(*) FROM kv", "12");
}

static void batch_may_replace_the_unnamed_statement_unless_it_used_it(void **state)
{
    static const char *const first[] = {"s", ""};
    struct sqltest *t = *state;
    struct err err;

    assert_int_equal(session_prepare(t->s, "s", "DELETE FROM kv", NULL, 0, &err), ST_OK);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(session_prepare(t->s, "", "DELETE FROM kv", NULL, 0, &err), ST_OK);
        sync_now(t);
        assert_int_equal(session_bind(t->s, "", first[i], NULL, 0, &err), ST_OK);
        assert_string_equal(execute(t, "", 0, SESSION_NEXT_MORE), "DELETE 9\n");
        memspace_wound(t->space, 1);
        assert_string_equal(run(t, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_SYNC),
                            "ERROR 40001 transaction was wounded\n");
        assert_int_equal(session_again(t->s), i == 0);
    }
}

/* A sink that lets the last commit end later, and is told. */
struct leaving {
    struct sqltest *t;
    int asked, committed, failed;
};

static void on_told(void *arg, bool committed)
{
    struct leaving *l = arg;

    l->committed += committed;
    l->failed += !committed;
}

static bool let_leave(void *arg, struct txn_told *out)
{
    struct leaving *l = arg;

    l->asked++;
    *out = (struct txn_told){on_told, l};
    return true;
}

static void no_tag(void *arg, const char *tag)
{
    (void)arg;
    (void)tag;
}

/* Whether the commit was left, and how it ended. */
static enum status run_leaving(struct sqltest *t, struct leaving *l, const char *sql,
                               enum session_next next, bool *out_left)
{
    struct sql_sink sink = {.arg = l, .complete = no_tag, .leave = let_leave};
    bool suspended;
    enum status st;
    struct err err;

    *l = (struct leaving){.t = t};
    assert_string_equal(bind(t, "", sql), "");
    st = session_execute(t->s, "", 0, next, &sink, &suspended, &err);
    *out_left = session_leaves(t->s);
    if (st == ST_OK && next == SESSION_NEXT_SYNC) {
        sync_now(t); /* it comes first, and changes nothing */
        st = session_settle(t->s, &err);
        assert_false(session_leaves(t->s));
    }
    return st;
}

static void no_parameter(void *arg, const char *name, const char *value)
{
    (void)arg;
    (void)name;
    (void)value;
}

static void hear_settings(struct sqltest *t)
{
    session_report(t->s, &(struct sql_sink){.parameter = no_parameter});
}

static void last_commit_of_a_batch_may_be_left(void **state)
{
    struct sqltest *t = *state;
    struct leaving l;
    bool left;

    hear_settings(t);
    assert_int_equal(run_leaving(t, &l, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_SYNC, &left),
                     ST_OK);
    assert_true(left && l.committed == 1 && l.failed == 0);
    expect_rows(t, "SELECT count(*) FROM kv", "10");
    /* Several in one transaction. */
    assert_int_equal(run_leaving(t, &l, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_MORE, &left),
                     ST_OK);
    assert_true(!left && l.asked == 0);
    assert_int_equal(run_leaving(t, &l, "INSERT INTO kv VALUES (12, 1)", SESSION_NEXT_SYNC, &left),
                     ST_OK);
    assert_true(left && l.committed == 1);
    expect_rows(t, "SELECT count(*) FROM kv", "12");
    /* A block's. */
    expect(t, "BEGIN", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (13, 1)", "INSERT 0 1");
    assert_int_equal(run_leaving(t, &l, "COMMIT", SESSION_NEXT_SYNC, &left), ST_OK);
    assert_true(left && l.committed == 1);
    expect_rows(t, "SELECT count(*) FROM kv", "13");
    /* What depends on how it ends is not left: a setting, the next transaction of a chain. Nor a read. */
    expect(t, "BEGIN", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (14, 1)", "INSERT 0 1");
    expect(t, "SET application_name = 'x'", "SET");
    assert_int_equal(run_leaving(t, &l, "COMMIT", SESSION_NEXT_SYNC, &left), ST_OK);
    assert_false(left);
    /* The client is to hear of a setting with the reply, which may be void. */
    assert_int_equal(
        run_leaving(t, &l, "UPDATE kv SET v = 2 WHERE k = 14", SESSION_NEXT_SYNC, &left), ST_OK);
    assert_false(left);
    hear_settings(t);
    assert_int_equal(
        run_leaving(t, &l, "UPDATE kv SET v = 1 WHERE k = 14", SESSION_NEXT_SYNC, &left), ST_OK);
    assert_true(left);
    expect(t, "BEGIN", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (15, 1)", "INSERT 0 1");
    assert_int_equal(run_leaving(t, &l, "COMMIT AND CHAIN", SESSION_NEXT_SYNC, &left), ST_OK);
    assert_false(left);
    expect(t, "ROLLBACK", "ROLLBACK");
    assert_int_equal(run_leaving(t, &l, "SELECT 1", SESSION_NEXT_SYNC, &left), ST_OK);
    assert_false(left);
    expect_rows(t, "SELECT count(*) FROM kv", "15");
}

static void left_commit_that_gave_way_can_run_again(void **state)
{
    struct sqltest *t = *state;
    struct leaving l;
    bool left;

    memspace_wound(t->space, 2);
    for (int i = 0; i < 3; i++) {
        enum status st =
            run_leaving(t, &l, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_SYNC, &left);

        assert_true(left && l.committed == (i == 2) && l.failed == (i < 2));
        assert_int_equal(st, i < 2 ? ST_ABORT : ST_OK);
        assert_int_equal(session_again(t->s), i < 2);
    }
    expect_rows(t, "SELECT count(*) FROM kv", "10");
    /* A block cannot: its statements were answered. */
    expect(t, "BEGIN", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (11, 1)", "INSERT 0 1");
    memspace_wound(t->space, 1);
    assert_int_equal(run_leaving(t, &l, "COMMIT", SESSION_NEXT_SYNC, &left), ST_ABORT);
    assert_true(left);
    assert_false(session_again(t->s));
    assert_int_equal(session_state(t->s), SESSION_IDLE);
    expect_rows(t, "SELECT count(*) FROM kv", "10");
}

static void batch_with_commit_keeps_what_came_before(void **state)
{
    struct sqltest *t = *state;

    (void)run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE);
    assert_string_equal(run(t, "COMMIT", SESSION_NEXT_MORE),
                        "WARNING: there is no transaction in progress\nCOMMIT\n");
    (void)run(t, "INSERT INTO kv VALUES (11, 1)", SESSION_NEXT_MORE);
    (void)run(t, "SELECT 1 / 0", SESSION_NEXT_SYNC);
    session_failed(t->s);
    expect_rows(t, "SELECT k FROM kv WHERE k > 9", "10");
}

static void batch_with_schema_changes_is_one_transaction(void **state)
{
    struct sqltest *t = *state;

    (void)run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE);
    assert_string_equal(run(t, "CREATE TABLE n (i int)", SESSION_NEXT_MORE), "CREATE TABLE\n");
    assert_string_equal(run(t, "INSERT INTO n VALUES (1)", SESSION_NEXT_MORE), "INSERT 0 1\n");
    (void)run(t, "SELECT 1 / 0", SESSION_NEXT_SYNC);
    session_failed(t->s);
    expect_rows(t, "SELECT k FROM kv WHERE k > 9", "");
    expect(t, "SELECT * FROM n", "ERROR 42P01 relation \"n\" does not exist [15]");
    expect(t, "CREATE TABLE n (i int); INSERT INTO n VALUES (2); SELECT i / 0 FROM n",
           "CREATE TABLE\nINSERT 0 1\nERROR 22012 division by zero");
    expect(t, "CREATE TABLE n (i int); INSERT INTO n VALUES (2)", "CREATE TABLE\nINSERT 0 1");
    expect_rows(t, "SELECT * FROM n", "2");
}

static void batch_with_begin_stays_open_after_sync(void **state)
{
    struct sqltest *t = *state;

    (void)run(t, "INSERT INTO kv VALUES (10, 1)", SESSION_NEXT_MORE);
    (void)run(t, "BEGIN", SESSION_NEXT_SYNC);
    sync_now(t);
    assert_int_equal(session_state(t->s), SESSION_IN_TXN);
    expect(t, "ROLLBACK", "ROLLBACK");
    expect_rows(t, "SELECT count(*) FROM kv", "9");
}

static void batch_settings_go_back_with_it(void **state)
{
    struct sqltest *t = *state;

    (void)run(t, "SET application_name = 'x'", SESSION_NEXT_MORE);
    (void)run(t, "SELECT 1 / 0", SESSION_NEXT_SYNC);
    session_failed(t->s);
    expect_rows(t, "SHOW application_name", "");
    expect(t, "SET application_name = 'y'; SELECT 1 / 0", "SET\nERROR 22012 division by zero");
    expect_rows(t, "SHOW application_name", "");
}

static void batch_takes_no_statement_that_must_be_alone(void **state)
{
    struct sqltest *t = *state;

    assert_string_equal(run(t, "DISCARD ALL", SESSION_NEXT_SYNC), "DISCARD ALL\n");
    sync_now(t);
    (void)run(t, "SELECT 1", SESSION_NEXT_MORE);
    assert_string_equal(run(t, "VACUUM", SESSION_NEXT_SYNC),
                        "ERROR 25001 VACUUM cannot run inside a transaction block\n");
    session_failed(t->s);
    expect(t, "SELECT 1; DISCARD ALL",
           "1\nSELECT 1\nERROR 25001 DISCARD ALL cannot run inside a transaction block");
}

/* Portals */

static void portal_does_not_see_what_its_transaction_writes_later(void **state)
{
    static const char *const changes[] = {
        "DELETE FROM kv WHERE k > 3", "UPDATE kv SET v = v + 100 WHERE k > 3",
        "UPDATE kv SET k = k + 100 WHERE k > 3",
        "INSERT INTO kv SELECT g, 5 FROM generate_series(50, 99) g"};
    static const char *const orders[] = {
        "SELECT k, v FROM kv WHERE v >= 1 AND w IS NULL ORDER BY v",
        "SELECT k, v FROM kv ORDER BY k",
        "SELECT a.k, b.v FROM kv a JOIN kv b ON a.k = b.v ORDER BY 1"};
    struct sqltest *t = *state;
    char rest[1000], *end = rest;

    /* More rows than are read ahead behind an index. */
    expect(t, "INSERT INTO kv SELECT g, g FROM generate_series(10, 49) g", "INSERT 0 40");
    for (int n = 3; n < 50; n++)
        end += snprintf(end, (size_t)(rest + sizeof rest - end), "%d|%d\n", n, n);
    (void)snprintf(end, (size_t)(rest + sizeof rest - end), "SELECT 47\n");
    for (size_t i = 0; i < 4; i++) {
        for (size_t k = 0; k < 3; k++) {
            expect(t, "BEGIN", "BEGIN");
            expect(t, "UPDATE kv SET v = 1 WHERE k = 1", "UPDATE 1");
            assert_string_equal(bind(t, "a", orders[k]), "");
            assert_string_equal(execute(t, "a", 2, SESSION_NEXT_SYNC), "1|1\n2|2\n...\n");
            (void)sqltest_run(t, t->s, changes[i]);
            assert_string_equal(execute(t, "a", 0, SESSION_NEXT_SYNC), rest);
            expect(t, "ROLLBACK", "ROLLBACK");
        }
    }
}

/* What one of them has of the session's memory stays its own, whoever ends first. */
static void portals_end_in_any_order(void **state)
{
    static const char *const orders[] = {"abc", "acb", "bac", "bca", "cab", "cba"};
    struct sqltest *t = *state;

    expect(t, "INSERT INTO kv SELECT g, g FROM generate_series(10, 99) g", "INSERT 0 90");
    for (size_t i = 0; i < 6; i++) {
        expect(t, "BEGIN", "BEGIN");
        for (char name[] = "a"; *name <= 'c'; ++*name) {
            (void)bind(
                t, name,
                "SELECT a.k, b.k FROM kv a JOIN kv b ON b.k = a.k + 1 WHERE a.k > 9 ORDER BY a.k");
            assert_string_equal(execute(t, name, 2, SESSION_NEXT_SYNC), "10|11\n11|12\n...\n");
        }
        for (int k = 0; k < 3; k++) {
            char name[] = {orders[i][k], 0};

            expect(t, "DELETE FROM kv WHERE k > 9", k == 0 ? "DELETE 90" : "DELETE 0");
            assert_non_null(strstr(execute(t, name, 0, SESSION_NEXT_SYNC), "98|99\nSELECT 87\n"));
        }
        expect(t, "ROLLBACK", "ROLLBACK");
    }
}

static void portal_ends_with_its_transaction(void **state)
{
    static const char *const ends[] = {"COMMIT", "ROLLBACK", "COMMIT; BEGIN", "COMMIT AND CHAIN"};
    static const char gone[] = "ERROR 34000 portal \"a\" does not exist\n";
    struct sqltest *t = *state;

    for (size_t i = 0; i < 4; i++) {
        expect(t, "BEGIN", "BEGIN");
        (void)bind(t, "a", "SELECT k FROM kv ORDER BY k");
        assert_string_equal(execute(t, "a", 1, SESSION_NEXT_SYNC), "1\n...\n");
        (void)sqltest_run(t, t->s, ends[i]);
        assert_string_equal(execute(t, "a", 1, SESSION_NEXT_SYNC), gone);
        (void)sqltest_run(t, t->s, "ROLLBACK");
    }
    expect(t, "BEGIN", "BEGIN");
    (void)bind(t, "a", "SELECT k FROM kv ORDER BY k");
    (void)execute(t, "a", 1, SESSION_NEXT_SYNC);
    expect(t, "SELECT 1 / 0", "ERROR 22012 division by zero");
    assert_non_null(strstr(execute(t, "a", 1, SESSION_NEXT_SYNC), "ERROR 25P02"));
    expect(t, "ROLLBACK", "ROLLBACK");
    assert_string_equal(execute(t, "a", 1, SESSION_NEXT_SYNC), gone);
}

static void portal_executed_again(void **state)
{
    struct sqltest *t = *state;

    (void)bind(t, "", "SELECT k FROM kv WHERE k < 3 ORDER BY k");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_MORE), "1\n2\n...\n");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_MORE), "SELECT 0\n");
    (void)bind(t, "", "DELETE FROM kv WHERE k < 4 RETURNING k");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_MORE), "1\n2\n...\n");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_MORE), "3\nDELETE 1\n");
    (void)bind(t, "", "SHOW server_encoding");
    assert_string_equal(execute(t, "", 1, SESSION_NEXT_MORE), "UTF8\n...\n");
    assert_string_equal(execute(t, "", 1, SESSION_NEXT_MORE), "SHOW\n");
    (void)bind(t, "", "EXPLAIN SELECT 1");
    assert_non_null(strstr(execute(t, "", 1, SESSION_NEXT_MORE), "\n...\n"));
    (void)bind(t, "", "DELETE FROM kv");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_MORE), "DELETE 6\n");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_SYNC),
                        "ERROR 55000 portal \"\" cannot be run\n");
    session_failed(t->s);
    expect_rows(t, "SELECT count(*) FROM kv", "9");
}

static void portal_read_in_portions_alone_locks_nothing(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    (void)bind(t, "", "SELECT k FROM kv ORDER BY k");
    assert_string_equal(execute(t, "", 1, SESSION_NEXT_WAITS), "1\n...\n");
    expect_in(t, other, "DELETE FROM kv WHERE k > 2", "DELETE 7");
    assert_string_equal(execute(t, "", 2, SESSION_NEXT_WAITS), "2\n3\n...\n");
    assert_string_equal(bind(t, "b", "DELETE FROM kv"), "");
    assert_non_null(strstr(execute(t, "b", 0, SESSION_NEXT_SYNC), "ERROR 40001"));
    session_failed(t->s);
    (void)bind(t, "", "SELECT k FROM kv ORDER BY k");
    assert_string_equal(execute(t, "", 1, SESSION_NEXT_WAITS), "1\n...\n");
    (void)run(t, "BEGIN", SESSION_NEXT_MORE);
    assert_string_equal(run(t, "DELETE FROM kv", SESSION_NEXT_MORE), "DELETE 2\n");
    assert_string_equal(run(t, "ROLLBACK", SESSION_NEXT_SYNC), "ROLLBACK\n");
    sync_now(t);
    assert_string_equal(execute(t, "", 1, SESSION_NEXT_SYNC),
                        "ERROR 34000 portal \"\" does not exist\n");
    session_close(other);
}

#define CASE(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)

static void write_may_follow_a_partly_fetched_portal(void **state)
{
    static const char *const levels[] = {"read committed", "repeatable read", "serializable"};
    struct sqltest *t = *state;
    char sql[80];

    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++) {
        (void)snprintf(sql, sizeof sql, "SET default_transaction_isolation = '%s'", levels[i]);
        expect(t, sql, "SET");
        (void)bind(t, "a", "SELECT v FROM kv ORDER BY k");
        assert_string_equal(execute(t, "a", 1, SESSION_NEXT_WAITS), "1\n...\n");
        assert_string_equal(run(t, "UPDATE kv SET v = 0", SESSION_NEXT_WAITS), "UPDATE 9\n");
        assert_string_equal(execute(t, "a", 1, SESSION_NEXT_WAITS), "2\n...\n");
        sync_now(t);
        expect(t, "UPDATE kv SET v = k WHERE v = 0", "UPDATE 9");
    }
}

static void begin_keeps_the_writes_of_a_partly_fetched_portal(void **state)
{
    struct sqltest *t = *state;

    (void)bind(t, "", "DELETE FROM kv WHERE k < 3 RETURNING k");
    assert_string_equal(execute(t, "", 1, SESSION_NEXT_WAITS), "1\n...\n");
    assert_string_equal(run(t, "BEGIN", SESSION_NEXT_MORE), "BEGIN\n");
    assert_string_equal(run(t, "COMMIT", SESSION_NEXT_SYNC), "COMMIT\n");
    sync_now(t);
    expect_rows(t, "SELECT count(*) FROM kv", "7");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(batch_failed_leaves_nothing),
        CASE(batch_commits_once_before_its_last_answer),
        CASE(batch_that_only_read_commits_after_a_schema_change),
        CASE(batch_conflict_at_commit_is_the_last_statements_error),
        CASE(batch_that_gave_way_can_run_again),
        CASE(batch_may_replace_the_unnamed_statement_unless_it_used_it),
        CASE(last_commit_of_a_batch_may_be_left),
        CASE(left_commit_that_gave_way_can_run_again),
        CASE(batch_with_commit_keeps_what_came_before),
        CASE(batch_with_schema_changes_is_one_transaction),
        CASE(batch_with_begin_stays_open_after_sync),
        CASE(batch_settings_go_back_with_it),
        CASE(batch_takes_no_statement_that_must_be_alone),
        CASE(portal_does_not_see_what_its_transaction_writes_later),
        CASE(portals_end_in_any_order),
        CASE(portal_ends_with_its_transaction),
        CASE(portal_executed_again),
        CASE(write_may_follow_a_partly_fetched_portal),
        CASE(begin_keeps_the_writes_of_a_partly_fetched_portal),
        CASE(portal_read_in_portions_alone_locks_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
