/* Locks outlast splits (T31) and aborted commit attempts (T32), from every gateway. */
#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn/admin/shown.h"
#include "txn/range/leader.h"
#include "txn/space_int.h"
#include "txn_fixture.h"

enum { MERGED_GROUP = 99 };

/* On this thread, so many more look-ups of "x" name a tablet that no longer exists. */
static _Thread_local int stale_routes;
/* On this thread, until it learns a route, "x" is in a frozen tablet that has been merged. */
static _Thread_local bool frozen_route;
/* The same, but the gateway does not even know of the freeze. */
static _Thread_local bool lagging_route;
/* On this thread, the next look-up of "x" names the first tablet. */
static _Thread_local bool unsplit_route;
/* Participants that claimed to hold locks, but named no lock epoch. */
static atomic_int n_false_claims;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(routes_find) __real_routes_find, __wrap_routes_find;

struct route __wrap_routes_find(struct routes *r, struct bytes key, bool below, struct arena *mem)
{
    struct route route = __real_routes_find(r, key, below, mem);

    if (stale_routes > 0 && bytes_eq(key, bytes_str("x"))) {
        stale_routes--;
        route.group = MERGED_GROUP;
    }
    if (unsplit_route && bytes_eq(key, bytes_str("x"))) {
        unsplit_route = false;
        route.group = TXN_CATALOG_GROUP;
    }
    if ((frozen_route || lagging_route) && bytes_eq(key, bytes_str("x"))) {
        route.group = MERGED_GROUP;
        route.range.start = bytes_str("w");
        route.range.frozen = frozen_route;
    }
    return route;
}

__typeof__(routes_learn) __real_routes_learn, __wrap_routes_learn;

void __wrap_routes_learn(struct routes *r, const struct route *hint)
{
    frozen_route = lagging_route = false;
    __real_routes_learn(r, hint);
}

__typeof__(leader_prepare) __real_leader_prepare, __wrap_leader_prepare;

enum status __wrap_leader_prepare(struct leader *l, struct leader_ref *ref,
                                  const struct leader_part *p, struct leader_commit *c,
                                  struct leader_wait *wait, struct err *err)
{
    atomic_fetch_add(&n_false_claims, !c->blind && ref->term == 0);
    return __real_leader_prepare(l, ref, p, c, wait, err);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void split(const char *at)
{
    struct err err;

    must(txn_split(world_space(&w, 0), bytes_str(at), false, NULL, &err), &err);
}

static void pause_s(double seconds)
{
    mono_sleep_until(mono_now() + (int64_t)(seconds * NS_PER_S));
}

static enum status try_lock(const char *key, int64_t timeout_ms)
{
    struct txn *t = begin_rw(world_space(&w, 0));
    struct err err;
    enum status st;

    txn_set_lock_timeout(t, timeout_ms * NS_PER_MS);
    st = txn_lock_key(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, &err);
    txn_free(t);
    return st;
}

static void assert_locked(const char *key)
{
    assert_int_equal(try_lock(key, 200), ST_REJECT);
}

/* Well before a leader would expire the lock. */
static void assert_free(const char *key)
{
    assert_int_equal(try_lock(key, TXN_IDLE_TIMEOUT_S * 1000 / 2), ST_OK);
}

static void assert_row(const char *key, const char *want)
{
    struct txn *t = begin_ro(world_space(&w, 0), 0);

    assert_reads(t, key, TXN_LOCK_NONE, want);
    txn_free(t);
}

static struct txn *begin_weak(size_t node)
{
    return begin_read_committed(world_space(&w, node));
}

static void lock(struct txn *t, const char *key)
{
    struct err err;

    must(txn_lock_key(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, &err), &err);
}

static void must_commit(struct txn *t)
{
    struct err err;

    must(commit(t, NULL, &err), &err);
}

/* Moves the leadership of the tablet with that key to the next node. */
static void move_leader(const char *key)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    struct txn_tablet tablet;
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    must(txn_tablet_at(world_space(&w, 0), bytes_str(key), NULL, &mem, &tablet, &err), &err);
    must(members_lead(store_group(world_space(&w, tablet.leader - 1)->o.store, tablet.group),
                      tablet.leader % WORLD_NODES + 1, &how, &err),
         &err);
    arena_fini(&mem);
}

