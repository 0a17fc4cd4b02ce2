/* PL/pgSQL under automatic retries and the statement's limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/clock.h"
#include "sql/parse/redact.h"
#include "sql/session/session_int.h"
#include "tests/unit/sql/sqltest.h"

enum { SMALL_BUDGET = 1024 * 1024 };

static int set_up(void **state)
{
    struct sqltest *t;

    (void)sqltest_set_up(state);
    t = *state;
    expect(t, "CREATE TABLE t (k int PRIMARY KEY)", "CREATE TABLE");
    return 0;
}

static void expect_state(struct sqltest *t, const char *sql, const char *sqlstate)
{
    const char *got = sqltest_run(t, t->s, sql);

    if (strncmp(got, "ERROR ", strlen("ERROR ")) != 0 ||
        strncmp(got + strlen("ERROR "), sqlstate, strlen(sqlstate)) != 0)
        fail_msg("%s: %s", sql, got);
}

#define ATTEMPT                                                                         \
    "DECLARE c refcursor := 'c'; n text := coalesce(current_setting('a.n', true), '');" \
    "BEGIN INSERT INTO t SELECT count(*) FROM t; OPEN c FOR SHOW work_mem;"             \
    "RAISE NOTICE 'n = %', set_config('a.n', n || 'x', false);"                         \
    "EXCEPTION WHEN OTHERS THEN RAISE NOTICE 'caught %', SQLERRM; END"

/* Notices are held back for a second, so a machine that stalls may show earlier ones as well. */
static void expect_last_attempt(struct sqltest *t, const char *sql, const char *want)
{
    int64_t start = mono_now();
    const char *got;

    memspace_wound(t->space, 3);
    got = sqltest_run(t, t->s, sql);
    if (mono_now() - start >= NS_PER_S && strlen(got) > strlen(want))
        got += strlen(got) - strlen(want);
    assert_string_equal(got, want);
}

static void retry_leaves_no_trace(void **state)
{
    struct sqltest *t = *state;

    expect_last_attempt(t, "DO $$" ATTEMPT "$$", "NOTICE: n = x\nDO");
    expect(t, "CREATE FUNCTION f() RETURNS void LANGUAGE plpgsql AS $$" ATTEMPT "$$",
           "CREATE FUNCTION");
    expect_last_attempt(t, "SELECT f() IS NULL", "NOTICE: n = xx\nf\nSELECT 1");
    expect_rows(t, "SELECT k FROM t", "0\n1");
}

static void wound_next(void *space)
{
    memspace_wound(space, 1);
}

static void procedure_is_retried_until_it_commits(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "CREATE PROCEDURE p() LANGUAGE plpgsql AS $$ BEGIN FOR i IN 1..2 LOOP"
           "  INSERT INTO t SELECT count(*) FROM t; COMMIT; END LOOP; END $$",
           "CREATE PROCEDURE");
    memspace_wound(t->space, 2);
    expect(t, "CALL p()", "CALL");
    expect_rows(t, "SELECT count(*) FROM t", "2");
    memspace_after_commit(t->space, wound_next, t->space);
    expect_state(t, "CALL p()", "40001");
    memspace_after_commit(t->space, NULL, NULL);
    expect_rows(t, "SELECT count(*) FROM t", "3");
}

static void use_small_budget(struct sqltest *t)
{
    t->db->opts.statement_memory = SMALL_BUDGET;
    session_close(t->s);
    t->s = sqltest_session(t);
}

