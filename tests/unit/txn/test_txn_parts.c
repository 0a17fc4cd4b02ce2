/* A leader and its part of a commit over several groups, at moments that a whole cluster seldom meets. */
#include "txn/range/leader_int.h"

#include "txn_fixture.h"

#include "storage/group/group.h"

static int open_world(void **state)
{
    (void)state;
    /* Its clocks are so good that a timestamp has passed before its slot is chosen: then `prepared` runs before the slot is applied. */
    world_open_on(&w, 5 * (int64_t)NS_PER_S, 1, false);
    return 0;
}

static void wake_word(void *arg)
{
    atomic_store((atomic_bool *)arg, true);
}

static bool is_true(void *arg)
{
    return atomic_load((atomic_bool *)arg);
}

struct deciding {
    struct leader *l;
    struct leader_part part;
    struct leader_wait wait;
    struct err err;
    enum status st;
    atomic_bool woken, prepared;
};

static void never_done(void *arg, enum status st, tstamp ts, const struct err *err)
{
    (void)arg;
    (void)st;
    (void)ts;
    fail_msg("%s", err->msg);
}

/* On the group's worker, which has not applied the PREPARE yet. */
static void decide_at_once(void *arg, const struct leader_fate *fate)
{
    struct deciding *d = arg;

    d->part.s = fate->ts;
    d->st = leader_decide(d->l, &d->part, &d->wait, &d->err);
    atomic_store(&d->prepared, true);
}

/* The others were faster: their word that the transaction is committed finds a part that is chosen, and not applied. */
static void decision_waits_for_the_part(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    tstamp now = tt_now(w.tt).latest;
    struct deciding d = {.l = s->system, .part = {.id = {now, 9, 2}, .since = now}};
    struct leader_ref ref = {
        .id = {now, 9, 1}, .age = now, .gateway = s->o.node, .schema_from = -1};
    struct record_write write = {.key = bytes_str("part"), .value = bytes_str("there")};
    struct leader_commit c = {.id = ref.id,
                              .until = TSTAMP_MAX,
                              .fresh = true,
                              .blind = true,
                              .writes = &write,
                              .n_writes = 1,
                              .done = never_done,
                              .prepared = decide_at_once,
                              .done_arg = &d};
    struct leader_wait wait = {.wake = wake_word, .arg = &d.woken};
    struct buf anchors = {0};
    struct xact x;
    struct err err;

    (void)state;
    record_put_anchors(&anchors, &write.key, 1);
    d.part.anchors = buf_bytes(&anchors);
    d.wait.wake = wake_word;
    d.wait.arg = &d.woken;
    must(leader_prepare(s->system, &ref, &d.part, &c, &wait, &err), &err);
    assert_false(wait.parked);
    world_wait(is_true, &d.prepared, "it is prepared");
    must(d.st, &d.err);
    while (d.wait.parked) {
        world_wait(is_true, &d.woken, "the decision is woken");
        leader_unpark(s->system, &d.wait);
        atomic_store(&d.woken, false);
        must(leader_decide(s->system, &d.part, &d.wait, &err), &err);
    }
    must(tablet_xact(group_tablet(leader_group(s->system)), d.part.id, 0, NULL, &x), &err);
    assert_int_equal(x.state, XACT_COMMITTED);
    buf_fini(&anchors);
}

/* This node has not applied a split yet, and heard of it from others. */
static void later_word_outdoes_a_replica(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct tablet_range right = {.start = bytes_str("m"), .generation = 99};
    group_id here = group_number(leader_group(s->system));

    (void)state;
    assert_int_equal(routes_find(&s->routes, bytes_str("x"), false, NULL).group, here);
    routes_learn(&s->routes, &(struct route){.range = right, .group = 77, .leader = 9});
    assert_int_equal(routes_find(&s->routes, bytes_str("x"), false, NULL).group, 77);
    assert_int_equal(routes_find(&s->routes, bytes_str("a"), false, NULL).group, here);
    right.start = bytes_str("");
    right.generation = 0;
    routes_fini(&s->routes);
    routes_init(&s->routes, s->o.store, s->o.node, s->o.metrics);
    routes_learn(&s->routes, &(struct route){.range = right, .group = 78, .leader = 9});
    assert_int_equal(routes_find(&s->routes, bytes_str("x"), false, NULL).group, here);
}

/* Calls that the end of their transactions has overtaken; the ids of all are remembered in one place. */
static void late_call_locks_nothing(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    tstamp now = tt_now(w.tt).latest;
    struct leader_wait wait = {.wake = wake_word};

    (void)state;
    for (uint32_t i = 0; i < LEADER_ENDED_WAYS; i++)
        leader_rollback(s->system, (struct txn_id){now, 9, i * LEADER_ENDED});
    for (uint32_t i = 0; i < LEADER_ENDED_WAYS; i++) {
        struct leader_ref ref = {
            .id = {now, 9, i * LEADER_ENDED}, .age = now, .gateway = 9, .schema_from = -1};
        struct err err;

        assert_int_equal(leader_lock(s->system, &ref, bytes_str("late"), bytes_of(NULL, 0),
                                     LOCK_EXCLUSIVE, &wait, &err),
                         ST_ABORT);
    }
}

