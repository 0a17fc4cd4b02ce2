#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"

enum {
    CAP_RENEW_MS = 1500, /* a cap that is so old: a new one is logged */
    CAP_STALE_MS = 3000, /* ... and so old: leases wait for that */
    NEAR_MS = 20,    /* a change may be so far ahead of the clock: it then waits for that to pass */
    THERE_MS = 1500, /* a gateway heard of since then will answer */
    ASK_MS = 50,     /* a silent one is asked so often */
    LAPSE_MS = 100,  /* ... and its lease looked at */
    FROZEN_MIN_MS = 400, /* bounds of the time for which a silent gateway delays all others */
    FROZEN_MAX_MS = 1500
};

/*
 * Schema leases. A grant [from, until) lets a gateway plan under version `from` for timestamps below until, which is at
 * or below a logged cap. A schema change, once it has all its locks, waits until every gateway that has a lease was just
 * heard of, or its lease has lapsed: nobody else is stopped so long. Then it freezes the grants, calls them back, waits out
 * those that are not returned, and commits at or above every `until`; applied, it is the new `from`. Commits planned
 * under another version are refused here by comparing `from`, so that those on their way need not be waited for.
 * A change that names its rows calls back only these: the grants go on for all others, until they lapse, and the next change asks for its own.
 * A new leader does not know the grants of the old one, but all lie below the cap that its log holds; unless the old one has handed them on.
 */

struct bytes leader_schema_key(void)
{
    static const uint8_t key[] = {0x00, 's'};

    return bytes_of(key, sizeof key);
}

void leader_schema_lead_locked(struct leader *l)
{
    struct tablet *tablet = group_tablet(l->o.group);

    l->schema.from = tablet_schema_from(tablet);
    l->schema.inherited = tablet_schema_cap(tablet);
    l->schema.cap = 0; /* the first lease logs a cap of this term */
    l->schema.cap_flight = false;
    l->schema.number = 0;
    l->schema.change = CHANGE_NONE;
    l->schema.narrow = false;
    l->schema.n_grants = 0;
}

/* Who names no version has a bound from its gateway, if it needs one. */
bool leader_schema_undecided_locked(const struct leader *l, const struct leader_ref *ref,
                                    const struct leader_commit *c)
{
    return l->schema.change == CHANGE_PROPOSED &&
           (!l->schema.narrow || c->schema || ref->schema_from >= 0);
}

void leader_schema_put_locked(const struct leader *l, struct buf *b)
{
    buf_put_u64(b, (uint64_t)l->schema.inherited);
    buf_put_varint(b, l->schema.n_grants);
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        buf_put_u32(b, l->schema.grants[i].gateway);
        buf_put_u64(b, (uint64_t)l->schema.grants[i].until);
    }
}

static enum status raise_cap_locked(struct leader *l, tstamp now, struct err *err)
{
    struct record rec = {
        .kind = RECORD_CAP, .until = TSTAMP_MAX, .ts_arg = now + l->o.schema_lease_ns};
    struct lcommit *c;
    enum status st;

    if (l->schema.cap_flight)
        return ST_OK;
    c = lcommit_new(l, RECORD_CAP, 0, 0);
    c->ts_arg = rec.ts_arg;
    st = lcommit_propose_locked(l, c, &rec, 0, err);
    if (st == ST_OK)
        l->schema.cap_flight = true;
    else
        lcommit_free(c);
    return st;
}

static enum status note_grant_locked(struct leader *l, node_id gateway, tstamp until,
                                     struct err *err)
{
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        struct lgrant *g = &l->schema.grants[i];

