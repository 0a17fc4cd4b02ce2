#include "txn/cache/lease_request.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"

enum { EXTRA_SLICES_MAX = 8 }; /* that one request reads to find newer versions */

struct grant {
    const struct request *rq;
    struct key_span spans[CACHE_SPANS_MAX]; /* cut to the tablet */
    size_t n_spans;
    uint64_t holder, serial; /* of the lease, once it is entered */
    int64_t duration_ns;
};

static bool is_catalog(const struct grant *g)
{
    return g->rq->n_spans == 0;
}

static enum status cut_spans_locked(struct leader *l, struct grant *g, struct answer *a,
                                    struct leader_wait *w, struct err *err)
{
    const struct tablet_range *range = leader_range(l);
    const struct request *rq = g->rq;
    size_t n = 0;

    a->done = true;
    if (is_catalog(g)) {
        g->spans[g->n_spans++] = key_span_single(a->mem, leader_schema_key());
        return l->has_catalog ? ST_OK : leader_moved(l, w, err);
    }
    ASSERT(rq->n_spans <= CACHE_SPANS_MAX);
    for (; n < rq->n_spans && range_holds(range, rq->spans[n].start); n++) {
        g->spans[n] = rq->spans[n];
        if (key_end_below(range->end, g->spans[n].end)) {
            g->spans[n].end = range->end;
            a->done = false;
        }
    }
    g->n_spans = n;
    a->done = a->done && n == rq->n_spans;
    a->resume = arena_copy(a->mem, range->end);
    return n > 0 ? ST_OK : leader_moved(l, w, err);
}

/* Tells whether a transaction holds or awaits an exclusive lock there, so that new leases would
 * starve it. */
static bool has_writer_locked(struct leader *l, const struct key_span *s)
{
    struct lock_owner youngest = {.age = TSTAMP_MAX};

    if (MUTATED(cache_grant_beside_writer))
        return false;
    return !lock_is_free(l->locks, &youngest, s->start,
                         key_span_is_single(*s) ? bytes_of(NULL, 0) : s->end, LOCK_SHARED);
}

static bool has_pending_write(struct leader *l, const struct key_span *s)
{
    if (MUTATED(cache_grant_ignores_pending))
        return false;
    return key_span_is_single(*s)
               ? readmark_blocked(l->marks, s->start, TSTAMP_MAX, NULL)
               : readmark_blocked_range(l->marks, s->start, s->end, TSTAMP_MAX, NULL);
}

struct overlap {
    struct leader *l;
    const struct grant *g;
    bool found;
};

static void compare_batch(void *arg, struct bytes first, struct bytes last)
{
    struct overlap *o = arg;

    for (size_t i = 0; i < o->g->n_spans && !o->found; i++)
        o->found =
            bytes_cmp(o->g->spans[i].start, last) <= 0 && key_before_end(first, o->g->spans[i].end);
}

static void compare_intents(void *arg, struct idnode *n)
{
    const struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct overlap *o = arg;

    if (x->ahead != 0)
        tablet_intents_spans(group_tablet(o->l->o.group),
                             leader_ahead_id(&(struct leader_ref){.hold = x->hold}, x->ahead),
                             compare_batch, o);
}

/* RL4: a PREPARE with intents must find no lease to wait for, because it is not retried. The span
 * of a batch is known only once that is applied. */
static bool may_overlap_intents_locked(struct leader *l, const struct grant *g)
{
    struct overlap o = {l, g, false};

    if (is_catalog(g) || MUTATED(cache_grant_among_intents))
        return false;
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (c->kind == RECORD_INTENTS && !c->ended)
            return true;
    if (tablet_has_intents(group_tablet(l->o.group)))
        idmap_each(&l->txns, compare_intents, &o);
    return o.found;
}

static bool may_grant_locked(struct leader *l, const struct grant *g)
{
    if (leader_mono(l) < l->no_grants_mono ||
        !leases_have_room(l->o.lease_metrics, &g->rq->lease.cache))
        return false;
    if (is_catalog(g) && (l->schema.change != CHANGE_NONE || l->schema.from != g->rq->t) &&
        !MUTATED(cache_grant_ignores_catalog))
        return false;
    for (size_t i = 0; i < g->n_spans; i++)
        if (has_writer_locked(l, &g->spans[i]) || has_pending_write(l, &g->spans[i]))
            return false;
    return !may_overlap_intents_locked(l, g);
}

