#include "txn/range/leader_int.h"

#include "txn/admin/admin.h"
#include "txn_fixture.h"

/* Schema changes against traffic. Each test has a world of its own. */

static int open_world(void **state)
{
    (void)state;
    world_open(&w, 200 * NS_PER_US);
    return 0;
}

/* The catalog of these tests is one row that is written by schema changes only. */
static tstamp change_schema(struct txn_space *s, const char *value, int64_t *out_took_ns)
{
    int64_t began = mono_now();
    struct txn_schema_lease lease;
    enum status st = ST_ABORT;
    struct err err;
    tstamp ts = 0, age = tt_now(w.tt).latest;

    for (int i = 0; st == ST_ABORT && i < 50; i++) {
        struct txn *t;

        must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
        must(txn_begin(s, &(struct txn_options){.mode = TXN_READ_WRITE, .age = age}, &t, &err),
             &err);
        txn_set_schema(t, &lease);
        st = txn_schema_change(t, NULL, &err);
        if (st == ST_OK)
            st = put_str(t, "catalog", value);
        if (st == ST_OK)
            st = txn_commit_wait(t, &ts, &err);
        txn_free(t);
    }
    must(st, &err);
    *out_took_ns = mono_now() - began;
    return ts;
}

static void change_makes_new_version(void **state)
{
    struct txn_schema_lease before, after;
    tstamp first, second;
    int64_t took;
    struct err err;

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++)
        must(txn_schema_lease(world_space(&w, i), NULL, NULL, &before, &err), &err);
    first = change_schema(world_space(&w, 0), "1", &took);
    second = change_schema(world_space(&w, 1), "2", &took);
    assert_true(first >= before.until || second > first);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        must(txn_schema_lease(world_space(&w, i), NULL, NULL, &after, &err), &err);
        assert_true(after.from == second);
        assert_true(after.until > tt_now(w.tt).latest);
    }
}

static void old_version_is_refused(void **state)
{
    size_t leader = world_leader(&w);

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn_space *s = world_space(&w, (leader + i) % WORLD_NODES);
        struct txn *writes = begin_rw(s), *reads = begin_rw(s), *early = begin_ro(s, 0), *late;
        struct txn_schema_lease lease;
        struct err err;
        int64_t took;
        char got[300];

        must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
        txn_set_schema(writes, &lease);
        txn_set_schema(reads, &lease);
        txn_set_schema(early, &lease);
        assert_int_equal(put_str(writes, "row", "x"), ST_OK);
        assert_true(get_str(reads, "row", TXN_LOCK_SHARED, got, sizeof got) != ST_ABORT);
        (void)change_schema(world_space(&w, leader), "y", &took);
        assert_int_equal(txn_commit_wait(writes, NULL, &err), ST_ABORT);
        assert_string_equal(err.sqlstate, SQLSTATE_SERIALIZATION_FAILURE);
        assert_int_equal(get_str(reads, "row", TXN_LOCK_SHARED, got, sizeof got), ST_ABORT);
        /* What was taken under the lease before it was given back stays good. */
        assert_true(get_str(early, "row", TXN_LOCK_NONE, got, sizeof got) != ST_ABORT);
        late = begin_ro(s, 0);
        txn_set_schema(late, &lease);
        assert_int_equal(get_str(late, "row", TXN_LOCK_NONE, got, sizeof got), ST_ABORT);
        txn_free(writes);
        txn_free(reads);
        txn_free(early);
        txn_free(late);
    }
}

