/* Commits over several tablets, and votes, that meet a split or a merge: the two texts that say how each is done alone (README T12 to T18) have a
 * scenario for each place where they touch. */
#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn/range/leader_int.h"
#include "txn_fixture.h"

/* A transaction that writes "k" and "x", each in a tablet of its own, and whose gateway sends one message at a time. */
struct halves {
    struct txn_space *s;
    struct buf anchors;
    struct leader_part part;
};

static void halves_begin(struct halves *h, size_t node, uint32_t number)
{
    const struct bytes keys[] = {bytes_str("k"), bytes_str("x")};

    *h = (struct halves){.s = world_space(&w, node)};
    record_put_anchors(&h->anchors, keys, 2);
    h->part = (struct leader_part){.id = {tt_now(w.tt).latest, 9, number},
                                   .since = tt_now(w.tt).latest,
                                   .anchors = buf_bytes(&h->anchors)};
}

/* What part 0 or 1 says; within ms. */
static enum status ask(struct halves *h, enum request_kind kind, uint32_t part, int64_t ms,
                       struct leader_fate *out, struct err *err)
{
    const struct record_write write = {.key = bytes_str(part == 0 ? "k" : "x"),
                                       .value = bytes_str("half")};
    const struct txn_patience how = {.deadline_mono_ns = mono_now() + ms * NS_PER_MS};
    struct op op;
    enum status st;

    op_init(&op, h->s, kind, NULL);
    op_limit(&op, &how);
    op.rq.part = h->part;
    op.rq.part.part = part;
    op.rq.start = write.key;
    op.rq.ref.id = (struct txn_id){h->part.id.start, 8, h->part.id.counter};
    op.rq.ref.age = h->part.id.start;
    op.rq.commit = (struct leader_commit){.id = op.rq.ref.id,
                                          .until = TSTAMP_MAX,
                                          .fresh = true,
                                          .blind = true,
                                          .writes = &write,
                                          .n_writes = 1};
    st = op_run(&op, err);
    *out = op.a.fate;
    op_fini(&op);
    return st;
}

static void must_say(struct halves *h, enum request_kind kind, uint32_t part, enum xact_state want)
{
    struct leader_fate fate;
    struct err err;

    must(ask(h, kind, part, WORLD_WAIT_S * 1000, &fate, &err), &err);
    if (want != 0)
        assert_int_equal(fate.state, want);
    if (kind == REQUEST_PREPARE && fate.ts > h->part.s)
        h->part.s = fate.ts;
}

static enum status split(const char *at, int64_t ms, struct err *err)
{
    const struct txn_patience how = {.deadline_mono_ns = mono_now() + ms * NS_PER_MS};

    return txn_split(world_space(&w, 0), bytes_str(at), false, &how, err);
}

static void must_split(const char *at)
{
    int64_t until = mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S;
    struct err err;
    enum status st;

    do
        st = split(at, WORLD_WAIT_S * 1000, &err);
    while (st == ST_RETRY && mono_now() < until);
    must(st, &err);
}

static void assert_row(const char *key, const char *want)
{
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn *t = begin_rw(world_space(&w, i));
        char got[16] = "-";

        (void)get_str(t, key, TXN_LOCK_SHARED, got, sizeof got);
        assert_string_equal(got, want);
        txn_free(t);
    }
}

/* One half is prepared, the other one on its way: no moment for a split. Nobody sends any more, so the leader looks after it: the other half is buried, and
 * stays so in the tablet that comes of the split, whatever arrives there later. */
static void split_waits_for_what_is_prepared(void **state)
{
    struct halves h;
    struct err err;

    (void)state;
    must_split("m");
    halves_begin(&h, 1, 1);
    must_say(&h, REQUEST_PREPARE, 0, XACT_PREPARED);
    assert_int_equal(split("h", 300, &err), ST_RETRY);
    must_split("h");
    must_split("p");
    must_say(&h, REQUEST_FATE, 0, XACT_ABORTED);
    must_say(&h, REQUEST_PREPARE, 1, XACT_ABORTED);
    assert_row("k", "-");
    assert_row("x", "-");
    buf_fini(&h.anchors);
}

static struct halves *_Atomic to_bury; /* when its PREPARE has found nothing in the log */

