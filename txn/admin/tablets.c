/* Tablets: what is known of them, where they should be cut, and how one becomes two. */
#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "base/system_tables.h"
#include "storage/group/group_erase.h"
#include "txn/admin/admin.h"
#include "txn/admin/erase.h"
#include "txn/admin/sweep.h"
#include "txn/run.h"
#include "txn/space_int.h"

enum {
    ROW_FORMAT = 1,
    FIRST_NUMBER =
        1000, /* those below are of the first tablets of a database, and of measurements */
    TRIES_MAX = 100,
    FREEZE_POLL_MS = 100,    /* a merge that waits for its FREEZE checks the replicas this often */
    FROZEN_ROUND_TRIPS = 12, /* added to FROZEN_MS: half of them for the commits in flight */
    FROZEN_MS =
        1000 /* so long a tablet is frozen at most, unless whoever wants that falls silent */
};

static void put_counter_key(struct buf *out)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_GROUPS);
    key_put_id(out, 1);
}

static enum status read_counter(struct txn *t, struct bytes key, group_id *out, struct err *err)
{
    struct arena mem;
    struct bytes row;
    struct rd r;
    enum status st;

    arena_init(&mem, 0);
    st = txn_get(t, key, TXN_LOCK_EXCLUSIVE, &mem, &row, NULL, err);
    *out = FIRST_NUMBER - 1;
    if (st == ST_OK) {
        r = rd_of(row);
        if (rd_u8(&r) != ROW_FORMAT)
            r.bad = true;
        *out = rd_u64(&r);
        if (r.bad)
            st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "malformed tablet id counter");
    }
    arena_fini(&mem);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Takes a number that no group ever had, nor an attempt at one. */
static enum status new_group(struct txn *t, void *arg, struct err *err)
{
    struct buf key = {0}, row = {0};
    group_id *out = arg;
    enum status st;

    put_counter_key(&key);
    TRY(read_counter(t, buf_bytes(&key), out, err));
    buf_put_u8(&row, ROW_FORMAT);
    buf_put_u64(&row, ++*out);
    TRY(txn_put(t, buf_bytes(&key), buf_bytes(&row), err));
out:
    buf_fini(&key);
    buf_fini(&row);
    return st;
}

static enum status split_once(struct txn_space *s, struct bytes at, bool stays,
                              const struct txn_options *opts, struct err *err)
{
    const struct txn_patience how = {.deadline_mono_ns = opts->deadline_mono_ns,
                                     .cancel = opts->cancel};
    struct txn_tablet tablet;
    struct arena mem;
    group_id child = 0;
    struct op op;
    enum status st;

    arena_init(&mem, 0);
    st = txn_tablet_at(s, at, &how, &mem, &tablet, err);
    arena_fini(&mem);
    if (st != ST_OK)
        return st;
    TRY(txn_run(s, (struct txn_work){new_group, &child, .idempotent = true}, &how, err));
    op_init(&op, s, REQUEST_SPLIT, NULL);
    op.rq.start = at;
    op.rq.child = child;
    op.rq.generation = tablet.generation;
    op.rq.stays = stays;
    op.deadline_mono_ns = opts->deadline_mono_ns;
    op.cancel = opts->cancel;
    st = op_run(&op, err);
    op_fini(&op);
out:
    return st;
}

/* Two become one. */

/* An operation on one of the tablets that meet at `at`. */
static enum status ask_border(struct txn_space *s, enum request_kind kind, struct bytes at,
                              uint64_t generation, const struct txn_patience *how,
                              struct leader_border *io, struct err *err)
{
    struct op op;
    enum status st;

    op_init(&op, s, kind, NULL);
    op.rq.start = at;
    op.rq.generation = generation;
    op.rq.border = *io;
    op.rq.child = io->right;
    op_limit(&op, how);
    if (kind == REQUEST_FREEZE)
        op.lock_timeout_ns = FREEZE_POLL_MS * (int64_t)NS_PER_MS;
    st = op_run(&op, err);
    if (st == ST_OK && (kind == REQUEST_FREEZE || kind == REQUEST_VOID))
        *io = op.a.border;
    op_fini(&op);
    return st;
}

