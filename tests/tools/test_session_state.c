/* The driver's guess about session state on servers that do not report it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client_int.h"

static bool is_suspected(const char *sql)
{
    struct mrd_conn c = {0};

    session_state_sending(&c, sql);
    return c.session.suspected;
}

static void statements_that_create_state_are_noticed(void **state)
{
    static const char *const texts[] = {
        "SET ROLE app",
        "select 1;/* a /* b */ ; */ -- c\r set\nsearch_path = s",
        "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY",
        "SET local_thing.x = 1",
        "SELECT pg_catalog.\"set_config\"('role', 'app', false)",
        "SELECT set_config('a.b', ', true)', false)",
        "SELECT set_config('a.b', f(1, true), true AND false)",
        "SELECT PG_TRY_ADVISORY_LOCK(1)",
        "CREATE /* for now */ TEMP TABLE t (a int)",
        "CREATE OR REPLACE TEMPORARY VIEW v AS SELECT 1",
        "CREATE TABLE pg_temp.t (a int)",
        "SELECT 1 INTO TEMP t",
        "PREPARE p AS SELECT 1",
        "DECLARE c CURSOR WITH HOLD FOR SELECT 1",
    };

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        if (!is_suspected(texts[i]))
            fail_msg("not noticed: %s", texts[i]);
}

static void ordinary_statements_are_not_suspected(void **state)
{
    static const char *const texts[] = {
        "",
        "UPDATE t SET temp = 1, hold = 2",
        "INSERT INTO weather (temp) VALUES (1) ON CONFLICT (k) DO UPDATE SET temp = 2",
        "SET transaction_age = 5; BEGIN; SHOW transaction_id",
        "BEGIN; SET LOCAL ROLE app; SET TRANSACTION READ ONLY; SET CONSTRAINTS ALL DEFERRED",
        "SELECT set_config('a.b', f($1, ')'), TRUE )",
        "SELECT pg_advisory_xact_lock(1) /* open",
    };

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        if (is_suspected(texts[i]))
            fail_msg("suspected: %s", texts[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(statements_that_create_state_are_noticed),
        cmocka_unit_test(ordinary_statements_are_not_suspected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
