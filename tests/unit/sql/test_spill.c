/* Statements that need more memory than they have: the answers are those of PostgreSQL, or of a statement with enough. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/metrics.h"
#include "tests/unit/sql/sqltest.h"

enum { SMALL = 400000 };

struct small {
    struct sqltest *t;
    struct sql_database *db; /* the same rows, little memory, and a directory */
    struct session *s;
};

static int set_up(void **state)
{
    static struct sqltest t;
    static struct small m;
    struct sql_database_options opts = {.statement_memory = SMALL, .spill_dir = "."};
    struct err err;

    sqltest_open(&t);
    t.tags = false;
    opts.space = t.space;
    m = (struct small){.t = &t};
    assert_int_equal(sql_database_open(&opts, &m.db, &err), ST_OK);
    assert_int_equal(session_open(m.db, &(struct session_options){.user = "u"}, &m.s, &err), ST_OK);
    expect(&t, "CREATE TABLE big (id int PRIMARY KEY, k int, n numeric, s text, w text)", "");
    expect(
        &t,
        "INSERT INTO big SELECT g, g * 7919 % 10007, nullif(g % 997, 5) / 8.0, nullif('s' || g % "
        "4001, 's7'), repeat(chr(97 + g % 26), 40) FROM generate_series(1, 6000) g",
        "");
    expect(&t, "CREATE FUNCTION all_of() RETURNS SETOF big LANGUAGE sql AS 'SELECT * FROM big'",
           "");
    *state = &m;
    return 0;
}

static int tear_down(void **state)
{
    struct small *m = *state;

    session_close(m->s);
    sql_database_close(m->db);
    sqltest_close(m->t);
    return 0;
}

static void expect_same(struct small *m, const char *sql, size_t least)
{
    char *want = strdup(sqltest_run(m->t, m->t->s, sql));
    const char *got = sqltest_run(m->t, m->s, sql);

    assert_null(strstr(want, "ERROR"));
    assert_true(strlen(want) >= least);
    if (strcmp(got, want) != 0)
        fail_msg("%s\n--- wanted %zu bytes, got %zu: %.200s", sql, strlen(want), strlen(got), got);
    free(want);
}

/* A query, and a node of its plan that has to use the disk. */
struct spilling {
    const char *node;
    const char *query;
    const char *digest; /* what PostgreSQL 15 answers to DIGEST */
};

#define DIGEST "SELECT sum(('x' || left(md5(r::text), 8))::bit(32)::int) FROM (%s) r"

/* Does EXPLAIN ANALYZE say of a node with this title that it has spilled? Its details end where the next node begins. */
static bool has_spilled(const char *plan, const char *node)
{
    for (const char *at = plan; (at = strstr(at, node)) != NULL; at++) {
        const char *spilled = strstr(at, "Spilled to Disk"), *next = strstr(at, "->");

        if (spilled != NULL && (next == NULL || spilled < next))
            return true;
    }
    return false;
}

static void expect_spilling(struct small *m, const struct spilling *cases, size_t n)
{
    char sql[1000];

    for (const struct spilling *c = cases; c < cases + n; c++) {
        const char *plan;

        (void)snprintf(sql, sizeof sql, DIGEST, c->query);
        expect_in(m->t, m->s, sql, c->digest);
        (void)snprintf(sql, sizeof sql, "EXPLAIN ANALYZE %s", c->query);
        plan = sqltest_run(m->t, m->s, sql);
        if (!has_spilled(plan, c->node))
            fail_msg("%s\n--- no %s has spilled:\n%s", c->query, c->node, plan);
    }
}

