/* Indexes made while rows change, and kept right by every kind of write. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/change.h"
#include "sql/sysviews/virtual_pg.h"
#include "tests/unit/sql/sqltest.h"

static void check_index(struct sqltest *t)
{
    expect(t, "CHECK TABLE w", "CHECK TABLE");
}

static void index_on_rows_is_filled_and_public(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g, nullif(g % 7, 0) FROM generate_series(1, 1700) g",
           "INSERT 0 1700");
    expect(t, "CREATE INDEX w_a ON w (a)", "CREATE INDEX");
    expect_rows(t, "EXPLAIN (COSTS OFF) SELECT k FROM w WHERE a = 3",
                "Index Only Scan using w_a on w\n  Index Cond: (a = 3)");
    expect_rows(t, "SELECT state FROM meridian.indexes WHERE index_name = 'w_a'", "public");
    check_index(t);
}

static void index_unique_with_duplicates_is_taken_out_again(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g, g % 1000 FROM generate_series(1, 1200) g", "INSERT 0 1200");
    expect(t, "CREATE UNIQUE INDEX w_a ON w (a)",
           "ERROR 23505 could not create unique index \"w_a\" Key (a)=(1) is duplicated.");
    expect_rows(t, "SELECT index_name FROM meridian.indexes", "w_pkey");
    expect(t, "INSERT INTO w VALUES (5000, 1)", "INSERT 0 1");
    expect(t, "DELETE FROM w WHERE k > 999", "DELETE 202");
    expect(t, "CREATE UNIQUE INDEX w_a ON w (a)", "CREATE INDEX");
    check_index(t);
}

static void index_is_made_by_a_job(void **state)
{
    struct sqltest *t = *state;
    struct sql_sink sink;
    struct err err;

    expect(t, "CREATE TABLE w (id INT PRIMARY KEY, a INT)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g, g / 2 FROM generate_series(1, 1200) g", "INSERT 0 1200");
    expect(t, "CREATE INDEX w_a ON w (a)", "CREATE INDEX");
    expect(t, "CREATE UNIQUE INDEX ON w (a)",
           "ERROR 23505 could not create unique index \"w_a_idx\" Key (a)=(1) is duplicated.");
    /* The names have come through the job's row. */
    assert_int_equal(
        session_run(t->s, "CREATE UNIQUE INDEX u ON w (a)", sqltest_sink(t, &sink), &err),
        ST_REJECT);
    assert_string_equal(err.schema, "public");
    assert_string_equal(err.table, "w");
    assert_string_equal(err.constraint, "u");
    expect_rows(t,
                "SELECT job_id, kind, what, state, done, node, error FROM meridian.jobs "
                "WHERE job_id < 3",
                "1|index build|index w_a on w|done|1200|~|~\n"
                "2|index build|index w_a_idx on w|failed|0|~|"
                "could not create unique index \"w_a_idx\"");
    expect(t, "PAUSE JOB 1", "ERROR 55000 job 1 cannot be paused: it is done");
    expect(t, "resume job 2", "ERROR 55000 job 2 cannot be resumed: it is failed");
    expect(t, "CANCEL JOB 99", "ERROR 42704 job 99 does not exist");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "CANCEL JOB 1", "ERROR 25001 CANCEL JOB cannot run inside a transaction block");
    expect(t, "ROLLBACK", "ROLLBACK");
}

static void *run_jobs(void *jobs)
{
    jobs_run(jobs);
    return NULL;
}

