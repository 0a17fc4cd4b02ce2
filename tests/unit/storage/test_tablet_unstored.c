/* A1 and A2: group state that is held back, and everything that must see it nevertheless. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "storage/engine/engine_compress.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_mem.h"
#include "storage/snapshot/snapshot.h"
#include "storage/tablet/tablet_int.h"

/* A memory engine whose calls are watched, with one tablet. */
struct node {
    struct engine_ops ops; /* first, so that node_of() finds the node */
    const struct engine_ops *real;
    struct memdisk *disk;
    struct faults *faults;
    struct engine *e;
    struct tablet *t, *right;
    size_t n_state_writes;
    bool applies_in_checkpoint;
};

static const tstamp base_ts = 1000 * (tstamp)NS_PER_S;

static struct node *node_of(struct engine *e)
{
    return (struct node *)(uintptr_t)e->ops;
}

static struct txn_id id_of(uint32_t n)
{
    return (struct txn_id){.start = base_ts, .gateway = 1, .counter = n};
}

/* Applies the record as the next slot, 10 ms after the last one. */
static enum status apply(struct tablet *t, struct record rec)
{
    struct buf body = {0}, batch = {0};
    struct bytes payload;
    enum status st;

    rec.ts = tablet_applied_ts(t) == 0 ? base_ts : tablet_applied_ts(t) + 10 * NS_PER_MS;
    rec.until = TSTAMP_MAX;
    record_encode(&body, &rec);
    record_batch_begin(&batch, 1);
    record_batch_add(&batch, buf_bytes(&body));
    payload = buf_bytes(&batch);
    st = tablet_apply(t, tablet_applied(t) + 1, &payload, 1, NULL);
    buf_fini(&body);
    buf_fini(&batch);
    return st;
}

/* Commits the ids first..last, one in each slot. */
static void commit(struct tablet *t, const char *key, uint32_t first, uint32_t last)
{
    struct record_write w = {.key = bytes_str(key), .value = bytes_str("v")};
    struct record rec = {.kind = RECORD_COMMIT, .writes = &w, .n_writes = 1};

    for (uint32_t i = first; i <= last; i++) {
        rec.id = id_of(i);
        assert_int_equal(apply(t, rec), ST_OK);
    }
}

static void assert_outcomes(struct tablet *t, uint32_t first, uint32_t last)
{
    tstamp ts;

    for (uint32_t i = first; i <= last; i++)
        assert_int_equal(tablet_outcome(t, id_of(i), &ts), ST_OK);
}

static enum status participate(struct tablet *t, enum record_kind kind, uint32_t n)
{
    const struct bytes keys[] = {bytes_str("a"), bytes_str("x")};
    struct record_write w = {.key = keys[0], .value = bytes_str("v")};
    struct record rec = {.kind = kind, .id = id_of(n), .since = base_ts};
    struct buf anchors = {0};
    enum status st;

    record_put_anchors(&anchors, keys, 2);
    rec.anchors = buf_bytes(&anchors);
    rec.writes = &w;
    rec.n_writes = 1;
    rec.ts_arg = tablet_applied_ts(t);
    st = apply(t, rec);
    buf_fini(&anchors);
    return st;
}

/* Returns 0 if the tablet does not know the participant. */
static int state_of(struct tablet *t, uint32_t n)
{
    struct xact x;

    return tablet_xact(t, id_of(n), 0, NULL, &x) == ST_OK ? (int)x.state : 0;
}

static enum status count_and_apply(struct engine *e, const struct engine_batch *batch,
                                   enum engine_sync sync, struct err *err)
{
    struct rd ops = rd_of(buf_bytes(&batch->ops));

    for (struct engine_op op; engine_op_next(&ops, &op);)
        node_of(e)->n_state_writes += op.key.ptr[0] == 0 && op.key.ptr[1] == 0;
    return node_of(e)->real->apply(e, batch, sync, err);
}

/* A worker may commit a batch between the start of a checkpoint and the engine's snapshot. */
static enum status checkpoint(struct engine *e, struct err *err)
{
    struct node *n = node_of(e);
    uint32_t next = (uint32_t)tablet_applied(n->t) + 1;

    if (n->applies_in_checkpoint)
        commit(n->t, "k", next, next);
    return n->real->checkpoint(e, err);
}

static enum status compact(struct engine *e, enum engine_table t, struct err *err)
{
    (void)t;
    return checkpoint(e, err);
}

