#include "sql/catalog/sequence_blocks.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/limits.h"
#include "txn/admin/shown.h"

enum {
    TAKE_TRIES = 50,
    RETRY_NS = NS_PER_MS,
    WAIT_NS = 10 * NS_PER_MS, /* between two checks whether the statement was cancelled */
    BUSY_NS = 50 * NS_PER_MS, /* a block that lasts no longer was too small */
    COMMITS_PER_BLOCK = 8,    /* a block should last as long as this many commits */
    DRIFT_PARTS = 64          /* monotonic clocks differ by less than one part in this many */
};

/* A call of sequence_next() that waits for a commit. It lives on the caller's stack. */
struct request {
    struct request *next;
    int64_t called_ns;
    bool uncached;
    bool served;
    int64_t counter;
};

/* What this node has of one sequence. */
struct block {
    uint32_t id;
    uint32_t version;    /* of the newest descriptor seen */
    uint64_t generation; /* newest one known */
    struct txn_id taker; /* the transaction that took the block */
    /* The values not handed out yet: `left` of them from `next` on, `step` apart. */
    int64_t next, left, step;
    int64_t given; /* the last value handed out, if `any` */
    bool any;
    int64_t size;       /* of the next block, if CACHE does not fix it */
    int64_t got_ns;     /* when the block arrived */
    int64_t cost_ns;    /* how long the last commit took */
    int64_t asked_ns;   /* when the lease was requested */
    int64_t expires_ns; /* when it ends */
    bool busy;          /* a thread is changing the row */
    bool revoked;       /* since the last refill began */
    bool ordered;
    uint32_t ordered_version; /* of the descriptor that `ordered` holds for; 0: none */
    struct request *requests; /* oldest first */
};

struct sequence_blocks {
    struct txn_space *space;
    pthread_mutex_t mu; /* guards all below, and the blocks */
    pthread_cond_t done;
    struct block **items; /* by id */
    size_t n, cap;
};

const struct object sequence_of_txns = {
    .kind = OBJECT_SEQUENCE,
    .id = CATALOG_TXN_NUMBERS,
    .name = "transaction numbers",
    .sequence = &(const struct sequence){
        .type = TYPE_INT8, .start = 1, .increment = 1, .min = 1, .max = INT64_MAX, .cache = 1}};

struct sequence_blocks *sequence_blocks_new(struct txn_space *space)
{
    struct sequence_blocks *b = xcalloc(1, sizeof *b);
    pthread_condattr_t attr;

    b->space = space;
    pthread_mutex_init(&b->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&b->done, &attr);
    pthread_condattr_destroy(&attr);
    return b;
}

void sequence_blocks_free(struct sequence_blocks *b)
{
    if (b == NULL)
        return;
    for (size_t i = 0; i < b->n; i++)
        free(b->items[i]);
    free(b->items);
    pthread_cond_destroy(&b->done);
    pthread_mutex_destroy(&b->mu);
    free(b);
}

/* Transactions on the row */

/* The caller runs under a catalog from before the drop. A retry sees the new one. */
static enum status gone(const struct object *seq, struct err *err)
{
    return err_set(
        err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
        "could not serialize access: sequence \"%s\" has been dropped since the transaction began",
        seq->name);
}

/* Reads the row in a transaction of its own. */
static enum status look(struct txn_space *space, const struct object *seq,
                        const struct txn_patience *how, struct sequence_state *out, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct txn *t = NULL;
    enum status st = ST_OK;

    TRY(txn_begin(space, &opts, &t, err));
    st = sequence_get(t, seq->id, TXN_LOCK_NONE, out, err);
    if (st == ST_NOTFOUND)
        st = gone(seq, err);
    if (st == ST_OK)
        st = txn_answer(t, err);
out:
    txn_free(t);
    return st;
}

/* A change of the row. `apply` runs once per attempt, with the id of that attempt. */
struct row_change {
    enum status (*apply)(struct row_change *c, struct txn_id txn, struct err *err);
    const struct object *seq;
    void *arg;
    struct sequence_state state; /* as read; afterwards as committed */
    int64_t began_ns;            /* of the last attempt, before its transaction began */
    tstamp committed;
};

/* Runs the change in a transaction of its own, and retries after conflicts. After a commit with an
 * unknown outcome the next attempt starts from whatever the row holds, which may leave a gap. */
