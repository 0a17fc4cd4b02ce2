/* Table locks and barriers between three gateways (T38). */
#include "txn_world.h"

#include "storage/cluster/store_version.h"
#include "txn/rpc/wire.h"

static const struct table_lock write_a = {1, TABLE_ROW_EXCLUSIVE}, refer_a = {1, TABLE_ROW_SHARE};
static const struct table_lock share_a = {1, TABLE_SHARE}, change_a = {1, TABLE_EXCLUSIVE};
static const struct table_lock write_b = {2, TABLE_ROW_EXCLUSIVE}, change_b = {2, TABLE_EXCLUSIVE};

/* One request for a lock, on a thread of its own. */
struct asker {
    struct txn *txn;
    struct table_lock lock;
    enum table_queueing queueing;
    pthread_t thread;
    bool stale;
    _Atomic bool is_done;
    enum status st;
    struct err err;
};

static void *ask(void *arg)
{
    struct asker *a = arg;

    a->st = a->lock.mode <= TABLE_ROW_EXCLUSIVE
                ? txn_lock_tables(a->txn, &a->lock, 1, &a->stale, &a->err)
                : txn_exclude_tables(a->txn, &a->lock, 1, a->queueing, NULL, &a->err);
    atomic_store(&a->is_done, true);
    return NULL;
}

static enum status lock_now(struct txn *t, struct table_lock lock)
{
    struct asker a = {.txn = t, .lock = lock};

    (void)ask(&a);
    return a.st;
}

static struct txn *holder_of(struct txn_space *s, struct table_lock lock)
{
    struct txn *t = begin_rw(s);

    assert_int_equal(lock_now(t, lock), ST_OK);
    return t;
}

/* Returns whether a new transaction gets the lock within that time. */
static bool is_free(struct txn_space *s, struct table_lock lock, int64_t ms)
{
    struct txn *t = begin_rw(s);
    enum status st;

    txn_set_lock_timeout(t, ms * NS_PER_MS);
    st = lock_now(t, lock);
    txn_free(t);
    return st == ST_OK;
}

static bool waits_or_is_done(void *arg)
{
    struct asker *a = arg;
    struct table_waiter waiter;

    return atomic_load(&a->is_done) || table_wait_find(a->txn->s, a->txn->ref.id, &waiter);
}

static void start_waiting(struct asker *a)
{
    assert_int_equal(pthread_create(&a->thread, NULL, ask, a), 0);
    world_wait(waits_or_is_done, a, "the request waits");
    assert_false(atomic_load(&a->is_done));
}

static enum status finish(struct asker *a)
{
    assert_int_equal(pthread_join(a->thread, NULL), 0);
    return a->st;
}

static bool has_barrier(void *space)
{
    return atomic_load(&((struct txn_space *)space)->tables.n_barriers) > 0;
}

static bool has_two_barriers(void *space)
{
    return atomic_load(&((struct txn_space *)space)->tables.n_barriers) > 1;
}

static bool has_no_barrier(void *space)
{
    return !has_barrier(space);
}

static int open_world(void **state)
{
    struct world *w = xmalloc(sizeof *w);
    struct err err;

    world_open(w, 200 * NS_PER_US);
    for (size_t i = 0; i < WORLD_NODES; i++)
        must(store_version_activate(store_version_of(w->node[i].store), VERSION_LATEST, &err),
             &err);
    *state = w;
    return 0;
}

static int close_world(void **state)
{
    world_close(*state);
    free(*state);
    return 0;
}

static void writer_waits_for_strong_lock(void **state)
{
    struct txn *change = holder_of(world_space(*state, 0), share_a);
    struct asker writer = {.txn = begin_rw(world_space(*state, 1)), .lock = write_a};

    assert_true(is_free(world_space(*state, 1), write_b, 1));
    assert_true(is_free(world_space(*state, 1), refer_a, 1));
    assert_true(is_free(world_space(*state, 2), share_a, 1));
    start_waiting(&writer);
    txn_unlock_tables(change, 0);
    assert_int_equal(finish(&writer), ST_OK);
    assert_true(writer.stale);
    txn_free(writer.txn);
    txn_free(change);
}