static const char *const left[] = {"a0", "a1", "a2"}, *const middle[] = {"m0", "m1", "m2"},
                         *const right[] = {"x0", "x1", "x2"};

/* The gateways learn nothing for longer than locks last without a heartbeat. */
static void locks_follow_splits_and_transfers(void **state)
{
    struct txn *t[WORLD_NODES];

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        t[i] = begin_weak(i);
        lock(t[i], left[i]);
        lock(t[i], middle[i]);
        lock(t[i], right[i]);
    }
    split("f");
    split("t");
    move_leader("a");
    move_leader("m");
    pause_s(TXN_IDLE_TIMEOUT_S * 1.5);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        assert_locked(middle[i]);
        assert_locked(right[i]);
        assert_int_equal(put_str(t[i], left[i], "1"), ST_OK);
        assert_int_equal(put_str(t[i], right[i], "1"), ST_OK);
        must_commit(t[i]);
        assert_row(right[i], "1");
        assert_free(middle[i]);
    }
}

static bool knows_the_second_tablet(void *arg)
{
    struct store *store = world_space(&w, 0)->o.store;

    (void)arg;
    return store_group_at(store, bytes_str("a")) != store_group_at(store, bytes_str("m"));
}

/* The gateway follows the second split before it learns of the first. */
static void locks_follow_a_split_of_the_new_tablet(void **state)
{
    struct txn *t = begin_weak(0);

    (void)state;
    lock(t, left[0]);
    lock(t, middle[0]);
    lock(t, right[0]);
    split("f");
    world_wait(knows_the_second_tablet, NULL, "the gateway routes to the new tablet");
    lock(t, middle[1]);
    split("t");
    lock(t, middle[2]);
    assert_int_equal(put_str(t, left[0], "1"), ST_OK);
    assert_int_equal(put_str(t, right[0], "1"), ST_OK);
    must_commit(t);
    assert_row(right[0], "1");
}

static void rollback_reaches_tablets_that_the_gateway_never_knew(void **state)
{
    struct txn *t[WORLD_NODES];

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        t[i] = begin_rw(world_space(&w, i));
        lock(t[i], right[i]);
    }
    split("f");
    split("t");
    for (size_t i = 0; i < WORLD_NODES; i++) {
        assert_locked(right[i]);
        txn_free(t[i]);
        assert_free(right[i]);
    }
}

static void carried_locks_of_a_wounded_transaction_end_with_the_term(void **state)
{
    struct txn *older = begin_rw(world_space(&w, 0)), *t;

    (void)state;
    lock(older, left[1]);
    t = begin_rw(world_space(&w, 0));
    lock(t, left[0]);
    lock(t, right[0]);
    split("f");
    lock(older, left[0]); /* it wounds the other */
    move_leader("a");
    txn_free(t);
    assert_free(right[0]);
    txn_free(older);
}

static void range_lock_is_divided(void **state)
{
    struct txn_scan_options all = {
        .start = bytes_str("c"), .end = bytes_str("w"), .lock = TXN_LOCK_SHARED};
    struct txn *t = begin_rw(world_space(&w, 1));
    struct bytes key, value;
    struct txn_scan *scan;
    struct err err;

    (void)state;
    must(txn_scan_open(t, &all, &scan, &err), &err);
    assert_int_equal(txn_scan_next(scan, &key, &value, &err), ST_NOTFOUND);
    txn_scan_close(scan);
    split("k");
    assert_locked("d");
    assert_locked("k");
    assert_free("w");
    assert_int_equal(put_str(t, "a", "1"), ST_OK);
    must_commit(t);
    assert_free("k");
}

