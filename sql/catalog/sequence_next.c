/* nextval(): hands out the values of this node's block, and refills it. */
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/sequence_blocks_int.h"

enum {
    BUSY_NS = 50 * NS_PER_MS, /* a block that lasts no longer was too small */
    COMMITS_PER_BLOCK = 8     /* a block should last as long as this many commits */
};

static int64_t hand_out(struct block *k)
{
    ASSERT(k->left > 0);
    k->given = k->next;
    k->any = true;
    if (--k->left > 0)
        k->next += k->step;
    return k->given;
}

struct refill {
    struct block old; /* a copy; old.left > 0: keep these values if they are still valid */
    int64_t want, lease_ns;
    struct sequence_range taken; /* n is 0 if only the lease was renewed */
    int64_t n_waiting;           /* requests that are served as soon as the commit returns */
};

static bool needs_lease(const struct refill *r)
{
    return r->taken.n == 0 || r->taken.n > r->n_waiting;
}

static enum status apply_refill(struct row_change *c, struct txn_id txn, struct err *err)
{
    struct refill *r = c->arg;
    struct sequence_leases *leases = &c->state.leases;
    tstamp until = txn.start + r->lease_ns + r->lease_ns / DRIFT_PARTS;
    enum status st = ST_OK;

    r->taken.n = 0;
    if (r->old.left > 0 && r->old.generation == c->state.generation) {
        tstamp *recorded =
            sequence_took_last(&r->old, &c->state) ? &leases->taker_until : &leases->others_until;

        *recorded = until > *recorded ? until : *recorded;
        return ST_OK;
    }
    if (sequence_took_last(&r->old, &c->state))
        leases->taker_until = 0; /* that block is no longer used */
    sequence_return_unused(&r->old, c->seq->sequence, &c->state);
    TRY(sequence_take(c->seq, &c->state, r->want, &r->taken, err));
    leases->taker = txn;
    leases->taker_until = needs_lease(r) ? until : 0;
out:
    return st;
}

/* Without CACHE, a block that was used up quickly for what it cost is followed by a larger one. */
static int64_t block_size(struct block *k, const struct sequence *s)
{
    int64_t lasted = mono_now() - k->got_ns, aim = BUSY_NS + COMMITS_PER_BLOCK * k->cost_ns;

    if (s->cache > 1 || k->got_ns == 0)
        return s->cache;
    if (lasted < aim && k->size < SEQUENCE_BLOCK_MAX)
        k->size *= 2;
    else if (lasted > 4 * aim)
        k->size = k->size > 4 ? k->size / 4 : 1;
    return k->size;
}

static struct refill plan_refill(struct block *k, const struct sequence *s,
                                 const struct sequence_call *call)
{
    int64_t lease_max = SEQUENCE_LEASE_MAX_MS * (int64_t)NS_PER_MS;
    struct refill r = {.lease_ns = SEQUENCE_LEASE_MIN_MS * (int64_t)NS_PER_MS +
                                   COMMITS_PER_BLOCK * k->cost_ns};

    if (r.lease_ns > lease_max)
        r.lease_ns = lease_max;
    for (const struct request *q = k->requests; q != NULL; q = q->next)
        r.n_waiting += !q->served;
    if (k->ordered || call->uncached)
        k->left = 0;
    if (k->ordered) /* doubles within a statement */
        r.want =
            call->demand->n_taken < SEQUENCE_BLOCK_MAX ? call->demand->n_taken : SEQUENCE_BLOCK_MAX;
    else
        r.want = k->left > 0 ? s->cache : block_size(k, s);
    if (r.want < r.n_waiting)
        r.want = r.n_waiting;
    r.old = *k;
    return r;
}

/* Requests that were made before the transaction began take effect at its commit, so they need no
 * lease. Every refill therefore makes progress, however slow commits are. */
static void serve_requests(struct block *k, bool renewed)
{
    for (struct request *q = k->requests; q != NULL && k->left > 0; q = q->next) {
        if (q->served || q->called_ns > k->asked_ns || (renewed && q->uncached))
            continue;
        q->counter = hand_out(k);
        q->served = true;
    }
}

