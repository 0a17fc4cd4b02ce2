#include "txn/range/leader_int.h"

#include "txn_committing.h"
#include "txn_fixture.h"

/*
 * Locks that are handed on before their commit is chosen (T11). The leader is cut off, so that nothing it proposes is chosen until
 * it is heard again, or until its lease has lapsed and another one leads.
 */

enum { STEPS = 9 };

static struct txn_space *s; /* the leader's node */
static const struct rpc_fault cut = {.cut = true}, heard = {0};

static int open_world(void **state)
{
    (void)state;
    world_open_on(&w, 6 * (int64_t)NS_PER_S, 200 * NS_PER_US, false);
    s = world_space(&w, world_leader(&w));
    return 0;
}

static int open_hasty_world(void **state)
{
    (void)state;
    world_open_on(&w, 2 * (int64_t)NS_PER_S, 200 * NS_PER_US, false);
    s = world_space(&w, world_leader(&w));
    return 0;
}

static void set_fault(const struct rpc_fault *fault)
{
    rpc_set_fault(w.node[s->o.node - 1].rpc, 0, fault);
}

/* A commit that is left to itself. */
struct step {
    struct txn *t;
    _Atomic int committed, lost;
    enum status st;
    tstamp ts;
};

static void on_told(void *arg, bool committed)
{
    struct step *step = arg;

    atomic_fetch_add(committed ? &step->committed : &step->lost, 1);
}

static void leave(struct step *step, struct txn *t)
{
    step->t = t;
    assert_true(txn_commit_leave(t, (struct txn_told){on_told, step}));
}

static void put_and_leave(struct step *step, const char *key, const char *value)
{
    struct txn *t = begin_rw(s);

    assert_int_equal(put_str(t, key, value), ST_OK);
    leave(step, t);
}

static enum status end(struct step *step)
{
    struct err err;

    step->st = txn_commit_wait(step->t, &step->ts, &err);
    if (step->st != ST_OK && step->st != ST_ABORT)
        fail_msg("%s %s", status_name(step->st), err.msg);
    txn_free(step->t);
    return step->st;
}

/* Something that has to wait, on a thread of its own. */
struct waiting {
    pthread_t thread;
    struct txn *t;
    enum { ANSWERS, COMMITS, READS, READS_MANY, SCANS } what;
    enum txn_lock lock;
    const char *key;
    char got[64];
    enum status st;
    struct err err;
    atomic_bool ended;
};

static enum status read_many(struct waiting *x, struct arena *mem)
{
    struct mvcc_item item = {.key = bytes_str(x->key)};
    size_t n;
    enum status st = txn_get_many(x->t, &item, 1, x->lock, mem, &n, &x->err);

    if (st == ST_OK)
        (void)snprintf(x->got, sizeof x->got, "%.*s", (int)item.value.len,
                       (const char *)item.value.ptr);
    return st;
}

static enum status scan(struct waiting *x)
{
    struct txn_scan_options o = {.start = bytes_str(x->key), .lock = x->lock};
    struct txn_scan *sc;
    struct bytes k, v;
    enum status st = txn_scan_open(x->t, &o, &sc, &x->err);

    if (st != ST_OK)
        return st;
    st = txn_scan_next(sc, &k, &v, &x->err);
    if (st == ST_OK)
        (void)snprintf(x->got, sizeof x->got, "%.*s", (int)v.len, (const char *)v.ptr);
    txn_scan_close(sc);
    return st;
}

static void *wait_main(void *arg)
{
    struct waiting *x = arg;
    struct arena mem;

    arena_init(&mem, 0);
    switch (x->what) {
    case ANSWERS:
        x->st = txn_answer(x->t, &x->err);
        break;
    case COMMITS:
        x->st = txn_commit_wait(x->t, NULL, &x->err);
        break;
    case READS:
        x->st = get_str(x->t, x->key, x->lock, x->got, sizeof x->got);
        break;
    case READS_MANY:
        x->st = read_many(x, &mem);
        break;
    case SCANS:
        x->st = scan(x);
        break;
    }
    arena_fini(&mem);
    atomic_store(&x->ended, true);
    return NULL;
}

static void start(struct waiting *x)
{
    pthread_create(&x->thread, NULL, wait_main, x);
}