static void commit_fails_if_the_new_tablet_has_lost_the_locks(void **state)
{
    struct txn *t = begin_weak(1);
    struct err err;

    (void)state;
    lock(t, "x");
    split("t");
    assert_locked("x");
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct leader *l = space_leads(world_space(&w, i), bytes_str("x"));

        if (l != NULL)
            assert_true(leader_rollback(l, t->ref.id));
    }
    (void)put_surely(world_space(&w, 0), "x", "other");
    assert_int_equal(put_str(t, "a", "1"), ST_OK);
    assert_int_equal(commit(t, NULL, &err), ST_ABORT);
}

static void *roll_back_later(void *arg)
{
    pause_s(4);
    assert_locked("b"); /* the waiting commit has only voted there */
    assert_locked("m");
    txn_rollback(arg);
    return NULL;
}

/* It waits for longer than its votes last, and than recovery lets a participant stay prepared. */
static void distributed_commit_outwaits_a_reader(void **state)
{
    (void)state;
    split("f");
    split("t");
    for (size_t i = 0; i < 2 * WORLD_NODES; i++) {
        struct txn *reader = begin_rw(world_space(&w, 0));
        struct txn *writer = begin_weak(i % WORLD_NODES);
        pthread_t thread;
        char got[16];

        (void)get_str(reader, "x", TXN_LOCK_SHARED, got, sizeof got);
        lock(writer, "b");
        lock(writer, "m");
        if (i >= WORLD_NODES) /* two writing participants */
            assert_int_equal(put_str(writer, "m", "1"), ST_OK);
        assert_int_equal(put_str(writer, "x", left[i % WORLD_NODES]), ST_OK);
        pthread_create(&thread, NULL, roll_back_later, reader);
        must_commit(writer);
        pthread_join(thread, NULL);
        txn_free(reader);
        assert_row("x", left[i % WORLD_NODES]);
        assert_free("b");
        assert_free("m");
    }
}

/* After a leader transfer a gateway may have to ask for the outcome of its own commit attempt. */
static void own_query_for_the_outcome_keeps_the_locks(void **state)
{
    struct txn *t = begin_weak(1);
    struct err err;
    struct op op;

    (void)state;
    lock(t, "a");
    txn_op_init(t, &op, REQUEST_OUTCOME, 0);
    op.rq.ref = t->ref;
    op.rq.commit.id = t->id;
    op.rq.start = bytes_str("a");
    assert_int_equal(op_run(&op, &err), ST_ABORT);
    op_fini(&op);
    assert_locked("a");
    assert_int_equal(put_str(t, "a", "1"), ST_OK);
    must_commit(t); /* the second attempt, under a new id */
    assert_row("a", "1");
}

/* The commit was planned for two tablets, which were merged before its second PREPARE arrived. */
static void participant_of_a_merged_tablet_leaves_the_locks_alone(void **state)
{
    const struct bytes anchors[] = {bytes_str("a"), bytes_str("x")};
    const struct record_write write = {.key = anchors[1], .value = bytes_str("1")};
    struct txn *t = begin_weak(1);
    struct buf encoded = {0};
    struct err err;
    struct op op;

    (void)state;
    lock(t, "a");
    record_put_anchors(&encoded, anchors, 2);
    txn_op_init(t, &op, REQUEST_PREPARE, 0);
    op.rq.start = write.key;
    op.rq.part = (struct leader_part){
        .id = t->id, .part = 1, .since = t->id.start, .anchors = buf_bytes(&encoded)};
    op.rq.commit = (struct leader_commit){
        .id = t->id, .until = TSTAMP_MAX, .blind = true, .writes = &write, .n_writes = 1};
    assert_int_equal(op_run(&op, &err), ST_ABORT);
    op_fini(&op);
    buf_fini(&encoded);
    assert_int_equal(put_str(t, "x", "1"), ST_OK);
    must_commit(t);
}

static bool knows_the_first_tablet(void *arg)
{
    struct txn_space *s = arg;

    return routes_find(&s->routes, bytes_str("a"), false, NULL).group != 0;
}

