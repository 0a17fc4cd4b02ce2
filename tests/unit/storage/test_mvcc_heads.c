/* Heads, past records and the old form, against a list of all versions, on every engine. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/rng.h"
#include "storage/mvcc/mvcc_ahead.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_export.h"
#include "storage/mvcc/mvcc_import.h"
#include "tests/unit/storage/row_store.h"

enum { KEYS = 24, VERSIONS_MAX = 400, LATE_MAX = 8, STEPS = 120, SPANS = 3 };

struct version {
    int key;
    tstamp ts;
    uint32_t value; /* it also decides what kind of version this is */
};

struct history {
    struct version at[VERSIONS_MAX]; /* newest first */
    int n;
};

struct world {
    struct row_store *store;
    struct rng rng;
    struct arena mem;
    struct bytes keys[KEYS + 1]; /* ascending; the last is the empty end */
    struct history of[KEYS];
    struct version late[LATE_MAX]; /* committed, but not yet written */
    int n_late;
    tstamp now;
    bool loads; /* many rows are packed, because spans are often empty and then loaded */
    struct {
        int first, end;
        tstamp horizon;
        struct mvcc_removal pass; /* in progress if it has a place to resume */
    } spans[SPANS];
};

static bool is_tombstone(const struct version *v)
{
    return v->value % 4 == 0;
}

static struct record_write write_of(const struct world *w, const struct version *v)
{
    return (struct record_write){.key = w->keys[v->key],
                                 .tombstone = is_tombstone(v),
                                 .value = bytes_of(&v->value, is_tombstone(v) ? 0 : 4),
                                 .moved = bytes_of("note", v->value % 7 == 0 ? 4 : 0),
                                 .tracked = v->value % 3 == 0};
}

/* Three tables, whose odd keys extend the key before them, and three keys of no table. */
static void make_keys(struct world *w)
{
    struct buf key = {0};

    for (int i = 0; i < KEYS; i++) {
        buf_reset(&key);
        key_put_id(&key, (uint64_t)i / 8 + 1);
        if (i % 8 != 0) {
            key_put_id(&key, 1000);
            key_put_int(&key, i / 2, KEY_ASC);
        }
        if (i % 2 == 1)
            key_put_bool(&key, true, KEY_ASC);
        w->keys[i] = arena_copy(&w->mem, buf_bytes(&key));
    }
    buf_fini(&key);
}

static tstamp horizon_of(const struct world *w, int key)
{
    int i = 0;

    while (key >= w->spans[i].end)
        i++;
    return w->spans[i].horizon;
}

/* Returns the position of the key's version at t, or the number of its versions. */
static int position_at(const struct history *h, tstamp t)
{
    int i = 0;

    while (i < h->n && h->at[i].ts > t)
        i++;
    return i;
}

static const struct version *live_at(const struct world *w, int key, tstamp t)
{
    const struct history *h = &w->of[key];
    int i = position_at(h, t);

    return i < h->n && !is_tombstone(&h->at[i]) ? &h->at[i] : NULL;
}

/* Writing */

static void remember(struct world *w, struct version v)
{
    struct history *h = &w->of[v.key];
    int i = position_at(h, v.ts);

    if (i == h->n || h->at[i].ts != v.ts) {
        assert_true(h->n < VERSIONS_MAX);
        memmove(&h->at[i + 1], &h->at[i], (size_t)(h->n++ - i) * sizeof v);
    }
    h->at[i] = v;
}

static void put(struct world *w, struct engine_txn *x, struct version v)
{
    struct record_write write = write_of(w, &v);

    if (write.tracked)
        OK(mvcc_put_tracked(x, &write, v.ts, NULL));
    else if (write.moved.len > 0)
        OK(mvcc_move(x, write.key, v.ts, write.tombstone ? NULL : &write.value, write.moved, NULL));
    else if (write.tombstone)
        OK(mvcc_tombstone(x, write.key, v.ts, NULL));
    else
        OK(mvcc_put(x, write.key, v.ts, write.value, NULL));
    remember(w, v);
}

