/* Transaction blocks, retries, the extended protocol, settings, time travel. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/sql/sqltest.h"

static int set_up(void **state)
{
    static struct sqltest t;

    sqltest_open(&t);
    expect(&t, "CREATE TABLE kv (k bigint PRIMARY KEY, v text)", "CREATE TABLE");
    expect(&t, "INSERT INTO kv VALUES (1, 'one'), (2, 'two'), (3, 'three')", "INSERT 0 3");
    *state = &t;
    return 0;
}

static int tear_down(void **state)
{
    sqltest_close(*state);
    return 0;
}

/* Settings */

static void setting_works_or_is_refused(void **state)
{
    struct sqltest *t = *state;

    expect_rows(t, "SET bytea_output = escape; SELECT '\\x005c41ff'::bytea::text",
                "\\000\\\\A\\377");
    expect_rows(t, "RESET bytea_output; SELECT '\\x005c41ff'::bytea::text", "\\x005c41ff");
    expect_rows(t, "SET extra_float_digits = 0; SELECT (0.1::float8 + 0.2)::text, 0.1::real::text",
                "0.3|0.1");
    expect_rows(t, "SET extra_float_digits = 3; SELECT (0.1::float8 + 0.2)::text",
                "0.30000000000000004");
    expect(t, "SET extra_float_digits = 4",
           "ERROR 22023 invalid value for parameter \"extra_float_digits\": \"4\"");
    expect(t, "SET standard_conforming_strings = off",
           "ERROR 0A000 standard_conforming_strings = off is not supported");
    expect(t, "SET search_path = app, public", "SET");
    expect(t, "SET search_path = app", "SET");
    expect(t, "SET DateStyle = 'ISO, SQL'",
           "ERROR 22023 invalid value for parameter \"DateStyle\": \"ISO, SQL\"");
    expect(t, "SET client_encoding = '''utf-8'''", "SET");
    expect_rows(t, "SHOW client_encoding", "UTF8");
    expect(t, "SET client_encoding = utf16",
           "ERROR 22023 invalid value for parameter \"client_encoding\": \"utf16\"");
    expect(t, "DROP TABLE IF EXISTS x", "NOTICE: table \"x\" does not exist, skipping\nDROP TABLE");
    expect(t, "SET client_min_messages = WARNING; DROP TABLE IF EXISTS x; COMMIT",
           "SET\nDROP TABLE\nWARNING: there is no transaction in progress\nCOMMIT");
    expect(t, "SET client_min_messages = error; ROLLBACK", "SET\nROLLBACK");
    expect(t, "SET client_min_messages = quiet",
           "ERROR 22023 invalid value for parameter \"client_min_messages\": \"quiet\"");
}

static void read_only_by_default_holds_everywhere(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY", "SET");
    expect(t, "INSERT INTO kv VALUES (8, 'x')",
           "ERROR 25006 cannot execute INSERT in a read-only transaction");
    expect(t, "CREATE TABLE ro (k int)",
           "ERROR 25006 cannot execute CREATE TABLE in a read-only transaction");
    expect(t, "SELECT 1 FROM kv WHERE k = 1 FOR UPDATE",
           "ERROR 25006 cannot execute SELECT FOR UPDATE in a read-only transaction");
    expect(t, "BEGIN READ WRITE", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (8, 'x')", "INSERT 0 1");
    expect(t, "COMMIT", "COMMIT");
    expect(t, "DISCARD ALL", "DISCARD ALL");
    expect(t, "DELETE FROM kv WHERE k = 8", "DELETE 1");
}

static void time_zone_is_the_sessions(void **state)
{
    struct sqltest *t = *state;
    struct err err;

    expect_rows(t, "SET TIME ZONE 'Europe/Berlin'; SELECT '2024-07-01 12:00'::timestamptz::text",
                "2024-07-01 12:00:00+02");
    expect_rows(t, "SELECT date_trunc('day', '2024-10-27 12:00'::timestamptz)::text",
                "2024-10-27 00:00:00+02");
    expect_rows(t, "SELECT date_trunc('hour', '2024-10-27 00:30+00'::timestamptz)::text",
                "2024-10-27 02:00:00+02");
    expect_rows(t, "SELECT extract(timezone FROM '2024-07-01 12:00'::timestamptz)", "7200");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "SET LOCAL TIME ZONE -5", "SET");
    expect_rows(t, "SELECT '2024-07-01 12:00+00'::timestamptz::text", "2024-07-01 07:00:00-05");
    expect(t, "COMMIT", "COMMIT");
    expect_rows(t, "SELECT '2024-07-01 12:00+00'::timestamptz::text", "2024-07-01 14:00:00+02");
    expect_rows(t, "SET TIME ZONE INTERVAL '-08:00' HOUR TO MINUTE; SHOW timezone", "<-08>+08");
    assert_int_equal(session_set(t->s, "TimeZone", "asia/tokyo", &err), ST_OK);
    expect_rows(t, "SET TIME ZONE LOCAL; SHOW timezone", "Asia/Tokyo");
    expect_rows(t, "SET TIME ZONE 'UTC'; RESET ALL; SHOW timezone", "Asia/Tokyo");
}