/* An attempt was aborted in the tablet of "x", which is then merged into that of "a". The gateway
 * plans the next attempt by the old boundary: the leader must refuse a second lock epoch. */
static void retried_participant_of_a_merged_tablet_is_refused(void **state)
{
    (void)state;
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t = begin_weak(node);
        struct metric *retries = t->s->m_commit_retries;
        int64_t before = metric_get(retries);

        world_wait(knows_the_first_tablet, t->s, "a route");
        lock(t, "a");
        assert_int_equal(put_str(t, "a", "1"), ST_OK);
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
        t->part.more = xmalloc(sizeof *t->part.more);
        *t->part.more = (struct txn_part){
            .txn = t, .group = MERGED_GROUP, .at = t->part.at, .released_by_attempt = true};
        stale_routes = 2; /* the check for frozen tablets, and the plan */
        atomic_store(&n_false_claims, 0);
        must_commit(t);
        assert_int_equal(atomic_load(&n_false_claims), 0);
        assert_int_equal(metric_get(retries), before + 1);
    }
}

/* The merged tablet has granted the lock on "x", and the gateway's replica has not applied the
 * merge. A commit that is planned for two tablets would wait for its own locks. */
static void commit_asks_for_the_route_of_a_frozen_tablet(void **state)
{
    (void)state;
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t = begin_weak(node);
        struct metric *retries = t->s->m_commit_retries;
        int64_t before = metric_get(retries), began;

        world_wait(knows_the_first_tablet, t->s, "a route");
        lock(t, "a");
        lock(t, "x");
        assert_int_equal(put_str(t, "a", "1"), ST_OK);
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
        began = mono_now();
        frozen_route = true;
        must_commit(t);
        assert_true(mono_now() - began < 100 * (int64_t)NS_PER_MS); /* of virtual time */
        assert_int_equal(metric_get(retries), before);
    }
}

/* The gateway took the key for another tablet's, and its request was sent on to the one of "a". */
static void misrouted_request_leaves_the_locks_alone(void **state)
{
    (void)state;
    split("m");
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t = begin_weak(node);
        struct leader_ref misrouted = t->ref;

        lock(t, "a");
        for (size_t i = 0; i < WORLD_NODES; i++)
            leader_forget(world_space(&w, i)->system, &misrouted);
        assert_locked("a");
        txn_free(t);
    }
}

/* The first participant carries the transaction's id, which must stay usable for the retry. */
static void retry_can_lock_where_a_participant_without_locks_was_aborted(void **state)
{
    const struct bytes anchors[] = {bytes_str("a"), bytes_str("x")};
    const struct record_write write = {.key = anchors[0], .value = bytes_str("1")};
    struct txn *t = begin_weak((world_leader(&w) + 1) % WORLD_NODES);
    struct leader_part part = {.id = space_new_id(t->s, t->id.start), .since = t->id.start};
    struct buf encoded = {0};
    struct err err;
    struct op op;

    (void)state;
    record_put_anchors(&encoded, anchors, 2);
    part.anchors = buf_bytes(&encoded);
    part.alias = t->id;
    txn_op_init(t, &op, REQUEST_PREPARE, 0);
    op.rq.start = write.key;
    op.rq.part = part;
    op.rq.commit = (struct leader_commit){
        .id = t->id, .until = TSTAMP_MAX, .blind = true, .writes = &write, .n_writes = 1};
    must(op_run(&op, &err), &err);
    op_fini(&op);
    op_init(&op, t->s, REQUEST_DECIDE, NULL);
    op.rq.part = part;
    must(op_run(&op, &err), &err);
    op_fini(&op);
    buf_fini(&encoded);
    lock(t, "a");
    txn_free(t);
}

static void *transfer_then_roll_back(void *arg)
{
    pause_s(0.1);
    move_leader("m");
    txn_rollback(arg);
    return NULL;
}

