/* Requests to many tablets at once (T44, T45), and the routes that they go by. */
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "storage/tablet/record.h"
#include "tablets_fixture.h"
#include "txn/admin/span_size.h"
#include "txn/admin/tablet_list.h"
#include "txn/gateway/ordered_fan_out.h"
#include "txn/gateway/row_count.h"
#include "txn/rpc/batch_reply.h"
#include "txn/rpc/route_fetch.h"
#include "txn/rpc/route_table.h"

enum { SHORT_WAIT_MS = 30, NEWER_THAN_ALL = 1000 };

static const struct key_span user_keys = {{(const uint8_t *)"a", 1}, {(const uint8_t *)"z", 1}};

static struct txn_space *gateway(void)
{
    return world_space(&w, GATEWAY);
}

static int64_t messages(void)
{
    return metric_get(gateway()->m_remote);
}

static void put_sized(struct txn *t, const char *key, size_t len)
{
    uint8_t *value = xmalloc(len);
    struct err err;

    memset(value, key[0], len);
    must(txn_put(t, bytes_str(key), bytes_of(value, len), &err), &err);
    free(value);
}

/* The commits are in single tablets, so that no decision is pending afterwards. */
static void fill(size_t len)
{
    for (size_t i = 0; i < TABLETS; i++) {
        struct txn *t = begin_rw(world_space(&w, LEADER));
        struct err err;

        put_sized(t, starts[i], len);
        must(commit(t, NULL, &err), &err);
    }
}

static enum status get_all(struct txn *t, enum txn_lock lock, size_t len, struct err *err)
{
    struct mvcc_item items[TABLETS];
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    for (size_t i = 0; i < TABLETS; i++)
        items[i] = (struct mvcc_item){.key = bytes_str(starts[i])};
    for (size_t at = 0, got; at < TABLETS; at += got)
        TRY(txn_get_many(t, &items[at], TABLETS - at, lock, &mem, &got, err));
    for (size_t i = 0; i < TABLETS; i++) {
        assert_true(items[i].found);
        assert_int_equal(items[i].value.len, len);
        assert_int_equal(items[i].value.ptr[len - 1], starts[i][0]);
    }
out:
    arena_fini(&mem);
    return st;
}

static void assert_listed(void)
{
    struct txn_tablets list;
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    must(txn_tablets_in(gateway(), user_keys, NULL, &mem, &list, &err), &err);
    assert_int_equal(list.n, TABLETS);
    for (size_t i = 0; i < TABLETS; i++) {
        assert_true(bytes_eq(list.items[i].start, bytes_str(starts[i])));
        assert_true(bytes_eq(list.items[i].end, bytes_str(i + 1 < TABLETS ? starts[i + 1] : "")));
    }
    arena_fini(&mem);
}

static uint64_t size_of_all(void)
{
    uint64_t bytes = 0;
    struct err err;

    must(txn_span_size(gateway(), &user_keys, 1, NULL, &(struct txn_patience){0}, &bytes, &err),
         &err);
    return bytes;
}

/* Makes the gateway believe in a tablet, until another one answers for its keys. */
static void mislead(const char *start, const char *end, group_id group)
{
    struct route route = {.group = group, .leader = w.node[LEADER].id};

    route.range = (struct tablet_range){
        .start = bytes_str(start), .end = bytes_str(end), .generation = NEWER_THAN_ALL};
    routes_learn(&gateway()->routes, &route);
}

static void forget_route(const char *key)
{
    routes_confirm(&gateway()->routes, bytes_str(key), false, UINT64_MAX, 0);
}

/* A message may be handed back on a slow machine, so the bound is not one. */
static void tablets_share_a_message(void **state)
{
    struct txn *reader, *writer = begin_rw(gateway());
    struct err err;
    int64_t before;

    (void)state;
    fill(10);
    reader = begin_ro(gateway(), 0);
    before = messages();
    assert_listed();
    must(get_all(reader, TXN_LOCK_NONE, 10, &err), &err);
    must(get_all(writer, TXN_LOCK_EXCLUSIVE, 10, &err), &err);
    assert_in_range(messages() - before, 3, TABLETS + 1);
    txn_free(reader);
    txn_free(writer);
}

static void size_counts_each_row_once(void **state)
{
    (void)state;
    fill(10);
    assert_int_equal(size_of_all(), TABLETS * (1 + 10));
}