/* A transaction that says it has locks here, which nobody knows of: that there is no row to lock is no answer. */
static void who_finds_no_row_hears_of_lost_locks(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    tstamp now = tt_now(w.tt).latest;
    struct mvcc_item item = {.key = bytes_str("nowhere")};
    struct request rq = {.kind = REQUEST_GETS,
                         .ref = {.id = {now, 9, 4},
                                 .age = now,
                                 .gateway = s->o.node,
                                 .term = leader_term(s->system),
                                 .hold = 4,
                                 .schema_from = -1},
                         .mode = LOCK_EXCLUSIVE,
                         .visible = true,
                         .items = &item,
                         .n_items = 1,
                         .t = now};
    struct leader_wait wait = {.wake = wake_word};
    struct answer a = {0};
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    a.mem = &mem;
    assert_int_equal(request_run(s->system, &rq, &a, &wait, &err), ST_ABORT);
    assert_false(wait.parked);
    arena_fini(&mem);
}

/* A leader that has lost a transaction takes its next request for that of a new one: the gateway sees it by the number of its locks. */
static void gateway_notices_that_its_locks_are_new_ones(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct txn *t = begin_rw(s);
    struct op op;
    char got[8];

    (void)state;
    (void)get_str(t, "held", TXN_LOCK_SHARED, got, sizeof got);
    op_init(&op, s, REQUEST_GET, NULL);
    op.at = t->part.at;
    op.rq.group = t->part.group;
    op.rq.ref = t->ref;
    op.rq.ref.term = t->part.term;
    op.rq.ref.hold = t->part.hold + 1;
    txn_take_part(t, &op);
    op_fini(&op);
    assert_true(t->lost_locks);
    txn_free(t);
}

/* A commit waited for a lock and its answer was lost: another group says that it came to nothing. It has its locks where it waited. */
static void locks_of_a_commit_in_doubt_are_not_forgotten(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct txn *t = begin_rw(s);
    struct op op;

    (void)state;
    op_init(&op, s, REQUEST_OUTCOME, NULL);
    op.in_doubt = true;
    op.locked_in = group_number(leader_group(s->system));
    op.at = s->o.node;
    op.rq.group = op.locked_in + 1;
    txn_take_part(t, &op);
    op_fini(&op);
    assert_int_equal(t->part.group, group_number(leader_group(s->system)));
    txn_free(t);
}

/* A value that came with its lock was never chosen: its leader has lost it. */
static void what_is_not_chosen_is_no_answer(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct leader *l = s->system;
    struct txn *t = begin_rw(s);
    struct err err;
    char got[8];

    (void)state;
    (void)get_str(t, "handed", TXN_LOCK_SHARED, got, sizeof got);
    t->part.rests = tt_now(w.tt).latest;
    leader_lock_mu(l);
    l->lost = t->part.rests;
    leader_unlock_mu(l);
    assert_int_equal(txn_answer(t, &err), ST_ABORT);
    leader_lock_mu(l);
    l->lost = 0;
    leader_unlock_mu(l);
    txn_free(t);
}

/* A part of a large transaction is in the leader's log. */
static void send_ahead(struct leader *l, struct leader_ref *ref, const struct record_write *write)
{
    struct leader_commit part = {.writes = write, .n_writes = 1};
    atomic_bool woken = false;
    struct leader_wait wait = {.wake = wake_word, .arg = &woken};
    struct err err;
    size_t n;

    must(leader_intents(l, ref, 1, &part, &wait, &n, &err), &err);
    while (wait.parked) {
        world_wait(is_true, &woken, "the part is there");
        leader_unpark(l, &wait);
        atomic_store(&woken, false);
        must(leader_intents(l, ref, 1, &part, &wait, &n, &err), &err);
    }
    assert_int_equal(n, 1);
}

/* Its gateway has sent two, and one came: all or nothing. */
static void commit_without_one_of_its_parts_fails(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    tstamp now = tt_now(w.tt).latest;
    struct leader_ref ref = {
        .id = {now, 9, 3}, .age = now, .gateway = s->o.node, .schema_from = -1};
    struct record_write write = {.key = bytes_str("ahead"), .value = bytes_str("half")};
    struct leader_commit c = {
        .id = ref.id, .until = TSTAMP_MAX, .ahead = {.last = 2, .count = 2}, .done = never_done};
    struct leader_wait wait = {.wake = wake_word};
    struct err err;

    (void)state;
    send_ahead(s->system, &ref, &write);
    assert_int_equal(leader_commit(s->system, &ref, &c, &wait, &err), ST_ABORT);
    assert_false(wait.parked);
    assert_memory_equal(err.sqlstate, SQLSTATE_SERIALIZATION_FAILURE, 5);
    (void)leader_rollback(s->system, ref.id);
}