/* The transfer begins while one participant is prepared and the other waits for a lock. */
static void transfer_waits_for_a_participant_that_may_be_retried(void **state)
{
    struct txn *reader, *writer;
    pthread_t thread;
    char got[16];

    (void)state;
    split("f");
    split("t");
    reader = begin_rw(world_space(&w, 0));
    writer = begin_weak(1);
    (void)get_str(reader, "x", TXN_LOCK_SHARED, got, sizeof got);
    lock(writer, "m");
    assert_int_equal(put_str(writer, "m", "1"), ST_OK);
    assert_int_equal(put_str(writer, "x", "1"), ST_OK);
    pthread_create(&thread, NULL, transfer_then_roll_back, reader);
    must_commit(writer);
    pthread_join(thread, NULL);
    txn_free(reader);
    assert_row("x", "1");
}

static void *lock_z(void *arg)
{
    struct err err;

    return txn_lock_key(arg, bytes_str("z"), TXN_LOCK_EXCLUSIVE, &err) == ST_OK ? arg : NULL;
}

static group_id tablet_that_probes_ask(struct txn *t)
{
    group_id group;

    pthread_mutex_lock(&txn_open_list(t)->mu);
    group = t->waits != NULL ? t->waits_in : 0;
    pthread_mutex_unlock(&txn_open_list(t)->mu);
    return group;
}

static void probes_follow_a_wait_into_the_new_tablet(void **state)
{
    struct txn *holder = begin_weak(0), *t = begin_weak(1);
    pthread_t waiter;
    group_id before = 0;
    void *locked;

    (void)state;
    split("m");
    lock(holder, "z");
    lock(t, "a");
    assert_int_equal(pthread_create(&waiter, NULL, lock_z, t), 0);
    for (int i = 0; i < 100 && (before = tablet_that_probes_ask(t)) == 0; i++)
        pause_s(0.1);
    assert_int_not_equal(before, 0);
    split("x");
    pause_s(2);
    assert_true(tablet_that_probes_ask(t) > before);
    txn_free(holder);
    assert_int_equal(pthread_join(waiter, &locked), 0);
    assert_non_null(locked);
    txn_free(t);
}

/* T2: a weak transaction that waits in one tablet may block an older one in another. */
static void long_wait_is_no_deadlock(void **state)
{
    struct txn *holder = begin_weak(0), *older = begin_weak(0), *t;
    pthread_t waiter;
    struct err err;
    void *locked;

    (void)state;
    split("m");
    t = begin_weak(1);
    lock(holder, "z");
    lock(t, "a");
    assert_int_equal(pthread_create(&waiter, NULL, lock_z, t), 0);
    txn_set_lock_timeout(older, 4 * (int64_t)LEADER_LONG_MS * NS_PER_MS);
    assert_int_equal(txn_lock_key(older, bytes_str("a"), TXN_LOCK_EXCLUSIVE, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE);
    txn_free(holder);
    assert_int_equal(pthread_join(waiter, &locked), 0);
    assert_non_null(locked);
    txn_free(t);
    txn_free(older);
}

/* T40: a backfill that has long waited elsewhere yields to a client, also in a tablet that its
 * gateway does not know of. */
static void report_of_a_wait_reaches_carried_locks(void **state)
{
    const char *const keys[WORLD_NODES] = {"h", "f", "d"};
    const struct txn_options as_job = {
        .mode = TXN_READ_WRITE, .isolation = TXN_READ_COMMITTED, .age = LOCK_AGE_OF_JOB};
    struct err err;

    (void)state;
    split("m");
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *holder = begin_weak(0), *older = begin_weak(0), *t;
        pthread_t waiter;
        void *locked;

        must(txn_begin(world_space(&w, node), &as_job, &t, &err), &err);
        lock(holder, "z");
        lock(t, keys[node]);
        split(keys[node]);
        assert_int_equal(pthread_create(&waiter, NULL, lock_z, t), 0);
        txn_set_lock_timeout(older, 5 * (int64_t)NS_PER_S);
        lock(older, keys[node]);
        assert_int_equal(pthread_join(waiter, &locked), 0);
        assert_null(locked);
        txn_free(t);
        txn_free(older);
        txn_free(holder);
    }
}

