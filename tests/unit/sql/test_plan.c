/* Which path the planner takes, as EXPLAIN shows it, and that the path gives the right rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sql/bind/bind.h"
#include "tests/unit/sql/sqltest.h"

static int set_up(void **state)
{
    static struct sqltest t;

    sqltest_open(&t);
    expect(&t,
           "CREATE TABLE files (ns bigint, id bigint, parent bigint NOT NULL, name varchar(20) NOT "
           "NULL, "
           "size bigint, PRIMARY KEY (ns, id))",
           "CREATE TABLE");
    expect(&t, "CREATE INDEX by_parent ON files (ns, parent, name)", "CREATE INDEX");
    expect(&t, "CREATE UNIQUE INDEX by_name ON files (name)", "CREATE INDEX");
    expect(&t, "CREATE INDEX by_size ON files (size DESC)", "CREATE INDEX");
    expect(
        &t,
        "INSERT INTO files SELECT 1 + g / 50, g, g % 4, 'f' || (100 + g), nullif(g % 10, 0) FROM "
        "generate_series(0, 99) g",
        "INSERT 0 100");
    *state = &t;
    return 0;
}

static int tear_down(void **state)
{
    sqltest_close(*state);
    return 0;
}

static void explain(struct sqltest *t, const char *sql, const char *want)
{
    char text[512];

    (void)snprintf(text, sizeof text, "EXPLAIN (COSTS OFF) %s", sql);
    expect_rows(t, text, want);
}

static void whole_key_is_a_point_get(void **state)
{
    struct sqltest *t = *state;

    explain(t, "SELECT name FROM files WHERE ns = 1 AND id = 7",
            "Point Get using files_pkey on files\n  Index Cond: ((ns = 1) AND (id = "
            "7))");
    expect_rows(t, "SELECT name FROM files WHERE ns = 1 AND id = 7", "f107");
    explain(t, "SELECT id FROM files WHERE name = 'f107'",
            "Point Get using by_name on files\n  Index Cond: (name = 'f107'::text)");
    expect_rows(t, "SELECT id, size FROM files WHERE name = 'f107'", "7|7");
}

static void leading_parts_and_order_come_from_the_index(void **state)
{
    struct sqltest *t = *state;

    explain(t, "SELECT id, name, size FROM files WHERE ns = 1 AND parent = 2 ORDER BY name LIMIT 2",
            "Limit\n  ->  Index Scan using by_parent on files\n        Index Cond: ((ns = 1) "
            "AND (parent = 2))");
    expect_rows(
        t, "SELECT id, name, size FROM files WHERE ns = 1 AND parent = 2 ORDER BY name LIMIT 2",
        "2|f102|2\n6|f106|6");
    explain(t, "SELECT id, name FROM files WHERE ns = 1 AND parent = 2 ORDER BY name DESC LIMIT 2",
            "Limit\n  ->  Index Only Scan Backward using by_parent on files\n        Index Cond: "
            "((ns = "
            "1) AND (parent = 2))");
    expect_rows(t,
                "SELECT id, name FROM files WHERE ns = 1 AND parent = 2 ORDER BY name DESC LIMIT 2",
                "46|f146\n42|f142");
}

static void row_is_shown_by_its_values(void **state)
{
    explain(*state, "SELECT * FROM files WHERE row_to_json(ROW(ns, id)) IS NULL",
            "Seq Scan on files\n  Filter: (row_to_json(ROW(ns, id)) IS NULL)");
}

static void range_on_the_next_part(void **state)
{
    struct sqltest *t = *state;

    explain(t, "SELECT id FROM files WHERE ns = 2 AND id > 96 ORDER BY id",
            "Index Scan using files_pkey on files\n  Index Cond: ((ns = 2) AND (id > "
            "96))");
    expect_rows(t, "SELECT id FROM files WHERE ns = 2 AND id > 96 ORDER BY id", "97\n98\n99");
    expect_rows(t, "SELECT id FROM files WHERE ns = 2 AND id >= 98 AND id < 99", "98");
    expect_rows(t, "SELECT id FROM files WHERE ns = 2 AND id BETWEEN 98 AND 97", "");
    expect_rows(t, "SELECT id FROM files WHERE ns = 2 AND id > NULL", "");
}

static void descending_index_serves_both_directions_and_nulls(void **state)
{
    struct sqltest *t = *state;

    explain(t, "SELECT size FROM files WHERE size > 7 ORDER BY size",
            "Index Only Scan Backward using by_size on files\n  Index Cond: (size > 7)");
    expect_rows(t, "SELECT DISTINCT size FROM files WHERE size > 7 ORDER BY size", "8\n9");
    expect_rows(t, "SELECT DISTINCT size FROM files WHERE size < 3 ORDER BY size DESC", "2\n1");
    expect_rows(t, "SELECT count(*) FROM files WHERE size IS NULL", "10");
    explain(t, "SELECT count(*) FROM files WHERE size IS NULL",
            "Aggregate\n  ->  Index Only Scan using by_size on files\n        Index Cond: (size IS "
            "NULL)");
    expect_rows(t, "SELECT size FROM files ORDER BY size DESC LIMIT 1", "~");
    expect_rows(t, "SELECT size FROM files ORDER BY size LIMIT 1", "1");
    explain(
        t, "SELECT size FROM files ORDER BY size DESC NULLS LAST LIMIT 1",
        "Limit\n  ->  Sort\n        Sort Key: size DESC NULLS LAST\n        ->  Seq Scan on files");
}

static void lists_become_several_points(void **state)
{
    struct sqltest *t = *state;

    explain(t, "SELECT name FROM files WHERE ns = 1 AND id IN (9, 3, 3) ORDER BY id",
            "Point Get using files_pkey on files\n  Index Cond: ((ns = 1) AND (id IN (9, 3, 3)))");
    expect_rows(t, "SELECT name FROM files WHERE ns = 1 AND id IN (9, 3, 3) ORDER BY id",
                "f103\nf109");
    expect_rows(t,
                "SELECT name FROM files WHERE ns = 1 AND id = ANY ('{9,3,NULL}') ORDER BY id DESC",
                "f109\nf103");
    expect_rows(t, "SELECT count(*) FROM files WHERE ns IN (1, 2) AND parent IN (1, 2)", "50");
}

static void items_of_an_array_become_several_points(void **state)
{
    struct sqltest *t = *state;
    struct memspace_stats before, after;

    explain(t, "SELECT name FROM files WHERE ns = 1 AND id = ANY ('{9,3,3,NULL}')",
            "Point Get using files_pkey on files\n  Index Cond: ((ns = 1) AND (id = ANY "
            "('{9,3,3,NULL}'::bigint[])))");
    explain(t, "SELECT name FROM files WHERE ns = 1 AND id <> ALL ('{9}')",
            "Index Scan using files_pkey on files\n  Index Cond: (ns = 1)\n  Filter: (id <> ALL "
            "('{9}'::bigint[]))");
    /* As drivers send it: the plan does not know the array. */
    expect(t, "PREPARE by_ids AS SELECT name FROM files WHERE ns = 1 AND id = ANY ($1)", "PREPARE");
    before = memspace_stats(t->space);
    expect_rows(t, "EXECUTE by_ids ('{9,3,3,NULL}')", "f103\nf109");
    expect_rows(t, "EXECUTE by_ids ('{}')", "");
    expect_rows(t, "EXECUTE by_ids (NULL)", "");
    after = memspace_stats(t->space);
    assert_int_equal(after.scans, before.scans);
}

