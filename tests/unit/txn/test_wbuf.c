#include "txn/gateway/wbuf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <ftw.h>
#include <unistd.h>

#include "base/rng.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_mem.h"

enum { MAX = 1024 * 1024 };

static void put(struct wbuf *w, const char *key, const char *value)
{
    assert_int_equal(wbuf_put(w, bytes_str(key), bytes_str(value), false, MAX, NULL), ST_OK);
}

static void check_value(struct wbuf *w, const char *key, const char *want)
{
    const struct wbuf_value *v;

    assert_int_equal(wbuf_get(w, bytes_str(key), &v, NULL), ST_OK);
    if (want == NULL)
        assert_null(v);
    else
        assert_true(v != NULL && bytes_eq(v->value, bytes_str(want)));
}

static void mark_gone_back_to_undoes_what_came_after(void **state)
{
    struct wbuf w;
    size_t a, b, n;

    (void)state;
    wbuf_init(&w);
    put(&w, "k", "1");
    a = wbuf_mark(&w);
    put(&w, "k", "2");
    put(&w, "l", "2");
    b = wbuf_mark(&w);
    put(&w, "k", "3");
    assert_int_equal(wbuf_put(&w, bytes_str("l"), bytes_of(NULL, 0), true, MAX, NULL), ST_OK);
    wbuf_go_back(&w, b);
    check_value(&w, "k", "2");
    check_value(&w, "l", "2");
    put(&w, "k", "4");
    wbuf_unmark(&w, b);
    put(&w, "k", "5");
    wbuf_go_back(&w, a);
    check_value(&w, "k", "1");
    check_value(&w, "l", NULL);
    assert_int_equal(wbuf_writes(&w, &n)[0].value.len, 1);
    assert_int_equal(n, 1);
    wbuf_fini(&w);
}

static void mark_released_inside_another_still_counts_for_it(void **state)
{
    struct wbuf w;

    (void)state;
    wbuf_init(&w);
    put(&w, "k", "1");
    assert_int_equal(wbuf_mark(&w), 1);
    assert_int_equal(wbuf_mark(&w), 2);
    put(&w, "k", "2");
    wbuf_unmark(&w, 2);
    wbuf_go_back(&w, 1);
    check_value(&w, "k", "1");
    wbuf_unmark(&w, 1);
    check_value(&w, "k", "1");
    wbuf_fini(&w);
}

static void value_written_often_after_a_mark_takes_no_room(void **state)
{
    struct wbuf w;
    size_t used;

    (void)state;
    wbuf_init(&w);
    put(&w, "k", "0");
    (void)wbuf_mark(&w);
    put(&w, "k", "1");
    used = w.mem.used;
    for (int i = 0; i < 1000; i++)
        put(&w, "k", "2");
    assert_int_equal(w.mem.used, used);
    wbuf_go_back(&w, 1);
    check_value(&w, "k", "0");
    wbuf_fini(&w);
}

static void buffer_gone_back_has_its_room_again(void **state)
{
    char value[1000] = {0};
    struct wbuf w;

    (void)state;
    wbuf_init(&w);
    put(&w, "z", "");
    (void)wbuf_mark(&w);
    for (int i = 0; i < 100; i++) {
        for (char k = 'a'; k < 'j'; k++)
            assert_int_equal(
                wbuf_put(&w, bytes_of(&k, 1), bytes_of(value, sizeof value), false, 10000, NULL),
                ST_OK);
        wbuf_go_back(&w, 1);
        assert_int_equal(w.bytes, 1);
    }
    wbuf_fini(&w);
}

/* An engine for what does not fit in memory. */

struct rig {
    struct memdisk *disk; /* NULL: WiredTiger */
    char dir[64];
    struct faults *faults;
    struct wspill_room room;
};