static void windows_read_partitions_from_disk(void **state)
{
    static const struct spilling cases[] = {
        {"WindowAgg",
         "SELECT id, row_number() OVER o, ntile(7) OVER o, lag(s, 2500) OVER o, lead(w, k % 50) "
         "OVER o FROM big WINDOW o AS (ORDER BY k)",
         "147465344698"},
        {"WindowAgg",
         "SELECT id, rank() OVER o, dense_rank() OVER o, (cume_dist() OVER o * 1e4)::int, sum(n) "
         "OVER o FROM big WINDOW o AS (PARTITION BY id % 2 ORDER BY n DESC)",
         "18564961932"},
        /* These rows come in order. */
        {"WindowAgg",
         "SELECT w, max(s) OVER (), min(k) OVER (ORDER BY id ROWS 3 PRECEDING), sum(k) OVER (ORDER "
         "BY id RANGE BETWEEN 2000 PRECEDING AND 9 FOLLOWING) FROM big",
         "52999530360"},
        {"WindowAgg",
         "SELECT id, count(*) OVER (o RANGE BETWEEN 1 FOLLOWING AND 2.5 FOLLOWING), sum(k) OVER (o "
         "GROUPS BETWEEN 300 PRECEDING AND 2 FOLLOWING), sum(k) OVER (o RANGE CURRENT ROW EXCLUDE "
         "CURRENT ROW) FROM big WINDOW o AS (ORDER BY n DESC)",
         "-79272217047"},
        {"WindowAgg",
         "SELECT id, first_value(s) OVER o, last_value(s) OVER o, nth_value(n, 3) OVER o FROM big "
         "WINDOW o AS (ORDER BY k GROUPS BETWEEN 2 PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE "
         "GROUP)",
         "-73428220122"},
        /* Few rows fit, so runs are merged in several passes. */
        {"Sort",
         "SELECT row_number() OVER (), left(x, 9) FROM (SELECT repeat(k || ' ', 4000) x FROM big "
         "WHERE id <= 300 ORDER BY 1 OFFSET 0) sorted",
         "-13142726429"},
    };

    expect_spilling(*state, cases, sizeof cases / sizeof *cases);
}

static void subqueries_and_with_keep_rows_on_disk(void **state)
{
    static const struct spilling cases[] = {
        {"Scan",
         "SELECT id, s IN (SELECT s FROM big WHERE id % 3 > 0), k NOT IN (SELECT id FROM big) FROM "
         "big",
         "22896409622"},
        {"Scan",
         "SELECT id, (k, s) IN (SELECT k + id % 2, s FROM big), k > ALL (SELECT id FROM big WHERE "
         "n > 0) FROM big WHERE id < 12",
         "5295576334"},
        {"CTE Scan",
         "WITH c AS MATERIALIZED (SELECT * FROM big) SELECT a.w, b.n FROM c a JOIN c b ON a.id = "
         "b.k",
         "-11138753823"},
        {"CTE Scan",
         "WITH RECURSIVE r(i) AS (SELECT 1 UNION SELECT (i * 7 + d) % 5003 FROM r, (VALUES (1), "
         "(2)) v(d)) SELECT i FROM r",
         "-127415141547"},
        {"Point Get",
         "SELECT k FROM big WHERE id IN (SELECT g * 7 % 9001 FROM generate_series(1, (SELECT "
         "8000)) g)",
         "-121152698480"},
        {"Function Scan", "SELECT * FROM all_of()", "3792597215"},
    };

    expect_spilling(*state, cases, sizeof cases / sizeof *cases);
}

static void joins_that_parts_cannot_help_have_their_table_on_disk(void **state)
{
    static const struct spilling cases[] = {
        /* Most rows of either side have one key. */
        {"Join",
         "SELECT a.id, a.w, b.id, b.s FROM big a FULL JOIN big b ON least(a.id, 500) = "
         "greatest(b.id - 5498, 499) AND a.id < 502 AND b.id % 3 > 0",
         "388718139107"},
        {"Join", "SELECT a.id, b.w FROM (SELECT * FROM big LIMIT 3) a FULL JOIN big b ON true",
         "543917366948"},
        {"Join",
         "SELECT row_number() OVER (), * FROM (SELECT a.id, b.w FROM big a LEFT JOIN big b ON a.id "
         "= b.k ORDER BY a.id LIMIT 5000) ordered",
         "104218496211"},
    };

    expect_spilling(*state, cases, sizeof cases / sizeof *cases);
}

