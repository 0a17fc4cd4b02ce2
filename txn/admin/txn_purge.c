/* Removes the rows of dropped tables and indexes before their history has ended. */
#include "base/check.h"
#include "base/clock.h"
#include "txn/admin/admin.h"
#include "txn/admin/dropped_spans.h"
#include "txn/admin/sweep.h"
#include "txn/rpc/op_time.h"
#include "txn/space_int.h"

enum { POLL_MS = 50 };

/* Fills in the commit timestamps of up to TXN_GETS_MAX notes. *out_n are done. */
static enum status read_drop_times(struct txn *t, const struct txn_note *notes, size_t n,
                                   struct arena *mem, struct txn_erasure *out, size_t *out_n,
                                   struct err *err)
{
    struct mvcc_item items[TXN_GETS_MAX];
    enum status st;

    n = n < TXN_GETS_MAX ? n : TXN_GETS_MAX;
    for (size_t i = 0; i < n; i++)
        items[i] = (struct mvcc_item){.key = notes[i].key};
    TRY(txn_get_many(t, items, n, TXN_LOCK_NONE, mem, out_n, err));
    for (size_t i = 0; i < *out_n; i++) {
        ASSERT(items[i].found); /* the scan saw it at the same timestamp */
        out[i] = (struct txn_erasure){notes[i].start, notes[i].end, items[i].ts};
    }
out:
    return st;
}

enum status txn_dropped_spans(struct txn *t, struct arena *mem, struct txn_erasure **out,
                              size_t *out_n, struct err *err)
{
    struct dropped_spans notes;
    struct txn_erasure *ranges;
    size_t n_read = 0;
    enum status st;

    TRY(dropped_spans_read(t, mem, &notes, err));
    ranges = arena_alloc(mem, (notes.n + 1) * sizeof *ranges);
    for (size_t i = 0; i < notes.n; i += n_read)
        TRY(read_drop_times(t, notes.items + i, notes.n - i, mem, ranges + i, &n_read, err));
    TRY(txn_answer(t, err));
    *out = ranges;
    *out_n = notes.n;
out:
    return st;
}

static enum status list_dropped(struct txn_space *s, const struct txn_patience *how,
                                struct arena *mem, struct txn_erasure **out, size_t *out_n,
                                struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(s, &opts, &t, err));
    st = txn_dropped_spans(t, mem, out, out_n, err);
out:
    txn_free(t);
    return st;
}

/* Waits before the next attempt. At the deadline the last attempt's error stays in err. */
static enum status pause_before_retry(struct txn_space *s, const struct txn_patience *how,
                                      struct err *err)
{
    if (how->cancel != NULL && __atomic_load_n(how->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (how->deadline_mono_ns != 0 && space_mono(s) >= how->deadline_mono_ns)
        return ST_RETRY;
    mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    return ST_OK;
}

/* Each attempt lists the tablets again: they may be split, merged or moved meanwhile. */
static enum status purge_range(struct txn_space *s, struct txn_erasure range,
                               const struct txn_patience *how, node_id *io_down, struct err *err)
{
    struct txn_tablets tablets;
    struct err why = {.st = ST_OK};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    for (;;) {
        st = txn_tablets_in(s, KEY_SPAN_OF(&range), how, &mem, &tablets, err);
        if (st == ST_RETRY && why.st != ST_OK && txn_check_patience(s, how, NULL) == ST_RETRY &&
            err != NULL)
            *err = why; /* it says more than that the deadline has passed */
        TRY(st);
        if (txn_sweep_tablets(s, &tablets, &range, how, io_down, &why) == ST_OK)
            break;
        if (err != NULL)
            *err = why;
        TRY(pause_before_retry(s, how, err));
        arena_reset(&mem);
    }
out:
    arena_fini(&mem);
    return st;
}

enum status txn_purge_dropped(struct txn_space *s, const struct txn_patience *how,
                              node_id *out_down, struct err *err)
{
    struct txn_erasure *ranges = NULL;
    node_id down = 0;
    struct arena mem;
    size_t n = 0;
    enum status st;

    arena_init(&mem, 0);
    TRY(list_dropped(s, how, &mem, &ranges, &n, err));
    for (size_t i = 0; i < n; i++)
        TRY(purge_range(s, ranges[i], how, &down, err));
    *out_down = down;
out:
    arena_fini(&mem);
    return st;
}