static void rig_open(struct rig *r, bool real)
{
    struct engine_options opts = {.dir = r->dir, .cache_bytes = 32 << 20};
    struct err err;

    memset(r, 0, sizeof *r);
    r->faults = faults_new();
    if (real) {
        opts.faults = r->faults;
        (void)snprintf(r->dir, sizeof r->dir, "/tmp/meridian-wbuf-XXXXXX");
        assert_non_null(mkdtemp(r->dir));
        if (engine_wt_open(&opts, &r->room.engine, &err) != ST_OK)
            fail_msg("%s", err.msg);
    } else {
        r->disk = memdisk_new(1);
        r->room.engine = engine_mem_open(r->disk, r->faults);
    }
}

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static void rig_close(struct rig *r)
{
    engine_close(r->room.engine);
    memdisk_free(r->disk);
    if (r->dir[0] != '\0')
        assert_int_equal(nftw(r->dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
    faults_free(r->faults);
}

/* Rows in the engine, and what they take up. */
static size_t count_rows(struct rig *r, size_t *out_bytes)
{
    struct engine_cursor *c;
    enum status st;
    size_t n = 0;

    *out_bytes = 0;
    assert_int_equal(engine_cursor_open(r->room.engine, ENGINE_DATA, &c, NULL), ST_OK);
    for (st = engine_seek(c, bytes_of("", 0), NULL); st == ST_OK; st = engine_next(c, NULL)) {
        *out_bytes += engine_key(c).len + engine_value(c).len;
        n++;
    }
    assert_int_equal(st, ST_NOTFOUND);
    engine_cursor_close(c);
    return n;
}

static void assert_gone_to(struct wbuf *w, const char *key, const char *value, const char *to)
{
    struct record_write *rows;
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    assert_int_equal(wbuf_slice(w, bytes_str(key), 1, 1, &mem, &rows, &n, NULL), ST_OK);
    assert_int_equal(n, 1);
    assert_true(bytes_eq(rows[0].key, bytes_str(key)));
    assert_int_equal(rows[0].tombstone, value == NULL);
    assert_true(value == NULL || bytes_eq(rows[0].value, bytes_str(value)));
    assert_true(bytes_eq(rows[0].moved, bytes_str(to)));
    arena_fini(&mem);
}

/* Where a row has gone stays with its key, whatever is written there later, until somebody goes back. */
static void key_remembers_where_its_row_has_gone(void **state)
{
    struct wbuf w;
    size_t mark;

    (void)state;
    wbuf_init(&w);
    put(&w, "old", "row");
    mark = wbuf_mark(&w);
    assert_int_equal(wbuf_move(&w, bytes_str("old"), bytes_str("new"), MAX, NULL), ST_OK);
    assert_gone_to(&w, "old", NULL, "new");
    put(&w, "old", "another row");
    assert_gone_to(&w, "old", "another row", "new");
    assert_int_equal(wbuf_move(&w, bytes_str("old"), bytes_str("newer"), MAX, NULL), ST_OK);
    assert_gone_to(&w, "old", NULL, "newer");
    wbuf_go_back(&w, mark);
    assert_gone_to(&w, "old", "row", "");
    wbuf_fini(&w);
}

static void move_is_spilled(void **state)
{
    static const char filler[4096] = "much";
    struct rig r;
    struct wbuf w;

    (void)state;
    rig_open(&r, false);
    r.room.memory_max = 4096;
    wbuf_init(&w);
    wbuf_use_room(&w, &r.room);
    assert_int_equal(wbuf_move(&w, bytes_str("old"), bytes_str("new"), MAX, NULL), ST_OK);
    assert_int_equal(
        wbuf_put(&w, bytes_str("zzz"), bytes_of(filler, sizeof filler), false, 10 * MAX, NULL),
        ST_OK);
    assert_true(wbuf_is_spilled(&w));
    assert_gone_to(&w, "old", NULL, "new");
    wbuf_fini(&w);
    rig_close(&r);
}

/* Random writes, marks and scans, against copies of a plain array. */

enum { KEYS = 12, DEPTH = 8 };
#ifdef MRD_SANITIZED
enum { SEEDS = 30 };
#else
enum { SEEDS = 100 };
#endif

struct model {
    int values[KEYS]; /* 0: not written; negative: a deletion */
};

struct scan {
    uint64_t seq;
    size_t n_marks; /* when it was begun */
    struct model seen;
    struct wbuf_reader reader; /* stands behind the keys up to `at`, in the order of the scan */
    int at;
    bool reverse;
};

struct world {
    struct wbuf w;
    struct faults *faults; /* NULL: nothing fails */
    size_t bytes_max;
    struct model now, marks[DEPTH];
    struct scan scans[DEPTH];
    size_t n_marks, n_scans, n_refused, n_failed;
};

static void check_row(const struct record_write *row, const struct model *want, int k)
{
    assert_int_equal(row->key.len, 1);
    assert_int_equal(row->key.ptr[0], 'a' + k);
    assert_int_equal(row->tombstone, want->values[k] < 0);
    assert_int_equal(row->value.len, want->values[k] < 0 ? 0 : want->values[k]);
    assert_true(row->value.len == 0 || row->value.ptr[0] == '1');
}

static void check_scan(struct wbuf *w, uint64_t seq, const struct model *want, bool reverse)
{
    struct wbuf_reader r = {0};
    const struct wbuf_value *v;
    enum status st = wbuf_read_from(w, &r, bytes_str(reverse ? "~" : ""), reverse, seq, NULL);

    for (int i = 0; i < KEYS; i++) {
        int k = reverse ? KEYS - 1 - i : i;
        uint8_t key = (uint8_t)('a' + k);

        assert_int_equal(wbuf_get_at(w, bytes_of(&key, 1), seq, &v, NULL), ST_OK);
        assert_int_equal(v != NULL, want->values[k] != 0);
        if (v == NULL)
            continue;
        assert_int_equal(st, ST_OK);
        check_row(&r.row, want, k);
        check_row(&(struct record_write){r.row.key, v->value, v->tombstone, {0}, false}, want, k);
        st = wbuf_read_next(w, &r, NULL);
    }
    assert_int_equal(st, ST_NOTFOUND);
    wbuf_reader_fini(&r);
}

/* One more row of a scan that stays open while others write. */
static void move_scan(struct wbuf *w, struct scan *s)
{
    struct bytes end = bytes_str(s->reverse ? "~" : "");
    bool begins = s->at < 0;
    enum status st;

    if (s->at >= KEYS)
        return;
    do
        s->at++;
    while (s->at < KEYS && s->seen.values[s->reverse ? KEYS - 1 - s->at : s->at] == 0);
    st = begins ? wbuf_read_from(w, &s->reader, end, s->reverse, s->seq, NULL)
                : wbuf_read_next(w, &s->reader, NULL);
    assert_int_equal(st, s->at < KEYS ? ST_OK : ST_NOTFOUND);
}

static void check_place(const struct scan *s)
{
    if (s->at >= 0 && s->at < KEYS)
        check_row(&s->reader.row, &s->seen, s->reverse ? KEYS - 1 - s->at : s->at);
}

static size_t size_of(const struct model *m)
{
    size_t n = 0;

    for (int k = 0; k < KEYS; k++)
        n += m->values[k] == 0 ? 0 : m->values[k] < 0 ? 1 : 1 + (size_t)m->values[k];
    return n;
}

/* All writes, in slices that are as long as they may be. */
static void check_slices(struct wbuf *w, const struct model *want, size_t max_bytes, size_t max_n)
{
    struct record_write *rows;
    struct buf from = {0};
    struct arena mem;
    size_t n = 1, bytes;
    int k = 0;

    arena_init(&mem, 0);
    while (n > 0) {
        assert_int_equal(wbuf_slice(w, buf_bytes(&from), max_bytes, max_n, &mem, &rows, &n, NULL),
                         ST_OK);
        bytes = 0;
        for (size_t i = 0; i < n; i++, k++) {
            while (k < KEYS && want->values[k] == 0)
                k++;
            assert_true(k < KEYS);
            check_row(&rows[i], want, k);
            bytes += 1 + rows[i].value.len;
        }
        assert_true(n <= 1 || (n <= max_n && bytes <= max_bytes));
        while (k < KEYS && want->values[k] == 0)
            k++;
        assert_true(n > 0 || k == KEYS);
        if (n > 0 && k < KEYS) /* the next one would have been too much */
            assert_true(n >= max_n || bytes + 1 + (size_t)abs(want->values[k]) > max_bytes ||
                        want->values[k] < 0);
        buf_reset(&from);
        if (n > 0)
            buf_put(&from, rows[n - 1].key.ptr, 1);
        buf_put_u8(&from, 0x00);
    }
    arena_fini(&mem);
    buf_fini(&from);
}

static void end_scan(struct world *x)
{
    struct scan *s = &x->scans[--x->n_scans];

    wbuf_reader_fini(&s->reader);
    wbuf_scan_end(&x->w, s->seq);
}

static void write_one(struct world *x, struct rng *r)
{
    static const char text[10] = "123456789";
    int k = (int)(rng_next(r) % KEYS), len = (int)(rng_next(r) % 9) + 1;
    uint8_t key = (uint8_t)('a' + k);
    bool gone = rng_next(r) % 4 == 0;
    struct model next = x->now;
    struct err err;
    enum status st;

    next.values[k] = gone ? -1 : len;
    if (x->faults != NULL && rng_next(r) % 16 == 0)
        assert_int_equal(
            faults_arm(x->faults, rng_next(r) % 2 == 0 ? "engine.commit=1" : "engine.low=1", NULL),
            ST_OK);
    st = wbuf_put(&x->w, bytes_of(&key, 1), bytes_of(text, gone ? 0 : (size_t)len), gone,
                  x->bytes_max, &err);
    if (x->faults != NULL)
        faults_clear(x->faults);
    if (st == ST_OK) {
        assert_true(size_of(&next) <= x->bytes_max);
        x->now = next;
    } else if (strcmp(err.sqlstate, SQLSTATE_DISK_FULL) == 0) {
        x->n_failed++;
    } else {
        assert_string_equal(err.sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED);
        assert_true(size_of(&next) > x->bytes_max);
        x->n_refused++;
    }
}

static void step(struct world *x, struct rng *r)
{
    size_t mark = x->n_marks == 0 ? 0 : rng_next(r) % x->n_marks + 1;

    switch (rng_next(r) % 12) {
    case 0:
        if (x->n_marks < DEPTH) {
            x->marks[x->n_marks++] = x->now;
            assert_int_equal(wbuf_mark(&x->w), x->n_marks);
        }
        break;
    case 1:
        if (mark == 0)
            break;
        wbuf_unmark(&x->w, mark);
        x->n_marks = mark - 1;
        for (size_t i = 0; i < x->n_scans; i++) {
            if (x->scans[i].n_marks > x->n_marks)
                x->scans[i].n_marks = x->n_marks;
        }
        break;
    case 2:
        if (mark == 0)
            break;
        while (x->n_scans > 0 && x->scans[x->n_scans - 1].n_marks >= mark)
            end_scan(x);
        wbuf_go_back(&x->w, mark);
        x->n_marks = mark;
        x->now = x->marks[mark - 1];
        break;
    case 3:
        if (x->n_scans < DEPTH)
            x->scans[x->n_scans++] = (struct scan){.seq = wbuf_scan_begin(&x->w),
                                                   .n_marks = x->n_marks,
                                                   .seen = x->now,
                                                   .at = -1,
                                                   .reverse = rng_next(r) % 2 == 0};
        break;
    case 4:
        if (x->n_scans > 0)
            end_scan(x);
        break;
    case 5:
        if (x->n_scans > 0)
            move_scan(&x->w, &x->scans[rng_next(r) % x->n_scans]);
        break;
    default: /* not an enum: by chance */
        write_one(x, r);
        break;
    }
}

static void run(struct world *x, struct rng *r, int steps)
{
    for (int i = 0; i < steps; i++) {
        step(x, r);
        check_scan(&x->w, x->w.seq, &x->now, rng_next(r) % 2 == 0);
        if (wbuf_is_spilled(&x->w))
            assert_true(x->w.bytes >= size_of(&x->now));
        else
            assert_int_equal(x->w.bytes, size_of(&x->now));
        assert_int_equal(wbuf_is_empty(&x->w), size_of(&x->now) == 0);
        for (size_t k = 0; k < x->n_scans; k++) {
            check_place(&x->scans[k]);
            check_scan(&x->w, x->scans[k].seq, &x->scans[k].seen, rng_next(r) % 2 == 0);
        }
        check_slices(&x->w, &x->now, rng_next(r) % 40, rng_next(r) % 6 + 1);
    }
    while (x->n_scans > 0)
        end_scan(x);
    wbuf_fini(&x->w);
}

static void marks_and_scans_agree_with_copies(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world x = {.bytes_max = MAX};
        struct rng r;

        rng_seed(&r, seed);
        wbuf_init(&x.w);
        run(&x, &r, 300);
    }
}

/* All the same where only a few writes fit in memory, and the disk is full now and then. */
static void agree_when_spilled(struct rig *g, uint64_t seeds, size_t *out_refused,
                               size_t *out_failed)
{
    *out_refused = *out_failed = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct world x = {.faults = g->faults};
        struct rng r;
        size_t bytes;

        rng_seed(&r, seed);
        g->room.memory_max = (size_t)rng_next(&r) % 2000 + 1;
        x.bytes_max = seed % 2 == 0 ? MAX : 50;
        wbuf_init(&x.w);
        wbuf_use_room(&x.w, &g->room);
        run(&x, &r, 300);
        assert_int_equal(count_rows(g, &bytes), 0);
        *out_refused += x.n_refused;
        *out_failed += x.n_failed;
    }
}

