/* Savepoints: portals, lost transactions, and random blocks against a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/rng.h"
#include "tests/unit/sql/sqltest.h"

#define FAILED                                                                               \
    "ERROR 25P02 current transaction is aborted, commands ignored until end of transaction " \
    "block"
#define LOST                                                                                       \
    "ERROR 40001 could not serialize access: the transaction was aborted with its savepoints and " \
    "must be retried from the start"

static int set_up(void **state)
{
    static struct sqltest t;

    sqltest_open(&t);
    expect(&t, "CREATE TABLE kv (k int PRIMARY KEY, v int UNIQUE)", "CREATE TABLE");
    expect(&t, "INSERT INTO kv VALUES (1, 1), (2, 2), (3, 3)", "INSERT 0 3");
    *state = &t;
    return 0;
}

static int tear_down(void **state)
{
    sqltest_close(*state);
    return 0;
}

/* Extended protocol */

static const char *ended(struct sqltest *t, enum status st, const struct err *err)
{
    char line[300];

    if (st != ST_OK) {
        (void)snprintf(line, sizeof line, "ERROR %s", err->sqlstate);
        buf_put(&t->out, line, strlen(line));
    }
    buf_put_u8(&t->out, 0);
    return (const char *)t->out.ptr;
}

static void bind(struct sqltest *t, const char *portal, const char *sql)
{
    struct err err;

    assert_int_equal(session_prepare(t->s, "", sql, NULL, 0, &err), ST_OK);
    assert_int_equal(session_bind(t->s, portal, "", NULL, 0, &err), ST_OK);
}

static const char *execute(struct sqltest *t, const char *portal, uint64_t max)
{
    struct sql_sink sink;
    struct err err;
    bool suspended;
    enum status st;

    buf_reset(&t->out);
    st = session_execute(t->s, portal, max, SESSION_NEXT_MORE, sqltest_sink(t, &sink), &suspended,
                         &err);
    if (st != ST_OK)
        session_failed(t->s);
    return ended(t, st, &err);
}

static void portal_older_than_the_savepoint_goes_on(void **state)
{
    struct sqltest *t = *state;
    struct err err;

    expect(t, "BEGIN; UPDATE kv SET v = 30 WHERE k = 3", "BEGIN\nUPDATE 1");
    bind(t, "old", "SELECT k, v FROM kv ORDER BY k");
    assert_string_equal(execute(t, "old", 1), "1|1\n");
    bind(t, "breaks", "SELECT 1 / (k - 2) FROM kv ORDER BY k");
    assert_string_equal(execute(t, "breaks", 1), "-1\n");
    bind(t, "", "SAVEPOINT a");
    assert_string_equal(execute(t, "", 0), "SAVEPOINT\n");
    expect(t, "UPDATE kv SET v = v + 100", "UPDATE 3");
    bind(t, "young", "SELECT k FROM kv ORDER BY k");
    assert_string_equal(execute(t, "young", 1), "1\n");
    assert_string_equal(execute(t, "old", 1), "2|2\n");
    assert_string_equal(execute(t, "breaks", 1), "ERROR 22012");
    assert_int_equal(session_state(t->s), SESSION_FAILED);
    assert_string_equal(execute(t, "old", 1), "ERROR 25P02");
    bind(t, "back", "ROLLBACK TO a");
    assert_string_equal(execute(t, "back", 0), "ROLLBACK\n");
    assert_int_equal(session_state(t->s), SESSION_IN_TXN);
    assert_string_equal(execute(t, "old", 0), "3|30\nSELECT 1\n");
    assert_string_equal(execute(t, "young", 1), "ERROR 34000");
    expect(t, "ROLLBACK TO a", "ROLLBACK");
    assert_string_equal(execute(t, "back", 0), "ERROR 34000");
    expect(t, "ROLLBACK TO a", "ROLLBACK");
    assert_string_equal(execute(t, "breaks", 1), "ERROR 55000");
    expect(t, "ROLLBACK TO a; COMMIT", "ROLLBACK\nCOMMIT");
    assert_int_equal(session_sync(t->s, NULL, &err), ST_OK);
    expect_rows(t, "SELECT v FROM kv ORDER BY k", "1\n2\n30");
}

/* Transactions that are lost: here by a schema change. */

static void change_schema(struct sqltest *t)
{
    struct session *other = sqltest_session(t);

    expect_in(t, other, "ALTER TABLE kv ADD x int; ALTER TABLE kv DROP x",
              "ALTER TABLE\nALTER TABLE");
    session_close(other);
}

