/* The cost of heads, packs and past records in engine rows read, and their races. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <pthread.h>

#include "storage/mvcc/mvcc_pack.h"
#include "tests/unit/storage/row_store.h"

enum { WEEK = 70000 }; /* eras */

struct key {
    uint8_t b[6];
};

#define KEY(table, row) bytes_of(key_of(table, row).b, sizeof(struct key))

/* No row's key begins with another's, and `table` is the second id. */
static struct key key_of(int table, int row)
{
    return (struct key){
        {2, (uint8_t)table, 1, (uint8_t)(row >> 16), (uint8_t)(row >> 8), (uint8_t)row}};
}

/* Writes rows [first, end) of a table. A row's value is its timestamp. */
static void put_rows(struct row_store *s, int table, int first, int end, tstamp ts)
{
    struct engine_txn *x;

    OK(engine_begin(s->e, &x, NULL));
    for (int row = first; row < end; row++)
        OK(mvcc_put(x, KEY(table, row), ts, bytes_of(&ts, sizeof ts), NULL));
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

static void put(struct row_store *s, int row, tstamp ts)
{
    put_rows(s, 1, row, row + 1, ts);
}

static void delete (struct row_store *s, int row, tstamp ts)
{
    struct engine_txn *x;

    OK(engine_begin(s->e, &x, NULL));
    OK(mvcc_tombstone(x, KEY(1, row), ts, NULL));
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

/* Returns the timestamp of the row at t, or 0. */
static tstamp get(struct row_store *s, int row, tstamp t)
{
    struct bytes value;
    struct arena mem;
    tstamp ts = 0;
    enum status st;

    arena_init(&mem, 0);
    st = mvcc_get(s->e, KEY(1, row), t, &mem, &value, &ts, NULL, NULL);
    assert_true(st == ST_NOTFOUND || (st == ST_OK && bytes_eq(value, bytes_of(&ts, sizeof ts))));
    arena_fini(&mem);
    return ts;
}

/* Runs a whole pass, and returns the number of versions that it has removed. */
static uint64_t collect(struct row_store *s, struct key_span span, tstamp horizon)
{
    struct mvcc_removal what = {.span = span, .horizon = horizon};
    struct mvcc_removed removed = {0};
    struct arena mem;
    uint64_t n = 0;

    arena_init(&mem, 0);
    for (; !removed.done; what.resume = removed.resume, n += removed.n_versions)
        OK(mvcc_remove(s->e, &what, &mem, &removed, NULL));
    arena_fini(&mem);
    return n;
}

static const struct key_span all;

static struct row_store *open_with_heads(enum row_engine kind)
{
    struct row_store *s = row_store_open(kind);

    OK(mvcc_enable_heads(s->e, NULL));
    return s;
}

static uint64_t moves_of_get(struct row_store *s, int row, tstamp t, tstamp want)
{
    s->n_moves = 0;
    assert_int_equal(get(s, row, t), want);
    return s->n_moves;
}

/* Row 0 is written in every era, so none is empty. */
static void read_of_a_week_ago_takes_few_seeks(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    put_rows(s, 1, 0, 5, ERA);
    for (tstamp era = 2; era <= WEEK; era++) {
        put(s, 0, era * ERA);
        if (era > WEEK / 2)
            put(s, 1, era * ERA);
        if (era % 250 == 0)
            put(s, 2, era * ERA);
        if (era > WEEK / 2 && era % 7 == 0)
            put(s, 4, era * ERA);
    }
    put(s, 3, WEEK * ERA);
    assert_int_equal(moves_of_get(s, 0, TSTAMP_MAX, WEEK * ERA), 1);
    assert_in_range(moves_of_get(s, 0, 5 * ERA + 1, 5 * ERA), 1, 6);
    assert_in_range(moves_of_get(s, 1, 5 * ERA, ERA), 1, 200);  /* busy since half a week */
    assert_in_range(moves_of_get(s, 2, 5 * ERA, ERA), 1, 800);  /* the worst interval */
    assert_in_range(moves_of_get(s, 4, 5 * ERA, ERA), 1, 2000); /* strides miss its eras */
    assert_int_equal(moves_of_get(s, 3, 5 * ERA, ERA), 2);
    assert_int_equal(moves_of_get(s, 3, ERA - 1, 0), 2);
    row_store_close(s);
}

static void empty_eras_and_other_tables_cost_nothing(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);
    const struct key_span table = {bytes_str("\2\1"), bytes_str("\2\2")};

    (void)state;
    for (tstamp era = 1; era <= 1000; era++)
        put_rows(s, 2, 0, 1, era * ERA);
    for (tstamp era = 1; era <= WEEK; era += WEEK / 10)
        put(s, 0, era * ERA);
    s->n_moves = 0;
    assert_int_equal(collect(s, table, WEEK / 2 * ERA), 4);
    OK(mvcc_clear(s->e, table, NULL));
    assert_in_range(s->n_moves, 1, 30);
    assert_int_equal(count_rows(s), 1000);
    row_store_close(s);
}

static void collection_reads_no_live_rows(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    put_rows(s, 1, 0, 20000, ERA);
    assert_in_range(s->n_moves, 1, 10); /* a load looks up only its first rows */
    put_rows(s, 1, 5000, 5100, 2 * ERA);
    delete (s, 7, 2 * ERA);
    s->n_moves = 0;
    assert_int_equal(collect(s, all, 3 * ERA), 102);
    assert_in_range(s->n_moves, 1, 120);
    assert_int_equal(count_rows(s), 19999);
    row_store_close(s);
}

static void load_notices_a_row_in_its_way(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    put(s, 50, 1);
    put_rows(s, 1, 0, 100, 2);
    assert_int_equal(get(s, 50, 1), 1);
    row_store_close(s);
}

static void old_form_rows_are_read_until_they_are_settled(void **state)
{
    struct row_store *s = row_store_open(ROWS_IN_MEMORY);

    (void)state;
    put_rows(s, 1, 0, 10000, 10);
    put(s, 4000, 20);
    OK(mvcc_enable_heads(s->e, NULL));
    assert_int_equal(collect(s, all, 15), 0);
    s->n_moves = 0;
    assert_int_equal(collect(s, all, 20), 1);
    assert_in_range(s->n_moves, 1, 1100); /* one slice */
    row_store_reopen(s);
    put(s, 9000, 30);
    s->n_moves = 0;
    assert_int_equal(collect(s, all, 30), 1);
    assert_in_range(s->n_moves, 1, 12);
    row_store_close(s);
}

static void clearing_truncates_what_it_does_not_read(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    for (tstamp era = 1; era <= 4; era++)
        put_rows(s, 1, 0, 3000, era * ERA);
    s->n_moves = 0;
    OK(mvcc_clear(s->e, (struct key_span){KEY(1, 1000), KEY(1, 2000)}, NULL));
    assert_in_range(s->n_moves, 1, 80);
    assert_int_equal(count_rows(s), 4 * 2000);
    assert_int_equal(get(s, 999, ERA), ERA);
    assert_int_equal(get(s, 2000, ERA), ERA);
    row_store_close(s);
}

static void insert_again(struct row_store *s)
{
    put(s, 0, 30);
}

static void row_inserted_during_its_chore_stays(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    put(s, 0, 10);
    delete (s, 0, 20);
    s->before_write = insert_again;
    (void)collect(s, all, 20);
    assert_int_equal(get(s, 0, 30), 30);
    row_store_close(s);
}

static void update_row_50(struct row_store *s)
{
    put(s, 50, ERA + 30);
}

static void record_added_above_the_horizon_escapes_truncation(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    put_rows(s, 1, 0, 100, ERA + 10);
    put_rows(s, 1, 0, 100, ERA + 20);
    s->before_write = update_row_50;
    assert_int_equal(collect(s, all, ERA + 25), 100);
    assert_int_equal(get(s, 50, ERA + 25), ERA + 20);
    row_store_close(s);
}

static void update_row_200(struct row_store *s)
{
    put(s, 200, 2 * ERA + 1);
}

/* The neighbouring tablet lags, so its record is the first of that tablet in the era. */
static void record_added_by_a_neighbour_escapes_truncation(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    put(s, 200, ERA);
    for (tstamp era = 1; era <= 3; era++)
        put_rows(s, 1, 0, 100, era * ERA);
    s->before_write = update_row_200;
    assert_int_equal(collect(s, (struct key_span){.end = KEY(1, 100)}, 4 * ERA), 200);
    assert_int_equal(get(s, 200, 2 * ERA), ERA);
    row_store_close(s);
}

/* Adds every step-th row of [first, end) through a packer. */
static void pack_rows(struct row_store *s, struct engine_txn *x, int first, int end, int step,
                      tstamp ts)
{
    struct key *keys = xcalloc((size_t)end, sizeof *keys);
    struct mvcc_packer packer;

    mvcc_packer_init(&packer, s->e, x);
    for (int row = first; row < end; row += step) {
        keys[row] = key_of(1, row);
        OK(mvcc_packer_put(
            &packer,
            (struct pack_row){bytes_of(&keys[row], sizeof *keys), bytes_of(&ts, sizeof ts), ts, 0},
            NULL));
    }
    OK(mvcc_packer_flush(&packer, NULL));
    free(keys);
}

static void load(struct row_store *s, int first, int end, int step, tstamp ts)
{
    struct engine_txn *x;

    OK(engine_begin(s->e, &x, NULL));
    pack_rows(s, x, first, end, step, ts);
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

static uint64_t scan(struct row_store *s)
{
    struct mvcc_digest digest;

    OK(mvcc_digest(s->e, all.start, all.end, TSTAMP_MAX, &digest, NULL));
    return digest.n_rows;
}

static void loaded_rows_share_engine_rows(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_WIREDTIGER);

    (void)state;
    load(s, 0, 6400, 1, 10);
    put(s, 3000, 20);
    s->n_moves = 0;
    assert_int_equal(scan(s), 6400);
    assert_in_range(s->n_moves, 100, 150);
    for (int row = 2900; row < 3100; row++) {
        assert_int_equal(moves_of_get(s, row, 20, row == 3000 ? 20 : 10), 1);
        assert_int_equal(get(s, row, 10), 10);
        assert_int_equal(get(s, row, 9), 0);
    }
    row_store_close(s);
}

static uint64_t moves_of_scan(struct row_store *s, uint64_t n_rows)
{
    s->n_moves = 0;
    assert_int_equal(scan(s), n_rows);
    return s->n_moves;
}

static void updated_rows_stay_in_their_pack(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_WIREDTIGER);
    struct mvcc_digest loaded, then;

    (void)state;
    load(s, 0, 640, 1, 10);
    OK(mvcc_digest(s->e, all.start, all.end, 10, &loaded, NULL));
    for (int i = 0; i < 2 * 640; i++)
        put(s, i * 7 % 640, ERA + i);
    assert_in_range(moves_of_scan(s, 640), 10, 20);
    for (int i = 0; i < 2 * 640; i++) {
        assert_int_equal(get(s, i * 7 % 640, ERA + i), ERA + i);
        assert_int_equal(get(s, i * 7 % 640, ERA + i - 1), i < 640 ? 10 : ERA + i - 640);
    }
    OK(mvcc_digest(s->e, all.start, all.end, 10, &then, NULL));
    assert_memory_equal(&then, &loaded, sizeof then);
    delete (s, 100, 2 * ERA); /* the pieces of a cut pack keep their history */
    assert_int_equal(get(s, 99, 10), 10);
    assert_int_equal(get(s, 100, 10), 10);
    assert_int_equal(get(s, 101, 10), 10);
    row_store_close(s);
}

