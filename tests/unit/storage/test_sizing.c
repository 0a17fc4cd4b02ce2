/* How large a tablet is, and where its middle is: within a fifth of the truth, whatever has happened to it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/clock.h"
#include "storage/engine/engine_mem.h"
#include "storage/mvcc/mvcc.h"
#include "storage/mvcc/mvcc_layout.h"
#include "storage/mvcc/mvcc_past.h"
#include "storage/tablet/size_estimate.h"
#include "storage/tablet/tablet.h"
#include "storage/tablet/tablet_int.h"
#include "tests/unit/storage/raise.h"

enum { SLICE = 100 };

struct world {
    struct memdisk *disk;
    struct engine *e;
    struct tablet *t;
    struct arena mem;
    tstamp ts;
};

static int setup(void **state)
{
    static struct world w;

    w = (struct world){.disk = memdisk_new(7), .ts = 100};
    w.e = engine_mem_open(w.disk, NULL);
    arena_init(&w.mem, 0);
    assert_int_equal(tablet_open(w.e, 1, &w.t, NULL), ST_OK);
    *state = &w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;

    tablet_close(w->t);
    engine_close(w->e);
    memdisk_free(w->disk);
    arena_fini(&w->mem);
    return 0;
}

static void apply(struct world *w, struct record *rec)
{
    struct buf body = {0}, batch = {0};
    struct bytes payload;

    rec->ts = ++w->ts;
    rec->until = TSTAMP_MAX;
    rec->id = (struct txn_id){.start = w->ts, .gateway = 1};
    record_encode(&body, rec);
    record_batch_begin(&batch, 1);
    record_batch_add(&batch, buf_bytes(&body));
    payload = buf_bytes(&batch);
    assert_int_equal(tablet_apply(w->t, tablet_applied(w->t) + 1, &payload, 1, NULL), ST_OK);
    buf_fini(&body);
    buf_fini(&batch);
}

/* Rows from..to-1, each with a value of `len` bytes, or deleted if it is 0. */
static void write_rows(struct world *w, int from, int to, size_t len)
{
    static const char value[1000];

    for (int i = from; i < to; i++) {
        char key[16];
        struct record_write write = {.value = bytes_of(value, len), .tombstone = len == 0};
        struct record rec = {.kind = RECORD_COMMIT, .writes = &write, .n_writes = 1};

        (void)snprintf(key, sizeof key, "k%06d", i);
        write.key = bytes_str(key);
        apply(w, &rec);
    }
}

/* Until the walk is over; how many versions it looked at. */
static size_t walk(struct world *w)
{
    size_t looked = 0;
    bool more = true;

    while (more) {
        size_t left = SLICE;

        assert_int_equal(tablet_walk(w->t, &left, &more, NULL), ST_OK);
        looked += SLICE - left;
    }
    return looked;
}

static struct tablet_size size_of(struct world *w, const char *least)
{
    struct tablet_size size;

    tablet_size(w->t, bytes_str(least), &w->mem, &size);
    return size;
}

static void assert_about(uint64_t got, uint64_t want)
{
    assert_in_range(got, want - want / 5, want + want / 5);
}

static int row_of(struct bytes key)
{
    char text[16] = "";

    assert_int_equal(key.len, 7);
    memcpy(text, key.ptr, key.len);
    return (int)strtol(text + 1, NULL, 10);
}

enum { ROW = 7 + MVCC_SUFFIX + 1 }; /* bytes of a row besides its value */

static void middle_is_that_of_the_bytes(void **state)
{
    struct world *w = *state;
    struct tablet_size size;

    assert_false(size_of(w, "").known);
    write_rows(w, 0, 3000, 100);
    write_rows(w, 3000, 4000, 1000);
    assert_int_equal(walk(w), 4000);
    size = size_of(w, "");
    assert_true(size.known);
    assert_int_equal(size.rows, 4000);
    assert_int_equal(size.bytes, 3000 * (100 + ROW) + 1000 * (1000 + ROW));
    assert_in_range(row_of(size.middle), 3230, 3430); /* 3,333 is the very middle */
}