/* T8: its gateway took the key for one of the catalog's tablet, which compares versions, and so gave it no bound. Another tablet has it by now. */
static void commit_meant_for_the_catalog_is_turned_back_elsewhere(void **state)
{
    const struct record_write write = {.key = bytes_str("row"), .value = bytes_str("x")};
    struct err err;

    (void)state;
    must(txn_split(world_space(&w, world_leader(&w)), bytes_str("p"), false, NULL, &err), &err);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn_space *s = world_space(&w, i);
        struct txn *t = begin_rw(s);
        struct txn_schema_lease lease;
        struct op op;
        int64_t took;

        must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
        txn_set_schema(t, &lease);
        (void)change_schema(s, "y", &took);
        txn_op_init(t, &op, REQUEST_COMMIT, 0);
        op.pass = &t->pass;
        op.rq.commit = (struct leader_commit){.id = txn_id_of(t),
                                              .until = TSTAMP_MAX,
                                              .versioned = true,
                                              .fresh = true,
                                              .blind = true,
                                              .writes = &write,
                                              .n_writes = 1};
        assert_int_equal(op_run(&op, &err), ST_ABORT);
        op_fini(&op);
        txn_free(t);
    }
}

static void *commit_anyhow(void *arg)
{
    struct err err;

    (void)!commit(arg, NULL, &err); /* the split may abort it */
    return NULL;
}

/* Splits at `at` while a commit of "row" is on its way. Returns how long the next change takes. */
static int64_t change_after_split_under_commit(const char *at, bool locks_row)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES;
    struct rpc_fault slow = {.delay_ns = 50 * (int64_t)NS_PER_MS};
    struct txn_space *s = world_space(&w, gateway);
    struct txn *t = begin_rw(s);
    struct txn_schema_lease lease;
    pthread_t committer;
    struct err err;
    char got[300];
    int64_t took;

    must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
    txn_set_schema(t, &lease);
    if (locks_row)
        assert_true(get_str(t, "row", TXN_LOCK_EXCLUSIVE, got, sizeof got) != ST_ABORT);
    assert_int_equal(put_str(t, "row", "x"), ST_OK);
    rpc_set_fault(w.node[gateway].rpc, w.node[leader].id, &slow);
    assert_int_equal(pthread_create(&committer, NULL, commit_anyhow, t), 0);
    mono_sleep_until(mono_now() + NS_PER_MS); /* virtual time: the commit has left */
    must(txn_split(world_space(&w, leader), bytes_str(at), false, NULL, &err), &err);
    assert_int_equal(pthread_join(committer, NULL), 0);
    rpc_set_fault(w.node[gateway].rpc, w.node[leader].id, &(struct rpc_fault){0});
    (void)change_schema(world_space(&w, leader), "y", &took);
    return took;
}

/* The bound of a commit that a split has turned back ends with the commit, not a second later. */
static void rerouted_commit_does_not_delay_the_next_change(void **state)
{
    const int64_t limit = GATE_COMMIT_MS / 2 * (int64_t)NS_PER_MS; /* of virtual time */

    (void)state;
    assert_true(change_after_split_under_commit("p", false) < limit); /* the catalog's tablet */
    assert_true(change_after_split_under_commit("q", true) < limit);
}

static enum status renew_lease(void *arg, struct err *err)
{
    struct txn *t = arg;
    struct txn_schema_lease lease;
    enum status st = txn_schema_lease(t->s, NULL, NULL, &lease, err);

    if (st == ST_OK)
        txn_set_schema(t, &lease);
    return st;
}

/* Begins a transaction that follows schema changes, as those of the SQL layer do. */
static struct txn *begin_leased(size_t node)
{
    struct txn *t = begin_rw(world_space(&w, node));
    struct err err;

    must(renew_lease(t, &err), &err);
    txn_on_schema(t, renew_lease, t);
    return t;
}

/* Gives "row" a tablet of its own, and "u" and "x" another. */
static void split_twice(size_t node)
{
    struct err err;

    must(txn_split(world_space(&w, node), bytes_str("p"), false, NULL, &err), &err);
    must(txn_split(world_space(&w, node), bytes_str("t"), false, NULL, &err), &err);
}

static struct txn *lock_x(size_t node)
{
    struct txn *holder = begin_rw(world_space(&w, node));
    char got[16];

    assert_true(get_str(holder, "x", TXN_LOCK_EXCLUSIVE, got, sizeof got) != ST_ABORT);
    return holder;
}

struct committer {
    struct txn *txn;
    enum status st;
    struct err err;
};

static void *run_committer(void *arg)
{
    struct committer *c = arg;

    c->st = commit(c->txn, NULL, &c->err);
    return NULL;
}

