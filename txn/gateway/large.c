#include "txn/gateway/large.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "txn/admin/version.h"
#include "txn/space_int.h"

_Static_assert((size_t)LARGE_PIECES_MAX *LARGE_PIECE_BYTES >=
                   (size_t)LARGE_VALUE_MAX_BYTES + TXN_VALUE_SLACK_BYTES,
               "the largest value has keys for its pieces");

/* The keys at which the transaction has read or written a large value. */
struct large_keys {
    struct keytree tree;
    struct arena mem;
    uint64_t n_written;
};

void txn_read_as_stored(struct txn *t)
{
    t->reads_as_stored = true;
}

void large_keys_free(struct large_keys *keys)
{
    arena_fini(&keys->mem);
    free(keys);
}

static bool is_known(const struct txn *t, struct bytes key)
{
    return t->large != NULL && key.len > 0 && keytree_find(&t->large->tree, key) != NULL;
}

static void remember(struct txn *t, struct bytes key)
{
    struct keynode *n;

    if (is_known(t, key))
        return;
    if (t->large == NULL) {
        t->large = xcalloc(1, sizeof *t->large);
        keytree_init(&t->large->tree, NULL);
        arena_init(&t->large->mem, 0);
    }
    n = arena_zalloc(&t->large->mem, sizeof *n);
    n->key = arena_copy(&t->large->mem, key);
    keytree_insert(&t->large->tree, n);
}

bool large_is_own_piece(const struct txn *t, struct bytes key)
{
    return t->large != NULL && is_known(t, large_owner_of(key));
}

/* Writing. */

/* Recovery reads the rows of system tables without a gateway. */
static bool may_cut(const struct txn *t, struct bytes key)
{
    struct rd r = rd_of(key);

    return local_has(t->local, key) ||
           (key_get_id(&r) != SYSTEM_DATABASE &&
            version_allows(txn_cluster_version(t->s), FEATURE_LARGE_VALUES));
}

static enum status check_size(const struct txn *t, const struct record_write *w, bool cuts,
                              struct err *err)
{
    const size_t limit = cuts ? LARGE_VALUE_MAX_BYTES : TXN_VALUE_MAX_BYTES;

    if (w->value.len <= limit + (t->has_slack ? TXN_VALUE_SLACK_BYTES : 0))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "a row of %zu bytes exceeds the limit of %zu", w->value.len, limit);
    return err == NULL || version_allows(txn_cluster_version(t->s), FEATURE_LARGE_VALUES)
               ? ST_REJECT
               : err_hint(err, "Larger rows need cluster version 3.");
}

/* All keys of pieces are written, because the key may have had a longer value that was not read. */
static enum status write_pieces(struct txn *t, const struct record_write *w, struct large_stub stub,
                                struct err *err)
{
    struct buf key = {0}, piece = {0};
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < LARGE_PIECES_MAX; i++) {
        struct record_write one = {.tombstone = i >= large_n_pieces(stub)};

        large_put_piece_key(&key, w->key, i);
        one.key = buf_bytes(&key);
        if (!one.tombstone) {
            large_put_piece(&piece, stub, w->value, i);
            one.value = buf_bytes(&piece);
        }
        st = txn_buffer_stored(t, &one, err);
    }
    buf_fini(&key);
    buf_fini(&piece);
    return st;
}

static uint64_t new_value_id(struct txn *t)
{
    const struct txn_id id = t->ref.id;

    return (uint64_t)id.start * UINT64_C(0x9e3779b97f4a7c15) +
           ((uint64_t)id.gateway << 32 | id.counter) * UINT64_C(0xbf58476d1ce4e5b9) +
           t->large->n_written++;
}

/* The stub comes last: a bulk load commits its writes in their order (T27). */
enum status large_write(struct txn *t, const struct record_write *w, struct err *err)
{
    const bool cuts = w->value.len > TXN_VALUE_MAX_BYTES && may_cut(t, w->key);
    struct record_write head = *w;
    struct large_stub stub = {0};
    struct buf value = {0};
    enum status st;

