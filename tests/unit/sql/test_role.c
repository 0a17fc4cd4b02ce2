/* Roles: who a session is, and what it may do with others of them. What one session answers is in tests/cases/sql/role.sql. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/clock.h"
#include "tests/unit/sql/sqltest.h"

static void role_outlives_its_server(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE ROLE a LOGIN CREATEDB CONNECTION LIMIT 7; CREATE ROLE b IN ROLE a",
           "CREATE ROLE\nCREATE ROLE");
    sqltest_restart(t);
    expect_rows(t,
                "SELECT rolname, rolcreatedb, rolconnlimit FROM pg_roles WHERE rolname IN ('a', "
                "'b') ORDER BY 1",
                "a|t|7\nb|f|-1");
    expect_rows(t, "SELECT pg_get_userbyid(roleid), pg_get_userbyid(member) FROM pg_auth_members",
                "pg_read_all_stats|pg_monitor\na|b");
}

/* Whom the server trusts is the first superuser if there is no role of his name; a role made later is another one. */
static void unknown_name_is_the_first_superuser(void **state)
{
    struct sqltest *t = *state;
    struct session *late;

    expect(t, "CREATE ROLE tester", "CREATE ROLE");
    expect_rows(t, "SELECT current_user, current_setting('is_superuser')", "tester|on");
    late = sqltest_session(t);
    expect_in(t, late, "CREATE ROLE other", "ERROR 42501 permission denied to create role");
    expect_in(t, late, "SELECT current_user, current_setting('is_superuser')",
              "tester|off\nSELECT 1");
    session_close(late);
}

/* The first statement of a session may be one that reads the past, when there was no such role yet. */
static void past_is_read_with_the_rights_of_today(void **state)
{
    struct sqltest *t = *state;
    struct session *s;
    char sql[128];

    expect(t, "CREATE TABLE t (k INT PRIMARY KEY)", "CREATE TABLE");
    t->tags = false;
    (void)snprintf(sql, sizeof sql,
                   "SELECT current_setting('is_superuser') FROM t AS OF SYSTEM TIME %s",
                   sqltest_run(t, t->s, "SHOW commit_timestamp"));
    t->tags = true;
    expect(t, "INSERT INTO t VALUES (1); CREATE ROLE r LOGIN", "INSERT 0 1\nCREATE ROLE");
    s = sqltest_session_of(t, "r");
    expect_in(t, s, sql, "ERROR 42501 permission denied for table t");
    expect(t, "GRANT SELECT ON t TO r", "GRANT");
    expect_in(t, s, sql, "SELECT 0");
    expect(t, "REVOKE SELECT ON t FROM r", "REVOKE");
    expect_in(t, s, sql, "ERROR 42501 permission denied for table t");
    expect_in(t, s, "SHOW is_superuser", "off\nSHOW");
    session_close(s);
}

static void left_role_is_given_up(void **state)
{
    struct sqltest *t = *state;
    struct session *s;

    expect(t, "CREATE ROLE boss CREATEROLE; CREATE ROLE r LOGIN IN ROLE boss",
           "CREATE ROLE\nCREATE ROLE");
    s = sqltest_session_of(t, "r");
    expect_in(t, s, "SET ROLE boss; CREATE ROLE x", "SET\nCREATE ROLE");
    expect(t, "REVOKE boss FROM r", "REVOKE ROLE");
    expect_in(t, s, "CREATE ROLE y",
              "ERROR 42501 permission denied: role \"boss\" no longer exists or is no longer "
              "granted to you");
    expect(t, "DROP ROLE boss; CREATE ROLE boss SUPERUSER", "DROP ROLE\nCREATE ROLE");
    expect_in(t, s, "CREATE ROLE y",
              "ERROR 42501 permission denied: role \"boss\" no longer exists or is no longer "
              "granted to you");
    session_close(s);
}

static void login_says_what_the_catalog_has(void **state)
{
    struct sqltest *t = *state;
    struct txn_patience how = {0};
    struct sql_login l, again;
    struct err err;

    assert_int_equal(sql_login(t->db, "nobody", &how, &l, &err), ST_OK);
    assert_int_equal(l.role, 0);
    assert_false(l.guarded);
    expect(t, "CREATE ROLE a LOGIN PASSWORD 'x' VALID UNTIL '2030-01-01 00:00:00+00'",
           "CREATE ROLE");
    assert_int_equal(sql_login(t->db, "a", &how, &l, &err), ST_OK);
    assert_true(l.role != 0 && l.may_login && l.has_password && !l.superuser && !l.guarded);
    assert_int_equal(l.valid_until_us, INT64_C(1893456000000000));
    expect(t, "ALTER ROLE postgres PASSWORD 'x'", "ALTER ROLE");
    assert_int_equal(sql_login(t->db, "postgres", &how, &l, &err), ST_OK);
    assert_true(l.superuser && l.guarded);
    /* Whoever asks for a role that is not there sees the same salt each time, on each node. */
    assert_int_equal(sql_login(t->db, "nobody", &how, &l, &err), ST_OK);
    sqltest_restart(t);
    assert_int_equal(sql_login(t->db, "nobody", &how, &again, &err), ST_OK);
    assert_memory_equal(l.verifier.salt, again.verifier.salt, l.verifier.salt_len);
}