static void unknown_splits_leave_no_gap(void **state)
{
    group_id first = group_number(tablet_on(GATEWAY, "a"));
    struct txn *t;
    struct err err;

    (void)state;
    fill(10);
    mislead("a", "", first);
    assert_listed();
    mislead("a", "", first);
    assert_int_equal(size_of_all(), TABLETS * (1 + 10));
    mislead("a", "", first);
    t = begin_ro(gateway(), 0);
    must(get_all(t, TXN_LOCK_NONE, 10, &err), &err);
    txn_free(t);
    forget_route("a");
}

static void unknown_merge_lists_a_tablet_once(void **state)
{
    (void)state;
    fill(10);
    mislead("c", "cm", group_number(tablet_on(GATEWAY, "c")));
    mislead("cm", "d", UINT32_MAX);
    assert_listed();
    assert_int_equal(size_of_all(), TABLETS * (1 + 10));
    forget_route("c");
    forget_route("cm");
}

static void answers_beyond_one_reply_arrive(void **state)
{
    const size_t len = 2 * BATCH_REPLY_BYTES_MAX / TABLETS;
    struct txn *reader, *writer = begin_rw(gateway());
    struct err err;

    (void)state;
    fill(len);
    reader = begin_ro(gateway(), 0);
    must(get_all(reader, TXN_LOCK_NONE, len, &err), &err);
    must(get_all(writer, TXN_LOCK_EXCLUSIVE, len, &err), &err);
    txn_free(reader);
    txn_free(writer);
}

/* The gateway's own tablets answer first, and their values leave no room for the lower keys. */
static void dropped_values_are_fetched_once(void **state)
{
    enum { LEN = 1024 * 1024, LOCAL = 4 };
    struct mvcc_item items[TABLETS];
    struct arena mem;
    struct txn *t;
    struct err err;

    (void)state;
    for (size_t i = TABLETS - LOCAL; i < TABLETS; i++)
        let_lead(GATEWAY, starts[i]);
    fill(LEN);
    t = begin_ro(gateway(), 0);
    arena_init(&mem, 0);
    for (size_t i = 0; i < TABLETS; i++)
        items[i] = (struct mvcc_item){.key = bytes_str(starts[i])};
    for (size_t at = 0, got; at < TABLETS; at += got)
        must(txn_get_many(t, &items[at], TABLETS - at, TXN_LOCK_NONE, &mem, &got, &err), &err);
    assert_in_range(mem.used / LEN, TABLETS, 2 * TABLETS - 1);
    arena_fini(&mem);
    txn_free(t);
    for (size_t i = TABLETS - LOCAL; i < TABLETS; i++)
        let_lead(LEADER, starts[i]);
}

/* The transaction is the youngest, so it wounds no holder. */
static bool is_locked(const char *key)
{
    struct txn *t = begin_rw(world_space(&w, LEADER));
    struct err err;
    enum status st;

    txn_set_lock_timeout(t, SHORT_WAIT_MS * (int64_t)NS_PER_MS);
    st = txn_lock_key(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, &err);
    txn_free(t);
    if (st != ST_OK)
        assert_string_equal(err.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE);
    return st != ST_OK;
}

/* T45: while it waits for c it has a and b, and g from before, but no other key. */
static void locks_beyond_a_refusal_are_released(void **state)
{
    struct txn *holder, *t;
    struct err err;

    (void)state;
    fill(10);
    holder = begin_rw(world_space(&w, LEADER));
    t = begin_rw(gateway());
    must(txn_lock_key(holder, bytes_str("c"), TXN_LOCK_EXCLUSIVE, &err), &err);
    must(txn_lock_key(t, bytes_str("g"), TXN_LOCK_EXCLUSIVE, &err), &err);
    txn_set_lock_timeout(t, SHORT_WAIT_MS * (int64_t)NS_PER_MS);
    assert_int_equal(get_all(t, TXN_LOCK_EXCLUSIVE, 10, &err), ST_REJECT);
    assert_int_equal(t->n_refusals, 1);
    txn_free(holder);
    for (size_t i = 0; i < TABLETS; i++)
        assert_int_equal(is_locked(starts[i]), strchr("abg", starts[i][0]) != NULL);
    txn_set_lock_timeout(t, 0);
    must(get_all(t, TXN_LOCK_EXCLUSIVE, 10, &err), &err);
    assert_true(is_locked("h"));
    txn_free(t);
}

static void refused_transaction_fans_out_again_later(void **state)
{
    struct txn *t = begin_rw(gateway());
    struct err err;

    (void)state;
    txn_note_refusal(t);
    txn_note_refusal(t);
    assert_false(txn_may_fan_out_in_order(t, LOCK_EXCLUSIVE));
    for (size_t i = 0; i < 4; i++)
        must(txn_lock_key(t, bytes_str(starts[i]), TXN_LOCK_EXCLUSIVE, &err), &err);
    assert_true(txn_may_fan_out_in_order(t, LOCK_EXCLUSIVE));
    txn_free(t);
}

