/*
 * A leader gives up the right part of its tablet.
 *
 * The split is a command with a timestamp above all that was promised to readers there, at a moment when no commit over several groups has a part in the
 * tablet. From the section in which it is proposed on the right part is nobody's until its own group leads: no lock, no write and no read
 * of it is answered here. Locks there are carried to the new tablet (leader_carry.c), or lost at cluster version 1.
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"

enum {
    PATIENCE_MS = 50,     /* so long others wait for a moment that suits the split */
    PART_ROUND_TRIPS = 5, /* added to that: from a PREPARE until the commit's decision is applied */
    DOUBLINGS_MAX = 4,    /* of PATIENCE_MS, for a manual split that keeps missing its moment */
    CARRIED_LOCKS_MAX = 30000
};

static struct tablet *tablet_of(const struct leader *l)
{
    return group_tablet(l->o.group);
}

/* Whoever looked at the last one may still do so: they stay until the leader is freed. */
void leader_serve_up_to_locked(struct leader *l, struct bytes at)
{
    const struct tablet_range *held = tablet_range(tablet_of(l));
    struct leader_served *s = xmalloc(sizeof *s + held->start.len + at.len);

    s->range = *held;
    s->range.end = at;
    range_own(&s->range, s + 1);
    s->before = l->all_served;
    l->all_served = s;
    atomic_store(&l->served, &s->range);
}

static enum status propose_split_locked(struct leader *l, const struct leader_cut *cut,
                                        struct err *err)
{
    struct bytes at = cut->at;
    struct record rec = {.kind = cut->stays ? RECORD_SPLIT_ASKED : RECORD_SPLIT,
                         .at = at,
                         .child = cut->child,
                         .until = TSTAMP_MAX};
    struct lcommit *c = lcommit_new(l, rec.kind, 0, 0);
    /* Read before proposing: the worker may apply the split while this thread holds l->mu. */
    struct tablet_range right = *tablet_range(tablet_of(l));
    bool carries = leader_retains_locks(l);
    tstamp promised;
    enum status st;

    ASSERT(!l->moving); /* one change of the range at a time */
    ASSERT(range_holds(tablet_range(tablet_of(l)), at));
    ASSERT((l->parts.n == 0 && l->n_firm == 0) || MUTATED(split_beside_parts)); /* T17 */
    right.start = at;
    /* First nobody is answered there any more: so all that was is in the marks. */
    leader_serve_up_to_locked(l, at);
    if (!carries && !MUTATED(split_keeps_locks)) {
        leader_wound_range_locked(l, at, leader_end_of(tablet_range(tablet_of(l))->end));
    }
    promised = readmark_highest(l->marks) + 1;
    c->cmd.alone = true;
    st = lcommit_propose_locked(l, c, &rec, promised, err);
    ASSERT(st != ST_OK || c->cmd.ts >= promised); /* T17: above every read that was served */
    l->moving = st == ST_OK;
    if (st == ST_OK) {
        if (carries && !MUTATED(split_keeps_locks))
            leader_carry_locked(l, &right, cut->child);
        atomic_store(&l->o.pause->since_mono, l->held_mono);
        atomic_store(&l->o.pause->child, cut->child);
        return ST_OK;
    }
    atomic_store(&l->served, NULL);
    lcommit_free(c);
    return st;
}

static bool has_schema_change(const struct leader *l)
{
    return l->schema.change == CHANGE_ANNOUNCED || l->schema.change == CHANGE_FROZEN;
}

/* Nobody relies on locks that a split would take away unheard: parts, votes, and a schema change that waits for leases. And nothing is here that went ahead of its commit (M16). */
static bool is_quiet(struct leader *l)
{
    return (l->parts.n == 0 && l->n_firm == 0 && !leader_has_ahead_locked(l) &&
            !has_schema_change(l)) ||
           MUTATED(split_beside_parts);
}

/* Overlapping commits leave no quiet moment unless new ones are held back for as long as one
 * takes. That is not worth it beside a large transaction or a schema change, which last longer. */
static int64_t patience_ns(const struct leader *l, unsigned n_doublings)
{
    int64_t least = (int64_t)PATIENCE_MS * NS_PER_MS;

    if (tablet_has_intents(tablet_of(l)) || has_schema_change(l))
        return least;
    return (least << n_doublings) + PART_ROUND_TRIPS * leader_rtt_ns(l);
}

static enum status find_quiet(struct leader *l, unsigned n_doublings, struct leader_wait *w,
                              struct err *err)
{
    int64_t mono = leader_mono(l);