static void writes_count_at_once_and_are_walked_when_they_are_many(void **state)
{
    struct world *w = *state;

    write_rows(w, 0, 1000, 100);
    assert_int_equal(walk(w), 1000);
    write_rows(w, 1000, 1150, 100);
    assert_int_equal(walk(w), 0);
    assert_int_equal(size_of(w, "").bytes, 1150 * (100 + ROW));
    write_rows(w, 1150, 1300, 100);
    assert_int_equal(walk(w), 1300);
    assert_int_equal(size_of(w, "").rows, 1300);
}

static void rows_are_counted_again_when_writes_pause(void **state)
{
    const int64_t second = NS_PER_S;
    struct world *w = *state;

    write_rows(w, 0, 1000, 100);
    assert_int_equal(walk(w), 1000);
    write_rows(w, 1000, 1100, 100);
    assert_true(tablet_watch_writes(w->t, 1 * second));
    write_rows(w, 1100, 1200, 100);
    assert_true(tablet_watch_writes(w->t, 5 * second));
    assert_int_equal(walk(w), 0);
    assert_false(tablet_watch_writes(w->t, 9 * second));
    assert_int_equal(walk(w), 1200);
    assert_int_equal(size_of(w, "").rows, 1200);

    write_rows(w, 1200, 1250, 100); /* too few to read all rows for */
    assert_false(tablet_watch_writes(w->t, 10 * second));
    assert_false(tablet_watch_writes(w->t, 20 * second));
    assert_int_equal(walk(w), 0);
}

static void deleted_rows_go_with_their_versions(void **state)
{
    struct world *w = *state;
    struct tablet_collect how = {.max_versions = 100000};
    struct bytes resume;
    uint64_t removed;
    bool done;

    write_rows(w, 0, 1000, 100);
    write_rows(w, 0, 800, 0);
    (void)walk(w);
    assert_int_equal(size_of(w, "").rows, 200);
    assert_int_equal(size_of(w, "").bytes, 1000 * (100 + ROW) + 800 * ROW);
    how.horizon = w->ts;
    assert_int_equal(raise_horizon(w->t, w->ts), ST_OK);
    assert_int_equal(tablet_collect(w->t, &how, &w->mem, &done, &resume, &removed, NULL), ST_OK);
    assert_int_equal(removed, 1600);
    assert_int_equal(walk(w), 200);
    assert_int_equal(size_of(w, "").bytes, 200 * (100 + ROW));
}

static void no_middle_where_one_row_is_nearly_all_or_below_the_least(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < 100; i++)
        write_rows(w, 5, 6, 1000);
    write_rows(w, 0, 50, 50);
    (void)walk(w);
    assert_int_equal(size_of(w, "").middle.len, 0);
    write_rows(w, 50, 2050, 100);
    (void)walk(w);
    assert_in_range(row_of(size_of(w, "").middle), 600, 900);
    assert_in_range(row_of(size_of(w, "k001000").middle), 1000, 1100);
    assert_int_equal(size_of(w, "k001999").middle.len, 0);
}

static struct ballot ballot_of(void *arg, slot_no slot)
{
    (void)arg;
    (void)slot;
    return (struct ballot){1, 1};
}

static bool is_member(void *arg, struct bytes config)
{
    (void)arg;
    (void)config;
    return true;
}

static void both_parts_of_a_split_and_a_restart_are_walked_anew(void **state)
{
    struct world *w = *state;
    struct tablet_host host = {NULL, ballot_of, is_member, NULL};
    struct record split = {.kind = RECORD_SPLIT, .at = bytes_str("k000700"), .child = 1000};

    tablet_set_host(w->t, &host);
    write_rows(w, 0, 1000, 100);
    (void)walk(w);
    apply(w, &split);
    assert_int_equal(tablet_take_child(w->t), 1000);
    assert_false(size_of(w, "").known);
    assert_int_equal(walk(w), 700);
    assert_about(size_of(w, "").bytes, 700 * (100 + ROW));
    tablet_close(w->t);
    assert_int_equal(tablet_open(w->e, 1000, &w->t, NULL), ST_OK);
    assert_int_equal(walk(w), 300);
    assert_about(size_of(w, "").bytes, 300 * (100 + ROW));
    assert_in_range(row_of(size_of(w, "").middle), 800, 900);
}