/* The holder of the lock may be waiting for the change, so the change must not wait for the commit.
 * The commit is local or remote, in one tablet or in two, and succeeds afterwards. */
static void commit_that_waits_for_a_lock_does_not_delay_a_change(void **state)
{
    const int64_t limit = GATE_COMMIT_MS / 2 * (int64_t)NS_PER_MS; /* of virtual time */
    size_t leader = world_leader(&w);

    (void)state;
    split_twice(leader);
    for (int i = 0; i < 4; i++) {
        struct txn *holder = lock_x(leader);
        struct committer c = {.txn = begin_leased((leader + (size_t)i % 2) % WORLD_NODES)};
        const char value[] = {(char)('0' + i), '\0'};
        pthread_t thread;
        int64_t took;

        assert_int_equal(put_str(c.txn, i < 2 ? "u" : "row", value), ST_OK);
        assert_int_equal(put_str(c.txn, "x", value), ST_OK);
        assert_int_equal(pthread_create(&thread, NULL, run_committer, &c), 0);
        mono_sleep_until(mono_now() + 20 * NS_PER_MS); /* virtual time: the commit waits */
        (void)change_schema(world_space(&w, leader), "y", &took);
        txn_free(holder);
        assert_int_equal(pthread_join(thread, NULL), 0);
        must(c.st, &c.err);
        assert_true(took < limit);
        holder = begin_ro(world_space(&w, leader), 0);
        assert_reads(holder, "x", TXN_LOCK_NONE, value);
        txn_free(holder);
    }
}

/* Only a commit in doubt can still take effect below its bound. */
static void commit_that_timed_out_does_not_delay_the_next_change(void **state)
{
    const int64_t limit = GATE_COMMIT_MS / 2 * (int64_t)NS_PER_MS; /* of virtual time */
    size_t leader = world_leader(&w);
    struct txn *holder;

    (void)state;
    split_twice(leader);
    holder = lock_x(leader);
    for (int i = 0; i < 4; i++) {
        struct txn *t = begin_leased((leader + (size_t)i % 2) % WORLD_NODES);
        struct err err;
        int64_t took;

        txn_set_lock_timeout(t, 10 * (int64_t)NS_PER_MS);
        assert_int_equal(put_str(t, i < 2 ? "u" : "row", "1"), ST_OK);
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
        assert_int_equal(commit(t, NULL, &err), ST_REJECT);
        (void)change_schema(world_space(&w, leader), "y", &took);
        assert_true(took < limit);
    }
    txn_free(holder);
}

static void *change_repeatedly(void *arg)
{
    _Atomic bool *stop = arg;
    int64_t took;

    for (int i = 0; i < 20 && !atomic_load(stop); i++) {
        mono_sleep_until(mono_now() + 250 * NS_PER_MS); /* virtual time */
        (void)change_schema(world_space(&w, 0), "y", &took);
    }
    return NULL;
}

/* Waits for "x" with a lock timeout: in a read, or in a commit that also writes `other`. */
static void assert_timeout_on_time(size_t node, const char *other)
{
    const int64_t timeout = 800 * (int64_t)NS_PER_MS;
    struct txn *t = begin_leased(node);
    int64_t began = mono_now(), took;
    _Atomic bool stop = false;
    pthread_t thread;
    struct err err;
    char got[300];
    enum status st;

    txn_set_lock_timeout(t, timeout);
    assert_int_equal(pthread_create(&thread, NULL, change_repeatedly, &stop), 0);
    if (other != NULL) {
        assert_int_equal(put_str(t, other, "1"), ST_OK);
        assert_int_equal(put_str(t, "x", "1"), ST_OK);
    }
    st = other != NULL ? txn_commit_wait(t, NULL, &err)
                       : get_str(t, "x", TXN_LOCK_EXCLUSIVE, got, sizeof got);
    took = mono_now() - began;
    txn_free(t);
    atomic_store(&stop, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(st, ST_REJECT);
    assert_in_range(took, timeout, timeout + 200 * NS_PER_MS); /* of virtual time */
}

/* A change makes a waiting request start again: in the catalog's tablet, and a commit in any. */
static void changes_do_not_restart_a_lock_timeout(void **state)
{
    size_t leader = world_leader(&w);
    struct txn *holder = lock_x(leader);

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_timeout_on_time((leader + i) % WORLD_NODES, NULL);
        assert_timeout_on_time((leader + i) % WORLD_NODES, "u");
    }
    txn_free(holder);
    split_twice(leader);
    holder = lock_x(leader);
    for (size_t i = 0; i < 2; i++) {
        assert_timeout_on_time((leader + i) % WORLD_NODES, "u");
        assert_timeout_on_time((leader + i) % WORLD_NODES, "row");
    }
    txn_free(holder);
}

