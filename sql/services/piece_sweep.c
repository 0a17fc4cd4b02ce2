#include "sql/services/piece_sweep.h"

#include "base/clock.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/session/session_int.h"
#include "storage/mvcc/mvcc_stubs.h"
#include "txn/gateway/large.h"
#include "txn/run.h"

/* The engine's cache must hold all that one commit moves into the history. */
enum { BATCH_PIECES = 4 };

struct sweep {
    struct sql_database *db;
    const struct txn_patience *how;
    const struct replaced_stub *of;
    struct buf key; /* of the piece that was read last */
    struct arena mem;
    bool has_pieces;
    size_t first; /* piece of the next batch */
};

/* The key of a piece may hold one of a later value. */
static enum status find_piece(struct sweep *s, struct txn *t, size_t i, enum txn_lock lock,
                              bool *out, struct err *err)
{
    struct bytes value;
    enum status st;

    arena_reset(&s->mem);
    large_put_piece_key(&s->key, s->of->key, i);
    st = txn_get(t, buf_bytes(&s->key), lock, &s->mem, &value, NULL, err);
    *out = st == ST_OK && large_is_piece_of(s->of->stub, value);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Most writers have deleted the pieces themselves, so this takes no locks. The last piece is
 * deleted last. A stub at the key is a later one, whose writer has written all keys of pieces, or
 * the same one that a restore has brought back. */
static enum status look(struct txn *t, void *arg, struct err *err)
{
    struct sweep *s = arg;
    const size_t n = large_n_pieces(s->of->stub);
    struct bytes value;
    enum status st;

    s->has_pieces = false;
    txn_read_as_stored(t);
    st = txn_get(t, s->of->key, TXN_LOCK_NONE, &s->mem, &value, NULL, err);
    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    if (n == 0 || (st == ST_OK && large_kind_of(value) == LARGE_STUB))
        return ST_OK;
    return find_piece(s, t, n - 1, TXN_LOCK_NONE, &s->has_pieces, err);
}

static enum status require_writable(const struct sweep *s, struct txn_schema_lease *out_lease,
                                    struct err *err)
{
    struct catalog *c = NULL;
    enum status st;

    TRY(catalog_cache_current(s->db->cache, s->how, out_lease, &c, err));
    if (catalog_mode(c).kind != CLUSTER_MODE_READ_WRITE)
        TRY(err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                    "the cluster accepts no writes"));
out:
    catalog_unref(c);
    return st;
}

static enum status delete_batch(struct txn *t, void *arg, struct err *err)
{
    struct sweep *s = arg;
    const size_t n = large_n_pieces(s->of->stub);
    struct txn_schema_lease lease;
    enum status st;

    /* The schema lease keeps the transaction from committing after the mode has changed. */
    TRY(require_writable(s, &lease, err));
    (void)txn_set_schema(t, &lease); /* only a read-only transaction refuses a lease */
    txn_in_background(t);
    for (size_t i = s->first; i < s->first + BATCH_PIECES && i < n; i++) {
        bool found;

        TRY(find_piece(s, t, i, TXN_LOCK_EXCLUSIVE, &found, err));
        if (found)
            TRY(txn_delete(t, buf_bytes(&s->key), err));
    }
out:
    return st;
}

static enum status sweep_value(struct sweep *s, struct err *err)
{
    struct txn_space *space = s->db->opts.space;
    struct txn_schema_lease lease;
    enum status st;

    TRY(require_writable(s, &lease, err)); /* a restore may not have loaded the stub yet */
    TRY(txn_run(space, (struct txn_work){look, s, .mode = TXN_READ_ONLY}, s->how, err));
    for (s->first = 0; s->has_pieces && s->first < large_n_pieces(s->of->stub);
         s->first += BATCH_PIECES)
        TRY(txn_run(space, (struct txn_work){delete_batch, s, .idempotent = true}, s->how, err));
out:
    return st;
}

static bool is_over(const struct txn_patience *how)
{
    return __atomic_load_n(how->cancel, __ATOMIC_RELAXED) || mono_now() >= how->deadline_mono_ns;
}

void piece_sweep_round(struct sql_database *db, struct engine *store,
                       const struct txn_patience *how)
{
    struct replaced_stub replaced = {0};
    struct sweep s = {.db = db, .how = how, .of = &replaced};
    struct err err;

    arena_init(&s.mem, 0);
    while (!is_over(how) && mvcc_next_stub(store, &replaced, &err) == ST_OK) {
        if (sweep_value(&s, &err) != ST_OK || mvcc_unlist_stub(store, &replaced, &err) != ST_OK)
            log_err(db->opts.log, LOG_DEBUG, "pieces.sweep_failed", &err);
        arena_reset(&s.mem);
    }
    arena_fini(&s.mem);
    buf_fini(&s.key);
    buf_fini(&replaced.entry);
}
