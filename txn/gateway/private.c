#include "txn/gateway/private.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/core/keyfilter.h"
#include "txn/gateway/batches.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/space_int.h"

/* So much of a range is written as anywhere else before any goes ahead: a small table costs no commit of its own. */
enum { BUFFERED_BYTES = 64 * 1024 };
enum {
    /* A batch is committed within so long after its owner was seen to have its guard, or never. */
    BATCH_VALID_S = 10,
    GUARD_MS_PER_SCALE = 5 /* the guard is confirmed once in ten round trips */
};

/* Views and scans of the writes up to number seq read the lower layer at ts. 0: it was empty. */
struct past {
    uint64_t seq;
    tstamp ts;
};

struct private_range {
    struct txn_private is; /* in privates.mem */
    size_t n_savepoints;   /* of those that are set, so many are older */
    size_t allowance;      /* bytes that go to the upper layer before the next go ahead */
    struct buf highest;    /* key that was ever written */
    bool noted;            /* its note is committed: the lower layer may have something */
    size_t unflushed;      /* bytes that went ahead since all were known to be committed */
    struct past *pasts;    /* by seq */
    size_t n_pasts, cap_pasts;
};

struct privates {
    struct arena mem;
    struct private_range *ranges; /* by key */
    size_t n, cap;
    struct batches batches;
    uint64_t n_ahead; /* writes that went to the lower layer */
    struct buf guard; /* a key that the owner has locked: no batch leaves once it has lost that */
    tstamp guarded;   /* when the guard was last confirmed */
    struct keyfilter
        ahead; /* keys of the lower layer: most questions for a new one need no leader */
};

/* Batches. */

/* Asks for a lock that the owner has, and so waits for nobody. The end of a statement must not interrupt it: that would end the transaction. */
static enum status check_guard(struct txn *t, struct err *err)
{
    const bool *cancel = t->cancel;
    int64_t deadline_mono_ns = t->deadline_mono_ns;
    enum status st;

    t->cancel = NULL;
    t->deadline_mono_ns = 0;
    st = txn_lock_key(t, buf_bytes(&t->privates->guard), TXN_LOCK_EXCLUSIVE, err);
    t->cancel = cancel;
    t->deadline_mono_ns = deadline_mono_ns;
    return st;
}

/* The bound keeps a gateway that stood still for long from writing where all has been cleared away since. */
static enum status fence_batch(void *owner, struct txn *batch, struct err *err)
{
    struct txn *t = owner;
    struct privates *p = t->privates;
    tstamp now;
    enum status st;

    TRY(space_now(t->s, &now, err));
    if (now - p->guarded >= (tstamp)(txn_batch_scale(t) - 1) * GUARD_MS_PER_SCALE * NS_PER_MS) {
        TRY(check_guard(t, err));
        p->guarded = now;
    }
    batch->commit_before = p->guarded + BATCH_VALID_S * (tstamp)NS_PER_S;
out:
    return st;
}

static bool may_resend(void *owner)
{
    const struct txn *t = owner;

    return t->over == NULL &&
           (t->cancel == NULL || !__atomic_load_n(t->cancel, __ATOMIC_RELAXED)) &&
           (t->deadline_mono_ns == 0 || space_mono(t->s) < t->deadline_mono_ns);
}

/* After a failure nobody knows which writes are committed, so the owner cannot go on. */
static enum status or_give_up(struct txn *t, enum status st, struct err *err)
{
    const struct err *why = &t->privates->batches.failure;
    struct err lost;

    if (st == ST_OK)
        return ST_OK;
    if (st == ST_RETRY || st == ST_UNKNOWN) {
        st = err_set(&lost, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: writing intents before the commit failed: %.180s",
                     why->msg);
        why = &lost;
    }
    (void)txn_fail(t, st, why);
    return txn_usable(t, err);
}

/* Ranges. */

