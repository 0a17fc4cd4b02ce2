/* The protection of the history that a dump reads, when it cannot be stored. */
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sql/recovery/dump/dump_protection.h"
#include "tests/unit/sql/memspace.h"

static int count_failures(FILE *log)
{
    char line[2 * LOG_FIELDS_MAX];
    int n = 0;

    assert_int_equal(fseek(log, 0, SEEK_SET), 0);
    while (fgets(line, sizeof line, log) != NULL)
        n += strstr(line, "dump.protection_failed") != NULL && strstr(line, " warn ") != NULL;
    return n;
}

static void dump_protection_failure_is_logged_once_and_retried(void **state)
{
    const bool stop = true; /* a round then gives up at its first failure */
    struct txn_space *space = memspace_new();
    FILE *file = tmpfile();
    struct logger *log = log_new(fileno(file), LOG_INFO, NULL);
    struct dump_protection *p = dump_protection_new(space, log);
    tstamp ts = txn_now(space);
    uint64_t n_commits;

    (void)state;
    memspace_wound(space, INT_MAX);
    dump_protection_begin(p, ts);
    assert_int_equal(count_failures(file), 1);
    dump_protection_round(p, &stop);
    assert_int_equal(count_failures(file), 1);

    memspace_wound(space, 0);
    n_commits = memspace_stats(space).commits;
    dump_protection_round(p, NULL);
    assert_int_equal(memspace_stats(space).commits, n_commits + 1);

    /* A release that fails endangers no dump. */
    dump_protection_end(p, ts);
    memspace_wound(space, INT_MAX);
    dump_protection_round(p, &stop);
    assert_int_equal(count_failures(file), 1);

    dump_protection_free(p);
    log_free(log);
    assert_int_equal(fclose(file), 0);
    memspace_free(space);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dump_protection_failure_is_logged_once_and_retried),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
