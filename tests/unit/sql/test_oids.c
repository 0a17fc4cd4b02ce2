/* No two rows of a table of pg_catalog share an oid, however large ids grow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sql/sysviews/virtual_pg.h"
#include "tests/unit/sql/sqltest.h"

static void run(struct sqltest *t, const char *sql)
{
    const char *out = sqltest_run(t, t->s, sql);

    if (strstr(out, "ERROR") != NULL)
        fail_msg("%s", out);
}

static void expect_unique_oids(struct sqltest *t)
{
    static const char *const tables[] = {"class",   "type",     "proc",      "operator",
                                         "attrdef", "enum",     "authid",    "namespace",
                                         "rewrite", "database", "constraint"};
    char sql[128];

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        (void)snprintf(sql, sizeof sql,
                       "SELECT '%s', oid FROM pg_%s GROUP BY 2 HAVING count(*) > 1", tables[i],
                       tables[i]);
        expect_rows(t, sql, "");
    }
}

static void built_in_oids_are_below_those_of_users(void **state)
{
    struct sqltest *t = *state;

    run(t, "CREATE EXTENSION hstore");
    expect_unique_oids(t);
    expect_rows(t,
                "SELECT max(oid::int) < 16384 FROM (SELECT oid FROM pg_proc UNION ALL "
                "SELECT oid FROM pg_operator UNION ALL SELECT oid FROM pg_type UNION ALL "
                "SELECT oid FROM pg_class) a",
                "t");
    expect_rows(t, "SELECT typinput::text FROM pg_type WHERE typname = 'numeric'", "numeric_in");
}

/* The sums are the answers of release 0.2.0. */
static void built_in_oids_are_fixed(void **state)
{
    struct sqltest *t = *state;

    expect_rows(t,
                "SELECT md5(string_agg(oid || ' ' || CASE WHEN oid < 8000 THEN proname::text "
                "ELSE oid::regprocedure::text END, ',' ORDER BY oid)) FROM pg_proc "
                "WHERE oid <= 7227 OR oid BETWEEN 8000 AND 8867",
                "d125696ed831b009459b58ab4bc86c6f");
    expect_rows(t,
                "SELECT md5(string_agg(oid || ' ' || oid::regoperator::text, ',' ORDER BY oid)) "
                "FROM pg_operator WHERE oid <= 14590",
                "287a342e4105f6607a4990d6054585e7");
    expect_rows(t, "SELECT oid FROM pg_proc WHERE oid::regproc::text ~ '^[0-9]'", "");
    expect_rows(t, "SELECT oid FROM pg_operator WHERE oid::regoperator::text::regoperator <> oid",
                "");
    /* An operator that is not listed, and values that release 0.1.0 has stored. */
    expect_rows(t, "SELECT '~(character,text)'::regoperator::oid", "15276");
    expect_rows(
        t, "SELECT 100001::regprocedure::text, 200194::regoperator::text, 10092::regproc::text",
        "abs(integer)|+(integer,integer)|int4in");
}

static void wide_tables_and_long_enums(void **state)
{
    struct sqltest *t = *state;
    struct buf sql = {0};

    buf_printf(&sql, "CREATE TABLE wide (k int PRIMARY KEY");
    for (int i = 1; i < CATALOG_COLUMNS_MAX - 1; i++)
        buf_printf(&sql, ", c%d int DEFAULT %d", i, i);
    buf_printf(&sql, "); CREATE TYPE long AS ENUM ('0'");
    for (int i = 1; i < 2100; i++)
        buf_printf(&sql, ", '%d'", i);
    buf_printf(&sql, ")%c", 0);
    run(t, (const char *)sql.ptr);
    buf_fini(&sql);
    expect_unique_oids(t);
    expect_rows(t, "SELECT pg_describe_object(2604, oid, 0) FROM pg_attrdef WHERE adnum = 1599",
                "default value for column c1598 of table wide");
}

/* Each TRUNCATE gives the indexes new ids, from the same counter as those of constraints. */
static void table_that_is_truncated_often(void **state)
{
    struct sqltest *t = *state;

    run(t, "CREATE TEMP TABLE s (k int PRIMARY KEY CHECK (k > 0))");
    for (int i = 0; i < 1030; i++) {
        run(t, "TRUNCATE s");
        expect_rows(t, "SELECT count(DISTINCT oid) FROM pg_constraint", "2");
    }
    run(t, "ALTER TABLE s ADD CHECK (k < 9); CREATE INDEX late ON s (k)");
    expect_rows(t, "SELECT pg_get_constraintdef(oid) FROM pg_constraint ORDER BY 1",
                "CHECK ((k < 9))\nCHECK ((k > 0))\nPRIMARY KEY (k)");
    expect_rows(t, "SELECT 'late'::regclass::text", "late");
    expect_unique_oids(t);
}

static void temporary_and_ordinary_tables(void **state)
{
    struct sqltest *t = *state;
    char sql[64];

    run(t, "CREATE TABLE lasting (k int PRIMARY KEY DEFAULT 1)");
    for (int i = 0; i < CATALOG_FIRST_ID + 10; i++) {
        (void)snprintf(sql, sizeof sql, "CREATE TEMP TABLE t%d (k int PRIMARY KEY DEFAULT 1)", i);
        run(t, sql);
    }
    expect_unique_oids(t);
}

/* Nineteen objects compete for each of three slots, and three temporary ones for another. */
static void objects_with_large_ids(void **state)
{
    enum { N = 60, STEP = 1 << 16 };
    const struct index key = {.id = 1};
    struct table tables[N];
    struct object objects[N];
    const struct catalog c = {.objects = objects, .n_objects = N};

    (void)state;
    for (uint32_t i = 0; i < N; i++) {
        uint32_t id = i < N - 3 ? 100 + i / 3 * (14 * STEP - 100) + i % 3 * STEP
                                : CATALOG_TEMP + 1 + (i - (N - 3)) * STEP;

        tables[i] = (struct table){.id = id, .indexes = &key, .n_indexes = 1};
        objects[i] = (struct object){.kind = OBJECT_TABLE, .id = id, .table = &tables[i]};
    }
    for (size_t i = 0; i < N; i++) {
        const struct table *found = NULL;

        assert_ptr_equal(pg_index(&c, pg_part_oid(&c, &tables[i], key.id), &found), &key);
        assert_ptr_equal(found, &tables[i]);
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, sqltest_set_up, sqltest_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(built_in_oids_are_below_those_of_users), CASE(wide_tables_and_long_enums),
        CASE(table_that_is_truncated_often),          CASE(temporary_and_ordinary_tables),
        cmocka_unit_test(objects_with_large_ids),     CASE(built_in_oids_are_fixed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
