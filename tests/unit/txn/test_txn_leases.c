/* Read leases at the leader: how long writers, splits and transfers wait for a cache that does or
 * does not cooperate. The simulator checks that no hit is stale. */
#include <inttypes.h>

#include "storage/group/members.h"
#include "storage/tablet/tablet.h"
#include "txn/cache/cache_gateway.h"
#include "txn/commit/commit_hook.h"
#include "txn_fixture.h"

#define MS(n) ((n) * (int64_t)NS_PER_MS)

enum { LEASE_MS = 2000, GATEWAY = 1, INBOX_BYTES = 16384 };

/* A cache that listens at the second node. The first one leads. */
static struct {
    struct cache_listener listener;
    pthread_mutex_t mu;
    char last[INBOX_BYTES]; /* message */
    uint64_t next_id;
    uint64_t holder[3]; /* of the last grant: node, tablet, number */
} cache = {.mu = PTHREAD_MUTEX_INITIALIZER};

static atomic_bool keeps_intents; /* only readers resolve them */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(tablet_move) __real_tablet_move;

enum status __wrap_tablet_move(struct tablet *t, size_t n, bool *out_more, struct err *err)
{
    *out_more = false;
    return keeps_intents ? ST_OK : __real_tablet_move(t, n, out_more, err);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void on_message(void *arg, struct bytes message)
{
    (void)arg;
    pthread_mutex_lock(&cache.mu);
    (void)snprintf(cache.last, sizeof cache.last, "%.*s", (int)message.len, message.ptr);
    pthread_mutex_unlock(&cache.mu);
}

static bool has_message(void *kind)
{
    bool has;

    pthread_mutex_lock(&cache.mu);
    has = cache.last[0] == *(const char *)kind;
    pthread_mutex_unlock(&cache.mu);
    return has;
}

static void send_record(enum cache_record kind, uint64_t number)
{
    char text[128];

    (void)snprintf(text, sizeof text, "%c %" PRIu64 " %" PRIu64 " %" PRIu64 ";", (char)kind,
                   cache.holder[1], cache.holder[2], number);
    cache_send(world_space(&w, GATEWAY), &cache.listener.cache, (node_id)cache.holder[0],
               bytes_str(text));
}

/* Reads the key at ts (0: now) and requests a lease. Returns its id, or 0 if it is refused. */
static uint64_t lease_at(const char *key, tstamp ts)
{
    struct lease_request r = {cache.listener.cache, ++cache.next_id, MS(LEASE_MS), GATEWAY + 1};
    struct txn *t = begin_ro(world_space(&w, GATEWAY), ts);
    struct cache_reader message, record;
    struct buf grants = {0};
    bool kept = false;
    char value[16];

    txn_record_reads(t);
    (void)get_str(t, key, TXN_LOCK_NONE, value, sizeof value);
    txn_lease_reads(t, &r, 1, &grants);
    txn_free(t);
    message = (struct cache_reader){(char *)grants.ptr, (char *)grants.ptr + grants.len};
    for (char kind; (kind = cache_read_record(&message, &record)) != '\0';
         kept = kind == CACHE_KEEP)
        if (kind == CACHE_GRANT)
            assert_true(cache_read_numbers(&record, cache.holder, 3));
    buf_fini(&grants);
    return kept ? r.id : 0;
}

static uint64_t lease(const char *key)
{
    return lease_at(key, 0);
}

static struct members_wait patience(void)
{
    return (struct members_wait){.deadline_mono_ns = mono_now() + MS(1000) * WORLD_WAIT_S};
}

static bool leads(void *space)
{
    return leader_term(((struct txn_space *)space)->system) != 0;
}

static void let_lead(size_t i)
{
    const struct members_wait how = patience();
    struct err err;

    must(members_lead(leader_group(world_space(&w, i)->system), (node_id)i + 1, &how, &err), &err);
    world_wait(leads, world_space(&w, i), "the node leads");
}

static int set_up(void **state)
{
    (void)calm_world_up(state);
    let_lead(0);
    (void)put_surely(world_space(&w, 0), "k", "0");
    cache.last[0] = '\0';
    cache.listener = (struct cache_listener){.cache = {{7}}, .deliver = on_message};
    (void)cache_listen(world_space(&w, GATEWAY), &cache.listener);
    return 0;
}

static int tear_down(void **state)
{
    cache_unlisten(world_space(&w, GATEWAY), &cache.listener);
    return world_down(state);
}

/* A commit that runs beside the test. */
struct writer {
    struct txn *txn;
    pthread_t thread;
    enum status st;
    atomic_bool ended;
};

static void *run_writer(void *arg)
{
    struct writer *wr = arg;
    struct err err;

    wr->st = commit(wr->txn, NULL, &err);
    wr->ended = true;
    return NULL;
}

/* Returns when the cache has got a message of that kind. */
static void start_writer(struct writer *wr, struct txn *t, enum cache_record expected)
{
    *wr = (struct writer){.txn = t};
    assert_int_equal(pthread_create(&wr->thread, NULL, run_writer, wr), 0);
    world_wait(has_message, &(char){(char)expected}, "the lease is revoked");
}

static void join_writer(struct writer *wr)
{
    pthread_join(wr->thread, NULL);
    assert_int_equal(wr->st, ST_OK);
}

static struct txn *writing(const char *key)
{
    struct txn *t = begin_rw(world_space(&w, 2));