/* A change that waits for a gateway's lease has proposed nothing: it ends in time, and lets the others go on. */
static void change_given_up_holds_nobody_up(void **state)
{
    size_t leader = world_leader(&w);
    struct txn_space *s = world_space(&w, leader);
    struct rpc_fault cut = {.cut = true};
    int64_t began = mono_now();
    struct txn_schema_lease lease;
    struct txn *t;
    struct err err;
    enum status st;

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++)
        must(txn_schema_lease(world_space(&w, i), NULL, NULL, &lease, &err), &err);
    rpc_set_fault(w.node[(leader + 1) % WORLD_NODES].rpc, 0, &cut);
    t = begin_rw(s);
    must(txn_schema_change(t, NULL, &err), &err);
    assert_int_equal(put_str(t, "catalog", "never"), ST_OK);
    txn_set_deadline(t, began + 200 * (int64_t)NS_PER_MS);
    st = commit(t, NULL, &err);
    if (tt_now(w.tt).latest >= lease.until)
        return; /* this thread was held up for seconds */
    assert_int_equal(st, ST_RETRY);
    put_surely(s, "row", "x");
    assert_true(tt_now(w.tt).latest < lease.until); /* nobody waited for the lease to lapse */
    t = begin_ro(s, 0);
    assert_reads(t, "catalog", TXN_LOCK_NONE, "-");
    txn_free(t);
}

/*
 * Traffic: writers write the version that they planned under into a row, readers compare the catalog's version
 * with their lease. The theorem: whatever has a timestamp at or above a change ran under the new version.
 */
enum { WRITERS = 3, READERS = 3, CHANGES = 8 };

struct traffic {
    pthread_t thread;
    struct txn_space *s;
    atomic_bool *stop;
    unsigned number;
    uint64_t n_ok, n_aborts;
    int64_t longest_ns;
    char failed[300];
};

static void note(struct traffic *f, enum status st, int64_t began, const struct err *err)
{
    int64_t took = mono_now() - began;

    f->n_ok += st == ST_OK;
    f->n_aborts += st == ST_ABORT;
    if (took > f->longest_ns)
        f->longest_ns = took;
    if (st != ST_OK && st != ST_ABORT && f->failed[0] == 0)
        (void)snprintf(f->failed, sizeof f->failed, "%s %.200s", status_name(st), err->msg);
}

static void *write_rows(void *arg)
{
    struct traffic *f = arg;

    for (unsigned i = 0; !atomic_load(f->stop); i++) {
        int64_t began = mono_now();
        struct txn_schema_lease lease;
        char key[32], value[32];
        struct err err;
        struct txn *t = NULL;
        enum status st = txn_schema_lease(f->s, NULL, NULL, &lease, &err);

        if (st == ST_OK)
            st = txn_begin(f->s, &(struct txn_options){.mode = TXN_READ_WRITE}, &t, &err);
        if (st == ST_OK) {
            txn_set_schema(t, &lease);
            (void)snprintf(key, sizeof key, "row%u.%u", f->number, i % 10);
            (void)snprintf(value, sizeof value, "%lld", (long long)lease.from);
            st = txn_put(t, bytes_str(key), bytes_str(value), &err);
        }
        if (st == ST_OK)
            st = txn_commit_wait(t, NULL, &err);
        txn_free(t);
        note(f, st, began, &err);
    }
    return NULL;
}