static void spilled_buffer_agrees_with_copies(void **state)
{
    size_t n_refused, n_failed;
    struct rig g;

    (void)state;
    rig_open(&g, false);
    agree_when_spilled(&g, SEEDS, &n_refused, &n_failed);
    assert_true(n_refused > 0 && n_failed > 0);
    rig_close(&g);
    rig_open(&g, true);
    agree_when_spilled(&g, 2, &n_refused, &n_failed);
    rig_close(&g);
}

/* So many keys that part of them has gone to the engine when it fails. */

enum { MANY = 1500 };

struct many {
    unsigned numbers[MANY]; /* of the write; 0: none */
};

static void check_many(struct wbuf *w, const struct many *want)
{
    struct wbuf_reader r = {0};
    char text[16];
    enum status st = wbuf_read_from(w, &r, bytes_str(""), false, UINT64_MAX, NULL);

    for (unsigned i = 0; i < MANY; i++) {
        if (want->numbers[i] == 0)
            continue;
        assert_int_equal(st, ST_OK);
        (void)snprintf(text, sizeof text, "k%04u", i);
        assert_true(bytes_eq(r.row.key, bytes_str(text)));
        (void)snprintf(text, sizeof text, "%u", want->numbers[i]);
        assert_true(bytes_eq(r.row.value, bytes_str(text)));
        st = wbuf_read_next(w, &r, NULL);
    }
    assert_int_equal(st, ST_NOTFOUND);
    wbuf_reader_fini(&r);
}

