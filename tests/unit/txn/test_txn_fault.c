#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn/admin/drain.h"
#include "txn/rpc/wire.h"
#include "txn_committing.h"
#include "txn_fixture.h"

/* Nodes that go, clocks with a wide bound, messages that are slow. Each test has a world of its own. */

static int open_world(void **state)
{
    (void)state;
    world_open(&w, 200 * NS_PER_US);
    return 0;
}

static int open_wide_world(void **state)
{
    (void)state;
    world_open(&w, 50 * (int64_t)NS_PER_MS);
    return 0;
}

/* Commit wait: 50 ms on either side of the clock. */
static void commit_wide_bound_waits_it_out(void **state)
{
    size_t leader = world_leader(&w);
    struct err err;

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn_space *s = world_space(&w, (leader + i) % WORLD_NODES);
        struct txn *t;
        int64_t began = mono_now(), took;
        tstamp ts = put_surely(s, "wide", "x");
        tstamp later;

        took = mono_now() - began;
        assert_true(tt_after(w.tt, ts)); /* the commit is in the past of every clock */
        assert_true(took > 90 * (int64_t)NS_PER_MS);
        assert_true(took < 5 * (int64_t)NS_PER_S);
        t = begin_ro(world_space(&w, (leader + i + 1) % WORLD_NODES), 0);
        assert_true(txn_read_ts(t) > ts);
        assert_reads(t, "wide", TXN_LOCK_NONE, "x");
        txn_free(t);
        later = put_surely(world_space(&w, (leader + i + 1) % WORLD_NODES), "wide.other", "y");
        assert_true(later > ts);
        (void)err;
    }
}

struct applied {
    struct txn_space *s;
    tstamp above;
};

static bool has_applied_more(void *arg)
{
    struct applied *a = arg;

    return tablet_applied_ts(group_tablet(leader_group(a->s->system))) > a->above;
}

/* A replica has a version before its time has surely passed: the answer waits for it. */
static void answer_fresh_version_waits_for_its_time(void **state)
{
    struct applied a = {.s = world_space(&w, world_leader(&w))};
    struct committing c;
    struct txn *t;
    struct err err;

    (void)state;
    put_surely(a.s, "fresh", "old");
    must(txn_stable_ts(a.s, &a.above, &err), &err);
    world_wait(has_applied_more, &a, "it has applied what came before");
    a.above = tablet_applied_ts(group_tablet(leader_group(a.s->system)));
    t = begin_rw(a.s);
    assert_int_equal(put_str(t, "fresh", "new"), ST_OK);
    start_commit(&c, t);
    world_wait(has_applied_more, &a, "it has applied the commit");
    t = begin_ro(a.s, tablet_applied_ts(group_tablet(leader_group(a.s->system))));
    assert_reads(t, "fresh", TXN_LOCK_NONE, "new");
    must(txn_answer(t, &err), &err); /* 100 ms to wait, unless this thread was held up */
    assert_true(tt_after(w.tt, t->seen.newest));
    txn_free(t);
    pthread_join(c.thread, NULL);
    assert_int_equal(c.st, ST_OK);
    txn_free(c.t);
}

static void assert_scan_finds(struct txn *t, const char *key, const char *want)
{
    char end[32], got[64] = "-";
    struct txn_scan *sc;
    struct bytes k, v;
    struct err err;

    (void)snprintf(end, sizeof end, "%s!", key);
    must(txn_scan_open(t,
                       &(struct txn_scan_options){.start = bytes_str(key), .end = bytes_str(end)},
                       &sc, &err),
         &err);
    if (txn_scan_next(sc, &k, &v, &err) == ST_OK)
        (void)snprintf(got, sizeof got, "%.*s", (int)v.len, (const char *)v.ptr);
    txn_scan_close(sc);
    assert_string_equal(got, want);
}