/* The left one leaves the generation for which the right one is frozen; only then that one thaws. */
static void take_back(struct txn_space *s, struct bytes at, uint64_t generation)
{
    const struct txn_patience own = {0};
    struct leader_border left = {0};
    struct err err;

    if (MUTATED(thawed_by_the_clock))
        left.right = group_number(store_group_at(s->o.store, at));
    else if (ask_border(s, REQUEST_VOID, at, generation, &own, &left, &err) != ST_OK)
        return; /* txn_tend_frozen comes back to it, or it is done */
    (void)!ask_border(s, REQUEST_THAW, at, generation, &own, &left, &err);
}

/* So long a tablet is frozen at most; then whoever began it has given up. */
static int64_t frozen_max_ns(const struct txn_space *s)
{
    return s->o.op_timeout_ns / 2;
}

/* How long a merge waits for its FREEZE. It waits half as long again for its MERGE. */
static int64_t freeze_wait_ns(struct txn_space *s)
{
    return FROZEN_MS * (int64_t)NS_PER_MS + FROZEN_ROUND_TRIPS * atomic_load(&s->farthest_rtt_ns);
}

/* Tells whether the merge for which a tablet has been frozen this long has given up. */
static bool is_abandoned(struct txn_space *s, int64_t frozen_ns)
{
    return frozen_ns > frozen_max_ns(s) || frozen_ns > freeze_wait_ns(s) * 3 / 2;
}

/* Whatever it answers. */
static bool answers(struct txn_space *s, node_id node, struct bytes key)
{
    int64_t until = space_mono(s) + space_word_ns(s, node);
    struct arena mem;
    struct err err;
    struct op op;

    if (!space_peer_up(s, node))
        return false;
    arena_init(&mem, 0);
    op_init(&op, s, REQUEST_TABLET, &mem);
    op.node = node;
    op.once = true;
    op.rq.start = key;
    op.deadline_mono_ns = until;
    (void)!op_run(&op, &err);
    op_fini(&op);
    arena_fini(&mem);
    return space_mono(s) < until;
}

static enum status say_not_responding(node_id node, struct err *err)
{
    return err_set_for(err, REASON_MERGE_BLOCKED, ST_REJECT,
                       SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "cannot merge the tablets: node %u is not responding", node);
}

/* One that is silent could not say that it has a checkpoint, and the tablet would be frozen in vain. */
static enum status check_replicas(struct txn_space *s, struct bytes at,
                                  const struct txn_patience *how, struct err *err)
{
    struct txn_tablet right;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = txn_tablet_at(s, at, how, &mem, &right, err);
    for (size_t i = 0; st == ST_OK && i < right.n_replicas; i++)
        if (right.replicas[i] != s->o.node && !answers(s, right.replicas[i], at))
            st = say_not_responding(right.replicas[i], err);
    arena_fini(&mem);
    return st;
}

/* Freezes the right tablet and waits for its replicas' checkpoints. The tablet serves nothing
 * meanwhile, so the wait ends as soon as one of the nodes is down. */
static enum status freeze(struct txn_space *s, struct bytes at, const struct leader_border *left,
                          const struct txn_patience *how, struct leader_border *out_right,
                          struct err *err)
{
    for (;;) {
        enum status st = ask_border(s, REQUEST_FREEZE, at, left->generation, how, out_right, err);

        if (st != ST_REJECT || memcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE, 5) != 0)
            return st;
        for (size_t i = 0; i < left->n_members; i++)
            if (left->members[i] != s->o.node && !space_peer_up(s, left->members[i]))
                return say_not_responding(left->members[i], err);
        if (space_mono(s) >= how->deadline_mono_ns)
            return ST_RETRY;
    }
}

/* ST_ABORT: one of them was split or merged meanwhile. */
static enum status try_merge(struct txn_space *s, struct bytes at, const struct txn_patience *how,
                             struct err *err)
{
    int64_t most = freeze_wait_ns(s);
    struct txn_patience own = {.cancel = how == NULL ? NULL : how->cancel};
    struct leader_border left = {0}, right = {0};
    enum status st;

