#include "sql/services/locks/advisory_rows.h"

#include "base/keycodec.h"
#include "sql/catalog/catalog.h"

enum { ROW_FORMAT = 1 };

void advisory_put_table(struct buf *key, unsigned index)
{
    key_put_id(key, CATALOG_DATABASE);
    key_put_id(key, CATALOG_TABLE_ADVISORY);
    key_put_id(key, index);
}

void advisory_put_lock(struct buf *key, unsigned index, const struct func_lock *lock)
{
    advisory_put_table(key, index);
    if (lock->of_slot)
        key_put_null(key, KEY_ASC);
    else
        key_put_bool(key, lock->pair, KEY_ASC);
    key_put_int(key, lock->key, KEY_ASC);
}

void advisory_put_lease(struct buf *key, struct txn_id id)
{
    advisory_put_table(key, LEASES);
    key_put_int(key, id.start, KEY_ASC);
    key_put_int(key, id.gateway, KEY_ASC);
    key_put_int(key, id.counter, KEY_ASC);
}

static void put_holder(struct buf *b, const struct holder_row *h)
{
    buf_put_u8(b, ROW_FORMAT);
    buf_put_u64(b, (uint64_t)h->lease.start);
    buf_put_u32(b, h->lease.gateway);
    buf_put_u32(b, h->lease.counter);
    buf_put_u64(b, (uint64_t)h->number);
    buf_put_u8(b, h->shared);
}

static enum status damaged(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                   "an advisory lock record is damaged or has an unknown format");
}

enum status advisory_read_holder(struct bytes value, struct holder_row *out, struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);

    out->lease.start = (tstamp)rd_u64(&r);
    out->lease.gateway = rd_u32(&r);
    out->lease.counter = rd_u32(&r);
    out->number = (int64_t)rd_u64(&r);
    out->shared = rd_u8(&r) != 0;
    out->database = !r.bad && rd_left(&r) > 0 ? rd_u32(&r) : 0;
    out->session = !r.bad && rd_left(&r) > 0 ? rd_u32(&r) : 0;
    return r.bad || format != ROW_FORMAT ? damaged(err) : ST_OK;
}

void advisory_put_holder(const struct func_lock *lock, const struct advisory_holder *me,
                         struct buf *key, struct buf *value)
{
    put_holder(value, &(struct holder_row){me->lease, me->number, lock->shared, 0, 0});
    advisory_put_lock(key, HOLDERS, lock);
    key_put_bytes(key, buf_bytes(value), KEY_ASC);
}

enum status advisory_lease_get(struct txn *t, struct txn_id id, enum txn_lock lock,
                               struct lease_row *out, struct err *err)
{
    struct buf key = {0};
    struct arena mem;
    struct bytes value;
    struct rd r;
    uint8_t format;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    advisory_put_lease(&key, id);
    TRY(txn_get(t, buf_bytes(&key), lock, &mem, &value, NULL, err));
    r = rd_of(value);
    format = rd_u8(&r);
    out->until = (tstamp)rd_u64(&r);
    out->closed = rd_u8(&r) != 0;
    if (r.bad || format != ROW_FORMAT)
        st = damaged(err);
out:
    arena_fini(&mem);
    buf_fini(&key);
    return st;
}

enum status advisory_lease_put(struct txn *t, struct txn_id id, const struct lease_row *l,
                               struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    advisory_put_lease(&key, id);
    buf_put_u8(&value, ROW_FORMAT);
    buf_put_u64(&value, (uint64_t)l->until);
    buf_put_u8(&value, l->closed);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

bool advisory_get_lock(struct rd *key, unsigned index, struct func_lock *out)
{
    const unsigned ids[] = {CATALOG_DATABASE, CATALOG_TABLE_ADVISORY, index};

    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        if (key_get_id(key) != ids[i])
            return false;
    }
    if (key_get_null(key, KEY_ASC))
        return false;
    *out = (struct func_lock){.pair = key_get_bool(key, KEY_ASC)};
    out->key = key_get_int(key, KEY_ASC);
    return !key->bad;
}
