/* A session whose lock on a slot has expired cannot move that slot (LR6). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sql/changes/replication/slot_rows.h"
#include "tests/unit/sql/sqltest.h"

static void late_writes_leave_the_slot_of_another_session(void **state)
{
    const struct slot_table table = {.space = ((struct sqltest *)*state)->space};
    const struct slot_row first = {.name = "s", .claim = 100, .confirmed = 100};
    const struct slot_row late = {.name = "s", .claim = 200, .confirmed = 200};
    struct slot_row *rows;
    struct arena mem;
    struct err err;
    size_t n;

    assert_int_equal(slot_row_create(table, &first, &err), ST_OK);
    assert_int_equal(slot_row_create(table, &first, &err), ST_OK); /* a retry */
    assert_int_equal(slot_row_create(table, &late, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DUPLICATE_OBJECT);
    assert_int_equal(slot_row_update(table, &late, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_OBJECT_IN_USE);
    assert_int_equal(slot_row_delete(table, &late, &err), ST_OK);
    arena_init(&mem, 0);
    assert_int_equal(slot_rows_list(table, &mem, &rows, &n, &err), ST_OK);
    assert_int_equal(n, 1);
    assert_int_equal(rows[0].confirmed, first.confirmed);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(late_writes_leave_the_slot_of_another_session,
                                        sqltest_set_up, sqltest_tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