/* The tablet's keys change while it is walked through. */
static void walk_begins_anew_behind_a_split(void **state)
{
    struct world *w = *state;
    struct tablet_host host = {NULL, ballot_of, is_member, NULL};
    struct record split = {.kind = RECORD_SPLIT, .at = bytes_str("k000100"), .child = 1000};
    size_t left = SLICE * 3;
    bool more;

    tablet_set_host(w->t, &host);
    write_rows(w, 0, 1000, 100);
    assert_int_equal(tablet_walk(w->t, &left, &more, NULL), ST_OK);
    assert_true(more);
    apply(w, &split);
    assert_int_equal(walk(w), 100);
    assert_int_equal(size_of(w, "").rows, 100);
}

static void walk_waits_until_intents_are_resolved(void **state)
{
    struct world *w = *state;
    struct intents *open;

    write_rows(w, 0, 100, 100);
    assert_int_equal(walk(w), 100);
    write_rows(w, 100, 1000, 100);
    open = intents_add(&w->t->intents, &(struct intents){.state = INTENTS_OPEN});
    assert_int_equal(walk(w), 0);
    assert_true(size_of(w, "").bytes > 1000 * 100);
    intents_remove(&w->t->intents, open);
    assert_int_equal(walk(w), 1000);
}

static void walk_of_a_large_tablet_waits_until_it_has_grown_by_half(void **state)
{
    const uint64_t mib = 1024 * 1024;
    struct world *w = *state;
    struct sizing *s = &w->t->sizing;

    write_rows(w, 0, 100, 100);
    assert_int_equal(walk(w), 100);
    (void)intents_add(&w->t->intents, &(struct intents){.state = INTENTS_OPEN});
    s->last->bytes = 400 * mib;
    atomic_fetch_add(&s->written, 200 * mib);
    assert_int_equal(walk(w), 0);
    atomic_fetch_add(&s->written, 1);
    assert_int_equal(walk(w), 100);
}

/* H10 */
static void past_records_count_apart_and_are_not_read_again(void **state)
{
    enum { ROWS = 1000, CURRENT = ROWS * (100 + ROW) };
    struct world *w = *state;

    assert_int_equal(mvcc_enable_heads(w->e, NULL), ST_OK);
    for (int i = 0; i < 10; i++)
        write_rows(w, 0, ROWS, 100);
    assert_in_range(walk(w), 9 * ROWS, 10 * ROWS);
    assert_int_equal(size_of(w, "").bytes, 10 * CURRENT);
    assert_int_equal(size_of(w, "").past_bytes, 9 * CURRENT);
    assert_in_range(row_of(size_of(w, "").middle), 450, 550);
    write_rows(w, 0, 2 * ROWS, 100);
    assert_in_range(walk(w), 2 * ROWS, 4 * ROWS + SLICE);
    assert_int_equal(size_of(w, "").bytes, 12 * CURRENT);
    assert_int_equal(size_of(w, "").past_bytes, 10 * CURRENT);
    assert_int_equal(size_of(w, "").rows, 2 * ROWS);
}

/* Another tablet of the same table has a past record in each of many eras. */
static void write_neighbour(struct world *w, int n_eras)
{
    struct engine_txn *x;

    assert_int_equal(mvcc_enable_heads(w->e, NULL), ST_OK);
    assert_int_equal(engine_begin(w->e, &x, NULL), ST_OK);
    for (tstamp era = 1; era <= n_eras; era++)
        assert_int_equal(mvcc_put(x, bytes_str("k09"), era << PAST_ERA_SHIFT, bytes_str("v"), NULL),
                         ST_OK);
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
    tablet_begin_with(w->t, &(struct tablet_range){.end = bytes_str("k05"), .generation = 1});
}

static void history_of_a_neighbour_is_passed_only_once(void **state)
{
    struct world *w = *state;

    write_neighbour(w, 5000);
    write_rows(w, 0, 100, 100);
    assert_in_range(walk(w), 5000, 5100);
    write_rows(w, 0, 100, 100);
    assert_in_range(walk(w), 100, 1000);
    assert_int_equal(size_of(w, "").past_bytes, 100 * (100 + ROW));
}