static void one_group_may_be_larger_than_memory(void **state)
{
    static const struct spilling cases[] = {
        {"Aggregate",
         "SELECT count(DISTINCT w || s), sum(DISTINCT k % 5000), string_agg(left(w, 1), '' ORDER "
         "BY s DESC, id) FROM big",
         "1333529821"},
        {"Aggregate",
         "SELECT percentile_cont(0.37) WITHIN GROUP (ORDER BY k), percentile_disc(ARRAY[0, 0.6]) "
         "WITHIN GROUP (ORDER BY s || w DESC), mode() WITHIN GROUP (ORDER BY w || k % 77) FROM big",
         "554199248"},
        {"Aggregate",
         "SELECT z, dense_rank(z * 50, 'm') WITHIN GROUP (ORDER BY n, w), rank(z || 'x') WITHIN "
         "GROUP (ORDER BY id || w) FROM (SELECT id % 2 + 1 AS z, * FROM big) b GROUP BY z",
         "-207796595"},
        {"Aggregate",
         "SELECT id % 2, count(DISTINCT w || id % 5000), string_agg(DISTINCT s, '' ORDER BY s "
         "DESC) FROM big GROUP BY ROLLUP (1)",
         "-1700750082"},
    };

    expect_spilling(*state, cases, sizeof cases / sizeof *cases);
}

static void cursors_keep_rows_on_disk(void **state)
{
    struct small *m = *state;

    expect_in(m->t, m->s,
              "DECLARE c SCROLL CURSOR WITH HOLD FOR SELECT id, k, n, s FROM big ORDER BY id", "");
    expect_in(m->t, m->s, "FETCH LAST FROM c", "6000|764|2.2500000000000000|s1999");
    expect_in(m->t, m->s, "FETCH ABSOLUTE 7 FROM c", "7|5398|0.87500000000000000000|~");
    expect_in(m->t, m->s, "MOVE 4993 IN c; FETCH BACKWARD 1 FROM c",
              "4999|9396|1.7500000000000000|s998");
    expect_in(m->t, m->s, "CLOSE c", "");
}

static void sorts_go_on_on_disk(void **state)
{
    struct small *m = *state;

    expect_same(m, "SELECT k, n, s, w, id FROM big ORDER BY s DESC NULLS LAST, n, id", 300000);
    /* Rows that tie stay as they came. */
    expect_same(m, "SELECT id, w FROM big ORDER BY w", 240000);
    expect_same(m, "SELECT id, w FROM big ORDER BY k, id LIMIT 3500 OFFSET 2400", 50000);
    /* A cursor leaves the rest where it is. */
    expect_in(m->t, m->s, "BEGIN", "");
    expect_in(m->t, m->s, "DECLARE c CURSOR FOR SELECT id, w, s FROM big ORDER BY k, id", "");
    assert_non_null(strstr(sqltest_run(m->t, m->s, "FETCH 2 FROM c"), "|"));
    expect_in(m->t, m->s, "ROLLBACK", "");
}

static void groups_that_grow_take_their_rows_late(void **state)
{
    static const char *const keys[] = {"id % 25", "id % 40", "id % 500", "id % 3000",
                                       "GROUPING SETS (id % 90, -(id % 70) - 1)"};
    static const char *const aggs[] = {
        "md5(array_agg(w || w || s)::text), count(*)", "md5(string_agg(w || w || w, s)), sum(n)",
        "count(DISTINCT w || id)", "percentile_disc(0.5) WITHIN GROUP (ORDER BY w || w || id)",
        "md5(json_agg(w || id ORDER BY k DESC, id)::text)"};
    struct small *m = *state;
    char sql[400];

    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
        for (size_t a = 0; a < sizeof aggs / sizeof *aggs; a++) {
            (void)snprintf(sql, sizeof sql, "SELECT min(id), %s FROM big GROUP BY %s ORDER BY 1, 2",
                           aggs[a], keys[k]);
            expect_same(m, sql, 100);
        }
    }
}

