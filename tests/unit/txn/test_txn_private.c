/* Private ranges (T27): to their transaction they are keys as all others, however much of them has gone ahead. */
#include "txn/admin/shown.h"
#include "txn/core/keyfilter.h"

#include "txn/admin/admin.h"
#include "txn_fixture.h"

/* Values are long, so that a few dozen fill a batch. Each begins with its version; 0 stands for no row. */
enum { KEYS = 300, VALUE_BYTES = 3000, STEPS = 2500, HOLDERS = 3, SAVEPOINTS = 3 };

struct range {
    char start[16], end[16], note[16];
    char keys[KEYS][24];
};

struct state {
    uint32_t version[KEYS];
    uint32_t written[KEYS]; /* by which step, deletions too */
};

static const char guard[] = "guard";

static void make_private(struct txn *t, struct range *r)
{
    static unsigned n;

    n++;
    (void)snprintf(r->start, sizeof r->start, "p%03u.", n);
    (void)snprintf(r->end, sizeof r->end, "p%03u/", n);
    (void)snprintf(r->note, sizeof r->note, "note%03u", n);
    for (int k = 0; k < KEYS; k++)
        (void)snprintf(r->keys[k], sizeof r->keys[k], "p%03u.%03d", n, k);
    txn_make_private(t, &(struct txn_private){.start = bytes_str(r->start),
                                              .end = bytes_str(r->end),
                                              .note = bytes_str(r->note),
                                              .value = bytes_str("ahead"),
                                              .guard = bytes_str(guard)});
}

static enum status write_version(struct txn *t, const struct range *r, size_t k, uint32_t version,
                                 struct err *err)
{
    uint8_t value[VALUE_BYTES] = {0};

    memcpy(value, &version, sizeof version);
    return version == 0 ? txn_delete(t, bytes_str(r->keys[k]), err)
                        : txn_put(t, bytes_str(r->keys[k]), bytes_of(value, sizeof value), err);
}

static uint32_t version_of(struct bytes value)
{
    uint32_t version;

    assert_int_equal(value.len, VALUE_BYTES);
    memcpy(&version, value.ptr, sizeof version);
    return version;
}

static void fill(struct txn *t, const struct range *r, uint32_t version, struct state *out)
{
    struct err err;

    for (size_t k = 0; k < KEYS; k++) {
        must(write_version(t, r, k, version, &err), &err);
        out->version[k] = version;
    }
}

/* Scans. */

struct cursor {
    struct txn_scan *scan; /* NULL: it is closed */
    struct state sees;
    bool reverse;
    size_t n_passed;
};

static void open_cursor(struct cursor *c, struct txn *t, const struct range *r,
                        const struct state *sees, bool reverse)
{
    struct txn_scan_options o = {.start = bytes_str(r->start),
                                 .end = bytes_str(r->end),
                                 .reverse = reverse,
                                 .lock = TXN_LOCK_SHARED,
                                 .limit = 2};
    struct err err;

    *c = (struct cursor){.sees = *sees, .reverse = reverse};
    must(txn_scan_open(t, &o, &c->scan, &err), &err);
}

static void close_cursor(struct cursor *c)
{
    txn_scan_close(c->scan);
    c->scan = NULL;
}

static void read_on(struct cursor *c, const struct range *r, size_t n)
{
    struct bytes key, value;
    struct err err;

    for (; n > 0 && c->n_passed < KEYS; c->n_passed++) {
        size_t k = c->reverse ? KEYS - 1 - c->n_passed : c->n_passed;

        if (c->sees.version[k] == 0)
            continue;
        must(txn_scan_next(c->scan, &key, &value, &err), &err);
        assert_true(bytes_eq(key, bytes_str(r->keys[k])));
        assert_int_equal(version_of(value), c->sees.version[k]);
        n--;
    }
    if (c->n_passed < KEYS)
        return;
    assert_int_equal(txn_scan_next(c->scan, &key, &value, &err), ST_NOTFOUND);
    close_cursor(c);
}

static void assert_committed(struct txn_space *s, const struct range *r, const struct state *want,
                             const char *note)
{
    struct txn *t = begin_ro(s, 0);
    struct cursor c;

    if (want != NULL) {
        open_cursor(&c, t, r, want, false);
        read_on(&c, r, SIZE_MAX);
    }
    assert_reads(t, r->note, TXN_LOCK_NONE, note);
    txn_free(t);
}

/* Against a model. */

struct model {
    struct txn *t;
    struct range r;
    struct rng rng;
    uint32_t step;
    struct state now;
    struct {
        uint64_t id; /* 0: it is closed */
        struct state sees;
    } views[HOLDERS];
    struct cursor cursors[HOLDERS];
    struct state saved[SAVEPOINTS];
    size_t n_saved;
};

static void write_some(struct model *m)
{
    struct err err;

    for (uint64_t n = rng_chance(&m->rng, 0.1) ? 60 : 1; n > 0; n--) {
        size_t k = rng_below(&m->rng, KEYS);

        m->now.version[k] = rng_chance(&m->rng, 0.2) ? 0 : m->step * 100 + (uint32_t)n;
        m->now.written[k] = m->step;
        must(write_version(m->t, &m->r, k, m->now.version[k], &err), &err);
    }
}