/* As servers without jobs left it when they were killed. */
static void index_left_half_made_gets_a_job(void **state)
{
    struct sqltest *t = *state;
    struct txn_options rw = {.mode = TXN_READ_WRITE};
    struct catalog *c;
    struct table *copy;
    struct txn *x;
    struct err err;
    struct catalog_cache *cache = catalog_cache_new(t->space, NULL, &system_views);
    static const char public[] = "SELECT state FROM meridian.indexes WHERE index_name = 'w_a'";
    int64_t deadline = mono_now() + 10 * (int64_t)NS_PER_S;
    pthread_t runner;

    expect(t, "CREATE TABLE w (id INT PRIMARY KEY, a INT)", "CREATE TABLE");
    expect(t, "CREATE INDEX w_a ON w (a)", "CREATE INDEX");
    expect(t, "INSERT INTO w SELECT g, g FROM generate_series(1, 10) g", "INSERT 0 10");
    assert_int_equal(txn_begin(t->space, &rw, &x, &err), ST_OK);
    assert_int_equal(catalog_load(x, TXN_LOCK_SHARED, &system_views, &c, &err), ST_OK);
    copy = (struct table *)(uintptr_t)catalog_table(c, "w"); /* a snapshot of our own */
    ((struct index *)(uintptr_t)&copy->indexes[1])->state = INDEX_WRITE_ONLY;
    assert_int_equal(catalog_put_table(x, copy, &err), ST_OK);
    assert_int_equal(catalog_seal(cache, t->space, x, NULL, &err), ST_OK);
    assert_int_equal(txn_commit_wait(x, NULL, &err), ST_OK);
    txn_free(x);
    catalog_unref(c);
    catalog_cache_free(cache);
    expect_rows(t, public, "write only");
    expect(t, "ALTER TABLE w ALTER a TYPE text",
           "ERROR 55006 index \"w_a\" of table \"w\" is being built");

    sqltest_restart(t);
    ASSERT(pthread_create(&runner, NULL, run_jobs, t->jobs) == 0);
    t->tags = false;
    while (strcmp(sqltest_run(t, t->s, public), "public") != 0 && mono_now() < deadline)
        mono_sleep_until(mono_now() + NS_PER_MS);
    t->tags = true;
    jobs_stop(t->jobs);
    pthread_join(runner, NULL);
    expect_rows(t, public, "public");
    expect_rows(t, "SELECT what, state, done FROM meridian.jobs WHERE job_id > 1",
                "remove incomplete indexes|done|0\nindex w_a on w|done|10");
}

/* The words are no keywords elsewhere. */
static void index_jobs_take_no_names(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE job (cancel INT PRIMARY KEY, pause INT, resume INT)", "CREATE TABLE");
    expect(t, "INSERT INTO job (cancel, pause) VALUES (1, 2)", "INSERT 0 1");
    expect_rows(t, "SELECT cancel, pause resume FROM job cancel", "1|2");
    expect(t, "pause it", "ERROR 42601 syntax error at end of input [9]");
    expect(t, "pause work 1", "ERROR 42601 syntax error at or near \"work\" [7]");
    expect(t, "stop job 1", "ERROR 42601 syntax error at or near \"stop\" [1]");
}

static void index_of_an_added_constraint_is_kept(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int)", "CREATE TABLE");
    expect(t, "INSERT INTO w VALUES (1, 1)", "INSERT 0 1");
    expect(t, "ALTER TABLE w ADD UNIQUE (a)", "ALTER TABLE");
    expect(t, "INSERT INTO w VALUES (2, 1)",
           "ERROR 23505 duplicate key value violates unique constraint \"w_a_key\" Key (a)=(1) "
           "already "
           "exists.");
    expect(
        t, "DROP INDEX w_a_key",
        "ERROR 2BP01 cannot drop index w_a_key because constraint w_a_key on table w requires it");
    check_index(t);
}

static void index_follows_the_spelling_of_the_primary_key(void **state)
{
    static const char *const keys[][3] = {{"citext", "readme", "README"},
                                          {"numeric", "1.0", "1.00"},
                                          {"float8", "0", "-0"},
                                          {"interval", "1 day", "24:00:00"},
                                          {"jsonb", "1", "1.0"},
                                          {"numeric[]", "{1}", "{1.0}"},
                                          {"numrange", "[1,2)", "[1.0,2)"},
                                          {"bpchar", "a", "a "}};
    struct sqltest *t = *state;
    char sql[512];

    t->tags = false;
    expect(t, "CREATE EXTENSION citext", "");
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        snprintf(sql, sizeof sql,
                 "CREATE TABLE w (id %s PRIMARY KEY, u int UNIQUE, v int, n int);"
                 "CREATE INDEX ON w (v); INSERT INTO w VALUES ('%s', 1, 1, 0);"
                 "UPDATE w SET id = '%s'",
                 keys[i][0], keys[i][1], keys[i][2]);
        expect(t, sql, "");
        expect(t, "SELECT id FROM w WHERE u = 1", keys[i][2]);
        expect(t, "SELECT id FROM w WHERE v = 1", keys[i][2]);
        snprintf(sql, sizeof sql,
                 "INSERT INTO w VALUES ('%s') ON CONFLICT (id) DO UPDATE SET id = excluded.id",
                 keys[i][1]);
        expect(t, sql, "");
        expect(t, "SELECT id FROM w WHERE u = 1", keys[i][1]);
        expect(t, "CHECK TABLE w", "");
        expect(t, "DROP TABLE w", "");
    }
}