/* ST_OK with *out_match false: the lease and the catalog at the read's timestamp disagree. */
static enum status compare_catalog(struct traffic *f, bool *out_match, struct err *err)
{
    struct txn_schema_lease lease;
    struct arena mem;
    struct bytes value;
    struct txn *t = NULL;
    tstamp ts = 0;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    TRY(txn_schema_lease(f->s, NULL, NULL, &lease, err));
    TRY(txn_begin(f->s, &(struct txn_options){.mode = TXN_READ_ONLY}, &t, err));
    txn_set_schema(t, &lease);
    TRY(txn_get(t, bytes_str("catalog"), TXN_LOCK_NONE, &mem, &value, &ts, err));
    TRY(txn_answer(t, err));
    *out_match = ts == lease.from;
out:
    txn_free(t);
    arena_fini(&mem);
    return st;
}

static void *read_rows(void *arg)
{
    struct traffic *f = arg;

    while (!atomic_load(f->stop)) {
        int64_t began = mono_now();
        bool match = true;
        struct err err;
        enum status st = compare_catalog(f, &match, &err);

        if (!match)
            (void)snprintf(f->failed, sizeof f->failed, "a read missed a schema change");
        note(f, st, began, &err);
    }
    return NULL;
}

/* Every version of every row carries the schema version that was current at its timestamp. */
static void check_rows(tstamp last_change)
{
    struct txn *t = begin_ro(world_space(&w, 0), 0);
    struct txn_scan *sc;
    struct bytes key, value;
    struct err err;
    size_t n = 0;

    must(txn_scan_open(
             t, &(struct txn_scan_options){.start = bytes_str("row"), .end = bytes_str("rox")}, &sc,
             &err),
         &err);
    while (txn_scan_next(sc, &key, &value, &err) == ST_OK) {
        struct arena mem;
        struct bytes again;
        tstamp ts;
        char text[32];

        arena_init(&mem, 0);
        must(txn_get(t, key, TXN_LOCK_NONE, &mem, &again, &ts, &err), &err);
        (void)snprintf(text, sizeof text, "%.*s", (int)value.len, (const char *)value.ptr);
        assert_true((ts > last_change) == (strtoll(text, NULL, 10) == last_change));
        arena_fini(&mem);
        n++;
    }
    assert_true(n > 0);
    txn_scan_close(sc);
    txn_free(t);
}

static void changes_under_traffic_take_milliseconds(void **state)
{
    atomic_bool stop = false;
    struct traffic f[WRITERS + READERS];
    int64_t took;
    int n_early = 0;
    tstamp last = change_schema(world_space(&w, 0), "start", &took);

    (void)state;
    for (unsigned i = 0; i < WRITERS + READERS; i++) {
        f[i] = (struct traffic){.s = world_space(&w, i % WORLD_NODES), .stop = &stop, .number = i};
        pthread_create(&f[i].thread, NULL, i < WRITERS ? write_rows : read_rows, &f[i]);
    }
    for (int i = 0; i < CHANGES; i++) {
        struct txn_schema_lease lease;
        tstamp ts;
        struct err err;

        mono_sleep_until(mono_now() + 20 * (int64_t)NS_PER_MS); /* let traffic flow */
        must(txn_schema_lease(world_space(&w, (size_t)(i + 1) % WORLD_NODES), NULL, NULL, &lease,
                              &err),
             &err);
        ts = change_schema(world_space(&w, (size_t)i % WORLD_NODES), "next", &took);
        assert_true(ts > last);
        last = ts;
        n_early += ts < lease.until;
    }
    atomic_store(&stop, true);
    for (unsigned i = 0; i < WRITERS + READERS; i++) {
        pthread_join(f[i].thread, NULL);
        assert_string_equal(f[i].failed, "");
        assert_true(f[i].n_ok > 0);
        print_message("%s: ok=%llu aborts=%llu longest=%lld us\n",
                      i < WRITERS ? "writer" : "reader", (unsigned long long)f[i].n_ok,
                      (unsigned long long)f[i].n_aborts, (long long)(f[i].longest_ns / NS_PER_US));
    }
    /* Without recalls a change would wait until the leases have lapsed, each time. */
    assert_true(n_early > CHANGES / 2);
    check_rows(last);
}

