#include "txn/gateway/staging.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "txn/commit/txn_name.h"
#include "txn/gateway/async_op.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/large.h"

enum {
    BATCH_BYTES = 128 * 1024 - 64, /* sixteen fill a slot of the log */
    BATCH_KEYS = 4096,
    SIMULATED_BATCH_KEYS = 2,
    WRITE_OVERHEAD = 8, /* bytes in a batch besides key and value, at most */
    /* Bytes in flight. Small commits of others queue behind them, so they are no more than the
     * round trip requires. */
    BATCH_PIECES = 4, /* deletions of pieces of large values */
    WINDOW_MIN = 2 * BATCH_BYTES,
    WINDOW_PER_SCALE = 32 * 1024,
    SLICE_BYTES = 4 * 1024 * 1024, /* read from the buffer at a time, at the commit */
    SLICE_KEYS = 32768
};

/* Writes that go to one tablet, as far as is known. Without writes it is a seal. */
struct staged_batch {
    struct async_op *request; /* owned; its arena holds the writes */
    const struct record_write *writes;
    size_t n_writes, bytes;
    struct bytes key; /* the first one, by which it is routed */
};

struct staging {
    ARRAY_OF(struct staged_batch) /* unacknowledged, oldest first */
    size_t n_sent, bytes_sent;    /* the first ones of those */
    uint32_t generation;
    /* The generation has exactly the writes that the buffer has spilled, up to number `upto`. */
    bool is_current;
    uint64_t upto;
};

/* Batches. */

static size_t size_of(const struct record_write *w)
{
    return w->key.len + w->value.len + w->moved.len + WRITE_OVERHEAD;
}

static void queue_batch(struct staging *g, const struct record_write *writes, size_t n)
{
    struct staged_batch b = {.request = async_op_new(), .n_writes = n};
    struct arena *mem = &b.request->mem;
    struct record_write *copy = arena_alloc(mem, n * sizeof *copy);

    for (size_t i = 0; i < n; i++) {
        copy[i] = (struct record_write){.key = arena_copy(mem, writes[i].key),
                                        .value = arena_copy(mem, writes[i].value),
                                        .tombstone = writes[i].tombstone,
                                        .moved = arena_copy(mem, writes[i].moved),
                                        .tracked = writes[i].tracked};
        b.bytes += size_of(&writes[i]);
    }
    b.writes = copy;
    b.key = copy[0].key;
    *ARRAY_PUSH(g) = b;
}

/* A batch is resolved in one transaction of the engine, with the pieces that it deletes. */
static size_t weight_of(const struct txn *t, const struct record_write *w)
{
    return w->tombstone && large_is_own_piece(t, w->key) ? BATCH_BYTES / BATCH_PIECES : size_of(w);
}

/* Cuts writes, which ascend by key, into batches. */
static void queue_writes(struct txn *t, const struct record_write *writes, size_t n_writes)
{
    size_t keys_max = t->s->o.hand == NULL ? BATCH_KEYS : SIMULATED_BATCH_KEYS;
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t at = 0, end; at < n_writes; at = end) {
        struct route where = routes_find(&t->s->routes, writes[at].key, false, &mem);
        size_t bytes = weight_of(t, &writes[at]);

        for (end = at + 1; end < n_writes && end - at < keys_max; end++) {
            bytes += weight_of(t, &writes[end]);
            if (bytes > BATCH_BYTES ||
                (where.group != 0 && !range_holds(&where.range, writes[end].key)))
                break;
        }
        queue_batch(t->staging, &writes[at], end - at);
    }
    arena_fini(&mem);
}

static void queue_seal(struct staging *g, const struct txn_part *p)
{
    struct staged_batch b = {.request = async_op_new(), .bytes = 1};

    b.key = arena_copy(&b.request->mem, buf_bytes(&p->first));
    *ARRAY_PUSH(g) = b;
}

static void init_request(struct txn *t, const struct staged_batch *b, struct op *op)
{
    txn_op_init(t, op, REQUEST_STAGE, 0);
    op->rq.number = t->staging->generation;
    op->rq.start = b->key;
    op->rq.commit.writes = b->writes;
    op->rq.commit.n_writes = b->n_writes;
}

/* Sends the batch in the background, if its tablet already knows the transaction. Otherwise the
 * request could create a lock epoch behind the session's back, and counts as failed. */
static void send_batch(struct txn *t, struct staged_batch *b)
{
    struct op *op = &b->request->op;

    op_fini(op);
    init_request(t, b, op);
    op->rq.wait = TXN_FAILS;
    op->lock_timeout_ns = 0;
    txn_address(t, op);
    op->st = ST_RETRY;
    if (request_is_bound(&op->rq))
        async_op_start(b->request);
}