    TRY(check_replicas(s, at, how, err));
    TRY(ask_border(s, REQUEST_VOID, at, 0, how, &left, err));
    own.deadline_mono_ns = space_mono(s) + (most < frozen_max_ns(s) ? most : frozen_max_ns(s));
    st = freeze(s, at, &left, &own, &right, err);
    if (st == ST_RETRY && space_mono(s) >= own.deadline_mono_ns)
        st = err_set_for(
            err, REASON_MERGE_BLOCKED, st, SQLSTATE_OBJECT_IN_USE,
            "cannot merge the tablets now: their nodes did not persist the merge in time");
    if (st == ST_REJECT && memcmp(err->sqlstate, SQLSTATE_OBJECT_IN_USE, 5) == 0)
        st = err->st = ST_RETRY; /* lock holders; the request itself is not to be repeated */
    own.deadline_mono_ns += most / 2;
    if (st == ST_OK)
        st = ask_border(s, REQUEST_MERGE, at, left.generation, &own, &right, err);
    if (st != ST_OK)
        take_back(s, at, left.generation);
out:
    return st;
}

enum status txn_merge(struct txn_space *s, struct bytes at, const struct txn_patience *how,
                      struct err *err)
{
    int64_t until = space_mono(s) + s->o.op_timeout_ns;
    enum status st;

    TRY(txn_check_key(s, at, err));
    do
        st = try_merge(s, at, how, err);
    while (st == ST_ABORT && space_mono(s) < until);
    if (st == ST_ABORT)
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                     "cannot merge the tablets: their boundaries keep changing");
out:
    return st;
}

/* Its empty commands are what lets the horizon of a tablet pass a moment where nobody writes any more. */
static void close_at(struct txn_space *s, struct bytes key, tstamp t,
                     const struct txn_patience *how)
{
    struct op op;

    op_init(&op, s, REQUEST_CLOSE, NULL);
    op.rq.start = key;
    op.rq.t = t;
    op_limit(&op, how);
    (void)!op_run(&op, NULL); /* after a failure its rows go with the next write */
    op_fini(&op);
}

static enum status erase_at(struct txn_space *s, node_id node, const struct group_erasure *what,
                            const struct txn_patience *how, struct err *err)
{
    struct err why;
    struct op op;
    enum status st;

    op_init(&op, s, REQUEST_ERASE, NULL);
    op.node = node;
    op.once = true;
    op.rq.start = what->start;
    op.rq.end = what->end;
    op.rq.t = what->died;
    op_limit(&op, how);
    st = op_run(&op, &why);
    op_fini(&op);
    return st == ST_OK ? ST_OK
                       : err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                                 "node %u to erase dropped rows: %.180s", node, why.msg);
}

/* A command goes first: it wakes the group, and tells each replica how far the others are. */
static enum status erase_everywhere(struct txn_space *s, const struct txn_tablet *t,
                                    const struct group_erasure *what,
                                    const struct txn_patience *how, struct err *err)
{
    tstamp now;
    enum status st;

    TRY(space_now(s, &now, err));
    close_at(s, what->start, now, how);
    for (size_t i = 0; i < t->n_replicas; i++)
        if (erase_at(s, t->replicas[i], what, how, err) != ST_OK)
            st = ST_RETRY;
out:
    return st;
}

/* Nodes that are down are waited for, also those with a replica of the catalog: a witness has no
 * notes, and a replica that catches up by snapshot may never see this one. */
