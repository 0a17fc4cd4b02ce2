/* What leaves to the client, ends and errors included, comes after txn_answer or a commit: Q5. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/unit/sql/sqltest.h"

static struct sqltest t;

/* A sink that looks at each thing that leaves. */
struct watch {
    uint64_t before; /* left by what ran earlier: schema changes that changed nothing */
    const char *text;
    int n_left;
};

static void look(struct watch *w, const char *what)
{
    if (memspace_untold(t.space) != w->before)
        fail_msg("%s left before its time: %s", what, w->text);
    w->n_left++;
}

static bool on_row(void *arg, const struct datum *values, size_t n)
{
    (void)values;
    (void)n;
    look(arg, "a row");
    return true;
}

static void on_complete(void *arg, const char *tag)
{
    (void)tag;
    look(arg, "the end");
}

static void assert_in_time(const char *text)
{
    struct watch w = {.before = memspace_untold(t.space), .text = text};
    struct sql_sink sink = {.arg = &w, .row = on_row, .complete = on_complete};
    struct err err;

    if (session_run(t.s, text, &sink, &err) != ST_OK)
        look(&w, "an error");
    assert_true(w.n_left > 0);
}

static const char *const texts[] = {
    "SELECT i FROM t WHERE n > 0",
    "SELECT i FROM t WHERE n > 0 LIMIT 1",
    "SELECT i FROM t WHERE n = 77",
    "SELECT count(*), sum(n) FROM t",
    "SELECT 10 / (n - 3) FROM t",
    "SELECT i FROM t WHERE n > 0 FOR UPDATE",
    "EXPLAIN ANALYZE SELECT i FROM t WHERE n > 0",
    "INSERT INTO t VALUES (1, 1)",
    "INSERT INTO t VALUES (1, 1) ON CONFLICT DO NOTHING",
    "UPDATE t SET n = n WHERE n = 77",
    "UPDATE t SET n = n WHERE n = 1 RETURNING i",
    "DELETE FROM t WHERE n = 77 RETURNING i",
    "SELECT 1; SELECT i FROM t WHERE n > 0",
    "UPDATE t SET n = n WHERE n = 1; SELECT i FROM t WHERE n > 0; UPDATE t SET n = n WHERE n = 77",
};
enum { N_TEXTS = sizeof texts / sizeof texts[0] };

static void statement_alone_tells_in_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_TEXTS; i++)
        assert_in_time(texts[i]);
}

static void statement_in_a_block_tells_in_time(void **state)
{
    static const char *const begin[] = {"BEGIN", "BEGIN READ ONLY"};

    (void)state;
    for (size_t i = 0; i < 2 * N_TEXTS; i++) {
        assert_in_time(begin[i % 2]);
        assert_in_time(texts[i / 2]);
        assert_in_time(i % 3 == 0 ? "ROLLBACK" : "COMMIT");
    }
}

static void portal_in_parts_tells_in_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_TEXTS - 2; i++) {
        struct watch w = {.before = memspace_untold(t.space), .text = texts[i]};
        struct sql_sink sink = {.arg = &w, .row = on_row, .complete = on_complete};
        bool more = true;
        struct err err;
        enum status st = session_prepare(t.s, "", texts[i], NULL, 0, &err);

        assert_int_equal(st, ST_OK);
        assert_int_equal(session_bind(t.s, "", "", NULL, 0, &err), ST_OK);
        while (st == ST_OK && more) {
            st = session_execute(t.s, "", 1, SESSION_NEXT_MORE, &sink, &more, &err);
            look(&w, "an answer");
        }
        if (st == ST_OK)
            assert_int_equal(session_sync(t.s, NULL, &err), ST_OK);
        else
            session_failed(t.s);
    }
}

static void schema_change_in_a_block_fails_in_time(void **state)
{
    static const char *const changes[] = {"ALTER TABLE t ADD CHECK (n > 2)",
                                          "ALTER TABLE t ALTER n TYPE bigint USING 10 / (n - 3)",
                                          "CREATE UNIQUE INDEX ON t ((n % 2))"};

    (void)state;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        assert_in_time("BEGIN");
        assert_in_time(changes[i]);
        assert_int_equal(session_state(t.s), SESSION_FAILED);
        assert_in_time("ROLLBACK");
    }
}

static int open_db(void **state)
{
    (void)state;
    sqltest_open(&t);
    expect(&t, "CREATE TABLE t (i INT PRIMARY KEY, n INT)", "CREATE TABLE");
    expect(&t, "INSERT INTO t SELECT g, g FROM generate_series(1, 5) g", "INSERT 0 5");
    expect(&t, "DELETE FROM t WHERE i = 5", "DELETE 1");
    return 0;
}

static int close_db(void **state)
{
    (void)state;
    sqltest_close(&t);
    return 0;
}

int main(void)
{
#define DB_TEST(name) cmocka_unit_test_setup_teardown(name, open_db, close_db)
    const struct CMUnitTest tests[] = {
        DB_TEST(statement_alone_tells_in_time),
        DB_TEST(statement_in_a_block_tells_in_time),
        DB_TEST(portal_in_parts_tells_in_time),
        DB_TEST(schema_change_in_a_block_fails_in_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
