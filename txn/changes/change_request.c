#include "txn/changes/change_request.h"

#include "base/check.h"
#include "base/mutant.h"
#include "storage/tablet/changed_keys.h"
#include "txn/range/leader_int.h"

enum { HAS_OLD = 1, HAS_NEW = 2 };
enum {
    RESOLVE_STEPS_MAX = 32, /* batches of intents that one request resolves */
    EXAMINED_MAX = 16384,   /* index entries, or versions, that one request looks at */
    SIMULATED_EXAMINED_MAX = 16,
    PARK_MAX_MS = 1000
};

/* What the leader knew when it chose the resolved timestamp. */
struct resolution {
    tstamp through; /* every commit at or below it is applied */
    tstamp promised, pending, applied;
    tstamp written; /* no version at or below `through` is newer */
    uint64_t term, epoch;
    const struct tablet_range *held;
    struct bytes end; /* of the span's keys in this tablet */
};

static void put_change(void *batch, const struct row_change *c)
{
    buf_put_u8(batch, (uint8_t)((c->has_old ? HAS_OLD : 0) | (c->has_new ? HAS_NEW : 0)));
    buf_put_u64(batch, (uint64_t)c->at.ts);
    buf_put_bytes(batch, c->at.key);
    if (c->has_old)
        buf_put_bytes(batch, c->old_value);
    if (c->has_new)
        buf_put_bytes(batch, c->new_value);
}

bool change_batch_next(struct rd *r, struct row_change *out)
{
    uint8_t flags = rd_u8(r);

    *out =
        (struct row_change){.has_old = (flags & HAS_OLD) != 0, .has_new = (flags & HAS_NEW) != 0};
    out->at.ts = (tstamp)rd_u64(r);
    out->at.key = rd_bytes(r);
    if (out->has_old)
        out->old_value = rd_bytes(r);
    if (out->has_new)
        out->new_value = rd_bytes(r);
    r->bad |= flags > (HAS_OLD | HAS_NEW);
    return flags != 0 && !r->bad;
}

/* Returns the lowest timestamp at which a proposed or prepared transaction may still commit. A
 * participant that was prepared in an earlier term is not in flight. */
static tstamp first_pending_locked(struct leader *l)
{
    tstamp in_flight = l->ts.n > 0 ? tsalloc_quiet(&l->ts) + 1 : TSTAMP_MAX;
    tstamp prepared = tablet_first_prepared(group_tablet(l->o.group));

    if (MUTATED(stream_ignores_in_flight))
        return prepared;
    if (MUTATED(stream_ignores_prepared))
        return in_flight;
    return in_flight < prepared ? in_flight : prepared;
}

/* CS4: the term, the key range, the promise and the pending commits are of one critical section. */
static enum status resolve(struct leader *l, struct bytes start, struct bytes end,
                           struct leader_wait *w, struct resolution *out, struct err *err)
{
    struct tablet *t = group_tablet(l->o.group);
    struct tt_interval now = tt_now(l->o.tt);
    const struct tablet_range *served;
    enum status st;

    leader_lock_mu(l);
    *out = (struct resolution){.promised = now.latest,
                               .applied = tablet_applied_ts(t),
                               .term = leader_term(l),
                               .epoch = tablet_epoch(t),
                               .held = tablet_range(t),
                               .end = end};
    TRY(leader_leading_locked(l, err));
    served = MUTATED(stream_of_frozen_keys) ? out->held : leader_range(l);
    if (!range_holds(served, start) || !range_cut(served, &start, &out->end))
        TRY(leader_moved(l, w, err));
    if (tt_is_void(now) || atomic_load(&l->yields) ||
        !tsalloc_promise(&l->ts, MUTATED(stream_no_promise) ? 0 : now.latest,
                         MUTATED(stream_beyond_lease) ? TSTAMP_MAX
                                                      : group_lease_end(l->o.group, out->term)))
        TRY(err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                    "the leader's lease does not cover the change stream's timestamp"));
    if (MUTATED(stream_two_sections)) {
        leader_unlock_mu(l);
        leader_lock_mu(l);
    }
    out->pending = first_pending_locked(l);
    out->through = out->pending <= now.latest ? out->pending - 1 : now.latest;
    /* A commit is noted before it stops being pending, so this is read last. */
    out->written = changed_keys_newest(tablet_changed_keys(t));
out:
    leader_unlock_mu(l);
    return st;
}

tstamp change_quiet_through(struct leader *l, struct bytes start, struct bytes end, tstamp from)
{
    struct leader_wait unused = {0};
    struct resolution r;
    struct err ignored;

    if (resolve(l, start, end, &unused, &r, &ignored) != ST_OK || !bytes_eq(r.end, end))
        return 0;
    return r.written < from || MUTATED(stream_quiet_ignores_writes) ? r.through : 0;
}

/* Resolves the span's committed intents, also those before the position: they are old rows. */
static enum status resolve_intents(struct leader *l, const struct request *rq,
                                   const struct resolution *r, struct arena *mem, bool *out_done,
                                   struct err *err)
{
    struct bytes start = rq->start;
    enum status st = ST_OK;