static void late_write_cuts_its_pack(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    load(s, 0, 10, 1, 20);
    put(s, 5, 10);
    assert_int_equal(get(s, 5, 19), 10);
    assert_int_equal(get(s, 5, 20), 20);
    row_store_close(s);
}

static void bulk_update_and_growth_cut_a_pack(void **state)
{
    static const uint8_t wide[PACK_VALUE_MAX];
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);
    struct engine_txn *x;

    (void)state;
    load(s, 0, 64, 1, 10);
    for (int row = 0; row < 64; row++) {
        OK(engine_begin(s->e, &x, NULL));
        OK(mvcc_put(x, KEY(1, row), 20 + row, bytes_of(wide, sizeof wide), NULL));
        OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    }
    assert_in_range(moves_of_scan(s, 64), 64 * sizeof wide / (2 * (size_t)PACK_BYTES), 40);
    OK(mvcc_clear(s->e, all, NULL));
    load(s, 0, 64, 1, 10);
    put_rows(s, 1, 0, 64, 20);
    assert_in_range(moves_of_scan(s, 64), 64, 70);
    row_store_close(s);
}

static void run_of_updates_rewrites_each_pack_once(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_WIREDTIGER);

    (void)state;
    load(s, 0, 640, 1, 10);
    s->n_moves = 0;
    load(s, 30, 600, 1, 20);
    assert_in_range(s->n_moves, 10, 60);
    load(s, 0, 640, 3, 30);
    load(s, 0, 640, 3, 30); /* a replay adds no version */
    assert_in_range(moves_of_scan(s, 640), 10, 25);
    for (int row = 0; row < 640; row++) {
        const tstamp second = row >= 30 && row < 600 ? 20 : 10;

        assert_int_equal(get(s, row, 30), row % 3 == 0 ? 30 : second);
        assert_int_equal(get(s, row, 29), second);
        assert_int_equal(get(s, row, 19), 10);
    }
    assert_int_equal(collect(s, all, 30), 570 + 214);
    row_store_close(s);
}