/* Writes most keys of a range through a packer, as rows that can be packed. */
static void load(struct world *w, struct engine_txn *x)
{
    int first = (int)rng_below(&w->rng, KEYS), end = first + (int)rng_between(&w->rng, 4, 12);
    struct mvcc_packer packer;

    mvcc_packer_init(&packer, w->store->e, x);
    for (int key = first; key < end && key < KEYS; key++) {
        struct version v = {key, ++w->now, 84 * (uint32_t)rng_below(&w->rng, 1000000) + 1};
        struct bytes value = arena_copy(&w->mem, write_of(w, &v).value);

        if (rng_chance(&w->rng, 0.2))
            continue;
        OK(mvcc_packer_put(&packer, (struct pack_row){w->keys[key], value, v.ts, 0}, NULL));
        remember(w, v);
    }
    OK(mvcc_packer_flush(&packer, NULL));
}

static void advance(struct world *w)
{
    w->now += rng_chance(&w->rng, 0.6)
                  ? rng_between(&w->rng, 1, 3)
                  : rng_between(&w->rng, 1, rng_chance(&w->rng, 0.8) ? ERA : 5 * ERA);
}

static void write_batch(struct world *w)
{
    bool is_load = rng_chance(&w->rng, 0.1);
    int first = (int)rng_below(&w->rng, KEYS);
    int n = is_load ? KEYS - first : (int)rng_between(&w->rng, 1, 5);
    struct engine_txn *x;

    OK(engine_begin(w->store->e, &x, NULL));
    for (int i = 0; i < n; i++) {
        struct version v = {.value = (uint32_t)rng_next(&w->rng)};

        if (i == 0 || !is_load)
            advance(w);
        v.ts = w->now;
        v.key = is_load ? first + i : (int)rng_below(&w->rng, rng_chance(&w->rng, 0.4) ? 3 : KEYS);
        if (w->n_late < LATE_MAX && rng_chance(&w->rng, 0.15)) {
            w->late[w->n_late++] = v;
            continue;
        }
        put(w, x, v);
        if (rng_chance(&w->rng, w->loads ? 0.1 : 0))
            load(w, x);
        v.value += 21; /* another value at the same timestamp (V2), tracked if this one is */
        if (rng_chance(&w->rng, 0.1))
            put(w, x, v);
    }
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

/* Writes one that is late, or replays a version that is above the horizon. */
static void write_late(struct world *w)
{
    const struct history *h = &w->of[rng_below(&w->rng, KEYS)];
    const struct version *again = h->n > 0 ? &h->at[rng_below(&w->rng, (uint64_t)h->n)] : NULL;
    struct engine_txn *x;

    OK(engine_begin(w->store->e, &x, NULL));
    if (w->n_late > 0) {
        uint64_t i = rng_below(&w->rng, (uint64_t)w->n_late);

        put(w, x, w->late[i]);
        w->late[i] = w->late[--w->n_late];
    }
    if (again != NULL && again->ts > horizon_of(w, again->key))
        put(w, x, *again);
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

/* Removing */

static struct key_span span_of(const struct world *w, int i)
{
    return (struct key_span){i == 0 ? bytes_of(NULL, 0) : w->keys[w->spans[i].first],
                             w->keys[w->spans[i].end]};
}

/* Runs one slice, and begins a pass if none is in progress. Returns true if the pass goes on. */
static bool collect(struct world *w, int i, tstamp limit)
{
    struct mvcc_removal *pass = &w->spans[i].pass;
    struct mvcc_removed removed;

    for (int k = 0; k < w->n_late; k++) /* M16 */
        limit = w->late[k].ts <= limit ? w->late[k].ts - 1 : limit;
    if (pass->resume.len == 0 && limit > w->spans[i].horizon)
        w->spans[i].horizon = limit;
    pass->span = span_of(w, i);
    pass->horizon = w->spans[i].horizon;
    pass->max_rows = (size_t)1 << rng_below(&w->rng, 8);
    w->store->ends_snapshots = &w->rng;
    OK(mvcc_remove(w->store->e, pass, &w->mem, &removed, NULL));
    w->store->ends_snapshots = NULL;
    pass->resume = removed.resume;
    return !removed.done;
}

static void clear(struct world *w, int i)
{
    struct mvcc_removal all = {.span = span_of(w, i), .all = true, .max_rows = 20};
    struct mvcc_removed removed = {.done = rng_chance(&w->rng, 0.5)};

    if (removed.done)
        OK(mvcc_clear(w->store->e, all.span, NULL));
    for (; !removed.done; all.resume = removed.resume)
        OK(mvcc_remove(w->store->e, &all, &w->mem, &removed, NULL));
    for (int key = w->spans[i].first; key < w->spans[i].end; key++)
        w->of[key].n = 0;
    for (int k = w->n_late; k-- > 0;)
        if (w->late[k].key >= w->spans[i].first && w->late[k].key < w->spans[i].end)
            w->late[k] = w->late[--w->n_late];
    w->spans[i].pass.resume.len = 0;
}

/* Reading */

struct row {
    struct bytes key, value; /* as in a replica snapshot */
};

struct rows {
    ARRAY_OF(struct row)
};

/* Reads all versions, under a new cursor every few. */
static void read_all(struct world *w, struct rows *out)
{
    struct bytes key = {0};
    tstamp t = TSTAMP_MAX;
    struct buf b = {0};
    enum status st;

    do {
        struct mvcc_iter it = {.ahead = mvcc_ahead_new(rng_below(&w->rng, 8))};

        OK(engine_cursor_open(w->store->e, ENGINE_DATA, &it.c, NULL));
        for (st = mvcc_iter_seek(&it, key, t, NULL); st == ST_OK && rng_chance(&w->rng, 0.8);
             st = mvcc_iter_next(&it, NULL)) {
            struct row *row = ARRAY_PUSH(out);

            buf_reset(&b);
            mvcc_encode(&b, it.v.key, it.v.ts);
            row->key = arena_copy(&w->mem, buf_bytes(&b));
            mvcc_encode_value(&b, &it.v);
            row->value = arena_copy(&w->mem, buf_bytes(&b));
            assert_int_equal(mvcc_version_size(&it.v), row->key.len + row->value.len);
            key = bytes_of(row->key.ptr, it.v.key.len);
            t = it.v.ts - 1;
        }
        mvcc_ahead_free(it.ahead);
        engine_cursor_close(it.c);
    } while (st == ST_OK);
    assert_int_equal(st, ST_NOTFOUND);
    buf_fini(&b);
}

static bool is_row_of(struct world *w, const struct row *row, const struct version *v)
{
    struct record_write want = write_of(w, v);
    struct mvcc_version got;

    assert_true(mvcc_decode(row->key, &got.key, &got.ts));
    if (got.ts != v->ts || !bytes_eq(got.key, want.key))
        return false;
    assert_true(mvcc_value_is_good(row->value) && mvcc_decode_value(row->value, &got));
    assert_true(got.tombstone == want.tombstone && mvcc_is_tracked(&got) == want.tracked);
    assert_true(bytes_eq(got.value, want.value) && bytes_eq(got.moved, want.moved));
    return true;
}

/* Versions that no read at the horizon needs may be missing, but no tombstone before what it
 * hides. */
static void check_iterator(struct world *w)
{
    struct rows rows = {0};
    size_t next = 0;

    read_all(w, &rows);
    for (int key = 0; key < KEYS; key++) {
        const struct history *h = &w->of[key];
        int visible = position_at(h, horizon_of(w, key));

        for (int i = 0; i < h->n; i++) {
            bool is_there = next < rows.n && is_row_of(w, &rows.items[next], &h->at[i]);

            next += is_there;
            if (!is_there && i <= visible) {
                assert_true(i == visible && is_tombstone(&h->at[i]));
                break;
            }
        }
    }
    assert_int_equal(next, rows.n);
    ARRAY_FINI(&rows);
}

/* Returns a timestamp at or above the horizon, often that of a version or the one before. */
static tstamp some_time(struct world *w, int key)
{
    const struct history *h = &w->of[key];
    tstamp horizon = horizon_of(w, key), t = rng_between(&w->rng, horizon, w->now);

    if (h->n > 0 && rng_chance(&w->rng, 0.7))
        t = h->at[rng_below(&w->rng, (uint64_t)h->n)].ts - (tstamp)rng_below(&w->rng, 2);
    return t > horizon ? t : horizon;
}

static void assert_is(const struct version *want, tstamp ts, struct bytes value)
{
    assert_non_null(want);
    assert_int_equal(ts, want->ts);
    assert_true(bytes_eq(value, bytes_of(&want->value, sizeof want->value)));
}

static void check_get(struct world *w, int key)
{
    tstamp t = some_time(w, key), ts;
    struct bytes value;
    enum status st = mvcc_get(w->store->e, w->keys[key], t, &w->mem, &value, &ts, NULL, NULL);

    assert_int_equal(st, live_at(w, key, t) != NULL ? ST_OK : ST_NOTFOUND);
    if (st == ST_OK)
        assert_is(live_at(w, key, t), ts, value);
}

struct reading {
    struct world *w;
    int key, step, end; /* the next key that may come */
    tstamp t;
};

static void skip_absent(struct reading *r)
{
    while (r->key != r->end && live_at(r->w, r->key, r->t) == NULL)
        r->key += r->step;
}

static bool expect_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct reading *r = arg;

    skip_absent(r);
    assert_true(r->key != r->end && bytes_eq(key, r->w->keys[r->key]));
    assert_is(live_at(r->w, r->key, r->t), ts, value);
    r->key += r->step;
    return true;
}

static void check_scan(struct world *w, int i, bool reverse)
{
    int first = w->spans[i].first, end = w->spans[i].end;
    struct reading r = {w, reverse ? end - 1 : first, reverse ? -1 : 1, reverse ? first - 1 : end,
                        some_time(w, first)};
    struct mvcc_slice slice = {.start = span_of(w, i).start,
                               .end = span_of(w, i).end,
                               .reverse = reverse,
                               .t = r.t,
                               .max_rows = rng_below(&w->rng, 4),
                               .max_ns = -1,
                               .row = expect_row,
                               .arg = &r};

    w->store->ends_snapshots = &w->rng;
    for (bool done = false; !done;)
        OK(mvcc_scan(w->store->e, &slice, &w->mem, &done, reverse ? &slice.end : &slice.start, NULL,
                     NULL));
    w->store->ends_snapshots = NULL;
    skip_absent(&r);
    assert_int_equal(r.key, r.end);
}

static void check_get_many(struct world *w, int i)
{
    struct mvcc_item items[2 * KEYS];
    int first = w->spans[i].first;
    size_t n = 2 * (size_t)(w->spans[i].end - first), got;
    tstamp t = some_time(w, first);

    for (size_t k = 0; k < n; k++)
        items[k] = (struct mvcc_item){.key = w->keys[first + (int)k / 2]};
    for (size_t k = 0; k < n; k += got)
        OK(mvcc_get_many(w->store->e, items + k, n - k, t, SIZE_MAX, &w->mem, &got, NULL, NULL));
    for (size_t k = 0; k < n; k++) {
        const struct version *want = live_at(w, first + (int)k / 2, t);

        assert_int_equal(items[k].found, want != NULL);
        if (want != NULL)
            assert_is(want, items[k].ts, items[k].value);
    }
}

static void note(struct buf *out, struct bytes key, tstamp ts, struct bytes value)
{
    buf_put_bytes(out, key);
    buf_put_u64(out, (uint64_t)ts);
    buf_put_bytes(out, value);
}

static void note_exported(void *out, const struct mvcc_exported *v)
{
    note(out, v->key, v->ts, v->value);
}

static void check_export(struct world *w, int i)
{
    int first = w->spans[i].first, end = w->spans[i].end;
    tstamp a = some_time(w, first), b = some_time(w, first);
    struct buf got = {0}, want = {0};
    struct mvcc_export x = {.from = rng_chance(&w->rng, 0.3) ? 0
                                    : a < b                  ? a
                                                             : b,
                            .to = a < b ? b : a,
                            .end = w->keys[end],
                            .keys = rng_chance(&w->rng, 0.3) ? &w->keys[first] : NULL,
                            .n_keys = (size_t)(end - first),
                            .max_bytes = rng_below(&w->rng, 60),
                            .version = note_exported,
                            .arg = &got};
    struct mvcc_export_position at = {0};

    w->store->ends_snapshots = &w->rng;
    for (mvcc_export_seek(&at, &x, w->keys[first]); !at.done;)
        OK(mvcc_export_slice(w->store->e, &x, &at, NULL));
    w->store->ends_snapshots = NULL;
    for (int key = first; key < end; key++)
        for (const struct version *v = w->of[key].at; v < w->of[key].at + w->of[key].n; v++)
            if (x.from == 0 ? v == live_at(w, key, x.to) : v->ts > x.from && v->ts <= x.to)
                note(&want, w->keys[key], v->ts, write_of(w, v).value);
    assert_true(bytes_eq(buf_bytes(&got), buf_bytes(&want)));
    mvcc_export_position_fini(&at);
    buf_fini(&got);
    buf_fini(&want);
}

static void note_change(void *out, const struct row_change *c)
{
    note(out, c->at.key, c->at.ts, c->has_old ? c->old_value : bytes_of(NULL, 0));
    buf_put_bytes(out, c->has_new ? c->new_value : bytes_of(NULL, 0));
}

static void check_changes(struct world *w, int key)
{
    const struct history *h = &w->of[key];
    struct buf got = {0}, want = {0}, end = {0};
    struct mvcc_changes what = {.start = w->keys[key],
                                .from.ts = horizon_of(w, key) + 1,
                                .through = w->now,
                                .max_bytes = 100,
                                .max_examined = 1 + rng_below(&w->rng, 40),
                                .change = note_change,
                                .arg = &got};

    mvcc_after(&end, w->keys[key]);
    what.end = buf_bytes(&end);
    for (int i = position_at(h, what.from.ts - 1); i-- > 0;) {
        const struct version *before = live_at(w, key, h->at[i].ts - 1);
        struct record_write write = write_of(w, &h->at[i]);

        if (!write.tracked || (before == NULL && write.tombstone))
            continue;
        note(&want, write.key, h->at[i].ts,
             before != NULL ? write_of(w, before).value : bytes_of(NULL, 0));
        buf_put_bytes(&want, write.value);
    }
    while (what.from.ts <= what.through)
        OK(mvcc_read_changes(w->store->e, &what, &w->mem, &what.from, NULL));
    assert_true(bytes_eq(buf_bytes(&got), buf_bytes(&want)));
    buf_fini(&got);
    buf_fini(&want);
    buf_fini(&end);
}

static void check(struct world *w)
{
    int span = (int)rng_below(&w->rng, SPANS);

    for (int key = 0; key < KEYS; key++)
        check_get(w, key);
    check_scan(w, span, rng_chance(&w->rng, 0.5));
    check_get_many(w, span);
    check_export(w, span);
    check_changes(w, (int)rng_below(&w->rng, KEYS));
    if (rng_chance(&w->rng, 0.3))
        check_iterator(w);
}

/* Replaces all rows by their own copy, as a snapshot does. The gate may open meanwhile. */
static void reinstall(struct world *w)
{
    struct mvcc_import row = {.has_heads = mvcc_has_heads(w->store->e)};
    struct mvcc_packer packer;
    struct rows rows = {0};
    struct engine_txn *x;

    read_all(w, &rows);
    OK(mvcc_clear(w->store->e, (struct key_span){0}, NULL));
    assert_int_equal(count_rows(w->store), 0);
    OK(engine_begin(w->store->e, &x, NULL));
    mvcc_packer_init(&packer, w->store->e, x);
    for (size_t i = 0; i < rows.n; i++, row.previous = row.key) {
        bool ends_chunk = i + 1 == rows.n || rng_chance(&w->rng, 0.1);

        row.key = rows.items[i].key;
        row.value = rows.items[i].value;
        row.next = ends_chunk ? bytes_of(NULL, 0) : rows.items[i + 1].key;
        OK(mvcc_import(&packer, &row, NULL));
        OK(mvcc_index_copied(x, row.key, row.value, NULL));
        if (!ends_chunk)
            continue;
        OK(mvcc_packer_flush(&packer, NULL));
        OK(engine_commit(x, ENGINE_NOSYNC, NULL));
        if (rng_chance(&w->rng, 0.1))
            OK(mvcc_enable_heads(w->store->e, NULL));
        OK(engine_begin(w->store->e, &x, NULL));
        mvcc_packer_init(&packer, w->store->e, x);
    }
    engine_abort(x);
    for (int i = 0; i < SPANS; i++)
        w->spans[i].pass.resume.len = 0;
    ARRAY_FINI(&rows);
}

static void load_span(struct world *w, int span)
{
    struct engine_txn *x;

    if (rng_chance(&w->rng, 0.6))
        clear(w, span);
    OK(engine_begin(w->store->e, &x, NULL));
    load(w, x);
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

static void step(struct world *w)
{
    uint64_t choice = rng_below(&w->rng, 100);
    int span = (int)rng_below(&w->rng, SPANS);

    if (w->loads && choice < 25)
        load_span(w, span);
    else if (choice < 50)
        write_batch(w);
    else if (choice < 68)
        write_late(w);
    else if (choice < 94)
        (void)collect(w, span, rng_between(&w->rng, w->spans[span].horizon, w->now));
    else if (choice < 96)
        OK(mvcc_enable_heads(w->store->e, NULL));
    else if (choice < 97)
        clear(w, span);
    else if (choice < 98)
        reinstall(w);
    else
        row_store_reopen(w->store);
}

/* In the end each live key has one version, and nothing else is left. */
static void check_nothing_dead_stays(struct world *w)
{
    size_t n_live = 0;

    while (w->n_late > 0)
        write_late(w);
    for (int i = 0; i < 2 * SPANS; i++) /* the pass in progress, and a whole one */
        while (collect(w, i / 2, w->now))
            check(w);
    for (int key = 0; key < KEYS; key++)
        n_live += live_at(w, key, w->now) != NULL;
    assert_int_equal(count_rows(w->store), n_live);
}

static void run_schedules(enum row_engine engine, uint64_t n_seeds)
{
    const char *more = getenv("SEEDS");
    struct world *w = xmalloc(sizeof *w);

    for (uint64_t seed = 1; seed <= (more != NULL ? strtoull(more, NULL, 10) : n_seeds); seed++) {
        *w = (struct world){.store = row_store_open(engine), .now = 1000 * ERA - 5};
        rng_seed(&w->rng, seed);
        arena_init(&w->mem, 0);
        make_keys(w);
        for (int i = 0; i < SPANS; i++) {
            w->spans[i].first = i == 0 ? 0 : w->spans[i - 1].end;
            w->spans[i].end = i + 1 == SPANS ? KEYS : 10 * i + (int)rng_between(&w->rng, 1, 10);
            w->spans[i].horizon = w->now;
        }
        w->loads = seed % 3 == 1;
        if (seed % 4 == 0 || seed % 6 == 1)
            OK(mvcc_enable_heads(w->store->e, NULL));
        for (int i = 0; i < STEPS; i++) {
            step(w);
            check(w);
        }
        check_nothing_dead_stays(w);
        row_store_close(w->store);
        arena_fini(&w->mem);
    }
    free(w);
}

static void schedules_in_memory_match_the_model(void **state)
{
    (void)state;
    run_schedules(ROWS_IN_MEMORY, 100);
}

static void schedules_in_an_overlay_match_the_model(void **state)
{
    (void)state;
    run_schedules(ROWS_IN_OVERLAY, 10);
}

static void schedules_in_wiredtiger_match_the_model(void **state)
{
    (void)state;
    run_schedules(ROWS_IN_WIREDTIGER, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(schedules_in_memory_match_the_model),
        cmocka_unit_test(schedules_in_an_overlay_match_the_model),
        cmocka_unit_test(schedules_in_wiredtiger_match_the_model),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