static void pages_by_key_start_behind_the_last_row(void **state)
{
    struct sqltest *t = *state;
    struct memspace_stats before, after;

    explain(t, "SELECT id FROM files WHERE (ns, id) > (1, 47) ORDER BY ns, id LIMIT 4",
            "Limit\n  ->  Index Scan using files_pkey on files\n        Index Cond: ((ns > 1) OR "
            "((ns = 1) AND (id > 47)))");
    before = memspace_stats(t->space);
    expect_rows(t, "SELECT id FROM files WHERE (ns, id) > (1, 47) ORDER BY ns, id LIMIT 4",
                "48\n49\n50\n51");
    after = memspace_stats(t->space);
    assert_int_equal(after.scans - before.scans, 1); /* bounds that touch are one */
    assert_int_equal(after.scanned - before.scanned, 4);
    expect_rows(t,
                "SELECT id FROM files WHERE (ns, id) <= (2, 51) ORDER BY ns DESC, id DESC LIMIT 3",
                "51\n50\n49");
    expect_rows(
        t,
        "SELECT name FROM files WHERE ns = 1 AND (parent > 2 OR parent = 2 AND name > 'f142') "
        "ORDER BY parent, name LIMIT 3",
        "f146\nf103\nf107");
    /* Two sets of bounds: what both have. */
    expect_rows(t, "SELECT id FROM files WHERE (ns, id) > (1, 48) AND (ns, id) < (2, 52)",
                "49\n50\n51");
    /* NULL is in no page, and its entries stand between those of others. */
    expect(t, "INSERT INTO files VALUES (9, 1, 1, 'x1', 9), (9, 2, 1, 'x2', NULL)", "INSERT 0 2");
    expect_rows(t, "SELECT id FROM files WHERE (size, ns) > (8, 8) ORDER BY size, id LIMIT 2",
                "1\n9");
    expect_rows(t, "SELECT count(*) FROM files WHERE (size, ns) >= (9, 3)", "1");
}

