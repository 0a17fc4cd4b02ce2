/* What a cluster restore does with the rows of each system table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/system_tables.h"
#include "sql/catalog/catalog.h"
#include "sql/recovery/cluster_restore/system_rows.h"
#include "tests/unit/sql/memspace.h"

enum { UNDECLARED_TABLE = 200 };

static struct txn *begin(struct txn_space *space)
{
    struct txn *t = NULL;

    assert_int_equal(txn_begin(space, &(struct txn_options){.mode = TXN_READ_WRITE}, &t, NULL),
                     ST_OK);
    return t;
}

static void put_row(struct txn_space *space, unsigned table, const char *value)
{
    struct txn *t = begin(space);
    struct buf key = {0};

    catalog_system_prefix(&key, table);
    assert_int_equal(txn_put(t, buf_bytes(&key), bytes_str(value), NULL), ST_OK);
    assert_int_equal(txn_commit_wait(t, NULL, NULL), ST_OK);
    txn_free(t);
    buf_fini(&key);
}

/* NULL: there is no row. */
static void assert_row(struct txn_space *space, unsigned table, const char *expected)
{
    struct txn *t = begin(space);
    struct buf key = {0};
    struct bytes value;
    struct arena mem;

    arena_init(&mem, 0);
    catalog_system_prefix(&key, table);
    assert_int_equal(txn_get(t, buf_bytes(&key), TXN_LOCK_SHARED, &mem, &value, NULL, NULL),
                     expected != NULL ? ST_OK : ST_NOTFOUND);
    if (expected != NULL)
        assert_true(bytes_eq(value, bytes_str(expected)));
    txn_free(t);
    buf_fini(&key);
    arena_fini(&mem);
}

static enum status copy_all(struct txn_space *from, struct txn_space *to, struct err *err)
{
    const struct restore_state state = {.round.method = ROUND_COMPARE};
    struct arena mem;
    struct system_copy copy = {.txn = begin(to), .state = &state, .mem = &mem};
    struct row_source source;
    enum status st;

    arena_init(&mem, 0);
    row_source_open_own(&source, &(struct own_rows){.space = from}, system_span(&mem));
    st = system_rows_copy(&copy, &source, err);
    if (st == ST_OK)
        st = txn_commit_wait(copy.txn, NULL, err);
    row_source_close(&source);
    txn_free(copy.txn);
    arena_fini(&mem);
    return st;
}

static void copied_tables_are_replaced_and_local_ones_kept(void **state)
{
    struct txn_space *from = memspace_new(), *to = memspace_new();
    struct err err;

    (void)state;
    put_row(from, CATALOG_TABLE_SEQUENCES, "source");
    put_row(from, TABLE_CLUSTER, "source");
    put_row(from, TABLE_PINS, "source");
    put_row(to, CATALOG_TABLE_SEQUENCES, "target");
    put_row(to, CATALOG_TABLE_STATISTICS, "target");
    put_row(to, TABLE_CLUSTER, "target");
    assert_int_equal(copy_all(from, to, &err), ST_OK);
    assert_row(to, CATALOG_TABLE_SEQUENCES, "source");
    assert_row(to, CATALOG_TABLE_STATISTICS, NULL);
    assert_row(to, TABLE_CLUSTER, "target");
    assert_row(to, TABLE_PINS, NULL);
    memspace_free(from);
    memspace_free(to);
}

static void an_undeclared_table_fails_the_restore(void **state)
{
    struct txn_space *from = memspace_new(), *to = memspace_new();
    struct err err;

    (void)state;
    put_row(from, CATALOG_TABLE_SEQUENCES, "source");
    put_row(from, UNDECLARED_TABLE, "source");
    assert_int_equal(copy_all(from, to, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED);
    assert_non_null(strstr(err.msg, "system table 200"));
    assert_row(to, CATALOG_TABLE_SEQUENCES, NULL);
    memspace_free(from);
    memspace_free(to);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copied_tables_are_replaced_and_local_ones_kept),
        cmocka_unit_test(an_undeclared_table_fails_the_restore),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