static void assert_gets_find(struct txn *t, const char *key, const char *want)
{
    struct mvcc_item items[] = {{.key = bytes_str("a")}, {.key = bytes_str(key)}};
    struct arena mem;
    size_t n;
    struct err err;

    arena_init(&mem, 0);
    must(txn_get_many(t, items, 2, TXN_LOCK_NONE, &mem, &n, &err), &err);
    assert_int_equal(n, 2);
    assert_false(items[0].found);
    assert_int_equal(items[1].found, strcmp(want, "-") != 0);
    if (items[1].found)
        assert_true(bytes_eq(items[1].value, bytes_str(want)));
    arena_fini(&mem);
}

/* The ways to read one key. */
enum way { WAY_GET, WAY_GETS, WAY_SCAN, WAYS };

static void assert_finds(struct txn *t, enum way way, const char *key, const char *want)
{
    if (way == WAY_SCAN)
        assert_scan_finds(t, key, want);
    else if (way == WAY_GETS)
        assert_gets_find(t, key, want);
    else
        assert_reads(t, key, TXN_LOCK_NONE, want);
}

/* Somebody who lets a leader be heard again once a reader waits there. */
struct healing {
    pthread_t thread;
    struct world_node *leader;
    int64_t waits; /* of readers, before */
    bool seen;
};

static int64_t read_waits(struct world_node *n)
{
    return metric_get(metrics_counter(n->metrics, "meridian_txn_read_waits_total", ""));
}

static void *heal_thread(void *arg)
{
    struct healing *h = arg;
    struct rpc_fault none = {0};
    int64_t until = mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S;

    while (!(h->seen = read_waits(h->leader) > h->waits) && mono_now() < until)
        mono_sleep_until(mono_now() + NS_PER_MS);
    rpc_set_fault(h->leader->rpc, 0, &none);
    return NULL;
}

/* A write that is proposed and not chosen yet: a read above it waits for its end. */
static void read_pending(enum way way)
{
    size_t leader = world_leader(&w);
    struct txn_space *s = world_space(&w, leader);
    struct rpc_fault cut = {.cut = true};
    static struct committing c; /* outlives a failed assertion, as its thread does */
    static struct healing h;    /* likewise */
    struct txn *t = begin_rw(s);

    put_surely(s, "pending", "old");
    world_wait(nothing_in_flight, s->system, "the old value, acknowledged when chosen, is applied");
    assert_int_equal(put_str(t, "pending", "new"), ST_OK);
    rpc_set_fault(w.node[leader].rpc, 0, &cut);
    start_commit(&c, t);
    while (nothing_in_flight(s->system) && !atomic_load(&c.ended))
        continue;
    /* The bound shrinks by some microseconds at each report: only a little later is a reader surely above the write. */
    mono_sleep_until(mono_now() + 2 * (int64_t)NS_PER_MS);
    t = begin_ro(s, 0);
    assert_finds(t, way == WAY_SCAN ? WAY_GET : way, "pending.not", "-"); /* it does not wait */
    assert_false(atomic_load(&c.ended));
    h = (struct healing){.leader = &w.node[leader], .waits = read_waits(&w.node[leader])};
    pthread_create(&h.thread, NULL, heal_thread, &h);
    assert_finds(t, way, "pending", "new");
    pthread_join(h.thread, NULL);
    assert_true(h.seen);
    txn_free(t);
    pthread_join(c.thread, NULL);
    assert_int_equal(c.st, ST_OK);
    txn_free(c.t);
}

static void read_pending_write_waits_for_it(void **state)
{
    (void)state;
    read_pending(WAY_GET);
}

static void gets_pending_write_wait_for_it(void **state)
{
    (void)state;
    read_pending(WAY_GETS);
}

static void scan_pending_write_waits_for_it(void **state)
{
    (void)state;
    read_pending(WAY_SCAN);
}

