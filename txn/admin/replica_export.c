#include "txn/admin/replica_export.h"

#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/tablet/changed_keys.h"
#include "txn/space_int.h"

enum { POLL_FIRST_US = 200, POLL_MAX_MS = 20 };

struct replica_export {
    struct txn_space *s;
    const bool *cancel;
    struct mvcc_export what; /* `end` is that of the current slice */
    struct buf end, reached;
    struct mvcc_export_position at;
    bool done;
    /* The replica that is being read, and its state when its safe time was checked. */
    struct group *group;
    const struct tablet_range *range;
    uint64_t epoch;
    struct arena tablet_mem; /* its changed keys */
};

struct replica_export *replica_export_open(struct txn_space *s, const struct mvcc_export *what,
                                           struct bytes start, const bool *cancel)
{
    struct replica_export *x = xcalloc(1, sizeof *x);

    ASSERT(what->keys == NULL);
    x->s = s;
    x->cancel = cancel;
    x->what = *what;
    buf_assign(&x->end, what->end);
    buf_assign(&x->reached, start);
    mvcc_export_seek(&x->at, what, start);
    arena_init(&x->tablet_mem, 0);
    return x;
}

void replica_export_close(struct replica_export *x)
{
    if (x == NULL)
        return;
    mvcc_export_position_fini(&x->at);
    buf_fini(&x->end);
    buf_fini(&x->reached);
    arena_fini(&x->tablet_mem);
    free(x);
}

bool replica_export_done(const struct replica_export *x)
{
    return x->done;
}

struct bytes replica_export_reached(const struct replica_export *x)
{
    return buf_bytes(&x->reached);
}

uint64_t replica_export_examined(const struct replica_export *x)
{
    return x->at.n_examined;
}

static enum status unavailable(const struct replica_export *x, const char *why, struct err *err)
{
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "node %u cannot export a tablet: its replica %s", x->s->o.node, why);
}

/* Sends POINT or CLOSE to the leader of the next key. A POINT closes `to` without a log entry. */
static enum status ask_leader(struct replica_export *x, enum request_kind kind, int64_t deadline,
                              struct err *err)
{
    struct op op;
    enum status st;

    op_init(&op, x->s, kind, NULL);
    op.rq.start = buf_bytes(&x->at.key);
    op.rq.t = x->what.to;
    op_limit(&op, &(struct txn_patience){deadline, x->cancel});
    st = op_run(&op, err);
    if (st == ST_OK && kind == REQUEST_POINT && op.rq.group == group_number(x->group))
        tablet_close_at(group_tablet(x->group), x->what.to, op.a.ts);
    op_fini(&op);
    return st;
}

/* Any split, merge or snapshot gives the tablet another range object or another epoch. */
static bool is_unchanged(const struct replica_export *x)
{
    struct tablet *t = group_tablet(x->group);

    return tablet_same_epoch(t, x->epoch) && tablet_range(t) == x->range;
}

static enum status find_replica(struct replica_export *x, struct err *err)
{
    struct tablet *t;

    x->group = store_group_at(x->s->o.store, buf_bytes(&x->at.key));
    if (x->group == NULL || !group_is_member(x->group))
        return unavailable(x, "has moved away", err);
    t = group_tablet(x->group);
    x->epoch = tablet_epoch(t);
    x->range = tablet_range(t);
    if (!tablet_usable(t) || tablet_is_witness(t) || !range_holds(x->range, buf_bytes(&x->at.key)))
        return unavailable(x, "does not have the rows", err);
    return ST_OK;
}

/* Finds the replica of the next key, and waits until it has every commit up to `to`. */
static enum status await_replica(struct replica_export *x, struct err *err)
{
    int64_t deadline = mono_now() + REPLICA_EXPORT_WAIT_MS * (int64_t)NS_PER_MS;
    int64_t pause = POLL_FIRST_US * (int64_t)NS_PER_US;
    const struct tablet_range *closed = NULL;
    enum status st;

    for (;;) {
        TRY(find_replica(x, err));
        if (tablet_safe_ts(group_tablet(x->group)) >= x->what.to && is_unchanged(x))
            return ST_OK;
        if (mono_now() >= deadline)
            return unavailable(x, "is lagging", err);
        if (closed != x->range) {
            closed = x->range;
            /* The leader refuses a POINT while distributed transactions are prepared. */
            if (ask_leader(x, REQUEST_POINT, deadline, err) != ST_OK)
                TRY(ask_leader(x, REQUEST_CLOSE, deadline, err));
            continue;
        }
        mono_sleep_until(mono_now() + pause);
        pause += pause < POLL_MAX_MS * (int64_t)NS_PER_MS ? pause : 0;
    }
out:
    return st;
}

static enum status attach(struct replica_export *x, struct err *err)
{
    struct mvcc_export *what = &x->what;
    enum status st;

    if (x->group != NULL && is_unchanged(x) && range_holds(x->range, buf_bytes(&x->at.key)))
        return ST_OK;
    TRY(await_replica(x, err));
    arena_reset(&x->tablet_mem);
    if (what->from == 0 ||
        !changed_keys_between(tablet_changed_keys(group_tablet(x->group)), what->from, what->to,
                              &x->tablet_mem, &what->keys, &what->n_keys))
        what->keys = NULL;
out:
    return st;
}

static enum status check_slice(struct replica_export *x, struct bytes start, struct err *err)
{
    tstamp oldest = x->what.from != 0 ? x->what.from : x->what.to;
    bool kept = group_keeps(x->group, oldest, start, x->what.end);

    if (!is_unchanged(x) && !MUTATED(export_ignores_split))
        return unavailable(x, "was split, merged or replaced", err);
    if (!kept && !MUTATED(export_ignores_horizon))
        return err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                       "tablet %llu on node %u no longer has the required history",
                       (unsigned long long)group_number(x->group), x->s->o.node);
    return ST_OK;
}

/* Tests stall an export here, to let the replica change between the checks. */
static void stall_if_armed(const struct replica_export *x)
{
    int64_t ms;

    if (faults_hit(x->s->o.faults, "export.stall", &ms))
        mono_sleep_until(mono_now() + ms * NS_PER_MS);
}

enum status replica_export_next(struct replica_export *x, struct err *err)
{
    struct bytes start = buf_bytes(&x->reached), end = buf_bytes(&x->end);
    struct admission_ticket ticket;
    struct arena mem;
    enum status st;

    ASSERT(!x->done);
    admission_enter(&ticket, x->s->admission,
                    (struct admission_claim){.tenant = ADMISSION_BACKGROUND, .is_helper = true});
    arena_init(&mem, 0);
    TRY(attach(x, err));
    x->what.end = end;
    (void)range_cut(x->range, &start, &x->what.end); /* not empty: it holds the next key */
    if (!MUTATED(export_skips_intents))
        TRY(tablet_expose(group_tablet(x->group), x->what.to, false, &start, &x->what.end, &mem,
                          err));
    stall_if_armed(x);
    TRY(mvcc_export_slice(store_engine(x->s->o.store), &x->what, &x->at, err));
    TRY(check_slice(x, start, err));
    x->done = x->at.done && bytes_eq(x->what.end, end);
    x->at.done = false;
    buf_assign(&x->reached, buf_bytes(&x->at.key));
out:
    admission_end(&ticket);
    arena_fini(&mem);
    return st;
}
