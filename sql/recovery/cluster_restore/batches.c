#include "sql/recovery/cluster_restore/batches.h"

#include "base/check.h"
#include "base/clock.h"

/* Below the size at which a transaction writes intents, which would log each row twice. */
enum { BATCH_BYTES = 160 * 1024, BATCH_KEYS = 3000 };

void load_batches_init(struct load_batches *b, struct bytes next, struct mvcc_digest digest)
{
    pthread_mutex_init(&b->mu, NULL);
    pthread_cond_init(&b->ended, NULL);
    buf_assign(&b->committed.next, next);
    b->committed.digest = digest;
}

void load_batches_settle(struct load_batches *b)
{
    struct err ignored;
    enum status st = load_batches_drain(b, &ignored);

    (void)st; /* `committed` stays below a batch that failed */
}

void load_batches_fini(struct load_batches *b)
{
    ASSERT(b->n_sent == 0 && b->filling == NULL);
    for (size_t i = 0; i < LOAD_BATCHES_MAX; i++)
        buf_fini(&b->sent[i].end.next);
    buf_fini(&b->committed.next);
    pthread_cond_destroy(&b->ended);
    pthread_mutex_destroy(&b->mu);
}

enum status load_batches_add(struct load_batches *b, const struct backup_record *row,
                             struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = b->cancel};
    enum status st;

    if (b->filling == NULL) {
        TRY(txn_begin(b->space, &opts, &b->filling, err));
        txn_in_background(b->filling);
        b->n_keys = b->n_bytes = 0;
    }
    b->n_keys++;
    b->n_bytes += row->key.len + row->value.len;
    st = row->tombstone ? txn_delete(b->filling, row->key, err)
                        : txn_put(b->filling, row->key, row->value, err);
out:
    return st;
}

bool load_batches_is_full(const struct load_batches *b)
{
    return b->filling != NULL && (b->n_keys >= BATCH_KEYS || b->n_bytes >= BATCH_BYTES);
}

static void on_commit(void *arg, enum status st, tstamp commit_ts, const struct err *err)
{
    struct load_batch *batch = arg;
    struct load_batches *b = batch->all;

    (void)commit_ts;
    pthread_mutex_lock(&b->mu);
    if (err != NULL)
        batch->error = *err;
    batch->error.st = st;
    batch->ended = true;
    pthread_cond_signal(&b->ended);
    pthread_mutex_unlock(&b->mu);
}

static enum status await_oldest(struct load_batches *b, struct err *err)
{
    struct load_batch *batch = &b->sent[b->oldest];

    pthread_mutex_lock(&b->mu);
    while (!batch->ended)
        pthread_cond_wait(&b->ended, &b->mu);
    pthread_mutex_unlock(&b->mu);
    txn_free(batch->txn);
    b->oldest = (b->oldest + 1) % LOAD_BATCHES_MAX;
    b->n_sent--;
    if (b->failed) /* a later batch does not close the gap that an earlier one left */
        return ST_OK;
    if (batch->error.st != ST_OK) {
        b->failed = true;
        *err = batch->error;
        return err->st;
    }
    buf_assign(&b->committed.next, buf_bytes(&batch->end.next));
    b->committed.digest = batch->end.digest;
    return ST_OK;
}

/* The fault point restore.stall pauses for ARG ms, as a stalled node would. */
static void stall_if_armed(const struct load_batches *b)
{
    int64_t ms, until;

    if (!faults_hit(b->faults, "restore.stall", &ms))
        return;
    until = mono_now() + ms * NS_PER_MS;
    while (mono_now() < until && !__atomic_load_n(b->cancel, __ATOMIC_RELAXED))
        mono_sleep_until(mono_now() + NS_PER_MS);
}

enum status load_batches_send(struct load_batches *b, struct bytes next, struct mvcc_digest digest,
                              struct err *err)
{
    struct load_batch *batch;
    enum status st = ST_OK;

    ASSERT(!b->failed);
    if (b->n_sent == LOAD_BATCHES_MAX)
        TRY(await_oldest(b, err));
    if (b->filling != NULL) {
        stall_if_armed(b);
        TRY(restore_part_fence(b->filling, b->part, TXN_LOCK_SHARED, err)); /* R3 */
    }
    batch = &b->sent[(b->oldest + b->n_sent++) % LOAD_BATCHES_MAX];
    batch->all = b;
    batch->txn = b->filling;
    batch->ended = b->filling == NULL;
    batch->end.digest = digest;
    buf_assign(&batch->end.next, next);
    err_clear(&batch->error);
    b->filling = NULL;
    if (batch->txn != NULL)
        txn_commit(batch->txn, (struct txn_done){on_commit, batch});
out:
    return st;
}

enum status load_batches_drain(struct load_batches *b, struct err *err)
{
    enum status first = ST_OK;

    txn_free(b->filling);
    b->filling = NULL;
    while (b->n_sent > 0) {
        enum status st = await_oldest(b, err);

        first = first != ST_OK ? first : st;
    }
    return first;
}