    assert_int_equal(put_str(t, key, "1"), ST_OK);
    return t;
}

static void acknowledgement_ends_the_wait(void **state)
{
    int64_t began = mono_now();
    uint64_t id = lease("k");
    struct writer wr;

    (void)state;
    (void)put_surely(world_space(&w, 0), "j", "other keys do not wait");
    start_writer(&wr, writing("k"), CACHE_REVOKED);
    mono_sleep_until(mono_now() + MS(300));
    assert_false(wr.ended);
    send_record(CACHE_DROPPED, id);
    join_writer(&wr);
    assert_in_range(mono_now() - began, MS(300), MS(LEASE_MS) / 2);
}

/* RL2, RL4: the cache keeps renewing, never acknowledges, and asks for the key again and again. */
static void uncooperative_cache_delays_a_writer_for_one_lease(void **state)
{
    int64_t began = mono_now();
    struct writer wr;

    (void)state;
    assert_int_not_equal(lease("k"), 0);
    start_writer(&wr, writing("k"), CACHE_REVOKED);
    while (!wr.ended && mono_now() - began < 3 * MS(LEASE_MS)) {
        send_record(CACHE_RENEW, 1);
        if (mono_now() - began < MS(LEASE_MS) / 2)
            assert_int_equal(lease("k"), 0);
        mono_sleep_until(mono_now() + MS(50));
    }
    assert_in_range(mono_now() - began, MS(LEASE_MS), MS(LEASE_MS) + MS(500));
    join_writer(&wr);
}

/* Writes the even keys from b0000 to b0998, which is enough to go ahead as intents. */
static struct txn *writing_much(void)
{
    struct txn *t = begin_rw(world_space(&w, 2));
    char key[16], value[1000] = {0};

    memset(value, 'x', sizeof value - 1);
    for (int i = 0; i < 1000; i += 2) {
        (void)snprintf(key, sizeof key, "b%04d", i);
        assert_int_equal(put_str(t, key, value), ST_OK);
    }
    return t;
}

static bool is_leased(void *key)
{
    return lease(key) != 0;
}

/* RL2: the commit is applied and no longer pending, but its rows are not versions yet. */
static void committed_intents_refuse_a_lease_on_an_earlier_read(void **state)
{
    struct tablet *tablet = group_tablet(leader_group(world_space(&w, 0)->system));
    struct err err;
    tstamp ts;

    (void)state;
    keeps_intents = true;
    must(commit(writing_much(), &ts, &err), &err);
    world_wait(is_leased, (char[]){"b0998"}, "the transaction has released its locks");
    assert_int_equal(tablet_unmoved_ts(tablet), ts);
    assert_int_equal(lease_at("b0002", ts - 1), 0);
    keeps_intents = false;
}

/* Its spans also cover keys that it has not locked. Only the first of its batches meets the lease;
 * the others, which pass, must not end the suspension. */
static void large_transaction_suspends_grants_while_it_waits(void **state)
{
    uint64_t id = lease("b0002");
    struct writer wr;

    (void)state;
    start_writer(&wr, writing_much(), CACHE_REVOKED);
    for (int ms = 0; ms < LEASE_MS / 4; ms += 50) {
        assert_int_equal(lease("b0001"), 0);
        mono_sleep_until(mono_now() + MS(50));
    }
    send_record(CACHE_DROPPED, id);
    join_writer(&wr);
    assert_int_not_equal(lease("z"), 0);
}

/* Runs between the last batch of intents and the PREPARE. */
static enum status lease_beside_intents(void *arg, struct err *err)
{
    (void)arg;
    (void)err;
    (void)lease("b0001");
    assert_int_not_equal(lease("a"), 0);
    return ST_OK;
}

static void large_commit_outlasts_a_frozen_cache(void **state)
{
    struct txn *t;
    struct err err;

    (void)state;
    must(txn_split(world_space(&w, 0), bytes_str("b0500"), true, NULL, &err), &err);
    t = writing_much();
    txn_before_commit(t, lease_beside_intents);
    must(commit(t, NULL, &err), &err);
}

static void schema_change_outlasts_a_frozen_cache(void **state)
{
    struct err err;

    (void)state;
    must(txn_split(world_space(&w, 0), bytes_str("c"), true, NULL, &err), &err);
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t = begin_rw(world_space(&w, node));

        world_wait(is_leased, (char[]){"k"}, "the key is leased");
        must(txn_schema_change(t, NULL, &err), &err);
        assert_int_equal(put_str(t, "a", "1"), ST_OK);
        assert_int_equal(put_str(t, "k", "1"), ST_OK);
        must(commit(t, NULL, &err), &err);
    }
}