static void changes_at_once_all_happen(void **state)
{
    struct txn_schema_lease lease;
    tstamp ts[4];
    int64_t took;
    struct err err;

    (void)state;
    for (int i = 0; i < 4; i++) {
        ts[i] = change_schema(world_space(&w, (size_t)i % WORLD_NODES), "x", &took);
        if (i > 0)
            assert_true(ts[i] > ts[i - 1]);
    }
    must(txn_schema_lease(world_space(&w, 0), NULL, NULL, &lease, &err), &err);
    assert_true(lease.from == ts[3]);
}

/* A change that is rolled back lets leases be given again, of the old version. */
static void change_rolled_back_leaves_version(void **state)
{
    struct txn_schema_lease before, after;
    struct txn *t;
    int64_t took;
    struct err err;

    (void)state;
    (void)change_schema(world_space(&w, 0), "1", &took);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        must(txn_schema_lease(world_space(&w, i), NULL, NULL, &before, &err), &err);
        t = begin_rw(world_space(&w, i));
        txn_set_schema(t, &before);
        must(txn_schema_change(t, NULL, &err), &err);
        txn_free(t);
        must(txn_schema_lease(world_space(&w, i), NULL, NULL, &after, &err), &err);
        assert_true(after.from == before.from);
    }
}

/* A gateway that cannot be asked: its lease is waited out, and no longer. */
static void gateway_lost_change_waits_for_its_lease(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn_schema_lease lease;
    int64_t took;
    tstamp ts;
    struct err err;

    (void)state;
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &lease, &err), &err);
    world_crash(&w, other);
    ts = change_schema(world_space(&w, leader), "1", &took);
    assert_true(ts >= lease.until);
    assert_true(took < (TXN_SCHEMA_LEASE_MS + 1500) * (int64_t)NS_PER_MS);
}

/* Leases that an earlier leader gave bind the next one. */
static void leader_lost_change_waits_for_its_leases(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn_schema_lease lease;
    int64_t took;
    tstamp ts;
    struct err err;

    (void)state;
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &lease, &err), &err);
    world_crash(&w, leader);
    ts = change_schema(world_space(&w, other), "1", &took);
    assert_true(ts >= lease.until);
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &lease, &err), &err);
    assert_true(lease.from == ts);
}

static void *commit_change(void *arg)
{
    struct err err;

    (void)!commit(arg, NULL, &err); /* it is to end by its deadline */
    return NULL;
}

static int change_of(struct leader *l)
{
    int change;

    leader_lock_mu(l);
    change = l->schema.change;
    leader_unlock_mu(l);
    return change;
}

static bool is_frozen(void *arg)
{
    return change_of(arg) == CHANGE_FROZEN;
}

static bool is_announced(void *arg)
{
    return change_of(arg) == CHANGE_ANNOUNCED;
}

/* Speaks for a gateway that is cut off: that it is there is its last word before the leases are called back. */
static void fall_silent_between_questions(struct leader *l, node_id gateway)
{
    world_wait(is_announced, l, "the change asks who is there");
    leader_returned(l, gateway, atomic_load(&l->term), 0, 0);
    world_wait(is_frozen, l, "the change calls the leases back");
}

/* A change that waits for leases cannot be wounded any more: a split would take its locks away, and it would not hear of it. */
static void split_waits_for_a_frozen_change(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, leader);
    struct rpc_fault cut = {.cut = true};
    struct txn_patience how = {0};
    struct txn_schema_lease lease;
    pthread_t thread;
    struct txn *t;
    struct err err;
    enum status st;

    (void)state;
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &lease, &err), &err);
    rpc_set_fault(w.node[other].rpc, 0, &cut);
    t = begin_rw(s);
    assert_reads(t, "x", TXN_LOCK_SHARED, "-");
    must(txn_schema_change(t, NULL, &err), &err);
    assert_int_equal(put_str(t, "catalog", "never"), ST_OK);
    txn_set_deadline(t, mono_now() + 1000 * (int64_t)NS_PER_MS);
    pthread_create(&thread, NULL, commit_change, t);
    fall_silent_between_questions(s->system, w.node[other].id);
    how.deadline_mono_ns = mono_now() + 300 * (int64_t)NS_PER_MS;
    st = txn_split(s, bytes_str("p"), false, &how, &err);
    if (is_frozen(s->system)) /* else this thread was held up */
        assert_int_equal(st, ST_RETRY);
    pthread_join(thread, NULL);
}

