/* A history of seven days, in which no era is empty: what every kind of reader gets from it, and
 * how many cursor moves that takes. Each case runs on heads, on the old form, and on a store that
 * changes from one to the other on the third day. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_export.h"
#include "storage/mvcc/mvcc_import.h"
#include "tests/unit/storage/row_store.h"

enum { DAY = 10059, WEEK = 7 * DAY, HALF = WEEK / 2 }; /* eras */
enum { SEARCH_MAX = 3000 };                            /* moves for one row at one timestamp */

/* A row is written from era `first` on: in `burst` eras out of every `period`, or at random in one
 * out of `period` if `burst` is 0. */
static const struct pattern {
    int first, period, burst;
} patterns[] = {
    {1, 1, 1},      {1, 250, 1},    {1, DAY, 1},    {HALF, 1, 1},    {HALF, 3, 1},
    {HALF, 7, 1},   {HALF, 12, 1},  {HALF, 100, 1}, {HALF, 4, 0},    {HALF, 40, 0},
    {HALF, 100, 2}, {HALF, 90, 30}, {DAY, 35, 1},   {6 * DAY, 5, 1}, {WEEK, 1, 1},
};

/* The busy rows follow the patterns. The others are written at most twice. */
enum { BUSY_ROWS = sizeof patterns / sizeof patterns[0], ROWS = BUSY_ROWS + 500, KEY_LEN = 6 };

struct history {
    ARRAY_OF(tstamp) /* ascending */
};

struct world {
    struct row_store *store;
    struct rng rng;
    struct arena mem;
    struct bytes keys[ROWS + 1];
    struct history of[ROWS];
    size_t n_versions;
    bool counts_moves; /* all of the history is in past records */
};

static int gate_era; /* heads begin with it */

/* A version is known by its timestamp, which also is its value. */
static tstamp time_of(int era, int row)
{
    return era * ERA + row;
}

static bool is_tombstone(tstamp ts)
{
    return ts / ERA % 11 == 0;
}