static struct txn_scan *open_locking_scan(struct txn *t)
{
    const struct txn_scan_options o = {.start = user_keys.start,
                                       .end = user_keys.end,
                                       .lock = TXN_LOCK_EXCLUSIVE,
                                       .read_ahead = true};
    struct txn_scan *scan;
    struct err err;

    must(txn_scan_open(t, &o, &scan, &err), &err);
    return scan;
}

static struct bytes next_value(struct txn_scan *scan, const char *expected_key)
{
    struct bytes key, value;
    struct err err;

    must(txn_scan_next(scan, &key, &value, &err), &err);
    assert_true(bytes_eq(key, bytes_str(expected_key)));
    return value;
}

/* T45: the fan-out begins at c, and is refused at e. */
static void scan_releases_the_spans_beyond_a_refusal(void **state)
{
    struct txn *holder, *t;
    struct txn_scan *scan;
    struct err err;

    (void)state;
    fill(10);
    holder = begin_rw(world_space(&w, LEADER));
    t = begin_rw(gateway());
    must(txn_lock_key(holder, bytes_str("e"), TXN_LOCK_EXCLUSIVE, &err), &err);
    must(txn_lock_key(t, bytes_str("g"), TXN_LOCK_EXCLUSIVE, &err), &err);
    scan = open_locking_scan(t);
    for (size_t i = 0; i < 3; i++)
        (void)next_value(scan, starts[i]);
    txn_free(holder);
    for (size_t i = 0; i < TABLETS; i++)
        assert_int_equal(is_locked(starts[i]), strchr("abcdg", starts[i][0]) != NULL);
    txn_scan_close(scan);
    txn_free(t);
}

static void scan_drops_the_slices_that_it_has_released(void **state)
{
    struct txn *holder, *t;
    struct txn_scan *scan;
    struct err err;

    (void)state;
    fill(10);
    holder = begin_rw(world_space(&w, LEADER));
    t = begin_rw(gateway());
    must(txn_lock_key(holder, bytes_str("e"), TXN_LOCK_EXCLUSIVE, &err), &err);
    scan = open_locking_scan(t);
    for (size_t i = 0; i < 3; i++)
        (void)next_value(scan, starts[i]);
    put_sized(holder, "f", 20);
    must(commit(holder, NULL, &err), &err);
    for (size_t i = 3; i < TABLETS; i++)
        assert_int_equal(next_value(scan, starts[i]).len, starts[i][0] == 'f' ? 20 : 10);
    for (size_t i = 0; i < TABLETS; i++)
        assert_true(is_locked(starts[i]));
    txn_scan_close(scan);
    txn_free(t);
}

/* T19 */
static void validation_reaches_every_tablet(void **state)
{
    (void)state;
    fill(10);
    for (size_t changed = 0; changed <= TABLETS; changed++) {
        struct txn *t = begin_rw(gateway());
        struct err err;

        must(txn_snapshot(t, &err), &err);
        must(get_all(t, TXN_LOCK_PLAIN, 10, &err), &err);
        if (changed < TABLETS) {
            struct txn *writer = begin_rw(world_space(&w, LEADER));

            put_sized(writer, starts[changed], 10);
            must(commit(writer, NULL, &err), &err);
        }
        assert_int_equal(txn_validate(t, &err), changed < TABLETS ? ST_ABORT : ST_OK);
        assert_true(changed < TABLETS || (is_locked("a") && is_locked("h")));
        txn_free(t);
    }
}

static struct bytes every_row(void *mem)
{
    return row_counter_pack(&(struct row_counter){true, UINT64_MAX, UINT64_MAX}, mem);
}

/* T28: the scan reads c itself, and after a merge its slice ends within the one that it has of
 * d. */