static struct txn_part *part_of(struct txn *t, group_id group)
{
    for (struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->group == group && p->at != 0 && p->term != 0)
            return p;
    return NULL;
}

/* Counts what the leader has logged, and leaves the rest of the batch. */
static void note_logged(struct txn *t, struct staged_batch *b, const struct op *op)
{
    struct txn_part *p = part_of(t, op->rq.group);

    ASSERT(p != NULL);
    ASSERT(op->a.n_got <= b->n_writes);
    if (b->n_writes == 0)
        return;
    if (p->ahead.count++ == 0 || bytes_cmp(b->key, buf_bytes(&p->first)) < 0)
        buf_assign(&p->first, b->key);
    p->ahead.last = leader_stage_number(t->staging->generation, p->ahead.count);
    b->writes += op->a.n_got;
    b->n_writes -= op->a.n_got;
    if (b->n_writes > 0)
        b->key = b->writes[0].key;
}

/* The pipeline. */

/* Sends the batch on the session's thread, where it may wait for locks and follow a split. */
static enum status send_and_wait(struct txn *t, struct staged_batch *b, struct err *err)
{
    enum status st;

    do {
        struct op op;

        init_request(t, b, &op);
        st = txn_op_run(t, &op, err);
        if (st == ST_OK)
            note_logged(t, b, &op);
        op_fini(&op);
    } while (st == ST_OK && b->n_writes > 0);
    return st;
}

/* Other batches have probably failed for the reason that the session has just overcome. */
static void resend_failed(struct txn *t)
{
    struct staging *g = t->staging;

    for (size_t i = 1; i < g->n_sent; i++)
        if (atomic_load(&g->items[i].request->ended) && g->items[i].request->op.st != ST_OK)
            send_batch(t, &g->items[i]);
}

static enum status complete_oldest(struct txn *t, struct err *err)
{
    struct staging *g = t->staging;
    struct staged_batch *b = &g->items[0];
    const struct op *op = &b->request->op;
    enum status st;

    ASSERT(g->n_sent > 0);
    TRY(async_op_wait(b->request, t, err));
    if (op->st == ST_OK)
        note_logged(t, b, op);
    if (op->st != ST_OK || b->n_writes > 0) {
        TRY(send_and_wait(t, b, err));
        resend_failed(t);
    }
    g->n_sent--;
    g->bytes_sent -= b->bytes;
    async_op_free(b->request);
    ARRAY_REMOVE(g, 0);
out:
    return st;
}

/* Locks one key in each tablet that queued batches go to and that does not know the transaction. */
static enum status meet_tablets(struct txn *t, struct err *err)
{
    const struct staging *g = t->staging;
    struct txn_bulk how = {.order = TXN_ANY_ORDER, .value_bytes_left = SLICE_BYTES};
    struct mvcc_item *items = xcalloc(g->n + 1, sizeof *items);
    const bool was_as_stored = t->reads_as_stored;
    group_id previous = 0;
    struct arena mem;
    size_t n = 0;
    enum status st;

    for (size_t i = g->n_sent; i < g->n; i++) {
        struct bytes key = g->items[i].key;
        group_id group = routes_find(&t->s->routes, key, false, NULL).group;

        if (g->items[i].n_writes > 0 && !txn_is_private(t, key) &&
            (group == 0 || (group != previous && part_of(t, group) == NULL)))
            items[n++].key = key;
        previous = group;
    }
    arena_init(&mem, 0);
    t->reads_as_stored = true; /* a large value may be half written */
    st = txn_get_all(t, items, n, TXN_LOCK_EXCLUSIVE, &how, &mem, err);
    t->reads_as_stored = was_as_stored;
    arena_fini(&mem);
    free(items);
    return st;
}

static enum status send_queued(struct txn *t, struct err *err)
{
    struct staging *g = t->staging;
    size_t window = WINDOW_MIN + WINDOW_PER_SCALE * txn_batch_scale(t);
    enum status st;

    TRY(meet_tablets(t, err));
    if (g->n > 0)
        TRY(txn_guard_name(t, g->items[0].key, err));
    while (g->n_sent < g->n) {
        struct staged_batch *b = &g->items[g->n_sent];

        if (g->n_sent > 0 && g->bytes_sent + b->bytes > window) {
            TRY(complete_oldest(t, err));
            continue;
        }
        send_batch(t, b);
        g->n_sent++;
        g->bytes_sent += b->bytes;
    }
out:
    return st;
}

static enum status complete_all(struct txn *t, struct err *err)
{
    enum status st = send_queued(t, err);

    while (st == ST_OK && t->staging->n > 0)
        st = complete_oldest(t, err);
    return st;
}

/* Generations. */