/* T18: the merged tablet has answered for "x", so the commit needs no second attempt. */
static void commit_asks_for_a_route_that_proved_stale(void **state)
{
    (void)state;
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t = begin_weak(node);

        world_wait(knows_the_first_tablet, t->s, "a route");
        lagging_route = true;
        lock(t, "x");
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
        must_commit(t);
        assert_int_equal(metric_get(world_space(&w, node)->m_commit_retries), 0);
    }
}

/* T32: only the commit itself meets the merge. */
static void participant_does_not_wait_for_its_own_transaction(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * WORLD_NODES; i++) {
        struct txn *t = begin_rw(world_space(&w, i % WORLD_NODES));

        world_wait(knows_the_first_tablet, t->s, "a route");
        if (i < WORLD_NODES)
            lock(t, "a");
        assert_int_equal(put_str(t, "a", "1"), ST_OK);
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
        txn_set_deadline(t, mono_now() + 400 * (int64_t)NS_PER_MS); /* of virtual time */
        lagging_route = true;
        must_commit(t);
        lagging_route = false;
    }
}

/* T18: with pinned locks, the retry would have to wait for 500 ms of virtual time. */
static void merged_tablet_refuses_the_vote_of_its_writer(void **state)
{
    (void)state;
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t = begin_weak(node);

        world_wait(knows_the_first_tablet, t->s, "a route");
        lock(t, "a");
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
        txn_set_deadline(t, mono_now() + 400 * (int64_t)NS_PER_MS);
        lagging_route = true;
        must_commit(t);
    }
}

static void assert_commits_as(struct txn *t, struct txn_id id)
{
    tstamp ts, reported;
    struct err err;

    must(commit(t, &ts, &err), &err);
    must(txn_outcome(world_space(&w, 0), id, NULL, &reported, &err), &err);
    assert_int_equal(reported, ts);
}

static void known_id_outlasts_a_split_of_its_writes(void **state)
{
    enum { DIVIDED, DIVIDED_WITHOUT_LOCKS, ALL_MOVED, N };

    (void)state;
    split("m");
    for (size_t i = 0; i < N * WORLD_NODES; i++) {
        struct txn *t = begin_weak(i / N);
        struct txn_id id;
        struct err err;

        world_wait(knows_the_first_tablet, t->s, "a route");
        if (i % N != DIVIDED_WITHOUT_LOCKS)
            lock(t, "a");
        if (i % N != ALL_MOVED)
            assert_int_equal(put_str(t, "a", "1"), ST_OK);
        assert_int_equal(put_str(t, "x", left[i % N]), ST_OK);
        must(txn_name(t, &id, &err), &err);
        unsplit_route = true;
        assert_commits_as(t, id);
        assert_row("x", left[i % N]);
        assert_free("a");
    }
}

/* T34 */
static void first_lock_guards_an_earlier_id(void **state)
{
    enum { OPEN, ABORTED_BEFORE, ABORTED_AFTER, ABORTED_LONG_BEFORE, N };
    struct txn_id ids[N * WORLD_NODES];
    struct txn *t[N * WORLD_NODES];
    char keys[N * WORLD_NODES][2] = {0};
    struct err err;
    tstamp ts;

    (void)state;
    for (size_t i = 0; i < N * WORLD_NODES; i++) {
        keys[i][0] = (char)('a' + i);
        t[i] = begin_weak(i / N);
        must(txn_name(t[i], &ids[i], &err), &err);
        assert_int_equal(put_str(t[i], keys[i], "1"), ST_OK);
        if (i % N == OPEN || i % N == ABORTED_AFTER)
            lock(t[i], keys[i]);
        if (i % N != OPEN)
            assert_int_equal(txn_outcome(t[i]->s, ids[i], NULL, &ts, &err), ST_ABORT);
        if (i % N == ABORTED_BEFORE)
            assert_int_equal(txn_lock_key(t[i], bytes_str(keys[i]), TXN_LOCK_EXCLUSIVE, &err),
                             ST_ABORT);
    }
    pause_s(TABLET_OUTCOME_RETENTION_S + 2 * TABLET_OUTCOME_SLACK_S);
    (void)put_surely(world_space(&w, 0), "z", "the log's time advances");
    assert_row("z", "the log's time advances");
    for (size_t i = 0; i < N * WORLD_NODES; i++) {
        if (i % N == ABORTED_LONG_BEFORE) /* the leader may remember that it has ended */
            (void)get_str(t[i], keys[i], TXN_LOCK_EXCLUSIVE, (char[8]){0}, 8);
        if (i % N == OPEN)
            assert_commits_as(t[i], ids[i]);
        else
            assert_int_equal(commit(t[i], NULL, &err), ST_ABORT);
    }
}