static void get_some(struct model *m, const struct state *sees)
{
    size_t first = rng_below(&m->rng, KEYS - 8), got;
    struct txn_locking how = {.lock = TXN_LOCK_EXCLUSIVE};
    struct mvcc_item items[8];
    struct bytes value;
    struct arena mem;
    struct err err;
    enum status st;

    arena_init(&mem, 0);
    for (size_t i = 0; i < 8; i++)
        items[i] = (struct mvcc_item){.key = bytes_str(m->r.keys[first + i])};
    for (size_t at = 0; at < 8; at += got)
        must(txn_lock_rows(m->t, &items[at], 8 - at, &how, &mem, &got, &err), &err);
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(items[i].found ? version_of(items[i].value) : 0, sees->version[first + i]);
        assert_int_equal(items[i].ts, 0);
    }
    st = txn_get(m->t, items[0].key, TXN_LOCK_PLAIN, &mem, &value, NULL, &err);
    assert_int_equal(st, sees->version[first] == 0 ? ST_NOTFOUND : ST_OK);
    arena_fini(&mem);
}

/* A row that came and went since need not count. */
static void ask_written(struct model *m, uint64_t view, const struct state *sees)
{
    size_t k = rng_below(&m->rng, KEYS);
    struct err err;
    bool wrote;

    must(txn_wrote_since(m->t, view, bytes_str(m->r.keys[k]), &wrote, &err), &err);
    if (sees->version[k] != 0 || m->now.version[k] != 0)
        assert_int_equal(wrote, sees->written[k] != m->now.written[k]);
}

static void read_some(struct model *m, const struct state *sees)
{
    struct cursor *c = &m->cursors[rng_below(&m->rng, HOLDERS)];

    get_some(m, sees);
    if (c->scan == NULL && rng_chance(&m->rng, 0.05))
        open_cursor(c, m->t, &m->r, sees, rng_chance(&m->rng, 0.5));
    if (c->scan != NULL)
        read_on(c, &m->r, rng_below(&m->rng, 40));
}

static void use_view(struct model *m)
{
    size_t i = rng_below(&m->rng, HOLDERS);

    if (m->views[i].id == 0) {
        m->views[i].id = txn_view_open(m->t);
        m->views[i].sees = m->now;
    }
    ask_written(m, m->views[i].id, &m->views[i].sees);
    txn_view_use(m->t, m->views[i].id);
    read_some(m, &m->views[i].sees);
    txn_view_use(m->t, 0);
}

static void close_all(struct model *m)
{
    for (size_t i = 0; i < HOLDERS; i++) {
        close_cursor(&m->cursors[i]);
        if (m->views[i].id != 0)
            txn_view_close(m->t, m->views[i].id);
        m->views[i].id = 0;
    }
}

/* Mostly gone back to: a key whose write has stayed in the buffer never goes ahead again. */
static void use_savepoints(struct model *m)
{
    struct err err;

    if (m->n_saved == 0 || (m->n_saved < SAVEPOINTS && rng_chance(&m->rng, 0.2))) {
        m->saved[m->n_saved++] = m->now;
        assert_int_equal(txn_savepoint(m->t), m->n_saved);
        return;
    }
    if (rng_chance(&m->rng, 0.9)) {
        close_all(m);
        must(txn_rollback_to(m->t, m->n_saved, &err), &err);
        m->now = m->saved[m->n_saved - 1];
    }
    txn_release(m->t, m->n_saved--);
}

static void take_step(struct model *m)
{
    uint64_t dice = rng_below(&m->rng, 100);

    if (dice < (m->n_saved > 0 ? 20 : 1))
        use_savepoints(m);
    else if (dice < 50)
        write_some(m);
    else if (dice < 75)
        read_some(m, &m->now);
    else if (dice < 98)
        use_view(m);
    else
        close_all(m);
}

static void private_keys_agree_with_model(void **state)
{
    enum { ROUNDS = 12 };
    struct model *m = xmalloc(sizeof *m);
    struct err err;

    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct txn_space *s = world_space(&w, round % WORLD_NODES);
        struct txn_options opts = {.mode = TXN_READ_WRITE, .isolation = round / WORLD_NODES % 3};

        memset(m, 0, sizeof *m);
        rng_seed(&m->rng, round);
        must(txn_begin(s, &opts, &m->t, &err), &err);
        must(txn_snapshot(m->t, &err), &err);
        make_private(m->t, &m->r);
        if (round % 2 == 0)
            fill(m->t, &m->r, 1, &m->now);
        for (m->step = 1; m->step <= STEPS / ROUNDS; m->step++)
            take_step(m);
        close_all(m);
        must(commit(m->t, NULL, &err), &err);
        assert_committed(s, &m->r, &m->now, "-");
    }
    free(m);
}

/* The note and its guard. */