/* Is there somebody parked until something has happened, or who has ended in spite of all? */
static bool is_parked(void *arg)
{
    struct waiting *x = arg;
    struct leader *l = s->system;
    struct leader_stats stats;
    bool parked;

    leader_stats(l, &stats);
    leader_lock_mu(l);
    parked = l->events != NULL || stats.locks.waiting > 0;
    leader_unlock_mu(l);
    return parked || atomic_load(&x->ended);
}

static void put_first(const char *key, const char *value)
{
    put_surely(s, key, value);
    world_wait(nothing_in_flight, s->system, "the first value is applied");
}

/* Each reads what the one before has written, while none of them is chosen. */
static void chain(struct step *steps, int from, int to)
{
    for (int i = from; i < to; i++) {
        struct txn *t = begin_rw(s);
        char want[16], value[16];

        (void)snprintf(want, sizeof want, "%d", i);
        (void)snprintf(value, sizeof value, "%d", i + 1);
        assert_reads(t, "chain", TXN_LOCK_EXCLUSIVE, want);
        assert_int_equal(put_str(t, "chain", value), ST_OK);
        leave(&steps[i], t);
    }
}

static void chain_is_chosen_in_order(void **state)
{
    struct step steps[3] = {0};
    struct txn *t;

    (void)state;
    put_first("chain", "0");
    set_fault(&cut);
    chain(steps, 0, 3);
    for (int i = 0; i < 3; i++)
        assert_int_equal(steps[i].committed + steps[i].lost, 0);
    set_fault(&heard);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(end(&steps[i]), ST_OK);
        assert_true(i == 0 || steps[i].ts > steps[i - 1].ts);
        t = begin_ro(s, steps[i].ts);
        assert_reads(t, "chain", TXN_LOCK_NONE, (const char *[]){"1", "2", "3"}[i]);
        txn_free(t);
        t = begin_ro(s, steps[i].ts - 1);
        assert_reads(t, "chain", TXN_LOCK_NONE, (const char *[]){"0", "1", "2"}[i]);
        txn_free(t);
    }
}

/* Nobody else hears of a value before it is chosen: neither from a read, nor from a commit that has written nothing. */
static void handed_value_leaves_when_it_is_chosen(void **state)
{
    (void)state;
    put_first("handed", "old");
    for (int commits = 0; commits < 2; commits++) {
        struct step first = {0};
        struct waiting x = {.what = commits ? COMMITS : ANSWERS};
        const char *value = commits ? "newer" : "new";

        set_fault(&cut);
        put_and_leave(&first, "handed", value);
        x.t = begin_rw(s);
        assert_reads(x.t, "handed", TXN_LOCK_SHARED, value);
        assert_true(x.t->part.rests != 0 && x.t->seen.newest == x.t->part.rests);
        start(&x);
        world_wait(is_parked, &x, "the answer waits");
        assert_false(atomic_load(&x.ended));
        assert_int_equal(first.committed + first.lost, 0);
        set_fault(&heard);
        pthread_join(x.thread, NULL);
        must(x.st, &x.err);
        txn_free(x.t);
        assert_int_equal(end(&first), ST_OK);
    }
}

static void handed_tombstone_is_no_value(void **state)
{
    struct step first = {0};
    struct txn *t;
    struct err err;

    (void)state;
    put_first("gone", "old");
    set_fault(&cut);
    t = begin_rw(s);
    must(txn_delete(t, bytes_str("gone"), &err), &err);
    leave(&first, t);
    t = begin_rw(s);
    assert_reads(t, "gone", TXN_LOCK_EXCLUSIVE, "-");
    set_fault(&heard);
    must(txn_answer(t, &err), &err);
    txn_free(t);
    assert_int_equal(end(&first), ST_OK);
}