static void set_operations_have_their_turns(void **state)
{
    static const char *const ops[] = {"UNION", "INTERSECT", "EXCEPT", "INTERSECT ALL",
                                      "EXCEPT ALL"};
    struct small *m = *state;
    char sql[400];

    for (size_t i = 0; i < sizeof ops / sizeof *ops; i++) {
        (void)snprintf(sql, sizeof sql,
                       "SELECT id %% 4000, repeat('x', 80) FROM big %s "
                       "SELECT nullif(id %% 3500, 9) + 1000, repeat('x', 80) FROM big ORDER BY 1",
                       ops[i]);
        expect_same(m, sql, 50000);
    }
}

static void distinct_aggregates_leave_room_for_each_other(void **state)
{
    struct small m = *(struct small *)*state;
    struct sql_database_options opts = {
        .space = m.t->space, .statement_memory = 4 << 20, .spill_dir = "."};
    struct buf sql = {0};

    assert_int_equal(sql_database_open(&opts, &m.db, NULL), ST_OK);
    assert_int_equal(session_open(m.db, &(struct session_options){.user = "u"}, &m.s, NULL), ST_OK);
    buf_printf(&sql, "SELECT 0");
    for (int i = 0; i < 100; i++)
        buf_printf(&sql, " + count(DISTINCT id + %d)", i);
    buf_printf(&sql, " FROM generate_series(1, 2000) id%c", 0);
    expect_same(&m, (const char *)sql.ptr, 5);
    buf_fini(&sql);
    session_close(m.s);
    sql_database_close(m.db);
}

/* The cursor stops while all of its joins have their parts open. */
static void buffers_of_many_joins_stay_within_the_budget(void **state)
{
    enum { BUDGET = 2 << 20, JOINS = 24 };
    struct small m = *(struct small *)*state;
    struct sql_database_options opts = {
        .space = m.t->space, .statement_memory = BUDGET, .spill_dir = "."};
    struct metrics *metrics = metrics_new();
    struct memory_pool pool = {1 << 30, BUDGET, metrics_gauge(metrics, "used", "Bytes."), NULL};
    struct buf sql = {0};
    int64_t used;

    buf_printf(&sql, "BEGIN; DECLARE c CURSOR FOR SELECT a0.i = a%d.i FROM ", JOINS);
    buf_printf(&sql, "generate_series(1, 2000) a0(i)");
    for (int i = 1; i <= JOINS; i++)
        buf_printf(&sql, " FULL JOIN generate_series(1, 2000) a%d(i) ON a%d.i = a0.i", i, i);
    buf_put_u8(&sql, 0);
    assert_int_equal(sql_database_open(&opts, &m.db, NULL), ST_OK);
    assert_int_equal(session_open(m.db, &(struct session_options){.user = "u"}, &m.s, NULL), ST_OK);
    expect_in(m.t, m.s, (const char *)sql.ptr, "");
    memory_pool_attach(&pool);
    expect_in(m.t, m.s, "FETCH 1 FROM c", "t");
    memory_pool_attach(NULL);
    used = metric_get(pool.used);
    session_close(m.s);
    sql_database_close(m.db);
    metrics_free(metrics);
    buf_fini(&sql);
    /* The node is also charged for the free space in the blocks of the joins' arenas. */
    assert_in_range(used, 1, 4 * BUDGET);
}

static void union_that_has_ended_leaves_its_room(void **state)
{
    expect_same(*state,
                "SELECT md5(array_agg(id ORDER BY id)::text) FROM (SELECT * FROM big UNION SELECT "
                "* FROM big WHERE false) x",
                32);
}

static void groups_have_their_turns(void **state)
{
    struct small *m = *state;

    expect_same(m,
                "SELECT s, k % 3, count(*), sum(n), min(w), count(DISTINCT k) FROM big GROUP BY s, "
                "k % 3 ORDER BY 1, 2",
                50000);
    expect_same(m, "SELECT id, count(*), max(s) FROM big GROUP BY id HAVING max(k) > 5 ORDER BY id",
                50000);
    expect_same(m, "SELECT count(*), sum(x) FROM (SELECT DISTINCT id + k AS x, w FROM big) d", 5);
    /* Again for each row of another relation. */
    expect_same(m,
                "SELECT v, (SELECT sum(c) FROM (SELECT id, count(*) + v c FROM big GROUP BY id) g) "
                "FROM (VALUES (1), (2), (3)) x(v)",
                10);
}