    if (l->split_mono == 0)
        l->held_mono = mono;
    if (is_quiet(l)) {
        l->split_mono = 0;
        return ST_OK;
    }
    if (l->split_mono == 0)
        l->split_mono = mono + patience_ns(l, n_doublings);
    if (mono < l->split_mono) {
        group_hurry(l->o.group);
        leader_park_event_locked(l, w, l->split_mono);
        return ST_OK;
    }
    l->split_mono = 0;
    leader_wake_events_locked(l); /* those that waited go on */
    return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                   "the tablet stayed busy with large or distributed transactions");
}

enum status leader_find_quiet_locked(struct leader *l, struct leader_wait *w, struct err *err)
{
    return find_quiet(l, 0, w, err);
}

/* On overloaded nodes a commit takes much longer than its round trips. So a split that someone
 * waits for holds the others back twice as long after each miss. */
static enum status insist_on_quiet(struct leader *l, group_id child, struct leader_wait *w,
                                   struct err *err)
{
    enum status st;

    if (l->insisting.child != child)
        l->insisting.n_doublings = 0;
    l->insisting.child = child;
    st = find_quiet(l, l->insisting.n_doublings, w, err);
    if (st == ST_RETRY && l->insisting.n_doublings < DOUBLINGS_MAX)
        l->insisting.n_doublings++;
    return st;
}

struct lock_count {
    struct bytes from;
    size_t n;
};

static void count_locks(void *arg, struct idnode *n)
{
    struct lock_count *c = arg;

    c->n += lock_count_from(&KEYTREE_OWNER(n, struct ltxn, node)->owner, c->from);
}

/* T31: the replication worker adopts the carried locks, and meanwhile renews no lease. */
static enum status check_few_locks(struct leader *l, struct bytes at, struct err *err)
{
    struct lock_count carried = {.from = at};

    idmap_each(&l->txns, count_locks, &carried);
    if (carried.n <= CARRIED_LOCKS_MAX || !leader_retains_locks(l))
        return ST_OK;
    (void)err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                  "cannot split tablet %llu now: open transactions hold more than %d locks in it",
                  (unsigned long long)group_number(l->o.group), CARRIED_LOCKS_MAX);
    return err_hint(err, "Try again when they have ended. SHOW LOCKS lists them.");
}

/* ST_NOTFOUND: wait for an event and look again. */
static enum status split_locked(struct leader *l, const struct leader_cut *cut,
                                struct leader_wait *w, struct err *err)
{
    const struct tablet_range *held = tablet_range(tablet_of(l));
    struct bytes at = cut->at;
    group_id child = cut->child;
    enum status st;

    TRY(leader_leading_locked(l, err));
    if (held->right == child && bytes_eq(held->end, at))
        goto out; /* it is done */
    if (l->moving) {
        st = ST_NOTFOUND;
        goto out;
    }
    TRY(leader_check_range(l, at, bytes_of(NULL, 0), w, err));
    if (bytes_eq(held->start, at) && group_number(l->o.group) == child)
        goto out; /* it is done, and this is what came of it */
    if (bytes_eq(held->start, at)) {
        st = err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                     "a tablet already starts at that key");
        goto out;
    }
    if (held->generation != cut->generation && !MUTATED(split_again)) {
        st = err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "the tablet's boundaries have changed");
        goto out;
    }
    TRY(check_few_locks(l, at, err));
    if (!MUTATED(cache_split_does_not_wait) && leader_awaits_all_leases_locked(l, w))
        goto out;
    if (cut->stays)
        leader_evict_staged_locked(l);
    TRY(cut->stays ? insist_on_quiet(l, child, w, err) : find_quiet(l, 0, w, err));
    if (w->parked)
        goto out;
    TRY(propose_split_locked(l, cut, err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_split(struct leader *l, const struct leader_cut *cut, struct leader_wait *w,
                         struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = split_locked(l, cut, w, err);
    if (st == ST_NOTFOUND) {
        leader_park_event_locked(l, w, 0);
        st = ST_OK;
    }
    leader_unlock_mu(l);
    return st;
}

void leader_range_applied_locked(struct leader *l, enum record_kind kind)
{
    struct err err;

    l->moving = l->freezing = false;
    l->splitting = 0;
    atomic_store(&l->served, NULL); /* the tablet itself says so now */
    load_forget(l->load);
    l->small_mono = 0;     /* large transactions were held back for this change */
    l->no_grants_mono = 0; /* and so were read leases */
    if (kind != RECORD_SPLIT && kind != RECORD_SPLIT_ASKED)
        return;
    /* Followers hear of what is chosen with the next command: until they have applied the split nobody can lead the new group. */
    (void)!leader_start_close_locked(l, l->ts.used + 1, &err); /* or with a heartbeat */
}

bool leader_waits_for_quiet_locked(struct leader *l, struct leader_wait *w)
{
    int64_t until = l->split_mono > l->yield_mono ? l->split_mono : l->yield_mono;

    if (until == 0 || leader_mono(l) >= until)
        return false;
    leader_park_event_locked(l, w, until);
    return true;
}
