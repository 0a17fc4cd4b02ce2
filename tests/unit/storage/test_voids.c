/* Scans that step over what others have found to be deleted show what a model shows. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/keycodec.h"
#include "base/rng.h"
#include "storage/engine/engine_mem.h"
#include "storage/mvcc/mvcc.h"

enum { KEYS = 700, SHOWN_MAX = 3, VERSIONS = 16 };
#ifdef MRD_SANITIZED
enum { STEPS = 1500, CHANGES = 300 };
#else
enum { STEPS = 6000, CHANGES = 1000 };
#endif

struct world {
    struct memdisk *disk;
    struct engine *e;
    struct arena mem;
    struct rng rng;
    tstamp now;
    struct {
        tstamp ts[VERSIONS];
        bool live[VERSIONS];
        int n;
    } keys[KEYS];
};

static int setup(void **state)
{
    struct world *w = calloc(1, sizeof *w);

    w->disk = memdisk_new(1);
    w->e = engine_mem_open(w->disk, NULL);
    arena_init(&w->mem, 0);
    rng_seed(&w->rng, 7);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;

    engine_close(w->e);
    memdisk_free(w->disk);
    arena_fini(&w->mem);
    free(w);
    return 0;
}

static struct bytes key_of(struct world *w, int key)
{
    struct buf b = {0};
    struct bytes copy;

    key_put_id(&b, 7);
    key_put_int(&b, key, KEY_ASC);
    copy = arena_copy(&w->mem, buf_bytes(&b));
    buf_fini(&b);
    return copy;
}

/* [from, to), in one commit. */
static void set(struct world *w, int from, int to, bool live)
{
    struct engine_txn *x;

    w->now++;
    assert_int_equal(engine_begin(w->e, &x, NULL), ST_OK);
    for (int k = from; k < to && k < KEYS; k++) {
        if (w->keys[k].n == VERSIONS)
            continue;
        assert_int_equal(live ? mvcc_put(x, key_of(w, k), w->now, bytes_str("v"), NULL)
                              : mvcc_tombstone(x, key_of(w, k), w->now, NULL),
                         ST_OK);
        w->keys[k].ts[w->keys[k].n] = w->now;
        w->keys[k].live[w->keys[k].n++] = live;
    }
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
}

static bool is_live(const struct world *w, int key, tstamp t)
{
    int i = w->keys[key].n;

    while (i > 0 && w->keys[key].ts[i - 1] > t)
        i--;
    return i > 0 && w->keys[key].live[i - 1];
}

struct shown {
    struct world *w;
    int n, key[SHOWN_MAX];
};

static bool take(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct shown *s = arg;
    struct rd r = rd_of(key);

    (void)ts;
    (void)value;
    (void)key_get_id(&r);
    s->key[s->n++] = (int)key_get_int(&r, KEY_ASC);
    return s->n < SHOWN_MAX;
}

enum direction { FORWARD = 1, BACKWARD = -1 };

/* Reads the first rows of [from, to) and compares them with the model. Returns how many versions
 * were examined. */
static uint64_t look(struct world *w, int from, int to, enum direction step, tstamp t)
{
    struct shown got = {.w = w};
    struct mvcc_slice slice = {.start = key_of(w, from),
                               .end = key_of(w, to),
                               .reverse = step == BACKWARD,
                               .t = t,
                               .max_ns = -1,
                               .row = take,
                               .arg = &got};
    struct bytes *resume = slice.reverse ? &slice.end : &slice.start;
    struct mvcc_read seen = {0};
    bool done = false;
    int n = 0;

    while (!done && got.n < SHOWN_MAX)
        assert_int_equal(mvcc_scan(w->e, &slice, &w->mem, &done, resume, &seen, NULL), ST_OK);
    for (int k = slice.reverse ? to - 1 : from; k >= from && k < to && n < SHOWN_MAX; k += step) {
        if (!is_live(w, k, t))
            continue;
        assert_true(n < got.n);
        assert_int_equal(got.key[n++], k);
    }
    assert_int_equal(got.n, n);
    assert_true(seen.newest <= t);
    return seen.n_versions;
}

static void scans_show_what_is_there(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < STEPS; i++) {
        int from = (int)rng_below(&w->rng, KEYS), to = from + 1 + (int)rng_below(&w->rng, KEYS);

        if (to > KEYS)
            to = KEYS;
        if (rng_chance(&w->rng, 0.02))
            set(w, from, to, false);
        else if (rng_chance(&w->rng, 0.1))
            set(w, from, from + 1, rng_chance(&w->rng, 0.8));
        else
            (void)look(w, from, to, rng_chance(&w->rng, 0.5) ? FORWARD : BACKWARD,
                       rng_chance(&w->rng, 0.7) ? w->now
                                                : (tstamp)rng_below(&w->rng, (uint64_t)w->now + 1));
        arena_reset(&w->mem);
    }
}

/* Of a queue each look passes only what was taken since the last one, and little more. */
static void head_of_a_queue_is_not_passed_again(void **state)
{
    struct world *w = *state;
    uint64_t most = 0;

    set(w, 0, KEYS, true);
    for (int taken = 0; taken < KEYS; taken++) {
        uint64_t n = look(w, 0, KEYS, FORWARD, w->now);

        most = n > most ? n : most;
        set(w, taken, taken + 1, false);
        arena_reset(&w->mem);
    }
    assert_true(most > 64 && most < 200); /* two versions a key */
}

static void top_of_a_stack_is_not_passed_again(void **state)
{
    struct world *w = *state;

    set(w, 0, KEYS, true);
    for (int top = KEYS - 1; top >= 0; top--) {
        assert_true(look(w, 0, KEYS, BACKWARD, w->now) < 200);
        set(w, top, top + 1, false);
        arena_reset(&w->mem);
    }
}