/* A timestamp ahead of this clock, as another node's may be: what was read at it stays so. */
static void read_ahead_holds_writers_above_it(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        for (enum way way = 0; way < WAYS; way++) {
            tstamp ahead = tt_now(w.tt).latest + 40 * (int64_t)NS_PER_MS;
            struct txn *t = begin_ro(world_space(&w, i), ahead);
            char key[16];

            (void)snprintf(key, sizeof key, "ahead%zu.%d", i, (int)way);
            assert_finds(t, way, key, "-");
            assert_true(put_surely(world_space(&w, i), key, "x") > ahead);
            assert_finds(t, (way + 1) % WAYS, key, "-");
            txn_free(t);
        }
    }
}

/* The leader goes while transactions hold locks: they are over; a commit that was acknowledged stays. */
static void leader_lost_open_transactions_are_aborted(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn *reads = begin_rw(world_space(&w, other)),
               *writes = begin_rw(world_space(&w, other)),
               *blind = begin_rw(world_space(&w, other));
    struct err err;
    char got[300];
    tstamp ts, again;

    (void)state;
    ts = put_surely(world_space(&w, other), "kept", "1");
    assert_reads(reads, "kept", TXN_LOCK_SHARED, "1");
    assert_reads(writes, "other", TXN_LOCK_EXCLUSIVE, "-");
    assert_int_equal(put_str(writes, "other", "x"), ST_OK);
    assert_int_equal(put_str(blind, "blind", "x"), ST_OK);
    world_crash(&w, leader);
    assert_int_equal(get_str(reads, "kept", TXN_LOCK_SHARED, got, sizeof got), ST_ABORT);
    assert_memory_equal(got, SQLSTATE_SERIALIZATION_FAILURE, 5);
    assert_int_equal(txn_commit_wait(writes, &ts, &err), ST_ABORT);
    must(txn_commit_wait(blind, &again, &err), &err); /* it held nothing that could be lost */
    assert_true(again > ts);
    txn_free(reads);
    txn_free(writes);
    txn_free(blind);
    reads = begin_rw(world_space(&w, other));
    assert_reads(reads, "kept", TXN_LOCK_SHARED, "1");
    assert_reads(reads, "other", TXN_LOCK_SHARED, "-");
    assert_reads(reads, "blind", TXN_LOCK_SHARED, "x");
    txn_free(reads);
}

/* A gateway whose clock is ahead reads in the leader's future: it waits for that itself, and no writer does. */
static void read_ahead_waits_and_delays_no_writer(void **state)
{
    const int64_t ahead = 400 * (int64_t)NS_PER_MS;
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    tstamp far = tt_now(w.tt).latest + ahead;
    struct txn *t = begin_ro(world_space(&w, other), far);
    tstamp ts;

    (void)state;
    assert_reads(t, "ahead", TXN_LOCK_NONE, "-");
    assert_true(tt_now(w.tt).latest > far - ahead / 4);
    /* The mark that it left at its timestamp is no more than that. */
    ts = put_surely(world_space(&w, leader), "ahead", "x");
    assert_true(ts > far);
    assert_true(ts < tt_now(w.tt).latest + ahead / 4);
    txn_free(t);
}

/* The process of a gateway is gone: nobody waits for its locks as long as for a silent one. */
static void gateway_lost_its_locks_are_given_up(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn *held = begin_rw(world_space(&w, other)), *t;
    int64_t began;
    struct err err;

    (void)state;
    assert_reads(held, "left", TXN_LOCK_EXCLUSIVE, "-");
    /* As a process that dies: it says nothing any more. */
    txn_unlist(&held->part);
    held->part.at = 0;
    txn_free(held);
    world_crash(&w, other);
    began = mono_now();
    t = begin_rw(world_space(&w, leader));
    assert_reads(t, "left", TXN_LOCK_EXCLUSIVE, "-");
    assert_true(mono_now() - began < TXN_IDLE_TIMEOUT_S * (int64_t)NS_PER_S);
    must(commit(t, NULL, &err), &err);
}