static void alternatives_are_sought_one_by_one(void **state)
{
    struct sqltest *t = *state;

    explain(
        t, "SELECT name FROM files WHERE (ns, id) IN ((1, 7), (2, 50), (1, 7))",
        "Point Get using files_pkey on files\n  Index Cond: (((ns = 1) AND (id = 7)) OR ((ns = 2) "
        "AND (id = 50)) OR ((ns = 1) AND (id = 7)))");
    expect_rows(t, "SELECT name FROM files WHERE (ns, id) IN ((1, 7), (2, 50), (1, 7))",
                "f107\nf150");
    explain(
        t, "SELECT id FROM files WHERE (ns = 1 AND id > 47 OR ns = 2 AND size = 3) AND id < 60",
        "Index Scan using files_pkey on files\n  Index Cond: ((id < 60) AND (((ns = 1) AND (id > "
        "47)) OR ((ns = 2) AND (size = 3))))\n  Filter: (((ns = 1) AND (id > 47)) OR ((ns = 2) AND "
        "(size = 3)))");
    expect_rows(
        t, "SELECT id FROM files WHERE (ns = 1 AND id > 47 OR ns = 2 AND size = 3) AND id < 60",
        "48\n49\n53");
}

static void sides_of_or_have_indexes_of_their_own(void **state)
{
    struct sqltest *t = *state;

    explain(
        t, "SELECT id FROM files WHERE name = 'f107' OR size = 3 AND id < 50 OR ns = 9",
        "Append\n  ->  Point Get using by_name on files\n        Index Cond: (name = "
        "'f107'::text)\n"
        "  ->  Index Scan using by_size on files\n        Index Cond: (size = 3)\n"
        "        Filter: (((name = 'f107'::text) IS NOT TRUE) AND (id < 50))\n"
        "  ->  Index Scan using files_pkey on files\n        Index Cond: (ns = 9)\n"
        "        Filter: (((name = 'f107'::text) IS NOT TRUE) AND (((size = 3) AND (id < 50)) IS "
        "NOT TRUE))");
    expect_rows(t, "SELECT id FROM files WHERE name = 'f103' OR size = 3 AND id < 30 ORDER BY id",
                "3\n13\n23");
    explain(t, "SELECT id FROM files WHERE name = 'f107' OR parent = 3",
            "Seq Scan on files\n  Filter: ((name = 'f107'::text) OR (parent = 3))");
    explain(t, "SELECT id FROM files WHERE name = 'f107' OR parent = 3 ORDER BY parent",
            "Sort\n  Sort Key: parent\n  ->  Seq Scan on files\n        Filter: ((name = "
            "'f107'::text) OR (parent = 3))");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "UPDATE files SET size = 3 WHERE name = 'f103' OR size = 3", "UPDATE 10");
    expect(t, "DELETE FROM files WHERE name = 'f103' OR size = 3", "DELETE 10");
    expect(t, "ROLLBACK", "ROLLBACK");
}

static void transaction_depends_only_on_what_its_bounds_hold(void **state)
{
    struct sqltest *t = *state;
    struct session *other = sqltest_session(t);
    static const char *const reads[] = {
        "SELECT count(*) FROM files WHERE ns = 1 AND id = 7 OR ns = 1 AND id = 9",
        "SELECT count(*) FROM files WHERE (ns, id) IN ((1, 7), (1, 9))",
        "SELECT count(*) FROM files WHERE (ns, id) > (1, 6) AND (ns, id) <= (1, 9)",
        "SELECT sum(size) FROM files WHERE name = 'f109' OR ns = 7"};

    for (size_t i = 0; i < sizeof reads / sizeof reads[0]; i++) {
        t->tags = false;
        for (int inside = 0; inside < 2; inside++) {
            expect(t, "BEGIN", "");
            (void)sqltest_run(t, t->s, reads[i]);
            expect_in(t, other,
                      inside ? "UPDATE files SET size = size + 1 WHERE ns = 1 AND id = 9"
                             : "UPDATE files SET size = size + 1 WHERE ns = 1 AND id = 10",
                      "");
            expect(t, "INSERT INTO files VALUES (5, 5, 5, 'f5', 5)", "");
            assert_int_equal(strstr(sqltest_run(t, t->s, "COMMIT"), "40001") != NULL, inside);
            expect(t, "DELETE FROM files WHERE ns = 5", "");
        }
        t->tags = true;
    }
    session_close(other);
}

