/*
 * The record is a write buffer of its own, so it spills and follows savepoints. The notes of the
 * real writes are corrected only at the commit, because rewriting one earlier would make a running
 * statement take the row at that key for one that it has already changed.
 */
#include "txn/gateway/row_moves.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"
#include "txn/gateway/private.h"
#include "txn/space_int.h"

enum { SLICE_BYTES = 64 * 1024, SLICE_KEYS = 256 };

enum fate {
    FATE_UNKNOWN, /* it is still there, or was deleted without a move */
    FATE_DELETED,
    FATE_MOVED /* to `last`, which may be its first key again */
};

/* What is known of one key. */
struct move {
    enum fate fate; /* of the row that was there before the transaction */
    struct bytes last;
    struct bytes origin; /* the first key of a row that has moved here; or empty */
};

static struct move decode(struct bytes value)
{
    struct rd rd = rd_of(value);
    struct move m = {.fate = (enum fate)rd_u8(&rd)};

    m.last = rd_bytes(&rd);
    m.origin = rd_bytes(&rd);
    return m;
}

static enum status get(struct txn *t, struct bytes key, struct arena *mem, struct move *out,
                       struct err *err)
{
    const struct wbuf_value *v;
    enum status st = wbuf_get(t->moves, key, &v, err);

    *out = st == ST_OK && v != NULL ? decode(arena_copy(mem, v->value)) : (struct move){0};
    return st;
}

static enum status put(struct txn *t, struct bytes key, struct move m, struct err *err)
{
    struct buf value = {0};
    enum status st;

    buf_put_u8(&value, (uint8_t)m.fate);
    buf_put_bytes(&value, m.last);
    buf_put_bytes(&value, m.origin);
    st = wbuf_put(t->moves, key, buf_bytes(&value), false, SIZE_MAX / 2, err);
    buf_fini(&value);
    return st;
}

static void begin(struct txn *t)
{
    txn_use_writes(t);
    t->moves = xmalloc(sizeof *t->moves);
    wbuf_init(t->moves);
    wbuf_use_room(t->moves, &t->s->spill);
    while (t->moves->n_marks < t->writes.n_marks)
        (void)wbuf_mark(t->moves);
}

/* Records where the row that began at `first` is now. */
static enum status set_last(struct txn *t, struct bytes first, struct bytes to, struct arena *mem,
                            struct err *err)
{
    struct move m;
    enum status st;

    TRY(get(t, first, mem, &m, err));
    TRY(put(t, first, (struct move){to.len > 0 ? FATE_MOVED : FATE_DELETED, to, m.origin}, err));
    if (to.len == 0)
        return ST_OK;
    TRY(get(t, to, mem, &m, err));
    m.origin = first;
    TRY(put(t, to, m, err));
out:
    return st;
}

static enum status leave(struct txn *t, struct bytes key, struct bytes to, struct arena *mem,
                         struct err *err)
{
    const struct wbuf_value *own;
    struct move m;
    enum status st;

    TRY(get(t, key, mem, &m, err));
    if (m.origin.len == 0 && to.len == 0)
        return ST_OK;
    TRY(wbuf_get(&t->writes, key, &own, err));
    if (m.origin.len == 0 && m.fate == FATE_UNKNOWN && (own == NULL || own->moved.len == 0))
        return set_last(t, key, to, mem, err);
    /* This row has come later, so the key's first row is gone. */
    TRY(put(t, key, (struct move){m.fate != FATE_UNKNOWN ? m.fate : FATE_DELETED, m.last, {0}},
            err));
    if (m.origin.len > 0)
        TRY(set_last(t, m.origin, to, mem, err));
out:
    return st;
}

enum status txn_row_leaves(struct txn *t, struct bytes key, struct bytes to, struct err *err)
{
    struct arena mem;
    enum status st;

    if (t->moves == NULL && to.len == 0)
        return ST_OK;
    if (t->mode != TXN_READ_WRITE || local_has(t->local, key) || txn_is_private(t, key) ||
        !version_allows(txn_cluster_version(t->s), FEATURE_ROW_LOCK_TERMS) ||
        MUTATED(row_moves_not_followed))
        return ST_OK;
    if (t->moves == NULL)
        begin(t);
    arena_init(&mem, 0);
    st = leave(t, key, to, &mem, err);
    arena_fini(&mem);
    return st;
}

static enum status correct_note(struct txn *t, struct bytes key, struct move m, struct arena *mem,
                                struct err *err)
{
    struct bytes note = m.fate == FATE_DELETED  ? key
                        : bytes_eq(m.last, key) ? bytes_of(NULL, 0)
                                                : m.last;
    const struct wbuf_value *own;
    enum status st;

    TRY(wbuf_get(&t->writes, key, &own, err));
    if (own == NULL || bytes_eq(own->moved, note))
        return ST_OK;
    /* The value may be a stub, whose pieces must stay (T47). */
    TRY(txn_buffer_stored(t,
                          &(struct record_write){key, arena_copy(mem, own->value), own->tombstone,
                                                 note, own->tracked},
                          err));
    if (note.len == 0)
        wbuf_drop_note(&t->writes, key);
out:
    return st;
}

enum status row_moves_settle(struct txn *t, struct err *err)
{
    struct buf from = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    for (;; arena_reset(&mem)) {
        struct record_write *moves;
        size_t n;

        TRY(wbuf_slice(t->moves, buf_bytes(&from), SLICE_BYTES, SLICE_KEYS, &mem, &moves, &n, err));
        if (n == 0)
            break;
        for (size_t i = 0; i < n; i++) {
            struct move m = decode(moves[i].value);

            if (m.fate != FATE_UNKNOWN)
                TRY(correct_note(t, moves[i].key, m, &mem, err));
        }
        buf_assign(&from, moves[n - 1].key);
        buf_put_u8(&from, 0x00);
    }
    row_moves_free(t);
out:
    arena_fini(&mem);
    buf_fini(&from);
    return st;
}

void row_moves_free(struct txn *t)
{
    wbuf_fini(t->moves);
    free(t->moves);
    t->moves = NULL;
}