/* Takes a new block, or renews the lease of the current one. Releases the mutex meanwhile. */
static enum status refill_locked(struct sequence_blocks *b, struct block *k,
                                 const struct object *seq, const struct sequence_call *call,
                                 struct err *err)
{
    struct refill r = plan_refill(k, seq->sequence, call);
    struct row_change c = {.apply = apply_refill, .seq = seq, .arg = &r};
    enum status st;

    k->busy = true;
    k->revoked = false;
    pthread_mutex_unlock(&b->mu);
    st = sequence_change_row(b->space, &c, &call->how, err);
    pthread_mutex_lock(&b->mu);
    k->busy = false;
    pthread_cond_broadcast(&b->done);
    if (st != ST_OK || c.state.generation < k->generation) /* or setval() has overtaken it */
        return st;
    k->asked_ns = c.began_ns;
    k->expires_ns = needs_lease(&r) && !k->revoked ? c.began_ns + r.lease_ns : 0;
    k->cost_ns = mono_now() - c.began_ns;
    if (r.taken.n > 0) {
        k->generation = c.state.generation;
        k->taker = c.state.leases.taker;
        k->next = r.taken.first;
        k->left = r.taken.n;
        k->step = seq->sequence->increment;
        k->any = false;
        k->got_ns = c.began_ns + k->cost_ns;
    }
    serve_requests(k, r.taken.n == 0);
    return ST_OK;
}

/* Waits a short while for another thread's refill. */
static enum status wait_locked(struct sequence_blocks *b, const struct txn_patience *how,
                               struct err *err)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += WAIT_NS;
    until.tv_sec += until.tv_nsec / NS_PER_S;
    until.tv_nsec %= NS_PER_S;
    (void)pthread_cond_timedwait(&b->done, &b->mu, &until); /* the caller checks again either way */
    return sequence_check_cancelled(how, err);
}

static bool is_usable(const struct block *k, const struct sequence_call *call, int64_t now)
{
    if (k->busy || k->left == 0 || now >= k->expires_ns || call->uncached)
        return false;
    return !k->ordered || k->asked_ns >= call->demand->first_mono_ns;
}

/* Returns the link that points to `q`; for NULL, the one at the end of the list. */
static struct request **link_to(struct block *k, const struct request *q)
{
    struct request **link = &k->requests;

    while (*link != q)
        link = &(*link)->next;
    return link;
}

static enum status request_locked(struct sequence_blocks *b, struct block *k,
                                  const struct object *seq, const struct sequence_call *call,
                                  int64_t *out_counter, struct err *err)
{
    struct request q = {.called_ns = mono_now(), .uncached = call->uncached};
    enum status st = ST_OK;

    *link_to(k, NULL) = &q;
    while (st == ST_OK && !q.served) {
        if (is_usable(k, call, mono_now())) {
            q.counter = hand_out(k);
            break;
        }
        st = k->busy ? wait_locked(b, &call->how, err) : refill_locked(b, k, seq, call, err);
    }
    *link_to(k, &q) = q.next;
    *out_counter = q.counter;
    return st;
}

enum status sequence_next(struct sequence_blocks *b, const struct object *seq,
                          const struct sequence_call *call, int64_t *out, struct err *err)
{
    struct block *k;
    int64_t now, counter;
    enum status st = ST_OK;

    pthread_mutex_lock(&b->mu);
    now = mono_now();
    k = sequence_block_locked(b, seq);
    if (call->catalog != NULL && seq->version > k->ordered_version) {
        k->ordered = sequence_is_ordered(call->catalog, seq);
        k->ordered_version = seq->version;
    }
    if (call->demand->first_mono_ns == 0)
        call->demand->first_mono_ns = now;
    if (is_usable(k, call, now))
        counter = hand_out(k);
    else
        TRY(request_locked(b, k, seq, call, &counter, err));
    if (k->ordered)
        call->demand->n_taken++;
    *out = sequence_value(seq->sequence, counter);
out:
    pthread_mutex_unlock(&b->mu);
    return st;
}