static void extreme_of_an_indexed_column_reads_one_row(void **state)
{
    struct sqltest *t = *state;

    explain(t, "SELECT max(id) FROM files WHERE ns = 1",
            "Aggregate\n  ->  Limit\n        ->  Index Scan Backward using files_pkey on files\n"
            "              Index Cond: (ns = 1)");
    expect_rows(t, "SELECT max(id), max(id) + 1 FROM files WHERE ns = 1", "49|50");
    expect_rows(t, "SELECT min(name) FROM files", "f100");
    expect_rows(t, "SELECT min(size) FROM files", "1");
    expect_rows(t, "SELECT max(size) FROM files", "9");
    expect_rows(t, "SELECT max(id) FROM files WHERE ns = 77", "~");
    expect_rows(t, "SELECT min(id), max(id) FROM files", "0|99");
}

static void like_with_a_prefix_reads_its_range(void **state)
{
    struct sqltest *t = *state;

    explain(
        t, "SELECT id FROM files WHERE name LIKE 'f10%'",
        "Index Only Scan using by_name on files\n  Index Cond: ((name >= 'f10'::text) AND (name < "
        "'f11'::text))\n  Filter: (name ~~ 'f10%'::text)");
    expect_rows(t, "SELECT count(*) FROM files WHERE name LIKE 'f10%'", "10");
    expect_rows(t,
                "SELECT id FROM files WHERE name LIKE 'f1_7' AND ns = 1 AND parent = 1 ORDER BY id",
                "17\n37");
    expect_rows(t, "SELECT count(*) FROM files WHERE name LIKE '%9'", "10");
}

static void limit_stops_the_scan_early(void **state)
{
    struct sqltest *t = *state;
    struct memspace_stats before = memspace_stats(t->space), after;

    expect_rows(t, "SELECT id FROM files WHERE ns = 1 ORDER BY id LIMIT 3", "0\n1\n2");
    after = memspace_stats(t->space);
    assert_int_equal(after.scanned - before.scanned, 3);
}

/* Is the partial index read for the query's condition? */
static bool is_used(struct sqltest *t, const char *where, const char *query)
{
    char sql[256];
    bool used;

    (void)snprintf(sql, sizeof sql, "CREATE INDEX part ON q (id) WHERE %s", where);
    expect(t, sql, "CREATE INDEX");
    (void)snprintf(sql, sizeof sql, "EXPLAIN SELECT id FROM q WHERE %s", query);
    used = strstr(sqltest_run(t, t->s, sql), "using part") != NULL;
    expect(t, "DROP INDEX part", "DROP INDEX");
    return used;
}

static void partial_index_serves_conditions_that_imply_its_own(void **state)
{
    struct sqltest *t = *state;
    static const struct {
        bool used;
        const char *where, *query;
    } cases[] = {
        {true, "parent > 3", "parent > 3"},
        {true, "parent > 3", "parent > 5"},
        {true, "parent > 3", "parent >= 4 AND parent < 9"},
        {false, "parent > 3", "parent >= 3"},
        {false, "parent > 3", "parent > 2"},
        {false, "parent > 3", "parent < 5"},
        {true, "parent > 3", "5 < parent"},
        {true, "parent >= 3", "parent = 3"},
        {true, "parent <> 3", "parent > 3"},
        {false, "parent <> 3", "parent >= 3"},
        {true, "parent <= 3", "parent < 3"},
        {false, "parent < 3", "parent <= 3"},
        {true, "parent < 3", "parent <= 2"},
        {true, "parent IN (1, 2, 3)", "parent IN (3, 1)"},
        {false, "parent IN (1, 2, 3)", "parent IN (3, 4)"},
        {true, "parent = ANY ('{1,2,3}')", "parent = 2"},
        {true, "parent < 9", "parent = ANY ('{1,2,3}')"},
        {true, "parent NOT IN (1, 2)", "parent = 3"},
        {false, "parent NOT IN (1, 2)", "parent = 2"},
        {true, "size IS NOT NULL", "size > parent"},
        {true, "size IS NOT NULL", "size + 1 IN (1, 2)"},
        {false, "size IS NOT NULL", "coalesce(size, 1) = 1"},
        {false, "size IS NOT NULL", "size IS DISTINCT FROM 1"},
        {true, "size IS NULL", "parent = 1 AND size IS NULL"},
        {true, "size > 1 AND parent > 1", "parent = 2 AND size > 3"},
        {false, "size > 1 AND parent > 1", "size > 3"},
        {true, "size > 1 OR parent > 1", "size > 3"},
        {true, "size > 1", "size = 2 OR size = 3"},
        {false, "size > 1", "size = 2 OR parent = 3"},
        {true, "lower(name) < 'm'", "lower(name) = 'f101'"},
        {false, "lower(name) < 'm'", "name = 'nosuch' OR lower(name) = 'z'"},
    };

    expect(t, "CREATE TABLE q (id int PRIMARY KEY, parent int, size int, name text)",
           "CREATE TABLE");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (is_used(t, cases[i].where, cases[i].query) != cases[i].used)
            fail_msg("index WHERE %s, query WHERE %s", cases[i].where, cases[i].query);
    }
}