/* Returns the number of the row's versions at or below t. */
static size_t count_through(const struct history *h, tstamp t)
{
    size_t low = 0, high = h->n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (h->items[middle] <= t)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Returns 0 if there is no such row at t. */
static tstamp live_at(const struct world *w, int row, tstamp t)
{
    size_t n = count_through(&w->of[row], t);

    return n == 0 || is_tombstone(w->of[row].items[n - 1]) ? 0 : w->of[row].items[n - 1];
}

static bool is_written(struct world *w, int row, int era)
{
    const struct pattern *p;

    if (row >= BUSY_ROWS)
        return era == 1 || (row % 2 == 0 && era == row * (WEEK / ROWS));
    p = &patterns[row];
    if (era < p->first)
        return era == 1 && row % 2 == 1;
    if (p->burst == 0)
        return rng_below(&w->rng, (uint64_t)p->period) == 0;
    return (era - p->first) % p->period < p->burst;
}

static void write_era(struct world *w, int era)
{
    struct engine_txn *x;

    OK(engine_begin(w->store->e, &x, NULL));
    for (int row = 0; row < ROWS; row++) {
        tstamp ts = time_of(era, row);
        const struct record_write write = {.key = w->keys[row],
                                           .tombstone = is_tombstone(ts),
                                           .value =
                                               bytes_of(&ts, is_tombstone(ts) ? 0 : sizeof ts)};

        if (!is_written(w, row, era))
            continue;
        OK(mvcc_put_tracked(x, &write, ts, NULL));
        *ARRAY_PUSH(&w->of[row]) = ts;
        w->n_versions++;
    }
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

static int write_week(void **state)
{
    struct world *w = xcalloc(1, sizeof *w);

    w->store = row_store_open(ROWS_IN_MEMORY);
    w->counts_moves = gate_era == 1;
    rng_seed(&w->rng, 1);
    arena_init(&w->mem, 0);
    for (int row = 0; row <= ROWS; row++) {
        const uint8_t key[KEY_LEN] = {2, 1, 1, 1, (uint8_t)(row >> 8), (uint8_t)row};

        w->keys[row] = arena_copy(&w->mem, bytes_of(key, sizeof key));
    }
    for (int era = 1; era <= WEEK; era++) {
        if (era == gate_era)
            OK(mvcc_enable_heads(w->store->e, NULL));
        write_era(w, era);
    }
    *state = w;
    return 0;
}

static int free_week(void **state)
{
    struct world *w = *state;

    row_store_close(w->store);
    for (int row = 0; row < ROWS; row++)
        ARRAY_FINI(&w->of[row]);
    arena_fini(&w->mem);
    free(w);
    return 0;
}

/* Checks the moves since the last call. */
static void expect_moves(struct world *w, const char *work, uint64_t most)
{
    uint64_t n = atomic_exchange(&w->store->n_moves, 0);

    if (w->counts_moves && n > most)
        fail_msg("%s took %ju moves, not at most %ju", work, (uintmax_t)n, (uintmax_t)most);
}

/* A search takes three moves for each later version at worst, and far fewer if there are many. */
static uint64_t search_moves(const struct world *w, int row, tstamp t)
{
    uint64_t walk = 3 * (w->of[row].n - count_through(&w->of[row], t));

    return walk < SEARCH_MAX ? walk : SEARCH_MAX;
}

static uint64_t scan_moves(const struct world *w, tstamp t)
{
    uint64_t n = 20;

    for (int row = 0; row < ROWS; row++)
        n += 1 + search_moves(w, row, t);
    return n;
}

/* What a reader has got, or should get. */
static void note(struct buf *out, struct bytes key, tstamp ts, struct bytes value)
{
    buf_put_bytes(out, key);
    buf_put_u64(out, (uint64_t)ts);
    buf_put_bytes(out, value);
}

static void note_version(const struct world *w, struct buf *out, int row, tstamp ts)
{
    note(out, w->keys[row], ts, bytes_of(&ts, is_tombstone(ts) ? 0 : sizeof ts));
}

static void expect_same(struct buf *got_take, struct buf *want_take)
{
    assert_true(want_take->len > 0);
    assert_true(bytes_eq(buf_bytes(got_take), buf_bytes(want_take)));
    buf_fini(got_take);
    buf_fini(want_take);
}

/* Reads */

static void check_get(struct world *w, int row, tstamp t)
{
    struct bytes value;
    tstamp ts = 0;
    enum status st = mvcc_get(w->store->e, w->keys[row], t, &w->mem, &value, &ts, NULL, NULL);

    assert_int_equal(ts, live_at(w, row, t));
    assert_int_equal(st, ts != 0 ? ST_OK : ST_NOTFOUND);
    assert_true(ts == 0 || bytes_eq(value, bytes_of(&ts, sizeof ts)));
    expect_moves(w, "a read", 1 + search_moves(w, row, t));
}

static bool note_row(void *out, struct bytes key, tstamp ts, struct bytes value)
{
    note(out, key, ts, value);
    return true;
}

static void check_scan(struct world *w, tstamp t, bool reverse)
{
    struct buf got = {0}, want = {0};
    struct mvcc_slice slice = {.start = w->keys[0],
                               .end = w->keys[ROWS],
                               .reverse = reverse,
                               .t = t,
                               .max_ns = -1,
                               .row = note_row,
                               .arg = &got};

    for (bool done = false; !done;)
        OK(mvcc_scan(w->store->e, &slice, &w->mem, &done, reverse ? &slice.end : &slice.start, NULL,
                     NULL));
    for (int i = 0; i < ROWS; i++) {
        int row = reverse ? ROWS - 1 - i : i;

        if (live_at(w, row, t) != 0)
            note_version(w, &want, row, live_at(w, row, t));
    }
    expect_same(&got, &want);
    expect_moves(w, "a scan", scan_moves(w, t));
}

/* Reads at the horizon, and at later timestamps: of versions, just before them, and between. */
static void check_reads(struct world *w, tstamp horizon, int n_times)
{
    w->store->n_moves = 0;
    for (int i = 0; i < n_times; i++) {
        tstamp t = rng_between(&w->rng, horizon, time_of(WEEK, ROWS));

        if (i % 2 == 1)
            t = t / ERA * ERA + rng_between(&w->rng, -1, BUSY_ROWS);
        t = i == 0 || t < horizon ? horizon : t;
        for (int row = 0; row < BUSY_ROWS + 4; row++)
            check_get(w, row, t);
        check_scan(w, t, i % 4 < 2);
    }
}

static void reads_find_the_rows_of_any_time(void **state)
{
    check_reads(*state, time_of(1, ROWS), 100);
}

/* Change streams */

static void note_change(void *out, const struct row_change *c)
{
    note(out, c->at.key, c->at.ts, c->has_new ? c->new_value : bytes_of(NULL, 0));
    buf_put_bytes(out, c->has_old ? c->old_value : bytes_of(NULL, 0));
}

static void check_stream(struct world *w, int first_era, int last_era)
{
    struct buf got = {0}, want = {0};
    struct mvcc_changes what = {.start = w->keys[0],
                                .end = w->keys[ROWS],
                                .from.ts = time_of(first_era, 0),
                                .through = time_of(last_era, ROWS),
                                .max_bytes = 1 << 20,
                                .max_examined = 1024,
                                .change = note_change,
                                .arg = &got};
    uint64_t most = 20;

    for (tstamp ts = what.from.ts; ts <= what.through;
         ts += ts % ERA < ROWS - 1 ? 1 : ERA - ROWS + 1) {
        int row = (int)(ts % ERA);
        const struct history *h = &w->of[row];
        size_t n = count_through(h, ts);
        tstamp old;

        if (n == 0 || h->items[n - 1] != ts)
            continue;
        old = live_at(w, row, ts - 1);
        most += 4 + (n < h->n ? 3 * (uint64_t)((h->items[n] - ts) / ERA + 1) : 0);
        if (old == 0 && is_tombstone(ts))
            continue;
        note_version(w, &want, row, ts);
        buf_put_bytes(&want, bytes_of(&old, old != 0 ? sizeof old : 0));
    }
    w->store->n_moves = 0;
    while (what.from.ts <= what.through)
        OK(mvcc_read_changes(w->store->e, &what, &w->mem, &what.from, NULL));
    expect_same(&got, &want);
    expect_moves(w, "a stream", most);
}

static void streams_have_the_changes_of_each_day(void **state)
{
    for (int day = 0; day < 7; day++)
        check_stream(*state, day * DAY + 2, day * DAY + 1000);
    check_stream(*state, WEEK - 1000, WEEK);
}

/* Backups */

static void note_exported(void *out, const struct mvcc_exported *v)
{
    note(out, v->key, v->ts, v->value);
}

static void check_export(struct world *w, tstamp from, tstamp to)
{
    struct buf got = {0}, want = {0};
    const struct mvcc_export x = {.from = from, .to = to, .version = note_exported, .arg = &got};
    struct mvcc_export_position at = {0};
    uint64_t n = 0;

    w->store->n_moves = 0;
    for (mvcc_export_seek(&at, &x, w->keys[0]); !at.done;)
        OK(mvcc_export_slice(w->store->e, &x, &at, NULL));
    mvcc_export_position_fini(&at);
    for (int row = 0; row < ROWS; row++) {
        const struct history *h = &w->of[row];

        if (from == 0 && live_at(w, row, to) != 0)
            note_version(w, &want, row, live_at(w, row, to));
        for (size_t i = count_through(h, to); from != 0 && i-- > count_through(h, from); n++)
            note_version(w, &want, row, h->items[i]);
    }
    expect_same(&got, &want);
    expect_moves(w, "an export", scan_moves(w, to) + ROWS + n + n / 100);
}

static void full_and_incremental_backups_have_the_versions_of_each_day(void **state)
{
    for (int day = 0; day < 7; day++) {
        check_export(*state, 0, time_of(day * DAY + 1, ROWS));
        check_export(*state, time_of(day * DAY, ROWS), time_of((day + 1) * DAY, ROWS));
    }
}

/* Replica snapshots */

struct copied {
    struct bytes key, value;
};

/* Reads all versions, under a new cursor for each thousand. */
static struct copied *read_snapshot(struct world *w)
{
    struct copied *rows = arena_alloc(&w->mem, w->n_versions * sizeof *rows);
    struct bytes key = {0};
    tstamp t = TSTAMP_MAX;
    struct buf b = {0};
    enum status st = ST_OK;
    size_t n = 0;

    while (st == ST_OK) {
        struct mvcc_iter it = {0};

        OK(engine_cursor_open(w->store->e, ENGINE_DATA, &it.c, NULL));
        st = mvcc_iter_seek(&it, key, t, NULL);
        for (size_t end = n + 1000; st == ST_OK && n < end; st = mvcc_iter_next(&it, NULL), n++) {
            assert_true(n < w->n_versions);
            buf_reset(&b);
            mvcc_encode(&b, it.v.key, it.v.ts);
            rows[n].key = arena_copy(&w->mem, buf_bytes(&b));
            mvcc_encode_value(&b, &it.v);
            rows[n].value = arena_copy(&w->mem, buf_bytes(&b));
            key = bytes_of(rows[n].key.ptr, KEY_LEN);
            t = it.v.ts - 1;
        }
        engine_cursor_close(it.c);
    }
    assert_int_equal(st, ST_NOTFOUND);
    assert_int_equal(n, w->n_versions);
    buf_fini(&b);
    return rows;
}

static void install_snapshot(struct world *w, const struct copied *rows)
{
    struct mvcc_import row = {.has_heads = mvcc_has_heads(w->store->e)};

    for (size_t i = 0; i < w->n_versions;) {
        size_t end = i + 1000 < w->n_versions ? i + 1000 : w->n_versions;
        struct mvcc_packer packer;
        struct engine_txn *x;

        OK(engine_begin(w->store->e, &x, NULL));
        mvcc_packer_init(&packer, w->store->e, x);
        for (; i < end; i++, row.previous = row.key) {
            row.key = rows[i].key;
            row.value = rows[i].value;
            row.next = i + 1 < end ? rows[i + 1].key : bytes_of(NULL, 0);
            OK(mvcc_import(&packer, &row, NULL));
            OK(mvcc_index_copied(x, row.key, row.value, NULL));
        }
        OK(mvcc_packer_flush(&packer, NULL));
        OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    }
}

static void replica_snapshot_carries_the_whole_week(void **state)
{
    struct world *w = *state;
    const struct copied *rows;

    w->store->n_moves = 0;
    rows = read_snapshot(w);
    expect_moves(w, "reading a snapshot", w->n_versions + w->n_versions / 20);
    OK(mvcc_clear(w->store->e, (struct key_span){0}, NULL));
    expect_moves(w, "clearing all", 2 * w->n_versions);
    assert_int_equal(count_rows(w->store), 0);
    w->store->n_moves = 0;
    install_snapshot(w, rows);
    expect_moves(w, "installing a snapshot", w->n_versions / 20);
    check_reads(w, time_of(1, ROWS), 20);
    check_stream(w, HALF - 500, HALF + 500);
}

/* Removal */

/* Runs a whole pass, and returns the number of versions that it has removed. */
static uint64_t remove_versions(struct world *w, struct mvcc_removal what)
{
    struct mvcc_removed removed = {0};
    uint64_t n = 0;

    w->store->n_moves = 0;
    for (; !removed.done; what.resume = removed.resume, n += removed.n_versions)
        OK(mvcc_remove(w->store->e, &what, &w->mem, &removed, NULL));
    return n;
}

/* Counts the engine rows of any kind that name a row of the span. In each, the rest of the user key
 * comes last, or before a zero byte and perhaps a timestamp. */
static size_t count_traces(struct world *w, int first, int end)
{
    struct engine_cursor *c;
    size_t n = 0;

    OK(engine_cursor_open(w->store->e, ENGINE_DATA, &c, NULL));
    for (enum status st = mvcc_seek(c, bytes_of(NULL, 0), NULL); st == ST_OK;
         st = mvcc_next(c, NULL)) {
        struct bytes key = mvcc_row_key(c);
        bool is_index_entry = bytes_starts(key, bytes_of("\x00\xfd", 2));
        size_t after = is_index_entry ? 0 : key.len == KEY_LEN + 1 ? 1 : MVCC_SUFFIX;
        int row;

        if (key.len < after + KEY_LEN)
            continue;
        row = key.ptr[key.len - after - 2] << 8 | key.ptr[key.len - after - 1];
        n += row >= first && row < end;
    }
    engine_cursor_close(c);
    return n;
}

/* The span has rows before and after it in most eras, and each era costs two seeks for all its rows
 * together. */
static void erasure_leaves_no_trace_in_any_era(void **state)
{
    enum { FIRST = 4, END = 11 };
    struct world *w = *state;
    uint64_t n = 0;

    for (int row = FIRST; row < END; row++) {
        n += w->of[row].n;
        w->of[row].n = 0;
    }
    assert_true(count_traces(w, FIRST, END) >= 2 * n);
    assert_int_equal(
        remove_versions(w, (struct mvcc_removal){{w->keys[FIRST], w->keys[END]}, .all = true}), n);
    expect_moves(w, "an erasure", 2 * WEEK + WEEK / 4 + 2 * n);
    assert_int_equal(count_traces(w, FIRST, END), 0);
    w->n_versions -= n;
    check_reads(w, time_of(1, ROWS), 20);
}

/* The table is collected as two tablets. */
static void collection_costs_what_it_removes(void **state)
{
    struct world *w = *state;
    const struct key_span halves[] = {{.end = w->keys[3]}, {.start = w->keys[3]}};
    size_t n_live = 0;

    for (int day = 1; day <= 7; day++) {
        tstamp horizon = time_of(day * DAY, ROWS);

        for (int i = 0; i < 2; i++) {
            uint64_t n = remove_versions(w, (struct mvcc_removal){halves[i], .horizon = horizon});

            expect_moves(w, "a day's collection", 2 * n + 2 * DAY);
        }
        assert_int_equal(remove_versions(w, (struct mvcc_removal){halves[0], .horizon = horizon}),
                         0);
        expect_moves(w, "a collection without garbage", 20);
        check_reads(w, horizon, 4);
    }
    for (int row = 0; row < ROWS; row++)
        n_live += live_at(w, row, TSTAMP_MAX) != 0;
    assert_int_equal(count_rows(w->store), n_live);
}

int main(void)
{
    /* The last two remove versions, so the order matters. */
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_find_the_rows_of_any_time),
        cmocka_unit_test(streams_have_the_changes_of_each_day),
        cmocka_unit_test(full_and_incremental_backups_have_the_versions_of_each_day),
        cmocka_unit_test(replica_snapshot_carries_the_whole_week),
        cmocka_unit_test(erasure_leaves_no_trace_in_any_era),
        cmocka_unit_test(collection_costs_what_it_removes),
    };
    const int gates[] = {1, 2 * DAY + 5, WEEK + 1};
    int n_failed = 0;

    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        gate_era = gates[i];
        n_failed += cmocka_run_group_tests(tests, write_week, free_week);
    }
    return n_failed;
}
