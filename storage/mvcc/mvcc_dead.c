#include "storage/mvcc/mvcc_dead.h"

#include <stdlib.h>

#include "base/keycodec.h"
#include "base/system_tables.h"
#include "storage/mvcc/mvcc_int.h"

enum {
    ROW_FORMAT = 1,
    LOAD_SLICE = 1024 /* rows under one cursor */
};

static void put_prefix(struct buf *out)
{
    buf_reset(out);
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_DEAD);
    key_put_id(out, 1);
}

void dead_row(struct buf *out_key, struct buf *out_value, struct bytes start, struct bytes end,
              tstamp since)
{
    put_prefix(out_key);
    key_put_bytes(out_key, start, KEY_ASC);
    buf_reset(out_value);
    buf_put_u8(out_value, ROW_FORMAT);
    buf_put_u64(out_value, (uint64_t)since);
    buf_put_bytes(out_value, end);
}

bool dead_parse(struct bytes key, struct bytes value, struct arena *mem, struct key_span *out,
                tstamp *out_since)
{
    struct rd k = rd_of(key), v = rd_of(value);
    uint8_t format = rd_u8(&v);

    for (int i = 0; i < 3; i++)
        (void)key_get_id(&k);
    *out_since = (tstamp)rd_u64(&v);
    out->start = arena_copy(mem, key_get_bytes(&k, KEY_ASC, mem));
    out->end = arena_copy(mem, rd_bytes(&v));
    return format == ROW_FORMAT && !k.bad && !v.bad && bytes_cmp(out->start, out->end) < 0;
}

void dead_rows(struct buf *out_start, struct buf *out_end)
{
    put_prefix(out_start);
    put_prefix(out_end);
    ASSERT(key_prefix_end(out_end));
}

struct load {
    struct arena *mem;
    const struct horizons *after, *h;
    struct key_span *ranges;
    size_t n, cap;
    tstamp next_ts; /* the newest version still to be read of the key at which a slice begins */
};

static enum status take(struct load *l, const struct mvcc_version *v, struct err *err)
{
    struct key_span r, *last = l->n > 0 ? &l->ranges[l->n - 1] : NULL;
    tstamp since;

    if (!dead_parse(v->key, v->value, l->mem, &r, &since))
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "malformed record of a dropped span");
    if (v->ts > horizons_least(l->h, r.start, r.end) ||
        (l->after != NULL && v->ts <= horizons_least(l->after, r.start, r.end)))
        return ST_OK;
    if (last != NULL && key_span_absorb(last, r))
        return ST_OK;
    if (l->n == l->cap) {
        l->cap = l->cap == 0 ? 16 : l->cap * 2;
        l->ranges = xrealloc(l->ranges, l->cap * sizeof *l->ranges);
    }
    l->ranges[l->n++] = r;
    return ST_OK;
}

/* Rows under one cursor. ST_NOTFOUND: the last one was among them. */
static enum status load_slice(struct load *l, struct engine *e, struct buf *from, struct bytes end,
                              struct err *err)
{
    struct mvcc_iter it = {0};
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &it.c, err));
    st = mvcc_iter_seek(&it, buf_bytes(from), l->next_ts, err);
    for (int i = 0; st == ST_OK && i < LOAD_SLICE; i++) {
        if (!key_before_end(it.v.key, end)) {
            st = ST_NOTFOUND;
            break;
        }
        if (!it.v.tombstone)
            TRY(take(l, &it.v, err));
        buf_assign(from, it.v.key);
        l->next_ts = it.v.ts - 1;
        st = mvcc_iter_next(&it, err);
    }
    if (st == ST_RETRY)
        st = ST_OK; /* the engine took its snapshot back: what was found stands */
out:
    engine_cursor_close(it.c);
    return st;
}

enum status dead_load(struct engine *e, const struct horizons *after, const struct horizons *h,
                      struct arena *mem, struct key_span **out, size_t *out_n, struct err *err)
{
    struct load l = {.mem = mem, .after = after, .h = h, .next_ts = TSTAMP_MAX};
    struct buf from = {0}, end = {0};
    enum status st;

    dead_rows(&from, &end);
    do
        st = load_slice(&l, e, &from, buf_bytes(&end), err);
    while (st == ST_OK);
    if (st == ST_NOTFOUND) {
        st = ST_OK;
        *out = (struct key_span *)(uintptr_t)arena_copy(mem,
                                                        bytes_of(l.ranges, l.n * sizeof *l.ranges))
                   .ptr;
        *out_n = l.n;
    }
    free(l.ranges);
    buf_fini(&from);
    buf_fini(&end);
    return st;
}