/* The message that a transaction is over is lost, and its gateway lives on: it is said again. */
static void rollback_lost_is_said_again(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct rpc_fault cut = {.cut = true}, none = {0};
    struct txn *held = begin_rw(world_space(&w, other)), *t;
    int64_t began;
    struct err err;

    (void)state;
    assert_reads(held, "unsaid", TXN_LOCK_EXCLUSIVE, "-");
    rpc_set_fault(w.node[other].rpc, w.node[leader].id, &cut);
    txn_free(held);
    began = mono_now();
    mono_sleep_until(began + 50 * NS_PER_MS);
    rpc_set_fault(w.node[other].rpc, w.node[leader].id, &none);
    t = begin_rw(world_space(&w, leader));
    assert_reads(t, "unsaid", TXN_LOCK_EXCLUSIVE, "-");
    assert_true(mono_now() - began < TXN_IDLE_TIMEOUT_S * (int64_t)NS_PER_S / 2);
    must(commit(t, NULL, &err), &err);
}

static void gateway_restarted_its_locks_are_given_up(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn *held = begin_rw(world_space(&w, other)), *t;
    struct err err;
    int64_t began;

    (void)state;
    assert_reads(held, "left", TXN_LOCK_EXCLUSIVE, "-");
    txn_unlist(&held->part);
    held->part.at = 0;
    txn_free(held);
    world_crash(&w, other);
    world_start(&w, other);
    began = mono_now();
    t = begin_rw(world_space(&w, other));
    assert_reads(t, "left", TXN_LOCK_EXCLUSIVE, "-");
    assert_true(mono_now() - began < TXN_IDLE_TIMEOUT_S * (int64_t)NS_PER_S);
    must(commit(t, NULL, &err), &err);
    (void)leader;
}

/* Leaves a lock on "x" behind, as a process that dies does. */
static void leak_lock(size_t gateway)
{
    struct txn *held = begin_rw(world_space(&w, gateway));

    assert_reads(held, "x", TXN_LOCK_EXCLUSIVE, "-");
    txn_unlist(&held->part);
    held->part.at = 0;
    txn_free(held);
}

static void assert_released_before_expiry(size_t node)
{
    struct txn *t = begin_rw(world_space(&w, node));

    txn_set_lock_timeout(t, TXN_IDLE_TIMEOUT_S * (int64_t)NS_PER_S / 2);
    assert_reads(t, "x", TXN_LOCK_EXCLUSIVE, "-");
    txn_free(t);
}

/* Gives "x" a tablet of its own, which `leader` leads like the catalog's. Returns it there. */
static struct group *split_off_x(size_t leader)
{
    struct txn_space *s = world_space(&w, leader);
    struct err err;

    must(txn_split(s, bytes_str("m"), false, NULL, &err), &err);
    assert_released_before_expiry(leader); /* the new tablet has a leader */
    return store_group_at(s->o.store, bytes_str("x"));
}

static void transfer(struct group *g, size_t to)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    struct err err;

    must(members_lead(g, w.node[to].id, &how, &err), &err);
}

/* As after a restart of that node. */
static void forget_gateways(size_t node)
{
    struct service *service = &world_space(&w, node)->service;

    for (size_t i = 0; i < SERVICE_SHARDS; i++) {
        pthread_mutex_lock(&service->shards[i].mu);
        service->shards[i].n_gateways = 0;
        pthread_mutex_unlock(&service->shards[i].mu);
    }
}

/* The new leader knows of the gateway only by the locks that came with the transfer. */
static void gateway_lost_after_a_transfer_its_locks_are_given_up(void **state)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES,
           next = (leader + 2) % WORLD_NODES;
    struct group *g = split_off_x(leader);

    (void)state;
    leak_lock(gateway);
    forget_gateways(next);
    transfer(g, next);
    world_crash(&w, gateway);
    assert_released_before_expiry(next);
}

