/* When a store retires the segments of its log (L5, L6, E9). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "stepped_store.h"
#include "storage/engine/log_files.h"
#include "storage/group/group_erase.h"
#include "storage/group/group_int.h"

enum { KIB = 1024, SEGMENT = 64 * KIB, LIMIT = SEGLOG_KEPT_SEGMENTS * SEGMENT, ROW = 8 * KIB };

static struct store_options small_log(void)
{
    return (struct store_options){.log_segment_bytes = SEGMENT, .checkpoint_interval_ns = NS_PER_S};
}

static uint64_t file_bytes(struct stepped_store *s)
{
    return seglog_usage(s->store->log).file_bytes;
}

static int64_t copied_bytes(struct stepped_store *s)
{
    return metric_get(s->store->m.log_copied_bytes);
}

/* Writes a row to each group in each second. */
static void load(struct stepped_store *s, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        for (group_id id = 1; id <= STEPPED_GROUPS; id++) {
            stepped_propose(s, id, ROW, 'x');
            stepped_finish(s);
        }
        stepped_idle(s, 1);
    }
}

static void assert_rows_survive_a_crash(struct stepped_store *s)
{
    stepped_crash(s);
    stepped_open(s);
    for (uint32_t i = 0; i < s->n_proposed; i++)
        assert_true(stepped_has_row(s, 1 + i % STEPPED_GROUPS, i));
}

static void new_and_idle_store_has_one_small_segment(void **state)
{
    struct stepped_store s = {0};

    (void)state;
    stepped_open(&s);
    stepped_idle(&s, 70);
    assert_int_equal(file_bytes(&s), 256 * KIB);
    stepped_free(&s);
}

static void busy_log_stays_near_its_limit_and_copies_nothing(void **state)
{
    struct stepped_store s = {.options = small_log()};

    (void)state;
    stepped_open(&s);
    load(&s, 80); /* five times the limit, and far fewer slots than a group keeps otherwise */
    assert_in_range(file_bytes(&s), LIMIT - SEGMENT, 3 * LIMIT / 2);
    assert_int_equal(copied_bytes(&s), 0);
    assert_rows_survive_a_crash(&s);
    stepped_free(&s);
}

static void entries_that_a_group_must_keep_are_copied(void **state)
{
    struct stepped_store s = {.options = small_log()};
    struct paxos_entry *entries;
    struct group *held;
    struct arena mem;
    size_t n;

    (void)state;
    stepped_open(&s);
    held = store_group(s.store, 2);
    atomic_store(&held->snapshot_hold, 1);
    load(&s, 80);
    assert_in_range(file_bytes(&s), LIMIT - SEGMENT, 2 * LIMIT);
    assert_in_range(copied_bytes(&s), 40 * ROW, 80 * ROW);
    arena_init(&mem, 0);
    assert_int_equal(plog_read(s.store->log, 2, 2, UINT64_MAX, SIZE_MAX, &mem, &entries, &n, NULL),
                     ST_OK);
    assert_int_equal(n, held->view.last - 1);
    arena_fini(&mem);
    assert_rows_survive_a_crash(&s);
    stepped_free(&s);
}

static void quiet_store_returns_the_space_of_its_log(void **state)
{
    struct stepped_store s = {.options = small_log()};

    (void)state;
    s.options.log_segment_bytes = 16 * SEGMENT; /* the marks of an idle node stay below a 16th */
    stepped_open(&s);
    load(&s, 20);
    assert_true(file_bytes(&s) > 16 * SEGMENT);
    stepped_idle(&s, 80);
    assert_true(file_bytes(&s) <= 2 * SEGMENT);
    assert_int_equal(copied_bytes(&s), 0);
    assert_rows_survive_a_crash(&s);
    stepped_free(&s);
}

static bool files_hold_run_of(struct stepped_store *s, uint8_t fill)
{
    struct log_files *files = engine_log_files(store_engine(s->store));
    struct log_file_numbers all = {0};
    static uint8_t data[SEGMENT];
    uint8_t run[64];
    bool holds = false;

    memset(run, fill, sizeof run);
    assert_int_equal(log_files_list(files, &all, NULL), ST_OK);
    for (size_t i = 0; i < all.n; i++) {
        struct segment_file *f;
        uint64_t size;

        assert_int_equal(log_file_open(files, all.items[i], &f, &size, NULL), ST_OK);
        assert_true(size <= sizeof data);
        assert_int_equal(log_file_read(f, 0, data, size, NULL), ST_OK);
        holds |= memmem(data, size, run, sizeof run) != NULL;
        log_file_close(f);
    }
    ARRAY_FINI(&all);
    return holds;
}

static void erased_rows_leave_all_segment_files(void **state)
{
    struct stepped_store s = {.options = small_log()};
    struct group_erasure what = {bytes_str("b"), bytes_str("c"), 0};
    slot_no kept_from;
    struct err err;

    (void)state;
    stepped_open(&s);
    for (int i = 0; i < 30; i++) {
        load(&s, 1);
        stepped_propose(&s, 2, ROW, 'E');
    }
    stepped_propose(&s, 2, 1, 'x');
    stepped_finish(&s);
    assert_true(files_hold_run_of(&s, 'E'));
    what.died = s.last_ts;
    kept_from = store_group(s.store, 3)->view.last;
    for (int i = 0; group_erase(store_group(s.store, 2), &what, &err) != ST_OK; i++) {
        assert_true(i < 100);
        stepped_idle(&s, 1);
    }
    assert_false(files_hold_run_of(&s, 'E'));
    assert_true(store_group(s.store, 3)->view.first <= kept_from); /* other groups keep their end */
    stepped_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_and_idle_store_has_one_small_segment),
        cmocka_unit_test(busy_log_stays_near_its_limit_and_copies_nothing),
        cmocka_unit_test(entries_that_a_group_must_keep_are_copied),
        cmocka_unit_test(quiet_store_returns_the_space_of_its_log),
        cmocka_unit_test(erased_rows_leave_all_segment_files),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
