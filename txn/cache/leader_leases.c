#include "txn/cache/leader_leases.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/frame.h"
#include "base/mutant.h"
#include "base/reason.h"

enum {
    /* Grants stay suspended for so long after the last lease ends, so that an operation which has
     * given up waiting succeeds when it is retried. */
    SUSPENSION_MS = 1000,
    FORCED_PATIENCE_MS = 100, /* of a transfer that cannot wait for the leases to expire */
    FREEZE_PATIENCE_MS = 300  /* a merge has about a second in all */
};

int64_t leader_extend_holder_locked(struct leader *l, struct lease_holder *h)
{
    tstamp limit = group_lease_end(l->o.group, atomic_load(&l->term));

    return leases_extend(h, leader_lease_clock(l),
                         MUTATED(cache_beyond_paxos_lease) ? TSTAMP_MAX : limit);
}

static void put_holder(const struct leader *l, enum cache_record kind, const struct lease_holder *h,
                       struct buf *out)
{
    buf_printf(out, "%c %u %" PRIu64 " %" PRIu64, (char)kind, l->o.node, group_number(l->o.group),
               h->number);
}

/* A lost notification only costs time: the next renewal repeats it (RL5). */
static void notify_caches_locked(struct leader *l)
{
    struct buf text = {0};

    for (struct lease_holder *h; (h = leases_next_news(l->leases)) != NULL;) {
        buf_reset(&text);
        put_holder(l, h->revoked ? CACHE_ENDED : CACHE_REVOKED, h, &text);
        if (!h->revoked)
            leases_put_revoked(h, &text);
        buf_put_u8(&text, ';');
        l->o.notify_cache(l->o.recall_arg, h->gateway, &h->cache, buf_bytes(&text));
    }
    buf_fini(&text);
}

static void free_if_empty_locked(struct leader *l)
{
    if (l->leases->holders.n > 0)
        return;
    lease_table_free(l->leases);
    l->leases = NULL;
}

static void suspend_grants_locked(struct leader *l, int64_t from_mono)
{
    int64_t until = from_mono + SUSPENSION_MS * (int64_t)NS_PER_MS;

    if (l->no_grants_mono < until)
        l->no_grants_mono = until;
}

/* Writers. */

/* Returns the end of the wait; 0 if there is none. */
static int64_t revoke_keys_locked(struct leader *l, const struct lcommit *c)
{
    struct lease_clock clock = leader_lease_clock(l);
    int64_t until = 0;

    for (size_t i = 0; i < c->mark.n; i++)
        leases_revoke(l->leases, c->keys[i].node.key, c->keys[i].node.key, clock, &until);
    for (size_t i = 0; i < c->mark.n_spans && !MUTATED(cache_ignores_intents); i++)
        leases_revoke(l->leases, c->mark.spans[i].first, c->mark.spans[i].last, clock, &until);
    notify_caches_locked(l);
    return until;
}

/* Parks the writer until `until`, or notes that its wait is over if that is 0. */
static bool park_writer_locked(struct leader *l, struct ltxn *x, int64_t until, bool has_spans,
                               struct leader_wait *w)
{
    if (until == 0) {
        if (x->lease_wait_mono == 0)
            return false;
        hist_add(l->o.lease_metrics->wait_ns, leader_mono(l) - x->lease_wait_mono);
        x->lease_wait_mono = 0;
        if (has_spans)
            l->no_grants_mono = 0;
        return false;
    }
    if (x->lease_wait_mono == 0)
        x->lease_wait_mono = leader_mono(l);
    /* Locks keep new leases off the written keys, but not off the other keys within a span. */
    if (has_spans)
        suspend_grants_locked(l, until);
    leader_park_event_locked(l, w, until);
    return true;
}

bool leader_revoke_for_write_locked(struct leader *l, struct ltxn *x, const struct lcommit *c,
                                    struct leader_wait *w)
{
    bool skips = (c->kind == RECORD_PREPARE && MUTATED(cache_prepare_does_not_wait)) ||
                 (c->kind == RECORD_COMMIT && MUTATED(cache_commit_does_not_wait));
    int64_t until = l->leases == NULL || skips ? 0 : revoke_keys_locked(l, c);

    return park_writer_locked(l, x, until, c->mark.n_spans > 0, w);
}

bool leader_batch_awaits_leases_locked(struct leader *l, struct ltxn *x,
                                       const struct leader_commit *batch, struct leader_wait *w)
{
    int64_t until = 0;
    uint32_t name;

    if (l->leases != NULL && !MUTATED(cache_ignores_intents)) {
        leases_revoke(l->leases, batch->writes[0].key, batch->writes[batch->n_writes - 1].key,
                      leader_lease_clock(l), &until);
        notify_caches_locked(l);
    }
    if (until == 0 && x->lease_wait_mono == 0)
        return false;
    /* Batches are pipelined: one that passes does not end the wait of another. */
    name = crc32c(0, batch->writes[0].key.ptr, batch->writes[0].key.len);
    if (until == 0 && name != x->lease_wait_batch)
        return false;
    x->lease_wait_batch = name;
    return park_writer_locked(l, x, until, true, w);
}

void leader_await_leases_on(struct leader *l, const struct mvcc_item *items, size_t n,
                            struct leader_wait *w)
{
    int64_t until = 0;