/* Many keys and ranges are read from the engine: their readers wait until it has them. */
static void handed_locks_of_many_wait_for_the_engine(void **state)
{
    (void)state;
    put_first("many", "old");
    for (int scans = 0; scans < 2; scans++) {
        struct step first = {0};
        struct waiting x = {.what = scans ? SCANS : READS_MANY,
                            .lock = TXN_LOCK_EXCLUSIVE,
                            .key = "many",
                            .t = begin_rw(s)};
        const char *value = scans ? "newer" : "new";

        set_fault(&cut);
        put_and_leave(&first, "many", value);
        start(&x);
        mono_sleep_until(mono_now() + 20 * (int64_t)NS_PER_MS); /* time to do it wrong */
        assert_false(atomic_load(&x.ended));
        set_fault(&heard);
        pthread_join(x.thread, NULL);
        must(x.st, &x.err);
        assert_string_equal(x.got, value);
        txn_free(x.t);
        assert_int_equal(end(&first), ST_OK);
    }
}

static bool one_waits(void *arg);

/* A schema change, and a commit that takes long to look through, keep what they have locked until they are applied. */
static void some_commits_keep_their_locks(void **state)
{
    static const char filler[4096] = "";
    struct err err;

    (void)state;
    put_first("kept", "old");
    for (int schema = 0; schema < 2; schema++) {
        struct step first = {0};
        struct txn *t = begin_rw(s);
        struct waiting x = {
            .what = READS, .lock = TXN_LOCK_EXCLUSIVE, .key = "kept", .t = begin_rw(s)};
        const char *value = schema ? "newer" : "new";

        if (schema)
            must(txn_schema_change(t, NULL, &err), &err);
        for (int i = 0; i < 9 && !schema; i++) {
            char key[16];

            (void)snprintf(key, sizeof key, "filler%d", i);
            must(txn_put(t, bytes_str(key), bytes_of(filler, sizeof filler), &err), &err);
        }
        assert_int_equal(put_str(t, "kept", value), ST_OK);
        set_fault(&cut);
        leave(&first, t);
        start(&x);
        world_wait(one_waits, NULL, "the reader waits for the lock");
        assert_false(atomic_load(&x.ended));
        set_fault(&heard);
        pthread_join(x.thread, NULL);
        assert_string_equal(x.got, value);
        txn_free(x.t);
        assert_int_equal(end(&first), ST_OK);
    }
}

static void wake_word(void *arg)
{
    atomic_store((atomic_bool *)arg, true);
}

static bool is_true(void *arg)
{
    return atomic_load((atomic_bool *)arg);
}

static struct leader_ref ref_elsewhere(void)
{
    tstamp now = tt_now(w.tt).latest;
    node_id other = s->o.node % WORLD_NODES + 1;

    return (struct leader_ref){
        .id = {now, other, 1}, .age = now, .gateway = other, .schema_from = -1};
}

/* Another node gets only what is chosen: it cannot ask afterwards. */
static void gateway_elsewhere_gets_what_is_chosen(void **state)
{
    struct step first = {0};
    atomic_bool woken = false;
    struct leader_wait wait = {.wake = wake_word, .arg = &woken};
    struct leader_ref ref = ref_elsewhere();
    struct mvcc_read seen = {0};
    struct bytes value;
    struct arena mem;
    struct err err;
    tstamp ts;

    (void)state;
    arena_init(&mem, 0);
    put_first("elsewhere", "old");
    set_fault(&cut);
    put_and_leave(&first, "elsewhere", "new");
    (void)!leader_locked_get(s->system, &ref, bytes_str("elsewhere"), LOCK_SHARED, &wait, &mem,
                             &value, &ts, &seen, &err);
    assert_true(wait.parked);
    assert_int_equal(first.committed, 0);
    set_fault(&heard);
    assert_int_equal(end(&first), ST_OK);
    for (;;) {
        enum status st;

        world_wait(is_true, &woken, "the reader is woken");
        leader_unpark(s->system, &wait);
        atomic_store(&woken, false);
        st = leader_locked_get(s->system, &ref, bytes_str("elsewhere"), LOCK_SHARED, &wait, &mem,
                               &value, &ts, &seen, &err);
        if (st == ST_OK && !wait.parked)
            break;
        if (st == ST_ABORT) { /* the cut took so long that the gateway counted as lost */
            ref = ref_elsewhere();
            atomic_store(&woken, true);
        }
    }
    assert_true(bytes_eq(value, bytes_str("new")) && ts == first.ts && seen.newest == ts);
    assert_true(ref.rests == 0);
    leader_rollback(s->system, ref.id);
    arena_fini(&mem);
}

