/* Ranges that nothing refers to any more: notes among ordinary rows (storage/mvcc/mvcc_dead.h). */
#include "base/check.h"
#include "base/clock.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/mvcc/mvcc_keep.h"
#include "txn/txn.h"

enum status txn_forget_range(struct txn *t, struct bytes start, struct bytes end, struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    ASSERT(bytes_cmp(start, end) < 0);
    dead_row(&key, &value, start, end, txn_id_of(t).start);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    txn_frees_room(t);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

_Static_assert((int)TXN_HISTORY_MAX_S == (int)KEEP_MAX_S, "of one history there is one limit");

enum status txn_keep_history(struct txn *t, struct bytes start, struct bytes end, int64_t ns,
                             struct err *err)
{
    struct keep_range r = {start, end, ns == TXN_KEEP_LONGEST ? 0 : ns};
    struct buf key = {0}, value = {0};
    enum status st;

    ASSERT(bytes_cmp(start, end) < 0 && ns <= TXN_HISTORY_MAX_S * (int64_t)NS_PER_S);
    keep_row(&key, &value, &r);
    st = ns == 0 ? txn_delete(t, buf_bytes(&key), err)
                 : txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

/* Rows in [start, end), until take() has had n_max. */
struct walk {
    struct arena *mem;
    struct txn_note *notes;
    size_t n, n_max;
    struct buf keeps;                                                   /* of struct keep_range */
    bool (*take)(struct walk *w, struct bytes key, struct bytes value); /* false: malformed */
};

static enum status walk_rows(struct txn *t, enum txn_lock lock,
                             void (*rows)(struct buf *, struct buf *), struct walk *w,
                             struct err *err)
{
    struct txn_scan_options opts = {.lock = lock, .limit = w->n_max};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    rows(&start, &end);
    opts.start = buf_bytes(&start);
    opts.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &opts, &scan, err));
    while ((w->n_max == 0 || w->n < w->n_max) &&
           (st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        if (!w->take(w, key, value)) {
            st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                         "malformed record of a dropped span");
            goto out;
        }
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static bool take_dead(struct walk *w, struct bytes key, struct bytes value)
{
    struct key_span r;
    tstamp since;

    if (!dead_parse(key, value, w->mem, &r, &since))
        return false;
    w->notes[w->n++] = (struct txn_note){arena_copy(w->mem, key), r.start, r.end, since, 0};
    return true;
}

/* The notes are in the order of their starts. */
static size_t first_note_from(const struct walk *w, struct bytes start)
{
    size_t low = 0, high = w->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(w->notes[middle].start, start) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool take_keep(struct walk *w, struct bytes key, struct bytes value)
{
    struct keep_range r;

    if (!keep_parse(key, value, w->mem, &r))
        return false;
    for (size_t i = first_note_from(w, r.start);
         i < w->n && bytes_cmp(w->notes[i].start, r.end) < 0; i++)
        w->notes[i].history_ns = r.ns;
    return true;
}

enum status txn_forgotten(struct txn *t, enum txn_lock lock, size_t n_max, struct arena *mem,
                          struct txn_note **out, size_t *out_n, struct err *err)
{
    struct walk w = {.mem = mem,
                     .notes = arena_alloc(mem, n_max * sizeof *w.notes),
                     .n_max = n_max,
                     .take = take_dead};
    enum status st;

    TRY(walk_rows(t, lock, dead_rows, &w, err));
    w.take = take_keep;
    w.n_max = 0;
    if (w.n > 0)
        TRY(walk_rows(t, lock, keep_rows, &w, err));
    *out = w.notes;
    *out_n = w.n;
out:
    return st;
}

static bool take_history(struct walk *w, struct bytes key, struct bytes value)
{
    struct keep_range r;

    if (!keep_parse(key, value, w->mem, &r))
        return false;
    buf_put(&w->keeps, &r, sizeof r);
    return true;
}

enum status txn_histories(struct txn *t, struct arena *mem, const struct keep_range **out,
                          size_t *out_n, struct err *err)
{
    struct walk w = {.mem = mem, .take = take_history};
    enum status st = walk_rows(t, TXN_LOCK_NONE, keep_rows, &w, err);

    *out_n = w.keeps.len / sizeof **out;
    *out = *out_n == 0
               ? NULL
               : memcpy(arena_alloc(mem, w.keeps.len), buf_bytes(&w.keeps).ptr, w.keeps.len);
    buf_fini(&w.keeps);
    return st;
}