static void passed_slice_is_dropped(void **state)
{
    enum { ROWS = 3, ROW_BYTES = REQUEST_SLICE_BYTES / 4 };
    struct txn_scan_options o = {.start = bytes_str("a"),
                                 .end = bytes_str("e"),
                                 .read_ahead = true,
                                 .reducer_packed = every_row};
    struct txn_scan *scan;
    struct bytes key, value;
    struct arena mem;
    struct txn *t;
    struct err err;
    size_t n = 0;
    enum status st;

    (void)state;
    fill(10);
    for (int i = 0; i < 2 * ROWS; i++) {
        const char row[] = {i < ROWS ? 'c' : 'd', (char)('0' + i), 0};

        t = begin_rw(world_space(&w, LEADER));
        put_sized(t, row, ROW_BYTES);
        must(commit(t, NULL, &err), &err);
    }
    let_lead(GATEWAY, "c");
    arena_init(&mem, 0);
    o.filter_arg = &mem;
    t = begin_ro(gateway(), 0);
    must(txn_scan_open(t, &o, &scan, &err), &err);
    while ((st = txn_scan_next(scan, &key, &value, &err)) == ST_OK) {
        if (key.len > 0 && n++ == 0)
            set_boundary("d", false);
    }
    assert_int_equal(st, ST_NOTFOUND);
    assert_int_equal(n, 4 + 2 * ROWS);
    txn_scan_close(scan);
    txn_free(t);
    arena_fini(&mem);
}

/* Routes */

enum { MAPPED = 20000, MAPPED_KEY_BYTES = 9, MAPPED_GROUP = 1000000 };

static struct bytes mapped_key(unsigned i, uint8_t room[static MAPPED_KEY_BYTES])
{
    room[0] = 'x';
    be64_put(room + 1, i);
    return bytes_of(room, MAPPED_KEY_BYTES);
}

/* Writes the rows of tablets that do not exist, as txn/admin/map.c would. */
static void write_map(void)
{
    enum { PER_COMMIT = 2000 };
    struct buf key = {0}, row = {0};
    uint8_t room[MAPPED_KEY_BYTES];
    struct txn *t = NULL;
    struct err err;

    for (unsigned i = 0; i < MAPPED; i++) {
        t = t != NULL ? t : begin_rw(world_space(&w, LEADER));
        buf_reset(&key);
        key_put_id(&key, SYSTEM_DATABASE);
        key_put_id(&key, TABLE_MAP);
        buf_put(&key, mapped_key(i, room).ptr, MAPPED_KEY_BYTES);
        buf_reset(&row);
        buf_put_u8(&row, 1);
        buf_put_u64(&row, NEWER_THAN_ALL);
        buf_put_u64(&row, 1);
        buf_put_u64(&row, MAPPED_GROUP + i);
        buf_put_u32(&row, w.node[LEADER].id);
        buf_put_bytes(&row, mapped_key(i + 1, room));
        buf_put_varint(&row, 0);
        must(txn_put(t, buf_bytes(&key), buf_bytes(&row), &err), &err);
        if ((i + 1) % PER_COMMIT == 0) {
            must(commit(t, NULL, &err), &err);
            t = NULL;
        }
    }
    buf_fini(&key);
    buf_fini(&row);
}

static bool has_no_replica(void *arg)
{
    const struct leadership *at = arg;
    struct group *g = tablet_on(at->node, at->key);

    return g == NULL || !group_is_member(g);
}

static void keep_only_on(size_t keeper, const char *key)
{
    const struct members_wait how = members_patience();
    struct err err;

    let_lead(keeper, key);
    for (size_t node = 0; node < WORLD_NODES; node++) {
        if (node == keeper)
            continue;
        must(members_remove(tablet_on(keeper, key), w.node[node].id, &how, &err), &err);
        world_wait(has_no_replica, &(struct leadership){key, node}, "the replica is dropped");
    }
}

static bool has_route(void *arg)
{
    const struct bytes *key = arg;
    bool is_known = routes_find(&gateway()->routes, *key, false, NULL).group != 0;

    if (!is_known)
        route_fetch_start(gateway(), *key, 0);
    return is_known;
}

/* The key is looked up again every millisecond, as concurrent requests would. */
static void misses_fetch_many_routes(void **state)
{
    enum { FETCHES_MAX = 100 };
    struct metric *fetches =
        metrics_counter(w.node[GATEWAY].metrics, "meridian_txn_route_fetches_total", "");
    uint8_t room[MAPPED_KEY_BYTES];

    (void)state;
    write_map();
    set_boundary("i", true);
    keep_only_on(OTHER, "i"); /* the node with the map must not know the real tablet */
    keep_only_on(LEADER, "");
    forget_route("x");
    for (unsigned i = 0; i < MAPPED; i++) {
        struct bytes key = mapped_key(i, room);

        world_wait(has_route, &key, "the route has been fetched");
        assert_int_equal(routes_find(&gateway()->routes, key, false, NULL).group, MAPPED_GROUP + i);
        assert_in_range(metric_get(fetches), 1, FETCHES_MAX);
    }
}

