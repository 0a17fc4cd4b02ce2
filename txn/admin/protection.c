#include "txn/admin/protection.h"

#include "base/array.h"
#include "base/check.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "txn/space_int.h"

enum { ROW_FORMAT = 1 };

static void put_prefix(struct buf *out)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_PROTECTIONS);
    key_put_id(out, 1);
}

static void put_key(struct buf *out, const char *owner)
{
    put_prefix(out);
    key_put_bytes(out, bytes_str(owner), KEY_ASC);
}

static enum status decode(struct bytes row, struct protection *out, struct err *err)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);

    out->ts = (tstamp)rd_u64(&r);
    out->expires = (tstamp)rd_u64(&r);
    if (format != ROW_FORMAT || r.bad)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "malformed protected timestamp of \"%s\"", out->owner);
    return ST_OK;
}

enum status protection_set(struct txn *t, const struct protection *p, struct err *err)
{
    struct buf key = {0}, row = {0};
    enum status st;

    ASSERT(p->ts > 0);
    put_key(&key, p->owner);
    buf_put_u8(&row, ROW_FORMAT);
    buf_put_u64(&row, (uint64_t)p->ts);
    buf_put_u64(&row, (uint64_t)p->expires);
    txn_frees_room(t);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&row), err);
    buf_fini(&key);
    buf_fini(&row);
    return st;
}

enum status protection_release(struct txn *t, const char *owner, struct err *err)
{
    struct buf key = {0};
    enum status st;

    put_key(&key, owner);
    txn_frees_room(t);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

enum status protection_get(struct txn *t, const char *owner, enum txn_lock lock,
                           struct protection *out, struct err *err)
{
    struct buf key = {0};
    struct bytes row;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    put_key(&key, owner);
    TRY(txn_get(t, buf_bytes(&key), lock, &mem, &row, NULL, err));
    out->owner = owner;
    st = decode(row, out, err);
out:
    arena_fini(&mem);
    buf_fini(&key);
    return st;
}

static const char *owner_of(struct bytes key, size_t prefix_len, struct arena *mem)
{
    struct rd r = rd_of(bytes_of(key.ptr + prefix_len, key.len - prefix_len));
    struct bytes owner = key_get_bytes(&r, KEY_ASC, mem);

    return r.bad ? "" : arena_strndup(mem, (const char *)owner.ptr, owner.len);
}

enum status protections_list(struct txn *t, struct arena *mem, struct protection **out,
                             size_t *out_n, struct err *err)
{
    struct {
        ARRAY_OF(struct protection)
    } all = {0};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, row;
    enum status st;

    put_prefix(&start);
    put_prefix(&end);
    (void)key_prefix_end(&end); /* the prefix is not all 0xff */
    TRY(txn_scan_open(
        t, &(struct txn_scan_options){.start = buf_bytes(&start), .end = buf_bytes(&end)}, &scan,
        err));
    while ((st = txn_scan_next(scan, &key, &row, err)) == ST_OK) {
        struct protection *p = ARRAY_PUSH(&all);

        p->owner = owner_of(key, start.len, mem);
        TRY(decode(row, p, err));
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    *out = arena_alloc(mem, (all.n + 1) * sizeof **out);
    for (*out_n = 0; *out_n < all.n; ++*out_n)
        (*out)[*out_n] = all.items[*out_n];
out:
    txn_scan_close(scan);
    ARRAY_FINI(&all);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status protections_oldest(struct txn *t, struct arena *mem, struct protection *out,
                               struct err *err)
{
    struct protection *all;
    size_t n;
    enum status st;

    TRY(protections_list(t, mem, &all, &n, err));
    *out = (struct protection){.ts = TSTAMP_MAX};
    for (size_t i = 0; i < n; i++) {
        if (all[i].expires > txn_read_ts(t) && all[i].ts < out->ts)
            *out = all[i];
    }
out:
    return st;
}

/* Deletes the protection unless its owner has renewed it since it was seen. */
static enum status expire(struct txn_space *s, const struct protection *seen,
                          const struct txn_patience *how, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_WRITE, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct protection now;
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(s, &opts, &t, err));
    TRY(protection_get(t, seen->owner, TXN_LOCK_EXCLUSIVE, &now, err));
    if (now.expires != seen->expires)
        goto out;
    TRY(protection_release(t, seen->owner, err));
    TRY(txn_commit_wait(t, NULL, err));
    log_event(s->o.log, LOG_WARN, "protection.expired", "owner=\"%s\" timestamp=%lld", seen->owner,
              (long long)seen->ts);
out:
    txn_free(t);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status protections_expire(struct txn_space *s, const struct txn_patience *how, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct protection *all;
    struct txn *t = NULL;
    struct arena mem;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_begin(s, &opts, &t, err));
    TRY(protections_list(t, &mem, &all, &n, err));
    for (size_t i = 0; i < n; i++) {
        if (all[i].expires <= txn_read_ts(t))
            TRY(expire(s, &all[i], how, err));
    }
out:
    txn_free(t);
    arena_fini(&mem);
    return st;
}