enum status txn_vacate(struct txn_space *s, const struct txn_erasure *what,
                       const struct txn_patience *how, struct err *err)
{
    struct txn_erasure part = *what;
    struct txn_tablet t;
    bool goes_on = true, all = true;
    node_id down = 0;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    while (goes_on) {
        struct err why;

        TRY(txn_tablet_at(s, part.start, how, &mem, &t, err));
        goes_on = key_end_below(t.end, what->end);
        st = goes_on ? txn_merge(s, t.end, how, &why) : ST_REJECT;
        if (st == ST_OK)
            continue;
        if (st != ST_REJECT)
            (void)err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                          "tablets of dropped tables have not been merged yet");
        part.end = goes_on ? t.end : what->end;
        all &= st == ST_REJECT;
        all &= txn_sweep_tablets(s, &(struct txn_tablets){&t, 1}, &part, how, &down, err) == ST_OK;
        part.start = t.end;
    }
    st = all ? ST_OK : ST_RETRY;
    if (all && down != 0)
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                     "node %u to erase dropped rows: it is down", down);
out:
    arena_fini(&mem);
    return st == ST_OK ? ST_OK : ST_RETRY;
}

enum status txn_erase(struct txn_space *s, struct txn_erasure *io, const struct txn_patience *how,
                      struct arena *mem, struct err *err)
{
    struct group_erasure part = {io->start, io->end, io->died};
    struct txn_tablet t;
    enum status st;

    TRY(txn_tablet_at(s, part.start, how, mem, &t, err));
    part.end = key_end_min(t.end, part.end);
    io->start = part.end;
    st = erase_everywhere(s, &t, &part, how, err);
out:
    return st;
}

void txn_erase_old_log(struct txn_space *s, struct bytes key, const struct txn_patience *how)
{
    struct txn_tablet t;
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    if (txn_tablet_at(s, key, how, &mem, &t, &err) == ST_OK)
        (void)erase_everywhere(s, &t, &(struct group_erasure){.start = key}, how,
                               &err); /* it is asked again */
    arena_fini(&mem);
}

void txn_advance_idle_tablets(struct txn_space *s, const struct txn_patience *how)
{
    tstamp now;

    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;) {
        tstamp due = group_gc_due(g);

        if (due <= tablet_applied_ts(group_tablet(g)) || leader_term(space_leader(g)) == 0)
            continue;
        if (space_now(s, &now, NULL) == ST_OK && due <= now)
            close_at(s, tablet_range(group_tablet(g))->start, now, how);
    }
}

void txn_tend_frozen(struct txn_space *s, const struct txn_patience *how)
{
    group_scan_begin(&s->frozen_scan, s->o.store, GROUP_SCAN_IDLE);
    for (struct group *g; (g = group_scan_next(&s->frozen_scan)) != NULL;) {
        uint64_t generation;

        if (tablet_range(group_tablet(g))->frozen == 0)
            continue;
        group_mark(g);
        if (is_abandoned(s, leader_frozen_ns(space_leader(g), &generation)) &&
            !(how->cancel != NULL && __atomic_load_n(how->cancel, __ATOMIC_RELAXED)))
            take_back(s, tablet_range(group_tablet(g))->start, generation);
    }
}

enum status txn_tablet_at(struct txn_space *s, struct bytes key, const struct txn_patience *how,
                          struct arena *mem, struct txn_tablet *out, struct err *err)
{
    struct op op;
    enum status st;

    op_init(&op, s, REQUEST_TABLET, mem);
    op.rq.start = key;
    op_limit(&op, how);
    st = op_run(&op, err);
    if (st == ST_OK)
        *out = *op.a.tablet;
    op_fini(&op);
    return st;
}

/* Those of the catalog, below it, stay together. */
static void put_first_user_key(struct buf *out)
{
    key_put_id(out, SYSTEM_DATABASE + 1);
}

static bool find_cut(struct group *g, const struct txn_limits *limits, struct bytes least,
                     struct arena *mem, struct txn_cut *out)
{
    struct tablet_size size;

    *out = (struct txn_cut){.group = group_number(g)};
    if (leader_term(space_leader(g)) == 0)
        return false;
    if (limits->bytes != 0) {
        tablet_size(group_tablet(g), least, mem, &size);
        out->at = size.middle;
        out->why = TXN_TOO_LARGE;
        if (size.known && size.bytes - size.past_bytes > limits->bytes && size.middle.len > 0)
            return true;
    }
    out->why = TXN_TOO_BUSY;
    return limits->keys_per_s != 0 &&
           load_middle(leader_load(space_leader(g)), limits->keys_per_s, least, mem, &out->at);
}

