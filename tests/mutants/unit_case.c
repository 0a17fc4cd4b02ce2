/* Linked into a unit test, this runs only the case that the variable CASE names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void choose_case(void)
{
    cmocka_set_test_filter(getenv("CASE"));
}