/* The number of writes that failed. */
static unsigned write_many(struct rig *g, struct wbuf *w, struct many *m, struct rng *r,
                           unsigned *io_number)
{
    unsigned n = (unsigned)rng_next(r) % 1000, n_failed = 0;
    char key[16], value[16], spec[32];

    (void)snprintf(spec, sizeof spec, "engine.commit=%u%s", (unsigned)rng_next(r) % 12 + 1,
                   rng_next(r) % 2 == 0 ? "+" : "");
    assert_int_equal(faults_arm(g->faults, spec, NULL), ST_OK);
    for (unsigned i = 0; i < n; i++) {
        unsigned k = (unsigned)rng_next(r) % MANY;
        enum status st;

        (void)snprintf(key, sizeof key, "k%04u", k);
        (void)snprintf(value, sizeof value, "%u", ++*io_number);
        st = wbuf_put(w, bytes_str(key), bytes_str(value), false, MAX, NULL);
        if (st == ST_OK)
            m->numbers[k] = *io_number;
        n_failed += st != ST_OK;
    }
    faults_clear(g->faults);
    return n_failed;
}

static void spill_that_fails_halfway_changes_nothing(void **state)
{
    unsigned n_failed = 0, number = 0;
    struct rig g;

    (void)state;
    rig_open(&g, false);
    g.room.memory_max = 160 * 1000; /* a thousand keys */
    for (uint64_t seed = 1; seed <= SEEDS / 5; seed++) {
        struct many now = {0}, marked;
        struct wbuf w;
        struct rng r;

        rng_seed(&r, seed);
        wbuf_init(&w);
        wbuf_use_room(&w, &g.room);
        for (int i = 0; i < 30; i++) {
            bool marks = rng_next(&r) % 2 == 0;
            size_t mark = marks ? wbuf_mark(&w) : 0;

            marked = now;
            n_failed += write_many(&g, &w, &now, &r, &number);
            check_many(&w, &now);
            if (marks && rng_next(&r) % 2 == 0) {
                wbuf_go_back(&w, mark);
                now = marked;
                check_many(&w, &now);
            }
            if (marks)
                wbuf_unmark(&w, mark);
        }
        wbuf_fini(&w);
    }
    assert_true(n_failed > 0);
    rig_close(&g);
}