static void awaited_holder_passes(void **state)
{
    struct txn *open = holder_of(world_space(*state, 1), refer_a);
    struct asker change = {.txn = begin_rw(world_space(*state, 0)), .lock = change_a};

    start_waiting(&change);
    assert_false(is_free(world_space(*state, 1), write_a, 1));
    txn_set_lock_timeout(open, 1);
    assert_int_equal(lock_now(open, write_a), ST_OK);
    assert_int_equal(lock_now(open, change_a), ST_OK);
    txn_free(open);
    assert_int_equal(finish(&change), ST_OK);
    txn_free(change.txn);
}

static void second_barrier_overtakes(void **state)
{
    struct txn *change = holder_of(world_space(*state, 0), share_a);
    struct asker writer = {.txn = begin_rw(world_space(*state, 1)), .lock = write_a};

    start_waiting(&writer);
    txn_set_lock_timeout(change, 1);
    assert_int_equal(lock_now(change, change_a), ST_OK);
    txn_free(change);
    assert_int_equal(finish(&writer), ST_OK);
    txn_free(writer.txn);
}

static void yielding_request_lets_writers_pass(void **state)
{
    struct txn *open = holder_of(world_space(*state, 1), write_a);
    struct asker change = {
        .txn = begin_rw(world_space(*state, 0)), .lock = change_a, .queueing = TABLE_YIELDS};

    start_waiting(&change);
    assert_true(is_free(world_space(*state, 1), write_a, WORLD_WAIT_S * 1000));
    assert_false(atomic_load(&change.is_done));
    txn_free(open);
    assert_int_equal(finish(&change), ST_OK);
    assert_false(is_free(world_space(*state, 1), write_a, 1));
    txn_free(change.txn);
}

static void cycle_through_a_queue_aborts_nobody(void **state)
{
    struct asker open = {.txn = holder_of(world_space(*state, 0), write_a), .lock = write_b};
    struct asker change = {.txn = begin_rw(world_space(*state, 1)), .lock = change_a};
    struct txn *queued = holder_of(world_space(*state, 2), change_b);

    start_waiting(&change);
    world_wait(has_two_barriers, queued->s, "the barrier is posted");
    start_waiting(&open);
    assert_int_equal(lock_now(queued, write_a), ST_OK);
    txn_free(queued);
    assert_int_equal(finish(&open), ST_OK);
    txn_free(open.txn);
    assert_int_equal(finish(&change), ST_OK);
    txn_free(change.txn);
}

static void cycle_through_a_held_lock_lets_nobody_pass(void **state)
{
    struct txn_space *s = world_space(*state, 0);
    struct asker change = {.txn = holder_of(s, share_a), .lock = change_a};
    struct txn *sharer = holder_of(s, share_a);
    struct asker queued = {.txn = begin_rw(s), .lock = refer_a};

    start_waiting(&change);
    start_waiting(&queued);
    txn_set_repeatable(sharer, true);
    assert_int_equal(lock_now(sharer, write_a), ST_ABORT);
    assert_false(is_free(s, refer_a, 20)); /* the queued thread might not have noticed a gap yet */
    assert_false(atomic_load(&queued.is_done));
    txn_free(sharer);
    assert_int_equal(finish(&change), ST_OK);
    txn_free(change.txn);
    assert_int_equal(finish(&queued), ST_OK);
    txn_free(queued.txn);
}

static void strong_holder_does_not_queue(void **state)
{
    struct txn_space *s = world_space(*state, 0);
    struct txn *holder = holder_of(s, share_a);
    struct asker writer = {.txn = begin_rw(s), .lock = write_a};
    struct asker sharer = {.txn = begin_rw(s), .lock = share_a};

    start_waiting(&writer);
    start_waiting(&sharer);
    world_wait(has_two_barriers, s, "the barrier is posted");
    txn_set_lock_timeout(holder, 1); /* any wait fails, also one that a probe would end */
    assert_int_equal(lock_now(holder, write_a), ST_OK);
    txn_free(holder);
    assert_int_equal(finish(&writer), ST_OK);
    txn_free(writer.txn);
    assert_int_equal(finish(&sharer), ST_OK);
    txn_free(sharer.txn);
}

static void deadlock_aborts_who_can_repeat(void **state)
{
    struct txn *older = holder_of(world_space(*state, 0), write_a);
    struct asker younger = {.txn = holder_of(world_space(*state, 1), write_b), .lock = change_a};

    start_waiting(&younger);
    txn_set_repeatable(older, true);
    txn_set_lock_timeout(older, 10 * (int64_t)NS_PER_S); /* in case the other is aborted */
    assert_int_equal(lock_now(older, change_b), ST_ABORT);
    txn_free(older);
    assert_int_equal(finish(&younger), ST_OK);
    txn_free(younger.txn);
}

