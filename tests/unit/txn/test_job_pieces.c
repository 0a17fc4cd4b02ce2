/* Jobs that run in pieces (J10), on three nodes in one process. The work is to write each of the
 * keys "a" to "l", one in a slice, with the id of the node as its value. */
#include "tests/unit/txn/txn_fixture.h"

#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn/jobs/job_piece_list.h"
#include "txn/jobs/job_pieces.h"
#include "txn/jobs/job_task.h"

enum { LEASE_MS = 1000, LOOK_MS = 50, KEYS = 12, TABLET_KEYS = 2 };

static const struct key_span all_keys = {{(const uint8_t *)"a", 1}, {(const uint8_t *)"m", 1}};
static const struct bytes final_at = {(const uint8_t *)"z", 1};

static struct runner {
    struct jobs *jobs;
    pthread_t thread;
} runners[WORLD_NODES];

/* A slice for one of these keys fails after job_save(), or fails for good. */
static _Atomic char held_key, bad_key;
static atomic_int n_slices[KEYS];
static _Atomic char piece_ends[KEYS]; /* of the piece that wrote each key */

static enum status write_next_key(void *arg, struct job_slice *s, struct err *err)
{
    const struct key_span *span = job_piece_span(s);
    char key[2] = "", value[2] = {(char)('1' + ((struct runner *)arg - runners))};
    struct txn *t = NULL;
    enum status st;

    if (span == NULL && !bytes_eq(s->job.at, final_at))
        return job_spread_step(s, all_keys, final_at, err);
    if (span == NULL) {
        s->job.state = JOB_DONE;
        return job_save_alone(s, err);
    }
    key[0] = (char)(s->job.at.len > 0 ? s->job.at.ptr[0] : span->start.ptr[0]);
    if (key[0] == bad_key)
        return err_set(err, ST_REJECT, SQLSTATE_UNIQUE_VIOLATION, "key %s is bad", key);
    TRY(job_begin(s, &t, err));
    TRY(txn_put(t, bytes_str(key), bytes_str(value), err));
    s->job.at = key[0] + 1 == span->end.ptr[0]
                    ? final_at
                    : arena_copy(s->mem, bytes_of(&(char){(char)(key[0] + 1)}, 1));
    s->job.n_done++;
    TRY(job_save(s, t, err));
    if (key[0] == held_key)
        TRY(err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the test holds it"));
    TRY(txn_commit_wait(t, NULL, err));
    n_slices[key[0] - 'a']++;
    piece_ends[key[0] - 'a'] = (char)span->end.ptr[0];
out:
    txn_free(t);
    return st;
}

static enum status end_job(void *arg, struct job_slice *s, struct err *err)
{
    (void)arg;
    return job_save_alone(s, err);
}

static void wire(struct world *world, size_t i)
{
    struct runner *r = &runners[i];

    jobs_free(r->jobs);
    r->jobs =
        jobs_new(&(struct jobs_options){.space = world->node[i].space,
                                        .tt = world->tt,
                                        .log = world->log,
                                        .node = world->node[i].id,
                                        .incarnation = store_incarnation(world->node[i].store),
                                        .lease_ns = LEASE_MS * (int64_t)NS_PER_MS,
                                        .look_ns = LOOK_MS * (int64_t)NS_PER_MS});
    jobs_enable_pieces(r->jobs, world->node[i].rpc);
    jobs_register(r->jobs, &(struct job_kind){
                               .name = "keys", .arg = r, .step = write_next_key, .undo = end_job});
}

static void *run(void *arg)
{
    jobs_run(arg);
    return NULL;
}

static void stop(void *arg, size_t i)
{
    (void)arg;
    jobs_stop(runners[i].jobs);
    pthread_join(runners[i].thread, NULL);
}

/* Tablet i has the keys 2i and 2i + 1, and node i % 3 leads it. */
static int open_cluster(int64_t lease_ns)
{
    const struct members_wait wait = {.deadline_mono_ns = mono_now() + 60 * (int64_t)NS_PER_S};
    const struct txn_patience how = {wait.deadline_mono_ns, NULL};
    struct txn_tablet tablet;
    struct arena mem;
    struct err err;

    held_key = bad_key = 0;
    world_on_wired = wire;
    world_open_on(&w, lease_ns, 200 * NS_PER_US, false);
    w.on_stopped = stop;
    arena_init(&mem, 0);
    for (size_t i = 0; i < WORLD_NODES; i++)
        assert_int_equal(pthread_create(&runners[i].thread, NULL, run, runners[i].jobs), 0);
    for (int i = KEYS; i-- > 0;) {
        struct bytes key = bytes_of(&"abcdefghijkl"[i], 1);

        n_slices[i] = 0;
        if (i % TABLET_KEYS != 0)
            continue;
        must(txn_split(world_space(&w, 0), key, true, &how, &err), &err);
        must(txn_tablet_at(world_space(&w, 0), key, &how, &mem, &tablet, &err), &err);
        must(members_lead(store_group(w.node[tablet.leader - 1].store, tablet.group),
                          (node_id)(1 + i / TABLET_KEYS % WORLD_NODES), &wait, &err),
             &err);
    }
    arena_fini(&mem);
    return 0;
}

/* The leaders stay, also on a busy machine. */
static int setup_calm(void **state)
{
    (void)state;
    return open_cluster(5 * (int64_t)NS_PER_S);
}

static int setup_for_crash(void **state)
{
    (void)state;
    return open_cluster(NS_PER_S);
}

static int teardown(void **state)
{
    (void)state;
    world_close(&w);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        jobs_free(runners[i].jobs);
        runners[i].jobs = NULL;
    }
    return 0;
}

