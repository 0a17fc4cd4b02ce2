/*
 * The parts that a group has in commits over several groups.
 *
 * A part that only read here votes: its locks are firm until the end of the lease, which no later writer can undercut, whoever leads then. One
 * that writes is prepared: its entry in the log makes the locks on its keys last, and a new leader takes them again. Whether the
 * transaction is committed follows from the logs of its writers alone; here it is only written down, and then the versions appear. Who is
 * asked for a part that the log does not know buries it before it says so.
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"

enum {
    GRACE_MS = 1000, /* so long a PREPARE may still be on its way when others ask for it */
    SILENT_MS =
        1000, /* a part that is prepared and has heard nothing for so long is looked after; */
    HINDERS_MS = 100, /* ... if an older transaction waits for it */
    FIRM_MS = 500,    /* so long read locks are firm, and a leader that hands over waits for them */
    FIRM_ROUND_TRIPS = 3, /* added to that: from a vote to the last PREPARE of a schema change */
    WIDE_PARTS = 16,      /* for each so many participants ... */
    WIDE_MS = 64          /* ... GRACE_MS and SILENT_MS are so much longer */
};

/* A log remembers what has ended until then, counted from `since`; and so it takes nothing that is older. */
#define REMEMBERED_NS ((int64_t)TABLET_OUTCOME_RETENTION_S * NS_PER_S)

static struct tablet *tablet_of(const struct leader *l)
{
    return group_tablet(l->o.group);
}

struct lcommit *leader_find_part(struct leader *l, struct txn_id id, uint32_t part,
                                 enum record_kind kind)
{
    for (struct idnode *n = idmap_get(&l->parts, id); n != NULL; n = idmap_same(n)) {
        struct lcommit *c = KEYTREE_OWNER(n, struct lcommit, part_node);

        if (c->part == part && c->kind == kind)
            return c;
    }
    return NULL;
}

static struct lcommit *find_part(struct leader *l, const struct leader_part *p,
                                 enum record_kind kind)
{
    return leader_find_part(l, p->id, p->part, kind);
}

/* T15: a commit in many tablets takes longer, and recovery must not abort it for that. */
static int64_t width_ms(struct bytes anchors)
{
    return (int64_t)(record_n_anchors(anchors) / WIDE_PARTS) * WIDE_MS;
}

static int64_t round_trips_ns(const struct leader *l)
{
    return FIRM_ROUND_TRIPS * leader_rtt_ns(l);
}

/* The lease that a quiescent group has published is stale, and would cut a bound short. Reading it
 * makes the group publish the real one, so the request is repeated. That is done once for each
 * transaction, because the real lease may be as short. */
static enum status refresh_lease_locked(struct leader *l, struct ltxn *x, struct err *err)
{
    tstamp end = group_lease_end(l->o.group, atomic_load(&l->term));
    int64_t needed_ns = (int64_t)FIRM_MS * NS_PER_MS + leader_rtt_ns(l);

    if (x->refreshed_lease || end - needed_ns >= tt_now(l->o.tt).latest)
        return ST_OK;
    x->refreshed_lease = true;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "the leader's lease is about to expire");
}

/* Up to when locks that the log does not hold are sure to last; 0: the lease is over. */
static tstamp firm_until(struct leader *l, struct part_proof *proof)
{
    struct tt_interval now = tt_now(l->o.tt);
    tstamp end = group_lease_end(l->o.group, atomic_load(&l->term));
    tstamp until = now.latest + (tstamp)FIRM_MS * NS_PER_MS + round_trips_ns(l);

    if (tt_is_void(now) || now.latest >= end)
        return 0;
    until = end < until ? end : until;
    if (proof != NULL)
        leader_note_choice(l, proof, now, end, until);
    return until;
}

/* Votes. */

/* T12: versions from a split, a merge or an earlier term are visible once they are applied, which
 * can be before their timestamps have passed. Returns true if the vote waits for that. */
static bool awaits_inherited_locked(struct leader *l, struct leader_wait *w)
{
    struct tt_interval now = tt_now(l->o.tt);
    int64_t left_ns = tt_is_void(now) ? NS_PER_MS : l->inherited - now.earliest + 1;

    if (l->inherited <= l->agreed || tt_passed(now, l->inherited) ||
        MUTATED(vote_before_inherited_passed))
        return false;
    leader_park_event_locked(l, w, leader_mono(l) + left_ns);
    return true;
}

