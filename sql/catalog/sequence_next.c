/* nextval(): hands out the values of this node's block, refills it, and lends to other nodes. */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/sequence_blocks_int.h"

enum {
    BUSY_NS = 50 * NS_PER_MS, /* a block that lasts no longer was too small */
    SLOW_NS = 20 * NS_PER_MS, /* a loan that takes longer is worth larger gaps */
    SLOW_LOAN_GROWTH = 16,    /* the factor by which such loans grow */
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
    struct sequence_blocks *blocks;
    const struct txn_patience *how;
    struct block old; /* a copy; old.left > 0: keep these values if they are still valid */
    int64_t want, lease_ns;
    struct sequence_range taken; /* n is 0 if only the lease was renewed */
    int64_t n_waiting;           /* requests that are served as soon as the commit returns */
    uint32_t n_to_borrow;
    struct sequence_loan loan; /* if it has values, nothing was committed */
    node_id lender;
};

static bool needs_lease(const struct refill *r)
{
    return r->taken.n == 0 || r->taken.n > r->n_waiting;
}

/* A rejoin replaces the row by one that knows nothing of this block. It changes the catalog's
 * version, so after any such change the row must show that the block is still its own. */
static bool may_have_rejoined(const struct block *k, const struct sequence_schema *schema)
{
    return schema != NULL && schema->version > k->schema_version;
}

static bool can_renew(const struct block *k, const struct row_change *c)
{
    return k->left > 0 && k->generation == c->state.generation &&
           ((!k->ordered && !may_have_rejoined(k, c->schema)) || sequence_took_last(k, &c->state));
}

static enum status apply_refill(struct row_change *c, struct txn_id txn, struct err *err)
{
    struct refill *r = c->arg;
    struct sequence_leases *leases = &c->state.leases;
    tstamp until = txn.start + r->lease_ns + r->lease_ns / DRIFT_PARTS;
    enum status st = ST_OK;

    r->taken.n = 0;
    if (r->old.ordered) {
        r->lender = leases->taker.gateway;
        TRY(sequence_ask_holder(r->blocks, c, r->n_to_borrow, r->how, &r->loan, err));
        c->skip = r->loan.values.n > 0;
        if (c->skip)
            return ST_OK;
    }
    if (can_renew(&r->old, c)) {
        tstamp *recorded =
            sequence_took_last(&r->old, &c->state) ? &leases->taker_until : &leases->others_until;

        *recorded = until > *recorded ? until : *recorded;
        return ST_OK;
    }
    sequence_drop_lease(&r->old, &c->state);
    sequence_return_unused(&r->old, c->seq->sequence, &c->state);
    TRY(sequence_take(c->seq, &c->state, r->want, &r->taken, err));
    leases->taker = txn;
    leases->taker_until = needs_lease(r) ? until : 0;
out:
    return st;
}

static int64_t grown(int64_t size, int64_t factor)
{
    return size < SEQUENCE_BLOCK_MAX / factor ? size * factor : SEQUENCE_BLOCK_MAX;
}

/* Without CACHE, a block that was used up quickly for what it cost is followed by a larger one. */
static int64_t block_size(struct block *k, const struct sequence *s)
{
    int64_t lasted = mono_now() - k->got_ns, aim = BUSY_NS + COMMITS_PER_BLOCK * k->cost_ns;

    if (s->cache > 1 || k->got_ns == 0)
        return s->cache;
    if (lasted < aim)
        k->size = grown(k->size, 2);
    else if (lasted > 4 * aim)
        k->size = k->size > 4 ? k->size / 4 : 1;
    return k->size;
}

/* What a statement has borrowed doubles with each loan, or grows faster if the lender is far. */
static uint32_t loan_size(const struct block *k, const struct sequence_call *call,
                          int64_t n_waiting)
{
    int64_t n = grown(call->demand->n_borrowed, k->loan_cost_ns > SLOW_NS ? SLOW_LOAN_GROWTH : 1);

    return (uint32_t)(n > n_waiting ? n : n_waiting);
}