static void index_follows_every_write(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int)", "CREATE TABLE");
    expect(t, "CREATE INDEX w_a ON w (a)", "CREATE INDEX");
    expect(t, "INSERT INTO w SELECT g, g FROM generate_series(1, 50) g", "INSERT 0 50");
    expect(t, "UPDATE w SET a = a + 100 WHERE k % 2 = 0", "UPDATE 25");
    expect(t, "UPDATE w SET a = NULL WHERE k % 5 = 0", "UPDATE 10");
    expect(t, "UPDATE w SET k = k + 1000 WHERE k % 3 = 0", "UPDATE 16");
    expect(t, "DELETE FROM w WHERE a BETWEEN 10 AND 110", "DELETE 20");
    expect(t, "INSERT INTO w VALUES (1, 7) ON CONFLICT (k) DO UPDATE SET a = 99", "INSERT 0 1");
    check_index(t);
    expect_rows(t, "SELECT k FROM w WHERE a = 99", "1");
}

/* A writer beside the making of the index. */
struct writer {
    struct sqltest *t;
    struct session *s;
    bool stop;
    int n;
};

static bool no_row(void *arg, const struct datum *values, size_t n)
{
    (void)arg;
    (void)values;
    return n > 0;
}

static void *write_rows(void *arg)
{
    struct writer *w = arg;
    const struct sql_sink sink = {.row = no_row};
    char sql[100];
    struct err err;

    for (int i = 0; !__atomic_load_n(&w->stop, __ATOMIC_RELAXED); i++) {
        int k = i * 37 % 2000;

        if (i % 3 == 0)
            (void)snprintf(sql, sizeof sql, "DELETE FROM w WHERE k = %d", k);
        else
            (void)snprintf(sql, sizeof sql,
                           "INSERT INTO w VALUES (%d, %d) ON CONFLICT (k) DO UPDATE SET a = %d", k,
                           i, i);
        err_clear(&err);
        if (session_run(w->s, sql, &sink, &err) == ST_OK)
            __atomic_add_fetch(&w->n, 1, __ATOMIC_RELAXED);
        /* The key space in memory is optimistic: without a pace the writer would starve the backfill. */
        mono_sleep_until(mono_now() + 200 * NS_PER_US);
    }
    return NULL;
}

static void index_made_under_writes_misses_nothing(void **state)
{
    struct sqltest *t = *state;
    struct writer w = {.t = t};
    pthread_t thread;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g, g FROM generate_series(0, 1999) g", "INSERT 0 2000");
    w.s = sqltest_session(t);
    assert_int_equal(pthread_create(&thread, NULL, write_rows, &w), 0);
    /* Three times with writes in between; on a busy machine the writer may not get a turn each time. */
    for (int built = 0; built < 3;) {
        int before = __atomic_load_n(&w.n, __ATOMIC_RELAXED);

        expect(t, "CREATE INDEX w_a ON w (a)", "CREATE INDEX");
        built += __atomic_load_n(&w.n, __ATOMIC_RELAXED) > before;
        if (built < 3)
            expect(t, "DROP INDEX w_a", "DROP INDEX");
    }
    __atomic_store_n(&w.stop, true, __ATOMIC_RELAXED);
    assert_int_equal(pthread_join(thread, NULL), 0);
    check_index(t);
    session_close(w.s);
}

