#include "txn/gateway/row_count.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/check.h"
#include "storage/mvcc/large_format.h"

struct reducer {
    struct row_counter counter;
    struct row_count count;
    uint8_t summary[2 * sizeof(uint64_t)];
};

uint64_t row_count_hash(struct bytes key)
{
    uint64_t h = XXH3_64bits(key.ptr, key.len);

    h = (h ^ h >> 31U) * UINT64_C(0x9e3779b97f4a7c15);
    return h ^ h >> 29U;
}

struct bytes row_counter_pack(const struct row_counter *counter, struct arena *mem)
{
    struct buf b = {0};
    struct bytes packed;

    buf_put_u8(&b, ROW_COUNT_FORMAT);
    buf_put_u8(&b, counter->samples);
    buf_put_u64(&b, counter->rate);
    buf_put_u64(&b, counter->bytes_max);
    packed = arena_copy(mem, buf_bytes(&b));
    buf_fini(&b);
    return packed;
}

static void *open_counter(struct bytes packed)
{
    struct rd in = rd_of(packed);
    struct row_counter counter;
    struct reducer *r;

    in.bad |= rd_u8(&in) != ROW_COUNT_FORMAT;
    counter.samples = rd_u8(&in) != 0;
    counter.rate = rd_u64(&in);
    counter.bytes_max = rd_u64(&in);
    if (in.bad || rd_left(&in) != 0)
        return NULL;
    r = xcalloc(1, sizeof *r);
    r->counter = counter;
    return r;
}

static enum txn_reduced count_row(void *reducer, struct bytes key, struct bytes value)
{
    struct reducer *r = reducer;
    const bool is_row = large_kind_of(value) != LARGE_PIECE;

    if (is_row && r->counter.samples && row_count_hash(key) <= r->counter.rate)
        return TXN_ROW_LEFT;
    r->count.rows += is_row;
    r->count.bytes += key.len + value.len;
    return r->count.bytes > r->counter.bytes_max ? TXN_ROW_TAKEN_LAST : TXN_ROW_TAKEN;
}

static struct bytes summarize(void *reducer)
{
    struct reducer *r = reducer;

    be64_put(r->summary, r->count.rows);
    be64_put(r->summary + sizeof(uint64_t), r->count.bytes);
    return bytes_of(r->summary, sizeof r->summary);
}

const struct txn_reducers row_count_reducers = {open_counter, count_row, summarize, free};

enum status row_count_add(struct bytes summary, struct row_count *io, struct err *err)
{
    if (summary.len != 2 * sizeof(uint64_t))
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "malformed count of rows from another node");
    io->rows += be64_get(summary.ptr);
    io->bytes += be64_get(summary.ptr + sizeof(uint64_t));
    return ST_OK;
}