static void pools_clean_up(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL",
           "\nSELECT 1\nCLOSE CURSOR ALL\nUNLISTEN\nRESET");
    expect(t, "DISCARD TEMPORARY", "DISCARD TEMP");
    expect(t, "CLOSE c", "ERROR 34000 cursor \"c\" does not exist");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "DISCARD ALL", "ERROR 25001 DISCARD ALL cannot run inside a transaction block");
    expect(t, "ROLLBACK", "ROLLBACK");
}

/* Blocks */

static void block_failed_ignores_until_rollback(void **state)
{
    struct sqltest *t = *state;

    expect(t, "BEGIN", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (9, 'nine')", "INSERT 0 1");
    expect_rows(t, "SELECT v FROM kv WHERE k = 9", "nine");
    expect(t, "SELECT 1 / 0", "ERROR 22012 division by zero");
    assert_int_equal(session_state(t->s), SESSION_FAILED);
    expect(t, "SELECT 1",
           "ERROR 25P02 current transaction is aborted, commands ignored until end of transaction "
           "block");
    expect(t, "COMMIT", "ROLLBACK");
    assert_int_equal(session_state(t->s), SESSION_IDLE);
    expect_rows(t, "SELECT v FROM kv WHERE k = 9", "");
}

static void block_warnings_as_postgresql(void **state)
{
    struct sqltest *t = *state;

    expect(t, "COMMIT", "WARNING: there is no transaction in progress\nCOMMIT");
    expect(t, "ROLLBACK", "WARNING: there is no transaction in progress\nROLLBACK");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "BEGIN", "WARNING: there is already a transaction in progress\nBEGIN");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect(t, "", "EMPTY");
}

static void block_read_only_is_one_snapshot(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "BEGIN READ ONLY", "BEGIN");
    expect_in(t, other, "UPDATE kv SET v = 'changed' WHERE k = 1", "UPDATE 1");
    expect_rows(t, "SELECT v FROM kv WHERE k = 1", "one");
    expect(t, "UPDATE kv SET v = 'x'",
           "ERROR 25006 cannot execute UPDATE in a read-only transaction");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect_rows(t, "SELECT v FROM kv WHERE k = 1", "changed");
    session_close(other);
}

static void block_that_lost_a_race_gets_40001(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "BEGIN", "BEGIN");
    expect_rows(t, "SELECT v FROM kv WHERE k = 1 FOR UPDATE", "one");
    expect_in(t, other, "UPDATE kv SET v = 'first' WHERE k = 1", "UPDATE 1");
    expect(t, "UPDATE kv SET v = 'second' WHERE k = 1", "UPDATE 1");
    expect(t, "COMMIT", "ERROR 40001 could not serialize access due to concurrent update");
    assert_int_equal(session_state(t->s), SESSION_IDLE);
    expect_rows(t, "SELECT v FROM kv WHERE k = 1", "first");
    session_close(other);
}

static void statement_alone_is_retried_after_40001(void **state)
{
    struct sqltest *t = *state;

    memspace_wound(t->space, 3);
    expect(t, "UPDATE kv SET v = v || '!' WHERE k = 1 RETURNING v", "one!\nUPDATE 1");
    memspace_wound(t->space, 3);
    expect(t, "INSERT INTO kv SELECT k + 10, v FROM kv RETURNING k", "11\n12\n13\nINSERT 0 3");
    expect_rows(t, "SELECT count(*) FROM kv", "6");
}

static void several_statements_are_one_transaction(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "INSERT INTO kv VALUES (7, 'x'); SELECT v FROM kv WHERE k = 7; INSERT INTO kv VALUES "
           "(7, 'y')",
           "INSERT 0 1\nx\nSELECT 1\nERROR 23505 duplicate key value violates unique constraint "
           "\"kv_pkey\" Key (k)=(7) already exists.");
    expect_rows(t, "SELECT count(*) FROM kv", "3");
    expect(t, "CREATE TABLE a (x int); INSERT INTO a VALUES (1); DROP TABLE a",
           "CREATE TABLE\nINSERT 0 1\nDROP TABLE");
    expect(t, "SELECT 1; SELEC 2; SELECT 3", "ERROR 42601 syntax error at or near \"SELEC\" [11]");
}

/* Another session's statement that comes before the second row of a text's first answer, and later ones. */
struct interleaved {
    struct sqltest *t;
    struct sqltest other; /* its answers */
    const char *sql;
    int rows;
};