static enum status start_compressing(struct engine *e, enum page_codec codec, struct err *err)
{
    (void)codec;
    return checkpoint(e, err);
}

static struct ballot any_ballot(void *arg, slot_no slot)
{
    (void)arg;
    (void)slot;
    return (struct ballot){1, 1};
}

static bool is_member(void *arg, struct bytes config)
{
    (void)arg;
    (void)config;
    return true;
}

static struct tablet *right_tablet(void *arg, group_id group)
{
    (void)group;
    return ((struct node *)arg)->right;
}

static void start(struct node *n)
{
    n->e = engine_mem_open(n->disk, n->faults);
    n->real = n->e->ops;
    n->ops = *n->real;
    n->ops.apply = count_and_apply;
    n->ops.checkpoint = checkpoint;
    n->ops.start_compressing = start_compressing;
    n->ops.compact = compact;
    n->e->ops = &n->ops;
    assert_int_equal(tablet_open(n->e, 1, &n->t, NULL), ST_OK);
    tablet_set_host(n->t, &(struct tablet_host){n, any_ballot, is_member, right_tablet});
}

static void stop(struct node *n)
{
    tablet_close(n->t);
    tablet_close(n->right);
    n->right = NULL;
    engine_close(n->e);
}

static void crash(struct node *n)
{
    memdisk_crash(n->disk);
    stop(n);
    start(n);
}

static int setup(void **state)
{
    static struct node nodes[2];

    for (int i = 0; i < 2; i++) {
        nodes[i] = (struct node){.disk = memdisk_new(1), .faults = faults_new()};
        start(&nodes[i]);
    }
    *state = nodes;
    return 0;
}

static int teardown(void **state)
{
    for (struct node *n = *state; n < (struct node *)*state + 2; n++) {
        stop(n);
        memdisk_free(n->disk);
        faults_free(n->faults);
    }
    return 0;
}

/* Both tablets apply 100 s of log first, so that outcomes expire as fast as they come. */
static void slots_write_hardly_any_state(void **state)
{
    struct node *behind = *state, *exact = behind + 1;

    assert_int_equal(write_behind_suspend(exact->e, NULL), ST_OK);
    for (struct node *n = behind; n <= exact; n++) {
        commit(n->t, "k", 1, 10000);
        n->n_state_writes = 0;
        commit(n->t, "k", 10001, 20000);
    }
    write_behind_resume(exact->e);
    assert_int_equal(exact->n_state_writes, 3 * 10000);
    assert_in_range(behind->n_state_writes, 80, 100);
    assert_in_range(behind->t->unstored.kept_end - behind->t->unstored.kept_first, 20, 23);
}

static void participant_is_written_once_and_removed(void **state)
{
    struct node *n = *state;
    struct state_key xacts = tablet_state_key(1, STATE_XACT);
    bool found;

    commit(n->t, "k", 1, 1);
    n->n_state_writes = 0;
    assert_int_equal(participate(n->t, RECORD_PREPARE, 2), ST_OK);
    assert_int_equal(participate(n->t, RECORD_DECIDE, 2), ST_OK);
    assert_int_equal(participate(n->t, RECORD_KNOWN, 2), ST_OK);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_OK);
    assert_int_equal(n->n_state_writes, 2); /* with the applied slot */
    crash(n);
    assert_int_equal(state_of(n->t, 2), XACT_COMMITTED);
    commit(n->t, "k", 3, 7100);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_OK);
    assert_int_equal(tablet_has_row(n->e, &xacts, xacts.len, &found, NULL), ST_OK);
    assert_false(found);
}

static void batch_beside_a_checkpoint_stores_its_state(void **state)
{
    struct node *n = *state;

    n->applies_in_checkpoint = true;
    for (uint32_t way = 0; way < 3; way++) {
        commit(n->t, "k", 4 * way + 1, 4 * way + 3);
        assert_int_equal(way == 0   ? engine_checkpoint(n->e, NULL)
                         : way == 1 ? engine_compact(n->e, ENGINE_DATA, NULL)
                                    : engine_start_compressing(n->e, PAGE_CODEC_LZ4, NULL),
                         ST_OK);
        crash(n);
        assert_int_equal(tablet_applied(n->t), 4 * way + 4);
        assert_outcomes(n->t, 1, 4 * way + 4);
    }
}