/* UPDATE and DELETE have met all their rows before they change the first one. */
static void rows_to_be_changed_wait_on_disk(void **state)
{
    static const char *const changes[] = {
        "UPDATE big SET id = id + 6000, k = k + 1, s = s || 'x' RETURNING id, k, n, s, w",
        "DELETE FROM big WHERE k > 7 RETURNING id, k, n, s, w",
        "WITH u AS (UPDATE big a SET k = a.k + 1 FROM big b WHERE b.s = a.s RETURNING a.*) SELECT "
        "* FROM u ORDER BY id",
        "MERGE INTO big a USING big b ON a.id = b.id + 500 WHEN MATCHED AND a.id % 9 = 0 THEN "
        "DELETE WHEN MATCHED THEN UPDATE SET s = b.s WHEN NOT MATCHED THEN INSERT VALUES (-b.id, "
        "b.k); SELECT * FROM big ORDER BY id"};
    struct small *m = *state;

    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        char *want;

        expect(m->t, "BEGIN", "");
        want = strdup(sqltest_run(m->t, m->t->s, changes[i]));
        expect(m->t, "ROLLBACK", "");
        expect_in(m->t, m->s, "BEGIN", "");
        assert_true(strlen(want) > 300000);
        assert_string_equal(sqltest_run(m->t, m->s, changes[i]), want);
        expect_in(m->t, m->s, "ROLLBACK", "");
        free(want);
    }
}

/* Outside a block they are sent when the commit is known. */
static void returned_rows_wait_on_disk(void **state)
{
    expect_same(*state, "UPDATE big SET k = k RETURNING *", 300000);
}

/* Little is kept of a row: most of the memory is the hash table, which grows by leaps. Some budget lies just below one. */
static void narrow_rows_leave_room_for_their_table(void **state)
{
    static const char *const narrow[] = {
        "SELECT count(*), sum(x) FROM (SELECT DISTINCT id AS x FROM big) d",
        "SELECT count(*), sum(x) FROM (SELECT id AS x FROM big GROUP BY id) d",
        "SELECT count(*), sum(a.id) FROM big a JOIN big b ON a.id = b.id",
    };
    struct small *m = *state;
    struct sql_database_options opts = {.space = m->t->space, .spill_dir = "."};
    struct small other = {.t = m->t};
    struct err err;

    for (opts.statement_memory = 300000; opts.statement_memory < 1000000;
         opts.statement_memory += opts.statement_memory / 8) {
        assert_int_equal(sql_database_open(&opts, &other.db, &err), ST_OK);
        assert_int_equal(
            session_open(other.db, &(struct session_options){.user = "u"}, &other.s, &err), ST_OK);
        for (size_t i = 0; i < sizeof narrow / sizeof narrow[0]; i++)
            expect_same(&other, narrow[i], 5);
        session_close(other.s);
        sql_database_close(other.db);
    }
}

static void joins_go_part_by_part(void **state)
{
    struct small *m = *state;
    static const char *const kinds[] = {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"};
    char sql[256];

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        (void)snprintf(sql, sizeof sql,
                       "SELECT a.id, b.id, b.w FROM big a %s (SELECT * FROM big WHERE id < 4500) b "
                       "ON a.k = b.id + 50 AND a.n < 100 ORDER BY 1, 2",
                       kinds[i]);
        expect_same(m, sql, 50000);
        (void)snprintf(sql, sizeof sql,
                       "SELECT count(*), sum(a.id), sum(b.id), max(a.w), max(b.s) FROM big a %s "
                       "big b ON a.s = b.s AND a.id < b.id AND b.k < 1000",
                       kinds[i]);
        expect_same(m, sql, 10);
    }
}

/* Sanitizers take their time. */
#ifdef MRD_SANITIZED
enum { SLOWNESS = 4 };
#else
enum { SLOWNESS = 1 };
#endif