enum status leader_vote(struct leader *l, struct leader_ref *ref, struct leader_wait *w,
                        struct part_proof *proof, tstamp *out_until, struct err *err)
{
    struct ltxn *x;
    enum status st;

    leader_begin(w);
    leader_note_clock(l, proof);
    leader_lock_mu(l);
    TRY(leader_find_locked(l, ref, &x, err));
    TRY(refresh_lease_locked(l, x, err));
    *out_until = firm_until(l, proof);
    if (*out_until == 0) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the leader's lease has expired");
        goto out;
    }
    if (x->commit != NULL || x->owner.waiting != NULL) {
        st = err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: another operation of the transaction is in progress");
        goto out;
    }
    TRY(leader_chosen_locked(l, ref, w, err)); /* T11: a vote tells what was read */
    if (w->parked || awaits_inherited_locked(l, w) || leader_waits_for_quiet_locked(l, w))
        goto out;
    if (x->owner.state == LOCK_OWNER_ACTIVE && !MUTATED(vote_that_is_not_firm))
        lock_protect(&x->owner);
    l->n_firm += x->firm_until == 0;
    x->firm_until = *out_until;
out:
    leader_unlock_mu(l);
    return st;
}

/* Preparing. */

static enum status answer_fate(struct leader *l, const struct xact *x, struct leader_wait *w,
                               struct leader_fate *out, struct err *err)
{
    bool passed = true;
    enum status st = ST_OK;

    /* The answer may be the last one that is missing for an acknowledgement. */
    if (x->state == XACT_PREPARED)
        st = leader_passed_locked(l, x->ts, &passed, err);
    if (st == ST_OK && !passed)
        leader_park_event_locked(l, w, 0);
    *out = (struct leader_fate){.state = x->state, .ts = x->ts, .until = x->bound};
    return st;
}

/* Under the id that clients know: was it committed before, or given up? ST_NOTFOUND: neither. */
static enum status known_alias_locked(struct leader *l, const struct leader_part *p,
                                      const struct leader_commit *c, struct leader_wait *w,
                                      struct leader_fate *out, struct err *err)
{
    bool passed;
    tstamp s;
    enum status st;

    if (p->alias.start == 0)
        return ST_NOTFOUND;
    if (idmap_get(&l->flight, p->alias) != NULL) {
        leader_park_event_locked(l, w, 0);
        return ST_OK;
    }
    st = tablet_outcome(tablet_of(l), p->alias, &s);
    if (st != ST_OK && (c->guarded || p->alias.start >= tablet_outcome_floor(tablet_of(l))))
        return ST_NOTFOUND;
    if (st != ST_OK || s == 0) /* T32: by this reason the gateway knows that a retry is futile */
        return err_abort_for(err, REASON_ID_ABORTED,
                             "the transaction was aborted before it committed");
    TRY(leader_passed_locked(l, s, &passed, err));
    if (!passed)
        leader_park_event_locked(l, w, 0);
    *out = (struct leader_fate){.state = XACT_ABORTED, .earlier = s};
out:
    return st;
}

/* ST_NOTFOUND: it is new here. */
static enum status prepared_before(struct leader *l, const struct leader_part *p,
                                   struct leader_commit *c, struct leader_wait *w, struct err *err)
{
    struct leader_fate fate;
    struct xact x;
    enum status st;

    leader_lock_mu(l);
    TRY(leader_leading_locked(l, err));
    st = tablet_xact(tablet_of(l), p->id, p->part, NULL, &x);
    if (st == ST_OK) {
        st = answer_fate(l, &x, w, &fate, err);
    } else if (find_part(l, p, RECORD_PREPARE) != NULL || find_part(l, p, RECORD_DECIDE) != NULL) {
        leader_park_event_locked(l, w, 0);
        st = ST_OK;
    } else {
        st = known_alias_locked(l, p, c, w, &fate, err);
    }
out:
    leader_unlock_mu(l);
    if (st == ST_OK && !w->parked)
        c->prepared(c->done_arg, &fate);
    return st;
}

struct outlasting {
    const struct leader_commit *c;
    bool all;
};

static void look_at_lock(void *arg, const struct lock_view *v)
{
    struct outlasting *o = arg;
    size_t lo = 0, hi = o->c->n_writes;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(o->c->writes[mid].key, v->start) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    o->all &=
        lo < o->c->n_writes && bytes_eq(o->c->writes[lo].key, v->start) && lock_view_is_point(v);
}