/* Row 6 has a later version than the run, and the odd rows from 21 on are new. */
static void run_of_updates_stops_at_late_and_new_rows(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    load(s, 0, 60, 2, 10);
    put(s, 6, 30);
    load(s, 0, 12, 2, 20);
    load(s, 20, 30, 1, 20);
    for (int row = 0; row < 60; row++) {
        const tstamp first = row % 2 == 0 ? 10 : 0;
        const bool is_updated = row < 12 ? first != 0 : row >= 20 && row < 30;

        assert_int_equal(get(s, row, 19), first);
        assert_int_equal(get(s, row, 29), is_updated ? 20 : first);
    }
    assert_int_equal(get(s, 6, 30), 30);
    row_store_close(s);
}

static void run_of_growing_rows_cuts_its_pack(void **state)
{
    static const uint8_t wide[PACK_VALUE_MAX];
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);
    struct key keys[PACK_ROWS_MAX];
    struct mvcc_packer packer;
    struct engine_txn *x;

    (void)state;
    load(s, 0, PACK_ROWS_MAX, 1, 10);
    OK(engine_begin(s->e, &x, NULL));
    mvcc_packer_init(&packer, s->e, x);
    for (int row = 0; row < PACK_ROWS_MAX; row++) {
        keys[row] = key_of(1, row);
        OK(mvcc_packer_put(&packer,
                           (struct pack_row){bytes_of(keys[row].b, sizeof keys[row]),
                                             bytes_of(wide, sizeof wide), 20, 0},
                           NULL));
    }
    OK(mvcc_packer_flush(&packer, NULL));
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    assert_in_range(moves_of_scan(s, PACK_ROWS_MAX),
                    PACK_ROWS_MAX * sizeof wide / (2 * (size_t)PACK_BYTES), 40);
    for (int row = 0; row < PACK_ROWS_MAX; row++)
        assert_int_equal(get(s, row, 19), 10);
    row_store_close(s);
}

