/*
 * Reads at a replica that does not lead, of what is committed now: its leader closes a timestamp, and says how far the replica must have
 * applied. Nothing is written for that, and nobody waits for a heartbeat.
 *
 * Why that is safe. The leader raises the read mark of all its keys to t, as for a scan of them, and only then looks, under its mutex, at what it has
 * chosen timestamps for: who proposes later sees the mark, and gets a timestamp above t (T5). Leaders to come begin above this lease, or above what was
 * promised in it. So whatever is ever committed here at or below t is applied at the leader, or on its way, and lies at or below the timestamp that
 * is told. Parts of other transactions may be decided for any time above the one that they were prepared at: where there are any the leader says no, and is
 * asked for the rows instead.
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "txn/range/leader_int.h"

enum { REFUSED_MS = 5 /* so long nobody asks again */ };

static tstamp last_under_way_locked(const struct leader *l)
{
    const struct tsalloc *a = &l->ts;

    for (size_t i = a->n; i-- > 0;) {
        const struct tsalloc_flight *f = &a->flight[(a->head + i) & (a->cap - 1)];

        if (!f->settled)
            return f->ts;
    }
    return 0;
}

enum status leader_point(struct leader *l, struct bytes key, tstamp t, struct leader_wait *w,
                         tstamp *out_last, struct err *err)
{
    uint64_t term = leader_term(l);
    tstamp under_way;
    bool parts;
    enum status st;

    leader_begin(w);
    TRY(leader_covers(l, term, t, err));
    txn_preempt(l->o.hand);
    readmark_raise_range(l->marks, t);
    txn_preempt(l->o.hand);
    leader_lock_mu(l);
    parts = l->parts.n > 0;
    under_way = MUTATED(closed_beside_pending) ? 0 : last_under_way_locked(l);
    leader_unlock_mu(l);
    *out_last = tablet_applied_ts(group_tablet(l->o.group));
    if (under_way > *out_last)
        *out_last = under_way;
    txn_preempt(l->o.hand);
    TRY(leader_covers(l, term, t, err));
    TRY(leader_check_range(l, key, bytes_of(NULL, 0), w, err));
    if (parts)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "distributed transactions are in progress");
    group_urge(l->o.group);
out:
    return st;
}

/* The replica's side. */

bool leader_wants_point(struct leader *l, tstamp t)
{
    bool ask;

    leader_lock_mu(l);
    if (t > l->near.wanted)
        l->near.wanted = t;
    ask = !l->near.asking && l->near.told < t;
    l->near.asking |= ask;
    leader_unlock_mu(l);
    return ask;
}

tstamp leader_take_point(struct leader *l, tstamp t, enum status st, tstamp last)
{
    tstamp wanted;

    if (st == ST_OK)
        tablet_close_at(group_tablet(l->o.group), t, last);
    leader_lock_mu(l);
    if (st == ST_OK && t > l->near.told)
        l->near.told = t;
    if (st != ST_OK) {
        l->near.refused = l->near.wanted;
        l->near.refused_mono = leader_mono(l);
    }
    wanted = st == ST_OK && l->near.wanted > l->near.told ? l->near.wanted : 0;
    l->near.asking = wanted != 0;
    leader_wake_events_locked(l);
    leader_unlock_mu(l);
    return wanted;
}

bool leader_refuses_points(struct leader *l)
{
    bool refuses;

    leader_lock_mu(l);
    refuses = l->near.refused != 0 &&
              leader_mono(l) - l->near.refused_mono < REFUSED_MS * (int64_t)NS_PER_MS;
    leader_unlock_mu(l);
    return refuses;
}

enum status leader_reached(struct leader *l, tstamp t, struct leader_wait *w, struct err *err)
{
    enum status st = ST_OK;

    leader_begin(w);
    leader_lock_mu(l);
    if (tablet_safe_ts(group_tablet(l->o.group)) >= t)
        st = ST_OK;
    else if (l->stopped || (l->near.refused >= t && l->near.told < t))
        st = err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "the replica on node %u cannot serve a strong follower read", l->o.node);
    else
        leader_park_event_locked(l, w, 0);
    leader_unlock_mu(l);
    return st;
}