        if (g->gateway != gateway)
            continue;
        g->until = until > g->until ? until : g->until;
        g->heard_mono = leader_mono(l);
        g->mute = g->unconfirmed = false;
        g->release_fence = 0; /* T9: the pending answer does not cover this grant */
        return ST_OK;
    }
    if (l->schema.n_grants == LEADER_GATEWAYS_MAX)
        return err_set(err, ST_RETRY, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                       "more than %d gateways have requested schema leases", LEADER_GATEWAYS_MAX);
    if (l->schema.n_grants == l->schema.cap_grants) {
        l->schema.cap_grants = l->schema.cap_grants == 0 ? 8 : l->schema.cap_grants * 2;
        l->schema.grants =
            xrealloc(l->schema.grants, l->schema.cap_grants * sizeof *l->schema.grants);
    }
    l->schema.grants[l->schema.n_grants++] =
        (struct lgrant){.gateway = gateway, .until = until, .heard_mono = leader_mono(l)};
    return ST_OK;
}

void leader_schema_take_locked(struct leader *l, struct rd *r)
{
    tstamp inherited = (tstamp)rd_u64(r);
    uint64_t n = rd_varint(r);
    struct err err;

    for (; n > 0 && !r->bad; n--) {
        node_id gateway = rd_u32(r);
        tstamp until = (tstamp)rd_u64(r);

        if (!r->bad && !MUTATED(leases_not_handed_on) &&
            note_grant_locked(l, gateway, until, &err) != ST_OK)
            return; /* the cap bounds them all */
    }
    if (!r->bad)
        l->schema.inherited = inherited;
}

/* Whoever asks and does not answer would hold up each change anew. */
static bool is_mute_locked(const struct leader *l, node_id gateway, tstamp latest)
{
    for (size_t i = 0; i < l->schema.n_grants; i++)
        if (l->schema.grants[i].gateway == gateway)
            return l->schema.grants[i].mute && l->schema.grants[i].until > latest;
    return false;
}

static enum status lease_locked(struct leader *l, node_id gateway, struct leader_wait *w,
                                struct leader_lease *out, struct err *err)
{
    struct tt_interval now = tt_now(l->o.tt);
    enum status st;

    TRY(leader_leading_locked(l, err));
    if (tt_is_void(now)) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                     "the leader's clock error is unbounded");
        goto out;
    }
    if (l->schema.change >= CHANGE_FROZEN || is_mute_locked(l, gateway, now.latest)) {
        leader_park_event_locked(l, w, 0);
        goto out;
    }
    if (l->schema.cap - now.latest < l->o.schema_lease_ns - (tstamp)CAP_RENEW_MS * NS_PER_MS)
        TRY(raise_cap_locked(l, now.latest, err));
    if (l->schema.cap - now.latest < l->o.schema_lease_ns - (tstamp)CAP_STALE_MS * NS_PER_MS) {
        leader_park_event_locked(l, w, 0);
        goto out;
    }
    TRY(note_grant_locked(l, gateway, l->schema.cap, err));
    *out = (struct leader_lease){.from = l->schema.from,
                                 .until = l->schema.cap,
                                 .term = atomic_load(&l->term),
                                 .number = ++l->schema.number};
    if (l->schema.change == CHANGE_ANNOUNCED)
        leader_wake_events_locked(l); /* the change may have been waiting for this gateway */
out:
    return st;
}

enum status leader_schema_lease(struct leader *l, node_id gateway, struct leader_wait *w,
                                struct leader_lease *out, struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = lease_locked(l, gateway, w, out, err);
    leader_unlock_mu(l);
    return st;
}

void leader_schema_applied_locked(struct leader *l, const struct lcommit *c)
{
    if (c->kind == RECORD_CAP) {
        l->schema.cap_flight = false;
        if (c->ts_arg > l->schema.cap)
            l->schema.cap = c->ts_arg;
    }
    if (c->schema && c->kind == RECORD_COMMIT)
        leader_schema_changed_locked(l, c->cmd.ts);
}

static void forget_recalls_locked(struct leader *l)
{
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        l->schema.grants[i].recalled = 0;
        l->schema.grants[i].returned = false;
    }
}

