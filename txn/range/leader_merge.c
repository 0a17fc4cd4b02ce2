/*
 * Two neighbours become one tablet: what their leaders do for it.
 *
 * The right one is frozen at a moment when no commit over several groups has a part there, with a timestamp above all that it promised; from the
 * section in which that is proposed on nobody is answered there, and nothing but THAW is logged. The left one's log alone decides what becomes of it
 * (storage/tablet/tablet_merge.c).
 */
#include "base/check.h"
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"

enum { KEPT_LOOK_MS = 5 /* between two looks at how far checkpoints are */ };

static const struct tablet_range *held_by(const struct leader *l)
{
    return tablet_range(group_tablet(l->o.group));
}

static void describe(const struct leader *l, struct leader_border *out, bool *out_plain,
                     slot_no *out_kept)
{
    const struct tablet_range *held = held_by(l);
    struct group_report report;

    group_describe(l->o.group, &report);
    *out = (struct leader_border){.group = report.group,
                                  .right = held->right,
                                  .generation = held->generation,
                                  .frozen = held->frozen != 0 ? held->since : 0,
                                  .ts = report.applied_ts,
                                  .n_members = report.n_members};
    memcpy(out->members, report.members, sizeof out->members);
    *out_plain = report.plain;
    *out_kept = report.kept;
}

static enum status not_now(const char *why, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "cannot merge the tablets: %s", why);
}

/* Alone in its slot, at or above that. On its way until leader_range_applied_locked. */
static enum status propose_locked(struct leader *l, struct record *rec, tstamp at_least,
                                  struct err *err)
{
    struct lcommit *c = lcommit_new(l, rec->kind, 0, 0);
    enum status st;

    ASSERT(!l->moving); /* one change of the range at a time */
    ASSERT((held_by(l)->frozen != 0) == (rec->kind == RECORD_THAW)); /* M15 */
    rec->until = TSTAMP_MAX;
    c->cmd.alone = true;
    st = lcommit_propose_locked(l, c, rec, at_least, err);
    ASSERT(st != ST_OK || c->cmd.ts >= at_least);
    l->moving = st == ST_OK;
    if (st != ST_OK)
        lcommit_free(c);
    return st;
}

/* The end of each step: ST_NOTFOUND says that something is on its way, after which it is run again. */
static enum status wait_and_unlock(struct leader *l, enum status st, struct leader_wait *w)
{
    if (st == ST_NOTFOUND)
        leader_park_event_locked(l, w, 0);
    leader_unlock_mu(l);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* The right one. */

static enum status propose_freeze_locked(struct leader *l, uint64_t generation, struct err *err)
{
    struct record rec = {.kind = RECORD_FREEZE, .generation = generation};
    struct bytes start = held_by(l)->start;
    enum status st;

    ASSERT((l->parts.n == 0 && l->n_firm == 0) || MUTATED(split_beside_parts)); /* T18 */
    /* First nobody is answered any more: so all that was is in the marks. */
    leader_serve_up_to_locked(l, start);
    leader_wound_range_locked(l, start, leader_end_of(held_by(l)->end));
    st = propose_locked(l, &rec, leader_promised_locked(l) + 1, err);
    l->freezing = st == ST_OK;
    if (st != ST_OK)
        atomic_store(&l->served, NULL);
    return st;
}

static enum status freeze_locked(struct leader *l, struct bytes at, uint64_t generation,
                                 struct leader_wait *w, struct leader_border *out, struct err *err)
{
    const struct tablet_range *held = held_by(l);
    bool plain;
    slot_no kept;
    enum status st;