static void rows_between_those_of_a_pack_are_found(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);
    struct engine_txn *x;
    const tstamp late = 50;

    (void)state;
    put(s, 15, 10);
    load(s, 0, 50, 10, 20); /* around a row */
    load(s, 100, 200, 10, 20);
    load(s, 111, 119, 1, 30); /* inside a pack */
    load(s, 200, 250, 10, 20);
    put(s, 225, 40); /* likewise */
    OK(engine_begin(s->e, &x, NULL));
    OK(mvcc_put(x, KEY(1, 299), late, bytes_of(&late, sizeof late), NULL));
    pack_rows(s, x, 300, 350, 10, late);
    OK(mvcc_put(x, KEY(1, 325), late, bytes_of(&late, sizeof late), NULL));
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    for (int row = 0; row < 350; row += 10)
        assert_int_equal(get(s, row, late),
                         row % 100 < 50 || row / 100 == 1 ? (row < 300 ? 20 : late) : 0);
    assert_int_equal(get(s, 15, late), 10);
    assert_int_equal(get(s, 115, late), 30);
    assert_int_equal(get(s, 225, late), 40);
    assert_int_equal(get(s, 325, late), late);
    row_store_close(s);
}

static void clearing_spares_the_neighbours_in_a_pack(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    load(s, 0, 200, 1, 10);
    OK(mvcc_clear(s->e, (struct key_span){KEY(1, 10), KEY(1, 150)}, NULL));
    for (int row = 0; row < 200; row++)
        assert_int_equal(get(s, row, 10), row < 10 || row >= 150 ? 10 : 0);
    row_store_close(s);
}