/* Leases are given again. */
static void thaw_locked(struct leader *l, int to)
{
    l->schema.change = to;
    forget_recalls_locked(l);
    leader_wake_events_locked(l);
}

void leader_schema_changed_locked(struct leader *l, tstamp s)
{
    size_t n = 0;

    ASSERT(l->schema.change == CHANGE_PROPOSED && s > l->schema.from); /* T8 */
    l->schema.from = s;
    l->schema.change = CHANGE_NONE;
    /* What reaches beyond the change is the rest of a lease. The leader before may have prepared it: which rows it was about is not known here. */
    for (size_t i = 0; i < l->schema.n_grants; i++)
        if (l->schema.grants[i].until > s && !MUTATED(rest_forgotten))
            l->schema.grants[n++] = l->schema.grants[i];
    l->schema.n_grants = n;
    forget_recalls_locked(l);
}

void leader_schema_dropped_locked(struct leader *l, struct txn_id id)
{
    if (l->schema.change != CHANGE_NONE && txn_id_eq(l->schema.changer, id))
        thaw_locked(l, CHANGE_NONE);
}

/* The change that is under way gets a timestamp at or above it. */
static tstamp reach_of(const struct lgrant *g)
{
    return g->returned ? g->bound : g->until;
}

void leader_release_lease(struct leader *l, node_id gateway)
{
    uint64_t term, fence;

    leader_lock_mu(l);
    term = atomic_load(&l->term);
    /* A schema change uses number + 1, so skip it: the answer to that may cover only some rows. */
    fence = l->schema.number += 2;
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        struct lgrant *g = &l->schema.grants[i];

        if (g->gateway != gateway)
            continue;
        if (g->release_fence == 0)
            g->release_fence = fence;
        fence = g->release_fence;
    }
    leader_unlock_mu(l);
    if (term != 0)
        l->o.recall(l->o.recall_arg, gateway, term, fence, NULL);
}

/* The gateway has returned all of its leases, and has been granted none since. */
static void note_release_locked(struct leader *l, struct lgrant *g, tstamp bound)
{
    if (bound + 1 < g->until)
        g->until = bound + 1;
    if (g->until < g->bound)
        g->bound = g->until;
    leader_wake_events_locked(l);
}

void leader_returned(struct leader *l, node_id gateway, uint64_t term, uint64_t fence, tstamp bound)
{
    leader_lock_mu(l);
    for (size_t i = 0; i < l->schema.n_grants && atomic_load(&l->term) == term; i++) {
        struct lgrant *g = &l->schema.grants[i];

        if (g->gateway != gateway)
            continue;
        g->heard_mono = leader_mono(l);
        g->mute = g->unconfirmed = false;
        if (l->schema.change == CHANGE_FROZEN && fence != 0 && g->recalled == fence) {
            g->bound = bound + 1 < reach_of(g) ? bound + 1 : reach_of(g);
            g->returned = true;
            if (!l->schema.narrow)
                g->until = g->bound;
        }
        if (fence != 0 && fence == g->release_fence)
            note_release_locked(l, g, bound);
        if (fence == 0 || l->schema.change == CHANGE_FROZEN || l->schema.change == CHANGE_ANNOUNCED)
            leader_wake_events_locked(l);
    }
    leader_unlock_mu(l);
}

/* The next gateway to be asked whether it is there. 0: none; then w is parked if anybody is missing. */
static node_id next_missing_locked(struct leader *l, tstamp since, struct leader_wait *w)
{
    struct tt_interval now = tt_now(l->o.tt);
    int64_t mono = leader_mono(l), since_mono;
    bool missing;

    if (tt_is_void(now))
        return 0;
    since_mono = mono - (now.latest - since);
    missing = l->schema.inherited > now.latest;
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        struct lgrant *g = &l->schema.grants[i];

        if (g->until <= now.latest || g->heard_mono >= since_mono)
            continue;
        missing = true;
        if (g->asked_mono < since_mono || mono - g->asked_mono >= ASK_MS * NS_PER_MS) {
            g->asked_mono = mono;
            return g->gateway;
        }
    }
    if (missing)
        leader_park_event_locked(l, w, mono + LAPSE_MS * NS_PER_MS);
    return 0;
}