/* Gives up the generation. Its batches may still arrive, but no commit will name them. */
static void discard(struct txn *t)
{
    struct staging *g = t->staging;

    for (size_t i = 0; i < g->n; i++)
        async_op_free(g->items[i].request);
    ARRAY_FINI(g);
    g->n_sent = g->bytes_sent = 0;
    g->is_current = false;
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        p->ahead = (struct record_ahead){0};
        buf_reset(&p->first);
    }
}

/* Turns the error of a leader that has discarded the generation into success. */
static enum status discard_after(struct txn *t, const struct err *why, struct err *err)
{
    discard(t);
    if (why->st == ST_REJECT &&
        memcmp(why->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, 5) == 0)
        return ST_OK;
    if (err != NULL)
        *err = *why;
    return why->st;
}

/* Spills the buffer and queues what was in its memory, unless that ends the generation. */
static void queue_spill(struct txn *t)
{
    struct staging *g = t->staging;
    struct record_write *writes;
    struct err why;
    size_t n;

    /* The buffer may have spilled by itself. And the batches of a bulk-load span (T27) would wait
     * for the locks of staged keys that a savepoint has taken back. */
    if (g->is_current && (wspill_upto(t->writes.spill) != g->upto || t->privates != NULL))
        discard(t);
    if (!g->is_current || t->writes.tree.n == 0)
        return;
    writes = wbuf_unspilled(&t->writes, &n);
    queue_writes(t, writes, n);
    free(writes);
    /* T33: a generation has each key once. If the spill fails, the next write reports that. */
    if (wbuf_spill(&t->writes, &why) != ST_OK ||
        (t->writes.n_respilled > 0 && !MUTATED(rewritten_key_staged_twice)))
        discard(t);
    g->upto = wspill_upto(t->writes.spill);
}

enum status staging_spill(struct txn *t, struct err *err)
{
    struct err why;

    if (t->is_draft) /* its buffer spills without staging */
        return ST_OK;
    if (t->staging == NULL) {
        t->staging = xcalloc(1, sizeof *t->staging);
        t->staging->generation = LEADER_STAGE_EARLY;
        t->staging->is_current = true;
    }
    queue_spill(t);
    if (!t->staging->is_current || send_queued(t, &why) == ST_OK)
        return ST_OK;
    return discard_after(t, &why, err);
}

void staging_undo(struct txn *t, uint64_t seq)
{
    if (t->staging != NULL && t->staging->is_current && seq < t->staging->upto &&
        !MUTATED(undone_writes_stay_staged))
        discard(t);
}

/* Completes the generation that was staged while statements ran, and seals it in all tablets. */
static enum status finish_early(struct txn *t, struct err *err)
{
    struct err why;
    enum status st;

    queue_spill(t);
    if (!t->staging->is_current)
        return ST_OK;
    TRY(complete_all(t, &why));
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->ahead.count > 0)
            queue_seal(t->staging, p);
    TRY(complete_all(t, &why));
out:
    return st == ST_OK ? ST_OK : discard_after(t, &why, err);
}

static enum status stage_whole_buffer(struct txn *t, struct err *err)
{
    struct staging *g = t->staging;
    struct buf from = {0};
    struct arena mem;
    enum status st;

    discard(t);
    g->generation = (g->generation > LEADER_STAGE_EARLY ? g->generation : LEADER_STAGE_EARLY) + 1;
    arena_init(&mem, 0);
    for (;;) {
        struct record_write *writes;
        size_t n;

        TRY(wbuf_slice(&t->writes, buf_bytes(&from), SLICE_BYTES, SLICE_KEYS, &mem, &writes, &n,
                       err));
        if (n == 0)
            break;
        queue_writes(t, writes, n - (n > 2 && MUTATED(last_part_not_awaited)));
        buf_assign(&from, writes[n - 1].key);
        buf_put_u8(&from, 0x00);
        arena_reset(&mem);
        TRY(send_queued(t, err));
    }
    TRY(complete_all(t, err));
out:
    arena_fini(&mem);
    buf_fini(&from);
    return st;
}

enum status staging_finish(struct txn *t, struct err *err)
{
    enum status st;

    if (t->staging == NULL)
        t->staging = xcalloc(1, sizeof *t->staging);
    TRY(finish_early(t, err));
    if (!t->staging->is_current)
        TRY(stage_whole_buffer(t, err));
    ASSERT(t->staging->n == 0); /* T33: the commit follows all acknowledgements */
    t->staging->is_current = false;
    t->n_ahead = 0;
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        t->n_ahead += p->ahead.count;
out:
    return st;
}

void staging_free(struct txn *t)
{
    if (t->staging == NULL)
        return;
    discard(t);
    free(t->staging);
    t->staging = NULL;
}
