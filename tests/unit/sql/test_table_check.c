/* CHECK TABLE finds what is planted behind its back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sql/catalog/row.h"
#include "sql/sysviews/virtual_pg.h"
#include "tests/unit/sql/sqltest.h"

static int set_up(void **state)
{
    static struct sqltest t;

    sqltest_open(&t);
    expect(&t, "CREATE TABLE w (k int PRIMARY KEY, a int CHECK (a <> 5), b text)", "CREATE TABLE");
    expect(&t, "CREATE INDEX w_a ON w (a DESC, b)", "CREATE INDEX");
    expect(&t, "CREATE UNIQUE INDEX w_u ON w (a)", "CREATE INDEX");
    expect(&t, "INSERT INTO w SELECT g, 10 * g, 'b' || g FROM generate_series(1, 300) g",
           "INSERT 0 300");
    *state = &t;
    return 0;
}

static int tear_down(void **state)
{
    sqltest_close(*state);
    return 0;
}

enum plant { PUT, REMOVE };

/* The entry that a row (k, a, 'b<k>') would have. What is computed is none of its columns. */
static void plant(struct sqltest *t, enum plant what, const char *index, int k, int a)
{
    struct txn *txn;
    struct catalog *catalog;
    const struct table *w;
    char b[16];
    struct datum row[4] = {{.type = TYPE_INT4, .i = k},
                           {.type = TYPE_INT4, .i = a},
                           {.type = TYPE_TEXT},
                           {.null = true}};
    struct buf key = {0}, value = {0};
    struct err err;
    tstamp ts;

    (void)snprintf(b, sizeof b, "b%d", k);
    row[2].s = bytes_str(b);
    assert_int_equal(txn_begin(t->space, &(struct txn_options){.mode = TXN_READ_WRITE}, &txn, &err),
                     ST_OK);
    assert_int_equal(catalog_load(txn, TXN_LOCK_SHARED, &system_views, &catalog, &err), ST_OK);
    w = catalog_table(catalog, "w");
    assert_int_equal(row_key(&key, w, table_index(w, index), row, &err), ST_OK);
    row_value(&value, w, table_index(w, index), row);
    assert_int_equal(what == PUT ? txn_put(txn, buf_bytes(&key), buf_bytes(&value), &err)
                                 : txn_delete(txn, buf_bytes(&key), &err),
                     ST_OK);
    assert_int_equal(txn_commit_wait(txn, &ts, &err), ST_OK);
    txn_free(txn);
    catalog_unref(catalog);
    buf_fini(&key);
    buf_fini(&value);
}

static void sound_table_gives_no_row(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CHECK TABLE w", "CHECK TABLE");
    expect(t, "UPDATE w SET a = a + 10000, b = NULL WHERE k % 3 = 0", "UPDATE 100");
    expect(t, "UPDATE w SET k = -k, a = NULL WHERE k % 7 = 0", "UPDATE 42");
    expect(t, "DELETE FROM w WHERE k % 5 = 0", "DELETE 60");
    expect(t, "BEGIN", "BEGIN");
    expect(t, "DELETE FROM w", "DELETE 240");
    expect(t, "CHECK TABLE w", "CHECK TABLE");
    expect(t, "ROLLBACK", "ROLLBACK");
    expect(t, "CHECK TABLE nosuch", "ERROR 42P01 relation \"nosuch\" does not exist");
}

static void missing_entry_is_found(void **state)
{
    struct sqltest *t = *state;

    plant(t, REMOVE, "w_a", 7, 70);
    expect(t, "CHECK TABLE w",
           "w_a|missing|(a, b)=(70, b7)|(k)=(7)|the row has no entry\nCHECK TABLE");
    plant(t, PUT, "w_a", 7, 70);
    plant(t, PUT, "w_u", 9, 70);
    expect(t, "CHECK TABLE w",
           "w_u|missing|(a)=(70)|(k)=(7)|the entry is that of the row (k)=(9)\n"
           "w_u|doubled|(a)=(70)|(k)=(9)|the row has (a)=(90)\nCHECK TABLE");
}

static void stale_entry_is_found(void **state)
{
    struct sqltest *t = *state;

    plant(t, PUT, "w_a", 5000, 70);
    plant(t, PUT, "w_u", 5000, 71);
    expect(t, "CHECK TABLE w",
           "w_a|stale|(a, b)=(70, b5000)|(k)=(5000)|there is no such row\n"
           "w_u|stale|(a)=(71)|(k)=(5000)|there is no such row\nCHECK TABLE");
}

static void doubled_entry_is_found(void **state)
{
    struct sqltest *t = *state;

    plant(t, PUT, "w_a", 7, 71);
    expect(t, "CHECK TABLE w",
           "w_a|doubled|(a, b)=(71, b7)|(k)=(7)|the row has (a, b)=(70, b7)\nCHECK TABLE");
    /* As many entries as rows, all the same. */
    plant(t, REMOVE, "w_a", 7, 70);
    expect(t, "CHECK TABLE w",
           "w_a|missing|(a, b)=(70, b7)|(k)=(7)|the row has no entry\n"
           "w_a|stale|(a, b)=(71, b7)|(k)=(7)|the row has (a, b)=(70, b7)\nCHECK TABLE");
}

static void entry_beside_the_condition_is_found(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE INDEX w_p ON w (a) INCLUDE (b) WHERE k < 10", "CREATE INDEX");
    expect(t, "CHECK TABLE w", "CHECK TABLE");
    plant(t, PUT, "w_p", 70, 700);
    plant(t, REMOVE, "w_p", 7, 70);
    expect(t, "CHECK TABLE w",
           "w_p|missing|(a)=(70)|(k)=(7)|the row has no entry\n"
           "w_p|stale|(a)=(700)|(k)=(70)|the index leaves the row out\nCHECK TABLE");
    expect(t, "DROP INDEX w_p", "DROP INDEX");
}

static void row_that_breaks_a_constraint_is_found(void **state)
{
    struct sqltest *t = *state;

    plant(t, PUT, "w_pkey", 301, 5);
    plant(t, PUT, "w_a", 301, 5);
    plant(t, PUT, "w_u", 301, 5);
    expect(t, "CHECK TABLE w",
           "w_a_check|violated|~|(k)=(301)|the row violates the constraint\nCHECK TABLE");
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(sound_table_gives_no_row),
        CASE(missing_entry_is_found),
        CASE(stale_entry_is_found),
        CASE(doubled_entry_is_found),
        CASE(entry_beside_the_condition_is_found),
        CASE(row_that_breaks_a_constraint_is_found),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