static bool row_then_statement(void *arg, const struct datum *values, size_t n)
{
    struct interleaved *i = arg;
    struct sql_sink sink;

    (void)sqltest_sink(i->t, &sink);
    if (i->rows++ == 0)
        (void)sqltest_run(&i->other, i->other.s, i->sql);
    return sink.row(sink.arg, values, n);
}

/* What a text answers if the other session's statement runs while its first row is on its way. */
static const char *run_under(struct sqltest *t, const char *sql, const char *others)
{
    struct interleaved i = {.t = t, .sql = others};
    struct sql_sink sink;
    struct err err;
    enum status st;

    i.other.s = sqltest_session(t);
    buf_reset(&t->out);
    (void)sqltest_sink(t, &sink);
    sink = (struct sql_sink){.arg = &i, .row = row_then_statement};
    st = session_run(t->s, sql, &sink, &err);
    if (st != ST_OK)
        buf_put(&t->out, err.sqlstate, 5);
    buf_put_u8(&t->out, 0);
    session_close(i.other.s);
    buf_fini(&i.other.out);
    return (const char *)t->out.ptr;
}

static void text_is_one_snapshot(void **state)
{
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"SELECT v FROM kv WHERE k = 1; SELECT v FROM kv WHERE k = 1", "a\na\n"},
        {"SELECT v FROM kv WHERE k = 1; SHOW server_encoding; SELECT count(*) FROM kv",
         "a\nUTF8\n3\n"},
        /* What begins a new transaction sees what is there then. */
        {"SELECT v FROM kv WHERE k = 1; COMMIT; SELECT v FROM kv WHERE k = 1", "a\nb\n"},
        {"SELECT v FROM kv WHERE k = 1; ROLLBACK; SELECT v FROM kv WHERE k = 1", "a\nb\n"},
        {"SELECT v FROM kv WHERE k = 1; CREATE TABLE n (); SELECT v FROM kv WHERE k = 1; DROP "
         "TABLE n",
         "a\nb\n"},
        /* A block takes over what came before it. */
        {"SELECT v FROM kv WHERE k = 1; BEGIN READ ONLY; SELECT v FROM kv WHERE k = 1; COMMIT; "
         "SELECT v FROM kv WHERE k = 1",
         "a\na\nb\n"},
        {"SELECT v FROM kv WHERE k = 1; BEGIN READ ONLY; DELETE FROM kv", "a\n25006"},
        /* A read at a time of its own does not move the others. */
        {"SELECT v FROM kv WHERE k = 1; SELECT v FROM kv AS OF SYSTEM TIME '-1us' WHERE k = 1; "
         "SELECT v FROM kv WHERE k = 1; SELECT v FROM kv WHERE k = 1",
         "a\nb\na\na\n"},
        {"SELECT v FROM kv WHERE k = 1; SELECT 1 / 0; SELECT 2", "a\n22012"},
    };
    struct sqltest *t = *state;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect(t, "UPDATE kv SET v = 'a' WHERE k = 1", "UPDATE 1");
        assert_string_equal(
            run_under(t, cases[i].text,
                      "UPDATE kv SET v = 'b' WHERE k = 1; INSERT INTO kv VALUES (4, 'new')"),
            cases[i].want);
        (void)sqltest_run(t, t->s, "ROLLBACK");
        expect(t, "DELETE FROM kv WHERE k = 4", "DELETE 1");
    }
}

static void text_that_writes_loses_to_others(void **state)
{
    struct sqltest *t = *state;

    /* What it has read is no longer so. */
    assert_string_equal(run_under(t,
                                  "SELECT v FROM kv WHERE k = 1; UPDATE kv SET v = 'x' WHERE k = 2",
                                  "UPDATE kv SET v = 'b' WHERE k = 1"),
                        "one\n40001");
    assert_string_equal(
        run_under(t,
                  "SELECT v FROM kv WHERE k = 1; BEGIN; UPDATE kv SET v = 'x' WHERE k = 2; "
                  "COMMIT",
                  "UPDATE kv SET v = 'c' WHERE k = 1"),
        "b\n40001");
    expect_rows(t, "SELECT v FROM kv WHERE k = 2", "two");
    /* A lock further inside. */
    expect(t, "SELECT 1; SELECT v FROM (SELECT v FROM kv WHERE k = 2 FOR UPDATE) x",
           "1\nSELECT 1\ntwo\nSELECT 1");
}