static enum status change_row(struct txn_space *space, struct row_change *c,
                              const struct txn_patience *how, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_WRITE, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    const struct object *seq = c->seq;
    struct txn *t = NULL;
    enum status st = ST_OK;

    for (int i = 0; i < TAKE_TRIES; i++) {
        c->began_ns = mono_now();
        TRY(txn_begin(space, &opts, &t, err));
        opts.age = opts.age != 0 ? opts.age : txn_id_of(t).start;
        c->state = (struct sequence_state){.last = seq->sequence->start};
        st = sequence_get(t, seq->id, TXN_LOCK_EXCLUSIVE, &c->state, err);
        if (st == ST_NOTFOUND && seq != &sequence_of_txns)
            break;
        if (st == ST_OK || st == ST_NOTFOUND)
            st = c->apply(c, txn_id_of(t), err);
        if (st == ST_OK)
            st = sequence_put(t, seq->id, &c->state, err);
        if (st == ST_OK)
            st = txn_commit_wait(t, &c->committed, err);
        txn_free(t);
        t = NULL;
        if (st != ST_ABORT && st != ST_UNKNOWN)
            break;
        mono_sleep_until(mono_now() + RETRY_NS);
    }
out:
    txn_free(t);
    return st == ST_NOTFOUND ? gone(seq, err) : st;
}

/* The table of blocks */