/* All that it has locked it writes: these locks last as long as the entry, whoever leads. */
static bool locks_outlast_the_lease(const struct ltxn *x, const struct leader_commit *c)
{
    struct outlasting o = {c, c->ahead.count == 0 && x->owner.n_held <= 2 * c->n_writes};

    if (o.all)
        lock_each_held(&x->owner, look_at_lock, &o);
    return o.all;
}

/* T32: in a merged tablet, another participant may just have been prepared with this one's locks.
 * If no read depends on them, that ends only the attempt. */
static enum status find_participant_locked(struct leader *l, struct leader_ref *ref,
                                           const struct leader_commit *c, struct ltxn **out,
                                           struct err *err)
{
    enum status st = leader_find_locked(l, ref, out, err);

    if (st == ST_ABORT && c->blind && ref->term == leader_term(l) &&
        idmap_get(&l->txns, ref->id) == NULL)
        return err_abort_for(err, REASON_ATTEMPT_ABORTED, "the transaction was aborted");
    return st;
}

static enum status propose_part_locked(struct leader *l, struct leader_ref *ref,
                                       const struct leader_part *p, struct leader_commit *c,
                                       struct lcommit *lc, tstamp at_least, struct leader_wait *w,
                                       struct err *err)
{
    struct record rec = {.kind = RECORD_PREPARE,
                         .id = p->id,
                         .part = p->part,
                         .since = p->since,
                         .anchors = p->anchors,
                         .alias = p->alias,
                         .flags = lc->schema ? RECORD_SCHEMA : 0,
                         .until = c->firm_until != 0 && c->firm_until < c->until ? c->firm_until
                                                                                 : c->until,
                         .writes = c->writes,
                         .n_writes = c->n_writes};
    struct xact known;
    struct ltxn *x;
    tstamp s;
    enum status st;

    TRY(find_participant_locked(l, ref, c, &x, err));
    if (x->commit != NULL || x->owner.waiting != NULL || find_part(l, p, RECORD_PREPARE) != NULL ||
        find_part(l, p, RECORD_DECIDE) != NULL) {
        st = err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: another operation of the transaction is in progress");
        goto out;
    }
    if (!MUTATED(prepared_after_burial) &&
        (tablet_xact(tablet_of(l), p->id, p->part, NULL, &known) == ST_OK ||
         (p->alias.start != 0 && (idmap_get(&l->flight, p->alias) != NULL ||
                                  tablet_outcome(tablet_of(l), p->alias, &s) == ST_OK)))) {
        if (x->blind) /* otherwise its gateway releases them, or retries with them */
            leader_drop_locked(l, x);
        st = err_abort_for(err, REASON_ATTEMPT_ABORTED, "the transaction was aborted");
        goto out;
    }
    if (leader_check_writes_locked(l, c, w, err) != ST_OK) {
        w->moved = false;
        st = leader_say_split(err);
        goto out;
    }
    TRY(leader_check_ahead_locked(l, ref, x, c, err));
    if (leader_awaits_leases_locked(l, x, lc, w))
        goto out;
    rec.ahead = c->ahead;
    if (!c->blind && !locks_outlast_the_lease(x, c) && !MUTATED(prepared_without_read_locks)) {
        TRY(refresh_lease_locked(l, x, err));
        lc->firm_until = firm_until(l, NULL);
        if (lc->firm_until < rec.until)
            rec.until = lc->firm_until;
    }
    if (leader_schema_undecided_locked(l, ref, c)) {
        leader_park_event_locked(l, w, 0);
        goto out;
    }
    lc->until = rec.until;
    TRY(lcommit_propose_locked(l, lc, &rec, at_least, err));
    ASSERT(lc->cmd.ts >= p->since || MUTATED(timestamp_below_latest)); /* T13 */
    if (lc->schema)
        l->schema.change = CHANGE_PROPOSED;
    metric_add(l->m_commits, 1);
    if (x->owner.state == LOCK_OWNER_ACTIVE)
        lock_protect(&x->owner);
    x->commit = lc;
    lc->txn = x;
    idmap_remove(&l->txns, &x->node); /* nobody asks anything more of it but by the part's name */
    x->unlisted = true;
out:
    return st;
}

