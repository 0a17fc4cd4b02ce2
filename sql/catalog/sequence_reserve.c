#include "sql/catalog/sequence_reserve.h"

#include "txn/run.h"

enum { RESERVE_FORMAT = 1 };
enum { RESERVES_INDEX = 2 }; /* of CATALOG_TABLE_SEQUENCES */

static void put_key(struct buf *key, uint32_t id)
{
    key_put_id(key, CATALOG_DATABASE);
    key_put_id(key, CATALOG_TABLE_SEQUENCES);
    key_put_id(key, RESERVES_INDEX);
    key_put_int(key, id, KEY_ASC);
}

static void put_position(struct buf *out, const struct sequence_state *s)
{
    buf_put_u64(out, (uint64_t)s->last);
    buf_put_u8(out, s->called);
    buf_put_varint(out, s->generation);
}

static struct sequence_state get_position(struct rd *r)
{
    struct sequence_state s = {.last = (int64_t)rd_u64(r)};

    s.called = rd_u8(r) != 0;
    s.generation = rd_varint(r);
    return s;
}

static enum status decode(struct bytes value, struct sequence_reserve *out, struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);

    out->exists = true;
    out->from = get_position(&r);
    out->to = get_position(&r);
    if (r.bad || format != RESERVE_FORMAT)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a sequence's reserve is damaged or has an unknown format");
    return ST_OK;
}

enum status sequence_reserve_get(struct txn *t, uint32_t id, enum txn_lock lock,
                                 struct sequence_reserve *out, struct err *err)
{
    struct buf key = {0};
    struct arena mem;
    struct bytes value;
    enum status st;

    arena_init(&mem, 0);
    put_key(&key, id);
    *out = (struct sequence_reserve){0};
    st = txn_get_newest(t, buf_bytes(&key), lock, &mem, &value, err);
    if (st == ST_OK)
        st = decode(value, out, err);
    arena_fini(&mem);
    buf_fini(&key);
    return st == ST_NOTFOUND ? ST_OK : st;
}

void sequence_reserve_apply(const struct sequence_reserve *r, struct sequence_state *io)
{
    if (!r->exists || io->generation != r->from.generation || io->last != r->from.last ||
        io->called != r->from.called)
        return;
    io->last = r->to.last;
    io->called = r->to.called;
    io->generation = r->to.generation;
    sequence_clear_taker(&io->leases);
}

/* Transactions of their own. */

struct work {
    uint32_t id;
    struct sequence_reserve reserve;
    bool needs_mark;
    int64_t lock_timeout_ns;
};

static enum status run(struct txn_space *space, txn_body *body, enum txn_mode mode, struct work *w,
                       const struct txn_patience *how, struct err *err)
{
    return txn_run(space, (struct txn_work){body, w, mode, .idempotent = true}, how, err);
}

static enum status look_for_mark(struct txn *t, void *arg, struct err *err)
{
    struct work *w = arg;
    struct sequence_state row;
    enum status st = sequence_get_row(t, w->id, TXN_LOCK_NONE, &row, err);

    w->needs_mark = st == ST_OK && !row.may_have_reserve;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status write_mark(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    struct sequence_state row;
    enum status st;

    txn_set_lock_timeout(t, w->lock_timeout_ns);
    st = sequence_get_row(t, w->id, TXN_LOCK_EXCLUSIVE, &row, err);
    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    row.may_have_reserve = true;
    return sequence_put(t, w->id, &row, err);
}

enum status sequence_reserve_prepare(struct txn_space *space, uint32_t id,
                                     const struct txn_patience *how, int64_t lock_timeout_ns,
                                     struct err *err)
{
    struct work w = {.id = id, .lock_timeout_ns = lock_timeout_ns};
    enum status st = run(space, look_for_mark, TXN_READ_ONLY, &w, how, err);

    return st == ST_OK && w.needs_mark ? run(space, write_mark, TXN_READ_WRITE, &w, how, err) : st;
}

static enum status read_reserve(struct txn *t, void *arg, struct err *err)
{
    struct work *w = arg;

    return sequence_reserve_get(t, w->id, TXN_LOCK_NONE, &w->reserve, err);
}

enum status sequence_reserve_load(struct txn_space *space, uint32_t id,
                                  const struct txn_patience *how, struct sequence_reserve *out,
                                  struct err *err)
{
    struct work w = {.id = id};
    enum status st = run(space, read_reserve, TXN_READ_ONLY, &w, how, err);

    *out = w.reserve;
    return st;
}

/* Deletes it if it does not exist. */
static enum status write_reserve(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    struct buf key = {0}, value = {0};
    enum status st;

    put_key(&key, w->id);
    buf_put_u8(&value, RESERVE_FORMAT);
    put_position(&value, &w->reserve.from);
    put_position(&value, &w->reserve.to);
    st = w->reserve.exists ? txn_put(t, buf_bytes(&key), buf_bytes(&value), err)
                           : txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status sequence_reserve_store(struct txn_space *space, uint32_t id,
                                   const struct sequence_reserve *r, const struct txn_patience *how,
                                   struct err *err)
{
    return run(space, write_reserve, TXN_READ_WRITE, &(struct work){.id = id, .reserve = *r}, how,
               err);
}

static enum status fold(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    struct sequence_state row;
    enum status st = sequence_get(t, w->id, TXN_LOCK_EXCLUSIVE, &row, err);

    if (st == ST_OK)
        st = sequence_put(t, w->id, &row, err);
    return st == ST_OK || st == ST_NOTFOUND ? write_reserve(t, arg, err) : st;
}

enum status sequence_reserve_fold(struct txn_space *space, uint32_t id,
                                  const struct txn_patience *how, struct err *err)
{
    return run(space, fold, TXN_READ_WRITE, &(struct work){.id = id}, how, err);
}
