/* L5: the copies of rows in the entries of a key with an ICU collation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sql/catalog/row.h"
#include "sql/catalog/row_copy.h"
#include "sql/sysviews/virtual_pg.h"
#include "tests/unit/sql/sqltest.h"

#define LISTING "SELECT * FROM f WHERE dir = 1 ORDER BY name"

static int set_up(void **state)
{
    static struct sqltest t;

    sqltest_open(&t);
    t.tags = false;
    expect(&t,
           "CREATE COLLATION ci (provider = icu, locale = 'und-u-kn-ks-level1', "
           "deterministic = false);"
           "CREATE TABLE f (dir int, name text COLLATE ci, size int, note text, "
           "PRIMARY KEY (dir, name));"
           "INSERT INTO f VALUES (1, 'a10', 10, NULL), (1, 'A9', 9, 'x'), (2, 'b', 1, 'y')",
           "");
    *state = &t;
    return 0;
}

static int tear_down(void **state)
{
    sqltest_close(*state);
    return 0;
}

/* Counts the copies in f_pkey. With `damage`, it changes the last byte of the last one. */
static size_t visit_copies(struct sqltest *t, bool damage)
{
    struct buf start = {0}, end = {0}, changed = {0};
    struct bytes key, value;
    struct catalog *catalog;
    const struct table *f;
    struct txn_scan *scan;
    struct txn *txn;
    struct err err;
    size_t n = 0;
    tstamp ts;

    assert_int_equal(txn_begin(t->space, &(struct txn_options){.mode = TXN_READ_WRITE}, &txn, &err),
                     ST_OK);
    assert_int_equal(catalog_load(txn, TXN_LOCK_SHARED, &system_views, &catalog, &err), ST_OK);
    f = catalog_table(catalog, "f");
    row_put_range(&start, &end, f, table_index(f, "f_pkey"));
    assert_int_equal(txn_scan_open(txn,
                                   &(struct txn_scan_options){.start = buf_bytes(&start),
                                                              .end = buf_bytes(&end),
                                                              .lock = TXN_LOCK_SHARED},
                                   &scan, &err),
                     ST_OK);
    while (txn_scan_next(scan, &key, &value, &err) == ST_OK) {
        struct bytes copy = row_copy_of(value);

        n += copy.len > 0;
        if (!damage || copy.len == 0)
            continue;
        buf_assign(&start, key);
        buf_assign(&changed, value);
        changed.ptr[(size_t)(copy.ptr - value.ptr) + copy.len - 1] ^= 2;
    }
    txn_scan_close(scan);
    if (changed.len > 0)
        assert_int_equal(txn_put(txn, buf_bytes(&start), buf_bytes(&changed), &err), ST_OK);
    assert_int_equal(txn_commit_wait(txn, &ts, &err), ST_OK);
    txn_free(txn);
    catalog_unref(catalog);
    buf_fini(&start);
    buf_fini(&end);
    buf_fini(&changed);
    return n;
}

static void expect_listing(struct sqltest *t, const char *rows, size_t n_copies)
{
    expect(t, "EXPLAIN (COSTS OFF) " LISTING,
           "Index Scan using f_pkey on f\n  Index Cond: (dir = 1)");
    expect(t, LISTING, rows);
    expect(t, "CHECK TABLE f", "");
    assert_int_equal(visit_copies(t, false), n_copies);
}

static void reads_use_the_copy_and_check_table_compares_it(void **state)
{
    struct sqltest *t = *state;

    (void)visit_copies(t, true);
    expect(t, "SELECT note FROM f WHERE dir = 2 AND name = 'B'", "{");
    expect(t, "SELECT note FROM f WHERE dir = 2 AND name = 'B' FOR UPDATE", "y");
    expect(t, "SELECT note FROM f WHERE dir = 2 AND name = 'B' AND xmin::text <> ''", "y");
    assert_non_null(strstr(sqltest_run(t, t->s, "CHECK TABLE f"), "the row has other values"));
    expect(t, "REINDEX TABLE f", "");
    expect_listing(t, "1|A9|9|x\n1|a10|10|~", 3);
}

static void every_write_renews_the_copy(void **state)
{
    struct sqltest *t = *state;

    expect(t, "UPDATE f SET size = size + 1, note = NULL WHERE size = 9", "");
    expect(t, "INSERT INTO f VALUES (1, 'A10') ON CONFLICT (dir, name) DO UPDATE SET note = 'n'",
           "");
    expect(t, "UPDATE f SET dir = 1 WHERE name = 'B'", "");
    expect_listing(t, "1|A9|10|~\n1|a10|10|n\n1|b|1|y", 3);
    expect(t, "BEGIN; UPDATE f SET size = 0; DELETE FROM f WHERE size = 0 AND note = 'n';" LISTING,
           "1|A9|0|~\n1|b|0|y");
    expect(t, "ROLLBACK", "");
}

