/* W14: the clock of an embedded database never goes back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "timesvc/tt_local.h"

static const int64_t utc0 = INT64_C(1700000000000000000), second = NS_PER_S;

struct fixture {
    char path[64];
    int fd;
    struct tt_local *clock;
    int64_t raw0;
};

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);

    (void)snprintf(f->path, sizeof f->path, "/var/tmp/mrd-clock-XXXXXX");
    f->fd = mkstemp(f->path);
    assert_int_equal(tt_local_open(f->path, &f->clock, NULL), ST_OK);
    f->raw0 = mono_now();
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    tt_local_close(f->clock, f->raw0);
    (void)close(f->fd);
    (void)unlink(f->path);
    free(f);
    return 0;
}

static struct tt_map step(struct tt_local *clock, int64_t raw_ns, int64_t utc_ns)
{
    struct tt_map map;

    assert_int_equal(tt_local_step(clock, raw_ns, utc_ns, &map, NULL), ST_OK);
    return map;
}

static tstamp highest(const struct fixture *f, int64_t raw_ns)
{
    tstamp t = 0;

    assert_int_equal(tt_local_highest(f->path, raw_ns, &t, NULL), ST_OK);
    return t;
}

static void system_clock_steps_are_followed_forward_only(void **state)
{
    struct fixture *f = *state;
    struct tt_map first = step(f->clock, f->raw0, utc0);
    struct tt_map back = step(f->clock, f->raw0 + second, utc0 - 3600 * second);

    assert_int_equal(first.base_utc_ns, utc0);
    assert_in_range(back.base_utc_ns, tt_map_utc(&first, f->raw0 + second), utc0 + second);
    assert_int_equal(step(f->clock, f->raw0 + 2 * second, utc0 + 3600 * second).base_utc_ns,
                     utc0 + 3600 * second);
}

static void system_clock_behind_catches_up(void **state)
{
    struct fixture *f = *state;

    (void)step(f->clock, f->raw0, utc0);
    assert_int_equal(step(f->clock, f->raw0 + 2100 * second, utc0 + 2099 * second).base_utc_ns,
                     utc0 + 2099 * second);
}

static void crash_continues_the_last_mapping(void **state)
{
    struct fixture *f = *state;
    struct tt_map before = step(f->clock, f->raw0, utc0), after;
    int64_t crashed = mono_now();
    struct tt_local *next = NULL;

    assert_int_equal(tt_local_open(f->path, &next, NULL), ST_OK);
    after = step(next, mono_now(), utc0 - 3600 * second);
    assert_true(after.base_utc_ns > tt_map_utc(&before, crashed));
    assert_int_equal(highest(f, after.base_raw_ns), after.base_utc_ns);
    tt_local_close(next, mono_now());
}

static void reboot_resumes_above_every_possible_reading(void **state)
{
    struct fixture *f = *state;
    struct tt_map map = step(f->clock, f->raw0, utc0);

    assert_int_equal(pwrite(f->fd, "x", 1, lseek(f->fd, 0, SEEK_END) - 1), 1); /* the boot id */
    assert_true(tt_map_bound(&map, map.void_after_ns) < 0);
    assert_true(highest(f, f->raw0) >= tt_map_utc(&map, map.void_after_ns));
}

static void clean_close_lowers_the_limit(void **state)
{
    struct fixture *f = *state;
    struct tt_map map = step(f->clock, f->raw0, utc0);

    tt_local_close(f->clock, f->raw0 + second);
    f->clock = NULL;
    assert_int_equal(highest(f, 0), tt_map_utc(&map, f->raw0 + second));
}

static void damaged_file_is_refused(void **state)
{
    struct fixture *f = *state;
    struct tt_local *next = NULL;
    struct err err;

    assert_int_equal(pwrite(f->fd, "garbage", 7, 0), 7);
    assert_int_equal(tt_local_open(f->path, &next, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(system_clock_steps_are_followed_forward_only),
        CASE(system_clock_behind_catches_up),
        CASE(crash_continues_the_last_mapping),
        CASE(reboot_resumes_above_every_possible_reading),
        CASE(clean_close_lowers_the_limit),
        CASE(damaged_file_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