bool txn_next_cut(struct txn_space *s, const struct txn_limits *limits, uint64_t after,
                  struct arena *mem, struct txn_cut *out)
{
    struct group *g = NULL;
    struct buf least = {0};
    bool found = false;

    put_first_user_key(&least);
    if (after == 0)
        group_scan_begin(&s->cut_scan, s->o.store, GROUP_SCAN_IDLE);
    while (!found && (g = group_scan_next(&s->cut_scan)) != NULL)
        found = find_cut(g, limits, buf_bytes(&least), mem, out);
    if (found) { /* the split may be put off */
        group_mark(g);
        out->start = arena_copy(mem, tablet_range(group_tablet(g))->start);
    }
    buf_fini(&least);
    return found;
}

static bool are_small(const struct txn_limits *limits, const struct txn_tablet *a,
                      const struct txn_tablet *b)
{
    uint64_t keys = a->rates.reads + a->rates.writes + b->rates.reads + b->rates.writes;

    return a->measured && b->measured &&
           (limits->bytes == 0 || a->bytes + b->bytes <= limits->bytes / 2) &&
           (limits->keys_per_s == 0 || keys <= limits->keys_per_s / 2);
}

static bool makes_pair(struct txn_space *s, struct group *g, const struct txn_limits *limits,
                       const struct txn_patience *how, struct arena *mem, struct txn_pair *out)
{
    const struct tablet_range *range = tablet_range(group_tablet(g));
    struct txn_tablet left, right;
    struct err err;

    *out = (struct txn_pair){group_number(g), arena_copy(mem, range->end)};
    return leader_term(space_leader(g)) != 0 && range->end.len > 0 && range->frozen == 0 &&
           txn_tablet_at(s, range->start, how, mem, &left, &err) == ST_OK &&
           bytes_eq(left.end, out->at) &&
           txn_tablet_at(s, out->at, how, mem, &right, &err) == ST_OK && !right.stays &&
           are_small(limits, &left, &right) &&
           leader_same_nodes(left.replicas, left.n_replicas, right.replicas, right.n_replicas);
}

bool txn_next_pair(struct txn_space *s, const struct txn_limits *limits, uint64_t after,
                   const struct txn_patience *how, struct arena *mem, struct txn_pair *out)
{
    struct group *g = after == 0 ? NULL : store_group(s->o.store, after);
    bool found = false;

    while (!found && (g = store_next_group(s->o.store, g)) != NULL)
        found = makes_pair(s, g, limits, how, mem, out);
    return found;
}

struct load_span txn_tablet_load(struct txn_space *s, uint64_t group)
{
    struct group *g = store_group(s->o.store, group);

    if (g == NULL || leader_term(space_leader(g)) == 0)
        return (struct load_span){.known = false};
    return load_span(leader_load(space_leader(g)));
}

size_t txn_count_tablets(struct txn_space *s)
{
    size_t n = 0;

    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;)
        n += !tablet_range(group_tablet(g))->none;
    return n;
}

enum status txn_split(struct txn_space *s, struct bytes at, bool stays,
                      const struct txn_patience *how, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE,
                               .deadline_mono_ns = space_mono(s) + s->o.op_timeout_ns};
    struct buf users = {0};
    enum status st = ST_OK;

    if (how != NULL) {
        opts.cancel = how->cancel;
        if (how->deadline_mono_ns != 0 && how->deadline_mono_ns < opts.deadline_mono_ns)
            opts.deadline_mono_ns = how->deadline_mono_ns;
    }
    put_first_user_key(&users);
    if (bytes_cmp(at, buf_bytes(&users)) < 0)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "the catalog tablet cannot be split");
    else
        st = txn_check_key(s, at, err);
    buf_fini(&users);
    TRY(st);
    for (int i = 0; i < TRIES_MAX; i++) {
        st = split_once(s, at, stays, &opts, err);
        if (st != ST_REJECT ||
            memcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, 5) != 0)
            break;
    }
out:
    return st;
}