/* How many begin at or below the key. */
static size_t count_upto(const struct privates *p, struct bytes key)
{
    size_t low = 0, high = p->n;

    while (low < high) {
        size_t mid = (low + high) / 2;

        if (bytes_cmp(p->ranges[mid].is.start, key) <= 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

struct private_range *private_find(const struct txn *t, struct bytes key)
{
    struct privates *p = t->privates;
    size_t n = p == NULL ? 0 : count_upto(p, key);

    return n > 0 && bytes_cmp(key, p->ranges[n - 1].is.end) < 0 ? &p->ranges[n - 1] : NULL;
}

bool txn_is_private(const struct txn *t, struct bytes key)
{
    return private_find(t, key) != NULL;
}

void txn_make_private(struct txn *t, const struct txn_private *range)
{
    struct privates *p = t->privates;
    size_t at;

    ASSERT(t->mode == TXN_READ_WRITE);
    ASSERT(bytes_cmp(range->start, range->end) < 0);
    if (p == NULL) {
        p = t->privates = xcalloc(1, sizeof *p);
        arena_init(&p->mem, 0);
        p->batches = (struct batches){.space = t->s,
                                      .options.age = t->ref.age,
                                      .fence = fence_batch,
                                      .may_resend = may_resend,
                                      .arg = t};
    }
    at = count_upto(p, range->start);
    ASSERT(!txn_is_private(t, range->start));
    ASSERT(at == p->n || bytes_cmp(range->end, p->ranges[at].is.start) <= 0);
    if (p->n == p->cap) {
        p->cap = p->cap == 0 ? 4 : 2 * p->cap;
        p->ranges = xrealloc(p->ranges, p->cap * sizeof *p->ranges);
    }
    memmove(&p->ranges[at + 1], &p->ranges[at], (p->n++ - at) * sizeof *p->ranges);
    txn_use_writes(t);
    wbuf_skip(&t->writes); /* no view from now on is TXN_VIEW_EMPTY */
    p->ranges[at] = (struct private_range){.is = {.start = arena_copy(&p->mem, range->start),
                                                  .end = arena_copy(&p->mem, range->end),
                                                  .note = arena_copy(&p->mem, range->note),
                                                  .value = arena_copy(&p->mem, range->value),
                                                  .guard = arena_copy(&p->mem, range->guard)},
                                           .n_savepoints = t->writes.n_marks,
                                           .allowance = BUFFERED_BYTES};
}

void txn_set_private_note(struct txn *t, struct bytes key, struct bytes value)
{
    struct private_range *r = private_find(t, key);

    ASSERT(r != NULL);
    if (!r->noted && !bytes_eq(r->is.value, value))
        r->is.value = arena_copy(&t->privates->mem, value);
}

static void range_fini(struct private_range *r)
{
    buf_fini(&r->highest);
    free(r->pasts);
}

void private_release(struct txn *t, size_t savepoint)
{
    struct privates *p = t->privates;

    for (size_t i = 0; p != NULL && i < p->n; i++)
        if (p->ranges[i].n_savepoints >= savepoint)
            p->ranges[i].n_savepoints = savepoint - 1;
}

/* The deletion of such a range's note is undone with the other writes: so the note outlasts the transaction. */
void private_rollback_to(struct txn *t, size_t savepoint)
{
    struct privates *p = t->privates;
    size_t n = 0;

    if (p == NULL)
        return;
    for (size_t i = 0; i < p->n; i++) {
        if (p->ranges[i].n_savepoints >= savepoint)
            range_fini(&p->ranges[i]);
        else
            p->ranges[n++] = p->ranges[i];
    }
    p->n = n;
}

enum status private_flush(struct txn *t, struct err *err)
{
    enum status st;

    if (t->privates == NULL)
        return ST_OK;
    TRY(txn_usable(t, err));
    TRY(or_give_up(t, batches_flush(&t->privates->batches), err));
out:
    return st;
}

void private_free(struct txn *t)
{
    struct privates *p = t->privates;

    if (p == NULL)
        return;
    t->privates = NULL;
    batches_fini(&p->batches);
    buf_fini(&p->guard);
    keyfilter_fini(&p->ahead);
    for (size_t i = 0; i < p->n; i++)
        range_fini(&p->ranges[i]);
    free(p->ranges);
    arena_fini(&p->mem);
    free(p);
}

/* The lower layer in time. */

/* A timestamp that has passed, and shows all batches that are known to be committed. */
static tstamp present(const struct txn *t)
{
    struct tt_interval now = tt_now(t->s->o.tt);
    tstamp newest = t->privates->batches.newest;

    return tt_is_void(now) || now.earliest <= newest ? newest : now.earliest - 1;
}

/* NULL: the lower layer has not changed since that write. */
static const struct past *past_of(const struct private_range *r, uint64_t seq)
{
    static const struct past before_all = {0, 0};
    size_t i = r->n_pasts;

    if (seq == 0)
        return &before_all;
    while (i > 0 && r->pasts[i - 1].seq >= seq)
        i--;
    return i < r->n_pasts ? &r->pasts[i] : NULL;
}

/* Where small writes and scans take turns, each scan would wait for a commit: then the next writes stay in the buffer. */
static enum status flush_range(struct txn *t, struct private_range *r, struct err *err)
{
    if (r->unflushed == 0)
        return ST_OK;
    if (r->unflushed < BUFFERED_BYTES)
        r->allowance = BUFFERED_BYTES;
    r->unflushed = 0;
    return or_give_up(t, batches_flush(&t->privates->batches), err);
}

/* The lower layer is about to change: open views and scans that see it as it is must go on doing so. */
static enum status keep_past(struct txn *t, struct private_range *r, struct err *err)
{
    uint64_t seen = wbuf_newest_seen(&t->writes);
    enum status st = ST_OK;

    if (seen == 0)
        r->n_pasts = 0;
    if (seen == 0 || past_of(r, seen) != NULL)
        return ST_OK;
    TRY(flush_range(t, r, err));
    if (r->n_pasts == r->cap_pasts) {
        r->cap_pasts = r->cap_pasts == 0 ? 4 : 2 * r->cap_pasts;
        r->pasts = xrealloc(r->pasts, r->cap_pasts * sizeof *r->pasts);
    }
    r->pasts[r->n_pasts++] = (struct past){t->writes.seq, r->noted ? present(t) : 0};
    wbuf_skip(&t->writes);
out:
    return st;
}

/* Writes. */

/* The guard is locked before the note is there, and the note is there before any row. */
static enum status leave_note(struct txn *t, struct private_range *r, struct err *err)
{
    struct batches *b = &t->privates->batches;
    enum status st;

    TRY(txn_lock_key(t, r->is.guard, TXN_LOCK_EXCLUSIVE, err));
    buf_assign(&t->privates->guard, r->is.guard);
    TRY(txn_delete(t, r->is.note, err));
    TRY(or_give_up(
        t, batches_put(b, &(struct record_write){.key = r->is.note, .value = r->is.value}), err));
    TRY(or_give_up(t, batches_flush(b), err));
    r->noted = true;
out:
    return st;
}

static bool is_above_all(const struct private_range *r, struct bytes key)
{
    return bytes_cmp(key, buf_bytes(&r->highest)) > 0;
}

static enum status write_ahead(struct txn *t, struct private_range *r, const struct record_write *w,
                               struct err *err)
{
    struct privates *p = t->privates;
    enum status st;

    p->n_ahead++;
    TRY(keep_past(t, r, err));
    if (!r->noted)
        TRY(leave_note(t, r, err));
    if (!is_above_all(r, w->key) && keyfilter_may_have(&p->ahead, w->key)) {
        TRY(or_give_up(t, batches_put(&p->batches, w), err));
    } else {
        TRY(or_give_up(t, batches_put_new(&p->batches, w), err));
        keyfilter_add(&p->ahead, w->key);
    }
    r->unflushed += w->key.len + w->value.len;
out:
    return st;
}

enum status private_write(struct txn *t, struct private_range *r, const struct record_write *w,
                          struct err *err)
{
    size_t len = w->key.len + w->value.len;
    /* What has gone ahead cannot be undone, but with the whole range. */
    bool buffered = t->writes.n_marks > r->n_savepoints || len <= r->allowance;
    const struct wbuf_value *upper = NULL;
    enum status st = ST_OK;

    if (!is_above_all(r, w->key) && !buffered)
        TRY(wbuf_get(&t->writes, w->key, &upper, err));
    r->allowance -= len < r->allowance ? len : r->allowance;
    st = buffered || upper != NULL
             ? wbuf_put(&t->writes, w->key, w->value, w->tombstone, TXN_WRITES_MAX_BYTES, err)
             : write_ahead(t, r, w, err);
    if (is_above_all(r, w->key))
        buf_assign(&r->highest, w->key);
out:
    return st;
}

uint64_t private_count_ahead(const struct txn *t)
{
    return t->privates->n_ahead;
}

/* Reads. */

/* *io (NULL: there is none yet) reads at ts, and is as patient as the transaction. */
static enum status use_reader(const struct txn *t, tstamp ts, struct txn **io, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .read_ts = ts, .cancel = t->cancel};
    enum status st = ST_OK;

    if (*io == NULL)
        TRY(txn_begin(t->s, &opts, io, err));
    (*io)->read_ts = ts;
    (*io)->reads_as_stored = true; /* the pieces of a value may be in either layer */
    txn_set_deadline(*io, t->deadline_mono_ns);
out:
    return st;
}

static enum status ask_at(const struct txn *t, tstamp ts, struct mvcc_item *items, size_t n,
                          struct arena *mem, size_t *out_n, struct err *err)
{
    struct txn *reader = NULL;
    enum status st;

    TRY(use_reader(t, ts, &reader, err));
    TRY(txn_get_many(reader, items, n, TXN_LOCK_NONE, mem, out_n, err));
out:
    txn_free(reader);
    return st;
}

/* What the gateway knows of a key, as the view in use has it. *out NULL: its tablet must be asked. */
static enum status find_here(struct txn *t, const struct private_range *r, const struct past *past,
                             struct bytes key, const struct wbuf_value **out, struct err *err)
{
    static const struct wbuf_value absent = {.tombstone = true};
    enum status st;

    *out = &absent;
    if (is_above_all(r, key))
        return ST_OK;
    st = txn_own_value(t, key, out, err);
    if (st != ST_OK || *out != NULL)
        return st;
    if ((past != NULL && past->ts == 0) || !r->noted ||
        !keyfilter_may_have(&t->privates->ahead, key))
        *out = &absent;
    else if (past == NULL)
        *out = batches_find(&t->privates->batches, key);
    return ST_OK;
}

/* As own writes are: without a timestamp. */
static void answer(struct mvcc_item *item, bool found, struct bytes value)
{
    *item = (struct mvcc_item){.key = item->key, .found = found, .value = value};
}

enum status private_gets(struct txn *t, struct private_range *r, struct mvcc_item *items, size_t n,
                         struct arena *mem, size_t *out_n, struct err *err)
{
    const struct past *past = t->view == 0 ? NULL : past_of(r, t->view - 1);
    struct mvcc_item rest[TXN_GETS_MAX];
    size_t where[TXN_GETS_MAX], n_rest = 0, n_got = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        const struct wbuf_value *v;

        TRY(find_here(t, r, past, items[i].key, &v, err));
        if (v != NULL) {
            answer(&items[i], !v->tombstone, v->tombstone ? v->value : arena_copy(mem, v->value));
            continue;
        }
        where[n_rest] = i;
        rest[n_rest++] = (struct mvcc_item){.key = items[i].key};
    }
    if (n_rest > 0)
        TRY(ask_at(t, past != NULL ? past->ts : present(t), rest, n_rest, mem, &n_got, err));
    for (size_t i = 0; i < n_got; i++)
        answer(&items[where[i]], rest[i].found, rest[i].value);
    *out_n = n_got < n_rest ? where[n_got] : n;
out:
    return st;
}

enum status private_wrote_since(struct txn *t, struct private_range *r, uint64_t seq,
                                struct bytes key, bool *out, struct err *err)
{
    const struct past *past = past_of(r, seq);
    struct mvcc_item now = {.key = key}, then = {.key = key};
    struct arena mem;
    size_t n;
    enum status st;

    *out = seq == 0;
    if (*out || past == NULL || !r->noted || !keyfilter_may_have(&t->privates->ahead, key))
        return ST_OK;
    *out = batches_find(&t->privates->batches, key) != NULL;
    if (*out)
        return ST_OK;
    arena_init(&mem, 0);
    TRY(ask_at(t, present(t), &now, 1, &mem, &n, err));
    if (!now.found && past->ts != 0)
        TRY(ask_at(t, past->ts, &then, 1, &mem, &n, err));
    *out = now.found ? now.ts > past->ts : then.found;
out:
    arena_fini(&mem);
    return st;
}

enum status private_scan_reader(struct txn *t, struct private_range *r, uint64_t seq,
                                struct txn **io_reader, struct err *err)
{
    const struct past *past = past_of(r, seq);
    enum status st = ST_OK;

    if (past != NULL ? past->ts == 0 : !r->noted)
        return ST_NOTFOUND;
    if (past == NULL)
        TRY(flush_range(t, r, err));
    TRY(use_reader(t, past != NULL ? past->ts : present(t), io_reader, err));
out:
    return st;
}
