#include "sql/changes/watch/notify_log.h"

#include "base/keycodec.h"
#include "base/system_tables.h"
#include "txn/changes/tracked.h"

void notify_put_prefix(struct buf *out, uint32_t database)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_NOTIFICATIONS);
    key_put_id(out, database);
}

void notify_encode(struct buf *out, uint32_t pid, struct bytes channel, struct bytes payload)
{
    buf_put_u8(out, NOTIFY_FORMAT);
    buf_put_u32(out, pid);
    buf_put(out, channel.ptr, channel.len);
    buf_put_u8(out, 0);
    buf_put(out, payload.ptr, payload.len);
}

bool notify_decode(struct bytes note, struct notification *out)
{
    struct rd r = rd_of(note);
    uint8_t format = rd_u8(&r);
    uint32_t pid = rd_u32(&r);
    struct bytes rest = rd_raw(&r, rd_left(&r));
    const uint8_t *zero = r.bad || rest.len == 0 ? NULL : memchr(rest.ptr, 0, rest.len);

    if (format != NOTIFY_FORMAT || zero == NULL)
        return false;
    *out = (struct notification){pid, (const char *)rest.ptr,
                                 bytes_of(zero + 1, rest.len - (size_t)(zero + 1 - rest.ptr))};
    return true;
}

enum status notify_write(struct txn *t, uint32_t database, uint64_t number, struct bytes note,
                         struct err *err)
{
    struct txn_id id = txn_id_of(t);
    struct buf key = {0};
    enum status st;

    notify_put_prefix(&key, database);
    key_put_int(&key, id.start, KEY_ASC);
    key_put_id(&key, id.gateway);
    key_put_id(&key, id.counter);
    key_put_id(&key, number);
    st = txn_move_tracked(t, buf_bytes(&key), note, err);
    buf_fini(&key);
    return st;
}