static enum status prepare_part(struct leader *l, struct leader_ref *ref,
                                const struct leader_part *p, struct leader_commit *c,
                                struct leader_wait *w, struct err *err)
{
    bool schema = c->schema && l->has_catalog;
    struct lcommit *lc;
    tstamp at_least = 0;
    enum status st = ST_OK;

    if (schema) {
        st = leader_schema_freeze(l, ref, c->scope, w, &at_least, err);
        if (st != ST_OK || w->parked)
            return st;
    }
    leader_note_clock(l, c->proof);
    lc = lcommit_of_writes(l, RECORD_PREPARE, c->writes, c->n_writes);
    if (c->ahead.count != 0)
        lcommit_add_spans(lc, leader_ahead_id(ref, c->ahead.last));
    lc->schema = schema;
    lc->part = p->part;
    lc->part_node.id = p->id;
    lc->has_id = p->alias.start != 0;
    lc->node.id = p->alias;
    lc->since = p->since;
    lc->prepared = c->prepared;
    lc->cmd.quiet = c->quiet;
    lc->done = c->done;
    lc->done_arg = c->done_arg;
    lc->proof = c->proof;
    lc->commit_wait_ns = c->commit_wait_ns;
    lc->asked_mono = leader_mono(l);
    lc->width_ms = width_ms(p->anchors);
    readmark_write_begin(l->marks, &lc->mark);
    txn_preempt(l->o.hand);
    leader_lock_mu(l);
    if (!leader_waits_for_quiet_locked(l, w))
        st = propose_part_locked(l, ref, p, c, lc, at_least > p->since ? at_least : p->since, w,
                                 err);
    if (st != ST_OK || w->parked)
        readmark_write_end(l->marks, &lc->mark);
    leader_unlock_mu(l);
    if (st != ST_OK || w->parked)
        lcommit_free(lc);
    return st;
}

/* For whoever it keeps waiting elsewhere. */
static void note_waiting(struct leader *l, const struct leader_ref *ref,
                         const struct leader_part *p)
{
    struct idnode *n;

    leader_lock_mu(l);
    n = idmap_get(&l->txns, ref->id);
    if (n != NULL)
        KEYTREE_OWNER(n, struct ltxn, node)->part = p->id;
    leader_unlock_mu(l);
}

/* T32: a merge may bring a participant that held no locks into the tablet of another one. They
 * cannot share a lock epoch, so the attempt is aborted before it costs the transaction its locks.
 * Nor can one take locks while another is prepared under the transaction's id. */
static bool meets_own_participant(struct leader *l, const struct leader_ref *ref,
                                  const struct leader_part *p, const struct leader_commit *c)
{
    struct idnode *n;
    bool meets;

    if (!c->blind || !leader_retains_locks(l) || (!ref->weak && MUTATED(participant_awaits_own)))
        return false;
    leader_lock_mu(l);
    n = idmap_get(&l->txns, ref->id);
    meets = n != NULL && !KEYTREE_OWNER(n, struct ltxn, node)->blind;
    for (struct lcommit *lc = l->parts.n == 0 ? NULL : l->commits; lc != NULL; lc = lc->next)
        meets |= lc->txn != NULL && lc->part != p->part && txn_id_eq(lc->txn->node.id, ref->id) &&
                 (ref->weak || !lc->txn->blind || lc->has_id);
    leader_unlock_mu(l);
    return meets;
}

enum status leader_prepare(struct leader *l, struct leader_ref *ref, const struct leader_part *p,
                           struct leader_commit *c, struct leader_wait *w, struct err *err)
{
    struct tt_interval now = tt_now(l->o.tt);
    enum status st;

    leader_begin(w);
    st = prepared_before(l, p, c, w, err);
    if (st != ST_NOTFOUND)
        return st;
    if (!tt_is_void(now) && now.latest > p->since + REMEMBERED_NS)
        return err_abort_for(err, REASON_NONE,
                             "the commit is older than the retained commit records");
    if (meets_own_participant(l, ref, p, c))
        return err_abort_for(err, REASON_BOUNDARY_CHANGED,
                             "a tablet was split or merged during the transaction");
    st = leader_take_locks(l, ref, c, w, err);
    if (st != ST_OK && w->moved) {
        w->moved = false;
        return err_abort_for(err, REASON_BOUNDARY_CHANGED,
                             "a tablet was split or merged during the transaction");
    }
    if (st == ST_OK && w->parked)
        note_waiting(l, ref, p);
    if (st != ST_OK || w->parked)
        return st;
    txn_preempt(l->o.hand);
    return prepare_part(l, ref, p, c, w, err);
}