static struct refill plan_refill(struct sequence_blocks *b, struct block *k,
                                 const struct sequence *s, const struct sequence_call *call)
{
    int64_t lease_max = SEQUENCE_LEASE_MAX_MS * (int64_t)NS_PER_MS;
    struct refill r = {.blocks = b,
                       .how = &call->how,
                       .lease_ns = SEQUENCE_LEASE_MIN_MS * (int64_t)NS_PER_MS +
                                   COMMITS_PER_BLOCK * k->cost_ns};

    if (r.lease_ns > lease_max)
        r.lease_ns = lease_max;
    for (const struct request *q = k->requests; q != NULL; q = q->next)
        r.n_waiting += !q->served;
    if (k->borrowed || call->uncached)
        k->left = 0;
    r.n_to_borrow = call->uncached ? 0 : loan_size(k, call, r.n_waiting);
    r.want = k->left > 0 ? s->cache : block_size(k, s);
    if (r.want < r.n_waiting)
        r.want = r.n_waiting;
    r.old = *k;
    return r;
}

/* Requests that were made before the transaction began take effect at its commit, so they need no
 * lease. Every refill therefore makes progress, however slow commits are. */
static void serve_requests(struct block *k, bool is_new_block)
{
    for (struct request *q = k->requests; q != NULL && k->left > 0; q = q->next) {
        if (q->served || q->called_ns > k->asked_ns || (q->uncached && !is_new_block))
            continue;
        q->counter = hand_out(k);
        q->served = true;
    }
}

/* Asks the node that lent last time, which spares the lock on the row. */
static bool borrow_again(struct refill *r, const struct object *seq)
{
    const struct sequence_peers *peers = &r->blocks->peers;
    const struct sequence_borrow request = {seq->id, seq->version, r->n_to_borrow, false};
    int64_t rest = r->old.holder_until_ns - mono_now();

    if (!r->old.ordered || rest <= 0 || r->n_to_borrow == 0)
        return false;
    r->lender = r->old.holder;
    return peers->borrow(peers->arg, r->lender, &request, sequence_peer_timeout(r->how, rest),
                         &r->loan) &&
           r->loan.values.n > 0;
}

static void set_values(struct block *k, const struct object *seq, struct sequence_range values,
                       uint64_t generation)
{
    k->generation = generation;
    k->next = values.first;
    k->left = values.n;
    k->step = seq->sequence->increment;
    k->any = k->lent = false;
}

static void accept_loan(struct block *k, const struct refill *r, const struct row_change *c)
{
    const struct sequence_loan *loan = &r->loan;

    set_values(k, c->seq, loan->values, loan->generation);
    k->borrowed = true;
    k->taker = (struct txn_id){0};
    k->holder = r->lender;
    k->holder_until_ns = c->began_ns + loan->lease_ns - loan->lease_ns / DRIFT_PARTS;
    k->expires_ns = loan->values.n > 1 ? k->holder_until_ns : 0; /* see sequence_lend() */
    k->loan_cost_ns = mono_now() - c->began_ns;
    k->size = loan->block_size;
    k->got_ns = mono_now() - loan->block_age_ns;
}

static void accept_commit(struct block *k, const struct refill *r, const struct row_change *c)
{
    k->expires_ns = needs_lease(r) ? c->began_ns + r->lease_ns : 0;
    k->cost_ns = mono_now() - c->began_ns;
    if (r->taken.n == 0)
        return;
    set_values(k, c->seq, r->taken, c->state.generation);
    k->borrowed = false;
    k->taker = c->state.leases.taker;
    k->got_ns = c->began_ns + k->cost_ns;
}

/* Borrows values, takes a new block, or renews the lease. Releases the mutex meanwhile. */
static enum status refill_locked(struct sequence_blocks *b, struct block *k,
                                 const struct object *seq, const struct sequence_call *call,
                                 struct err *err)
{
    struct sequence_shard *h = sequence_shard_of(b, k->id);
    struct refill r = plan_refill(b, k, seq->sequence, call);
    struct row_change c = {.apply = apply_refill,
                           .seq = seq,
                           .arg = &r,
                           .schema = call->schema,
                           .known_generation = seq->version == k->version ? k->generation : 0,
                           .began_ns = mono_now()};
    enum status st;
    bool borrowed, has_read_row;