static void block_may_become_read_only(void **state)
{
    struct sqltest *t = *state;

    expect(t, "BEGIN", "BEGIN");
    expect(t, "UPDATE kv SET v = 'x' WHERE k = 1", "UPDATE 1");
    expect(t, "SET TRANSACTION READ ONLY", "SET");
    expect_rows(t, "SHOW transaction_read_only", "on");
    expect(t, "SET TRANSACTION READ WRITE",
           "ERROR 25001 transaction read-write mode must be set before any query");
    expect(t, "COMMIT", "ROLLBACK");
    expect(t, "BEGIN; SELECT 1; SET TRANSACTION READ ONLY; DELETE FROM kv",
           "BEGIN\n1\nSELECT 1\nSET\nERROR 25006 cannot execute DELETE in a read-only transaction");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect(t, "BEGIN READ ONLY; COMMIT AND CHAIN", "BEGIN\nCOMMIT");
    expect_rows(t, "SHOW transaction_read_only", "on");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect(t, "SELECT 1; ROLLBACK AND CHAIN",
           "1\nSELECT 1\nERROR 25P01 ROLLBACK AND CHAIN can only be used in transaction blocks");
    /* A time that would come too late is no time at all. */
    expect(t, "SELECT 1; BEGIN AS OF SYSTEM TIME '-1ms'",
           "1\nSELECT 1\nERROR 25001 AS OF SYSTEM TIME must be set before any query");
    expect(t, "SELECT 1; SET TRANSACTION READ ONLY; DELETE FROM kv",
           "1\nSELECT 1\nSET\nERROR 25006 cannot execute DELETE in a read-only transaction");
    expect_rows(t, "SELECT count(*) FROM kv", "3");
}

static void text_may_override_read_only_default(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET default_transaction_read_only = on", "SET");
    expect(t, "SET TRANSACTION READ WRITE; DELETE FROM kv WHERE k = 1; SHOW transaction_read_only",
           "SET\nDELETE 1\noff\nSHOW");
    expect(t, "SET TRANSACTION READ WRITE; BEGIN; DELETE FROM kv WHERE k = 2; COMMIT; TRUNCATE kv",
           "SET\nBEGIN\nDELETE 1\nCOMMIT\n"
           "ERROR 25006 cannot execute TRUNCATE TABLE in a read-only transaction");
    expect(t, "SET TRANSACTION READ WRITE; SELECT 1", "SET\n1\nSELECT 1");
    expect(t, "DELETE FROM kv", "ERROR 25006 cannot execute DELETE in a read-only transaction");
}

static void locking_select_alone_reads_and_locks(void **state)
{
    struct sqltest *t = *state;

    expect_rows(t, "SELECT v FROM kv WHERE k = 1 FOR UPDATE", "one");
    expect_rows(t, "SELECT v FROM (SELECT v FROM kv WHERE k = 2 FOR SHARE) s", "two");
    expect(t, "SELECT count(*) FROM kv FOR UPDATE",
           "ERROR 0A000 FOR UPDATE is not allowed with GROUP BY, DISTINCT or set operations");
    expect_rows(t, "SELECT v FROM kv WHERE k = 2 FOR UPDATE NOWAIT", "two");
}

/* Only what it has looked at or changed, and what belongs to that, concerns a block. */
static void schema_change_elsewhere_leaves_a_block_alone(void **state)
{
    static const char *const changes[] = {"CREATE TABLE aside (a INT)",
                                          "ALTER TABLE aside ADD b INT",
                                          "CREATE INDEX ON aside (a)",
                                          "CREATE VIEW over_it AS SELECT a FROM aside",
                                          "COMMENT ON TABLE kv IS 'ours'",
                                          "CREATE ROLE nobody",
                                          "CREATE TYPE mood AS ENUM ('ok')",
                                          "ALTER TYPE mood ADD VALUE 'bad'",
                                          "DROP VIEW over_it",
                                          "DROP TABLE aside"};
    static const char *const others[] = {"CREATE TABLE child (k INT REFERENCES kv)",
                                         "ALTER TABLE kv ADD w INT"};
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "BEGIN; INSERT INTO kv VALUES (8, '')", "BEGIN\nINSERT 0 1");
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        sqltest_run(t, other, changes[i]);
        expect(t, "UPDATE kv SET v = v || 'x' WHERE k = 8", "UPDATE 1");
    }
    expect(t, "COMMIT", "COMMIT");
    expect_rows(t, "SELECT v FROM kv WHERE k = 8", "xxxxxxxxxx");
    sqltest_run(t, t->s, "CREATE TABLE up (k INT PRIMARY KEY)");
    sqltest_run(t, t->s, "CREATE TABLE down (k INT REFERENCES up DEFERRABLE INITIALLY DEFERRED)");
    expect(t, "BEGIN; INSERT INTO down VALUES (1)", "BEGIN\nINSERT 0 1");
    sqltest_run(t, other, "CREATE TABLE aside (a INT)");
    expect(t, "INSERT INTO up VALUES (1)", "INSERT 0 1");
    sqltest_run(t, other, "DROP TABLE aside");
    expect(t, "COMMIT", "COMMIT");
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        expect(t, "BEGIN; INSERT INTO kv VALUES (9, '')", "BEGIN\nINSERT 0 1");
        sqltest_run(t, other, others[i]);
        expect(t, "COMMIT",
               "ERROR 40001 could not serialize access: the schema has changed since the "
               "transaction began "
               "Another transaction created, altered or dropped \"kv\".");
    }
    session_close(other);
}

