/*
 * backup_asserts.h - assertions on calls that report through a variable `struct err err`.
 */
#ifndef MRD_TESTS_BACKUP_ASSERTS_H
#define MRD_TESTS_BACKUP_ASSERTS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/recovery/backup_model.h"

static inline void assert_contains(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" does not contain \"%s\"", text, part);
}

static inline void assert_error(enum status st, const struct err *err, const char *sqlstate,
                                const char *part)
{
    assert_int_equal(st, ST_REJECT);
    assert_contains(err->msg, part);
    assert_string_equal(err->sqlstate, sqlstate);
}

#define assert_ok(call)                      model_expect_ok((call), &err)
#define assert_refused(call, sqlstate, part) assert_error((call), &err, (sqlstate), (part))

#endif