static void lost_transaction_does_not_come_back(void **state)
{
    struct sqltest *t = *state;

    expect(t, "BEGIN; DELETE FROM kv WHERE k = 1; SAVEPOINT a", "BEGIN\nDELETE 1\nSAVEPOINT");
    change_schema(t);
    expect(t, "SELECT 1",
           "ERROR 40001 could not serialize access: the schema has changed since the transaction "
           "began Another transaction created, altered or dropped \"kv\".");
    expect(t, "SELECT 1", FAILED);
    expect(t, "ROLLBACK TO a", LOST);
    expect(t, "ROLLBACK TO b", "ERROR 3B001 savepoint \"b\" does not exist");
    expect(t, "RELEASE a", FAILED);
    expect(t, "ROLLBACK TO a", LOST);
    expect(t, "COMMIT", "ROLLBACK");
    expect_rows(t, "SELECT count(*) FROM kv", "3");
}

static void savepoint_set_first_begins_anew(void **state)
{
    struct sqltest *t = *state;

    expect(t, "BEGIN; SET LOCAL work_mem = '1MB'; SAVEPOINT a; SAVEPOINT b; DELETE FROM kv",
           "BEGIN\nSET\nSAVEPOINT\nSAVEPOINT\nDELETE 3");
    change_schema(t);
    expect(t, "SELECT 1",
           "ERROR 40001 could not serialize access: the schema has changed since the transaction "
           "began Another transaction created, altered or dropped \"kv\".");
    expect(t, "ROLLBACK TO b; SHOW work_mem", "ROLLBACK\n1MB\nSHOW");
    expect(t, "DELETE FROM kv WHERE k = 1; RELEASE b", "DELETE 1\nRELEASE");
    change_schema(t);
    expect(t, "SELECT 1",
           "ERROR 40001 could not serialize access: the schema has changed since the transaction "
           "began Another transaction created, altered or dropped \"kv\".");
    expect(t, "ROLLBACK TO a; DELETE FROM kv WHERE k = 2; RELEASE a; COMMIT",
           "ROLLBACK\nDELETE 1\nRELEASE\nCOMMIT");
    expect_rows(t, "SELECT k FROM kv ORDER BY k", "1\n3");
}

/* Its client would ask for the outcome of the transaction that it knows. */
static void named_transaction_does_not_begin_anew(void **state)
{
    struct sqltest *t = *state;

    expect(t, "BEGIN; SAVEPOINT a", "BEGIN\nSAVEPOINT");
    (void)sqltest_run(t, t->s, "SHOW transaction_id; SELECT FROM kv");
    change_schema(t);
    expect(t, "SELECT 1",
           "ERROR 40001 could not serialize access: the schema has changed since the transaction "
           "began Another transaction created, altered or dropped \"kv\".");
    expect(t, "ROLLBACK TO a", LOST);
    expect(t, "ROLLBACK", "ROLLBACK");
}

static void savepoints_have_a_limit(void **state)
{
    struct sqltest *t = *state;
    struct err err;

    expect(t, "BEGIN", "BEGIN");
    for (int i = 0; i < 100000; i++)
        assert_int_equal(session_run(t->s, "SAVEPOINT a", &(struct sql_sink){0}, &err), ST_OK);
    expect(t, "SAVEPOINT a",
           "ERROR 54000 cannot have more than 100000 savepoints in a transaction");
    expect(t, "ROLLBACK TO a; COMMIT", "ROLLBACK\nCOMMIT");
}

/* Random blocks */

enum { KEYS = 6, VALUES = 8, NAMES = 3, DEPTH = 12, BLOCKS = 1000 };

struct rows {
    int v[KEYS]; /* 0: no such row */
};

struct block {
    struct rows now, marks[DEPTH];
    int names[DEPTH];
    int n;
    bool failed;
};

static bool is_taken(const struct rows *r, int v, int but)
{
    for (int k = 0; k < KEYS; k++) {
        if (k != but && r->v[k] == v)
            return true;
    }
    return false;
}

static int find(const struct block *b, int name)
{
    int i = b->n - 1;

    while (i >= 0 && b->names[i] != name)
        i--;
    return i;
}

