/* Jobs on three nodes in one process. The work of a job is to count up a key: each slice adds one, so that a slice that
 * counted twice, or not at all, is seen at the end. */
#include "tests/unit/txn/txn_fixture.h"
#include "txn/jobs/jobs.h"

enum { LEASE_MS = 400, LOOK_MS = 50 };

struct runner {
    struct jobs *jobs;
    pthread_t thread;
    bool running;
    /* What its steps do besides counting. */
    _Atomic int stall_ms; /* once */
    _Atomic int steps;
    _Atomic bool holds; /* the step has no success */
    _Atomic bool locks; /* it takes a lock on the key "gate" first */
};

static struct runner runners[WORLD_NODES];

static uint64_t counted(struct txn *t, struct bytes key, enum txn_lock lock)
{
    struct arena mem;
    struct bytes value;
    struct err err;
    uint64_t n = 0;
    enum status st;

    arena_init(&mem, 0);
    st = txn_get(t, key, lock, &mem, &value, NULL, &err);
    if (st == ST_OK)
        n = strtoull(arena_strndup(&mem, (const char *)value.ptr, value.len), NULL, 10);
    arena_fini(&mem);
    return n;
}

/* Args: how far to count, and the key to count in. */
static enum status count(void *arg, struct job_slice *s, struct err *err)
{
    struct runner *r = arg;
    struct rd args = rd_of(s->job.args);
    uint64_t to = rd_varint(&args);
    struct bytes key = rd_bytes(&args);
    int stall_ms = atomic_exchange(&r->stall_ms, 0);
    struct txn *t = NULL;
    char text[24];
    enum status st;

    atomic_fetch_add(&r->steps, 1);
    if (atomic_load(&r->holds))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "it has to wait for the test");
    TRY(job_begin(s, &t, err));
    if (atomic_load(&r->locks))
        TRY(txn_lock_key(t, bytes_str("gate"), TXN_LOCK_EXCLUSIVE, err));
    s->job.n_done = counted(t, key, TXN_LOCK_EXCLUSIVE) + 1;
    if (stall_ms != 0) { /* as if the process had been stopped */
        txn_free(t);
        t = NULL;
        mono_sleep_until(mono_now() + stall_ms * (int64_t)NS_PER_MS);
        s->deadline_mono_ns = 0;
        TRY(job_begin(s, &t, err));
    }
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)s->job.n_done);
    TRY(txn_put(t, key, bytes_str(text), err));
    if (s->job.n_done == to)
        s->job.state = JOB_DONE;
    if (s->job.n_done == 13) {
        st = err_set(err, ST_REJECT, SQLSTATE_UNIQUE_VIOLATION, "nobody counts to 13");
        (void)err_detail(err, "Key (n)=(13) is duplicated.");
        goto out;
    }
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

static enum status forget(void *arg, struct job_slice *s, struct err *err)
{
    struct rd args = rd_of(s->job.args);
    struct txn *t = NULL;
    struct bytes key;
    enum status st;