    *out_done =
        MUTATED(stream_skips_intents) ||
        (MUTATED(stream_skips_old_intents) && tablet_unmoved_ts(group_tablet(l->o.group)) < rq->t);
    for (int i = 0; i < RESOLVE_STEPS_MAX && !*out_done; i++) {
        struct bytes end = r->end;

        TRY(tablet_expose(group_tablet(l->o.group), r->through, false, &start, &end, mem, err));
        *out_done = bytes_eq(end, r->end);
        start = end;
    }
out:
    return st;
}

/* CS6: a read counts only if the replica kept its rows throughout. `st` is the read's result. */
static enum status check_read(struct leader *l, const struct request *rq,
                              const struct resolution *r, enum status st, struct leader_wait *w,
                              struct err *err)
{
    struct tablet *t = group_tablet(l->o.group);
    bool kept = MUTATED(stream_horizon_checked_first) ||
                group_keeps(l->o.group, rq->t - 1, rq->start, r->end);

    if ((!tablet_same_epoch(t, r->epoch) && !MUTATED(stream_epoch_not_rechecked)) ||
        !tablet_usable(t) || (tablet_range(t) != r->held && !MUTATED(stream_range_not_rechecked)))
        return leader_moved(l, w, err);
    if (st == ST_NOTFOUND || (!kept && !MUTATED(stream_ignores_horizon)))
        return err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                       "tablet %llu no longer has the requested changes",
                       (unsigned long long)group_number(l->o.group));
    return st;
}

/* Parks the request until the next event, unless one has happened since the resolution. */
static void park(struct leader *l, const struct resolution *r, tstamp want, struct leader_wait *w)
{
    const int64_t longest = PARK_MAX_MS * (int64_t)NS_PER_MS;
    int64_t wait_ns = want > r->promised ? want - r->promised : longest;

    if (r->pending <= want)
        group_hurry(l->o.group);
    leader_lock_mu(l);
    if (!l->stopped && leader_term(l) == r->term && first_pending_locked(l) == r->pending &&
        tablet_applied_ts(group_tablet(l->o.group)) == r->applied) {
        w->looked = true;
        leader_park_event_locked(l, w, leader_mono(l) + (wait_ns < longest ? wait_ns : longest));
    }
    leader_unlock_mu(l);
}

enum status request_run_changes(struct leader *l, struct request *rq, struct answer *a,
                                struct leader_wait *w, struct err *err)
{
    struct row_change last = {.at = {rq->t, rq->changes.key}};
    struct buf batch = {0};
    struct resolution r;
    bool resolved;
    enum status st;

    TRY(resolve(l, rq->start, rq->end, w, &r, err));
    txn_preempt(l->o.hand);
    TRY(resolve_intents(l, rq, &r, a->mem, &resolved, err));
    if (MUTATED(stream_intents_before_bound)) {
        txn_preempt(l->o.hand);
        TRY(resolve(l, rq->start, rq->end, w, &r, err));
    }
    if (MUTATED(stream_horizon_checked_first) &&
        !group_keeps(l->o.group, rq->t - 1, rq->start, r.end))
        TRY(check_read(l, rq, &r, ST_NOTFOUND, w, err));
    if (r.through >= rq->t && r.written < rq->t) {
        last.at = (struct change_position){.ts = r.through + 1}; /* CS11 */
    } else if (r.through >= rq->t && resolved) {
        const struct mvcc_changes what = {
            .start = rq->start,
            .end = r.end,
            .from = last.at,
            .through = r.through,
            .max_bytes = rq->limit,
            .max_examined = l->o.hand == NULL ? EXAMINED_MAX : SIMULATED_EXAMINED_MAX,
            .change = put_change,
            .arg = &batch};

        st = mvcc_read_changes(l->o.engine, &what, a->mem, &last.at, err);
        if (st == ST_NOTFOUND && MUTATED(stream_ignores_floor)) {
            last.at = (struct change_position){.ts = r.through + 1};
            st = ST_OK;
        }
        if (MUTATED(stream_full_answer_skips))
            last.at = (struct change_position){.ts = r.through + 1};
    }
    txn_preempt(l->o.hand);
    TRY(check_read(l, rq, &r, st, w, err));
    if (MUTATED(stream_bound_after_read) && last.at.ts == r.through + 1) {
        TRY(resolve(l, rq->start, rq->end, w, &r, err));
        last.at.ts = r.through >= last.at.ts ? r.through + 1 : last.at.ts;
    }
    if (batch.len == 0 && last.at.ts > r.through && r.through < rq->changes.want && !w->looked) {
        park(l, &r, rq->changes.want, w);
        if (w->parked)
            goto out;
    }
    put_change(&batch, &last);
    a->value = arena_copy(a->mem, buf_bytes(&batch));
    a->done = bytes_eq(r.end, rq->end);
    a->resume = arena_copy(a->mem, r.end);
out:
    buf_fini(&batch);
    return st;
}