static void long_loop_needs_constant_memory(void **state)
{
    struct sqltest *t = *state;

    use_small_budget(t);
    expect(t,
           "CREATE FUNCTION f(s text) RETURNS text LANGUAGE plpgsql SET a.b = 1 AS $$"
           "BEGIN RETURN s || ''; END $$",
           "CREATE FUNCTION");
    expect(t,
           "DO $$ DECLARE s text; r record; q record; BEGIN"
           "  FOR r IN SELECT repeat('x', 1000) || g AS v FROM generate_series(1, 3000) g LOOP"
           "    BEGIN s := f(r.v); PERFORM 1 / (length(s) % 2); EXCEPTION WHEN OTHERS THEN END;"
           "    EXECUTE 'SELECT $1' INTO s USING s;"
           "    FOR q IN SELECT s LOOP END LOOP;"
           "  END LOOP; END $$",
           "DO");
    assert_int_equal(t->s->routines.cached_bytes < SMALL_BUDGET / 8, true);
}

static void growing_values_hit_the_budget(void **state)
{
    struct sqltest *t = *state;

    use_small_budget(t);
    expect_state(t, "DO $$ DECLARE s text := 'x'; BEGIN LOOP s := s || s; END LOOP; END $$",
                 "53200");
    expect_state(t,
                 "DO $$ DECLARE a text[]; BEGIN LOOP a := a || repeat('x', 9999); END LOOP; END $$",
                 "53200");
    expect_state(t,
                 "DO $$ DECLARE c refcursor; BEGIN LOOP c := NULL; OPEN c FOR SELECT 1; END LOOP; "
                 "END $$",
                 "53200");
    expect(t, "DO $$ BEGIN END $$", "DO");
}

static void no_handler_outlasts_the_timeout(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET statement_timeout = 20", "SET");
    expect_state(t, "DO $$ BEGIN LOOP END LOOP; END $$", "57014");
    expect_state(t,
                 "DO $$ BEGIN LOOP BEGIN LOOP END LOOP;"
                 "EXCEPTION WHEN query_canceled OR OTHERS THEN END; END LOOP; END $$",
                 "57014");
}

/* The inner call changes the schema, which outdates the plan of the outer call's loop. */
static void running_plan_survives_recursion(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "CREATE FUNCTION f(n int) RETURNS text LANGUAGE plpgsql AS $$"
           "DECLARE s text := ''; r record; BEGIN"
           "  EXECUTE format('CREATE TABLE IF NOT EXISTS t%s ()', n);"
           "  CREATE OR REPLACE FUNCTION g() RETURNS int RETURN 1;"
           "  FOR r IN SELECT 'ab' || g AS v FROM generate_series(1, n) g LOOP"
           "    s := s || r.v || f(n - 1);"
           "  END LOOP; RETURN s; END $$",
           "CREATE FUNCTION");
    expect(t, "SET client_min_messages = error", "SET");
    expect_rows(t, "SELECT f(2)", "ab1ab1ab2ab1");
}

static void set_clause_keeps_plans(void **state)
{
    struct sqltest *t = *state;
    uint64_t before = settings_plan_version(t->s->settings);

    expect(t,
           "CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql SECURITY DEFINER "
           "SET search_path = pg_temp AS 'BEGIN RETURN 1; END'",
           "CREATE FUNCTION");
    expect_rows(t, "SELECT sum(f()) FROM generate_series(1, 20)", "20");
    assert_int_equal(settings_plan_version(t->s->settings), before);
}

static void password_in_do_block_is_masked(void **state)
{
    struct arena mem;

    (void)state;
    arena_init(&mem, 0);
    assert_string_equal(
        sql_redact_passwords("SELECT 'password'; DO $$BEGIN CREATE ROLE r PASSWORD 'x'; END$$",
                             &mem),
        "SELECT 'password'; DO $$BEGIN CREATE ROLE r PASSWORD '********'");
    arena_fini(&mem);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, sqltest_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(retry_leaves_no_trace),           CASE(procedure_is_retried_until_it_commits),
        CASE(long_loop_needs_constant_memory), CASE(growing_values_hit_the_budget),
        CASE(no_handler_outlasts_the_timeout), CASE(running_plan_survives_recursion),
        CASE(set_clause_keeps_plans),          cmocka_unit_test(password_in_do_block_is_masked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
