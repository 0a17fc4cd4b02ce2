#include "storage/mvcc/mvcc_old_size.h"

#include "storage/mvcc/mvcc_iter.h"
#include "storage/mvcc/mvcc_past_size.h"

/* A position is the phase (u8), a timestamp (u64) and a key (string). In the first phase they name
 * a version, with TSTAMP_MAX for a key's newest. In the second the key is one of the engine. */
enum { AT_HEADS, AT_PAST, AT_END };

struct position {
    uint8_t phase;
    tstamp ts;
    struct buf key;
};

static enum status measure_heads(struct engine *e, struct bytes end, struct position *at,
                                 size_t *io_rows, struct mvcc_old_size *io, struct err *err)
{
    struct mvcc_iter it = {.skips_past = true};
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &it.c, err));
    TRY(mvcc_iter_seek(&it, buf_bytes(&at->key), at->ts, err));
    for (; key_before_end(it.v.key, end); --*io_rows) {
        bool is_newest = at->ts == TSTAMP_MAX || !bytes_eq(it.v.key, buf_bytes(&at->key));

        buf_assign(&at->key, it.v.key);
        at->ts = is_newest && *io_rows == 0 ? TSTAMP_MAX : it.v.ts;
        if (*io_rows == 0)
            goto out;
        io->bytes_read += mvcc_version_size(&it.v);
        if (!is_newest || it.v.tombstone)
            io->bytes += mvcc_version_size(&it.v);
        TRY(mvcc_iter_next(&it, err));
    }
    st = ST_NOTFOUND;
out:
    engine_cursor_close(it.c);
    if (st != ST_NOTFOUND)
        return st;
    at->phase = AT_PAST;
    buf_reset(&at->key);
    return ST_OK;
}

static enum status measure_past(struct engine *e, struct key_span span, struct position *at,
                                size_t *io_rows, struct mvcc_old_size *io, struct err *err)
{
    struct mvcc_past_size past = {.at = at->key};
    enum status st = mvcc_measure_past(e, span, &past, io_rows, err);

    at->key = past.at;
    at->phase = past.done ? AT_END : AT_PAST;
    io->bytes += past.bytes;
    io->bytes_read += past.bytes;
    return st;
}

enum status mvcc_measure_old(struct engine *e, struct key_span span, struct buf *io_at,
                             size_t *io_rows, struct mvcc_old_size *io_size, struct err *err)
{
    struct position at = {.phase = AT_HEADS, .ts = TSTAMP_MAX};
    struct rd in = rd_of(buf_bytes(io_at));
    enum status st = ST_OK;

    if (io_at->len > 0) {
        at.phase = rd_u8(&in);
        at.ts = (tstamp)rd_u64(&in);
    }
    buf_assign(&at.key, io_at->len > 0 ? rd_bytes(&in) : span.start);
    if (at.phase == AT_HEADS)
        TRY(measure_heads(e, span.end, &at, io_rows, io_size, err));
    if (at.phase == AT_PAST)
        TRY(measure_past(e, span, &at, io_rows, io_size, err));
    buf_reset(io_at);
    if (at.phase < AT_END) {
        buf_put_u8(io_at, at.phase);
        buf_put_u64(io_at, (uint64_t)at.ts);
        buf_put_bytes(io_at, buf_bytes(&at.key));
    }
out:
    buf_fini(&at.key);
    return st;
}