static void semi_joins_go_part_by_part(void **state)
{
    struct small *m = *state;
    static const char *const conds[] = {
        "EXISTS (SELECT 1 FROM big b WHERE b.k = a.id + 1 AND b.w <> a.w)",
        "NOT EXISTS (SELECT 1 FROM big b WHERE b.s = a.s AND b.n <> a.n)",
        "a.k IN (SELECT b.id + 3 FROM big b WHERE b.n IS NOT NULL)",
        "a.id + 0 NOT IN (SELECT b.k FROM big b WHERE b.k IS NOT NULL)",
        "(a.s, a.k + 1) IN (SELECT b.s, b.k + 1 FROM big b)",
        /* The table is made of the rows of a. */
        "a.id < 4000 AND EXISTS (SELECT 1 FROM big b, generate_series(1, 3) WHERE b.k = a.id + 1)",
        "a.id < 4000 AND NOT EXISTS (SELECT 1 FROM big b, generate_series(1, 3) WHERE b.k = a.id)",
    };
    char sql[256];

    for (size_t i = 0; i < sizeof conds / sizeof conds[0] / SLOWNESS; i++) {
        (void)snprintf(sql, sizeof sql,
                       "SELECT count(*), sum(a.id), max(a.w || a.s), min(a.n) FROM big a WHERE %s",
                       conds[i]);
        expect_same(m, sql, 10);
    }
}

/* What does not fit is read for each row. */
static void correlated_rows_fit_or_are_read_again(void **state)
{
    struct small *m = *state;

    expect_same(m,
                "SELECT id, (SELECT count(*) || max(b.w) FROM big b WHERE b.s = a.s AND b.id <> "
                "a.id) FROM big a WHERE id <= 25 ORDER BY id",
                300);
    if (SLOWNESS > 1)
        return;
    expect_same(
        m,
        "SELECT id, (SELECT sum(b.id) FROM big b WHERE b.s = a.s AND b.id < 400) FROM big a "
        "WHERE id <= 500 ORDER BY id",
        300);
}

static void foreign_keys_are_checked_from_disk(void **state)
{
    struct small *m = *state;

    expect(m->t,
           "CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (0), (1); CREATE "
           "TABLE child (id int PRIMARY KEY, p int REFERENCES parent ON UPDATE CASCADE DEFERRABLE, "
           "w text)",
           "");
    expect_in(m->t, m->s, "INSERT INTO child SELECT id, id / 5999, w FROM big", "");
    expect_in(m->t, m->s, "UPDATE parent SET id = 7 WHERE id = 0", "");
    expect_in(m->t, m->s, "SELECT p, count(*) FROM child GROUP BY p ORDER BY p", "1|2\n7|5998");
    expect_in(m->t, m->s, "BEGIN; SET CONSTRAINTS ALL DEFERRED; UPDATE child SET p = 1 + id / 6000",
              "");
    assert_non_null(strstr(sqltest_run(m->t, m->s, "COMMIT"), "Key (p)=(2) is not present"));
    expect_in(m->t, m->s,
              "BEGIN; SET CONSTRAINTS ALL DEFERRED; UPDATE child SET p = 1; SAVEPOINT s; "
              "UPDATE child SET p = 3; ROLLBACK TO s; UPDATE child SET p = 4 WHERE id = 9",
              "");
    assert_non_null(strstr(sqltest_run(m->t, m->s, "COMMIT"), "Key (p)=(4) is not present"));
    expect(m->t, "DROP TABLE child, parent", "");
}

/* What happens at a write to a temporary file, after so many others. */
static struct {
    enum { FAULT_NONE, FAULT_FULL, FAULT_CANCEL } kind;
    unsigned after;
    struct session *session;
} fault;

/* Takes the place of the C library's. */
ssize_t pwrite(int fd, const void *from, size_t len, off_t offset)
{
    if (fault.after > 0) {
        fault.after--;
    } else if (fault.kind == FAULT_FULL) {
        errno = ENOSPC;
        return -1;
    } else if (fault.kind == FAULT_CANCEL) {
        session_cancel(fault.session);
    }
    return syscall(SYS_pwrite64, fd, from, len, offset);
}

static int count_open_files(void)
{
    int n = 0;

    for (int fd = 0; fd < 64; fd++)
        n += fcntl(fd, F_GETFD) >= 0;
    return n;
}