static void empty_span_is_confirmed_at_once_beside_a_long_history(void **state)
{
    struct world *w = *state;
    const struct tablet_collect how = {
        .start = bytes_str("k01"), .end = bytes_str("k02"), .dead = true, .max_versions = SLICE};
    struct bytes resume;
    uint64_t removed;
    bool done;

    write_neighbour(w, 10 * SLICE);
    assert_int_equal(tablet_collect(w->t, &how, &w->mem, &done, &resume, &removed, NULL), ST_OK);
    assert_true(done);
}

static void save_and_restart(struct world *w)
{
    assert_int_equal(tablet_save_size(w->t, NULL), ST_OK);
    assert_int_equal(engine_checkpoint(w->e, NULL), ST_OK);
    tablet_close(w->t);
    assert_int_equal(tablet_open(w->e, 1, &w->t, NULL), ST_OK);
}

static void saved_size_spares_the_walk_after_a_restart(void **state)
{
    struct world *w = *state;

    write_rows(w, 0, 1000, 100);
    (void)walk(w);
    save_and_restart(w);
    assert_false(size_of(w, "").known); /* an earlier release could not read the row */
    assert_int_equal(mvcc_enable_heads(w->e, NULL), ST_OK);
    assert_int_equal(walk(w), 1000);
    for (int end = 1100; end <= 1200; end += 100) {
        write_rows(w, end - 100, end, 100);
        save_and_restart(w);
        assert_int_equal(walk(w), 0);
        assert_int_equal(size_of(w, "").bytes, end * (100 + ROW));
        assert_in_range(row_of(size_of(w, "").middle), 450, 550);
    }
    write_rows(w, 1200, 1300, 100); /* as a follower, which does not walk */
    save_and_restart(w);
    assert_false(size_of(w, "").known);
}

static void saved_size_is_dropped_by_a_split_and_by_an_erasure(void **state)
{
    struct world *w = *state;
    struct tablet_host host = {NULL, ballot_of, is_member, NULL};
    struct record split = {.kind = RECORD_SPLIT, .at = bytes_str("k000900"), .child = 1000};
    struct tablet_collect how = {
        .start = bytes_str("k000010"), .end = bytes_str("k000020"), .dead = true};
    struct bytes resume;
    uint64_t removed;
    bool done;

    assert_int_equal(mvcc_enable_heads(w->e, NULL), ST_OK);
    write_rows(w, 0, 1000, 100);
    (void)walk(w);
    save_and_restart(w);
    tablet_set_host(w->t, &host);
    apply(w, &split);
    tablet_close(w->t);
    assert_int_equal(tablet_open(w->e, 1, &w->t, NULL), ST_OK);
    assert_int_equal(walk(w), 900);
    save_and_restart(w);
    assert_true(size_of(w, "").known);
    assert_int_equal(tablet_collect(w->t, &how, &w->mem, &done, &resume, &removed, NULL), ST_OK);
    assert_int_equal(removed, 10);
    save_and_restart(w);
    assert_false(size_of(w, "").known);
}

int main(void)
{
#define SIZING_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        SIZING_TEST(middle_is_that_of_the_bytes),
        SIZING_TEST(writes_count_at_once_and_are_walked_when_they_are_many),
        SIZING_TEST(rows_are_counted_again_when_writes_pause),
        SIZING_TEST(deleted_rows_go_with_their_versions),
        SIZING_TEST(no_middle_where_one_row_is_nearly_all_or_below_the_least),
        SIZING_TEST(both_parts_of_a_split_and_a_restart_are_walked_anew),
        SIZING_TEST(walk_begins_anew_behind_a_split),
        SIZING_TEST(walk_waits_until_intents_are_resolved),
        SIZING_TEST(walk_of_a_large_tablet_waits_until_it_has_grown_by_half),
        SIZING_TEST(past_records_count_apart_and_are_not_read_again),
        SIZING_TEST(history_of_a_neighbour_is_passed_only_once),
        SIZING_TEST(empty_span_is_confirmed_at_once_beside_a_long_history),
        SIZING_TEST(saved_size_spares_the_walk_after_a_restart),
        SIZING_TEST(saved_size_is_dropped_by_a_split_and_by_an_erasure),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