/* Statements at one moment of the making of a unique index: after the nth commit of it. */
struct meddler {
    struct sqltest out;
    struct session *s;
    const char *sql;
    int at;
    int n;
};

static void meddle(void *arg)
{
    struct meddler *m = arg;

    if (++m->n == m->at)
        (void)sqltest_run(&m->out, m->s, m->sql);
}

/* What is unique, and a query for what is doubled. */
struct unique {
    const char *over, *doubled;
};

static void unique_index_under(struct sqltest *t, const struct unique *u, const char *before,
                               const char *sql, int at)
{
    struct meddler m = {.s = sqltest_session(t), .sql = sql, .at = at};
    char made[256], create[100];

    (void)snprintf(create, sizeof create, "CREATE UNIQUE INDEX w_a ON w %s", u->over);
    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a numeric, b int)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g, g, 0 FROM generate_series(1, 2000) g", "INSERT 0 2000");
    (void)sqltest_run(t, t->s, before);
    memspace_after_commit(t->space, meddle, &m);
    (void)snprintf(made, sizeof made, "%s", sqltest_run(t, t->s, create));
    memspace_after_commit(t->space, NULL, NULL);
    assert_true(m.n >= at);
    if (strstr(made, "CREATE INDEX") != NULL) {
        expect(t, "CHECK TABLE w", "CHECK TABLE");
        expect_rows(t, u->doubled, "");
    } else {
        assert_non_null(strstr(made, "ERROR 23505 could not create unique index"));
        expect_rows(t, "SELECT count(*) FROM meridian.indexes", "1");
    }
    session_close(m.s);
    buf_fini(&m.out.out);
    expect(t, "DROP TABLE w", "DROP TABLE");
}

