/* Temporary tables: what only their session knows, and its limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/sql/sqltest.h"

static void others_notice_nothing(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "CREATE TABLE kv (k int)", "CREATE TABLE");
    expect_in(t, other, "BEGIN; SELECT count(*) FROM kv", "BEGIN\n0\nSELECT 1");
    expect(t, "CREATE TEMP TABLE mine (k int PRIMARY KEY)", "CREATE TABLE");
    expect(t, "BEGIN; CREATE INDEX ON mine (k); INSERT INTO mine VALUES (1)",
           "BEGIN\nCREATE INDEX\nINSERT 0 1");
    /* The catalog has no new version: that would end the block. Nor is the schema locked. */
    expect_in(t, other, "SELECT count(*) FROM kv; COMMIT", "0\nSELECT 1\nCOMMIT");
    expect_in(t, other, "SELECT * FROM mine", "ERROR 42P01 relation \"mine\" does not exist [15]");
    expect_in(t, other, "CREATE TEMP TABLE mine (other text); INSERT INTO mine VALUES ('x')",
              "CREATE TABLE\nINSERT 0 1");
    expect(t, "COMMIT; SELECT * FROM mine", "COMMIT\n1\nSELECT 1");
    expect_in(t, other, "SELECT * FROM mine", "x\nSELECT 1");
    session_close(other);
}

/* Who drops a table does not know of another session's view. */
static void view_goes_with_its_table(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "CREATE TABLE kv (k int, v int); CREATE TYPE mood AS ENUM ('fine')",
           "CREATE TABLE\nCREATE TYPE");
    expect(t, "CREATE TEMP VIEW a AS SELECT v FROM kv; CREATE TEMP VIEW b AS SELECT * FROM a",
           "CREATE VIEW\nCREATE VIEW");
    expect(t, "CREATE TEMP TABLE moods (m mood); INSERT INTO moods VALUES ('fine')",
           "CREATE TABLE\nINSERT 0 1");
    expect_in(t, other, "ALTER TABLE kv DROP COLUMN k", "ALTER TABLE");
    expect(t, "SELECT * FROM b", "SELECT 0");
    expect_in(t, other, "DROP TABLE kv; DROP TYPE mood", "DROP TABLE\nDROP TYPE");
    expect(t, "SELECT * FROM b", "ERROR 42P01 relation \"b\" does not exist [15]");
    expect(t, "SELECT * FROM moods", "ERROR 42P01 relation \"moods\" does not exist [15]");
    session_close(other);
}

static void lost_name_does_not_mean_a_permanent_table(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t,
           "CREATE TYPE mood AS ENUM ('fine'); CREATE TABLE a (k int); CREATE TABLE b (k int); "
           "CREATE TEMP TABLE a (m mood); CREATE TEMP TABLE b (m mood)",
           "CREATE TYPE\nCREATE TABLE\nCREATE TABLE\nCREATE TABLE\nCREATE TABLE");
    expect_in(t, other, "DROP TYPE mood", "DROP TYPE");
    expect(t, "DELETE FROM a", "ERROR 42P01 relation \"a\" does not exist [13]");
    expect(t, "SELECT * FROM public.a", "SELECT 0");
    expect(t, "DROP TABLE IF EXISTS a; SELECT k FROM a", "DROP TABLE\nSELECT 0");
    expect(t, "CREATE TEMP TABLE b (x int); DROP TABLE b; SELECT k FROM b",
           "CREATE TABLE\nDROP TABLE\nSELECT 0");
    session_close(other);
}

static void renames_do_not_change_a_meaning(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t,
           "CREATE TABLE kv (k int PRIMARY KEY, v int UNIQUE, w int); "
           "CREATE FUNCTION f() RETURNS kv LANGUAGE sql AS 'SELECT 1, 2, 3'; "
           "CREATE TEMP VIEW field AS SELECT (f()).v, (f()).k; "
           "CREATE TEMP VIEW literal AS SELECT 'kv_pkey'::regclass; "
           "CREATE TEMP TABLE d (r regclass DEFAULT 'kv_pkey')",
           "CREATE TABLE\nCREATE FUNCTION\nCREATE VIEW\nCREATE VIEW\nCREATE TABLE");
    expect_in(t, other, "ALTER TABLE kv RENAME w TO x", "ALTER TABLE");
    expect_rows(t, "SELECT v FROM field", "2");
    expect_in(t, other, "ALTER TABLE kv RENAME v TO w; ALTER TABLE kv RENAME k TO v",
              "ALTER TABLE\nALTER TABLE");
    expect(t, "TABLE field",
           "ERROR 42703 a field that temporary view \"field\" selects has been renamed or dropped");
    expect_in(t, other, "ALTER INDEX kv_pkey RENAME TO old; ALTER INDEX kv_v_key RENAME TO kv_pkey",
              "ALTER INDEX\nALTER INDEX");
    expect_rows(t, "SELECT regclass::text FROM literal", "old");
    expect(t, "INSERT INTO d DEFAULT VALUES RETURNING r::text", "old\nINSERT 0 1");
    session_close(other);
}