/* The fault comes later and later, until the statement is through before it. */
static void fail_until_done(struct small *m, const char *sql, const char *error)
{
    int n_files = count_open_files();

    for (unsigned after = 0;; after = after * 4 * SLOWNESS + 1) {
        const char *got;

        fault.after = after;
        got = sqltest_run(m->t, m->s, sql);
        assert_int_equal(count_open_files(), n_files);
        if (after > 0 && strstr(got, "ERROR") == NULL)
            return;
        if (strstr(got, error) == NULL)
            fail_msg("%s\n--- after %u writes: %.200s", sql, after, got);
    }
}

static void a_full_disk_or_a_cancel_leaves_nothing_behind(void **state)
{
    static const char *const statements[] = {
        "SELECT max(r) FROM (SELECT rank() OVER (ORDER BY s) r, w FROM big) x",
        "WITH c AS MATERIALIZED (SELECT * FROM big) SELECT count(DISTINCT w || k), bool_or(id IN "
        "(SELECT k FROM c)) FROM c",
        "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM big; COMMIT; CLOSE c"};
    struct small *m = *state;

    fault.session = m->s;
    for (size_t i = 0; i < sizeof statements / sizeof *statements; i++) {
        fault.kind = FAULT_FULL;
        fail_until_done(m, statements[i], "ERROR 53100");
        fault.kind = FAULT_CANCEL;
        fail_until_done(m, statements[i], "ERROR 57014");
    }
    fault.kind = FAULT_NONE;
}

static void no_directory_no_room(void **state)
{
    static const char *const large[] = {
        "SELECT * FROM big ORDER BY k", "SELECT id, count(*) FROM big GROUP BY id",
        "SELECT count(*) FROM (SELECT DISTINCT id, w FROM big) x",
        "SELECT count(a.w), count(b.w) FROM big a JOIN big b ON a.k = b.id + 1"};
    struct small *m = *state;
    struct sql_database_options opts = {.space = m->t->space, .statement_memory = SMALL};
    struct sql_database *db;
    struct session *s;
    struct err err;

    for (int i = 0; i < 2; i++) {
        opts.spill_dir = i == 0 ? NULL : "/nonexistent";
        assert_int_equal(sql_database_open(&opts, &db, &err), ST_OK);
        assert_int_equal(session_open(db, &(struct session_options){.user = "u"}, &s, &err), ST_OK);
        for (size_t k = 0; k < sizeof large / sizeof large[0]; k++)
            assert_non_null(
                strstr(sqltest_run(m->t, s, large[k]), i == 0 ? "ERROR 53200" : "ERROR 58030"));
        session_close(s);
        sql_database_close(db);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(windows_read_partitions_from_disk),
        cmocka_unit_test(subqueries_and_with_keep_rows_on_disk),
        cmocka_unit_test(joins_that_parts_cannot_help_have_their_table_on_disk),
        cmocka_unit_test(one_group_may_be_larger_than_memory),
        cmocka_unit_test(cursors_keep_rows_on_disk),
        cmocka_unit_test(sorts_go_on_on_disk),
        cmocka_unit_test(groups_have_their_turns),
        cmocka_unit_test(buffers_of_many_joins_stay_within_the_budget),
        cmocka_unit_test(union_that_has_ended_leaves_its_room),
        cmocka_unit_test(distinct_aggregates_leave_room_for_each_other),
        cmocka_unit_test(set_operations_have_their_turns),
        cmocka_unit_test(groups_that_grow_take_their_rows_late),
        cmocka_unit_test(rows_to_be_changed_wait_on_disk),
        cmocka_unit_test(returned_rows_wait_on_disk),
        cmocka_unit_test(narrow_rows_leave_room_for_their_table),
        cmocka_unit_test(joins_go_part_by_part),
        cmocka_unit_test(semi_joins_go_part_by_part),
        cmocka_unit_test(correlated_rows_fit_or_are_read_again),
        cmocka_unit_test(foreign_keys_are_checked_from_disk),
        cmocka_unit_test(a_full_disk_or_a_cancel_leaves_nothing_behind),
        cmocka_unit_test(no_directory_no_room),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