/* Rewrites, in rounds of a savepoint each; every other one is gone back over. */
static void rewritten_keys_take_bounded_room(void **state)
{
    enum { N = 2000, ROUNDS = 50, LIVE = N * 108, MEMORY = 64 * 1024 };
    char key[16], value[100] = {0};
    size_t bytes, most = 0, first = 0;
    struct rig g;
    struct wbuf w;

    (void)state;
    rig_open(&g, false);
    g.room.memory_max = MEMORY;
    wbuf_init(&w);
    wbuf_use_room(&w, &g.room);
    for (int round = 0; round < ROUNDS; round++) {
        size_t mark = wbuf_mark(&w);

        for (int i = 0; i < N; i++) {
            (void)snprintf(key, sizeof key, "k%07d", i);
            assert_int_equal(
                wbuf_put(&w, bytes_str(key), bytes_of(value, sizeof value), false, MAX, NULL),
                ST_OK);
            assert_true(w.mem.used <= MEMORY);
        }
        if (round % 2 == 1)
            wbuf_go_back(&w, mark);
        wbuf_unmark(&w, mark);
        (void)count_rows(&g, &bytes);
        first = round == 0 ? bytes : first;
        most = bytes > most ? bytes : most;
    }
    assert_true(first > LIVE / 2);
    /* Two versions are wanted while a savepoint is open, and twice that may lie there; with 20 bytes a row for its key. */
    assert_in_range(most, 2 * LIVE, 5 * LIVE);
    wbuf_fini(&w);
    assert_int_equal(count_rows(&g, &bytes), 0);
    rig_close(&g);
}

