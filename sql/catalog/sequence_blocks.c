#include "sql/catalog/sequence_blocks.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/sequence_blocks_int.h"
#include "sql/limits.h"
#include "txn/admin/shown.h"
#include "txn/admin/version.h"
#include "txn/run.h"

const struct object sequence_of_txns = {
    .kind = OBJECT_SEQUENCE,
    .id = CATALOG_TXN_NUMBERS,
    .name = "transaction numbers",
    .sequence = &(const struct sequence){
        .type = TYPE_INT8, .start = 1, .increment = 1, .min = 1, .max = INT64_MAX, .cache = 1}};

struct sequence_blocks *sequence_blocks_new(struct txn_space *space, struct sequence_peers peers)
{
    struct sequence_blocks *b = xcalloc(1, sizeof *b);
    pthread_condattr_t attr;

    b->space = space;
    b->peers = peers;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    for (struct sequence_shard *h = b->shards; h < b->shards + SEQUENCE_SHARDS; h++) {
        pthread_mutex_init(&h->mu, NULL);
        pthread_cond_init(&h->done, &attr);
    }
    pthread_condattr_destroy(&attr);
    return b;
}

void sequence_blocks_free(struct sequence_blocks *b)
{
    if (b == NULL)
        return;
    for (struct sequence_shard *h = b->shards; h < b->shards + SEQUENCE_SHARDS; h++) {
        for (size_t i = 0; i < h->n; i++)
            free(h->items[i]);
        free(h->items);
        pthread_cond_destroy(&h->done);
        pthread_mutex_destroy(&h->mu);
    }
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

struct attempt {
    struct txn_space *space;
    struct row_change *change;
    bool outdated;
};

static bool may_be_outdated(struct txn_space *space, const struct row_change *c)
{
    uint64_t generation = c->state.generation;
    tstamp version;

    if (c->schema == NULL || generation == c->known_generation ||
        generation == c->schema->generation)
        return false;
    return !txn_schema_known(space, txn_now(space), &version) || version != c->schema->version;
}

static enum status change_row(struct txn *t, void *arg, struct err *err)
{
    struct attempt *a = arg;
    struct row_change *c = a->change;
    enum status st;

    c->began_ns = c->next_began_ns;
    c->state = (struct sequence_state){.last = c->seq->sequence->start};
    st = sequence_get(t, c->seq->id, TXN_LOCK_EXCLUSIVE, &c->state, err);
    if (st != ST_NOTFOUND || c->seq != &sequence_of_txns)
        TRY(st);
    c->skip = a->outdated = may_be_outdated(a->space, c);
    if (!a->outdated)
        TRY(c->apply(c, txn_id_of(t), err));
    if (!c->skip)
        TRY(sequence_put(t, c->seq->id, &c->state, err));
out:
    c->next_began_ns = mono_now();
    return st;
}

enum status sequence_change_row(struct txn_space *space, struct row_change *c,
                                const struct txn_patience *how, struct err *err)
{
    struct attempt attempt = {space, c, false};
    const struct txn_work work = {change_row, &attempt, .idempotent = true, .rollback = &c->skip,
                                  .out_ts = &c->committed};
    enum status st;

    c->next_began_ns = mono_now();
    st = txn_run(space, work, how, err);
    if (st != ST_OK || !attempt.outdated)
        return st == ST_NOTFOUND ? gone(c->seq, err) : st;
    c->schema->generation = c->state.generation;
    return ST_NOTFOUND;
}

/* The table of blocks */

static size_t find(const struct sequence_shard *h, uint32_t id)
{
    size_t lo = 0, hi = h->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (h->items[mid]->id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

struct block *sequence_find_locked(const struct sequence_shard *h, uint32_t id)
{
    size_t at = find(h, id);

    return at < h->n && h->items[at]->id == id ? h->items[at] : NULL;
}

/* The order of bit-reversed values has no meaning. */
static bool is_ordered(const struct sequence_blocks *b, const struct object *seq)
{
    return seq->sequence->cache == 1 && !seq->sequence->reversed &&
           version_allows(txn_cluster_version(b->space), seq == &sequence_of_txns
                                                             ? FEATURE_ORDERED_TXN_NUMBERS
                                                             : FEATURE_ORDERED_SEQUENCES);
}

static void remove_oldest_locked(struct sequence_blocks *b, struct sequence_shard *h)
{
    size_t oldest = h->n;

    for (size_t i = 0; i < h->n; i++) {
        const struct block *k = h->items[i];

        if (k->requests == NULL && (oldest == h->n || k->asked_ns < h->items[oldest]->asked_ns))
            oldest = i;
    }
    if (oldest == h->n)
        return;
    b->n_blocks--;
    free(h->items[oldest]);
    memmove(&h->items[oldest], &h->items[oldest + 1], (--h->n - oldest) * sizeof(struct block *));
}

struct block *sequence_block_locked(struct sequence_blocks *b, const struct object *seq)
{
    struct sequence_shard *h = sequence_shard_of(b, seq->id);
    size_t at = find(h, seq->id);
    struct block *k;

    if (at == h->n || h->items[at]->id != seq->id) {
        if (b->n_blocks++ >= SEQUENCE_BLOCKS_MAX)
            remove_oldest_locked(b, h);
        at = find(h, seq->id);
        ARRAY_RESERVE(h, h->n + 1);
        memmove(&h->items[at + 1], &h->items[at], (h->n++ - at) * sizeof(struct block *));
        h->items[at] = k = xcalloc(1, sizeof *k);
        k->id = seq->id;
        k->size = 1;
    }
    k = h->items[at];
    if (seq->version > k->version) { /* ALTER SEQUENCE, TRUNCATE ... RESTART IDENTITY */
        k->version = seq->version;
        k->left = 0;
    }
    if (seq->version == k->version)
        k->ordered = is_ordered(b, seq);
    return k;
}

bool sequence_took_last(const struct block *k, const struct sequence_state *row)
{
    struct txn_id last = row->leases.taker;

    return last.start != 0 && last.start == k->taker.start && last.gateway == k->taker.gateway &&
           last.counter == k->taker.counter;
}

void sequence_drop_lease(const struct block *k, struct sequence_state *io)
{
    struct sequence_leases *leases = &io->leases;

    if (!sequence_took_last(k, io))
        return;
    if (k->lent && leases->taker_until > leases->others_until)
        leases->others_until = leases->taker_until;
    leases->taker_until = 0;
}

void sequence_return_unused(const struct block *k, const struct sequence *s,
                            struct sequence_state *io)
{
    if (s->cache == 1 && k->any && k->generation == io->generation && sequence_took_last(k, io))
        io->last = k->given;
}

enum status sequence_check_cancelled(const struct txn_patience *how, struct err *err)
{
    struct func_env env = {.cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};

    return limit_time(&env, err);
}

/* Ending leases */

void sequence_revoke_locked(struct block *k)
{
    k->expires_ns = 0;
    k->revoked = true; /* a refill that has committed may be about to return */
}

void sequence_revoke(struct sequence_blocks *b, uint32_t id)
{
    struct sequence_shard *h = sequence_shard_of(b, id);
    struct block *k;

    pthread_mutex_lock(&h->mu);
    k = sequence_find_locked(h, id);
    if (k != NULL)
        sequence_revoke_locked(k);
    pthread_mutex_unlock(&h->mu);
}

/* With the row locked: ends this node's lease, and records that in the row. */
static void end_own_lease(struct sequence_blocks *b, uint32_t id, struct sequence_state *io)
{
    struct sequence_shard *h = sequence_shard_of(b, id);
    struct block *k;

    pthread_mutex_lock(&h->mu);
    k = sequence_find_locked(h, id);
    if (k != NULL) {
        sequence_revoke_locked(k);
        sequence_drop_lease(k, io);
    }
    pthread_mutex_unlock(&h->mu);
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
        st = sequence_check_cancelled(how, err);
    }
    return st;
}

int64_t sequence_peer_timeout(const struct txn_patience *how, int64_t limit_ns)
{
    int64_t rest = how->deadline_mono_ns - mono_now();

    return how->deadline_mono_ns != 0 && rest < limit_ns ? rest : limit_ns;
}

enum status sequence_ask_holder(struct sequence_blocks *b, const struct row_change *c,
                                uint32_t n_values, const struct txn_patience *how,
                                struct sequence_loan *out, struct err *err)
{
    const struct sequence_leases *leases = &c->state.leases;
    const struct sequence_borrow request = {c->seq->id, c->seq->version, n_values, true};
    int64_t longest = SEQUENCE_LEASE_MAX_MS * (int64_t)NS_PER_MS;
    int64_t rest = leases->taker_until - txn_earliest(b->space);

    *out = (struct sequence_loan){0};
    if (rest <= 0 || leases->taker.gateway == txn_node(b->space) ||
        MUTATED(sequence_holder_not_asked))
        return ST_OK;
    if (b->peers.borrow(b->peers.arg, leases->taker.gateway, &request,
                        sequence_peer_timeout(how, rest < longest ? rest : longest), out))
        return ST_OK;
    return wait_for_leases(leases->taker_until - txn_earliest(b->space), how, err);
}

static enum status apply_release(struct row_change *c, struct txn_id txn, struct err *err)
{
    (void)txn;
    (void)err;
    end_own_lease(c->arg, c->seq->id, &c->state);
    return ST_OK;
}

/* Returns false if the catalog could not be written. */
static bool release_shard(struct sequence_blocks *b, struct sequence_shard *h)
{
    struct object seq = sequence_of_txns; /* only the id matters */
    struct row_change c = {.apply = apply_release, .seq = &seq, .arg = b};
    struct err err;
    enum status st = ST_OK; /* ST_ABORT: the sequence was dropped */

    pthread_mutex_lock(&h->mu);
    for (size_t i = 0; i < h->n && (st == ST_OK || st == ST_ABORT); i++) {
        const struct block *k = h->items[i];
        struct txn_patience how = {.deadline_mono_ns = k->expires_ns};

        if (!k->ordered || k->borrowed || k->expires_ns <= mono_now())
            continue;
        seq.id = k->id;
        pthread_mutex_unlock(&h->mu);
        st = sequence_change_row(b->space, &c, &how, &err);
        pthread_mutex_lock(&h->mu);
    }
    pthread_mutex_unlock(&h->mu);
    return st == ST_OK || st == ST_ABORT;
}

void sequence_blocks_release(struct sequence_blocks *b)
{
    for (size_t i = 0; i < SEQUENCE_SHARDS; i++)
        if (!release_shard(b, &b->shards[i]))
            break;
}

/* setval() */

struct reset {
    int64_t value;
    bool called;
    bool ordered;
    struct sequence_blocks *blocks;
    const struct txn_patience *how;
    const uint64_t *only_in; /* nothing happens in another generation; NULL: any will do */
    bool only_forward;
};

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
    struct sequence_loan none;
    enum status st = ST_OK;

    (void)txn;
    c->skip = (r->only_in != NULL && *r->only_in != c->state.generation) ||
              (r->only_forward && (back || (r->value == c->state.last && c->state.called)));
    if (c->skip)
        return ST_OK;
    end_own_lease(r->blocks, c->seq->id, &c->state);
    if (r->ordered)
        st = sequence_ask_holder(r->blocks, c, 0, r->how, &none, err);
    if (st == ST_OK)
        st = sequence_reset(c->seq, &c->state, r->value, r->called, err);
    if (st != ST_OK || !back)
        return st;
    if (c->state.leases.others_until > txn_now(space))
        r->blocks->peers.revoke(r->blocks->peers.arg, c->seq->id);
    return wait_for_leases(c->state.leases.others_until - txn_now(space), r->how, err);
}

static enum status run_reset(struct reset r, const struct object *seq,
                             struct sequence_schema *schema, struct err *err)
{
    struct sequence_shard *h = sequence_shard_of(r.blocks, seq->id);
    struct sequence_blocks *b = r.blocks;
    struct row_change c = {.apply = apply_reset, .seq = seq, .arg = &r, .schema = schema};
    struct block *k;
    enum status st;

    r.ordered = is_ordered(b, seq);
    st = sequence_change_row(b->space, &c, r.how, err);
    if (st == ST_OK && c.skip)
        return ST_OK;
    pthread_mutex_lock(&h->mu);
    k = sequence_block_locked(b, seq);
    if (st != ST_OK) {
        k->expires_ns = 0; /* the commit may have succeeded */
    } else if (c.state.generation > k->generation) {
        k->generation = c.state.generation;
        k->left = 0;
        k->any = false;
    }
    pthread_mutex_unlock(&h->mu);
    /* The commit timestamp has passed when a commit returns, so the rest can be timed locally. */
    return st == ST_OK ? wait_for_leases(c.state.leases.others_until - c.committed, r.how, err)
                       : st;
}

enum status sequence_set(struct sequence_blocks *b, const struct object *seq, int64_t value,
                         bool called, const struct sequence_call *call, struct err *err)
{
    const struct reset r = {.value = value, .called = called, .blocks = b, .how = &call->how};

    return run_reset(r, seq, call->schema, err);
}

enum status sequence_catch_up(struct sequence_blocks *b, const struct object *seq,
                              uint64_t generation, const struct sequence_state *reached,
                              const struct txn_patience *how, struct err *err)
{
    const struct reset r = {.value = reached->last,
                            .called = reached->called,
                            .blocks = b,
                            .how = how,
                            .only_in = &generation,
                            .only_forward = reached->generation == generation};

    return run_reset(r, seq, NULL, err);
}

void sequence_given(struct sequence_blocks *b, const struct object *seq, struct sequence_state *io)
{
    struct sequence_shard *h = sequence_shard_of(b, seq->id);

    pthread_mutex_lock(&h->mu);
    sequence_return_unused(sequence_block_locked(b, seq), seq->sequence, io);
    pthread_mutex_unlock(&h->mu);
}

void sequence_suspend(struct sequence_blocks *b, const struct object *seq,
                      struct sequence_state *io)
{
    struct sequence_shard *h = sequence_shard_of(b, seq->id);
    struct block *k;

    pthread_mutex_lock(&h->mu);
    k = sequence_block_locked(b, seq);
    k->expires_ns = 0;
    /* A renewal that committed before the caller's lock may be about to revive the block. */
    if (!k->busy)
        sequence_return_unused(k, seq->sequence, io);
    pthread_mutex_unlock(&h->mu);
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