/* V9. The cached span ends within the pack, because its later tombstones were collected. */
static void pack_is_cut_out_of_the_tombstone_span_cache(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);

    (void)state;
    for (int row = 0; row < 200; row++)
        delete (s, row, row < 190 ? 20 : 10);
    assert_int_equal(scan(s) + scan(s), 0);
    assert_int_equal(collect(s, all, 10), 10);
    load(s, 195, 205, 1, 30);
    assert_int_equal(scan(s), 10);
    row_store_close(s);
}

static void malformed_pack_is_refused(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_MEMORY);
    struct buf key = {0}, pack = {0};
    struct mvcc_digest digest;
    struct engine_cursor *c;
    struct engine_txn *x;

    (void)state;
    load(s, 0, 5, 1, 10);
    OK(engine_cursor_open(s->e, ENGINE_DATA, &c, NULL));
    OK(engine_seek(c, KEY(1, 0), NULL));
    buf_assign(&key, engine_key(c));
    buf_assign(&pack, engine_value(c));
    engine_cursor_close(c);
    while (--pack.len > 0) {
        OK(engine_begin(s->e, &x, NULL));
        OK(engine_put(x, ENGINE_DATA, buf_bytes(&key), buf_bytes(&pack), NULL));
        OK(engine_commit(x, ENGINE_NOSYNC, NULL));
        assert_int_equal(mvcc_digest(s->e, all.start, all.end, 10, &digest, NULL), ST_FATAL);
    }
    buf_fini(&key);
    buf_fini(&pack);
    row_store_close(s);
}

enum { WRITERS = 3, TURNS = 600, HOT_ROWS = 2 };

struct writer {
    struct row_store *s;
    pthread_t thread;
    int number;
};

static tstamp time_of(int turn, int writer)
{
    return (1 + turn * WRITERS + writer) * (ERA / 64);
}

static void *write_turns(void *arg)
{
    const struct writer *w = arg;

    for (int turn = 0; turn < TURNS; turn++) {
        put_rows(w->s, 1, 0, HOT_ROWS, time_of(turn, w->number));
        if (w->number == 0 && turn == TURNS / 10)
            OK(mvcc_enable_heads(w->s->e, NULL));
    }
    return NULL;
}