/* The gateway is back before it is missed, and has no request for that leader. */
static void gateway_restarted_tells_the_leaders_of_all_tablets(void **state)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES,
           next = (leader + 2) % WORLD_NODES;

    (void)state;
    transfer(split_off_x(leader), next);
    leak_lock(gateway);
    world_crash(&w, gateway);
    world_start(&w, gateway);
    assert_released_before_expiry(next);
}

struct release_call {
    atomic_bool answered;
    enum status st;
};

static void on_release_answer(void *arg, enum status st, struct bytes payload,
                              const struct err *err)
{
    struct release_call *call = arg;

    (void)payload;
    (void)err;
    call->st = st;
    atomic_store(&call->answered, true);
}

static bool is_answered(void *arg)
{
    return atomic_load(&((struct release_call *)arg)->answered);
}

/* Sends the release of t's locks to that node. ST_OK: the gateway need not repeat it. */
static enum status release_at(struct txn *t, size_t node)
{
    struct release_call call = {0};
    struct buf b = {0};

    wire_put_ids_begin(&b);
    buf_put_u64(&b, t->part.group);
    wire_put_id(&b, t->ref.id);
    space_call(t->s, w.node[node].id, RPC_CONSENSUS, WIRE_ROLLBACK, buf_bytes(&b),
               mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S,
               (struct rpc_done){on_release_answer, &call});
    buf_fini(&b);
    world_wait(is_answered, &call, "the answer to a release");
    return call.st;
}

/* A former leader forwards a release, but one that is stopping may not get to it. */
static void stopping_node_leaves_a_release_to_the_gateway(void **state)
{
    size_t former = world_leader(&w);
    struct txn *t = begin_rw(world_space(&w, (former + 1) % WORLD_NODES));
    struct group *g = split_off_x(former);

    (void)state;
    assert_reads(t, "x", TXN_LOCK_EXCLUSIVE, "-");
    transfer(g, (former + 2) % WORLD_NODES);
    assert_int_equal(release_at(t, former), ST_OK);
    assert_released_before_expiry(former);
    (void)txn_space_drain(world_space(&w, former), mono_now());
    assert_int_equal(release_at(t, former), ST_RETRY);
    txn_free(t);
}

/* Ends the isolation of a gateway once it has called every node in vain. */
static void *reconnect_thread(void *arg)
{
    struct world_node *gateway = arg;
    struct rpc_fault none = {0};

    while (metric_get(gateway->space->m_remote) < 2 * WORLD_NODES)
        mono_sleep_until(mono_now() + NS_PER_MS);
    rpc_set_fault(gateway->rpc, 0, &none);
    return NULL;
}

static bool has_sent_all_rollbacks(void *arg)
{
    struct txn_space *s = arg;
    bool sent;

    pthread_mutex_lock(&s->mu);
    sent = s->n_releases == 0;
    pthread_mutex_unlock(&s->mu);
    return sent;
}

/* A gateway that knows no leader tries all nodes in vain, then reaches the leader. The failed calls
 * must not cost the transaction its locks. */
static void search_for_the_leader_does_not_abort_the_transaction(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    size_t third = (leader + 2) % WORLD_NODES;
    struct rpc_fault cut = {.cut = true}, none = {0};
    pthread_t thread;
    struct txn *t;
    struct err err;

    (void)state;
    world_crash(&w, other);
    rpc_set_fault(w.node[leader].rpc, w.node[other].id, &cut);
    rpc_set_fault(w.node[third].rpc, w.node[other].id, &cut);
    world_start(&w, other);
    rpc_set_fault(w.node[other].rpc, 0, &cut);
    rpc_set_fault(w.node[leader].rpc, w.node[other].id, &none);
    rpc_set_fault(w.node[third].rpc, w.node[other].id, &none);
    pthread_create(&thread, NULL, reconnect_thread, &w.node[other]);
    t = begin_rw(world_space(&w, other));
    assert_reads(t, "searched", TXN_LOCK_EXCLUSIVE, "-");
    pthread_join(thread, NULL);
    world_wait(has_sent_all_rollbacks, world_space(&w, other), "no rollback is in flight");
    assert_int_equal(put_str(t, "searched", "x"), ST_OK);
    must(commit(t, NULL, &err), &err);
}