/* Sets *arg to the duration of the only lock wait. */
static bool shows_a_wait(void *arg)
{
    struct txn_shown_lock *locks;
    bool found = false;
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    (void)txn_show_locks(world_space(&w, world_leader(&w)), 8, &mem, &locks, &n);
    for (size_t i = 0; i < n && !found; i++) {
        found = locks[i].waits;
        *(int64_t *)arg = locks[i].for_ns;
    }
    arena_fini(&mem);
    return found;
}

static void duration_of_a_wait_outlasts_the_leader(void **state)
{
    struct txn *holder = begin_weak(0), *t = begin_weak(1);
    int64_t before_ns, after_ns;
    pthread_t waiter;

    (void)state;
    lock(holder, "z");
    assert_int_equal(pthread_create(&waiter, NULL, lock_z, t), 0);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        pause_s(3);
        world_wait(shows_a_wait, &before_ns, "the old leader shows the wait");
        move_leader("z");
        pause_s(1);
        world_wait(shows_a_wait, &after_ns, "the new leader shows the wait");
        assert_true(after_ns > before_ns);
    }
    txn_free(holder);
    assert_int_equal(pthread_join(waiter, NULL), 0);
    txn_free(t);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, calm_world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(locks_follow_splits_and_transfers),
        WORLD_TEST(locks_follow_a_split_of_the_new_tablet),
        WORLD_TEST(rollback_reaches_tablets_that_the_gateway_never_knew),
        WORLD_TEST(carried_locks_of_a_wounded_transaction_end_with_the_term),
        WORLD_TEST(range_lock_is_divided),
        WORLD_TEST(commit_fails_if_the_new_tablet_has_lost_the_locks),
        WORLD_TEST(distributed_commit_outwaits_a_reader),
        WORLD_TEST(own_query_for_the_outcome_keeps_the_locks),
        WORLD_TEST(participant_of_a_merged_tablet_leaves_the_locks_alone),
        WORLD_TEST(retried_participant_of_a_merged_tablet_is_refused),
        WORLD_TEST(commit_asks_for_the_route_of_a_frozen_tablet),
        WORLD_TEST(misrouted_request_leaves_the_locks_alone),
        WORLD_TEST(retry_can_lock_where_a_participant_without_locks_was_aborted),
        WORLD_TEST(transfer_waits_for_a_participant_that_may_be_retried),
        WORLD_TEST(probes_follow_a_wait_into_the_new_tablet),
        WORLD_TEST(long_wait_is_no_deadlock),
        WORLD_TEST(report_of_a_wait_reaches_carried_locks),
        WORLD_TEST(commit_asks_for_a_route_that_proved_stale),
        WORLD_TEST(participant_does_not_wait_for_its_own_transaction),
        WORLD_TEST(known_id_outlasts_a_split_of_its_writes),
        WORLD_TEST(first_lock_guards_an_earlier_id),
        WORLD_TEST(duration_of_a_wait_outlasts_the_leader),
        WORLD_TEST(merged_tablet_refuses_the_vote_of_its_writer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