static void many_revocations_end_the_holder(void **state)
{
    uint64_t holder;
    struct writer wr;

    (void)state;
    for (int i = 0; i <= LEASE_REVOKED_MAX; i++)
        assert_int_not_equal(lease("k"), 0);
    holder = cache.holder[2];
    start_writer(&wr, writing("k"), CACHE_ENDED);
    send_record(CACHE_END_SEEN, 0);
    join_writer(&wr);
    assert_int_not_equal(lease("j"), 0);
    assert_int_not_equal(cache.holder[2], holder);
}

static void split_that_gives_up_succeeds_when_retried(void **state)
{
    struct txn_patience how = {.deadline_mono_ns = mono_now() + MS(200)};
    struct err err;

    (void)state;
    assert_int_not_equal(lease("k"), 0);
    assert_int_not_equal(txn_split(world_space(&w, 0), bytes_str("c"), true, &how, &err), ST_OK);
    mono_sleep_until(mono_now() + MS(LEASE_MS));
    assert_int_equal(lease("k"), 0);
    how.deadline_mono_ns = mono_now() + MS(LEASE_MS) / 2;
    must(txn_split(world_space(&w, 0), bytes_str("c"), true, &how, &err), &err);
}

static void merge_names_the_leases_and_succeeds_when_retried(void **state)
{
    struct txn_space *s = world_space(&w, 0);
    int64_t until = mono_now() + MS(1000) * WORLD_WAIT_S;
    bool named = false;
    struct err err;
    enum status st;

    (void)state;
    must(txn_split(s, bytes_str("c"), true, NULL, &err), &err);
    while (lease("k") == 0 && mono_now() < until)
        mono_sleep_until(mono_now() + MS(10));
    while ((st = txn_merge(s, bytes_str("c"), NULL, &err)) == ST_RETRY && mono_now() < until)
        named |= strstr(err.msg, "read leases") != NULL;
    must(st, &err);
    assert_true(named);
}

/* RL8 */
static void stopping_leader_holds_back_its_successor(void **state)
{
    tstamp asked = tt_now(w.tt).latest;

    (void)state;
    assert_int_not_equal(lease("k"), 0);
    world_stop(&w, 0);
    assert_true(put_surely(world_space(&w, 2), "k", "1") > asked + MS(LEASE_MS));
}

static void transfer_waits_for_the_leases(void **state)
{
    int64_t began = mono_now();

    (void)state;
    assert_int_not_equal(lease("k"), 0);
    let_lead(2);
    assert_true(has_message(&(char){CACHE_ENDED}));
    assert_in_range(mono_now() - began, MS(LEASE_MS), MS(LEASE_MS) + MS(1000));
}

/* RL10. The cache takes its leases in as many tablets as it can. */
static void one_cache_leaves_room_for_others(void **state)
{
    enum { TABLES_MAX = 2000, KEY_BYTES = 32768 };
    static const uint8_t key[KEY_BYTES + 1];
    const struct key_span span = {bytes_of(key, KEY_BYTES), bytes_of(key, KEY_BYTES + 1)};
    const struct cache_id greedy = {{[7] = 1}}, other = {{[7] = 2}};
    struct lease_metrics *m = cache_relay_metrics(world_space(&w, 0)->caches);
    struct lease_table *tables[TABLES_MAX];
    size_t n = 0;

    (void)state;
    for (; n < TABLES_MAX && leases_have_room(m, &greedy); n++) {
        tables[n] = lease_table_new(m);
        (void)leases_add(tables[n], leases_add_holder(tables[n], &greedy, 1, MS(LEASE_MS)), 1,
                         &span, 1);
    }
    assert_in_range(metric_get(m->bytes), LEASE_MEMORY_MAX / 2,
                    LEASE_MEMORY_MAX / 2 + 2 * KEY_BYTES);
    assert_true(leases_have_room(m, &other));
    cache.listener.cache.bytes[7] = 1;
    assert_int_equal(lease("k"), 0);
    cache.listener.cache.bytes[7] = 0;
    assert_int_not_equal(lease("k"), 0);
    while (n > 0)
        lease_table_free(tables[--n]);
    assert_true(leases_have_room(m, &greedy));
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(acknowledgement_ends_the_wait),
        WORLD_TEST(uncooperative_cache_delays_a_writer_for_one_lease),
        WORLD_TEST(committed_intents_refuse_a_lease_on_an_earlier_read),
        WORLD_TEST(large_transaction_suspends_grants_while_it_waits),
        WORLD_TEST(many_revocations_end_the_holder),
        WORLD_TEST(split_that_gives_up_succeeds_when_retried),
        WORLD_TEST(merge_names_the_leases_and_succeeds_when_retried),
        WORLD_TEST(stopping_leader_holds_back_its_successor),
        WORLD_TEST(transfer_waits_for_the_leases),
        WORLD_TEST(one_cache_leaves_room_for_others),
        WORLD_TEST(large_commit_outlasts_a_frozen_cache),
        WORLD_TEST(schema_change_outlasts_a_frozen_cache),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
