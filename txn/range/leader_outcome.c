/*
 * Outcomes of earlier commits, and the commands without writes: ABORT, which makes a missing
 * outcome final, and CLOSE, which advances the safe time.
 */
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/range/leader_int.h"

/* An outcome older than this has passed on every clock that may take part (the bound's cap is far
 * lower). */
#define OUTCOME_SETTLED_NS (10 * (int64_t)NS_PER_S)

static enum status propose_close_locked(struct leader *l, struct lcommit *c, tstamp t,
                                        struct err *err)
{
    struct record rec = {.kind = RECORD_CLOSE, .until = TSTAMP_MAX};
    enum status st = lcommit_propose_locked(l, c, &rec, t, err);

    if (st == ST_OK)
        l->closing = rec.ts;
    else
        lcommit_free(c);
    return st;
}

enum status leader_start_close_locked(struct leader *l, tstamp t, struct err *err)
{
    if (l->closing >= t)
        return ST_OK;
    return propose_close_locked(l, lcommit_new(l, RECORD_CLOSE, 0, 0), t, err);
}

bool leader_close_idle(struct leader *l)
{
    struct err err;
    enum status st;

    leader_lock_mu(l);
    st = leader_leading_locked(l, &err);
    if (st == ST_OK && l->closing == 0) {
        struct lcommit *c = lcommit_new(l, RECORD_CLOSE, 0, 0);

        c->cmd.quiet = true;
        c->urges = true; /* G7: a follower vouches only for what it is told */
        st = propose_close_locked(l, c, 0, &err);
    }
    leader_unlock_mu(l);
    return st == ST_OK;
}

static enum status bury_locked(struct leader *l, struct txn_id id, struct err *err)
{
    struct record rec = {.kind = RECORD_ABORT, .id = id, .until = TSTAMP_MAX};
    struct lcommit *c = lcommit_new(l, RECORD_ABORT, 0, 0);
    enum status st;

    c->has_id = true;
    c->node.id = id;
    st = lcommit_propose_locked(l, c, &rec, 0, err);
    if (st != ST_OK)
        lcommit_free(c);
    else
        metric_add(l->m_aborts, 1);
    return st;
}

enum status leader_passed_locked(struct leader *l, tstamp s, bool *out_passed, struct err *err)
{
    *out_passed = s <= l->agreed || tt_passed(tt_now(l->o.tt), s + OUTCOME_SETTLED_NS);
    return *out_passed ? ST_OK : leader_start_close_locked(l, s, err);
}

bool leader_is_name_of(struct txn_id name, struct txn_id id)
{
    return name.gateway == id.gateway && name.counter == id.counter && name.start >= id.start &&
           (name.start - id.start) % NS_PER_S == 0;
}

static enum status say_aborted(struct err *err)
{
    return err_abort_for(err, REASON_ID_ABORTED, "the transaction was aborted before it committed");
}

/* The transaction has its locks by now, so a later report of an abort wounds it. */
enum status leader_check_name(struct leader *l, const struct leader_ref *ref, struct err *err)
{
    struct txn_id name = {ref->name_start, ref->id.gateway, ref->id.counter};
    tstamp s;

    if (tablet_outcome(group_tablet(l->o.group), name, &s) != ST_OK || s != 0 ||
        MUTATED(aborted_id_guarded))
        return ST_OK;
    return say_aborted(err);
}

struct resolved {
    struct leader *l;
    struct txn_id name, asker;
};

/* T34: a transaction that is reported as aborted loses its locks, which outlasts the abort record.
 * One that has voted commits or fails long before that record is forgotten. One that asks about its
 * own commit attempt either ends, or retries under another id with these locks (T32). */
static void wound_if_named(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    const struct resolved *r = arg;
    struct lock_events ev;

    if (x->owner.state != LOCK_OWNER_ACTIVE || !leader_is_name_of(r->name, n->id) ||
        txn_id_eq(r->asker, n->id) || MUTATED(reported_abort_keeps_locks))
        return;
    x->resolved = true;
    lock_wound(r->l->locks, &x->owner, &ev);
    leader_publish_locked(r->l, &ev);
}

/* ST_NOTFOUND: wait for an event and look again. */
static enum status outcome_locked(struct leader *l, struct txn_id id, bool look, tstamp *out_s,
                                  struct err *err)
{
    struct tablet *tablet = group_tablet(l->o.group);
    tstamp s = 0;
    bool passed;
    enum status st;

    st = leader_leading_locked(l, err);
    if (st != ST_OK)
        return st;
    if (idmap_get(&l->flight, id) != NULL)
        return ST_NOTFOUND;
    if (tablet_outcome(tablet, id, &s) != ST_OK) {
        if (look)
            return ST_REJECT;
        if (id.start < tablet_outcome_floor(tablet))
            return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                           "the transaction is older than the retained commit records");
        if (MUTATED(outcome_without_tombstone))
            return err_set(
                err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                "could not serialize access: the leader has no record of the transaction");
        st = bury_locked(l, id, err);
        return st == ST_OK ? ST_NOTFOUND : st;
    }
    if (s == 0)
        return say_aborted(err);
    /* The answer acknowledges the commit: a majority of clocks must have passed s, whoever led
     * then. */
    st = leader_passed_locked(l, s, &passed, err);
    if (st == ST_OK && !passed)
        return ST_NOTFOUND;
    *out_s = s;
    return st;
}

enum status leader_outcome(struct leader *l, const struct leader_ref *asker, struct txn_id id,
                           struct leader_wait *w, tstamp *out_s, struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = outcome_locked(l, id, false, out_s, err);
    if (st == ST_ABORT)
        idmap_each(&l->txns, wound_if_named, &(struct resolved){l, id, asker->id});
    if (st == ST_NOTFOUND)
        leader_park_event_locked(l, w, 0);
    leader_unlock_mu(l);
    return st;
}

enum status leader_look(struct leader *l, struct txn_id id, struct leader_wait *w, tstamp *out_s,
                        struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = outcome_locked(l, id, true, out_s, err);
    if (st == ST_ABORT)
        idmap_each(&l->txns, wound_if_named, &(struct resolved){.l = l, .name = id});
    if (st == ST_NOTFOUND)
        leader_park_event_locked(l, w, 0);
    leader_unlock_mu(l);
    return st == ST_REJECT ? ST_NOTFOUND : st;
}

enum status leader_close(struct leader *l, tstamp t, struct leader_wait *w, struct err *err)
{
    enum status st = ST_OK;

    leader_begin(w);
    leader_lock_mu(l);
    if (tablet_safe_ts(group_tablet(l->o.group)) < t) {
        TRY(leader_leading_locked(l, err));
        if (tablet_applied_ts(group_tablet(l->o.group)) < t)
            TRY(leader_start_close_locked(l, t, err));
        leader_park_event_locked(l, w, 0);
    }
out:
    leader_unlock_mu(l);
    return st;
}