static bool has_called(void *arg)
{
    const struct txn_space *s = arg;

    return metric_get(s->m_remote) > 0;
}

/* A gateway sends its commit to a follower, and hears of the leader before the refusal arrives. */
static void blind_commit_survives_learning_the_leader(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    size_t third = (leader + 2) % WORLD_NODES;
    struct rpc_fault slow = {.delay_ns = 150 * (int64_t)NS_PER_MS};
    struct txn_space *s = world_space(&w, other);
    struct route hint = routes_of(leader_group(s->system));
    struct txn *t = begin_rw(s);
    struct committing c;

    (void)state;
    hint.range.generation++; /* so that it overrides what the gateway's replica knows */
    hint.leader = w.node[third].id;
    routes_learn(&s->routes, &hint);
    rpc_set_fault(w.node[third].rpc, w.node[other].id, &slow);
    assert_int_equal(put_str(t, "guessed", "x"), ST_OK);
    start_commit(&c, t);
    world_wait(has_called, s, "the commit is sent");
    hint.leader = w.node[leader].id;
    routes_learn(&s->routes, &hint);
    pthread_join(c.thread, NULL);
    must(c.st, &c.err);
    txn_free(t);
}

/* A clean stop hands over; what runs meanwhile ends in good order. */
static void leader_stopped_others_go_on(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;

    (void)state;
    put_surely(world_space(&w, leader), "handed", "1");
    world_stop(&w, leader);
    put_surely(world_space(&w, other), "handed", "2");
    world_start(&w, leader);
    put_surely(world_space(&w, leader), "handed", "3");
}

static void no_majority_operations_end_in_time(void **state)
{
    size_t leader = world_leader(&w);
    struct rpc_fault cut = {.cut = true};
    struct committing c;
    struct txn *t;
    struct err err;
    char got[300];
    int64_t began;

    (void)state;
    put_surely(world_space(&w, leader), "alone", "1");
    world_wait(nothing_in_flight, world_space(&w, leader)->system, "it is applied");
    began = mono_now();
    world_space(&w, leader)->o.op_timeout_ns = 3 * (int64_t)NS_PER_S;
    t = begin_rw(world_space(&w, leader));
    assert_int_equal(put_str(t, "alone", "2"), ST_OK);
    /* It is proposed while there is a lease; then nobody is there. Its deadline does not make it doubtful any earlier. */
    rpc_set_fault(w.node[leader].rpc, 0, &cut);
    txn_set_deadline(t, began + 200 * (int64_t)NS_PER_MS);
    start_commit(&c, t);
    while (nothing_in_flight(world_space(&w, leader)->system) && !atomic_load(&c.ended))
        continue;
    for (size_t i = 1; i < WORLD_NODES; i++)
        world_crash(&w, (leader + i) % WORLD_NODES);
    pthread_join(c.thread, NULL);
    assert_int_equal(c.st, ST_UNKNOWN);
    assert_string_equal(c.err.sqlstate, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN);
    assert_true(mono_now() - began > 3 * (int64_t)NS_PER_S);
    assert_true(mono_now() - began < 7 * (int64_t)NS_PER_S);
    txn_free(t);
    must(txn_begin(world_space(&w, leader),
                   &(struct txn_options){.mode = TXN_READ_ONLY,
                                         .deadline_mono_ns = mono_now() + NS_PER_S},
                   &t, &err),
         &err);
    assert_int_equal(get_str(t, "alone", TXN_LOCK_NONE, got, sizeof got), ST_RETRY);
    txn_free(t);
}