    leader_lock_mu(l);
    if (l->leases != NULL) {
        struct lease_clock clock = leader_lease_clock(l);

        for (size_t i = 0; i < n; i++)
            leases_revoke(l->leases, items[i].key, items[i].key, clock, &until);
        notify_caches_locked(l);
    }
    if (until != 0)
        leader_park_event_locked(l, w, until);
    leader_unlock_mu(l);
}

bool leader_awaits_catalog_leases(struct leader *l, struct leader_wait *w)
{
    if (!MUTATED(cache_schema_does_not_wait))
        leader_await_leases_on(l, &(struct mvcc_item){.key = leader_schema_key()}, 1, w);
    return w->parked;
}

/* Changes of ownership. */

/* Returns the end of the wait; 0 if no lease is left. */
static int64_t revoke_all_locked(struct leader *l)
{
    struct lease_clock clock;
    int64_t until = 0;

    if (l->leases == NULL)
        return 0;
    clock = leader_lease_clock(l);
    leases_revoke_all(l->leases, clock, &until);
    notify_caches_locked(l);
    suspend_grants_locked(l, until != 0 ? until : clock.mono_ns);
    free_if_empty_locked(l);
    ASSERT((until == 0) == (l->leases == NULL));
    return until;
}

bool leader_awaits_all_leases_locked(struct leader *l, struct leader_wait *w)
{
    int64_t until = revoke_all_locked(l);

    if (until != 0)
        leader_park_event_locked(l, w, until);
    return until != 0;
}

enum status leader_freeze_awaits_leases_locked(struct leader *l, struct leader_wait *w,
                                               struct err *err)
{
    int64_t until = MUTATED(cache_freeze_does_not_wait) ? 0 : revoke_all_locked(l);

    if (until != 0 && l->leases_patience_mono == 0)
        l->leases_patience_mono = leader_mono(l) + FREEZE_PATIENCE_MS * (int64_t)NS_PER_MS;
    if (until != 0 && leader_mono(l) < l->leases_patience_mono) {
        leader_park_event_locked(l, w,
                                 until < l->leases_patience_mono ? until : l->leases_patience_mono);
        return ST_OK;
    }
    l->leases_patience_mono = 0;
    if (until == 0)
        return ST_OK;
    return err_set_for(
        err, REASON_MERGE_BLOCKED, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
        "cannot merge the tablets now: client caches hold read leases on one of them");
}

bool leader_transfer_awaits_leases_locked(struct leader *l, enum yield_need need)
{
    if (MUTATED(cache_transfer_does_not_wait) || revoke_all_locked(l) == 0)
        return false;
    if (need == YIELD_OPTIONAL)
        return true;
    /* The next leader waits for the rest: see leader_leases_end_locked(). */
    if (l->leases_patience_mono == 0)
        l->leases_patience_mono = leader_mono(l) + FORCED_PATIENCE_MS * (int64_t)NS_PER_MS;
    return leader_mono(l) < l->leases_patience_mono;
}

tstamp leader_leases_end_locked(const struct leader *l)
{
    tstamp end = l->leases == NULL ? 0 : leases_end(l->leases);

    if (MUTATED(cache_transfer_does_not_wait))
        return 0;
    return end > l->leases_end ? end : l->leases_end;
}

void leader_expire_leases_locked(struct leader *l)
{
    if (l->leases == NULL)
        return;
    leases_expire(l->leases, leader_lease_clock(l));
    free_if_empty_locked(l);
}

void leader_end_leases_locked(struct leader *l)
{
    l->leases_end = leader_leases_end_locked(l);
    lease_table_free(l->leases);
    l->leases = NULL;
    l->no_grants_mono = l->leases_patience_mono = 0;
}

/* Messages of caches. */

/* RL5: the answer lists the revocations of the critical section that extends the holder. */
static bool renew_locked(struct leader *l, struct lease_holder *h, struct holder_record *r,
                         struct buf *answer)
{
    struct err why;
    uint64_t token;

    h->gateway = r->gateway;
    if (h->revoked || leader_leading_locked(l, &why) != ST_OK)
        return false;
    if (!cache_read_number(&r->rest, &token))
        return true;
    put_holder(l, CACHE_EXTENDED, h, answer);
    buf_printf(answer, " %" PRIu64 " %" PRId64, token, leader_extend_holder_locked(l, h));
    if (!MUTATED(cache_renewal_omits_revoked))
        leases_put_revoked(h, answer);
    buf_put_u8(answer, ';');
    return true;
}

static void release_locked(struct leader *l, struct lease_holder *h, struct holder_record *r)
{
    bool awaited = false;
    uint64_t id;

    /* A holder that still takes grants may have some that the cache did not know of yet. */
    if (r->kind == CACHE_CLOSED || (r->kind == CACHE_END_SEEN && h->revoked)) {
        leases_drop_holder(l->leases, h);
        free_if_empty_locked(l);
        awaited = true;
    }
    while (r->kind == CACHE_DROPPED && cache_read_number(&r->rest, &id))
        awaited |= leases_remove(l->leases, h, id, 0);
    if (awaited)
        leader_wake_events_locked(l);
}

bool leader_take_holder_record(struct leader *l, struct holder_record *r, struct buf *answer)
{
    struct lease_holder *h;
    bool known = r->kind != CACHE_RENEW;

    leader_lock_mu(l);
    h = l->leases == NULL ? NULL : leases_find_holder(l->leases, r->cache, r->number);
    if (h != NULL && r->kind == CACHE_RENEW)
        known = renew_locked(l, h, r, answer);
    else if (h != NULL)
        release_locked(l, h, r);
    leader_unlock_mu(l);
    return known;
}