static uint64_t make_job(size_t node)
{
    struct txn *t = begin_rw(world_space(&w, node));
    struct err err;
    uint64_t id;

    must(job_create(runners[node].jobs, t, &(struct job_order){.kind = "keys", .what = "keys"}, &id,
                    &err),
         &err);
    must(commit(t, NULL, &err), &err);
    jobs_kick(runners[node].jobs);
    return id;
}

static enum status await_job(size_t node, uint64_t id, struct err *err)
{
    const struct job_wait how = {.deadline_mono_ns = mono_now() + 60 * (int64_t)NS_PER_S};

    return job_wait(runners[node].jobs, id, &how, err);
}

/* The values of all keys, with "-" for a missing one. */
static const char *values(size_t node)
{
    static char all[KEYS + 1];
    struct txn *t = begin_ro(world_space(&w, node), 0);

    for (int i = 0; i < KEYS; i++)
        (void)get_str(t, (char[]){(char)('a' + i), '\0'}, TXN_LOCK_NONE, &all[i], 2);
    txn_free(t);
    return all;
}

struct progress {
    uint64_t job, n_done;
    const char *waits_for;
};

static bool has_progress(void *arg)
{
    const struct progress *p = arg;
    struct arena mem;
    struct job job;
    bool has;

    arena_init(&mem, 0);
    has = job_get(runners[0].jobs, p->job, NULL, &mem, &job, NULL) == ST_OK &&
          job.n_done == p->n_done && strcmp(job.waits_for, p->waits_for) == 0;
    arena_fini(&mem);
    return has;
}

static void every_tablet_is_done_by_its_leader(void **state)
{
    uint64_t id = make_job(1);
    struct err err;

    (void)state;
    must(await_job(1, id, &err), &err);
    assert_string_equal(values(0), "112233112233");
    assert_true(has_progress(&(struct progress){id, KEYS, ""}));
}

static bool is_measured(void *key)
{
    struct txn_tablet tablet;
    struct arena mem;
    bool is;

    arena_init(&mem, 0);
    is = txn_tablet_at(world_space(&w, 0), bytes_str(key), NULL, &mem, &tablet, NULL) == ST_OK &&
         tablet.measured;
    arena_fini(&mem);
    return is;
}

static void small_neighbours_of_one_leader_share_a_piece(void **state)
{
    struct err err;

    (void)state;
    must(txn_split(world_space(&w, 0), bytes_str("d"), true, NULL, &err), &err);
    world_wait(is_measured, (char[]){"c"}, "the left half has a size");
    world_wait(is_measured, (char[]){"d"}, "the right half has a size");
    must(await_job(0, make_job(0), &err), &err);
    assert_string_equal(values(0), "112233112233");
    assert_int_equal(piece_ends['c' - 'a'], 'e');
}