static void index_unique_made_under_duplicates_knows_every_row(void **state)
{
    static const struct unique over[] = {
        {"(a)", "SELECT a FROM w GROUP BY a HAVING count(a) > 1"},
        {"((a * 2)) INCLUDE (k, b) WHERE b = 0",
         "SELECT a FROM w WHERE b = 0 GROUP BY a HAVING count(a) > 1"}};
    static const struct {
        const char *before, *meanwhile;
    } cases[] = {
        {"", "INSERT INTO w VALUES (5000, 1900, 0); DELETE FROM w WHERE k = 1900"},
        {"", "BEGIN; INSERT INTO w VALUES (5000, 7, 0); DELETE FROM w WHERE k = 7; COMMIT"},
        {"UPDATE w SET a = -7 WHERE k IN (1, 2000)", "DELETE FROM w WHERE k = 2000"},
        {"UPDATE w SET a = -7 WHERE k IN (1, 2000)", "DELETE FROM w WHERE k = 1"},
        {"UPDATE w SET a = -7 WHERE k IN (1, 2000)", "UPDATE w SET a = 9999 WHERE k = 2000"},
        {"UPDATE w SET a = -7 WHERE k IN (1, 2000)", "UPDATE w SET a = NULL WHERE k = 2000"},
        {"", "INSERT INTO w VALUES (0, 1990, 0)"},
        {"", "INSERT INTO w VALUES (0, 1990, 0); UPDATE w SET k = -5 WHERE k = 1990"},
        {"", "INSERT INTO w VALUES (0, 1990, 0); UPDATE w SET a = 1990.0 WHERE k = 1990;"
             "UPDATE w SET b = 1 WHERE k = 1990; DELETE FROM w WHERE k = 1990"},
        {"", "UPDATE w SET k = k - 3000 WHERE k > 1500"},
        {"", "UPDATE w SET k = 3000 - k, a = 6000 - a"},
        {"UPDATE w SET a = NULL WHERE k % 3 = 0", "UPDATE w SET a = k WHERE k % 3 = 0"},
        {"", "INSERT INTO w VALUES (1990, 5, 5) ON CONFLICT (k) DO UPDATE SET k = -1, a = -1"},
        {"", "INSERT INTO w SELECT k + 5000, a, 0 FROM w; DELETE FROM w WHERE k < 4000"},
        {"UPDATE w SET b = 1 WHERE k % 2 = 0", "UPDATE w SET b = 1 - b"},
        {"UPDATE w SET a = 5, b = 1 WHERE k = 1990", "UPDATE w SET b = 0 WHERE k = 1990"},
        {"UPDATE w SET a = 5 WHERE k = 1990", "UPDATE w SET b = 1 WHERE k IN (5, 1990)"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (int at = 1; at <= 5; at++) {
#ifdef MRD_SANITIZED /* each case at one moment, and each moment in some cases */
            if (at != (int)(1 + i % 5))
                continue;
#endif
            unique_index_under(*state, &over[0], cases[i].before, cases[i].meanwhile, at);
            if (at % 2 == 0)
                unique_index_under(*state, &over[1], cases[i].before, cases[i].meanwhile, at);
        }
    }
}

/* Rows behind entries are read many at once: they come in the order of the index all the same, with own writes. */
static void index_rows_come_in_its_order(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int, b int, c text)", "CREATE TABLE");
    expect(t, "CREATE INDEX w_ab ON w (a, b)", "CREATE INDEX");
    expect(
        t,
        "INSERT INTO w SELECT g, g % 3, (g * 7919) % 1009, 'c' || g FROM generate_series(1, 900) g",
        "INSERT 0 900");
    expect_rows(t, "EXPLAIN (COSTS OFF) SELECT c FROM w WHERE a = 1 ORDER BY b LIMIT 4",
                "Limit\n  ->  Index Scan using w_ab on w\n        Index Cond: (a = 1)");
    for (int reverse = 0; reverse < 2; reverse++) {
        char sql[256], by_table[4096];

        for (int limit = 1; limit < 400; limit = limit * 3 + 1) {
            (void)snprintf(
                sql, sizeof sql,
                "SELECT string_agg(c, ',' ORDER BY b%s) FROM (SELECT b, c FROM w WHERE a "
                "+ 0 = 1 ORDER BY b%s LIMIT %d) x",
                reverse ? " DESC" : "", reverse ? " DESC" : "", limit);
            (void)snprintf(by_table, sizeof by_table, "%s", sqltest_run(t, t->s, sql));
            (void)snprintf(sql, sizeof sql,
                           "SELECT string_agg(c, ',') FROM (SELECT c FROM w WHERE a = 1 ORDER BY "
                           "b%s LIMIT %d) x",
                           reverse ? " DESC" : "", limit);
            assert_string_equal(sqltest_run(t, t->s, sql), by_table);
        }
    }
    expect(t, "BEGIN", "BEGIN");
    expect(t, "UPDATE w SET c = 'own' WHERE a = 1 AND b < 100", "UPDATE 29");
    expect(t, "DELETE FROM w WHERE a = 1 AND b >= 100 AND b < 990", "DELETE 266");
    expect_rows(t, "SELECT count(*), count(nullif(c, 'own')) FROM w WHERE a = 1", "34|5");
    expect_rows(t, "SELECT min(c), max(c), count(*) FROM w WHERE a = 1 AND b < 100", "own|own|29");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect_rows(t, "SELECT count(c) FROM w WHERE a = 1", "300");
}

/* What an entry holds is asked of the entry: rows that fail are never fetched. */
static void index_filters_entries_before_rows(void **state)
{
    struct sqltest *t = *state;
    uint64_t gets;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int, b int, c text)", "CREATE TABLE");
    expect(t, "CREATE INDEX w_ab ON w (a, b)", "CREATE INDEX");
    expect(t, "INSERT INTO w SELECT g, g % 3, g % 100, 'c' || g FROM generate_series(1, 900) g",
           "INSERT 0 900");
    gets = memspace_stats(t->space).gets;
    expect_rows(t, "SELECT count(c) FROM w WHERE a = 1 AND b % 50 = 7", "6");
    assert_int_equal(memspace_stats(t->space).gets - gets, 6);
    /* The second condition looks at the row, the third comes after it. */
    gets = memspace_stats(t->space).gets;
    expect_rows(t, "SELECT count(*) FROM w WHERE a = 1 AND b % 50 = 7 AND c <> 'c7' AND k > 0",
                "5");
    assert_int_equal(memspace_stats(t->space).gets - gets, 6);
    expect(t, "BEGIN", "BEGIN");
    expect(t, "UPDATE w SET b = 57 WHERE a = 1 AND b = 58", "UPDATE 3");
    expect_rows(t, "SELECT count(c) FROM w WHERE a = 1 AND b % 50 = 7", "9");
    expect_rows(t, "SELECT count(*) FROM w WHERE b % 50 = 7 AND c LIKE 'c%'", "21");
    expect(t, "ROLLBACK", "ROLLBACK");
}