static void private_rows_take_no_locks_and_leave_the_buffer(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct txn *t = begin_rw(s);
    struct txn_shown_lock *locks;
    struct state now;
    struct range r;
    struct cursor c;
    struct arena mem;
    size_t n, n_own = 0;

    (void)state;
    arena_init(&mem, 0);
    make_private(t, &r);
    fill(t, &r, 1, &now);
    open_cursor(&c, t, &r, &now, false);
    read_on(&c, &r, SIZE_MAX);
    assert_in_range(t->writes.bytes, 1, KEYS * VALUE_BYTES / 10);
    assert_false(txn_show_locks(s, 2 * KEYS, &mem, &locks, &n));
    for (size_t i = 0; i < n; i++)
        n_own += locks[i].by.counter == txn_id_of(t).counter && locks[i].by.gateway == txn_node(s);
    assert_int_equal(n_own, 1);
    txn_free(t);
    assert_committed(s, &r, NULL, "ahead");
    arena_fini(&mem);
}

static void private_small_range_leaves_no_note(void **state)
{
    struct txn_space *s = world_space(&w, 0);
    struct txn *t = begin_rw(s);
    struct range r;
    struct err err;

    (void)state;
    make_private(t, &r);
    must(write_version(t, &r, 0, 1, &err), &err);
    txn_free(t);
    assert_committed(s, &r, &(struct state){0}, "-");
}

static void private_range_that_is_undone_keeps_its_note(void **state)
{
    struct txn_space *s = world_space(&w, 1);
    struct txn *t = begin_rw(s);
    struct range kept, undone;
    struct state now;
    struct err err;

    (void)state;
    assert_int_equal(txn_savepoint(t), 1);
    make_private(t, &kept);
    txn_release(t, 1);
    fill(t, &kept, 1, &now);
    assert_int_equal(txn_savepoint(t), 1);
    make_private(t, &undone);
    fill(t, &undone, 2, &(struct state){0});
    fill(t, &kept, 3, &(struct state){0});
    must(txn_rollback_to(t, 1, &err), &err);
    assert_true(txn_is_private(t, bytes_str(kept.start)));
    assert_false(txn_is_private(t, bytes_str(undone.start)));
    must(commit(t, NULL, &err), &err);
    assert_committed(s, &kept, &now, "-");
    assert_committed(s, &undone, NULL, "ahead");
}

static void private_owner_without_its_guard_sends_no_more(void **state)
{
    struct txn_space *s = world_space(&w, 2);
    struct txn *older = begin_rw(s), *t = begin_rw(s);
    enum status st = ST_OK;
    struct range r;
    struct err err;

    (void)state;
    make_private(t, &r);
    fill(t, &r, 1, &(struct state){0});
    must(txn_lock_key(older, bytes_str(guard), TXN_LOCK_EXCLUSIVE, &err), &err);
    txn_free(older);
    for (size_t k = 0; st == ST_OK && k < KEYS; k++)
        st = write_version(t, &r, k, 2, &err);
    assert_int_equal(st, ST_ABORT);
    assert_int_equal(commit(t, NULL, &err), ST_ABORT);
    assert_committed(s, &r, NULL, "ahead");
}

/* The gateway does not know of the new borders, and batches are on their way while they are drawn. */
static void private_rows_outlast_splits(void **state)
{
    struct txn_space *s = world_space(&w, 0);
    struct txn *t = begin_rw(s);
    struct state now;
    struct range r;
    struct err err;

    (void)state;
    make_private(t, &r);
    for (uint32_t round = 1; round <= 3; round++) {
        enum status st;

        fill(t, &r, round, &now);
        do
            st = txn_split(world_space(&w, 1), bytes_str(r.keys[round * 90]), true, NULL, &err);
        while (st == ST_RETRY);
        assert_true(st == ST_OK || strcmp(err.sqlstate, SQLSTATE_DUPLICATE_OBJECT) == 0);
    }
    fill(t, &r, 4, &now);
    must(commit(t, NULL, &err), &err);
    assert_committed(s, &r, &now, "-");
}

static void keyfilter_has_all_that_were_added_and_few_others(void **state)
{
    enum { N = 500000 }; /* three levels */
    struct keyfilter f = {0};
    size_t n_wrong = 0;

    (void)state;
    for (uint64_t i = 0; i < N; i++)
        keyfilter_add(&f, bytes_of(&i, sizeof i));
    for (uint64_t i = 0; i < 2 * N; i++) {
        bool has = keyfilter_may_have(&f, bytes_of(&i, sizeof i));

        assert_true(has || i >= N);
        n_wrong += has && i >= N;
    }
    assert_in_range(n_wrong, 0, N / 100);
    keyfilter_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(private_keys_agree_with_model),
        cmocka_unit_test(private_rows_take_no_locks_and_leave_the_buffer),
        cmocka_unit_test(private_small_range_leaves_no_note),
        cmocka_unit_test(private_range_that_is_undone_keeps_its_note),
        cmocka_unit_test(private_owner_without_its_guard_sends_no_more),
        cmocka_unit_test(private_rows_outlast_splits),
        cmocka_unit_test(keyfilter_has_all_that_were_added_and_few_others),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}