    TRY(txn_check_key(t->s, w->key, err));
    TRY(check_size(t, w, cuts, err));
    if (cuts) {
        remember(t, w->key);
        stub = (struct large_stub){new_value_id(t), w->value.len};
        large_put_stub(&value, stub);
        head.value = buf_bytes(&value);
    }
    ASSERT(!cuts || (is_known(t, w->key) && large_n_pieces(stub) <= LARGE_PIECES_MAX)); /* T47 */
    if (is_known(t, w->key))
        TRY(write_pieces(t, w, stub, err));
    st = txn_buffer_stored(t, &head, err);
out:
    buf_fini(&value);
    return st;
}

/* Reading. */

/* The pieces must be of the stub's version: that of the snapshot, or else the newest. */
static enum txn_lock lock_for_pieces(const struct txn *t, const struct mvcc_item *stub,
                                     enum txn_lock lock)
{
    if (t->mode == TXN_READ_ONLY)
        return TXN_LOCK_NONE;
    return txn_lock_mode(t, lock) == 0 || (lock == TXN_LOCK_KEY_SHARE && stub->ts <= t->read_ts)
               ? TXN_LOCK_LOOSE
               : TXN_LOCK_SHARED;
}

/* Some reads of the newest version keep no lock on it, so it may have been replaced since. */
static enum status lacks_piece(struct txn *t, enum txn_lock lock, struct err *err)
{
    struct err why;
    enum status st;

    if (lock == TXN_LOCK_NONE)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a piece of a large row is missing");
    st = err_set(&why, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                 "could not serialize access: a large row changed while it was read");
    if (err != NULL)
        *err = why;
    return txn_fail(t, st, &why);
}

enum status large_join(struct txn *t, struct mvcc_item *io, enum txn_lock lock, struct arena *mem,
                       struct err *err)
{
    const struct large_stub stub = large_get_stub(io->value);
    struct buf key = {0};
    struct arena piece_mem;
    uint8_t *whole;
    enum status st = ST_OK;

    ASSERT(large_kind_of(io->value) == LARGE_STUB); /* T47 */
    if (t->reads_as_stored)
        return ST_OK;
    if (!arena_has_room(mem, stub.len))
        return arena_refuse(mem, stub.len, err);
    remember(t, io->key);
    lock = lock_for_pieces(t, io, lock);
    whole = arena_alloc(mem, stub.len);
    arena_init(&piece_mem, 0);
    for (size_t i = 0; st == ST_OK && i < large_n_pieces(stub); i++, arena_reset(&piece_mem)) {
        struct bytes piece;

        large_put_piece_key(&key, io->key, i);
        st = txn_get(t, buf_bytes(&key), lock, &piece_mem, &piece, NULL, err);
        if (st == ST_NOTFOUND || (st == ST_OK && !large_take_piece(stub, i, piece, whole)))
            st = lacks_piece(t, lock, err);
    }
    if (st == ST_OK)
        io->value = bytes_of(whole, stub.len);
    arena_fini(&piece_mem);
    buf_fini(&key);
    return st;
}

enum status large_join_all(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                           struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++) {
        if (items[i].found && large_kind_of(items[i].value) == LARGE_STUB)
            st = large_join(t, &items[i], lock, mem, err);
    }
    return st;
}

enum status large_join_own(struct txn *t, struct bytes key, struct bytes *io_value,
                           struct arena *mem, struct err *err)
{
    struct mvcc_item item = {.key = key, .found = true, .value = *io_value};
    const uint64_t view = t->local_view;
    enum status st;

    txn_view_use(t, 0);
    st = large_join_all(t, &item, 1, TXN_LOCK_LOOSE, mem, err);
    txn_view_use(t, view);
    *io_value = item.value;
    return st;
}

enum status large_join_at(struct txn_space *s, tstamp ts, const struct txn_patience *how,
                          struct bytes key, struct bytes *io_value, struct arena *mem,
                          struct err *err)
{
    const struct txn_options o = {.mode = TXN_READ_ONLY, .read_ts = ts, .cancel = how->cancel};
    struct mvcc_item item = {.key = key, .value = *io_value};
    struct txn *t = NULL;
    enum status st;

    if (large_kind_of(*io_value) != LARGE_STUB)
        return ST_OK;
    TRY(txn_begin(s, &o, &t, err));
    TRY(large_join(t, &item, TXN_LOCK_NONE, mem, err));
    *io_value = item.value;
out:
    txn_free(t);
    return st;
}
