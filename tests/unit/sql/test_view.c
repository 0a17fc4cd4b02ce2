/* Views keep their queries: random ones answer the same from a view, and from the view that its own definition makes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/unit/sql/query_gen.h"
#include "tests/unit/sql/sqltest.h"

enum { QUERIES = 400, COLUMNS_MAX = 8 };

/* Names for its columns, as many as it has: a view cannot have two of one name. False: the text is no single query. */
static bool make_view(struct sqltest *t, const char *query)
{
    static const char names[] = "c1, c2, c3, c4, c5, c6, c7, c8";
    size_t size = strlen(query) + sizeof names + 64;
    char *sql = malloc(size);
    const char *answer = "";

    for (size_t n = COLUMNS_MAX; n > 0; n--) {
        (void)snprintf(sql, size, "CREATE VIEW v (%.*s) AS %s", (int)(n * 4 - 2), names, query);
        answer = sqltest_run(t, t->s, sql);
        if (strstr(answer, "more column names") == NULL)
            break;
    }
    free(sql);
    if (answer[0] != 0)
        assert_non_null(strstr(answer, "ERROR 42601"));
    return answer[0] == 0;
}

static void check_same(const char *query, const char *want, const char *got, const char *what)
{
    if (strcmp(want, got) != 0)
        fail_msg("%s: %s\n--- the query:\n%s\n--- %s:\n%s", what, query, want, what, got);
}

static void views_answer_as_their_queries(void **state)
{
    struct buf sql = {0}, text = {0}, again = {0};
    struct sqltest t;
    struct rng r;
    int made = 0;

    (void)state;
    sqltest_open(&t);
    t.tags = false;
    rng_seed(&r, 7);
    query_gen_schema(true, &sql);
    query_gen_rows(&r, &sql);
    assert_null(strstr(sqltest_run(&t, t.s, query_text(&sql, "", &text)), "ERROR"));
    for (int i = 0; i < QUERIES; i++) {
        const char *query;
        char *want;

        buf_reset(&sql);
        query_gen(&r, &sql);
        query = query_text(&sql, "", &text);
        if (!make_view(&t, query))
            continue;
        made++;
        want = strdup(sqltest_run(&t, t.s, query));
        check_same(query, want, sqltest_run(&t, t.s, "SELECT * FROM v"), "the view");
        buf_reset(&again);
        buf_put(&again, "CREATE VIEW v2 AS ", 18);
        query = sqltest_run(&t, t.s, "SELECT definition FROM meridian.views");
        buf_put(&again, query, strlen(query) + 1);
        check_same((char *)again.ptr, "", sqltest_run(&t, t.s, (char *)again.ptr), "its text");
        check_same((char *)again.ptr, want, sqltest_run(&t, t.s, "SELECT * FROM v2"),
                   "the view of its text");
        free(want);
        (void)sqltest_run(&t, t.s, "DROP VIEW v, v2");
    }
    assert_true(made > QUERIES / 2);
    buf_fini(&sql);
    buf_fini(&text);
    buf_fini(&again);
    sqltest_close(&t);
}

static void comments_go_with_what_they_are_about(void **state)
{
    struct sqltest t;
    static const char all[] =
        "SELECT object_name, kind, part, comment FROM meridian.comments ORDER BY comment";

    (void)state;
    sqltest_open(&t);
    expect(&t, "CREATE TABLE t (a serial PRIMARY KEY); CREATE VIEW v AS SELECT a FROM t",
           "CREATE TABLE\nCREATE VIEW");
    expect(
        &t,
        "COMMENT ON TABLE t IS '1'; COMMENT ON COLUMN t.a IS '2'; COMMENT ON INDEX t_pkey IS '3';"
        "COMMENT ON VIEW v IS 'old'; COMMENT ON VIEW v IS '4'; COMMENT ON SCHEMA public IS '5'",
        "COMMENT\nCOMMENT\nCOMMENT\nCOMMENT\nCOMMENT\nCOMMENT");
    expect_rows(&t, all,
                "t|table|~|1\nt|column|a|2\nt|index|t_pkey|3\nv|view|~|4\npublic|schema|~|5");
    sqltest_restart(&t);
    expect(&t, "COMMENT ON COLUMN t.a IS NULL; DROP VIEW v", "COMMENT\nDROP VIEW");
    expect_rows(&t, all, "t|table|~|1\nt|index|t_pkey|3\npublic|schema|~|5");
    expect(&t, "DROP TABLE t", "DROP TABLE");
    expect_rows(&t, all, "public|schema|~|5");
    sqltest_close(&t);
}

/* Each view looks at the one before twice, so the last one is thousands of queries. Only running it binds them all. */
static void nested_views_end_with_the_statement(void **state)
{
    static const char *const statements[] = {"SELECT * FROM v12", "UPDATE v12 SET a = 1"};
    struct sqltest t;
    char sql[128];

    (void)state;
    sqltest_open(&t);
    expect(&t, "CREATE VIEW v0 AS SELECT 1 AS a", "CREATE VIEW");
    for (int i = 0; i < 12; i++) {
        (void)snprintf(sql, sizeof sql, "CREATE VIEW v%d AS SELECT x.a FROM v%d x, v%d y", i + 1, i,
                       i);
        expect(&t, sql, "CREATE VIEW");
    }
    expect(&t, "SELECT pg_get_viewdef('v12') LIKE '%v11 y%'", "t\nSELECT 1");
    expect(&t, "SELECT count(definition) FROM pg_views", "13\nSELECT 1");
    expect(&t, "SELECT count(view_definition) FROM information_schema.views", "13\nSELECT 1");
    expect(&t, "SET statement_timeout = 2", "SET");
    for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++)
        expect(&t, statements[i], "ERROR 57014 canceling statement due to statement timeout");
    sqltest_close(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(views_answer_as_their_queries),
        cmocka_unit_test(comments_go_with_what_they_are_about),
        cmocka_unit_test(nested_views_end_with_the_statement),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
