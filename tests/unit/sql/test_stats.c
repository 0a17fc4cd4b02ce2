/* ANALYZE and what it leaves: in pg_stats, in pg_class, in the system tables, and on other nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "sql/services/stats/stats.h"
#include "tests/unit/sql/sqltest.h"

#define STATS(columns) "SELECT " columns " FROM pg_stats WHERE tablename = 't' ORDER BY attname"

static void all_rows_of_a_small_table_are_looked_at(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE t (id int PRIMARY KEY, few int, half text, j json, wide text)",
           "CREATE TABLE");
    expect(t,
           "INSERT INTO t SELECT g, g % 4, CASE WHEN g % 2 = 0 THEN 'v' || g END, '{}', "
           "repeat('x', CASE WHEN g = 1 THEN 5000 ELSE 3 END) FROM generate_series(1, 200) g",
           "INSERT 0 200");
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "-1");
    expect_rows(t, STATS("attname"), "");
    expect(t, "ANALYZE t", "ANALYZE");
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "200");
    expect_rows(t, STATS("attname, null_frac, avg_width, n_distinct, most_common_vals"),
                "few|0|4|4|{0,1,2,3}\nhalf|0.5|4|-0.5|~\nid|0|4|-1|~\nj|0|3|0|~\n"
                "wide|0|29|2|{xxx}");
    expect_rows(t, STATS("array_length(histogram_bounds::text[], 1), most_common_freqs"),
                "~|{0.25,0.25,0.25,0.25}\n100|~\n101|~\n~|~\n~|{0.995}");
    expect_rows(t,
                "SELECT (histogram_bounds::text::int[])[1:3] FROM pg_stats WHERE tablename = 't' "
                "AND attname = 'id'",
                "{1,2,4}");
}

static void columns_can_be_named(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE t (a int, b int)", "CREATE TABLE");
    expect(t, "INSERT INTO t VALUES (1, 1), (1, 2)", "INSERT 0 2");
    expect(t, "ANALYZE t (b)", "ANALYZE");
    expect_rows(t, STATS("attname, n_distinct"), "b|-1");
    expect(t, "ANALYZE t (c)", "ERROR 42703 column \"c\" of relation \"t\" does not exist");
    expect(t, "ANALYZE t (a, a)",
           "ERROR 42701 column \"a\" of relation \"t\" appears more than once");
    expect(t, "ANALYZE nowhere", "ERROR 42P01 relation \"nowhere\" does not exist [9]");
    expect(t, "DELETE FROM t WHERE b = 2", "DELETE 1");
    expect(t, "VACUUM ANALYZE t (a)", "VACUUM");
    expect_rows(t, STATS("attname, n_distinct"), "a|-1\nb|-1");
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "1");
    expect(t, "VACUUM (ANALYZE off)", "VACUUM");
    expect(t, "CREATE VIEW v AS SELECT 1", "CREATE VIEW");
    expect(t, "ANALYZE v",
           "WARNING: skipping \"v\" --- cannot analyze non-tables or special system "
           "tables\nANALYZE");
}

/* Far more rows than the sample takes: what it says of all of them must be near. */
static void a_sample_speaks_for_a_large_table(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE t (id int PRIMARY KEY, k int, skew int)", "CREATE TABLE");
    for (int i = 0; i < 4; i++)
        expect(t,
               "INSERT INTO t SELECT n + g, (n + g) % 2000, CASE WHEN g % 5 = 0 THEN g ELSE 7 END "
               "FROM generate_series(1, 20000) g, (SELECT count(*)::int FROM t) c(n)",
               "INSERT 0 20000");
    expect(t, "ANALYZE", "ANALYZE");
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "80000");
    expect_rows(t, STATS("attname, n_distinct BETWEEN 1900 AND 2100, n_distinct = -1"),
                "id|f|t\nk|t|f\nskew|f|f");
    expect_rows(t,
                "SELECT (most_common_vals::text::int[])[1], most_common_freqs[1] BETWEEN 0.78 AND "
                "0.82 FROM pg_stats WHERE attname = 'skew'",
                "7|t");
    expect_rows(t,
                "SELECT (histogram_bounds::text::int[])[51] BETWEEN 36000 AND 44000 FROM pg_stats "
                "WHERE attname = 'id'",
                "t");
}

static void count_table(void *arg, const struct table_stats *s)
{
    (void)s;
    ++*(int *)arg;
}

/* That have statistics in the system tables. */
static int known_tables(struct sqltest *t)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY};
    struct txn *txn;
    int n = 0;

    assert_int_equal(txn_begin(t->space, &opts, &txn, NULL), ST_OK);
    assert_int_equal(stats_each(txn, count_table, &n, NULL), ST_OK);
    assert_int_equal(txn_answer(txn, NULL), ST_OK);
    txn_free(txn);
    return n;
}

static void other_servers_know_and_dropped_tables_are_forgotten(void **state)
{
    struct sqltest *t = *state;
    bool stop = false;

    expect(t, "CREATE TABLE t (a int)", "CREATE TABLE");
    expect(t, "INSERT INTO t VALUES (1), (2)", "INSERT 0 2");
    expect(t, "ANALYZE t", "ANALYZE");
    sqltest_restart(t);
    expect_rows(t, STATS("attname"), "");
    assert_true(sql_database_round(t->db, &stop) > 0);
    expect_rows(t, STATS("attname, n_distinct, histogram_bounds"), "a|-1|{1,2}");
    expect(t, "DROP TABLE t", "DROP TABLE");
    assert_int_equal(known_tables(t), 1);
    (void)sql_database_round(t->db, &stop);
    assert_int_equal(known_tables(t), 0);
}

static void much_changed_tables_are_looked_at_without_being_asked(void **state)
{
    struct sqltest *t = *state;
    bool stop = false;

    expect(t, "CREATE TABLE t (a int)", "CREATE TABLE");
    expect(t, "INSERT INTO t SELECT generate_series(1, 400)", "INSERT 0 400");
    (void)sql_database_round(t->db, &stop);
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "-1");
    expect(t, "INSERT INTO t SELECT generate_series(1, 200)", "INSERT 0 200");
    (void)sql_database_round(t->db, &stop);
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "600");
    expect(t, "DELETE FROM t WHERE a <= 200", "DELETE 400");
    (void)sql_database_round(t->db, &stop);
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "600");
    expect(t, "UPDATE t SET a = 1", "UPDATE 200");
    (void)sql_database_round(t->db, &stop);
    expect_rows(t, "SELECT reltuples FROM pg_class WHERE relname = 't'", "200");
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, sqltest_set_up, sqltest_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(all_rows_of_a_small_table_are_looked_at),
        TEST(columns_can_be_named),
        TEST(a_sample_speaks_for_a_large_table),
        TEST(other_servers_know_and_dropped_tables_are_forgotten),
        TEST(much_changed_tables_are_looked_at_without_being_asked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
