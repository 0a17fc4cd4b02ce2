/* Reading the memory limit of a container, from a directory tree made for the test. */
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "tools/meridiand/sql_memory.h"

static void write_file(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");

    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static uint64_t limit_of(const char *membership)
{
    write_file("cgroup", membership);
    return sql_memory_cgroup_limit("cgroup", ".");
}

static void smallest_limit_on_the_way_to_the_root_counts(void **state)
{
    (void)state;
    assert_int_equal(mkdir("a", 0700) | mkdir("a/b", 0700) | mkdir("memory", 0700), 0);
    assert_true(limit_of("0::/a/b\n") == UINT64_MAX);
    write_file("a/b/memory.max", "max\n");
    assert_true(limit_of("0::/a/b\n") == UINT64_MAX);
    write_file("a/memory.max", "5000\n");
    assert_int_equal(limit_of("0::/a/b\n"), 5000);
    write_file("a/b/memory.max", "4000\n");
    assert_int_equal(limit_of("0::/a/b\n"), 4000);

    write_file("memory/memory.limit_in_bytes", "3000\n");
    assert_int_equal(limit_of("5:cpu:/a\n4:memory:/docker/not-mounted-here\n0::/\n"), 3000);
    assert_true(sql_memory_cgroup_limit("missing", ".") == UINT64_MAX);
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st;
    (void)kind;
    (void)at;
    return remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(smallest_limit_on_the_way_to_the_root_counts)};
    char dir[] = "/tmp/mrd-cgroup-XXXXXX";
    int failed;

    if (mkdtemp(dir) == NULL || chdir(dir) != 0)
        return 1;
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    return nftw(dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS) != 0 || failed;
}
