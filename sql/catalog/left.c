#include "sql/catalog/left.h"

#include "base/check.h"
#include "sql/catalog/catalog.h"

enum { LEFT_FORMAT = 3 };

static struct buf note_key(struct bytes start)
{
    struct buf key = {0};

    catalog_system_prefix(&key, CATALOG_TABLE_LEFT);
    buf_put(&key, start.ptr, start.len);
    return key;
}

static void put_part(struct buf *out, const struct wanted_range *w)
{
    struct buf policy = {0};

    policy_print(w->policy, &policy);
    buf_put_bytes(out, w->start);
    buf_put_bytes(out, w->end);
    buf_put_bytes(out, bytes_str(w->object));
    buf_put_bytes(out, buf_bytes(&policy));
    buf_fini(&policy);
}

static bool get_part(struct rd *r, struct arena *mem, struct wanted_range *out)
{
    struct policy *policy = arena_alloc(mem, sizeof *policy);
    struct bytes object;

    out->start = arena_copy(mem, rd_bytes(r));
    out->end = arena_copy(mem, rd_bytes(r));
    object = rd_bytes(r);
    out->object = arena_strndup(mem, (const char *)object.ptr, object.len);
    out->policy = policy;
    return policy_parse(rd_bytes(r), policy, NULL) == ST_OK && !r->bad &&
           bytes_cmp(out->start, out->end) < 0;
}

void left_encode(struct buf *out, const struct wanted_range *parts, size_t n)
{
    buf_put_u8(out, LEFT_FORMAT);
    for (size_t i = 0; i < n; i++)
        put_part(out, &parts[i]);
}

enum status left_decode(struct bytes note, struct arena *mem,
                        void (*take)(void *arg, const struct wanted_range *part), void *arg,
                        struct err *err)
{
    struct rd r = rd_of(note);
    struct wanted_range part;
    bool good = rd_u8(&r) == LEFT_FORMAT;

    while (good && rd_left(&r) > 0 && (good = get_part(&r, mem, &part)))
        take(arg, &part);
    return good ? ST_OK
                : err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                          "the record of a dropped table is damaged or has an unknown format");
}

enum status left_put(struct txn *t, struct bytes start, struct bytes note, struct err *err)
{
    struct buf key = note_key(start);
    enum status st = txn_put(t, buf_bytes(&key), note, err);

    buf_fini(&key);
    return st;
}

enum status left_since(struct txn *t, struct bytes start, struct arena *mem, tstamp *out,
                       struct err *err)
{
    struct buf key = note_key(start);
    struct bytes value;
    enum status st = txn_get(t, buf_bytes(&key), TXN_LOCK_NONE, mem, &value, out, err);

    buf_fini(&key);
    return st;
}

enum status left_delete(struct txn *t, struct bytes start, struct err *err)
{
    struct buf key = note_key(start);
    enum status st = txn_delete(t, buf_bytes(&key), err);

    buf_fini(&key);
    return st;
}

enum status left_each(struct txn *t, struct arena *mem,
                      void (*take)(void *arg, const struct wanted_range *part), void *arg,
                      struct err *err)
{
    struct txn_scan_options o = {.lock = TXN_LOCK_NONE};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st = ST_OK;

    catalog_system_prefix(&start, CATALOG_TABLE_LEFT);
    catalog_system_prefix(&end, CATALOG_TABLE_LEFT);
    ASSERT(key_prefix_end(&end));
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        TRY(left_decode(value, mem, take, arg, err));
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}
