/* A request for changes that meets a rare event at its leader (CS4, CS6). The simulator checks what
 * whole streams deliver. tests/CMakeLists.txt links the __wrap_ functions. */
#include "storage/tablet/tablet_int.h"
#include "txn/admin/admin.h"
#include "txn/changes/change_request.h"
#include "txn/changes/tracked.h"
#include "txn/range/leader_int.h"
#include "txn_fixture.h"

static size_t leading; /* the node that leads the first tablet */
static tstamp written; /* when the row "x" was written */

/* Events that run once, inside the request of the test's own thread. */
static _Thread_local void (*after_section)(void), (*after_read)(void);
static _Thread_local bool lease_is_over;

static void run_once(void (**event)(void))
{
    void (*fn)(void) = *event;

    *event = NULL;
    if (fn != NULL)
        fn();
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(leader_unlock_mu) __real_leader_unlock_mu;
__typeof__(mvcc_read_changes) __real_mvcc_read_changes;
__typeof__(group_lease_end) __real_group_lease_end;

void __wrap_leader_unlock_mu(struct leader *l)
{
    __real_leader_unlock_mu(l);
    run_once(&after_section);
}

enum status __wrap_mvcc_read_changes(struct engine *e, const struct mvcc_changes *what,
                                     struct arena *mem, struct change_position *out_next,
                                     struct err *err)
{
    enum status st = __real_mvcc_read_changes(e, what, mem, out_next, err);

    run_once(&after_read);
    return st;
}

tstamp __wrap_group_lease_end(struct group *g, uint64_t term)
{
    return lease_is_over ? written : __real_group_lease_end(g, term);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static struct leader *first_leader(void)
{
    return world_space(&w, leading)->system;
}

static enum status write_row(tstamp *out_ts, struct err *err)
{
    struct txn *t = begin_rw(world_space(&w, leading));

    must(txn_put_tracked(t, bytes_str("x"), bytes_str("1"), err), err);
    return commit(t, out_ts, err);
}

static int set_up(void **state)
{
    struct err err;

    (void)calm_world_up(state);
    leading = world_leader(&w);
    must(write_row(&written, &err), &err);
    return 0;
}

struct reply {
    enum status st;
    bool moved;
    size_t n_changes;
    tstamp through;
    struct err err;
};

/* Requests the changes of [x, y) from the first write on. */
static struct reply request_changes(struct leader *l)
{
    struct request rq = {.kind = REQUEST_CHANGES,
                         .start = bytes_str("x"),
                         .end = bytes_str("y"),
                         .t = written,
                         .limit = REQUEST_SLICE_BYTES};
    struct reply got = {0};
    struct leader_wait wait = {0};
    struct row_change c = {0};
    struct arena mem;
    struct answer a = {.mem = &mem};

    arena_init(&mem, 0);
    got.st = request_run_changes(l, &rq, &a, &wait, &got.err);
    got.moved = wait.moved;
    assert_false(wait.parked);
    assert_true(after_section == NULL && after_read == NULL);
    for (struct rd r = rd_of(a.value); got.st == ST_OK && change_batch_next(&r, &c);)
        got.n_changes++;
    got.through = c.at.ts - 1;
    answer_fini(&a);
    arena_fini(&mem);
    return got;
}

static bool has_the_change(void *leader)
{
    struct reply got = request_changes(leader);

    return got.st == ST_OK && got.n_changes == 1;
}

static void assert_moved(struct leader *l)
{
    struct reply got = request_changes(l);

    assert_int_equal(got.st, ST_RETRY);
    assert_true(got.moved);
}

/* CS4. */

static void nothing_is_promised_beyond_the_lease(void **state)
{
    enum status st;

    (void)state;
    world_wait(has_the_change, first_leader(), "the change is read");
    lease_is_over = true;
    st = request_changes(first_leader()).st;
    lease_is_over = false;
    assert_int_equal(st, ST_RETRY);
}

static void split_at_m(void)
{
    struct err err;

    must(txn_split(world_space(&w, leading), bytes_str("m"), false, NULL, &err), &err);
}

static struct leader_border ask_border(enum request_kind kind, uint64_t generation)
{
    struct leader_border border;
    struct err err;
    struct op op;

    op_init(&op, world_space(&w, 0), kind, NULL);
    op_limit(&op, NULL);
    op.rq.start = bytes_str("m");
    op.rq.generation = generation;
    must(op_run(&op, &err), &err);
    border = op.a.border;
    op_fini(&op);
    return border;
}

static bool right_tablet_answers(void *out_leader)
{
    struct leader **l = out_leader;

    for (size_t i = 0; i < WORLD_NODES; i++) {
        *l = space_leads(world_space(&w, i), bytes_str("x"));
        if (*l != NULL && has_the_change(*l))
            return true;
    }
    return false;
}

static void nothing_is_promised_for_frozen_keys(void **state)
{
    struct leader *right;

    (void)state;
    split_at_m();
    world_wait(right_tablet_answers, &right, "the new tablet has the change");
    (void)ask_border(REQUEST_FREEZE, ask_border(REQUEST_VOID, 0).generation);
    assert_moved(right);
}

static void *write_in_doubt(void *arg)
{
    struct err err;

    (void)arg;
    (void)write_row(NULL, &err); /* its leader never learns the outcome */
    return NULL;
}

static bool has_commit_in_flight(void *out_ts)
{
    struct leader *l = first_leader();
    bool has = false;

    leader_lock_mu(l);
    for (const struct lcommit *c = l->commits; c != NULL && !has; c = c->next) {
        has = c->kind == RECORD_COMMIT && !c->ended && c->cmd.ts > written &&
              tt_passed(tt_now(w.tt), c->cmd.ts);
        *(tstamp *)out_ts = c->cmd.ts;
    }
    leader_unlock_mu(l);
    return has;
}

static bool has_no_term(void *leader)
{
    return leader_term(leader) == 0;
}

static void await_end_of_term(void)
{
    world_wait(has_no_term, first_leader(), "the term ends");
}

static void cut_links_to_leader(bool cut)
{
    for (size_t i = 0; i < WORLD_NODES; i++)
        if (i != leading)
            rpc_set_fault(w.node[i].rpc, w.node[leading].id, &(struct rpc_fault){.drop = cut});
}

/* The followers accept a commit, which the next leader will apply. This one forgets it. */
static void end_of_term_does_not_hide_a_commit_in_flight(void **state)
{
    struct reply got;
    pthread_t writer;
    tstamp in_flight;

    (void)state;
    world_wait(has_the_change, first_leader(), "the change is read");
    cut_links_to_leader(true);
    assert_int_equal(pthread_create(&writer, NULL, write_in_doubt, NULL), 0);
    world_wait(has_commit_in_flight, &in_flight, "the commit is in flight");
    after_section = await_end_of_term;
    got = request_changes(first_leader());
    cut_links_to_leader(false);
    assert_int_equal(pthread_join(writer, NULL), 0);
    must(got.st, &got.err);
    assert_true(got.through < in_flight);
}

/* CS6. */

static void meet_during_read(void (*event)(void))
{
    world_wait(has_the_change, first_leader(), "the change is read");
    after_read = event;
}

static void split_during_the_read_is_noticed(void **state)
{
    (void)state;
    meet_during_read(split_at_m);
    assert_moved(first_leader());
}

/* test_snapshot.c checks that an install does this. */
static void advance_epoch(void)
{
    atomic_fetch_add(&group_tablet(leader_group(first_leader()))->epoch, 1);
}

static void install_during_the_read_is_noticed(void **state)
{
    (void)state;
    meet_during_read(advance_epoch);
    assert_moved(first_leader());
}

static void raise_horizon(void)
{
    struct horizons *h = horizons_of(written);
    struct err err;

    must(tablet_raise_horizons(group_tablet(leader_group(first_leader())), h, &err), &err);
    free(h);
}

static void collection_during_the_read_is_noticed(void **state)
{
    struct reply got;

    (void)state;
    meet_during_read(raise_horizon);
    got = request_changes(first_leader());
    assert_int_equal(got.st, ST_REJECT);
    assert_string_equal(got.err.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD);
}

/* CS3: the index belongs to the store, so it can be trimmed above a tablet's GC horizon. */
static void trimmed_index_is_noticed(void **state)
{
    struct horizons *h = horizons_of(written);
    struct buf resume = {0};
    struct reply got;
    struct err err;
    size_t n_removed;

    (void)state;
    world_wait(has_the_change, first_leader(), "the change is read");
    must(mvcc_trim_changes(store_engine(w.node[leading].store), h, &resume, &n_removed, &err),
         &err);
    assert_int_equal(n_removed, 1);
    got = request_changes(first_leader());
    assert_int_equal(got.st, ST_REJECT);
    assert_string_equal(got.err.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD);
    buf_fini(&resume);
    free(h);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(nothing_is_promised_beyond_the_lease),
        WORLD_TEST(nothing_is_promised_for_frozen_keys),
        WORLD_TEST(end_of_term_does_not_hide_a_commit_in_flight),
        WORLD_TEST(split_during_the_read_is_noticed),
        WORLD_TEST(install_during_the_read_is_noticed),
        WORLD_TEST(collection_during_the_read_is_noticed),
        WORLD_TEST(trimmed_index_is_noticed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