static void expression_is_sought_and_sorted_by_its_index(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE INDEX by_sum ON files ((ns + parent) DESC, id) INCLUDE (size)",
           "CREATE INDEX");
    explain(
        t, "SELECT id, size FROM files WHERE ns + parent = 3 ORDER BY id LIMIT 2",
        "Limit\n  ->  Index Scan using by_sum on files\n        Index Cond: ((ns + parent) = 3)");
    expect_rows(t, "SELECT id, size FROM files WHERE ns + parent = 3 ORDER BY id LIMIT 2",
                "2|2\n6|6");
    explain(t, "SELECT name FROM files ORDER BY ns + parent, id DESC LIMIT 1",
            "Limit\n  ->  Index Scan Backward using by_sum on files");
    expect_rows(t, "SELECT name FROM files ORDER BY ns + parent, id DESC LIMIT 1", "f148");
    expect(t, "DROP INDEX by_sum", "DROP INDEX");
    expect(t, "CREATE INDEX with_size ON files (parent) INCLUDE (size) WHERE name > 'f150'",
           "CREATE INDEX");
    explain(
        t, "SELECT sum(size) FROM files WHERE parent = 3 AND name > 'f150'",
        "Aggregate\n  ->  Index Only Scan using with_size on files\n        Index Cond: (parent = "
        "3)");
    expect_rows(t, "SELECT sum(size) FROM files WHERE parent = 3 AND name > 'f150'", "65");
    expect(t, "DROP INDEX with_size", "DROP INDEX");
}

static void join_looks_up_by_index_when_few_rows_ask(void **state)
{
    struct sqltest *t = *state;

    explain(
        t,
        "SELECT b.name FROM files a JOIN files b ON b.ns = a.ns AND b.id = a.parent WHERE a.ns = 1 "
        "AND a.id = 7",
        "Nested Loop\n  ->  Point Get using files_pkey on files a\n        Index Cond: ((a.ns = "
        "1) AND (a.id = 7))\n  ->  Point Get using files_pkey on files b\n        "
        "Index Cond: ((b.ns = a.ns) AND (b.id = a.parent))");
    expect_rows(
        t,
        "SELECT b.name FROM files a JOIN files b ON b.ns = a.ns AND b.id = a.parent WHERE a.ns "
        "= 1 AND a.id = 7",
        "f103");
}

static void join_of_whole_tables_hashes(void **state)
{
    struct sqltest *t = *state;

    explain(
        t, "SELECT count(*) FROM files a JOIN files b ON b.size = a.id",
        "Aggregate\n  ->  Hash Join\n        Hash Cond: (a.id = b.size)\n        ->  Seq Scan on "
        "files a\n        ->  Seq Scan on files b");
    expect_rows(t, "SELECT count(*) FROM files a JOIN files b ON b.size = a.id", "90");
    expect_rows(t, "SELECT count(*) FROM files a JOIN files b ON b.size = a.size", "900");
}

static void join_takes_its_order_from_both_sides(void **state)
{
    struct sqltest *t = *state;

    explain(
        t,
        "SELECT b.name FROM files a JOIN files b ON b.ns = a.ns AND b.parent = 2 WHERE a.ns = 1 "
        "AND a.id = 7 ORDER BY a.id, b.name DESC LIMIT 2",
        "Limit\n  ->  Nested Loop\n        ->  Point Get using files_pkey on files a\n"
        "              Index Cond: ((a.ns = 1) AND (a.id = 7))\n"
        "        ->  Index Only Scan Backward using by_parent on files b\n"
        "              Index Cond: ((b.ns = a.ns) AND (b.parent = 2))");
    expect_rows(
        t,
        "SELECT b.name FROM files a JOIN files b ON b.ns = a.ns AND b.parent = 2 WHERE a.ns "
        "= 1 AND a.id = 7 ORDER BY a.id, b.name DESC LIMIT 2",
        "f146\nf142");
    /* Several of a: those with one parent stand together only after a sort. */
    expect_rows(
        t,
        "SELECT a.parent, b.id FROM files a JOIN files b ON b.ns = a.ns AND b.id = a.parent "
        "WHERE a.ns = 1 AND a.id IN (5, 6, 9) ORDER BY a.parent, a.size DESC, b.id",
        "1|1\n1|1\n2|2");
}