/* How it ended. */

static enum status propose_decision_locked(struct leader *l, const struct leader_part *p, tstamp s,
                                           bool lazy, struct err *err)
{
    struct record rec = {.kind = RECORD_DECIDE,
                         .id = p->id,
                         .part = p->part,
                         .since = p->since,
                         .ts_arg = s,
                         .until = TSTAMP_MAX};
    struct lcommit *c = lcommit_new(l, RECORD_DECIDE, 0, 0);
    enum status st;

    c->part = p->part;
    c->part_node.id = p->id;
    c->ts_arg = s;
    c->cmd.lazy = lazy;
    st = lcommit_propose_locked(l, c, &rec, s, err);
    if (st != ST_OK)
        lcommit_free(c);
    return st;
}

/* Its end stands in the log, or is on its way there: nobody need wait for the part's locks, and who takes one gets the value with it (T11). That one
 * is chosen, as all parts are prepared: nothing rests on this leader. */
static void hand_on_locked(struct leader *l, struct lcommit *c, tstamp s)
{
    struct ltxn *x = c->txn;

    ASSERT(c->kind == RECORD_PREPARE);
    ASSERT(x->commit == c);
    c->decided = s;
    c->txn = NULL;
    x->commit = NULL;
    leader_end_locked(l, x);
}

/* Neither a schema change, nor one with intents, nor one that was recovered from the log. */
static bool may_outlast_abort(const struct lcommit *c)
{
    return c != NULL && c->txn != NULL && !c->schema && c->mark.n_spans == 0 && c->body.len > 0;
}

static bool may_hand_on(const struct lcommit *c)
{
    return may_outlast_abort(c) && c->body.len <= HANDED_BYTES_MAX;
}

/* Then the end itself is urgent for nobody, unless a reader waits already: it goes with the next command. */
static enum status end_part_locked(struct leader *l, const struct leader_part *p, struct err *err)
{
    struct lcommit *c = find_part(l, p, RECORD_PREPARE);
    bool hands_on = may_hand_on(c);
    bool lazy = hands_on && p->s != 0 && l->split_mono == 0 && l->yield_mono == 0 &&
                !readmark_is_awaited(l->marks, &c->mark);
    enum status st = propose_decision_locked(l, p, p->s, lazy, err);

    if (st == ST_OK && p->s == 0 && may_outlast_abort(c))
        leader_abort_part_locked(l, c);
    else if (st == ST_OK && hands_on)
        hand_on_locked(l, c, p->s);
    return st;
}

/* ST_NOTFOUND: not yet; something is under way after which it is worth looking again. */
static enum status decide_locked(struct leader *l, const struct leader_part *p, struct err *err)
{
    struct xact x;
    enum status st;