/* The writers overtake each other, so many writes are late, and the gate opens among them. */
static void concurrent_writers_lose_no_version(void **state)
{
    struct row_store *s = row_store_open(ROWS_IN_WIREDTIGER);
    struct writer writers[WRITERS];

    (void)state;
    for (int i = 0; i < WRITERS; i++) {
        writers[i] = (struct writer){.s = s, .number = i};
        assert_int_equal(pthread_create(&writers[i].thread, NULL, write_turns, &writers[i]), 0);
    }
    OK(engine_checkpoint(s->e, NULL));
    for (int i = 0; i < WRITERS; i++)
        assert_int_equal(pthread_join(writers[i].thread, NULL), 0);
    for (int i = 0; i < TURNS * WRITERS * HOT_ROWS; i++) {
        tstamp ts = time_of(0, i / HOT_ROWS);

        assert_int_equal(get(s, i % HOT_ROWS, ts + 1), ts);
    }
    assert_int_equal(collect(s, all, time_of(TURNS, 0)), (TURNS * WRITERS - 1) * HOT_ROWS);
    assert_int_equal(count_rows(s), HOT_ROWS);
    row_store_close(s);
}

static void *write_own_row(void *arg)
{
    const struct writer *w = arg;

    for (int turn = 0; turn < TURNS; turn++)
        put(w->s, turn / 10 * 64 + w->number, time_of(turn, w->number));
    return NULL;
}

/* A split cuts no pack, so the workers of two tablets can write one. */
static void writers_that_share_a_pack_lose_no_row(void **state)
{
    struct row_store *s = open_with_heads(ROWS_IN_WIREDTIGER);
    struct writer writers[WRITERS];

    (void)state;
    load(s, 0, TURNS / 10 * 64, 1, 1);
    for (int i = 0; i < WRITERS; i++) {
        writers[i] = (struct writer){.s = s, .number = i};
        assert_int_equal(pthread_create(&writers[i].thread, NULL, write_own_row, &writers[i]), 0);
    }
    for (int i = 0; i < WRITERS; i++)
        assert_int_equal(pthread_join(writers[i].thread, NULL), 0);
    for (int i = 0; i < TURNS * WRITERS; i++) {
        const int turn = i / WRITERS, row = turn / 10 * 64 + i % WRITERS;

        assert_int_equal(get(s, row, time_of(0, i)), time_of(0, i));
        assert_int_equal(get(s, row, 1), 1);
    }
    row_store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(read_of_a_week_ago_takes_few_seeks),
        cmocka_unit_test(empty_eras_and_other_tables_cost_nothing),
        cmocka_unit_test(collection_reads_no_live_rows),
        cmocka_unit_test(load_notices_a_row_in_its_way),
        cmocka_unit_test(old_form_rows_are_read_until_they_are_settled),
        cmocka_unit_test(clearing_truncates_what_it_does_not_read),
        cmocka_unit_test(row_inserted_during_its_chore_stays),
        cmocka_unit_test(record_added_above_the_horizon_escapes_truncation),
        cmocka_unit_test(record_added_by_a_neighbour_escapes_truncation),
        cmocka_unit_test(loaded_rows_share_engine_rows),
        cmocka_unit_test(updated_rows_stay_in_their_pack),
        cmocka_unit_test(late_write_cuts_its_pack),
        cmocka_unit_test(bulk_update_and_growth_cut_a_pack),
        cmocka_unit_test(run_of_updates_rewrites_each_pack_once),
        cmocka_unit_test(run_of_updates_stops_at_late_and_new_rows),
        cmocka_unit_test(run_of_growing_rows_cuts_its_pack),
        cmocka_unit_test(rows_between_those_of_a_pack_are_found),
        cmocka_unit_test(clearing_spares_the_neighbours_in_a_pack),
        cmocka_unit_test(pack_is_cut_out_of_the_tombstone_span_cache),
        cmocka_unit_test(malformed_pack_is_refused),
        cmocka_unit_test(concurrent_writers_lose_no_version),
        cmocka_unit_test(writers_that_share_a_pack_lose_no_row),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