static bool has_no_commands(void *leader)
{
    struct leader *l = leader;
    bool none;

    leader_lock_mu(l);
    none = l->commits == NULL;
    leader_unlock_mu(l);
    return none;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(leader_take_locks) __real_leader_take_locks;

enum status __wrap_leader_take_locks(struct leader *l, struct leader_ref *ref,
                                     struct leader_commit *c, struct leader_wait *wait,
                                     struct err *err)
{
    struct halves *h = atomic_exchange(&to_bury, NULL);

    if (h != NULL) {
        must_say(h, REQUEST_FATE, 0, XACT_ABORTED);
        world_wait(has_no_commands, l, "the burial has ended"); /* or the PREPARE starts again */
    }
    return __real_leader_take_locks(l, ref, c, wait, err);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void part_buried_during_its_prepare_is_refused(void **state)
{
    struct leader_fate fate;
    struct halves h;
    struct err err;
    enum status st;

    (void)state;
    must_split("m");
    halves_begin(&h, world_leader(&w), 4);
    to_bury = &h;
    st = ask(&h, REQUEST_PREPARE, 0, WORLD_WAIT_S * 1000, &fate, &err);
    assert_true(st == ST_ABORT || (st == ST_OK && fate.state == XACT_ABORTED));
    assert_null(to_bury);
    buf_fini(&h.anchors);
}

struct border {
    struct bytes at;
    struct leader_border left, right;
};

static enum status ask_border(enum request_kind kind, struct border *b, struct leader_border *io,
                              struct err *err)
{
    struct op op;
    enum status st;

    op_init(&op, world_space(&w, 0), kind, NULL);
    op_limit(&op, NULL);
    op.rq.start = b->at;
    op.rq.generation = b->left.generation;
    op.rq.border = *io;
    st = op_run(&op, err);
    if (st == ST_OK && kind != REQUEST_MERGE)
        *io = op.a.border;
    op_fini(&op);
    return st;
}

/* A frozen tablet cannot say that a part will never be prepared: its log takes nothing. The one that takes it in can, and what comes late finds it so. */
static void question_at_a_frozen_tablet_waits(void **state)
{
    struct border b = {.at = bytes_str("m")};
    struct leader_fate fate;
    struct halves h;
    struct err err;

    (void)state;
    must_split("m");
    halves_begin(&h, 2, 2);
    must(ask_border(REQUEST_VOID, &b, &b.left, &err), &err);
    must(ask_border(REQUEST_FREEZE, &b, &b.right, &err), &err);
    assert_int_equal(ask(&h, REQUEST_FATE, 1, 300, &fate, &err), ST_RETRY);
    assert_int_equal(ask(&h, REQUEST_PREPARE, 1, 300, &fate, &err), ST_ABORT);
    must(ask_border(REQUEST_MERGE, &b, &b.right, &err), &err);
    must_say(&h, REQUEST_FATE, 1, XACT_ABORTED);
    must_say(&h, REQUEST_PREPARE, 1, XACT_ABORTED);
    assert_row("x", "-");
    buf_fini(&h.anchors);
}

static bool has_thawed(void *arg)
{
    (void)arg;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn_space *s = world_space(&w, i);
        struct leader *l = space_leads(s, bytes_str("x"));

        txn_tend_frozen(s, &(struct txn_patience){0});
        if (l != NULL && range_holds(leader_range(l), bytes_str("x")))
            return true;
    }
    return false;
}

/* The node that began a merge falls silent, and its MERGE arrives after the tablet has thawed. */
static void merge_after_the_thaw_is_refused(void **state)
{
    struct border b = {.at = bytes_str("m")};
    struct err err;

    (void)state;
    must_split("m");
    must(ask_border(REQUEST_VOID, &b, &b.left, &err), &err);
    must(ask_border(REQUEST_FREEZE, &b, &b.right, &err), &err);
    mono_sleep_until(mono_now() + w.op_timeout_ns / 2); /* virtual time: the longest freeze */
    world_wait(has_thawed, NULL, "the tablet thaws");
    assert_int_equal(ask_border(REQUEST_MERGE, &b, &b.right, &err), ST_ABORT);
}

/* A FREEZE that its sender has given up may still be parked at the leader, or on its way. */
static void freeze_after_the_thaw_is_refused(void **state)
{
    struct border b = {.at = bytes_str("m")};
    struct err err;

    (void)state;
    must_split("m");
    must(ask_border(REQUEST_VOID, &b, &b.left, &err), &err);
    must(ask_border(REQUEST_FREEZE, &b, &b.right, &err), &err);
    mono_sleep_until(mono_now() + w.op_timeout_ns / 2); /* virtual time: the longest freeze */
    world_wait(has_thawed, NULL, "the tablet thaws");
    assert_int_equal(ask_border(REQUEST_FREEZE, &b, &b.right, &err), ST_ABORT);
    must(txn_merge(world_space(&w, 0), b.at, NULL, &err), &err);
}

struct merger {
    size_t node;
    enum status st;
    struct err err;
};

static void *run_merger(void *arg)
{
    struct merger *m = arg;

    m->st = txn_merge(world_space(&w, m->node), bytes_str("m"), NULL, &m->err);
    return NULL;
}

/* The node answers the merge's first check, and stops before the FREEZE. */
static void merge_ends_when_a_replica_stops(void **state)
{
    size_t leader = world_leader(&w), stopped = (leader + 2) % WORLD_NODES;
    struct merger m = {.node = (leader + 1) % WORLD_NODES};
    struct txn *t = begin_rw(world_space(&w, leader));
    pthread_t thread;
    struct err err;
    int64_t began;
    char got[16];

    (void)state;
    must_split("m");
    assert_int_equal(get_str(t, "x", TXN_LOCK_SHARED, got, sizeof got), ST_NOTFOUND);
    began = mono_now();
    assert_int_equal(pthread_create(&thread, NULL, run_merger, &m), 0);
    mono_sleep_until(began + 20 * NS_PER_MS); /* virtual time: the merge waits for the lock */
    world_stop(&w, stopped);
    txn_free(t);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(m.st, ST_REJECT);
    assert_non_null(strstr(m.err.msg, "is not responding"));
    t = begin_rw(world_space(&w, leader));
    assert_int_equal(put_str(t, "x", "1"), ST_OK);
    must(commit(t, NULL, &err), &err);
    assert_true(mono_now() - began < 500 * (int64_t)NS_PER_MS);
}

/* A repeated request must not create the group again that a merge has ended. */
static void split_repeated_after_a_merge_is_refused(void **state)
{
    struct border b = {.at = bytes_str("m")};
    struct txn_space *s = world_space(&w, world_leader(&w));
    uint64_t generation = leader_range(s->system)->generation;
    struct err err;
    struct op op;

    (void)state;
    must_split("m");
    must(ask_border(REQUEST_VOID, &b, &b.left, &err), &err);
    must(txn_merge(s, b.at, NULL, &err), &err);
    op_init(&op, s, REQUEST_SPLIT, NULL);
    op_limit(&op, NULL);
    op.rq.start = b.at;
    op.rq.child = b.left.right;
    op.rq.generation = generation;
    assert_int_equal(op_run(&op, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE);
    op_fini(&op);
}

/* It is committed, and one half has been told. The other one is asked for after its tablet was taken in. */
static void merged_tablet_remembers_how_parts_ended(void **state)
{
    struct leader_fate fate;
    struct halves h;
    struct err err;

    (void)state;
    must_split("m");
    halves_begin(&h, 0, 3);
    must_say(&h, REQUEST_PREPARE, 0, XACT_PREPARED);
    must_say(&h, REQUEST_PREPARE, 1, XACT_PREPARED);
    must(ask(&h, REQUEST_DECIDE, 1, WORLD_WAIT_S * 1000, &fate, &err), &err);
    must(ask(&h, REQUEST_DECIDE, 0, WORLD_WAIT_S * 1000, &fate, &err), &err);
    must(txn_merge(world_space(&w, 1), bytes_str("m"), NULL, &err), &err);
    must_say(&h, REQUEST_FATE, 1, XACT_COMMITTED);
    must_say(&h, REQUEST_PREPARE, 1, XACT_COMMITTED);
    assert_row("x", "half");
    buf_fini(&h.anchors);
}

static tstamp put(const char *key, const char *value)
{
    struct txn *t = begin_rw(world_space(&w, 0));
    struct err err;
    tstamp ts;

    assert_int_equal(put_str(t, key, value), ST_OK);
    must(txn_commit_wait(t, &ts, &err), &err);
    txn_free(t);
    return ts;
}

/* A merge would take the locks of the right tablet away. */
static void merge_waits_for_lock_holders(void **state)
{
    struct txn *t;
    struct err err;
    char got[16];

    (void)state;
    (void)put("x", "1");
    must_split("m");
    t = begin_rw(world_space(&w, 1));
    assert_int_equal(get_str(t, "x", TXN_LOCK_SHARED, got, sizeof got), ST_OK);
    assert_int_equal(txn_merge(world_space(&w, 1), bytes_str("m"), NULL, &err), ST_RETRY);
    assert_non_null(strstr(err.msg, "open transactions hold locks"));
    assert_int_equal(put_str(t, "k", got), ST_OK);
    must(txn_commit_wait(t, NULL, &err), &err);
    txn_free(t);
    must(txn_merge(world_space(&w, 1), bytes_str("m"), NULL, &err), &err);
    assert_row("k", "1");
}

/* Reads "x" under a lock, and gets its leader's vote. The caller finishes the operation. */
static void read_and_vote(struct txn *t, struct op *op)
{
    struct err err;
    char got[16];

    assert_int_equal(get_str(t, "x", TXN_LOCK_SHARED, got, sizeof got), ST_OK);
    txn_op_init(t, op, REQUEST_VOTE, 0);
    op->rq.start = bytes_str("x");
    op->rq.group = t->part.group;
    op->rq.ref.term = t->part.term;
    op->rq.ref.hold = t->part.hold;
    op->at = t->part.at;
    must(op_run(op, &err), &err);
}

/* A split or merge can bring versions whose timestamps have not passed yet. */
static void vote_waits_for_inherited_versions(void **state)
{
    struct leader *l = world_space(&w, world_leader(&w))->system;
    tstamp inherited = tt_now(w.tt).latest + 500 * (tstamp)NS_PER_MS;
    struct txn *t = begin_rw(world_space(&w, 0));
    struct op op;

    (void)state;
    (void)put("x", "1");
    leader_lock_mu(l);
    l->inherited = inherited;
    leader_unlock_mu(l);
    read_and_vote(t, &op);
    assert_true(tt_after(w.tt, inherited));
    op_fini(&op);
    txn_free(t);
}

enum voter_end { VOTER_ENDS_ITSELF, VOTER_IS_WOUNDED };

/* A vote binds the next leader of the tablet, however the voter loses its locks there. */
static void assert_vote_binds_successor(enum voter_end end)
{
    size_t leader = world_leader(&w);
    struct txn_space *gateway = world_space(&w, (leader + 1) % WORLD_NODES);
    struct txn *older = begin_rw(gateway), *t;
    struct err err;
    struct op op;
    tstamp ts, bound;

    assert_int_equal(put_str(older, "x", "2"), ST_OK);
    (void)put("x", "1");
    t = begin_rw(gateway);
    read_and_vote(t, &op);
    world_stop(&w, leader);
    (void)world_leader(&w);
    bound = op.a.ts;
    op_fini(&op);
    if (end == VOTER_ENDS_ITSELF)
        txn_free(t);
    must(commit(older, &ts, &err), &err);
    assert_true(ts > bound);
    if (end == VOTER_IS_WOUNDED)
        txn_free(t);
}

/* The wait for a wound outlasts the vote, so only this case writes before the bound has passed. */
static void stopping_leader_keeps_what_was_voted(void **state)
{
    (void)state;
    assert_vote_binds_successor(VOTER_ENDS_ITSELF);
}

static void voter_is_wounded_at_the_next_leader(void **state)
{
    (void)state;
    assert_vote_binds_successor(VOTER_IS_WOUNDED);
}

/* A vote binds whoever comes after the tablet that gave it: a write there lies above it. */
static void merge_keeps_what_was_voted(void **state)
{
    int64_t until = mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S;
    struct group *led;
    enum status st;
    struct txn *t;
    struct op op;
    struct err err;

    (void)state;
    (void)put("x", "1");
    must_split("m");
    t = begin_rw(world_space(&w, 2));
    read_and_vote(t, &op);
    led = store_group(world_space(&w, op.at - 1)->o.store, op.rq.group);
    leader_gateway_lost(space_leader(led), 3, UINT64_MAX); /* the pinned locks stay */
    do
        st = txn_merge(world_space(&w, 1), bytes_str("m"), NULL, &err);
    while (st == ST_RETRY && mono_now() < until);
    must(st, &err);
    assert_true(put("x", "2") > op.a.ts);
    op_fini(&op);
    txn_free(t);
}

/* The gateway has not heard of the split, and sends its commit to where the locks are. What it is told then is true of whoever has the key now as well:
 * the client may send the same once more. */
static void commit_that_missed_a_split_is_over_for_good(void **state)
{
    const struct record_write write = {.key = bytes_str("x"), .value = bytes_str("late")};
    struct txn_options named = {.mode = TXN_READ_WRITE, .id = {tt_now(w.tt).latest, 77, 1}};
    struct txn *t;
    struct op op;
    struct err err;
    char got[16];

    (void)state;
    t = begin_rw(world_space(&w, 2));
    (void)get_str(t, "a", TXN_LOCK_SHARED, got, sizeof got);
    must_split("m");
    txn_op_init(t, &op, REQUEST_COMMIT, 0);
    op.rq.group = t->part.group;
    op.rq.ref.term = t->part.term;
    op.rq.ref.hold = t->part.hold;
    op.at = t->part.at;
    op.rq.commit = (struct leader_commit){
        .id = named.id, .until = TSTAMP_MAX, .fresh = true, .writes = &write, .n_writes = 1};
    assert_int_equal(op_run(&op, &err), ST_ABORT);
    assert_int_equal(op.left.n, 1);
    assert_false(op.may_arrive); /* so no schema change waits for its bound */
    op_fini(&op);
    txn_free(t);
    must(txn_begin(world_space(&w, 1), &named, &t, &err), &err);
    assert_int_equal(put_str(t, "x", "late"), ST_OK);
    assert_int_equal(txn_commit_wait(t, NULL, &err), ST_ABORT);
    txn_free(t);
    assert_row("x", "-");
}

/* Returns a transaction that may not take the second of virtual time which these tests are about. */
static struct txn *in_a_hurry(struct txn *t)
{
    txn_set_deadline(t, mono_now() + 700 * (int64_t)NS_PER_MS);
    return t;
}

/* T15: the gateway is gone too, and no older transaction waits. */
static void recovery_follows_a_failover_at_once(void **state)
{
    size_t old = world_leader(&w);
    struct halves h;
    struct txn *t;

    (void)state;
    halves_begin(&h, old, 1);
    must_say(&h, REQUEST_PREPARE, 0, XACT_PREPARED);
    must_say(&h, REQUEST_PREPARE, 1, XACT_PREPARED);
    world_crash(&w, old);
    t = in_a_hurry(begin_rw(world_space(&w, world_leader(&w))));
    assert_reads(t, "k", TXN_LOCK_EXCLUSIVE, "half");
    txn_free(t);
    buf_fini(&h.anchors);
}

static bool has_left(void *group)
{
    return !group_is_member(group);
}

static bool has_second_tablet(void *store)
{
    struct group *g = store_group_at(store, bytes_str("x"));

    return g != NULL && group_number(g) != TXN_CATALOG_GROUP;
}

/* A vote, like the check before a retry, names no key by which it could be routed. */
static void gateway_without_a_replica_asks_the_leader_that_it_knows(void **state)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + 3 * WORLD_WAIT_S * (int64_t)NS_PER_S};
    size_t gateway = world_leader(&w), old = (gateway + 1) % WORLD_NODES,
           next = (old + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, gateway);
    struct txn *t = begin_rw(s);
    struct group *g, *own;
    struct route route;
    struct err err;

    (void)state;
    must_split("m");
    for (size_t i = 0; i < WORLD_NODES; i++)
        world_wait(has_second_tablet, w.node[i].store, "the split is applied");
    g = store_group_at(w.node[next].store, bytes_str("x"));
    own = store_group(s->o.store, group_number(g));
    must(members_lead(g, w.node[old].id, &how, &err), &err);
    must(members_remove(g, s->o.node, &how, &err), &err);
    world_wait(has_left, own, "the gateway has no replica");
    assert_reads(t, "x", TXN_LOCK_SHARED, "-");
    must(members_remove(g, w.node[old].id, &how, &err), &err);
    world_crash(&w, old);
    route = routes_of(g);
    routes_learn(&s->routes, &route);
    assert_int_equal(put_str(t, "a", "1"), ST_OK);
    must(commit(in_a_hurry(t), NULL, &err), &err);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, calm_world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(split_waits_for_what_is_prepared),
        WORLD_TEST(part_buried_during_its_prepare_is_refused),
        WORLD_TEST(question_at_a_frozen_tablet_waits),
        WORLD_TEST(merge_after_the_thaw_is_refused),
        WORLD_TEST(freeze_after_the_thaw_is_refused),
        WORLD_TEST(merge_ends_when_a_replica_stops),
        WORLD_TEST(split_repeated_after_a_merge_is_refused),
        WORLD_TEST(merged_tablet_remembers_how_parts_ended),
        WORLD_TEST(merge_waits_for_lock_holders),
        WORLD_TEST(vote_waits_for_inherited_versions),
        WORLD_TEST(stopping_leader_keeps_what_was_voted),
        WORLD_TEST(voter_is_wounded_at_the_next_leader),
        WORLD_TEST(merge_keeps_what_was_voted),
        WORLD_TEST(commit_that_missed_a_split_is_over_for_good),
        WORLD_TEST(recovery_follows_a_failover_at_once),
        WORLD_TEST(gateway_without_a_replica_asks_the_leader_that_it_knows),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