static void schema_change_fails_an_open_block(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);

    expect(t, "BEGIN", "BEGIN");
    expect(t, "INSERT INTO kv VALUES (8, '')", "INSERT 0 1");
    expect_in(t, other, "CREATE INDEX kv_v ON kv (v)", "CREATE INDEX");
    expect(t, "INSERT INTO kv VALUES (9, '')",
           "ERROR 40001 could not serialize access: the schema has changed since the transaction "
           "began Another transaction created, altered or dropped \"kv\".");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect(t, "INSERT INTO kv VALUES (9, '')", "INSERT 0 1");
    session_close(other);
}

/* Time */

static void as_of_sees_rows_and_catalog_of_then(void **state)
{
    struct sqltest *t = *state;
    char sql[200], then[32];

    (void)snprintf(then, sizeof then, "%s", sqltest_run(t, t->s, "SHOW commit_timestamp"));
    then[strcspn(then, "\n")] = 0;
    expect(t, "UPDATE kv SET v = 'later'", "UPDATE 3");
    (void)snprintf(sql, sizeof sql, "SELECT v FROM kv AS OF SYSTEM TIME %s WHERE k = 1", then);
    expect_rows(t, sql, "one");
    expect(t, "DROP TABLE kv", "DROP TABLE");
    expect_rows(t, sql, "one");
    (void)snprintf(sql, sizeof sql, "BEGIN AS OF SYSTEM TIME %s", then);
    expect(t, sql, "BEGIN");
    expect_rows(t, "SELECT v FROM kv WHERE k = 2", "two");
    expect(t, "COMMIT", "COMMIT");
    expect(t, "SELECT * FROM kv AS OF SYSTEM TIME '-1h'",
           "ERROR 42P01 relation \"kv\" does not exist [15]");
    expect(t, "SELECT 1 AS OF SYSTEM TIME '+1h'", "ERROR 22023 AS OF SYSTEM TIME is in the future");
}

/* Extended protocol */

static enum status execute(struct sqltest *t, const char *portal, uint64_t max, bool *suspended,
                           struct err *err)
{
    struct sql_sink sink;

    buf_reset(&t->out);
    return session_execute(t->s, portal, max, SESSION_NEXT_MORE, sqltest_sink(t, &sink), suspended,
                           err);
}

static const char *out_of(struct sqltest *t)
{
    buf_put_u8(&t->out, 0);
    return (const char *)t->out.ptr;
}