static void what_a_crash_left_is_cleared(void **state)
{
    struct engine_txn *x;
    struct wbuf w;
    struct rig g;
    size_t bytes;

    (void)state;
    rig_open(&g, false);
    g.room.memory_max = 1;
    assert_int_equal(engine_begin(g.room.engine, &x, NULL), ST_OK);
    assert_int_equal(engine_put(x, ENGINE_DATA, bytes_of("\0\0state", 7), bytes_str(""), NULL),
                     ST_OK);
    assert_int_equal(engine_put(x, ENGINE_DATA, bytes_of("\0\377staged", 8), bytes_str(""), NULL),
                     ST_OK);
    assert_int_equal(engine_put(x, ENGINE_DATA, bytes_str("row"), bytes_str(""), NULL), ST_OK);
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
    wbuf_init(&w);
    wbuf_use_room(&w, &g.room);
    put(&w, "k", "1");
    put(&w, "l", "2");
    assert_true(wbuf_is_spilled(&w));
    assert_int_equal(count_rows(&g, &bytes), 4);
    assert_int_equal(wspill_clear(g.room.engine, NULL), ST_OK);
    assert_int_equal(count_rows(&g, &bytes), 3);
    wbuf_fini(&w);
    rig_close(&g);
}

static const struct engine_ops *real_ops;
static size_t n_cursors;