/* Which nodes there is no connection to is no matter of the client's own connection. */
static void read_without_a_leader_says_that_it_may_be_tried_again(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct arena mem;
    struct bytes value;
    struct txn *t;
    struct err err;

    (void)state;
    put_surely(world_space(&w, other), "alone", "1");
    world_crash(&w, leader);
    world_crash(&w, (leader + 2) % WORLD_NODES);
    must(txn_begin(world_space(&w, other),
                   &(struct txn_options){.mode = TXN_READ_ONLY,
                                         .deadline_mono_ns = mono_now() + 4 * (int64_t)NS_PER_S},
                   &t, &err),
         &err);
    arena_init(&mem, 0);
    assert_int_equal(txn_get(t, bytes_str("alone"), TXN_LOCK_NONE, &mem, &value, NULL, &err),
                     ST_RETRY);
    assert_string_equal(err.sqlstate, SQLSTATE_CANNOT_CONNECT_NOW);
    arena_fini(&mem);
    txn_free(t);
}

static void wake_nobody(void *arg)
{
    (void)arg;
}

/* The end of a transaction may overtake its first call. Nobody would ever give back what that locks. */
static void call_after_rollback_locks_nothing(void **state)
{
    size_t at = world_leader(&w);
    struct leader *l = world_space(&w, at)->system;
    node_id gateway = w.node[(at + 1) % WORLD_NODES].space->o.node;
    struct leader_ref gone = {
        .id = {1, gateway, 7}, .age = 1, .gateway = gateway, .schema_from = -1};
    struct leader_ref next = {
        .id = {1, gateway, 8}, .age = 1, .gateway = gateway, .schema_from = -1};
    struct leader_wait wait = {.wake = wake_nobody};
    struct bytes key = bytes_of("k", 1);
    struct err err;

    (void)state;
    leader_rollback(l, gone.id);
    assert_int_equal(leader_lock(l, &gone, key, bytes_of(NULL, 0), LOCK_EXCLUSIVE, &wait, &err),
                     ST_ABORT);
    assert_int_equal(leader_lock(l, &next, key, bytes_of(NULL, 0), LOCK_EXCLUSIVE, &wait, &err),
                     ST_OK);
    assert_false(wait.parked);
    leader_rollback(l, next.id);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, open_world, world_down)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commit_wide_bound_waits_it_out, open_wide_world,
                                        world_down),
        cmocka_unit_test_setup_teardown(answer_fresh_version_waits_for_its_time, open_wide_world,
                                        world_down),
        WORLD_TEST(read_pending_write_waits_for_it),
        WORLD_TEST(gets_pending_write_wait_for_it),
        WORLD_TEST(scan_pending_write_waits_for_it),
        WORLD_TEST(read_ahead_holds_writers_above_it),
        WORLD_TEST(leader_lost_open_transactions_are_aborted),
        WORLD_TEST(read_ahead_waits_and_delays_no_writer),
        WORLD_TEST(gateway_lost_its_locks_are_given_up),
        WORLD_TEST(rollback_lost_is_said_again),
        WORLD_TEST(call_after_rollback_locks_nothing),
        WORLD_TEST(gateway_restarted_its_locks_are_given_up),
        WORLD_TEST(gateway_lost_after_a_transfer_its_locks_are_given_up),
        WORLD_TEST(gateway_restarted_tells_the_leaders_of_all_tablets),
        WORLD_TEST(stopping_node_leaves_a_release_to_the_gateway),
        WORLD_TEST(search_for_the_leader_does_not_abort_the_transaction),
        WORLD_TEST(blind_commit_survives_learning_the_leader),
        WORLD_TEST(leader_stopped_others_go_on),
        WORLD_TEST(no_majority_operations_end_in_time),
        WORLD_TEST(read_without_a_leader_says_that_it_may_be_tried_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
