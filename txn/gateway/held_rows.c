#include "txn/gateway/held_rows.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/gateway/row_locks.h"
#include "txn/space_int.h"

/* The key and the value lie in held_rows.bytes, one after the other. */
struct held_row {
    uint32_t at, key_len, value_len;
    tstamp ts;
    bool found;
    bool has_key_lock;
    uint8_t promises;
    uint32_t savepoint;
};

struct held_rows {
    struct buf bytes;
    size_t n;
    struct held_row rows[HELD_ROWS_MAX];
};

void held_forget(struct txn *t)
{
    if (t->held == NULL)
        return;
    buf_fini(&t->held->bytes);
    free(t->held);
    t->held = NULL;
}

static bool locks_exclusively(const struct request *rq)
{
    return rq->mode == LOCK_EXCLUSIVE || rq->mode == REQUEST_ROW_AND_KEY ||
           (rq->mode == 0 && MUTATED(unlocked_row_held));
}

static void keep(struct txn *t, const struct request *rq, const struct mvcc_item *item)
{
    const struct bytes value = item->found ? item->value : bytes_of(NULL, 0);
    struct held_rows *h = t->held;

    /* A request for visible rows leaves no lock where it finds none. */
    if (item->moved.len > 0 || (rq->visible && !item->found))
        return;
    if (h == NULL) {
        h = t->held = xmalloc(sizeof *h);
        h->bytes = (struct buf){0};
        h->n = 0;
    }
    if (h->n == HELD_ROWS_MAX || h->bytes.len + item->key.len + value.len > HELD_BYTES_MAX)
        return;
    h->rows[h->n++] = (struct held_row){.at = (uint32_t)h->bytes.len,
                                        .key_len = (uint32_t)item->key.len,
                                        .value_len = (uint32_t)value.len,
                                        .ts = item->ts,
                                        .found = item->found,
                                        .has_key_lock = rq->mode == REQUEST_ROW_AND_KEY,
                                        .promises = rq->ref.terms.promises,
                                        .savepoint = rq->ref.terms.savepoint};
    buf_put(&h->bytes, item->key.ptr, item->key.len);
    buf_put(&h->bytes, value.ptr, value.len);
}

void held_note(struct txn *t, const struct op *op, enum status st)
{
    const struct request *rq = &op->rq;

    if (!locks_exclusively(rq) || !txn_has_lock_terms(t) ||
        (rq->ref.terms.promises & LOCK_UNWRITTEN) != 0)
        return;
    if (rq->kind == REQUEST_GET && (st == ST_OK || st == ST_NOTFOUND))
        keep(t, rq,
             &(struct mvcc_item){
                 .key = rq->start, .value = op->a.value, .ts = op->a.ts, .found = st == ST_OK});
    for (size_t i = 0; rq->kind == REQUEST_GETS && st == ST_OK && i < op->a.n_got; i++)
        keep(t, rq, &rq->items[i]);
}

static bool covers_mode(const struct held_row *r, int mode)
{
    if (mode == REQUEST_ROW_AND_KEY || mode == REQUEST_KEY_EXCLUSIVE || mode == REQUEST_KEY_SHARED)
        return r->has_key_lock && r->found;
    return mode != 0 && mode <= REQUEST_NEW_KEY;
}

/* Other transactions pass a lock by its promises, and a rollback releases it by its savepoint. */
static bool covers_terms(const struct held_row *r, const struct lock_terms *wanted)
{
    return ((r->promises & ~wanted->promises) == 0 && r->savepoint <= wanted->savepoint) ||
           MUTATED(held_row_ignores_terms);
}

static bool answer_item(const struct held_rows *h, const struct request *rq, struct arena *mem,
                        struct mvcc_item *item)
{
    for (const struct held_row *r = h->rows; r < h->rows + h->n; r++) {
        const uint8_t *key = h->bytes.ptr + r->at;

        if (!bytes_eq(bytes_of(key, r->key_len), item->key) || !covers_mode(r, rq->mode) ||
            !covers_terms(r, &rq->ref.terms) || (rq->visible && (!r->found || r->ts > rq->t)))
            continue;
        item->found = r->found;
        item->ts = r->ts;
        item->moved = bytes_of(NULL, 0);
        if (mem != NULL)
            item->value = arena_copy(mem, bytes_of(key + r->key_len, r->value_len));
        return true;
    }
    return false;
}

bool held_answer(struct txn *t, struct request *rq, struct answer *a, enum status *out_st)
{
    struct mvcc_item item = {.key = rq->start};

    if ((rq->ref.terms.promises & LOCK_UNWRITTEN) != 0)
        held_forget(t);
    if (t->held == NULL || rq->ref.awaits_caches || rq->ref.name_start != 0 || rq->n_spans > 0)
        return false;
    *out_st = ST_OK;
    if (rq->kind == REQUEST_GETS) {
        a->n_got = 0;
        while (a->n_got < rq->n_items && answer_item(t->held, rq, a->mem, &rq->items[a->n_got]))
            a->n_got++;
        return a->n_got > 0;
    }
    if (rq->kind == REQUEST_LOCK)
        return answer_item(t->held, rq, NULL, &item);
    if (rq->kind != REQUEST_GET || !answer_item(t->held, rq, a->mem, &item))
        return false;
    a->value = item.value;
    a->ts = item.ts;
    *out_st = item.found ? ST_OK : ST_NOTFOUND;
    return true;
}