/* It was there a moment ago, and does not answer when the leases are called back: the change gives them again, and waits for that one alone. */
static void silent_gateway_delays_only_the_change(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, leader);
    struct rpc_fault cut = {.cut = true};
    struct txn_schema_lease silent, lease;
    pthread_t thread;
    struct txn *t;
    struct err err;

    (void)state;
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &silent, &err), &err);
    rpc_set_fault(w.node[other].rpc, 0, &cut);
    t = begin_rw(s);
    must(txn_schema_change(t, NULL, &err), &err);
    assert_int_equal(put_str(t, "catalog", "new"), ST_OK);
    pthread_create(&thread, NULL, commit_change, t);
    world_wait(is_announced, s->system, "the change waits for the gateway");
    must(txn_schema_lease(s, NULL, NULL, &lease, &err),
         &err); /* it was heard of just now, but not since */
    if (tt_now(w.tt).latest < silent.until)
        assert_true(is_announced(s->system));
    fall_silent_between_questions(s->system, w.node[other].id);
    leader_returned(s->system, w.node[other].id, atomic_load(&s->system->term), 1,
                    0); /* late: of an earlier one */
    world_wait(is_announced, s->system, "the change gives up waiting for all");
    must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
    put_surely(s, "row", "x");
    if (tt_now(w.tt).latest < silent.until) /* else this thread was held up */
        assert_true(is_announced(s->system));
    pthread_join(thread, NULL);
    t = begin_ro(s, 0);
    assert_reads(t, "catalog", TXN_LOCK_NONE, "new");
    txn_free(t);
}

/* A node that stops between the two questions must not stall a nearby cluster for the full 1.5 s. */
static void wait_for_a_silent_gateway_follows_the_round_trip(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, leader);
    struct rpc_fault cut = {.cut = true}, healed = {0};
    struct txn_schema_lease lease;
    int64_t began, thaw, now;
    pthread_t thread;
    struct txn *t;
    struct err err;

    (void)state;
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &lease, &err), &err);
    rpc_set_fault(w.node[other].rpc, 0, &cut);
    began = mono_now();
    t = begin_rw(s);
    must(txn_schema_change(t, NULL, &err), &err);
    assert_int_equal(put_str(t, "catalog", "new"), ST_OK);
    pthread_create(&thread, NULL, commit_change, t);
    fall_silent_between_questions(s->system, w.node[other].id);
    leader_lock_mu(s->system);
    thaw = s->system->schema.thaw_mono;
    leader_unlock_mu(s->system);
    now = mono_now();
    rpc_set_fault(w.node[other].rpc, 0, &healed);
    pthread_join(thread, NULL);
    assert_true(thaw - now <= 400 * (int64_t)NS_PER_MS + 3 * (now - began));
    t = begin_ro(s, 0);
    assert_reads(t, "catalog", TXN_LOCK_NONE, "new");
    txn_free(t);
}

static enum status write_under(struct txn_space *s, const struct txn_schema_lease *lease)
{
    struct txn *t = begin_rw(s);
    enum status st;

    txn_set_schema(t, lease);
    st = put_str(t, "row", "x");
    if (st == ST_OK)
        st = txn_commit_wait(t, NULL, NULL);
    txn_free(t);
    return st;
}

static bool is_torn(void *arg)
{
    struct txn_space *s = arg;
    struct txn_schema_lease lease;
    struct err err;

    must(txn_schema_lease(s, NULL, &(struct schema_scope){0}, &lease, &err), &err);
    return lease.rest != 0;
}