static void extended_infers_parameters_and_describes(void **state)
{
    struct sqltest *t = *state;
    const enum sql_type *params;
    const struct column_desc *cols;
    size_t n_params, n_cols;
    struct err err;

    err_clear(&err);
    assert_int_equal(
        session_prepare(t->s, "s", "SELECT v, k + $2 AS n FROM kv WHERE k = $1", NULL, 0, &err),
        ST_OK);
    assert_int_equal(session_describe(t->s, "s", &params, &n_params, &cols, &n_cols, &err), ST_OK);
    assert_int_equal(n_params, 2);
    assert_int_equal(params[0], TYPE_INT8);
    assert_int_equal(params[1], TYPE_INT8);
    assert_int_equal(n_cols, 2);
    assert_string_equal(cols[0].name, "v");
    assert_int_equal(cols[0].column_number, 2);
    assert_string_equal(cols[1].name, "n");
    assert_int_equal(cols[1].table_oid, 0);
    assert_int_equal(session_prepare(t->s, "", "SELECT coalesce($1, $2) IS NULL", NULL, 0, &err),
                     ST_OK);
    assert_int_equal(session_prepare(t->s, "s", "SELECT 1", NULL, 0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DUPLICATE_PREPARED_STATEMENT);
}

static void extended_portal_gives_rows_in_parts(void **state)
{
    struct sqltest *t = *state;
    struct datum params[1] = {{.type = TYPE_INT8, .i = 1}};
    bool suspended;
    struct err err;

    err_clear(&err);
    assert_int_equal(
        session_prepare(t->s, "", "SELECT k FROM kv WHERE k >= $1 ORDER BY k", NULL, 0, &err),
        ST_OK);
    assert_int_equal(session_bind(t->s, "", "", params, 1, &err), ST_OK);
    assert_int_equal(execute(t, "", 2, &suspended, &err), ST_OK);
    assert_true(suspended);
    assert_string_equal(out_of(t), "1\n2\n");
    assert_int_equal(execute(t, "", 2, &suspended, &err), ST_OK);
    assert_false(suspended);
    assert_string_equal(out_of(t), "3\nSELECT 1\n");
    assert_int_equal(session_sync(t->s, NULL, &err), ST_OK);

    assert_int_equal(session_prepare(t->s, "", "UPDATE kv SET v = 'p' RETURNING k", NULL, 0, &err),
                     ST_OK);
    assert_int_equal(session_bind(t->s, "", "", NULL, 0, &err), ST_OK);
    assert_int_equal(execute(t, "", 2, &suspended, &err), ST_OK);
    assert_true(suspended);
    assert_int_equal(execute(t, "", 0, &suspended, &err), ST_OK);
    assert_string_equal(out_of(t), "3\nUPDATE 1\n");
    assert_int_equal(session_sync(t->s, NULL, &err), ST_OK);
}

static void extended_plan_follows_the_schema(void **state)
{
    struct sqltest *t = *state;
    struct datum params[1] = {{.type = TYPE_TEXT, .s = {(const uint8_t *)"two", 3}}};
    const enum sql_type *types;
    const struct column_desc *cols;
    size_t n, n_cols;
    bool suspended;
    struct err err;

    err_clear(&err);
    assert_int_equal(session_prepare(t->s, "q", "SELECT * FROM kv WHERE v = $1", NULL, 0, &err),
                     ST_OK);
    assert_int_equal(session_describe(t->s, "q", &types, &n, &cols, &n_cols, &err), ST_OK);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(session_bind(t->s, "", "q", params, 1, &err), ST_OK);
        assert_int_equal(execute(t, "", 0, &suspended, &err), ST_OK);
        assert_string_equal(out_of(t), "2|two\nSELECT 1\n");
        assert_int_equal(session_sync(t->s, NULL, &err), ST_OK);
        if (i == 0)
            expect(t, "CREATE INDEX kv_v ON kv (v)", "CREATE INDEX");
    }
    expect(t, "DROP TABLE kv; CREATE TABLE kv (v text, k int)", "DROP TABLE\nCREATE TABLE");
    assert_int_equal(session_bind(t->s, "", "q", params, 1, &err), ST_OK);
    assert_int_equal(execute(t, "", 0, &suspended, &err), ST_REJECT);
    assert_string_equal(err.msg, "cached plan must not change result type");
    session_failed(t->s);
}

static void extended_error_fails_the_block_until_rollback(void **state)
{
    struct sqltest *t = *state;
    bool suspended;
    struct err err;

    err_clear(&err);
    expect(t, "BEGIN", "BEGIN");
    assert_int_equal(session_prepare(t->s, "", "SELECT 1 / (k - 1) FROM kv", NULL, 0, &err), ST_OK);
    assert_int_equal(session_bind(t->s, "", "", NULL, 0, &err), ST_OK);
    assert_int_equal(execute(t, "", 0, &suspended, &err), ST_REJECT);
    session_failed(t->s);
    assert_int_equal(session_state(t->s), SESSION_FAILED);
    assert_int_equal(session_prepare(t->s, "", "ROLLBACK", NULL, 0, &err), ST_OK);
    assert_int_equal(session_bind(t->s, "", "", NULL, 0, &err), ST_OK);
    assert_int_equal(execute(t, "", 0, &suspended, &err), ST_OK);
    assert_int_equal(session_state(t->s), SESSION_IDLE);
    assert_int_equal(session_bind(t->s, "", "gone", NULL, 0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_INVALID_SQL_STATEMENT_NAME);
}

static void execute_that_leads_back_to_itself_is_refused(void **state)
{
    static const char *const texts[][2] = {
        {"a", "EXECUTE a"}, {"b", "EXECUTE c"}, {"c", "EXECUTE b"}, {"d", "EXECUTE kv"}};
    struct sqltest *t = *state;
    const enum sql_type *types;
    const struct column_desc *cols;
    size_t n, n_cols;
    bool suspended;
    struct err err;

    for (size_t i = 0; i < 4; i++)
        assert_int_equal(session_prepare(t->s, texts[i][0], texts[i][1], NULL, 0, &err), ST_OK);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(session_describe(t->s, texts[i][0], &types, &n, &cols, &n_cols, &err),
                         ST_REJECT);
        assert_string_equal(err.sqlstate, "54001");
        assert_int_equal(session_bind(t->s, "", texts[i][0], NULL, 0, &err), ST_OK);
        assert_int_equal(execute(t, "", 0, &suspended, &err), ST_REJECT);
        assert_string_equal(err.sqlstate, "54001");
        session_failed(t->s);
    }
    expect(t, "EXECUTE b", "ERROR 54001 stack depth limit exceeded");
    /* One that has an end runs. */
    expect(t, "PREPARE kv AS SELECT v FROM kv WHERE k = 2; EXECUTE d", "PREPARE\ntwo\nSELECT 1");
}