/* Writes tombstones that the model does not know of, at multiples of `stride`. */
static void delete_keys(struct world *w, int from, int to, int stride)
{
    struct engine_txn *x;

    assert_int_equal(engine_begin(w->e, &x, NULL), ST_OK);
    for (int k = from; k < to; k += stride)
        assert_int_equal(mvcc_tombstone(x, key_of(w, k), w->now + 1, NULL), ST_OK);
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
    w->now++;
    arena_reset(&w->mem);
}

/* Scans a span without rows, and returns how many versions were examined. */
static uint64_t cost_of(struct world *w, int from, int to, enum direction step)
{
    struct shown got = {.w = w};
    struct mvcc_slice slice = {.start = key_of(w, from),
                               .end = key_of(w, to),
                               .reverse = step == BACKWARD,
                               .t = w->now,
                               .max_ns = -1,
                               .row = take,
                               .arg = &got};
    struct bytes *resume = slice.reverse ? &slice.end : &slice.start;
    struct mvcc_read seen = {0};

    for (bool done = false; !done;)
        assert_int_equal(mvcc_scan(w->e, &slice, &w->mem, &done, resume, &seen, NULL), ST_OK);
    assert_int_equal(got.n, 0);
    arena_reset(&w->mem);
    return seen.n_versions;
}

static void a_thousand_queues_are_remembered(void **state)
{
    enum { QUEUES = 1000, DONE = 64 };
    struct world *w = *state;

    delete_keys(w, 0, QUEUES * DONE, 1);
    for (int pass = 0; pass < 3; pass++) {
        for (int q = 0; q < QUEUES; q++)
            assert_int_equal(cost_of(w, q * DONE, (q + 1) * DONE, FORWARD), pass < 2 ? DONE : 1);
    }
}

/* Slices and writes leave a long run in pieces, which later scans put together. */
static void pieces_of_a_run_are_united(void **state)
{
    enum { ROWS = 20000 };
    struct world *w = *state;

    delete_keys(w, 0, ROWS, 1);
    for (int step = FORWARD; step >= BACKWARD; step -= 2) {
        for (int pass = 0; pass < 6; pass++)
            (void)cost_of(w, 0, ROWS, step);
        assert_true(cost_of(w, 0, ROWS, step) < 8);
        delete_keys(w, 0, ROWS, 7);
    }
}

/* One writes, the others read what has been applied, as replicas do. */
enum { READERS = 3 };

struct both {
    struct world *w;
    struct {
        int from, to;
        bool live;
    } change[CHANGES + 1];
    _Atomic tstamp applied;
};

static void *read_on(void *arg)
{
    struct both *b = arg;
    struct arena mem;
    tstamp t = 0;

    arena_init(&mem, 0);
    while (t < CHANGES) {
        struct mvcc_slice slice = {.max_ns = -1, .row = take};
        struct shown got = {.n = 0};
        bool live[KEYS] = {false}, done = false;
        int k = 0;

        slice.t = t = atomic_load(&b->applied);
        slice.arg = &got;
        while (!done && got.n < SHOWN_MAX)
            assert_int_equal(mvcc_scan(b->w->e, &slice, &mem, &done, &slice.start, NULL, NULL),
                             ST_OK);
        for (tstamp i = 1; i <= t; i++)
            for (int c = b->change[i].from; c < b->change[i].to; c++)
                live[c] = b->change[i].live;
        for (int i = 0; i < SHOWN_MAX; i++, k++) {
            while (k < KEYS && !live[k])
                k++;
            if (k == KEYS ? i < got.n : i >= got.n || got.key[i] != k)
                return arg; /* it has seen something else */
            if (k == KEYS)
                break;
        }
        arena_reset(&mem);
    }
    arena_fini(&mem);
    return NULL;
}

static void readers_see_all_that_is_applied(void **state)
{
    struct both *b = calloc(1, sizeof *b);
    pthread_t readers[READERS];
    void *wrong;

    b->w = *state;
    for (int i = 0; i < READERS; i++)
        assert_int_equal(pthread_create(&readers[i], NULL, read_on, b), 0);
    for (tstamp i = 1; i <= CHANGES; i++) {
        struct rng *r = &b->w->rng;
        int from = (int)rng_below(r, KEYS), n = rng_chance(r, 0.1) ? KEYS / 2 : 1;

        b->change[i].from = from;
        b->change[i].to = from + n < KEYS ? from + n : KEYS;
        b->change[i].live = n == 1 && rng_chance(r, 0.1);
        for (int k = 0; k < KEYS; k++) /* only what is now matters here */
            b->w->keys[k].n = 0;
        set(b->w, b->change[i].from, b->change[i].to, b->change[i].live);
        atomic_store(&b->applied, i);
        arena_reset(&b->w->mem);
    }
    for (int i = 0; i < READERS; i++) {
        pthread_join(readers[i], &wrong);
        assert_null(wrong);
    }
    free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(scans_show_what_is_there, setup, teardown),
        cmocka_unit_test_setup_teardown(readers_see_all_that_is_applied, setup, teardown),
        cmocka_unit_test_setup_teardown(head_of_a_queue_is_not_passed_again, setup, teardown),
        cmocka_unit_test_setup_teardown(top_of_a_stack_is_not_passed_again, setup, teardown),
        cmocka_unit_test_setup_teardown(a_thousand_queues_are_remembered, setup, teardown),
        cmocka_unit_test_setup_teardown(pieces_of_a_run_are_united, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