static void checkpoint_fails_without_the_state(void **state)
{
    struct node *n = *state;

    commit(n->t, "k", 1, 3);
    assert_int_equal(faults_arm(n->faults, "engine.write_behind=1", NULL), ST_OK);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_REJECT);
    n->n_state_writes = 0;
    commit(n->t, "k", 4, 5);
    assert_int_equal(n->n_state_writes, 0);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_OK);
    crash(n);
    assert_outcomes(n->t, 1, 5);
}

static void close_stores_the_state(void **state)
{
    struct node *n = *state;

    commit(n->t, "k", 1, 3);
    stop(n);
    start(n);
    assert_int_equal(tablet_applied(n->t), 3);
    assert_outcomes(n->t, 1, 3);
}

/* The rows of slots 4 and 5 must not become durable under the applied slot 3. */
static void close_without_the_state_takes_no_checkpoint(void **state)
{
    struct node *n = *state;

    commit(n->t, "k", 1, 2);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_OK);
    commit(n->t, "k", 3, 3);
    assert_int_equal(tablet_store_state(n->t, NULL), ST_OK);
    commit(n->t, "k", 4, 5);
    assert_int_equal(faults_arm(n->faults, "engine.write_behind=1", NULL), ST_OK);
    stop(n);
    memdisk_crash(n->disk);
    start(n);
    assert_int_equal(tablet_applied(n->t), 2);
}

/* M11. A participant is changed in memory before the commit, so the tablet is loaded again. */
static void failed_commit_on_a_full_disk_keeps_the_state(void **state)
{
    struct node *n = *state;

    commit(n->t, "k", 1, 2);
    assert_int_equal(participate(n->t, RECORD_PREPARE, 10), ST_OK);
    assert_int_equal(tablet_store_state(n->t, NULL), ST_OK);
    assert_int_equal(participate(n->t, RECORD_DECIDE, 10), ST_OK);
    commit(n->t, "k", 3, 4);
    assert_int_equal(participate(n->t, RECORD_PREPARE, 11), ST_OK);
    assert_int_equal(faults_arm(n->faults, "engine.commit=1", NULL), ST_OK);
    assert_int_equal(faults_arm(n->faults, "engine.write_behind=1", NULL), ST_OK);
    assert_int_equal(participate(n->t, RECORD_DECIDE, 11), ST_REJECT);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_REJECT);
    for (int restarts = 0; restarts < 2; restarts++) {
        assert_int_equal(tablet_applied(n->t), 7);
        assert_outcomes(n->t, 1, 4);
        assert_int_equal(state_of(n->t, 10), XACT_COMMITTED);
        assert_int_equal(state_of(n->t, 11), XACT_PREPARED);
        assert_int_equal(engine_checkpoint(n->e, NULL), ST_OK);
        crash(n);
    }
}

/* The source applies further slots before the snapshot is read. */
static void send_snapshot(struct tablet *from, struct tablet *to)
{
    struct snapshot_reader *r = snapshot_take(from, (struct ballot){1, 1}, bytes_str("c"));
    struct snapshot_install *in;
    struct snapshot_chunk chunk;

    commit(from, "k", 100, 101);
    assert_int_equal(snapshot_begin(to, snapshot_reader_head(r), &in, NULL), ST_OK);
    for (bool finished = false; !finished;) {
        assert_int_equal(
            snapshot_read(r, snapshot_next(in), &(struct snapshot_limits){0}, &chunk, NULL), ST_OK);
        assert_int_equal(snapshot_put(in, &chunk, &finished, NULL), ST_OK);
    }
    snapshot_install_free(in);
    snapshot_reader_free(r);
}

static void snapshot_has_the_state(void **state)
{
    struct node *source = *state, *target = source + 1;
    tstamp ts;

    commit(source->t, "k", 1, 6);
    commit(target->t, "k", 1, 3);
    send_snapshot(source->t, target->t);
    assert_int_equal(engine_checkpoint(target->e, NULL), ST_OK);
    crash(target);
    assert_int_equal(tablet_applied(target->t), 6);
    assert_outcomes(target->t, 1, 6);
    assert_int_equal(tablet_outcome(target->t, id_of(100), &ts), ST_NOTFOUND);
}