/* Runs a random statement; what must come of it is in `want`. */
static void statement(struct block *b, struct rng *r, char *sql, size_t size, const char **want)
{
    int k = (int)(rng_next(r) % KEYS), v = (int)(rng_next(r) % VALUES) + 1;
    int name = (int)(rng_next(r) % NAMES), at = find(b, name);
    unsigned what = (unsigned)(rng_next(r) % 12);

    if (what < 3) {
        (void)snprintf(sql, size, "INSERT INTO m VALUES (%d, %d)", k, v);
        *want = b->now.v[k] != 0 || is_taken(&b->now, v, k) ? "ERROR 23505" : "INSERT 0 1";
        if (!b->failed && (*want)[0] == 'I')
            b->now.v[k] = v;
    } else if (what < 6) {
        (void)snprintf(sql, size, "UPDATE m SET v = %d WHERE k = %d", v, k);
        *want = b->now.v[k] == 0          ? "UPDATE 0"
                : is_taken(&b->now, v, k) ? "ERROR 23505"
                                          : "UPDATE 1";
        if (!b->failed && strcmp(*want, "UPDATE 1") == 0)
            b->now.v[k] = v;
    } else if (what < 7) {
        (void)snprintf(sql, size, "DELETE FROM m WHERE k = %d", k);
        *want = b->now.v[k] == 0 ? "DELETE 0" : "DELETE 1";
        if (!b->failed)
            b->now.v[k] = 0;
    } else if (what < 9 && b->n < DEPTH) {
        (void)snprintf(sql, size, "SAVEPOINT s%d", name);
        *want = "SAVEPOINT";
        if (!b->failed) {
            b->names[b->n] = name;
            b->marks[b->n++] = b->now;
        }
    } else if (what == 9) {
        (void)snprintf(sql, size, "RELEASE s%d", name);
        *want = at < 0 ? "ERROR 3B001" : "RELEASE";
        if (!b->failed && at >= 0)
            b->n = at;
    } else {
        (void)snprintf(sql, size, "ROLLBACK TO s%d", name);
        *want = at < 0 ? "ERROR 3B001" : "ROLLBACK";
        if (at >= 0) {
            b->now = b->marks[at];
            b->n = at + 1;
            b->failed = false;
        }
        return;
    }
    if (b->failed)
        *want = "ERROR 25P02";
}

static void check_rows(struct sqltest *t, const struct rows *want, bool temporary)
{
    char text[KEYS * 8] = "";
    size_t n = 0;

    for (int k = 0; k < KEYS; k++) {
        if (want->v[k] != 0)
            n += (size_t)snprintf(text + n, sizeof text - n, "%s%d|%d", n == 0 ? "" : "\n", k,
                                  want->v[k]);
    }
    expect_rows(t, "SELECT * FROM m ORDER BY k", text);
    if (temporary) /* by its second index: nobody else can check it */
        expect_rows(
            t,
            "SELECT count(*) FROM m a WHERE NOT EXISTS (SELECT FROM m b WHERE b.v = a.v AND b.k "
            "= a.k)",
            "0");
    else
        expect_rows(t, "CHECK TABLE m", "");
}

static void blocks_agree_with_an_array(struct sqltest *t, bool temporary)
{
    struct rows rows = {0};
    struct rng r;

    rng_seed(&r, 1);
    expect(t,
           temporary ? "CREATE TEMP TABLE m (k int PRIMARY KEY, v int UNIQUE)"
                     : "CREATE TABLE m (k int PRIMARY KEY, v int UNIQUE)",
           "CREATE TABLE");
    for (int i = 0; i < BLOCKS; i++) {
        struct block b = {.now = rows};

        expect(t, "BEGIN", "BEGIN");
        for (uint64_t n = rng_next(&r) % 20; n > 0; n--) {
            const char *want, *got;
            char sql[80];

            statement(&b, &r, sql, sizeof sql, &want);
            got = sqltest_run(t, t->s, sql);
            if (strncmp(got, want, strlen(want)) != 0)
                fail_msg("block %d, %s: %s, not %s", i, sql, got, want);
            b.failed |= want[0] == 'E';
        }
        expect(t, "COMMIT", b.failed ? "ROLLBACK" : "COMMIT");
        if (!b.failed)
            rows = b.now;
        check_rows(t, &rows, temporary);
    }
}

static void random_blocks_agree_with_an_array(void **state)
{
    blocks_agree_with_an_array(*state, false);
}

static void random_blocks_on_a_temporary_table_agree_with_an_array(void **state)
{
    blocks_agree_with_an_array(*state, true);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(portal_older_than_the_savepoint_goes_on),
        CASE(lost_transaction_does_not_come_back),
        CASE(savepoint_set_first_begins_anew),
        CASE(named_transaction_does_not_begin_anew),
        CASE(savepoints_have_a_limit),
        CASE(random_blocks_agree_with_an_array),
        CASE(random_blocks_on_a_temporary_table_agree_with_an_array),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