/* The session itself knows its views. */
static void own_drop_is_told_of_the_view(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "CREATE TABLE kv (k int, v int); CREATE TEMP VIEW a AS SELECT v FROM kv",
           "CREATE TABLE\nCREATE VIEW");
    expect(t, "DROP TABLE kv",
           "ERROR 2BP01 cannot drop table kv because other objects depend on it view a depends on "
           "table kv");
    expect(t, "ALTER TABLE kv DROP COLUMN v",
           "ERROR 2BP01 cannot drop column v of table kv because other objects depend on it view a "
           "depends on column v of table kv");
    expect(t, "DROP TABLE kv CASCADE", "NOTICE: drop cascades to view a\nDROP TABLE");
    expect(t, "SELECT * FROM a", "ERROR 42P01 relation \"a\" does not exist [15]");
    expect_in(t, other, "SELECT * FROM kv", "ERROR 42P01 relation \"kv\" does not exist [15]");
    session_close(other);
}

static void rows_have_a_budget(void **state)
{
    struct sqltest *t = *state;
    struct sql_database_options opts = {.space = t->space, .statement_memory = 4000000};
    struct sql_database *was = t->db;
    struct session *s;
    struct err err;

    assert_int_equal(sql_database_open(&opts, &t->db, &err), ST_OK);
    s = sqltest_session(t);
#define FILL "INSERT INTO x SELECT i, repeat('x', 500) FROM generate_series(1, 1500) i"
    expect_in(t, s, "CREATE TEMP TABLE x (k int PRIMARY KEY, v text)", "CREATE TABLE");
    for (int i = 0; i < 20; i++) /* what was deleted gives its room back */
        expect_in(t, s, FILL "; DELETE FROM x", "INSERT 0 1500\nDELETE 1500");
    expect_in(t, s, FILL, "INSERT 0 1500");
    expect_in(t, s, "INSERT INTO x SELECT k + 10000, v FROM x",
              "ERROR 53200 the session's temporary tables would exceed the limit of 1000000 bytes");
    expect_in(t, s, "SELECT count(*) FROM x", "1500\nSELECT 1");
    expect_in(t, s, "DISCARD TEMP; SELECT * FROM x",
              "DISCARD TEMP\nERROR 42P01 relation \"x\" does not exist [29]");
    session_close(s);
    sql_database_close(t->db);
    t->db = was;
}

/* Another session drops the type of a column: that temporary table is gone, and its foreign key with it. */
static void what_referred_to_a_lost_table_goes_on(void **state)
{
    struct sqltest *t = *state;
    struct session *s = sqltest_session(t);

    expect(
        t,
        "CREATE TYPE ty AS ENUM ('a'); CREATE TEMP TABLE parent (id int PRIMARY KEY); "
        "CREATE TEMP TABLE child (id int REFERENCES parent, x ty); INSERT INTO parent VALUES (1)",
        "CREATE TYPE\nCREATE TABLE\nCREATE TABLE\nINSERT 0 1");
    expect_in(t, s, "DROP TYPE ty", "DROP TYPE");
    expect(t, "DELETE FROM parent", "DELETE 1");
    expect(t, "SELECT * FROM child", "ERROR 42P01 relation \"child\" does not exist [15]");
    session_close(s);
}

static void conflict_takes_back_what_is_temporary(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE kv (k int); CREATE TEMP TABLE x (k int)", "CREATE TABLE\nCREATE TABLE");
    expect(t, "BEGIN; INSERT INTO kv VALUES (1); INSERT INTO x VALUES (1)",
           "BEGIN\nINSERT 0 1\nINSERT 0 1");
    memspace_wound(t->space, 1);
    assert_int_equal(strncmp(sqltest_run(t, t->s, "COMMIT"), "ERROR 40001", 11), 0);
    expect(t, "SELECT count(*) FROM x", "0\nSELECT 1");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, sqltest_set_up, sqltest_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(others_notice_nothing),
        CASE(view_goes_with_its_table),
        CASE(lost_name_does_not_mean_a_permanent_table),
        CASE(renames_do_not_change_a_meaning),
        CASE(own_drop_is_told_of_the_view),
        CASE(rows_have_a_budget),
        CASE(what_referred_to_a_lost_table_goes_on),
        CASE(conflict_takes_back_what_is_temporary),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