static void snapshot_without_the_state_cannot_be_read(void **state)
{
    struct node *n = *state;
    struct snapshot_reader *r;
    struct snapshot_chunk chunk;

    commit(n->t, "k", 1, 3);
    assert_int_equal(faults_arm(n->faults, "engine.write_behind=1", NULL), ST_OK);
    r = snapshot_take(n->t, (struct ballot){1, 1}, bytes_str("c"));
    assert_int_equal(snapshot_read(r, 1, &(struct snapshot_limits){0}, &chunk, NULL), ST_NOTFOUND);
    snapshot_reader_free(r);
}

static enum status change_range(struct tablet *t, struct record rec)
{
    const node_id voter = 1;
    struct buf config = {0}, members = {0};
    struct paxos_config c;
    enum status st;

    paxos_config_of(&c, &voter, 1);
    buf_put_u64(&config, 0);
    paxos_config_encode(&config, &c);
    record_put_members(&members, &voter, 1);
    rec.config = buf_bytes(&config);
    rec.members = buf_bytes(&members);
    st = apply(t, rec);
    buf_fini(&config);
    buf_fini(&members);
    return st;
}

static void split(struct node *n)
{
    const struct record rec = {.kind = RECORD_SPLIT, .at = bytes_str("m"), .child = 2};

    assert_int_equal(change_range(n->t, rec), ST_OK);
    assert_int_equal(tablet_open(n->e, 2, &n->right, NULL), ST_OK);
}

static void assert_only_tombstone(struct engine *e, group_id group)
{
    struct state_key row = tablet_state_key(group, STATE_ROW);
    bool found;

    assert_int_equal(tablet_is_over(e, group, &found, NULL), ST_OK);
    assert_true(found);
    assert_int_equal(tablet_has_row(e, &row, row.len, &found, NULL), ST_OK);
    assert_false(found);
}

static void split_and_merge_carry_the_state(void **state)
{
    struct node *n = *state;
    struct record rec = {.kind = RECORD_FREEZE};

    commit(n->t, "k", 1, 3);
    split(n);
    assert_outcomes(n->right, 1, 3);
    commit(n->right, "x", 4, 5);
    rec.generation = tablet_range(n->t)->generation;
    assert_int_equal(change_range(n->right, rec), ST_OK);
    commit(n->t, "k", 6, 10);
    rec.kind = RECORD_MERGE;
    rec.child = 2;
    rec.frozen = tablet_applied(n->right);
    assert_int_equal(change_range(n->t, rec), ST_OK);
    assert_int_equal(engine_checkpoint(n->e, NULL), ST_OK);
    crash(n);
    assert_outcomes(n->t, 1, 10);
    assert_only_tombstone(n->e, 2);
}

static void replica_that_gave_way_leaves_no_state(void **state)
{
    struct node *source = *state, *target = source + 1;

    commit(source->t, "k", 1, 9);
    commit(target->t, "k", 1, 3);
    split(target);
    commit(target->right, "x", 4, 5);
    tablet_give_way(target->right, target->t);
    send_snapshot(source->t, target->t);
    assert_int_equal(engine_checkpoint(target->e, NULL), ST_OK);
    assert_only_tombstone(target->e, 2);
}

static void node_holds_back_no_more_than_its_budget(void **state)
{
    struct node *n = *state;
    struct behind_owner others = {0};

    commit(n->t, "k", 1, 2);
    write_behind_enter(n->e);
    write_behind_note(n->e, &others, WRITE_BEHIND_BYTES_MAX);
    write_behind_leave(n->e);
    commit(n->t, "k", 3, 3);
    assert_int_equal(n->t->unstored.owner.bytes, 0);
    write_behind_enter(n->e);
    write_behind_note(n->e, &others, 0);
    write_behind_leave(n->e);
    commit(n->t, "k", 4, 4);
    assert_int_not_equal(n->t->unstored.owner.bytes, 0);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(slots_write_hardly_any_state),
        T(participant_is_written_once_and_removed),
        T(batch_beside_a_checkpoint_stores_its_state),
        T(checkpoint_fails_without_the_state),
        T(close_stores_the_state),
        T(close_without_the_state_takes_no_checkpoint),
        T(failed_commit_on_a_full_disk_keeps_the_state),
        T(snapshot_has_the_state),
        T(snapshot_without_the_state_cannot_be_read),
        T(split_and_merge_carry_the_state),
        T(replica_that_gave_way_leaves_no_state),
        T(node_holds_back_no_more_than_its_budget),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