enum status leader_await_gateways(struct leader *l, tstamp since, struct leader_wait *w,
                                  struct err *err)
{
    leader_begin(w);
    for (;;) {
        node_id gateway;
        uint64_t term;
        enum status st;

        leader_lock_mu(l);
        st = leader_leading_locked(l, err);
        term = atomic_load(&l->term);
        gateway = st == ST_OK ? next_missing_locked(l, since, w) : 0;
        leader_unlock_mu(l);
        if (gateway == 0)
            return st;
        l->o.recall(l->o.recall_arg, gateway, term, 0, NULL); /* it may answer at once */
    }
}

/* Will it answer, or is its lease of no matter any more? */
static bool is_there(const struct lgrant *g, tstamp latest, int64_t mono)
{
    return g->until <= latest ||
           (!g->mute && !g->unconfirmed && mono - g->heard_mono < THERE_MS * NS_PER_MS);
}

/* The next gateway to be asked: for its leases, or whether it is there. 0: none. */
static node_id next_asked_locked(struct leader *l, uint64_t *out_fence)
{
    struct tt_interval now = tt_now(l->o.tt);
    int64_t mono = leader_mono(l);

    for (size_t i = 0; i < l->schema.n_grants; i++) {
        struct lgrant *g = &l->schema.grants[i];

        if (l->schema.change == CHANGE_FROZEN && g->recalled == 0) {
            *out_fence = g->recalled = l->schema.number + 1;
            return g->gateway;
        }
        if (l->schema.change == CHANGE_ANNOUNCED && !is_there(g, now.latest, mono) &&
            (g->asked_mono == 0 || mono - g->asked_mono >= ASK_MS * NS_PER_MS)) {
            *out_fence = 0;
            g->asked_mono = mono;
            return g->gateway;
        }
    }
    return 0;
}

static void ask_all(struct leader *l, uint64_t term)
{
    for (;;) {
        struct schema_scope rows;
        uint64_t fence = 0;
        node_id gateway;
        bool narrow;

        leader_lock_mu(l);
        gateway = next_asked_locked(l, &fence);
        narrow = l->schema.narrow && fence != 0;
        rows = l->schema.scope;
        leader_unlock_mu(l);
        if (gateway == 0)
            return;
        /* It may answer at once: no lock is held. */
        l->o.recall(l->o.recall_arg, gateway, term, fence, narrow ? &rows : NULL);
    }
}

static bool all_there_locked(const struct leader *l)
{
    struct tt_interval now = tt_now(l->o.tt);
    int64_t mono = leader_mono(l);

    /* A timestamp far ahead would hold up every commit behind it: wait until it is near instead. */
    if (tt_is_void(now) || l->schema.inherited > now.latest)
        return false;
    for (size_t i = 0; i < l->schema.n_grants; i++)
        if (!is_there(&l->schema.grants[i], now.latest, mono))
            return false;
    return true;
}

/* Each gateway has to answer once more before the leases are called back: one that has just fallen silent would make all others wait. */
static void announce_locked(struct leader *l)
{
    l->schema.announced_mono = leader_mono(l);
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        l->schema.grants[i].unconfirmed = true;
        l->schema.grants[i].asked_mono = 0;
    }
}

/* The answers to the announcement took a round trip, so those to the revocation get three. After a
 * timeout, the next attempt therefore waits longer. */
static int64_t thaw_time_locked(const struct leader *l)
{
    int64_t mono = leader_mono(l), longest = FROZEN_MAX_MS * NS_PER_MS;
    int64_t wait = FROZEN_MIN_MS * NS_PER_MS + 3 * (mono - l->schema.announced_mono);

    return mono + (wait < longest ? wait : longest);
}