static void deadlock_aborts_the_younger(void **state)
{
    struct asker older = {.txn = holder_of(world_space(*state, 0), write_a), .lock = change_b};
    struct txn *younger = holder_of(world_space(*state, 1), write_b);

    start_waiting(&older);
    assert_int_equal(lock_now(younger, change_a), ST_ABORT);
    txn_free(younger);
    assert_int_equal(finish(&older), ST_OK);
    txn_free(older.txn);
}

static void *ask_and_end(void *arg)
{
    struct asker *a = arg;

    (void)ask(a);
    txn_unlock_tables(a->txn, 0);
    txn_rollback(a->txn);
    return NULL;
}

static void deadlock_with_a_commit_is_found(void **state)
{
    struct asker change = {.txn = begin_rw(world_space(*state, 0)), .lock = change_a};
    struct txn *writer = holder_of(world_space(*state, 1), write_a);
    struct err err;
    tstamp ts;

    must(txn_lock_key(change.txn, bytes_str("k"), TXN_LOCK_EXCLUSIVE, &err), &err);
    assert_int_equal(put_str(writer, "k", "v"), ST_OK);
    txn_set_lock_timeout(change.txn,
                         20 * (int64_t)NS_PER_S); /* ends the test if nothing else does */
    assert_int_equal(pthread_create(&change.thread, NULL, ask_and_end, &change), 0);
    world_wait(waits_or_is_done, &change, "the request waits");
    must(commit(writer, &ts, &err), &err);
    assert_int_equal(finish(&change), ST_ABORT);
    txn_free(change.txn);
}

static void late_post_is_lifted(void **state)
{
    struct txn_space *owner = world_space(*state, 0), *other = world_space(*state, 1);
    struct buf post = {0};

    wire_put_ids_begin(&post);
    buf_put_u8(&post, 0);
    wire_put_id(&post, space_new_id(owner, 1));
    wire_put_id(&post, space_new_id(owner, 1));
    buf_put_u8(&post, false);
    buf_put_u32(&post, change_a.table);
    buf_put_u8(&post, (uint8_t)change_a.mode);
    barriers_receive(other, owner->o.node, buf_bytes(&post));
    buf_fini(&post);
    pthread_mutex_lock(&other->tables.mu);
    assert_int_equal(other->tables.serial, 1);
    if (other->tables.barriers != NULL) /* so that only a message can remove it */
        other->tables.barriers->heard_mono += 2 * (int64_t)WORLD_WAIT_S * NS_PER_S;
    pthread_mutex_unlock(&other->tables.mu);
    world_wait(has_no_barrier, other, "the barrier is lifted");
}

static void barrier_of_dead_gateway_expires(void **state)
{
    struct world *w = *state;
    struct txn *change = holder_of(world_space(w, 0), change_a);

    change->tables.has_barriers = false; /* a node that crashes lifts nothing */
    txn_free(change);
    world_crash(w, 0);
    assert_true(is_free(world_space(w, 1), write_a, WORLD_WAIT_S * 1000));
}

static void barrier_reaches_new_gateway(void **state)
{
    struct world *w = *state;
    struct txn *change = holder_of(world_space(w, 0), change_a);

    world_stop(w, 1);
    world_start(w, 1);
    world_wait(has_barrier, world_space(w, 1), "the node has the barrier");
    assert_false(is_free(world_space(w, 1), write_a, 1));
    txn_free(change);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(writer_waits_for_strong_lock),
        CASE(awaited_holder_passes),
        CASE(second_barrier_overtakes),
        CASE(yielding_request_lets_writers_pass),
        CASE(cycle_through_a_queue_aborts_nobody),
        CASE(cycle_through_a_held_lock_lets_nobody_pass),
        CASE(strong_holder_does_not_queue),
        CASE(deadlock_aborts_who_can_repeat),
        CASE(deadlock_aborts_the_younger),
        CASE(late_post_is_lifted),
        CASE(barrier_of_dead_gateway_expires),
        CASE(barrier_reaches_new_gateway),
        CASE(deadlock_with_a_commit_is_found),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