/* Filters run ahead of what is asked for; an error in one counts only if its row is reached. */
static void filter_fails_where_its_row_is_reached(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, a int)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g, 40 - g FROM generate_series(1, 100) g", "INSERT 0 100");
    expect_rows(t, "SELECT k FROM w WHERE 76 / a > 2 ORDER BY k LIMIT 3", "15\n16\n17");
    expect_rows(t, "SELECT k FROM w WHERE a <> 0 AND 76 / a > 35 ORDER BY k", "38\n39");
    expect(t, "SELECT k FROM w WHERE 76 / a > 35 ORDER BY k",
           "38\n39\nERROR 22012 division by zero");
    expect_rows(t, "SELECT count(*) FROM w WHERE random() >= 0 AND a > 0", "39");
    expect_rows(
        t,
        "SELECT count(*) FROM generate_series(1, 3) g, LATERAL (SELECT k FROM w WHERE a % 10 "
        "= g) x",
        "12");
}

static void keys_in_a_list_are_found_once_each(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (k int PRIMARY KEY, u int UNIQUE, c text)", "CREATE TABLE");
    expect(t, "INSERT INTO w SELECT g * 2, g * 3, 'c' || g FROM generate_series(1, 200) g",
           "INSERT 0 200");
    expect_rows(t, "SELECT c FROM w WHERE k IN (8, 3, 2, 8, 400, 6, 401, 4) ORDER BY k",
                "c1\nc2\nc3\nc4\nc200");
    expect_rows(t, "SELECT c FROM w WHERE k IN (8, 3, 2, 8, 400, 6, 401, 4) ORDER BY k DESC",
                "c200\nc4\nc3\nc2\nc1");
    expect_rows(t, "SELECT c FROM w WHERE u IN (9, 600, 10, 3, 9, 6) ORDER BY u DESC",
                "c200\nc3\nc2\nc1");
    expect_rows(t, "SELECT k FROM w WHERE u IN (9, 600, 10, 3, 9, 6) AND c <> 'c2' ORDER BY u",
                "2\n6\n400");
    expect_rows(t, "SELECT c FROM w WHERE k = 7", "");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "DELETE FROM w WHERE k IN (2, 4, 5)", "DELETE 2");
    expect(t, "INSERT INTO w VALUES (5, 1000, 'own')", "INSERT 0 1");
    expect_rows(t, "SELECT c FROM w WHERE k IN (2, 4, 5, 6) ORDER BY k", "own\nc3");
    expect_rows(t, "SELECT c FROM w WHERE u IN (3, 6, 9, 1000) ORDER BY u", "c3\nown");
    expect(t, "ROLLBACK", "ROLLBACK");
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, sqltest_set_up, sqltest_tear_down)
    const struct CMUnitTest tests[] = {
        CASE(index_on_rows_is_filled_and_public),
        CASE(index_unique_with_duplicates_is_taken_out_again),
        CASE(index_is_made_by_a_job),
        CASE(index_left_half_made_gets_a_job),
        CASE(index_jobs_take_no_names),
        CASE(index_of_an_added_constraint_is_kept),
        CASE(index_follows_every_write),
        CASE(index_follows_the_spelling_of_the_primary_key),
        CASE(index_rows_come_in_its_order),
        CASE(index_filters_entries_before_rows),
        CASE(filter_fails_where_its_row_is_reached),
        CASE(keys_in_a_list_are_found_once_each),
        CASE(index_made_under_writes_misses_nothing),
        CASE(index_unique_made_under_duplicates_knows_every_row),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