    (void)arg;
    (void)rd_varint(&args);
    key = rd_bytes(&args);
    TRY(job_begin(s, &t, err));
    TRY(txn_delete(t, key, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

/* A chore: there is work as long as the key "chore" is there. The first time it has to wait. */
static enum status chore_wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    (void)arg;
    (void)err;
    *out = counted(t, bytes_str("chore"), TXN_LOCK_NONE) != 0;
    return ST_OK;
}

static enum status chore(void *arg, struct job_slice *s, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    (void)arg;
    TRY(job_begin(s, &t, err));
    if (s->job.n_done++ == 0) {
        s->job.waits_for = "the clock";
        s->job.not_before = tt_now(w.tt).latest + 300 * NS_PER_MS;
    } else {
        TRY(txn_delete(t, bytes_str("chore"), err));
        s->job.state = JOB_DONE;
    }
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

/* Jobs that block in their only slice, until `unblocked` is set or they are told to stop. */
static _Atomic int n_blocked, n_blocks_begun;
static _Atomic bool unblocked;

static enum status block(void *arg, struct job_slice *s, struct err *err)
{
    (void)arg;
    n_blocks_begun++;
    n_blocked++;
    while (!unblocked && !__atomic_load_n(s->stop, __ATOMIC_RELAXED))
        mono_sleep_until(mono_now() + 10 * NS_PER_MS);
    n_blocked--;
    s->deadline_mono_ns = 0;
    s->job.state = JOB_DONE;
    return job_save_alone(s, err);
}

static enum status unblock(void *arg, struct job_slice *s, struct err *err)
{
    (void)arg;
    return job_save_alone(s, err);
}

static void *run(void *arg)
{
    jobs_run(((struct runner *)arg)->jobs);
    return NULL;
}

static void start(size_t i)
{
    struct runner *r = &runners[i];
    struct jobs_options opts = {.space = world_space(&w, i),
                                .tt = w.tt,
                                .log = w.log,
                                .node = w.node[i].id,
                                .incarnation = store_incarnation(w.node[i].store),
                                .lease_ns = LEASE_MS * (int64_t)NS_PER_MS,
                                .look_ns = LOOK_MS * (int64_t)NS_PER_MS};

    memset(r, 0, sizeof *r);
    r->jobs = jobs_new(&opts);
    jobs_register(r->jobs,
                  &(struct job_kind){.name = "count", .arg = r, .step = count, .undo = forget});
    jobs_register(r->jobs, &(struct job_kind){.name = "chore",
                                              .step = chore,
                                              .wanted = chore_wanted,
                                              .wanted_what = "what stands about"});
    jobs_register(r->jobs, &(struct job_kind){
                               .name = "block", .step = block, .undo = unblock, .tasks_max = 1});
    ASSERT(pthread_create(&r->thread, NULL, run, r) == 0);
    r->running = true;
}

static void stop(void *arg, size_t i)
{
    struct runner *r = &runners[i];

    (void)arg;
    if (!r->running)
        return;
    jobs_stop(r->jobs);
    pthread_join(r->thread, NULL);
    jobs_free(r->jobs);
    r->running = false;
}

static int setup(void **state)
{
    (void)state;
    world_open(&w, 200 * NS_PER_US);
    w.on_stopped = stop;
    (void)world_leader(&w);
    for (size_t i = 0; i < WORLD_NODES; i++)
        start(i);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_close(&w);
    return 0;
}

/* A job made at node i: counts `key` up to n. */
static uint64_t make_of_kind(size_t i, const char *kind, const char *key, uint64_t n,
                             int64_t lock_timeout_ns)
{
    struct buf args = {0};
    struct job_order order = {.kind = kind, .what = key, .lock_timeout_ns = lock_timeout_ns};
    struct err err;
    uint64_t id = 0;
    enum status st = ST_ABORT;

    buf_put_varint(&args, n);
    buf_put_bytes(&args, bytes_str(key));
    order.args = buf_bytes(&args);
    for (int k = 0; st == ST_ABORT && k < 100; k++) {
        struct txn *t = begin_rw(world_space(&w, i));

        st = job_create(runners[i].jobs, t, &order, &id, &err);
        st = st == ST_OK ? txn_commit_wait(t, NULL, &err) : st;
        txn_free(t);
    }
    must(st, &err);
    jobs_kick(runners[i].jobs);
    buf_fini(&args);
    return id;
}

static uint64_t make(size_t i, const char *key, uint64_t n)
{
    return make_of_kind(i, "count", key, n, 0);
}

static enum status wait_for(size_t i, uint64_t id, struct err *err)
{
    return job_wait(runners[i].jobs, id, &(struct job_wait){0}, err);
}

static uint64_t value(size_t i, const char *key)
{
    struct txn *t = begin_ro(world_space(&w, i), 0);
    uint64_t n = counted(t, bytes_str(key), TXN_LOCK_NONE);

    txn_free(t);
    return n;
}

static struct job look_at(size_t i, uint64_t id, struct arena *mem)
{
    struct txn *t = begin_ro(world_space(&w, i), 0);
    struct job *jobs, found = {0};
    struct err err;
    size_t n;

    must(jobs_list(t, TXN_LOCK_NONE, mem, &jobs, &n, &err), &err);
    txn_free(t);
    for (size_t k = 0; k < n; k++) {
        if (jobs[k].id == id)
            found = jobs[k];
    }
    return found;
}

static void job_is_done_once_and_its_waiters_are_told(void **state)
{
    struct arena mem;
    struct job job;
    struct err err;
    uint64_t id;

    (void)state;
    arena_init(&mem, 0);
    id = make(1, "a", 10);
    must(wait_for(1, id, &err), &err);
    must(wait_for(2, id, &err), &err); /* of another node, afterwards */
    assert_int_equal(value(0, "a"), 10);
    job = look_at(0, id, &mem);
    assert_int_equal(job.state, JOB_DONE);
    assert_int_equal(job.n_done, 10);
    assert_int_equal(job.node, 0);
    assert_int_equal(atomic_load(&runners[0].steps) + atomic_load(&runners[2].steps), 0);
    arena_fini(&mem);
}

static void job_that_fails_is_undone_and_says_why(void **state)
{
    struct err err;

    (void)state;
    assert_int_equal(wait_for(0, make(0, "b", 20), &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "23505");
    assert_string_equal(err.detail, "Key (n)=(13) is duplicated.");
    assert_int_equal(value(0, "b"), 0);
    assert_int_equal(wait_for(0, 4711, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "42704");
}

static bool has_begun(void *arg)
{
    return value(0, arg) > 0;
}

/* Its node dies, and then the one that took it over has a slice that outlasts the lease. */
static void job_is_taken_over_from_the_dead_and_the_sleeping(void **state)
{
    size_t dead = (world_leader(&w) + 1) % WORLD_NODES, asleep = (dead + 1) % WORLD_NODES,
           third = (asleep + 1) % WORLD_NODES;
    struct err err;
    uint64_t id;

    (void)state;
    atomic_store(&runners[third].holds, true); /* asleep is the first one that gets anywhere */
    id = make(dead, "c", 12);
    world_wait(has_begun, (void *)(uintptr_t) "c", "the job has begun");
    atomic_store(&runners[dead].stall_ms, 3 * LEASE_MS);
    atomic_store(&runners[asleep].stall_ms, 3 * LEASE_MS);
    world_crash(&w, dead);
    atomic_store(&runners[third].holds, false);
    must(wait_for(third, id, &err), &err);
    mono_sleep_until(mono_now() + 4 * LEASE_MS * (int64_t)NS_PER_MS); /* let the sleeper try */
    assert_int_equal(value(third, "c"), 12);
    world_start(&w, dead);
    start(dead);
}

static void job_pauses_resumes_and_is_cancelled(void **state)
{
    struct arena mem;
    struct err err;
    uint64_t id, n;

    (void)state;
    arena_init(&mem, 0);
    atomic_store(&runners[0].holds, true);
    id = make(0, "d", 1000000 + 12);
    must(job_ask(runners[1].jobs, id, JOB_PAUSE, NULL, &err), &err);
    assert_int_equal(look_at(1, id, &mem).state, JOB_PAUSED);
    for (size_t i = 0; i < WORLD_NODES; i++)
        atomic_store(&runners[i].holds, false);
    n = value(0, "d");
    mono_sleep_until(mono_now() + 3 * LOOK_MS * (int64_t)NS_PER_MS); /* for somebody to break it */
    assert_int_equal(value(0, "d"), n);
    assert_int_equal(job_ask(runners[1].jobs, id, JOB_PAUSE, NULL, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "55000");
    must(job_ask(runners[2].jobs, id, JOB_RESUME, NULL, &err), &err);
    world_wait(has_begun, (void *)(uintptr_t) "d", "the job goes on");
    must(job_ask(runners[1].jobs, id, JOB_CANCEL, NULL, &err), &err);
    assert_int_equal(wait_for(1, id, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "57014");
    assert_int_equal(value(0, "d"), 0);
    assert_int_equal(job_ask(runners[1].jobs, id, JOB_CANCEL, NULL, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "55000");
    arena_fini(&mem);
}

static size_t count_read_only(void)
{
    size_t n = 0;

    for (size_t i = 0; i < WORLD_NODES; i++)
        n += store_read_only(w.node[i].store);
    return n;
}

static enum status write_one(struct err *err)
{
    struct txn *t = begin_rw(world_space(&w, 0));

    must(txn_put(t, bytes_str("i"), bytes_str("1"), err), err);
    return commit(t, NULL, err);
}

/* Until a leader has heard of all disks it takes writes, or hands over and loses them. */
static bool refuses_writes(void *arg)
{
    struct err err;

    (void)arg;
    return count_read_only() == WORLD_NODES && write_one(&err) == ST_REJECT &&
           strcmp(err.sqlstate, SQLSTATE_DISK_FULL) == 0;
}

/* One write alone proves nothing: a new leader takes some until it has heard that its followers' disks are still full. */
static bool is_writable(void *arg)
{
    struct err err;

    (void)arg;
    return count_read_only() == 0 && write_one(&err) == ST_OK;
}

/* An index that was being built when the disks filled up would never go otherwise. */
static void job_is_cancelled_while_all_disks_are_full(void **state)
{
    struct err err;
    uint64_t id;

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++)
        atomic_store(&runners[i].holds, true);
    id = make(0, "h", 12);
    for (size_t i = 0; i < WORLD_NODES; i++)
        assert_int_equal(faults_arm(w.node[i].faults, "engine.low=1+", NULL), ST_OK);
    world_wait(refuses_writes, NULL, "the disks are full");
    must(job_ask(runners[1].jobs, id, JOB_CANCEL, NULL, &err), &err);
    assert_int_equal(wait_for(1, id, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_QUERY_CANCELED);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        faults_clear(w.node[i].faults);
        atomic_store(&runners[i].holds, false);
    }
    world_wait(is_writable, NULL, "the disks have room");
}

/* The statement that asked for it is cancelled. */
static void job_of_a_cancelled_wait_is_cancelled(void **state)
{
    struct err err;
    bool cancel = true;
    struct arena mem;
    uint64_t id;

    (void)state;
    arena_init(&mem, 0);
    atomic_store(&runners[2].holds, true);
    id = make(2, "e", 12);
    assert_int_equal(job_wait(runners[2].jobs, id, &(struct job_wait){.cancel = &cancel}, &err),
                     ST_REJECT);
    assert_string_equal(err.sqlstate, "57014");
    assert_int_equal(look_at(2, id, &mem).state, JOB_CANCELLED);
    atomic_store(&runners[2].holds, false);
    arena_fini(&mem);
}

/* The holder lets go only when one job has given up, and the other has waited as long. False: the leader was lost, and the
 * lock with it. */
static bool wait_for_a_lock(size_t i)
{
    const int64_t patience = LEASE_MS * (int64_t)NS_PER_MS; /* several slices */
    struct txn *holder = begin_rw(world_space(&w, i));
    int64_t began = mono_now();
    uint64_t id, other;
    enum job_state state, other_state;
    struct arena mem;
    struct err err, why;
    enum status st;
    bool held;

    arena_init(&mem, 0);
    assert_reads(holder, "gate", TXN_LOCK_EXCLUSIVE, "-");
    for (size_t k = 0; k < WORLD_NODES; k++) /* another node may take it over */
        atomic_store(&runners[k].locks, true);
    other = make(i, "g", 3);
    id = make_of_kind(i, "count", "f", 3, patience);
    st = wait_for(i, id, &why);
    state = look_at(i, id, &mem).state;
    other_state = look_at(i, other, &mem).state;
    held = commit(holder, NULL, &err) == ST_OK;
    if (held) {
        assert_int_equal(st, ST_REJECT);
        assert_string_equal(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE);
        assert_true(mono_now() - began >= patience);
        assert_int_equal(state, JOB_FAILED);
        assert_int_equal(other_state, JOB_RUNNING);
        assert_int_equal(value(i, "f"), 0);
    }
    must(wait_for(i, other, &err), &err);
    assert_int_equal(value(i, "g"), 3);
    put_surely(world_space(&w, i), "f", "0");
    put_surely(world_space(&w, i), "g", "0");
    for (size_t k = 0; k < WORLD_NODES; k++)
        atomic_store(&runners[k].locks, false);
    arena_fini(&mem);
    return held;
}

static void job_waits_for_a_lock_as_long_as_it_may(void **state)
{
    size_t leader = world_leader(&w);

    (void)state;
    for (size_t k = 0; k < 2; k++) { /* at the leader and elsewhere */
        while (!wait_for_a_lock((leader + k) % WORLD_NODES))
            continue;
    }
}

static bool chore_is_done(void *arg)
{
    (void)arg;
    return value(0, "chore") == 0;
}

static void job_that_nobody_asked_for_is_made_waits_and_ends(void **state)
{
    struct arena mem;
    struct txn *t;
    struct job *jobs;
    struct err err;
    size_t n, n_chores = 0;

    (void)state;
    arena_init(&mem, 0);
    (void)put_surely(world_space(&w, 0), "chore", "1");
    world_wait(chore_is_done, NULL, "the chore is done");
    t = begin_ro(world_space(&w, 0), 0);
    must(jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, &err), &err);
    for (size_t i = 0; i < n; i++) {
        if (strcmp(jobs[i].kind, "chore") != 0)
            continue;
        n_chores++;
        assert_int_equal(jobs[i].state, JOB_DONE);
        assert_int_equal(jobs[i].n_done, 2);
        assert_true(jobs[i].ended - jobs[i].created >= 300 * NS_PER_MS);
        assert_int_equal(job_ask(runners[1].jobs, jobs[i].id, JOB_RESUME, NULL, &err), ST_REJECT);
    }
    assert_int_equal(n_chores, 1); /* though three nodes saw the need */
    txn_free(t);
    arena_fini(&mem);
}

static bool are_blocked(void *n)
{
    return n_blocked == *(int *)n;
}

static void wait_until_blocked(int n)
{
    world_wait(are_blocked, &n, "so many jobs are blocked");
}

static void job_that_blocks_delays_no_other_and_keeps_its_lease(void **state)
{
    struct arena mem;
    struct err err;
    struct job job;
    uint64_t id;

    (void)state;
    arena_init(&mem, 0);
    unblocked = false;
    n_blocks_begun = 0;
    id = make_of_kind(0, "block", "", 0, 0);
    wait_until_blocked(1);
    must(wait_for(0, make(0, "j", 5), &err), &err);
    do {
        mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
        job = look_at(1, id, &mem);
    } while (tt_now(w.tt).earliest < job.created + 3 * LEASE_MS * (int64_t)NS_PER_MS);
    assert_int_equal(job.node, w.node[0].id);
    unblocked = true;
    must(wait_for(0, id, &err), &err);
    assert_int_equal(n_blocks_begun, 1);
    arena_fini(&mem);
}

static void job_that_blocks_is_reached_by_pause_and_cancel(void **state)
{
    struct err err;
    uint64_t id;

    (void)state;
    unblocked = false;
    id = make_of_kind(0, "block", "", 0, 0);
    wait_until_blocked(1);
    must(job_ask(runners[1].jobs, id, JOB_PAUSE, NULL, &err), &err);
    wait_until_blocked(0);
    must(job_ask(runners[1].jobs, id, JOB_RESUME, NULL, &err), &err);
    wait_until_blocked(1);
    must(job_ask(runners[2].jobs, id, JOB_CANCEL, NULL, &err), &err);
    assert_int_equal(wait_for(2, id, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_QUERY_CANCELED);
    wait_until_blocked(0);
}

/* Each node has one thread for the kind, so two of these jobs wait. */
static void jobs_beyond_the_bound_wait_and_other_kinds_do_not(void **state)
{
    uint64_t ids[WORLD_NODES + 2];
    struct err err;

    (void)state;
    unblocked = false;
    n_blocks_begun = 0;
    for (size_t i = 0; i < WORLD_NODES + 2; i++)
        ids[i] = make_of_kind(0, "block", "", 0, 0);
    wait_until_blocked(WORLD_NODES);
    must(wait_for(0, make(0, "k", 5), &err), &err);
    must(job_ask(runners[0].jobs, ids[WORLD_NODES + 1], JOB_CANCEL, NULL, &err), &err);
    assert_int_equal(wait_for(0, ids[WORLD_NODES + 1], &err), ST_REJECT);
    assert_int_equal(n_blocks_begun, WORLD_NODES);
    unblocked = true;
    for (size_t i = 0; i <= WORLD_NODES; i++)
        must(wait_for(0, ids[i], &err), &err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(job_is_done_once_and_its_waiters_are_told),
        cmocka_unit_test(job_that_fails_is_undone_and_says_why),
        cmocka_unit_test(job_is_taken_over_from_the_dead_and_the_sleeping),
        cmocka_unit_test(job_pauses_resumes_and_is_cancelled),
        cmocka_unit_test(job_is_cancelled_while_all_disks_are_full),
        cmocka_unit_test(job_of_a_cancelled_wait_is_cancelled),
        cmocka_unit_test(job_waits_for_a_lock_as_long_as_it_may),
        cmocka_unit_test(job_that_nobody_asked_for_is_made_waits_and_ends),
        cmocka_unit_test(job_that_blocks_delays_no_other_and_keeps_its_lease),
        cmocka_unit_test(job_that_blocks_is_reached_by_pause_and_cancel),
        cmocka_unit_test(jobs_beyond_the_bound_wait_and_other_kinds_do_not),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