static size_t find(const struct sequence_blocks *b, uint32_t id)
{
    size_t lo = 0, hi = b->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (b->items[mid]->id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static void remove_oldest_locked(struct sequence_blocks *b)
{
    size_t oldest = b->n;

    for (size_t i = 0; i < b->n; i++) {
        const struct block *k = b->items[i];

        if (k->requests == NULL && (oldest == b->n || k->asked_ns < b->items[oldest]->asked_ns))
            oldest = i;
    }
    if (oldest == b->n)
        return;
    free(b->items[oldest]);
    memmove(&b->items[oldest], &b->items[oldest + 1], (--b->n - oldest) * sizeof(struct block *));
}

static struct block *block_of_locked(struct sequence_blocks *b, const struct object *seq)
{
    size_t at = find(b, seq->id);
    struct block *k;

    if (at == b->n || b->items[at]->id != seq->id) {
        if (b->n >= SEQUENCE_BLOCKS_MAX)
            remove_oldest_locked(b);
        at = find(b, seq->id);
        if (b->n == b->cap) {
            b->cap = b->cap == 0 ? 16 : b->cap * 2;
            b->items = xrealloc(b->items, b->cap * sizeof(struct block *));
        }
        memmove(&b->items[at + 1], &b->items[at], (b->n++ - at) * sizeof(struct block *));
        b->items[at] = k = xcalloc(1, sizeof *k);
        k->id = seq->id;
        k->size = 1;
    }
    k = b->items[at];
    if (seq->version > k->version) { /* ALTER SEQUENCE, TRUNCATE ... RESTART IDENTITY */
        k->version = seq->version;
        k->left = 0;
    }
    return k;
}

static bool took_last(const struct block *k, const struct sequence_state *row)
{
    struct txn_id last = row->leases.taker;

    return last.start != 0 && last.start == k->taker.start && last.gateway == k->taker.gateway &&
           last.counter == k->taker.counter;
}

/* Sets the row back to the last value handed out, if the rest up to io->last is in this block. */
static void return_unused(const struct block *k, const struct sequence *s,
                          struct sequence_state *io)
{
    if (s->cache == 1 && k->any && k->generation == io->generation && took_last(k, io))
        io->last = k->given;
}

static int64_t hand_out(struct block *k)
{
    ASSERT(k->left > 0);
    k->given = k->next;
    k->any = true;
    if (--k->left > 0)
        k->next += k->step;
    return k->given;
}

/* nextval() */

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
            took_last(&r->old, &c->state) ? &leases->taker_until : &leases->others_until;

        *recorded = until > *recorded ? until : *recorded;
        return ST_OK;
    }
    if (took_last(&r->old, &c->state))
        leases->taker_until = 0; /* that block is no longer used */
    return_unused(&r->old, c->seq->sequence, &c->state);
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
    st = change_row(b->space, &c, &call->how, err);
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

static enum status check_cancelled(const struct txn_patience *how, struct err *err)
{
    struct func_env env = {.cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};

    return limit_time(&env, err);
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
    return check_cancelled(how, err);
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
    k = block_of_locked(b, seq);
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

/* setval() */

struct reset {
    struct block old; /* a copy */
    int64_t value;
    bool called;
    struct sequence_blocks *blocks;
    struct sequence_peers peers;
    const struct txn_patience *how;
};

void sequence_revoke(struct sequence_blocks *b, uint32_t id)
{
    size_t at;

    pthread_mutex_lock(&b->mu);
    at = find(b, id);
    if (at < b->n && b->items[at]->id == id) {
        b->items[at]->expires_ns = 0;
        b->items[at]->revoked = true; /* a refill that has committed may be about to return */
    }
    pthread_mutex_unlock(&b->mu);
}

/* Waits for the leases that end within `rest` nanoseconds. */
static enum status wait_for_leases(int64_t rest, const struct txn_patience *how, struct err *err)
{
    int64_t longest = SEQUENCE_LEASE_MAX_MS * (int64_t)NS_PER_MS, end;
    enum status st = ST_OK;

    if (rest <= 0)
        return ST_OK;
    rest = rest < longest ? rest : longest;
    end = mono_now() + rest + rest / DRIFT_PARTS;
    for (int64_t now = mono_now(); st == ST_OK && now < end; now = mono_now()) {
        mono_sleep_until(end - now > WAIT_NS ? now + WAIT_NS : end);
        st = check_cancelled(how, err);
    }
    return st;
}

/* Would the sequence give values again that nodes have already taken? */
static bool goes_back(const struct sequence *s, const struct sequence_state *row,
                      const struct reset *r)
{
    if (r->value == row->last)
        return row->called && !r->called;
    return s->increment > 0 ? r->value < row->last : r->value > row->last;
}

/* Going back waits with the row locked, so no lease is renewed, and no new block can overlap one
 * that is still in use. If the wait is cancelled or this node dies, nothing has changed. The
 * wait does not depend on the revocation, which may miss a node. */
static enum status apply_reset(struct row_change *c, struct txn_id txn, struct err *err)
{
    const struct reset *r = c->arg;
    const struct txn_space *space = r->blocks->space;
    bool back = goes_back(c->seq->sequence, &c->state, r);
    enum status st;

    (void)txn;
    if (took_last(&r->old, &c->state))
        c->state.leases.taker_until = 0; /* this node discards its block itself */
    st = sequence_reset(c->seq, &c->state, r->value, r->called, err);
    if (st != ST_OK || !back)
        return st;
    sequence_revoke(r->blocks, c->seq->id);
    if (c->state.leases.others_until > txn_now(space))
        r->peers.revoke(r->peers.arg, c->seq->id);
    return wait_for_leases(c->state.leases.others_until - txn_now(space), r->how, err);
}

enum status sequence_set(struct sequence_blocks *b, const struct object *seq, int64_t value,
                         bool called, struct sequence_peers peers, const struct txn_patience *how,
                         struct err *err)
{
    struct reset r = {.value = value, .called = called, .blocks = b, .peers = peers, .how = how};
    struct row_change c = {.apply = apply_reset, .seq = seq, .arg = &r};
    struct block *k;
    enum status st;

    pthread_mutex_lock(&b->mu);
    r.old = *block_of_locked(b, seq);
    pthread_mutex_unlock(&b->mu);
    st = change_row(b->space, &c, how, err);
    pthread_mutex_lock(&b->mu);
    k = block_of_locked(b, seq);
    if (st != ST_OK) {
        k->expires_ns = 0; /* the commit may have succeeded */
    } else if (c.state.generation > k->generation) {
        k->generation = c.state.generation;
        k->left = 0;
        k->any = false;
    }
    pthread_mutex_unlock(&b->mu);
    /* The commit timestamp has passed when a commit returns, so the rest can be timed locally. */
    return st == ST_OK ? wait_for_leases(c.state.leases.others_until - c.committed, how, err) : st;
}

void sequence_given(struct sequence_blocks *b, const struct object *seq, struct sequence_state *io)
{
    pthread_mutex_lock(&b->mu);
    return_unused(block_of_locked(b, seq), seq->sequence, io);
    pthread_mutex_unlock(&b->mu);
}

void sequence_suspend(struct sequence_blocks *b, const struct object *seq,
                      struct sequence_state *io)
{
    struct block *k;

    pthread_mutex_lock(&b->mu);
    k = block_of_locked(b, seq);
    k->expires_ns = 0;
    /* A renewal that committed before the caller's lock may be about to revive the block. */
    if (!k->busy)
        return_unused(k, seq->sequence, io);
    pthread_mutex_unlock(&b->mu);
}

enum status sequence_read(struct sequence_blocks *b, const struct object *seq,
                          const struct txn_patience *how, struct sequence_state *out,
                          struct err *err)
{
    enum status st = look(b->space, seq, how, out, err);

    if (st == ST_OK)
        sequence_given(b, seq, out);
    return st;
}