/* Rights are asked for when a plan is made: it must not outlive them. */
static void plan_is_good_for_its_role_alone(void **state)
{
    struct sqltest *t = *state;
    struct session *s;

    expect(t, "CREATE TABLE t (k INT PRIMARY KEY); CREATE ROLE r LOGIN",
           "CREATE TABLE\nCREATE ROLE");
    expect(t, "PREPARE p AS SELECT k FROM t", "PREPARE");
    expect(t, "EXECUTE p; SET ROLE r", "SELECT 0\nSET");
    expect(t, "EXECUTE p", "ERROR 42501 permission denied for table t");
    expect(t, "RESET ROLE; GRANT SELECT ON t TO r", "RESET\nGRANT");
    s = sqltest_session_of(t, "r");
    expect_in(t, s, "PREPARE p AS SELECT k FROM t; EXECUTE p", "PREPARE\nSELECT 0");
    expect(t, "REVOKE SELECT ON t FROM r", "REVOKE");
    expect_in(t, s, "EXECUTE p", "ERROR 42501 permission denied for table t");
    session_close(s);
}

static void truncate_needs_the_right_on_all_that_goes(void **state)
{
    struct sqltest *t = *state;
    struct session *s;

    expect(t,
           "CREATE TABLE a (k INT PRIMARY KEY, s SERIAL); CREATE TABLE b (k INT REFERENCES a); "
           "CREATE ROLE r LOGIN;"
           "GRANT TRUNCATE ON a TO r",
           "CREATE TABLE\nCREATE TABLE\nCREATE ROLE\nGRANT");
    s = sqltest_session_of(t, "r");
    expect_in(
        t, s, "TRUNCATE a CASCADE",
        "NOTICE: truncate cascades to table \"b\"\nERROR 42501 permission denied for table b");
    expect(t, "GRANT TRUNCATE ON b TO r", "GRANT");
    t->tags = false;
    expect_in(t, s, "TRUNCATE a, b RESTART IDENTITY",
              "ERROR 42501 must be owner of sequence a_s_seq");
    expect_in(t, s, "TRUNCATE a, b", "");
    t->tags = true;
    session_close(s);
}

/* What a block grants, and whom it makes, holds within it. */
static void rights_of_a_block_are_its_own(void **state)
{
    struct sqltest *t = *state;
    struct session *s;

    expect(t, "CREATE TABLE t (k INT PRIMARY KEY); CREATE ROLE r LOGIN",
           "CREATE TABLE\nCREATE ROLE");
    s = sqltest_session_of(t, "r");
    expect(t, "BEGIN; GRANT SELECT ON t TO r; CREATE ROLE x IN ROLE r; SET ROLE x; SELECT k FROM t",
           "BEGIN\nGRANT\nCREATE ROLE\nSET\nSELECT 0");
    expect_in(t, s, "SELECT k FROM t", "ERROR 42501 permission denied for table t");
    expect(t, "ROLLBACK; SELECT current_user", "ROLLBACK\ntester\nSELECT 1");
    expect_in(t, s, "SELECT k FROM t", "ERROR 42501 permission denied for table t");
    session_close(s);
}

/* Only superusers see rows that are none of their business, or change the cluster. */
static void statements_without_a_plan_ask_as_well(void **state)
{
    struct sqltest *t = *state;
    struct session *s;

    expect(t, "CREATE TABLE t (k INT PRIMARY KEY); CREATE ROLE r LOGIN",
           "CREATE TABLE\nCREATE ROLE");
    s = sqltest_session_of(t, "r");
    expect_in(t, s, "ALTER CLUSTER REMOVE NODE 3",
              "ERROR 42501 must be superuser to alter the cluster");
    expect_in(t, s, "CANCEL JOB 1", "ERROR 42501 must be superuser to change jobs");
    expect_in(t, s, "CHECK TABLE t", "ERROR 42501 must be superuser to check tables");
    expect_in(t, s, "ALTER TABLE t SPLIT AT VALUES (1)", "ERROR 42501 must be owner of table t");
    expect_in(t, s, "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t",
              "ERROR 42501 permission denied for table t");
    expect_in(t, s, "CREATE TEMP TABLE x AS SELECT * FROM t",
              "ERROR 42501 permission denied for table t");
    expect_in(t, s, "CREATE TEMP TABLE x (a INT); SELECT * FROM x; DROP TABLE x",
              "CREATE TABLE\nSELECT 0\nDROP TABLE");
    session_close(s);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, sqltest_set_up, sqltest_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(role_outlives_its_server),
        TEST(unknown_name_is_the_first_superuser),
        TEST(past_is_read_with_the_rights_of_today),
        TEST(left_role_is_given_up),
        TEST(login_says_what_the_catalog_has),
        TEST(plan_is_good_for_its_role_alone),
        TEST(truncate_needs_the_right_on_all_that_goes),
        TEST(rights_of_a_block_are_its_own),
        TEST(statements_without_a_plan_ask_as_well),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