/* The routes are false, and no request is sent. */
static void commit_in_too_many_tablets_is_refused(void **state)
{
    struct txn *t = begin_rw(gateway());
    uint8_t start[MAPPED_KEY_BYTES], end[MAPPED_KEY_BYTES];
    struct err err;

    (void)state;
    for (unsigned i = 0; i <= RECORD_PARTS_MAX; i++) {
        struct route route = {.group = MAPPED_GROUP + i, .leader = w.node[LEADER].id};

        route.range = (struct tablet_range){.start = mapped_key(i, start),
                                            .end = mapped_key(i + 1, end),
                                            .generation = NEWER_THAN_ALL};
        routes_learn(&t->s->routes, &route);
        must(txn_put(t, route.range.start, bytes_str("v"), &err), &err);
    }
    assert_int_equal(commit(t, NULL, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED);
}

struct blocker {
    struct task task; /* first */
    _Atomic bool runs, may_end;
};

static bool block_thread(struct task *task)
{
    struct blocker *b = (struct blocker *)task;

    b->runs = true;
    while (!b->may_end)
        mono_sleep_until(mono_now() + NS_PER_MS);
    b->runs = false;
    return true;
}

struct busy_pool {
    struct blocker all[SPACE_THREADS_MAX];
    size_t n_wanted;
};

static bool blockers_run(void *arg)
{
    const struct busy_pool *b = arg;
    size_t n = 0;

    for (size_t i = 0; i < SPACE_THREADS_MAX; i++)
        n += b->all[i].runs;
    return n == b->n_wanted;
}

static struct async_op *ask_changes(const char *key, struct call_batch *batch)
{
    struct async_op *a = async_op_new();

    op_init(&a->op, gateway(), REQUEST_CHANGES, &a->mem);
    a->op.rq.start = bytes_str(key);
    a->op.rq.end = user_keys.end;
    a->op.rq.limit = REQUEST_SLICE_BYTES;
    a->op.rq.t = a->op.rq.changes.want = tt_now(gateway()->o.tt).earliest;
    async_op_use_batch(a, batch);
    return a;
}

static void batch_waits_for_a_queued_operation(void **state)
{
    static struct busy_pool blockers;
    struct call_batch *batch = call_batch_new(gateway(), CALL_BATCH_ALL);
    struct async_op *queued = ask_changes("a", batch), *started = ask_changes("b", batch);
    const int64_t before = metric_get(gateway()->m_change_calls);
    const size_t n_threads = pool_threads(gateway()->pool);
    int64_t sent_early;

    (void)state;
    for (size_t i = 0; i < n_threads; i++) {
        task_init(&blockers.all[i].task, gateway()->pool, block_thread);
        task_kick(&blockers.all[i].task);
    }
    blockers.n_wanted = n_threads;
    world_wait(blockers_run, &blockers, "all threads of the pool are busy");
    call_batch_hold(batch);
    async_op_start(queued);
    async_op_start_here(started);
    call_batch_release(batch);
    sent_early = metric_get(gateway()->m_change_calls) - before;
    for (size_t i = 0; i < n_threads; i++)
        blockers.all[i].may_end = true;
    while (!queued->ended || !started->ended)
        mono_sleep_until(mono_now() + NS_PER_MS);
    assert_int_equal(sent_early, 0);
    assert_int_equal(queued->op.st, ST_OK);
    assert_int_equal(started->op.st, ST_OK);
    async_op_free(queued);
    async_op_free(started);
    call_batch_unref(batch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tablets_share_a_message),
        cmocka_unit_test(batch_waits_for_a_queued_operation),
        cmocka_unit_test(size_counts_each_row_once),
        cmocka_unit_test(unknown_splits_leave_no_gap),
        cmocka_unit_test(unknown_merge_lists_a_tablet_once),
        cmocka_unit_test(locks_beyond_a_refusal_are_released),
        cmocka_unit_test(refused_transaction_fans_out_again_later),
        cmocka_unit_test(scan_releases_the_spans_beyond_a_refusal),
        cmocka_unit_test(scan_drops_the_slices_that_it_has_released),
        cmocka_unit_test(validation_reaches_every_tablet),
        cmocka_unit_test(answers_beyond_one_reply_arrive),
        cmocka_unit_test(dropped_values_are_fetched_once),
        /* These change the tablets for good. */
        cmocka_unit_test(passed_slice_is_dropped),
        cmocka_unit_test(misses_fetch_many_routes),
        cmocka_unit_test(commit_in_too_many_tablets_is_refused),
    };

    return cmocka_run_group_tests(tests, tablets_world_up, world_down);
}