static void never_done(void *arg, enum status st, tstamp ts, const struct err *err)
{
    (void)arg;
    (void)st;
    (void)ts;
    (void)err;
    fail();
}

/* The message of a commit comes twice, and finds the locks free that the first one has handed on. */
static void repeated_commit_leaves_no_locks(void **state)
{
    struct step first = {0};
    atomic_bool woken = false;
    struct leader_wait wait = {.wake = wake_word, .arg = &woken};
    struct leader_ref ref = ref_elsewhere();
    struct record_write write = {.key = bytes_str("twice"), .value = bytes_str("new")};
    struct leader_commit c = {.until = TSTAMP_MAX,
                              .fresh = true,
                              .blind = true,
                              .writes = &write,
                              .n_writes = 1,
                              .done = never_done};
    struct leader_stats stats;
    struct err err;

    (void)state;
    put_first("twice", "old");
    set_fault(&cut);
    put_and_leave(&first, "twice", "new");
    c.id = txn_id_of(first.t);
    assert_int_equal(leader_commit(s->system, &ref, &c, &wait, &err), ST_RETRY);
    leader_stats(s->system, &stats);
    assert_true(!wait.parked && stats.locks.held == 0 && stats.txns == 0);
    set_fault(&heard);
    assert_int_equal(end(&first), ST_OK);
}

/* A reader at a timestamp between two commits that are both on their way sees the first. */
static void reader_between_sees_the_first(void **state)
{
    struct step steps[2] = {0};
    struct waiting x = {.what = READS, .key = "chain"};
    tstamp between;

    (void)state;
    put_first("chain", "0");
    set_fault(&cut);
    chain(steps, 0, 1);
    mono_sleep_until(mono_now() + 2 * (int64_t)NS_PER_MS);
    between = tt_now(w.tt).latest;
    x.t = begin_ro(s, between);
    start(&x);
    mono_sleep_until(mono_now() + 2 * (int64_t)NS_PER_MS);
    chain(steps, 1, 2);
    assert_false(atomic_load(&x.ended));
    set_fault(&heard);
    pthread_join(x.thread, NULL);
    assert_string_equal(x.got, "1");
    txn_free(x.t);
    assert_int_equal(end(&steps[0]), ST_OK);
    assert_int_equal(end(&steps[1]), ST_OK);
    assert_true(steps[0].ts <= between && steps[1].ts > between);
}

static size_t n_waiting(void)
{
    struct leader_stats stats;

    leader_stats(s->system, &stats);
    return stats.locks.waiting;
}

static bool one_waits(void *arg)
{
    (void)arg;
    return n_waiting() == 1;
}

static bool two_wait(void *arg)
{
    (void)arg;
    return n_waiting() == 2;
}

/* Of two who wait the first gives up: the lock is handed to the other. */
static void cancelled_waiter_is_passed_over(void **state)
{
    struct step first = {0};
    bool cancel = false;
    struct txn *t;
    struct waiting gives_up = {.what = READS, .lock = TXN_LOCK_EXCLUSIVE, .key = "queue"};
    struct waiting stays = {.what = READS, .lock = TXN_LOCK_EXCLUSIVE, .key = "queue"};
    struct err err;

    (void)state;
    put_first("queue", "0");
    t = begin_rw(s);
    assert_reads(t, "queue", TXN_LOCK_EXCLUSIVE, "0");
    assert_int_equal(put_str(t, "queue", "1"), ST_OK);
    must(txn_begin(s, &(struct txn_options){.mode = TXN_READ_WRITE, .cancel = &cancel}, &gives_up.t,
                   &err),
         &err);
    start(&gives_up);
    world_wait(one_waits, NULL, "one waits");
    stays.t = begin_rw(s);
    start(&stays);
    world_wait(two_wait, NULL, "two wait");
    __atomic_store_n(&cancel, true, __ATOMIC_RELAXED);
    pthread_join(gives_up.thread, NULL);
    assert_string_equal(gives_up.got, SQLSTATE_QUERY_CANCELED);
    set_fault(&cut);
    leave(&first, t);
    pthread_join(stays.thread, NULL); /* though nothing is chosen */
    assert_string_equal(stays.got, "1");
    assert_int_equal(first.committed + first.lost, 0);
    set_fault(&heard);
    assert_int_equal(end(&first), ST_OK);
    txn_free(gives_up.t);
    txn_free(stays.t);
}

