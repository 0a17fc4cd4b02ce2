/* The numbers by which PostgreSQL's programs know things: there and back, also when many have been made. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sql/sysviews/virtual_pg.h"

enum {
    FAR = CATALOG_FIRST_ID + (1 << 20)
}; /* shares the numbers of its parts with the first object */

static void objects_have_numbers_above_postgresqls_own(void **state)
{
    (void)state;
    assert_int_equal(pg_oid(CATALOG_FIRST_ID), PG_OID_FIRST_OBJECT);
    assert_int_equal(pg_oid(CATALOG_PUBLIC), PG_OID_PUBLIC);
    assert_int_equal(pg_oid(0), 0);
    assert_int_equal(pg_id(pg_oid(5000000)), 5000000);
    assert_int_equal(pg_id(PG_OID_PUBLIC), CATALOG_PUBLIC);
    assert_int_equal(pg_id(PG_OID_CLASS), 0);
    assert_int_equal(pg_id(-1), 0);
    assert_int_equal(pg_id(INT64_MAX), 0);
}

static void indexes_are_found_by_their_numbers(void **state)
{
    static const struct index near_indexes[] = {{.id = 1, .name = "near_1"},
                                                {.id = 7, .name = "near_7"}};
    static const struct index far_indexes[] = {{.id = 2, .name = "far_2"}};
    static const struct table near_table = {
        .id = CATALOG_FIRST_ID, .indexes = near_indexes, .n_indexes = 2};
    static const struct table far_table = {.id = FAR, .indexes = far_indexes, .n_indexes = 1};
    static const struct object objects[] = {
        {.kind = OBJECT_TABLE, .id = CATALOG_FIRST_ID, .table = &near_table},
        {.kind = OBJECT_TABLE, .id = FAR, .table = &far_table}};
    static const struct catalog c = {.objects = objects, .n_objects = 2};
    const struct table *t = NULL;

    (void)state;
    assert_ptr_equal(pg_index(&c, pg_part_oid(&c, &near_table, 7), &t), &near_indexes[1]);
    assert_ptr_equal(t, &near_table);
    assert_ptr_equal(pg_index(&c, pg_part_oid(&c, &far_table, 2), &t), &far_indexes[0]);
    assert_ptr_equal(t, &far_table);
    assert_null(pg_index(&c, pg_part_oid(&c, &near_table, 3), &t));
    assert_null(pg_index(&c, pg_oid(CATALOG_FIRST_ID), &t));
    assert_null(pg_index(&c, -1, &t));
    assert_null(pg_index(&c, INT64_MAX, &t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(objects_have_numbers_above_postgresqls_own),
        cmocka_unit_test(indexes_are_found_by_their_numbers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