static enum status count_cursor(struct engine *e, enum engine_table t, struct engine_cursor **out,
                                struct err *err)
{
    n_cursors++;
    return real_ops->cursor_open(e, t, out, err);
}

/* As a load does into a table whose index sorts after its rows. */
static void new_keys_are_not_looked_up_in_the_engine(void **state)
{
    enum { LOADED = 1000 };
    const struct wbuf_value *v;
    struct engine_ops ops;
    struct wbuf w;
    struct rig g;
    char key[16];

    (void)state;
    rig_open(&g, false);
    real_ops = g.room.engine->ops;
    ops = *real_ops;
    ops.cursor_open = count_cursor;
    g.room.engine->ops = &ops;
    g.room.memory_max = 4096;
    wbuf_init(&w);
    wbuf_use_room(&w, &g.room);
    put(&w, "z", "index");
    for (int i = 0; i < LOADED; i++) {
        (void)snprintf(key, sizeof key, "k%04d", i);
        assert_int_equal(wbuf_get_at(&w, bytes_str(key), UINT64_MAX, &v, NULL), ST_OK);
        assert_null(v);
        put(&w, key, "row");
    }
    assert_true(wbuf_is_spilled(&w));
    assert_in_range(n_cursors, 0, LOADED / 100);
    wbuf_fini(&w);
    rig_close(&g);
}

enum { SORTED_ROWS = 20000, SORTED_MEMORY = 1024 * 1024 };

static struct bytes sorted_key(char text[static 16], char span, int i)
{
    (void)snprintf(text, 16, "%c%07d", span, i);
    return bytes_str(text);
}

/* Writes rows and index entries in turn. Each value is its key, `version` and some padding. */
static void load_sorted(struct wbuf *w, int step, int version)
{
    char key[16], value[96];

    for (int i = 0; i < 2 * SORTED_ROWS; i += i % 2 == 0 ? 1 : 2 * step - 1) {
        (void)sorted_key(key, i % 2 == 0 ? 'r' : 'x', i / 2);
        (void)snprintf(value, sizeof value, "%s %d %60s", key, version, "");
        assert_int_equal(wbuf_put(w, bytes_str(key), bytes_str(value), false, 1 << 30, NULL),
                         ST_OK);
    }
}

static void assert_version(struct bytes key, struct bytes value, int version)
{
    assert_true(bytes_starts(value, key));
    assert_int_equal(value.ptr[key.len + 1], '0' + version);
}

/* Keys whose number is a multiple of `step` have version 2, the others version 1. */
static void assert_sorted_scan(struct wbuf *w, bool reverse, int step)
{
    struct wbuf_reader r = {0};
    char key[16];
    enum status st;
    int n = 0;

    arena_init(&r.mem, 0);
    st = wbuf_read_from(w, &r, bytes_str(reverse ? "z" : "a"), reverse, UINT64_MAX, NULL);
    for (; st == ST_OK; st = wbuf_read_next(w, &r, NULL), n++) {
        int at = reverse ? 2 * SORTED_ROWS - 1 - n : n, i = at % SORTED_ROWS;

        assert_true(bytes_eq(r.row.key, sorted_key(key, at < SORTED_ROWS ? 'r' : 'x', i)));
        assert_version(r.row.key, r.row.value, step != 0 && i % step == 0 ? 2 : 1);
    }
    assert_int_equal(st, ST_NOTFOUND);
    assert_int_equal(n, 2 * SORTED_ROWS);
    wbuf_reader_fini(&r);
}