/* The client of the first was told that its commit is in doubt; whoever rests on it waits until it is none. */
static void outcome_in_doubt_holds_what_rests_on_it(void **state)
{
    struct step first = {0};
    struct waiting x = {.what = ANSWERS};
    struct txn_id id;
    struct err err;
    tstamp ts;

    (void)state;
    put_first("doubt", "old");
    set_fault(&cut);
    put_and_leave(&first, "doubt", "new");
    id = txn_id_of(first.t);
    s->o.op_timeout_ns = 1;
    assert_int_equal(txn_commit_wait(first.t, NULL, &err), ST_UNKNOWN);
    s->o.op_timeout_ns = w.op_timeout_ns;
    txn_free(first.t);
    x.t = begin_rw(s);
    assert_reads(x.t, "doubt", TXN_LOCK_SHARED, "new");
    start(&x);
    world_wait(is_parked, &x, "the answer waits");
    assert_false(atomic_load(&x.ended));
    set_fault(&heard);
    pthread_join(x.thread, NULL);
    must(x.st, &x.err);
    txn_free(x.t);
    must(txn_outcome(s, id, NULL, &ts, &err), &err);
}

static bool is_lost(void *arg)
{
    struct step *step = arg;

    return step->lost > 0;
}

static bool has_stepped_down(void *leader)
{
    return leader_term(leader) == 0;
}

/*
 * The leader is lost while a chain is on its way. What was in its log before it was cut off may stay, and then with all that it
 * rests on; of the rest nothing does, and whoever read it and has not committed is aborted.
 */
static void leader_lost_in_the_middle_of_a_chain(void **state)
{
    struct step steps[STEPS] = {0};
    struct txn *reads = NULL, *writes, *t;
    size_t other;
    char want[16];
    int n = 0;
    struct err err;

    (void)state;
    put_first("chain", "0");
    chain(steps, 0, STEPS / 3);
    set_fault(&cut);
    chain(steps, STEPS / 3, STEPS);
    writes = begin_rw(s);
    (void)snprintf(want, sizeof want, "%d", STEPS);
    assert_reads(writes, "chain", TXN_LOCK_SHARED, want);
    assert_int_equal(put_str(writes, "chain", "never"), ST_OK);
    reads = begin_rw(s);
    assert_reads(reads, "chain", TXN_LOCK_SHARED, want);
    assert_int_equal(txn_answer(reads, &err), ST_ABORT); /* a lease later */
    world_wait(is_lost, &steps[STEPS - 1], "the last one is lost");
    /* A leader reports its lost commits just before it ends its term. */
    world_wait(has_stepped_down, s->system, "the old leader's term has ended");
    other = world_leader(&w); /* until then what only the old leader has may still be chosen */
    set_fault(&heard);
    assert_int_equal(txn_commit_wait(writes, NULL, &err), ST_ABORT);
    assert_int_equal(txn_commit_wait(reads, NULL, &err), ST_ABORT);
    for (int i = 0; i < STEPS; i++) {
        if (end(&steps[i]) == ST_OK)
            assert_int_equal(n++, i);
    }
    assert_true(n < STEPS);
    t = begin_ro(world_space(&w, other), 0);
    (void)snprintf(want, sizeof want, "%d", n);
    assert_reads(t, "chain", TXN_LOCK_NONE, want);
    txn_free(t);
    txn_free(writes);
    txn_free(reads);
}

/*
 * All nodes add to one counter, and look at it, while leaders come and go. Each value is committed once, and whatever anybody has
 * seen is there for whoever asks afterwards.
 */
enum { ADDERS = 6, WATCHERS = 3, SUM_MAX = 1 << 20, LEADERS_LOST = 3 };

static struct {
    _Atomic uint8_t added[SUM_MAX]; /* how often the value was committed */
    atomic_bool stop;
} sum;

/* The counter's value; -1: the transaction is over. */
static int read_sum(struct txn *t, enum txn_lock lock)
{
    char got[64];
    enum status st = get_str(t, "sum", lock, got, sizeof got);

    return st == ST_OK ? (int)strtol(got, NULL, 10) : -1;
}