/* The change stays frozen for as long as a silent gateway has to answer. */
static void change_of_some_rows_leaves_the_others_leased(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, leader);
    struct schema_scope changed = {0}, unchanged = {0};
    struct txn_schema_lease whole, rest;
    struct rpc_fault cut = {.cut = true};
    pthread_t thread;
    struct txn *t;
    struct err err;
    enum status st;

    (void)state;
    scope_add(&changed, 1);
    scope_add(&unchanged, 2);
    must(txn_schema_lease(s, NULL, NULL, &whole, &err), &err);
    must(txn_schema_lease(world_space(&w, other), NULL, NULL, &rest, &err), &err);
    rpc_set_fault(w.node[other].rpc, 0, &cut);
    t = begin_rw(s);
    must(txn_schema_change(t, &changed, &err), &err);
    assert_int_equal(put_str(t, "catalog", "new"), ST_OK);
    pthread_create(&thread, NULL, commit_change, t);
    fall_silent_between_questions(s->system, w.node[other].id);
    world_wait(is_torn, s, "the rows are called back");
    must(txn_schema_lease(s, NULL, &unchanged, &rest, &err), &err);
    st = write_under(s, &rest);
    if (is_frozen(s->system) && rest.rest != 0) { /* else this thread was held up */
        assert_int_equal(st, ST_OK);
        assert_int_equal(rest.from, whole.from);
        assert_true(txn_schema_covers(s, &rest, &unchanged));
        assert_false(txn_schema_covers(s, &rest, &changed));
    }
    pthread_join(thread, NULL);
    assert_int_equal(write_under(s, &whole), ST_ABORT);
    must(txn_schema_lease(s, NULL, &changed, &rest, &err), &err);
    assert_true(rest.from > whole.from);
}

/* A statement may still run under the rest of a lease when the next change recalls other rows. */
static void later_recall_does_not_concern_a_running_statement(void **state)
{
    struct txn_space *s = world_space(&w, 0);
    struct schema_scope first = {0}, second = {0};
    struct txn_schema_lease rest;
    struct err err;

    (void)state;
    scope_add(&first, 1);
    scope_add(&second, 2);
    must(txn_schema_lease(s, NULL, NULL, &rest, &err), &err);
    gate_recall(&s->gate, &first, &(struct gate_return){0});
    pthread_mutex_lock(&s->gate.mu);
    rest.rest = s->gate.n_rests;
    pthread_mutex_unlock(&s->gate.mu);
    assert_int_not_equal(rest.rest, 0);
    gate_recall(&s->gate, &second, &(struct gate_return){0});
    assert_false(txn_schema_covers(s, &rest, &first));
    assert_true(txn_schema_covers(s, &rest, &second));
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, open_world, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(change_makes_new_version),
        WORLD_TEST(old_version_is_refused),
        WORLD_TEST(commit_meant_for_the_catalog_is_turned_back_elsewhere),
        WORLD_TEST(rerouted_commit_does_not_delay_the_next_change),
        WORLD_TEST(commit_that_waits_for_a_lock_does_not_delay_a_change),
        WORLD_TEST(commit_that_timed_out_does_not_delay_the_next_change),
        WORLD_TEST(changes_do_not_restart_a_lock_timeout),
        WORLD_TEST(change_given_up_holds_nobody_up),
        WORLD_TEST(changes_under_traffic_take_milliseconds),
        WORLD_TEST(changes_at_once_all_happen),
        WORLD_TEST(change_rolled_back_leaves_version),
        WORLD_TEST(split_waits_for_a_frozen_change),
        WORLD_TEST(silent_gateway_delays_only_the_change),
        WORLD_TEST(wait_for_a_silent_gateway_follows_the_round_trip),
        WORLD_TEST(change_of_some_rows_leaves_the_others_leased),
        WORLD_TEST(later_recall_does_not_concern_a_running_statement),
        WORLD_TEST(gateway_lost_change_waits_for_its_lease),
        WORLD_TEST(leader_lost_change_waits_for_its_leases),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