    k->busy = true;
    k->revoked = false;
    k->holder_until_ns = 0;
    pthread_mutex_unlock(&h->mu);
    has_read_row = !borrow_again(&r, seq);
    st = has_read_row ? sequence_change_row(b->space, &c, &call->how, err) : ST_OK;
    pthread_mutex_lock(&h->mu);
    k->busy = false;
    pthread_cond_broadcast(&h->done);
    borrowed = r.loan.values.n > 0;
    if (st == ST_OK && has_read_row && c.state.generation < r.old.generation &&
        k->generation == r.old.generation)
        k->generation = c.state.generation; /* a rejoin has taken back a setval() */
    if (st != ST_OK || (borrowed ? r.loan.generation : c.state.generation) < k->generation)
        return st; /* failed, or overtaken by setval() */
    if (borrowed)
        accept_loan(k, &r, &c);
    else
        accept_commit(k, &r, &c);
    if (k->revoked)
        k->expires_ns = 0;
    if (may_have_rejoined(k, call->schema))
        k->schema_version = call->schema->version;
    k->asked_ns = c.began_ns;
    serve_requests(k, r.taken.n > 0);
    return ST_OK;
}

/* Waits a short while for another thread's refill. */
static enum status wait_locked(struct sequence_shard *h, const struct txn_patience *how,
                               struct err *err)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += WAIT_NS;
    until.tv_sec += until.tv_nsec / NS_PER_S;
    until.tv_nsec %= NS_PER_S;
    (void)pthread_cond_timedwait(&h->done, &h->mu, &until); /* the caller checks again either way */
    return sequence_check_cancelled(how, err);
}

static bool has_leased_values(const struct block *k, int64_t now)
{
    return !k->busy && k->left > 0 && now < k->expires_ns;
}

static bool is_usable(const struct block *k, const struct sequence_call *call, int64_t now)
{
    return has_leased_values(k, now) && !call->uncached && !may_have_rejoined(k, call->schema) &&
           (!k->borrowed || k->asked_ns >= call->demand->first_mono_ns ||
            MUTATED(sequence_loan_served_late));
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
        st = k->busy ? wait_locked(sequence_shard_of(b, k->id), &call->how, err)
                     : refill_locked(b, k, seq, call, err);
    }
    *link_to(k, &q) = q.next;
    *out_counter = q.counter;
    return st;
}

enum status sequence_next(struct sequence_blocks *b, const struct object *seq,
                          const struct sequence_call *call, int64_t *out, struct err *err)
{
    struct sequence_shard *h = sequence_shard_of(b, seq->id);
    struct block *k;
    int64_t now, counter;
    enum status st = ST_OK;

    pthread_mutex_lock(&h->mu);
    now = mono_now();
    k = sequence_block_locked(b, seq);
    if (call->demand->first_mono_ns == 0)
        call->demand->first_mono_ns = now;
    if (is_usable(k, call, now))
        counter = hand_out(k);
    else
        TRY(request_locked(b, k, seq, call, &counter, err));
    call->demand->n_borrowed += k->borrowed;
    *out = sequence_value(seq->sequence, counter);
out:
    pthread_mutex_unlock(&h->mu);
    return st;
}

struct sequence_loan sequence_lend(struct sequence_blocks *b, const struct sequence_borrow *request)
{
    struct sequence_shard *h = sequence_shard_of(b, request->id);
    struct sequence_loan loan = {0};
    struct block *k;
    int64_t now;

    pthread_mutex_lock(&h->mu);
    now = mono_now();
    k = sequence_find_locked(h, request->id);
    if (k != NULL && k->version == request->version && !k->borrowed && has_leased_values(k, now)) {
        loan = (struct sequence_loan){.values.first = k->next,
                                      .generation = k->generation,
                                      .lease_ns = k->expires_ns - now,
                                      .block_size = k->size,
                                      .block_age_ns = now - k->got_ns};
        for (; loan.values.n < request->n_values && k->left > 0; loan.values.n++)
            (void)hand_out(k);
        k->lent |= loan.values.n > 1; /* a single value goes to the call that asked for it */
    }
    if (k != NULL && loan.values.n == 0 && request->or_revoke)
        sequence_revoke_locked(k);
    pthread_mutex_unlock(&h->mu);
    return loan;
}