static void add_one(struct txn_space *at)
{
    struct txn *t = begin_rw(at);
    int value = read_sum(t, TXN_LOCK_EXCLUSIVE) + 1;
    enum status st = ST_ABORT;
    char text[16];
    struct err err;
    tstamp ts;

    ASSERT(value < SUM_MAX);
    (void)snprintf(text, sizeof text, "%d", value);
    if (value > 0 && put_str(t, "sum", text) == ST_OK)
        st = txn_commit_wait(t, NULL, &err);
    while (st == ST_UNKNOWN)
        st = txn_outcome(at, txn_id_of(t), NULL, &ts, &err);
    if (st == ST_OK)
        atomic_fetch_add(&sum.added[value], 1);
    txn_free(t);
}

static void watch_sum(struct txn_space *at, bool commits)
{
    struct txn *t = begin_rw(at);
    int seen = read_sum(t, TXN_LOCK_SHARED), later = -1;
    struct err err;
    enum status st = commits ? txn_commit_wait(t, NULL, &err) : txn_answer(t, &err);

    txn_free(t);
    while (st == ST_OK && seen >= 0 && later < 0) {
        t = begin_ro(at, 0);
        later = read_sum(t, TXN_LOCK_NONE);
        txn_free(t);
        ASSERT(later < 0 || later >= seen);
    }
}

static void *adder_main(void *arg)
{
    while (!atomic_load(&sum.stop))
        add_one(arg);
    return NULL;
}

static void *watcher_main(void *arg)
{
    for (int i = 0; !atomic_load(&sum.stop); i++)
        watch_sum(arg, i % 2 == 0);
    return NULL;
}

static void counter_of_all_nodes_loses_its_leaders(void **state)
{
    pthread_t thread[ADDERS + WATCHERS];
    struct txn *t;
    int last;

    (void)state;
    put_first("sum", "0");
    for (int i = 0; i < ADDERS + WATCHERS; i++)
        pthread_create(&thread[i], NULL, i < ADDERS ? adder_main : watcher_main,
                       world_space(&w, (size_t)i % WORLD_NODES));
    for (int i = 0; i < LEADERS_LOST; i++) {
        size_t leader = world_leader(&w);
        struct leader *l = world_space(&w, leader)->system;

        mono_sleep_until(mono_now() + 100 * (int64_t)NS_PER_MS);
        rpc_set_fault(w.node[leader].rpc, 0, &cut);
        while (leader_term(l) != 0)
            mono_sleep_until(mono_now() + NS_PER_MS);
        rpc_set_fault(w.node[leader].rpc, 0, &heard);
    }
    (void)world_leader(&w);
    mono_sleep_until(mono_now() + 100 * (int64_t)NS_PER_MS);
    atomic_store(&sum.stop, true);
    for (int i = 0; i < ADDERS + WATCHERS; i++)
        pthread_join(thread[i], NULL);
    t = begin_ro(s, 0);
    last = read_sum(t, TXN_LOCK_NONE);
    txn_free(t);
    assert_true(last > 0);
    for (int i = 1; i < SUM_MAX; i++)
        assert_int_equal(sum.added[i], i <= last);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, open_world, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(chain_is_chosen_in_order),
        WORLD_TEST(handed_value_leaves_when_it_is_chosen),
        WORLD_TEST(handed_tombstone_is_no_value),
        WORLD_TEST(handed_locks_of_many_wait_for_the_engine),
        WORLD_TEST(some_commits_keep_their_locks),
        WORLD_TEST(gateway_elsewhere_gets_what_is_chosen),
        WORLD_TEST(repeated_commit_leaves_no_locks),
        WORLD_TEST(reader_between_sees_the_first),
        WORLD_TEST(cancelled_waiter_is_passed_over),
        WORLD_TEST(outcome_in_doubt_holds_what_rests_on_it),
        cmocka_unit_test_setup_teardown(leader_lost_in_the_middle_of_a_chain, open_hasty_world,
                                        world_down),
        cmocka_unit_test_setup_teardown(counter_of_all_nodes_loses_its_leaders, open_hasty_world,
                                        world_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