static void subplans_say_how_often_they_run(void **state)
{
    struct sqltest *t = *state;

    explain(
        t,
        "SELECT 1 FROM files f WHERE size = (SELECT max(size) FROM files) AND (id = 1 OR EXISTS "
        "(SELECT 1 FROM "
        "files g WHERE g.ns = f.ns AND g.id = f.parent))",
        "Index Scan using by_size on files f\n  Index Cond: (size = (SubPlan 1))\n  Filter: ((id = "
        "1) OR EXISTS("
        "SubPlan 2))\n  SubPlan 1 (run once)\n  ->  Aggregate\n        ->  Limit\n"
        "              ->  Index Only Scan using by_size on files\n"
        "                    Index Cond: (size IS NOT NULL)\n  SubPlan "
        "2\n  ->  Point Get using files_pkey on files g\n        Index Cond: ((ns = f.ns) AND (id "
        "= "
        "f.parent))");
}

static void join_by_whole_keys_merges(void **state)
{
    struct sqltest *t = *state;

    explain(t,
            "SELECT a.name FROM files a JOIN files b ON b.id = a.id AND a.ns = b.ns AND a.size > "
            "b.size",
            "Merge Join\n"
            "  Merge Cond: (a.ns = b.ns) AND (a.id = b.id)\n"
            "  Join Filter: (a.size > b.size)\n"
            "  ->  Seq Scan on files a\n"
            "  ->  Seq Scan on files b");
    /* Downwards, with NULLs on both sides: the inner one has each key once, the outer one may have it often. */
    expect(t, "CREATE TABLE notes (n int PRIMARY KEY, file bigint)", "CREATE TABLE");
    expect(t, "CREATE INDEX ON notes (file DESC) INCLUDE (n)", "CREATE INDEX");
    expect(t, "CREATE TABLE heads (h int PRIMARY KEY, id bigint)", "CREATE TABLE");
    expect(t, "CREATE UNIQUE INDEX ON heads (id DESC) INCLUDE (h)", "CREATE INDEX");
    expect(t, "INSERT INTO notes SELECT g, nullif(g / 3, 2) FROM generate_series(0, 29) g",
           "INSERT 0 30");
    expect(t, "INSERT INTO heads SELECT g, nullif(g * 2, 4) FROM generate_series(-3, 5) g",
           "INSERT 0 9");
    explain(t, "SELECT count(*) FROM notes JOIN heads ON file = id",
            "Aggregate\n"
            "  ->  Merge Join\n"
            "        Merge Cond: (notes.file = heads.id)\n"
            "        ->  Index Only Scan using notes_file_n_idx on notes\n"
            "        ->  Index Only Scan using heads_id_h_idx on heads");
    expect_rows(
        t, "SELECT count(*), sum(n), sum(h), min(id), max(id) FROM notes JOIN heads ON file = id",
        "9|135|21|0|8");
    expect_rows(
        t,
        "SELECT n, h FROM notes JOIN heads ON file = id AND n % 3 <> h - 2 ORDER BY n DESC LIMIT 3",
        "25|4\n24|4\n20|3");
    expect(t, "DROP TABLE notes, heads", "DROP TABLE");
}