/* "l" is the last key of node 3's last piece. */
static void slice_that_does_not_commit_is_not_counted(void **state)
{
    struct err err;
    uint64_t id;

    (void)state;
    held_key = 'l';
    id = make_job(0);
    world_wait(has_progress, &(struct progress){id, KEYS - 1, "the test holds it"},
               "the job waits for its last key");
    assert_string_equal(values(0), "11223311223-");
    held_key = 0;
    must(await_job(0, id, &err), &err);
    assert_string_equal(values(0), "112233112233");
}

/* Node 3 both directs the job and has its last piece. */
static void job_and_pieces_of_a_dead_node_go_on_from_what_was_saved(void **state)
{
    struct err err;
    uint64_t id;

    (void)state;
    held_key = 'l';
    id = make_job(2);
    world_wait(has_progress, &(struct progress){id, KEYS - 1, "the test holds it"},
               "the job waits for its last key");
    world_crash(&w, 2);
    for (int i = 0; i < KEYS; i++)
        n_slices[i] = 0;
    held_key = 0;
    must(await_job(0, id, &err), &err);
    assert_in_range(values(0)[KEYS - 1], '1', '2');
    for (int i = 0; i < KEYS - 1; i++)
        assert_int_equal(n_slices[i], 0);
}

static void piece_of_a_dead_node_goes_to_the_new_leader(void **state)
{
    struct err err;
    uint64_t id;

    (void)state;
    held_key = 'l';
    id = make_job(0);
    world_wait(has_progress, &(struct progress){id, KEYS - 1, "the test holds it"},
               "the job waits for its last key");
    world_crash(&w, 2);
    held_key = 0;
    must(await_job(0, id, &err), &err);
    assert_in_range(values(0)[KEYS - 1], '1', '2');
}

static void error_of_a_piece_fails_the_job(void **state)
{
    struct err err;

    (void)state;
    bad_key = 'd';
    assert_int_equal(await_job(0, make_job(0), &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_UNIQUE_VIOLATION);
    assert_string_equal(err.msg, "key d is bad");
}

static void saved_list_joins_the_pieces_that_have_not_begun(void **state)
{
    struct piece_list list, read;
    struct buf row = {0};
    struct piece *p;

    (void)state;
    piece_list_init(&list, all_keys);
    for (int i = KEYS - 1; i > 0; i--)
        piece_cut(list.first, bytes_of(&"abcdefghijkl"[i], 1));
    p = list.first->next->next;
    buf_assign(&p->at, bytes_str("x"));
    p->n_done = 5;
    p->next->next->n_done = 7;
    piece_list_end(&list, &p->next->next);
    piece_list_encode(&list, &row);
    assert_true(piece_list_decode(buf_bytes(&row), &read));
    assert_true(piece_list_has_keys(&read, all_keys));
    assert_int_equal(piece_list_count_done(&read), 12);
    p = read.first;
    for (const char *span = "accddefm"; *span != '\0'; span += 2, p = p->next) {
        assert_int_equal(p->start.ptr[0], span[0]);
        assert_int_equal(p->end.ptr[0], span[1]);
        assert_int_equal(p->at.len, span[0] == 'c');
    }
    assert_null(p);
    piece_list_fini(&read);
    assert_false(piece_list_decode(bytes_of(row.ptr, row.len - 1), &read));
    piece_list_fini(&read);
    piece_list_fini(&list);
    buf_fini(&row);
}

int main(void)
{
#define T(name, setup) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(small_neighbours_of_one_leader_share_a_piece, setup_calm,
                                        teardown),
        T(every_tablet_is_done_by_its_leader, setup_calm),
        T(slice_that_does_not_commit_is_not_counted, setup_calm),
        T(job_and_pieces_of_a_dead_node_go_on_from_what_was_saved, setup_for_crash),
        T(piece_of_a_dead_node_goes_to_the_new_leader, setup_for_crash),
        T(error_of_a_piece_fails_the_job, setup_calm),
        cmocka_unit_test(saved_list_joins_the_pieces_that_have_not_begun),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