static void large_rows_are_looked_up(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "INSERT INTO f SELECT 3, 'n' || g, g, CASE WHEN g % 20 = 0 THEN repeat('x', 2000) END "
           "FROM generate_series(1, 100) g;"
           "UPDATE f SET note = repeat('x', 2000) WHERE dir = 3 AND name = 'N1';"
           "UPDATE f SET note = 'short' WHERE dir = 3 AND name = 'N20'",
           "");
    expect(t,
           "SELECT array_agg(size) = ARRAY(SELECT generate_series(1, 100)), sum(length(note)) "
           "FROM (SELECT * FROM f WHERE dir = 3 ORDER BY name) s",
           "t|10005");
    expect_listing(t, "1|A9|9|x\n1|a10|10|~", 98);
    expect(t, "ALTER TABLE f DROP note", "");
    expect_listing(t, "1|A9|9\n1|a10|10", 98);
}

static void copies_follow_changes_of_columns(void **state)
{
    struct sqltest *t = *state;

    expect(t, "ALTER TABLE f ADD mode int DEFAULT 7, DROP note", "");
    expect(t, "UPDATE f SET mode = NULL WHERE size = 9", "");
    expect_listing(t, "1|A9|9|~\n1|a10|10|7", 3);
    expect(t, "ALTER TABLE f ALTER size TYPE text USING size || 'B'", "");
    expect_listing(t, "1|A9|9B|~\n1|a10|10B|7", 3);
    expect(t, "ALTER TABLE f DROP CONSTRAINT f_pkey", "");
    expect(t, "ALTER TABLE f ADD PRIMARY KEY (dir, name)", "");
    expect_listing(t, "1|A9|9B|~\n1|a10|10B|7", 3);
}

static void jobs_write_copies(void **state)
{
    struct sqltest *t = *state;

    expect(t, "INSERT INTO f SELECT 3, g, g FROM generate_series(1, 10000) g", "");
    expect(t, "ALTER TABLE f ALTER size TYPE text USING size || 'B'", "");
    expect(t, "SELECT count(*) FROM meridian.jobs WHERE what = 'type of size on f'", "1");
    expect_listing(t, "1|A9|9B|x\n1|a10|10B|~", 10003);
    expect(t, "REINDEX TABLE f", "");
    expect_listing(t, "1|A9|9B|x\n1|a10|10B|~", 10003);
}

static void referenced_deterministic_key_has_copies(void **state)
{
    struct sqltest *t = *state;

    expect(t, "ALTER TABLE f ALTER name TYPE text COLLATE \"und-x-icu\"", "");
    expect(t,
           "CREATE TABLE link (dir int, name text, FOREIGN KEY (dir, name) REFERENCES f "
           "ON UPDATE CASCADE ON DELETE CASCADE);"
           "INSERT INTO link VALUES (1, 'A9'), (2, 'b')",
           "");
    expect(t, "UPDATE f SET name = 'B9', size = 8 WHERE name = 'A9'", "");
    expect(t, "UPDATE f SET note = 'n' WHERE size = 10; DELETE FROM f WHERE dir = 2", "");
    expect_listing(t, "1|a10|10|n\n1|B9|8|x", 2);
    expect(t, "SELECT * FROM link", "1|B9");
}

static void partition_with_other_column_order_reads_its_copies(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "CREATE TABLE p (note text, size int, name text COLLATE ci, dir int, "
           "PRIMARY KEY (dir, name)) PARTITION BY LIST (dir)",
           "");
    expect(t, "ALTER TABLE p ATTACH PARTITION f FOR VALUES IN (1, 2)", "");
    expect(t, "UPDATE p SET note = 'p' WHERE size = 10", "");
    expect(t, "SELECT tableoid = 'f'::regclass, * FROM p WHERE dir = 1 ORDER BY name",
           "t|x|9|A9|1\nt|p|10|a10|1");
    expect_listing(t, "1|A9|9|x\n1|a10|10|p", 3);
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(reads_use_the_copy_and_check_table_compares_it),
        CASE(every_write_renews_the_copy),
        CASE(large_rows_are_looked_up),
        CASE(copies_follow_changes_of_columns),
        CASE(jobs_write_copies),
        CASE(referenced_deterministic_key_has_copies),
        CASE(partition_with_other_column_order_reads_its_copies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