static void subqueries_become_joins(void **state)
{
    struct sqltest *t = *state;

    explain(t,
            "SELECT 1 FROM files f WHERE ns = 1 AND id = 7 AND EXISTS (SELECT 1 FROM files g WHERE "
            "g.ns = f.ns AND g.id = f.parent LIMIT 1)",
            "Nested Loop Semi Join\n"
            "  ->  Point Get using files_pkey on files f\n"
            "        Index Cond: ((f.ns = 1) AND (f.id = 7))\n"
            "  ->  Point Get using files_pkey on files g\n"
            "        Index Cond: ((g.ns = f.ns) AND (g.id = f.parent))");
    explain(t, "SELECT 1 FROM files f WHERE EXISTS (SELECT 1 FROM files g WHERE g.parent = f.id)",
            "Hash Semi Join\n"
            "  Hash Cond: (f.id = g.parent)\n"
            "  ->  Seq Scan on files f\n"
            "  ->  Seq Scan on files g");
    /* The table is made of fewer rows. */
    explain(t, "SELECT 1 FROM files f WHERE parent = 5 AND f.id IN (SELECT parent FROM files g)",
            "Hash Right Semi Join\n"
            "  Hash Cond: (g.parent = f.id)\n"
            "  ->  Seq Scan on files g\n"
            "  ->  Seq Scan on files f\n"
            "        Filter: (f.parent = 5)");
    explain(t, "SELECT 1 FROM files f WHERE id NOT IN (SELECT parent FROM files g)",
            "Hash Anti Join\n"
            "  Hash Cond: (f.id = g.parent)\n"
            "  ->  Seq Scan on files f\n"
            "  ->  Seq Scan on files g");
    /* One of them may be NULL. */
    explain(t, "SELECT 1 FROM files f WHERE size <> ALL (SELECT parent FROM files g)",
            "Hash Anti Join\n"
            "  Hash Cond: ((f.size = g.parent) IS NOT FALSE)\n"
            "  ->  Seq Scan on files f\n"
            "  ->  Seq Scan on files g");
    explain(
        t,
        "SELECT 1 FROM files f WHERE size NOT IN (SELECT size FROM files g WHERE g.parent = f.id)",
        "Hash Anti Join\n"
        "  Hash Cond: (f.id = g.parent)\n"
        "  Join Filter: ((f.size = g.size) IS NOT FALSE)\n"
        "  ->  Seq Scan on files f\n"
        "  ->  Seq Scan on files g");
    /* Below the outer join, which needs not see what it sorts out. */
    explain(t,
            "SELECT 1 FROM files f LEFT JOIN files d ON d.ns = f.ns AND d.id = f.parent WHERE NOT "
            "EXISTS (SELECT 1 FROM files g WHERE g.parent = f.id)",
            "Hash Right Join\n"
            "  Hash Cond: (d.ns = f.ns) AND (d.id = f.parent)\n"
            "  ->  Seq Scan on files d\n"
            "  ->  Hash Anti Join\n"
            "        Hash Cond: (f.id = g.parent)\n"
            "        ->  Seq Scan on files f\n"
            "        ->  Seq Scan on files g");
    /* What is locked is asked where it is read. */
    explain(t, "DELETE FROM files f WHERE EXISTS (SELECT 1 FROM files g WHERE g.parent = f.id)",
            "Delete on files\n"
            "  ->  Seq Scan on files f\n"
            "        Filter: EXISTS(SubPlan 1)\n"
            "  SubPlan 1\n"
            "  ->  Hash Lookup\n"
            "        Hash Cond: (parent = f.id)\n"
            "        ->  Seq Scan on files g");
}

static void correlated_rows_are_kept_where_no_index_serves_them(void **state)
{
    struct sqltest *t = *state;

    explain(
        t,
        "SELECT (SELECT count(*) FROM files g WHERE g.parent = f.parent AND g.id < f.id AND g.id > "
        "2) FROM files f",
        "Seq Scan on files f\n  SubPlan 1\n  ->  Aggregate\n        ->  Hash Lookup\n"
        "              Hash Cond: (parent = f.parent)\n              Filter: (id < f.id)\n"
        "              ->  Seq Scan on files g\n                    Filter: (id > 2)");
    /* What gives other values each time is not kept. */
    explain(t,
            "SELECT (SELECT count(*) FROM files g WHERE g.parent = f.parent AND random() < 2) FROM "
            "files f",
            "Seq Scan on files f\n  SubPlan 1\n  ->  Aggregate\n        ->  Seq Scan on files g\n"
            "              Filter: ((parent = f.parent) AND (random() < '2'))");
}

static void windows_share_a_node_if_they_share_an_order(void **state)
{
    struct sqltest *t = *state;

    explain(
        t,
        "SELECT name, rank() OVER (PARTITION BY parent ORDER BY size DESC), sum(size) OVER w, "
        "count(*) OVER () FROM files WHERE ns = 1 WINDOW w AS (PARTITION BY parent ORDER BY "
        "size DESC ROWS 1 PRECEDING), unused AS (ORDER BY name)",
        "WindowAgg\n  ->  WindowAgg\n        Sort Key: parent, size DESC\n        ->  Index Scan "
        "using files_pkey on files\n              Index Cond: (ns = 1)");
}

/* One partition at a time is kept where the rows come in the window's order. */
static void window_takes_its_order_from_the_key(void **state)
{
    struct sqltest *t = *state;

    explain(t,
            "SELECT name, row_number() OVER (PARTITION BY ns ORDER BY id) FROM files ORDER BY ns, "
            "id LIMIT 3",
            "Limit\n  ->  WindowAgg\n        Presorted Key: ns, id\n        ->  Seq Scan on files");
    expect_rows(t,
                "SELECT ns, rank() OVER (PARTITION BY ns ORDER BY id DESC), id FROM files ORDER BY "
                "ns, id LIMIT 2",
                "1|50|0\n1|49|1");
    expect_rows(t,
                "SELECT ns, rank() OVER (PARTITION BY ns ORDER BY id DESC), id FROM files ORDER BY "
                "ns, id DESC LIMIT 2",
                "1|1|49\n1|2|48");
    expect_rows(t,
                "SELECT ns, min(id), max(id), max(n) FROM (SELECT ns, id, row_number() OVER "
                "(PARTITION BY ns ORDER BY id) n FROM files) x GROUP BY ns ORDER BY ns",
                "1|0|49|50\n2|50|99|50");
}