static void open_sorted(struct rig *g, struct wbuf *w)
{
    rig_open(g, false);
    g->room.memory_max = SORTED_MEMORY;
    wbuf_init(w);
    wbuf_use_room(w, &g->room);
    load_sorted(w, 1, 1);
}

static void close_sorted(struct rig *g, struct wbuf *w)
{
    size_t bytes;

    wbuf_fini(w);
    assert_int_equal(count_rows(g, &bytes), 0);
    rig_close(g);
}

static void sorted_load_spills_in_blocks_that_reads_unpack(void **state)
{
    const struct wbuf_value *v;
    struct wbuf w;
    struct rig g;
    char key[16];
    size_t bytes;

    (void)state;
    for (int reverse = 0; reverse < 2; reverse++) {
        open_sorted(&g, &w);
        assert_in_range(count_rows(&g, &bytes), 1, SORTED_ROWS / 10);
        for (int i = 0; i < SORTED_ROWS; i += SORTED_ROWS / 4) {
            assert_int_equal(wbuf_get_at(&w, sorted_key(key, 'r', i), UINT64_MAX, &v, NULL), ST_OK);
            assert_non_null(v);
            assert_version(bytes_str(key), v->value, 1);
        }
        assert_in_range(count_rows(&g, &bytes), 1, SORTED_ROWS / 4);
        assert_sorted_scan(&w, reverse, 0);
        close_sorted(&g, &w);
    }
}

static void keys_in_blocks_are_rewritten_and_rolled_back(void **state)
{
    static const int steps[] = {1, 7, 3001};
    struct wbuf w;
    struct rig g;

    (void)state;
    for (size_t i = 0; i < 2 * (sizeof steps / sizeof *steps); i++) {
        bool rolls_back = i % 2 == 1;
        size_t bytes, mark;

        open_sorted(&g, &w);
        assert_int_equal(wbuf_spill(&w, NULL), ST_OK);
        bytes = w.bytes;
        mark = wbuf_mark(&w);
        load_sorted(&w, steps[i / 2], 2);
        assert_int_equal(wbuf_spill(&w, NULL), ST_OK);
        assert_int_equal(w.n_respilled, 2 * ((SORTED_ROWS - 1) / steps[i / 2] + 1));
        if (rolls_back)
            wbuf_go_back(&w, mark);
        assert_int_equal(w.bytes, bytes);
        assert_sorted_scan(&w, false, rolls_back ? 0 : steps[i / 2]);
        close_sorted(&g, &w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mark_gone_back_to_undoes_what_came_after),
        cmocka_unit_test(key_remembers_where_its_row_has_gone),
        cmocka_unit_test(move_is_spilled),
        cmocka_unit_test(mark_released_inside_another_still_counts_for_it),
        cmocka_unit_test(value_written_often_after_a_mark_takes_no_room),
        cmocka_unit_test(buffer_gone_back_has_its_room_again),
        cmocka_unit_test(marks_and_scans_agree_with_copies),
        cmocka_unit_test(spilled_buffer_agrees_with_copies),
        cmocka_unit_test(spill_that_fails_halfway_changes_nothing),
        cmocka_unit_test(rewritten_keys_take_bounded_room),
        cmocka_unit_test(what_a_crash_left_is_cleared),
        cmocka_unit_test(new_keys_are_not_looked_up_in_the_engine),
        cmocka_unit_test(sorted_load_spills_in_blocks_that_reads_unpack),
        cmocka_unit_test(keys_in_blocks_are_rewritten_and_rolled_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
