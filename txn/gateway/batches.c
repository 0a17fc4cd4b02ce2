#include "txn/gateway/batches.h"

#include "base/check.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/space_int.h"

enum {
    /* Of one batch: it is an entry of the log, and small commits of others wait behind it. */
    BATCH_BYTES = 128 * 1024,
    BATCH_KEYS = 2000,
    BATCH_MEMORY = 8 * BATCH_BYTES, /* values that were overwritten take some, too */
    SENT_NEAR = 4, /* in flight in a local network; one more for every SCALE_PER_BATCH */
    SCALE_PER_BATCH = 4,
    REPEAT_S = 30, /* for so long one is sent again */
    PAUSE_FIRST_MS = 2,
    PAUSE_MAX_MS = 200
};

/* It stays in memory, where it is looked into while it is committed. */
static enum status begin_batch(const struct batches *b, struct txn **out, struct err *err)
{
    enum status st = txn_begin(b->space, &b->options, out, err);

    if (st == ST_OK) {
        wbuf_init(&(*out)->writes);
        (*out)->has_writes = true;
        txn_allow_slack(*out); /* the transaction that it belongs to has checked the sizes */
    }
    return st;
}

static enum status add_write(struct txn *batch, const struct record_write *w, struct err *err)
{
    return w->tombstone ? txn_delete(batch, w->key, err) : txn_put(batch, w->key, w->value, err);
}

static enum status start_commit(struct batches *b, struct batch *batch, struct err *err)
{
    enum status st = b->fence(b->arg, batch->txn, err);

    if (st == ST_OK)
        batch->commit = txn_commit_start(batch->txn);
    return st;
}

static enum status end_commit(struct batches *b, struct batch *batch, struct err *err)
{
    tstamp ts;
    enum status st = txn_commit_join(batch->txn, batch->commit, &ts, err);

    batch->commit = NULL;
    if (st == ST_OK && ts > b->newest)
        b->newest = ts;
    return st;
}

/* The same writes, in a transaction that takes the place of the one that failed. */
static enum status send_again(struct batches *b, struct batch *batch, struct err *err)
{
    size_t n;
    const struct record_write *writes = wbuf_writes(&batch->txn->writes, &n);
    struct txn *again = NULL, *failed = batch->txn;
    enum status st;

    TRY(begin_batch(b, &again, err));
    for (size_t i = 0; i < n; i++)
        TRY(add_write(again, &writes[i], err));
    batch->txn = again;
    again = failed;
    TRY(start_commit(b, batch, err));
    TRY(end_commit(b, batch, err));
out:
    txn_free(again);
    return st;
}

/* Surely not committed, and there is a point in trying again. */
static bool may_repeat(const struct batches *b, enum status st, int64_t since_mono)
{
    return (st == ST_ABORT || st == ST_RETRY) && b->may_resend(b->arg) &&
           !atomic_load(&b->space->stopped) &&
           space_mono(b->space) - since_mono < REPEAT_S * (int64_t)NS_PER_S;
}

static enum status await_oldest(struct batches *b, struct err *err)
{
    struct batch *batch = &b->sent[0];
    int64_t since_mono = space_mono(b->space), pause_ms = PAUSE_FIRST_MS;
    struct waker nobody = {0};
    enum status st = end_commit(b, batch, err);

    while (may_repeat(b, st, since_mono)) {
        space_sleep(b->space, &nobody, pause_ms * NS_PER_MS);
        pause_ms = 2 * pause_ms < PAUSE_MAX_MS ? 2 * pause_ms : PAUSE_MAX_MS;
        st = send_again(b, batch, err);
    }
    txn_free(batch->txn);
    memmove(&b->sent[0], &b->sent[1], --b->n_sent * sizeof *batch);
    return st;
}

static enum status send_filling(struct batches *b, struct err *err)
{
    struct batch batch = {.txn = b->filling};
    size_t window = SENT_NEAR + txn_batch_scale(b->filling) / SCALE_PER_BATCH;
    enum status st = ST_OK;

    if (b->n_sent == BATCHES_SENT_MAX || b->n_sent >= window)
        TRY(await_oldest(b, err));
    TRY(start_commit(b, &batch, err));
    b->sent[b->n_sent++] = batch;
    b->filling = NULL;
out:
    return st;
}

static const struct wbuf_value *find_in(const struct txn *batch, struct bytes key)
{
    return batch != NULL ? wbuf_find(&batch->writes, key, UINT64_MAX) : NULL;
}

/* No two of them have the same key. */
static const struct wbuf_value *find_sent(const struct batches *b, struct bytes key)
{
    const struct wbuf_value *v = NULL;

    for (size_t i = 0; v == NULL && i < b->n_sent; i++)
        v = find_in(b->sent[i].txn, key);
    return v;
}

const struct wbuf_value *batches_find(const struct batches *b, struct bytes key)
{
    const struct wbuf_value *v = find_in(b->filling, key);

    return v != NULL ? v : find_sent(b, key);
}

static bool has_room(const struct txn *batch, const struct record_write *w)
{
    return batch->writes.tree.n < BATCH_KEYS && batch->writes.mem.used < BATCH_MEMORY &&
           batch->writes.bytes + w->key.len + w->value.len <= BATCH_BYTES;
}

/* Afterwards the batch that is being filled takes the write. */
static enum status make_room(struct batches *b, const struct record_write *w, struct err *err)
{
    enum status st = ST_OK;

    if (b->filling != NULL && !has_room(b->filling, w))
        TRY(send_filling(b, err));
    if (b->filling == NULL)
        TRY(begin_batch(b, &b->filling, err));
out:
    return st;
}

enum status batches_put_new(struct batches *b, const struct record_write *w)
{
    enum status st;

    TRY(b->failure.st);
    TRY(make_room(b, w, &b->failure));
    TRY(add_write(b->filling, w, &b->failure));
out:
    return b->failure.st = st;
}

enum status batches_put(struct batches *b, const struct record_write *w)
{
    enum status st;

    TRY(b->failure.st);
    TRY(make_room(b, w, &b->failure));
    while (find_sent(b, w->key) != NULL) /* batches may overtake each other */
        TRY(await_oldest(b, &b->failure));
    TRY(add_write(b->filling, w, &b->failure));
out:
    return b->failure.st = st;
}

enum status batches_flush(struct batches *b)
{
    enum status st;

    TRY(b->failure.st);
    if (b->filling != NULL)
        TRY(send_filling(b, &b->failure));
    while (b->n_sent > 0)
        TRY(await_oldest(b, &b->failure));
out:
    return b->failure.st = st;
}

void batches_fini(struct batches *b)
{
    for (size_t i = 0; i < b->n_sent; i++) {
        (void)end_commit(b, &b->sent[i], NULL); /* nobody will read its rows */
        txn_free(b->sent[i].txn);
    }
    txn_free(b->filling);
}
