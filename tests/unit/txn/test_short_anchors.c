/* Recovery of a commit in which only the first participant lists the others (T51). */
#include "txn/range/leader_int.h"

#include "tablets_fixture.h"
#include "txn_fixture.h"

enum { PARTS = 3, NEVER_MS = 3600 * 1000 };

/* An attempt that writes a row in each of three tablets, and has no gateway to finish it. */
struct attempt {
    struct txn_id id;
    char keys[PARTS][16];
    tstamp ts; /* the highest prepare timestamp */
};

static struct attempt attempt_new(void)
{
    static uint32_t number;
    struct attempt a = {.id = {tt_now(w.tt).latest, 9, ++number}};

    for (size_t i = 0; i < PARTS; i++)
        (void)snprintf(a.keys[i], sizeof a.keys[i], "%s%u", starts[i], number);
    return a;
}

static void put_anchors(const struct attempt *a, uint32_t part, struct buf *out)
{
    const struct bytes keys[] = {bytes_str(a->keys[0]), bytes_str(a->keys[1]),
                                 bytes_str(a->keys[2])};

    if (part == 0)
        record_put_anchors(out, keys, PARTS);
    else
        record_put_short_anchors(out, PARTS, keys[0], keys[part]);
}

static void request(struct attempt *a, enum request_kind kind, uint32_t part)
{
    const struct record_write write = {.key = bytes_str(a->keys[part]), .value = bytes_str("v")};
    struct buf anchors = {0};
    struct err err;
    struct op op;

    put_anchors(a, part, &anchors);
    op_init(&op, world_space(&w, GATEWAY), kind, NULL);
    op.rq.part = (struct leader_part){.id = a->id,
                                      .part = part,
                                      .since = a->id.start,
                                      .anchors = buf_bytes(&anchors),
                                      .s = kind == REQUEST_DECIDE ? a->ts : 0};
    op.rq.start = write.key;
    op.rq.ref.id = (struct txn_id){a->id.start, 8, a->id.counter};
    op.rq.ref.age = a->id.start;
    op.rq.commit = (struct leader_commit){.id = op.rq.ref.id,
                                          .until = TSTAMP_MAX,
                                          .fresh = true,
                                          .blind = true,
                                          .writes = &write,
                                          .n_writes = 1};
    must(op_run(&op, &err), &err);
    if (kind == REQUEST_PREPARE && op.a.fate.ts > a->ts)
        a->ts = op.a.fate.ts;
    op_fini(&op);
    buf_fini(&anchors);
}

/* Sets the silence after which the participant's leader starts a recovery, beyond the usual. */
static void delay_recovery(const struct attempt *a, uint32_t part, int64_t ms)
{
    struct leader *l = space_leader(tablet_on(LEADER, a->keys[part]));
    struct lcommit *c;

    leader_lock_mu(l);
    c = leader_find_part(l, a->id, part, RECORD_PREPARE);
    if (c != NULL)
        c->width_ms = ms;
    leader_unlock_mu(l);
}

static void prepare_passively(struct attempt *a, uint32_t part)
{
    request(a, REQUEST_PREPARE, part);
    delay_recovery(a, part, NEVER_MS);
}

/* The read waits until the participant has been decided. */
static void assert_ends(const struct attempt *a, uint32_t part, const char *value)
{
    struct txn *t = begin_ro(world_space(&w, GATEWAY), 0);

    txn_set_deadline(t, mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S);
    assert_reads(t, a->keys[part], TXN_LOCK_NONE, value);
    txn_free(t);
}

static void participants_abort_if_the_first_was_never_prepared(void **state)
{
    struct attempt a = attempt_new();

    (void)state;
    request(&a, REQUEST_PREPARE, 1);
    request(&a, REQUEST_PREPARE, 2);
    assert_ends(&a, 1, "-");
    assert_ends(&a, 2, "-");
}

static void first_aborts_all_if_another_was_never_prepared(void **state)
{
    struct attempt a = attempt_new();

    (void)state;
    request(&a, REQUEST_PREPARE, 0);
    prepare_passively(&a, 1);
    assert_ends(&a, 0, "-");
    assert_ends(&a, 1, "-");
}

static void participant_learns_a_commit_from_the_first(void **state)
{
    struct attempt a = attempt_new();

    (void)state;
    for (uint32_t i = 0; i < PARTS; i++)
        prepare_passively(&a, i);
    request(&a, REQUEST_DECIDE, 0);
    delay_recovery(&a, 2, 0);
    assert_ends(&a, 2, "v");
    delay_recovery(&a, 1, 0);
    assert_ends(&a, 1, "v");
}

static void older_waiter_hastens_the_first(void **state)
{
    struct txn *older = begin_rw(world_space(&w, GATEWAY));
    struct attempt a;

    (void)state;
    assert_reads(older, "h", TXN_LOCK_EXCLUSIVE, "-"); /* now it has an age */
    a = attempt_new();
    for (uint32_t i = 0; i < PARTS; i++)
        prepare_passively(&a, i);
    txn_set_deadline(older, mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S);
    assert_reads(older, a.keys[2], TXN_LOCK_EXCLUSIVE, "v");
    txn_free(older);
    assert_ends(&a, 0, "v");
    assert_ends(&a, 1, "v");
}

static void short_anchors_are_checked(void **state)
{
    struct buf b = {0};

    (void)state;
    record_put_short_anchors(&b, RECORD_PARTS_MAX, bytes_str("a"), bytes_str("z"));
    assert_true(record_anchors_are_good(buf_bytes(&b)));
    assert_int_equal(record_n_anchors(buf_bytes(&b)), RECORD_PARTS_MAX);
    assert_true(bytes_eq(record_anchor(buf_bytes(&b), 0), bytes_str("a")));
    assert_true(bytes_eq(record_anchor(buf_bytes(&b), RECORD_PARTS_MAX - 1), bytes_str("z")));
    for (size_t len = 0; len < b.len; len++)
        assert_false(record_anchors_are_good(bytes_of(buf_bytes(&b).ptr, len)));
    buf_reset(&b);
    record_put_short_anchors(&b, 1, bytes_str("a"), bytes_str("z"));
    assert_false(record_anchors_are_good(buf_bytes(&b)));
    buf_fini(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_anchors_are_checked),
        cmocka_unit_test(participants_abort_if_the_first_was_never_prepared),
        cmocka_unit_test(first_aborts_all_if_another_was_never_prepared),
        cmocka_unit_test(participant_learns_a_commit_from_the_first),
        cmocka_unit_test(older_waiter_hastens_the_first),
    };

    return cmocka_run_group_tests(tests, tablets_world_up, world_down);
}