static enum status change_locked(struct leader *l, struct leader_ref *ref,
                                 const struct schema_scope *rows, struct err *err)
{
    struct ltxn *x;
    enum status st;

    TRY(leader_find_locked(l, ref, &x, err));
    if (!lock_holds(l->locks, &x->owner, leader_schema_key(), bytes_of(NULL, 0), LOCK_EXCLUSIVE)) {
        st = err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "the schema change does not hold the schema lock");
        goto out;
    }
    if (x->owner.waiting != NULL) { /* of an operation that its gateway has given up */
        st = err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: another operation of the transaction is in progress");
        goto out;
    }
    if (l->schema.change <= CHANGE_ANNOUNCED) { /* of an earlier one this has taken the lock away */
        if (l->schema.change == CHANGE_NONE || !txn_id_eq(l->schema.changer, ref->id))
            announce_locked(l);
        l->schema.change = CHANGE_ANNOUNCED;
        l->schema.changer = ref->id;
    }
    ASSERT(txn_id_eq(l->schema.changer, ref->id)); /* T8: the lock on the schema sees to that */
    if (l->schema.change == CHANGE_ANNOUNCED && all_there_locked(l)) {
        /* It has all its locks, and all others wait for it from here on. */
        if (x->owner.state == LOCK_OWNER_ACTIVE && !MUTATED(wounded_on_its_way))
            lock_protect(&x->owner);
        l->schema.change = CHANGE_FROZEN;
        l->schema.thaw_mono = thaw_time_locked(l);
        l->schema.narrow = rows != NULL;
        if (rows != NULL)
            l->schema.scope = *rows;
        l->schema
            .number++; /* a fence of its own: a late answer to an earlier recall was about other rows */
    }
out:
    return st;
}

/* Somebody has died between two questions: the change starts anew, and waits for that lease while all others go on. */
static void give_up_mute_locked(struct leader *l, tstamp latest)
{
    bool any = false;

    if (leader_mono(l) < l->schema.thaw_mono)
        return;
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        struct lgrant *g = &l->schema.grants[i];

        if (!g->returned && g->until > latest)
            any = g->mute = true;
    }
    if (any)
        thaw_locked(l, CHANGE_ANNOUNCED);
}

enum status leader_schema_freeze(struct leader *l, struct leader_ref *ref,
                                 const struct schema_scope *rows, struct leader_wait *w,
                                 tstamp *out_at_least, struct err *err)
{
    struct tt_interval now;
    enum status st;

    if (leader_awaits_catalog_leases(l, w))
        return ST_OK;
    for (int i = 0; i < 3; i++) { /* this node's own gateway answers each question at once */
        leader_lock_mu(l);
        st = change_locked(l, ref, rows, err);
        leader_unlock_mu(l);
        if (st != ST_OK)
            return st;
        ask_all(l, ref->term);
    }
    leader_lock_mu(l);
    now = tt_now(l->o.tt);
    *out_at_least = l->schema.inherited;
    w->parked = tt_is_void(now) || l->schema.change == CHANGE_ANNOUNCED;
    for (size_t i = 0; i < l->schema.n_grants; i++) {
        const struct lgrant *g = &l->schema.grants[i];

        /* What was returned may still be some time ahead: of commits on their way to other tablets. */
        if (reach_of(g) > now.latest + (g->returned ? (tstamp)NEAR_MS * NS_PER_MS : 0))
            w->parked = true;
        if (reach_of(g) > *out_at_least)
            *out_at_least = reach_of(g);
    }
    if (MUTATED(schema_leases_not_awaited)) {
        w->parked = false;
        *out_at_least = 0;
    }
    if (w->parked) {
        if (l->schema.change == CHANGE_FROZEN)
            give_up_mute_locked(l, now.latest);
        leader_park_event_locked(l, w, 0);
    }
    leader_unlock_mu(l);
    return st;
}