    TRY(leader_leading_locked(l, err));
    if (!bytes_eq(held->start, at)) {
        st = leader_moved(l, w, err);
        goto out;
    }
    describe(l, out, &plain, &kept);
    if (held->frozen == generation) {
        if (kept < held->since && !MUTATED(merge_before_checkpoint))
            leader_park_event_locked(l, w, leader_mono(l) + KEPT_LOOK_MS * (int64_t)NS_PER_MS);
        goto out;
    }
    if (generation == l->thawed_generation) { /* its sender has given up, and would not thaw it */
        st = err_set(err, ST_ABORT, SQLSTATE_OBJECT_IN_USE,
                     "cannot merge the tablets: the merge was canceled");
        goto out;
    }
    if (held->frozen != 0 || !plain) {
        st = not_now(plain ? "one of them is already being merged"
                           : "one of them has witnesses or read replicas, or a membership change "
                             "is in progress",
                     err);
        goto out;
    }
    if (!l->moving) {
        TRY(leader_freeze_awaits_leases_locked(l, w, err));
        if (!w->parked)
            TRY(leader_drain_locked(l, w, err));
        if (!w->parked)
            TRY(leader_find_quiet_locked(l, w, err));
        /* A new lock holder could not prepare during that wait, and would then fail the merge. */
        if (l->drain_mono < l->split_mono)
            l->drain_mono = l->split_mono;
        if (w->parked)
            goto out;
        TRY(propose_freeze_locked(l, generation, err));
    }
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_freeze(struct leader *l, struct bytes at, uint64_t generation,
                          struct leader_wait *w, struct leader_border *out, struct err *err)
{
    leader_begin(w);
    leader_lock_mu(l);
    return wait_and_unlock(l, freeze_locked(l, at, generation, w, out, err), w);
}

static enum status thaw_locked(struct leader *l, struct bytes at, uint64_t generation,
                               group_id right, struct leader_wait *w, struct err *err)
{
    struct record rec = {.kind = RECORD_THAW, .generation = generation};
    enum status st;

    TRY(leader_leading_locked(l, err));
    if (!bytes_eq(held_by(l)->start, at)) {
        st = leader_moved(l, w, err);
        goto out;
    }
    l->thawed_generation = generation;
    if (held_by(l)->frozen != generation) {
        st = l->freezing ? ST_NOTFOUND : ST_OK; /* the FREEZE may be in flight */
        goto out;
    }
    if (right != group_number(l->o.group)) { /* it was taken in, and will find out by that log */
        st = not_now("they are already merged", err);
        goto out;
    }
    if (!l->moving)
        TRY(propose_locked(l, &rec, 0, err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_thaw(struct leader *l, struct bytes at, uint64_t generation, group_id right,
                        struct leader_wait *w, struct err *err)
{
    leader_begin(w);
    leader_lock_mu(l);
    return wait_and_unlock(l, thaw_locked(l, at, generation, right, w, err), w);
}

int64_t leader_frozen_ns(struct leader *l, uint64_t *out_generation)
{
    struct tt_interval now = tt_now(l->o.tt);
    tstamp since = tablet_applied_ts(group_tablet(l->o.group)); /* nothing came behind FREEZE */

    *out_generation = held_by(l)->frozen;
    if (*out_generation == 0 || leader_term(l) == 0 || tt_is_void(now))
        return 0;
    return now.latest - since;
}

/* The left one. */

/* Does it end there? Otherwise the keys on both sides are here, or none. */
static enum status check_end(const struct leader *l, struct bytes at, struct leader_wait *w,
                             struct err *err)
{
    const struct tablet_range *held = held_by(l);

    if (bytes_eq(held->end, at))
        return ST_OK;
    if (range_holds(held, at) && !bytes_eq(held->start, at))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "no tablet starts at that key");
    return leader_moved(l, w, err);
}

bool leader_same_nodes(const node_id *a, size_t n_a, const node_id *b, size_t n_b)
{
    size_t same = 0;

    for (size_t i = 0; i < n_a; i++)
        for (size_t k = 0; k < n_b; k++)
            same += a[i] == b[k];
    return n_a == n_b && same == n_a;
}

static enum status propose_merge_locked(struct leader *l, uint64_t generation,
                                        const struct leader_border *right, struct err *err)
{
    struct record rec = {.kind = RECORD_MERGE,
                         .child = right->group,
                         .generation = generation,
                         .frozen = right->frozen};
    struct buf members = {0};
    enum status st;

    ASSERT(held_by(l)->generation == generation);
    ASSERT(held_by(l)->right == right->group);
    record_put_members(&members, right->members, right->n_members);
    rec.members = buf_bytes(&members);
    st = propose_locked(l, &rec, right->ts + 1, err);
    if (st == ST_OK && right->ts > l->inherited)
        l->inherited = right->ts;
    buf_fini(&members);
    return st;
}

static enum status merge_locked(struct leader *l, struct bytes at, uint64_t generation,
                                const struct leader_border *right, struct leader_wait *w,
                                struct err *err)
{
    const struct tablet_range *held = held_by(l);
    struct leader_border own;
    bool plain;
    slot_no kept;
    enum status st;

    TRY(leader_leading_locked(l, err));
    if (held->frozen != 0) {
        st = leader_moved(l, w, err);
        goto out;
    }
    if (range_holds(held, at) && !bytes_eq(held->start, at))
        goto out; /* it is done */
    TRY(check_end(l, at, w, err));
    describe(l, &own, &plain, &kept);
    if (l->moving) {
        st = ST_NOTFOUND;
        goto out;
    }
    if (MUTATED(merge_of_an_old_freeze))
        generation = held->generation;
    if (held->generation != generation || held->right != right->group) {
        st = err_set(err, ST_ABORT, SQLSTATE_OBJECT_IN_USE,
                     "cannot merge the tablets: their boundaries have changed");
        goto out;
    }
    if (!plain ||
        !leader_same_nodes(own.members, own.n_members, right->members, right->n_members)) {
        st = not_now("their replicas are not on the same nodes", err);
        goto out;
    }
    TRY(propose_merge_locked(l, generation, right, err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_merge(struct leader *l, struct bytes at, uint64_t generation,
                         const struct leader_border *right, struct leader_wait *w, struct err *err)
{
    leader_begin(w);
    leader_lock_mu(l);
    return wait_and_unlock(l, merge_locked(l, at, generation, right, w, err), w);
}

static enum status void_locked(struct leader *l, struct bytes at, uint64_t generation,
                               struct leader_wait *w, struct leader_border *out, struct err *err)
{
    struct record rec = {.kind = RECORD_VOID, .generation = generation};
    bool plain;
    slot_no kept;
    enum status st;

    TRY(leader_leading_locked(l, err));
    if (held_by(l)->frozen != 0) { /* its own left neighbour may have taken it in already */
        st = leader_moved(l, w, err);
        goto out;
    }
    TRY(check_end(l, at, w, err));
    describe(l, out, &plain, &kept);
    if (l->moving) {
        st = ST_NOTFOUND;
        goto out;
    }
    if (held_by(l)->generation != generation)
        goto out;
    TRY(propose_locked(l, &rec, 0, err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_void(struct leader *l, struct bytes at, uint64_t generation,
                        struct leader_wait *w, struct leader_border *out, struct err *err)
{
    leader_begin(w);
    leader_lock_mu(l);
    return wait_and_unlock(l, void_locked(l, at, generation, w, out, err), w);
}