static void expect_of_windows(struct sqltest *t, int n, const char *want)
{
    struct buf sql = {0};
    char text[64];

    for (int i = 0; i < n; i++) {
        (void)snprintf(text, sizeof text, "%s rank() OVER (ORDER BY id + %d)",
                       i == 0 ? "SELECT" : ",", i);
        buf_put(&sql, text, strlen(text));
    }
    (void)snprintf(text, sizeof text, " FROM files WHERE false");
    buf_put(&sql, text, strlen(text) + 1);
    expect(t, (const char *)sql.ptr, want);
    buf_fini(&sql);
}

/* Each is a node that asks the next one for rows: all of them must fit a thread's stack. */
static void windows_of_a_statement_are_bounded(void **state)
{
    struct sqltest *t = *state;

    expect_of_windows(t, BIND_WINDOWS_MAX, "SELECT 0");
    expect_of_windows(
        t, BIND_WINDOWS_MAX + 1,
        "ERROR 54001 a statement can have at most 100 windows with different orderings");
}

static void analyze_counts_what_ran(void **state)
{
    struct sqltest *t = *state;

    expect_rows(
        t,
        "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT name FROM files WHERE ns = 1 "
        "AND id < 5",
        "Index Scan using files_pkey on files (actual rows=5 loops=1)\n  Index Cond: ((ns = "
        "1) AND (id < 5))");
}

static void comparisons_move_into_views(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE VIEW sized AS SELECT name AS n, size FROM files WHERE size > 0 ORDER BY 1",
           "CREATE VIEW");
    explain(t, "SELECT size FROM sized WHERE n = 'f107' AND length(n) = 4",
            "Subquery Scan on sized\n  Filter: (length(n) = 4)\n  ->  Point Get using by_name on "
            "files\n"
            "        Index Cond: (name = 'f107'::text)\n        Filter: (size > 0)");
    expect_rows(t, "SELECT size FROM sized WHERE n = 'f107' AND length(n) = 4", "7");
    expect(t, "DROP VIEW sized", "DROP VIEW");
}

static void generic_plan_expects_few_rows_of_an_inner_limit(void **state)
{
    struct sqltest *t = *state;

    expect(t, "SET plan_cache_mode = force_generic_plan", "SET");
    expect(t,
           "PREPARE take AS DELETE FROM files WHERE name IN "
           "(SELECT name FROM files ORDER BY name LIMIT $1)",
           "PREPARE");
    explain(t, "EXECUTE take(2)",
            "Delete on files\n  ->  Point Get using by_name on files\n"
            "        Index Cond: (name IN (SubPlan 1))\n  SubPlan 1 (run once)\n  ->  Limit\n"
            "        ->  Index Only Scan using by_name on files");
    expect(t, "EXECUTE take(2)", "DELETE 2");
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(whole_key_is_a_point_get),
        CASE(leading_parts_and_order_come_from_the_index),
        CASE(row_is_shown_by_its_values),
        CASE(range_on_the_next_part),
        CASE(descending_index_serves_both_directions_and_nulls),
        CASE(lists_become_several_points),
        CASE(items_of_an_array_become_several_points),
        CASE(pages_by_key_start_behind_the_last_row),
        CASE(alternatives_are_sought_one_by_one),
        CASE(sides_of_or_have_indexes_of_their_own),
        CASE(transaction_depends_only_on_what_its_bounds_hold),
        CASE(extreme_of_an_indexed_column_reads_one_row),
        CASE(like_with_a_prefix_reads_its_range),
        CASE(limit_stops_the_scan_early),
        CASE(partial_index_serves_conditions_that_imply_its_own),
        CASE(expression_is_sought_and_sorted_by_its_index),
        CASE(join_looks_up_by_index_when_few_rows_ask),
        CASE(join_of_whole_tables_hashes),
        CASE(join_takes_its_order_from_both_sides),
        CASE(subplans_say_how_often_they_run),
        CASE(join_by_whole_keys_merges),
        CASE(subqueries_become_joins),
        CASE(correlated_rows_are_kept_where_no_index_serves_them),
        CASE(windows_share_a_node_if_they_share_an_order),
        CASE(window_takes_its_order_from_the_key),
        CASE(windows_of_a_statement_are_bounded),
        CASE(analyze_counts_what_ran),
        CASE(comparisons_move_into_views),
        CASE(generic_plan_expects_few_rows_of_an_inner_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