    TRY(leader_leading_locked(l, err));
    st = tablet_xact(tablet_of(l), p->id, p->part, NULL, &x);
    if (st == ST_OK && x.state != XACT_PREPARED)
        goto out;
    if (st == ST_NOTFOUND && p->s != 0 && find_part(l, p, RECORD_PREPARE) == NULL) {
        /* It was known to all, and is forgotten; a PREPARE that is chosen is there once it is applied. */
        st = ST_OK;
        goto out;
    }
    if (find_part(l, p, RECORD_DECIDE) == NULL &&
        (st == ST_OK || find_part(l, p, RECORD_PREPARE) == NULL))
        TRY(end_part_locked(l, p, err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_decide(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                          struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = decide_locked(l, p, err);
    if (st == ST_NOTFOUND) {
        leader_park_event_locked(l, w, 0);
        st = ST_OK;
    }
    leader_unlock_mu(l);
    return st;
}

/* The versions are there: locks and marks go. */
void leader_part_applied_locked(struct leader *l, struct lcommit *c)
{
    struct leader_part p = {.id = c->part_node.id, .part = c->part};
    struct lcommit *prepared = find_part(l, &p, RECORD_PREPARE);

    if (prepared == NULL)
        return;
    ASSERT(prepared->applied); /* T13 */
    if (prepared->schema && c->ts_arg != 0)
        leader_schema_changed_locked(l,
                                     c->ts_arg); /* otherwise it is dropped with its transaction */
    lcommit_end_locked(l, prepared);
    lcommit_unlist_locked(l, prepared);
    if (!prepared->settling) /* otherwise whoever settles it frees it */
        lcommit_free(prepared);
}

enum status leader_known(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                         struct err *err)
{
    struct record rec = {
        .kind = RECORD_KNOWN, .id = p->id, .part = p->part, .since = p->since, .until = TSTAMP_MAX};
    struct lcommit *c;
    struct xact x;
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    TRY(leader_leading_locked(l, err));
    if (tablet_xact(tablet_of(l), p->id, p->part, NULL, &x) != ST_OK || x.logged_by_all ||
        leader_waits_for_quiet_locked(l, w))
        goto out;
    if (find_part(l, p, RECORD_KNOWN) == NULL) {
        c = lcommit_new(l, RECORD_KNOWN, 0, 0);
        c->cmd.lazy = true;
        c->part = p->part;
        c->part_node.id = p->id;
        st = lcommit_propose_locked(l, c, &rec, 0, err);
        if (st != ST_OK)
            lcommit_free(c);
    }
    if (st == ST_OK)
        leader_park_event_locked(l, w, 0);
out:
    leader_unlock_mu(l);
    return st;
}

struct search {
    struct txn_id part;
    bool found;
};

static void compare_part(void *arg, struct idnode *n)
{
    struct search *s = arg;
    const struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);

    s->found |= x->owner.waiting != NULL && txn_id_eq(x->part, s->part);
}

static bool waits_for_locks_locked(struct leader *l, const struct leader_part *p)
{
    struct search s = {p->id, false};

    idmap_each(&l->txns, compare_part, &s);
    return s.found;
}

/* May a part that the log does not know yet still be prepared, so that it is too early to bury it? */
static bool may_come_locked(struct leader *l, const struct leader_part *p, tstamp latest)
{
    if (p->haste == PART_SENT ||
        latest >= p->since + (GRACE_MS + width_ms(p->anchors)) * NS_PER_MS + round_trips_ns(l))
        return false;
    return p->haste == PART_MAY_COME || !waits_for_locks_locked(l, p);
}

/* T51: a participant with short anchors cannot hasten the recovery itself. */
static void pass_on_haste_locked(struct leader *l, const struct leader_part *p)
{
    struct lcommit *c = find_part(l, p, RECORD_PREPARE);

    if (c != NULL && p->part == 0 && p->haste == PART_HINDERS &&
        record_anchors_are_short(p->anchors) && !MUTATED(haste_not_passed_on))
        c->hinders = true;
}

/* ST_NOTFOUND: look again later. */
static enum status fate_locked(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                               struct leader_fate *out, struct err *err)
{
    struct tt_interval now = tt_now(l->o.tt);
    struct xact x;
    enum status st;

    TRY(leader_leading_locked(l, err));
    pass_on_haste_locked(l, p);
    if (tablet_xact(tablet_of(l), p->id, p->part, NULL, &x) == ST_OK) {
        st = answer_fate(l, &x, w, out, err);
        goto out;
    }
    if (tt_is_void(now) || now.latest > group_lease_end(l->o.group, atomic_load(&l->term))) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the leader's lease has expired");
        goto out;
    }
    if (tablet_applied_ts(tablet_of(l)) > p->since + REMEMBERED_NS) {
        /* Too old to have been prepared and not to be known: whoever is still prepared may give it up. */
        *out = (struct leader_fate){.state = XACT_ABORTED};
        goto out;
    }
    st = ST_NOTFOUND;
    if (find_part(l, p, RECORD_PREPARE) != NULL || find_part(l, p, RECORD_DECIDE) != NULL)
        goto out;
    st = ST_OK;
    if (may_come_locked(l, p, now.latest))
        leader_park_event_locked(l, w, leader_mono(l) + (int64_t)GRACE_MS * NS_PER_MS);
    /* A split may be holding the PREPARE back, and an abort record would keep it waiting. */
    if (w->parked || leader_waits_for_quiet_locked(l, w))
        goto out;
    if (MUTATED(fate_without_burial)) {
        *out = (struct leader_fate){.state = XACT_ABORTED};
        goto out;
    }
    TRY(propose_decision_locked(l, p, 0, false, err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_fate(struct leader *l, const struct leader_part *p, struct leader_wait *w,
                        struct leader_fate *out, struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = fate_locked(l, p, w, out, err);
    if (st == ST_NOTFOUND) {
        leader_park_event_locked(l, w, 0);
        st = ST_OK;
    }
    leader_unlock_mu(l);
    return st;
}

/* What is prepared when a term begins. */

static void recover_part(void *arg, const struct xact *a)
{
    struct leader *l = arg;
    struct arena mem;
    struct record rec;
    struct lcommit *c;
    struct ltxn *x = xcalloc(1, sizeof *x);
    struct err err;
    enum status st;

    arena_init(&mem, 0);
    st = record_decode(a->writes, &mem, &rec, &err);
    ASSERT(st == ST_OK); /* it was when it was applied */
    ASSERT(a->state == XACT_PREPARED);
    c = lcommit_of_writes(l, RECORD_PREPARE, rec.writes, rec.n_writes);
    c->state = LCOMMIT_CHOSEN;
    c->applied = true;
    c->part = a->part;
    c->part_node.id = a->id;
    c->since = a->since;
    c->cmd.ts = a->ts;
    c->has_id = rec.alias.start != 0;
    c->node.id = rec.alias;
    c->asked_mono = leader_mono(l);
    c->width_ms = width_ms(rec.anchors);
    c->txn = x;
    x->commit = c;
    x->unlisted = true;
    x->node.id = x->owner.id = a->id;
    x->owner.age = a->id.start;
    x->owner.asked_mono = c->asked_mono;
    if (l->lease_start > a->ts && !MUTATED(silence_starts_again))
        c->asked_mono -= l->lease_start - a->ts; /* T15: the failover counts as silence */
    x->gateway = l->o.node;
    if ((rec.flags & RECORD_SCHEMA) != 0) {
        c->schema = true;
        l->schema.change = CHANGE_PROPOSED;
        l->schema.changer = a->id;
    }
    if (rec.ahead.count != 0)
        lcommit_add_spans(c, rec.ahead.id);
    if (!MUTATED(prepared_locks_forgotten)) { /* T14: nobody else was let in between */
        for (size_t i = 0; i < rec.n_writes; i++)
            lock_restore(l->locks, &x->owner, rec.writes[i].key, bytes_of(NULL, 0));
        for (size_t i = 0; i < c->mark.n_spans; i++)
            lock_restore(l->locks, &x->owner, c->mark.spans[i].first, c->mark.spans[i].last);
    }
    lock_protect(&x->owner);
    readmark_write_begin(l->marks, &c->mark);
    if (c->mark.n + c->mark.n_spans > 0)
        readmark_write_set(l->marks, &c->mark, a->ts);
    lcommit_enlist_locked(l, c);
    arena_fini(&mem);
}

void leader_part_recover_locked(struct leader *l)
{
    tablet_each_prepared(tablet_of(l), recover_part, l);
}

/* Those that nobody seems to look after. */

bool leader_has_parts(struct leader *l)
{
    return tablet_has_xacts(tablet_of(l));
}

/* Two that wait for each other, each prepared where the other one waits: the older one ends it. */
static bool hinders_locked(struct leader *l, const struct lcommit *c)
{
    return c->txn != NULL && lock_has_older_waiter(l->locks, &c->txn->owner, NULL);
}

size_t leader_silent(struct leader *l, int64_t mono_ns, size_t n_max, struct arena *mem,
                     struct leader_part *out)
{
    struct xact x;
    size_t n = 0;

    leader_lock_mu(l);
    for (struct lcommit *c = l->commits; c != NULL && n < n_max; c = c->next) {
        int64_t silent_ms = (mono_ns - c->asked_mono) / NS_PER_MS;
        bool hinders;

        if (c->kind != RECORD_PREPARE || !c->applied || c->ended || silent_ms < HINDERS_MS)
            continue;
        hinders = c->hinders || hinders_locked(l, c);
        if ((silent_ms < SILENT_MS + c->width_ms && !hinders && !c->orphaned) ||
            tablet_xact(tablet_of(l), c->part_node.id, c->part, mem, &x) != ST_OK)
            continue;
        c->asked_mono = mono_ns;
        c->orphaned = c->hinders = false;
        out[n++] = (struct leader_part){.id = x.id,
                                        .part = x.part,
                                        .since = x.since,
                                        .anchors = x.anchors,
                                        .haste = hinders ? PART_HINDERS : PART_MAY_COME};
    }
    leader_unlock_mu(l);
    return n;
}