static void enter_locked(struct leader *l, struct grant *g)
{
    const struct lease_request *wanted = &g->rq->lease;
    struct lease_holder *h;

    if (l->leases == NULL) {
        l->leases = lease_table_new(l->o.lease_metrics);
    }
    h = leases_open_holder(l->leases, &wanted->cache, wanted->duration_ns);
    if (h == NULL) {
        uint64_t number = ++l->last_hold; /* RL3: no leader of the tablet issues it again */

        if (MUTATED(cache_holder_reused) &&
            leases_find_holder(l->leases, &wanted->cache, (uint64_t)wanted->duration_ns) == NULL)
            number = (uint64_t)wanted->duration_ns;
        h = leases_add_holder(l->leases, &wanted->cache, number, wanted->duration_ns);
        h->gateway = wanted->gateway;
    }
    g->holder = h->number;
    g->duration_ns = leader_extend_holder_locked(l, h);
    g->serial = leases_add(l->leases, h, wanted->id, g->spans, g->n_spans);
}

/* Removes only this request's lease: an earlier copy of the request may have been granted. */
static void withdraw(struct leader *l, const struct grant *g)
{
    struct lease_holder *h;

    leader_lock_mu(l);
    h = l->leases == NULL ? NULL : leases_find_holder(l->leases, &g->rq->lease.cache, g->holder);
    if (h != NULL && leases_remove(l->leases, h, g->rq->lease.id, g->serial))
        leader_wake_events_locked(l);
    leader_unlock_mu(l);
}

/* Tells whether the spans surely have no version above t. */
static bool is_unchanged(struct leader *l, const struct grant *g, struct arena *mem)
{
    int slices_left = (int)g->n_spans + EXTRA_SLICES_MAX;
    tstamp t = g->rq->t;

    if (is_catalog(g) || tablet_applied_ts(group_tablet(l->o.group)) <= t ||
        MUTATED(cache_grant_ignores_versions))
        return true;
    for (size_t i = 0; i < g->n_spans; i++) {
        const struct key_span *span = &g->spans[i];
        struct key_span rest = *span;
        struct bytes resume;
        struct err why;
        tstamp newest;

        do {
            if (slices_left-- == 0 ||
                leader_newest_in(l, &rest, mem, &newest, &resume, &why) != ST_OK || newest > t)
                return false;
            rest.start = resume;
        } while (resume.len > 0);
        if (!group_keeps(l->o.group, t, span->start, span->end))
            return false; /* a deletion may have been garbage-collected */
    }
    return true;
}

/* RL2: a write that is proposed before the critical section is pending in it, or has been applied.
 * One that is proposed after it finds the lease. */
enum status request_run_cache_lease(struct leader *l, const struct request *rq, struct answer *a,
                                    struct leader_wait *w, struct err *err)
{
    const bool enters_last = MUTATED(cache_lease_entered_last);
    struct grant g = {.rq = rq};
    bool granted;
    enum status st;

    leader_lock_mu(l);
    st = leader_leading_locked(l, err);
    if (st == ST_OK)
        st = cut_spans_locked(l, &g, a, w, err);
    granted = st == ST_OK && may_grant_locked(l, &g);
    if (granted && !enters_last)
        enter_locked(l, &g);
    leader_unlock_mu(l);
    if (st != ST_OK)
        return st;
    granted = granted && is_unchanged(l, &g, a->mem);
    txn_preempt(l->o.hand);
    if (granted && enters_last) {
        leader_lock_mu(l);
        enter_locked(l, &g);
        leader_unlock_mu(l);
    }
    if (!granted && g.serial != 0)
        withdraw(l, &g);
    metric_add(granted ? l->o.lease_metrics->grants : l->o.lease_metrics->refusals, 1);
    a->value = bytes_str(
        !granted ? ""
                 : arena_printf(a->mem, "%c %u %" PRIu64 " %" PRIu64 " %" PRId64 ";", CACHE_GRANT,
                                l->o.node, group_number(l->o.group), g.holder, g.duration_ns));
    return ST_OK;
}