struct bound {
    tstamp until;
    atomic_bool known;
};

static void take_bound(void *arg, const struct leader_fate *fate)
{
    struct bound *b = arg;

    b->until = fate->until;
    atomic_store(&b->known, true);
}

/* Of a part that has locked what it writes, and `also`. */
static tstamp bound_of_part(uint32_t number, const char *also)
{
    static const char *const keys[] = {"bound0", "bound1", "bound2"};
    struct txn_space *s = world_space(&w, world_leader(&w));
    tstamp now = tt_now(w.tt).latest;
    struct leader_ref ref = {
        .id = {now, 9, number}, .age = now, .gateway = s->o.node, .schema_from = -1};
    struct record_write write = {.key = bytes_str(keys[number % 3]), .value = bytes_str("there")};
    struct bound b = {0};
    struct leader_part part = {.id = {now, 8, number}, .since = now};
    struct leader_commit c = {.id = ref.id,
                              .until = TSTAMP_MAX,
                              .fresh = true,
                              .writes = &write,
                              .n_writes = 1,
                              .done = never_done,
                              .prepared = take_bound,
                              .done_arg = &b};
    struct leader_wait wait = {.wake = wake_word};
    struct buf anchors = {0};
    struct err err;

    record_put_anchors(&anchors, &write.key, 1);
    part.anchors = buf_bytes(&anchors);
    must(leader_lock(s->system, &ref, write.key, bytes_of(NULL, 0), LOCK_SHARED, &wait, &err),
         &err);
    if (also != NULL)
        must(leader_lock(s->system, &ref, bytes_str(also), bytes_of(NULL, 0), LOCK_SHARED, &wait,
                         &err),
             &err);
    must(leader_prepare(s->system, &ref, &part, &c, &wait, &err), &err);
    assert_false(wait.parked);
    world_wait(is_true, &b.known, "it is prepared");
    buf_fini(&anchors);
    return b.until;
}

/* What is locked and written stays locked with the entry in the log, through any change of leader. Other locks end with the lease. */
static void only_locks_that_the_log_has_outlast_the_lease(void **state)
{
    (void)state;
    assert_true(bound_of_part(10, NULL) == TSTAMP_MAX);
    assert_true(bound_of_part(11, "only read") < TSTAMP_MAX);
}

static bool is_applied(void *arg)
{
    struct leader *l = arg;
    bool applied = true;

    leader_lock_mu(l);
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        applied &= c->applied;
    leader_unlock_mu(l);
    return applied;
}

/* Returns whether recovery would start for that participant in half a second. */
static bool is_recovered_soon(struct leader *l, uint32_t number)
{
    struct leader_part parts[8];
    struct arena mem;
    bool found = false;

    arena_init(&mem, 0);
    for (size_t n = leader_silent(l, mono_now() + NS_PER_S / 2, 8, &mem, parts); n > 0; n--)
        found |= parts[n - 1].id.counter == number;
    arena_fini(&mem);
    return found;
}

static void participant_of_a_lost_gateway_is_recovered_early(void **state)
{
    struct leader *l = world_space(&w, world_leader(&w))->system;

    (void)state;
    (void)bound_of_part(12, NULL);
    world_wait(is_applied, l, "the PREPARE is applied");
    leader_gateway_lost(l, 7, UINT64_MAX);
    assert_false(is_recovered_soon(l, 12));
    leader_gateway_lost(l, 8, UINT64_MAX);
    assert_true(is_recovered_soon(l, 12));
    assert_false(is_recovered_soon(l, 12));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decision_waits_for_the_part),
        cmocka_unit_test(later_word_outdoes_a_replica),
        cmocka_unit_test(late_call_locks_nothing),
        cmocka_unit_test(who_finds_no_row_hears_of_lost_locks),
        cmocka_unit_test(gateway_notices_that_its_locks_are_new_ones),
        cmocka_unit_test(locks_of_a_commit_in_doubt_are_not_forgotten),
        cmocka_unit_test(what_is_not_chosen_is_no_answer),
        cmocka_unit_test(commit_without_one_of_its_parts_fails),
        cmocka_unit_test(only_locks_that_the_log_has_outlast_the_lease),
        cmocka_unit_test(participant_of_a_lost_gateway_is_recovered_early),
    };

    return cmocka_run_group_tests(tests, open_world, world_down);
}