static void parse_that_fails_leaves_no_unnamed_statement(void **state)
{
    struct sqltest *t = *state;
    struct err err;

    assert_int_equal(session_prepare(t->s, "", "SELECT 1", NULL, 0, &err), ST_OK);
    assert_int_equal(session_prepare(t->s, "", "SELEC", NULL, 0, &err), ST_REJECT);
    assert_int_equal(session_bind(t->s, "", "", NULL, 0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "26000");
    assert_int_equal(session_sync(t->s, NULL, &err), ST_OK);
    expect(t, "BEGIN; SELECT 1/0", "BEGIN\nERROR 22012 division by zero");
    assert_int_equal(session_prepare(t->s, "", "SHOW work_mem", NULL, 0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "25P02");
    assert_int_equal(session_prepare(t->s, "", "ROLLBACK", NULL, 0, &err), ST_OK);
}

static void prepare_execute_deallocate_in_text(void **state)
{
    struct sqltest *t = *state;

    expect(t, "PREPARE q(bigint) AS SELECT v FROM kv WHERE k = $1", "PREPARE");
    expect(t, "EXECUTE q(2)", "two\nSELECT 1");
    expect(t, "EXECUTE q(1, 2)",
           "ERROR 42601 wrong number of parameters for prepared statement \"q\" Expected 1 "
           "parameters but "
           "got 2.");
    expect(t, "PREPARE q AS SELECT 1", "ERROR 42P05 prepared statement \"q\" already exists");
    expect(t, "DEALLOCATE q", "DEALLOCATE");
    expect(t, "EXECUTE q(2)", "ERROR 26000 prepared statement \"q\" does not exist");
}

static void violation_names_what_was_violated(void **state)
{
    static const struct {
        const char *sql, *column, *constraint;
    } cases[] = {{"INSERT INTO c VALUES (1, 1)", "", "c_pkey"},
                 {"INSERT INTO c VALUES (2, 1)", "", "c_n_key"},
                 {"INSERT INTO c VALUES (2, NULL)", "n", ""},
                 {"UPDATE c SET n = NULL", "n", ""}};
    struct sqltest *t = *state;
    struct sql_sink sink;
    struct err err;

    expect(t, "CREATE TABLE c (i int PRIMARY KEY, n int NOT NULL UNIQUE, m int)", "CREATE TABLE");
    expect(t, "INSERT INTO c VALUES (1, 1, 1), (3, 3, 1)", "INSERT 0 2");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(session_run(t->s, cases[i].sql, sqltest_sink(t, &sink), &err), ST_REJECT);
        assert_string_equal(err.schema, "public");
        assert_string_equal(err.table, "c");
        assert_string_equal(err.column, cases[i].column);
        assert_string_equal(err.constraint, cases[i].constraint);
    }
}

static void result_columns_none_and_too_many(void **state)
{
    struct sqltest *t = *state;
    const enum sql_type *types;
    const struct column_desc *cols;
    size_t n_types, n_cols;
    char sql[8000] = "SELECT 1", *end = sql + strlen(sql);
    struct err err;

    for (int i = 1; i < 1664; i++)
        end = mempcpy(end, ",1", 3) - 1;
    assert_int_equal(session_prepare(t->s, "", sql, NULL, 0, &err), ST_OK);
    memcpy(end, ",1", 3);
    assert_int_equal(session_prepare(t->s, "", sql, NULL, 0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_TOO_MANY_COLUMNS);
    assert_int_equal(session_prepare(t->s, "", "SELECT FROM kv", NULL, 0, &err), ST_OK);
    assert_int_equal(session_describe(t->s, "", &types, &n_types, &cols, &n_cols, &err), ST_OK);
    assert_int_equal(n_cols, 0);
    assert_non_null(cols);
    assert_int_equal(session_prepare(t->s, "", "DELETE FROM kv", NULL, 0, &err), ST_OK);
    assert_int_equal(session_describe(t->s, "", &types, &n_types, &cols, &n_cols, &err), ST_OK);
    assert_null(cols);
}

/* Settings */

static void settings_set_show_reset(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET statement_timeout = '5s'", "SET");
    expect_rows(t, "SHOW statement_timeout", "5s");
    expect(t, "RESET statement_timeout", "RESET");
    expect_rows(t, "SHOW statement_timeout", "0");
    expect(t, "SET nope = 1", "ERROR 42704 unrecognized configuration parameter \"nope\"");
    expect(t, "SHOW nope", "ERROR 42704 unrecognized configuration parameter \"nope\"");
    expect(t, "SET TIME ZONE 'Mars'",
           "ERROR 22023 invalid value for parameter \"TimeZone\": \"Mars\"");
    expect(t, "SET my.thing = 'x'", "SET");
    expect_rows(t, "SHOW my.thing", "x");
    expect(t, "SET server_version = '9'",
           "ERROR 55P02 parameter \"server_version\" cannot be changed");
}

static void settings_go_back_with_their_transaction(void **state)
{
    struct sqltest *t = *state;

    expect(t, "BEGIN", "BEGIN");
    expect(t, "SET application_name = 'inside'", "SET");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect_rows(t, "SHOW application_name", "");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "SET LOCAL application_name = 'local'", "SET");
    expect_rows(t, "SHOW application_name", "local");
    expect(t, "COMMIT", "COMMIT");
    expect_rows(t, "SHOW application_name", "");
}

static void transaction_age_is_kept_for_a_retry(void **state)
{
    struct sqltest *t = *state;
    char sql[64], age[32];

    expect(t, "BEGIN", "BEGIN");
    expect(t, "ROLLBACK", "ROLLBACK");
    (void)snprintf(age, sizeof age, "%s", sqltest_run(t, t->s, "SHOW transaction_age"));
    age[strcspn(age, "\n")] = 0;
    (void)snprintf(sql, sizeof sql, "SET transaction_age = %s", age);
    expect(t, sql, "SET");
    expect(t, "BEGIN", "BEGIN");
    expect_rows(t, "SHOW transaction_age", age);
    expect(t, "COMMIT", "COMMIT");
}

static void statement_memory_is_bounded(void **state)
{
    struct sqltest *t = *state;
    struct sql_database_options opts = {.space = t->space, .statement_memory = 200000};
    struct sql_database *db;
    struct session_options so = {.user = "small"};
    struct session *s;
    struct err err;

    err_clear(&err);
    assert_int_equal(sql_database_open(&opts, &db, &err), ST_OK);
    assert_int_equal(session_open(db, &so, &s, &err), ST_OK);
    expect_in(t, s, "SELECT count(*) FROM (SELECT DISTINCT g FROM generate_series(1, 100000) g) x",
              "ERROR 53200 out of memory The statement needs more than its 200000 bytes.");
    expect_in(t, s, "SELECT g FROM generate_series(1, 100000) g ORDER BY g DESC LIMIT 1",
              "100000\nSELECT 1");
    session_close(s);
    sql_database_close(db);
}

static void statement_timeout_ends_a_long_one(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET statement_timeout = '10ms'", "SET");
    expect(t, "SELECT count(*) FROM generate_series(1, 100000000000) g",
           "ERROR 57014 canceling statement due to statement timeout");
}

static void statement_timeout_is_heard_within_a_row(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET statement_timeout = '10ms'", "SET");
    expect(t, "SELECT count(md5(repeat(g::text, 1000000))) FROM generate_series(1, 50) g",
           "ERROR 57014 canceling statement due to statement timeout");
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(setting_works_or_is_refused),
        CASE(read_only_by_default_holds_everywhere),
        CASE(time_zone_is_the_sessions),
        CASE(pools_clean_up),
        CASE(block_failed_ignores_until_rollback),
        CASE(block_warnings_as_postgresql),
        CASE(block_read_only_is_one_snapshot),
        CASE(block_that_lost_a_race_gets_40001),
        CASE(statement_alone_is_retried_after_40001),
        CASE(several_statements_are_one_transaction),
        CASE(text_is_one_snapshot),
        CASE(text_that_writes_loses_to_others),
        CASE(block_may_become_read_only),
        CASE(text_may_override_read_only_default),
        CASE(locking_select_alone_reads_and_locks),
        CASE(schema_change_elsewhere_leaves_a_block_alone),
        CASE(schema_change_fails_an_open_block),
        CASE(as_of_sees_rows_and_catalog_of_then),
        CASE(extended_infers_parameters_and_describes),
        CASE(extended_portal_gives_rows_in_parts),
        CASE(extended_plan_follows_the_schema),
        CASE(extended_error_fails_the_block_until_rollback),
        CASE(prepare_execute_deallocate_in_text),
        CASE(execute_that_leads_back_to_itself_is_refused),
        CASE(parse_that_fails_leaves_no_unnamed_statement),
        CASE(violation_names_what_was_violated),
        CASE(result_columns_none_and_too_many),
        CASE(settings_set_show_reset),
        CASE(settings_go_back_with_their_transaction),
        CASE(transaction_age_is_kept_for_a_retry),
        CASE(statement_memory_is_bounded),
        CASE(statement_timeout_ends_a_long_one),
        CASE(statement_timeout_is_heard_within_a_row),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
